//! Detects comments that look like misspelled settings.

use super::compare::match_mode::{MatchMode, MatchModes};
use super::error::SettingError;
use crate::recording::settings::{MODE_SETTINGS, SETUP_SETTINGS};
use crate::session_options::is_fault;
use crate::shell::completion::suggest::is_typo;
use crate::tools::catalog::find_command;

/// The options that belong in a `# kmu:` line.
const OPTIONS: [&str; 5] = ["seed", "clock", "profile", "dialect", "indent"];

/// The minimum length of a setting name for `near_miss` to look for typos of it. Short names are
/// too close to ordinary words, as `file` is to `fine`.
const MIN_TYPO_NAME_LENGTH: usize = 5;

/// Returns an error for an unknown `# name:` line that was probably meant as a setting.
/// That is the case if `name` is one typo away from a setting, or is an option such as `seed` that
/// belongs in a `# kmu:` line. Returns `None` for other names, such as the `https` of a URL.
pub fn unknown(name: &str) -> Option<SettingError> {
    if OPTIONS.contains(&name) {
        return Some(SettingError::OptionAsSetting(name.to_owned()));
    }
    let suggestion = names().find(|known| is_typo(name, known))?;
    Some(SettingError::Misspelled { name: name.to_owned(), suggestion })
}

/// Returns a warning if a setting has no value. `# cluster:` is exempt, because it stands for a
/// blank line of the cluster file.
pub fn missing_value(name: &str, value: &str) -> Option<String> {
    let needs_value = name != "cluster" && names().any(|known| known == name);
    if needs_value && value.trim().is_empty() {
        return Some(format!("\"# {name}:\" has no effect; add a value, or delete the line"));
    }
    None
}

/// Returns a warning if the text after a `#` looks like a malformed setting.
pub fn near_miss(comment: &str) -> Option<String> {
    let meant = resembled_setting(comment)?;
    Some(format!(
        "this line is a comment and has no effect; write \"# {meant}: …\" to make it a setting, \
         or start it with ## to keep it as a comment"
    ))
}

/// Returns the name of the setting that the text after a `#` looks like.
fn resembled_setting(comment: &str) -> Option<&'static str> {
    let comment = comment.trim_start();
    let word_end = comment.find(|character: char| !character.is_alphabetic())?;
    let word = comment[..word_end].to_lowercase();
    let rest = comment[word_end..].trim_start();

    if rest.starts_with(':') {
        // The colon is there, but the name is misspelled or the spacing is off.
        names().find(|name| resembles(&word, name))
    } else {
        // Without a colon, require the exact name and a plausible value.
        let value = rest.trim_start_matches(['=', ' ']);
        names().find(|name| word == *name && is_value(name, value))
    }
}

fn names() -> impl Iterator<Item = &'static str> {
    SETUP_SETTINGS.into_iter().chain(MODE_SETTINGS)
}

fn resembles(word: &str, name: &str) -> bool {
    word == name || (name.len() >= MIN_TYPO_NAME_LENGTH && is_typo(word, name))
}

/// Whether `text` is clearly a value for this setting rather than prose.
fn is_value(name: &str, text: &str) -> bool {
    let Some(first) = text.split_whitespace().next() else { return false };
    match name {
        // `is_fault` would accept a comment too.
        "fault" => !first.starts_with('#') && is_fault(text),
        "before" => find_command(first).is_some() && text.contains(" -"),
        "kmu" => first.strip_prefix("--").is_some_and(|option| OPTIONS.contains(&option)),
        "cluster" => text.parse::<toml::Table>().is_ok_and(|table| !table.is_empty()),
        // A setting such as `# exact:` takes a list of items.
        _ => MatchMode::from_name(name)
            .is_some_and(|mode| MatchModes::default().set(text, mode).is_ok()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_settings_are_reported_and_ordinary_comments_are_ignored() {
        for comment in [
            "fault: node 1 down",
            " Fault: x",
            " fault : x",
            "  fault: x",
            "\tEXACT: all",
            "\u{a0}fault: x",
            " Faults: x",
            " fault node 1 down",
            " fault = sign: down",
            " exact handles",
            " before genSymKey -t 31",
            " kmu --seed 1",
            " cluster max_keys = 1",
        ] {
            assert!(near_miss(comment).is_some(), "{comment}");
        }
        for comment in [
            "",
            " fault",
            "# fault: x",
            " Note: x",
            " Rule: x",
            " fault tolerance: a test",
            " before sign, we log in",
            " copy the key",
            " exact numbers matter",
            " kmu prints this",
        ] {
            assert_eq!(near_miss(comment), None, "{comment}");
        }
        assert!(["cluter", "faults", "seed"].iter().all(|name| unknown(name).is_some()));
        assert!(["https", "note", "todo"].iter().all(|name| unknown(name).is_none()));
    }
}
