//! The options of a script's `# kmu:` lines.

use clap::builder::Resettable;
use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches, Parser};

use crate::harness::Diagnostic;
use crate::harness::script_runner::ScriptTool;
use crate::session_options::{SessionOptions, misspelled_command, normalized_fault};
use crate::shell::input::words::{self, Word};
use crate::shell::tool::TRAILING_COMMENT_HINT;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};

/// The options that a script can set. All but `--login` apply to the whole test.
pub const SCRIPT_OPTIONS: [&str; 7] =
    ["--login", "--fault", "--cluster", "--profile", "--dialect", "--indent", "--seed"];

/// Doesn't quote the word, which may be a password.
const UNEXPECTED_WORD: &str = "unexpected word; a session has one tool, key_mgmt_util or \
    cloudhsm_mgmt_util. Quote a value that has spaces, and use loginHSM to log in as another user";

/// The `# kmu:` lines that start a session.
#[derive(Default)]
pub struct Header {
    words: Vec<Word>,
    pub options: HeaderOptions,
    /// The number of the first line.
    pub line: Option<usize>,
    pub login_line: Option<usize>,
    pub cluster_line: Option<usize>,
    /// The line number of each `--fault`.
    pub fault_lines: Vec<Option<usize>>,
}

#[derive(Default, Parser)]
#[command(no_binary_name = true, disable_help_flag = true)]
pub struct HeaderOptions {
    #[command(flatten)]
    pub session: SessionOptions,

    #[arg(long)]
    login: bool,

    tool: Vec<String>,
}

impl Header {
    /// Parses a `# kmu:` line that follows a command.
    pub fn of_later_session(number: usize, text: &str) -> Result<Self, Diagnostic> {
        let mut header = Self::default();
        header.add(number, text)?;
        if let Some(name) = option_names(&header.words).find(|name| *name != "--login") {
            let reason =
                format!("{name} applies to the whole test; move it above the first command");
            return Err(Diagnostic::at(number, reason));
        }
        Ok(header)
    }

    /// Adds the `text` that follows `# kmu:` on line `number`.
    pub fn add(&mut self, number: usize, text: &str) -> Result<(), Diagnostic> {
        let added = words::split(text).map_err(|error| Diagnostic::at(number, error))?;
        if let Some(name) = option_names(&added).find(|name| !SCRIPT_OPTIONS.contains(name)) {
            let known = SCRIPT_OPTIONS.join(", ");
            let reason = format!("a test can't use {name}; its options are {known}");
            return Err(Diagnostic::at(number, reason));
        }

        // Parse the earlier lines too, so that a repeated option is an error.
        self.words.extend(added);
        self.options = HeaderOptions::command()
            .mut_args(|option| option.env(Resettable::Reset))
            .try_get_matches_from(self.words.iter().map(|word| word.as_str()))
            .and_then(|matches| HeaderOptions::from_arg_matches(&matches))
            .map_err(|error| Diagnostic::at(number, without_usage(&error)))?;

        let HeaderOptions { session, login, tool } = &self.options;
        if tool.iter().any(|word| words::is_comment(word)) {
            return Err(Diagnostic::at(number, TRAILING_COMMENT_HINT));
        }
        let is_tool =
            |name: &String| name == key_mgmt_util::NAME || name == cloudhsm_mgmt_util::NAME;
        if tool.len() > 1 || !tool.iter().all(is_tool) {
            return Err(Diagnostic::at(number, UNEXPECTED_WORD));
        }
        for fault in &session.fault[self.fault_lines.len()..] {
            if normalized_fault(fault).is_none() {
                return Err(Diagnostic::at(number, "--fault needs a fault, such as 'node 1 down'"));
            }
            if let Some(reason) = misspelled_command(fault) {
                return Err(Diagnostic::at(number, reason));
            }
            self.fault_lines.push(Some(number));
        }

        self.line.get_or_insert(number);
        if *login {
            self.login_line.get_or_insert(number);
        }
        if session.cluster.is_some() {
            self.cluster_line.get_or_insert(number);
        }
        Ok(())
    }

    pub fn tool(&self) -> ScriptTool {
        match self.options.tool.first().map(String::as_str) {
            Some(cloudhsm_mgmt_util::NAME) => ScriptTool::MgmtUtil(Wording::Aws, None),
            _ => ScriptTool::KeyMgmtUtil,
        }
    }
}

fn option_names(words: &[Word]) -> impl Iterator<Item = &str> {
    words.iter().filter(|word| word.starts_with('-')).filter_map(|word| word.split('=').next())
}

/// Returns the first paragraph of clap's message, on one line.
fn without_usage(error: &clap::Error) -> String {
    if error.kind() == ErrorKind::TooManyValues {
        return UNEXPECTED_WORD.to_owned();
    }

    let text = error.to_string();
    let lines = text.trim_start_matches("error: ").lines().take_while(|line| !line.is_empty());
    lines.map(str::trim).collect::<Vec<_>>().join(" ")
}
