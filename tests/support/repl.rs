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

/// The longest that a test waits for a reply: many times what any command takes.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// A running process.
pub struct Repl {
    child: Child,
    input: Option<ChildStdin>,
    output: ChildStdout,
    prompt: &'static str,
    /// The longest time that a command took.
    pub longest: Duration,
}

impl Repl {
    /// Starts the program; it waits for its first line. Its standard error is kept to the end.
    pub fn start(scratch: &Scratch, arguments: &[&str]) -> Self {
        Self::with_prompt(scratch, arguments, PROMPT)
    }

    /// Starts `cloudhsm_mgmt_util`, and logs the officer of the default cluster in.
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

    /// Starts the program and logs a crypto user of the default cluster in.
    pub fn logged_in(scratch: &Scratch, arguments: &[&str], user: &str) -> Self {
        let mut repl = Self::start(scratch, arguments);
        let reply = repl.send(&format!("loginHSM -u CU -s {user} -p example_pwd"));
        assert_eq!(code(&reply), 0, "{reply}");
        repl
    }

    /// The number of the process.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends a line, or several that are one command, and returns the output up to the next prompt.
    pub fn send(&mut self, line: &str) -> String {
        let input = self.input.as_mut().unwrap();
        input.write_all(format!("{line}\n").as_bytes()).unwrap();
        input.flush().unwrap();
        let begin = Instant::now();
        let reply = self.reply();
        self.longest = self.longest.max(begin.elapsed());
        reply
    }

    /// As [`Repl::send`], up to a question of the program.
    pub fn send_until(&mut self, line: &str, question: &'static str) -> String {
        let prompt = std::mem::replace(&mut self.prompt, question);
        let reply = self.send(line);
        self.prompt = prompt;
        reply
    }

    /// Ends the input, and returns the process's messages on standard error.
    pub fn finish(mut self) -> String {
        drop(self.input.take());
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).unwrap();
        let mut errors = String::new();
        self.child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
        assert_eq!(self.child.wait().unwrap().code(), Some(0), "{rest}{errors}");
        errors
    }

    /// Kills the process, as SIGKILL does.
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
    /// A test that fails leaves no process behind.
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Waits until something has happened in another process.
pub fn wait_until(has_happened: impl Fn() -> bool) {
    let begin = Instant::now();
    while !has_happened() {
        assert!(begin.elapsed() < TIMEOUT, "it doesn't happen");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// The code after the last `returned: ` of a reply.
pub fn code(reply: &str) -> u32 {
    let start = reply.rfind("returned: 0x").unwrap_or_else(|| panic!("no code in {reply:?}"));
    let digits = reply[start + "returned: 0x".len()..].split(' ').next().unwrap();
    u32::from_str_radix(digits, 16).unwrap_or_else(|_| panic!("no code in {reply:?}"))
}

/// The handles of a findKey.
pub fn found(reply: &str) -> Vec<u64> {
    let line = reply.lines().skip_while(|line| !line.contains("matched from start index")).nth(1);
    let numbers = line.unwrap_or_default().split(", ").filter(|number| !number.is_empty());
    numbers.map(|number| number.trim().parse().unwrap()).collect()
}
