//! The section of a command.

use kmu::tools::key_mgmt_util::language::{AnyFlag, Command, Usage};
use kmu::tools::key_mgmt_util::output::OutputFormat;
use kmu::tools::key_mgmt_util::reply::Reply;

use crate::support::{LOGIN, Scratch};
use kmu_hsm::settings::Vendor;

pub fn render(command: &'static Command) -> String {
    [heading(command), syntax(command), flags(command), example(command)].concat()
}

fn heading(command: &Command) -> String {
    let others = match &command.names[1..] {
        [] => String::new(),
        others => format!(" It can also be typed as {}.", others.join(", ")),
    };
    let purpose = command.purpose.join(" ").replace("  ", " ");
    format!("\n## {}\n\n{purpose}{others}\n", command.name())
}

/// The syntax as the help shows it.
fn syntax(command: &'static Command) -> String {
    let help = help(command);
    let Some((_, rest)) = help.split_once("Syntax:") else { return String::new() };
    let shown = rest.split("Where:").next().unwrap();
    let lines: String = shown.trim().lines().map(|line| format!("{}\n", line.trim_end())).collect();
    format!("\n```text\n{lines}```\n")
}

fn flags(command: &'static Command) -> String {
    if command.flags.is_empty() {
        return String::new();
    }
    let mut text =
        String::from("\n| flag | | meaning | takes | default |\n|---|---|---|---|---|\n");
    for flag in command.flags {
        text += &row(*flag);
    }
    text + &after_flags(command)
}

/// The text of the help after its last flag, such as the list of curves.
fn after_flags(command: &'static Command) -> String {
    let help = help(command);
    let last_line = |flag: &dyn AnyFlag| {
        flag.declaration().explanation().into_iter().rfind(|line| !line.is_empty())
    };
    let explained = command.flags_of(Vendor::Aws).filter_map(last_line).last();
    let (_, rest) = help.rsplit_once(explained.unwrap().trim()).unwrap();
    match rest.trim_end().trim_start_matches('\n') {
        "" => String::new(),
        rest => format!("\n```text\n{rest}\n```\n"),
    }
}

fn help(command: &'static Command) -> String {
    let asked = Usage { help_requested: true, ..Usage::default() };
    OutputFormat::default().render(&Reply::Usage(command.name(), asked))
}

fn row(flag: &dyn AnyFlag) -> String {
    let declaration = flag.declaration();
    let mut meaning: Vec<_> =
        declaration.explanation().iter().map(|line| line.trim().to_owned()).collect();
    meaning.retain(|line| !line.is_empty());
    // Such a line is the heading of a list.
    let heading = meaning.iter().position(|line| line.ends_with(':') || line.ends_with("default"));
    let meaning = match heading {
        // The client accepts the flag, and doesn't explain it.
        None if meaning.is_empty() => {
            String::from("as elsewhere: how many users must approve each use of the key")
        }
        None => meaning.join(" "),
        Some(at) => {
            let (heading, list) = meaning.split_at(at + 1);
            [&[heading.join(" ")], list].concat().join("<br>")
        }
    };
    let needed = match declaration.unless {
        _ if declaration.optional => String::from("optional"),
        "" => String::from("required"),
        case => format!("required, but {case}"),
    };
    let vendor = match declaration.only_for {
        None => "",
        Some(Vendor::Aws) => " (AWS)",
        Some(Vendor::Azure) => " (Azure)",
    };
    let cells = [&*declaration.takes(), declaration.default].map(|cell| cell.replace('|', "\\|"));
    format!(
        "| `{}`{vendor} | {needed} | {} | {} | {} |\n",
        declaration.name,
        meaning.replace('|', "\\|"),
        cells[0],
        cells[1]
    )
}

/// The example with its output, or its lines alone if it needs files from outside.
fn example(command: &Command) -> String {
    let example = &command.example;
    let runs = |line: &&str| command.names.contains(&line.split(' ').next().unwrap_or_default());
    let first = example.lines.iter().position(runs).unwrap();
    let mut conditions = Vec::new();
    if !example.cluster.is_empty() {
        conditions
            .push(format!("with `{}` in the [cluster file](cluster-file.md)", example.cluster));
    }
    let before: Vec<_> = example.lines[..first].iter().filter(|line| **line != LOGIN).collect();
    if !before.is_empty() {
        let lines: Vec<_> = before.iter().map(|line| format!("`{line}`")).collect();
        conditions.push(format!("after {}", lines.join(", ")));
    }
    if !example.needs.is_empty() {
        conditions.push(format!("with {}", example.needs));
    }
    let conditions: String = conditions.iter().map(|condition| format!(" {condition}")).collect();
    format!("\nExample{conditions}:\n\n```text\n{}\n```\n", shown(command, first))
}

/// What the terminal shows from this line of the example on.
fn shown(command: &Command, first: usize) -> String {
    let example = &command.example;
    let typed = format!("Command:  {}", example.lines[first]);
    if !example.needs.is_empty() {
        return typed;
    }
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
