//! One step of a replay: a command or a `$` line, with its expected output.

use std::collections::BTreeSet;
use std::ops::Range;

use super::match_mode::MatchModes;
use crate::tools::key_mgmt_util::output::varying::{KEY_MATERIAL, is_bytes, reports};
use kmu_hsm::return_code::ReturnCode;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepAction {
    Begin,
    Command(String),
    /// Look at the files that the session left.
    Inspect(String),
}

/// An action with its expected output.
#[derive(Clone, Debug)]
pub struct ReplayStep {
    /// The line of the action, from 1; 0 for [`StepAction::Begin`].
    pub line: usize,
    pub action: StepAction,
    /// The lines of the recording, from 0, that hold the expected output and comments.
    pub region: Range<usize>,
    /// The expected output: the number of each line, from 0, and its text.
    pub expected: Vec<(usize, String)>,
    pub modes: MatchModes,
    /// The comments among and after the output that are no settings.
    pub comments: Vec<String>,
    /// The empty lines, from 0, that only other empty lines separate from a comment.
    pub around_comments: BTreeSet<usize>,
    next: Terminator,
}

/// What follows a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Terminator {
    /// A prompt, which begins with an empty line of its own.
    Prompt,
    Inspect,
    End,
}

impl ReplayStep {
    /// A step without output so far.
    pub fn new(line: usize, action: StepAction, modes: MatchModes) -> Self {
        let (expected, comments, around_comments) = Default::default();
        let (region, next) = (line..line, Terminator::End);
        Self { line, action, region, expected, modes, comments, around_comments, next }
    }

    /// The lines of the expected output, with one empty line for each run of them.
    pub fn texts(&self) -> Vec<String> {
        let (lines, _) = shorten_empty_runs(&self.expected, 1);
        lines.into_iter().map(|(_, line)| line).collect()
    }

    /// Whether a line of the expected output contains this text.
    pub fn expects(&self, text: &str) -> bool {
        self.expected.iter().any(|(_, line)| line.contains(text))
    }

    /// Whether the expected output reports that a password was wrong.
    pub fn shows_refused_login(&self) -> bool {
        self.expected.iter().any(|(_, line)| reports(line, ReturnCode::LOGIN_FAILURE))
    }

    /// Whether the recording has the bytes of a wrapped or unwrapped key, or asks for every byte.
    pub fn shows_key_material(&self) -> bool {
        !self.expects(KEY_MATERIAL)
            && (self.modes == MatchModes::exact()
                || self.expected.iter().any(|(_, line)| is_bytes(line)))
    }

    pub fn is_last(&self) -> bool {
        self.next == Terminator::End
    }

    /// The expected output without the empty lines at its end that the run didn't print. Before a
    /// prompt, at most one is left out.
    pub fn trimmed(&self, empty_at_end: usize) -> &[(usize, String)] {
        let empty = self.expected.iter().rev().take_while(|(_, line)| line.trim().is_empty());
        let spare = empty.count().saturating_sub(empty_at_end);
        let spare = if self.next == Terminator::Prompt { spare.min(1) } else { spare };
        &self.expected[..self.expected.len() - spare]
    }

    /// Ends the step before the line `end`, from 0.
    pub fn close(&mut self, end: usize, next: Terminator, lines: &[String]) {
        (self.region.end, self.next) = (end, next);
        let is_empty = |at: &usize| lines[*at].trim().is_empty();
        for comment in self.region.clone().filter(|at| lines[*at].starts_with('#')) {
            self.around_comments.extend((self.region.start..comment).rev().take_while(is_empty));
            self.around_comments.extend((comment + 1..end).take_while(is_empty));
        }
    }
}

/// Keeps at most `limit` lines of each run of empty lines. Also returns the numbers of the others.
pub fn shorten_empty_runs(
    lines: &[(usize, String)],
    limit: usize,
) -> (Vec<(usize, String)>, Vec<usize>) {
    let (mut kept, mut dropped, mut run) = (Vec::new(), Vec::new(), 0);
    for (number, line) in lines {
        run = if line.trim_matches([' ', '\t']).is_empty() { run + 1 } else { 0 };
        if run > limit {
            dropped.push(*number);
        } else {
            kept.push((*number, line.clone()));
        }
    }
    (kept, dropped)
}
