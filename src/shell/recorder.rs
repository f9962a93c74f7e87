//! Records a session's input and output in the format that `kmu replay` reads.

use std::io;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::messages::{warn, warn_of_replay};
use super::outcome::Outcome;
use super::recorded_files::RecordedFiles;
use super::recording_file::RecordingFile;
use super::secrets::{self, MASK, Secrecy};
use super::words::{self, Word};
use crate::recording::{MAX_LENGTH, line};
use kmu_cluster_setup::own;

/// The reason for leaving out a line that can't be masked.
const MAY_BE_SECRET: &str = "it isn't a known command, or may contain a password";

/// How a recorded session was set up.
#[derive(Clone, Debug, Default)]
pub struct Header {
    /// The first lines of the recording.
    pub text: String,
    /// The files whose content is embedded in these lines.
    pub sources: Vec<PathBuf>,
    /// Whether a replay generates the same keys and tokens.
    pub is_seeded: bool,
}

/// A recording that grows with its session.
pub struct Recorder {
    file: RecordingFile,
    /// The number of bytes written.
    length: u64,
    is_seeded: bool,
    /// The current line; `None` before the first one.
    line_state: Option<LineState>,
    has_commands: bool,
    /// The output since the last prompt.
    pending_output: Zeroizing<String>,
    /// The comments that go above the next prompt.
    comments: String,
    /// A text file that the current command wrote.
    text_file: Option<PathBuf>,
    pub files: RecordedFiles,
}

/// What becomes of a line of input and its output.
enum LineState {
    Recorded,
    LeftOut,
    /// A word of the line may be a password. It isn't one if the command prompts for its password
    /// and succeeds.
    Suspect {
        prompt: String,
        line: Word,
        has_prompted: bool,
    },
}

impl Recorder {
    pub fn create(path: &Path, force: bool, header: &Header) -> io::Result<Self> {
        let file = RecordingFile::open(path, force)?;
        own::keep_recording(path);
        let mut recorder = Self {
            file,
            length: 0,
            is_seeded: header.is_seeded,
            line_state: None,
            has_commands: false,
            pending_output: Zeroizing::default(),
            comments: String::new(),
            text_file: None,
            files: RecordedFiles::new(path, &header.sources),
        };
        recorder.write(&header.text)?;
        Ok(recorder)
    }

    pub fn print(&mut self, text: &str) {
        if !matches!(self.line_state, Some(LineState::LeftOut)) {
            self.pending_output.push_str(text);
        }
    }

    /// Records the answer to a question. All numbers but 0 have the same effect, so they become 1.
    /// Anything else that is longer than a letter is masked: it may be a line with a password,
    /// typed in the wrong place.
    pub fn answer(&mut self, text: &str) {
        let text = text.trim();
        let kept = match text.parse::<i64>() {
            Ok(0) => "0",
            Ok(_) => "1",
            Err(_) if text.len() <= 1 && !text.contains(char::is_control) => text,
            Err(_) => MASK,
        };
        self.print(&format!("{kept}\n"));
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

    /// Notes that the current command reads these files, with signatures of quorum tokens.
    pub fn note_approvals(&mut self, files: Vec<PathBuf>) {
        if !self.is_seeded && !files.is_empty() {
            warn_of_replay(&"quorum approvals sign a random token, so record with --seed");
        }
        self.files.add_inputs(files);
    }

    /// Records a command or a comment. A command is left out if it may have a password in a wrong
    /// place.
    pub fn command(
        &mut self,
        line: &str,
        prompt: &str,
        secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
    ) -> io::Result<()> {
        if line.starts_with("$ ") {
            let reason = "lines that begin with $ are added to a recording by hand";
            warn(&format_args!(
                "`$` lines aren't recorded; add them to the recording by hand, and run kmu replay \
                 --bless to fill in their output"
            ));
            return self.leave_out(reason);
        }
        if line::control_character(line).is_some() {
            return self.leave_out("it has control characters");
        }
        self.flush_output()?;
        if let Some(comment) = line.trim_start().strip_prefix('#') {
            // No setting begins with ##.
            self.comments += &line::comment(comment);
            self.line_state = Some(LineState::LeftOut);
            return Ok(());
        }
        if let Some(masked) = secrets::masked(line, &secrecy) {
            return self.write_command(prompt, &masked);
        }
        let found = words::split(line).ok().and_then(|words| secrecy(&words));
        if found.is_none_or(|found| found.contains(&Secrecy::Secret)) {
            return self.leave_out(MAY_BE_SECRET);
        }
        let (prompt, line) = (prompt.to_owned(), Word::new(line.to_owned()));
        self.line_state = Some(LineState::Suspect { prompt, line, has_prompted: false });
        Ok(())
    }

    /// Leaves out a line that can't be replayed, and its output.
    pub fn leave_out(&mut self, reason: &str) -> io::Result<()> {
        self.flush_output()?;
        self.line_state = Some(LineState::LeftOut);
        self.comments += &format!("{}{reason}\n", line::LEFT_OUT);
        Ok(())
    }

    /// Writes the files and the output of the command that has ended.
    pub fn end_command(&mut self, outcome: Outcome) -> io::Result<()> {
        match self.line_state.take() {
            Some(LineState::Suspect { prompt, line, has_prompted: true })
                if outcome.is_success() =>
            {
                self.write_command(&prompt, &line)?;
            }
            Some(LineState::Suspect { .. }) => {
                self.pending_output.clear();
                self.leave_out(MAY_BE_SECRET)?;
            }
            line_state => self.line_state = line_state,
        }
        let (files, text_file) = (self.files.end(), self.text_file.take());
        if matches!(self.line_state, Some(LineState::LeftOut)) {
            if matches!(outcome, Outcome::Ran(_)) {
                warn_of_replay(
                    &"this command ran but wasn't recorded; a comment in the recording explains \
                        why",
                );
            }
            return Ok(());
        }
        self.write(&files)?;
        self.flush_output()?;
        let Some((name, text)) = text_file.and_then(|file| RecordedFiles::text_of(&file)) else {
            return Ok(());
        };
        self.write(&format!("$ cat {}\n", words::quoted(&name)))?;
        self.print(&text);
        self.flush_output()
    }

    /// Notes that all input so far has been run and recorded.
    pub fn note_idle(&self) -> io::Result<()> {
        self.file.mark_complete()
    }

    /// Ends the recording, which needs at least one prompt.
    pub fn finish(mut self, prompt: &str, is_complete: bool) -> io::Result<()> {
        let defect = match (is_complete, self.has_commands) {
            (false, _) => Some("the session stopped early"),
            (true, false) => Some("no command was recorded"),
            (true, true) => None,
        };
        if !self.has_commands {
            self.flush_output()?;
            self.write_command(prompt, "")?;
        }
        let comments = std::mem::take(&mut self.comments);
        self.write(&comments)?;
        let failed = |error| io::Error::other(format!("can't write the recording: {error}"));
        self.file.close(defect).map_err(failed)
    }

    /// Writes a prompt with its input, below the pending comments.
    fn write_command(&mut self, prompt: &str, line: &str) -> io::Result<()> {
        let (spacing, prompt) = prompt.split_at(prompt.rfind('\n').map_or(0, |end| end + 1));
        let comments = std::mem::take(&mut self.comments);
        (self.line_state, self.has_commands) = (Some(LineState::Recorded), true);
        self.write(&format!("{spacing}{comments}{prompt}{}\n", with_trailing_tab_quoted(line)))
    }

    /// Writes the output so far to the file.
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
        let was_short = self.length <= MAX_LENGTH;
        self.length += text.len() as u64;
        if was_short && self.length > MAX_LENGTH {
            warn_of_replay(&format_args!("it is larger than {} MiB", MAX_LENGTH >> 20));
        }
        self.file.write(text)
    }
}

/// Quotes a last word that ends with a TAB, because a replay trims its input.
fn with_trailing_tab_quoted(line: &str) -> String {
    let mut words = words::split(line).unwrap_or_default();
    let is_unquoted = line.trim_end_matches(' ').ends_with('\t');
    let Some(last) = words.pop().filter(|_| is_unquoted) else { return line.to_owned() };
    format!("{} \"{}\"", *words::join(&words), last.replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recording_that_holds_something_is_kept() {
        let directory = tempfile::tempdir().unwrap();
        let (path, header) = (directory.path().join("s.txt"), Header::default());
        std::fs::write(&path, "kept").unwrap();
        let refused = Recorder::create(&path, false, &header).err().unwrap();
        assert_eq!(refused.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(std::fs::read(&path).unwrap(), b"kept");
        let mut recorder = Recorder::create(&path, true, &header).unwrap();
        let secrecy = |_: &[Word]| Some(vec![Secrecy::Plain, Secrecy::Plain, Secrecy::Secret]);
        recorder.command("loginHSM -p my_secret", "\n> ", secrecy).unwrap();
        recorder.print("# no comment\nplain\n");
        recorder.leave_out("why").unwrap();
        recorder.print("not kept\n");
        recorder.finish("\n> ", true).unwrap();
        let expected = "\n> loginHSM -p ********\n\\# no comment\nplain\n\
                        # A line is left out here: why\n";
        assert_eq!(std::fs::read_to_string(&path).unwrap(), expected);
    }
}
