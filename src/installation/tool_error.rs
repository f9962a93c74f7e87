//! The errors of the installed helper programs: the `configure` tools and the client daemon.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

#[derive(Debug, thiserror::Error)]
pub enum ToolError {
    /// The arguments are invalid. Holds the tool's usage text.
    #[error("{0}")]
    Usage(&'static str),
    #[error("{} needs a value", .0.display())]
    MissingValue(OsString),
    #[error("-i must be 1, because there is only one client daemon")]
    UnknownDaemon,
    #[error("can't locate the etc directory")]
    NoConfigurationDirectory,
    /// The cluster's settings are invalid. Holds the explanation from `read_settings`.
    #[error("{0}")]
    ClusterSettings(String),
    #[error("{}: {cause}", path.display())]
    File { path: PathBuf, cause: FileError },
    #[error(transparent)]
    Output(io::Error),
}

impl ToolError {
    pub fn file(path: &Path, cause: impl Into<FileError>) -> Self {
        Self::File { path: path.to_owned(), cause: cause.into() }
    }
}

/// Why a tool can't read or update a file.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file can't be loaded as JSON. Holds the parser's explanation.
    #[error("{0}")]
    Json(String),
    #[error(transparent)]
    Certificate(#[from] kmu_hsm::crypto::Error),
    #[error("the object that should contain {0:?} is missing")]
    MissingParent(String),
    #[error("{0} must be an object")]
    NotAnObject(String),
    #[error("\"servers\" must be an array of objects")]
    InvalidServers,
    #[error("the \"clusters\" array is missing")]
    MissingClusterArray,
    #[error("no cluster is configured; add one with add-cluster")]
    NoCluster,
    #[error(
        "several clusters are configured; to change one, use remove-cluster and then \
         add-cluster"
    )]
    SeveralClusters,
    #[error("this cluster is already configured")]
    DuplicateCluster,
    #[error("no cluster with this ID is configured")]
    UnknownCluster,
}
