//! Runs a program on a pseudo-terminal, sends it keystrokes, and reads its screen.

use std::fs::File;
use std::io::{Read, Write};
use std::num::NonZeroU16;
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{FdFlags, fcntl_setfd, ioctl_fionbio};
use rustix::process::{Pid, Signal, ioctl_tiocsctty, kill_process, setsid};
use rustix::termios::{
    Action, LocalModes, OptionalActions, Winsize, tcflow, tcgetattr, tcsetattr, tcsetwinsize,
};

use super::Scratch;

const ROWS: NonZeroU16 = NonZeroU16::new(200).unwrap();
const COLUMNS: NonZeroU16 = NonZeroU16::new(100).unwrap();

/// How long to wait for output. This is far longer than any command should take.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A process whose controlling terminal is a pseudo-terminal.
pub struct Pty {
    child: Child,
    master: File,
    slave: OwnedFd,
    prompt: &'static str,
    output: Vec<u8>,
    /// The end of the last match in `output`.
    matched: usize,
}

impl Scratch {
    /// Starts kmu on a pseudo-terminal with `TERM=xterm`.
    pub fn on_terminal(&self, arguments: &[&str]) -> Pty {
        Pty::spawn(self.command(arguments).env("TERM", "xterm"), None)
    }

    /// Starts kmu on a pseudo-terminal with `NO_COLOR` set, and `TERM` set to `term`.
    pub fn on_plain_terminal(&self, term: &str, arguments: &[&str]) -> Pty {
        Pty::spawn(self.command(arguments).env("TERM", term).env("NO_COLOR", "1"), None)
    }
}

impl Pty {
    /// Starts a command on a new terminal, which is also its standard input unless `stdin` is given.
    pub fn spawn(command: &mut Command, stdin: Option<File>) -> Self {
        let (ws_row, ws_col) = (ROWS.get(), COLUMNS.get());
        let size = nix::pty::Winsize { ws_row, ws_col, ws_xpixel: 0, ws_ypixel: 0 };
        let nix::pty::OpenptyResult { master, slave } = nix::pty::openpty(&size, None).unwrap();
        for end in [&master, &slave] {
            fcntl_setfd(end, FdFlags::CLOEXEC).unwrap();
        }
        let terminal = || Stdio::from(slave.try_clone().unwrap());
        command.stdin(stdin.map_or_else(terminal, Stdio::from));
        command.stdout(terminal()).stderr(terminal());
        // SAFETY: between fork and exec, the closure only makes two system calls.
        unsafe {
            command.pre_exec(|| {
                setsid()?;
                Ok(ioctl_tiocsctty(rustix::stdio::stdout())?)
            });
        }
        let child = super::with_default_signals(command).spawn().unwrap();
        let prompt = "Command:  ";
        Self { child, master: master.into(), slave, prompt, output: Vec::new(), matched: 0 }
    }

    /// Sets the prompt, for tools other than `key_mgmt_util`.
    pub fn with_prompt(mut self, prompt: &'static str) -> Self {
        self.prompt = prompt;
        self
    }

    pub fn send(&mut self, keys: impl AsRef<[u8]>) -> &mut Self {
        self.master.write_all(keys.as_ref()).unwrap();
        self
    }

    /// Like [`Pty::send`], but reads the output meanwhile, so that the text can be of any length.
    #[track_caller]
    pub fn paste(&mut self, text: impl AsRef<[u8]>) -> &mut Self {
        let (mut master, text) = (self.master.try_clone().unwrap(), text.as_ref().to_vec());
        let writer = std::thread::spawn(move || master.write_all(&text));
        self.read_until("the end of the paste", |_| writer.is_finished());
        writer.join().unwrap().unwrap();
        self
    }

    /// Presses Tab twice to list the possible completions. Waits for the bell in between, because
    /// the first Tab doesn't trigger completion if more input is already pending.
    #[track_caller]
    pub fn list_candidates(&mut self) -> &mut Self {
        self.send("\t").expect("\x07").send("\t")
    }

    /// Waits for the next prompt, types a line and presses Enter.
    #[track_caller]
    pub fn enter(&mut self, line: &str) -> &mut Self {
        self.prompt().send(format!("{line}\r"))
    }

    /// Types `exit` at the next prompt, and returns the output of the session, which must succeed.
    #[track_caller]
    pub fn exit(&mut self) -> String {
        assert!(self.enter("exit").wait().success(), "{}", self.screen());
        self.output()
    }

    /// Resizes the window, which also sends SIGWINCH.
    pub fn resize(&mut self, ws_row: u16, ws_col: u16) -> &mut Self {
        tcsetwinsize(&self.master, Winsize { ws_row, ws_col, ws_xpixel: 0, ws_ypixel: 0 }).unwrap();
        self
    }

    /// Sets `O_NONBLOCK` on the terminal, as another program that shares it might.
    pub fn make_non_blocking(&mut self) -> &mut Self {
        ioctl_fionbio(&self.slave, true).unwrap();
        self
    }

    /// Stops or restarts the terminal's output, as Ctrl-S and Ctrl-Q do.
    pub fn flow(&mut self, action: Action) -> &mut Self {
        tcflow(&self.slave, action).unwrap();
        self
    }

    /// Turns the terminal's echo on or off, as pexpect's `setecho` does.
    pub fn set_echo(&mut self, is_on: bool) -> &mut Self {
        let mut settings = tcgetattr(&self.slave).unwrap();
        settings.local_modes.set(LocalModes::ECHO, is_on);
        tcsetattr(&self.slave, OptionalActions::Now, &settings).unwrap();
        self
    }

    /// Waits until the process has read all input and, on Linux, is asleep with no pending signals.
    #[track_caller]
    pub fn idle(&mut self) -> &mut Self {
        self.read_until("an idle process", |pty| {
            let input = &mut [PollFd::new(&pty.slave, PollFlags::IN)];
            let has_input = poll(input, Some(&Timespec::default())).unwrap() > 0;
            let status = std::fs::read_to_string(format!("/proc/{}/status", pty.child.id()));
            let is_busy = |line: &str| match line.split_once(":\t") {
                Some(("State", state)) => !state.starts_with('S'),
                Some(("ShdPnd", signals)) => signals.contains(|digit| digit != '0'),
                _ => false,
            };
            !has_input && !status.unwrap_or_default().lines().any(is_busy)
        });
        self
    }

    /// Waits until `text` is printed after the previous match.
    #[track_caller]
    pub fn expect(&mut self, text: &str) -> &mut Self {
        let find = |pty: &Self| {
            pty.output[pty.matched..].windows(text.len()).position(|it| it == text.as_bytes())
        };
        self.read_until(text, |pty| find(pty).is_some());
        self.matched += find(self).unwrap() + text.len();
        self
    }

    /// Waits until one of `texts` is printed after the previous match, and returns the earliest.
    #[track_caller]
    pub fn expect_any<'t>(&mut self, texts: &[&'t str]) -> &'t str {
        let earliest = |pty: &Self| {
            let output = &pty.output[pty.matched..];
            (0..output.len()).find_map(|start| {
                texts.iter().copied().find(|text| output[start..].starts_with(text.as_bytes()))
            })
        };
        self.read_until(&texts.join(" or "), |pty| earliest(pty).is_some());
        let text = earliest(self).unwrap();
        self.expect(text);
        text
    }

    /// Waits for the next prompt.
    #[track_caller]
    pub fn prompt(&mut self) -> &mut Self {
        self.expect(self.prompt)
    }

    /// Waits until `line` is the text before the cursor.
    #[track_caller]
    pub fn expect_line(&mut self, line: &str) -> &mut Self {
        self.read_until(line, |pty| {
            let terminal = pty.terminal();
            let (row, column) = terminal.screen().cursor_position();
            let text = terminal.screen().rows(0, column).nth(row.into()).unwrap();
            text.trim_end() == line.trim_end() && usize::from(column) == line.len()
        });
        self
    }

    /// Waits for the process to exit, and reads the rest of its output.
    #[track_caller]
    pub fn wait(&mut self) -> ExitStatus {
        self.read_until("the end of the process", |pty| pty.child.try_wait().unwrap().is_some());
        while self.read() {}
        assert!(!self.output().contains("panicked"), "{}", self.screen());
        self.child.wait().unwrap()
    }

    pub fn kill(&mut self, signal: Signal) -> &mut Self {
        kill_process(Pid::from_child(&self.child), signal).unwrap();
        self
    }

    /// Everything that was printed so far, escape sequences included.
    pub fn output(&self) -> String {
        String::from_utf8_lossy(&self.output).into_owned()
    }

    /// The text on the screen.
    pub fn screen(&self) -> String {
        self.terminal().screen().contents()
    }

    /// The lines on the screen that are red, without their indentation.
    pub fn red_lines(&self) -> Vec<String> {
        let terminal = self.terminal();
        let screen = terminal.screen();
        let is_red = |row: u16| {
            let mut cells = (0..COLUMNS.get()).filter_map(|column| screen.cell(row, column));
            cells.any(|cell| cell.fgcolor() == vt100::Color::Idx(1))
        };
        let rows = (0..).zip(screen.rows(0, COLUMNS.get()));
        rows.filter(|(row, _)| is_red(*row)).map(|(_, text)| text.trim().to_owned()).collect()
    }

    /// Returns true if the terminal is in its initial, cooked mode: echo, line buffering and signal
    /// keys such as Ctrl-C are all enabled.
    pub fn is_cooked(&self) -> bool {
        let cooked = LocalModes::ECHO | LocalModes::ICANON | LocalModes::ISIG;
        tcgetattr(&self.slave).unwrap().local_modes.contains(cooked)
    }

    /// Waits until [`Pty::is_cooked`] is true.
    #[track_caller]
    pub fn wait_until_cooked(&mut self) -> &mut Self {
        self.read_until("canonical mode", |pty| pty.is_cooked());
        self
    }

    /// Waits until the program has taken the terminal out of cooked mode.
    #[track_caller]
    pub fn wait_until_raw(&mut self) -> &mut Self {
        self.read_until("raw mode", |pty| !pty.is_cooked());
        self
    }

    fn terminal(&self) -> vt100::Parser {
        let mut terminal = vt100::Parser::new(ROWS, COLUMNS, 0);
        terminal.process(&self.output);
        terminal
    }

    #[track_caller]
    fn read_until(&mut self, awaited: &str, mut is_done: impl FnMut(&mut Self) -> bool) {
        let start = Instant::now();
        while !is_done(self) {
            assert!(start.elapsed() < TIMEOUT, "waited for {awaited:?}:\n{}", self.screen());
            self.read();
        }
    }

    /// Reads whatever arrives within 50 ms. Returns false if nothing did.
    fn read(&mut self) -> bool {
        let moment = Timespec { tv_sec: 0, tv_nsec: 50_000_000 };
        if poll(&mut [PollFd::new(&self.master, PollFlags::IN)], Some(&moment)).unwrap() == 0 {
            return false;
        }
        let mut buffer = [0; 4096];
        let length = self.master.read(&mut buffer).unwrap_or(0);
        self.output.extend_from_slice(&buffer[..length]);
        length > 0
    }
}

impl Drop for Pty {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
