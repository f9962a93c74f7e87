//! Detects lines that parse as expected output but look like a mistyped command, a mistyped setting
//! or a conflict marker. kmu escapes real output of this form, so `--bless` can assume that such a
//! line came from a manual edit or a merge.

use std::collections::BTreeSet;

use super::prompt;
use super::settings::{MODE_SETTINGS, SETUP_SETTINGS};
use kmu_cluster_setup::typography::as_typed;

/// The default length of Git's conflict markers. They can be configured to be longer.
const MARKER_LENGTH: usize = 7;

/// What a line in a recording was probably meant to be. For example, `comand: findKey` was meant to
/// be a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lookalike {
    SettingOrComment,
    Inspection,
    Command,
}

impl Lookalike {
    /// Guesses what kind of line `line` was meant to be, allowing for typos. For example, `$cat f`
    /// was meant to be a `$` line. Returns `None` if it looks like ordinary output or is escaped
    /// with a backslash.
    pub fn detect(line: &str) -> Option<Self> {
        if line.starts_with('\\') {
            return None;
        }

        // Undo a word processor's substitutions, and skip indentation and byte order marks.
        let plain = as_typed(line);
        let plain = plain.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        if plain.starts_with('#') || is_setting_without_hash(plain) {
            Some(Self::SettingOrComment)
        } else if plain.starts_with('$') {
            Some(Self::Inspection)
        } else if prompt::strip_any_prompt(line).is_some() || is_misspelled_prompt(plain) {
            Some(Self::Command)
        } else {
            None
        }
    }
}

/// The indexes of the lines that belong to a complete set of conflict markers. A single marker
/// doesn't count, because `=======` is a valid label.
pub fn conflict_markers(lines: &[String]) -> BTreeSet<usize> {
    let mut complete = BTreeSet::new();
    // The markers of the current conflict: its opening marker, followed by any separators.
    let mut current_conflict = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        // Git and Jujutsu (jj) separate the sections of a conflict with these characters.
        let is_separator = || "=|%+-".chars().any(|symbol| is_marker(line, symbol));
        let has_separator = current_conflict.len() > 1;
        if is_marker(line, '<') {
            current_conflict = vec![index];
        } else if !current_conflict.is_empty() && is_separator() {
            current_conflict.push(index);
        } else if has_separator && is_marker(line, '>') {
            complete.extend(current_conflict.drain(..));
            complete.insert(index);
        }
    }
    complete
}

pub(super) fn opens_or_closes_conflict(line: &str) -> bool {
    is_marker(line, '<') || is_marker(line, '>')
}

fn is_marker(line: &str, symbol: char) -> bool {
    let rest = line.trim_start_matches(symbol);
    line.len() - rest.len() >= MARKER_LENGTH && (rest.is_empty() || rest.starts_with(' '))
}

/// Returns true for a setting that lacks its leading `#`, such as `fault: node 1 down` or
/// `// fault: node 1 down`.
fn is_setting_without_hash(line: &str) -> bool {
    line.split_once(':').is_some_and(|(name, _)| {
        let name = name.trim_matches(|c: char| !c.is_alphanumeric());
        SETUP_SETTINGS.contains(&name) || MODE_SETTINGS.contains(&name)
    })
}

/// Matches lines such as `Command:findKey`, `comand: findKey` and `aws-cloudhsm > listUsers`.
fn is_misspelled_prompt(line: &str) -> bool {
    let Some(end) = line.find([':', '>']) else { return false };
    let name = line[..end].trim_end().to_lowercase();
    if line[end..].starts_with('>') && prompt::after_mgmt_util(&format!("{name}>")).is_some() {
        return true;
    }

    let is_short = name.len() <= "command".len() + 1;
    is_short && strsim::damerau_levenshtein(&name, "command") <= 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistyped_commands_and_settings_are_not_mistaken_for_output() {
        for (lines, expected) in [
            (
                &["  # fault: x", "\u{a0}# note", "\u{feff}# kmu: x", "fault: x", "// free : x"][..],
                Some(Lookalike::SettingOrComment),
            ),
            (&["$cat f", " $ ls", "$\tls", "$\u{a0}ls"], Some(Lookalike::Inspection)),
            (
                &["Command:findKey", "comand: x", "Command:\u{a0}x", " cloudmgmt > x", "Server0>x"],
                Some(Lookalike::Command),
            ),
            (&["", "\\ # x", "=======", "Command String: x", "server 0: up", "a # b"], None),
        ] {
            for line in lines {
                assert_eq!(Lookalike::detect(line), expected, "{line}");
            }
        }
    }

    #[test]
    fn merge_conflict_markers_are_ignored_unless_they_form_a_complete_conflict() {
        for (text, expected) in [
            ("a\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> other", &[1, 3, 5][..]),
            ("<<<<<<<<<\n||||||||| base\n=========\n>>>>>>>>>\n=======", &[0, 1, 2, 3]),
            ("=======\n<<<<<<<\n>>>>>>>", &[]),
            ("\\<<<<<<<\n=======\n\\>>>>>>>", &[]),
        ] {
            let lines: Vec<_> = text.lines().map(str::to_owned).collect();
            assert_eq!(Vec::from_iter(conflict_markers(&lines)), expected, "{text}");
        }
    }
}
