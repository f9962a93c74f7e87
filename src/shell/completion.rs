//! Tab completion and inline hints. The tool reports what can follow the words typed so far, and
//! the shell matches that against the word under the cursor.

use std::path::Path;

use rustyline::completion::Pair;

pub use super::choice::Choice;
use super::escape::escape_controls;
use super::words::{self, Word};

/// Says what a tool expects after the words of a line.
pub type Completer = Box<dyn Fn(&[Word]) -> NextWord>;

/// The continuation that a tool expects after some words.
#[derive(Default)]
pub struct NextWord {
    pub expected: Expected,
    /// A hint after the cursor, shown until the next word is typed.
    pub hint: Option<String>,
}

/// The possible words at a place.
#[derive(Debug, Default, PartialEq, Eq)]
pub enum Expected {
    #[default]
    Unknown,
    File,
    /// One of these names, which are completed from their beginning only.
    Names(Vec<Choice>),
    /// One of these values.
    Values(Vec<Choice>),
    /// A comma-separated list of these values.
    List(Vec<Choice>),
}

/// The completions of the word before the cursor.
#[derive(Default)]
pub struct Completions {
    /// Where the word starts in the line.
    pub start: usize,
    pub pairs: Vec<Pair>,
    /// If the word is a name, such as `p256`, a line for each value that it may stand for.
    pub meanings: Vec<String>,
}

/// Completes the word at the end of a line, ignoring case.
pub fn candidates(line: &str, completer: &Completer) -> Completions {
    let start = line.rfind(' ').map_or(0, |space| space + 1);
    let (before, word) = line.split_at(start);
    let Ok(words) = words::split(before) else { return Completions::default() };
    let mut completions = match completer(&words).expected {
        Expected::Unknown => Completions::default(),
        Expected::File => Completions { pairs: files(word), ..Completions::default() },
        Expected::Names(names) => {
            let fitting = names.iter().filter(|name| starts_with(&name.value, word));
            let shown = |Choice { value, meaning, .. }: &Choice| {
                pair(value, format!("{value} {meaning}").trim_end().to_owned())
            };
            Completions { pairs: fitting.map(shown).collect(), ..Completions::default() }
        }
        Expected::Values(choices) => values(choices, word),
        Expected::List(choices) => list_item(choices, word),
    };
    completions.start += start;
    // Control characters in the line would reach the terminal.
    completions.pairs.retain(|pair| !pair.replacement.contains(char::is_control));
    let displays = completions.pairs.iter_mut().map(|pair| &mut pair.display);
    for text in displays.chain(&mut completions.meanings) {
        *text = escape_controls(text);
    }
    completions
}

/// The hint at the next word, if the last one is complete.
pub fn hint(line: &str, completer: &Completer) -> Option<String> {
    let words = words::split(line).ok().filter(|_| line.ends_with(' '))?;
    completer(&words).hint
}

fn pair(replacement: &str, display: String) -> Pair {
    Pair { replacement: format!("{replacement} "), display }
}

fn starts_with(text: &str, start: &str) -> bool {
    text.to_lowercase().starts_with(&start.to_lowercase())
}

/// Completes the last item of a comma-separated list. No space is added, because a comma may follow.
fn list_item(mut choices: Vec<Choice>, list: &str) -> Completions {
    let start = list.rfind(',').map_or(0, |comma| comma + 1);
    let (listed, word) = list.split_at(start);
    choices.retain(|choice| !listed.split(',').any(|value| value == choice.value));
    let mut completions = Completions { start, ..values(choices, word) };
    completions.pairs.iter_mut().for_each(|it| it.replacement = it.replacement.trim_end().into());
    completions
}

/// Completes a value by its first characters, or else by its name.
fn values(mut choices: Vec<Choice>, word: &str) -> Completions {
    // Several keys may have one label.
    choices.dedup();
    let shown = |Choice { value, meaning, .. }: &Choice| {
        pair(&words::quoted(value), format!("{value}  {meaning}").trim_end().to_owned())
    };
    let pairs: Vec<_> =
        choices.iter().filter(|it| starts_with(&it.value, word)).map(shown).collect();
    if !pairs.is_empty() {
        return Completions { start: 0, pairs, meanings: Vec::new() };
    }
    let mut pairs: Vec<_> = Choice::named(&choices, word).into_iter().map(shown).collect();
    let meanings = pairs.iter().map(|pair| pair.display.clone()).collect();
    if pairs.len() > 1 {
        // An ambiguous name stays as it is.
        pairs = vec![Pair { replacement: word.to_owned(), display: String::new() }];
    }
    Completions { start: 0, pairs, meanings }
}

/// The files whose names begin with the word. A directory is completed without
/// a space after it, for the file in it; a name with spaces is put in quotes.
fn files(word: &str) -> Vec<Pair> {
    let (directory, begin) = word.split_at(word.rfind('/').map_or(0, |slash| slash + 1));
    let folder = if directory.is_empty() { Path::new(".") } else { Path::new(directory) };
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let mut pairs: Vec<_> = entries
        .flatten()
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok()?;
            let hidden = name.starts_with('.') && !begin.starts_with('.');
            (starts_with(&name, begin) && !hidden).then(|| {
                let path = words::quoted(&format!("{directory}{name}"));
                if entry.path().is_dir() {
                    Pair { replacement: format!("{path}/"), display: format!("{name}/") }
                } else {
                    pair(&path, name)
                }
            })
        })
        .collect();
    pairs.sort_by(|one, other| one.display.cmp(&other.display));
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replacements(line: &str, expected: impl Fn() -> Expected + 'static) -> Vec<String> {
        let completer: Completer =
            Box::new(move |_| NextWord { expected: expected(), ..NextWord::default() });
        let Completions { start, pairs, .. } = candidates(line, &completer);
        pairs.into_iter().map(|pair| line[..start].to_owned() + &pair.replacement).collect()
    }

    #[test]
    fn values_are_completed_by_what_they_are_or_mean_and_names_from_their_beginning() {
        let choices = || vec![Choice::new(6, "mine"), Choice::new(60, "yours")];
        let values = |line: &str| replacements(line, move || Expected::Values(choices()));
        assert_eq!(values("x 6"), ["x 6 ", "x 60 "]);
        let list = |line: &str| replacements(line, move || Expected::List(choices()));
        assert_eq!(list("x 6"), ["x 6", "x 60"]);
        assert_eq!([list("x 6,YOU"), list("x 6,")], [["x 6,60"]; 2]);
        let names = |line: &str| replacements(line, move || Expected::Names(choices()));
        assert_eq!((names("x 60"), names("x mine")), (vec![String::from("x 60 ")], vec![]));
        assert!(values("x 'open ").is_empty());
    }

    #[test]
    fn control_characters_do_not_get_to_the_terminal() {
        let choices = vec![Choice::new(6, "\x1b]0;title\x07"), Choice::new("\x1b[2J", "")];
        let completer: Completer = Box::new(move |_| NextWord {
            expected: Expected::Values(choices.clone()),
            ..NextWord::default()
        });
        let pairs = candidates("x ", &completer).pairs;
        let shown: Vec<_> = pairs.iter().map(|pair| pair.display.as_str()).collect();
        assert_eq!(shown, ["6  \\u{1b}]0;title\\u{7}"]);
    }

    #[test]
    fn files_are_completed() {
        let folder = tempfile::tempdir().unwrap();
        for name in ["key.pem", "key two.pem", ".hidden"] {
            std::fs::write(folder.path().join(name), "").unwrap();
        }
        std::fs::create_dir(folder.path().join("keys")).unwrap();
        let path = folder.path().to_str().unwrap();
        let line = |name: &str| format!("read {name}");
        let replacements = |line: &str| replacements(line, || Expected::File);
        let expected = [
            line(&format!("'{path}/key two.pem' ")),
            line(&format!("{path}/key.pem ")),
            line(&format!("{path}/keys/")),
        ];
        assert_eq!(replacements(&line(&format!("{path}/k"))), expected);
        assert_eq!(replacements(&line(&format!("{path}/"))).len(), 3);
        assert!(replacements(&line("/no/such/folder/")).is_empty());
    }
}
