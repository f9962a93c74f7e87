//! Finds the editing mode in readline's init file. Other settings and key bindings are ignored.

use std::cmp::Ordering;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use rustyline::EditMode;

/// kmu's application name in an inputrc file, as in `$if kmu`.
const APPLICATION: &str = "kmu";

/// The readline version reported to `$if version`.
const VERSION: (u32, u32) = (8, 2);

/// Limits `$include` nesting, so that a cycle terminates.
const MAX_DEPTH: usize = 8;

/// Reads the editing mode from `$INPUTRC` if it is set, and otherwise from `~/.inputrc`, falling
/// back to `/etc/inputrc`.
pub fn editing_mode() -> EditMode {
    let home = std::env::var_os("HOME").map(PathBuf::from);
    let terminal = std::env::var("TERM").unwrap_or_default();
    let mut parser = Parser { mode: EditMode::Emacs, home, terminal, conditions: Vec::new() };

    let include_depth = 0;
    // Like readline, ignore a file that can't be read.
    if let Some(file) = std::env::var_os("INPUTRC")
        && !file.is_empty()
    {
        let _ = parser.read(file.as_ref(), include_depth);
    } else if parser.read("~/.inputrc".as_ref(), include_depth).is_err() {
        let _ = parser.read("/etc/inputrc".as_ref(), include_depth);
    }
    parser.mode
}

struct Parser {
    mode: EditMode,
    home: Option<PathBuf>,
    terminal: String,
    /// For each open `$if`, whether its current branch applies.
    conditions: Vec<bool>,
}

impl Parser {
    /// Applies the settings in a file. `depth` counts the `$include` directives that led to it.
    fn read(&mut self, path: &Path, depth: usize) -> io::Result<()> {
        let file = File::open(self.expand_tilde(path))?;
        let length = file.metadata()?.len();
        let mut bytes = Vec::new();
        // Stop at the stated length, because a device such as `/dev/zero` never ends.
        file.take(length).read_to_end(&mut bytes)?;

        for line in String::from_utf8_lossy(&bytes).lines() {
            self.parse_line(line, depth);
        }
        Ok(())
    }

    fn expand_tilde(&self, path: &Path) -> PathBuf {
        if let Some(home) = &self.home
            && let Ok(rest) = path.strip_prefix("~")
        {
            return home.join(rest);
        }
        path.to_owned()
    }

    fn parse_line(&mut self, line: &str, depth: usize) {
        if let Some(directive) = line.trim_start().strip_prefix('$') {
            self.parse_directive(directive, depth);
            return;
        }

        let (keyword, assignment) = first_word(line);
        if keyword.eq_ignore_ascii_case("set") && self.is_in_active_branch() {
            self.set(&assignment.to_ascii_lowercase());
        }
    }

    /// Handles a line such as `$if kmu`, given without its `$`.
    fn parse_directive(&mut self, directive: &str, depth: usize) {
        let (keyword, argument) = first_word(directive);
        match keyword.to_ascii_lowercase().as_str() {
            "if" => self.conditions.push(self.holds(&argument.to_ascii_lowercase())),
            "else" => {
                if let Some(applies) = self.conditions.last_mut() {
                    *applies = !*applies;
                }
            }
            "endif" => {
                self.conditions.pop();
            }
            "include" if self.is_in_active_branch() && depth < MAX_DEPTH => {
                // An included file that can't be read is skipped.
                let _ = self.read(argument.as_ref(), depth + 1);
            }
            _ => {}
        }
    }

    fn is_in_active_branch(&self) -> bool {
        self.conditions.iter().all(|applies| *applies)
    }

    fn set(&mut self, assignment: &str) {
        let (variable, value) = first_word(assignment);
        if variable != "editing-mode" {
            return;
        }

        // Like readline, skip an opening quote and match just the start of the mode name. That
        // accepts both `"vi"` and `vi # comment`.
        let value = value.strip_prefix('"').unwrap_or(value);
        if value.starts_with("vi") {
            self.mode = EditMode::Vi;
        } else if value.starts_with("emacs") {
            self.mode = EditMode::Emacs;
        }
    }

    /// Evaluates an `$if` condition, which must already be lowercase.
    fn holds(&self, condition: &str) -> bool {
        let mode = if self.mode == EditMode::Vi { "vi" } else { "emacs" };
        let (word, rest) = first_word(condition);

        if let Some(name) = word.strip_prefix("term=") {
            self.matches_terminal(name)
        } else if let Some(name) = word.strip_prefix("mode=") {
            name == mode
        } else if let Some(comparison) = condition.strip_prefix("version") {
            // The operator may follow without a space, as in `version>=7.0`.
            comparison_holds(comparison, compare_version)
        } else if word == "editing-mode" {
            // Only versions can be less or greater.
            let tests_order = rest.starts_with(['<', '>']);
            !tests_order && comparison_holds(rest, |value| Some(mode.cmp(value)))
        } else {
            word == APPLICATION
        }
    }

    fn matches_terminal(&self, name: &str) -> bool {
        let terminal = self.terminal.to_ascii_lowercase();
        // `term=xterm` also matches `xterm-256color`.
        terminal == name || terminal.split('-').next() == Some(name)
    }
}

/// Evaluates the part of a condition after the variable, such as `>= 7.0` in `version >= 7.0`.
/// `compare_to` is called with the operand (`7.0`) and returns how the variable compares to it.
fn comparison_holds(comparison: &str, compare_to: impl Fn(&str) -> Option<Ordering>) -> bool {
    let comparison = comparison.trim_start();
    let after_operator = comparison.trim_start_matches(['=', '!', '<', '>']);
    let operator = &comparison[..comparison.len() - after_operator.len()];
    let (operand, _) = first_word(after_operator);

    let Some(order) = compare_to(operand) else { return false };
    match operator {
        "=" | "==" => order.is_eq(),
        "!=" => order.is_ne(),
        "<" => order.is_lt(),
        "<=" => order.is_le(),
        ">" => order.is_gt(),
        ">=" => order.is_ge(),
        _ => false,
    }
}

/// Compares [`VERSION`] to a version such as `7.0` or `8`.
fn compare_version(version: &str) -> Option<Ordering> {
    let (major, minor) = version.split_once('.').unwrap_or((version, "0"));
    let major = major.parse().ok()?;
    let minor = minor.parse().unwrap_or(0);
    Some(VERSION.cmp(&(major, minor)))
}

/// Splits `text` into its first word and the rest.
fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.trim().split_once([' ', '\t']).unwrap_or((text.trim(), ""));
    (word, rest.trim_start())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selects_vi(text: &[u8]) -> bool {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(".inputrc"), text).unwrap();
        std::fs::write(home.path().join("vi mode"), "set editing-mode vi\n").unwrap();
        let mut parser = Parser {
            mode: EditMode::Emacs,
            home: Some(home.path().to_owned()),
            terminal: String::from("xterm-256color"),
            conditions: Vec::new(),
        };
        parser.read("~/.inputrc".as_ref(), 0).unwrap();
        parser.mode == EditMode::Vi
    }

    #[test]
    fn last_applicable_setting_selects_the_editing_mode() {
        for (text, is_vi) in [
            (&b"set editing-mode vi"[..], true),
            (b"\tSET  Editing-Mode\tVi # always\r\n", true),
            (b"set editing-mode \"vi\"", true),
            (b"# \xe4\nset editing-mode vi", true),
            (b"# set editing-mode vi", false),
            (b"set keymap vi", false),
            (b"set editing-mode vi\nset editing-mode emacs", false),
            (b"set editing-mode vi\nset editing-mode nano", true),
            (b"$include ~/vi mode", true),
            (b"$include ~/missing\n$include ~/.inputrc\nset editing-mode vi", true),
            (b"$if mysql\n$include ~/vi mode\n$endif", false),
            (b"$if mysql\n$else\nset editing-mode vi\n$endif", true),
            (b"$if mysql\n$if bash\n$else\nset editing-mode vi\n$endif\n$endif", false),
            (b"$if mysql\n$endif\n$endif\n$else\nset editing-mode vi", true),
        ] {
            assert_eq!(selects_vi(text), is_vi, "{}", text.escape_ascii());
        }
    }

    #[test]
    fn conditional_settings_apply_only_when_their_condition_holds() {
        let true_conditions = "KMU,term=xterm,term=xterm-256color,mode=emacs,version >= 7.0,\
                               version>8,editing-mode == emacs,editing-mode != vi";
        let false_conditions = ",Bash,term=rxvt,mode=vi,version < 7,version,editing-mode = vi";
        for (conditions, holds) in [(true_conditions, true), (false_conditions, false)] {
            for condition in conditions.split(',') {
                let text = format!("$if {condition}\nset editing-mode vi\n$endif\n");
                assert_eq!(selects_vi(text.as_bytes()), holds, "{condition}");
            }
        }
    }
}
