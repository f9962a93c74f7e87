//! Translates shell scripts that call the SDK 3 tools.
//!
//! The calls are replaced, and so are related commands: output parsing, existence checks and client
//! setup. TODO comments mark whatever needs review. The rest is preserved byte for byte, unless the
//! file is a runbook (instructions for a person to follow), which is first converted to a script.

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

use std::rc::Rc;

use edits::Edits;
use runbooks::Runbook;

use super::script::ScriptWriter;
use super::syntax::Tree;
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
    let mut code = text.lines().map(str::trim).filter(|it| !it.is_empty() && !it.starts_with('#'));
    let first_word = code.next().and_then(|line| line.split(' ').next());
    let is_for_the_tool = first_word.is_some_and(command_names::is_known);
    let starts_a_tool = || invocations::names_tool(&text) || text.contains("singlecmd ");
    let is_recorded = || {
        !runbooks::is_runbook(&text)
            && Recording::parse(file).is_ok_and(|it| prompts::contains_prompt(&it))
    };
    text.starts_with("#!") || !is_for_the_tool && starts_a_tool() && !is_recorded()
}

/// Removes and returns binary data, such as an archive, from the end of a script. The data starts
/// at the first line with a NUL byte.
///
/// Data that contains the name of an SDK 3 tool may be more of the script, so it is left in place
/// unless it starts on the first line.
pub fn split_data(file: &mut Vec<u8>) -> Vec<u8> {
    let Some(nul) = file.iter().position(|byte| *byte == 0) else { return Vec::new() };
    let end = file[..nul].iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
    match end > 0 && invocations::names_tool(&String::from_utf8_lossy(&file[end..])) {
        true => Vec::new(),
        false => file.split_off(end),
    }
}

/// Translates a shell script. Returns the new script and whether it has TODOs.
pub fn translate(script: &mut ScriptWriter<'_>, file: &[u8]) -> (Vec<u8>, bool) {
    script.is_for_shell = true;
    let Runbook { text: source, variables, is_converted, has_todo } =
        Runbook::read(&encoding::decode(file));
    script.needs_attention |= has_todo;
    script.is_handwritten |= is_converted;
    script.placeholders = variables.required;
    let mut tree = Tree::read(&source);
    tree.known = Rc::new(tree.constants());
    let first_line = &source[..tree.gaps[0]];
    if !first_line.is_empty()
        && !first_line.trim_end().split([' ', '/']).any(|it| it.ends_with("sh"))
    {
        // The shebang names another interpreter, such as Python. Mark the whole file as unparsed,
        // so that none of its calls are translated.
        tree.parsed_until = 0;
    }
    let flow = DataFlow::analyze(&tree);
    let mut edits = calls::translate(script, &tree, &flow);
    mentions::mark(&tree, &flow, &mut edits);
    if !is_converted && first_line.is_empty() && invocations::names_tool(&source) {
        mark_prose(&tree, &mut edits);
    }
    if tree.parsed_until < source.len() && invocations::names_tool(&source) {
        edits.add_todo(tree.parsed_until, UNREADABLE);
    }
    let (text, has_todo) = edits.finish();
    let (text, is_misparsed) = check(&text, tree.parsed_until < source.len());
    let has_todo = has_todo || script.needs_attention || is_misparsed;
    let stop = if has_todo { TODO_GUARD } else { "" };
    // Make the script check at startup that its password variables are set. Skip unused ones, which
    // are left over when a `loginHSM` belongs to a call that couldn't be translated.
    let is_needed = |name: &&String| text.contains(&format!("${{{name}:?}}"));
    let names = script.passwords.keys().filter(is_needed).chain(&script.placeholders);
    let needed: String = names.map(|name| format!(": \"${{{name}:?Set it first}}\"\n")).collect();
    let text = format!("{first_line}{stop}{needed}{}", &text[first_line.len()..]);
    (encoding::encode(&text), has_todo)
}

/// Adds a TODO above each top-level statement that looks like an English sentence or contains a
/// placeholder. This is for files without a shebang, which may be instructions for a person.
fn mark_prose(tree: &Tree<'_>, edits: &mut Edits<'_>) {
    for statement in tree.parts(0).filter(|at| tree.kind(*at) != "comment") {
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
fn check(text: &str, had_syntax_error: bool) -> (String, bool) {
    let tree = Tree::read(text);
    let mut edits = Edits::new(&tree);
    if tree.parsed_until < text.len() && !had_syntax_error {
        edits.add_todo(tree.parsed_until, INVALID_TRANSLATION);
    }
    for at in tree.all("command") {
        let words: Vec<_> = tree.words(at).map(|word| tree.word(word)).collect();
        let above = text[..tree.gap_before(tree.start(at))].lines().rev();
        let mut comments = above.take_while(|line| line.trim_start().starts_with('#'));
        if invocations::calls_tool(&words) && !comments.any(|line| line.contains("TODO")) {
            edits.add_todo(tree.start(at), OLD_TOOL_TODO);
        }
    }
    edits.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::settings::Settings;
    use proptest::prelude::*;

    fn translated(source: &str) -> String {
        let users = Settings::default().users;
        let (text, _) = translate(&mut ScriptWriter::new(&users), source.as_bytes());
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
