//! Keeps kmu's key names, such as `@LABEL`, from being translated as key references.

use super::syntax::Tree;
use super::word::ShellWord;
use crate::tools::key_name::KeyName;

/// The kinds of syntax node whose text the shell replaces.
const EXPANSIONS: [&str; 5] = [
    "simple_expansion", "expansion", "arithmetic_expansion", "command_substitution",
    "process_substitution",
];

/// Fails if `handle`, an argument in the place of a key handle, is a key name.
pub fn reject_key_name(handle: &ShellWord) -> Result<(), String> {
    let is_name = match &handle.value {
        Some(value) => KeyName::parse(value).is_some(),
        None => has_literal_at_sign(&handle.written),
    };
    if !is_name {
        return Ok(());
    }

    Err(format!(
        "{} names a key by its label, which only kmu supports. In cloudhsm-cli, select the key \
         with --filter attr.label=LABEL attr.class=CLASS. A filter can't select the owner, so the \
         label must be unique among the keys that the user can see.",
        handle.written
    ))
}

/// Whether the shell word `written` has an `@` outside its expansions, which a handle never does.
fn has_literal_at_sign(written: &str) -> bool {
    let command = format!("echo {written}\n");
    let tree = Tree::read(&command);
    let expansions: Vec<_> =
        EXPANSIONS.iter().flat_map(|kind| tree.all(kind)).map(|node| tree.range(node)).collect();

    let is_literal = |offset| !expansions.iter().any(|range| range.contains(&offset));
    command.match_indices('@').any(|(offset, _)| is_literal(offset))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The shell's forms of expansion, each with an `@`.
    const FORMS: &[&str] = &[
        "$@", "${@}", "${@:1:1}", "${#@}", "${!k@}", "${k[@]}", "${#k[@]}", "${!k[@]}",
        "${k[a@b]}", "${k@Q}", "${k%@*}", "${k%%@*}", "${k#*@}", "${k##*@}", "${k/@/}",
        "${k//a/@}", "${k/#@/}", "${k-@a}", "${k:-@a}", "${k:=@a}", "${k:+@a}", "${k:?ask a@b.c}",
        "${k:-${j%@*}}", "${k%\"@\"*}", "${k%[@]*}", "$(f a@b)", "$(f \"$(g @)\" ')@')", "`f a@b`",
        "$((${#k[@]} + 6))",
    ];

    #[test]
    fn no_expansion_has_a_literal_at_sign() {
        for form in FORMS {
            assert!(!has_literal_at_sign(form), "{form}");
            assert!(!has_literal_at_sign(&format!("\"{form}\"")), "\"{form}\"");
        }
    }

    proptest! {
        #[test]
        fn at_sign_is_literal_only_outside_expansions(
            before in prop::sample::select(FORMS),
            text in prop::sample::select(&["", "7", "/", "@", "/private@", "\\@", "'@'", "é@"][..]),
            after in prop::sample::select(FORMS),
            quote in "\"?",
        ) {
            let word = format!("{quote}{before}{text}{after}{quote}");
            prop_assert_eq!(has_literal_at_sign(&word), text.contains('@'), "{}", word);
        }
    }
}
