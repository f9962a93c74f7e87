//! kmu's own warnings and errors, which go to standard error.

use std::fmt::Display;
use std::io::{self, Write};

use super::escape::escape_controls;
use super::workflow_commands::defused;

/// Reports why kmu can't start or go on.
pub fn report_error(reason: &dyn Display) {
    let reason = format!("kmu: {}", without_passwords(&reason.to_string()));
    let width = window_width().unwrap_or(usize::MAX);
    let lines: Vec<_> = reason.lines().map(|line| wrapped(&escape_controls(line), width)).collect();
    // The session doesn't depend on this message, so it may get lost.
    let _ = writeln!(io::stderr(), "{}", defused(&lines.join("\n")));
}

/// The columns of the terminal that shows standard error; `None` if no terminal does.
fn window_width() -> Option<usize> {
    let size = rustix::termios::tcgetwinsize(io::stderr()).ok()?;
    Some(size.ws_col.into()).filter(|columns| *columns > 0)
}

/// Breaks a line between words. Unless it is a sentence, it may end with a command to copy, so the
/// last part gets as many words as fit.
fn wrapped(line: &str, width: usize) -> String {
    let mut parts: Vec<String> = Vec::new();
    let mut add = |word: &str, join: fn(&str, &str) -> String| match parts.last_mut() {
        Some(part) if part.chars().count() + 1 + word.chars().count() <= width => {
            *part = join(part, word);
        }
        _ => parts.push(word.to_owned()),
    };
    if line.ends_with('.') {
        line.split(' ').for_each(|word| add(word, |part, word| format!("{part} {word}")));
    } else {
        line.rsplit(' ').for_each(|word| add(word, |part, word| format!("{word} {part}")));
        parts.reverse();
    }
    parts.join("\n")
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
    use super::wrapped;

    #[test]
    fn a_narrow_window_breaks_no_word() {
        let line = "kmu: log in with loginHSM -u CU -s example_user -p example_pwd";
        assert_eq!(wrapped(line, 62), line);
        let expected = "kmu:\nlog in with loginHSM -u CU -s example_user -p example_pwd";
        assert_eq!(wrapped(line, 60), expected);
        assert_eq!(wrapped("a longer-than-that", 4), "a\nlonger-than-that");
        assert_eq!(wrapped("It is kept in /tmp.", 14), "It is kept in\n/tmp.");
    }
}
