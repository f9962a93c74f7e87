//! Detects changes to a file. The check runs before every command, so it reads the file only if the
//! metadata suggests that it may have changed.

use std::fs::Metadata;
use std::hash::{DefaultHasher, Hasher};
use std::path::Path;

use crate::read_whole::read_text;

/// A hash of a file's content. `None` if there is no file, or a pipe.
pub type Fingerprint = Option<u64>;

/// The fingerprint of an unreadable file: its faults end when it is removed, so this is not `None`.
const UNREADABLE: u64 = 0;

/// The last fingerprint of a file.
#[derive(Default)]
pub struct Fingerprints {
    last: Fingerprint,
    stamp: Option<Stamp>,
}

/// A value that changes with each write to a file.
type Stamp = ([u64; 3], [i64; 4]);

impl Fingerprints {
    /// The fingerprint of the file as it is now.
    pub fn of(&mut self, file: &Path) -> Fingerprint {
        // A pipe is empty when it is read again.
        let found = file.metadata().ok().filter(Metadata::is_file)?;
        let stamp = stamp(&found);
        if stamp.is_none() || stamp != self.stamp {
            self.last = read(file);
            self.stamp = stamp;
        }
        self.last
    }
}

fn read(file: &Path) -> Fingerprint {
    // A cluster file holds passwords, and this hasher keeps no copy of its input.
    let Ok(content) = read_text(file) else { return Some(UNREADABLE) };
    let mut hasher = DefaultHasher::new();
    hasher.write(content.as_bytes());
    Some(hasher.finish())
}

/// The stamp of a file. `None` if another write might not change it: the times of files advance in
/// steps, so the last write must be longer ago than a step.
fn stamp(found: &Metadata) -> Option<Stamp> {
    use std::os::unix::fs::MetadataExt;
    use std::time::{Duration, SystemTime};
    // No program can set this time to one of its choice.
    let changed =
        Duration::new(found.ctime().try_into().ok()?, found.ctime_nsec().try_into().ok()?);
    // Some file systems know only whole seconds, or every other one.
    let step = Duration::from_millis(if changed.subsec_nanos() == 0 { 2000 } else { 100 });
    let now = SystemTime::UNIX_EPOCH.elapsed().ok()?;
    let file = [found.dev(), found.ino(), found.size()];
    let times = [found.mtime(), found.mtime_nsec(), found.ctime(), found.ctime_nsec()];
    (now > changed + step).then_some((file, times))
}

#[cfg(test)]
mod tests {
    use std::thread;
    use std::time::Duration;

    use super::*;

    #[test]
    fn every_write_is_noticed_however_soon_it_comes() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        let mut fingerprints = Fingerprints::default();
        assert_eq!(fingerprints.of(&file), None);
        let mut last = None;
        for round in 100..400 {
            // Always the same length.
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
