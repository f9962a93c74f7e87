//! The report of `kmu run`: what the program asked for, what changed, and what deserves a warning.

use std::path::Path;
use std::slice;

use serde_json::{Value, json};

use super::calls::{Call, Calls};
use super::item::Item;
use super::process::Status;
use super::snapshot::{LOCKED, Snapshot, User};
use super::testbed::{ClusterCopy, Testbed};
use super::{Error, untriggered};
use crate::shell::output::escape::{escape_controls, escape_json};
use crate::shell::presentation::Format;
use crate::tools::common::differences::Severity;
use crate::tools::common::key_table::{KeyTable, Layout, Row};
use kmu_cluster_setup::run::Progress;

// The headings of a text report.
const REQUESTS: &str = "Requests";
const CHANGES: &str = "Changes";

const NO_REQUEST: &str = "the program made no request; if it calls the tools in /opt/cloudhsm, \
    run sudo \"$(command -v kmu)\" install once";

/// The wording of [`NO_REQUEST`] that saved reports may still have.
const DEPRECATED_NO_REQUEST: &str = "the program made no request; if it calls the tools in \
    /opt/cloudhsm, run sudo kmu install once";

const UNREACHABLE: &str = "a tool or library couldn't connect, because no HSM was up";

/// The most calls in a sequence whose repetitions are collapsed.
const LONGEST_LOOP: usize = 8;

/// The width of the column of commands. It is fixed, so that a change to one command changes only
/// one line of the report.
const COMMAND_WIDTH: usize = 44;

pub struct Report {
    pub calls: Calls,
    keys: Changes<Row>,
    users: Changes<User>,
    items: Changes<Item>,
    pub warnings: Vec<String>,
    notes: Vec<String>,
    /// `None` if the program is still running at the timeout of a sweep.
    status: Option<Status>,
}

/// The difference between two lists. An item that changed is both removed and added.
struct Changes<T> {
    removed: Vec<T>,
    added: Vec<T>,
}

/// A sequence of calls, and its repetitions.
struct Loop<'a> {
    body: &'a [Call],
    /// The calls of all iterations, including the first.
    all: &'a [Call],
}

impl Report {
    /// Reports on a program that was started in `directory`.
    pub fn new(
        testbed: &Testbed,
        cluster: &ClusterCopy,
        directory: &Path,
        progress: &Progress,
        status: Option<Status>,
    ) -> Result<Self, Error> {
        let calls = cluster.calls(directory)?;
        let before = &testbed.before;
        let after = testbed.snapshot(cluster)?;
        let keys =
            Changes { removed: keys_only_in(before, &after), added: keys_only_in(&after, before) };
        let users = Changes::between(&before.users, &after.users);
        let items = Changes::between(&before.items, &after.items);

        let mut warnings = untriggered::warnings(&testbed.scenario, progress);
        warnings.extend(call_warnings(&calls, status));

        let mut notes = changed_key_notes(before, &after);
        notes.extend(calls.difference_messages(Severity::Note));
        if calls.was_unreachable {
            notes.push(UNREACHABLE.to_owned());
        }
        if !testbed.inspector.is_unlocked() {
            notes.extend(locked_cluster_notes(&keys, &items));
        }
        Ok(Self { calls, keys, users, items, warnings, notes, status })
    }

    pub fn render(&self, format: Format) -> String {
        match format {
            Format::Text => self.lines().iter().map(|line| escape_controls(line) + "\n").collect(),
            Format::Json => escape_json(&format!("{:#}", self.to_json())) + "\n",
        }
    }

    fn lines(&self) -> Vec<String> {
        let mut lines = section(REQUESTS, self.request_lines());
        lines.extend(section(CHANGES, self.change_lines()));
        lines.extend(self.warnings.iter().map(|warning| format!("warning: {warning}")));
        lines.extend(self.notes.iter().map(|note| format!("note: {note}")));
        lines.push(match self.status {
            Some(status) => format!("The program {status}."),
            None => String::from("The program didn't exit in time."),
        });
        lines
    }

    fn request_lines(&self) -> Vec<String> {
        let width = self.calls.list.iter().map(|call| call.client.len()).max().unwrap_or(0);
        loops(&self.calls.list).iter().flat_map(|repeated| repeated.lines(width)).collect()
    }

    fn change_lines(&self) -> Vec<String> {
        let mut lines = self.key_change_lines();
        lines.extend(self.users.marked().map(|(mark, user)| format!("  {mark} {user}")));
        lines.extend(self.items.marked().map(|(mark, item)| format!("  {mark} {item}")));
        lines
    }

    /// The table of removed and added keys, with a mark before each row.
    fn key_change_lines(&self) -> Vec<String> {
        if self.keys.is_empty() {
            return Vec::new();
        }

        let rows = self.keys.marked().map(|(_, row)| row.clone()).collect();
        let table = KeyTable::of_rows(Layout::Full, rows).to_text();
        let mut table_lines = table.lines();
        let header = table_lines.next().unwrap_or_default();

        let mut lines = vec![format!("    {header}")];
        for ((mark, _), line) in self.keys.marked().zip(table_lines) {
            lines.push(format!("  {mark} {line}"));
        }
        lines
    }

    fn to_json(&self) -> Value {
        let mut requests = Vec::new();
        for repeated in loops(&self.calls.list) {
            requests.extend(repeated.body.iter().map(|call| call_json(call, repeated.times())));
        }

        let keys = |rows: &[Row]| KeyTable::of_rows(Layout::Full, rows.to_vec()).to_json();
        let mut report = json!({
            "requests": requests,
            "keys": { "removed": keys(&self.keys.removed), "added": keys(&self.keys.added) },
            "users": { "removed": self.users.removed, "added": self.users.added },
            "warnings": self.warnings,
            "notes": self.notes,
            "status": self.status.map(Status::number),
        });
        if !self.items.is_empty() {
            report["others"] = json!({ "removed": self.items.removed, "added": self.items.added });
        }
        report
    }
}

/// Says which changes can't be shown in full while the cluster is locked.
fn locked_cluster_notes(keys: &Changes<Row>, items: &Changes<Item>) -> Vec<String> {
    let mut notes = Vec::new();
    if !keys.is_empty() {
        notes.push(format!("some attributes are shown as ?, because {LOCKED}"));
    }
    if items.marked().any(|(_, item)| item.is_unreadable()) {
        notes.push(format!("some records are unreadable, because {LOCKED}"));
    }
    notes
}

/// Whether `text` is a report that kmu wrote, in either format.
pub fn is_report(text: &str) -> bool {
    if let Ok(Value::Object(members)) = serde_json::from_str(text) {
        return ["requests", "keys", "users", "status"]
            .iter()
            .all(|name| members.contains_key(*name));
    }
    let mut lines = text.lines().skip_while(|line| line.is_empty());
    lines.next() == Some(REQUESTS) && lines.any(|line| line == CHANGES)
}

/// Updates the deprecated wording in a saved report, so that the report still matches.
pub fn with_current_wording(saved: &str, format: Format) -> String {
    match format {
        Format::Text => saved.replace(DEPRECATED_NO_REQUEST, NO_REQUEST),
        Format::Json => {
            let quoted = |text| Value::from(text).to_string();
            saved.replace(&quoted(DEPRECATED_NO_REQUEST), &quoted(NO_REQUEST))
        }
    }
}

fn call_warnings(calls: &Calls, status: Option<Status>) -> Vec<String> {
    let mut warnings = Vec::new();
    // A program that failed may have noticed the rejection itself.
    if status == Some(Status::SUCCESS) {
        warnings.extend(calls.rejections());
    }
    warnings.extend(calls.unfinished());
    warnings.extend(calls.difference_messages(Severity::Warning));
    if calls.requests().is_empty() && !calls.was_unreachable {
        warnings.push(NO_REQUEST.to_owned());
    }
    warnings
}

/// Says how each existing key has changed, because the table has no column for most attributes.
fn changed_key_notes(before: &Snapshot, after: &Snapshot) -> Vec<String> {
    let mut notes = Vec::new();
    for (handle, old) in &before.keys {
        let Some(new) = after.keys.get(handle) else { continue };
        if new == old {
            continue;
        }

        let names = new.attributes.differing_from(&old.attributes);
        if names.is_empty() {
            notes.push(format!("key {handle} has changed, or was replaced"));
        } else {
            notes.push(format!("key {handle} has changed ({names})"));
        }
    }
    notes
}

/// The keys of `snapshot` that `other` lacks, or has in another state.
fn keys_only_in(snapshot: &Snapshot, other: &Snapshot) -> Vec<Row> {
    let mut rows = Vec::new();
    for (handle, row) in &snapshot.key_table {
        if snapshot.keys.get(handle) != other.keys.get(handle) {
            rows.push(row.clone());
        }
    }
    rows
}

impl<T: Clone + PartialEq> Changes<T> {
    fn between(before: &[T], after: &[T]) -> Self {
        Self {
            removed: before.iter().filter(|item| !after.contains(item)).cloned().collect(),
            added: after.iter().filter(|item| !before.contains(item)).cloned().collect(),
        }
    }

    fn is_empty(&self) -> bool {
        self.removed.is_empty() && self.added.is_empty()
    }

    fn marked(&self) -> impl Iterator<Item = (char, &T)> {
        self.removed.iter().map(|item| ('-', item)).chain(self.added.iter().map(|item| ('+', item)))
    }
}

impl<'a> Loop<'a> {
    /// The loop at the start of `calls` whose body has `length` calls.
    fn at_start(calls: &'a [Call], length: usize) -> Self {
        let body = &calls[..length];
        let iterations = calls.chunks_exact(length).take_while(|next| look_alike(body, next));
        Self { body, all: &calls[..length * iterations.count()] }
    }

    fn times(&self) -> usize {
        self.all.len() / self.body.len()
    }

    /// The calls after the first iteration.
    fn repeats(&self) -> &'a [Call] {
        &self.all[self.body.len()..]
    }

    fn lines(&self, client_width: usize) -> Vec<String> {
        let times = self.times();
        if let [call] = self.body
            && times > 1
        {
            let line = call_line(&number_range(self.all), call, client_width);
            return vec![format!("{line}, {times} times")];
        }

        let mut lines = Vec::new();
        for call in self.body {
            lines.push(call_line(&number_range(slice::from_ref(call)), call, client_width));
        }
        if times > 1 {
            let numbers = number_range(self.repeats());
            let count = self.body.len();
            lines.push(format!("{numbers:>7}  (the last {count} lines, {times} times in all)"));
        }
        lines
    }
}

/// Splits `calls` into loops, most of which are a single call that isn't repeated.
fn loops(mut calls: &[Call]) -> Vec<Loop<'_>> {
    let mut loops = Vec::new();
    while !calls.is_empty() {
        // Take the shortest of the loops that save the most lines.
        let mut best = Loop::at_start(calls, 1);
        for length in 2..=LONGEST_LOOP.min(calls.len()) {
            let candidate = Loop::at_start(calls, length);
            if candidate.repeats().len() > best.repeats().len() {
                best = candidate;
            }
        }

        calls = &calls[best.all.len()..];
        loops.push(best);
    }
    loops
}

/// Whether two sequences of calls differ only in their request numbers.
fn look_alike(calls: &[Call], others: &[Call]) -> bool {
    calls.iter().zip(others).all(|(call, other)| {
        call.client == other.client
            && call.text == other.text
            && call.result == other.result
            && call.is_injected == other.is_injected
            && call.requests.len() == other.requests.len()
    })
}

fn section(heading: &str, mut lines: Vec<String>) -> Vec<String> {
    if lines.is_empty() {
        lines.push(String::from("  none"));
    }
    lines.insert(0, heading.to_owned());
    lines
}

fn call_line(numbers: &str, call: &Call, client_width: usize) -> String {
    let Call { client, text, .. } = call;
    let result = call.result_text();
    let injected = if call.is_injected { " (injected)" } else { "" };
    format!("{numbers:>7}  {client:client_width$}  {text:COMMAND_WIDTH$}  {result}{injected}")
}

fn call_json(call: &Call, times: usize) -> Value {
    let numbers: Vec<_> = call.requests.iter().map(|request| request.number).collect();
    json!({
        "numbers": numbers,
        "client": call.client,
        "command": call.text,
        "result": call.result_text(),
        "injected": call.is_injected,
        "times": times,
    })
}

/// The numbers of the requests that `calls` sent, such as `4` or `4-6`.
fn number_range(calls: &[Call]) -> String {
    let requests = calls.iter().flat_map(|call| &call.requests);
    let mut numbers: Vec<_> = requests.map(|request| request.number).collect();
    numbers.sort_unstable();
    match numbers[..] {
        [] => String::from("-"),
        [only] => only.to_string(),
        [first, .., last] => format!("{first}-{last}"),
    }
}
