//! Tests of `cloudhsm-cli`. Its JSON is compared with the published samples in cloudhsm_cli/answers.

mod access;
mod attributes;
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
mod sharing;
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

/// A test cluster in a scratch directory, for running single commands.
struct Cluster {
    scratch: Scratch,
}

/// A command's JSON response, as raw text and as a parsed value.
struct Response {
    text: String,
    json: Value,
}

impl Cluster {
    fn new() -> Self {
        Self { scratch: Scratch::new() }
    }

    /// Starts interactive mode on a pseudo-terminal.
    fn on_terminal(&self) -> Pty {
        let pty = self.scratch.on_plain_terminal("xterm", &["cloudhsm-cli", "interactive"]);
        pty.with_prompt("aws-cloudhsm > ")
    }

    /// Creates a cluster, using `file` as the contents of its cluster file.
    fn with_cluster_file(file: &str) -> Self {
        let cluster = Self::new();
        cluster.scratch.write("cluster.toml", file);
        cluster
    }

    /// Creates a cluster and runs `kmu install` in its scratch directory.
    fn installed() -> Self {
        let cluster = Self::new();
        cluster.scratch.run(&["install", "--root", "."], "").succeeded();
        cluster
    }

    fn configure(&self, line: &str) {
        let output = self.program("configure-cli").args(line.split(' ')).output().unwrap();
        assert!(output.status.success() && output.stdout.is_empty(), "{line}: {output:?}");
    }

    /// Returns a command that runs the installed program `name`.
    fn program(&self, name: &str) -> Command {
        self.scratch.program(self.scratch.path("opt/cloudhsm/bin").join(name))
    }

    /// Runs a command without checking its exit status. `line` is split at whitespace.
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
            // Replication logs in to the destination cluster as the same user.
            let there = [("DESTINATION_CLOUDHSM_ROLE", role), ("DESTINATION_CLOUDHSM_PIN", pin)];
            command.envs(there);
        }
        Finished(command.output().unwrap())
    }

    /// Runs a command that must succeed, and returns its response.
    fn succeed(&self, user: User, line: &str) -> Response {
        let finished = self.run(Some(user), line);
        assert_eq!(finished.status(), 0, "{line}: {}{}", finished.stdout(), finished.stderr());
        let answer = Response::new(finished.stdout());
        assert_eq!(answer.json["error_code"], 0);
        answer
    }

    /// Runs a command that must fail, and returns its error message.
    fn fail(&self, user: Option<User>, line: &str) -> String {
        let finished = self.run(user, line);
        assert_eq!(finished.status(), 1, "{line}: {}{}", finished.stdout(), finished.stderr());
        let answer = Response::new(finished.stdout());
        assert_eq!(answer.json["error_code"], 1);
        answer.json["data"].as_str().unwrap().to_owned()
    }

    /// Generates an AES key and returns its key reference.
    fn aes_key(&self, label: &str, attributes: &str) -> String {
        let line = format!("key generate-symmetric aes --key-length-bytes 32 --label {label}");
        let attributes = format!("--attributes {attributes}");
        self.succeed(OWNER, &format!("{line} {attributes}")).text_at("/data/key/key-reference")
    }
}

impl Response {
    fn new(text: String) -> Self {
        let json = serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error}: {text}"));
        Self { text, json }
    }

    /// Returns the string at the JSON pointer `pointer`.
    fn text_at(&self, pointer: &str) -> String {
        let value =
            self.json.pointer(pointer).unwrap_or_else(|| panic!("{pointer}: {}", self.text));
        value.as_str().unwrap_or_else(|| panic!("{pointer}: {}", self.text)).to_owned()
    }

    /// Asserts that the response matches the sample output `published` line by line, ignoring the
    /// values of the JSON fields named in `ignored_fields`.
    fn assert_matches(&self, published: &str, ignored_fields: &[&str]) {
        let lines = |text: &str| -> Vec<String> {
            let line = |line: &str| match line.split_once("\": ") {
                Some((name, value))
                    if ignored_fields.iter().any(|own| name.ends_with(&format!("\"{own}"))) =>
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
