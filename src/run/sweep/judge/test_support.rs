//! Builds the judge's evidence from short descriptions of runs, such as `wrap a; delete a; fail`.
//!
//! | Step | Meaning |
//! |---|---|
//! | `create L`, `delete L`, `wrap L`, `rename L M` | A request for the key with the label `L` |
//! | `sign`, `find` | A request that uses a key, and one that doesn't |
//! | `blocked STEP`, `unanswered STEP` | A fault stops the request before or after it takes effect |
//! | `refused STEP` | The request fails without a fault |
//! | `ignored STEP` | Like `blocked`, but the call succeeds, as it can on the other HSMs |
//! | `write F` | The program writes a file |
//! | `output F`, `touch F` | It rewrites a copied file, with or without naming it in a command |
//! | `fail`, `hang`, `fail check` | How the run ends, if not with success |

use std::collections::BTreeSet;
use std::path::PathBuf;

use crate::run::calls::{Call, Calls, Creation};
use crate::run::key_state::{KeyName, KeyState, LABEL};
use crate::run::process::Status;
use crate::run::snapshot::Snapshot;
use crate::run::sweep::observation::{FailedCheck, Observation};
use crate::run::sweep::outcome::RunOutcome;
use kmu_cluster_setup::run::Progress;
use kmu_cluster_setup::run::journal::{CallResult, RequestKind, SentRequest};
use kmu_hsm::key::Class;

/// A cluster and a working directory.
#[derive(Default)]
pub struct Model {
    cluster: Snapshot,
    files: BTreeSet<PathBuf>,
    rewritten: BTreeSet<PathBuf>,
    pub next_handle: u64,
}

impl Model {
    /// Starts with the keys `a` and `b`, and two named `twin`. The next handle is 4. The files
    /// `old1` and `old2` are copied.
    pub fn new() -> Self {
        let mut model = Self::default();
        model.run("create a; create b; create twin; create twin; write old1; write old2");
        model
    }

    pub fn snapshot(&self) -> Snapshot {
        let mut snapshot = Snapshot::default();
        snapshot.keys.clone_from(&self.cluster.keys);
        snapshot
    }

    pub fn run(&mut self, steps: &str) -> Observation {
        let mut calls = Calls::default();
        let mut status = Some(Status::SUCCESS);
        let mut failed_check = None;
        let mut rewritten_outputs = BTreeSet::new();
        for step in steps.split(';') {
            let words: Vec<_> = step.split_whitespace().collect();
            match words[..] {
                ["fail"] => status = Some(Status::Exited(1)),
                ["hang"] => status = None,
                ["fail", "check"] => {
                    failed_check = Some(FailedCheck { output: Vec::new(), exceeded: None })
                }
                ["write", file] => {
                    self.files.insert(file.into());
                }
                ["touch", file] => {
                    self.rewritten.insert(file.into());
                }
                ["output", file] => {
                    self.rewritten.insert(file.into());
                    rewritten_outputs.insert(file.into());
                }
                _ => self.call(&words, &mut calls),
            }
        }

        let outcome = RunOutcome {
            snapshot: self.snapshot(),
            files: self.files.clone(),
            rewritten: self.rewritten.clone(),
            rewritten_outputs,
        };
        Observation {
            status,
            calls,
            progress: Progress::default(),
            outcome,
            output: Vec::new(),
            failed_check,
        }
    }

    fn call(&mut self, words: &[&str], calls: &mut Calls) {
        let (fate, request) = match words[0] {
            "blocked" | "unanswered" | "refused" | "ignored" => (words[0], &words[1..]),
            _ => ("ok", words),
        };
        let number = calls.list.len() as u64 + 1;
        let kind = match request[0] {
            "create" => RequestKind::Create,
            "sign" | "wrap" => RequestKind::Use,
            _ => RequestKind::Other,
        };
        let result =
            if matches!(fate, "ok" | "ignored") { CallResult::Ok } else { CallResult::Failed };
        calls.list.push(Call {
            requests: vec![SentRequest { number, name: String::new(), has_effect: true, kind }],
            result: Some(result),
            is_injected: !matches!(fate, "ok" | "refused"),
            ..Call::default()
        });

        if matches!(fate, "ok" | "unanswered") {
            self.apply(request, number, calls);
        }
    }

    fn apply(&mut self, request: &[&str], number: u64, calls: &mut Calls) {
        match *request {
            ["create", label] => {
                self.cluster.keys.insert(self.next_handle, key(label));
                calls.creations.insert(
                    self.next_handle,
                    Creation { request: number, label: label.to_owned() },
                );
                self.next_handle += 1;
            }
            ["delete", label] => {
                let handle = self.handle(label);
                self.cluster.keys.remove(&handle);
                calls.deletions.insert(handle, number);
            }
            ["rename", old, new] => {
                self.cluster.keys.insert(self.handle(old), key(new));
            }
            ["wrap", label] => calls.list.last_mut().unwrap().exported = Some(self.handle(label)),
            ["sign" | "find"] => {}
            _ => panic!("unknown request {request:?}"),
        }
    }

    fn handle(&self, label: &str) -> u64 {
        self.cluster.keys_named(&key(label).name)[0]
    }
}

fn key(label: &str) -> KeyState {
    let name = KeyName { class: Class::Secret as u8, label: label.to_owned() };
    let mut key = KeyState { name, ..KeyState::default() };
    key.attributes.set(LABEL, label);
    key
}
