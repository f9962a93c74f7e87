//! The examples, modes and environment variables that `kmu --help` and the manual page list.

use crate::shell::output::wrap::{fit, window_width};
use kmu_cluster_setup::environment;

/// A row in a help section: a term or example command, and its description.
pub type HelpRow = (&'static str, &'static str);

/// The examples for `--help`. `kmu -h` shows only the first [`SHORT_EXAMPLES`].
pub const EXAMPLES: [HelpRow; 7] = [
    ("kmu --login", "Open the key_mgmt_util prompt"),
    ("kmu --ephemeral --strict < script.txt", "Run a script on a temporary cluster"),
    ("kmu test", "Run the golden tests in ./tests"),
    ("kmu sweep -- ./script.sh", "Test your own script against HSM failures"),
    ("kmu --login genECCKeyPair -i 2 -l my-key", "Run one command"),
    ("kmu help genECCKeyPair", "Show help for a command"),
    ("kmu cloudhsm-cli user list", "Use another CloudHSM tool"),
];

pub const SHORT_EXAMPLES: usize = 3;

pub const MODES: [HelpRow; 6] = [
    ("(none)", "Run key_mgmt_util interactively, or read commands from standard input"),
    ("COMMAND...", "Run one key_mgmt_util command; `kmu singlecmd help` lists them"),
    (
        "singlecmd COMMAND...",
        "Run one command in the real tool's syntax, optionally after loginHSM",
    ),
    ("scriptfile FILE", "Run the key_mgmt_util commands in a file"),
    ("cloudhsm_mgmt_util", "Manage users with the Client SDK 3 tool"),
    ("cloudhsm-cli COMMAND...", "Manage users and keys with the Client SDK 5 tool"),
];

pub const VARIABLES: [HelpRow; 13] = [
    (environment::USER, "The crypto user that --login and singlecmd log in as"),
    (environment::PASSWORD, "That user's password"),
    (
        environment::PASSWORD_FILE,
        "A file that contains the password; only its owner may have read access",
    ),
    (environment::STATE, "The default for --state"),
    (environment::CLUSTER, "The default for --cluster"),
    (environment::FAULTS, "The default for --faults"),
    (environment::CLOCK, "The default for --clock"),
    (environment::PROFILE, "The default for --profile"),
    (environment::DIALECT, "The default for --dialect"),
    (environment::LOCK_TIMEOUT, "The default for --lock-timeout"),
    ("NO_COLOR", "Disables colors and inline hints"),
    ("CLICOLOR", "0 has the same effect as NO_COLOR"),
    ("CLICOLOR_FORCE", "Colors kmu's help and diffs even in a pipe or a file"),
];

/// Formats a section of `--help`, without a trailing newline. If the window is too narrow for two
/// columns, each description goes below its term.
pub fn section(heading: &str, rows: &[HelpRow]) -> String {
    const GAP: &str = "  ";

    let style = *clap::builder::Styles::default().get_header();
    let width = rows.iter().map(|(term, _)| term.len()).max().unwrap_or_default();
    let window = window();
    let fits = rows.iter().all(|(_, text)| GAP.len() + width + GAP.len() + text.len() <= window);

    let mut section = format!("{style}{heading}:{style:#}");
    for (term, text) in rows {
        if fits {
            section += &format!("\n{GAP}{term:width$}{GAP}{text}");
        } else {
            section += &format!("\n{GAP}{term}\n          {text}");
        }
    }
    section
}

/// Wraps help text to the terminal width. clap's own wrapping would break the column alignment.
pub fn wrap_to_terminal(text: &str) -> String {
    fit(text, window())
}

fn window() -> usize {
    window_width(std::io::stdout()).unwrap_or(usize::MAX)
}
