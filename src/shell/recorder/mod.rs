//! Records a session's input and output in the format that `kmu replay` reads.

pub mod recorded_files;
pub mod recorded_inspections;
mod recording_file;

use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::input::secrets::{self, Secrecy};
use super::input::words::{self, Word};
use super::inspect::{FileInspection, Inspection};
use super::outcome::LineOutcome;
use super::output::messages::{warn, warn_of_replay};
use crate::files::write_file::is_stream;
use crate::recording::{LineKind, MAX_LENGTH, MAX_LINES, has_suffix, line};
use kmu_cluster_setup::own;
use recorded_files::RecordedFiles;
use recorded_inspections::{RecordedInspections, Replay};
use recording_file::{Ending, RecordingFile};

/// The reason given when a line is omitted from the recording because a possible password in it
/// can't be masked.
const MAY_BE_SECRET: &str = "it isn't a known command, or may contain a password";

/// How a recorded session was set up.
#[derive(Clone, Debug)]
pub struct Header {
    /// The first lines of the recording.
    pub text: String,
    /// The paths of the cluster file and the faults file, whose settings are copied into `text`.
    /// The files might not exist yet.
    pub sources: Vec<PathBuf>,
    pub replay: Replay,
}

impl Header {
    /// Returns a copy with more lines of settings.
    pub(super) fn followed_by(&self, settings: &str) -> Self {
        Self { text: self.text.clone() + settings, ..self.clone() }
    }

    /// Returns the names of the files that a replay creates from the header's `# hex:` lines.
    fn created_files(&self) -> impl Iterator<Item = String> {
        self.text.lines().filter_map(|line| match LineKind::classify(line) {
            LineKind::Comment(name, value) if name == "hex" => {
                value.split(' ').next().map(str::to_owned)
            }
            _ => None,
        })
    }
}

/// Writes a recording incrementally as the session runs.
pub struct Recorder {
    file: RecordingFile,
    /// Whether this is the transcript of a test. It is never replayed, so it needs no `# copy:`
    /// lines, and no warnings about a replay.
    is_transcript: bool,
    is_seeded: bool,
    /// Whether standard input is a terminal. If so, a recording in a new file is made replayable
    /// each time the shell waits for input, not just at the end of the session. See `note_idle`.
    is_typed: bool,
    /// The empty line, if any, that the tool prints before its prompt.
    spacing: String,
    /// Whether `spacing` has already been written for the next prompt. That happens when a comment
    /// is recorded, because the comment goes between the empty line and the prompt.
    is_next_prompt_spaced: bool,
    /// What to do with the current input line and its output, e.g. record them or leave them out.
    /// `None` if no line is in progress.
    line_state: Option<LineState>,
    has_prompt: bool,
    /// Whether a command other than `exit` or `quit` has been recorded. If not, the new recording
    /// is considered empty and doesn't overwrite an existing one.
    has_commands: bool,
    step_count: usize,
    omission: Option<String>,
    /// Whether a command was read as the answer to a question, and so was recorded only as a mask.
    pub has_lost_command: bool,
    /// The output that hasn't been written to the file yet.
    pending_output: Zeroizing<String>,
    /// A text file that the current command wrote.
    text_file: Option<PathBuf>,
    pub files: RecordedFiles,
    inspections: RecordedInspections,
}

/// How a line of input and its output are recorded.
enum LineState {
    Recorded,
    LeftOut,
    /// A `$ keys` command. Its output may list keys that a replay won't have.
    Keys,
    /// A `$ ls` command. Instead of its real output, `end_command` records the files that will be
    /// in the replay's temporary directory.
    Listing,
    /// A `$ cmp` command and its two files.
    Comparison([PathBuf; 2]),
    /// A command with an unexpected word that might be a password. The line is held back until the
    /// command ends. If the command prompted for its password and succeeded, the word was harmless
    /// and the line is recorded. Otherwise, it is left out.
    Suspect {
        prompt: String,
        line: Word,
        has_prompted: bool,
    },
}

impl Recorder {
    /// Starts a recording at `path`. `prompt` determines the spacing between commands.
    pub fn create(path: &Path, force: bool, header: &Header, prompt: &str) -> io::Result<Self> {
        let file = RecordingFile::open(path, force)?;
        own::keep_recording(path);
        if !has_suffix(path) && !is_stream(path) {
            warn(&"kmu replay DIR won't find this recording, because its name doesn't end in .txt");
        }
        Self::start(file, own::directory(path), header, prompt)
    }

    /// Starts a recording that is never saved. Its input files are in the current directory.
    pub fn in_memory(header: &Header, prompt: &str) -> io::Result<Self> {
        Self::start(RecordingFile::in_memory(), Path::new("."), header, prompt)
    }

    /// Starts the transcript of a session on a new, seeded cluster, in a directory of its own.
    pub(super) fn for_transcript(prompt: &str) -> io::Result<Self> {
        let replay = Replay {
            is_new: true,
            is_seeded: true,
            created_handles: |_| Vec::new(),
            has_varying_values: |_| false,
        };
        let header = Header { text: String::new(), sources: Vec::new(), replay };
        Ok(Self { is_transcript: true, ..Self::in_memory(&header, prompt)? })
    }

    fn start(
        file: RecordingFile,
        directory: &Path,
        header: &Header,
        prompt: &str,
    ) -> io::Result<Self> {
        // Keep everything before the prompt's last line.
        let spacing = prompt.trim_end_matches(|character| character != '\n');
        let mut recorder = Self {
            file,
            is_transcript: false,
            is_seeded: header.replay.is_seeded,
            is_typed: io::stdin().is_terminal(),
            spacing: spacing.to_owned(),
            is_next_prompt_spaced: false,
            line_state: None,
            has_prompt: false,
            has_commands: false,
            step_count: 0,
            omission: None,
            has_lost_command: false,
            pending_output: Zeroizing::default(),
            text_file: None,
            files: RecordedFiles::new(directory, &header.sources, header.created_files().collect()),
            inspections: RecordedInspections::new(header.replay),
        };
        recorder.file.append(&header.text)?;
        Ok(recorder)
    }

    /// The recording so far.
    pub fn text(&self) -> &str {
        self.file.text()
    }

    pub fn has_commands(&self) -> bool {
        self.has_commands
    }

    /// The number of prompts and `$` lines recorded so far.
    pub fn step_count(&self) -> usize {
        self.step_count
    }

    /// Why a line was left out of a recording in memory. Other recordings warn about that instead.
    pub fn omission(&self) -> Option<&str> {
        self.omission.as_deref()
    }

    /// Marks the commands recorded so far as automatic, such as a login at startup. They stay in
    /// the recording, but if the user runs nothing else, it counts as empty and doesn't overwrite
    /// an existing file.
    pub fn note_automatic_commands(&mut self) {
        self.has_commands = false;
    }

    pub(super) fn warn_of_replay(&self, reason: &str) {
        if !self.is_transcript {
            warn_of_replay(&reason);
        }
    }

    pub fn print(&mut self, text: &str) {
        if !matches!(self.line_state, Some(LineState::LeftOut)) {
            self.pending_output.push_str(text);
        }
    }

    /// Records the user's answer to a prompt, hiding anything that might be a password typed there
    /// by mistake.
    pub fn answer(&mut self, text: &str) {
        self.print(&format!("{}\n", secrets::recorded_answer(text)));
    }

    /// Notes that the current command prompts for a password.
    pub fn note_password_prompt(&mut self) {
        if let Some(LineState::Suspect { has_prompted, .. }) = &mut self.line_state {
            *has_prompted = true;
        }
    }

    /// Adds a `$ cat` of this file after the output of the current command.
    pub fn show_file(&mut self, path: &Path) {
        self.text_file = Some(path.to_owned());
    }

    /// Registers quorum approval files as inputs of the current command, because a replay will need
    /// them. Warns if the session has no `--seed`, since the approvals then sign a random token.
    pub fn note_approvals(&mut self, files: Vec<PathBuf>) {
        if !self.is_seeded && !files.is_empty() {
            warn_of_replay(&"quorum approvals sign a random token, so record with --seed");
        }
        self.files.add_inputs(files);
    }

    /// Records a command or a comment. A command is omitted if it may contain a misplaced password.
    pub fn command(
        &mut self,
        line: &str,
        prompt: &str,
        secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
    ) -> io::Result<()> {
        if line::control_character(line).is_some() {
            return self.leave_out("it has control characters");
        }
        self.flush_output()?;

        if let Some(comment) = line.trim_start().strip_prefix('#') {
            return self.write_comment(&line::comment(comment));
        }
        let Ok(words) = words::split(line) else { return self.leave_out(MAY_BE_SECRET) };

        // Record a built-in command such as `$ ls`, if the emulated tool supports it. If it
        // doesn't, `secrecy` returns `None` and the line is handled below as an unknown command.
        if let Some(inspection) = Inspection::parse(&words)
            && secrecy(&words).is_some()
        {
            return self.write_inspection(inspection, &words);
        }
        if let Some(masked) = secrets::masked(line, &secrecy) {
            return self.write_command(prompt, &masked);
        }

        self.omit_or_defer(line, prompt, secrecy(&words))
    }

    /// Handles a line that can't be masked, because it has an unexpected word or, if `word_secrecy`
    /// is `None`, is an unknown command.
    fn omit_or_defer(
        &mut self,
        line: &str,
        prompt: &str,
        word_secrecy: Option<Vec<Secrecy>>,
    ) -> io::Result<()> {
        let Some(word_secrecy) = word_secrecy else { return self.leave_out(MAY_BE_SECRET) };
        if word_secrecy.contains(&Secrecy::Secret) {
            return self.leave_out(MAY_BE_SECRET);
        }

        // The unexpected word is harmless if the command prompts for its password and succeeds, so
        // leave the decision to `end_command`.
        self.line_state = Some(LineState::Suspect {
            prompt: prompt.to_owned(),
            line: Word::new(line.to_owned()),
            has_prompted: false,
        });
        Ok(())
    }

    /// Omits an unreplayable line and its output from the recording, and warns the user.
    pub fn leave_out(&mut self, reason: &str) -> io::Result<()> {
        self.flush_output()?;
        if self.file.is_in_memory() {
            self.omission = Some(reason.to_owned());
        } else {
            warn(&format_args!("this line is left out of the recording: {reason}"));
        }
        self.write_comment(&format!("{}{reason}\n", line::LEFT_OUT))
    }

    /// Records the `# copy:` lines and output for the command that just finished.
    pub fn end_command(&mut self, outcome: LineOutcome) -> io::Result<()> {
        self.resolve_line_state(outcome)?;
        // Take this even if the command is left out, so that it doesn't carry over to the next one.
        let text_file = self.text_file.take();
        let has_run = matches!(outcome, LineOutcome::Ran(_));

        if matches!(self.line_state, Some(LineState::LeftOut)) {
            if has_run {
                self.warn_of_replay("this command ran but wasn't recorded");
            }
            self.files.cancel();
            return Ok(());
        }

        if self.is_transcript {
            self.files.note_written_files();
        } else {
            self.write_copy_lines()?;
        }
        if has_run {
            self.inspections.note_created_keys(&self.pending_output);
        }
        self.flush_output()?;

        if let Some(path) = text_file {
            self.write_cat(&path)?;
        }
        Ok(())
    }

    /// Called when the shell is about to wait for input. On a terminal, this marks a recording in a
    /// new file as complete, so that it can be replayed even if the process is killed at the
    /// prompt. With piped input it does nothing, because the rest of the script may still arrive.
    pub fn note_idle(&self) -> io::Result<()> {
        if self.is_typed { self.file.mark_complete() } else { Ok(()) }
    }

    /// Finishes the recording of a session that ran to its end.
    pub fn finish(self, prompt: &str) -> io::Result<()> {
        let ending = if self.has_commands { Ending::Complete } else { Ending::Empty };
        self.close(prompt, ending)
    }

    /// Ends the recording of a session that stopped early, so that it can't be replayed.
    pub fn abandon(self, prompt: &str) -> io::Result<()> {
        self.close(prompt, Ending::StoppedEarly)
    }

    /// Closes the recording. If it contains no prompt, appends a bare one, because a replay needs
    /// at least one.
    fn close(mut self, prompt: &str, ending: Ending) -> io::Result<()> {
        if !self.has_prompt {
            self.flush_output()?;
            self.write_command(prompt, "")?;
        }

        let text = self.file.text();
        if text.len() as u64 > MAX_LENGTH || text.lines().count() > MAX_LINES {
            let mebibytes = MAX_LENGTH >> 20;
            warn_of_replay(&format_args!("it is larger than {mebibytes} MiB or {MAX_LINES} lines"));
        }

        self.file.close(ending).map_err(not_written)
    }

    /// Records the files that a replay needs for the current command, and adds them to earlier
    /// `$ ls` listings.
    fn write_copy_lines(&mut self) -> io::Result<()> {
        let copy_lines = self.files.end();
        if copy_lines.is_empty() {
            return Ok(());
        }
        self.write(&copy_lines)?;
        self.inspections.update_listings(&self.files, &mut self.file).map_err(not_written)
    }

    /// Does the part of recording a line that had to wait until its command had finished.
    fn resolve_line_state(&mut self, outcome: LineOutcome) -> io::Result<()> {
        let Some(state) = self.line_state.take() else { return Ok(()) };
        match state {
            LineState::Suspect { prompt, line, has_prompted } => {
                // If the password came from a prompt and worked, the unexpected word wasn't one.
                if has_prompted && outcome.is_success() {
                    self.write_command(&prompt, &line)?;
                } else {
                    self.pending_output.clear();
                    self.leave_out(MAY_BE_SECRET)?;
                }
            }
            LineState::Keys => {
                self.pending_output = self.inspections.without_earlier_keys(&self.pending_output);
            }
            // Replace the real listing with the files that a replay will have.
            LineState::Listing => {
                self.pending_output.clear();
                self.inspections.write_listing(&self.files, &mut self.file).map_err(not_written)?;
            }
            LineState::Comparison(files) => self.files.add_inputs(files.into()),
            // These states last until the next line.
            LineState::Recorded | LineState::LeftOut => self.line_state = Some(state),
        }
        Ok(())
    }

    /// Records a `$ cat` of an output file, if a replay can show it.
    fn write_cat(&mut self, path: &Path) -> io::Result<()> {
        let Some(name) = path.to_str() else { return Ok(()) };
        let Some(text) = RecordedFiles::text_of(path) else { return Ok(()) };

        self.write(&line::inspection(&format!("cat {}", words::quoted(name))))?;
        self.step_count += 1;
        self.print(&text);
        self.flush_output()
    }

    /// Writes `comment` to the recording, and leaves out the current input line and its output.
    fn write_comment(&mut self, comment: &str) -> io::Result<()> {
        self.line_state = Some(LineState::LeftOut);
        self.write_spaced(comment)
    }

    fn write_command(&mut self, prompt: &str, line: &str) -> io::Result<()> {
        let prompt = prompt.trim_start_matches('\n');
        self.write_spaced(&format!("{prompt}{}\n", with_trailing_tab_quoted(line)))?;

        // A recording with nothing but `exit` or `quit` counts as empty.
        if let Some(name) = line.split_whitespace().next()
            && !matches!(name, "exit" | "quit")
        {
            self.has_commands = true;
        }
        self.line_state = Some(LineState::Recorded);
        self.has_prompt = true;
        self.step_count += 1;
        self.is_next_prompt_spaced = false;
        Ok(())
    }

    /// Records a `$` line, and sets the state that tells `end_command` how to record its output.
    fn write_inspection(&mut self, inspection: Inspection<'_>, words: &[Word]) -> io::Result<()> {
        // A test can expect an output to be absent, and the error reveals no secret.
        let is_absent_output = match inspection {
            Inspection::Files(FileInspection::Cat(name) | FileInspection::Hex(name)) => {
                self.is_transcript && !Path::new(name).exists()
            }
            _ => false,
        };
        if !is_absent_output
            && let Some(reason) = self.inspections.reason_to_omit(inspection, &self.files)
        {
            return self.leave_out(reason);
        }

        self.line_state = Some(match inspection {
            Inspection::Keys(_) => LineState::Keys,
            Inspection::Files(FileInspection::Ls) if !self.is_transcript => LineState::Listing,
            Inspection::Files(FileInspection::Cmp(one, other)) => {
                LineState::Comparison([one.into(), other.into()])
            }
            Inspection::Files(_) => LineState::Recorded,
        });
        self.has_commands = true;
        self.step_count += 1;
        self.is_next_prompt_spaced = false;

        // The first word is the `$`.
        self.write(&line::inspection(&words::join(&words[1..])))
    }

    fn write_spaced(&mut self, text: &str) -> io::Result<()> {
        let spacing = if self.is_next_prompt_spaced { "" } else { &self.spacing };
        self.is_next_prompt_spaced = true;
        self.write(&format!("{spacing}{text}"))
    }

    /// Escapes the buffered output and appends it to the recording.
    fn flush_output(&mut self) -> io::Result<()> {
        let pending_output = std::mem::take(&mut self.pending_output);
        let mut written = String::with_capacity(pending_output.len() + 64);
        for output in pending_output.lines() {
            written += &line::escaped(output);
            written.push('\n');
        }
        self.write(&written)
    }

    fn write(&mut self, text: &str) -> io::Result<()> {
        self.file.append(text).map_err(not_written)
    }
}

fn not_written(error: io::Error) -> io::Error {
    io::Error::other(format!("can't write the recording: {error}"))
}

/// Quotes the last word if it ends with a tab, which a replay would otherwise trim.
fn with_trailing_tab_quoted(line: &str) -> String {
    if !line.trim_end_matches(' ').ends_with('\t') {
        return line.to_owned();
    }

    let mut words = words::split(line).unwrap_or_default();
    let Some(last) = words.pop() else { return line.to_owned() };
    format!("{} \"{}\"", *words::join(&words), last.replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_existing_recording_is_replaced_only_with_force() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("s.txt");
        let replay = Replay {
            is_new: true,
            is_seeded: false,
            created_handles: |_| Vec::new(),
            has_varying_values: |_| false,
        };
        let header = Header { text: String::new(), sources: Vec::new(), replay };
        std::fs::write(&path, "kept").unwrap();
        let refused = Recorder::create(&path, false, &header, "\n> ").err().unwrap();
        assert_eq!(refused.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(std::fs::read(&path).unwrap(), b"kept");
        let mut recorder = Recorder::create(&path, true, &header, "\n> ").unwrap();
        let secrecy = |_: &[Word]| Some(vec![Secrecy::Plain, Secrecy::Plain, Secrecy::Secret]);
        recorder.command("loginHSM -p my_secret", "\n> ", secrecy).unwrap();
        recorder.print("# no comment\nplain\n");
        recorder.leave_out("why").unwrap();
        recorder.print("not kept\n");
        recorder.finish("\n> ").unwrap();
        let expected = "\n> loginHSM -p ********\n\\# no comment\nplain\n\n\
                        # A line is left out here: why\n";
        assert_eq!(std::fs::read_to_string(&path).unwrap(), expected);
    }
}
