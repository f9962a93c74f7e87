//! Runs a recording's setup commands, the `# before:` lines.

use super::{MGMT_UTIL, Player};
use crate::harness::Diagnostic;
use crate::replay::compare::match_mode::MatchMode;
use crate::replay::compare::tokenize::handles_in;
use crate::replay::input::{self, CommandInput};
use crate::replay::plan::Plan;
use crate::replay::step::StepAction;
use crate::tools::key_mgmt_util::output::Item;
use crate::tools::key_mgmt_util::output::varying::without_key_material;

impl Player {
    /// Runs the setup commands (`# before:` lines), notes the keys that they create, and switches
    /// to the recording's tool.
    pub fn prepare(&mut self, plan: &Plan) -> Result<(), Diagnostic> {
        let mut created = Vec::new();
        for (line, command) in plan.values_of("before") {
            let printed = self.run_before_command(line, command)?;
            created.extend(handles_in(&printed.lines().map(str::to_owned).collect::<Vec<_>>()));
        }
        if plan.mgmt_util.is_some() {
            self.swap_shells();
        }
        if !created.is_empty() {
            self.note_prepared_keys(plan, created);
        }
        Ok(())
    }

    /// Takes note of the handles that the setup commands `created`.
    ///
    /// A key is assumed to have the same handle in the recording if that number appears there, or
    /// if handles must match exactly. Any other key goes into `self.prepared`, to be matched to a
    /// recorded handle later.
    fn note_prepared_keys(&mut self, plan: &Plan, mut created: Vec<String>) {
        let mentioned = self.recorded_handles(plan);
        let is_exact =
            plan.steps.iter().any(|step| step.modes.mode_for(Item::Handles) == MatchMode::Exact);
        // Sort the handles and remove duplicates, since several commands can print the same one.
        created.sort_by_key(|handle| handle.parse::<u64>().ok());
        created.dedup();
        for handle in created {
            if is_exact || mentioned.contains(&handle) {
                self.roles.bind(Item::Handles, &handle, &handle);
            } else {
                self.prepared.add(handle);
            }
        }
    }

    /// Returns every handle in the recording's commands and expected output.
    fn recorded_handles(&self, plan: &Plan) -> Vec<String> {
        let mut handles = Vec::new();
        for step in &plan.steps {
            handles.extend(handles_in(&step.texts()));
            if let StepAction::Command(line) = &step.action {
                handles.extend(self.handles_used_by(line));
            }
        }
        handles
    }

    /// Runs a `# before:` command, which must succeed, and returns its output.
    fn run_before_command(
        &mut self,
        line_number: usize,
        command: &str,
    ) -> Result<String, Diagnostic> {
        let explanation;
        let (printed, outcome) = if let Some(command) = command.strip_prefix(MGMT_UTIL) {
            // Switch to `cloudhsm_mgmt_util` for this command, and confirm it if asked.
            self.swap_shells();
            let result = self.run(line_number, &CommandInput::unchanged(command), "y\n");
            explanation = self.active.shell.explanation();
            self.swap_shells();
            result?
        } else {
            let typed = input::command_input(command, None, &self.users, &mut self.roles)
                .map_err(|reason| Diagnostic::at(line_number, reason))?;
            let result = self.run(line_number, &typed, "")?;
            explanation = self.active.shell.explanation();
            result
        };

        if !outcome.is_success() {
            let printed = without_key_material(&printed);
            let reasons = explanation.reasons.join("\n");
            let reason = format!("this `# before:` command failed:\n{printed}{reasons}");
            return Err(Diagnostic::at(line_number, reason));
        }
        Ok(printed)
    }
}
