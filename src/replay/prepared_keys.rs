//! Works out which key each handle in a recording from another cluster refers to.
//!
//! Such a recording can create the keys that it needs in setup commands (`# before:` lines), but
//! those keys get different handles than they had on the original cluster. If a recorded handle
//! first appears in output, that output identifies the key. If it first appears as an argument, the
//! replay tries one key, and starts over with another if the output doesn't match.

use super::compare::roles::RoleMap;
use crate::tools::key_mgmt_util::output::Item::Handles;
use kmu_hsm::names::FIRST_SERIAL;

/// The keys from setup commands (`# before:` lines) that haven't been matched to a recorded handle
/// for certain. A key is removed once a command has taken it as an argument, or two commands have
/// printed it.
#[derive(Default)]
pub struct PreparedKeys {
    keys: Vec<PreparedKey>,
    pub guesses: Guesses,
}

struct PreparedKey {
    /// The handle that the key was given during the replay.
    handle: String,
    /// The line number of the first command that printed this key, if any. If that command listed
    /// several keys, the recording may have them in another order, so their recorded handles may
    /// still be swapped.
    listed_at: Option<usize>,
}

/// The guesses about which key each recorded handle refers to, in the order they were made. They
/// are kept between replay attempts, so that the next attempt can try other keys.
#[derive(Clone, Debug, Default)]
pub struct Guesses {
    choices: Vec<Guess>,
    /// The number of guesses made so far in this replay attempt, which is also the index of the
    /// next one in `choices`.
    used: usize,
}

#[derive(Clone, Copy, Debug)]
struct Guess {
    line: usize,
    chosen: usize,
    candidates: usize,
}

impl PreparedKeys {
    /// Adds a key that a `# before:` line created. `handle` is the number that the key got in this
    /// replay, which the recording doesn't mention.
    pub fn add(&mut self, handle: String) {
        self.keys.push(PreparedKey { handle, listed_at: None });
    }

    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Picks a key for the handle `recorded`, and stores the mapping in `roles`. Call this before
    /// running the command on `line` that takes the handle as an argument.
    pub fn choose_key_for(&mut self, recorded: &str, line: usize, roles: &mut RoleMap) {
        let current = roles.actual(Handles, recorded).map(str::to_owned);
        let Some(alternatives) = self.alternatives(recorded, current.as_deref()) else { return };

        // The first candidate keeps the current mapping, or leaves an unmapped handle unmapped.
        let mut candidates = vec![current];
        candidates.extend(alternatives.into_iter().map(Some));

        let guess = self.guesses.next(line, candidates.len());
        let chosen = candidates.get(guess).and_then(Option::as_ref);
        if let Some(chosen) = chosen {
            remap(recorded, chosen, roles);
            // The key is taken, so no other handle can choose it.
            self.keys.retain(|key| key.handle != *chosen);
        }
    }

    /// Returns the keys that the handle `recorded` could mean, other than the `current` one that it
    /// is mapped to. Returns `None` if its meaning is certain.
    fn alternatives(&self, recorded: &str, current: Option<&str>) -> Option<Vec<String>> {
        let Some(current) = current else {
            // Handles below `FIRST_SERIAL` are reserved, and are the same on every cluster.
            if recorded.parse().is_ok_and(|handle: u64| handle < FIRST_SERIAL) {
                return None;
            }
            // An unmapped handle can mean any key that no step has printed yet.
            let unlisted = self.keys.iter().filter(|key| key.listed_at.is_none());
            return Some(unlisted.map(|key| key.handle.clone()).collect());
        };

        // Only keys from the same listing can have been mixed up.
        let listed_at = self.keys.iter().find(|key| key.handle == current)?.listed_at;
        let others =
            self.keys.iter().filter(|key| key.listed_at == listed_at && key.handle != current);
        Some(others.map(|key| key.handle.clone()).collect())
    }

    /// Notes which keys the step on `line` printed, given the handles in its expected output. Call
    /// this after comparing the step.
    ///
    /// Once a key has been printed twice, its mapping is considered final and it is removed from
    /// the list.
    pub fn note_output(&mut self, expected_handles: &[String], line: usize, roles: &RoleMap) {
        let is_printed = |actual: &str| {
            let recorded_handle = roles.recorded(Handles, actual);
            recorded_handle
                .is_some_and(|handle| expected_handles.iter().any(|expected| expected == handle))
        };

        // Drop the keys that are printed for the second time.
        self.keys.retain(|key| key.listed_at.is_none() || !is_printed(&key.handle));
        for key in &mut self.keys {
            if is_printed(&key.handle) {
                key.listed_at = Some(line);
            }
        }
    }
}

/// Maps the handle `recorded` to `actual`. If another recorded handle had that key, the two trade
/// keys.
fn remap(recorded: &str, actual: &str, roles: &mut RoleMap) {
    let previous_key = roles.actual(Handles, recorded).map(str::to_owned);
    roles.unbind(Handles, recorded);

    if let Some(other_handle) = roles.recorded(Handles, actual).map(str::to_owned) {
        roles.unbind(Handles, &other_handle);
        if let Some(previous_key) = previous_key {
            roles.bind(Handles, &other_handle, &previous_key);
        }
    }
    roles.bind(Handles, recorded, actual);
}

impl Guesses {
    /// Makes the next guess of this replay attempt, and returns the index of the key to try out of
    /// `candidates` possible ones.
    fn next(&mut self, line: usize, candidates: usize) -> usize {
        if self.used == self.choices.len() {
            self.choices.push(Guess { line, chosen: 0, candidates });
        }
        self.used += 1;
        self.choices[self.used - 1].chosen.min(candidates - 1)
    }

    /// Returns the guesses for the next replay attempt, after a mismatch on `line`. It advances the
    /// latest guess up to that line that still has an untried key, or returns `None` if there is no
    /// such guess.
    pub fn after_difference(mut self, line: usize) -> Option<Self> {
        let is_open = |guess: &Guess| guess.line <= line && guess.chosen + 1 < guess.candidates;
        let last = self.choices.iter().rposition(is_open)?;
        self.choices.truncate(last + 1);
        self.choices[last].chosen += 1;
        Some(Self { choices: self.choices, used: 0 })
    }
}
