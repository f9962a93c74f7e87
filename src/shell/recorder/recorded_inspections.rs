//! Decides how built-in commands such as `$ ls`, `$ cat` and `$ keys` are recorded.
//!
//! The session may see files and keys that a replay won't have, and files that contain secrets.
//! Only output that a replay will reproduce is recorded.

use std::collections::{BTreeSet, HashSet};
use std::io;

use zeroize::Zeroizing;

use super::recorded_files::RecordedFiles;
use super::recording_file::RecordingFile;
use crate::recording::line;
use crate::shell::inspect::{FileInspection, Inspection};

/// Describes how a later replay may differ from the session being recorded. The recorder uses this
/// to leave out output that wouldn't match.
#[derive(Clone, Copy, Debug)]
pub struct Replay {
    /// Whether the session started on a new cluster, as a replay always does.
    pub is_new: bool,
    /// Whether a replay generates the same keys and tokens.
    pub is_seeded: bool,
    /// Finds the handles of new keys in a command's output.
    pub created_handles: fn(&[String]) -> Vec<String>,
    /// Returns true if the given lines contain values that differ between runs, such as key
    /// handles.
    pub has_varying_values: fn(&[String]) -> bool,
}

pub struct RecordedInspections {
    replay: Replay,
    created_keys: HashSet<String>,
    listings: Vec<Listing>,
}

/// The recorded output of a `$ ls` command.
struct Listing {
    /// The byte offset in the recording at which this output starts.
    offset: usize,
    names: BTreeSet<String>,
}

impl RecordedInspections {
    pub fn new(replay: Replay) -> Self {
        Self { replay, created_keys: HashSet::new(), listings: Vec::new() }
    }

    /// Returns why a built-in command must be left out of the recording, if it must.
    pub fn reason_to_omit(
        &self,
        inspection: Inspection<'_>,
        files: &RecordedFiles,
    ) -> Option<&'static str> {
        let Inspection::Files(inspection) = inspection else { return None };
        if let Some(reason) = files.public.why_unrecordable(inspection) {
            return Some(reason);
        }

        match inspection {
            FileInspection::Cmp(one, other) => {
                let are_usable = RecordedFiles::is_usable(one) && RecordedFiles::is_usable(other);
                if are_usable { None } else { Some("a replay can't read one of the files") }
            }
            FileInspection::Hex(name) if self.may_differ_in_replay(name) => {
                Some("the bytes are the same in a replay only with --seed on a new cluster")
            }
            _ => None,
        }
    }

    /// Whether a replay may write different bytes to the file `name`.
    fn may_differ_in_replay(&self, name: &str) -> bool {
        if self.replay.is_seeded && self.replay.is_new {
            return false;
        }
        match std::fs::read_to_string(name) {
            Ok(text) => (self.replay.has_varying_values)(&lines_of(&text)),
            // Assume that a binary file is random.
            Err(_) => true,
        }
    }

    /// Remembers the handles of any keys that a command's `output` reports as created, to tell them
    /// from keys that existed before the session. Does nothing on a new cluster, which has no
    /// earlier keys.
    pub fn note_created_keys(&mut self, output: &str) {
        if !self.replay.is_new {
            self.created_keys.extend((self.replay.created_handles)(&lines_of(output)));
        }
    }

    /// Returns the table printed by the built-in `$ keys` command, without the rows for keys that
    /// this session didn't create. A replay won't have those keys.
    pub fn without_earlier_keys(&self, table: &str) -> Zeroizing<String> {
        let rows = table.split_inclusive('\n').filter(|row| !self.lists_earlier_key(row));
        Zeroizing::new(rows.collect())
    }

    /// Whether a row of `$ keys` shows a key that this session didn't create.
    fn lists_earlier_key(&self, row: &str) -> bool {
        if self.replay.is_new {
            return false;
        }
        let first_column = row.split(' ').next().unwrap_or_default();
        let is_handle = first_column.parse::<u64>().is_ok();
        is_handle && !self.created_keys.contains(first_column)
    }

    /// Appends the output of `$ ls`.
    pub fn write_listing(
        &mut self,
        files: &RecordedFiles,
        file: &mut RecordingFile,
    ) -> io::Result<()> {
        let listing = Listing { offset: file.text().len(), names: files.replay_listing() };
        file.append(&listing.names.iter().map(|name| row(name)).collect::<String>())?;
        self.listings.push(listing);
        Ok(())
    }

    /// Updates the `$ ls` output that is already in the recording to include input files that the
    /// session used later. A replay copies all input files before its first command, so they show
    /// up in earlier listings too.
    pub fn update_listings(
        &mut self,
        files: &RecordedFiles,
        recording: &mut RecordingFile,
    ) -> io::Result<()> {
        let mut bytes_inserted = 0;
        for listing in &mut self.listings {
            // The rows added to earlier listings have moved this one.
            listing.offset += bytes_inserted;

            for name in files.initial_listing() {
                if listing.names.contains(name) {
                    continue;
                }
                let new_row = row(name);
                recording.insert(listing.offset_of(name), &new_row)?;
                bytes_inserted += new_row.len();
                listing.names.insert(name.clone());
            }
        }
        Ok(())
    }
}

impl Listing {
    /// The byte offset in the recording at which the row for `name` belongs.
    fn offset_of(&self, name: &str) -> usize {
        let earlier_names = self.names.iter().take_while(|other| other.as_str() < name);
        self.offset + earlier_names.map(|other| row(other).len()).sum::<usize>()
    }
}

fn row(name: &str) -> String {
    format!("{}\n", line::escaped(name))
}

fn lines_of(text: &str) -> Vec<String> {
    text.lines().map(str::to_owned).collect()
}
