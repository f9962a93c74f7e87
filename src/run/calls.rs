//! The calls that a program made: the tools' commands, and the libraries' functions that sent a
//! request.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use crate::tools::cloudhsm_mgmt_util;
use crate::tools::common::differences::{KnownDifference, Severity};
use kmu_cluster_setup::cryptoki;
use kmu_cluster_setup::run::journal::{
    Argument, CallResult, Cause, Difference, RequestKind, SentRequest,
};
use kmu_hsm::return_code::ReturnCode;

/// The message for a program whose calls overlapped.
pub const PARALLEL: &str = "the program made requests in parallel, so their order and numbers may \
    vary from run to run";

/// The commands in which a flag other than `-out` can name an output file.
const WRITERS: [&str; 8] = [
    "getCert",
    "getToken",
    "wrapKey",
    "key generate-file",
    "key wrap",
    "login",
    "quorum token-sign generate",
    "user change-mfa",
];

#[derive(Clone, Default)]
pub struct Call {
    /// The tool or library. Empty if a library's call never ended.
    pub client: String,
    /// The masked command, or the function's name.
    pub text: String,
    /// The command without its arguments. Empty for a library's function.
    pub name: String,
    pub arguments: Vec<Argument>,
    pub requests: Vec<SentRequest>,
    /// `None` if the process ended first.
    pub result: Option<CallResult>,
    pub is_injected: bool,
    /// The handle of the key that the call wraps, exports or masks.
    pub exported: Option<u64>,
    /// What the tool or library said about a failure.
    pub reasons: Vec<String>,
    pub cause: Option<Cause>,
    /// Whether a library refused the call without sending a request.
    pub is_refused: bool,
}

#[derive(Default)]
pub struct Calls {
    /// The calls that a report lists.
    pub list: Vec<Call>,
    /// The calls that failed or were rejected, listed or not. Probes for attributes don't count.
    pub failures: Vec<Call>,
    /// Whether a call failed, and the program got nothing done afterward.
    pub ends_with_failure: bool,
    /// Whether any tool or library ran, even without making a call.
    pub has_client: bool,
    /// How each new key was created, by handle.
    pub creations: HashMap<u64, Creation>,
    /// The number of the request that deleted each key, by handle.
    pub deletions: HashMap<u64, u64>,
    pub differences: Vec<Reliance>,
    /// Whether a process couldn't connect, because no HSM was up.
    pub was_unreachable: bool,
    /// Whether calls that sent requests overlapped in time.
    pub overlapped: bool,
}

pub struct Creation {
    /// The number of the request.
    pub request: u64,
    /// The label that the key had at first.
    pub label: String,
}

/// A difference from AWS that the program relied on.
pub struct Reliance {
    pub known: &'static KnownDifference,
    /// The first command that relied on it.
    pub command: Option<String>,
}

impl Calls {
    pub fn relies_on(&self, difference: Difference) -> bool {
        self.differences.iter().any(|reliance| reliance.known.difference == difference)
    }

    /// Every request with the call that sent it, in the order of their numbers.
    pub fn requests(&self) -> Vec<(&SentRequest, &Call)> {
        let mut requests: Vec<_> = self.list.iter().flat_map(Call::requests_with_self).collect();
        requests.sort_by_key(|(request, _)| request.number);
        requests
    }

    /// The call that sent the request with this number.
    pub fn sender(&self, number: u64) -> Option<&Call> {
        self.list.iter().find(|call| call.requests.iter().any(|request| request.number == number))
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
        let advice = "run it by hand to see why";
        self.distinct(Call::is_rejected)
            .map(|call| format!("{}: {} rejected this command; {advice}", call.text, call.client))
            .collect()
    }

    /// A warning for each distinct call that never ended.
    pub fn unfinished(&self) -> Vec<String> {
        let warning = "the program killed or abandoned this call; wait for it to finish";
        self.distinct(|call| call.result.is_none())
            .map(|call| format!("{}: {warning}", call.text))
            .collect()
    }

    /// A message for each difference from AWS with this severity that the program relied on.
    pub fn difference_messages(&self, severity: Severity) -> Vec<String> {
        let mut messages = Vec::new();
        for Reliance { known, command } in &self.differences {
            if known.severity != severity {
                continue;
            }
            messages.push(match command {
                Some(command) => format!("{command}: {}", known.text),
                None => known.text.to_owned(),
            });
        }
        messages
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

    /// The absolute paths of the files that the command names.
    pub fn files(&self) -> impl Iterator<Item = &Path> {
        self.arguments.iter().filter_map(|argument| match argument {
            Argument::File(_, path) => Some(Path::new(path)),
            _ => None,
        })
    }

    /// The files that the call names, except those that are certainly inputs.
    pub fn possible_outputs(&self) -> Vec<&Path> {
        let mut files = Vec::new();
        for pair in self.arguments.windows(2) {
            if let [previous, Argument::File(_, path)] = pair
                && !self.precedes_input(previous)
            {
                files.push(Path::new(path));
            }
        }
        files
    }

    /// Whether the file that follows this word of the call is certainly an input.
    pub fn precedes_input(&self, word: &Argument) -> bool {
        // This tool has no flags to tell its inputs from its outputs.
        if self.client == cloudhsm_mgmt_util::NAME {
            return false;
        }
        let is_output_flag = matches!(word, Argument::Text(flag) if flag == "-out");
        !is_output_flag && !WRITERS.iter().any(|name| self.name.starts_with(name))
    }

    /// Whether the tool refused the command without contacting the cluster, as for a missing flag.
    pub fn is_rejected(&self) -> bool {
        self.result == Some(CallResult::Rejected) && self.requests.is_empty()
    }

    pub fn has_failed(&self) -> bool {
        use CallResult::{Code, Failed, Pkcs11, Rejected};
        matches!(self.result, Some(Code(_) | Pkcs11(_) | Failed | Rejected))
    }

    /// Whether the call only asked for an attribute that the object lacks or hides.
    pub fn is_probe(&self) -> bool {
        let Some(CallResult::Pkcs11(code)) = self.result else { return false };
        let only_reads =
            !self.is_refused && self.requests.iter().all(|request| !request.has_effect);
        only_reads && cryptoki::is_unavailable_attribute(code)
    }

    /// Whether the call succeeded, and did more than log in or out. A command may read or write a
    /// file without a request of its own, as for a reference PEM.
    pub fn is_progress(&self) -> bool {
        !self.has_failed() && (self.has_sent_more_than_login() || self.files().next().is_some())
    }

    /// Whether the call sent a request other than a login or a logout.
    pub fn has_sent_more_than_login(&self) -> bool {
        use RequestKind::{Login, Logout};
        self.requests.iter().any(|request| !matches!(request.kind, Login | Logout))
    }

    /// Whether a report lists the call.
    pub fn is_listed(&self) -> bool {
        let is_trivial = self.result == Some(CallResult::Unlisted) && self.requests.is_empty();
        !is_trivial && !self.is_refused
    }

    /// The result as the report words it.
    pub fn result_text(&self) -> String {
        let Some(result) = self.result else { return String::from("unfinished") };
        match result {
            CallResult::Ok | CallResult::Unlisted => String::from("ok"),
            // A command counts as rejected only if it sent no request.
            CallResult::Rejected if self.is_rejected() => String::from("rejected"),
            CallResult::Failed | CallResult::Rejected => String::from("failed"),
            CallResult::TooFewHsms => String::from("on too few HSMs"),
            CallResult::Skipped => String::from("skipped"),
            CallResult::Code(code) => {
                // An injected fault can carry a PKCS#11 code.
                match cryptoki::code_of(ReturnCode(code)).and_then(cryptoki::code_name) {
                    Some(name) => name.to_owned(),
                    None => format!("0x{code:02x}"),
                }
            }
            CallResult::Pkcs11(code) => match cryptoki::code_name(code) {
                Some(name) => name.to_owned(),
                None => format!("{code:#x}"),
            },
        }
    }
}
