//! The `$` commands, such as `$ cat` and `$ keys`, and the key table that `kmu cluster keys` also
//! prints.

use crate::support::Scratch;
use serde_json::{Value, json};

const STRICT: [&str; 3] = ["--ephemeral", "--login", "--strict"];

fn with_files() -> Scratch {
    let scratch = Scratch::new();
    scratch.write("a note", "one\n\ttwo");
    scratch.write("copy", "one\n\ttwo");
    scratch.write("binary", [0xff; 33]);
    scratch
}

/// Runs `lines` and returns the output of each, without the prompts.
fn outputs(scratch: &Scratch, options: &[&str], lines: &str) -> Vec<String> {
    let output = scratch.run(options, lines).succeeded();
    let mut outputs: Vec<_> = output.split("\nCommand:  \n").skip(1).map(str::to_owned).collect();
    let last = outputs.pop().unwrap();
    outputs.push(last.strip_suffix("\nCommand:  ").unwrap().to_owned());
    outputs
}

#[test]
fn files_can_be_inspected_from_within_a_session() {
    let lines = "$ cat 'a note'\n$ hex binary\n$ cmp 'a note' copy\n$ ls\n";
    let hex = format!("{}\nff\n", "ff".repeat(32));
    let expected = ["one\n\ttwo\n", &hex, "", "a note\nbinary\ncopy\n"];
    assert_eq!(outputs(&with_files(), &STRICT, lines), expected);
}

#[test]
fn file_can_be_inspected_from_the_command_line() {
    let output = with_files().run(&["--ephemeral", "$", "cat", "copy", "--strict"], "").succeeded();
    assert!(output.ends_with("\none\n\ttwo\n"), "{output}");
}

/// The output gives the cause. `$ keys` fails in the same way if nobody is logged in.
#[test]
fn failing_to_inspect_a_file_stops_the_script_in_strict_mode() {
    let scratch = with_files();
    for (line, message) in [
        ("$ cat none", "none: No such file or directory"),
        ("$ hex .", ".: Is a directory"),
        ("$ cat binary", "binary: it is not text; $ hex shows it"),
        ("$ cmp copy binary", "copy binary differ"),
        ("$ cmp copy none", "none: No such file or directory"),
        ("$ cat /dev/stdin", "/dev/stdin: it isn't a regular file"),
        ("$ hex state/cluster.sqlite", "it belongs to the cluster's state"),
        ("$ keys", "No user is logged in"),
    ] {
        let finished =
            scratch.run(&["--state", "state", "--strict"], format!("{line}\nlistUsers\n"));
        let output = finished.stdout();
        assert!(output.contains(message) && !output.contains("alice"), "{line}: {output}");
        assert_eq!(finished.status(), 1, "{line}");
    }
}

#[test]
fn inspecting_files_or_keys_prints_one_json_object_per_command() {
    let lines = "$ cat copy\n$ hex copy\n$ ls\n$ cmp copy copy\n$ cmp copy binary\n$ keys\n";
    let output = with_files().run(&["--ephemeral", "--login", "--output", "json"], lines);
    let objects: Vec<Value> =
        output.succeeded().lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let succeeded = |command: &str, result: Value| json!({"schema": 1, "command": command, "ok": true, "result": result});
    let expected = [
        succeeded("$ cat", json!({"contents": "one\n\ttwo"})),
        succeeded("$ hex", json!({"hex": "6f6e650a0974776f"})),
        succeeded("$ ls", json!({"files": ["a note", "binary", "copy"]})),
        json!({"schema": 1, "command": "$ cmp", "ok": true}),
        json!({"schema": 1, "command": "$ cmp", "ok": false, "messages": ["copy binary differ"]}),
        succeeded("$ keys", json!({"keys": []})),
    ];
    assert_eq!(objects, expected);
}

#[test]
fn control_characters_are_escaped_only_on_a_terminal() {
    let scratch = Scratch::new();
    scratch.write("\x1b[2J", "");
    scratch.write("title", "\x1b]0;title\x07\tend\n");
    assert_eq!(outputs(&scratch, &STRICT, "$ cat title\n"), ["\x1b]0;title\x07\tend\n"]);
    let shown = scratch.on_terminal(&["--ephemeral"]).enter("$ cat title").enter("$ ls").exit();
    assert!(shown.contains("\\u{1b}]0;title\\u{7}") && shown.contains("\\u{1b}[2J"), "{shown}");
}

/// Stdout is the same as for any other unknown command.
#[test]
fn mistyped_command_to_inspect_files_or_keys_gets_a_hint() {
    let scratch = Scratch::new();
    let unknown = scratch.run(&["--ephemeral"], "bogus\n").succeeded();
    for (line, hint) in [
        ("$ touch file", "must be $ keys [LABEL], $ ls, $ cat FILE, $ hex FILE or $ cmp FILE FILE"),
        ("$ ls -l", "must be $ keys"),
        ("$", "must be $ keys"),
        ("$cat file", "type $ cat FILE"),
        ("cat file", "type $ cat FILE"),
        ("ls", "$ ls for files"),
        ("keys", "type $ keys"),
    ] {
        let finished = scratch.run(&["--ephemeral"], format!("{line}\n"));
        assert_eq!(finished.succeeded(), unknown, "{line}");
        assert!(finished.stderr().contains(hint), "{line}: {}", finished.stderr());
    }
}

const KEYS: &str = "\
loginHSM -u CU -s alice -p example_pwd
genECCKeyPair -i 2 -l shared -u 3,5 -m_value 2
genSymKey -t 31 -s 16 -l hidden
logoutHSM
loginHSM -u CU -s example_user -p example_pwd
genECCKeyPair -i 14 -l 鍵 -id 01 -nex
genSymKey -t 31 -s 32 -l temporary -sess
";

#[test]
fn listing_keys_hides_encrypted_attributes_unless_the_owner_is_logged_in() {
    let scratch = Scratch::new();
    scratch.run(&["--strict"], KEYS).succeeded();
    let cells = |options: &[&str], handle: &str| {
        let table = scratch.run(options, "").succeeded();
        let row = table.lines().find(|row| row.starts_with(handle)).unwrap();
        row.split_whitespace().skip(3).collect::<Vec<_>>().join(" ")
    };
    let verbose = ["--login", "cluster", "keys", "--verbose"];
    assert_eq!(cells(&verbose[1..3], "10"), "secp384r1 鍵 01 example_user");
    assert_eq!(cells(&verbose[1..], "10"), "secp384r1 鍵 01 example_user - ? token ?");
    assert_eq!(cells(&verbose, "10"), "secp384r1 鍵 01 example_user - no token 0");
    assert_eq!(cells(&verbose, "8"), "? hidden - alice - ? token ?");
}
