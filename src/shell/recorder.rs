//! Records a session while it runs: the input after prompts and questions, and the output, in the
//! format that `kmu replay` reads.

use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

use zeroize::Zeroizing;

use super::messages::warn;
use super::recorded_files::RecordedFiles;
use super::secrets::{self, MASK, Secrecy};
use super::tool::AfterPrompt;
use super::words::Word;
use cluster_setup::own;

/// A recording that grows with its session.
pub struct Recorder {
    file: File,
    after_prompt: AfterPrompt,
    /// The output since the last prompt.
    shown: Zeroizing<String>,
    /// Whether the output belongs to a line that is left out.
    muted: bool,
    pub files: RecordedFiles,
}

impl Recorder {
    /// Begins a recording for a tool with these prompts. The file begins with `header`, and only
    /// its owner can read it. Only `force` replaces a file that has content.
    pub fn create(
        path: &Path,
        force: bool,
        header: &str,
        after_prompt: AfterPrompt,
    ) -> io::Result<Self> {
        own::check(path)?;
        let mut options = File::options();
        options.write(true).create(true).truncate(false).mode(0o600);
        let mut file = options.open(path)?;
        let length = file.metadata()?.len();
        if length > 0 && !force {
            let reason = "it is there already and not empty (--force replaces it)";
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, reason));
        }
        if file.metadata()?.is_file() {
            file.set_permissions(Permissions::from_mode(0o600))?;
        }
        if length > 0 {
            file.set_len(0)?;
        }
        file.write_all(header.as_bytes())?;
        // The session must not write to it by itself.
        own::keep(vec![path.to_owned()]);
        let (shown, files) = (Zeroizing::default(), RecordedFiles::new(path));
        Ok(Self { file, after_prompt, shown, muted: false, files })
    }

    pub fn print(&mut self, text: &str) {
        if !self.muted {
            self.shown.push_str(text);
        }
    }

    /// Records the answer to a question. All numbers but 0 have the same effect, so they become 1.
    /// Anything else that is longer than a letter is masked: it may be a line with a password,
    /// typed in the wrong place.
    pub fn answer(&mut self, text: &str) {
        let kept = match text.trim().parse::<i64>() {
            Ok(0) => "0",
            Ok(_) => "1",
            Err(_) if text.trim().len() == 1 => text.trim(),
            Err(_) if text.trim().is_empty() => "",
            Err(_) => MASK,
        };
        self.print(&format!("{kept}\n"));
    }

    /// Records a command. It is left out if it may have a password in a wrong place.
    pub fn command(
        &mut self,
        line: &str,
        prompt: &str,
        secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
    ) -> io::Result<()> {
        if line.starts_with("$ ") {
            let reason = "lines that begin with $ are added to a recording by hand";
            warn(&format_args!("{reason}; kmu replay --bless adds their output"));
            return self.leave_out(reason);
        }
        if line.contains(|character: char| character.is_control() && character != '\t') {
            return self.leave_out("it has control characters");
        }
        let Some(masked) = secrets::masked(line, secrecy) else {
            return self.leave_out("it isn't a known command, or may contain a password");
        };
        self.write_shown()?;
        self.muted = false;
        self.file.write_all(format!("{prompt}{masked}\n").as_bytes())
    }

    /// Leaves out a line that can't be replayed, and its output.
    pub fn leave_out(&mut self, reason: &str) -> io::Result<()> {
        self.write_shown()?;
        self.muted = true;
        self.file.write_all(format!("# A line is left out here: {reason}\n").as_bytes())
    }

    /// Writes the files and the output of the command that has ended.
    pub fn end_command(&mut self) -> io::Result<()> {
        let files = self.files.end();
        if !self.muted {
            self.file.write_all(files.as_bytes())?;
        }
        self.write_shown()
    }

    /// Writes the output so far to the file.
    pub fn write_shown(&mut self) -> io::Result<()> {
        let shown = std::mem::take(&mut self.shown);
        let mut written = String::with_capacity(shown.len() + 64);
        for line in shown.split_inclusive('\n') {
            if needs_escape(line.trim_end_matches(['\r', '\n']), self.after_prompt) {
                written.push('\\');
            }
            written.push_str(line);
        }
        // The line of an unanswered question has no end.
        if !written.is_empty() && !written.ends_with('\n') {
            written.push('\n');
        }
        self.file.write_all(written.as_bytes())
    }
}

/// Whether a line of output would be read as something else without a `\` before it.
pub fn needs_escape(line: &str, after_prompt: AfterPrompt) -> bool {
    line.starts_with(['\\', '#']) || line.starts_with("$ ") || after_prompt(line).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    const AFTER_PROMPT: AfterPrompt = |line| line.strip_prefix("> ");

    #[test]
    fn a_recording_that_holds_something_is_kept() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("s.txt");
        std::fs::write(&path, "kept").unwrap();
        let refused = Recorder::create(&path, false, "", AFTER_PROMPT).err().unwrap();
        assert_eq!(refused.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(std::fs::read(&path).unwrap(), b"kept");
        let mut recorder = Recorder::create(&path, true, "", AFTER_PROMPT).unwrap();
        let secrecy = |_: &[Word]| Some(vec![Secrecy::Plain, Secrecy::Plain, Secrecy::Secret]);
        recorder.command("loginHSM -p my_secret", "\n> ", secrecy).unwrap();
        recorder.print("# no comment\nplain\n");
        recorder.leave_out("why").unwrap();
        recorder.print("not kept\n");
        recorder.write_shown().unwrap();
        let expected = "\n> loginHSM -p ********\n\\# no comment\nplain\n\
                        # A line is left out here: why\n";
        assert_eq!(std::fs::read_to_string(&path).unwrap(), expected);
    }
}
