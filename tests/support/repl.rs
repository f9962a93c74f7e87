//! Drives a running kmu process through pipes, one command at a time.

use std::io::{Read, Write};
use std::process::{Child, ChildStdin, ChildStdout, Stdio};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::Scratch;

/// The prompt of `key_mgmt_util`.
pub const PROMPT: &str = "\nCommand:  ";

/// The prompt of `cloudhsm_mgmt_util`.
const MGMT_UTIL_PROMPT: &str = "aws-cloudhsm>";

/// How long to wait for a reply. This is far longer than any command should take.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// A kmu child process that is driven through its interactive prompt.
pub struct Repl {
    child: Child,
    input: Option<ChildStdin>,
    output: ChildStdout,
    prompt: &'static str,
    /// The longest time that a command took.
    pub longest: Duration,
}

impl Repl {
    /// Starts kmu and waits for its first prompt. Standard error isn't read until the process
    /// exits.
    pub fn start(scratch: &Scratch, arguments: &[&str]) -> Self {
        Self::with_prompt(scratch, arguments, PROMPT)
    }

    /// Starts `cloudhsm_mgmt_util`, and logs in as the default cluster's crypto officer.
    pub fn officer(scratch: &Scratch, arguments: &[&str]) -> Self {
        let mut repl = Self::mgmt_util(scratch, arguments);
        let reply = repl.send("loginHSM CO admin admin_pwd");
        assert!(reply.contains("loginHSM success on server 2"), "{reply}");
        repl
    }

    /// Starts `cloudhsm_mgmt_util` without a login.
    pub fn mgmt_util(scratch: &Scratch, arguments: &[&str]) -> Self {
        let arguments = [arguments, &["cloudhsm_mgmt_util"]].concat();
        Self::with_prompt(scratch, &arguments, MGMT_UTIL_PROMPT)
    }

    fn with_prompt(scratch: &Scratch, arguments: &[&str], prompt: &'static str) -> Self {
        let mut child = scratch.spawn(arguments, Stdio::piped());
        let input = child.stdin.take();
        let output = child.stdout.take().unwrap();
        let mut repl = Self { child, input, output, prompt, longest: Duration::ZERO };
        repl.reply();
        repl
    }

    /// Starts kmu, and logs in as one of the default cluster's crypto users.
    pub fn logged_in(scratch: &Scratch, arguments: &[&str], user: &str) -> Self {
        let mut repl = Self::start(scratch, arguments);
        let reply = repl.send(&format!("loginHSM -u CU -s {user} -p example_pwd"));
        assert_eq!(code(&reply), 0, "{reply}");
        repl
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends one command, which may span several lines, and returns the output up to the next
    /// prompt.
    pub fn send(&mut self, line: &str) -> String {
        self.send_unterminated(&format!("{line}\n"))
    }

    /// Like [`Repl::send`], but doesn't add a newline.
    pub fn send_unterminated(&mut self, text: &str) -> String {
        let input = self.input.as_mut().unwrap();
        input.write_all(text.as_bytes()).unwrap();
        input.flush().unwrap();
        let begin = Instant::now();
        let reply = self.reply();
        self.longest = self.longest.max(begin.elapsed());
        reply
    }

    /// Like [`Repl::send`], but reads up to `question` instead of the prompt.
    pub fn send_until(&mut self, line: &str, question: &'static str) -> String {
        let prompt = std::mem::replace(&mut self.prompt, question);
        let reply = self.send(line);
        self.prompt = prompt;
        reply
    }

    /// Closes standard input, asserts that the process exits with status 0, and returns its
    /// standard error.
    pub fn finish(mut self) -> String {
        drop(self.input.take());
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).unwrap();
        let mut errors = String::new();
        self.child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
        assert_eq!(self.child.wait().unwrap().code(), Some(0), "{rest}{errors}");
        errors
    }

    /// Kills the process with SIGKILL.
    pub fn kill(self) {
        drop(self);
    }

    fn reply(&mut self) -> String {
        let mut text = Vec::new();
        let mut part = [0; 64 * 1024];
        while !text.ends_with(self.prompt.as_bytes()) {
            self.wait_for_output(&text);
            let length = self.output.read(&mut part).unwrap();
            if length == 0 {
                self.child.stderr.take().unwrap().read_to_end(&mut text).unwrap();
                panic!("the process ended: {}", String::from_utf8_lossy(&text));
            }
            text.extend_from_slice(&part[..length]);
        }
        text.truncate(text.len() - self.prompt.len());
        String::from_utf8(text).unwrap()
    }

    fn wait_for_output(&self, text: &[u8]) {
        let timeout = Timespec::try_from(TIMEOUT).unwrap();
        let ready = poll(&mut [PollFd::new(&self.output, PollFlags::IN)], Some(&timeout)).unwrap();
        assert_ne!(ready, 0, "no reply after {:?}", String::from_utf8_lossy(text));
    }
}

impl Drop for Repl {
    /// Kills the process, so that a failing test doesn't leave it running.
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Polls until `has_happened` returns true, and panics on timeout.
pub fn wait_until(has_happened: impl Fn() -> bool) {
    let begin = Instant::now();
    while !has_happened() {
        assert!(begin.elapsed() < TIMEOUT, "it doesn't happen");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Parses the return code after the last `returned: ` in a reply.
pub fn code(reply: &str) -> u32 {
    let start = reply.rfind("returned: 0x").unwrap_or_else(|| panic!("no code in {reply:?}"));
    let digits = reply[start + "returned: 0x".len()..].split(' ').next().unwrap();
    u32::from_str_radix(digits, 16).unwrap_or_else(|_| panic!("no code in {reply:?}"))
}

/// Parses the handles in the output of `findKey`.
pub fn found(reply: &str) -> Vec<u64> {
    let line = reply.lines().skip_while(|line| !line.contains("matched from start index")).nth(1);
    let numbers = line.unwrap_or_default().split(", ").filter(|number| !number.is_empty());
    numbers.map(|number| number.trim().parse().unwrap()).collect()
}
