//! Translates a file of commands for an SDK 3 tool.

use super::legacy_tool::LegacyTool;
use super::line::LineSyntax;
use super::prose;
use super::script::ScriptWriter;
use super::session::Session;

/// Translates `lines` as the input of one session. The first line that suits only one of the SDK 3
/// tools determines the tool.
pub fn translate(script: &mut ScriptWriter<'_>, lines: &[String]) {
    let tool = lines.iter().find_map(|line| LegacyTool::of(line)).unwrap_or(LegacyTool::Keys);
    if tool == LegacyTool::Users {
        script.note("After a failure, cloudhsm_mgmt_util didn't run the remaining commands.");
        script.write("set -e");
    }

    let mut session =
        Session::new(tool, lines.iter().map(|line| line.trim_matches(' ')), LineSyntax::Literal);
    while let Some(line) = session.next_line() {
        let line_number = lines.len() - session.input.len();
        script.line = Some(format!("Line {line_number} of the old script"));
        if line.trim().is_empty() || line.trim().starts_with('#') {
            script.write(&prose::masked(line.trim()));
        } else {
            let translation = session.translate(script, line);
            let command = script.or_todo(translation, line);
            script.write_command(&command);
        }
    }

    let last_line_read = lines.len() - session.input.len();
    report_unread_lines(script, &session, last_line_read);
}

/// Keeps the comments that follow the tool's exit, and adds a TODO if commands follow it.
fn report_unread_lines(script: &mut ScriptWriter<'_>, session: &Session<'_>, exit_line: usize) {
    let unread = session.input.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
    let (comments, commands): (Vec<_>, Vec<_>) = unread.partition(|line| line.starts_with('#'));
    for comment in comments {
        script.write(&prose::comment(comment));
    }
    if !commands.is_empty() {
        script.add_todo(&format!(
            "The lines after line {exit_line} are left out, because the old tool exited there. \
             Translate them separately if they must run."
        ));
        script.write_comments("");
    }
}
