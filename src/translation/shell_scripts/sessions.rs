//! Translates a session: the commands that a script feeds to an SDK 3 tool's standard input. The
//! result runs in a subshell, so that its credentials don't leak into the rest of the script.

use super::encoding::CARRIAGE_RETURN;
use crate::recording::prompt;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::line::{LineSyntax, is_literal};
use crate::translation::login_state::LoginState;
use crate::translation::new_command::{CommandKind, NewCommand};
use crate::translation::prose;
use crate::translation::script::{ScriptWriter, command_lines, comment_lines};
use crate::translation::session::Session;
use crate::translation::values::unescaped;

/// A translated command, and the comments that go above it.
struct Statement {
    comments: Vec<String>,
    command: NewCommand,
}

/// Translates the SDK 3 commands in `text` to a subshell of `cloudhsm-cli` commands. `program` is
/// the command that runs `cloudhsm-cli`, and `variables` are assignments to export first.
///
/// If any line can't be translated, returns the reasons. The caller must then leave all of `text`
/// unchanged.
pub fn translate(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    text: &str,
    syntax: LineSyntax,
    program: &str,
    variables: &[String],
) -> Result<String, Vec<String>> {
    let statements = translate_lines(script, tool, text, syntax)?;
    Ok(subshell(tool, statements, script.take_comments(), program, variables))
}

/// Translates each command in `text`. Fails with a reason for each one that can't be translated.
fn translate_lines(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    text: &str,
    syntax: LineSyntax,
) -> Result<Vec<Statement>, Vec<String>> {
    let mut session = Session::new(tool, text.lines().map(|line| typed_text(line, tool)), syntax);
    let line_count = session.input.len();
    script.login_state = LoginState::default();

    let mut statements = Vec::new();
    let mut reasons = Vec::new();
    while let Some(line) = session.next_line() {
        let line_number = line_count - session.input.len();
        script.line = Some(format!("Line {line_number} of the session below"));
        if line.trim().is_empty() {
            continue;
        }
        if let Some(comment) = comment_text(line, syntax) {
            if script.is_handwritten {
                script.keep_comment(&prose::comment(&comment));
            }
            continue;
        }

        match session.translate(script, line) {
            Ok(command) if command.kind == CommandKind::Nothing => {}
            Ok(command) => {
                // After users change their own password, they must log in with the new one.
                if let Some(export) = script.login_state.login_before(command.kind) {
                    let login = NewCommand::new(CommandKind::Login, export);
                    statements.push(Statement { comments: Vec::new(), command: login });
                }
                statements.push(Statement { comments: script.take_comments(), command });
            }
            Err(reason) => reasons.push(reason),
        }
    }
    script.line = None;

    if reasons.is_empty() { Ok(statements) } else { Err(reasons) }
}

/// Trims a line, and strips the tool's prompt if that was copied along with it.
fn typed_text(line: &str, tool: LegacyTool) -> &str {
    let line = line.trim_matches([' ', CARRIAGE_RETURN]);
    let after_prompt = match tool {
        LegacyTool::Keys => prompt::after_key_mgmt_util(line),
        LegacyTool::Users => prompt::after_mgmt_util(line),
    };
    after_prompt.unwrap_or(line)
}

/// Returns the unescaped line if it is a comment in which the shell expands nothing.
fn comment_text(line: &str, syntax: LineSyntax) -> Option<String> {
    if !line.starts_with('#') {
        return None;
    }
    match syntax {
        LineSyntax::Literal => Some(line.to_owned()),
        LineSyntax::Expanded if is_literal(line) => Some(unescaped(line, |c| "$`\\".contains(c))),
        LineSyntax::Expanded => None,
    }
}

/// Formats a subshell that exports `variables`, runs `statements` and ends with `last_comments`.
fn subshell(
    tool: LegacyTool,
    mut statements: Vec<Statement>,
    mut last_comments: Vec<String>,
    program: &str,
    variables: &[String],
) -> String {
    // A logout translates to an `unset` of the credential variables. Omit a final one, because the
    // variables are discarded when the subshell exits.
    if let Some(logout) = statements.pop_if(|last| last.command.kind == CommandKind::Logout) {
        last_comments = [logout.comments, last_comments].concat();
    }

    let mut text = String::from("(\n");
    for variable in variables {
        let name = variable.split(['=', '+']).next().unwrap_or_default();
        text += &format!("  {variable}\n  export {name}\n");
    }
    // If `program` is a path such as `/opt/cloudhsm/bin/cloudhsm-cli`, add its directory to `PATH`
    // so that the commands don't have to repeat it.
    let program = match program.strip_suffix("/cloudhsm-cli") {
        Some(directory) if !directory.contains([' ', '"']) => {
            text += &format!("  PATH=$PATH:{directory}\n");
            "cloudhsm-cli"
        }
        _ => program,
    };

    text += &format_statements(tool, &statements, program);
    text += &indented_comments(&last_comments);
    // An empty subshell is a syntax error.
    if statements.is_empty() {
        text += "  true\n";
    }
    text + ")"
}

/// Formats the statements of a subshell, with `program` as the command that runs `cloudhsm-cli`.
fn format_statements(tool: LegacyTool, statements: &[Statement], program: &str) -> String {
    let mut text = String::new();
    for (index, Statement { comments, command }) in statements.iter().enumerate() {
        text += &indented_comments(comments);
        text += "  ";
        text += &command_lines(&command.text_with(program), "  ");

        let remaining = statements.len() - index - 1;
        // When a command fails, `cloudhsm_mgmt_util` reads the remaining lines as replies to a
        // prompt and doesn't run them. Join the commands with `&&` to stop in the same way.
        text += if tool == LegacyTool::Users && remaining > 0 { " &&\n" } else { "\n" };
        // `loginHSM` becomes an `export` of the credentials, which succeeds even with a wrong
        // password. If several commands follow, test the password first so that they don't each
        // attempt a failing login.
        if tool == LegacyTool::Keys && command.kind == CommandKind::Login && remaining > 1 {
            text += &format!(
                "  login_result=$({program} key list --max-items 1) ||\n    \
                 {{ printf '%s\\n' \"$login_result\" >&2; exit 1; }}\n"
            );
        }
    }

    text
}

fn indented_comments(comments: &[String]) -> String {
    comments.iter().map(|comment| comment_lines(comment, "  ")).collect()
}
