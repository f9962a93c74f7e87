//! Runs the steps of a recording in order on a fresh in-memory cluster.

use std::path::Path;

use super::Diagnostic;
use super::compare::{Hunk, compare_step, has_differences};
use super::confined_shell::ConfinedShell;
use super::context::ReplayContext;
use super::faults::UntriggeredFaults;
use super::input::{self, CommandInput};
use super::match_mode::{MatchMode, MatchModes};
use super::mgmt_input::{self, Passwords};
use super::plan::Plan;
use super::prepared_keys::{Guesses, PreparedKeys};
use super::roles::RoleMap;
use super::scratch_dir::{ScratchDir, split};
use super::setup::{self, Setup};
use super::step::{ReplayStep, StepAction};
use super::system_error;
use super::tokenize::{created_handles, handles_in, long_value_lengths, tokenize};
use crate::files::write_file::Readers;
use crate::files::write_tracker;
use crate::hexadecimal;
use crate::shell::input::words;
use crate::shell::inspect::{self, Inspection};
use crate::shell::memory_io::{MAX_OUTPUT_LENGTH, MemoryIo};
use crate::shell::recorder::recorded_files::PublicFiles;
use crate::shell::tool::LineOutcome;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use crate::tools::key_mgmt_util::output::varying::without_key_material;
use crate::tools::key_mgmt_util::output::{Item, OutputFormat};
use crate::tools::passwords::TranscriptMask;
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::settings::InitialUser;

/// The prefix of a `# before:` command that runs in `cloudhsm_mgmt_util`.
pub const MGMT_UTIL: &str = "cloudhsm_mgmt_util ";

/// How many times `run` retries a recording with different guesses about its key handles (see
/// `PreparedKeys`).
const MAX_RETRIES: usize = 50;

pub struct Playback {
    pub steps: Vec<StepResult>,
    pub users: Vec<InitialUser>,
    /// Warnings about the command-line options that had no effect.
    pub warnings: Vec<String>,
    pub faults: UntriggeredFaults,
    guesses: Guesses,
}

#[derive(Default)]
pub struct StepResult {
    /// The prompt and command line to display. Key handles are the ones used in this run, while
    /// passwords appear as they do in the recording.
    heading: String,
    pub printed: Vec<String>,
    /// The command's outcome; `None` for the step that covers the output before the first prompt.
    pub outcome: Option<LineOutcome>,
    pub handles: Vec<HandleArgument>,
    /// The diff, with 0-based indexes into the recording's lines.
    pub hunks: Vec<Hunk>,
    /// The answers that the recording has for the command's questions, one per line.
    pub answers: String,
    /// Why a recording may not contain this output; `None` also if the output matched.
    pub unrecordable: Option<&'static str>,
}

/// A key handle in a command's arguments.
pub struct HandleArgument {
    pub recorded: String,
    /// The handle that was sent in this run.
    pub actual: String,
}

/// Runs every step and compares its output with the recording.
///
/// Keys from setup commands (`# before:` lines) may have other handles than in the recording, so
/// the replay may have to guess which is which. After a mismatch, it starts over with another
/// guess. The result is the attempt that got furthest before its first mismatch.
pub fn run(plan: &Plan, context: &ReplayContext<'_>) -> Result<Playback, Diagnostic> {
    let mut best = run_once(plan, context, Guesses::default())?;
    let mut guesses = best.next_guesses(plan);
    for _ in 0..MAX_RETRIES {
        let Some(next) = guesses else { break };
        let attempt = run_once(plan, context, next)?;
        guesses = attempt.next_guesses(plan);
        if attempt.first_difference() > best.first_difference() {
            best = attempt;
        }
    }
    Ok(best)
}

/// Replays `plan` on a new cluster in a new scratch directory, with one set of `guesses` about the
/// keys that the `# before:` commands create.
fn run_once(
    plan: &Plan,
    context: &ReplayContext<'_>,
    guesses: Guesses,
) -> Result<Playback, Diagnostic> {
    let directory = ScratchDir::enter(context.start_dir).map_err(|error| {
        Diagnostic::without_line(format!(
            "can't create a temporary directory (set TMPDIR): {error}"
        ))
    })?;
    let setup = setup::start(plan, context, &directory)?;
    let clock = setup.opened.cluster.clock();
    let start_time = clock.now();

    let mut player = Player::new(plan, &setup)?;
    player.prepared.guesses = guesses;
    if let Err(error) = player.prepare(plan) {
        // If a system problem, such as a full disk, is the real cause, report that instead.
        system_error::check(player.system_error.take(), error.line)?;
        return Err(error);
    }

    let mut steps = Vec::with_capacity(plan.steps.len());
    for step in &plan.steps {
        steps.push(player.play(step, &directory, context)?);
    }

    let faults = setup.faults.untriggered_in(&setup.opened, clock.now().saturating_sub(start_time));
    let warnings = setup.warnings;
    Ok(Playback { steps, users: player.users, warnings, faults, guesses: player.prepared.guesses })
}

impl Playback {
    /// Pairs each step of `plan` with its result in this run.
    pub fn results<'a>(
        &'a self,
        plan: &'a Plan,
    ) -> impl Iterator<Item = (&'a ReplayStep, &'a StepResult)> {
        plan.steps.iter().zip(&self.steps)
    }

    /// Formats a transcript of this run, including the recording's comments, with passwords masked.
    pub fn transcript(&self, plan: &Plan) -> String {
        let mut text = String::new();
        // The comments that follow a step usually introduce the next command, so hold them back
        // until after the blank line that precedes that command's prompt.
        let mut pending_comments = String::new();
        for (step, result) in self.results(plan) {
            let starts_with_blank_line = result.heading.starts_with('\n');
            if starts_with_blank_line && !text.is_empty() {
                text.push('\n');
            }
            text += &pending_comments;
            text += result.heading.trim_start_matches('\n');
            text.extend(result.printed.iter().map(|line| format!("{line}\n")));
            pending_comments = step.comments.iter().map(|line| format!("{line}\n")).collect();
        }
        text += &pending_comments;

        let mut mask = TranscriptMask::default();
        text.split_terminator('\n').map(|line| mask.apply(line) + "\n").collect()
    }

    /// The index of the first mismatched step, or the number of steps if all of them match.
    pub fn first_difference(&self) -> usize {
        self.steps.iter().take_while(|step| !has_differences(&step.hunks)).count()
    }

    fn next_guesses(&self, plan: &Plan) -> Option<Guesses> {
        self.guesses.clone().after_difference(plan.steps.get(self.first_difference())?.line)
    }
}

impl StepResult {
    fn new(heading: String, printed: &str, outcome: Option<LineOutcome>) -> Self {
        let printed = printed.lines().map(|line| line.trim_end_matches('\r').to_owned()).collect();
        Self { heading, printed, outcome, ..Self::default() }
    }
}

/// Feeds a recording's steps to the tools.
struct Player {
    active: ConfinedShell,
    /// The shell of whichever tool isn't active: `key_mgmt_util` or `cloudhsm_mgmt_util`. `None` if
    /// the recording doesn't use `cloudhsm_mgmt_util`.
    inactive: Option<ConfinedShell>,
    memory: MemoryIo,
    output: OutputFormat,
    roles: RoleMap,
    prepared: PreparedKeys,
    /// The check values of the keys derived from a masked password, which differ from the recorded
    /// ones even with `--seed`.
    unrepeatable: Vec<String>,
    users: Vec<InitialUser>,
    /// The users' current passwords, for replaying masked logins. `None` unless this is a
    /// `cloudhsm_mgmt_util` recording.
    mgmt_passwords: Option<Passwords>,
    public: PublicFiles,
    /// The first write that failed because of the system, such as a full disk.
    system_error: Option<String>,
    ended: bool,
}

impl Player {
    /// Starts `key_mgmt_util` as the active tool, and `cloudhsm_mgmt_util` if the recording or its
    /// `# before:` lines use it.
    fn new(plan: &Plan, setup: &Setup) -> Result<Self, Diagnostic> {
        let memory = MemoryIo::default();
        let active = ConfinedShell::key_mgmt_util(setup, &memory)?;
        let uses_mgmt_util = plan.mgmt_util.is_some()
            || plan.values_of("before").any(|(_, command)| command.starts_with(MGMT_UTIL));
        let inactive = if uses_mgmt_util {
            Some(ConfinedShell::mgmt_util(plan.mgmt_util.unwrap_or(Wording::Aws), setup, &memory)?)
        } else {
            None
        };

        let settings = &setup.opened.settings;
        Ok(Self {
            active,
            inactive,
            memory,
            output: setup.output,
            roles: reserve_recorded_values(plan),
            prepared: PreparedKeys::default(),
            unrepeatable: Vec::new(),
            mgmt_passwords: plan.mgmt_util.map(|_| Passwords::new(settings.users.clone())),
            users: settings.users.clone(),
            public: embedded_files(plan),
            system_error: None,
            ended: false,
        })
    }

    /// Runs the setup commands (`# before:` lines), notes the keys that they create, and switches
    /// to the recording's tool.
    fn prepare(&mut self, plan: &Plan) -> Result<(), Diagnostic> {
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
        let (printed, outcome) = if let Some(command) = command.strip_prefix(MGMT_UTIL) {
            // Switch to `cloudhsm_mgmt_util` for this command, and confirm it if asked.
            self.swap_shells();
            let result = self.run(line_number, &CommandInput::unchanged(command), "y\n");
            self.swap_shells();
            result?
        } else {
            let typed = input::command_input(command, None, &self.users, &mut self.roles)
                .map_err(|reason| Diagnostic::at(line_number, reason))?;
            self.run(line_number, &typed, "")?
        };

        if !outcome.is_success() {
            let printed = without_key_material(&printed);
            let reason = format!("this `# before:` command failed:\n{printed}");
            return Err(Diagnostic::at(line_number, reason));
        }
        Ok(printed)
    }

    /// Runs one step, and compares its output with the recording.
    fn play(
        &mut self,
        step: &ReplayStep,
        directory: &ScratchDir,
        context: &ReplayContext<'_>,
    ) -> Result<StepResult, Diagnostic> {
        let mut result = match &step.action {
            StepAction::Begin => self.begin(step)?,
            StepAction::Command(line) => self.command(line, step)?,
            StepAction::Inspect(line) => self.inspect(line, step, directory, context)?,
        };
        self.compare(step, &mut result)?;
        Ok(result)
    }

    /// Compares a step's output with the recording, and stores the diff in `result`.
    fn compare(&mut self, step: &ReplayStep, result: &mut StepResult) -> Result<(), Diagnostic> {
        if let StepAction::Command(line) = &step.action
            && input::derives_key_from_mask(line)
        {
            // A key derived from `********` differs from the one derived from the real password.
            self.note_unrepeatable_keys(&created_handles(&result.printed));
        }

        let modes = self.modes_for(step, &result.printed);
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

    /// Adapts a step's comparison modes to the key whose attributes it printed.
    fn modes_for(&self, step: &ReplayStep, printed: &[String]) -> MatchModes {
        let mut modes = step.modes.clone();

        // The check value of a key derived from a masked password can't match exactly.
        let is_unrepeatable = |text: &str| self.unrepeatable.iter().any(|value| value == text);
        if printed.iter().any(|line| is_unrepeatable(line.trim())) {
            modes.replace(Item::CheckValues, MatchMode::Exact, MatchMode::ByRole);
        }

        // A long key length is compared approximately only if it may be random.
        if self.shows_fixed_key_length(printed) {
            modes.replace(Item::Data, MatchMode::Alike, MatchMode::Exact);
        }
        modes
    }

    /// Whether `printed` shows a long key length, and the last key of that length is of a type
    /// whose length isn't random.
    fn shows_fixed_key_length(&self, printed: &[String]) -> bool {
        let Some(length) = long_value_lengths(printed).next() else { return false };
        let keys = self.keys();
        let last_key = keys.iter().rfind(|key| key.value_length as usize == length);
        last_key.is_some_and(|key| !has_random_length(key))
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

    fn swap_shells(&mut self) {
        if let Some(other) = &mut self.inactive {
            std::mem::swap(&mut self.active, other);
        }
    }

    fn handles_used_by(&self, line: &str) -> Vec<String> {
        match self.mgmt_passwords {
            Some(_) => mgmt_input::handles(line),
            None => input::handles(line),
        }
    }

    /// Captures the tool's startup banner. Does nothing if the recording doesn't include a banner.
    fn begin(&mut self, step: &ReplayStep) -> Result<StepResult, Diagnostic> {
        if !step.expects_output() {
            return Ok(StepResult::default());
        }
        self.active.shell.begin().map_err(Diagnostic::system)?;
        let banner = String::from_utf8_lossy(&self.memory.take_output()).into_owned();
        let heading = String::new();
        Ok(StepResult::new(heading, &banner, None))
    }

    /// Runs a `$` line. The tool runs `$ keys` if it supports that, and `directory` runs the rest.
    fn inspect(
        &mut self,
        line: &str,
        step: &ReplayStep,
        directory: &ScratchDir,
        context: &ReplayContext<'_>,
    ) -> Result<StepResult, Diagnostic> {
        let typed = format!("$ {line}");
        let words = words::split(&typed).unwrap_or_default();
        let lists_keys = matches!(Inspection::parse(&words), Some(Inspection::Keys(_)));
        let is_key_mgmt_util = self.mgmt_passwords.is_none();
        let can_list_keys = is_key_mgmt_util && self.output.is_extended();

        let (printed, outcome) = if lists_keys && can_list_keys {
            self.run(step.line, &CommandInput::unchanged(&typed), "")?
        } else {
            directory
                .inspect(line, context.allow_shell)
                .map_err(|error| Diagnostic::at(step.line, error))?
        };
        Ok(StepResult::new(format!("\n{typed}\n"), &printed, Some(outcome)))
    }

    /// Runs one recorded command and captures its output.
    fn command(&mut self, line: &str, step: &ReplayStep) -> Result<StepResult, Diagnostic> {
        if self.ended {
            return Err(Diagnostic::at(step.line, "the session has already ended at this line"));
        }
        let recorded_handles = self.handles_used_by(line);
        // A handle may mean a key from the `# before:` commands. If so, decide which one.
        if !self.prepared.is_empty() {
            for handle in &recorded_handles {
                self.prepared.choose_key_for(handle, step.line, &mut self.roles);
            }
        }

        let input = self.input_for(line, step)?;
        let answers = self.answers_for(step);

        let heading = format!("{}{}\n", self.active.shell.prompt(), input.shown);
        let (mut printed, outcome) = self.run(step.line, &input, &answers)?;
        self.ended = outcome == LineOutcome::Exit;
        if let Some(passwords) = &mut self.mgmt_passwords {
            passwords.note_output(&printed);
        }
        if !step.shows_key_material() {
            printed = without_key_material(&printed);
        }

        let actual_handles = self.handles_used_by(&input.shown);
        let handles = recorded_handles
            .into_iter()
            .zip(actual_handles)
            .map(|(recorded, actual)| HandleArgument { recorded, actual })
            .collect();
        let result = StepResult::new(heading, &printed, Some(outcome));
        Ok(StepResult { handles, answers, ..result })
    }

    /// Converts a recorded command line to input for the recording's tool.
    fn input_for(&mut self, line: &str, step: &ReplayStep) -> Result<CommandInput, Diagnostic> {
        let result = match &mut self.mgmt_passwords {
            Some(passwords) => passwords.command_input(line, step, &mut self.roles),
            None => input::command_input(line, Some(step), &self.users, &mut self.roles),
        };
        result.map_err(|reason| Diagnostic::at(step.line, reason))
    }

    /// Returns the recorded answers to the questions that a step's command asks.
    fn answers_for(&self, step: &ReplayStep) -> String {
        match self.mgmt_passwords {
            Some(_) => mgmt_input::answers(step),
            None => input::answers(step, self.output),
        }
    }

    /// Sends a command and the `answers` to its questions to the active tool. Returns the output,
    /// without the echo of the command, and the outcome.
    fn run(
        &mut self,
        line_number: usize,
        command: &CommandInput,
        answers: &str,
    ) -> Result<(String, LineOutcome), Diagnostic> {
        let input = format!("{}\n{answers}", *command.line);
        self.memory.feed(&input, command.passwords.clone());
        let echo = format!("{}{}\n", self.active.shell.prompt(), *command.line);
        let line = self.active.read_checked_line(line_number, answers)?;

        write_tracker::start();
        let result = self.active.shell.run_line(line);
        self.finish_tracking_writes();

        let output = self.take_output(line_number)?;
        // There is no outcome at the end of the input, which ends the session.
        let outcome = result.map_err(Diagnostic::system)?.unwrap_or(LineOutcome::Exit);
        let printed = output.strip_prefix(&echo).unwrap_or(&output);
        Ok((printed.to_owned(), outcome))
    }

    /// Notes the files that a command wrote, and the first write that the system made fail.
    fn finish_tracking_writes(&mut self) {
        let writes = write_tracker::finish();
        for (path, readers) in &writes.written {
            self.public.note(path, *readers);
        }
        if self.system_error.is_none() {
            self.system_error = writes.system_error;
        }
    }

    fn take_output(&self, line_number: usize) -> Result<String, Diagnostic> {
        let output = String::from_utf8_lossy(&self.memory.take_output()).into_owned();
        if self.memory.overflowed() {
            let reason = format!("the command prints more than {MAX_OUTPUT_LENGTH} bytes");
            return Err(Diagnostic::at(line_number, reason));
        }
        Ok(output)
    }
}

/// Returns the words after the `$` that starts an inspection, or none if there is no `$`.
fn inspection_words(words: &[String]) -> Vec<&str> {
    let from_prefix = words.iter().map(String::as_str).skip_while(|word| *word != inspect::PREFIX);
    from_prefix.skip(1).collect()
}

/// Returns the files that are no secret, because the recording already has their contents.
fn embedded_files(plan: &Plan) -> PublicFiles {
    let mut files = PublicFiles::default();
    for (_, value) in plan.values_of("file").chain(plan.values_of("hex")) {
        let (name, _content) = value.split_once(' ').unwrap_or((value, ""));
        files.note(Path::new(name), Readers::Unrestricted);
    }
    files
}

/// Returns an empty mapping in which every value of the expected output is reserved.
fn reserve_recorded_values(plan: &Plan) -> RoleMap {
    let mut roles = RoleMap::default();
    for step in &plan.steps {
        for segment in tokenize(&step.texts(), &step.modes) {
            for value in segment.values {
                roles.reserve(value.item, value.text);
            }
        }
    }
    roles
}

/// Whether the length of the encoded key varies among keys of the same size.
fn has_random_length(key: &Key) -> bool {
    matches!((key.key_type, key.class), (KeyType::Rsa, Class::Private) | (KeyType::Dsa, _))
}
