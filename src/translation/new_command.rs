//! The translation of one command.

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum CommandKind {
    /// The old command needs no equivalent, so the text is empty.
    #[default]
    Nothing,
    /// Exports the credentials.
    Login,
    /// Unsets the credentials.
    Logout,
    /// Calls `cloudhsm-cli` without a login, and therefore works before `cluster activate`.
    Anonymous,
    /// Calls `cloudhsm-cli` with the credentials.
    Authenticated,
}

#[derive(Default)]
pub struct NewCommand {
    pub kind: CommandKind,
    pub text: String,
    /// Whether the command's output goes to a file.
    pub redirects: bool,
}

impl NewCommand {
    pub fn new(kind: CommandKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into(), redirects: false }
    }

    /// A call to `cloudhsm-cli` that needs a login.
    pub fn cli(arguments: &str) -> Self {
        Self::new(CommandKind::Authenticated, format!("cloudhsm-cli {arguments}"))
    }

    /// A call to `cloudhsm-cli` that needs no login.
    pub fn anonymous(arguments: &str) -> Self {
        Self { kind: CommandKind::Anonymous, ..Self::cli(arguments) }
    }

    pub fn redirected(self, file: &str) -> Self {
        Self { text: format!("{} > {file}", self.text), redirects: true, ..self }
    }

    /// The text, with `program` as the command that starts `cloudhsm-cli`.
    pub fn text_with(&self, program: &str) -> String {
        match self.kind {
            CommandKind::Login => self.text.clone(),
            _ => self.text.replacen("cloudhsm-cli", program, 1),
        }
    }
}
