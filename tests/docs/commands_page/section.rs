//! Renders one command's section: its purpose, synopsis, flags and example.

use kmu::tools::key_mgmt_util::language::{Command, Declaration, Valid};
use kmu_hsm::settings::Vendor;

use super::wording::Rewording;
use crate::support::{LOGIN, Scratch};

/// The width at which a synopsis wraps.
const WIDTH: usize = 100;

pub fn render(command: &Command, wording: &mut Rewording) -> String {
    let mut text = format!("\n## {}\n\n{}", command.name(), wording.of(command.purpose));
    text.extend(command.names[1..].iter().map(|alias| format!(" Alias: `{alias}`.")));
    text += "\n";
    if !command.flags.is_empty() {
        text += &format!("\n```text\n{}\n```\n\n", synopsis(command));
        text += "| Flag | Description | Values | Default |\n|---|---|---|---|\n";
        text.extend(command.flags.iter().map(|flag| row(command, flag.declaration(), wording)));
    }
    match command.example.needs {
        "" => text + &example(command),
        // This example needs files that kmu doesn't create, so describe them instead of running it.
        needs => format!("{text}\n{}\n", wording.of(&[needs])),
    }
}

/// The command with its required flags, followed by the optional ones in brackets.
fn synopsis(command: &Command) -> String {
    let mut flags: Vec<_> = command.flags_of(Vendor::Aws).map(|flag| flag.declaration()).collect();
    flags.sort_by_key(|flag| flag.optional);
    let mut lines = vec![command.name().to_owned()];
    for flag in flags {
        let value = flag.placeholder.trim_matches(['<', '>', ' ']);
        let usage =
            if value.is_empty() { flag.name.into() } else { format!("{} <{value}>", flag.name) };
        let usage = if flag.optional { format!(" [{usage}]") } else { format!(" {usage}") };
        match lines.last_mut() {
            Some(line) if line.len() + usage.len() <= WIDTH => *line += &usage,
            _ => lines.push(format!("   {usage}")),
        }
    }
    lines.join("\n")
}

fn row(command: &Command, flag: &Declaration, wording: &mut Rewording) -> String {
    let vendor = match flag.only_for {
        None => "",
        Some(Vendor::Aws) => " (AWS)",
        Some(Vendor::Azure) => " (Azure)",
    };
    let named = flag.choices.iter().filter(|(_, name)| !name.is_empty());
    let named: Vec<_> = named.map(|(value, name)| format!("{value} ({name})")).collect();
    let values = match named.is_empty() || matches!(flag.valid, Valid::Any) {
        true => wording.of(&[&flag.takes()]),
        false => named.join("<br>"),
    };
    let default = match flag.requirement {
        _ if flag.optional => wording.of(&[flag.default]),
        // The built-in help lists the password flag as required, but the parser also accepts
        // `-hpswd` instead.
        None if flag.secret && command.flag("-hpswd").is_some() => {
            "required, unless you use `-hpswd`".into()
        }
        requirement => requirement.unwrap_or("required").to_owned(),
    };
    let cells = [wording.of(flag.description), values, default].map(|it| it.replace('|', "\\|"));
    format!("| `{}`{vendor} | {} |\n", flag.name, cells.join(" | "))
}

/// Runs a command's example and renders it as Markdown. An introductory line lists any setup, and
/// the transcript follows.
fn example(command: &Command) -> String {
    let example = &command.example;
    let runs = |line: &&str| command.names.contains(&line.split(' ').next().unwrap_or_default());
    let first = example.lines.iter().position(runs).unwrap();
    let cluster = match example.cluster {
        "" => String::new(),
        line => format!(", with `{line}` in the [cluster file](cluster-file.md)"),
    };
    let setup = example.lines[..first].iter().filter(|line| **line != LOGIN);
    let setup = match &setup.map(|line| format!("`{line}`")).collect::<Vec<_>>()[..] {
        [] => String::new(),
        [only] => format!(", after running {only}"),
        [others @ .., last] => format!(", after running {} and {last}", others.join(", ")),
    };
    format!("\nExample{cluster}{setup}:\n\n```text\n{}\n```\n", example_transcript(command, first))
}

/// Runs the command's help example, and returns the transcript from input line `first` onward.
fn example_transcript(command: &Command, first: usize) -> String {
    let example = &command.example;
    let typed = format!("Command:  {}", example.lines[first]);
    let scratch = Scratch::new();
    let mut arguments = vec!["--ephemeral", "--strict", "--echo", "--seed", "1"];
    if !example.cluster.is_empty() {
        scratch.write("cluster.toml", example.cluster);
        arguments.extend(["--cluster", "cluster.toml"]);
    }
    let finished = scratch.run(&arguments, example.lines.join("\n") + "\nexit\n");
    assert_eq!(finished.status(), 0, "{}: {}", command.name(), finished.stderr());
    let session = finished.stdout();
    let start = session.find(&typed).unwrap();
    session[start..].trim().trim_end_matches("Command:  exit").trim_end().to_owned()
}
