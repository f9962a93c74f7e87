//! Builds the translated script, and tracks the state that carries over between commands, such as
//! key handles, password variables and who is logged in.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::path::Path;

use super::login_state::LoginState;
use super::new_command::{CommandKind, NewCommand};
use super::syntax::Tree;
use super::word::ShellWord;
use crate::shell::output::wrap::{break_at, fill};
use crate::shell::quoting::quoted;
use kmu_cluster_setup::typography;
use kmu_hsm::settings::InitialUser;

const TODO: &str = "TODO: ";

/// Shell lines that exit unless the `cloudhsm-cli` credentials are set in the environment. They are
/// added when a command needs a login but the input hasn't logged in yet. A translated shell script
/// doesn't get them.
const REQUIRE_LOGIN: &str =
    ": \"${CLOUDHSM_ROLE:?Set it first}\"\n: \"${CLOUDHSM_PIN:?Set it first}\"\n";

/// The column at which comments and commands are wrapped.
const WIDTH: usize = 100;

/// A user's password in the original script.
#[derive(PartialEq, Eq)]
pub struct Credential {
    /// The user's name in shell syntax.
    pub user: String,
    /// The literal password, or `None` if the script doesn't give it.
    pub password: Option<String>,
}

#[derive(Default)]
pub struct ScriptWriter<'a> {
    /// The cluster's users, in order of ID starting at 1.
    pub users: &'a [InitialUser],
    /// Maps key handles in the input to the shell variables that hold the keys' `cloudhsm-cli`
    /// references.
    pub references: HashMap<String, String>,
    /// The position in the file being translated, for use in messages, such as "Line 3 of the old
    /// script".
    pub line: Option<String>,
    /// Whether the commands being translated are part of a shell script.
    pub is_for_shell: bool,
    /// Whether the input is handwritten, such as a runbook, a list of commands or a pasted
    /// transcript. Such input may contain placeholders, and its comments are kept.
    pub is_handwritten: bool,
    /// The variables that stand for a runbook's placeholders.
    pub placeholders: BTreeSet<String>,
    /// Whether the users come from a cluster file rather than kmu's default cluster.
    pub has_cluster_file: bool,
    /// Maps each password variable, such as `BOB_PASSWORD`, to the password that it replaces.
    pub passwords: BTreeMap<String, Credential>,
    pub login_state: LoginState,
    /// Whether the translated script already sets or checks `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`.
    pub has_credentials: bool,
    text: String,
    /// The comments queued to be written above the next command.
    comments: Vec<String>,
    emitted: HashSet<String>,
    pub needs_attention: bool,
}

impl<'a> ScriptWriter<'a> {
    pub fn new(users: &'a [InitialUser]) -> Self {
        Self { users, ..Self::default() }
    }

    /// Writes the first lines of a shell script.
    pub fn begin(&mut self, shebang: &str, file: &Path) {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        self.write(shebang);
        let name = name.replace(char::is_control, " ");
        self.write(&format!("# Translated from {name} for cloudhsm-cli."));
    }

    /// Prefixes `what` with the current location, such as "Line 3 of the old script".
    pub fn with_location(&self, what: &str) -> String {
        format!("{} {what}", self.line.as_deref().unwrap_or("This line of the old script"))
    }

    /// Adds a comment above the next command, unless the same note was already added.
    pub fn note(&mut self, text: &str) {
        if self.emitted.insert(text.to_owned()) {
            self.comments.push(text.to_owned());
        }
    }

    /// Queues a comment from the source, including its `#`, to be written above the next command.
    pub fn keep_comment(&mut self, comment: &str) {
        self.comments.push(comment.to_owned());
    }

    /// Adds `text`, a warning about a change in an output file's format, as a comment. In a shell
    /// script it becomes a TODO, because other commands in the script may read the file.
    pub fn warn_of_file(&mut self, text: &str) {
        if self.is_for_shell { self.add_todo(text) } else { self.note(text) }
    }

    /// Adds a TODO about the next command.
    pub fn add_todo(&mut self, text: &str) {
        self.comments.push(format!("{TODO}{text}"));
        self.needs_attention = true;
    }

    /// Returns the translation of `line`. If there is none, adds a TODO that says why and returns
    /// an empty command.
    pub fn or_todo(&mut self, translation: Result<NewCommand, String>, line: &str) -> NewCommand {
        let reason = match translation {
            Ok(command) => return command,
            Err(reason) => reason,
        };

        self.add_todo(&reason);
        if let Some(cause) = typography::in_line(line) {
            self.add_todo(&self.with_location(&format!("{cause}.")));
        }
        NewCommand::default()
    }

    /// Removes and returns the pending comments.
    pub fn take_comments(&mut self) -> Vec<String> {
        std::mem::take(&mut self.comments)
    }

    /// Discards the comments queued for a command that turned out to be untranslatable. Also
    /// removes them from `emitted`, so that `note` can add them again for a later command.
    pub fn forget_comments(&mut self) {
        for comment in self.take_comments() {
            self.emitted.remove(comment.strip_prefix(TODO).unwrap_or(&comment));
        }
    }

    /// Writes the pending comments, then `line`.
    pub fn write(&mut self, line: &str) {
        let code = line.trim_start_matches([' ', '\t']);
        self.write_comments(&line[..line.len() - code.len()]);
        self.text += line;
        self.text.push('\n');
    }

    /// Writes the pending comments.
    pub fn write_comments(&mut self, indent: &str) {
        for comment in self.take_comments() {
            self.text += &comment_lines(&comment, indent);
        }
    }

    /// Writes the queued comments, followed by `command` unless it is empty. A
    /// credentials check or a new login is written first if the command needs one.
    pub fn write_command(&mut self, command: &NewCommand) {
        if command.kind == CommandKind::Nothing {
            return self.write_comments("");
        }

        let lacks_login = command.kind == CommandKind::Authenticated && !self.has_credentials;
        if lacks_login && !self.is_for_shell {
            self.has_credentials = true;
            self.text += REQUIRE_LOGIN;
        }
        if let Some(login) = self.login_state.login_before(command.kind) {
            self.write(&command_lines(&login, ""));
        }
        self.write(&command_lines(&command.text, ""));
    }

    /// Returns the finished script.
    pub fn into_text(self) -> String {
        self.text
    }

    /// Returns a `cloudhsm-cli` filter that selects the key with this handle.
    pub fn key(&mut self, handle: &ShellWord) -> String {
        let Some(value) = &handle.value else {
            return format!("key-reference={}", handle.written);
        };
        if let Some(variable) = self.references.get(value) {
            return format!("key-reference=\"${variable}\"");
        }

        // Nothing shows where this literal handle came from, so ask the user to check it, once.
        let todo = format!(
            "Check that key {value} is the right key, here and below: cloudhsm-cli key list \
             --verbose --filter key-reference={value} shows it. You can also select a key with \
             attr.label=LABEL attr.class=CLASS."
        );
        if self.emitted.insert(todo.clone()) {
            self.add_todo(&todo);
        }
        format!("key-reference={}", quoted(value))
    }

    /// The shell-quoted name of the user with this ID.
    pub fn user(&mut self, id: &str) -> Result<String, String> {
        // User IDs start at 1.
        let index = id.parse::<usize>().ok().and_then(|id| id.checked_sub(1));
        let user = index.and_then(|index| self.users.get(index));
        let advice = "List your users in a cluster file and run kmu --cluster FILE translate.";
        let Some(InitialUser { name, .. }) = user else {
            return Err(format!(
                "cloudhsm-cli identifies users by name, and kmu doesn't know the name of user \
                 {id}. {advice}"
            ));
        };

        if !self.has_cluster_file {
            self.add_todo(&format!(
                "In kmu's default cluster, user {id} is {name}, but yours may differ. {advice}"
            ));
        }
        Ok(quoted(name))
    }
}

/// Formats `comment` as wrapped, indented `#` lines. If it already starts with `#`, as one from the
/// original script does, it isn't wrapped.
pub fn comment_lines(comment: &str, indent: &str) -> String {
    // Replace control characters, because text after a newline would run as a command.
    let comment = comment.replace(char::is_control, " ");
    if comment.starts_with('#') {
        return format!("{indent}{comment}\n");
    }
    fill(&comment, WIDTH - 2, 0).split('\n').map(|line| format!("{indent}# {line}\n")).collect()
}

/// Splits a long command into lines joined by backslashes. Each line break goes in front of an
/// option that starts with `--`, but never inside a nested command.
pub fn command_lines(command: &str, indent: &str) -> String {
    let tree = Tree::read(command);
    let words = tree.outer_commands().flat_map(|at| tree.words(at));
    let options = words.filter(|at| tree.text(*at).starts_with("--"));
    let spaces = options.filter_map(|at| tree.start(at).checked_sub(1));
    break_at(command, spaces, WIDTH - 2 - indent.len().min(WIDTH / 2), 0)
        .join(&format!(" \\\n{indent}  "))
}
