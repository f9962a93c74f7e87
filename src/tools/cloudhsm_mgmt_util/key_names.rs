//! Replaces key names such as `@LABEL` with handles, before a command runs.

use super::command::Command;
use super::parameter::Parameter;
use super::secrets;
use super::servers::Servers;
use crate::shell::input::words::{Word, quoted};
use crate::tools::common::key_name::{KeyName, NO_KEY, Unresolved};
use kmu_hsm::key::Class;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;

/// Returns the arguments of `command` with a handle in place of each name, or explains why a name
/// doesn't select a key.
pub fn with_handles(
    command: &Command,
    words: &[Word],
    servers: &Servers,
) -> Result<Vec<Word>, String> {
    let mut resolved = words.to_vec();
    for (at, parameter) in command.values(words) {
        let Some(name) = parameter.key_name(&words[at]) else { continue };
        let Parameter { name: subject, classes, .. } = parameter;

        match resolve(name, classes, servers) {
            Ok(handle) => resolved[at] = Word::new(handle.to_string()),
            Err(reason) if secrets::may_quote(command, words, at) => {
                return Err(format!("{subject} {}: {reason}", quoted(&words[at])));
            }
            Err(reason) => return Err(format!("{subject}: {reason}")),
        }
    }
    Ok(resolved)
}

/// Resolves `name` on the first of the command's servers that has a login. Every server then gets
/// the same handle, even if the command changes the key's label.
fn resolve(name: KeyName<'_>, classes: &[Class], servers: &Servers) -> Result<Handle, String> {
    for number in servers.numbers() {
        let status = match name.resolve(&servers.list[number].session, classes) {
            Ok(handle) => return Ok(handle),
            Err(Unresolved::NotFound(reason) | Unresolved::Ambiguous(reason)) => {
                return Err(reason);
            }
            Err(Unresolved::LookupFailed(status)) => status,
        };

        match status.code {
            ReturnCode::NOT_LOGGED_IN => {}
            ReturnCode::INVALID_USER_TYPE => {
                return Err(String::from(
                    "only crypto users own keys, so name the key's owner, as in OWNER/@LABEL",
                ));
            }
            _ => return Err(format!("the keys can't be read: {status}")),
        }
    }
    Ok(NO_KEY)
}
