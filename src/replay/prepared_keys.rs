//! Matches keys created by `# before:` lines to the handles in a recording from another cluster.
//!
//! If a handle first appears in output, that output identifies the key. If it first appears as an
//! argument, the replay guesses the key, and backtracks if the output doesn't match.

use super::roles::Roles;
use crate::tools::key_mgmt_util::output::Item::Handles;
use kmu_hsm::names::FIRST_SERIAL;

/// The keys created by `# before:` lines whose handles in the recording are still uncertain. A key
/// is removed once it has been chosen for a command's argument, or printed by two commands.
#[derive(Default)]
pub struct PreparedKeys {
    keys: Vec<PreparedKey>,
    pub guesses: Guesses,
}

struct PreparedKey {
    /// The handle that the key was given during the replay.
    handle: String,
    /// The line number of the first command whose output included this key, if any. The recording
    /// may list that command's keys in another order, so their handles are interchangeable for now.
    listed_at: Option<usize>,
}

/// Backtracking state: the key chosen for each ambiguous handle, in order of use.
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
    /// Starts tracking a key that a `# before:` line created. `handle` is its handle in the replay,
    /// and doesn't appear in the recording.
    pub fn add(&mut self, handle: String) {
        self.keys.push(PreparedKey { handle, listed_at: None });
    }

    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Decides which key a recorded handle stands for, before the command on `line` uses it.
    pub fn note_use(&mut self, recorded: &str, line: usize, roles: &mut Roles) {
        let current = roles.run(Handles, recorded).map(str::to_owned);
        let listed_at = match &current {
            // Handles below `FIRST_SERIAL` are reserved by the HSM and are the same on every
            // cluster.
            None if recorded.parse().is_ok_and(|handle: u64| handle < FIRST_SERIAL) => return,
            None => None,
            Some(current) => match self.keys.iter().find(|key| key.handle == *current) {
                Some(key) => key.listed_at,
                None => return,
            },
        };
        let others = self.keys.iter().filter(|key| key.listed_at == listed_at);
        let others = others.map(|key| Some(key.handle.clone())).filter(|it| *it != current);
        // The first candidate is the key that the handle already maps to. If there is none, it is
        // `None`, which leaves the handle unmapped.
        let mut candidates: Vec<_> = [current.clone()].into_iter().chain(others).collect();
        let chosen = candidates.swap_remove(self.guesses.next(line, candidates.len()));
        let Some(chosen) = chosen else { return };
        let displaced = roles.recorded(Handles, &chosen).map(str::to_owned);
        for recorded in displaced.iter().map(String::as_str).chain([recorded]) {
            roles.unbind(Handles, recorded);
        }
        roles.bind(Handles, recorded, &chosen);
        if let Some((displaced, current)) = displaced.zip(current) {
            roles.bind(Handles, &displaced, &current);
        }
        self.keys.retain(|key| key.handle != chosen);
    }

    /// Records which of the tracked keys a step printed; `recorded` holds the handles in its
    /// expected output. A key printed for the second time keeps its handle and is no longer
    /// tracked. Call this after comparing the step.
    pub fn note_output(&mut self, recorded: &[String], line: usize, roles: &Roles) {
        self.keys.retain_mut(|key| {
            let name = roles.recorded(Handles, &key.handle);
            let is_printed = name.is_some_and(|name| recorded.iter().any(|it| it == name));
            !is_printed || key.listed_at.replace(line).is_none()
        });
    }
}

impl Guesses {
    /// Returns the index of the candidate to try in this run.
    fn next(&mut self, line: usize, candidates: usize) -> usize {
        if self.used == self.choices.len() {
            self.choices.push(Guess { line, chosen: 0, candidates });
        }
        self.used += 1;
        self.choices[self.used - 1].chosen.min(candidates - 1)
    }

    /// Picks the next combination of keys to try after the output differed on `line`. Returns
    /// `None` once every combination for the handles used up to that line has been tried.
    pub fn after_difference(mut self, line: usize) -> Option<Self> {
        let is_open = |guess: &Guess| guess.line <= line && guess.chosen + 1 < guess.candidates;
        let last = self.choices.iter().rposition(is_open)?;
        self.choices.truncate(last + 1);
        self.choices[last].chosen += 1;
        Some(Self { choices: self.choices, used: 0 })
    }
}
