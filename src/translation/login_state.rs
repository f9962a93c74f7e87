//! Tracks who is logged in. The SDK 3 tools keep users logged in after they change their own
//! password, but every `cloudhsm-cli` command logs in again, so later commands need the new
//! password.

use super::word::ShellWord;

#[derive(Default)]
pub struct LoginState {
    /// The role and the name.
    user: Option<(&'static str, ShellWord)>,
    /// Whether this is the first officer of a cluster that isn't activated yet.
    is_factory: bool,
    /// The login that the next command needs first.
    next_login: Option<String>,
    /// The login after the command that is translated now.
    new_login: Option<String>,
}

/// The commands that need no login, so that they work before `cluster activate`.
const PUBLIC: [&str; 3] =
    ["cloudhsm-cli user list", "cloudhsm-cli cluster ", "token-sign list-quorum-values"];

impl LoginState {
    pub fn begin(&mut self, role: &'static str, name: &ShellWord) {
        *self = Self { user: Some((role, name.clone())), ..Self::default() };
    }

    /// Logs in the first officer of a new cluster.
    pub fn begin_factory(&mut self, name: &ShellWord) {
        self.begin("admin", name);
        self.is_factory = true;
    }

    /// Whether a new command has to wait for the activation of the cluster.
    pub fn is_too_early(&self, command: &str) -> bool {
        self.is_factory && needs_login(command)
    }

    /// The beginning of a command that runs only if this user is the one who is logged in. It is
    /// empty if they certainly are; `None` if they aren't.
    pub fn condition(&self, role: &str, name: &ShellWord) -> Option<String> {
        let (_, own) = self.user.as_ref().filter(|(own, _)| *own == role)?;
        match (&own.value, &name.value) {
            (Some(own), Some(name)) => (own == name).then(String::new),
            _ if own.text() == name.text() => Some(String::new()),
            // Only the shell knows.
            _ => Some(format!("[ {} != {} ] || ", own.written, name.written)),
        }
    }

    /// Notes the login that is needed after this command, because it changes the password.
    pub fn log_in_again(&mut self, login: String) {
        self.is_factory = false;
        self.new_login = Some(login);
    }

    /// The login that the translated command needs first, after a change of the password.
    pub fn login_before(&mut self, command: &str) -> Option<String> {
        let is_replaced = ["export ", "unset "].iter().any(|it| command.starts_with(it));
        if !is_replaced && !command.contains("cloudhsm-cli ") {
            return None;
        }
        let login = std::mem::replace(&mut self.next_login, self.new_login.take());
        login.filter(|_| !is_replaced)
    }
}

pub fn needs_login(command: &str) -> bool {
    command.contains("cloudhsm-cli ") && !PUBLIC.iter().any(|public| command.contains(public))
}
