//! One step of a replay: a command or a `$` line, with its expected output.

use std::collections::BTreeSet;
use std::ops::Range;

use super::compare::match_mode::MatchModes;
use crate::tools::key_mgmt_util::output::Item;
use crate::tools::key_mgmt_util::output::varying::{KEY_MATERIAL, is_bytes, reports};
use kmu_hsm::return_code::ReturnCode;

/// A bound on how many more lines the expected output can have than the output that matches it, as
/// when a transcript has more nodes or wraps long values.
const MAX_EXTRA_LINES: usize = 5_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepAction {
    Begin,
    Command(String),
    /// A command that inspects files or keys, such as `$ cat key.pem`, without the leading `$`.
    Inspect(String),
}

/// An action with its expected output.
#[derive(Clone, Debug)]
pub struct ReplayStep {
    /// The action's 1-based line number, or 0 for [`StepAction::Begin`].
    pub line: usize,
    pub action: StepAction,
    /// The 0-based range of lines that contains the expected output and comments.
    pub region: Range<usize>,
    /// The expected output, as 0-based line indexes with their text.
    pub expected: Vec<(usize, String)>,
    pub modes: MatchModes,
    /// The comment lines that follow this step's command, apart from settings such as `# exact:`.
    pub comments: Vec<String>,
    /// The 0-based indexes of the empty lines that surround comments.
    pub around_comments: BTreeSet<usize>,
    next: Terminator,
}

/// The kind of line that follows a command's expected output in a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Terminator {
    /// A prompt line, which starts the next command. The empty line above it counts as part of the
    /// prompt rather than as the previous command's output.
    Prompt,
    Inspect,
    End,
}

impl ReplayStep {
    /// Creates a step with no expected output yet.
    pub fn new(line: usize, action: StepAction, modes: MatchModes) -> Self {
        Self {
            line,
            action,
            // The action's 1-based line number is the 0-based index of the line after it.
            region: line..line,
            expected: Vec::new(),
            modes,
            comments: Vec::new(),
            around_comments: BTreeSet::new(),
            next: Terminator::End,
        }
    }

    /// The 0-based index of the action's line; `None` for [`StepAction::Begin`], which has none.
    pub fn action_index(&self) -> Option<usize> {
        self.line.checked_sub(1)
    }

    pub fn is_empty_prompt(&self) -> bool {
        matches!(&self.action, StepAction::Command(typed) if typed.is_empty())
    }

    /// Whether the expected output is more than empty lines.
    pub fn expects_output(&self) -> bool {
        self.expected.iter().any(|(_, line)| !line.trim().is_empty())
    }

    /// Returns the expected output, [`abridged`], with each run of empty lines collapsed to one.
    pub fn texts(&self) -> Vec<String> {
        abridged(&self.expected, 0, &self.modes).lines
    }

    /// Whether a line of the expected output contains this text.
    pub fn expects(&self, text: &str) -> bool {
        self.expected.iter().any(|(_, line)| line.contains(text))
    }

    /// Whether the expected output reports that a password was wrong.
    pub fn shows_refused_login(&self) -> bool {
        self.expected.iter().any(|(_, line)| reports(line, ReturnCode::LOGIN_FAILURE))
    }

    /// Whether the actual output should be compared without masking its key bytes.
    ///
    /// This is the case if the expected output contains raw bytes or the step uses `# exact: all`.
    /// It is never the case if the expected output contains "(key material is not recorded)".
    pub fn shows_key_material(&self) -> bool {
        if self.expects(KEY_MATERIAL) {
            return false;
        }
        self.modes == MatchModes::exact() || self.expected.iter().any(|(_, line)| is_bytes(line))
    }

    pub fn is_last(&self) -> bool {
        self.next == Terminator::End
    }

    /// Returns the expected output without its surplus trailing empty lines. `empty_at_end` is the
    /// number of empty lines at the end of the actual output, and that many are kept.
    ///
    /// If a prompt follows, at most one line is removed: the one that belongs to the prompt.
    pub fn trimmed(&self, empty_at_end: usize) -> &[(usize, String)] {
        let empty = self.expected.iter().rev().take_while(|(_, line)| line.trim().is_empty());
        let spare = empty.count().saturating_sub(empty_at_end);
        let spare = if self.next == Terminator::Prompt { spare.min(1) } else { spare };
        &self.expected[..self.expected.len() - spare]
    }

    /// The kind of line that follows this step.
    pub fn terminator(&self) -> Terminator {
        self.next
    }

    /// Finishes parsing this step. `end` is the index of the first line after it, and `next` is the
    /// kind of that line. Also fills in `around_comments` from the recording's `lines`.
    pub fn close(&mut self, end: usize, next: Terminator, lines: &[String]) {
        self.region.end = end;
        self.next = next;

        let is_empty = |at: &usize| lines[*at].trim().is_empty();
        for comment in self.region.clone().filter(|at| lines[*at].starts_with('#')) {
            self.around_comments.extend((self.region.start..comment).rev().take_while(is_empty));
            self.around_comments.extend((comment + 1..end).take_while(is_empty));
        }
    }
}

/// Expected output, reduced to what the actual output could match.
#[derive(Default)]
pub struct Abridged {
    pub lines: Vec<String>,
    /// The index in the recording of each of `lines`.
    pub indexes: Vec<usize>,
    /// The indexes of the lines that can't match, because there are too many.
    pub surplus: Vec<usize>,
}

/// Selects the expected lines to compare with `printed_count` lines of actual output. That keeps
/// the cost of a diff in proportion to the actual output.
pub fn abridged(lines: &[(usize, String)], printed_count: usize, modes: &MatchModes) -> Abridged {
    // Leave a margin, so that the diff can still line up output that lacks some lines.
    let max_lines = 2 * printed_count + MAX_EXTRA_LINES;
    // A run of empty lines this long already exceeds the whole output.
    let max_consecutive_empty = printed_count + 1;

    let mut result = Abridged::default();
    let mut consecutive_empty = 0;
    for (index, line) in lines {
        let is_empty = line.trim_matches([' ', '\t']).is_empty();
        consecutive_empty = if is_empty { consecutive_empty + 1 } else { 0 };

        let fits = consecutive_empty <= max_consecutive_empty && result.lines.len() < max_lines;
        let is_optional = is_empty && modes.is_free(Item::Layout);
        if fits {
            result.lines.push(line.clone());
            result.indexes.push(*index);
        } else if !is_optional {
            result.surplus.push(*index);
        }
    }
    result
}
