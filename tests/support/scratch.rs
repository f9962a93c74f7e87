//! A temporary directory for one test, and a helper that runs `openssl`.

use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use tempfile::TempDir;

/// A directory that is deleted after the test.
pub struct Scratch {
    directory: TempDir,
    /// The URL of a cluster in a database, if the test uses one in place of a directory.
    pub(crate) cluster: Option<String>,
}

impl Scratch {
    #[expect(clippy::new_without_default, reason = "it creates a directory")]
    pub fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        // Don't let the umask decide whether this can be a state directory.
        std::fs::set_permissions(&directory, PermissionsExt::from_mode(0o755)).unwrap();
        Self { directory, cluster: None }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn write(&self, name: &str, content: impl AsRef<[u8]>) -> PathBuf {
        let path = self.path(name);
        std::fs::write(&path, content).unwrap();
        path
    }

    /// Creates a directory that kmu accepts as a state directory, whatever the umask is.
    pub fn create_private_dir(&self, name: &str) {
        std::fs::DirBuilder::new().mode(0o700).create(self.path(name)).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }
}

/// Runs the openssl command, which must succeed, and returns its output.
pub fn openssl(directory: &Path, arguments: &[&str]) -> String {
    let output = Command::new("openssl")
        .args(arguments)
        .current_dir(directory)
        .output()
        .expect("the tests need the openssl command");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(
        output.status.success(),
        "openssl {arguments:?}: {}{}",
        text(&output.stdout),
        text(&output.stderr)
    );
    text(&output.stdout) + &text(&output.stderr)
}
