//! Tests fault injection, both at startup and during a session. Also checks the fault examples in
//! the documentation.

use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

use crate::support::repl::{Repl, code, found};
use crate::support::{LOGIN, Scratch};
use kmu::tools::catalog::find_command;
use kmu_cluster_setup::fault_words;
use kmu_hsm::settings::Settings;

const DAEMON_LOST: u32 = 0x4000_0040;
const GENERATE_KEY: &str = "genSymKey -t 31 -s 32 -l x";

/// Returns a node's status code from the last cluster status block in `reply`.
fn node_status(reply: &str, node: u8) -> u32 {
    let start = format!("Node id {node} and err state 0x");
    let at = reply.rfind(&start).unwrap_or_else(|| panic!("no node {node} in {reply}"));
    u32::from_str_radix(&reply[at + start.len()..][..8], 16).unwrap()
}

fn append(file: &Path, line: &str) {
    let mut file = OpenOptions::new().append(true).create(true).open(file).unwrap();
    writeln!(file, "{line}").unwrap();
}

#[test]
fn running_sessions_see_a_node_go_down_and_come_back() {
    let scratch = Scratch::new();
    let faults = scratch.path("faults");
    let options = ["--state", "state", "--faults", "faults"];
    let mut one = Repl::logged_in(&scratch, &options, "example_user");
    let mut other = Repl::logged_in(&scratch, &options, "alice");
    append(&faults, "node 1 down");
    let made = one.send("genECCKeyPair -i 2 -l x");
    assert_eq!((code(&made), node_status(&made, 1), node_status(&made, 2)), (0, 0x3000_0085, 0));
    for session in [&mut one, &mut other] {
        assert_eq!(node_status(&session.send("findSingleKey -k 6"), 1), 0x3000_0085);
    }
    append(&faults, "node 1 up");
    for session in [&mut one, &mut other] {
        assert_eq!(node_status(&session.send("findSingleKey -k 6"), 1), 0);
    }
    let errors = one.finish();
    assert_eq!(errors, "kmu: the faults file faults doesn't exist yet\n");
}

#[test]
fn each_line_of_a_faults_file_triggers_once_per_session() {
    let scratch = Scratch::new();
    let faults = scratch.write("faults", "genSymKey: code 0xbc\n");
    let options = ["--state", "state", "--faults", "faults"];
    let mut one = Repl::logged_in(&scratch, &options, "example_user");
    let mut other = Repl::logged_in(&scratch, &options, "alice");
    assert_eq!((code(&one.send(GENERATE_KEY)), code(&one.send(GENERATE_KEY))), (0xbc, 0));
    append(&faults, "genSymKey: code 0xbc");
    assert_eq!((code(&one.send(GENERATE_KEY)), code(&one.send(GENERATE_KEY))), (0xbc, 0));
    let codes: Vec<_> = (0..3).map(|_| code(&other.send(GENERATE_KEY))).collect();
    assert_eq!(codes, [0xbc, 0xbc, 0]);
    assert_eq!(found(&one.send("findKey")).len(), 2);
}

/// The error is reported only once.
#[test]
fn invalid_edit_to_the_faults_file_leaves_the_previous_faults_active() {
    let scratch = Scratch::new();
    let faults = scratch.write("faults", "# one node is down\n\nnode 1 down\n");
    let mut session =
        Repl::logged_in(&scratch, &["--ephemeral", "--faults", "faults"], "example_user");
    append(&faults, "node 1 sideways");
    for _ in 0..3 {
        assert_eq!(node_status(&session.send(GENERATE_KEY), 1), 0x3000_0085);
    }
    std::fs::remove_file(&faults).unwrap();
    assert_eq!(node_status(&session.send(GENERATE_KEY), 1), 0);
    assert_eq!(
        session.finish(),
        "kmu: faults file faults: line 4: unknown word \"sideways\"; expected up, \
         down, read_only, writable, down_after, up_after or synchronization_delay; \
         keeping the previous settings\n"
    );
}

#[test]
fn cluster_file_is_reloaded_during_a_session() {
    let scratch = Scratch::new();
    let cluster = |node: &str| {
        let text = format!("faults = []\n[[node]]\nid = 0\n[[node]]\nid = 1\n{node}");
        scratch.write("cluster.toml", text);
    };
    cluster("");
    let mut session =
        Repl::logged_in(&scratch, &["--ephemeral", "--cluster", "cluster.toml"], "example_user");
    assert_eq!(node_status(&session.send(GENERATE_KEY), 1), 0);
    cluster("read_only = true\n");
    assert_eq!(node_status(&session.send(GENERATE_KEY), 1), 0xad);
    // Node 1 still has the first key, but not the one generated while it was read-only.
    assert_eq!(node_status(&session.send("findSingleKey -k 6"), 1), 0);
    assert_eq!(node_status(&session.send("findSingleKey -k 7"), 1), 0xa8);
    cluster("");
    assert_eq!(node_status(&session.send("findSingleKey -k 7"), 1), 0);
    let text = scratch.read("cluster.toml").replace("[]", "['findSingleKey: node 1 down']");
    scratch.write("cluster.toml", text);
    assert_eq!(node_status(&session.send("findSingleKey -k 7"), 1), 0x3000_0085);
    assert_eq!(node_status(&session.send("findSingleKey -k 7"), 1), 0);
    assert_eq!(session.finish(), "");
}

#[test]
fn editing_faults_in_the_cluster_file_affects_a_running_session() {
    let scratch = Scratch::new();
    let table = "[[fault]]\non = \"genSymKey\"\ncode = 0xbc\ntimes = 2\n";
    scratch.write("cluster.toml", table);
    let mut session =
        Repl::logged_in(&scratch, &["--ephemeral", "--cluster", "cluster.toml"], "example_user");
    assert_eq!(code(&session.send(GENERATE_KEY)), 0xbc);
    // The fault has fired once out of `times = 2`. Rewriting it in the `faults` syntax must not
    // reset that count, so it fires just once more.
    scratch.write("cluster.toml", "faults = ['genSymKey: code 0xbc times 2']\n");
    assert_eq!((code(&session.send(GENERATE_KEY)), code(&session.send(GENERATE_KEY))), (0xbc, 0));
    let table = table.replace("0xbc", "0xbd");
    scratch.write("cluster.toml", format!("faults = ['genSymKey: code 0xbe']\n{table}"));
    let codes: Vec<_> = (0..4).map(|_| code(&session.send(GENERATE_KEY))).collect();
    assert_eq!(codes, [0xbe, 0xbd, 0xbd, 0]);
    assert_eq!(session.finish(), "");
}

/// Uses `-min_srv` with the virtual clock, so that the waits take no real time.
#[test]
fn key_generation_waits_until_enough_nodes_have_the_key_or_time_runs_out() {
    let scratch = Scratch::new();
    let run = |delay: &str, words: &str| {
        let fault = format!("node 2 synchronization_delay {delay}");
        let arguments = ["--ephemeral", "--clock", "virtual", "--fault", &fault];
        let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x -min_srv 3{words}\n");
        scratch.run(&arguments, lines).stdout()
    };
    let polls = |output: &str| output.matches("Checking private key status").count();
    // Node 2 gets the key after 5000 seconds. Without `-timeout`, or with a huge one, the command
    // polls once a second until then. It doesn't time out, so it must not delete the key.
    for words in ["", " -timeout 4000000000"] {
        let output = run("5000000", words);
        assert_eq!(polls(&output), 5000, "{words}");
        assert!(!output.contains("Cfm3DeleteKey"), "{words}");
    }
    // With a short `-timeout`, the command stops polling and deletes the public and private keys.
    let output = run("5000000", " -timeout 9");
    assert_eq!((polls(&output), output.matches("Cfm3DeleteKey returned: 0x00").count()), (10, 2));
    // A read-only node never gets the key, so even a huge `-timeout` expires and the key is
    // deleted.
    let arguments = ["--ephemeral", "--clock", "virtual", "--fault", "node 2 read_only"];
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x -min_srv 3 -timeout 4000000000\n");
    let output = scratch.run(&arguments, lines).stdout();
    assert!(output.contains("Cfm3DeleteKey returned: 0x00"), "{}", &output[output.len() - 2000..]);
    let refused = scratch
        .run(&["--ephemeral", "--fault", "node 2 synchronization_delay 99999999999"], "exit\n");
    assert!(refused.stderr().contains("a time is longer than a year"), "{}", refused.stderr());
}

#[test]
fn rsa_and_dsa_generation_report_an_unreachable_daemon_instead_of_showing_help() {
    let scratch = Scratch::new();
    let lines = "genRSAKeyPair -h\ngenRSAKeyPair -m 2048\ngenDSAKeyPair -h\ngenECCKeyPair -h\n\
                 loginStatus\n";
    let arguments = ["--ephemeral", "--faults", "faults"];
    scratch.write("faults", "");
    let mut repl = Repl::start(&scratch, &arguments);
    scratch.write("faults", "unreachable\n");
    let lost = "\n        Cfm3GetPartitionInfo returned: 0x40000040 : \
                LIQUIDSECURITY: Daemon socket connection error\n";
    let missing =
        format!("\n        Error: Public exponant (-e) is missing or invalid input passed\n{lost}");
    let replies: Vec<_> = lines.lines().map(|line| repl.send(line)).collect();
    assert_eq!(replies[..3], [lost, &missing, lost]);
    assert!(replies[3].contains("Syntax: genECCKeyPair"));
    // Both commands call `Cfm3GetPartitionInfo` before they validate the modulus size, so the
    // invalid `-m 1` causes no error. Using `-timeout` without `-min_srv` is an error too, but only
    // `genRSAKeyPair` detects it before that call.
    let servers = "\n        Error: Minimum servers (-min_srv) option is missing\n";
    for (line, said) in [
        ("genRSAKeyPair -m 1 -e 65537 -l x", ""),
        ("genRSAKeyPair -m 1 -e 65537 -l x -timeout 1", servers),
        ("genDSAKeyPair -m 1 -l x -timeout 1 -sess -u 4", ""),
        ("genDSAKeyPair -m 1 -timeout 1", "\n        Error: Key label (-l) is missing.\n"),
    ] {
        assert_eq!(repl.send(line), format!("{said}{lost}"), "{line}");
    }
    let status = "\n        Cfm3GetLoginStatus Failure: 0x40000040 : \
                  LIQUIDSECURITY: Daemon socket connection error\n";
    assert_eq!(replies[4], status);
}

#[test]
fn read_only_node_keeps_its_keys_but_gets_no_new_ones() {
    let scratch = Scratch::new();
    let options = ["--ephemeral", "--faults", "faults", "--clock", "virtual"];
    let mut session = Repl::logged_in(&scratch, &options, "example_user");
    assert_eq!(code(&session.send(&format!("{GENERATE_KEY} -sess"))), 0);
    assert_eq!(code(&session.send(GENERATE_KEY)), 0);
    scratch.write("faults", "node 1 read_only");
    assert_eq!(code(&session.send(GENERATE_KEY)), 0);
    assert_eq!(node_status(&session.send("findSingleKey -k 7"), 1), 0);
    assert_eq!(node_status(&session.send("findSingleKey -k 8"), 1), 0xa8);
    scratch.write("faults", "node 0 down");
    assert_eq!(code(&session.send("findSingleKey -k 6")), 0xa8, "its node is down");
    scratch.write("faults", "");
    assert_eq!(code(&session.send("findSingleKey -k 6")), 0xa8, "and has forgotten it");
    assert_eq!(found(&session.send("findKey")), [7, 8]);
}

#[test]
fn session_recovers_after_the_daemon_was_unreachable() {
    let scratch = Scratch::new();
    let mut session =
        Repl::logged_in(&scratch, &["--ephemeral", "--faults", "faults"], "example_user");
    assert_eq!(code(&session.send(GENERATE_KEY)), 0);
    scratch.write("faults", "unreachable");
    for command in
        [GENERATE_KEY, "findKey", "getKeyInfo -k 6", "deleteKey -k 6", "listUsers", "logoutHSM"]
    {
        let reply = session.send(command);
        assert_eq!(code(&reply), DAEMON_LOST, "{reply}");
        assert!(!reply.contains("Cluster Error Status"), "{reply}");
    }
    scratch.write("faults", "unreachable\nreachable");
    assert_eq!(found(&session.send("findKey")), [6]);
}

#[test]
fn startup_fails_if_the_cluster_is_unreachable() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "unreachable = true\n");
    let all_down = ["--fault", "node 0 down", "--fault", "node 1 down", "--fault", "node 2 down"];
    for options in [&["--fault", "unreachable"][..], &["--cluster", "cluster.toml"], &all_down] {
        let finished = scratch.run(&[&["--ephemeral"], options].concat(), "help\n");
        assert_eq!(finished.status(), 255);
        assert_eq!(
            finished.stdout(),
            "\n        Cfm3GetPartitionInfo returned: 0x40000040 \n\n        \
             LIQUIDSECURITY: Daemon socket connection error\n"
        );
    }
}

#[test]
fn kmu_refuses_to_start_if_a_fault_is_invalid() {
    let scratch = Scratch::new();
    scratch.write("faults", "node 1 down\nsing: down\n");
    for (options, expected) in [
        (&["--fault", "node 9 down"][..], "kmu: --fault: there is no node 9\n"),
        (&["--faults", "faults"], "kmu: faults file faults: line 2: unknown command \"sing\""),
        (
            &["--fault", "genECCKeypair: code 0xac"],
            "kmu: --fault: unknown command \"genECCKeypair\"; did you mean genECCKeyPair?\n",
        ),
        (&["--fault", "nonsense: down"], "kmu: --fault: unknown command \"nonsense\"; groups"),
        (
            &["--faults", "node 3 down"],
            "kmu: --faults and KMU_FAULTS take a file name; for a single fault, use --fault 'node 3 down'\n",
        ),
        (
            &["--faults", "sing: down"],
            "kmu: --faults and KMU_FAULTS take a file name; for a single fault, use --fault 'sing: down'\n",
        ),
        (&["--strict", "--faults", "none"], "kmu: the faults file none does not exist\n"),
    ] {
        let finished = scratch.run(&[&["--ephemeral"], options].concat(), "");
        assert_eq!((finished.status(), finished.stdout().as_str()), (255, ""));
        assert!(finished.stderr().starts_with(expected), "{}", finished.stderr());
    }
}

#[test]
fn strict_option_exits_with_1_if_a_fault_is_never_triggered() {
    let scratch = Scratch::new();
    for (fault, tool, input, strict) in [
        ("sign: down", "key_mgmt_util", "findKey -h\n", 1),
        ("sign: down", "cloudhsm_mgmt_util", "quit\n", 1),
        ("sign: down", "cloudhsm-cli cluster hsm-info", "", 1),
        // A fault that sets a node's state needs no command to trigger it, so `--strict` exits with
        // 0.
        ("node 1 read_only", "key_mgmt_util", "exit\n", 0),
    ] {
        for (option, status) in [("--ephemeral", 0), ("--strict", strict)] {
            let options = ["--ephemeral", option, "--fault", fault];
            let options = if option == "--ephemeral" { &options[1..] } else { &options[..] };
            let finished = scratch.run(&[options, &words(tool)].concat(), input);
            assert_eq!(finished.status(), status, "{option} {fault} {tool}");
            let told = finished.stderr().contains("--fault \"sign: down\" was never triggered");
            assert_eq!(told, strict == 1, "{}", finished.stderr());
        }
    }
}

#[test]
fn pkcs11_and_jce_faults_do_not_affect_key_mgmt_util() {
    let scratch = Scratch::new();
    scratch.write("faults", "C_GenerateKey: down\nKeyGenerator: session lost\n");
    scratch
        .run(&["--strict", "--faults", "faults"], format!("{LOGIN}\n{GENERATE_KEY}\n"))
        .succeeded();
}

#[test]
fn losing_the_session_ends_the_login_and_deletes_session_keys() {
    let scratch = Scratch::new();
    let options = ["--ephemeral", "--fault", "findKey: session lost"];
    let mut repl = Repl::logged_in(&scratch, &options, "example_user");
    assert_eq!(
        (code(&repl.send(GENERATE_KEY)), code(&repl.send(&format!("{GENERATE_KEY} -sess")))),
        (0, 0)
    );
    assert_eq!(["findKey", "findKey", LOGIN].map(|line| code(&repl.send(line))), [0x90, 0xa0, 0]);
    assert_eq!(found(&repl.send("findKey")), [6]);
    assert!(
        repl.finish()
            .starts_with("kmu: line 4: a fault line has ended the session: log in again\n")
    );
}

#[test]
fn key_generation_stops_waiting_for_other_nodes_if_the_session_is_lost() {
    let scratch = Scratch::new();
    scratch.write("faults", "node 1 synchronization_delay 9000\nfind: session lost\n");
    let options = ["--ephemeral", "--clock", "virtual", "--faults", "faults", "--strict"];
    let finished =
        scratch.run(&options, format!("{LOGIN}\n{GENERATE_KEY} -min_srv 3 -timeout 5\n"));
    assert_eq!((finished.status(), finished.stdout().matches("Checking").count()), (1, 1));
    assert!(
        finished.stderr().contains("log in again; the key was not deleted"),
        "{}",
        finished.stderr()
    );
}

#[test]
fn kmu_exits_with_255_if_the_connection_is_lost_during_login() {
    let finished = Scratch::new().run(
        &[&["--ephemeral", "--fault", "login: down", "singlecmd"][..], &words(LOGIN), &["findKey"]]
            .concat(),
        "",
    );
    assert_eq!((finished.status(), code(&finished.stdout())), (255, DAEMON_LOST));
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Returns the language and contents of each fenced code block in `text`.
fn blocks(text: &str) -> Vec<(&str, &str)> {
    let parts: Vec<_> = text.split("\n```").collect();
    // The parts alternate between prose and code blocks.
    parts.iter().skip(1).step_by(2).filter_map(|block| block.split_once('\n')).collect()
}

fn document(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).unwrap()
}

#[test]
fn fault_examples_in_the_guide_parse() {
    let reference = document("docs/guides/faults.md");
    let mut lines = 0;
    for (_, content) in blocks(&reference).into_iter().filter(|(kind, _)| *kind == "faults") {
        for line in content.lines() {
            fault_words::apply(line, &mut Settings::default(), find_command).unwrap();
            lines += 1;
        }
    }
    assert!(lines >= 6);
}

#[test]
fn kmu_prints_a_notice_and_waits_if_the_faults_file_is_a_fifo_with_no_writer() {
    use std::io::{BufRead, BufReader};
    let scratch = Scratch::new();
    scratch.shell("mkfifo faults");
    let arguments = ["--ephemeral", "--faults", "faults", "singlecmd", "findKey"];
    let mut kmu = scratch.spawn(&arguments, std::process::Stdio::piped());
    let mut said = String::new();
    BufReader::new(kmu.stderr.take().unwrap()).read_line(&mut said).unwrap();
    assert_eq!(said, "kmu: waiting for another program to write to faults\n");
    std::fs::write(scratch.path("faults"), "find: code 0xbc\n").unwrap();
    let printed = String::from_utf8(kmu.wait_with_output().unwrap().stdout).unwrap();
    assert!(printed.contains("Cfm3FindKey returned: 0xbc"), "{printed}");
}
