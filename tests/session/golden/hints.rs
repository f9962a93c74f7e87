//! Hints for the mistakes that people make in their first tests.

use super::{ROOT, assert_rejected, suite, test};

const MGMT_UTIL: &str = "# kmu: --login cloudhsm_mgmt_util\n";
const OWN_LINE: &str = "a # comment needs its own line";

#[test]
fn unknown_option_leads_to_one_that_works() {
    for (unknown, suggested) in [
        ("--update", "--bless"),
        ("--accept", "--bless"),
        ("-u", "--bless"),
        ("--stat", "--bless"),
        ("--quite", "--quiet"),
        ("--outptu", "--output"),
    ] {
        let (status, printed) = test(&suite(ROOT), &[unknown]);
        assert!(status == 2 && printed.contains(&format!("'{suggested}'")), "{printed}");
        assert!(!printed.contains("--state"), "{printed}");
    }
}

#[test]
fn command_for_the_other_tool_names_the_missing_line() {
    for (start, command, tool) in [
        ("", "loginHSM CO admin Hunter2xyz", "cloudhsm_mgmt_util"),
        ("", "loginHSM PRECO admin Hunter2xyz", "cloudhsm_mgmt_util"),
        (ROOT, "createUser CU carol Hunter2xyz", "cloudhsm_mgmt_util"),
        (MGMT_UTIL, "loginHSM -u CU -s bob -p Hunter2xyz", "key_mgmt_util"),
        (MGMT_UTIL, "genSymKey -t 31 -s 32 -l a", "key_mgmt_util"),
    ] {
        assert_rejected(&suite(format!("{start}{command}\n")), 1, &format!("\"# kmu: {tool}\""));
    }
    for command in ["loginHSM -u CO", "getKeyInfo -k 99", "quit now"] {
        let (status, printed) = test(&suite(format!("{ROOT}{command}\n")), &[]);
        assert!(status == 1 && !printed.contains("cloudhsm_mgmt_util"), "{printed}");
    }
}

#[test]
fn trailing_comment_is_explained_on_any_kind_of_line() {
    for (start, lines, status) in [
        (ROOT, "genSymKey -t 31 -s 32 -l a # note", 1),
        (ROOT, "genSymKey -t 31 -s 32 -l a -sess #note", 1),
        (ROOT, "$ keys # note", 1),
        (ROOT, "exit # note", 1),
        (ROOT, "setAttribute -o 6 -a 1\n1 # note", 1),
        (ROOT, "# fails: 0xa8 # note\ndeleteKey -k 99", 1),
        ("", "loginHSM -u CU -s bob -p Hunter2xyz # note", 1),
        ("", "# kmu: --login # note", 2),
        (MGMT_UTIL, "listUsers # note", 1),
        (MGMT_UTIL, "shareKey 6 4 1\ny # note", 1),
    ] {
        assert_rejected(&suite(format!("{start}{lines}\n")), status, OWN_LINE);
    }

    let piped = suite("").run(&["--ephemeral", "--strict"], "findKey # note\n");
    assert!(piped.stderr().contains(OWN_LINE));
}

#[test]
fn value_that_starts_with_a_hash_is_not_called_a_comment() {
    for (start, lines) in [
        (ROOT, "genSymKey -l #1"),
        ("", "loginHSM -u CU -s bob -p #Hunter2xyz"),
        (MGMT_UTIL, "loginHSM CO admin #Hunter2xyz\nA"),
    ] {
        let (status, printed) = test(&suite(format!("{start}{lines}\n")), &[]);
        assert!(status == 1 && !printed.contains(OWN_LINE), "{printed}");
    }
}
