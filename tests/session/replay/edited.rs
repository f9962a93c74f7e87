//! Tests `kmu replay` on recordings that were edited by hand or pasted from another cluster.

use super::{SESSION, record, replayed};
use crate::support::{LOGIN, Scratch};

/// It also ignores the blank lines around a comment.
#[test]
fn replay_ignores_trailing_spaces_by_default() {
    let scratch = Scratch::new();
    for profile in ["aws-classic", "aws-3", "azure"] {
        let recording =
            record(&scratch, &["--profile", profile], "getHSMInfo\ngetPartitionInfo\nhelp");
        let trimmed: String =
            recording.lines().map(|line| line.trim_end().to_owned() + "\n").collect();
        let commented =
            recording.replace("\nCommand:  get", "\n\n# A note\n\n# Another\n\n\nCommand:  get");
        for edited in [trimmed.trim_end().to_owned() + "\n", format!("# A title\n\n{commented}")] {
            assert_eq!(replayed(&scratch, &edited).0, 0, "{edited}");
            for exact in ["layout", "all"] {
                assert_eq!(replayed(&scratch, format!("# exact: {exact}\n{edited}")).0, 1);
            }
        }
        assert_eq!(
            replayed(&scratch, recording.replace("\nCommand:  help", "\n\nCommand:  help")).0,
            1
        );
    }
}

#[test]
fn trailing_blank_lines_are_optional_only_at_the_end_of_the_file() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], "getHSMInfo\nexit");
    let (start, _) = recording.split_once("\n\n\nCommand:  exit").unwrap();
    let start = start.trim_end();
    assert_eq!(replayed(&scratch, format!("{start}\n")).0, 0);
    assert_eq!(replayed(&scratch, format!("{start}\nCommand:  exit\n")).0, 1);
}

#[test]
fn misspelled_setting_is_reported_but_an_ordinary_comment_is_ignored() {
    let scratch = Scratch::new();
    for line in ["#fault: node 1 down", "# Fault : node 1 down", "# fault node 1 down"] {
        let (status, _, told) = replayed(&scratch, format!("# A title\n{line}\n{SESSION}"));
        assert_eq!(status, 0);
        assert!(told.contains("s.txt, line 2: ") && told.contains("\"# fault: …\""), "{told}");
    }
    for line in
        ["# https://wiki.example/runbook", "# note: see above", "## fault: x", "# Fault tolerance"]
    {
        assert_eq!(
            replayed(&scratch, format!("{line}\n{SESSION}")),
            (0, "ok    s.txt\n".into(), "".into())
        );
    }
    for line in ["# faults: node 1 down", "# seed: 1"] {
        assert_eq!(replayed(&scratch, format!("{line}\n{SESSION}")).0, 2);
    }
}

#[test]
fn file_setting_without_a_name_is_an_error() {
    let scratch = Scratch::new();
    for setting in ["# file:", "# hex:"] {
        let (status, _, errors) = replayed(&scratch, format!("{setting}\n{SESSION}"));
        let expected = format!("s.txt, line 1: expected a file name after \"{setting}\"");
        assert!(status == 2 && errors.contains(&expected), "{errors}");
    }
}

#[test]
fn failed_replay_points_out_non_breaking_spaces_and_curly_quotes() {
    let scratch = Scratch::new();
    for (text, cause) in [
        (SESSION.replace("Command:  ", "Command:\u{a0} "), "line 1 has a non-breaking space"),
        (
            SESSION.replace("Command:  exit", "Command:\u{a0} exit"),
            "line 5 has a non-breaking space",
        ),
        (SESSION.replace("-r 0xb3", "-r\u{a0}0xb3"), "line 1 has a non-breaking space"),
        (SESSION.replace("Code b3", "Code\u{a0}b3"), "line 3 has a non-breaking space"),
        (
            format!("# cluster: max_keys = 9\n# cluster: profile = “azure”\n{SESSION}"),
            "has a curly quote",
        ),
        (format!("# kmu: --seed\u{a0}1\n{SESSION}"), "line 1 has a non-breaking space"),
    ] {
        let (status, printed, told) = replayed(&scratch, &text);
        assert!(
            status != 0 && (printed.clone() + &told).contains(cause),
            "{text}: {printed}{told}"
        );
    }
}

/// Makes a recording look like a transcript pasted from another cluster. The login and the `before`
/// commands become `# before:` lines, and each `(old, new)` replacement in `handles` is applied to
/// the rest.
fn as_pasted(recording: &str, before: &[&str], handles: &[(&str, &str)]) -> String {
    let (header, _) = recording.split_once('\n').unwrap();
    let before_lines: String =
        [LOGIN].iter().chain(before).map(|line| format!("# before: {line}\n")).collect();
    let rest = recording.splitn(before.len() + 3, "\nCommand:").last().unwrap();
    let mut rest = format!("Command:{rest}");
    for (own, foreign) in handles {
        rest = rest.replace(own, foreign);
    }
    format!("{header}\n{before_lines}{rest}")
}

#[test]
fn keys_created_by_setup_commands_are_matched_to_handles_in_the_transcript() {
    let scratch = Scratch::new();
    let before = ["genSymKey -t 31 -s 32 -l aes", "genECCKeyPair -i 2 -l pair"];
    let uses = "getKeyInfo -k 99\nexportPrivateKey -k 8 -w 4 -out k\nexportPubKey -k 7 -out p\n\
                deleteKey -k 6\nsign -f p -k 8 -m 17 -out s";
    // Substitute handles that a different cluster might have assigned. Unlike in the recording, the
    // private key (262177) has a lower handle than the public key (262179).
    let handles = [
        ("6, 7, 8", "524401, 262177, 262179"),
        ("-k 6", "-k 524401"),
        ("-k 7", "-k 262179"),
        ("-k 8", "-k 262177"),
    ];
    for (profile, first) in
        [("aws-classic", "findKey\n"), ("aws-classic", ""), ("aws-3", "findKey\n")]
    {
        let recording = record(
            &scratch,
            &["--profile", profile],
            &format!("{}\n{first}{uses}", before.join("\n")),
        );
        let pasted = as_pasted(&recording, &before, &handles);
        assert_eq!(replayed(&scratch, &pasted).1, "ok    s.txt\n", "{pasted}");
        // The replay must fail if the transcript refers to the private key by two different
        // handles.
        assert_eq!(replayed(&scratch, pasted.replace("p -k 262177", "p -k 262180")).0, 1);
    }
}

/// Setup commands are the recording's `# before:` lines.
#[test]
fn recorded_handle_can_refer_to_a_key_created_by_a_setup_command() {
    let scratch = Scratch::new();
    let before = ["genSymKey -t 31 -s 32 -l first", "genSymKey -t 31 -s 32 -l second"];
    let recording =
        record(&scratch, &[], &format!("{}\nexSymKey -k 6 -w 4 -out k", before.join("\n")));
    let own = as_pasted(&recording, &before, &[]);
    assert_eq!(replayed(&scratch, &own).0, 0);
    assert_eq!(replayed(&scratch, own.replace("-l first", "-l first -nex")).0, 1);
}

/// Uses a `cloudhsm_mgmt_util` transcript whose key is created by a `# before:` line.
#[test]
fn replay_maps_handles_from_another_cluster_to_keys_created_during_setup() {
    let scratch = Scratch::new();
    let before = "genSymKey -t 31 -s 32 -l x";
    scratch.as_user(&[], before);
    let lines = "loginHSM CO admin admin_pwd\nfindAllKeys 3 0\nlogoutHSM\n\
                 loginHSM CU example_user example_pwd\ngetAttribute 6 3\n";
    scratch.run(&["record", "s.txt", "cloudhsm_mgmt_util"], lines).succeeded();
    let pasted = scratch.read("s.txt").replace("6(o)", "524401(o)").replace(" 6 3", " 524401 3");
    let pasted = format!("# before: {LOGIN}\n# before: {before}\n{pasted}");
    assert_eq!(replayed(&scratch, &pasted).1, "ok    s.txt\n");
    assert_eq!(replayed(&scratch, pasted.replace(" 524401 3", " 524402 3")).0, 1);
}

/// Replays `transcript` repeatedly, each time adding the `#` lines that the failed replay
/// suggested, and masking a password if it says so. Returns the text of the hints once the replay
/// passes, and panics after four failures.
fn follow_hints(scratch: &Scratch, transcript: &str) -> String {
    let (mut added, mut hints) = (String::new(), String::new());
    let mut transcript = transcript.to_owned();
    for _ in 0..4 {
        let (status, printed, told) = replayed(scratch, format!("{added}{transcript}"));
        if status == 0 {
            return hints;
        }
        let lines = printed.lines().filter_map(|line| line.strip_prefix("      # "));
        let lines: String = lines.map(|line| format!("# {line}\n")).collect();
        assert!(!lines.is_empty(), "{added}{printed}{told}");
        if printed.contains("Replace the password on line") {
            transcript = transcript.replace("billing_pwd", "********");
        }
        added += &lines;
        hints.extend(printed.lines().filter(|line| line.starts_with("hint")));
    }
    panic!("{added}{transcript}");
}

/// The hints cover missing users, missing logins and different cluster settings.
#[test]
fn failed_replay_gives_hints_about_missing_setup() {
    let scratch = Scratch::new();
    let users = "[[user]]\nname = 'admin'\ntype = 'PCO'\npassword = 'admin_pwd'\n\
                 [[user]]\nname = 'billing'\ntype = 'CU'\npassword = 'billing_pwd'\n";
    scratch.write("other.toml", format!("[[node]]\nid = 0\n{users}"));
    scratch.write("other.cfg", r#"{"servers": [{"hostname": "172.31.0.9"}]}"#);
    let transcript = |tool: &[&str], lines: &str, skipped: usize| {
        let options = [&["--ephemeral", "--echo", "--cluster", "other.toml"], tool].concat();
        let printed = scratch.run(&options, lines).succeeded();
        let prompt = if tool.is_empty() { "Command:" } else { "aws-cloudhsm>" };
        printed[printed.match_indices(prompt).nth(skipped).unwrap().0..].to_owned()
    };
    let keys = "loginHSM -u CU -s billing -p billing_pwd\ngenSymKey -t 31 -s 32 -l x\nexit\n";
    let mgmt_util = ["cloudhsm_mgmt_util", "other.cfg"];
    let officer = "loginHSM CO admin admin_pwd\ncreateUser CU new new_password\ny\nquit\n";
    for (transcript, expected) in [
        (transcript(&[], keys, 0), ["no user billing", "only nodes"]),
        (
            transcript(&[], keys, 0).replace("billing_pwd", "********"),
            ["no user billing", "only nodes"],
        ),
        (transcript(&[], keys, 1), ["no user is logged in", "only nodes"]),
        (
            transcript(&mgmt_util, "loginHSM CU billing billing_pwd\nquit\n", 0),
            ["no user billing", "different servers"],
        ),
        (transcript(&mgmt_util, officer, 1), ["no user is logged in", "different servers"]),
    ] {
        let hints = follow_hints(&scratch, &transcript);
        assert!(expected.iter().all(|hint| hints.contains(hint)), "{hints}");
    }
    let (_, printed, _) =
        replayed(&scratch, transcript(&mgmt_util, officer, 0).replace("admin_pwd", "production"));
    assert!(
        printed.contains("the password on line 1 was rejected; replace it with ********"),
        "{printed}"
    );
}
