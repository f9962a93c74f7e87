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
    let laid_out = |(index, line): (usize, &str)| {
        let line = escape_controls(line);
        let Some(width) = width else { return line };
        let indented = " ".repeat(if index == 0 { 0 } else { PREFIX.len() }) + &line;
        if line.starts_with(' ') { indented } else { wrap::fill(&indented, width, PREFIX.len()) }
    };
    message.lines().enumerate().map(laid_out).collect::<Vec<_>>().join("\n")
}

/// Masks the passwords in any URLs in `text`, in both `://user:password@` and `?password=` form.
///
/// A password before the `@` may contain spaces and quotes. But if it starts with a space or could
/// be mistaken for a port, as in `host:5432/db`, the URL ends at the first space.
pub fn without_passwords(text: &str) -> String {
    let mut parts = text.split("://");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |shown, url| shown + "://" + &mask_parameter(&mask_user_info(url)))
}

/// Masks the password if `url` starts with `user:password@`. `url` is the text after `://`, and may
/// continue past the end of the URL.
fn mask_user_info(url: &str) -> String {
    let masked = || {
        let (user, rest) = url.split_once(':').filter(|(user, _)| !user.contains([' ', '\n']))?;
        let line = rest.lines().next()?;
        let end_of_word = |from| line[from..].find(' ').map_or(line.len(), |at| from + at);
        // Check whether the colon is followed by a port, as in `host:5432/db`. If so, an `@` in a
        // later word is just part of the surrounding text.
        let after_digits = line.trim_start_matches(|it: char| it.is_ascii_digit());
        let is_port = after_digits != line && !after_digits.starts_with(char::is_alphabetic);
        let ends_at_first_space = is_port || user.contains('/') || line.starts_with(' ');
        let url_end = end_of_word(if ends_at_first_space { 0 } else { line.find('@')? });
        let at = line[..url_end].rfind('@')?;
        Some(format!("{user}:***{}", &rest[at..]))
    };
    masked().unwrap_or_else(|| url.to_owned())
}

/// Masks the values of the `password` and `sslpassword` parameters, up to the next `&` or space.
fn mask_parameter(url: &str) -> String {
    let mut parts = url.split("password=");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |shown, value| {
        let is_parameter = shown.trim_end_matches("ssl").ends_with(['?', '&']);
        let word = value.split(['&', ' ', '\n']).next().unwrap_or_default();
        // Keep the punctuation that a message puts after a URL.
        let end = word.trim_end_matches([':', ';', '"', '\'']).len();
        let (mask, rest) = if is_parameter { ("***", &value[end..]) } else { ("", value) };
        format!("{shown}password={mask}{rest}")
    })
}

/// Prints clap's help or usage error, and exits with its status.
pub fn exit_with(error: &clap::Error) -> ! {
    exit_with_status(error, error.exit_code())
}

/// Like [`exit_with`], but exits with `status`.
pub fn exit_with_status(error: &clap::Error, status: i32) -> ! {
    let text = error.to_string();
    let shown = escape_commands(&without_passwords(&text));
    let printed = match shown == text {
        true => error.print().and_then(|()| io::stdout().flush()),
        false => io::stderr().write_all(shown.as_bytes()),
    };
    // Failing to print the help is an error, unless the pipe was closed (`kmu --help | head`).
    let is_lost = printed.is_err_and(|error| error.kind() != io::ErrorKind::BrokenPipe);
    std::process::exit(if is_lost { status.max(1) } else { status })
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
