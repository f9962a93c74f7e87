//! Collects a test's warnings, and selects those to show.

use crate::harness::{Diagnostic, Warning};
use crate::tools::common::differences::KnownDifference;
use kmu_cluster_setup::run::journal::Difference;

/// A test's warnings, in the order of its script.
#[derive(Default)]
pub struct Warnings {
    entries: Vec<Entry>,
}

struct Entry {
    diagnostic: Diagnostic,
    /// Why AWS would refuse the command, if the warning is about that.
    refusal: Option<Difference>,
}

impl Warnings {
    /// Warns that AWS would refuse the command on `line`.
    pub fn add_refusal(&mut self, line: usize, known: &KnownDifference) {
        let diagnostic = Diagnostic::at(line, known.text);
        self.entries.push(Entry { diagnostic, refusal: Some(known.difference) });
    }

    /// Adds a warning that helps to review a diff. Once the diff is accepted, it would be noise.
    pub fn add_for_review(&mut self, line: usize, text: &str) {
        self.entries.push(Entry { diagnostic: Diagnostic::at(line, text), refusal: None });
    }

    /// The warnings to show along with a diff.
    pub fn all(self) -> Vec<Warning> {
        self.entries.into_iter().map(Warning::from).collect()
    }

    /// The warnings to show without a diff: the first refusal of each kind.
    pub fn first_refusals(self) -> Vec<Warning> {
        let mut seen = Vec::new();
        let mut warnings = Vec::new();
        for entry in self.entries {
            if let Some(refusal) = entry.refusal
                && !seen.contains(&refusal)
            {
                seen.push(refusal);
                warnings.push(entry.into());
            }
        }
        warnings
    }
}

impl From<Entry> for Warning {
    fn from(entry: Entry) -> Self {
        Self { diagnostic: entry.diagnostic, is_deniable: entry.refusal.is_some() }
    }
}
