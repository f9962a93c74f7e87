//! Maps the keys that `# before:` lines create to the handles that they had on another cluster.
//!
//! If the recording prints a handle first, the output identifies the key. If a command uses the
//! handle first, the replay guesses, and retries with another guess when the output differs.

use super::roles::Roles;
use crate::tools::key_mgmt_util::output::Item::Handles;
use kmu_hsm::names::FIRST_SERIAL;

/// The keys of `# before:` lines whose handles in the recording aren't certain yet.
#[derive(Default)]
pub struct PreparedKeys {
    keys: Vec<PreparedKey>,
    pub guesses: Guesses,
}

struct PreparedKey {
    /// Its handle in the run.
    handle: String,
    /// The line of the command that first printed it. Keys that were listed together may be in a
    /// different order in the recording.
    listed_at: Option<usize>,
}

/// The guesses of one run, in order.
#[derive(Clone, Debug, Default)]
pub struct Guesses {
    choices: Vec<Guess>,
    /// The number of guesses that the run has used.
    used: usize,
}

#[derive(Clone, Copy, Debug)]
struct Guess {
    line: usize,
    chosen: usize,
    candidates: usize,
}

impl PreparedKeys {
    /// Adds a key whose own handle doesn't appear in the recording.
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
            // The lowest handles are the same on every cluster.
            None if recorded.parse().is_ok_and(|handle: u64| handle < FIRST_SERIAL) => return,
            None => None,
            Some(current) => match self.keys.iter().find(|key| key.handle == *current) {
                Some(key) => key.listed_at,
                None => return,
            },
        };
        let others = self.keys.iter().filter(|key| key.listed_at == listed_at);
        let others = others.map(|key| Some(key.handle.clone())).filter(|it| *it != current);
        // The first guess keeps the current mapping, in which an unmapped handle refers to no key.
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

    /// Notes the handles in the expected output of the command on `line`, after it was compared. A
    /// key is certain once it has been printed twice.
    pub fn note_output(&mut self, recorded: &[String], line: usize, roles: &Roles) {
        self.keys.retain_mut(|key| {
            let name = roles.recorded(Handles, &key.handle);
            let is_printed = name.is_some_and(|name| recorded.iter().any(|it| it == name));
            !is_printed || key.listed_at.replace(line).is_none()
        });
    }
}

impl Guesses {
    /// The index of the candidate that this run tries.
    fn next(&mut self, line: usize, candidates: usize) -> usize {
        if self.used == self.choices.len() {
            self.choices.push(Guess { line, chosen: 0, candidates });
        }
        self.used += 1;
        self.choices[self.used - 1].chosen.min(candidates - 1)
    }

    /// The guesses for the next run if the command on `line` differs; `None` if all were tried.
    pub fn after_difference(mut self, line: usize) -> Option<Self> {
        let is_open = |guess: &Guess| guess.line <= line && guess.chosen + 1 < guess.candidates;
        let last = self.choices.iter().rposition(is_open)?;
        self.choices.truncate(last + 1);
        self.choices[last].chosen += 1;
        Some(Self { choices: self.choices, used: 0 })
    }
}
