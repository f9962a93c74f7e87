//! Hints for standard error that depend on the cluster. The real tool prints none of them.

use super::run::LOGIN;
use crate::tools::greeting::DocumentedPasswords;
use hsm::Session;

/// What the hints know about the cluster.
#[derive(Default)]
pub struct Hints {
    pub documented: DocumentedPasswords,
    /// The number of HSMs.
    pub nodes: usize,
}

impl Hints {
    /// The advice for a command that needs a login. It ends with a command to paste.
    pub fn login(&self, session: &mut Session) -> String {
        let users = session.begin_without_fault().list_users().value.unwrap_or_default();
        match LOGIN.example(&users, &self.documented) {
            Some(command) => format!("start kmu with --login, or log in first: {command}"),
            None => {
                String::from("log in first; to create a crypto user, use kmu cloudhsm_mgmt_util")
            }
        }
    }
}
