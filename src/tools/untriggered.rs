//! Finds the injected faults that were never triggered.

use std::fmt;

use super::find_target;
use kmu_cluster_setup::fault_words;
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

/// Finds the faults that were never triggered in a run of `elapsed` milliseconds on `nodes`, in
/// which no request triggered the `unused` ones.
///
/// Returns the indexes of the fault `lines` that describe them, in ascending order, and those that
/// no line describes.
pub fn untriggered(
    lines: &[String],
    unused: Vec<Fault>,
    nodes: &[Node],
    elapsed: Milliseconds,
) -> (Vec<usize>, Vec<Pending>) {
    let pending = |faults: Vec<Fault>, nodes: &[Node]| -> Vec<Pending> {
        let timers = nodes.iter().flat_map(|node| {
            let times = [node.down_after, node.up_after].into_iter().flatten();
            times.filter(|time| *time > elapsed).map(|time| Pending::Timer(node.id, time))
        });
        faults.into_iter().map(Pending::Request).chain(timers).collect()
    };
    let mut left = pending(unused, nodes);
    let is_untriggered = |index: &usize| {
        let nodes = nodes.iter().map(|node| Node::new(node.id)).collect();
        let mut described = Settings { nodes, ..Settings::default() };
        // The line was validated when the cluster was opened. At worst, it would match no fault.
        let _ = fault_words::apply(&lines[*index], &mut described, find_target);
        let count = left.len();
        for fault in pending(described.faults, &described.nodes) {
            if let Some(at) = left.iter().position(|it| *it == fault) {
                left.remove(at);
            }
        }
        left.len() < count
    };
    // If the same fault is given twice, the earlier one is triggered first. Search from the end so
    // that the later one is reported.
    let mut indexes: Vec<_> = (0..lines.len()).rev().filter(is_untriggered).collect();
    indexes.reverse();
    (indexes, left)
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
    let operation = OPERATIONS.iter().find(|(_, it)| Target::Operation(*it) == target);
    match target {
        Target::Command(name) => name,
        _ => operation.map_or("any", |(name, _)| name),
    }
}
