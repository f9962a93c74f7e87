//! Translates shell scripts that call the SDK 3 tools.
//!
//! The calls are replaced, and so are related commands: output parsing, existence checks and client
//! setup. TODO comments mark whatever needs review. The rest is preserved byte for byte, unless the
//! file is a runbook (instructions for a person to follow), which is first converted to a script.

mod aliases;
mod calls;
mod consumers;
mod edits;
mod encoding;
mod filters;
mod input;
mod invocations;
pub mod markdown;
mod mentions;
mod outputs;
mod runbooks;
mod samples;
mod sessions;
mod setup;
mod typed_sessions;
mod variable_use;

use std::rc::Rc;

use edits::{EditedScript, Edits};
use runbooks::Runbook;

use super::script::ScriptWriter;
use super::syntax::{ROOT, Tree};
use super::{command_names, placeholders, prompts, prose};
use crate::recording::Recording;
use consumers::DataFlow;
pub use invocations::session_tool;
pub use runbooks::{KMU_ONLY, SHEBANG};

/// Inserted at the top of a script with TODOs, so that it can't run until they are resolved.
pub const TODO_GUARD: &str =
    "echo 'Not finished: resolve the TODO comments, then delete this line.' >&2; exit 1\n";

const UNREADABLE: &str = "kmu can't parse the script from here on. Translate the rest by hand.";

const INVALID_TRANSLATION: &str = "kmu can't parse its own translation here. Check it.";

const PROSE: &str = "This looks like a sentence. If it isn't a command, comment it out.";

const OLD_TOOL_TODO: &str = "This still calls an old tool. Translate it by hand.";

/// Whether a file is a shell script, and not a list of commands or a recorded session.
pub fn is_shell_script(file: &[u8]) -> bool {
    let text = String::from_utf8_lossy(file);
    if text.starts_with("#!") {
        return true;
    }

    let first_line =
        text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with('#'));
    let first_word = first_line.and_then(|line| line.split(' ').next());
    let is_command_list = first_word.is_some_and(command_names::is_known);
    let starts_tool = invocations::names_tool(&text) || text.contains("singlecmd ");
    if is_command_list || !starts_tool {
        return false;
    }

    // A runbook may show the tools' prompts too.
    runbooks::is_runbook(&text) || !is_transcript(file)
}

fn is_transcript(file: &[u8]) -> bool {
    Recording::parse(file).is_ok_and(|recording| prompts::contains_prompt(&recording))
}

/// Removes and returns binary data, such as an archive, from the end of a script. The data starts
/// at the first line with a NUL byte.
///
/// Data that contains the name of an SDK 3 tool may be more of the script, so it is left in place
/// unless it starts on the first line.
pub fn split_data(file: &mut Vec<u8>) -> Vec<u8> {
    let Some(nul) = file.iter().position(|byte| *byte == 0) else { return Vec::new() };
    let Some(newline) = file[..nul].iter().rposition(|byte| *byte == b'\n') else {
        return std::mem::take(file);
    };

    let data_start = newline + 1;
    if invocations::names_tool(&String::from_utf8_lossy(&file[data_start..])) {
        return Vec::new();
    }
    file.split_off(data_start)
}

/// Returns the translation of a shell script. Sets `script.needs_attention` if it has TODOs.
pub fn translate(script: &mut ScriptWriter<'_>, file: &[u8]) -> Vec<u8> {
    let runbook = Runbook::read(&encoding::decode(file));
    script.is_for_shell = true;
    script.is_handwritten |= runbook.is_converted;
    script.placeholders = runbook.variables.required;

    let tree = parse(&runbook.text);
    let edited = edit(script, &tree, runbook.is_converted);
    let checked = check(&edited.text, has_syntax_error(&tree));
    script.needs_attention |= runbook.has_todo || edited.has_todo || checked.has_todo;

    let shebang = shebang_line(&tree);
    let guard = if script.needs_attention { TODO_GUARD } else { "" };
    let variable_checks = variable_checks(script, &checked.text);
    let body = &checked.text[shebang.len()..];
    encoding::encode(&format!("{shebang}{guard}{variable_checks}{body}"))
}

/// Parses a script, and evaluates its constants.
fn parse(source: &str) -> Tree<'_> {
    let mut tree = Tree::read(source);
    tree.known = Rc::new(tree.constants());

    let shebang = shebang_line(&tree);
    let names_shell = shebang.trim_end().split([' ', '/']).any(|word| word.ends_with("sh"));
    if !shebang.is_empty() && !names_shell {
        // The shebang names another interpreter, such as Python. Mark the whole file as unparsed,
        // so that none of its calls are translated.
        tree.parsed_until = 0;
    }
    tree
}

/// The `#!` line with its line ending, or an empty string if there is none.
fn shebang_line<'a>(tree: &Tree<'a>) -> &'a str {
    &tree.source[..tree.gaps[0]]
}

fn has_syntax_error(tree: &Tree<'_>) -> bool {
    tree.parsed_until < tree.source.len()
}

/// Replaces the calls to the SDK 3 tools, and adds TODOs for whatever needs review.
fn edit(script: &mut ScriptWriter<'_>, tree: &Tree<'_>, is_from_runbook: bool) -> EditedScript {
    let flow = DataFlow::analyze(tree);
    let mut edits = calls::translate(script, tree, &flow);
    mentions::mark(tree, &flow, &mut edits);

    // Other problems are reported only in a script that names an SDK 3 tool.
    if invocations::names_tool(tree.source) {
        let may_contain_prose = !is_from_runbook && shebang_line(tree).is_empty();
        if may_contain_prose {
            mark_prose(tree, &mut edits);
        }
        if has_syntax_error(tree) {
            edits.add_todo(tree.parsed_until, UNREADABLE);
        }
    }
    edits.finish()
}

/// Returns shell lines that exit unless the password and placeholder variables of `text` are set.
fn variable_checks(script: &ScriptWriter<'_>, text: &str) -> String {
    // A password variable is unused if its `loginHSM` belongs to an untranslatable call.
    let passwords = script.passwords.keys().filter(|name| text.contains(&format!("${{{name}:?}}")));
    passwords
        .chain(&script.placeholders)
        .map(|name| format!(": \"${{{name}:?Set it first}}\"\n"))
        .collect()
}

/// Adds a TODO above each top-level statement that looks like an English sentence or contains a
/// placeholder. This is for files without a shebang, which may be instructions for a person.
fn mark_prose(tree: &Tree<'_>, edits: &mut Edits<'_>) {
    for statement in tree.parts(ROOT).filter(|at| tree.kind(*at) != "comment") {
        let line = tree.text(statement).lines().next().unwrap_or_default();
        let unquoted = line.split(['"', '\'']).next().unwrap_or_default();
        if prose::is_prose(line) {
            edits.add_todo(tree.start(statement), PROSE);
        } else if placeholders::contains_placeholder(unquoted) {
            edits.add_todo(tree.start(statement), placeholders::UNRESOLVED);
        }
    }
}

/// Reparses the finished translation, and adds TODOs for new syntax errors and for remaining calls
/// to the SDK 3 tools.
fn check(text: &str, had_syntax_error: bool) -> EditedScript {
    let tree = Tree::read(text);
    let mut edits = Edits::new(&tree);
    if has_syntax_error(&tree) && !had_syntax_error {
        edits.add_todo(tree.parsed_until, INVALID_TRANSLATION);
    }

    for at in tree.all("command") {
        let words: Vec<_> = tree.words(at).map(|word| tree.word(word)).collect();
        if invocations::calls_tool(&words) && !has_todo_above(&tree, at) {
            edits.add_todo(tree.start(at), OLD_TOOL_TODO);
        }
    }
    edits.finish()
}

fn has_todo_above(tree: &Tree<'_>, command: usize) -> bool {
    let lines_above = tree.source[..tree.gap_before(tree.start(command))].lines().rev();
    let mut comments = lines_above.take_while(|line| line.trim_start().starts_with('#'));
    comments.any(|line| line.contains("TODO"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::settings::Settings;
    use proptest::prelude::*;

    fn translated(source: &str) -> String {
        let users = Settings::default().users;
        let text = translate(&mut ScriptWriter::new(&users), source.as_bytes());
        String::from_utf8(text).unwrap()
    }

    const CALL: &str = "key_mgmt_util singlecmd loginHSM -u CU -s bob -p example_pwd ";
    const PIECES: &str = "([^\\p{C}]|[a-z]+|[0-9]| |\\n|\"|'|`|\\$\\(|\\$x|\\)|\\{|\\}|\\||&&|;|<<E|\nE\n|<|>|#|\\\\|if |then |fi|x=|f\\(\\)|)";

    #[test]
    fn unterminated_here_document_before_an_assignment_is_translated_without_panicking() {
        let source = format!(
            "\\cloudhsm_mgmt_util <<E®{CALL}`{CALL}\nE\n{CALL}$(key_mgmt_utilx=`{CALL}\"{CALL}"
        );
        assert!(translated(&source).contains("TODO"));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(100))]

        #[test]
        fn translation_never_panics(parts in proptest::collection::vec((PIECES, 0..9usize), 0..40)) {
            let calls = [
                CALL, "deleteKey -k $x", "key_mgmt_util", " | grep -o 'Key Handle: [0-9]*'", "echo \"$x\"",
                "\nloginHSM CO admin admin_pwd\n", "cloudhsm_mgmt_util <<E", "genSymKey -t 31 -s 32 -l a", "",
            ];
            translated(&parts.iter().map(|(text, call)| format!("{text}{}", calls[*call])).collect::<String>());
        }

        #[test]
        fn unrelated_scripts_are_not_rewritten(parts in proptest::collection::vec(PIECES, 0..40)) {
            let text = parts.concat();
            prop_assert_eq!(translated(&text), text);
        }
    }
}
