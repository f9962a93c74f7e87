//! Evaluates shell words and variables, where that is possible without running the script.

use std::collections::HashMap;

use super::syntax::Tree;
use super::word::ShellWord;

/// The maximum length, in bytes, of a value that `constants` records. Without a limit, assignments
/// such as `b=$a$a; c=$b$b` would grow exponentially.
const MAX_VALUE_LENGTH: usize = 4096;

impl Tree<'_> {
    /// The values of the variables that are assigned exactly once, unconditionally.
    pub fn constants(&self) -> HashMap<String, String> {
        let mut known = HashMap::new();
        for at in self.all("variable_assignment") {
            let (name, holder) = (self.name(at), self.parent(at));
            let is_declared = self.kind(holder) == "declaration_command";
            let is_always_run = holder == 0 || is_declared && self.parent(holder) == 0;
            let is_whole =
                self.text(at).strip_prefix(name).is_some_and(|rest| rest.starts_with('='));
            // A bare word may name a variable that is being set, as in `read x` or an arithmetic
            // expression, so count it as an assignment too.
            let assignments = self.assignments_to(name).chain(self.named("word", name));
            let value =
                self.following_siblings(at + 1).next().and_then(|value| self.value(value, &known));
            if let Some(value) = value
                && is_always_run
                && is_whole
                && assignments.take(2).count() == 1
                && value.len() <= MAX_VALUE_LENGTH
            {
                known.insert(name.to_owned(), value);
            }
        }
        known
    }

    /// Returns the `variable_name` nodes where `variable` may be assigned, as in `x=1` or `for x in`.
    /// Arguments of commands such as `read` aren't included.
    pub fn assignments_to(&self, variable: &str) -> impl Iterator<Item = usize> {
        let is_set = |at: &usize| {
            let holder = self.parent(*at);
            let keeps = |word| self.text(holder).starts_with(word);
            !self.kind(holder).ends_with("expansion") && !keeps("export ") && !keeps("readonly ")
        };
        self.named("variable_name", variable).filter(is_set)
    }

    pub fn word(&self, at: usize) -> ShellWord {
        ShellWord { value: self.value(at, &self.known), written: self.text(at).to_owned() }
    }

    fn value(&self, at: usize, known: &HashMap<String, String>) -> Option<String> {
        let text = self.text(at);
        let variable = || {
            let name = text.trim_start_matches(['$', '{']).trim_end_matches('}');
            known.get(name).cloned()
        };
        match self.kind(at) {
            // These characters may trigger glob, brace or tilde expansion.
            "word" if text.contains(['*', '?', '[', '{', '~']) => None,
            "word" | "number" => Some(unescaped(text, |_| true)),
            "raw_string" => Some(text.trim_matches('\'').to_owned()),
            "simple_expansion" | "expansion" => variable(),
            "command_name" | "concatenation" => {
                self.parts(at).map(|part| self.value(part, known)).collect()
            }
            "string" => self.string(at, &|part| self.value(part, known), &str::to_owned),
            _ => None,
        }
    }

    /// Evaluates a double-quoted string, applying `expansion` to each expansion and `plain` to the
    /// text between them.
    pub fn string(
        &self,
        at: usize,
        expansion: &dyn Fn(usize) -> Option<String>,
        plain: &dyn Fn(&str) -> String,
    ) -> Option<String> {
        let range = &self.nodes[at].range;
        let (mut text, mut begin) = (String::new(), range.start + 1);
        let between = |range| {
            // If the closing quote is missing, the range can end inside a multibyte character, so
            // don't index directly.
            let text = self.source.get(range).unwrap_or_default();
            plain(&unescaped(text, |it| "$`\"\\\n".contains(it)))
        };
        for part in self.parts(at).filter(|it| self.kind(*it) != "string_content") {
            text += &between(begin..self.start(part));
            text += &expansion(part)?;
            begin = self.nodes[part].range.end;
        }
        Some(text + &between(begin..range.end.saturating_sub(1)))
    }
}

/// Removes the backslashes that escape special characters. An escaped newline is removed too.
pub fn unescaped(text: &str, is_special: impl Fn(char) -> bool) -> String {
    let mut value = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        match characters.next_if(|next| character == '\\' && is_special(*next)) {
            Some('\n') => {}
            Some(next) => value.push(next),
            None => value.push(character),
        }
    }
    value
}
