//! Runs kmu to list the parts of its interface that show only at run time: exit statuses, installed
//! files and JSON fields.

use std::process::{Command, Stdio};

use kmu::tools::key_mgmt_util::commands::COMMANDS;
use serde_json::{Deserializer, Value};

use super::Names;
use crate::support::{Finished, LOGIN, Scratch, keys};

/// Flags to append to a command's example, to get other kinds of responses.
const VARIANTS: [&str; 5] =
    [" -attest", " -min_srv 3 -timeout 1", " -min_srv 5", " -no_such_flag", " -k 99"];

/// `key_mgmt_util` commands that produce the JSON fields that the help examples miss. If you change
/// an example so that it no longer produces a field, add a command for that field here.
const EXTRA_COMMANDS: &str = include_str!("sessions/others");

/// Input for an interactive `cloudhsm-cli` session, with crypto user and admin commands.
const CLOUDHSM_CLI: &str = include_str!("sessions/cloudhsm-cli");

/// Returns the entries of `exit-status.txt` (passed as `baseline`) that still hold. Each has the
/// form `exit status N: COMMAND`, and is checked by running the command with the programs from
/// `kmu install` on the `PATH`.
pub fn exit_statuses(baseline: &Names) -> Names {
    let machine = Scratch::new();
    for vendor in ["aws", "azure"] {
        assert_eq!(machine.run(&["install", "--root", ".", "--vendor", vendor], "").status(), 0);
    }
    let path = format!(
        "{}:{}:/usr/bin:/bin",
        machine.path("opt/cloudhsm/bin").display(),
        machine.path("opt/azurecloudhsm/bin").display()
    );
    let ends_so = |line: &&String| {
        let (status, command) = line.split_once(": ").unwrap_or_else(|| panic!("{line}"));
        let scratch = Scratch::new();
        let run = Command::new("sh")
            .args(["-c", command])
            .current_dir(scratch.path(""))
            .env_clear()
            .envs([("PATH", path.as_str()), ("HOME", ".")])
            .stdin(Stdio::null())
            .output();
        status == format!("exit status {}", Finished(run.unwrap()).status())
    };
    baseline.iter().filter(ends_so).cloned().collect()
}

/// The files that `kmu install` creates, except for those under `/usr`.
pub fn installed_files() -> Names {
    let machine = Scratch::new();
    let install =
        |vendor| machine.run(&["install", "--root", ".", "--vendor", vendor], "").stdout();
    let report = install("aws") + &install("azure");
    let files = report.lines().filter_map(|line| line.strip_prefix("created ."));
    // Skip the files under `/usr`, because the path of OpenSSL's module directory varies between
    // machines.
    let files = files.filter(|file| !file.starts_with("/usr/"));
    files.map(|file| format!("installed file {file}")).collect()
}

/// Lists the fields in kmu's JSON output, by running the examples from `help COMMAND` and other
/// sample commands.
pub fn json_fields() -> Names {
    let mut names = Names::new();
    for command in COMMANDS {
        let lines = command.example.lines;
        let runs = |line: &&&str| command.names.contains(&line.split(' ').next().unwrap());
        let line = lines.iter().rfind(runs).unwrap();
        let variants = VARIANTS.map(|variant| format!("{line}{variant}\n")).concat();
        let session = format!("{}\n{variants}", lines.join("\n"));
        add_answers(&mut names, command.example.cluster, &session);
    }
    add_answers(&mut names, "", &format!("{LOGIN}\n{EXTRA_COMMANDS}"));
    add_cluster(&mut names);
    add_cloudhsm_cli(&mut names);
    names
}

/// Runs `lines` in `key_mgmt_util` on a cluster with a slow node, and adds the path of each field
/// in the JSON output to `names`.
fn add_answers(names: &mut Names, cluster: &str, lines: &str) {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", cluster);
    let options = "--ephemeral --output json --cluster cluster.toml --clock virtual --fault";
    let options: Vec<_> = options.split(' ').chain(["node 2 synchronization_delay 5000"]).collect();
    let output = scratch.run(&options, lines).stdout();
    for answer in Deserializer::from_str(&output).into_iter::<Value>() {
        let answer = answer.unwrap();
        let command = answer["command"].as_str().unwrap_or("(no command)");
        add_fields(names, &format!("json {command}"), &answer);
    }
}

fn add_cluster(names: &mut Names) {
    let scratch = Scratch::new();
    scratch.run(&[], format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n"));
    for action in ["show", "keys", "init"] {
        let output = scratch.run(&["cluster", action, "--output", "json"], "").stdout();
        let answer = serde_json::from_str(&output).unwrap();
        add_fields(names, &format!("json kmu cluster {action}"), &answer);
    }
}

fn add_cloudhsm_cli(names: &mut Names) {
    let scratch = Scratch::new();
    scratch.write("key.pem", keys::file("rsa.pub"));
    scratch.write("authority.pem", include_str!("../clusters/by-1cda412/authority.pem"));
    scratch.write("message", "message");
    scratch.write("signature", keys::sign("rsa", b"message"));
    // Turn off FIPS mode, which rejects some mechanisms.
    scratch.write("cluster.toml", "fips_mode = false");
    let options = ["--ephemeral", "--cluster", "cluster.toml", "cloudhsm-cli", "interactive"];
    let output = scratch.run(&options, CLOUDHSM_CLI).stdout();
    let answers: Vec<Value> =
        Deserializer::from_str(&output).into_iter().collect::<Result<_, _>>().unwrap();
    assert_eq!(answers.len(), CLOUDHSM_CLI.lines().count(), "{output}");
    for (line, answer) in CLOUDHSM_CLI.lines().zip(&answers) {
        let command = line.split(" --").next().unwrap();
        add_fields(names, &format!("json cloudhsm-cli {command}"), answer);
    }
    for file in ["registration-token", "key-usage-token"] {
        let content = serde_json::from_str(&scratch.read(file)).unwrap();
        add_fields(names, &format!("json cloudhsm-cli file {file}"), &content);
    }
}

/// Adds the path of every leaf value. Array elements share the array's path.
fn add_fields(names: &mut Names, path: &str, value: &Value) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                let separator = if path.contains(':') { "." } else { ": " };
                add_fields(names, &format!("{path}{separator}{name}"), value);
            }
        }
        Value::Array(elements) if !elements.is_empty() => {
            elements.iter().for_each(|element| add_fields(names, path, element));
        }
        _ => {
            names.insert(path.to_owned());
        }
    }
}
