//! Creates installed files, and computes the fingerprints that detect later changes to them.

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use serde::Serialize;
use serde_json::Value;
use tempfile::NamedTempFile;

use crate::hexadecimal;

/// The file name of the installed kmu binary. Tools such as `key_mgmt_util` are symlinks to it.
pub const PROGRAM: &str = "kmu";

/// A file to install.
pub enum File {
    /// A link, whose target is relative to its own directory.
    Link(String),
    Plain {
        content: Vec<u8>,
        mode: u32,
    },
}

impl File {
    pub fn program(content: &[u8]) -> Self {
        Self::Plain { content: content.to_vec(), mode: 0o755 }
    }

    pub fn text(content: String) -> Self {
        Self::data(content.as_bytes())
    }

    /// A non-executable file.
    pub fn data(content: &[u8]) -> Self {
        Self::Plain { content: content.to_vec(), mode: 0o644 }
    }

    /// Creates the file, replacing any existing one.
    pub fn create(&self, path: &Path) -> io::Result<()> {
        match self {
            Self::Link(target) => {
                // Ignore errors, because the path may not exist yet. If an existing file can't be
                // removed, `symlink` fails below.
                let _ = fs::remove_file(path);
                symlink(target, path)
            }
            Self::Plain { content, mode } => write(path, content, *mode),
        }
    }

    /// Returns a string for detecting later changes: the SHA-256 hash of a regular file, or
    /// `link:TARGET` for a symlink.
    pub fn fingerprint(&self) -> String {
        match self {
            Self::Link(target) => fingerprint_of_link(Path::new(target)),
            Self::Plain { content, .. } => fingerprint_of_content(content),
        }
    }
}

/// Returns the fingerprint of the symbolic link or regular file at `path`. Returns `None` for any
/// other kind of file or an unreadable one, which kmu then treats as modified and doesn't remove.
pub fn fingerprint(path: &Path) -> Option<String> {
    let metadata = path.symlink_metadata().ok()?;
    if metadata.is_symlink() {
        return Some(fingerprint_of_link(&path.read_link().ok()?));
    }
    // Only read regular files, because reading a FIFO could block.
    if !metadata.is_file() {
        return None;
    }
    Some(fingerprint_of_content(&fs::read(path).ok()?))
}

fn fingerprint_of_link(target: &Path) -> String {
    format!("link:{}", target.display())
}

fn fingerprint_of_content(content: &[u8]) -> String {
    hexadecimal::encode(digest(&SHA256, content).as_ref())
}

/// Writes a file atomically, because a partial file would look like a user's modification.
fn write(path: &Path, content: &[u8], mode: u32) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    // Keep only the error's kind, because its message names the temporary file.
    let mut file = NamedTempFile::new_in(directory).map_err(|error| error.kind())?;
    file.write_all(content)?;
    file.as_file().set_permissions(PermissionsExt::from_mode(mode))?;
    file.persist(path)?;
    Ok(())
}

/// Creates a directory and its missing parents with mode 755, ignoring the umask, because root's
/// umask could lock other users out.
pub fn create_directory(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    if let Some(parent) = path.parent() {
        create_directory(parent)?;
    }
    fs::create_dir(path)?;
    fs::set_permissions(path, PermissionsExt::from_mode(0o755))
}

/// Lets all users create files in a directory, as in `/tmp`.
pub fn make_world_writable(directory: &Path) -> io::Result<()> {
    fs::set_permissions(directory, PermissionsExt::from_mode(0o1777))
}

/// Formats JSON like the real tools: sorted keys and four-space indentation.
pub fn pretty(content: &Value) -> String {
    let mut text = Vec::new();
    let formatter = serde_json::ser::PrettyFormatter::with_indent(b"    ");
    let mut serializer = serde_json::Serializer::with_formatter(&mut text, formatter);
    // Writing a value to memory can't fail.
    let _ = content.serialize(&mut serializer);
    text.push(b'\n');
    String::from_utf8_lossy(&text).into_owned()
}
