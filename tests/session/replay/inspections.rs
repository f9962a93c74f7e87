//! Tests recordings that contain `$` commands, such as `$ cat`, or refer to keys as `@LABEL`.

use super::{record, replayed};
use crate::support::rng::{Rng, repetitions};
use crate::support::{LOGIN, Scratch};

const CEREMONY: &str = "genECCKeyPair -i 14 -l root -nex\n\
    sign -f manifest -k @root -m 18 -out manifest.sig\nexportPubKey -k @root -out root.pem\n\
    genSymKey -t 31 -s 32 -l session -sess\ngenSymKey -t 31 -s 32 -l 'Key Handle: 6'\n\
    $ keys\n$ cat root.pem\ndeleteKey -k private@root\ndeleteKey -k public@root\n$ keys root\n";

fn assert_replays(scratch: &Scratch, recording: &str) {
    let expected = (0, "ok    s.txt\n".into(), String::new());
    assert_eq!(replayed(scratch, recording), expected, "{recording}");
}

#[test]
fn recording_from_a_nonempty_cluster_can_be_replayed_if_it_names_keys_by_label() {
    let scratch = Scratch::new();
    scratch.write("manifest", "a manifest");
    scratch.write("used.toml", "first_handles = [6, 7, 400, 300, 200, 9]\n");
    let used = ["--state", "used", "--cluster", "used.toml"];
    scratch.as_user(&used, "genECCKeyPair -i 2 -l a-key-from-an-earlier-session");
    for cluster in [&["--ephemeral"][..], &used] {
        let arguments = [cluster, &["--login", "--strict", "record", "--force", "s.txt"]].concat();
        let printed = scratch.run(&arguments, CEREMONY).succeeded();
        assert_eq!(printed.contains("earlier-session"), cluster == used);
        let recording = scratch.read("s.txt");
        assert!(recording.contains("-k private@root\n") && !recording.contains("earlier-session"));
        assert_replays(&scratch, &recording);
        for (old, new) in [("-i 14", "-i 2"), (" -nex", ""), (" -sess", "")] {
            assert_eq!(replayed(&scratch, recording.replace(old, new)).0, 1, "{old}");
        }
    }
}

#[test]
fn key_table_comparison_checks_handles_and_ignores_padding() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], "genECCKeyPair -i 2 -l k\n$ keys");
    let (commands, table) = recording.split_once("$ keys\n").unwrap();
    let with_table = |commands: &str, table: &str| format!("{commands}$ keys\n{table}");
    assert_replays(&scratch, &with_table(commands, &table.replace("  ", "     ")));

    let by_role = commands.replace("# exact: handles", "# role: handles");
    let renumbered = table.replace("\n7 ", "\n262177 ");
    assert_replays(&scratch, &with_table(&by_role.replace(": 7", ": 262177"), &renumbered));
    for commands in [commands, &by_role] {
        assert_eq!(replayed(&scratch, with_table(commands, &renumbered)).0, 1);
    }
}

#[test]
fn recording_includes_the_contents_of_an_output_file_only_if_it_is_not_secret() {
    let scratch = Scratch::new();
    scratch.write("input", "not for the recording\n");
    std::os::unix::fs::symlink("public.pem", scratch.path("link")).unwrap();
    let setup = "genECCKeyPair -i 2 -l k\nexportPubKey -k @k -out public.pem\n\
        exportPubKey -k @k -out secret.pem\nexportPrivateKey -k @k -w 4 -out secret.pem\n\
        sign -f input -k @k -m 17 -out signature\ngetAttribute -o public@k -a 3 -out label";
    for (options, line, is_saved) in [
        (&[][..], "$ cat public.pem", true),
        (&[], "$ hex ./label", true),
        (&[], "$ cmp secret.pem input", true),
        (&[], "$ cmp input missing", true),
        (&["--seed", "1"], "$ hex signature", true),
        (&["--seed", "1"], "$ hex secret.pem", false),
        (&[], "$ hex signature", false),
        (&[], "$ hex public.pem", false),
        (&[], "$ cat secret.pem", false),
        (&[], "$ cat input", false),
        (&[], "$ cat link", false),
        (&[], "$ cat missing", false),
        (&[], "$ cmp input ../input", false),
        (&[], "$ cmp input s.txt", false),
    ] {
        let arguments = [options, &["--ephemeral", "record", "--force", "s.txt"]].concat();
        let errors = scratch.run(&arguments, format!("{LOGIN}\n{setup}\n{line}\n")).stderr();
        let recording = scratch.read("s.txt");
        assert_eq!(recording.contains(&format!("\n{line}\n")), is_saved, "{line}\n{recording}");
        assert_eq!(errors.contains("left out of the recording"), !is_saved, "{line}\n{errors}");
        assert!(!recording.contains("PRIVATE") && !recording.contains("not for the"), "{line}");
        let (status, printed, errors) = replayed(&scratch, &recording);
        assert_eq!((status, errors.is_empty()), (0, is_saved), "{line}\n{printed}{errors}");
    }
}

#[test]
fn file_listing_in_a_recording_omits_unrelated_files() {
    let lines = [
        "$ ls",
        "$ ls",
        "sign -f a -k @k -m 17 -out m",
        "sign -f '# z' -k @k -m 17 -out out/signature",
        "sign -f in/b -k @k -m 17 -out '$ c'",
        "$ cmp a y",
        "aesWrapUnwrap -f a -w @aes -m 1",
        "exportPubKey -k @k -out unrelated",
    ];
    let mut rng = Rng::from_environment("REPLAY_SEED", 6);
    for round in 0..repetitions(6) {
        let scratch = Scratch::new();
        scratch.shell("mkdir in out; for f in a y '# z' in/b unrelated private; do printf 0123456789abcdef > \"$f\"; done");
        let script: Vec<_> = (0..8).map(|_| *rng.pick(&lines)).collect();
        let keys = "genECCKeyPair -i 2 -l k\ngenSymKey -t 31 -s 32 -l aes";
        // `record` writes to an empty file as the session runs, but replaces a nonempty one at the
        // end. Test both cases.
        scratch.write("s.txt", if round % 2 == 0 { "" } else { "old" });
        let recording = record(&scratch, &[], &format!("$ ls\n{keys}\n{}", script.join("\n")));
        assert!(recording.contains("\n$ ls\n") && !recording.contains("\nprivate\n"));
        assert_replays(&scratch, &recording);
    }
}

#[test]
fn replay_refuses_to_inspect_files_outside_its_working_directory() {
    let scratch = Scratch::new();
    let script = "genECCKeyPair -i 2 -l k\nexportPubKey -k @k -out k.pem\n$ cat k.pem\n$ keys\n\
                  $ cmp k.pem missing\n$ ls";
    let echoed = Scratch::new().as_user(&["--ephemeral", "--echo"], script);
    assert!(echoed.contains("Command:  $ keys\n"), "{echoed}");
    assert_replays(&scratch, &echoed);
    for line in ["$ cat ../s.txt", "Command: $ hex ../s.txt", "$ cmp k.pem ../s.txt"] {
        let (status, _, errors) = replayed(&scratch, echoed.replace("$ ls", line));
        assert!(status == 2 && errors.contains("is outside the replay's directory"), "{errors}");
    }
}

#[test]
fn updating_a_recording_warns_about_a_newly_failing_builtin_command() {
    let scratch = Scratch::new();
    let start = "# file: a 1\n# file: b 2\nCommand:  listUsers\n";
    for (line, fails) in [
        ("$ cmp a b", true),
        ("Command:  $ cmp a b", true),
        ("$ cat missing", true),
        ("$ keys", true),
        ("$ cmp a b\na b differ", false),
        ("$ cmp a a\n$ cat a\n$ ls", false),
    ] {
        scratch.write("s.txt", format!("{start}{line}\n"));
        let blessed = scratch.run(&["replay", "--bless", "s.txt"], "");
        blessed.succeeded();
        let errors = blessed.stderr();
        assert_eq!(errors.contains("line 4: this ") && errors.contains(" fails"), fails, "{line}");
        assert_eq!(errors.is_empty(), !fails, "{errors}");
    }
}

#[test]
#[ignore = "needs openssl"]
fn quotes_group_words_in_an_openssl_line() {
    let scratch = Scratch::new();
    scratch.write("s.txt", "Command:  exit\n$ openssl rand -out 'a b' 1\n$ ls\na b\n");
    let mut command = scratch.command(&["--allow-shell", "replay", "s.txt"]);
    assert!(command.env("PATH", std::env::var("PATH").unwrap()).output().unwrap().status.success());
}
