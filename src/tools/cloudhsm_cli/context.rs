//! What a running command has access to: the connection, the console and files.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use super::connection::Connection;
use super::response::{CommandResult, Failure};
use crate::files::write_file::{Readers, write_file};
use crate::shell::input::secrets::MASK;
use crate::shell::input::words::Word;
use crate::shell::journal;
use crate::shell::presentation::Persona;
use crate::shell::tool::{Console, NoAnswer};
use crate::tools::common::base64;
use crate::tools::common::error_hints;
use kmu_client::request;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::run::journal::Difference;
use kmu_cluster_setup::{key_file, own};
use kmu_hsm::crypto::asymmetric::PublicKey;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::UserId;
use kmu_hsm::user::{LoginType, User, UserType};

/// The maximum size of a key, certificate or token file, in bytes.
const MAX_FILE_LENGTH: u64 = 1 << 24;

/// The maximum size of a data file, in bytes. It is large because users sign whole disk images.
const MAX_DATA_LENGTH: u64 = 1 << 30;

pub struct Context<'a> {
    pub connection: &'a mut Connection,
    /// The connection to the destination cluster of a replication.
    pub destination: Option<&'a mut Connection>,
    pub console: &'a mut dyn Console,
}

impl Context<'_> {
    /// Runs a command, prints its response and returns whether it succeeded. Injected faults are
    /// matched against `name`.
    pub fn execute(
        &mut self,
        name: &'static str,
        command: impl FnOnce(&mut Self) -> CommandResult,
    ) -> bool {
        self.connection.command = name;
        let result = command(self);
        self.connection.wipe_traces();
        if let Some(destination) = &mut self.destination {
            destination.wipe_traces();
        }

        for node in std::mem::take(&mut self.connection.missed) {
            self.console.warn(&format!(
                "node {node} missed this change; run the command again once the node is reachable"
            ));
        }

        let succeeded = result.is_ok();
        match result {
            Ok(text) => self.console.print(&text),
            Err(failure) => failure.print(self.console),
        }
        succeeded
    }

    /// Combines the results of validating two options. If both failed, returns the first error, as
    /// the real tool does. If a user is logged in, the second error is then also printed as a
    /// warning, which calls that option `second_name`.
    pub fn combine<A, B>(
        &mut self,
        first: Result<A, Failure>,
        second: Result<B, Failure>,
        second_name: &str,
    ) -> Result<(A, B), Failure> {
        let first_error = match first {
            Ok(first) => return Ok((first, second?)),
            Err(error) => error,
        };

        if let Err(second_error) = second
            && self.connection.client.role().is_some()
        {
            self.console.warn(&format!("{second_name} is also invalid: {}", second_error.reason()));
        }
        Err(first_error)
    }

    /// Tells `kmu run` that this command may have failed on AWS.
    pub fn note_difference(&self, difference: Difference) {
        journal::note_difference(super::NAME, difference);
    }

    /// The name of the logged-in user, or an empty string if there is none.
    pub fn user_name(&mut self) -> String {
        match self.connection.session().user() {
            Some((_, name)) => name.to_owned(),
            None => String::new(),
        }
    }

    pub fn is_admin(&self) -> bool {
        self.connection.client.role() == Some(LoginType::CryptoOfficer)
    }

    /// Returns the password from `option`, or prompts for it.
    pub fn password(&mut self, option: Option<String>) -> Result<Word, Failure> {
        match option {
            Some(password) => Ok(Word::new(password)),
            None => self.ask_password("Enter password: "),
        }
    }

    /// Like [`Context::password`], but prompts twice. A new password can't contain a colon, which
    /// is the separator in `CLOUDHSM_PIN` and PKCS#11 PINs.
    pub fn new_password(&mut self, password_argument: Option<String>) -> Result<Word, Failure> {
        let is_prompted = password_argument.is_none();
        let password = self.password(password_argument)?;
        if is_prompted {
            let confirmation = self.ask_password("Confirm password: ")?;
            if confirmation != password {
                return Err(Failure::new("The passwords are different."));
            }
        }

        if password.contains(':') {
            return Err(Failure::new("A password can't have a colon."));
        }
        Ok(password)
    }

    fn ask_password(&mut self, question: &str) -> Result<Word, Failure> {
        self.console.ask_hidden(question).map_err(|reason| match reason {
            NoAnswer::NoTerminal => {
                Failure::new("There is no terminal to type a password. Use --password.")
            }
            NoAnswer::Cancelled | NoAnswer::Unusable => Failure::new("No password was entered."),
        })
    }

    /// Lists the users on a single node: the one that `Connection::session` is connected to.
    pub fn users(&mut self) -> Result<Vec<User>, Failure> {
        Ok(self.connection.session().begin_without_fault().list_users().into_result()?)
    }

    /// Returns the names of the users who exist on at least one node, by ID.
    pub fn users_on_any_node(&mut self) -> Result<BTreeMap<UserId, String>, Failure> {
        Ok(self.connection.session().begin_without_fault().users_on_any_node().into_result()?)
    }

    /// Returns the IDs of these crypto users, in ascending order.
    pub fn user_ids(&mut self, names: &[String]) -> Result<Vec<UserId>, Failure> {
        if names.is_empty() {
            return Ok(Vec::new());
        }

        let users = self.users()?;
        let mut ids = Vec::new();
        let mut unknown = Vec::new();
        for name in names {
            let mut crypto_users =
                users.iter().filter(|user| user.user_type == UserType::CryptoUser);
            match crypto_users.find(|user| user.name.eq_ignore_ascii_case(name)) {
                Some(user) => ids.push(user.id),
                None => unknown.push(format!("{name:?}")),
            }
        }
        if !unknown.is_empty() {
            return Err(Failure::new(format!("There is no crypto user {}.", unknown.join(" or "))));
        }

        ids.sort_unstable();
        ids.dedup();
        Ok(ids)
    }

    /// Reads a key, certificate or token file.
    pub fn read(&self, path: &Path) -> Result<Vec<u8>, Failure> {
        read(path, MAX_FILE_LENGTH)
    }

    /// Asks for the path of a key or token file, and reads it. An empty answer means `default`.
    pub fn ask_for_file(
        &mut self,
        question: &str,
        default: &Path,
    ) -> Result<(PathBuf, Vec<u8>), Failure> {
        let answer = self.console.ask(question);
        let answer = answer.map_err(|_| Failure::new("There is no answer on standard input."))?;
        if answer.trim().is_empty() {
            return Ok((default.to_owned(), self.read(default)?));
        }

        let path = PathBuf::from(answer.trim());
        match read_bytes(&path, MAX_FILE_LENGTH) {
            Ok(content) => Ok((path, content)),
            // In a script that doesn't answer the question, the answer is the next command.
            Err(error) => Err(Failure::new(unreadable(&path, &error))
                .masked_as(unreadable(Path::new(MASK), &error))),
        }
    }

    /// Reads a public key from a PEM file.
    pub fn read_public_key(&self, path: &Path) -> Result<PublicKey, Failure> {
        self.parse_public_key(path, &self.read(path)?)
    }

    /// Parses the `content` of the PEM file at `path`.
    pub fn parse_public_key(&self, path: &Path, content: &[u8]) -> Result<PublicKey, Failure> {
        key_file::read_public_key(path, content).map_err(|unusable| {
            let hint = error_hints::unusable_key(path, &unusable);

            // JSON escapes a command's quotes, so repeat it in a form that can be pasted.
            let (_, command) = unusable.split_command();
            let is_kmu = self.console.presentation().persona == Persona::Kmu;
            if is_kmu && (command.is_some() || unusable.has_better_advice()) {
                Failure::with_advice(hint.stable_text(), hint)
            } else {
                Failure::new(hint.stable_text())
            }
        })
    }

    /// Reads the file at `path` if there is one, or else decodes `text` as Base64. `option` is the
    /// option name for the error message.
    pub fn read_file_or_base64(
        &self,
        path: Option<&Path>,
        text: Option<&str>,
        option: &str,
    ) -> Result<Vec<u8>, Failure> {
        match path {
            Some(path) => read(path, MAX_DATA_LENGTH),
            None => base64::decode(text.unwrap_or_default())
                .ok_or_else(|| Failure::new(format!("{option} is not valid Base64."))),
        }
    }

    pub fn write(&self, path: &Path, content: &[u8]) -> Result<(), Failure> {
        write_file(path, content, Readers::Unrestricted)
            .map_err(|error| Failure::new(format!("{} can't be written: {error}", path.display())))
    }

    /// Begins the running command's request on the connection's main session.
    pub fn begin(&mut self, operation: Operation) -> kmu_hsm::Admitted<'_> {
        let request = request(self.connection.command, operation);
        self.connection.session().begin(request)
    }
}

fn read(path: &Path, limit: u64) -> Result<Vec<u8>, Failure> {
    read_bytes(path, limit).map_err(|error| Failure::new(unreadable(path, &error)))
}

fn read_bytes(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let mut content = read_whole(own::open(path)?, limit)?;
    Ok(std::mem::take(&mut *content))
}

fn unreadable(path: &Path, error: &io::Error) -> String {
    format!("{} can't be read: {error}", path.display())
}
