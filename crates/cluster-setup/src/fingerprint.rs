//! Detects changes to a file. The check runs before every request, so it reads the file only if the
//! metadata suggests that it may have changed.

use std::fs::Metadata;
use std::hash::{DefaultHasher, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

use crate::read_whole::read_text;

/// A hash of a file's contents, or `None` if the file is missing or isn't a regular file.
pub type Fingerprint = Option<u64>;

/// The fingerprint of a file that exists but can't be read. A missing file has a different one, so
/// deleting the file counts as a change. The read error is reported when the settings are reloaded.
const UNREADABLE: u64 = 0;

/// Caches a file's fingerprint until its metadata changes.
#[derive(Default)]
pub struct Fingerprints {
    last: Fingerprint,
    stamp: Option<Stamp>,
}

/// The device, inode, size and timestamps of a file, which together reveal almost every write.
#[derive(PartialEq)]
struct Stamp {
    device: u64,
    inode: u64,
    size: u64,
    modified: SystemTime,
    changed: Duration,
}

impl Fingerprints {
    /// Returns the file's fingerprint, rereading the file only if it may have changed.
    pub fn of(&mut self, file: &Path) -> Fingerprint {
        // Skip anything but a regular file, because reading a pipe would consume its contents.
        let metadata = file.metadata().ok().filter(Metadata::is_file)?;
        let stamp = stamp(&metadata);
        if stamp.is_none() || stamp != self.stamp {
            self.last = read(file);
            self.stamp = stamp;
        }
        self.last
    }
}

fn read(file: &Path) -> Fingerprint {
    // Keep only a hash, because a cluster file contains passwords.
    let Ok(content) = read_text(file) else { return Some(UNREADABLE) };
    let mut hasher = DefaultHasher::new();
    hasher.write(content.as_bytes());
    Some(hasher.finish())
}

/// Returns a file's device, inode, size and timestamps, for detecting later writes. Returns `None`
/// if the file changed so recently that another write could get the same timestamps.
fn stamp(metadata: &Metadata) -> Option<Stamp> {
    // Use ctime as the time of the last change: unlike mtime, it can't be set arbitrarily.
    let seconds = metadata.ctime().try_into().ok()?;
    let nanoseconds = metadata.ctime_nsec().try_into().ok()?;
    let changed = Duration::new(seconds, nanoseconds);

    let now = SystemTime::UNIX_EPOCH.elapsed().ok()?;
    if now <= changed + granularity_of(changed) {
        return None;
    }

    Some(Stamp {
        device: metadata.dev(),
        inode: metadata.ino(),
        size: metadata.size(),
        modified: metadata.modified().ok()?,
        changed,
    })
}

/// Estimates the file system's timestamp granularity. A timestamp in whole seconds suggests that
/// it could be as coarse as two seconds.
fn granularity_of(timestamp: Duration) -> Duration {
    if timestamp.subsec_nanos() == 0 { Duration::from_secs(2) } else { Duration::from_millis(100) }
}

#[cfg(test)]
mod tests {
    use std::thread;
    use std::time::Duration;

    use super::*;

    #[test]
    fn file_fingerprint_changes_after_each_of_many_rapid_writes() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        let mut fingerprints = Fingerprints::default();
        assert_eq!(fingerprints.of(&file), None);
        let mut last = None;
        for round in 100..400 {
            // Each write has the same length, so the change can't be detected from the file size.
            std::fs::write(&file, format!("max_keys {round}")).unwrap();
            if round % 100 == 0 {
                thread::sleep(Duration::from_millis(150));
            }
            let now = fingerprints.of(&file);
            assert!(now.is_some() && now != last && now == fingerprints.of(&file), "{round}");
            last = now;
        }
        std::fs::remove_file(&file).unwrap();
        assert_eq!(fingerprints.of(&file), None);
    }
}
