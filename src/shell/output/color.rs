//! ANSI color codes for failures, inline hints and replay results.

pub const RED: &str = "\x1b[31m";
pub const GREEN: &str = "\x1b[32m";
pub const YELLOW: &str = "\x1b[33m";
pub const BOLD: &str = "\x1b[1m";
pub const GRAY: &str = "\x1b[90m";
pub const RESET: &str = "\x1b[0m";

/// Whether standard output may be colored: on a terminal that supports it, unless `NO_COLOR`,
/// `CLICOLOR` or `CLICOLOR_FORCE` says otherwise. clap applies the same rule to `kmu --help`.
pub fn is_wanted() -> bool {
    anstream::AutoStream::choice(&std::io::stdout()) != anstream::ColorChoice::Never
}
