//! Tests of `cloudhsm-cli`. Its JSON is compared with the published samples in cloudhsm_cli/answers.

mod access;
mod availability;
mod errors;
mod faults;
mod first_week;
mod keys;
mod mfa;
mod mutual_tls;
mod options;
mod other_tools;
mod prompt;
mod quorum;
mod quotes;
mod replication;
mod signatures;
mod unhashed_signatures;
mod users;
mod wrapped_keys;

use std::process::Command;

use serde_json::Value;

use crate::support::pty::Pty;
use crate::support::{Finished, Scratch};

/// A user of the default cluster: the values of `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`.
type User = (&'static str, &'static str);

const OWNER: User = ("crypto-user", "example_user:example_pwd");
const ALICE: User = ("crypto-user", "alice:example_pwd");
const ADMIN: User = ("admin", "admin:admin_pwd");

/// The directory of a cluster, where single commands are run.
struct Cluster {
    scratch: Scratch,
}

/// An answer.
struct Answer {
    text: String,
    json: Value,
}

impl Cluster {
    fn new() -> Self {
        Self { scratch: Scratch::new() }
    }

    /// The interactive mode on a terminal.
    fn on_terminal(&self) -> Pty {
        let pty = self.scratch.on_plain_terminal("xterm", &["cloudhsm-cli", "interactive"]);
        pty.with_prompt("aws-cloudhsm > ")
    }

    /// A cluster that its file describes.
    fn described(file: &str) -> Self {
        let cluster = Self::new();
        cluster.scratch.write("cluster.toml", file);
        cluster
    }

    /// A cluster on a machine where the whole package is installed.
    fn installed() -> Self {
        let cluster = Self::new();
        cluster.scratch.run(&["install", "--root", "."], "").succeeded();
        cluster
    }

    /// Runs `configure-cli`.
    fn configure(&self, line: &str) {
        let output = self.program("configure-cli").args(line.split(' ')).output().unwrap();
        assert!(output.status.success() && output.stdout.is_empty(), "{line}: {output:?}");
    }

    /// An installed program.
    fn program(&self, name: &str) -> Command {
        self.scratch.program(self.scratch.path("opt/cloudhsm/bin").join(name))
    }

    /// Runs a command without checking its exit status. Its words have no blanks.
    fn run(&self, user: Option<User>, line: &str) -> Finished {
        let words = line.split_whitespace();
        let mut command = match self.scratch.path("opt").exists() {
            true => self.program("cloudhsm-cli"),
            false => self.scratch.command(&["cloudhsm-cli"]),
        };
        command.args(words).stdin(std::process::Stdio::null());
        let file = self.scratch.path("cluster.toml");
        if file.exists() {
            command.env("KMU_CLUSTER", file);
        }
        if let Some((role, pin)) = user {
            command.envs([("CLOUDHSM_ROLE", role), ("CLOUDHSM_PIN", pin)]);
            // The same user in the cluster to which a command replicates.
            let there = [("DESTINATION_CLOUDHSM_ROLE", role), ("DESTINATION_CLOUDHSM_PIN", pin)];
            command.envs(there);
        }
        Finished(command.output().unwrap())
    }

    /// The answer to a command that succeeds.
    fn succeed(&self, user: User, line: &str) -> Answer {
        let finished = self.run(Some(user), line);
        assert_eq!(finished.status(), 0, "{line}: {}{}", finished.stdout(), finished.stderr());
        let answer = Answer::new(finished.stdout());
        assert_eq!(answer.json["error_code"], 0);
        answer
    }

    /// The reason that a command gives for its failure.
    fn fail(&self, user: Option<User>, line: &str) -> String {
        let finished = self.run(user, line);
        assert_eq!(finished.status(), 1, "{line}: {}{}", finished.stdout(), finished.stderr());
        let answer = Answer::new(finished.stdout());
        assert_eq!(answer.json["error_code"], 1);
        answer.json["data"].as_str().unwrap().to_owned()
    }

    /// The reference of a new AES key.
    fn aes_key(&self, label: &str, attributes: &str) -> String {
        let line = format!("key generate-symmetric aes --key-length-bytes 32 --label {label}");
        let attributes = format!("--attributes {attributes}");
        self.succeed(OWNER, &format!("{line} {attributes}")).text_at("/data/key/key-reference")
    }
}

impl Answer {
    fn new(text: String) -> Self {
        let json = serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"));
        Self { text, json }
    }

    /// A text, as `jq -r` finds it.
    fn text_at(&self, pointer: &str) -> String {
        let value =
            self.json.pointer(pointer).unwrap_or_else(|| panic!("{pointer}: {}", self.text));
        value.as_str().unwrap_or_else(|| panic!("{pointer}: {}", self.text)).to_owned()
    }

    /// Checks that the answer has the form of a published one, and the same content except for the
    /// values of these members.
    fn is_like(&self, published: &str, own: &[&str]) {
        let lines = |text: &str| -> Vec<String> {
            let line = |line: &str| match line.split_once("\": ") {
                Some((name, value))
                    if own.iter().any(|own| name.ends_with(&format!("\"{own}"))) =>
                {
                    let comma = if value.ends_with(',') { "," } else { "" };
                    format!("{name}\": …{comma}")
                }
                _ => line.to_owned(),
            };
            text.lines().map(line).collect()
        };
        assert_eq!(lines(&self.text), lines(published), "{}", self.text);
    }
}
