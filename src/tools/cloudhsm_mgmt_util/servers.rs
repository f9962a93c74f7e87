//! The servers that the tool connects to. Each is a cluster node with a separate login.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::config_file::{self, ServerEntry};
use super::owner_certificate;
use super::wording::{ConnectionState, Wording};
use crate::shell::Presentation;
use kmu_cluster_setup::run::journal;
use kmu_hsm::fault::RequestInfo;
use kmu_hsm::names::NodeId;
use kmu_hsm::settings::Vendor;
use kmu_hsm::{Admitted, Answer, Cluster, Session, StartError};

pub struct Server {
    /// The server's entry in the configuration file, or a default entry if it has none.
    pub entry: ServerEntry,
    pub node: NodeId,
    /// Whether the server appears in the output. If false, the server still gets the commands that
    /// go to the whole cluster (global mode), but its results aren't shown.
    pub is_listed: bool,
    pub session: Session,
}

impl Server {
    /// The ID of the server's HSM, such as `hsm-00000000001`.
    pub(super) fn hsm_id(&self) -> String {
        format!("hsm-{:011}", self.node)
    }

    /// Begins `request` on this server, and passes it to `send`.
    pub fn send<T>(
        &mut self,
        request: RequestInfo<'_>,
        send: impl FnOnce(&mut Admitted<'_>) -> Answer<T>,
    ) -> Answer<T> {
        // The real tool sends nothing to an unlisted server, so a run doesn't count or fail that
        // request.
        let answer = if !self.is_listed && journal::is_kept() {
            send(&mut self.session.begin_without_fault())
        } else {
            send(&mut self.session.begin(request))
        };

        self.session.wipe_traces();
        answer
    }
}

/// Printed when a required server is unreachable.
const CONNECTION_FAILED: &str = "Connection to one of servers failed, exiting...\n";

/// Reads the server list from a configuration file. Returns an empty list, meaning all nodes, if
/// there is no file. If the file is unusable, prints a warning and does the same.
fn read_entries(file: Option<&Path>, presentation: Presentation) -> Vec<ServerEntry> {
    let Some(file) = file else { return Vec::new() };
    config_file::read(file).unwrap_or_else(|reason| {
        presentation.warn(&format_args!("{}: {reason}; using all nodes", file.display()));
        Vec::new()
    })
}

struct OpenServers {
    list: Vec<Server>,
    /// Whether this is an Azure cluster that hasn't been set up.
    is_new_cluster: bool,
}

/// Opens a session on each node, and pairs it with the entry at the same position.
fn open_servers(
    cluster: &Arc<Cluster>,
    wording: Wording,
    entries: &[ServerEntry],
) -> Result<OpenServers, StartError> {
    // Azure's tool discovers the other servers automatically.
    let lists_all = entries.is_empty() || wording == Wording::Azure;

    let mut list: Vec<Server> = Vec::new();
    let mut is_new_cluster = false;
    for (number, node) in cluster.nodes().into_iter().enumerate() {
        let mut session = cluster.session_on(node)?;
        match list.first() {
            // The first server tells whether the cluster has been set up.
            None => is_new_cluster = is_unencrypted(&mut session),
            // The sessions belong to one client, so a fault that ends one ends them all.
            Some(first_server) => session.join(&first_server.session),
        }

        let entry = entries.get(number).cloned();
        let is_configured = lists_all || entry.is_some();
        // Until a new Azure cluster has been set up, only its first server is listed.
        let awaits_setup = is_new_cluster && number > 0;
        list.push(Server {
            is_listed: is_configured && !awaits_setup,
            entry: entry.unwrap_or_else(|| ServerEntry::default_for(number)),
            node,
            session,
        });
    }
    Ok(OpenServers { list, is_new_cluster })
}

/// The state of each connection that the tool reports at startup. `is_new_cluster` is true for an
/// Azure cluster that hasn't been set up.
fn connection_states<'s>(
    servers: &'s [Server],
    entries: &'s [ServerEntry],
    is_new_cluster: bool,
) -> Vec<(&'s ServerEntry, ConnectionState)> {
    let mut connections = Vec::new();
    // A new cluster reports its unlisted servers too, as failed connections.
    for server in servers.iter().filter(|server| server.is_listed || is_new_cluster) {
        let state = if server.session.unreachable().is_some() || !server.is_listed {
            ConnectionState::Failed
        } else if is_new_cluster {
            ConnectionState::Unencrypted
        } else {
            ConnectionState::Encrypted
        };
        connections.push((&server.entry, state));
    }

    // The configuration file may list more servers than the cluster has nodes.
    for extra in entries.iter().skip(servers.len()) {
        connections.push((extra, ConnectionState::Failed));
    }
    connections
}

/// Whether the connection is unencrypted, as with Azure's tool before the cluster has certificates.
pub fn is_unencrypted(session: &mut Session) -> bool {
    session.vendor() == Vendor::Azure && session.begin_without_fault().is_new()
}

/// The servers that the tool connects to, and the current selection.
pub struct Servers {
    /// A server's number is its index in this list.
    pub list: Vec<Server>,
    /// The servers listed in the configuration file.
    pub entries: Vec<ServerEntry>,
    /// The selected server in server mode; `None` in global mode.
    pub selected: Option<usize>,
    pub wording: Wording,
    pub startup_text: String,
    /// Whether enough servers are reachable: all of them for AWS's tool, at least one for Azure's.
    pub is_connected: bool,
    /// The path of the cluster owner's certificate, if it's missing. Most commands need it.
    pub missing_certificate: Option<PathBuf>,
}

impl Servers {
    /// Connects to a cluster's nodes. Servers in the configuration file map to nodes by position.
    pub fn connect(
        cluster: &Arc<Cluster>,
        wording: Wording,
        file: Option<&Path>,
        presentation: Presentation,
    ) -> Result<Self, StartError> {
        // The owner certificate is checked only for AWS's tool.
        let missing_certificate = if wording == Wording::Azure {
            None
        } else {
            file.and_then(owner_certificate::missing)
        };
        Self::connect_to(cluster, wording, read_entries(file, presentation), missing_certificate)
    }

    /// Like [`Servers::connect`], but takes the already parsed configuration.
    pub fn connect_to(
        cluster: &Arc<Cluster>,
        wording: Wording,
        entries: Vec<ServerEntry>,
        missing_certificate: Option<PathBuf>,
    ) -> Result<Self, StartError> {
        let OpenServers { list, is_new_cluster } = open_servers(cluster, wording, &entries)?;

        let connections = connection_states(&list, &entries, is_new_cluster);
        let failure_count =
            connections.iter().filter(|(_, state)| *state == ConnectionState::Failed).count();
        // Azure's tool needs one server, and AWS's needs all of them.
        let is_connected = match wording {
            Wording::Azure => failure_count < connections.len(),
            Wording::FirstAws | Wording::Aws => failure_count == 0,
        };

        let mut startup_text = wording.start(&connections, missing_certificate.as_deref());
        if !is_connected {
            startup_text += CONNECTION_FAILED;
        }
        Ok(Self {
            list,
            entries,
            selected: None,
            wording,
            startup_text,
            is_connected,
            missing_certificate,
        })
    }

    /// Returns the text that `cloudhsm_mgmt_util` prints at startup if no node is reachable.
    pub fn unreachable(
        wording: Wording,
        file: Option<&Path>,
        presentation: Presentation,
    ) -> String {
        let first = read_entries(file, presentation)
            .into_iter()
            .next()
            .unwrap_or_else(|| ServerEntry::default_for(0));
        wording.start(&[(&first, ConnectionState::Failed)], None) + CONNECTION_FAILED
    }

    /// The indexes of the servers that a command is sent to.
    pub fn numbers(&self) -> Vec<usize> {
        match self.selected {
            Some(selected) => vec![selected],
            None => (0..self.list.len()).collect(),
        }
    }

    /// The session of the selected server, or of the first server in global mode.
    pub(super) fn selected_session(&mut self) -> &mut Session {
        &mut self.list[self.selected.unwrap_or(0)].session
    }

    /// Calls `read` on each of the command's servers, and returns the first successful result. No
    /// fault is triggered, so a hint can use this without affecting the command.
    pub(super) fn look_up<T>(
        &mut self,
        read: impl Fn(&mut Admitted<'_>) -> Answer<T>,
    ) -> Option<T> {
        for number in self.numbers() {
            if let Some(value) = read(&mut self.list[number].session.begin_without_fault()).value {
                return Some(value);
            }
        }
        None
    }

    /// Parses the number of a listed server.
    pub(super) fn parse_number(&self, word: &str) -> Option<usize> {
        word.parse().ok().filter(|number| *number < self.count())
    }

    /// Formats the message that `command` succeeded on server `number`.
    pub fn success(&self, command: &str, number: usize) -> String {
        match self.selected {
            Some(_) => format!("{command} success\n"),
            None => format!("{command} success on {}\n", self.name(number)),
        }
    }

    /// The name of a server in messages: `server 0(10.0.0.1)`.
    pub fn name(&self, number: usize) -> String {
        format!("server {number}({})", self.list[number].entry.name)
    }

    pub fn count(&self) -> usize {
        self.list.iter().filter(|server| server.is_listed).count()
    }
}
