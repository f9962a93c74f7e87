//! Each way of starting kmu, with each of the three tools, under kmu's name and the real one.

use std::io::{self, BufRead, BufReader, Write};
use std::process::{Command, Stdio};

use rustix::io::ioctl_fionbio;
use rustix::process::{Pid, Signal, kill_process};
use rustix::termios::Action;

use crate::support::pty::Pty;
use crate::support::{Scratch, with_default_signals};

struct Tool {
    name: &'static str,
    /// The words after `kmu`, and those after the real name.
    arguments: [&'static str; 2],
    prompt: &'static str,
    /// A command that needs no login, and a phrase that appears once in its output.
    query: [&'static str; 2],
    /// A login that prompts for `example_pwd`, and a phrase in its output.
    login: [&'static str; 2],
    /// The error after Ctrl-D at the password prompt.
    no_password: &'static str,
    /// Whether the real tool leaves the terminal in its normal line mode.
    is_canonical: bool,
}

static TOOLS: [Tool; 3] = [
    Tool {
        name: "key_mgmt_util",
        arguments: ["", ""],
        prompt: "Command:  ",
        query: ["listUsers", "trent"],
        login: ["loginHSM -u CU -s alice -hpswd", "Cfm3LoginHSM returned: 0x00"],
        no_password: "no password was entered",
        is_canonical: true,
    },
    Tool {
        name: "cloudhsm_mgmt_util",
        arguments: ["cloudhsm_mgmt_util", ""],
        prompt: "aws-cloudhsm>",
        query: ["listUsers", "Users on server 2"],
        login: ["loginHSM CU alice -hpswd", "loginHSM success"],
        no_password: "No password was typed",
        is_canonical: true,
    },
    Tool {
        name: "cloudhsm-cli",
        arguments: ["cloudhsm-cli interactive", "interactive"],
        prompt: "aws-cloudhsm > ",
        query: ["user list", "trent"],
        login: ["login --username alice --role crypto-user", "\"error_code\": 0"],
        no_password: "No password was entered",
        is_canonical: false,
    },
];

/// A tool under one of its two names.
struct Program {
    tool: &'static Tool,
    is_real: bool,
    scratch: Scratch,
}

fn programs() -> impl Iterator<Item = Program> {
    let names = TOOLS.iter().flat_map(|tool| [(tool, false), (tool, true)]);
    names.map(|(tool, is_real)| {
        let scratch = Scratch::new();
        scratch.link("kmu");
        scratch.link(tool.name);
        // The test harness shows this line if the test fails.
        println!("{}, under its real name: {is_real}", tool.name);
        Program { tool, is_real, scratch }
    })
}

impl Program {
    /// A shell that runs `script`, in which `%` stands for the program and its arguments.
    fn shell(&self, script: &str) -> Command {
        let name = if self.is_real { self.tool.name } else { "kmu" };
        let program = format!("./{name} {}", self.tool.arguments[usize::from(self.is_real)]);
        let mut shell = self.scratch.program("sh");
        shell
            .args(["-c", &script.replace('%', &program)])
            .env("TERM", "xterm")
            .env("NO_COLOR", "1");
        shell
    }

    fn on_terminal(&self, script: &str) -> Pty {
        Pty::spawn(&mut self.shell(script), None).with_prompt(self.tool.prompt)
    }

    /// Sends the query, and waits for its output and the next prompt.
    #[track_caller]
    fn query<'p>(&self, pty: &'p mut Pty) -> &'p mut Pty {
        let [command, phrase] = self.tool.query;
        pty.send(format!("{command}\r")).expect(phrase).prompt()
    }

    fn is_canonical(&self) -> bool {
        self.is_real && self.tool.is_canonical
    }
}

/// This is how `ssh -t` and `docker exec -it` start a program.
#[test]
fn ctrl_z_does_nothing_without_job_control() {
    for program in programs() {
        let mut pty = program.on_terminal("exec %");
        program.query(pty.prompt().send("\x1a").idle());
        assert!(pty.send("quit\r").wait().success() && pty.is_cooked());
    }
}

#[test]
fn ctrl_z_suspends_a_job_every_time() {
    for program in programs() {
        let resume = "echo suspended; read line; fg";
        let mut pty = program.on_terminal(&format!("set -m; %; {resume}; {resume}"));
        pty.prompt();
        for _ in 0..2 {
            assert!(pty.send("\x1a").expect("suspended").is_cooked());
            pty.send("\r").expect("./");
            if !program.is_canonical() {
                pty.wait_until_raw();
            }
            program.query(&mut pty);
        }
        assert!(pty.send("quit\r").wait().success() && pty.is_cooked());
    }
}

#[test]
fn sigint_at_the_prompt_discards_the_line_and_nothing_else() {
    for program in programs() {
        let mut pty = program.on_terminal("exec %");
        pty.prompt().kill(Signal::INT).prompt();
        // In canonical mode, an unfinished line belongs to the kernel.
        if !program.is_canonical() {
            pty.send("half").expect("half").idle().kill(Signal::INT).prompt();
        }
        let [login, success] = program.tool.login;
        pty.send(format!("{login}\r")).expect("Enter password").kill(Signal::INT);
        pty.enter(login).expect("Enter password").send("example_pwd\r").expect(success);
    }
}

#[test]
#[ignore = "needs root"]
fn process_1_started_as_root_exits_with_128_plus_the_signal() {
    for program in programs() {
        for signal in [Signal::TERM, Signal::INT, Signal::HUP, Signal::QUIT] {
            let mut shell = program.shell("exec unshare --pid --fork --kill-child %");
            shell.stdin(Stdio::piped()).stdout(Stdio::piped());
            let mut unshare = with_default_signals(&mut shell).spawn().unwrap();
            let (mut input, output) = (unshare.stdin.take().unwrap(), unshare.stdout.take());
            let [command, phrase] = program.tool.query;
            writeln!(input, "{command}").unwrap();
            let mut lines = BufReader::new(output.unwrap()).lines();
            assert!(lines.any(|line| line.unwrap().contains(phrase)));

            let children = format!("/proc/{0}/task/{0}/children", unshare.id());
            let kmu = std::fs::read_to_string(children).unwrap().trim().parse().unwrap();
            kill_process(Pid::from_raw(kmu).unwrap(), signal).unwrap();
            // If kmu ignores the signal, this ends it with status 0.
            drop(input);
            assert_eq!(unshare.wait().unwrap().code(), Some(128 + signal.as_raw()));
        }
    }
}

/// This is how `su -c` starts a program.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn password_prompt_works_without_a_controlling_terminal() {
    for program in programs() {
        for script in ["setsid --wait %", "setsid --wait % | cat"] {
            let mut pty = program.on_terminal(script);
            let [login, success] = program.tool.login;
            pty.send(format!("{login}\r")).expect("Enter password").send("example_pwd\r");
            assert!(pty.expect(success).send("quit\r").wait().success() && pty.is_cooked());
            assert!(!pty.output().split_once("Enter password").unwrap().1.contains("example_pwd"));
        }
    }
}

#[test]
fn ctrl_d_at_a_password_prompt_is_reported_as_a_missing_password() {
    for program in programs() {
        for script in ["%", "% | cat"] {
            let mut pty = program.on_terminal(script);
            pty.send(format!("{}\r", program.tool.login[0])).expect("Enter password").send("\x04");
            assert!(pty.expect(program.tool.no_password).send("quit\r").wait().success());
        }
    }
}

#[test]
fn nothing_that_is_typed_is_shown_while_the_echo_is_off() {
    for program in programs() {
        let mut pty = program.on_terminal("stty -echo; exec %");
        let [login, success] = program.tool.login;
        pty.prompt().send(&login[..8]).idle().send(format!("{}\r", &login[8..]));
        let output = pty.expect("Enter password").send("example_pwd\r").expect(success).output();
        let (_, session) = output.split_once(program.tool.prompt).unwrap();
        assert!(session.trim_start().starts_with("Enter password"), "{session}");
        assert!(!session.contains("example_pwd") && !session.contains('*'), "{session}");
    }
}

#[test]
fn session_waits_for_non_blocking_pipes() {
    for program in programs() {
        let (child_input, mut input) = io::pipe().unwrap();
        let (output, mut child_output) = io::pipe().unwrap();
        ioctl_fionbio(&child_input, true).unwrap();
        ioctl_fionbio(&child_output, true).unwrap();
        // Fill the pipe, and then empty it more slowly than kmu writes.
        while child_output.write(&[b'\n'; 512]).is_ok() {}
        let child = program.shell("exec %").stdin(child_input).stdout(child_output).spawn();
        let mut lines = BufReader::with_capacity(1, output).lines().map(Result::unwrap);
        let [command, phrase] = program.tool.query;
        for _ in 0..3 {
            input.write_all(format!("{command}\n").repeat(100).as_bytes()).unwrap();
            assert_eq!(lines.by_ref().filter(|line| line.contains(phrase)).take(100).count(), 100);
        }
        drop(input);
        lines.for_each(drop);
        assert!(child.unwrap().wait().unwrap().success());
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn session_waits_for_a_non_blocking_terminal() {
    for program in programs() {
        let mut pty = program.on_terminal("exec %");
        let [command, phrase] = program.tool.query;
        pty.prompt().make_non_blocking();
        // The Backspace sends the second line through the line editor.
        for line in [format!("{command}\r"), format!("{command}x\x7f\r")] {
            pty.flow(Action::OOff).send(line).idle().flow(Action::OOn).expect(phrase).prompt();
        }
    }
}

#[test]
fn only_the_sdk_3_tools_under_their_real_names_leave_the_terminal_in_line_mode() {
    for program in programs() {
        let mut pty = program.on_terminal("exec %");
        assert_eq!(pty.prompt().is_cooked(), program.is_canonical());
        let [command, phrase] = program.tool.query;
        pty.paste(format!("{command}{}\r", " ".repeat(5000)));
        pty.expect(if program.is_canonical() { "may have truncated" } else { phrase }).prompt();
        assert!(pty.send(format!("{command}\r\nquit\r")).wait().success());
        let prompts = pty.output().matches(program.tool.prompt).count();
        assert_eq!(prompts, if program.is_canonical() { 4 } else { 3 }, "{}", pty.output());
    }
}

#[test]
fn line_mode_lets_a_driver_control_the_echo_and_leaves_later_lines_intact() {
    for program in programs().filter(Program::is_canonical) {
        for script in ["%", "% | cat"] {
            let mut pty = program.on_terminal(&format!("{script}; read -r next; echo \"[$next]\""));
            program.query(pty.prompt().set_echo(false)).set_echo(true);
            assert!(!pty.output().contains("listUsers\r"), "{}", pty.output());
            let [login, success] = program.tool.login;
            // pexpect's `waitnoecho` waits for this.
            assert!(!pty.send(format!("{login}\r")).expect("Enter password").is_cooked());
            pty.send("example_pwd\rquit\ryes\r").expect(success).expect("[yes]");
        }
    }
}
