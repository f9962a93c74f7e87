//! The `configure` tool of Client SDK 3, which writes server addresses and the client certificate
//! to the configuration files in `etc`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value, json};
use zeroize::Zeroizing;

use super::file::pretty;
use super::tool_error::{FileError, ToolError};
use super::{configure_client, manifest};
use crate::shell::{print, warn};
use crate::tools::catalog::find_command;
use crate::tools::cloudhsm_mgmt_util::config_file;
use crate::tools::common::start::configuration_directory;
use kmu_client::sdk_3_file::DAEMON_FILE;
use kmu_cluster_setup::environment::{self, variable};
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::{Options, own, read_settings};
use kmu_hsm::ClientCertificate;
use kmu_hsm::crypto::pem;

const USAGE: &str =
    "usage: configure [-i 1] (-a IP | -m | --cmu IP | --ssl --pkey FILE --cert FILE)";

/// The JSON Pointer to a file's outermost object.
const TOP_LEVEL: &str = "";

/// What `configure` was asked to do.
enum Task {
    /// `-a IP`
    SetAddress(String),
    /// `--cmu IP`, or `-m`, which takes the address from the client's configuration.
    ListServers { first_address: Option<String> },
    /// `--ssl --pkey FILE --cert FILE`
    SetCertificate { private_key: PathBuf, certificate: PathBuf },
}

#[derive(Default)]
struct ConfigureArgs {
    /// The IP address from `-a` or `--cmu`.
    address: Option<String>,
    /// Whether to rebuild the server list of `cloudhsm_mgmt_util` from the cluster (`-m`, `--cmu`).
    lists_servers: bool,
    /// Whether to write `address` to `cloudhsm_client.cfg` (`-a`).
    sets_address: bool,
    /// Whether to set the TLS client certificate and its private key (`--ssl`).
    ssl: bool,
    private_key: Option<PathBuf>,
    certificate: Option<PathBuf>,
}

impl ConfigureArgs {
    /// Collects the options. [`ConfigureArgs::into_task`] checks that they fit together.
    fn parse(words: &[OsString]) -> Result<Self, ToolError> {
        let mut arguments = Self::default();
        let mut words = words.iter();
        while let Some(word) = words.next() {
            let mut next_value =
                || words.next().ok_or_else(|| ToolError::MissingValue(word.clone()));
            match word.to_str() {
                Some("-a") => {
                    arguments.address = Some(next_value()?.to_string_lossy().into_owned());
                    arguments.sets_address = true;
                }
                Some("--cmu") => {
                    arguments.address = Some(next_value()?.to_string_lossy().into_owned());
                    arguments.lists_servers = true;
                }
                Some("-m") => arguments.lists_servers = true,
                Some("--ssl") => arguments.ssl = true,
                Some("--pkey") => arguments.private_key = Some(next_value()?.into()),
                Some("--cert") => arguments.certificate = Some(next_value()?.into()),
                Some("-i") => {
                    // `-i` selects a client daemon, and there is only one.
                    if next_value()? != "1" {
                        return Err(ToolError::UnknownDaemon);
                    }
                }
                _ => return Err(ToolError::Usage(USAGE)),
            }
        }
        Ok(arguments)
    }

    /// Returns `None` unless the arguments describe exactly one task.
    fn into_task(self) -> Option<Task> {
        let selected = [self.sets_address, self.lists_servers, self.ssl];
        if selected.into_iter().filter(|is_selected| *is_selected).count() != 1 {
            return None;
        }

        if self.ssl {
            Some(Task::SetCertificate {
                private_key: self.private_key?,
                certificate: self.certificate?,
            })
        } else if self.private_key.is_some() || self.certificate.is_some() {
            // `--pkey` and `--cert` are valid only with `--ssl`.
            None
        } else if self.sets_address {
            self.address.map(Task::SetAddress)
        } else {
            Some(Task::ListServers { first_address: self.address })
        }
    }
}

/// Runs the `configure` tool. `words` doesn't include the program name.
pub fn run(words: &[OsString]) -> Result<(), ToolError> {
    if let [word] = words
        && (word == "-h" || word == "--help")
    {
        return print(&format!("{USAGE}\n")).map_err(ToolError::Output);
    }
    let task = ConfigureArgs::parse(words)?.into_task().ok_or(ToolError::Usage(USAGE))?;

    let directory = configuration_directory().ok_or(ToolError::NoConfigurationDirectory)?;
    let _lock = manifest::lock(&directory)?;
    let report = perform(&task, &directory)?;
    print(&report).map_err(ToolError::Output)
}

/// Edits the configuration files in `directory`, and returns the report to print.
fn perform(task: &Task, directory: &Path) -> Result<String, ToolError> {
    let client_file = directory.join(DAEMON_FILE);
    let mgmt_util_file = directory.join(config_file::NAME);

    let update_message = |file: &Path| format!("Updating server config in {}\n", file.display());
    let report = match task {
        Task::SetCertificate { private_key, certificate } => {
            set_client_certificate(&client_file, &mgmt_util_file, private_key, certificate)?;
            update_message(&client_file) + &update_message(&mgmt_util_file)
        }
        Task::SetAddress(address) => {
            set_field(&client_file, "/server", "hostname", address.as_str().into())?;
            set_field(&mgmt_util_file, TOP_LEVEL, "servers", json!([server(address)]))?;
            configure_client::share_address(directory, address)?;
            update_message(&client_file) + &update_message(&mgmt_util_file)
        }
        Task::ListServers { first_address: Some(address) } => {
            set_field(&mgmt_util_file, TOP_LEVEL, "servers", server_entries(Some(address))?)?;
            update_message(&mgmt_util_file)
        }
        Task::ListServers { first_address: None } => {
            let address = read(&client_file)?["server"]["hostname"].as_str().map(str::to_owned);
            let servers = server_entries(address.as_deref())?;
            set_field(&mgmt_util_file, TOP_LEVEL, "servers", servers)?;
            format!("Updating '{}' from cluster state\n", mgmt_util_file.display())
        }
    };
    Ok(report)
}

/// Writes the paths of the TLS client certificate and its private key to both configuration files.
fn set_client_certificate(
    client_file: &Path,
    mgmt_util_file: &Path,
    private_key: &Path,
    certificate: &Path,
) -> Result<(), ToolError> {
    // Load the two files only to validate them.
    ClientCertificate::new(&read_pem(certificate)?, &read_pem(private_key)?)
        .map_err(|error| ToolError::file(certificate, error))?;
    let path_fields = Map::from_iter([
        (String::from("certificate"), absolute_path(certificate)),
        (String::from("pkey"), absolute_path(private_key)),
    ]);

    // `cloudhsm_mgmt_util` has the paths in each server's entry.
    let malformed = || ToolError::file(mgmt_util_file, FileError::InvalidServers);
    let mut servers = read(mgmt_util_file)?.get("servers").cloned().ok_or_else(malformed)?;
    for server in servers.as_array_mut().ok_or_else(malformed)? {
        server.as_object_mut().ok_or_else(malformed)?.extend(path_fields.clone());
    }

    set_field(client_file, TOP_LEVEL, "ssl", path_fields.into())?;
    set_field(mgmt_util_file, TOP_LEVEL, "servers", servers)
}

fn read_pem(file: &Path) -> Result<Zeroizing<Vec<u8>>, ToolError> {
    own::open(file)
        .and_then(|opened| read_whole(opened, pem::MAX_LENGTH as u64))
        .map_err(|error| ToolError::file(file, error))
}

fn absolute_path(file: &Path) -> Value {
    // If the working directory is gone, `absolute` fails. Fall back to the path as given.
    let path = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    Value::from(path.to_string_lossy())
}

/// Returns a server entry for `cloudhsm_mgmt_util.cfg`.
pub fn server(address: &str) -> Value {
    json!({
        "CAfile": "",
        "CApath": "/opt/cloudhsm/etc/certs",
        "certificate": "/opt/cloudhsm/etc/client.crt",
        "e2e_encryption": {
            "enable": "yes",
            "owner_cert_path": "/opt/cloudhsm/etc/customerCA.crt"
        },
        "enable": "yes",
        "hostname": address,
        "name": address,
        "pkey": "/opt/cloudhsm/etc/client.key",
        "port": 2225,
        "server_ssl": "yes",
        "ssl_ciphers": ""
    })
}

/// Returns a server entry for each node of the cluster. `first` overrides the first one's address.
fn server_entries(first: Option<&str>) -> Result<Value, ToolError> {
    let cluster_file = variable(environment::CLUSTER).map(PathBuf::from);
    let settings =
        read_settings(&Options { cluster_file, find_command, warn, ..Options::default() })
            .map_err(ToolError::ClusterSettings)?;

    let servers = (1..=settings.nodes.len()).map(|number| match first {
        Some(address) if number == 1 => server(address),
        _ => server(&format!("10.0.0.{number}")),
    });
    Ok(servers.collect())
}

fn read(file: &Path) -> Result<Value, ToolError> {
    config_file::read_value(file).map_err(|reason| ToolError::file(file, FileError::Json(reason)))
}

/// Sets the field `name` of the object at the JSON Pointer (RFC 6901) `pointer` in a file.
fn set_field(file: &Path, pointer: &str, name: &str, value: Value) -> Result<(), ToolError> {
    let mut content = read(file)?;
    let Some(Value::Object(object)) = content.pointer_mut(pointer) else {
        return Err(ToolError::file(file, FileError::MissingParent(name.to_owned())));
    };
    object.insert(name.to_owned(), value);
    manifest::configure(file, pretty(&content).as_bytes())
        .map_err(|error| ToolError::file(file, error))
}
