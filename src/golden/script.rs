//! Splits a test's script into sessions, and reads its `# kmu:` and `# fails:` lines.

use std::path::Path;

use super::golden_file::read_as_utf8;
use super::options::{Header, SCRIPT_OPTIONS};
use crate::harness::Diagnostic;
use crate::recording::settings::{MODE_SETTINGS, SETUP_SETTINGS};
use crate::recording::{line, prompt};
use crate::session_options::{is_fault, normalized_fault};
use crate::shell::completion::suggest::is_typo;
use crate::shell::input::words::Word;
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};
use kmu_cluster_setup::typography::is_invisible;

pub struct Script {
    /// There is at least one. The first one's header has the options of the whole test.
    pub sessions: Vec<Session>,
}

#[derive(Default)]
pub struct Session {
    pub header: Header,
    /// The commands and answers, without blank lines and comments.
    pub lines: Vec<ScriptLine>,
}

pub struct ScriptLine {
    pub number: usize,
    pub text: Word,
    pub marker: Option<Marker>,
}

/// A `# fails: TEXT` line.
pub struct Marker {
    pub number: usize,
    pub text: String,
}

impl Marker {
    pub fn misplaced(&self) -> Diagnostic {
        Diagnostic::at(self.number, "\"# fails:\" must come right before the command that fails")
    }
}

impl Script {
    pub fn read(path: &Path) -> Result<Self, Diagnostic> {
        let bytes = read_as_utf8(path)
            .map_err(|error| Diagnostic::without_line(format!("can't read the script: {error}")))?;

        let mut sessions = Vec::new();
        let mut session = Session::default();
        let mut marker: Option<Marker> = None;
        for (line, number) in bytes.split(|byte| *byte == b'\n').zip(1..) {
            let text = decode(line, number)?;
            let content = prompt::strip_any_prompt(text).unwrap_or(text).trim();
            let Some(comment) = content.strip_prefix('#') else {
                if !content.is_empty() {
                    let text = Word::new(text.to_owned());
                    session.lines.push(ScriptLine { number, text, marker: marker.take() });
                }
                continue;
            };

            let Some((name @ (" kmu" | " fails"), value)) = comment.split_once(':') else {
                check_comment(comment, number)?;
                continue;
            };
            if let Some(unused) = &marker {
                return Err(unused.misplaced());
            }

            let value = value.trim();
            if name == " fails" {
                if value.is_empty() {
                    let reason = "say what the command prints, as in \"# fails: 0xb3\"";
                    return Err(Diagnostic::at(number, reason));
                }
                marker = Some(Marker { number, text: value.to_owned() });
            } else if sessions.is_empty() && session.lines.is_empty() {
                session.header.add(number, value)?;
            } else {
                session.check_not_empty()?;
                sessions.push(std::mem::take(&mut session));
                session.header = Header::of_later_session(number, value)?;
            }
        }

        if let Some(unused) = &marker {
            return Err(unused.misplaced());
        }
        if !sessions.is_empty() {
            session.check_not_empty()?;
        }
        sessions.push(session);
        Ok(Self { sessions })
    }
}

impl Session {
    fn check_not_empty(&self) -> Result<(), Diagnostic> {
        if self.lines.is_empty() {
            let reason = "this starts a new session, which has no commands; put the session's \
                          options on one line, before its commands";
            return Err(Diagnostic { line: self.header.line, reason: reason.to_owned() });
        }
        Ok(())
    }
}

/// Rejects control characters even in a comment, where a carriage return could hide a command.
fn decode(line: &[u8], number: usize) -> Result<&str, Diagnostic> {
    let Ok(text) = std::str::from_utf8(line) else {
        return Err(Diagnostic::at(number, "the line isn't valid UTF-8; save the script as UTF-8"));
    };

    let text = text.trim_end_matches('\r');
    if let Some(control) = line::control_character(text) {
        let reason = format!("the line contains the control character {control:?}; remove it");
        return Err(Diagnostic::at(number, reason));
    }
    Ok(text)
}

/// Rejects a comment that was probably meant to have an effect. `comment` is the text after `#`.
fn check_comment(comment: &str, number: usize) -> Result<(), Diagnostic> {
    let comment = comment.trim_start_matches(|c: char| c.is_whitespace() || is_invisible(c));
    let word_end = comment.find([' ', '\t', '\u{a0}', ':', '=', ';']).unwrap_or(comment.len());
    let (word, rest) = (&comment[..word_end], comment[word_end..].trim_start());
    if word.starts_with('#') {
        return Ok(());
    }

    let name = word.to_lowercase();
    let resembles = |known| name == known || is_typo(&name, known);
    let has_colon = rest.starts_with(':');
    let value = rest.trim_start_matches("test:").trim_start_matches([' ', ':', '=', ';']);
    let has_options = (value.starts_with('-') && !value.starts_with("- "))
        || value.starts_with(key_mgmt_util::NAME)
        || value.starts_with(cloudhsm_mgmt_util::NAME);

    let is_like_marker = word == "fails" || (resembles("fails") && (has_colon || rest.is_empty()));
    let is_like_header = resembles("kmu") && has_options;
    let is_like_option = SCRIPT_OPTIONS.contains(&word)
        || (has_colon && SCRIPT_OPTIONS.contains(&format!("--{name}").as_str()));
    // A recording can also choose its clock.
    let is_recording_setting = has_colon
        && (SETUP_SETTINGS.contains(&word) || MODE_SETTINGS.contains(&word) || word == "clock");

    let advice = if is_like_marker {
        "to expect a failure, write \"# fails: TEXT\""
    } else if is_like_header || is_like_option || is_recording_setting || is_like_setup(comment) {
        "set options as in \"# kmu: --login --fault 'node 1 down'\""
    } else {
        return Ok(());
    };
    let reason = format!("this line has no effect; {advice}. If it is a comment, start it with ##");
    Err(Diagnostic::at(number, reason))
}

/// Whether a comment looks like an attempt to set a fault, a cluster or `# kmu:` options.
fn is_like_setup(comment: &str) -> bool {
    let Some(name_end) = comment.find(|c: char| !c.is_alphabetic()) else { return false };
    let name = comment[..name_end].to_lowercase();
    let rest = comment[name_end..].trim_start();
    if rest.starts_with(':') {
        let resembles = |known| name == known || is_typo(&name, known);
        // "Vault" is an ordinary word in a script about keys.
        return name == "kmu" || resembles("cluster") || (resembles("fault") && name != "vault");
    }

    // Without a colon, only the value tells an option from prose.
    let value = rest.trim_start_matches(['=', ' ']);
    match name.as_str() {
        "fault" => normalized_fault(value).is_some() && is_fault(value),
        "cluster" => value.parse::<toml::Table>().is_ok_and(|table| !table.is_empty()),
        _ => false,
    }
}
