//! Translates a session: the commands that a script feeds to an SDK 3 tool's standard input. The
//! result runs in a subshell, so that its credentials don't leak into the rest of the script.

use super::encoding::CARRIAGE_RETURN;
use crate::recording::prompt;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::line::is_literal;
use crate::translation::login_state::LoginState;
use crate::translation::new_command::{CommandKind, NewCommand};
use crate::translation::prose;
use crate::translation::script::{ScriptWriter, command_lines, comment_lines};
use crate::translation::session::Session;
use crate::translation::values::unescaped;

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
    let after_prompt = match tool {
        LegacyTool::Keys => prompt::after_key_mgmt_util,
        LegacyTool::Users => prompt::after_mgmt_util,
    };
    let lines = lines.map(|line| after_prompt(line).unwrap_or(line));
    let mut session = Session::new(tool, lines, in_shell);
    let count = session.input.len();
    let (mut commands, mut reasons) = (Vec::new(), Vec::new());
    script.login_state = LoginState::default();
    while let Some(line) = session.next_line() {
        script.line = Some(format!("Line {} of the session below", count - session.input.len()));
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
        match session.translate(script, line) {
            Ok(command) if command.kind == CommandKind::Nothing => {}
            Ok(command) => {
                let login = script.login_state.login_before(command.kind);
                let login = login.map(|text| NewCommand::new(CommandKind::Login, text));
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

fn subshell(
    tool: LegacyTool,
    mut commands: Vec<(Vec<String>, NewCommand)>,
    mut last_comments: Vec<String>,
    program: &str,
    variables: &[String],
) -> String {
    // A logout translates to an `unset` of the credential variables. Omit a final one, because the
    // variables are discarded when the subshell exits.
    if let Some((comments, _)) = commands.pop_if(|(_, command)| command.kind == CommandKind::Logout)
    {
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
        text += &command_lines(&command.text_with(program), "  ");
        let is_last = at + 1 == commands.len();
        // When a command fails, `cloudhsm_mgmt_util` reads the remaining lines as replies to a
        // prompt and doesn't run them. Join the commands with `&&` to stop in the same way.
        text += if tool == LegacyTool::Users && !is_last { " &&\n" } else { "\n" };
        // `loginHSM` becomes an `export` of the credentials, which succeeds even with a wrong
        // password. If several commands follow, test the password first so that they don't each
        // attempt a failing login.
        if tool == LegacyTool::Keys && command.kind == CommandKind::Login && at + 2 < commands.len()
        {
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
