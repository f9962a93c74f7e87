//! Parses arguments by the real tool's rules: a flag must match exactly, `-h` consumes the next
//! argument, an unknown argument prints the help, and only the first missing flag is reported. kmu
//! adds details on standard error.

use super::arguments::{Arguments, Usage};
use super::declaration::{Argument, Command, Words};
use super::flag::{AnyFlag, Declaration, IfUnreadable, Message, Rejection};
use super::key_name::KeyLookup;
use super::read;
use super::value::ValueHint;
use crate::shell::completion::suggest;
use crate::shell::input::words::{Word, quoted};
use crate::shell::tool::asks_for_help;
use kmu_cluster_setup::typography::is_dash;
use kmu_hsm::names::Handle;
use kmu_hsm::settings::Vendor;

/// A placeholder handle that never refers to a key.
const NO_KEY: Handle = Handle(0);

/// Parses a command's arguments. Returns a [`Usage`] with the errors or help to print if the
/// command shouldn't run.
///
/// `keys` looks up the key for a `@LABEL` value. If it's `None`, such values are invalid, as in the
/// real `key_mgmt_util`.
pub fn parse(
    command: &'static Command,
    words: &[Word],
    fips_mode: bool,
    vendor: Vendor,
    keys: Option<KeyLookup<'_>>,
) -> Result<Arguments, Usage> {
    match command.words {
        Words::Ignored => return Ok(Arguments::default()),
        Words::None if words.is_empty() => return Ok(Arguments::default()),
        Words::None => {
            let help_requested = words.len() == 1 && asks_for_help(&words[0]);
            let reason =
                (!help_requested).then(|| format!("{} takes no arguments", command.name()));
            let reasons = reason.into_iter().collect();
            return Err(Usage { help_requested, reasons, ..Usage::default() });
        }
        Words::Flags | Words::FlagsUntilHelp => {}
    }
    let mut parser = Parser { keys, ..Parser::default() };
    parser.arguments.fips_mode = fips_mode;
    parser.arguments.vendor = vendor;
    let rest = parser.read(command, words, vendor);
    if parser.usage.unknown_curve {
        // The real client stops parsing here. Parse the rest to report its errors too.
        let mut further = Parser::default();
        further.read(command, rest, vendor);
        parser.usage.reasons.append(&mut further.usage.reasons);
        parser.usage.reasons.append(&mut further.arguments.hints);
        return Err(parser.usage);
    }
    parser.finish(command)
}

#[derive(Default)]
struct Parser<'k> {
    keys: Option<KeyLookup<'k>>,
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
            let flag = flags.find(|flag| flag.declaration().name == word.as_str());
            let Some(flag) = flag.filter(|flag| !self.is_repetition(*flag)) else {
                match flag {
                    Some(_) => self.reject(format!("{} was specified twice", word.as_str())),
                    None => {
                        self.reject_unknown(word, || unknown_word(command, word, words, vendor))
                    }
                }
                continue;
            };
            self.follows_unknown = false;
            let Declaration { name, placeholder, .. } = *flag.declaration();
            if value.is_none() && !flag.declaration().is_switch() {
                self.rejected.push(name);
                self.reject(format!("{name} needs a value: {placeholder}"));
                continue;
            }
            self.take(flag, value.map_or("", |value| value), vendor);
            if self.usage.unknown_curve {
                return &words[at + 2..];
            }
        }
        &[]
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
    fn reject_unknown(&mut self, word: &str, reason: impl FnOnce() -> String) {
        self.has_error = true;
        if !self.follows_unknown || word.starts_with(is_dash) {
            self.usage.reasons.push(reason());
        }
        (self.follows_unknown, self.saw_unknown) = (true, true);
    }

    fn take(&mut self, flag: &dyn AnyFlag, word: &str, vendor: Vendor) {
        let declaration = flag.declaration();
        let name = declaration.name;
        let error = |text: String| Message::Error(text);
        let (read, name_error) = match self.resolve(declaration, word) {
            Some(Ok(handle)) => (flag.read(&handle.to_string()), None),
            // The label didn't select a key. Parse `@LABEL` as if it were a handle, so that
            // standard output matches the real tool's (usually a missing flag error). The actual
            // reason goes to standard error.
            Some(Err(reason)) => (flag.read(word), Some(reason)),
            None => (flag.read(word), None),
        };
        self.usage.has_unresolved_name |= name_error.is_some();
        let reason = match &read {
            Ok(_) => None,
            Err(Rejection::UnreadableFile(_, IfUnreadable::Continue)) => None,
            Err(Rejection::UnreadableFile(file, _)) => Some(file.detail()),
            Err(_) => {
                name_error.or_else(|| Some(self.explain_rejection(declaration, word, vendor)))
            }
        };
        if let Some(reason) = reason {
            self.usage.reasons.push(reason);
            self.rejected.push(name);
        }
        match read {
            Ok(value) => {
                if !declaration.valid.contains(word) {
                    self.arguments.hints.push(declaration.explain_rejection(word, vendor));
                }
                self.arguments.unreadable.retain(|(unreadable, _)| *unreadable != name);
                self.arguments.set(name, value);
            }
            Err(Rejection::CountsAsMissing) if declaration.optional => {
                self.usage.messages.push(error(format!("Invalid value for {name}.")));
                self.has_error = true;
            }
            Err(Rejection::CountsAsMissing) => {}
            Err(Rejection::ErrorAndMissing(text)) => self.usage.messages.push(error(text)),
            Err(Rejection::UnreadableFile(file, IfUnreadable::Continue)) => {
                self.usage.unreadable_files.push(file.clone());
                self.arguments.unreadable.push((name, file));
            }
            Err(Rejection::UnreadableFile(file, effect)) => {
                self.usage.unreadable_files.push(file);
                self.has_error |= declaration.optional || effect == IfUnreadable::ShowHelp;
            }
            Err(Rejection::ShowHelp) => self.has_error = true,
            Err(Rejection::Message(message)) => {
                self.usage.messages.push(message);
                self.has_error = true;
            }
            Err(Rejection::UnknownCurve) => self.usage.unknown_curve = true,
        }
    }

    /// Resolves `@LABEL` to a handle. Returns `None` if `word` isn't such a reference, or if that
    /// syntax is disabled (`self.keys` is `None`).
    fn resolve(&mut self, flag: &Declaration, word: &str) -> Option<Result<Handle, String>> {
        let (keys, name) = self.keys.zip(flag.key_name(word))?;
        let explained = |reason| format!("{} {}: {reason}", flag.name, quoted(word));
        Some(match keys(name.label) {
            Ok(labeled) => name.select(flag.classes, &labeled).map_err(explained),
            // The keys can't be searched, e.g. because nobody is logged in. Run the command with a
            // dummy handle, so that it fails the same way as with a numeric handle.
            Err(status) => {
                self.arguments.hints.extend(status.detail.map(explained));
                Ok(NO_KEY)
            }
        })
    }

    fn explain_rejection(&self, flag: &Declaration, word: &str, vendor: Vendor) -> String {
        if flag.hint != ValueHint::Handle || self.keys.is_none() {
            return flag.explain_rejection(word, vendor);
        }
        format!(
            "{} {}: must be a key handle (a decimal number), @LABEL, private@LABEL, public@LABEL \
             or secret@LABEL; $ keys lists your keys",
            flag.name,
            word.escape_debug()
        )
    }

    /// Reports missing required flags and runs the command's checks.
    fn finish(mut self, command: &Command) -> Result<Arguments, Usage> {
        let missing =
            |flag: &&&dyn AnyFlag| self.arguments.value(flag.declaration().name).is_none();
        let missing: Vec<_> = command.required.iter().filter(missing).collect();
        if !self.help_requested && !self.saw_unknown {
            let is_left_out = |name| !self.rejected.contains(&name);
            let left_out = missing.iter().map(|flag| flag.declaration());
            let left_out = left_out.filter(|flag| is_left_out(flag.name));
            self.usage.reasons.extend(left_out.map(|flag| match flag.advice {
                "" => format!("{} is missing", flag.name),
                advice => advice.to_owned(),
            }));
        }
        if !self.help_requested
            && !self.has_error
            && let Some(flag) = missing.first()
        {
            let declaration = flag.declaration();
            let text = declaration.missing.to_owned();
            if !text.is_empty() {
                let plainly = declaration.missing_plainly;
                let message = if plainly { Message::Plain(text) } else { Message::Error(text) };
                self.usage.messages.push(message);
            }
            self.has_error = true;
        }
        self.has_error |= self.usage.has_unresolved_name;
        let Self { mut arguments, mut usage, help_requested, has_error, .. } = self;
        arguments.shows_help = help_requested || has_error || !usage.messages.is_empty();
        usage.messages_before_checks = usage.messages.len();
        usage.messages.extend(command.checks.iter().filter_map(|check| check(&arguments)));
        if help_requested || has_error || !usage.messages.is_empty() {
            usage.help_requested = help_requested && !has_error && usage.messages.is_empty();
            usage.reasons.append(&mut arguments.hints);
            // A file marked `IfUnreadable::Continue` normally has its read error reported when the
            // command runs. The command won't run now, so report those errors here.
            usage.reasons.extend(arguments.unreadable.iter().map(|(_, file)| file.detail()));
            return Err(usage);
        }
        Ok(arguments)
    }
}

/// Explains why `word` wasn't recognized. If it's the first argument, it may be a value whose flag
/// was omitted.
fn unknown_word(command: &Command, word: &Word, words: &[Word], vendor: Vendor) -> String {
    if command.takes_secret() {
        return unknown_secret(command, word, words, vendor);
    }
    let is_first = words.first() == Some(word);
    let mut required = command.required.iter().filter(|_| is_first && !word.starts_with(is_dash));
    let meant = required.find_map(|flag| {
        let named =
            flag.declaration().named_values(vendor).into_iter().find(|it| it.has_name(word));
        let value =
            named.map(|it| it.value).or_else(|| flag.read(word).ok().map(|_| word.to_string()));
        Some((flag.declaration().name, value?))
    });
    let hint = if let Some((flag, value)) = meant {
        format!("; did you mean {flag} {value}?")
    } else if word.contains('\t') {
        String::from("; separate arguments with spaces, not tabs")
    } else if continues_user_list(command, word, words) {
        String::from("; remove the space, and separate user IDs with commas, as in -u 4,5")
    } else if word.starts_with(char::is_alphanumeric) {
        String::from("; quote values that contain spaces")
    } else {
        suggest_flag(command, word, vendor)
            .map_or_else(String::new, |it| format!("; did you mean {it}?"))
    };
    format!("{} has no flag {:?}{hint}", command.name(), word.as_str())
}

/// Whether `word`, which is one of `words`, directly follows a list of user IDs and looks like more
/// of it.
fn continues_user_list(command: &Command, word: &Word, words: &[Word]) -> bool {
    let before = words.windows(3).find(|three| std::ptr::eq(&three[2], word));
    let hint = before.and_then(|three| Some(command.flag(&three[0])?.declaration().hint));
    matches!(hint, Some(ValueHint::UserId | ValueHint::OtherCryptoUser))
        && read::users(word).is_ok()
}

/// Returns the error for an unrecognized word in a command that takes a password. The word might be
/// the password, so it's identified by position, as in "argument 3". It's quoted only if it's one
/// of a flag's listed choices, such as `CU`.
fn unknown_secret(command: &Command, word: &Word, words: &[Word], vendor: Vendor) -> String {
    let flags = || command.flags.iter().map(|flag| flag.declaration());
    let is_value =
        flags().any(|flag| flag.choices.iter().any(|(value, _)| *value == word.as_str()));
    let position = words.iter().position(|it| std::ptr::eq(it, word)).unwrap_or_default() + 1;
    let what =
        if is_value { format!("{:?}", word.as_str()) } else { format!("argument {position}") };
    let name = command.name();
    if let Some(meant) = suggest_flag(command, word, vendor).filter(|_| word.starts_with('-')) {
        return format!("{name}: {what} is not a flag; did you mean {meant}?");
    }
    let expected = flags().filter(|flag| !flag.optional);
    let expected: String =
        expected.map(|flag| format!(" {} {}", flag.name, flag.placeholder)).collect();
    format!("{name}: {what} is not a flag; usage: {name}{expected}")
}

/// Returns the flag that the user probably meant by `word`. The words in each flag's placeholder
/// are compared too, so `-label` suggests `-l`, whose syntax is `-l <label>`.
fn suggest_flag(command: &Command, word: &str, vendor: Vendor) -> Option<&'static str> {
    let flags = command.flags_of(vendor).map(|flag| {
        let Declaration { name, placeholder, .. } = *flag.declaration();
        let parts: Vec<_> = placeholder.split(|it: char| !it.is_alphabetic()).collect();
        (name, parts.iter().map(|part| (*part).to_owned()).chain([parts.concat()]).collect())
    });
    suggest::nearest_with_synonyms(word, flags)
}
