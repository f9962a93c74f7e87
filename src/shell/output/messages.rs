//! kmu's own warnings and errors, which go to standard error.

use std::fmt::Display;
use std::io::{self, Write};

use super::escape::escape_controls;
use super::workflow_commands::escape_commands;
use super::wrap;
use crate::files::blocking::Blocking;

const PREFIX: &str = "kmu: ";

/// Prints a message on standard error, prefixed with `kmu: ` and with URL passwords masked. On a
/// terminal, `reason` is formatted with `{:#}`, which puts a [`Hint`](crate::shell::Hint)'s command
/// on its own line.
pub fn report_error(reason: &dyn Display) {
    let width = wrap::window_width(io::stderr());
    let reason = if width.is_some() { format!("{reason:#}") } else { reason.to_string() };
    let text = layout(&without_passwords(&reason), width);
    // There is nowhere left to report a failed write to standard error.
    let _ = writeln!(Blocking(io::stderr()), "{}", escape_commands(&text));
}

/// Adds kmu's prefix to a message. Given a `width`, wraps the lines and aligns them after the
/// prefix. An indented line is never wrapped, so that it can be copied.
fn layout(message: &str, width: Option<usize>) -> String {
    let message = format!("{PREFIX}{message}");
    let lines: Vec<_> = message.lines().map(escape_controls).collect();
    let Some(width) = width else { return lines.join("\n") };

    let mut aligned = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let indent = if index == 0 { 0 } else { PREFIX.len() };
        let indented = " ".repeat(indent) + line;
        if line.starts_with(' ') {
            aligned.push(indented);
        } else {
            aligned.push(wrap::fill(&indented, width, PREFIX.len()));
        }
    }
    aligned.join("\n")
}

/// Masks the passwords in any URLs in `text`, in both `://user:password@` and `?password=` form.
///
/// A password before the `@` may contain spaces and quotes. But if it starts with a space or could
/// be mistaken for a port, as in `host:5432/db`, the URL ends at the first space.
pub fn without_passwords(text: &str) -> String {
    let mut parts = text.split("://");
    let mut masked = parts.next().unwrap_or_default().to_owned();
    for url in parts {
        masked += "://";
        masked += &mask_parameter(&mask_user_info(url));
    }
    masked
}

/// Masks the password if `url` starts with `user:password@`. `url` is the text after `://`, and may
/// continue past the end of the URL.
fn mask_user_info(url: &str) -> String {
    if let Some((user, after_colon)) = url.split_once(':')
        && let Some(length) = password_length(user, after_colon)
    {
        return format!("{user}:***{}", &after_colon[length..]);
    }
    url.to_owned()
}

/// Given the text on both sides of a URL's first colon, returns the length of the password after
/// the colon, or `None` if there is no password.
fn password_length(before_colon: &str, after_colon: &str) -> Option<usize> {
    // The URL may have ended before the colon.
    if before_colon.contains([' ', '\n']) {
        return None;
    }
    let line = after_colon.lines().next()?;

    // The colon may also introduce a port, be part of a path, or be punctuation.
    let has_other_meaning =
        starts_with_port(line) || before_colon.contains('/') || line.starts_with(' ');
    let url_end = if has_other_meaning {
        // An `@` in a later word is just part of the surrounding text.
        line.find(' ').unwrap_or(line.len())
    } else {
        // A password can contain spaces, so the URL extends to the first word with an `@`.
        end_of_word(line, line.find('@')?)
    };

    // A password can contain `@`, so it extends to the last one.
    line[..url_end].rfind('@')
}

/// Whether `text` starts with digits that no letter follows, as in `5432/db`.
fn starts_with_port(text: &str) -> bool {
    let after_digits = text.trim_start_matches(|character: char| character.is_ascii_digit());
    after_digits != text && !after_digits.starts_with(char::is_alphabetic)
}

/// Returns the offset of the first space at or after `start`, or the length of `line`.
fn end_of_word(line: &str, start: usize) -> usize {
    match line[start..].find(' ') {
        Some(length) => start + length,
        None => line.len(),
    }
}

/// Masks the values of the `password` and `sslpassword` parameters, up to the next `&` or space.
fn mask_parameter(url: &str) -> String {
    let mut parts = url.split("password=");
    let mut masked = parts.next().unwrap_or_default().to_owned();
    for after_name in parts {
        // `masked` holds the text before this `password=`. A parameter's name follows `?` or `&`.
        let is_parameter = masked.trim_end_matches("ssl").ends_with(['?', '&']);
        masked += "password=";
        if is_parameter {
            masked += "***";
            masked += skip_parameter_value(after_name);
        } else {
            masked += after_name;
        }
    }
    masked
}

/// Returns what follows the URL parameter value at the start of `text`.
fn skip_parameter_value(text: &str) -> &str {
    let word = text.split(['&', ' ', '\n']).next().unwrap_or_default();
    // Keep the punctuation that a message puts after a URL.
    let value = word.trim_end_matches([':', ';', '"', '\'']);
    &text[value.len()..]
}

/// Prints clap's help or usage error, and exits with its status.
pub fn exit_with(error: &clap::Error) -> ! {
    exit_with_status(error, error.exit_code())
}

/// Like [`exit_with`], but exits with `status`.
pub fn exit_with_status(error: &clap::Error, status: i32) -> ! {
    std::process::exit(print_clap_message(error, status))
}

/// Prints clap's help or usage error. Returns `status`, or a failure status if the text is lost.
pub(crate) fn print_clap_message(error: &clap::Error, status: i32) -> i32 {
    let text = error.to_string();
    let safe_text = escape_commands(&without_passwords(&text));
    let printed = if safe_text == text {
        // Let clap choose the stream and the colors.
        error.print().and_then(|()| io::stdout().flush())
    } else {
        io::stderr().write_all(safe_text.as_bytes())
    };

    // Failing to print the help is an error, unless the pipe was closed (`kmu --help | head`).
    let is_lost = printed.is_err_and(|error| error.kind() != io::ErrorKind::BrokenPipe);
    if is_lost { status.max(1) } else { status }
}

/// Prints a warning on standard error. This is meant for kmu's own subcommands. In an emulated
/// tool, use `Console::warn` or `Presentation::warn`, which can suppress the warning.
pub fn warn(text: &dyn Display) {
    report_error(text);
}

/// Warns that the session being recorded may not replay correctly.
pub fn warn_of_replay(reason: &dyn Display) {
    warn(&format_args!("the recording may not replay: {reason}"));
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{layout, without_passwords};
    use crate::shell::Hint;

    proptest! {
        #[test]
        fn url_password_is_masked_whatever_punctuation_it_contains(
            password in r#"[a-z][a-z0-9 '"/?:&=%\\]{0,12}|[a-z0-9@'"/?:]{1,12}"#,
        ) {
            prop_assume!(!password.contains("://") && !password.starts_with("//"));
            let message = |password| format!("can't read 'postgres://me:{password}@db/x': a@b");
            prop_assert_eq!(without_passwords(&message(&*password)), message("***"));
        }
    }

    #[test]
    fn password_parameter_of_a_url_is_masked() {
        let message = |it| format!("postgres://db/x?password={it}&port=1&sslpassword={it}: failed");
        assert_eq!(without_passwords(&message("a'b=")), message("***"));
    }

    #[test]
    fn url_without_a_password_is_unchanged() {
        for message in [
            "postgres://me@db:5432/x: write an @ as %40",
            "postgres://db/x: write an @ as %40",
            "postgres://me@db: write an @ as %40",
            "https://example.com has no --password=option",
        ] {
            assert_eq!(without_passwords(message), message);
        }
    }

    #[test]
    fn command_suggested_in_a_hint_gets_its_own_line_and_is_never_wrapped() {
        let hint = Hint::with_command("restart kmu or log in first", "loginHSM -u CU -s alice");
        let expected = "kmu: restart kmu or\n     log in first:\n       loginHSM -u CU -s alice";
        assert_eq!(layout(&format!("{hint:#}"), Some(20)), expected);
        let expected = "kmu: restart kmu or log in first: loginHSM -u CU -s alice";
        assert_eq!(layout(&hint.to_string(), None), expected);
    }
}
