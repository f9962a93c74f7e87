//! kmu's own warnings and errors, which go to standard error.

use std::fmt::Display;
use std::io::{self, Write};

use super::escape::escape_controls;
use super::workflow_commands::defused;
use super::wrap;

const PREFIX: &str = "kmu: ";

/// Reports why kmu can't start or continue. A terminal gets the alternate form of the reason, which
/// puts the command of a [`Hint`](super::Hint) on its own line.
pub fn report_error(reason: &dyn Display) {
    let width = wrap::window_width(io::stderr());
    let reason = if width.is_some() { format!("{reason:#}") } else { reason.to_string() };
    let text = layout(&without_passwords(&reason), width);
    // The session doesn't depend on this message, so it may get lost.
    let _ = writeln!(io::stderr(), "{}", defused(&text));
}

/// A message with kmu's prefix. In a window, its lines are wrapped and line up after the prefix. An
/// indented line is never wrapped, so that it can be copied.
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

/// A text without the passwords of the URLs in it.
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

/// Prints the help or the error that the command line leads to, and ends the process with its exit
/// status.
pub fn exit_with(error: &clap::Error) -> ! {
    let text = error.to_string();
    let shown = defused(&without_passwords(&text));
    let printed = match shown == text {
        true => error.print().and_then(|()| io::stdout().flush()),
        false => io::stderr().write_all(shown.as_bytes()),
    };
    // Help that nobody could read is a failure. A closed pipe (`kmu --help | head`) is not.
    let is_lost = printed.is_err_and(|error| error.kind() != io::ErrorKind::BrokenPipe);
    std::process::exit(if is_lost { error.exit_code().max(1) } else { error.exit_code() })
}

/// Prints a warning from one of kmu's own subcommands, such as `record`. The emulated tools warn
/// through their console or their presentation, which may have to be silent.
pub fn warn(text: &dyn Display) {
    report_error(text);
}

/// Warns that a replay can't repeat what the session does.
pub fn warn_of_replay(reason: &dyn Display) {
    warn(&format_args!("the recording may not replay: {reason}"));
}

#[cfg(test)]
mod tests {
    use super::layout;
    use crate::shell::Hint;

    #[test]
    fn command_gets_its_own_line_and_is_never_wrapped() {
        let hint = Hint::with_command("restart kmu or log in first", "loginHSM -u CU -s alice");
        let expected = "kmu: restart kmu or\n     log in first:\n       loginHSM -u CU -s alice";
        assert_eq!(layout(&format!("{hint:#}"), Some(20)), expected);
        let expected = "kmu: restart kmu or log in first: loginHSM -u CU -s alice";
        assert_eq!(layout(&hint.to_string(), None), expected);
    }
}
