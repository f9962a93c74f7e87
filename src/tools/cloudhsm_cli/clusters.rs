//! The open cluster connections, including the source and destination of a replication.

use std::io;

use kmu_client::{Client, ClusterConfig};
use kmu_cluster_setup::Options;

use super::commands::{Command, log_in_from_environment};
use super::configuration::{self, related_cluster};
use super::connection::Connection;
use super::context::Context;
use super::response::Failure;
use crate::shell::tool::Console;

/// The connections to the clusters, each opened on first use.
pub struct ClusterConnections {
    /// The process's options, before the configuration file selects a cluster.
    options: Options,
    /// The open connections. There is always at least one.
    all: Vec<Connection>,
    /// The index in `all` of the connection that the next command uses.
    pub current: usize,
}

/// Where a command gets its login from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum LoginSource {
    /// An earlier login, as at the prompt.
    Session,
    /// Environment variables, as for a single command.
    Environment,
}

impl ClusterConnections {
    pub fn new(options: Options, first: Connection) -> Self {
        Self { options, all: vec![first], current: 0 }
    }

    /// The connection that the next command uses.
    pub fn current(&self) -> &Connection {
        &self.all[self.current]
    }

    pub fn current_mut(&mut self) -> &mut Connection {
        &mut self.all[self.current]
    }

    /// Makes the cluster with this ID the current one.
    pub fn choose(&mut self, id: &str) -> Result<(), Failure> {
        self.current = self.connect(id, |options, id| configuration::cluster(options, Some(id)))?;
        Ok(())
    }

    /// Returns the connection that `command` runs on and, for a replication, its destination.
    fn connections_for(
        &mut self,
        command: &Command,
    ) -> Result<(&mut Connection, Option<&mut Connection>), Failure> {
        let Some(ids) = command.replication() else { return Ok((self.current_mut(), None)) };

        let source_index = self.connect(&ids.source_cluster_id, related_cluster)?;
        let destination_index = self.connect(&ids.destination_cluster_id, related_cluster)?;
        match self.all.get_disjoint_mut([source_index, destination_index]) {
            Ok([source, destination]) => Ok((source, Some(destination))),
            Err(_) => Err(Failure::new("The source and the destination are the same cluster.")),
        }
    }

    /// Logs in if necessary, then runs the command and prints its response. Returns true if both
    /// succeeded. Injected faults are matched against `name`.
    pub fn execute(
        &mut self,
        console: &mut dyn Console,
        command: Command,
        name: &'static str,
        login: LoginSource,
    ) -> bool {
        let (connection, destination) = match self.connections_for(&command) {
            Ok(connections) => connections,
            Err(failure) => {
                failure.print(console);
                return false;
            }
        };

        Context { connection, destination, console }.execute(name, |context| {
            if login == LoginSource::Environment && !command.needs_no_login() {
                log_in_from_environment(context)?;
            }
            command.run(context)
        })
    }

    /// Flushes each open cluster's committed changes to disk.
    pub fn sync(&mut self) -> io::Result<()> {
        // A cluster's sessions write to the same database, so syncing one of them is enough.
        for connection in &mut self.all {
            connection.session().sync().map_err(io::Error::other)?;
        }
        Ok(())
    }

    /// Returns the index in `all` of the connection to cluster `id`. If there is none yet, looks up
    /// the cluster with `find` and connects to it.
    fn connect(
        &mut self,
        id: &str,
        find: fn(Options, &str) -> Result<ClusterConfig, String>,
    ) -> Result<usize, Failure> {
        for (index, connection) in self.all.iter().enumerate() {
            // A cluster configured by address has no known ID, so it matches any ID.
            if connection.client.cluster_id.as_deref().is_none_or(|known_id| known_id == id) {
                return Ok(index);
            }
        }

        let cluster = find(self.options.clone(), id).map_err(Failure::new)?;
        let client = Client::open(&cluster, configuration::TOOL);
        self.all.push(Connection::new(client, &self.options)?);
        Ok(self.all.len() - 1)
    }
}
