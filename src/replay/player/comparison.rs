//! Compares a step's output in the light of the session's keys and files.

use super::Player;
use crate::harness::{Diagnostic, system_error};
use crate::hexadecimal;
use crate::replay::compare::match_mode::{MatchMode, MatchModes};
use crate::replay::compare::tokenize::{created_handles, handles_in};
use crate::replay::compare::{compare_step, has_differences, key_length};
use crate::replay::files::split;
use crate::replay::input;
use crate::replay::playback::StepResult;
use crate::replay::step::{ReplayStep, StepAction};
use crate::shell::inspect::{self, Inspection};
use crate::tools::key_mgmt_util::output::Item;
use kmu_hsm::key::Key;

impl Player {
    /// Compares a step's output with the recording, and stores the diff in `result`.
    pub(super) fn compare(
        &mut self,
        step: &ReplayStep,
        result: &mut StepResult,
    ) -> Result<(), Diagnostic> {
        if let StepAction::Command(line) = &step.action
            && input::derives_key_from_mask(line)
        {
            // A key derived from `********` differs from the one derived from the real password.
            self.note_unrepeatable_keys(&created_handles(&result.printed));
        }

        let modes = self.modes_for(step, result);
        result.hunks = compare_step(step, &result.printed, &modes, &mut self.roles);
        if has_differences(&result.hunks) {
            // Fail if a system problem, such as a full disk, is the real cause.
            let line_number = step.line.max(1); // The banner's step is on line 0.
            system_error::check(self.system_error.take(), Some(line_number))?;
            result.unrecordable = self.why_unrecordable(step, result);
        }

        if !self.prepared.is_empty() {
            self.prepared.note_output(&handles_in(&step.texts()), step.line, &self.roles);
        }
        Ok(())
    }

    fn note_unrepeatable_keys(&mut self, handles: &[String]) {
        for key in self.keys() {
            if handles.contains(&key.handle.to_string()) {
                self.unrepeatable.push(format!("0x{}", hexadecimal::encode(&key.check_value)));
            }
        }
    }

    /// Adapts a step's comparison modes to the key that its output describes.
    fn modes_for(&self, step: &ReplayStep, result: &StepResult) -> MatchModes {
        let printed = &result.printed;
        let mut modes = step.modes.clone();

        // The check value of a key derived from a masked password can't match exactly.
        let is_unrepeatable = |text: &str| self.unrepeatable.iter().any(|value| value == text);
        if printed.iter().any(|line| is_unrepeatable(line.trim())) {
            modes.replace(Item::CheckValues, MatchMode::Exact, MatchMode::ByRole);
        }

        // A long key length is compared approximately only if it may be random.
        if key_length::is_fixed(printed, result.wrapped_key.as_ref(), || self.keys()) {
            modes.replace(Item::Data, MatchMode::Alike, MatchMode::Exact);
        }
        modes
    }

    /// Returns the reason, if any, why `--bless` must not write a step's output to the recording.
    fn why_unrecordable(&self, step: &ReplayStep, result: &StepResult) -> Option<&'static str> {
        let words = match &step.action {
            StepAction::Begin => return None,
            StepAction::Command(line) => split(line),
            StepAction::Inspect(line) => split(&format!("{} {line}", inspect::PREFIX)),
        };

        // An inspection such as `$ cat FILE`, which can also follow a prompt, may show a secret.
        let after_prefix = inspection_words(&words);
        if let Some(Inspection::Files(inspection)) = Inspection::after_prefix(&after_prefix)
            && result.outcome?.is_success()
        {
            return self.public.why_unrecordable(inspection);
        }

        if result.printed.iter().any(|line| line.ends_with("PRIVATE KEY-----")) {
            return Some("it contains a private key");
        }
        None
    }

    fn keys(&self) -> Vec<Key> {
        let shells = [&self.active].into_iter().chain(&self.inactive);
        shells.flat_map(|confined| confined.shell.own_keys()).collect()
    }
}

/// Returns the words after the `$` that starts an inspection, or none if there is no `$`.
fn inspection_words(words: &[String]) -> Vec<&str> {
    let from_prefix = words.iter().map(String::as_str).skip_while(|word| *word != inspect::PREFIX);
    from_prefix.skip(1).collect()
}
