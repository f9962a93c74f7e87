//! The report of `kmu run`: what the program asked for, what changed, and what deserves a warning.

use std::path::Path;

use serde_json::{Value, json};

use super::calls::{Call, Calls};
use super::differences::Severity;
use super::item::Item;
use super::process::Status;
use super::snapshot::{LOCKED, Snapshot, User};
use super::testbed::{ClusterCopy, Testbed};
use super::{Error, untriggered};
use crate::shell::output::escape::{escape_controls, escape_json};
use crate::shell::presentation::Format;
use crate::tools::key_table::{KeyTable, Layout, Row};
use kmu_cluster_setup::run::Progress;

const NO_REQUEST: &str = "the program made no request; if it calls the tools in /opt/cloudhsm, \
    run sudo kmu install once";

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
        copy: &ClusterCopy,
        directory: &Path,
        progress: &Progress,
        status: Option<Status>,
    ) -> Result<Self, Error> {
        let mut warnings = untriggered::warnings(&testbed.scenario, progress);
        let calls = Calls::new(copy.run.events()?, directory);
        let before = &testbed.before;
        let after = testbed.inspector.snapshot(&copy.run.cluster(), Some(before))?;
        let keys =
            Changes { removed: keys_only_in(before, &after), added: keys_only_in(&after, before) };
        let users = Changes::between(&before.users, &after.users);
        let items = Changes::between(&before.items, &after.items);

        if status == Some(Status::SUCCESS) {
            warnings.extend(calls.rejections());
        }
        let mut notes = Vec::new();
        for (handle, old) in &before.keys {
            // The table has no column for most attributes.
            if let Some(new) = after.keys.get(handle).filter(|new| *new != old) {
                let names = new.attributes.differing_from(&old.attributes);
                notes.push(match names.is_empty() {
                    true => format!("key {handle} has changed, or was replaced"),
                    false => format!("key {handle} has changed ({names})"),
                });
            }
        }
        warnings.extend(calls.unfinished());
        warnings.extend(calls.difference_messages(Severity::Warning));
        notes.extend(calls.difference_messages(Severity::Note));
        if calls.was_unreachable {
            notes.push(UNREACHABLE.to_owned());
        } else if calls.requests().is_empty() {
            warnings.push(NO_REQUEST.to_owned());
        }
        if !testbed.inspector.is_unlocked() && !keys.is_empty() {
            notes.push(format!("some attributes are shown as ?, because {LOCKED}"));
        }
        if !testbed.inspector.is_unlocked() && items.marked().any(|(_, it)| it.is_unreadable()) {
            notes.push(format!("some records are unreadable, because {LOCKED}"));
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
        let mut lines = Vec::new();
        for (heading, body) in
            [("Requests", self.request_lines()), ("Changes", self.change_lines())]
        {
            lines.push(heading.to_owned());
            lines.extend(if body.is_empty() { vec![String::from("  none")] } else { body });
        }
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
        let line = |numbers: &[Call], call: &Call| {
            let injected = if call.is_injected { " (injected)" } else { "" };
            let (numbers, result) = (number_range(numbers), call.result_text());
            format!(
                "{numbers:>7}  {:width$}  {:COMMAND_WIDTH$}  {result}{injected}",
                call.client, call.text
            )
        };
        let mut lines = Vec::new();
        for repeated in loops(&self.calls.list) {
            let (Loop { body, all }, times) = (&repeated, repeated.times());
            if let [call] = body
                && times > 1
            {
                lines.push(format!("{}, {times} times", line(all, call)));
                continue;
            }
            lines.extend(body.chunks(1).map(|call| line(call, &call[0])));
            if times > 1 {
                let (numbers, count) = (number_range(&all[body.len()..]), body.len());
                lines.push(format!("{numbers:>7}  (the last {count} lines, {times} times in all)"));
            }
        }
        lines
    }

    fn change_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if !self.keys.is_empty() {
            let (marks, rows): (Vec<_>, Vec<_>) = self.keys.marked().unzip();
            let table =
                KeyTable::of_rows(Layout::Full, rows.into_iter().cloned().collect()).to_text();
            let marked = [' '].into_iter().chain(marks).zip(table.lines());
            lines.extend(marked.map(|(mark, line)| format!("  {mark} {line}")));
        }
        lines.extend(self.users.marked().map(|(mark, user)| format!("  {mark} {user}")));
        lines.extend(self.items.marked().map(|(mark, item)| format!("  {mark} {item}")));
        lines
    }

    fn to_json(&self) -> Value {
        let entry = |call: &Call, times: usize| {
            let numbers: Vec<_> = call.requests.iter().map(|request| request.number).collect();
            json!({
                "numbers": numbers,
                "client": call.client,
                "command": call.text,
                "result": call.result_text(),
                "injected": call.is_injected,
                "times": times,
            })
        };
        let mut requests = Vec::new();
        for repeated in loops(&self.calls.list) {
            requests.extend(repeated.body.iter().map(|call| entry(call, repeated.times())));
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

/// The keys of `snapshot` that `other` lacks, or has in another state.
fn keys_only_in(snapshot: &Snapshot, other: &Snapshot) -> Vec<Row> {
    let mut rows = Vec::new();
    for (handle, row) in &snapshot.key_rows {
        if snapshot.keys.get(handle) != other.keys.get(handle) {
            rows.push(row.clone());
        }
    }
    rows
}

impl<T: Clone + PartialEq> Changes<T> {
    fn between(before: &[T], after: &[T]) -> Self {
        let only_in = |list: &[T], other: &[T]| {
            list.iter().filter(|it| !other.contains(it)).cloned().collect()
        };
        Self { removed: only_in(before, after), added: only_in(after, before) }
    }

    fn is_empty(&self) -> bool {
        self.removed.is_empty() && self.added.is_empty()
    }

    fn marked(&self) -> impl Iterator<Item = (char, &T)> {
        self.removed.iter().map(|it| ('-', it)).chain(self.added.iter().map(|it| ('+', it)))
    }
}

impl Loop<'_> {
    fn times(&self) -> usize {
        self.all.len() / self.body.len()
    }
}

/// Splits `calls` into loops, most of which are a single call that isn't repeated.
fn loops(mut calls: &[Call]) -> Vec<Loop<'_>> {
    let is_same = |(first, second): (&Call, &Call)| {
        (&first.client, &first.text, first.result, first.is_injected, first.requests.len())
            == (
                &second.client,
                &second.text,
                second.result,
                second.is_injected,
                second.requests.len(),
            )
    };
    let mut loops = Vec::new();
    while !calls.is_empty() {
        let with_length = |length: usize| {
            let repeated =
                calls.iter().zip(&calls[length..]).take_while(|pair| is_same(*pair)).count();
            Loop { body: &calls[..length], all: &calls[..length * (1 + repeated / length)] }
        };
        // Among the loops that save the most lines, `max_by_key` takes the last, which is the shortest.
        let candidates = (1..=LONGEST_LOOP.min(calls.len())).rev().map(with_length);
        let Some(best) = candidates.max_by_key(|it| it.all.len() - it.body.len()) else { break };
        calls = &calls[best.all.len()..];
        loops.push(best);
    }
    loops
}

/// The numbers of the requests that `calls` sent, such as `4` or `4-6`.
fn number_range(calls: &[Call]) -> String {
    let numbers = || calls.iter().flat_map(|call| &call.requests).map(|request| request.number);
    match numbers().min().zip(numbers().max()) {
        None => String::from("-"),
        Some((first, last)) if first == last => first.to_string(),
        Some((first, last)) => format!("{first}-{last}"),
    }
}
