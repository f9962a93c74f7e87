//! The trials of a sweep: their names, their conditions, and which of them a program needs.

use std::fmt;
use std::str::FromStr;

use super::observation::Observation;
use kmu_cluster_setup::run::Conditions;
use kmu_cluster_setup::run::journal::{Difference, RequestKind};
use kmu_hsm::NodeId;
use kmu_hsm::settings::Settings;

/// The names of the requests that create a user.
const USER_CREATIONS: [&str; 2] = ["createUser", "user replicate"];

/// One way in which things can differ from a normal run. Findings are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trial {
    /// The request with this number fails.
    Request(u64, Failure),
    /// Every request from this number on fails.
    Outage(u64),
    /// The program runs again on what a normal run left.
    SecondRun,
    /// A request of that second run fails.
    SecondRunRequest(u64, Failure),
    /// New keys get unpredictable handles.
    Handles,
    /// ECDSA signatures are padded.
    Padding,
    NodeDown(NodeId),
}

/// A way for a request to fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Failure {
    StopBefore,
    SessionLost,
    StopAfter,
}

/// The trials that a normal run calls for. Outages and the second run's requests depend on their
/// results.
pub fn plan(normal: &Observation, changes_cluster: bool, settings: &Settings) -> Vec<Trial> {
    let calls = &normal.calls;
    let creates = calls.requests().iter().any(|(request, _)| request.kind == RequestKind::Create);

    let mut trials = each_request(normal, Trial::Request);
    if changes_cluster {
        trials.push(Trial::SecondRun);
    }
    if creates && settings.first_handles.is_empty() {
        trials.push(Trial::Handles);
    }
    if calls.relies_on(Difference::UnpaddedSignature) {
        trials.push(Trial::Padding);
    }
    if let Some(node) = spare_node(settings) {
        trials.push(Trial::NodeDown(node));
    }
    trials
}

/// Whether everything that a run creates is a user, and so has no handle.
pub fn creates_only_users(run: &Observation) -> bool {
    let requests = run.calls.list.iter().flat_map(|call| &call.requests);
    let mut creations = requests.filter(|request| request.kind == RequestKind::Create);
    creations.all(|request| USER_CREATIONS.contains(&request.name.as_str()))
}

/// A node that can be taken down. New keys would get other handles if it were the session's own.
fn spare_node(settings: &Settings) -> Option<NodeId> {
    let running: Vec<_> = settings.nodes.iter().filter(|node| node.up).collect();
    if running.len() < 2 {
        return None;
    }
    running.iter().map(|node| node.id).find(|id| *id != settings.session_node)
}

/// A trial for each way in which each request of a run can fail.
pub fn each_request(run: &Observation, trial: fn(u64, Failure) -> Trial) -> Vec<Trial> {
    let mut trials = Vec::new();
    for (request, _) in run.calls.requests() {
        trials.push(trial(request.number, Failure::StopBefore));
        trials.push(trial(request.number, Failure::SessionLost));
        // If a request has no effect, it doesn't matter when it stops.
        if request.has_effect {
            trials.push(trial(request.number, Failure::StopAfter));
        }
    }
    trials
}

impl Trial {
    /// The number of the first request that fails, and how it fails.
    pub fn fault(self) -> Option<(u64, Failure)> {
        match self {
            Self::Request(number, how) | Self::SecondRunRequest(number, how) => Some((number, how)),
            Self::Outage(number) => Some((number, Failure::StopBefore)),
            Self::SecondRun | Self::Handles | Self::Padding | Self::NodeDown(_) => None,
        }
    }

    /// Whether this trial keeps the request with this number from taking effect.
    pub fn blocks(self, number: u64) -> bool {
        match self {
            Self::Outage(start) => number >= start,
            _ => self
                .fault()
                .is_some_and(|(failed, how)| failed == number && how != Failure::StopAfter),
        }
    }

    /// The outage to try if the program survives this trial.
    pub fn outage(self) -> Option<Self> {
        let Self::Request(number, Failure::StopBefore) = self else { return None };
        Some(Self::Outage(number))
    }

    pub fn is_second_run(self) -> bool {
        matches!(self, Self::SecondRun | Self::SecondRunRequest(..))
    }

    /// Adds this trial to the conditions of a normal run. It takes precedence over their faults.
    pub fn apply(self, conditions: &mut Conditions) {
        match self {
            Self::Request(number, failure) | Self::SecondRunRequest(number, failure) => {
                conditions.faults.insert(0, Self::Request(number, failure).to_string());
            }
            Self::Outage(number) => {
                let fault = Self::Request(number, Failure::StopBefore);
                conditions.faults.insert(0, format!("{fault} always"));
                conditions.outage = Some(number);
            }
            Self::SecondRun => {}
            Self::Handles => conditions.scatters_handles = true,
            Self::Padding => conditions.pads_signatures = true,
            Self::NodeDown(_) => conditions.faults.push(self.to_string()),
        }
    }
}

/// A trial's name. Those of `Request` and `NodeDown` are also fault lines.
impl fmt::Display for Trial {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Request(number, failure) => {
                write!(formatter, "request {number}: {}", failure.action())
            }
            Self::Outage(number) => write!(formatter, "outage {number}"),
            Self::SecondRun => formatter.write_str("second run"),
            Self::SecondRunRequest(number, failure) => {
                write!(formatter, "{}, {}", Self::SecondRun, Self::Request(number, failure))
            }
            Self::Handles => formatter.write_str("handles"),
            Self::Padding => formatter.write_str("padding"),
            Self::NodeDown(id) => write!(formatter, "node {id} down"),
        }
    }
}

impl FromStr for Trial {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        // List every trial that could have the number in this name, and compare their names.
        let number = name.split([' ', ':']).find_map(|word| word.parse().ok()).unwrap_or(0);
        let mut trials = vec![Self::Outage(number), Self::SecondRun, Self::Handles, Self::Padding];
        for failure in Failure::ALL {
            trials.push(Self::Request(number, failure));
            trials.push(Self::SecondRunRequest(number, failure));
        }
        if let Ok(node) = number.try_into() {
            trials.push(Self::NodeDown(node));
        }

        trials.into_iter().find(|trial| trial.to_string() == name).ok_or(
            "expected a trial such as 'request 4: stop before', 'outage 4', 'second run', \
                 'handles', 'padding' or 'node 1 down'",
        )
    }
}

impl Failure {
    const ALL: [Self; 3] = [Self::StopBefore, Self::SessionLost, Self::StopAfter];

    /// The action of the fault that causes this failure.
    pub fn action(self) -> &'static str {
        match self {
            Self::StopBefore => "stop before",
            Self::SessionLost => "session lost",
            Self::StopAfter => "stop after",
        }
    }
}
