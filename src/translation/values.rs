//! Evaluates shell words and variables, where that is possible without running the script.

use std::collections::HashMap;
use std::ops::Range;

use super::syntax::{ROOT, Tree};
use super::word::ShellWord;

/// The maximum length, in bytes, of a value that `constants` records. Without a limit, assignments
/// such as `b=$a$a; c=$b$b` would grow exponentially.
const MAX_VALUE_LENGTH: usize = 4096;

impl Tree<'_> {
    /// The values of the variables that are assigned exactly once, unconditionally.
    pub fn constants(&self) -> HashMap<String, String> {
        let mut known = HashMap::new();
        for assignment in self.all("variable_assignment") {
            if self.defines_constant(assignment)
                && let Some(value_node) = self.after_name(assignment)
                && let Some(value) = self.evaluate(value_node, &known)
                && value.len() <= MAX_VALUE_LENGTH
            {
                known.insert(self.name(assignment).to_owned(), value);
            }
        }
        known
    }

    /// Whether `assignment` always runs, sets the whole value, and is its variable's only one.
    fn defines_constant(&self, assignment: usize) -> bool {
        let is_declared = self.parent_kind(assignment) == "declaration_command";
        let statement = if is_declared { self.parent(assignment) } else { assignment };
        if self.parent(statement) != ROOT {
            return false;
        }
        let name = self.name(assignment);
        // Rule out `x+=…`.
        if !self.text(assignment).starts_with(&format!("{name}=")) {
            return false;
        }

        // A bare word may name a variable that is being set, as in `read x` or an arithmetic
        // expression, so count it as an assignment too.
        let assignments = self.assignments_to(name).chain(self.named("word", name));
        assignments.take(2).count() == 1
    }

    /// Returns the `variable_name` nodes where `variable` may be assigned, as in `x=1` or
    /// `for x in`. Arguments of commands such as `read` aren't included.
    pub fn assignments_to(&self, variable: &str) -> impl Iterator<Item = usize> {
        self.named("variable_name", variable).filter(|name| {
            let is_read = self.parent_kind(*name).ends_with("expansion");
            let context = self.text(self.parent(*name));
            let keeps_value = context.starts_with("export ") || context.starts_with("readonly ");
            !is_read && !keeps_value
        })
    }

    pub fn word(&self, at: usize) -> ShellWord {
        ShellWord { value: self.evaluate(at, &self.known), written: self.text(at).to_owned() }
    }

    /// Returns the value of the word at node `at`, given the `known` variables. Returns `None` if
    /// it can't be determined without running the script.
    fn evaluate(&self, at: usize, known: &HashMap<String, String>) -> Option<String> {
        let text = self.text(at);
        match self.kind(at) {
            // These characters may trigger glob, brace or tilde expansion.
            "word" if text.contains(['*', '?', '[', '{', '~']) => None,
            "word" | "number" => Some(unescaped(text, |_| true)),
            "raw_string" => Some(text.trim_matches('\'').to_owned()),
            "simple_expansion" | "expansion" => {
                let name = text.trim_start_matches(['$', '{']).trim_end_matches('}');
                known.get(name).cloned()
            }
            "command_name" | "concatenation" => {
                self.parts(at).map(|part| self.evaluate(part, known)).collect()
            }
            "string" => self.string(at, &|part| self.evaluate(part, known), &str::to_owned),
            _ => None,
        }
    }

    /// Evaluates a double-quoted string, applying `convert_expansion` to each expansion and
    /// `convert_text` to the text between them.
    pub fn string(
        &self,
        at: usize,
        convert_expansion: &dyn Fn(usize) -> Option<String>,
        convert_text: &dyn Fn(&str) -> String,
    ) -> Option<String> {
        let mut text = String::new();
        let mut plain_start = self.start(at) + 1; // Skip the opening quote.
        for part in self.parts(at).filter(|part| self.kind(*part) != "string_content") {
            text += &convert_text(&self.string_content(plain_start..self.start(part)));
            text += &convert_expansion(part)?;
            plain_start = self.range(part).end;
        }

        let closing_quote = self.range(at).end.saturating_sub(1);
        Some(text + &convert_text(&self.string_content(plain_start..closing_quote)))
    }

    /// Returns the unescaped text of a byte range inside a double-quoted string.
    fn string_content(&self, range: Range<usize>) -> String {
        // If the closing quote is missing, the range can end inside a multibyte character, so don't
        // index directly.
        let text = self.source.get(range).unwrap_or_default();
        unescaped(text, |c| "$`\"\\\n".contains(c))
    }
}

/// Removes the backslashes that escape special characters. An escaped newline is removed too.
pub fn unescaped(text: &str, is_special: impl Fn(char) -> bool) -> String {
    let mut value = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        if character != '\\' {
            value.push(character);
            continue;
        }
        match characters.next_if(|next| is_special(*next)) {
            Some('\n') => {}
            Some(next) => value.push(next),
            None => value.push(character),
        }
    }
    value
}
