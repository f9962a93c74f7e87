//! Masks the passwords in a transcript of either SDK 3 tool.

use super::passwords::{Source, is_joined, masked};
use crate::recording::prompt;
use crate::shell::input::secrets::{MASK, echoed};
use crate::shell::input::words::Word;
use crate::tools::{cloudhsm_mgmt_util as mgmt_util, key_mgmt_util};

/// Masks the lines of a transcript, in order, for a report.
#[derive(Default)]
pub struct TranscriptMask {
    /// The masked words of the last command that its output might repeat, as in `Creating User …`.
    hidden: Vec<Word>,
}

impl TranscriptMask {
    /// Returns the transcript's next `line` with its passwords masked.
    pub fn apply(&mut self, line: &str) -> String {
        if let Some(typed) = prompt::after_key_mgmt_util(line) {
            let shown = echoed(
                typed,
                key_mgmt_util::commands::nearest_name,
                key_mgmt_util::secrets::secrecy,
            );
            return self.replace_command(line, typed, &shown);
        }
        if let Some(typed) = prompt::after_mgmt_util(line) {
            let shown =
                echoed(typed, mgmt_util::commands::nearest_name, mgmt_util::secrets::secrecy);
            return self.replace_command(line, typed, &shown);
        }

        // Comments and `$` commands come from the user. Any other line is a tool's output.
        let source = if line.starts_with(['#', '$']) { Source::Typed } else { Source::Printed };
        let mut shown = masked(line, source);
        for word in &self.hidden {
            shown = shown.replace(word.as_str(), MASK);
        }
        shown
    }

    /// Replaces the command `typed` in `line` with its masked form, `shown`, and remembers the
    /// words to hide in its output.
    fn replace_command(&mut self, line: &str, typed: &str, shown: &str) -> String {
        let hidden = typed.split(' ').filter(|word| is_joined(word) && !shown.contains(word));
        self.hidden = hidden.map(|word| Word::new(word.to_owned())).collect();

        let start = line.rfind(typed).unwrap_or_default();
        [&line[..start], shown, &line[start + typed.len()..]].concat()
    }
}
