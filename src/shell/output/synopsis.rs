//! A summary of a command's flags, which follows a help text whose start has scrolled away.

use std::io::{self, Write};

use super::wrap::{Window, break_at};
use crate::files::blocking::Blocking;
use crate::shell::presentation::Presentation;

const MAX_ROWS: usize = 5;

/// The start of each line after the first.
const INDENT: &str = "  ";

pub struct Synopsis {
    pub command: String,
    pub flags: Vec<FlagSyntax>,
}

pub struct FlagSyntax {
    pub name: String,
    /// What stands for the value, such as `<label>`. Empty for a switch.
    pub placeholder: String,
    pub is_optional: bool,
}

impl Synopsis {
    /// Prints the synopsis on standard error if `help` is taller than the terminal that shows it.
    pub fn print_after(mut self, help: &str, presentation: Presentation) {
        let window = Window::of(io::stdout());
        let is_too_tall = presentation.is_kmu_terminal() && window.rows_for(help) > window.rows;
        if !is_too_tall || self.flags.is_empty() {
            return;
        }

        self.flags.sort_by_key(|flag| flag.is_optional);
        // There is nowhere left to report a failed write to standard error.
        let _ = writeln!(Blocking(io::stderr()), "{}", self.fitted(window));
    }

    /// Fits the synopsis in `MAX_ROWS`, by omitting placeholders and then flags, from the end.
    fn fitted(&self, window: Window) -> String {
        let mut parts: Vec<_> =
            self.flags.iter().map(|flag| flag.text(&flag.placeholder)).collect();
        let mut text = self.wrapped(&parts, window.columns);

        for (index, flag) in self.flags.iter().enumerate().rev() {
            if window.rows_for(&text) <= MAX_ROWS {
                return text;
            }
            parts[index] = flag.text("…");
            text = self.wrapped(&parts, window.columns);
        }

        while window.rows_for(&text) > MAX_ROWS && !parts.is_empty() {
            parts.pop();
            let more = format!("({} more)", self.flags.len() - parts.len());
            text = self.wrapped(&[&parts[..], &[more]].concat(), window.columns);
        }
        text
    }

    /// Puts `parts` after the command's name, and breaks lines only between them.
    fn wrapped(&self, parts: &[String], columns: usize) -> String {
        let mut line = format!("Usage: {}", self.command);
        let mut breaks = Vec::new();
        for part in parts {
            breaks.push(line.len());
            line += &format!(" {part}");
        }
        break_at(&line, breaks.into_iter(), columns, INDENT.len()).join(&format!("\n{INDENT}"))
    }
}

impl FlagSyntax {
    /// Writes the flag with `value`, if it takes one.
    fn text(&self, value: &str) -> String {
        let mut text = self.name.clone();
        if !self.placeholder.is_empty() {
            text += &format!(" {value}");
        }
        if self.is_optional { format!("[{text}]") } else { text }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn synopsis_has_at_most_five_rows_and_counts_the_flags_that_it_omits(
            flags in prop::collection::vec(
                ("-[a-z]{1,15}", "(<[a-z ]{1,30}>)?", any::<bool>()),
                1..30,
            ),
            columns in 24..120usize,
        ) {
            let mut synopsis = Synopsis { command: String::from("command"), flags: Vec::new() };
            for (name, placeholder, is_optional) in flags {
                synopsis.flags.push(FlagSyntax { name, placeholder, is_optional });
            }

            let text = synopsis.fitted(Window { columns, rows: 24 });
            let rows: usize = text.lines().map(|line| line.chars().count().div_ceil(columns)).sum();
            prop_assert!(rows <= 5, "{text}");
            let omitted = synopsis.flags.len() - text.matches('-').count();
            prop_assert!(omitted == 0 || text.ends_with(&format!("({omitted} more)")), "{text}");
        }
    }
}
