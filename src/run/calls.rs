//! Turns a run's journal into the list of calls that its program made: the tools' commands, and
//! the libraries' functions that sent a request.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::differences::{DIFFERENCES, KnownDifference, Severity};
use crate::files::private_dir::temp_dir;
use crate::shell::input::secrets::MASK;
use crate::shell::input::words::quoted;
use kmu_cluster_setup::cryptoki;
use kmu_cluster_setup::run::journal::{Argument, CallResult, Event, SentRequest, Thread};
use kmu_hsm::return_code::ReturnCode;

/// The message for a program whose calls overlapped.
pub const PARALLEL: &str = "the program made requests in parallel, so their order and numbers may \
    vary from run to run";

#[derive(Default)]
pub struct Call {
    /// The tool or library. Empty if a library's call never ended.
    pub client: String,
    /// The masked command, or the function's name.
    pub text: String,
    pub requests: Vec<SentRequest>,
    /// `None` if the process ended first.
    pub result: Option<CallResult>,
    pub is_injected: bool,
    /// The handle of the key that the call wraps, exports or masks.
    exported: Option<u64>,
}

#[derive(Default)]
pub struct Calls {
    pub list: Vec<Call>,
    /// The number of the request that deleted each key, by handle.
    pub deletions: HashMap<u64, u64>,
    /// Each difference from AWS that the program relied on, and the first command that did.
    pub differences: Vec<(&'static KnownDifference, Option<String>)>,
    /// Whether a process couldn't connect, because no HSM was up.
    pub was_unreachable: bool,
    /// Whether calls that sent requests overlapped in time.
    pub overlapped: bool,
}

impl Calls {
    /// `directory` is the directory that the program was started in.
    pub fn new(events: Vec<(Thread, Event)>, directory: &Path) -> Self {
        let mut calls = Self::default();
        let mut files = FileNames::new(directory);
        // The index in `list` of each thread's unfinished call.
        let mut open: HashMap<Thread, usize> = HashMap::new();
        // The positions in the journal of each call's first and last event.
        let mut spans: Vec<Range<usize>> = Vec::new();
        for (position, (thread, event)) in events.into_iter().enumerate() {
            if let Some(index) = open.get(&thread).filter(|_| !matches!(event, Event::Command(..)))
            {
                spans[*index].end = position;
            }
            let list = &mut calls.list;
            let mut current = |text: &str| {
                *open.entry(thread).or_insert_with(|| {
                    list.push(Call { text: text.to_owned(), ..Call::default() });
                    list.len() - 1
                })
            };
            match event {
                Event::Command(client, arguments) => {
                    let words: Vec<_> = arguments.iter().map(|it| files.word(it)).collect();
                    open.insert(thread, list.len());
                    list.push(Call { client, text: words.join(" "), ..Call::default() });
                }
                Event::Sent(request) => {
                    let index = current(&request.name);
                    list[index].requests.push(request);
                }
                Event::Injected(name) => {
                    let index = current(&name);
                    list[index].is_injected = true;
                }
                Event::Ended(client, result) => {
                    if let Some(call) = open.remove(&thread).map(|index| &mut list[index]) {
                        (call.client, call.result) = (client, Some(result));
                    }
                }
                Event::Exported(handle) => {
                    if let Some(index) = open.get(&thread) {
                        list[*index].exported = Some(handle);
                    }
                }
                Event::Deleted { handle, request } => {
                    calls.deletions.insert(handle, request);
                }
                Event::Unreachable => calls.was_unreachable = true,
                Event::Forgave(tool, difference) => {
                    let known = DIFFERENCES.iter().find(|it| {
                        it.difference == difference && it.tool.is_none_or(|it| it == tool)
                    });
                    let is_new =
                        calls.differences.iter().all(|(it, _)| it.difference != difference);
                    let command = open.get(&thread).map(|index| list[*index].text.clone());
                    calls.differences.extend(known.filter(|_| is_new).map(|it| (it, command)));
                }
            }
            spans.resize(calls.list.len(), position..position);
        }
        let sending = spans.iter().zip(&calls.list).filter(|(_, call)| !call.requests.is_empty());
        calls.overlapped = !sending.flat_map(|(span, _)| [span.start, span.end]).is_sorted();
        calls.list.retain(|it| it.result != Some(CallResult::Unlisted) || !it.requests.is_empty());
        calls
    }

    /// Every request with the call that sent it, in the order of their numbers.
    pub fn requests(&self) -> Vec<(&SentRequest, &Call)> {
        let mut requests: Vec<_> = self.list.iter().flat_map(Call::requests_with_self).collect();
        requests.sort_by_key(|(request, _)| request.number);
        requests
    }

    /// The handles of the keys that were wrapped, exported or masked successfully.
    pub fn backups(&self) -> HashSet<u64> {
        self.list
            .iter()
            .filter(|call| !call.has_failed())
            .filter_map(|call| call.exported)
            .collect()
    }

    /// A warning for each distinct command that a tool rejected.
    pub fn rejections(&self) -> Vec<String> {
        let warning = |Call { text, client, .. }: &Call| {
            format!("{text}: {client} rejected this command; run it by hand to see why")
        };
        self.distinct(Call::is_rejected).map(warning).collect()
    }

    /// A warning for each distinct call that never ended.
    pub fn unfinished(&self) -> Vec<String> {
        let warning = |Call { text, .. }: &Call| {
            format!("{text}: the program killed or abandoned this call; wait for it to finish")
        };
        self.distinct(|call| call.result.is_none()).map(warning).collect()
    }

    /// A message for each difference from AWS with this severity that the program relied on.
    pub fn difference_messages(&self, severity: Severity) -> Vec<String> {
        let message = |(known, command): &(&KnownDifference, Option<String>)| match command {
            Some(command) => format!("{command}: {}", known.text),
            None => known.text.to_owned(),
        };
        self.differences.iter().filter(|(it, _)| it.severity == severity).map(message).collect()
    }

    fn distinct(&self, is_wanted: fn(&Call) -> bool) -> impl Iterator<Item = &Call> {
        let mut seen = HashSet::new();
        self.list.iter().filter(move |call| is_wanted(call) && seen.insert(&call.text))
    }
}

impl Call {
    fn requests_with_self(&self) -> impl Iterator<Item = (&SentRequest, &Self)> {
        self.requests.iter().map(move |request| (request, self))
    }

    /// Whether the tool refused the command without contacting the cluster, as for a missing flag.
    pub fn is_rejected(&self) -> bool {
        self.result == Some(CallResult::Rejected) && self.requests.is_empty()
    }

    pub fn has_failed(&self) -> bool {
        use CallResult::{Code, Failed, Pkcs11, Rejected};
        matches!(self.result, Some(Code(_) | Pkcs11(_) | Failed | Rejected))
    }

    /// The result as the report words it.
    pub fn result_text(&self) -> String {
        let Some(result) = self.result else { return String::from("unfinished") };
        String::from(match result {
            CallResult::Ok | CallResult::Unlisted => "ok",
            CallResult::Failed => "failed",
            CallResult::Rejected if self.is_rejected() => "rejected",
            CallResult::Rejected => "failed",
            CallResult::TooFewHsms => "on too few HSMs",
            CallResult::Skipped => "skipped",
            CallResult::Code(code) => {
                let name = cryptoki::code_of(ReturnCode(code)).and_then(cryptoki::code_name);
                return name.map_or_else(|| format!("0x{code:02x}"), str::to_owned);
            }
            CallResult::Pkcs11(code) => {
                return cryptoki::code_name(code)
                    .map_or_else(|| format!("{code:#x}"), str::to_owned);
            }
        })
    }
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
        let is_temporary = self.temporary.as_ref().is_some_and(|it| path.starts_with(it));
        if let Some(relative) = path.strip_prefix(self.directory).ok().filter(|_| !is_temporary) {
            return quoted(&relative.to_string_lossy());
        }
        let index = self.others.iter().position(|other| other == path).unwrap_or_else(|| {
            self.others.push(path.to_owned());
            self.others.len() - 1
        });
        format!("<file {}>", index + 1)
    }
}
