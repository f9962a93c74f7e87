//! Separates kmu's own options, such as `--strict`, from the arguments of a tool.

use std::ffi::OsString;

use clap::CommandFactory;

use super::Cli;
use crate::tools::key_mgmt_util::commands;

#[derive(Default)]
pub struct Split {
    /// kmu's options, with their values.
    pub options: Vec<OsString>,
    pub others: Vec<OsString>,
}

/// What to do with an `--option` that kmu doesn't have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum UnknownOptions {
    /// Treat it as one of kmu's, so that clap reports it as an error.
    AreKmus,
    /// Leave it with the other words.
    Stay,
}

/// Takes kmu's options from anywhere in `words`. The value of a command's flag is never taken as an
/// option, as in `findKey -l --strict`.
pub fn split(words: &[OsString], unknown: UnknownOptions) -> Split {
    let mut split = Split::default();
    // The latest `key_mgmt_util` command among the words, which defines the flags after it.
    let mut current_command = None;
    let mut rest = words.iter().cloned().peekable();

    while let Some(word) = rest.peek() {
        let word = word.to_string_lossy().into_owned();
        if let Some(word_count) = option_word_count(&word, unknown) {
            split.options.extend(rest.by_ref().take(word_count));
            continue;
        }

        if let Some(command) = commands::find(&word) {
            current_command = Some(command);
        }
        let flag = current_command.and_then(|command| command.flag(&word));
        let takes_value = flag.is_some_and(|flag| !flag.declaration().placeholder.is_empty());
        let word_count = if takes_value { 2 } else { 1 };
        split.others.extend(rest.by_ref().take(word_count));
    }
    split
}

/// Takes kmu's options only from the start of `words`, for `cloudhsm-cli`. That tool's options look
/// like kmu's, and it has its own `--version`.
pub fn split_leading(words: &[OsString]) -> Split {
    let mut end = 0;
    while let Some(word) = words.get(end).and_then(|word| word.to_str())
        && word != "--version"
        && let Some(word_count) = option_word_count(word, UnknownOptions::Stay)
    {
        end += word_count;
    }

    // `end` is past the last word if the final option lacks its value.
    let (options, others) = words.split_at(end.min(words.len()));
    Split { options: options.to_vec(), others: others.to_vec() }
}

/// If `word` is one of kmu's options, returns how many words it takes up together with its value.
fn option_word_count(word: &str, unknown: UnknownOptions) -> Option<usize> {
    // `findKey --help` shows the help for `findKey`, not for kmu.
    if word == "--" || word == "--help" {
        return None;
    }

    let name = word.strip_prefix("--")?.split('=').next()?;
    let includes_value = word.contains('=');
    match Cli::command().get_arguments().find(|option| option.get_long() == Some(name)) {
        Some(option) if option.get_action().takes_values() && !includes_value => Some(2),
        Some(_) => Some(1),
        None if unknown == UnknownOptions::AreKmus => Some(1),
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kmu_options_are_extracted_unless_they_are_the_value_of_a_command_flag() {
        for (line, options, others) in [
            ("singlecmd findKey --strict -l x", "--strict", "singlecmd findKey -l x"),
            ("singlecmd --seed 1 findKey --state=s", "--seed 1 --state=s", "singlecmd findKey"),
            ("singlecmd findKey -l --strict", "", "singlecmd findKey -l --strict"),
            ("singlecmd genSymKey -sess --echo -l x", "--echo", "singlecmd genSymKey -sess -l x"),
            (
                "singlecmd loginHSM -u CU -s x -p --strict findKey --bogus",
                "--bogus",
                "singlecmd loginHSM -u CU -s x -p --strict findKey",
            ),
            ("singlecmd findKey --help", "", "singlecmd findKey --help"),
            ("scriptfile x --strict", "--strict", "scriptfile x"),
        ] {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let joined = |words: Vec<OsString>| words.join(" ".as_ref()).into_string().unwrap();
            let Split { options: found, others: rest } = split(&words, UnknownOptions::AreKmus);
            assert_eq!((joined(found).as_str(), joined(rest).as_str()), (options, others));
        }
    }
}
