//! What `keys` shows at an interactive prompt: a list that fits the screen, or keys in full.
//!
//! The layout is for people, and may change. Scripts use the table in [`super::key_table`].

mod details;
mod list;
mod text;

use super::error_hints;
use super::key_table::{Row, id_text};
use crate::shell::output::wrap::Window;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Session, Status};

/// What a tool calls a key's number, and how it writes it.
#[derive(Clone, Copy, Debug)]
pub enum Numbering {
    /// The decimal handles of the SDK 3 tools.
    Handles,
    /// The hexadecimal key references of `cloudhsm-cli`.
    References,
}

/// A key that the user owns, or that is shared with the user.
#[derive(Debug)]
struct ShownKey {
    row: Row,
    /// All attributes; `None` if the key's record is damaged.
    key: Option<Key>,
    is_owned: bool,
}

/// Lists the user's keys, or shows those whose number or label is `wanted` in full. No line is
/// wider than `window`.
pub fn render(
    session: &mut Session,
    wanted: Option<&str>,
    numbering: Numbering,
    window: Window,
) -> String {
    let keys = match wanted {
        Some(wanted) => matching_keys(session, wanted),
        None => read_keys(session, None),
    };
    session.wipe_traces();

    let lines = match keys {
        Err(status) => text::wrap(&failure(&status), window.columns),
        Ok(keys) if keys.is_empty() => text::wrap(&no_keys(wanted, numbering), window.columns),
        Ok(keys) if wanted.is_some() => details::lines(&keys, numbering, window.columns),
        Ok(keys) => list::lines(&keys, numbering, window),
    };
    lines.join("\n") + "\n"
}

/// The labels of the user's newest keys.
pub fn labels(session: &Session) -> Vec<String> {
    let labels = session.newest_own_keys().into_iter().map(|(_, _, label)| label);
    labels.filter(|label| !label.is_empty()).collect()
}

impl Numbering {
    fn title(self) -> &'static str {
        match self {
            Self::Handles => "handle",
            Self::References => "reference",
        }
    }

    /// Writes `handle` as the tool does.
    pub fn full(self, handle: Handle) -> String {
        match self {
            Self::Handles => handle.0.to_string(),
            Self::References => format!("{:#018x}", handle.0),
        }
    }

    /// Writes `handle` without leading zeros, which the tool accepts too.
    fn short(self, handle: Handle) -> String {
        match self {
            Self::Handles => handle.0.to_string(),
            Self::References => format!("{:#x}", handle.0),
        }
    }
}

/// Returns the keys whose number or label is `wanted`.
fn matching_keys(session: &Session, wanted: &str) -> Result<Vec<ShownKey>, Status> {
    if let Some(handle) = parse_handle(wanted) {
        let mut keys = read_keys(session, None)?;
        keys.retain(|key| key.row.handle == handle || key.row.label == wanted);
        return Ok(keys);
    }

    let keys = read_keys(session, Some(wanted))?;
    if keys.is_empty() {
        // Other commands take a label with one of these prefixes, so people type them here too.
        for prefix in ["@", "attr.label="] {
            if let Some(label) = wanted.strip_prefix(prefix) {
                return read_keys(session, Some(label));
            }
        }
    }
    Ok(keys)
}

/// Parses `7`, `0x7` or `key-reference=0x7`.
fn parse_handle(word: &str) -> Option<Handle> {
    let word = word.strip_prefix("key-reference=").unwrap_or(word);
    let number = match word.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16),
        None => word.parse(),
    };
    number.ok().map(Handle)
}

/// Reads the user's keys, or those with this `label`, oldest first.
fn read_keys(session: &Session, label: Option<&str>) -> Result<Vec<ShownKey>, Status> {
    let stored_keys = session.own_keys(label).into_result()?;
    let users = session.user_names();

    let mut keys = Vec::new();
    for stored in stored_keys {
        let row =
            Row::new(&stored.index, stored.key.as_ref(), &users).with_id(id_text(&stored.index.id));
        let is_owned =
            session.user().is_some_and(|(_, name)| name.eq_ignore_ascii_case(&row.owner));
        keys.push(ShownKey { row, key: stored.key, is_owned });
    }
    Ok(keys)
}

fn no_keys(wanted: Option<&str>, numbering: Numbering) -> String {
    match wanted {
        Some(wanted) => {
            format!("None of your keys has the {} or label \"{wanted}\".", numbering.title())
        }
        None => String::from("You have no keys yet."),
    }
}

fn failure(status: &Status) -> String {
    match status.code {
        ReturnCode::NOT_LOGGED_IN | ReturnCode::INVALID_USER_TYPE => {
            String::from("No crypto user is logged in. Log in as one, or start kmu with --login.")
        }
        _ => format!("The keys can't be read: {}", error_hints::text(status)),
    }
}

#[cfg(test)]
mod tests;
