//! kmu's own warnings and errors, which go to standard error.

use std::fmt::Display;
use std::io::{self, Write};

use super::escape::escape_controls;
use super::workflow_commands::escape_commands;
use super::wrap;

const PREFIX: &str = "kmu: ";

/// Prints a message on standard error, prefixed with `kmu: ` and with URL passwords masked. On a
/// terminal, `reason` is formatted with `{:#}`, which puts a [`Hint`](crate::shell::Hint)'s command
/// on its own line.
pub fn report_error(reason: &dyn Display) {
    let width = wrap::window_width(io::stderr());
    let reason = if width.is_some() { format!("{reason:#}") } else { reason.to_string() };
    let text = layout(&without_passwords(&reason), width);
    // There is nowhere left to report a failed write to standard error.
    let _ = writeln!(io::stderr(), "{}", escape_commands(&text));
}

/// Adds kmu's prefix to a message. Given a `width`, wraps the lines and aligns them after the
/// prefix. An indented line is never wrapped, so that it can be copied.
fn layout(message: &str, width: Option<usize>) -> String {
    let message = format!("{PREFIX}{message}");
    let laid_out = |(index, line): (usize, &str)| {
        let line = escape_controls(line);
        let Some(width) = width else { return line };
        let indented = " ".repeat(if index == 0 { 0 } else { PREFIX.len() }) + &line;
        if line.starts_with(' ') { indented } else { wrap::fill(&indented, width, PREFIX.len()) }
    };
    message.lines().enumerate().map(laid_out).collect::<Vec<_>>().join("\n")
}

/// Masks the password in each `://user:password@` in `text`. A space, quote or newline ends a URL,
/// so a password that contains one isn't fully masked.
pub fn without_passwords(text: &str) -> String {
    let mut parts = text.split("://");
    let mut shown = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let end = part.find([' ', '\'', '"', '\n']).unwrap_or(part.len());
        let at = part[..end].rfind('@');
        let password = at.and_then(|at| Some((part[..at].find(':')?, at)));
        shown += &match password {
            Some((colon, at)) => format!("://{}:***{}", &part[..colon], &part[at..]),
            None => format!("://{part}"),
        };
    }
    shown
}

/// Prints clap's help or usage error, and exits with its status.
pub fn exit_with(error: &clap::Error) -> ! {
    let text = error.to_string();
    let shown = escape_commands(&without_passwords(&text));
    let printed = match shown == text {
        true => error.print().and_then(|()| io::stdout().flush()),
        false => io::stderr().write_all(shown.as_bytes()),
    };
    // Failing to print the help is an error, unless the pipe was closed (`kmu --help | head`).
    let is_lost = printed.is_err_and(|error| error.kind() != io::ErrorKind::BrokenPipe);
    std::process::exit(if is_lost { error.exit_code().max(1) } else { error.exit_code() })
}

/// Prints a warning unconditionally, for kmu's own subcommands. The emulated tools' sessions use
/// `Console::warn` or `Presentation::warn` instead, which can suppress the warning.
pub fn warn(text: &dyn Display) {
    report_error(text);
}

/// Warns that the session being recorded may not replay correctly.
pub fn warn_of_replay(reason: &dyn Display) {
    warn(&format_args!("the recording may not replay: {reason}"));
}

#[cfg(test)]
mod tests {
    use super::layout;
    use crate::shell::Hint;

    #[test]
    fn hint_command_gets_its_own_line_and_is_never_wrapped() {
        let hint = Hint::with_command("restart kmu or log in first", "loginHSM -u CU -s alice");
        let expected = "kmu: restart kmu or\n     log in first:\n       loginHSM -u CU -s alice";
        assert_eq!(layout(&format!("{hint:#}"), Some(20)), expected);
        let expected = "kmu: restart kmu or log in first: loginHSM -u CU -s alice";
        assert_eq!(layout(&hint.to_string(), None), expected);
    }
}
