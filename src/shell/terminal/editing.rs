//! The line editor's key bindings: Emacs or vi.

use rustyline::EditMode;

/// The editing mode: Emacs or vi key bindings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Editing {
    /// Emacs key bindings
    Emacs,
    /// vi key bindings
    Vi,
}

impl From<Editing> for EditMode {
    fn from(editing: Editing) -> Self {
        match editing {
            Editing::Emacs => Self::Emacs,
            Editing::Vi => Self::Vi,
        }
    }
}
