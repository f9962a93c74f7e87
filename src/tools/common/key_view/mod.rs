//! What `keys` shows at an interactive prompt: a list that fits the screen, or keys in full.
//!
//! The layout is for people, and may change. Scripts use the table in [`super::key_table`].

mod details;
mod list;
mod text;

use super::error_hints;
use super::key_name::{KeyName, reference};
use super::key_table::{Row, id_text};
use super::tool_kind::ToolKind;
use crate::shell::input::filters::pair;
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

/// What the argument of `keys` selects, besides the keys that have exactly that label.
#[derive(Clone, Copy)]
enum Selector<'a> {
    /// A handle. If no key has it, it is searched for like text.
    Number(Handle),
    /// A label as the tools' commands take it: a name such as `@LABEL`, or `attr.label=LABEL`.
    Name(KeyName<'a>),
    /// Any other word. If no key has it as its label, it is searched for.
    Text,
}

/// Lists the user's keys, or shows those that `wanted` selects, at the prompt of `tool`.
pub fn render(
    session: &mut Session,
    wanted: Option<&str>,
    tool: ToolKind,
    window: Window,
) -> String {
    let lines = match wanted {
        Some(wanted) => show_selected(session, wanted, tool, window),
        None => list_all(session, tool, window),
    };
    session.wipe_traces();

    let lines = lines.unwrap_or_else(|status| text::wrap(&failure(&status), window.columns));
    lines.join("\n") + "\n"
}

/// The labels of the user's newest keys.
pub fn labels(session: &Session) -> Vec<String> {
    let labels = session.newest_own_keys().into_iter().map(|(_, _, label)| label);
    labels.filter(|label| !label.is_empty()).collect()
}

impl Numbering {
    fn of(tool: ToolKind) -> Self {
        match tool {
            ToolKind::KeyMgmtUtil | ToolKind::CloudhsmMgmtUtil => Self::Handles,
            ToolKind::CloudhsmCli => Self::References,
        }
    }

    fn title(self) -> &'static str {
        match self {
            Self::Handles => "handle",
            Self::References => "reference",
        }
    }

    /// Writes `handle` as the tool does.
    fn full(self, handle: Handle) -> String {
        match self {
            Self::Handles => handle.0.to_string(),
            Self::References => reference(handle),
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

impl<'a> Selector<'a> {
    fn parse(word: &'a str) -> Self {
        let number = match pair(word) {
            Some(("attr.label", label)) => return Self::Name(KeyName::of_label(label)),
            Some(("key-reference", number)) => number,
            _ => word,
        };

        if let Some(handle) = parse_handle(number) {
            Self::Number(handle)
        } else if let Some(name) = KeyName::parse(word) {
            Self::Name(name)
        } else {
            Self::Text
        }
    }
}

fn list_all(session: &Session, tool: ToolKind, window: Window) -> Result<Vec<String>, Status> {
    let keys = read_keys(session, None)?;
    if keys.is_empty() {
        return Ok(text::wrap("You have no keys yet.", window.columns));
    }
    Ok(list::lines(&keys, tool, window))
}

/// Shows the keys that `wanted` selects in full. If there are none, searches or says so.
fn show_selected(
    session: &Session,
    wanted: &str,
    tool: ToolKind,
    window: Window,
) -> Result<Vec<String>, Status> {
    let numbering = Numbering::of(tool);
    let selector = Selector::parse(wanted);

    // A label may look like a number or a name. Show both meanings rather than guess.
    let mut keys = read_keys(session, Some(wanted))?;
    match selector {
        Selector::Number(handle) => {
            let all = read_keys(session, None)?.into_iter();
            keys.extend(all.filter(|key| key.row.handle == handle && key.row.label != wanted));
        }
        Selector::Name(KeyName { owner, class, label }) => {
            for key in read_keys(session, Some(label))? {
                let has_owner = owner.is_none_or(|name| name.eq_ignore_ascii_case(&key.row.owner));
                if has_owner && (class.is_none() || key.row.class == class) {
                    keys.push(key);
                }
            }
        }
        Selector::Text => {}
    }
    if !keys.is_empty() {
        return Ok(details::lines(&keys, numbering, window.columns));
    }

    if matches!(selector, Selector::Number(_) | Selector::Text) {
        let found = search(session, wanted)?;
        if !found.is_empty() {
            let heading = format!("No exact match. These labels contain \"{wanted}\":");
            let mut lines = text::wrap(&heading, window.columns);
            lines.extend(list::lines(&found, tool, window.without(&lines.join("\n"))));
            return Ok(lines);
        }
    }

    let message = match selector {
        Selector::Number(_) => {
            format!("None of your keys has the {} or label \"{wanted}\".", numbering.title())
        }
        Selector::Name(KeyName { owner: Some(_), .. }) => {
            format!("None of your own or shared keys has the name \"{wanted}\".")
        }
        Selector::Name(KeyName { class: Some(class), label, .. }) => {
            format!("None of your {class} keys has the label \"{label}\".")
        }
        Selector::Name(KeyName { class: None, label, .. }) => {
            format!("None of your keys has the label \"{label}\".")
        }
        Selector::Text => format!("None of your keys has a label that contains \"{wanted}\"."),
    };
    Ok(text::wrap(&message, window.columns))
}

/// Reads the keys whose labels contain `part`, ignoring case.
fn search(session: &Session, part: &str) -> Result<Vec<ShownKey>, Status> {
    // Unlike lowercase, a letter's uppercase doesn't depend on its position in a word.
    let part = part.to_uppercase();
    let mut keys = read_keys(session, None)?;
    keys.retain(|key| key.row.label.to_uppercase().contains(&part));
    Ok(keys)
}

/// Parses `7` or `0x7`.
fn parse_handle(word: &str) -> Option<Handle> {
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
