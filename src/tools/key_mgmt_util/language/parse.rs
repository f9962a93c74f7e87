//! Parses arguments by the real tool's rules: a flag must match exactly, `-h` consumes the next
//! argument, an unknown argument prints the help, and only the first missing flag is reported. kmu
//! adds details on standard error.

use super::arguments::{Arguments, Usage};
use super::declaration::{Argument, Command, Words};
use super::flag::{AnyFlag, Declaration, IfUnreadable, Message, Rejection};
use super::read;
use super::value::ValueHint;
use crate::shell::completion::suggest;
use crate::shell::input::words::{Word, asks_for_help, quoted};
use crate::tools::common::key_name::{NO_KEY, Unresolved};
use kmu_cluster_setup::typography::is_dash;
use kmu_hsm::Session;
use kmu_hsm::names::Handle;
use kmu_hsm::settings::Vendor;

/// Parses a command's arguments. Returns a [`Usage`] with the errors or help to print if the
/// command shouldn't run.
///
/// Key names such as `@LABEL` are looked up in `session`. If it's `None`, they are invalid, as in
/// the real `key_mgmt_util`.
pub fn parse(
    command: &'static Command,
    words: &[Word],
    fips_mode: bool,
    vendor: Vendor,
    session: Option<&Session>,
) -> Result<Arguments, Usage> {
    match command.words {
        Words::Ignored => return Ok(Arguments::default()),
        Words::None if words.is_empty() => return Ok(Arguments::default()),
        Words::None => return Err(reject_any_arguments(command, words)),
        Words::Flags | Words::FlagsUntilHelp => {}
    }

    let mut parser = Parser { session, ..Parser::default() };
    parser.arguments.fips_mode = fips_mode;
    parser.arguments.vendor = vendor;
    let unparsed_words = parser.read(command, words, vendor);

    if parser.usage.unknown_curve {
        // The real client stops parsing here, but kmu reports the later errors too.
        parser.usage.reasons.extend(errors_in(command, unparsed_words, vendor));
        return Err(parser.usage);
    }
    parser.finish(command)
}

/// Parses `words` on their own, and returns kmu's explanations of the invalid ones.
fn errors_in(command: &'static Command, words: &[Word], vendor: Vendor) -> Vec<String> {
    let mut parser = Parser::default();
    parser.read(command, words, vendor);

    let mut errors = parser.usage.reasons;
    errors.append(&mut parser.arguments.hints);
    errors
}

/// Builds the usage for a command that takes no arguments but was given `words`.
fn reject_any_arguments(command: &Command, words: &[Word]) -> Usage {
    match words {
        [word] if asks_for_help(word) => Usage { help_requested: true, ..Usage::default() },
        _ => Usage::with_reason(format!("{} takes no arguments", command.name())),
    }
}

#[derive(Default)]
struct Parser<'s> {
    /// Where to look up key names, if they are allowed.
    session: Option<&'s Session>,
    arguments: Arguments,
    usage: Usage,
    help_requested: bool,
    /// Whether an error occurred that causes the help to be shown.
    has_error: bool,
    /// Whether an unrecognized word has appeared since the last valid flag. Used to report a run of
    /// such words, such as an unquoted label with spaces, only once. Words that look like flags are
    /// always reported.
    follows_unknown: bool,
    /// Whether any word wasn't recognized. If so, kmu adds no hints about missing flags, because
    /// the word may be a misspelling of one of them.
    saw_unknown: bool,
    /// The flags whose values were rejected.
    rejected: Vec<&'static str>,
}

impl Parser<'_> {
    /// Parses `words` into `self.arguments`, and records errors in `self.usage`. Returns the words
    /// left over if parsing stops early, as it does at an unknown curve ID.
    fn read<'w>(
        &mut self,
        command: &'static Command,
        words: &'w [Word],
        vendor: Vendor,
    ) -> &'w [Word] {
        for Argument { at, word, value, .. } in command.walk(words) {
            if asks_for_help(word) {
                self.help_requested = true;
                if matches!(command.words, Words::FlagsUntilHelp) {
                    break;
                }
                continue;
            }

            let mut flags = command.flags_of(vendor);
            match flags.find(|flag| flag.declaration().name == word.as_str()) {
                Some(flag) => self.read_flag(flag, value, vendor),
                None => self.reject_unknown(command, words, at, vendor),
            }

            if self.usage.unknown_curve {
                let after_value = at + 2;
                return &words[after_value..];
            }
        }
        &[]
    }

    /// Parses a known flag and its value, or records why they are invalid.
    fn read_flag(&mut self, flag: &dyn AnyFlag, value: Option<&Word>, vendor: Vendor) {
        let Declaration { name, placeholder, .. } = *flag.declaration();
        if self.is_repetition(flag) {
            self.reject(format!("{name} was specified twice"));
            return;
        }

        // This flag ends any run of unknown words.
        self.follows_unknown = false;
        match value {
            Some(value) => self.read_value(flag, value, vendor),
            None if flag.declaration().is_switch() => self.read_value(flag, "", vendor),
            None => {
                self.rejected.push(name);
                self.reject(format!("{name} needs a value: {placeholder}"));
            }
        }
    }

    /// Returns true if `flag` was already given a value and may not be repeated.
    fn is_repetition(&self, flag: &dyn AnyFlag) -> bool {
        let declaration = flag.declaration();
        !declaration.repeats && self.arguments.value(declaration.name).is_some()
    }

    /// Records an error that causes the help to be shown.
    fn reject(&mut self, reason: String) {
        self.has_error = true;
        self.usage.reasons.push(reason);
    }

    /// Records an error for an unknown word. In a run of unknown words, such as an unquoted label
    /// with spaces, only the first word and those that start with a dash are reported.
    fn reject_unknown(&mut self, command: &Command, words: &[Word], at: usize, vendor: Vendor) {
        self.has_error = true;
        if !self.follows_unknown || words[at].starts_with(is_dash) {
            self.usage.reasons.push(unknown_word(command, words, at, vendor));
        }
        self.follows_unknown = true;
        self.saw_unknown = true;
    }

    /// Parses `word` as the value of `flag`, and stores the value or records why it's invalid.
    fn read_value(&mut self, flag: &dyn AnyFlag, word: &str, vendor: Vendor) {
        let declaration = flag.declaration();
        let resolved_name = self.resolve_name(declaration, word);
        let parsed = match resolved_name {
            Ok(Some(handle)) => flag.read(&handle.to_string()),
            Ok(None) => flag.read(word),
            // The label didn't select a key. Parse `@LABEL` as if it were a handle, so that
            // standard output matches the real tool's (usually a missing flag error). The actual
            // reason goes to standard error.
            Err(_) => {
                self.usage.has_unresolved_name = true;
                flag.read(word)
            }
        };

        match parsed {
            Ok(value) => {
                // A value that parses is kept even if it's out of range, with a hint in case the
                // command fails.
                if !declaration.valid.contains(word) {
                    self.arguments.hints.push(declaration.explain_rejection(word, vendor));
                }
                self.arguments.set(declaration.name, value);
            }
            Err(Rejection::UnreadableFile(file, IfUnreadable::Continue)) => {
                self.usage.unreadable_files.push(file.clone());
                self.arguments.unreadable.push((declaration.name, file));
            }
            Err(rejection) => {
                let reason = if let Rejection::UnreadableFile(file, _) = &rejection {
                    file.detail()
                } else if let Err(name_error) = resolved_name {
                    name_error
                } else {
                    self.explain_rejection(declaration, word, vendor)
                };
                self.reject_value(declaration, rejection, reason);
            }
        }
    }

    /// Records an invalid value. `rejection` determines the real tool's message, and `reason` is
    /// kmu's explanation.
    fn reject_value(&mut self, flag: &Declaration, rejection: Rejection, reason: String) {
        self.usage.reasons.push(reason);
        self.rejected.push(flag.name);

        // Where `has_error` stays unset, `finish` reports a required flag as missing.
        match rejection {
            Rejection::CountsAsMissing => {
                if flag.optional {
                    let text = format!("Invalid value for {}.", flag.name);
                    self.usage.messages.push(Message::Error(text));
                    self.has_error = true;
                }
            }
            Rejection::ErrorAndMissing(text) => self.usage.messages.push(Message::Error(text)),
            Rejection::UnreadableFile(file, effect) => {
                self.usage.unreadable_files.push(file);
                if flag.optional || effect == IfUnreadable::ShowHelp {
                    self.has_error = true;
                }
            }
            Rejection::ShowHelp => self.has_error = true,
            Rejection::Message(message) => {
                self.usage.messages.push(message);
                self.has_error = true;
            }
            Rejection::UnknownCurve => self.usage.unknown_curve = true,
        }
    }

    /// Resolves a key name to a handle. Returns `None` if `word` isn't a name, or if names aren't
    /// allowed.
    fn resolve_name(&mut self, flag: &Declaration, word: &str) -> Result<Option<Handle>, String> {
        let Some(session) = self.session else { return Ok(None) };
        let Some(name) = flag.key_name(word) else { return Ok(None) };

        let explain = |reason| format!("{} {}: {reason}", flag.name, quoted(word));
        match name.resolve(session, flag.classes) {
            Ok(handle) => Ok(Some(handle)),
            Err(Unresolved::NotFound(reason)) if name.owner.is_none() => {
                Err(explain(format!("{reason}; $ keys lists your keys")))
            }
            Err(Unresolved::NotFound(reason) | Unresolved::Ambiguous(reason)) => {
                Err(explain(reason))
            }
            Err(Unresolved::LookupFailed(status)) => {
                if let Some(detail) = status.detail {
                    self.arguments.hints.push(explain(detail));
                }
                Ok(Some(NO_KEY))
            }
        }
    }

    /// Explains why `word` is invalid, and mentions `@LABEL` where that is accepted.
    fn explain_rejection(&self, flag: &Declaration, word: &str, vendor: Vendor) -> String {
        let accepts_label = flag.hint == ValueHint::Handle && self.session.is_some();
        if !accepts_label {
            return flag.explain_rejection(word, vendor);
        }
        format!(
            "{} {}: must be a key handle (a decimal number), @LABEL, private@LABEL, public@LABEL, \
             secret@LABEL, or one of these names after OWNER/; $ keys lists your keys",
            flag.name,
            word.escape_debug()
        )
    }

    /// Reports missing required flags and runs the command's checks.
    fn finish(mut self, command: &Command) -> Result<Arguments, Usage> {
        if !self.help_requested {
            self.report_missing_flags(command);
        }

        // Record the state before the checks, whose messages may make the line invalid too.
        self.arguments.shows_help = self.help_requested || self.is_invalid();
        self.usage.messages_before_checks = self.usage.messages.len();
        for check in command.checks {
            if let Some(message) = check(&self.arguments) {
                self.usage.messages.push(message);
            }
        }

        if self.help_requested || self.is_invalid() {
            return Err(self.into_usage());
        }
        Ok(self.arguments)
    }

    /// Whether any error has been found so far.
    fn is_invalid(&self) -> bool {
        self.has_error || self.usage.has_unresolved_name || !self.usage.messages.is_empty()
    }

    /// Reports the required flags that have no value. The real tool reports only the first one,
    /// and only if there is no other error, while kmu explains each one that was omitted.
    fn report_missing_flags(&mut self, command: &Command) {
        for flag in command.required {
            let flag = flag.declaration();
            if self.arguments.value(flag.name).is_some() {
                continue;
            }

            // Don't call a flag omitted if it may be misspelled, or just had an invalid value.
            let may_have_been_typed = self.saw_unknown || self.rejected.contains(&flag.name);
            if !may_have_been_typed {
                self.usage.reasons.push(flag.explain_omission());
            }

            let is_first_error = !self.has_error;
            if is_first_error && let Some(message) = flag.missing_message() {
                self.usage.messages.push(message);
            }
            self.has_error = true;
        }
    }

    /// Collects what to print instead of running the command.
    fn into_usage(mut self) -> Usage {
        self.usage.help_requested = self.help_requested && !self.is_invalid();
        self.usage.reasons.append(&mut self.arguments.hints);
        // A file marked `IfUnreadable::Continue` normally has its read error reported when the
        // command runs. The command won't run now, so report those errors here.
        for file in self.arguments.unreadable_files() {
            self.usage.reasons.push(file.detail());
        }
        self.usage
    }
}

/// Explains why `words[at]` wasn't recognized. If it's the first argument, it may be a value whose
/// flag was omitted.
fn unknown_word(command: &Command, words: &[Word], at: usize, vendor: Vendor) -> String {
    if command.takes_secret() {
        return unknown_secret(command, words, at, vendor);
    }

    let message = format!("{} has no flag {:?}", command.name(), words[at].as_str());
    match unknown_word_advice(command, words, at, vendor) {
        Some(advice) => format!("{message}; {advice}"),
        None => message,
    }
}

/// Suggests how to fix the unrecognized `words[at]`.
fn unknown_word_advice(
    command: &Command,
    words: &[Word],
    at: usize,
    vendor: Vendor,
) -> Option<String> {
    let word = &words[at];
    let may_lack_flag = words.first() == Some(word) && !word.starts_with(is_dash);
    if may_lack_flag && let Some(argument) = suggest_omitted_flag(command, word, vendor) {
        return Some(format!("did you mean {argument}?"));
    }
    if word.contains('\t') {
        return Some("separate arguments with spaces, not tabs".into());
    }
    if continues_user_list(command, words, at) {
        return Some("remove the space, and separate user IDs with commas, as in -u 4,5".into());
    }
    if word.starts_with(char::is_alphanumeric) {
        return Some("quote values that contain spaces".into());
    }

    let flag = suggest_flag(command, word, vendor)?;
    Some(format!("did you mean {flag}?"))
}

/// Finds the first required flag that could take `word`, and returns it with its value, such as
/// `-i 2` for `p256`.
fn suggest_omitted_flag(command: &Command, word: &str, vendor: Vendor) -> Option<String> {
    for flag in command.required {
        let name = flag.declaration().name;
        let choices = flag.declaration().named_values(vendor);
        if let Some(choice) = choices.iter().find(|choice| choice.has_name(word)) {
            return Some(format!("{name} {}", choice.value));
        }
        if flag.read(word).is_ok() {
            return Some(format!("{name} {word}"));
        }
    }
    None
}

/// Whether `words[at]` directly follows a list of user IDs and looks like more of it.
fn continues_user_list(command: &Command, words: &[Word], at: usize) -> bool {
    let [.., flag_name, _list] = &words[..at] else { return false };
    let Some(flag) = command.flag(flag_name) else { return false };
    matches!(flag.declaration().hint, ValueHint::UserId | ValueHint::OtherCryptoUser)
        && read::users(&words[at]).is_ok()
}

/// Returns the error for an unrecognized word in a command that takes a password. The word might be
/// the password, so it's identified by position, as in "argument 3". It's quoted only if it's one
/// of a flag's listed choices, such as `CU`.
fn unknown_secret(command: &Command, words: &[Word], at: usize, vendor: Vendor) -> String {
    let word = words[at].as_str();
    let mut choices = command.flags.iter().flat_map(|flag| flag.declaration().choices);
    let is_choice = choices.any(|(value, _)| *value == word);
    let subject = if is_choice { format!("{word:?}") } else { format!("argument {}", at + 1) };

    let name = command.name();
    if word.starts_with('-')
        && let Some(flag) = suggest_flag(command, word, vendor)
    {
        return format!("{name}: {subject} is not a flag; did you mean {flag}?");
    }

    format!("{name}: {subject} is not a flag; usage: {}", minimal_usage(command))
}

/// The command's name, followed by its required flags and their placeholders.
fn minimal_usage(command: &Command) -> String {
    let mut usage = command.name().to_owned();
    for flag in command.flags {
        let flag = flag.declaration();
        if !flag.optional {
            usage += &format!(" {} {}", flag.name, flag.placeholder);
        }
    }
    usage
}

/// Returns the flag that the user probably meant by `word`. The words in each flag's placeholder
/// are compared too, so `-label` suggests `-l`, whose syntax is `-l <label>`.
fn suggest_flag(command: &Command, word: &str, vendor: Vendor) -> Option<&'static str> {
    let flags = command.flags_of(vendor).map(|flag| {
        let Declaration { name, placeholder, .. } = *flag.declaration();
        let parts = placeholder.split(|character: char| !character.is_alphabetic());
        let mut synonyms: Vec<_> = parts.map(str::to_owned).collect();
        synonyms.push(synonyms.concat());
        (name, synonyms)
    });
    suggest::nearest_with_synonyms(word, flags)
}
