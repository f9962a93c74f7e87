//! The line editor's key bindings: Emacs or vi.

use std::path::PathBuf;

use rustyline::EditMode;

/// Which keys edit a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Editing {
    /// Emacs key bindings
    Emacs,
    /// vi key bindings
    Vi,
}

impl Editing {
    /// Reads the editing mode from readline's own file: `INPUTRC`, or `.inputrc` in the home
    /// directory.
    pub fn from_inputrc() -> Option<Self> {
        let file = match std::env::var_os("INPUTRC") {
            Some(file) => PathBuf::from(file),
            None => PathBuf::from(std::env::var_os("HOME")?).join(".inputrc"),
        };
        Self::parse_inputrc(&std::fs::read_to_string(file).ok()?)
    }

    /// The last `set editing-mode` of such a file.
    fn parse_inputrc(text: &str) -> Option<Self> {
        let mode_in = |line: &str| match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["set", "editing-mode", "vi"] => Some(Self::Vi),
            ["set", "editing-mode", "emacs"] => Some(Self::Emacs),
            _ => None,
        };
        text.lines().filter_map(mode_in).next_back()
    }
}

impl From<Editing> for EditMode {
    fn from(editing: Editing) -> Self {
        match editing {
            Editing::Emacs => Self::Emacs,
            Editing::Vi => Self::Vi,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_word_of_readline_counts() {
        let text = "# set editing-mode emacs\n$if mode=vi\n set editing-mode emacs\nset  editing-mode vi\n";
        assert_eq!(Editing::parse_inputrc(text), Some(Editing::Vi));
        assert_eq!(Editing::parse_inputrc("set bell-style none\n# set editing-mode vi\n"), None);
    }
}
