//! Turns the events in a run's journal into the list of calls that its program made.

use std::collections::HashMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::calls::{Call, Calls, Creation, Reliance};
use crate::files::private_dir::temp_dir;
use crate::shell::input::secrets::MASK;
use crate::shell::input::words::quoted;
use crate::tools::cloudhsm_cli;
use crate::tools::common::differences;
use kmu_cluster_setup::run::journal::{Argument, CallResult, Difference, Event, Thread};

/// `directory` is the directory that the program was started in.
pub fn read_calls(events: Vec<(Thread, Event)>, directory: &Path) -> Calls {
    let has_client = !events.is_empty();
    let mut reader = Reader {
        calls: Calls::default(),
        files: FileNames::new(directory),
        unfinished: HashMap::new(),
        spans: Vec::new(),
        position: 0,
    };
    for (thread, event) in events {
        reader.read(thread, event);
        reader.position += 1;
    }

    let mut calls = Calls { overlapped: reader.has_overlap(), has_client, ..reader.calls };
    collect_failures(&mut calls);
    calls.list.retain(Call::is_listed);
    calls
}

/// Lists the failed calls, and notes whether the program made progress after the last one.
fn collect_failures(calls: &mut Calls) {
    for call in &calls.list {
        if call.has_failed() && !call.is_probe() {
            calls.failures.push(call.clone());
            calls.ends_with_failure = true;
        } else if call.is_progress() {
            calls.ends_with_failure = false;
        }
    }
}

struct Reader<'a> {
    calls: Calls,
    files: FileNames<'a>,
    /// The index in `calls.list` of each thread's unfinished call.
    unfinished: HashMap<Thread, usize>,
    /// The positions in the journal of each call's first and last event.
    spans: Vec<Range<usize>>,
    /// The position of the current event.
    position: usize,
}

impl Reader<'_> {
    fn read(&mut self, thread: Thread, event: Event) {
        let begins_call = matches!(event, Event::Command(..));
        if !begins_call && let Some(&index) = self.unfinished.get(&thread) {
            self.spans[index].end = self.position;
        }

        match event {
            Event::Command(client, arguments) => self.begin_command(thread, client, arguments),
            Event::Sent(request) => {
                self.current_or_new(thread, &request.name).requests.push(request)
            }
            Event::Injected(name) => self.current_or_new(thread, &name).is_injected = true,
            Event::Opened => {}
            Event::Refused(name) => self.current_or_new(thread, &name).is_refused = true,
            Event::Reason(reason) => {
                if let Some(call) = self.current(thread) {
                    call.reasons.push(reason);
                }
            }
            Event::Cause(cause) => {
                if let Some(call) = self.current(thread) {
                    call.cause = Some(cause);
                }
            }
            Event::Ended(client, result) => self.end(thread, client, result),
            Event::Exported(handle) => {
                if let Some(call) = self.current(thread) {
                    call.exported = Some(handle);
                }
            }
            Event::Created { handle, request, label } => {
                self.calls.creations.insert(handle, Creation { request, label });
            }
            Event::Deleted { handle, request } => {
                self.calls.deletions.insert(handle, request);
            }
            Event::Unreachable => self.calls.was_unreachable = true,
            Event::Forgave(tool, difference) => self.add_difference(thread, &tool, difference),
        }
    }

    fn begin_command(&mut self, thread: Thread, client: String, arguments: Vec<Argument>) {
        let words: Vec<_> = arguments.iter().map(|argument| self.files.word(argument)).collect();
        let name = command_name(&client, &arguments);
        self.begin(
            thread,
            Call { client, name, arguments, text: words.join(" "), ..Call::default() },
        );
    }

    fn begin(&mut self, thread: Thread, call: Call) {
        self.unfinished.insert(thread, self.calls.list.len());
        self.calls.list.push(call);
        self.spans.push(self.position..self.position);
    }

    fn current(&mut self, thread: Thread) -> Option<&mut Call> {
        self.calls.list.get_mut(*self.unfinished.get(&thread)?)
    }

    /// A library's call begins with its first request, and is named after it.
    fn current_or_new(&mut self, thread: Thread, name: &str) -> &mut Call {
        if !self.unfinished.contains_key(&thread) {
            self.begin(thread, Call { text: name.to_owned(), ..Call::default() });
        }
        &mut self.calls.list[self.unfinished[&thread]]
    }

    fn end(&mut self, thread: Thread, client: String, result: CallResult) {
        let Some(index) = self.unfinished.remove(&thread) else { return };
        let call = &mut self.calls.list[index];
        call.client = client;
        call.result = Some(result);
    }

    fn add_difference(&mut self, thread: Thread, tool: &str, difference: Difference) {
        let Some(known) = differences::find(tool, difference) else { return };
        if !self.calls.relies_on(difference) {
            let command = self.current(thread).map(|call| call.text.clone());
            self.calls.differences.push(Reliance { known, command });
        }
    }

    /// Whether a call that sent requests began before the previous one had ended.
    fn has_overlap(&self) -> bool {
        let mut previous_end = 0;
        for (call, span) in self.calls.list.iter().zip(&self.spans) {
            if call.requests.is_empty() {
                continue;
            }
            if span.start < previous_end {
                return true;
            }
            previous_end = span.end;
        }
        false
    }
}

/// The words that name a command, such as `findKey` or `key list`.
fn command_name(tool: &str, arguments: &[Argument]) -> String {
    let mut words = Vec::new();
    for argument in arguments {
        match argument {
            Argument::Text(word) if !word.starts_with('-') => words.push(word.as_str()),
            _ => break,
        }
    }

    // Only cloudhsm-cli has subcommands. In the other tools, later words are arguments.
    if tool != cloudhsm_cli::NAME {
        words.truncate(1);
    }
    words.join(" ")
}

/// Names files so that a report doesn't depend on the machine.
struct FileNames<'a> {
    directory: &'a Path,
    /// The directory for temporary files, whose names are random, if it is within `directory`.
    temporary: Option<PathBuf>,
    /// The files outside `directory`, in the order of their first use.
    others: Vec<PathBuf>,
}

impl<'a> FileNames<'a> {
    fn new(directory: &'a Path) -> Self {
        let temporary = temp_dir().canonicalize().ok();
        let temporary = temporary.filter(|temporary| temporary.starts_with(directory));
        Self { directory, temporary, others: Vec::new() }
    }

    fn word(&mut self, argument: &Argument) -> String {
        match argument {
            Argument::Text(text) => quoted(text),
            Argument::Secret => MASK.to_owned(),
            Argument::Data(prefix, length) => format!("{prefix}<{length} characters>"),
            Argument::File(prefix, path) => format!("{prefix}{}", self.name(Path::new(path))),
        }
    }

    fn name(&mut self, path: &Path) -> String {
        let is_temporary = self.temporary.as_ref().is_some_and(|root| path.starts_with(root));
        if !is_temporary && let Ok(relative) = path.strip_prefix(self.directory) {
            return quoted(&relative.to_string_lossy());
        }

        let index = match self.others.iter().position(|other| other == path) {
            Some(index) => index,
            None => {
                self.others.push(path.to_owned());
                self.others.len() - 1
            }
        };
        format!("<file {}>", index + 1)
    }
}
