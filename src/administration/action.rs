//! The arguments of `kmu cluster`. The doc comments are the text of its `--help`.

use std::ffi::OsString;
use std::path::PathBuf;

/// The actions of `kmu cluster`.
#[derive(Clone, Debug, PartialEq, Eq, clap::Subcommand)]
pub enum ClusterAction {
    /// Create a cluster with the users from the cluster file
    Init {
        /// Create it in factory state; activate it with changePswd PRECO admin in cloudhsm_mgmt_util
        #[arg(long)]
        factory: bool,
    },
    /// Show the cluster's users, key counts and nodes (no password needed)
    Show,
    /// List the keys (no password needed)
    ///
    /// Some attributes, such as the size of a secret key, are shown only if you log in as a user who
    /// can access the key. Use `kmu --login cluster keys`, or set KMU_USER and KMU_PASSWORD.
    Keys {
        /// Also show whether each key is extractable, its storage and its quorum
        #[arg(long, short)]
        verbose: bool,
    },
    /// Print the audit log of logins and changes to users and keys (no password needed)
    ///
    /// To enable the log, set `audit_log = true` in the cluster file. With `--output json`, events
    /// use the format of CloudWatch's `filter-log-events`.
    Log {
        /// Show only events from this HSM
        #[arg(long, value_name = "ID")]
        hsm: Option<u8>,
        /// Keep printing new events until the output is closed
        #[arg(long)]
        follow: bool,
    },
    /// Unlock an account that was locked after five failed logins
    Unlock {
        /// The user's name
        name: String,
    },
    /// Delete the cluster, including its users and keys
    Reset {
        /// Don't ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Copy a cluster to a new directory or database, to back up or restore it
    Copy {
        /// Directory or URL of the cluster to copy
        from: OsString,
        /// Destination directory or URL, which must not contain a cluster
        to: OsString,
    },
    /// Register a user's public key for quorum approvals (prompts for the password)
    RegisterKey {
        /// The user's name
        name: String,
        /// PEM file with a 2048-bit RSA public key
        file: PathBuf,
    },
}

impl ClusterAction {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Init { .. } => "init",
            Self::Show => "show",
            Self::Keys { .. } => "keys",
            Self::Log { .. } => "log",
            Self::Unlock { .. } => "unlock",
            Self::Reset { .. } => "reset",
            Self::Copy { .. } => "copy",
            Self::RegisterKey { .. } => "register-key",
        }
    }
}
