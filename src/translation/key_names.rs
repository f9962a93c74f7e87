//! Keeps kmu's key names, such as `@LABEL`, from being translated as key references.

use super::syntax::Tree;
use super::word::ShellWord;
use crate::tools::common::key_name::KeyName;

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

/// Whether the shell word `written` has an `@` outside its expansions, or in a default or alternate
/// value. A handle never does.
fn has_literal_at_sign(written: &str) -> bool {
    let command = format!("echo {written}\n");
    let tree = Tree::read(&command);
    let mut expansions: Vec<_> = EXPANSIONS.iter().flat_map(|kind| tree.all(kind)).collect();
    expansions.retain(|node| tree.nearest_ancestor(*node, &EXPANSIONS).is_none());

    let is_literal = |offset| !expansions.iter().any(|node| tree.range(*node).contains(&offset));
    if command.match_indices('@').any(|(offset, _)| is_literal(offset)) {
        return true;
    }

    // Give up on a word that is nested too deeply to parse, so that the recursion is bounded.
    if tree.parsed_until < command.len() {
        return false;
    }

    // Parse each value on its own, because tree-sitter overlooks `$@` and backticks inside one.
    expansions.iter().filter_map(|node| default_value(&tree, *node)).any(has_literal_at_sign)
}

/// Returns the default or alternate value of an expansion, such as the 7 in `${KEY:-7}`.
fn default_value<'a>(tree: &Tree<'a>, node: usize) -> Option<&'a str> {
    if tree.kind(node) != "expansion" {
        return None;
    }

    let parameter = tree.parts(node).next()?;
    let rest = tree.source.get(tree.range(parameter).end..tree.range(node).end)?;
    let rest = rest.strip_prefix(':').unwrap_or(rest);
    rest.strip_prefix(['-', '=', '+'])?.strip_suffix('}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The shell's forms of expansion, each with an `@` that the shell doesn't pass on.
    const FORMS: &[&str] = &[
        "$@", "${@}", "${@:1:1}", "${#@}", "${!k@}", "${k[@]}", "${#k[@]}", "${!k[@]}",
        "${k[a@b]}", "${k@Q}", "${k%@*}", "${k%%@*}", "${k#*@}", "${k##*@}", "${k/@/}",
        "${k//a/@}", "${k/#@/}", "${@:-7}", "${k[@]:-7}", "${k[a-@]}", "${k%-@*}",
        "${k:?ask a@b.c}", "${k:-${j%@*}}", "${k%\"@\"*}", "${k%[@]*}", "$(f a@b)",
        "$(f \"$(g @)\" ')@')", "`f a@b`", "$((${#k[@]} + 6))",
    ];

    #[test]
    fn no_expansion_has_a_literal_at_sign() {
        for form in FORMS {
            assert!(!has_literal_at_sign(form), "{form}");
            assert!(!has_literal_at_sign(&format!("\"{form}\"")), "\"{form}\"");
        }
    }

    #[test]
    fn deeply_nested_default_values_do_not_overflow_the_stack() {
        let word = format!("{}7{}", "${k:-".repeat(5000), "}".repeat(5000));
        assert!(!has_literal_at_sign(&word));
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

        #[test]
        fn at_sign_is_literal_in_a_default_or_alternate_value(
            parameter in prop::sample::select(&["k", "1", "@", "!k", "k[@]"][..]),
            operator in ":?[-=+]",
            before in prop::sample::select([FORMS, &["", "$OWNER"]].concat()),
            text in prop::sample::select(&["7", "@a", "/private@a", "\"@a\"", "${j-@a}"][..]),
            quote in "\"?",
        ) {
            let word = format!("{quote}${{{parameter}{operator}{before}{text}}}{quote}");
            prop_assert_eq!(has_literal_at_sign(&word), text.contains('@'), "{}", word);
        }
    }
}
