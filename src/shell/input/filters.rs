//! The quoting of `cloudhsm-cli`'s filters, which `keys` accepts too.

use super::words::Word;

/// Rejoins filters such as `attr.label="my key"` that were split at a space inside the quotes.
/// Lines are split as in the SDK 3 tools, which only recognize quotes around whole words.
pub fn rejoin_quoted_filters(words: &[Word]) -> Vec<String> {
    let mut joined: Vec<String> = Vec::new();
    for word in words {
        match joined.last_mut() {
            Some(filter) if is_unclosed_filter(filter) => {
                filter.push(' ');
                filter.push_str(word);
            }
            _ => joined.push(word.to_string()),
        }
    }
    joined
}

/// Splits `NAME=VALUE`. The value may be in quotes, as in `attr.label="my key"`.
pub fn pair(word: &str) -> Option<(&str, &str)> {
    let (name, value) = word.split_once('=')?;
    for quote in ['"', '\''] {
        if let Some(rest) = value.strip_prefix(quote)
            && let Some(unquoted) = rest.strip_suffix(quote)
        {
            return Some((name, unquoted));
        }
    }
    Some((name, value))
}

/// Whether `word` is a filter whose value lacks its closing quote, such as `attr.label="my`.
fn is_unclosed_filter(word: &str) -> bool {
    let Some(condition) = word.strip_prefix("attr.") else { return false };
    let Some((_, value)) = condition.split_once('=') else { return false };
    match value.chars().next() {
        Some(quote @ ('"' | '\'')) => !value[1..].ends_with(quote),
        _ => false,
    }
}
