//! Translates a file of commands for an SDK 3 tool.

use super::legacy_tool::LegacyTool;
use super::line::LineSyntax;
use super::new_command::NewCommand;
use super::prose;
use super::script::ScriptWriter;
use super::session::Session;

pub fn translate(script: &mut ScriptWriter<'_>, lines: &[String]) {
    let tool = lines.iter().find_map(|line| LegacyTool::of(line)).unwrap_or(LegacyTool::Keys);
    if tool == LegacyTool::Users {
        script.note("After a failure, cloudhsm_mgmt_util didn't run the remaining commands.");
        script.write("set -e");
    }

    let mut session =
        Session::new(tool, lines.iter().map(|line| line.trim_matches(' ')), LineSyntax::Literal);
    while let Some(line) = session.next_line() {
        script.line = Some(format!("Line {} of the old script", lines.len() - session.input.len()));
        if line.trim().is_empty() || line.trim().starts_with('#') {
            script.write(&prose::masked(line.trim()));
        } else {
            let command = session.translate(script, line);
            let command = script.or_todo(command, line);
            script.write_command(&command);
        }
    }

    let unread = session.input.iter().map(|line| line.trim()).filter(|line| !line.is_empty());
    let (comments, commands): (Vec<_>, Vec<_>) = unread.partition(|line| line.starts_with('#'));
    for comment in comments {
        script.write(&prose::comment(comment));
    }
    if !commands.is_empty() {
        script.add_todo(&format!(
            "The lines after line {} are left out, because the old tool exited there. Translate \
             them separately if they must run.",
            lines.len() - session.input.len()
        ));
        script.write_command(&NewCommand::default());
    }
}
