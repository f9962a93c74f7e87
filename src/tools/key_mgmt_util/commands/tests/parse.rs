//! Tests for argument parsing.

use crate::shell::input::words::Word;
use crate::tools::key_mgmt_util::commands::find;
use crate::tools::key_mgmt_util::commands::import_export::HOST_KEY;
use crate::tools::key_mgmt_util::commands::new_key_flags::{LABEL, NON_EXTRACTABLE, SESSION};
use crate::tools::key_mgmt_util::language::{Arguments, Flag, Message, Usage, parse, read};
use kmu_hsm::settings::Vendor;

fn parsed(line: &str) -> Result<Arguments, Usage> {
    let words: Vec<_> = line.split(' ').map(|word| Word::new(word.to_owned())).collect();
    parse(find(words[0].as_str()).unwrap(), &words[1..], true, Vendor::Aws, None)
}

fn messages(line: &str) -> Vec<Message> {
    parsed(line).map(|_| ()).unwrap_err().messages
}

#[test]
fn invalid_value_for_optional_flag_is_an_error() {
    for (line, flag) in [
        ("findKey -c abc", "-c"),
        ("findKey -t 4294967296", "-t"),
        ("unWrapKey -f /dev/null -w 6 -kc zz", "-kc"),
    ] {
        let text = format!("Invalid value for {flag}.");
        assert!(messages(line).contains(&Message::Error(text)), "{line}");
    }
}

#[test]
fn required_flag_with_invalid_value_is_reported_as_missing() {
    let missing = Message::Error("Key handle (-k) is missing.".into());
    assert_eq!(messages("deleteKey -k abc"), [missing]);
    assert!(parsed("deleteKey -k abc -k 7").is_ok());
    assert_eq!(messages("deleteKey -k 7 -k 8"), []);
}

#[test]
fn error_explains_which_required_flags_are_missing() {
    let reasons = |line: &str| parsed(line).err().unwrap().reasons;
    assert!(reasons("exSymKey -k 7 -out x")[0].contains("genSymKey"));
    assert_eq!(reasons("deleteKey"), ["-k is missing"]);
    assert_eq!(reasons("genSymKey -t 31"), ["-s is missing", "-l is missing"]);
    // A flag typed with an en dash isn't mistaken for a value whose flag was omitted.
    assert!(!reasons("genECCKeyPair \u{2013}i 2 -l x")[0].contains("write -l"));
}

#[test]
fn import_pub_key_command_ignores_arguments_after_the_help_flag() {
    let usage = parsed("importPubKey -h -f /no/such -l x").err().unwrap();
    assert!(usage.help_requested && usage.unreadable_files.is_empty());
    let usage = parsed("insertMaskedObject -h x -f /no/such").err().unwrap();
    assert_eq!(usage.unreadable_files.len(), 1);
}

#[test]
fn file_argument_is_read_during_parsing() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("masked");
    std::fs::write(&file, "content").unwrap();
    let arguments = parsed(&format!("insertMaskedObject -f {}", file.display())).ok().unwrap();
    std::fs::remove_file(&file).unwrap();
    let flag = Flag::required("-f", "<f>", "", &[], read::file);
    assert_eq!(*arguments.get(&flag).unwrap().content, b"content");
}

#[test]
fn unreadable_file_for_optional_flag_is_a_usage_error() {
    let usage = parsed("wrapKey -k 6 -w 7 -out w -aad /no/such").err().unwrap();
    assert_eq!(usage.unreadable_files.len(), 1);
    assert_eq!(usage.messages, []);
}

/// It also remembers the FIPS mode, and keeps the last value of a repeated flag.
#[test]
fn parser_remembers_which_flags_were_given() {
    let arguments = parsed("genSymKey -sess -l x -t 31 -s 32").ok().unwrap();
    assert!(arguments.has(&SESSION) && !arguments.has(&NON_EXTRACTABLE));
    assert!(arguments.fips_mode() && !arguments.shows_help());
    assert!(!arguments.is_unreadable(&SESSION) && arguments.unreadable_files().count() == 0);
    let outside = parse(find("listUsers").unwrap(), &[], false, Vendor::Aws, None).ok().unwrap();
    assert!(!outside.fips_mode());
    let last = parsed("importPrivateKey -w 6 -l x -f x -w 7").ok().unwrap();
    let wrapping_key = Flag::required("-w", "<w>", "", &[], read::handle);
    assert_eq!(last.get(&wrapping_key).map(|handle| handle.0), Some(7));
    assert!(last.has(&LABEL));
}

#[test]
fn unreadable_file_is_ignored_if_a_later_flag_overrides_it() {
    let arguments = parsed("importPrivateKey -wk /no/such -w 4 -l x -f x").ok().unwrap();
    assert!(arguments.is_unreadable(&HOST_KEY) && !arguments.is_unreadable(&LABEL));
    assert_eq!(arguments.unreadable_files().count(), 1);
    let again = parsed("importPrivateKey -wk /no/such -w 4 -l x -f x -wk Cargo.toml");
    assert!(!again.ok().unwrap().is_unreadable(&HOST_KEY));
}

/// `listAttributes` ignores them instead.
#[test]
fn list_users_command_rejects_arguments() {
    assert!(parsed("listUsers").is_ok() && parsed("listAttributes x -h").is_ok());
    for (line, asked, reason) in [
        ("listUsers -h", true, None),
        ("listUsers x", false, Some("listUsers takes no arguments")),
        ("listUsers -h x", false, Some("listUsers takes no arguments")),
    ] {
        let usage = parsed(line).err().unwrap();
        let reasons: Vec<&str> = reason.into_iter().collect();
        assert_eq!(
            (usage.help_requested, &usage.reasons[..]),
            (asked, &reasons.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>()[..]),
            "{line}"
        );
    }
}

#[test]
fn usage_errors_explain_their_cause() {
    for (line, reason) in [
        (
            "deleteKey -k abc",
            "-k abc: must be a key handle (a decimal number); to look one up, run findKey -l LABEL",
        ),
        ("genECCKeyPair -i 2 -l x -min_srv 33", "-min_srv 33: must be 0 to 32"),
        ("deleteKey -k", "-k needs a value: <key handle>"),
        ("deleteKey -k 7 -k 8", "-k was specified twice"),
        (
            "deleteKey -x 1 -k abc",
            "deleteKey has no flag \"-x\"\n-k abc: must be a key handle (a decimal number); to look one up, run findKey -l LABEL",
        ),
        ("findKey -l my key -c 9", "findKey has no flag \"key\"; quote values that contain spaces"),
        ("findKey -x 1 -y 2", "findKey has no flag \"-x\"\nfindKey has no flag \"-y\""),
        (
            "genECCKeyPair -i 99 -l x -min_srv 99",
            "-i 99: must be 1 to 16\n-min_srv 99: must be 0 to 32",
        ),
        ("deleteKey x 1", "deleteKey has no flag \"x\"; quote values that contain spaces"),
        // An en dash makes the flag unknown. The hint about the dash comes from
        // `shell::input::typography`, so it isn't expected here.
        ("deleteKey \u{2013}k 7", "deleteKey has no flag \"\u{2013}k\""),
        (
            "deleteKey -k\t7",
            "deleteKey has no flag \"-k\\t7\"; separate arguments with spaces, not tabs",
        ),
        (
            "loginHSM -u CU secret x",
            "loginHSM: argument 3 is not a flag; usage: loginHSM -u <user type> -s <username> -p <password>",
        ),
        (
            "loginHSM CU name secret",
            "loginHSM: \"CU\" is not a flag; usage: loginHSM -u <user type> -s <username> -p <password>",
        ),
    ] {
        assert_eq!(parsed(line).err().unwrap().reasons.join("\n"), reason, "{line}");
    }
    assert_eq!(parsed("deleteKey -h").err().unwrap().reasons, [""; 0]);
}

#[test]
fn line_with_errors_does_not_count_as_a_help_request() {
    for (line, asked) in [
        ("deleteKey -h", true),
        ("deleteKey -h x -k 7", true),
        ("deleteKey -h x -bogus y", false),
        ("createPublicKey -h x -m zz", false),
        ("deleteKey", false),
    ] {
        assert_eq!(parsed(line).err().unwrap().help_requested, asked, "{line}");
    }
}

/// Asking for help also suppresses the message.
#[test]
fn invalid_dsa_modulus_is_reported_only_if_it_is_the_sole_problem() {
    let remarks = |line: &str| {
        let is_remark = |message: &Message| matches!(message, Message::Remark(_));
        messages(line).into_iter().filter(is_remark).count()
    };
    assert_eq!(remarks("genDSAKeyPair -m 100 -l x"), 1);
    for due in ["-h x", "-bogus y", "-min_srv zz"] {
        assert_eq!(remarks(&format!("genDSAKeyPair -m 100 -l x {due}")), 0, "{due}");
    }
}
