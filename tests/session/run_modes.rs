//! Tests the output and exit status of kmu when it is run with piped input, `singlecmd`,
//! `scriptfile` or `-v`.

use std::os::unix::process::CommandExt;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};

use crate::support::{LOGIN, Scratch, handle, with_default_signals};

const FAILURE: &str = "deleteKey -k 99";

#[test]
fn piped_session_prints_prompts_but_does_not_echo_input() {
    let scratch = Scratch::new();
    let input = format!("{LOGIN}\ngenECCKeyPair -i 12 -l ecc12\nexit\n");
    let output = scratch.run(&["--ephemeral"], input).stdout();
    let expected = "
Command:  
        Cfm3LoginHSM returned: 0x00 : HSM Return: SUCCESS

        Cluster Error Status
        Node id 0 and err state 0x00000000 : HSM Return: SUCCESS
        Node id 1 and err state 0x00000000 : HSM Return: SUCCESS
        Node id 2 and err state 0x00000000 : HSM Return: SUCCESS

Command:  
        Cfm3GenerateKeyPair returned: 0x00 : HSM Return: SUCCESS

        Cfm3GenerateKeyPair:    public key handle: 6    private key handle: 7

        Cluster Error Status
        Node id 2 and err state 0x00000000 : HSM Return: SUCCESS
        Node id 1 and err state 0x00000000 : HSM Return: SUCCESS
        Node id 0 and err state 0x00000000 : HSM Return: SUCCESS

Command:  ";
    assert_eq!(output, expected);
}

#[test]
fn end_of_input_exits_with_status_0() {
    let finished = Scratch::new().run(&["--ephemeral"], "loginStatus");
    assert_eq!(finished.status(), 0);
    assert!(finished.stdout().ends_with("No user has logged-in\n\nCommand:  "));
}

#[test]
fn singlecmd_mode_accepts_login_options_in_any_order() {
    let scratch = Scratch::new();
    for login in [
        ["-u", "CU", "-s", "example_user", "-p", "example_pwd"],
        ["-p", "example_pwd", "-s", "example_user", "-u", "CU"],
    ] {
        for leading in [&["singlecmd", "loginHSM"][..], &["Cfm3Util", "singlecmd", "loginHSM"]] {
            let command = ["genECCKeyPair", "-i", "2", "-l", "two words"];
            let arguments = [&["--ephemeral"], leading, &login, &command].concat();
            let output = scratch.run(&arguments, "").succeeded();
            assert!(output.starts_with("\n        Cfm3LoginHSM returned: 0x00"), "{output}");
            assert!(
                output.contains("SUCCESS\nCommand: genECCKeyPair  -i  2  -l  two words \n\n"),
                "{output}"
            );
            assert_eq!(handle(&output, "public key handle"), 6);
        }
    }
}

#[test]
fn singlecmd_mode_runs_a_command_without_a_login() {
    let scratch = Scratch::new();
    let finished = scratch.run(&["--ephemeral", "singlecmd", "Error2String", "-r", "0xa0"], "");
    assert_eq!(
        finished.stdout(),
        "Command: Error2String  -r  0xa0 \n\n        Error Code a0 maps to \
         HSM Error: No user is logged in to do this operation\n"
    );
    let finished = scratch.run(&["--ephemeral", "singlecmd", "findKey"], "");
    assert!(finished.stdout().contains("Cfm3FindKey returned: 0xa0"));
    assert_eq!(finished.status(), 0);
    assert_eq!(scratch.run(&["--ephemeral", "singlecmd"], "").stdout(), "");
}

#[test]
fn singlecmd_mode_exits_with_255_if_the_login_fails() {
    let words = "--ephemeral singlecmd loginHSM -u CU -s example_user -p wrong_pwd findKey";
    let arguments: Vec<_> = words.split(' ').collect();
    let finished = Scratch::new().run(&arguments, "");
    assert_eq!(finished.status(), 255);
    assert!(finished.stdout().contains("Cfm3LoginHSM returned: 0xa3"));
    assert!(!finished.stdout().contains("Command:"));
}

/// When run as `key_mgmt_util` without `--strict`, kmu exits with 0 instead.
#[test]
fn singlecmd_mode_fails_if_the_user_type_is_invalid() {
    let scratch = Scratch::new();
    scratch.link("key_mgmt_util");
    let words = "singlecmd loginHSM -u cu -s example_user -p example_pwd listECCCurveIds";
    for (options, status, as_client) in [("--ephemeral", 2, 0), ("--ephemeral --strict", 1, 1)] {
        let line = format!("{options} {words}");
        let finished = scratch.run(&line.split(' ').collect::<Vec<_>>(), "");
        assert_eq!(finished.status(), status, "{options}");
        assert!(finished.stdout().contains("Invalid user type"));
        // Without `--strict`, `listECCCurveIds` must run even though `-u cu` makes the login
        // invalid, as it does in the real client. Only the `--strict` run exits with 1.
        let is_strict = status == 1;
        assert_eq!(finished.stdout().contains("prime256v1"), !is_strict);
        assert_eq!(finished.stderr().contains("runs without a login"), !is_strict);
        let finished = scratch.shell(&format!("./key_mgmt_util {line}"));
        assert_eq!(finished.status.code(), Some(as_client), "{options}");
    }
}

#[test]
fn emulated_tool_names_are_accepted_as_subcommands() {
    let scratch = Scratch::new();
    let run = |line: &str| {
        let words: Vec<_> = ["--ephemeral"].into_iter().chain(line.split_whitespace()).collect();
        let finished = scratch.run(&words, format!("{LOGIN}\nfindKey\n"));
        (finished.status(), finished.stdout(), finished.stderr())
    };
    for (named, plain) in [
        ("key_mgmt_util", ""),
        ("key_mgmt_util --strict singlecmd findKey", "--strict singlecmd findKey"),
        ("key_mgmt_util --dialect v3", "--dialect v3"),
        ("azcloudhsm_util", "--profile azure"),
        ("azcloudhsm_util --profile aws-3 singlecmd findKey", "--profile aws-3 singlecmd findKey"),
    ] {
        assert_eq!(run(named), run(plain), "{named}");
    }
    assert!(run("key_mgmt_utl").2.ends_with("did you mean kmu key_mgmt_util?\n"));
    run("record s.txt key_mgmt_util");
    assert_eq!(scratch.run(&["replay", "s.txt"], "").stdout(), "ok    s.txt\n");
}

#[test]
fn scriptfile_echoes_commands_and_comments() {
    let scratch = Scratch::new();
    scratch
        .write("script", format!("# a test\n\n{LOGIN}\r\ngenECCKeyPair -i 2 -l x\nexit\nfindKey"));
    let finished = scratch.run(&["--ephemeral", "scriptfile", "script"], "");
    let output = finished.stdout();
    assert!(
        output.starts_with(&format!("Comment: # a test \nCommand String: {LOGIN} \n\n")),
        "{output}"
    );
    assert!(output.ends_with("Command String: exit \n"), "{output}");
    assert_eq!(handle(&output, "private key handle"), 7);
}

#[test]
fn last_line_of_a_script_runs_even_if_it_has_no_trailing_newline() {
    let scratch = Scratch::new();
    scratch.write("script", "loginStatus");
    let output = scratch.run(&["--ephemeral", "scriptfile", "script"], "").stdout();
    assert_eq!(output, "Command String: loginStatus \n\n        No user has logged-in\n");
}

#[test]
fn missing_script_is_reported_by_name() {
    let finished = Scratch::new().run(&["--ephemeral", "scriptfile", "none"], "");
    assert_eq!(finished.stdout(), "\n        Error: Failed to open script file none. \n");
    assert_eq!(finished.status(), 2);
}

#[test]
fn a_script_runs_programs_only_when_allowed() {
    let scratch = Scratch::new();
    scratch.write("script", "shell touch made\n");
    let output = scratch.run(&["--ephemeral", "scriptfile", "script"], "").stdout();
    assert!(output.contains("Error: shell lines are run with --allow-shell only."));
    assert!(!scratch.path("made").exists());
    let mut command = scratch.command(&["--ephemeral", "--allow-shell", "scriptfile", "script"]);
    let output = command.env("PATH", "/usr/bin:/bin").output().unwrap();
    assert_eq!(output.stdout, b"\ntouch made\n");
    assert!(scratch.path("made").exists());
}

#[test]
fn strict_mode_exits_with_status_1_on_the_first_failure() {
    let scratch = Scratch::new();
    let input = format!("{LOGIN}\n{FAILURE}\nlistAttributes\n");
    let relaxed = scratch.run(&["--ephemeral"], &input);
    assert_eq!(relaxed.status(), 0);
    assert!(relaxed.stdout().contains("OBJ_ATTR_CLASS"));
    for failure in [FAILURE, "noSuchCommand", "genECCKeyPair -i 2", "findKey 'open", "\0"] {
        let input = format!("{LOGIN}\n{failure}\nlistAttributes\n");
        let strict = scratch.run(&["--ephemeral", "--strict"], &input);
        assert_eq!(strict.status(), 1, "{failure:?}");
        assert!(!strict.stdout().contains("OBJ_ATTR_CLASS"), "{failure:?}");
        scratch.write("script", input);
        let strict = scratch.run(&["--ephemeral", "--strict", "scriptfile", "script"], "");
        assert_eq!(strict.status(), 1, "{failure:?}");
    }
    let fine = format!("{LOGIN}\nhelp\ngenECCKeyPair -h\n\nfindKey\nexit\n");
    assert_eq!(scratch.run(&["--ephemeral", "--strict"], fine).status(), 0);
    assert_eq!(scratch.run(&["--ephemeral", "--strict", "singlecmd", "findKey"], "").status(), 1);
}

#[test]
fn unknown_mode_prints_a_one_line_error() {
    let scratch = Scratch::new();
    scratch.write("s.txt", "listUsers\n");
    for (line, expected) in [
        ("nonsense", "unknown mode \"nonsense\"; see kmu --help"),
        ("listKeys", "unknown command \"listKeys\"; use findKey to list keys; see kmu --help"),
        ("genEccKey -i 2", "unknown mode \"genEccKey\"; did you mean kmu genECCKeyPair?"),
        ("singelcmd findKey", "unknown mode \"singelcmd\"; did you mean kmu singlecmd?"),
        ("keys", "unknown mode \"keys\"; did you mean kmu cluster keys?"),
        ("key list", "unknown mode \"key\"; did you mean kmu cloudhsm-cli key?"),
        ("cloudhsm_cli", "unknown mode \"cloudhsm_cli\"; did you mean kmu cloudhsm-cli?"),
        ("replya s.txt", "unknown mode \"replya\"; did you mean kmu replay?"),
        ("s.txt", "unknown mode \"s.txt\"; did you mean kmu < s.txt or kmu scriptfile s.txt?"),
        ("no.txt", "unknown mode \"no.txt\"; did you mean kmu < no.txt or kmu scriptfile no.txt?"),
        ("./no", "unknown mode \"./no\"; did you mean kmu < ./no or kmu scriptfile ./no?"),
    ] {
        let words: Vec<_> = ["--ephemeral"].into_iter().chain(line.split(' ')).collect();
        let finished = scratch.run(&words, "");
        assert_eq!((finished.status(), finished.stdout().as_str()), (2, ""));
        assert_eq!(finished.stderr(), format!("kmu: {expected}\n"));
    }
    let help = scratch.run(&["help"], "").stdout();
    assert_eq!(help, scratch.run(&["--help"], "").stdout());
    assert!(help.contains("cloudhsm_mgmt_util") && help.contains("cloudhsm-cli"), "{help}");
}

#[test]
fn v_flag_prints_three_version_lines() {
    let finished = Scratch::new().run(&["-v"], "");
    let version =
        format!("{}.{:0>2}", env!("CARGO_PKG_VERSION_MAJOR"), env!("CARGO_PKG_VERSION_MINOR"));
    let names = ["Util Version\t\t", "SDK API Version\t\t", "LiquidSec Client Version"];
    assert_eq!(finished.stdout(), names.map(|name| format!("{name}\t:\t{version}\n")).concat());
}

#[test]
fn cluster_whose_only_node_is_down_is_unreachable() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "[[node]]\nid = 0\nup = false\n");
    let finished = scratch.run(&["--ephemeral", "--cluster", "cluster.toml"], "help\n");
    assert_eq!(finished.status(), 255);
    assert_eq!(
        finished.stdout(),
        "\n        Cfm3GetPartitionInfo returned: 0x40000040 \n\n        \
         LIQUIDSECURITY: Daemon socket connection error\n"
    );
}

#[test]
fn seed_makes_output_reproducible_and_prints_a_warning() {
    let scratch = Scratch::new();
    let run = |seed: &str| {
        let input =
            format!("{LOGIN}\ngenECCKeyPair -i 12 -l x\ngetAttribute -o 7 -a 512 -out file\n");
        let finished = scratch.run(&["--ephemeral", "--seed", seed], input);
        assert!(finished.stderr().contains("nothing in this cluster is secret"));
        (finished.stdout(), scratch.read("file"))
    };
    assert_eq!(run("1"), run("1"));
    assert_ne!(run("1").1, run("2").1);
}

#[test]
fn usage_error_exits_with_2_when_run_as_kmu_and_0_when_run_as_key_mgmt_util() {
    let scratch = Scratch::new();
    scratch.link("key_mgmt_util");
    for line in [
        "nonsense",
        "scriptfile",
        "scriptfile none",
        "Cfm3Util x",
        "singlecmd",
        "singlecmd nonsense",
        "singlecmd deleteKey 7",
        "singlecmd loginHSM -u CU -s example_user -p example_pwd nonsense",
    ] {
        for (options, status, as_client) in [("", 2, 0), ("--strict ", 1, 1)] {
            let words = format!("--ephemeral {options}{line}");
            let words: Vec<_> = words.split(' ').collect();
            assert_eq!(scratch.run(&words, "").status(), status, "{words:?}");
            let finished =
                scratch.shell(&format!("./key_mgmt_util {} < /dev/null", words.join(" ")));
            assert_eq!(finished.status.code(), Some(as_client), "{words:?}");
        }
    }
    // An error from the HSM is not a usage error.
    assert_eq!(scratch.run(&["--ephemeral", "singlecmd", "deleteKey", "-k", "7"], "").status(), 0);
    let finished =
        scratch.run(&["Cfm3Util", "--ephemeral", "--strict", "singlecmd", "findKey"], "");
    assert_eq!(finished.status(), 1);
    assert!(finished.stdout().contains("Cfm3FindKey returned: 0xa0"));
}

#[test]
fn invalid_options_exit_with_status_2_and_run_nothing() {
    let scratch = Scratch::new();
    for words in [
        &["--stritc"][..],
        &["--epehemeral", "--strict"],
        &["--seed", "abc"],
        &["--clock", "sundial"],
        &["-x"],
    ] {
        let finished = scratch.run(words, "loginStatus\n");
        assert_eq!(finished.status(), 2, "{words:?}");
        assert_eq!(finished.stdout(), "");
        assert!(finished.stderr().contains("--help"), "{}", finished.stderr());
    }
}

#[test]
fn usage_errors_are_explained_on_stderr() {
    let scratch = Scratch::new();
    let reason =
        |arguments: &[&str]| scratch.run(&[&["--ephemeral"], arguments].concat(), "").stderr();
    assert!(reason(&["scriptfile"]).contains("scriptfile takes one file"));
    assert!(reason(&["scriptfile", "none"]).contains("none: No such file"));
    for (line, expected) in [
        ("nonsense -x", "unknown command; type help to list the commands"),
        ("findkey -x", "unknown command \"findkey\"; did you mean findKey?"),
        ("findKey\t-l\tx", "not tabs"),
        ("findKey -l my label", "findKey has no flag \"label\"; quote values that contain spaces"),
        ("findKey -l", "-l needs a value: <key label>"),
        ("deleteKey 7", "deleteKey has no flag \"7\"; did you mean -k 7?\n"),
        ("login", "unknown command \"login\"; did you mean loginHSM or loginStatus?\n"),
        ("listkeys", "unknown command \"listkeys\"; to list your keys, type $ keys\n"),
        ("findKey -l x -l y", "-l was specified twice"),
        ("findKey -sess 2", "-sess 2: must be 0 or 1\n"),
        ("deleteKey -k abc", "-k abc: must be a key handle (a decimal number), @LABEL, "),
        ("genECCKeyPair -i 2 -l x -m_value 9", "-m_value 9: must be 0 to 8"),
        ("genECCKeyPair -i P-256 -l x", "-i P-256: must be 1 to 16; did you mean 2?\n"),
        ("findKey -c abc", "-c abc: must be 2, 3 or 4\n"),
        ("getAttribute -o 7 -attr_7", "getAttribute has no flag \"-attr_7\"\n"),
        ("loginHSM -u CU -s x -psecret", "loginHSM: argument 5 is not a flag; usage: loginHSM -u "),
        ("loginStatus now", "loginStatus takes no arguments"),
    ] {
        let finished = scratch.run(&["--ephemeral", "--strict"], format!("{line}\n"));
        let stderr = finished.stderr();
        assert!(stderr.starts_with("kmu: ") && stderr.contains(expected), "{line}: {stderr}");
        // The second message says which input line stopped the run.
        assert_eq!(stderr.lines().count(), 2, "{stderr}");
        assert_eq!(finished.status(), 1, "{line}");
        assert!(!finished.stdout().contains("kmu:"));
    }
    assert_eq!(reason(&["singlecmd", "findKey", "-h"]), "");
    assert_eq!(reason(&["singlecmd", "help"]), "");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn unwritable_stdout_and_stderr_are_handled_without_a_panic() {
    use std::fs::OpenOptions;
    let scratch = Scratch::new();
    let full = || OpenOptions::new().write(true).open("/dev/full").unwrap();
    for arguments in [
        &["-v"][..],
        &["--help"],
        &["cloudhsm-cli", "--help"],
        &["cloudhsm-cli", "key", "list", "--help"],
        &["completions", "bash"],
        &["--ephemeral", "singlecmd", "help"],
    ] {
        let output = scratch.command(arguments).stdout(full()).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{arguments:?}");
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let output = scratch.command(arguments).stdout(writer).output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{arguments:?}");
    }
    // The session continues if standard error can't be written.
    let mut command = scratch.command(&["--ephemeral", "--seed", "1", "scriptfile", "script"]);
    scratch.write("script", format!("nonsense\n{LOGIN}\ngenSymKey -t 31 -s 5 -l x\nloginStatus\n"));
    let output = command.stderr(full()).output().unwrap();
    assert_eq!(output.status.code(), Some(0));
    assert!(String::from_utf8_lossy(&output.stdout).ends_with("CU has logged-in\n"));
}

#[test]
fn blank_lines_before_the_answer_to_a_prompt_are_skipped() {
    let scratch = Scratch::new();
    let input = format!(
        "{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\nsetAttribute -o 7 -a 1\n\n \n1\nloginStatus\n"
    );
    let finished = scratch.run(&["--ephemeral", "--strict"], input);
    assert_eq!(finished.status(), 0, "{}", finished.stdout());
    assert!(finished.stdout().contains("Cfm3SetAttribute returned: 0x00"));
}

#[test]
fn command_pasted_with_its_prompt_still_runs() {
    let scratch = Scratch::new();
    for (arguments, plain, copied) in [
        (
            &["--ephemeral"][..],
            format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\nfindKey\n\nexit\n"),
            format!(
                "Command: {LOGIN}\n  Command:  genECCKeyPair -i 2 -l x\n\tCommand:\tfindKey\nCommand:\nexit\n"
            ),
        ),
        (
            &["--ephemeral", "cloudhsm_mgmt_util"],
            String::from("loginHSM CO admin admin_pwd\nlistUsers\nserver 0\nexit\nquit\n"),
            String::from(
                "aws-cloudhsm>loginHSM CO admin admin_pwd\naws-cloudhsm > listUsers\n\
                 cloudmgmt>server 0\nserver0>exit\naws-cloudhsm> quit\n",
            ),
        ),
        (
            &["--ephemeral", "cloudhsm-cli", "interactive"],
            String::from("user list\nkey list --filter \\\nattr.label=x\nquit\n"),
            String::from(
                "aws-cloudhsm > user list\naws-cloudhsm >key list --filter \\\n> attr.label=x\n\
                 admin@cluster-1 > quit\n",
            ),
        ),
    ] {
        let (plain, copied) = (scratch.run(arguments, plain), scratch.run(arguments, copied));
        assert_eq!(copied.stdout(), plain.stdout(), "{arguments:?}");
        assert_eq!(copied.stderr(), plain.stderr(), "{arguments:?}");
    }
    scratch.write("script", "Command:  loginStatus\n");
    let output = scratch.run(&["--ephemeral", "scriptfile", "script"], "").stdout();
    assert!(output.contains("No user has logged-in"), "{output}");
}

#[test]
fn key_mgmt_util_accepts_a_config_file_as_first_argument_but_kmu_rejects_it() {
    let scratch = Scratch::new();
    scratch.link("key_mgmt_util");
    scratch.write("key_mgmt_util.cfg", "");
    for (words, expected) in [
        ("key_mgmt_util.cfg", "Command:  \n\tNo user has logged-in\n\nCommand:  "),
        ("missing.cfg singlecmd loginStatus", "Command: loginStatus \n\n\tNo user has logged-in\n"),
    ] {
        let line = format!("echo loginStatus | ./key_mgmt_util --ephemeral {words}");
        let output = String::from_utf8(scratch.shell(&line).stdout).unwrap();
        assert!(output.ends_with(expected), "{words}: {output}");
    }
    assert_eq!(scratch.run(&["--ephemeral", "key_mgmt_util.cfg"], "").status(), 2);
}

/// Starts a `-min_srv` key generation that can never finish, and returns once it is polling.
fn start_min_srv_wait(scratch: &Scratch) -> std::process::Child {
    use std::io::{BufRead, BufReader};
    scratch.write("cluster.toml", "[[node]]\nid = 0\n[[node]]\nid = 1\nup = false\n");
    let words =
        format!("--cluster cluster.toml singlecmd {LOGIN} genECCKeyPair -i 2 -l x -min_srv 2");
    let words: Vec<_> = words.split(' ').collect();
    let mut command = scratch.command(&words);
    let mut child = with_default_signals(&mut command).stdout(Stdio::piped()).spawn().unwrap();
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let mut line = String::new();
    while !line.contains("Checking") {
        line.clear();
        assert_ne!(output.read_line(&mut line).unwrap(), 0);
    }
    // Drain the remaining output so that the child doesn't block on a full pipe.
    std::thread::spawn(move || output.lines().for_each(drop));
    child
}

/// The command is waiting for the keys to reach as many HSMs as `-min_srv` asks for.
#[test]
fn new_keys_are_deleted_if_ctrl_c_interrupts_the_wait_for_replication() {
    use std::os::unix::process::ExitStatusExt;
    let scratch = Scratch::new();
    let mut child = start_min_srv_wait(&scratch);
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().signal(), Some(2));
    let words = format!("--cluster cluster.toml singlecmd {LOGIN} findKey");
    let found = scratch.run(&words.split(' ').collect::<Vec<_>>(), "");
    assert!(found.stdout().contains("Total number of keys present 0"), "{}", found.stdout());
}

#[test]
fn sigint_stays_ignored_if_the_parent_ignored_it() {
    let program = env!("CARGO_BIN_EXE_kmu");
    let script = format!(
        "trap '' INT; (echo loginStatus; read line; echo listECCCurveIds) | {{ {program} --ephemeral; }}"
    );
    let scratch = Scratch::new();
    let mut shell = scratch
        .program("sh")
        .process_group(0)
        .args(["-c", &script])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    use std::io::{BufRead, BufReader, Read, Write};
    let mut output = BufReader::new(shell.stdout.take().unwrap());
    let mut text = String::new();
    while !text.contains("logged-in") {
        assert_ne!(output.read_line(&mut text).unwrap(), 0, "{text}");
    }
    kill_process_group(Pid::from_child(&shell), Signal::INT).unwrap();
    shell.stdin.take().unwrap().write_all(b"\n").unwrap();
    output.read_to_string(&mut text).unwrap();
    assert!(shell.wait().unwrap().success() && text.contains("prime256v1"), "{text}");
}
