//! Tracks injected faults during a replay, in order to report any that were never triggered.

use super::Diagnostic;
use crate::tools::start::{unused_fault_warning, unused_faults};
use kmu_hsm::Cluster;

/// The faults injected into a replay: `--fault` options first, then those set in the recording.
/// Faults from a `--faults` file aren't included.
#[derive(Clone, Default)]
pub struct InjectedFaults {
    faults: Vec<String>,
    /// The line number in the recording for each fault; `None` for a `--fault` option.
    lines: Vec<Option<usize>>,
}

/// The injected faults that a replay never triggered.
#[derive(Default)]
pub struct UntriggeredFaults {
    /// One warning for each fault that was never triggered.
    pub warnings: Vec<Diagnostic>,
    /// The indexes of the `--fault` options that were never triggered.
    pub unused_options: Vec<usize>,
}

impl InjectedFaults {
    /// Starts tracking the faults that were appended to `all` since the last call. `line` is the
    /// line of the recording that set them, or `None` for `--fault` options.
    pub fn update(&mut self, all: &[String], line: Option<usize>) {
        self.faults.extend_from_slice(&all[self.faults.len()..]);
        self.lines.resize(all.len(), line);
    }

    pub fn untriggered_in(&self, cluster: &Cluster) -> UntriggeredFaults {
        let mut result = UntriggeredFaults::default();
        for index in unused_faults(&self.faults, cluster) {
            let fault = &self.faults[index];
            result.warnings.push(match self.lines[index] {
                Some(line) => Diagnostic::at(
                    line,
                    format!("the fault {fault:?} was never triggered; correct it or remove it"),
                ),
                None => {
                    result.unused_options.push(index);
                    Diagnostic::without_line(unused_fault_warning(fault))
                }
            });
        }
        result
    }
}
