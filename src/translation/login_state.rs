//! Tracks who is logged in. The SDK 3 tools keep users logged in after they change their own
//! password, but every `cloudhsm-cli` command logs in again, so later commands need the new
//! password.

use super::new_command::CommandKind;
use super::word::ShellWord;

#[derive(Default)]
pub struct LoginState {
    /// The role and name of the logged-in user.
    user: Option<(&'static str, ShellWord)>,
    /// Whether the user is the precrypto officer (PRECO) of a cluster that isn't activated yet.
    is_preco: bool,
    /// An `export` command with the user's new password, to be written before the next command.
    next_login: Option<String>,
    /// Holds that `export` command while the password change itself is being translated, since the
    /// change must still log in with the old password. It then moves to `next_login`.
    new_login: Option<String>,
}

impl LoginState {
    pub fn begin(&mut self, role: &'static str, name: &ShellWord) {
        *self = Self { user: Some((role, name.clone())), ..Self::default() };
    }

    /// Records a login as the precrypto officer (PRECO) of a new cluster.
    pub fn begin_preco(&mut self, name: &ShellWord) {
        self.begin("admin", name);
        self.is_preco = true;
    }

    pub fn is_admin(&self) -> bool {
        matches!(self.user, Some(("admin", _)))
    }

    /// Whether `command` can't run until the cluster is activated.
    pub fn needs_activation(&self, command: CommandKind) -> bool {
        self.is_preco && command == CommandKind::Authenticated
    }

    /// Returns a shell prefix that makes a command run only if `name` is logged in with `role`,
    /// such as `[ $ME != bob ] || `.
    ///
    /// The prefix is empty if that user is certainly logged in. Returns `None` if nobody is logged
    /// in, or certainly someone else.
    pub fn condition(&self, role: &str, name: &ShellWord) -> Option<String> {
        let (current_role, current_name) = self.user.as_ref()?;
        if *current_role != role {
            return None;
        }
        let are_both_literal = current_name.value.is_some() && name.value.is_some();
        if are_both_literal {
            return if current_name.value == name.value { Some(String::new()) } else { None };
        }
        // Identical expansions, such as `$ME` and `"$ME"`, name the same user.
        if current_name.text() == name.text() {
            return Some(String::new());
        }

        // Whether the two names are equal depends on a shell expansion, so compare them when the
        // script runs.
        Some(format!("[ {} != {} ] || ", current_name.written, name.written))
    }

    /// Schedules `login`, an `export` command with the new password, to follow the password change
    /// that is being translated.
    pub fn log_in_again(&mut self, login: String) {
        self.is_preco = false;
        self.new_login = Some(login);
    }

    /// Returns the `export` command to write before `command`, if the previous command changed the
    /// logged-in user's own password. If `command` sets or clears the credentials itself, the
    /// `export` is dropped.
    pub fn login_before(&mut self, command: CommandKind) -> Option<String> {
        let login = self.next_login.take();
        self.next_login = self.new_login.take();
        if matches!(command, CommandKind::Login | CommandKind::Logout) { None } else { login }
    }
}
