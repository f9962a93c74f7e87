//! Tests every option of `kmu` with every tool: it has its effect, unless the manual's table says
//! that it doesn't apply.

use clap::{CommandFactory, Parser};
use kmu::cli::Cli;

use crate::support::pty::Pty;
use crate::support::{Finished, Scratch, user_entry};

const MANUAL: &str = include_str!("../../docs/reference/command-line.md");

struct Tool {
    /// The tool's name, and any argument that opens its prompt.
    arguments: &'static [&'static str],
    prompt: &'static str,
    list_users: &'static str,
    /// A command that needs the owner of key 6 to be logged in, and writes to the cluster.
    change: &'static str,
    /// Commands whose output depends on a newly generated key.
    random: &'static str,
}

const KEY_MGMT_UTIL: Tool = Tool {
    arguments: &["key_mgmt_util"],
    prompt: "Command:  ",
    list_users: "listUsers",
    change: "deleteKey -k 6",
    random: "genECCKeyPair -i 2 -l k\nexportPubKey -k 6 -out /dev/stdout",
};

const MGMT_UTIL: Tool = Tool {
    arguments: &["cloudhsm_mgmt_util"],
    prompt: "aws-cloudhsm>",
    list_users: "listUsers",
    change: "shareKey 6 4 1\ny",
    random: "server 0\ngetCertReq /dev/stdout",
};

const CLI: Tool = Tool {
    arguments: &["cloudhsm-cli", "interactive"],
    prompt: "aws-cloudhsm > ",
    list_users: "user list",
    change: "key delete --filter key-reference=6",
    random: "key generate-asymmetric-pair ec --curve secp256r1 --public-label k --private-label k",
};

impl Tool {
    fn run(&self, scratch: &Scratch, options: &[&str], lines: &str) -> Finished {
        scratch.run(&[options, self.arguments].concat(), format!("{lines}\n"))
    }

    /// Whether `option` does for this tool what the manual says.
    fn obeys(&self, option: &str) -> bool {
        let scratch = &Scratch::new();
        let users = |options: &[&str]| self.run(scratch, options, self.list_users).stdout();
        let status = |options: &[&str], lines| self.run(scratch, options, lines).status();
        let changes_output = |options: &[&str]| users(options) != users(&[]);
        let create_key = || scratch.run(&["--login"], "genSymKey -t 31 -s 16 -l k\n").succeeded();

        match option {
            "--cluster" => {
                scratch.write("c.toml", user_entry("boss", "CO") + &user_entry("carol", "CU"));
                users(&[option, "c.toml"]).contains("carol")
            }
            "--state" => {
                users(&[option, "s"]).contains("alice") && scratch.path("s/cluster.sqlite").exists()
            }
            "--ephemeral" => {
                users(&[option]).contains("alice") && !scratch.path(".local/share/kmu").exists()
            }
            "--login" => {
                create_key();
                status(&["--strict"], self.change) == 1
                    && status(&["--strict", option], self.change) == 0
            }
            "--strict" => status(&[], "bogus") == 0 && status(&[option], "bogus") == 1,
            "--output" => {
                users(&[option, "json"]).starts_with('{')
                    && !users(&[option, "text"]).starts_with('{')
            }
            "--echo" => users(&[option]).contains(&format!("{}{}\n", self.prompt, self.list_users)),
            "--fault" => changes_output(&[option, "listUsers: code 0xbc"]),
            "--faults" => {
                scratch.write("faults", "listUsers: code 0xbc\n");
                changes_output(&[option, "faults"])
            }
            // Only Azure's cluster has a node 3.
            "--profile" => users(&[option, "azure", "--fault", "node 3 synchronization_delay 1"])
                .contains("alice"),
            "--dialect" => changes_output(&[option, "v3"]),
            "--indent" => changes_output(&[option, "tab"]),
            "--seed" => {
                let [first, again, other] = ["1", "1", "2"].map(|seed| {
                    let options = ["--ephemeral", "--login", "--strict", option, seed];
                    self.run(scratch, &options, self.random).succeeded()
                });
                first == again && first != other
            }
            "--clock" => {
                // On the system clock, this would take an hour, and the terminal would give up.
                let options =
                    [option, "virtual", "--strict", "--fault", "listUsers: delay 3600000"];
                self.open(scratch, &options).enter(self.list_users).enter("quit").wait().success()
            }
            "--lock-timeout" => {
                // kmu writes to a new cluster at startup.
                scratch.shell("umask 077; mkdir s; : > s/cluster.sqlite");
                let lock = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
                lock.execute_batch("BEGIN EXCLUSIVE").unwrap();
                let errors = self.run(scratch, &["--state", "s", option, "37"], "").stderr();

                // Check the value that the tool starts with, instead of timing it.
                let start =
                    Cli::parse_from([&["kmu", option, "37"], self.arguments].concat()).start();
                errors.contains("is locked") && start.cluster.lock_timeout.as_millis() == 37
            }
            "--editing" => {
                // In vi, Escape, `0` and `C` replace the whole line.
                let mut pty = self.open(scratch, &["--strict", option, "vi"]);
                pty.prompt().send("bogus\x1b").idle().send("0Cquit\r").wait().success()
            }
            "--allow-shell" => {
                scratch.write("script", "shell echo > made\n");
                scratch.run(&[option, self.arguments[0], "scriptfile", "script"], "");
                scratch.path("made").exists()
            }
            _ => panic!("{option} has no test"),
        }
    }

    fn open(&self, scratch: &Scratch, options: &[&str]) -> Pty {
        let arguments = [options, self.arguments].concat();
        scratch.on_plain_terminal("xterm", &arguments).with_prompt(self.prompt)
    }

    fn check_against_manual(&self) {
        let kmu = Cli::command();
        let names = kmu.get_arguments().filter_map(|option| option.get_long());
        let options: Vec<_> =
            names.filter(|name| *name != "version").map(|name| format!("--{name}")).collect();
        assert!(options.len() > 10);

        let mut mismatches = Vec::new();
        for option in options {
            let row = MANUAL
                .lines()
                .find(|row| row.split(['`', ' ']).nth(2) == Some(&option) && row.starts_with('|'));
            let exceptions = row.unwrap().rsplit('|').nth(1).unwrap();
            let applies = !exceptions.contains(self.arguments[0]);
            if self.obeys(&option) != applies {
                mismatches.push(option);
            }
        }
        assert!(mismatches.is_empty(), "{mismatches:?}");
    }
}

#[test]
fn key_mgmt_util_obeys_every_option() {
    KEY_MGMT_UTIL.check_against_manual();
}

#[test]
fn cloudhsm_mgmt_util_obeys_the_options_that_apply() {
    MGMT_UTIL.check_against_manual();
}

#[test]
fn cloudhsm_cli_obeys_the_options_that_apply() {
    CLI.check_against_manual();
}

#[test]
fn cloudhsm_cli_echoes_piped_commands_with_passwords_masked() {
    let script = "\
login --username alice --role crypto-user --password SECRET
login --username=alice --role=crypto-user --password=SECRET
login --username alice \\
--role crypto-user --password SECRET
login --username alice --password \\
#SECRET
logni --password SECRET
# login --password SECRET";
    let output =
        CLI.run(&Scratch::new(), &["--echo"], &script.replace("SECRET", "example_pwd")).stdout();
    let echoed: Vec<_> = output.lines().filter_map(|line| Some(line.split_once("> ")?.1)).collect();
    let expected = "\
login --username alice --role crypto-user --password ********
login --username=alice --role=crypto-user ********
login --username alice \\
--role crypto-user --password ********
login --username alice --password ********
********
********
# login ********
";
    assert_eq!(echoed.join("\n"), expected);
}

#[test]
fn cloudhsm_cli_echoes_a_request_for_help_unless_it_is_a_password() {
    let scratch = Scratch::new();
    for help in ["-h", "--help", "?"] {
        for (line, expected) in [
            ("HELP", "HELP"),
            ("key HELP", "key HELP"),
            ("key list --filter attr.label=a HELP", "key list --filter attr.label=a HELP"),
            ("HELP example_pwd", "HELP ********"),
            ("login --password example_pwd HELP", "login --password ******** HELP"),
            ("login --password HELP", "login --password ********"),
            ("login --password=HELP", "login ********"),
        ] {
            let output = CLI.run(&scratch, &["--echo"], &line.replace("HELP", help)).stdout();
            let expected = format!("aws-cloudhsm > {}\n", expected.replace("HELP", help));
            assert!(output.starts_with(&expected), "{output}");
        }
    }
}

#[test]
fn echo_changes_neither_single_cloudhsm_cli_commands_nor_the_real_name() {
    let scratch = Scratch::new();
    let plain = scratch.run(&["cloudhsm-cli", "user", "list"], "").succeeded();
    assert_eq!(scratch.run(&["--echo", "cloudhsm-cli", "user", "list"], "").succeeded(), plain);

    scratch.link("cloudhsm-cli");
    let real = scratch.shell("echo user list | ./cloudhsm-cli --echo interactive");
    assert_eq!(Finished(real).succeeded(), plain);
}

#[test]
fn record_points_cloudhsm_cli_to_a_repeatable_command() {
    let scratch = Scratch::new();
    let refusal = CLI.run(&scratch, &["record", "r.txt"], "").stderr();
    let (_, command) = refusal.rsplit_once(": kmu ").unwrap();
    let arguments: Vec<_> = command.split_whitespace().collect();

    let output = scratch.run(&arguments, CLI.random).succeeded();
    assert!(output.contains(CLI.random) && output.contains("ec-point"), "{output}");
    assert_eq!(scratch.run(&arguments, CLI.random).succeeded(), output);
}

#[test]
fn v_flag_is_rejected_with_a_subcommand_or_strict() {
    let scratch = Scratch::new();
    let mut lines = vec![vec!["--strict"], vec!["listUsers", "--strict"]];
    let kmu = Cli::command();
    for name in kmu.get_subcommands().map(clap::Command::get_name) {
        lines.push(match name {
            "cluster" => vec![name, "init"],
            "install" => vec![name, "--root=."],
            "library" | "man" => vec![name],
            _ => vec![name, "bash"],
        });
    }

    for line in lines {
        let finished = scratch.run(&[&["-v"], &line[..]].concat(), "");
        let status = if line[0] == "run" { 125 } else { 2 };
        assert_eq!((finished.status(), finished.stdout()), (status, String::new()), "{line:?}");
        assert!(finished.stderr().starts_with("kmu: -v "), "{line:?}");
    }
}

#[test]
fn v_flag_prints_the_version_with_a_mode_or_under_a_real_name() {
    let scratch = Scratch::new();
    let version = scratch.run(&["-v"], "").succeeded();
    assert_eq!(scratch.run(&["-v", "singlecmd", "listUsers"], "").succeeded(), version);

    let tool = scratch.link("key_mgmt_util");
    for word in ["--strict", "man"] {
        let output = scratch.program(&tool).args(["-v", word]).output().unwrap();
        assert_eq!(Finished(output).succeeded(), version);
    }
}
