//! Reports several usage errors in a command line at once, where clap would stop at the first.

use std::ffi::OsString;
use std::num::{IntErrorKind, ParseIntError};
use std::ops::Range;

use clap::builder::OsStringValueParser;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command, Error};

use crate::shell::presentation::Persona;
use crate::tools::common::value_names;

const MAX_ERRORS: usize = 8;

/// Parses a command line, combining up to `MAX_ERRORS` usage errors into one.
pub fn parse(
    command: Command,
    words: Vec<OsString>,
    persona: Persona,
) -> Result<ArgMatches, Error> {
    let line = Line { command, words };
    match line.parse() {
        Err(error) if error.use_stderr() => Err(joined(all_errors(line, error, persona))),
        // The line is valid, or asks for the help or the version.
        result => result,
    }
}

/// Lists up to `MAX_ERRORS` errors in `line`. clap stops at the first error, so this works around
/// each one and parses the line again to find the next.
fn all_errors(mut line: Line, first_error: Error, persona: Persona) -> Vec<Error> {
    let mut errors = vec![with_suggestions(first_error, persona)];
    while errors.len() < MAX_ERRORS
        && let Some(last_error) = errors.last()
    {
        let Some(corrected_line) = line.without_error(last_error) else { break };
        line = corrected_line;

        let Some(next_error) = line.usage_error() else { break };
        if is_redundant(&next_error, &errors) {
            break;
        }
        errors.push(with_suggestions(next_error, persona));
    }
    errors
}

/// A command line, and the syntax to parse it with.
struct Line {
    command: Command,
    words: Vec<OsString>,
}

impl Line {
    fn parse(&self) -> Result<ArgMatches, Error> {
        self.command.clone().try_get_matches_from(&self.words)
    }

    /// The first error, not counting a request for the help or the version.
    fn usage_error(&self) -> Option<Error> {
        self.parse().err().filter(Error::use_stderr)
    }

    /// Allows the invalid value, or removes the unknown argument, that `error` is about. Returns
    /// `None` for any other error.
    fn without_error(mut self, error: &Error) -> Option<Self> {
        let argument = context_text(error, ContextKind::InvalidArg);
        if argument.is_empty() {
            return None;
        }

        match error.kind() {
            ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
                // clap gives the argument with its placeholder, as in `--role <ROLE>`.
                let option = argument.split([' ', '=']).next().unwrap_or_default();
                self.command = accepting_any_value(self.command, option.trim_start_matches('-'));
            }
            ErrorKind::UnknownArgument => {
                let range = argument_range(&self.words, argument)?;
                self.words.drain(range);
            }
            _ => return None,
        }
        Some(self)
    }
}

fn with_suggestions(mut error: Error, persona: Persona) -> Error {
    suggest(&mut error);
    let is_about_curve = context_text(&error, ContextKind::InvalidArg).starts_with("--curve ");
    if persona == Persona::Kmu && is_about_curve {
        suggest_curve(&mut error);
    }
    error
}

/// Whether `error` repeats an `earlier` one, or reports a misspelled option as missing too.
fn is_redundant(error: &Error, earlier: &[Error]) -> bool {
    let has_unknown_argument =
        earlier.iter().any(|other| other.kind() == ErrorKind::UnknownArgument);
    if has_unknown_argument && error.kind() == ErrorKind::MissingRequiredArgument {
        return true;
    }

    let text = error.to_string();
    earlier.iter().any(|other| other.to_string() == text)
}

/// The text that `error` holds for `kind`, or an empty string.
fn context_text(error: &Error, kind: ContextKind) -> &str {
    match error.get(kind) {
        Some(ContextValue::String(text)) => text,
        _ => "",
    }
}

/// Finds `argument` and the values that follow it in `words`.
fn argument_range(words: &[OsString], argument: &str) -> Option<Range<usize>> {
    let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
    let start = words.iter().position(|word| word.split('=').next() == Some(argument))?;
    let values = words[start + 1..].iter().take_while(|word| !word.starts_with('-'));
    Some(start..start + 1 + values.count())
}

/// Makes `option` accept any value, in `command` and all its subcommands.
fn accepting_any_value(command: Command, option: &str) -> Command {
    let command = command.mut_args(|argument| {
        if argument.get_long() == Some(option) {
            argument.value_parser(OsStringValueParser::new())
        } else {
            argument
        }
    });
    command.mut_subcommands(|command| accepting_any_value(command, option))
}

/// Adds a suggestion to a clap error for an invalid value. A malformed number gets "enter a whole
/// number", and an SDK 3 role name gets its equivalent, e.g. `crypto-user` for `CU`.
fn suggest(error: &mut Error) {
    if is_malformed_number(error) {
        let tip = ContextValue::StyledStrs(vec!["enter a whole number".into()]);
        error.insert(ContextKind::Suggested, tip);
        return;
    }

    if !context_text(error, ContextKind::InvalidArg).starts_with("--role ") {
        return;
    }
    let role = match context_text(error, ContextKind::InvalidValue).to_lowercase().as_str() {
        "co" | "pco" | "preco" | "crypto-officer" | "officer" => "admin",
        "cu" | "user" => "crypto-user",
        _ => return,
    };
    error.insert(ContextKind::SuggestedValue, ContextValue::String(role.to_owned()));
}

fn is_malformed_number(error: &Error) -> bool {
    let Some(cause) = std::error::Error::source(error) else { return false };
    let Some(parse_error) = cause.downcast_ref::<ParseIntError>() else { return false };
    *parse_error.kind() == IntErrorKind::InvalidDigit
}

/// If an invalid `--curve` is another name for a curve, suggests that curve, or nothing if this
/// tool lacks it. clap goes by spelling, and would suggest secp256k1 for p256.
fn suggest_curve(error: &mut Error) {
    let Some(ContextValue::String(typed)) = error.get(ContextKind::InvalidValue) else { return };
    let Some(ContextValue::Strings(valid)) = error.get(ContextKind::ValidValue) else { return };
    let meant_curves = value_names::openssl_curves_named(typed);
    if meant_curves.is_empty() {
        // It names no curve, so keep clap's suggestion.
        return;
    }

    let supported_curves: Vec<_> =
        meant_curves.into_iter().filter(|curve| valid.contains(curve)).collect();
    error.remove(ContextKind::SuggestedValue);
    if !supported_curves.is_empty() {
        error.insert(ContextKind::SuggestedValue, ContextValue::Strings(supported_curves));
    }
}

/// Combines one or more errors. Only the last keeps its usage and its `--help` hint.
fn joined(mut errors: Vec<Error>) -> Error {
    if errors.len() == 1 {
        return errors.remove(0);
    }

    let last = errors.len() - 1;
    let mut text = String::new();
    for error in &errors[..last] {
        text += without_usage(&error.to_string());
        text += "\n\n";
    }
    text += &errors[last].to_string();

    // clap adds the first prefix back.
    Error::raw(errors[0].kind(), text.trim_start_matches("error: "))
}

fn without_usage(message: &str) -> &str {
    let footers = ["\n\nUsage: ", "\n\nFor more "];
    let end = footers.iter().filter_map(|footer| message.find(footer)).min();
    message[..end.unwrap_or(message.len())].trim_end()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::cloudhsm_cli::commands::prompt_commands;

    fn text(words: &[String]) -> String {
        let words = words.iter().map(OsString::from).collect();
        parse(prompt_commands(), words, Persona::Kmu)
            .err()
            .map(|error| error.to_string())
            .unwrap_or_default()
    }

    /// Collects the path and the options of every subcommand, at any depth.
    fn collect_commands(
        command: &Command,
        path: &[String],
        found: &mut Vec<(Vec<String>, Vec<String>)>,
    ) {
        for inner in command.get_subcommands().filter(|it| it.get_name() != "help") {
            let path = [path, &[inner.get_name().to_owned()]].concat();
            let options = inner.get_arguments().filter_map(|it| it.get_long());
            let options = options.map(|name| format!("--{name}")).collect();
            found.push((path.clone(), options));
            collect_commands(inner, &path, found);
        }
    }

    #[test]
    fn every_invalid_value_is_reported_with_a_suggestion() {
        let (mut commands, mut pairs) = (Vec::new(), 0);
        collect_commands(&prompt_commands(), &[], &mut commands);
        for (path, options) in commands {
            let line = |options: &[&String]| {
                let wrong = options.iter().flat_map(|option| [(*option).clone(), "zz".into()]);
                [path.clone(), wrong.collect()].concat()
            };
            let is_strict = |option: &&String| text(&line(&[option])).contains("invalid value");
            let strict: Vec<_> = options.iter().filter(is_strict).collect();
            for pair in strict.windows(2) {
                let text = text(&line(pair));
                for option in pair {
                    let (_, told) = text.split_once(&format!("'zz' for '{option}")).unwrap();
                    let told = told.split("error: ").next().unwrap();
                    assert!(
                        told.contains("[possible values: ") || told.contains("tip: "),
                        "{text}"
                    );
                }
                pairs += 1;
            }
        }
        assert!(pairs > 10, "{pairs}");
    }

    #[test]
    fn each_usage_error_is_reported_once() {
        for (line, count) in [
            ("login --rol x --usernam y", 2),
            ("user create --username x --role foo --approval", 2),
            ("login --username x --role co", 1),
        ] {
            let words: Vec<_> = line.split(' ').map(str::to_owned).collect();
            assert_eq!(text(&words).matches("error: ").count(), count, "{}", text(&words));
        }
        assert!(text(&["login".into(), "--role".into(), "co".into()]).contains("'admin'\n"));
    }
}
