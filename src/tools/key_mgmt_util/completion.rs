//! Tab completion of commands, flags and values.

use super::commands::{self, BUILT_IN_COMMANDS, COMMANDS};
use super::language::{Argument, Command, Declaration, ValueHint};
use crate::shell::completion::{Choice, Expected, NextWord};
use crate::shell::input::words::Word;
use crate::shell::inspect::{Inspection, PREFIX, SYNTAX};
use crate::tools::common::completion_source::{CompletionSource, user_ids};
use kmu_hsm::settings::Vendor;

/// Completes the word that follows `words`. `known` supplies the cluster's keys and users.
pub fn next(words: &[Word], known: &CompletionSource, vendor: Vendor) -> NextWord {
    let Some((name, rest)) = words.split_first() else { return names(&BUILT_IN_COMMANDS) };
    if name.as_str() == "help" && rest.is_empty() {
        // Offer the command names, without the built-in ones.
        return names(&[]);
    }
    if name.as_str() == PREFIX {
        return NextWord { expected: inspection(rest, known), hint: None };
    }

    let Some(command) = commands::find(name) else { return NextWord::default() };
    let arguments = command.walk(rest);
    if let Some(flag) = flag_awaiting_value(&arguments) {
        let hint = Some(flag.placeholder.to_owned());
        return NextWord { expected: flag_values(flag, known, vendor), hint };
    }
    next_flag(command, &arguments, vendor)
}

/// The flag at the end of the line, if it still needs its value.
fn flag_awaiting_value(arguments: &[Argument<'_, Word>]) -> Option<&'static Declaration> {
    let last = arguments.last()?;
    let flag = last.flag?.declaration();
    if flag.is_switch() || last.value.is_some() { None } else { Some(flag) }
}

/// Offers the flags that aren't in `arguments` yet, and hints at the first required one.
fn next_flag(command: &Command, arguments: &[Argument<'_, Word>], vendor: Vendor) -> NextWord {
    let present: Vec<_> = arguments.iter().map(|argument| argument.word.as_str()).collect();
    let choices = command
        .flags_of(vendor)
        .map(|flag| flag.declaration())
        .filter(|flag| !present.contains(&flag.name))
        .map(|flag| Choice::new(flag.name, flag.placeholder))
        .collect();

    let mut required = command.required.iter().map(|flag| flag.declaration());
    let first_missing = required.find(|flag| !present.contains(&flag.name));
    let hint = first_missing.map(|flag| format!("{} {}", flag.name, flag.placeholder));
    NextWord { expected: Expected::Names(choices), hint }
}

/// Offers the values that `flag` can take.
fn flag_values(flag: &Declaration, known: &CompletionSource, vendor: Vendor) -> Expected {
    match flag.hint {
        ValueHint::Nothing | ValueHint::Data | ValueHint::Curve | ValueHint::Attribute => {
            Expected::Values(flag.named_values(vendor))
        }
        ValueHint::File => Expected::File,
        ValueHint::Handle => Expected::Key {
            handles: known.handles(Some(flag.classes)),
            names: known.key_names(flag.classes),
        },
        ValueHint::Label => {
            Expected::Values(known.keys.iter().map(|(.., label)| Choice::new(label, "")).collect())
        }
        ValueHint::UserId => Expected::List(user_ids(&known.users)),
        ValueHint::OtherCryptoUser => Expected::List(user_ids(&known.other_crypto_users)),
        ValueHint::UserName => {
            Expected::Values(known.users.iter().map(|(_, name)| Choice::new(name, "")).collect())
        }
    }
}

/// Completes an inspection command such as `$ keys`, given the words after the `$`.
fn inspection(words: &[Word], known: &CompletionSource) -> Expected {
    if words.is_empty() {
        return Expected::Names(SYNTAX.map(|(name, rest)| Choice::new(name, rest)).into());
    }

    // Parse the line with a placeholder for the next word, to learn what that word would be.
    let mut line: Vec<_> = words.iter().map(|word| word.as_str()).collect();
    line.push("");
    match Inspection::after_prefix(&line) {
        Some(Inspection::Keys(_)) => {
            let labels = known.own_keys.iter().map(|(.., label)| Choice::new(label, ""));
            Expected::Values(labels.collect())
        }
        Some(Inspection::Files(_)) => Expected::File,
        // `cmp` doesn't parse until it has both of its files.
        None if line == ["cmp", ""] => Expected::File,
        None => Expected::Unknown,
    }
}

/// Returns the tab completions for a command name: the names in `COMMANDS`, plus `others`.
fn names(others: &[&str]) -> NextWord {
    let names = COMMANDS.iter().flat_map(|command| command.names).chain(others);
    let names = names.map(|name| Choice::new(name, "")).collect();
    NextWord { expected: Expected::Names(names), hint: None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::completion::{Completer, Completions, candidates, hint};
    use kmu_hsm::key::Class;
    use kmu_hsm::names::Handle;

    fn known() -> CompletionSource {
        let key = |handle, label: &str| (Handle(handle), Class::Private, label.to_owned());
        let users = vec![(3, String::from("example_user")), (4, String::from("alice"))];
        let keys = vec![key(6, "mine"), key(7, "mine"), key(60, "a b")];
        CompletionSource {
            own_keys: keys.clone(),
            keys,
            other_crypto_users: users[1..].to_vec(),
            users,
        }
    }

    fn completer() -> Completer {
        Box::new(|words| next(words, &known(), Vendor::Aws))
    }

    fn replacements(line: &str) -> Vec<String> {
        let Completions { start, pairs, .. } = candidates(line, &completer());
        pairs.into_iter().map(|pair| line[..start].to_owned() + &pair.replacement).collect()
    }

    #[test]
    fn commands_and_missing_flags_are_completed() {
        assert_eq!(replacements("genE"), ["genECCKeyPair "]);
        let line = "genECCKeyPair -i 2 -m";
        assert_eq!(replacements(line), [format!("{line}_value "), format!("{line}in_srv ")]);
        assert!(
            !replacements("genECCKeyPair -i 2 -").contains(&String::from("genECCKeyPair -i 2 -i "))
        );
        assert!(replacements("noSuchCommand -").is_empty());
        assert_eq!(replacements("help genE"), ["help genECCKeyPair "]);
        assert!(replacements("help ex").iter().all(|line| line != "help exit "));
        assert!(replacements("help genECCKeyPair -").is_empty());
        assert!(replacements("findKey -l 'open -").is_empty());
    }

    #[test]
    fn tab_completes_a_value_from_its_prefix_or_its_meaning() {
        assert_eq!(replacements("loginHSM -u A"), ["loginHSM -u AU "]);
        assert_eq!(replacements("loginHSM -u CU -s ex"), ["loginHSM -u CU -s example_user "]);
        assert_eq!(replacements("genECCKeyPair -i 571k"), ["genECCKeyPair -i 11 "]);
        assert_eq!(replacements("genECCKeyPair -i 2").len(), 1);
        assert_eq!(replacements("deleteKey -k 6"), ["deleteKey -k 6 ", "deleteKey -k 60 "]);
        assert_eq!(replacements("findKey -l "), ["findKey -l mine ", "findKey -l 'a b' "]);
        assert_eq!(replacements("genSymKey -u 3,al"), ["genSymKey -u 3,4"]);
        assert_eq!(replacements("findKey -u al"), ["findKey -u 4"]);
        assert_eq!(replacements("getAttribute -a kcv"), ["getAttribute -a 371 "]);
        assert_eq!(replacements("genSymKey -t aes"), ["genSymKey -t 31 "]);
        assert!(replacements("genSymKey -l ").is_empty());
    }

    #[test]
    fn tab_completes_key_labels_and_dollar_commands() {
        assert_eq!(replacements("sign -k @mi"), ["sign -k @mine "]);
        assert_eq!(replacements("deleteKey -k private@a"), ["deleteKey -k 'private@a b' "]);
        assert_eq!(replacements("$ ke"), ["$ keys "]);
        assert_eq!(replacements("$ keys m"), ["$ keys mine "]);
        assert_eq!(replacements("$ cmp Cargo.t"), ["$ cmp Cargo.toml "]);
        for line in ["exportPubKey -k @mi", "sign -k @ine", "$ ls C", "$ cat a C"] {
            assert!(replacements(line).is_empty(), "{line}");
        }
    }

    #[test]
    fn tab_replaces_the_name_of_a_constant_with_its_number() {
        for (line, name, number) in [
            ("genECCKeyPair -i", "p256", 2),
            ("genSymKey -t", "3des", 21),
            ("findKey -t", "ec", 3),
            ("findKey -c", "CKO_PRIVATE_KEY", 3),
            ("sign -m", "ecdsa-sha256", 17),
            ("sign -m", "SHA256withRSA", 1),
            ("sign -m", "CKM_SHA256_RSA_PKCS", 1),
            ("wrapKey -m", "aes_gcm", 10),
            ("getAttribute -a", "wrap", 262),
            ("getAttribute -a", "CKA_LABEL", 3),
            ("getAttribute -a", "all", 512),
        ] {
            assert_eq!(replacements(&format!("{line} {name}")), [format!("{line} {number} ")]);
        }
    }

    #[test]
    fn inline_hint_shows_first_missing_flag_or_value() {
        assert_eq!(hint("genECCKeyPair ", &completer()).as_deref(), Some("-i <EC curve id>"));
        assert_eq!(hint("genECCKeyPair -i ", &completer()).as_deref(), Some("<EC curve id>"));
        assert_eq!(hint("genECCKeyPair -i 2 ", &completer()).as_deref(), Some("-l <label>"));
        for line in ["", " ", "genECCKeyPair", "genECCKeyPair -i 2 -l x ", "findKey ", "nothing "] {
            assert_eq!(hint(line, &completer()), None, "{line}");
        }
    }

    fn offers(command: &str, name: &str) -> Vec<(String, String)> {
        let flag = commands::find(command).unwrap().flag(name).unwrap();
        let known = CompletionSource {
            keys: vec![(Handle(6), Class::Public, String::from("a label"))],
            own_keys: Vec::new(),
            users: vec![(3, String::from("example_user"))],
            other_crypto_users: vec![(4, String::from("alice"))],
        };
        match flag_values(flag.declaration(), &known, Vendor::Azure) {
            Expected::File => vec![(String::from("file"), String::new())],
            Expected::Values(choices)
            | Expected::List(choices)
            | Expected::Key { handles: choices, .. } => {
                choices.into_iter().map(|choice| (choice.value, choice.meaning)).collect()
            }
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn tab_offers_values_that_suit_each_flag() {
        let pair = |value: &str, meaning: &str| (value.to_owned(), meaning.to_owned());
        assert_eq!(offers("sign", "-m")[5], pair("5", "SHA1_RSA_PKCS_PSS"));
        assert_eq!(offers("sign", "-m").len(), 15);
        assert_eq!(offers("unWrapKey", "-m").len(), 9);
        assert_eq!(offers("unWrapKey", "-kt").len(), 7);
        assert_eq!(offers("getCert", "-s")[6], pair("64", "HSM_CERT_ISSUED_BY_HO"));
        assert_eq!(offers("getToken", "-n"), [pair("5", "USE_KEY"), pair("6", "MANAGE_KEY")]);
        assert_eq!(offers("genECCKeyPair", "-i").len(), 17);
        assert_eq!(offers("deleteKey", "-k"), [pair("6", "public a label")]);
        assert_eq!((offers("verify", "-k").len(), offers("sign", "-k").len()), (1, 0));
        assert_eq!(offers("genECCKeyPair", "-u"), [pair("4", "alice")]);
        assert_eq!(offers("findKey", "-l"), [pair("a label", "")]);
        assert_eq!(offers("loginHSM", "-s"), [pair("example_user", "")]);
        assert_eq!(offers("setAttribute", "-a"), [pair("1", "OBJ_ATTR_TOKEN")]);
        assert_eq!(offers("sign", "-out"), [pair("file", "")]);
        assert_eq!(offers("genRSAKeyPair", "-m"), []);
    }
}
