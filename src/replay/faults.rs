//! Tracks which of a replay's faults are triggered, so that the others can be reported.

use super::Diagnostic;
use crate::tools::start::{unused_fault_warning, unused_faults};
use kmu_hsm::Cluster;

/// The faults of one replay: those of `--fault`, followed by the recording's own.
#[derive(Clone, Default)]
pub struct InjectedFaults {
    faults: Vec<String>,
    /// The recording's line that each fault comes from; `None` for `--fault`.
    lines: Vec<Option<usize>>,
}

/// Which faults a replay never triggered.
#[derive(Default)]
pub struct FaultUse {
    /// One warning for each fault that was never triggered.
    pub warnings: Vec<Diagnostic>,
    /// The indexes of the `--fault` options that were never triggered.
    pub unused_options: Vec<usize>,
}

impl InjectedFaults {
    /// Attributes to `line` the faults that have been appended to `all` since the last call.
    pub fn update(&mut self, all: &[String], line: Option<usize>) {
        self.faults.extend_from_slice(&all[self.faults.len()..]);
        self.lines.resize(all.len(), line);
    }

    pub fn use_in(&self, cluster: &Cluster) -> FaultUse {
        let mut result = FaultUse::default();
        for index in unused_faults(&self.faults, cluster) {
            let fault = &self.faults[index];
            result.warnings.push(match self.lines[index] {
                Some(line) => Diagnostic::at(
                    line,
                    format!("the fault {fault:?} was never triggered; correct it or remove it"),
                ),
                None => {
                    result.unused_options.push(index);
                    Diagnostic::whole(unused_fault_warning(fault))
                }
            });
        }
        result
    }
}
