//! Which files are tests, which are copied, and which `--bless` may write.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};

use super::{FIRST_LINE, ROOT, assert_rejected, bless, suite, test};
use crate::support::{Finished, keys, kmu, user_entry};

#[test]
fn missing_or_outside_file_is_rejected_even_if_a_failure_is_expected() {
    for (line, message) in [
        ("sign -f gone -k 7 -m 17 -out s", "line 4: can't read the input file \"gone\""),
        ("sign -f '' -k 7 -m 17 -out s", "not a regular file"),
        ("$ cmp message gone", "can't read the input file \"gone\""),
        ("approveToken -af incomplete", "can't read the input file \"gone\""),
        ("approveToken -af escaping", "\"../outside\" is outside the test's directory"),
        ("sign -f ../outside -k 7 -m 17 -out s", "is outside the test's directory"),
        ("exportPubKey -k 6 -out a/../../b", "is outside the test's directory"),
        ("exportPubKey -k 6 -out /dev/null", "is outside the test's directory"),
        ("sign -f link -k 7 -m 17 -out s", "links to a file outside the script's directory"),
        ("sign -f a.golden -k 7 -m 17 -out s", "is a golden file"),
    ] {
        let scratch = suite(format!("{ROOT}# fails: r\n{line}\n"));
        scratch.write("tests/a.golden", FIRST_LINE);
        scratch.write("tests/incomplete", "Token File Path = gone;\n");
        scratch.write("tests/escaping", "Token File Path = ../outside;\n");
        symlink(scratch.write("outside", "x"), scratch.path("tests/link")).unwrap();
        assert_rejected(&scratch, 2, message);
    }
}

#[test]
fn input_is_copied_at_its_first_use_unless_it_was_an_output() {
    let scratch = suite(format!(
        "{ROOT}$ ls\n$ cmp message wrapped\nsign -f message -k 7 -m 17 -out message\n\
         verify -f wrapped -s message -k 6 -m 17\nexportPubKey -k 6 -out new/folder/key\n\
         # fails: not extractable\nwrapKey -k 7 -w 4 -out ./old\n\
         # kmu:\n# fails: No such file\n$ cmp old old\n$ ls\n"
    ));
    scratch.write("tests/wrapped", "hello\n");
    scratch.write("tests/old", "stale");

    let golden = bless(&scratch);
    assert!(golden.contains("$ ls\n$ cmp"), "{golden}");
    assert!(golden.ends_with("$ ls\nmessage\nnew\nwrapped\n"), "{golden}");
    assert_eq!(scratch.read("tests/message"), "hello\n");
}

#[test]
fn old_file_never_stands_in_for_a_default_output() {
    for (command, output) in [
        ("aesWrapUnwrap -w 99 -m 1", Some("wrapped_key")),
        ("aesWrapUnwrap -m 0 -w 99", Some("unwrapped_key")),
        ("aesWrapUnwrap -w @typo -m 0", Some("unwrapped_key")),
        ("aesUnwrapPkcs8Buffer -w 99", Some("unwrapped_key")),
        ("aesWrapUnwrap -w 99 -m 1 -out other", None),
        ("aesUnwrapPkcs8Buffer -w 99 -out other", None),
    ] {
        let scratch = suite("");
        let mut script =
            format!("{ROOT}aesUnwrapPkcs8Buffer -h\n# fails: r\n{command} -f message\n");
        for name in ["wrapped_key", "unwrapped_key"] {
            scratch.write(&format!("tests/{name}"), "hello\n");
            if output == Some(name) {
                script += "# fails: No such file\n";
            }
            script += &format!("$ cmp ./{name} message\n");
        }
        scratch.write("tests/a.kmu", script);
        bless(&scratch);
    }
}

#[test]
fn inspecting_an_output_that_was_not_written_is_an_ordinary_failure() {
    let export = format!("{ROOT}# fails: 0x\nexportPubKey -k 99 -out message\n");
    for inspection in ["$ cat", "$ hex", "$ cmp a.kmu"] {
        assert_rejected(&suite(format!("{export}{inspection} message\n")), 1, " failed\n");

        let expected = format!("{export}# fails: No such file\n{inspection}");
        let golden = bless(&suite(format!("{expected} message\n")));
        assert!(golden.ends_with("\nmessage: No such file or directory (os error 2)\n"));
        assert_rejected(&suite(format!("{expected} typo\n")), 2, "can't read the input file");
    }
}

#[test]
fn each_script_runs_once_and_other_files_are_ignored() {
    let scratch = suite(ROOT);
    scratch.create_private_dir("tests/.hidden");
    scratch.create_private_dir("tests/more");
    for name in [".b.kmu", ".hidden/b.kmu", "other.golden"] {
        scratch.write(&format!("tests/{name}"), "nonsense");
    }
    for (target, link) in
        [("gone", ".#a.kmu"), ("gone", "x"), (".", "loop"), ("../a.kmu", "more/b.1.kmu")]
    {
        symlink(target, scratch.path("tests").join(link)).unwrap();
    }
    assert_eq!(bless(&scratch), scratch.read("tests/more/b.1.golden"));

    let expected = "ok    tests/a.kmu\nok    tests/more/b.1.kmu\n2 passed, 0 failed\n";
    assert_eq!(test(&scratch, &["tests/a.golden", "tests", "."]), (0, expected.into()));
    for path in ["missing", "tests/message", "tests/other.golden", "tests/b.kmu"] {
        assert_eq!(test(&scratch, &["tests", path]).0, 2, "{path}");
    }
}

#[test]
fn golden_file_without_its_script_fails_and_so_does_an_empty_directory() {
    let scratch = suite(ROOT);
    bless(&scratch);
    fs::remove_file(scratch.path("tests/a.kmu")).unwrap();
    assert_rejected(&scratch, 1, "the script is missing; restore it, or delete tests/a.golden");
    fs::remove_file(scratch.path("tests/a.golden")).unwrap();
    assert_rejected(&scratch, 2, "tests: no tests found");
    scratch.write("tests/a.KMU", ROOT);
    assert_rejected(&scratch, 2, "must end in lowercase .kmu");
}

#[test]
fn bless_replaces_only_an_empty_file_or_its_own() {
    let scratch = suite(ROOT);
    for foreign in ["expected\n", "\n", &format!("{FIRST_LINE}.\n")] {
        scratch.write("tests/a.golden", foreign);
        assert_rejected(&scratch, 2, "tests/a.golden doesn't start with");
    }
    for own in [Vec::new(), [FIRST_LINE.as_bytes(), b"\n<<<<<<<\n\xff\0"].concat()] {
        scratch.write("tests/a.golden", own);
        assert_eq!(test(&scratch, &[]).0, 1);
        bless(&scratch);
    }
}

#[test]
fn linked_golden_file_is_compared_but_never_written() {
    let scratch = suite(ROOT);
    let golden = bless(&scratch);
    fs::remove_file(scratch.path("tests/a.golden")).unwrap();
    symlink("../target", scratch.path("tests/a.golden")).unwrap();
    assert_eq!(test(&scratch, &["--bless"]).0, 2);
    assert!(!scratch.path("target").exists());

    scratch.write("target", FIRST_LINE);
    assert_eq!([test(&scratch, &[]).0, test(&scratch, &["--bless"]).0], [1, 2]);
    assert_eq!(scratch.read("target"), FIRST_LINE);
    scratch.write("target", golden);
    assert_eq!(test(&scratch, &[]).0, 0);
}

#[test]
fn encoding_line_endings_and_trailing_whitespace_may_differ() {
    let script = format!("{ROOT}# fails: 0xa8\ndeleteKey -k 99\nfindKey -l é\n");
    let scratch = suite(&script);
    let golden = bless(&scratch);

    let conversions: [fn(&str) -> Vec<u8>; 5] = [
        |text| format!("\u{feff}{text}").replace('\n', "\r\n").into(),
        |text| text.replace('\n', "\r").into(),
        |text| (text.replace('\n', "  \n") + "\n\n").into(),
        |text| text.trim_end().into(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ];
    for convert in conversions {
        scratch.write("tests/a.kmu", convert(&script));
        let file = scratch.write("tests/a.golden", convert(&golden));
        let inode = file.metadata().unwrap().ino();
        assert_eq!(test(&scratch, &["--bless"]), (0, "ok    tests/a.kmu\n".into()));
        assert_eq!(file.metadata().unwrap().ino(), inode);
    }
}

#[test]
fn oversized_script_or_golden_file_is_rejected() {
    for name in ["tests/a.kmu", "tests/a.golden"] {
        let scratch = suite(ROOT);
        fs::File::create(scratch.path(name)).unwrap().set_len(17 << 20).unwrap();
        assert_rejected(&scratch, 2, "it is longer than 16777216 bytes");
    }
}

#[test]
fn oversized_input_fails_its_command_without_being_copied_whole() {
    let too_long = "it is longer than 67108864 bytes";
    let scratch = suite(format!(
        "{ROOT}$ cmp largest largest\n# fails: {too_long}\n$ cmp huge huge\n\
         sign -f huge -k 7 -m 17 -out signature\n"
    ));
    for (name, length) in [("tests/largest", 64 << 20), ("tests/huge", 1 << 30)] {
        fs::File::create(scratch.path(name)).unwrap().set_len(length).unwrap();
    }

    // The limit is 100 or 200 MiB, depending on the shell's block size.
    let output = scratch.shell(&format!("ulimit -f 204800; '{}' test --bless", kmu().display()));
    let finished = Finished(output);
    let printed = finished.stderr() + &finished.stdout();
    assert_eq!(finished.status(), 1, "{printed}");
    assert!(printed.contains("line 6: sign failed") && printed.contains(too_long), "{printed}");
}

#[test]
fn golden_file_is_never_overwritten_in_place() {
    let scratch = suite(ROOT);
    fs::hard_link(scratch.write("other", FIRST_LINE), scratch.path("tests/a.golden")).unwrap();
    for mode in [0o500, 0o700] {
        fs::set_permissions(scratch.path("tests"), PermissionsExt::from_mode(mode)).unwrap();
        let is_writable = fs::write(scratch.path("tests/probe"), "").is_ok();
        assert_eq!(test(&scratch, &["--bless"]).0, if is_writable { 0 } else { 2 });
        assert_eq!(scratch.read("other"), FIRST_LINE);
    }
}

#[test]
fn files_that_an_approval_template_names_are_copied() {
    let request = "# kmu: --login --cluster users.toml\ngenECCKeyPair -i 2 -l k -u 3,4 -m_value 2\n\
                   getToken -n 5 -k 7 -u example_user -f token\n$ hex token\n";
    let scratch = suite(request);
    let mut users = user_entry("admin", "PCO") + &user_entry("example_user", "CU");
    for name in ["alice", "bob"] {
        users += &format!("{}quorum_public_key = '{name}.pub'\n", user_entry(name, "CU"));
        scratch.write(&format!("tests/{name}.pub"), keys::file(&format!("{name}.pub")));
    }
    scratch.write("tests/users.toml", users);
    let digits = bless(&scratch).split_once("$ hex token\n").unwrap().1.replace('\n', "");
    let token = base16ct::mixed::decode_vec(digits).unwrap();

    let mut template = String::from(
        "Multi Token File Path = token;\nToken File Path = ;\nNumber of Approvals = 2;\n",
    );
    for name in ["alice", "bob"] {
        template +=
            &format!("Approver Type = 1;\nApprover Name = {name};\nApproval File = {name};\n");
        scratch.write(&format!("tests/{name}"), keys::sign(name, &token));
    }
    scratch.write("tests/template", template);
    let approved = "approveToken -af template\nsign -f message -k 7 -m 17 -out signature\n";
    scratch.write("tests/a.kmu", format!("{request}{approved}"));
    bless(&scratch);
}
