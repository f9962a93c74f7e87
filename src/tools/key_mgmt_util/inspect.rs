//! Runs the commands that start with `$`, which inspect keys and files, and prints their results as
//! text or JSON.

use serde_json::json;

use super::hints::Hints;
use super::output::json;
use crate::hexadecimal;
use crate::shell::Hint;
use crate::shell::inspect::{self, FileInspection, Found, Inspection};
use crate::shell::tool::{Console, LineOutcome};
use crate::tools::common::error_hints;
use crate::tools::common::key_name::{KeyName, plain_label_hint};
use crate::tools::common::key_table::{KeyTable, Layout};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Session, Status};

pub struct Inspector<'a> {
    pub session: &'a mut Session,
    pub hints: &'a Hints,
    pub console: &'a mut dyn Console,
}

impl Inspector<'_> {
    /// Runs an inspection command. `name` is the word after the `$`, such as `keys`.
    pub fn run(self, name: &str, inspection: Inspection<'_>) -> LineOutcome {
        let command = format!("{} {name}", inspect::PREFIX);
        self.console.end_prompt_line();
        match inspection {
            Inspection::Files(files) => self.show_files(&command, files),
            Inspection::Keys(label) => self.show_keys(&command, label),
        }
    }

    fn show_files(mut self, command: &str, files: FileInspection<'_>) -> LineOutcome {
        let contents = match files.run() {
            Ok(contents) => contents,
            Err(failure) => return self.fail(command, &failure.to_string()),
        };

        if self.console.presentation().is_json() {
            let result = match contents {
                Found::Text(text) => json!({ "contents": *text }),
                Found::Bytes(bytes) => json!({ "hex": hexadecimal::encode(&bytes) }),
                Found::Names(names) => json!({ "files": names }),
                Found::SameContents => json!({}),
            };
            self.console.print(&json::inspection_line(command, Ok(result)));
        } else {
            self.console.print(&inspect::output(&Ok(contents)));
        }
        LineOutcome::Nothing
    }

    fn show_keys(mut self, command: &str, label: Option<&str>) -> LineOutcome {
        let keys = match self.session.own_keys(label).into_result() {
            Ok(keys) => keys,
            Err(status) => {
                let outcome = self.fail(command, &status.code.text());
                if let Some(hint) = self.listing_hint(&status) {
                    self.console.advise(&hint);
                }
                return outcome;
            }
        };

        let mut table = KeyTable::new(Layout::Full, self.session.user_names());
        for entry in &keys {
            table.add(&entry.index, entry.key.as_ref());
        }
        self.print_table(command, &table);

        if keys.is_empty()
            && let Some(label) = label
        {
            self.console.note_empty_listing();
            if KeyName::parse(label).is_some() {
                self.console.warn(&plain_label_hint(command));
            }
        }
        LineOutcome::Nothing
    }

    fn print_table(&mut self, command: &str, table: &KeyTable) {
        if self.console.presentation().is_json() {
            let result = json!({ "keys": table.to_json() });
            self.console.print(&json::inspection_line(command, Ok(result)));
        } else {
            self.console.print(&table.to_text());
        }
    }

    /// Explains why the user's keys couldn't be listed.
    fn listing_hint(&mut self, status: &Status) -> Option<Hint> {
        match status.code {
            ReturnCode::NOT_LOGGED_IN => Some(self.hints.login(self.session, self.console)),
            ReturnCode::INVALID_USER_TYPE => Some("only crypto users (CU) have keys".into()),
            _ => error_hints::explanation(status),
        }
    }

    fn fail(&mut self, command: &str, message: &str) -> LineOutcome {
        self.console.note_error(message);
        if self.console.presentation().is_json() {
            self.console.print(&json::inspection_line(command, Err(message)));
        } else {
            self.console.print_failure(&format!("{message}\n"));
        }
        LineOutcome::Failed
    }
}
