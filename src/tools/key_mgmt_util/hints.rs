//! Hints on standard error that the real tool doesn't print.

use std::collections::BTreeSet;

use super::commands;
use super::language::{Command, Declaration, ValueHint, read};
use crate::shell::Hint;
use crate::shell::input::words::Word;
use crate::shell::tool::Console;
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::common::greeting::{DocumentedPasswords, LoginSyntax};
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::suggestion;
use kmu_hsm::Session;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::names::UserId;
use kmu_hsm::user::LoginType;

pub const LOGIN: LoginSyntax = LoginSyntax {
    login_type: LoginType::CryptoUser,
    command: "loginHSM -u CU -s",
    before_password: "-p ",
    without_password: " -hpswd",
    activation: || format!("{} cloudhsm-cli cluster activate", suggestion::kmu()),
};

/// Builds hints for the user, such as how to log in or that `-min_srv` exceeds the number of HSMs.
#[derive(Default)]
pub struct Hints {
    pub documented: DocumentedPasswords,
    /// The number of HSMs.
    pub nodes: usize,
}

impl Hints {
    /// Builds the hint for a command that requires a login, with a command to paste if possible.
    pub fn login(&self, session: &mut Session, console: &dyn Console) -> Hint {
        let cause = "no user is logged in";
        if console.is_misplaced_test() {
            // A login would let the test change the stored cluster.
            return cause.into();
        }

        let Some(users) = session.begin_without_fault().list_users().value else {
            // Fall back to a generic hint. The login itself will report the underlying error.
            return Hint::from("start kmu with --login, or log in first with loginHSM")
                .with_cause(cause);
        };
        let hint = match LOGIN.example(&users, &self.documented) {
            Some(command) => Hint::with_command("start kmu with --login, or log in first", command),
            None => Hint::with_command(
                "log in first; to create a crypto user, use",
                format!("{} cloudhsm_mgmt_util", suggestion::kmu()),
            ),
        };
        hint.with_cause(cause)
    }

    /// Returns warnings about values that the command accepts but that are probably unintended.
    pub fn warnings(&self, words: &[Word]) -> Vec<Hint> {
        let Some((name, arguments)) = words.split_first() else { return Vec::new() };
        let Some(command) = commands::find(name) else { return Vec::new() };

        let mut warnings = Vec::new();
        for (at, flag) in command.values(arguments) {
            warnings.extend(self.value_warnings(command, flag.declaration(), &arguments[at]));
        }
        warnings
    }

    /// Returns the warnings about the `value` of one flag.
    fn value_warnings(&self, command: &Command, flag: &Declaration, value: &str) -> Vec<Hint> {
        let name = flag.name;
        let mut warnings = Vec::new();

        if command.is_flag(value) && !flag.secret {
            warnings.push(
                format!("{value} is taken as the value of {name}; is a value missing?").into(),
            );
        }
        if flag.hint == ValueHint::File && value.starts_with("~/") {
            let cause = format!("{name} {value}: ~ isn't expanded");
            warnings.push(Hint::from(format!("{cause}; use the full path")).with_cause(cause));
        }
        if flag.hint == ValueHint::OtherCryptoUser
            && let Some(user) = repeated_user(value)
        {
            warnings.push(format!("{name} {value}: user {user} is listed more than once").into());
        }
        if name == "-m_value" && read::m_value(value) == Ok(1) {
            warnings.push(format!("{name} 1 needs no approval; use 2 or more for a quorum").into());
        }
        if name == "-min_srv" && value.parse().is_ok_and(|wanted: usize| wanted > self.nodes) {
            warnings.push(
                format!("{name} {value} can't be met: the cluster has {} HSM(s)", self.nodes)
                    .into(),
            );
        }
        warnings
    }
}

/// If `words` try to set a key's label or to trust it, says how `cloudhsm_mgmt_util` does that.
pub fn attribute_of_other_tool(
    words: &[Word],
    finder: &CommandFinder,
    session: &Session,
) -> Option<Hint> {
    const COMMAND: &str = "setAttribute";

    let (name, arguments) = words.split_first()?;
    let command = commands::find(name).filter(|command| command.name() == COMMAND)?;
    let (at, _) = command.values(arguments).find(|(_, flag)| flag.declaration().name == "-a")?;
    let number = read::integer(&arguments[at]).ok()?;

    match Attribute::from_number(number)? {
        Attribute::Label => {
            let text = format!(
                "cloudhsm_mgmt_util can change a label, with {COMMAND} HANDLE {number} LABEL"
            );
            let tool = ToolKind::CloudhsmMgmtUtil;
            Some(finder.with_command_to_open(text, tool, &[COMMAND.to_owned()], session))
        }
        Attribute::Trusted => Some(Hint::from(format!(
            "only an admin (a crypto officer) can trust a key, with {COMMAND} HANDLE {number} 1 in \
             cloudhsm_mgmt_util"
        ))),
        _ => None,
    }
}

/// Returns the first user ID that occurs twice in a comma-separated list.
fn repeated_user(list: &str) -> Option<UserId> {
    let mut seen = BTreeSet::new();
    list.split(',').flat_map(read::users).flatten().find(|user| !seen.insert(*user))
}
