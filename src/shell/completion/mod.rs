//! Tab completion and inline hints. Each emulated tool supplies a `Completer` that returns what can
//! follow the words typed so far. This module matches that against the word under the cursor.

mod choice;
pub mod suggest;

use std::collections::HashSet;
use std::path::Path;

use rustyline::completion::Pair;

pub use self::choice::Choice;
use super::input::words::{self, LastWord, Word};
use super::output::escape::escape_controls;

/// Separates a name from its description in the candidate list.
const NAME_GAP: &str = " ";

/// Separates a value from its description in the candidate list.
const VALUE_GAP: &str = "  ";

/// The suffix of a completion that finishes its word.
const END_OF_WORD: &str = " ";

/// A tool's Tab completion callback. It takes the words typed so far and returns what can follow.
pub type Completer = Box<dyn Fn(&[Word]) -> NextWord>;

/// What a tool expects as the next word.
#[derive(Default)]
pub struct NextWord {
    pub expected: Expected,
    /// A hint after the cursor, shown until the next word is typed.
    pub hint: Option<String>,
}

/// The kind of word that is valid at the cursor.
#[derive(Debug, Default, PartialEq, Eq)]
pub enum Expected {
    #[default]
    Unknown,
    File,
    /// A name from this list, such as a command or a flag. Tab offers those that start with the
    /// typed text.
    Names(Vec<Choice>),
    /// A value from this list. Tab offers those that start with the typed text or, if there are
    /// none, those whose alias matches it.
    Values(Vec<Choice>),
    /// One or more of these choices, separated by commas, such as `3,4`.
    List(Vec<Choice>),
    /// A key, given either by handle or by a name such as `@LABEL`. Tab offers `names` if the typed
    /// word contains `@`, and `handles` otherwise.
    Key {
        handles: Vec<Choice>,
        names: Vec<Choice>,
    },
}

/// The completions of the word before the cursor.
#[derive(Default)]
pub struct Completions {
    /// Where the word starts in the line.
    pub start: usize,
    pub pairs: Vec<Pair>,
    /// The text that replaces the word: the only candidate, the candidates' common prefix, or the
    /// word as typed.
    pub inserted: String,
    /// Explanatory lines to print below the input. If Tab replaced an alias, such as a key's label
    /// with its handle, they describe the inserted value. If Tab found matches but must not insert
    /// them, they list the matches.
    pub notes: Vec<String>,
}

struct Candidate {
    value: String,
    display: String,
    /// Text appended after the value and any closing quote, such as a space or a slash.
    suffix: &'static str,
}

/// Completes the word at the end of a line, ignoring case.
///
/// A typed number is never completed to a different number, because the user may have meant a key
/// that no longer exists.
pub fn candidates(line: &str, completer: &Completer) -> Completions {
    // In `name="a b`, first try to complete the quoted value as a whole.
    let mut completions = match with_quote_moved(line) {
        Some(requoted) => complete(&requoted, completer),
        None => Completions::default(),
    };
    if completions.pairs.is_empty() {
        completions = complete(line, completer);
    }

    for pair in &mut completions.pairs {
        pair.display = escape_controls(&pair.display);
    }
    for note in &mut completions.notes {
        *note = escape_controls(note);
    }
    completions
}

/// Returns the inline hint for the next word if the line ends with a single space.
pub fn hint(line: &str, completer: &Completer) -> Option<String> {
    // Skip parsing unless the line ends with exactly one space. This runs on every keystroke, and
    // pasted text may be padded with thousands of spaces.
    let follows_word = line.ends_with(' ') && !line.ends_with("  ");
    if !follows_word {
        return None;
    }

    let words = words::split(line).ok()?;
    completer(&words).hint
}

/// Moves an unclosed quote from after `=` to the start of the word, so that `name="a b` becomes
/// `"name=a b`. This is needed because `words::last_word` recognizes an opening quote only at the
/// start of a word. Returns `None` if the line has no such quote.
fn with_quote_moved(line: &str) -> Option<String> {
    let equals = line.rfind("=\"").max(line.rfind("='"))?;
    let LastWord { start, text: name, open_quote, .. } = words::last_word(&line[..equals]);
    let (quote, value) = line[equals + 1..].split_at(1);
    if open_quote.is_some() || value.contains(quote) {
        return None;
    }
    Some(format!("{}{quote}{}={value}", &line[..start], name.as_str()))
}

/// Completes the last word of `line` to whatever the tool expects there.
fn complete(line: &str, completer: &Completer) -> Completions {
    let LastWord { before, start, text: word, .. } = words::last_word(line);
    // Unlike `word`, this includes any quotes.
    let raw_word = &line[start..];

    let mut completions = match completer(&before).expected {
        Expected::Unknown => Completions::default(),
        Expected::File => completions_from(raw_word, files(&word)),
        Expected::Names(names) => {
            let matching = names.iter().filter(|name| starts_with(&name.value, &word));
            let candidates = matching.map(|name| name.candidate(NAME_GAP, END_OF_WORD));
            without_changing_number(raw_word, completions_from(raw_word, candidates))
        }
        Expected::Values(choices) => complete_value(choices, raw_word, END_OF_WORD),
        Expected::List(choices) => complete_list_item(choices, raw_word),
        Expected::Key { names, handles } => {
            // `@` introduces a key's name, as in `@label`.
            let choices = if word.contains('@') { names } else { handles };
            complete_value(choices, raw_word, END_OF_WORD)
        }
    };

    // Make the offset relative to the line instead of the word.
    completions.start += start;
    completions
}

impl Choice {
    /// Converts the choice to a completion candidate. In the candidate list, `gap` separates the
    /// value from its description.
    fn candidate(&self, gap: &str, suffix: &'static str) -> Candidate {
        let display = format!("{}{gap}{}", self.value, self.meaning).trim_end().to_owned();
        Candidate { value: self.value.clone(), display, suffix }
    }
}

impl Candidate {
    fn to_pair(&self) -> Pair {
        Pair {
            replacement: words::quoted(&self.value) + self.suffix,
            display: self.display.clone(),
        }
    }
}

fn starts_with(text: &str, start: &str) -> bool {
    text.to_lowercase().starts_with(&start.to_lowercase())
}

/// Completes the last item of a comma-separated list. No space is added, because a comma may
/// follow.
fn complete_list_item(mut choices: Vec<Choice>, list: &str) -> Completions {
    let start = list.rfind(',').map_or(0, |comma| comma + 1);
    let (listed, item) = list.split_at(start);
    choices.retain(|choice| !listed.split(',').any(|value| value == choice.value));
    Completions { start, ..complete_value(choices, item, "") }
}

/// Completes `raw_word` to the choices whose value starts with it. If there are none, looks it up
/// among the choices' aliases instead.
fn complete_value(mut choices: Vec<Choice>, raw_word: &str, suffix: &'static str) -> Completions {
    // Remove duplicates, because several keys may share a label.
    let mut seen = HashSet::new();
    choices.retain(|choice| seen.insert((choice.value.clone(), choice.meaning.clone())));
    let word = words::last_word(raw_word).text;
    let to_candidate = |choice: &Choice| choice.candidate(VALUE_GAP, suffix);

    let value_matches = choices.iter().filter(|choice| starts_with(&choice.value, &word));
    let by_value = completions_from(raw_word, value_matches.map(to_candidate));
    if !by_value.pairs.is_empty() {
        return without_changing_number(raw_word, by_value);
    }

    let alias_matches = Choice::named(&choices, &word).into_iter();
    complete_alias(raw_word, alias_matches.map(to_candidate))
}

/// Replaces an alias with its value if there is only one candidate. Otherwise, lists them.
fn complete_alias(raw_word: &str, candidates: impl Iterator<Item = Candidate>) -> Completions {
    let by_alias = completions_from(raw_word, candidates);
    match by_alias.pairs.as_slice() {
        [] => by_alias,
        [only] => {
            // The value replaces the alias, so show what it stands for.
            let notes = vec![only.display.clone()];
            without_changing_number(raw_word, Completions { notes, ..by_alias })
        }
        _ => list_without_inserting(raw_word, by_alias),
    }
}

/// Builds the completions for `raw_word`, which includes any quotes.
fn completions_from(
    raw_word: &str,
    candidates: impl IntoIterator<Item = Candidate>,
) -> Completions {
    // Skip values with control characters, which would reach the terminal unescaped.
    let candidates: Vec<_> = candidates
        .into_iter()
        .filter(|candidate| !candidate.value.contains(char::is_control))
        .collect();

    let pairs: Vec<_> = candidates.iter().map(Candidate::to_pair).collect();
    // Tab inserts the only match, or else as much as all the matches share.
    let inserted = match pairs.as_slice() {
        [only] => only.replacement.clone(),
        _ => common_start(raw_word, &candidates).unwrap_or_else(|| raw_word.to_owned()),
    };
    Completions { pairs, inserted, ..Completions::default() }
}

/// Returns the candidates' longest common prefix, or `None` if that is no longer than the typed
/// word. A quoted prefix gets no closing quote, so that the user can keep typing.
fn common_start(raw_word: &str, candidates: &[Candidate]) -> Option<String> {
    let common = longest_common_prefix(candidates)?;
    let LastWord { text: word, open_quote, .. } = words::last_word(raw_word);
    if common.len() <= word.len() {
        return None;
    }
    let needs_quote = open_quote.is_some() || words::quoted(&common) != common;
    if !needs_quote {
        return Some(common);
    }

    // Prefer a single quote, unless a value contains one or the user has opened a double quote.
    let has_apostrophe = candidates.iter().any(|candidate| candidate.value.contains('\''));
    if has_apostrophe || open_quote == Some('"') {
        Some(format!("\"{}", common.replace('"', "\\\"")))
    } else {
        Some(format!("'{common}"))
    }
}

fn longest_common_prefix(candidates: &[Candidate]) -> Option<String> {
    let mut common = candidates.first()?.value.clone();
    while !candidates.iter().all(|candidate| candidate.value.starts_with(&common)) {
        common.pop();
    }
    Some(common)
}

/// Prevents Tab from turning one number into another, such as `6` into `60`. In that case, the
/// candidates are listed instead of inserted.
fn without_changing_number(raw_word: &str, completions: Completions) -> Completions {
    let word = words::last_word(raw_word).text;
    let inserted = words::last_word(completions.inserted.trim_end()).text;
    let changes_number = is_number(&word) && is_number(&inserted) && word != inserted;
    if changes_number { list_without_inserting(raw_word, completions) } else { completions }
}

/// Leaves the word as it was typed, and lists the candidates below the line.
fn list_without_inserting(raw_word: &str, completions: Completions) -> Completions {
    Completions {
        start: 0,
        pairs: vec![Pair { replacement: raw_word.to_owned(), display: String::new() }],
        inserted: raw_word.to_owned(),
        notes: completions.pairs.into_iter().map(|pair| pair.display).collect(),
    }
}

/// Whether a word is a decimal or `0x` hexadecimal number, ignoring any sign.
fn is_number(word: &str) -> bool {
    let word = word.trim_start_matches(['+', '-']).to_ascii_lowercase();
    let (digits, radix) = match word.strip_prefix("0x") {
        Some(digits) => (digits, 16),
        None => (word.as_str(), 10),
    };
    !digits.is_empty() && digits.chars().all(|digit| digit.is_digit(radix))
}

/// Completes file names. A directory gets a trailing slash instead of a space, so that the user can
/// continue the path.
fn files(word: &str) -> Vec<Candidate> {
    let name_start = word.rfind('/').map_or(0, |slash| slash + 1);
    let (typed_directory, prefix) = word.split_at(name_start);
    let directory =
        if typed_directory.is_empty() { Path::new(".") } else { Path::new(typed_directory) };
    // Completion is best effort, so unreadable directories and entries are silently skipped.
    let Ok(entries) = std::fs::read_dir(directory) else { return Vec::new() };

    let mut files = Vec::new();
    for entry in entries.flatten() {
        let Ok(name) = entry.file_name().into_string() else { continue };
        let is_hidden = name.starts_with('.') && !prefix.starts_with('.');
        if is_hidden || !starts_with(&name, prefix) {
            continue;
        }

        let suffix = if entry.path().is_dir() { "/" } else { END_OF_WORD };
        let display = format!("{name}{}", suffix.trim());
        files.push(Candidate { value: format!("{typed_directory}{name}"), display, suffix });
    }
    files.sort_by(|one, other| one.display.cmp(&other.display));
    files
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Simulates pressing Tab at the end of `line`, and returns the resulting line.
    fn after_tab(line: &str, expected: impl Fn() -> Expected + 'static) -> String {
        let completer: Completer =
            Box::new(move |_| NextWord { expected: expected(), ..NextWord::default() });
        let Completions { start, pairs, inserted, .. } = candidates(line, &completer);
        if pairs.is_empty() { line.to_owned() } else { line[..start].to_owned() + &inserted }
    }

    fn among(values: &[impl AsRef<str>]) -> impl Fn() -> Expected + Clone + 'static {
        let choices: Vec<_> = values.iter().map(|value| Choice::new(value.as_ref(), "")).collect();
        move || Expected::Values(choices.clone())
    }

    fn replacements(line: &str, expected: impl Fn() -> Expected + 'static) -> Vec<String> {
        let completer: Completer =
            Box::new(move |_| NextWord { expected: expected(), ..NextWord::default() });
        let Completions { start, pairs, .. } = candidates(line, &completer);
        pairs.into_iter().map(|pair| line[..start].to_owned() + &pair.replacement).collect()
    }

    /// Command and flag names aren't completed from aliases.
    #[test]
    fn tab_completes_a_value_from_its_alias() {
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
    fn control_characters_in_tab_completions_never_reach_the_terminal() {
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
    fn file_and_directory_names_are_completed() {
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

    #[test]
    fn tab_completes_words_that_are_quoted_or_need_quotes() {
        let names = among(&["@root", "@root key", "private@my key", "private@my lock", "a=b c"]);
        for (line, completed) in [
            ("x @ro", "x @root"),
            ("x '@ro", "x '@root"),
            ("x '@root ", "x '@root key' "),
            ("x pr", "x 'private@my "),
            ("x \"pr", "x \"private@my "),
            ("x 'private@my L", "x 'private@my lock' "),
            ("x 'private@my 'k", "x 'private@my key' "),
            ("x a=\"b ", "x 'a=b c' "),
            ("x c=\"d pr", "x c=\"d 'private@my "),
        ] {
            assert_eq!(after_tab(line, names.clone()), completed, "{line}");
        }
    }

    #[test]
    fn tab_completes_paths_inside_a_directory_whose_name_contains_a_space() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(folder.path().join("sub dir/keys")).unwrap();
        let path = folder.path().to_str().unwrap();
        let line = after_tab(&format!("x {path}/s"), || Expected::File);
        assert_eq!(line, format!("x '{path}/sub dir'/"));
        assert_eq!(after_tab(&line, || Expected::File), format!("x '{path}/sub dir/keys'/"));
    }

    proptest! {
        #[test]
        fn tab_never_changes_a_number_that_the_user_entered(
            keys in prop::collection::vec(("[1-3]{1,3}", "[a1-3x0-]{0,4}"), 0..5),
            number in "(-|0|0x)?[1-3]{1,2}",
            quote in "['\"]?",
        ) {
            let choices: Vec<_> = keys.iter().map(|(key, label)| Choice::new(key, label)).collect();
            for expected in [Expected::Values, Expected::List, Expected::Names] {
                let choices = choices.clone();
                let line = after_tab(&format!("x {quote}{number}"), move || expected(choices.clone()));
                let word = words::last_word(line.trim_end()).text;
                prop_assert_eq!(word.as_str(), &number);
            }
        }

        #[test]
        fn text_inserted_by_tab_is_a_prefix_of_every_candidate(
            values in prop::collection::btree_set("[abé '\"\\\\]{1,6}", 1..4),
        ) {
            let values: Vec<_> = values.iter().map(|value| format!("k{value}")).collect();
            let line = after_tab("x k", among(&values));
            if let [only] = values.as_slice() {
                let words = words::split(&line).unwrap();
                prop_assert_eq!((words.len(), words[1].as_str()), (2, only.as_str()));
            } else {
                let last = words::last_word(&line);
                prop_assert_eq!(last.before.len(), 1);
                prop_assert!(values.iter().all(|value| value.starts_with(last.text.as_str())));
                prop_assert_eq!(after_tab(&line, among(&values)), line);
            }
        }
    }
}
