//! Prompts, warnings and connection messages, in each vendor's wording.

use std::path::Path;

use super::config_file::ServerEntry;
use crate::recording::prompt;
use crate::tools::common::question::Question;
use kmu_hsm::settings::{Firmware, Vendor};

/// Which version of `cloudhsm_mgmt_util` to imitate in prompts and messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wording {
    /// AWS's `cloudhsm_mgmt_util` as it was until about 2019.
    FirstAws,
    /// AWS's `cloudhsm_mgmt_util` since about 2019.
    Aws,
    /// The messages of Azure's, Alibaba's and Oracle's tools.
    Azure,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionState {
    Encrypted,
    Unencrypted,
    Failed,
}

/// The confirmation prompt that follows the CAUTION banner.
pub const QUESTION: &str = Question::Confirmation.prompt();

/// The error for an answer other than `y` or `n`.
pub const INVALID_CHOICE: &str = "Invalid option, please type 'y' or 'n'\n\n";

pub const NO_PASSWORD: &str = "No password was typed";
pub const PASSWORDS_DIFFER: &str = "The passwords differ";

/// The error for a name that doesn't select a key. It must not resemble a refusal by the HSM, or a
/// mistyped name would satisfy a test's `# fails:` line.
pub const UNRESOLVED: &str = "The name doesn't match exactly one key";

pub const FAREWELL: &str = "\ndisconnecting from servers, please wait...\n";

impl Wording {
    /// Returns the version of the tool to imitate for a cluster with this firmware and vendor. If
    /// `self` is `Aws`, returns `Azure` for an Azure cluster, or else `FirstAws` for
    /// first-generation firmware. In other cases, returns `self`.
    pub fn for_cluster(self, firmware: Firmware, vendor: Vendor) -> Self {
        match self {
            Self::Aws if vendor == Vendor::Azure => Self::Azure,
            Self::Aws if firmware == Firmware::First => Self::FirstAws,
            wording => wording,
        }
    }

    /// The prompt in global mode.
    pub fn prompt(self) -> &'static str {
        match self {
            Self::FirstAws | Self::Aws => prompt::AWS_MGMT_UTIL,
            Self::Azure => prompt::AZURE_MGMT_UTIL,
        }
    }

    /// The CAUTION banner and confirmation prompt shown before a change.
    pub fn caution(self) -> String {
        // The trailing spaces are intentional.
        let warning = match self {
            Self::Aws => {
                "This is a CRITICAL operation, should be done on all nodes in the\n\
                 cluster. AWS does NOT synchronize these changes automatically with the \n\
                 nodes on which this operation is not executed or failed, please \n\
                 ensure this operation is executed on all nodes in the cluster.  \n"
            }
            Self::FirstAws | Self::Azure => {
                "This is a CRITICAL operation, should be done on all nodes in the\n\
                 cluster. Cav server does NOT synchronize these changes with the\n\
                 nodes on which this operation is not executed or failed, please\n\
                 ensure this operation is executed on all nodes in the cluster.\n"
            }
        };

        let stars = |count| "*".repeat(count);
        format!("{}CAUTION{}\n{warning}{}\n\n{QUESTION}", stars(25), stars(32), stars(64))
    }

    /// Builds the startup messages printed while connecting to the servers.
    pub fn start(
        self,
        servers: &[(&ServerEntry, ConnectionState)],
        missing_certificate: Option<&Path>,
    ) -> String {
        let mut text = self.startup_heading();
        for (number, (entry, connection)) in servers.iter().enumerate() {
            text += &match self {
                Self::FirstAws | Self::Aws => aws_connection(entry, *connection),
                Self::Azure => azure_connection(number, entry, *connection),
            };
            if let Some(file) = missing_certificate
                && *connection != ConnectionState::Failed
            {
                text += &without_certificate(number, entry, file);
            }
        }

        let all_encrypted = missing_certificate.is_none()
            && servers.iter().all(|(_, state)| *state == ConnectionState::Encrypted);
        if self == Self::Aws && all_encrypted {
            for (number, (entry, _)) in servers.iter().enumerate() {
                text += &format!("E2E enabled on server {number}({})\n", entry.name);
            }
        }
        text
    }

    fn startup_heading(self) -> String {
        let mut text = match self {
            Self::FirstAws => String::from("\n"),
            Self::Aws => String::from("Ignoring E2E enable flag in the configuration file\n\n"),
            Self::Azure => azure_versions() + "\n",
        };
        text += "Connecting to the server(s), it may take time\n\
                 depending on the server(s) load, please wait...\n";
        text
    }
}

/// What AWS's tool prints for each server if the cluster owner's certificate is missing.
pub fn without_certificate(number: usize, entry: &ServerEntry, file: &Path) -> String {
    format!(
        "{},\npartition owner certificate not exist at given path\n\
         Server {number}({}) is in unencrypted mode now...\n\
         running in limited commands mode\n\
         Error: partition owner certificate doesn't exist at given path.\n\
         Failed to create client ssl ctx\n\
         E2E Session failed: E2E setup failed\n\
         Enabling E2E failed\n",
        file.display(),
        entry.name
    )
}

fn aws_connection(entry: &ServerEntry, connection: ConnectionState) -> String {
    let ServerEntry { name, hostname, port } = entry;
    let server = format!("server '{name}': hostname '{hostname}', port {port}");
    let result = match connection {
        ConnectionState::Failed => format!(
            "Connection to server {hostname}({hostname}) on port {port} failed:Connection timed out"
        ),
        _ => format!("Connected to {server}."),
    };
    format!("\nConnecting to {server}...\n{result}\n")
}

fn azure_versions() -> String {
    let versions = [
        ("Liquidsec MGMT Util Version", "2.09.07.02"),
        ("SDK API Version", "2.09.07.02"),
        ("SDK Package Version", "2.0.1.0"),
    ];
    versions.map(|(name, version)| format!("{name:<40}:        {version}\n")).concat()
}

/// What Azure's tool prints while it connects to server `number`.
fn azure_connection(number: usize, entry: &ServerEntry, connection: ConnectionState) -> String {
    let ServerEntry { name, hostname, port } = entry;
    let server_name = format!("'server {number}': hostname '{hostname}', port {port}...\n");
    // A heading separates the first server from the others.
    let heading = if number == 1 { "\nConnecting to servers in the cluster.\n" } else { "" };
    let mut text = format!("{heading}\nConnecting to {server_name}");

    if connection != ConnectionState::Failed {
        text += "Received server version : 2.09.07.02, SDK version: 2.09.07.02, SDK Package \
                 Version: 2.0.1.0\n";
        text += &format!("Connected to {server_name}");
    }

    text += &match connection {
        ConnectionState::Encrypted => format!("\nE2E enabled on server {number}({name})\n"),
        ConnectionState::Unencrypted => format!(
            "/opt/azurecloudhsm/cert/PO.crt,\npartition owner certificate not exist at given \
             path\n\nServer {number}({name}) is in unencrypted mode now...\n\
             running in limited commands mode\n"
        ),
        ConnectionState::Failed => format!(
            "Connetion to server {hostname}({hostname}) on port {port} failed\n\n\
             Server {number}({name}) is not connected\n"
        ),
    };
    text
}

/// Identifies the vendor from the prompt at the start of `line`.
pub fn from_prompt(line: &str) -> Option<Wording> {
    [Wording::Aws, Wording::Azure].into_iter().find(|wording| line.starts_with(wording.prompt()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caution_banner_is_64_columns_wide() {
        for wording in [Wording::FirstAws, Wording::Aws, Wording::Azure] {
            let caution = wording.caution();
            let widths: Vec<_> = caution.lines().map(str::len).collect();
            assert_eq!((widths[0], widths[5]), (64, 64), "{caution}");
            assert!(caution.ends_with("\n\nDo you want to continue(y/n)?"));
        }
    }
}
