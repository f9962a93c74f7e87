//! The banner shown before the first interactive prompt, including how to log in.

use crate::shell::input::words::quoted;
use crate::shell::{Hint, Presentation};
use kmu_cluster_setup::Opened;
use kmu_hsm::StartError;
use kmu_hsm::settings::Settings;
use kmu_hsm::user::{LoginType, User, UserType};

/// The syntax of a tool's login command, used to build example logins for hints.
pub struct LoginSyntax {
    /// The type of user that this tool logs in.
    pub login_type: LoginType,
    /// The login command up to the user name, such as `loginHSM -u CU -s`.
    pub command: &'static str,
    /// The flag that introduces the password, such as `-p` and a space. Empty if the password is a
    /// positional argument.
    pub before_password: &'static str,
    /// What to append to the user name to get a password prompt, such as a space and `-hpswd`.
    pub without_password: &'static str,
    /// The command or instructions for activating a new cluster.
    pub activation: fn() -> String,
}

/// Initial passwords that appear in the documentation, and so are safe to display.
#[derive(Default)]
pub struct DocumentedPasswords(Vec<(String, String)>);

impl DocumentedPasswords {
    pub fn new(settings: &Settings) -> Self {
        let mut passwords = Vec::new();
        for user in &settings.users {
            if let Some(password) = user.published_password() {
                passwords.push((user.name.clone(), password.to_owned()));
            }
        }
        Self(passwords)
    }

    /// Returns the initial password of the user `name`, if it's one of the defaults in kmu's
    /// documentation. The name is matched case-insensitively.
    pub fn password_for(&self, name: &str) -> Option<&str> {
        let (_, password) = self.0.iter().find(|(user, _)| user.eq_ignore_ascii_case(name))?;
        Some(password)
    }
}

impl LoginSyntax {
    /// Builds an example login command for one of `users`. Prefers a user who was set up with one
    /// of kmu's default passwords, which the example can include. Returns `None` if none of them
    /// can log in to this tool.
    pub fn example(&self, users: &[User], documented: &DocumentedPasswords) -> Option<String> {
        let Self { login_type, command, before_password, without_password, .. } = self;
        let eligible: Vec<_> =
            users.iter().filter(|user| login_type.admits(user.user_type)).collect();

        for user in &eligible {
            if let Some(password) = documented.password_for(&user.name) {
                return Some(format!(
                    "{command} {} {before_password}{password}",
                    quoted(&user.name)
                ));
            }
        }
        Some(format!("{command} {}{without_password}", quoted(&eligible.first()?.name)))
    }

    /// Returns the hint for a user who isn't logged in: how to log in, or how to activate a new
    /// cluster.
    pub fn first_step(&self, opened: &Opened) -> Result<Hint, StartError> {
        let mut session = opened.cluster.session()?;
        let Some(users) = session.begin_without_fault().list_users().value else {
            // The users can't be listed, so suggest a login with the placeholder `NAME`. That login
            // will report the underlying error.
            let Self { command, without_password, .. } = self;
            return Ok(Hint::with_command(
                "log in with",
                format!("{command} NAME{without_password}"),
            ));
        };

        if users.iter().any(|user| user.user_type == UserType::PrecryptoOfficer) {
            return Ok(Hint::with_command(
                "this cluster is new; activate it first",
                (self.activation)(),
            ));
        }

        Ok(match self.example(&users, &DocumentedPasswords::new(&opened.settings)) {
            Some(command) => Hint::with_command("log in with", command),
            None => Hint::from("the cluster has no user who can log in to this tool"),
        })
    }
}

/// Builds the banner: `first_line`, followed by where the cluster is stored and how to get help.
/// `login_type` is the type of user that `first_line` is about.
pub fn greeting(
    opened: &Opened,
    first_line: &Hint,
    login_type: LoginType,
    presentation: Presentation,
) -> String {
    let storage = match &opened.location {
        Some(location) => format!("The cluster is stored in {location}."),
        None => String::from("The cluster is in memory until you exit."),
    };
    let can_list_keys = presentation.has_key_view && login_type.admits(UserType::CryptoUser);
    let keys = if can_list_keys { ", or \"keys\" to see your keys" } else { "" };
    format!("{first_line:#}\n{storage}\nType \"help\" to list the commands{keys}.")
}
