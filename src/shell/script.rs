//! Runs a script file, as in `kmu scriptfile FILE`. Besides commands, the file can contain comments
//! and `shell` lines, which run external programs.

use std::fs::File;
use std::io::{self, BufReader};
use std::path::Path;
use std::process::Command;

use super::input::line::{self, Line, LineRead};
use super::input::words::{self, Word};
use super::tool::{Console, LineOutcome, Notice};
use super::{CONTINUES_AFTER_EXIT, Ended, Shell, StandardOutput, journal, pasted};
use kmu_cluster_setup::own;
use kmu_cluster_setup::run::journal::{Argument, Difference};
use kmu_cluster_setup::text::Utf8;

impl Shell {
    /// Runs a script file until `exit`, end of file or, in strict mode, the first failed line.
    pub fn run_script(&mut self, file: &Path) -> io::Result<Ended> {
        self.print_text(&self.tool.greeting());
        let mut input = match own::open(file) {
            Ok(script) => line::Reader::new(BufReader::new(Utf8::new(script))),
            Err(error) => return self.refuse_script(file, &error),
        };

        let mut failed = false;
        for number in 1.. {
            StandardOutput::count_line()?;
            // A `shell` line, or a script that is read from /dev/stdin, must not get the rest of a
            // rejected answer.
            self.console.skip_rejected_line()?;
            self.console.begin_line(Some(number));
            let outcome = match self.read_script_line(&mut input, file)? {
                Line::Text(text) => Some(self.run_script_line(text)?),
                line => self.run_line(line)?,
            };
            // There is no outcome at the end of the file.
            let Some(outcome) = outcome else { break };

            failed |= self.console.line.has_failed(outcome);
            if self.options.strict && failed {
                self.warn_of_stop(outcome);
                break;
            }
            if outcome == LineOutcome::Exit {
                if self.options.strict && has_unread_command(input.get_mut(), file) {
                    self.console.warn(CONTINUES_AFTER_EXIT);
                }
                break;
            }
        }
        self.finish(failed)
    }

    /// Reports that the script `file` can't be opened.
    fn refuse_script(&mut self, file: &Path, error: &io::Error) -> io::Result<Ended> {
        self.note_unreadable_script(file);
        self.print_notice(Notice::ScriptMissing(file));
        self.console.warn(&format!("{}: {error}", file.display()));
        self.console.take_write_error()?;
        Ok(self.options.refused())
    }

    /// Reads the next line of the script `file`, and reports an unusual encoding or line ending.
    fn read_script_line(
        &mut self,
        input: &mut line::Reader<BufReader<Utf8<File>>>,
        file: &Path,
    ) -> io::Result<Line> {
        let LineRead { line, has_lone_return, text_with_crs } = match input.read() {
            Ok(received) => received,
            Err(error) => {
                self.note_unreadable_script(file);
                return Err(io::Error::new(error.kind(), format!("{}: {error}", file.display())));
            }
        };

        if input.get_ref().get_ref().has_converted() {
            let presentation = self.options.presentation;
            journal::note_convenience(self.tool.name(), presentation, Difference::Encoding);
        }
        if has_lone_return {
            self.console.warn(line::LONE_RETURN);
        }
        self.console.line.text_with_crs = text_with_crs;
        Ok(line)
    }

    fn note_unreadable_script(&self, file: &Path) {
        let arguments = vec![Argument::Text("scriptfile".into()), journal::file(file)];
        journal::reject(self.tool.name(), arguments);
    }

    /// Runs one script line, which may be a comment, a `shell` line or a tool command.
    fn run_script_line(&mut self, text: Word) -> io::Result<LineOutcome> {
        let presentation = self.options.presentation;
        let text = pasted::without_prompt(text, &*self.tool, presentation);
        if text.is_empty() {
            return Ok(LineOutcome::Nothing);
        }
        // A `#` in the first column always starts a comment. An indented one needs `--strict`.
        if text.starts_with('#') || self.console.is_comment(&text) {
            self.print_unrecorded_notice(Notice::ScriptComment(&text));
            self.console.warn_if_test(&text);
            self.console.take_write_error()?;
            return Ok(LineOutcome::Nothing);
        }
        if let Some(program) = words::strip_shell_keyword(&text) {
            return self.run_program(program);
        }

        // The real tool would pass the rest of such a line to the system shell.
        if text.contains("shell") {
            journal::note_convenience(self.tool.name(), presentation, Difference::ShellWord);
        }
        self.print_unrecorded_notice(Notice::ScriptLine(&text));
        self.run_text(&text)
    }

    /// Runs the rest of a `shell` line with `sh -c` if `--allow-shell` was given.
    fn run_program(&mut self, program: &str) -> io::Result<LineOutcome> {
        self.console.record_omission("a shell line")?;
        self.console.line.command = Some(String::from("shell"));
        if !self.options.allow_shell {
            self.console.note_error("needs --allow-shell");
            self.print_notice(Notice::ShellRefused);
            self.console.take_write_error()?;
            return Ok(LineOutcome::Refused);
        }

        self.console.print_unrecorded(&format!("\n{program}\n"));
        self.console.take_write_error()?;

        match Command::new("sh").arg("-c").arg(program).status() {
            Ok(status) if status.success() => return Ok(LineOutcome::Nothing),
            Ok(status) => self.console.note_error(&status.to_string()),
            Err(error) => {
                let message = format!("can't start sh: {error}");
                self.console.warn(&message);
                self.console.note_error(&message);
            }
        }
        Ok(LineOutcome::Failed)
    }
}

/// Whether the script `file` has commands left. A pipe isn't read any further, because that could
/// wait.
fn has_unread_command(input: &mut BufReader<Utf8<File>>, file: &Path) -> bool {
    if file.is_file() { line::has_command(input) } else { line::has_command(input.buffer()) }
}
