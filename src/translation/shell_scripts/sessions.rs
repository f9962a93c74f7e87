//! Translates a session: the commands that a script feeds to an SDK 3 tool's standard input. The
//! result runs in a subshell, so that its credentials don't leak into the rest of the script.

use std::cell::Cell;

use super::encoding::CARRIAGE_RETURN;
use super::invocations::LegacyTool;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::translation::line::is_literal;
use crate::translation::login_state::LoginState;
use crate::translation::script::{ScriptWriter, command_lines, comment_lines};
use crate::translation::values::unescaped;
use crate::translation::word::ShellWord;
use crate::translation::{prompts, prose, table};

/// Translates the SDK 3 commands in `text` to a subshell of `cloudhsm-cli` commands. `program` is
/// the command that runs `cloudhsm-cli`, and `variables` are assignments to export first.
///
/// If any line can't be translated, returns the reasons. The caller must then leave all of `text`
/// unchanged.
pub fn translate(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    text: &str,
    in_shell: bool,
    program: &str,
    variables: &[String],
) -> Result<String, Vec<String>> {
    let is_space = |it: char| it == ' ' || it == CARRIAGE_RETURN;
    let lines = text.lines().map(|line| line.trim_matches(is_space));
    // The lines may have been copied with their prompts.
    let lines = lines.map(|line| prompts::after_prompt(line).unwrap_or(line));
    let number = Cell::new(0);
    let mut lines = lines.inspect(|_| number.update(|number| number + 1));
    let (mut commands, mut reasons) = (Vec::new(), Vec::new());
    let mut is_logged_in = false;
    script.login_state = LoginState::default();
    while let Some(line) = lines.next() {
        script.line = Some(format!("Line {} of the session below", number.get()));
        if line.trim().is_empty() {
            continue;
        }
        if line.starts_with('#') && (!in_shell || is_literal(line)) {
            if script.is_handwritten {
                let text = unescaped(line, |it| in_shell && "$`\\".contains(it));
                script.keep_comment(&prose::comment(&text));
            }
            continue;
        }
        let words = match parse_line(tool, line, in_shell) {
            Ok(words) => words,
            Err(reason) => {
                reasons.push(script.with_location(&reason));
                continue;
            }
        };
        let name = words[0].value.clone().unwrap_or_default();
        if name == "quit" || name == "exit" && tool == LegacyTool::Keys {
            break;
        }
        if name == "loginHSM" && is_logged_in {
            reasons
                .push("loginHSM: The old tool rejected a second login without logoutHSM.".into());
        }
        is_logged_in = name == "loginHSM" || is_logged_in && name != "logoutHSM";
        let command =
            read_replies(tool, &words, &mut lines).and_then(|is_wanted| match is_wanted {
                true => translate_command(script, tool, line, words),
                false => {
                    script.keep_comment(&table::cancelled(&name));
                    Ok(String::new())
                }
            });
        match command {
            Ok(command) if command.is_empty() => {}
            Ok(command) => {
                let login = script.login_state.login_before(&command);
                commands.extend(login.map(|login| (Vec::new(), login)));
                commands.push((script.take_comments(), command));
            }
            Err(reason) => reasons.push(reason),
        }
    }
    script.line = None;
    if !reasons.is_empty() {
        return Err(reasons);
    }
    Ok(subshell(tool, commands, script.take_comments(), program, variables))
}

/// Splits a line into words, and expands a command name that `cloudhsm_mgmt_util` lets users
/// abbreviate.
fn parse_line(tool: LegacyTool, line: &str, in_shell: bool) -> Result<Vec<ShellWord>, String> {
    if line.contains('\t') {
        return Err(String::from("contains tabs, which the old tool rejected. Use spaces."));
    }
    let mut words = table::read_line(line, in_shell)?;
    if tool == LegacyTool::Users
        && let Some(typed) = &words[0].value
        && let Lookup::Command(command) = find(typed)
    {
        words[0] = ShellWord::literal(command.name);
    }
    Ok(words)
}

/// Consumes the replies to a command's prompts from `lines`, and returns whether the command was
/// confirmed or needs no confirmation.
fn read_replies<'a>(
    tool: LegacyTool,
    words: &[ShellWord],
    lines: &mut impl Iterator<Item = &'a str>,
) -> Result<bool, String> {
    let name = words[0].value.as_deref().unwrap_or_default();
    if tool == LegacyTool::Keys {
        return match name {
            "setAttribute" if lines.next() != Some("1") => {
                Err("setAttribute: The old tool prompted for the value, which must be 1.".into())
            }
            _ => Ok(true),
        };
    }
    let password = words.get(3).and_then(|word| word.value.as_deref());
    let is_refused = password.is_some_and(|it| it != "-hpswd" && !(7..=32).contains(&it.len()));
    match name {
        "server" => {
            Err("server: cloudhsm-cli always changes all HSMs. If that is acceptable, delete the \
                server and exit lines and translate the script again."
                .into())
        }
        "createUser" | "changePswd" if is_refused => {
            Err(format!("{name}: The old tool rejected a password of this length."))
        }
        _ if table::CONFIRMING.contains(&name) => {
            let answer = lines.find(|answer| ["y", "n"].contains(answer));
            answer.map(|answer| answer == "y").ok_or_else(|| {
                format!(
                    "{name}: The old tool asked for confirmation, and did nothing without a \
                    y."
                )
            })
        }
        _ => Ok(true),
    }
}

fn translate_command(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    line: &str,
    mut words: Vec<ShellWord>,
) -> Result<String, String> {
    let name = words[0].value.clone().unwrap_or_default();
    if tool == LegacyTool::Keys && name != "loginHSM" {
        // Keep an unquoted variable unquoted. A value with spaces then splits into several words
        // and is rejected, as it is by `key_mgmt_util`.
        for word in words.iter_mut().filter(|word| word.value.is_none()) {
            let is_quoted =
                [r#"""#, "'"].iter().any(|it| line.contains(&word.written.replace('"', it)));
            word.written = word.written.trim_matches(|it| !is_quoted && it == '"').to_owned();
        }
    }
    let command = table::translate_words(script, &words)?;
    if tool == LegacyTool::Users && command.contains(" > ") {
        script.add_todo("The file now contains JSON. Update the commands that parse it.");
        return Ok(command);
    }
    // `cloudhsm_mgmt_util` fails if there is nothing to list, but `cloudhsm-cli` succeeds. Use
    // `jq -e` to make an empty result fail.
    Ok(match (tool, name.as_str()) {
        (LegacyTool::Users, "getUserInfo") => command.replacen("| jq ", "| jq -e ", 1),
        (LegacyTool::Users, "getKeyInfo") => command + " | jq -e '.data.matched_keys[0]'",
        _ => command,
    })
}

fn subshell(
    tool: LegacyTool,
    mut commands: Vec<(Vec<String>, String)>,
    mut last_comments: Vec<String>,
    program: &str,
    variables: &[String],
) -> String {
    // A logout translates to an `unset` of the credential variables. Omit a final one, because the
    // variables are discarded when the subshell exits.
    if let Some((comments, _)) = commands.pop_if(|(_, command)| command.starts_with("unset ")) {
        last_comments.splice(0..0, comments);
    }
    let explain = |comments: &[String]| -> String {
        comments.iter().map(|comment| comment_lines(comment, "  ")).collect()
    };
    let mut text = String::from("(\n");
    for variable in variables {
        let name = variable.split(['=', '+']).next().unwrap_or_default();
        text += &format!("  {variable}\n  export {name}\n");
    }
    // If `program` is a path such as `/opt/cloudhsm/bin/cloudhsm-cli`, add its directory to `PATH`
    // so that the commands don't have to repeat it.
    let program = match program.strip_suffix("/cloudhsm-cli").filter(|it| !it.contains([' ', '"']))
    {
        Some(directory) => {
            text += &format!("  PATH=$PATH:{directory}\n");
            "cloudhsm-cli"
        }
        None => program,
    };
    for (at, (comments, command)) in commands.iter().enumerate() {
        text += &explain(comments);
        text += "  ";
        text += &command_lines(&command.replacen("cloudhsm-cli", program, 1), "  ");
        let is_last = at + 1 == commands.len();
        // When a command fails, `cloudhsm_mgmt_util` reads the remaining lines as replies to a
        // prompt and doesn't run them. Join the commands with `&&` to stop in the same way.
        text += if tool == LegacyTool::Users && !is_last { " &&\n" } else { "\n" };
        // `loginHSM` becomes an `export` of the credentials, which succeeds even with a wrong
        // password. If several commands follow, test the password first so that they don't each
        // attempt a failing login.
        if tool == LegacyTool::Keys && command.starts_with("export ") && at + 2 < commands.len() {
            text += &format!(
                "  login_result=$({program} key list --max-items 1) ||\n    \
                 {{ printf '%s\\n' \"$login_result\" >&2; exit 1; }}\n"
            );
        }
    }
    text += &explain(&last_comments);
    if commands.is_empty() {
        text += "  true\n";
    }
    text + ")"
}
