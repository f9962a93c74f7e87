//! Finds the injected faults that were never triggered.

use std::collections::BTreeMap;
use std::fmt;

use kmu_cluster_setup::{FindCommand, fault_words};
use kmu_hsm::clock::Milliseconds;
use kmu_hsm::fault::{Fault, OPERATIONS, Target};
use kmu_hsm::names::NodeId;
use kmu_hsm::settings::{Node, Settings};

/// A fault that needs something to trigger it.
#[derive(PartialEq)]
pub enum Pending {
    Request(Fault),
    /// A node's `down_after` or `up_after`.
    Timer(NodeId, Milliseconds),
}

/// How far a pending fault got.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    NotTriggered,
    /// The node went down, but its `up_after` wasn't reached.
    OutageBegun,
}

impl Stage {
    /// Completes a sentence whose subject is the fault.
    pub fn text(self) -> &'static str {
        match self {
            Self::NotTriggered => "was never triggered",
            Self::OutageBegun => "is unfinished: the outage began, but didn't end",
        }
    }
}

impl Pending {
    pub fn stage(&self, nodes: &[Node], elapsed: Milliseconds) -> Stage {
        let Self::Timer(id, _) = self else { return Stage::NotTriggered };
        let has_begun = nodes.iter().any(|node| node.id == *id && has_outage_begun(node, elapsed));
        if has_begun { Stage::OutageBegun } else { Stage::NotTriggered }
    }
}

/// Whether a `node` with a timer has gone down after `elapsed` milliseconds.
pub fn has_outage_begun(node: &Node, elapsed: Milliseconds) -> bool {
    node.down_after.is_none_or(|start| start <= elapsed)
}

/// Finds the faults that were never triggered in a run of `elapsed` milliseconds on `nodes`, in
/// which no request triggered the `unused` ones.
///
/// Returns the index and stage of each of the fault `lines` that describes one, and the faults that
/// no line describes.
pub fn untriggered(
    lines: &[String],
    unused: Vec<Fault>,
    nodes: &[Node],
    elapsed: Milliseconds,
    find_command: FindCommand,
) -> (BTreeMap<usize, Stage>, Vec<Pending>) {
    let mut unclaimed_faults = pending(unused, nodes, elapsed);
    let mut stages = BTreeMap::new();

    // Each line claims the pending faults that it describes. If the same fault is given twice, the
    // earlier one is triggered first, so search from the end to report the later one.
    for (line_index, line) in lines.iter().enumerate().rev() {
        for fault in described_by(line, nodes, elapsed, find_command) {
            if let Some(position) = unclaimed_faults.iter().position(|other| *other == fault) {
                unclaimed_faults.remove(position);
                stages.insert(line_index, fault.stage(nodes, elapsed));
            }
        }
    }
    (stages, unclaimed_faults)
}

/// Lists `faults`, and the timers of `nodes` that are still running after `elapsed` milliseconds.
fn pending(faults: Vec<Fault>, nodes: &[Node], elapsed: Milliseconds) -> Vec<Pending> {
    let mut pending: Vec<_> = faults.into_iter().map(Pending::Request).collect();
    for node in nodes {
        for time in [node.down_after, node.up_after].into_iter().flatten() {
            if time > elapsed {
                pending.push(Pending::Timer(node.id, time));
            }
        }
    }
    pending
}

/// Lists what would be pending if `line` were the only fault, and no request had triggered it.
fn described_by(
    line: &str,
    nodes: &[Node],
    elapsed: Milliseconds,
    find_command: FindCommand,
) -> Vec<Pending> {
    let healthy_nodes = nodes.iter().map(|node| Node::new(node.id)).collect();
    let mut settings = Settings { nodes: healthy_nodes, ..Settings::default() };
    // The line was validated when the cluster was opened. At worst, it would match no fault.
    let _ = fault_words::apply(line, &mut settings, find_command);
    pending(settings.faults, &settings.nodes, elapsed)
}

impl fmt::Display for Pending {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timer(node, time) => write!(formatter, "change of node {node} after {time} ms"),
            Self::Request(fault) => write!(formatter, "fault for {}", target_name(fault.target)),
        }
    }
}

fn target_name(target: Target) -> &'static str {
    if let Target::Command(name) = target {
        return name;
    }
    match OPERATIONS.iter().find(|(_, operation)| Target::Operation(*operation) == target) {
        Some((name, _)) => name,
        None => "any",
    }
}
