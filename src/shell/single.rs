//! Runs a single command from the process's arguments (`singlecmd`).

use std::io;

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::input::words::{self, Quoting, Word};
use super::presentation::Stream;
use super::tool::{Console, LineOutcome, Notice};
use super::{Ended, Hint, Shell, journal};
use kmu_cluster_setup::run::journal::Argument;

impl Shell {
    /// Runs one command given on the command line. If `words` starts with login arguments, logs in
    /// before running the command.
    pub fn run_single(&mut self, words: &[Word]) -> io::Result<Ended> {
        self.print_text(&self.tool.greeting());
        if words.is_empty() {
            return self.refuse_missing_command();
        }

        let (login, command) = words.split_at(self.tool.login_length(words));
        let login_outcome =
            if login.is_empty() { LineOutcome::Nothing } else { self.run_words(login)? };
        match login_outcome {
            LineOutcome::Ran(code) if !code.is_success() => return Ok(Ended::LoginFailed),
            LineOutcome::Refused if self.options.strict => return Ok(Ended::CommandFailed),
            LineOutcome::Refused => {
                // As in the real client, the command after an invalid login still runs.
                let login_command = login[0].as_str();
                self.console.warn(&format!(
                    "the {login_command} arguments are invalid, so the command runs without a login"
                ));
            }
            _ => {}
        }
        self.run_after_login(command, login_outcome)
    }

    /// Runs `command`, if there is one, and ends the session. Invalid arguments make the session
    /// end as refused, whether they were the command's or the login's.
    fn run_after_login(
        &mut self,
        command: &[Word],
        login_outcome: LineOutcome,
    ) -> io::Result<Ended> {
        if command.is_empty() {
            self.tool.sync()?;
            return Ok(Ended::Normally);
        }

        self.print_unrecorded_notice(Notice::SingleCommand(command));
        let outcome = self.run_words(command)?;
        if login_outcome == LineOutcome::Refused || outcome == LineOutcome::Refused {
            self.tool.sync()?;
            return Ok(self.options.refused());
        }

        self.warn_of_unmet(outcome);
        if self.tool.is_login(command) && may_have_script() {
            self.console.advise(&Hint::with_command(
                "standard input is ignored, because the arguments are a single command; to run a \
                 script after logging in, use",
                "kmu --login < SCRIPT",
            ));
        }
        self.finish(self.console.line.has_failed(outcome))
    }

    fn refuse_missing_command(&mut self) -> io::Result<Ended> {
        journal::reject(self.tool.name(), vec![Argument::Text("singlecmd".into())]);
        self.print_notice(Notice::NoCommand);
        self.console.warn("singlecmd needs a command");
        self.console.take_write_error()?;
        Ok(self.options.refused())
    }

    /// Records and runs a command that is already split into arguments.
    fn run_words(&mut self, words: &[Word]) -> io::Result<LineOutcome> {
        self.console.record_command(&words::join(words), &*self.tool)?;
        self.run_split(words, &Quoting::default())
    }
}

/// Whether standard input is a file or a pipe that might contain a script.
///
/// No input is consumed. If kmu was started by a piped shell script, standard input holds the rest
/// of that script.
fn may_have_script() -> bool {
    /// How long to wait for an empty pipe to be closed before assuming that input may follow.
    const GRACE: Timespec = Timespec { tv_sec: 0, tv_nsec: 200_000_000 };

    let input = io::stdin();
    let has_bytes = || rustix::io::ioctl_fionread(&input).is_ok_and(|count| count > 0);
    match Stream::detect(io::stdin()) {
        Stream::Terminal => false,
        Stream::File => has_bytes(),
        Stream::Pipe => {
            let ready_count = poll(&mut [PollFd::new(&input, PollFlags::IN)], Some(&GRACE));
            let is_open_and_empty = ready_count == Ok(0);
            is_open_and_empty || has_bytes()
        }
    }
}
