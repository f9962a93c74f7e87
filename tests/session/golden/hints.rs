//! Hints for the mistakes that people make in their first tests.

use super::{ROOT, assert_rejected, bless, suite, test};

const MGMT_UTIL: &str = "# kmu: --login cloudhsm_mgmt_util\n";
const OWN_LINE: &str = "a # comment needs its own line";

#[test]
fn unknown_option_leads_to_one_that_works() {
    for (unknown, suggested) in [
        ("--update", "--bless"),
        ("--accept", "--bless"),
        ("-u", "--bless"),
        ("--update=all", "--bless"),
        ("--bles", "--bless"),
        ("--quite", "--quiet"),
        ("--outptu", "--output"),
    ] {
        let (status, printed) = test(&suite(ROOT), &[unknown]);
        assert!(status == 2 && printed.contains(&format!("'{suggested}'")), "{printed}");
    }
}

#[test]
fn other_unknown_options_get_no_tip() {
    for unknown in ["-v", "--verbose", "--jobs", "--exact", "--stat"] {
        let (status, printed) = test(&suite(ROOT), &[unknown]);
        assert!(status == 2 && !printed.contains("tip:"), "{printed}");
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
    for command in ["loginHSM CO admin Hunter2xyz\nA", "getKeyInfo 99\nA", "shareKey 6", "bogus"] {
        let (status, printed) = test(&suite(format!("{MGMT_UTIL}{command}\n")), &[]);
        assert!(status == 1 && !printed.contains("key_mgmt_util"), "{printed}");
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

#[test]
fn test_on_a_stored_cluster_warns_once_and_never_suggests_logging_in() {
    const SCRIPT: &str = "# kmu: --login\ndeleteKey -k 6\n# kmu: --login\n$ keys\n";
    const WARNING: &str = "line 1: the options of a # kmu: line are ignored here";

    let scratch = suite(SCRIPT);
    for arguments in
        [&["scriptfile", "tests/a.kmu"][..], &["--strict"], &[], &["cloudhsm_mgmt_util"]]
    {
        let warnings = scratch.run(arguments, SCRIPT).stderr();
        assert!(warnings.contains(WARNING), "{warnings}");
        assert_eq!(warnings.matches("use kmu test").count(), 1, "{warnings}");
        assert!(!warnings.contains("with --login") && !warnings.contains("loginHSM"), "{warnings}");

        let in_memory = scratch.run(&[&["--ephemeral"], arguments].concat(), SCRIPT).stderr();
        assert!(!in_memory.contains("kmu test"), "{in_memory}");
    }

    let in_run = scratch.run(&["run", "--", "kmu", "scriptfile", "tests/a.kmu"], "").stderr();
    assert!(in_run.contains("start kmu with --login") && !in_run.contains(WARNING), "{in_run}");

    let script = "## kmu: a note\n# kmu is a shell\n# kmu: --seed 1\ngenSymKey -t 31 -s 16 -l a\n";
    let finished = scratch.run(&["--login", "--strict"], script);
    assert!(finished.stderr().starts_with("kmu: line 3: the options"), "{}", finished.stderr());
    assert!(finished.succeeded().contains("Key Handle: 6"));
}

#[test]
fn recording_named_like_a_golden_file_gets_a_recordings_advice() {
    let scratch = suite("findKey\n");
    let record = ["--ephemeral", "--login", "record", "tests/a.golden"];
    scratch.run(&record, "findKey\n").succeeded();

    for (option, advice) in [(&["--check"][..], "use --force in place of"), (&[], "use --force to")]
    {
        let finished = scratch.run(&[&record, option].concat(), "listUsers\n");
        let printed = finished.stdout() + &finished.stderr();
        assert!(printed.contains(advice) && !printed.contains("kmu test"), "{printed}");
    }
}

#[test]
fn replay_names_a_broken_recording_unless_the_directory_has_a_golden_file() {
    let scratch = suite(ROOT);
    let replay = || {
        let finished = scratch.run(&["replay", "tests"], "");
        assert_eq!(finished.status(), 2);
        finished.stderr()
    };
    assert!(replay().contains("kmu test tests"));

    scratch.write("tests/r.txt", "");
    assert!(replay().contains("tests/r.txt") && !replay().contains("kmu test"), "{}", replay());

    bless(&scratch);
    assert!(replay().contains("kmu test tests") && !replay().contains("r.txt"), "{}", replay());
}
