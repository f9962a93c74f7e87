//! Consistency checks for all command declarations.

mod parse;

use super::*;
use crate::shell::input::words::Word;
use crate::tools::key_mgmt_util::language::{AnyFlag, Valid, ValueHint, parse};
use kmu_hsm::settings::Vendor;

#[test]
fn declared_flags_match_the_syntax_line_in_the_help_and_have_descriptions() {
    for command in COMMANDS {
        let name = |flag: &&dyn AnyFlag| flag.declaration().name;
        let flags: Vec<_> = command.flags.iter().map(name).collect();
        for used in command.required {
            assert!(flags.contains(&name(used)), "{} {}", command.name(), name(used));
        }
        let syntax = command.syntax.join(" ");
        let words: Vec<_> = syntax.split([' ', '[', ']', '\t']).collect();
        // Each flag that all vendors share must appear in the syntax lines. Vendor-specific flags
        // are exempt, because they are appended when the help is rendered.
        let common_flags =
            command.flags.iter().filter(|flag| flag.declaration().only_for.is_none());
        for flag in common_flags.map(name) {
            assert!(words.contains(&flag), "{} {flag}", command.name());
        }
        for word in words.iter().filter(|word| word.starts_with('-') && **word != "-h") {
            assert!(flags.contains(word), "{} {word}", command.name());
        }
        for flag in command.flags {
            // The real client's help doesn't describe `-m_value` for `genPBEKey` and `imSymKey`.
            let left_out =
                ["genPBEKey", "imSymKey"].contains(&command.name()) && name(flag) == "-m_value";
            let explained = !flag.declaration().explanation().is_empty();
            assert_ne!(explained, left_out, "{} {}", command.name(), name(flag));
        }
        assert!(!command.purpose.is_empty() && !command.summary.is_empty());
    }
}

#[test]
fn command_names_and_aliases_are_unique() {
    let names: Vec<_> = COMMANDS.iter().flat_map(|command| command.names).collect();
    for (index, name) in names.iter().enumerate() {
        assert!(!names[..index].contains(name), "{name}");
    }
}

/// The (command, flag) pairs whose parser accepts out-of-range numbers, leaving the command or the
/// HSM to reject them. Their limits are tested elsewhere, by running the commands.
const LIMITED_BY_THE_HSM: [(&str, &str); 9] = [
    ("genDSAKeyPair", "-m"),
    ("genRSAKeyPair", "-m"),
    ("genRSAKeyPair", "-e"),
    ("genPBEKey", "-c"),
    ("genSymKey", "-s"),
    ("sign", "-m"),
    ("verify", "-m"),
    ("unWrapKeyWithSize", "-m"),
    ("unWrapKeyWithSize", "-s"),
];

fn every_flag() -> impl Iterator<Item = (&'static Command, &'static dyn AnyFlag)> {
    COMMANDS.iter().flat_map(|command| command.flags.iter().map(|flag| (*command, *flag)))
}

/// Optional ones also document their default.
#[test]
fn every_flag_that_takes_a_value_documents_what_it_accepts() {
    for (command, flag) in every_flag() {
        let declaration = flag.declaration();
        let name = format!("{} {}", command.name(), declaration.name);
        let valued = !declaration.placeholder.is_empty();
        assert_eq!(!declaration.takes().is_empty(), valued, "{name}: what does it take?");
        let told = !declaration.default.is_empty();
        assert_eq!(told, valued && declaration.optional, "{name}: what is the default?");
    }
}

#[test]
fn numeric_flags_accept_only_values_within_their_range() {
    let mut ranges = 0;
    for (command, flag) in every_flag() {
        let Valid::Numbers(valid) = flag.declaration().valid else { continue };
        let name = (command.name(), flag.declaration().name);
        ranges += 1;
        for inside in valid.iter().flat_map(|range| [range.start(), range.end()]) {
            assert!(flag.read(&inside.to_string()).is_ok(), "{name:?} {inside}");
        }
        if LIMITED_BY_THE_HSM.contains(&name) {
            continue;
        }
        let neighbors = valid.iter().flat_map(|it| [*it.start() as i64 - 1, *it.end() as i64 + 1]);
        let neighbors = neighbors.map(|number| number.to_string());
        for outside in neighbors.filter(|it| !flag.declaration().valid.contains(it)) {
            assert!(flag.read(&outside).is_err(), "{name:?} {outside}");
        }
    }
    assert!(ranges > 40, "{ranges}");
}

#[test]
fn numeric_defaults_parse_as_valid_values() {
    for (command, flag) in every_flag() {
        let default = flag.declaration().default;
        if default.starts_with(|first: char| first.is_ascii_digit()) {
            let name = format!("{} {}", command.name(), flag.declaration().name);
            assert!(flag.read(default).is_ok(), "{name} {default}");
        }
    }
}

#[test]
fn every_value_that_a_flag_suggests_is_accepted() {
    let mut flags = 0;
    for (command, flag) in every_flag() {
        let declaration = flag.declaration();
        flags += usize::from(!declaration.choices.is_empty());
        for (value, _) in declaration.choices {
            assert!(flag.read(value).is_ok(), "{} {} {value}", command.name(), declaration.name);
        }
    }
    assert!(flags >= 16, "{flags}");
}

/// A flag value that isn't a number, a listed choice such as `CU`, or the path of an existing file.
const INVALID_VALUE: &str = "zz,/";

#[test]
fn every_invalid_value_is_reported_with_the_valid_values() {
    let mut pairs = 0;
    for command in COMMANDS {
        let is_strict = |flag: &&dyn AnyFlag| {
            let declaration = flag.declaration();
            !declaration.placeholder.is_empty()
                && (flag.read(INVALID_VALUE).is_err() || !declaration.valid.contains(INVALID_VALUE))
        };
        let strict: Vec<_> = command.flags_of(Vendor::Aws).filter(is_strict).collect();
        for (first, second) in strict.iter().zip(strict.iter().skip(1)) {
            let flags = [first, second].map(|flag| flag.declaration());
            let words = flags.iter().flat_map(|flag| [flag.name, INVALID_VALUE]);
            let words: Vec<_> = words.map(|word| Word::new(word.to_owned())).collect();
            let reasons = match parse(command, &words, true, Vendor::Aws, None) {
                Ok(arguments) => arguments.hints().to_vec(),
                Err(usage) => usage.reasons,
            };
            for flag in flags {
                let takes = match flag.hint {
                    ValueHint::Handle => "run findKey -l LABEL".into(),
                    _ => flag.takes(),
                };
                let is_told = |reason: &&String| {
                    reason.starts_with(flag.name) && reason.ends_with(&takes)
                        || reason.starts_with(INVALID_VALUE)
                };
                let told = reasons.iter().find(is_told);
                assert!(told.is_some(), "{} {}: {reasons:?}", command.name(), flag.name);
            }
            pairs += 1;
        }
    }
    assert!(pairs > 60, "{pairs}");
}
