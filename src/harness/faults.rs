//! Warns about the injected faults that a session never triggered.

use std::collections::BTreeMap;

use super::Diagnostic;
use crate::tools::catalog::find_command;
use crate::tools::common::start::unused_fault_warning;
use crate::tools::common::untriggered::{Stage, has_outage_begun, untriggered};
use kmu_hsm::Cluster;
use kmu_hsm::clock::Milliseconds;
use kmu_hsm::settings::Node;

/// Where the faults of a session came from.
pub struct InjectedFaults {
    /// The `--fault` options, followed by the file's faults.
    pub faults: Vec<String>,
    /// The line number in the file for each of `faults`; `None` for a `--fault` option.
    pub lines: Vec<Option<usize>>,
    /// The faults of the `--faults` file. They aren't reported, because many runs can share it.
    pub shared: Vec<String>,
    /// The number of the first `# cluster:` line.
    pub cluster_line: Option<usize>,
}

/// The injected faults that a session never triggered.
#[derive(Default)]
pub struct UntriggeredFaults {
    /// One warning for each fault that was never triggered.
    pub warnings: Vec<Diagnostic>,
    /// The `--fault` options that are still pending, by index.
    pub unused_options: BTreeMap<usize, Stage>,
}

impl InjectedFaults {
    /// Like [`Self::untriggered_in`], but an outage that has begun doesn't have to end.
    pub fn never_begun_in(
        &self,
        cluster: &Cluster,
        nodes: &[Node],
        elapsed: Milliseconds,
    ) -> UntriggeredFaults {
        let mut nodes = nodes.to_vec();
        for node in &mut nodes {
            if has_outage_begun(node, elapsed) {
                node.up_after = None;
            }
        }
        self.untriggered_in(cluster, &nodes, elapsed)
    }

    /// Returns a warning for each fault that `cluster` didn't trigger, and each timer of `nodes`
    /// that didn't expire, during a session that took `elapsed` on its clock.
    pub fn untriggered_in(
        &self,
        cluster: &Cluster,
        nodes: &[Node],
        elapsed: Milliseconds,
    ) -> UntriggeredFaults {
        let all_faults = [&self.faults[..], &self.shared].concat();
        let (untriggered_indexes, cluster_file_faults) =
            untriggered(&all_faults, cluster.unused_faults(), nodes, elapsed, find_command);

        let mut result = UntriggeredFaults::default();
        for (index, stage) in untriggered_indexes {
            // The shared faults come last, and aren't reported.
            let Some(fault) = self.faults.get(index) else { continue };
            if let Some(line) = self.lines[index] {
                let reason = format!("the fault {fault:?} {}", with_advice(stage));
                result.warnings.push(Diagnostic::at(line, reason));
            } else {
                // A fault without a line in the file came from a `--fault` option.
                result.unused_options.insert(index, stage);
                result.warnings.push(Diagnostic::without_line(unused_fault_warning(fault, stage)));
            }
        }
        for fault in cluster_file_faults {
            let stage = fault.stage(nodes, elapsed);
            let reason = format!("the cluster file's {fault} {}", with_advice(stage));
            result.warnings.push(Diagnostic { line: self.cluster_line, reason });
        }
        result
    }
}

fn with_advice(stage: Stage) -> String {
    let advice = match stage {
        Stage::NotTriggered => "correct it or remove it",
        Stage::OutageBegun => "lower up_after, or take the node down without it",
    };
    format!("{}; {advice}", stage.text())
}
