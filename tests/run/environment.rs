//! The cluster, `PATH` and exit status of a run.

use kmu_test_support::{Finished, LOGIN, library_path};
use serde_json::json;

use crate::{command, kmu, on_script, report, results, scratch_with, temporary_files, wait_for};

#[test]
fn exit_status_is_that_of_the_program_or_tells_why_it_did_not_run() {
    let scratch = scratch_with("exit 7");
    scratch.write("plain", "");
    scratch.write("bad.txt", "deleteKey -k 99\n");
    for (arguments, status, message) in [
        ("run ./script", 7, "The program exited with 7."),
        ("run ./script --strict --seed 1", 7, "The program exited with 7."),
        ("run ./plain", 126, "chmod +x"),
        ("run plain", 127, "did you mean ./plain?"),
        ("run", 125, "<PROGRAM>"),
        ("run --seed 1 ./script", 125, "--seed"),
        ("--seed 1 run ./script", 125, "--seed doesn't apply"),
        ("--login run ./script", 125, "use --setup"),
        ("run --state s ./script", 125, "use --from"),
        ("run --from nowhere ./script", 125, "there is no cluster in nowhere"),
        ("run --setup bad.txt ./script", 125, "the setup script bad.txt failed"),
        ("run --faults nothing ./script", 125, "nothing: No such file"),
        ("run --fault sing:down ./script", 125, "unknown command \"sing\""),
        ("run --expect nothing ./script", 125, "create it with --report"),
        ("run --report script ./script", 125, "which is the program"),
        ("run --report script sh script", 125, "which is one of the program's arguments"),
        ("run --report keys.txt --setup keys.txt ./script", 125, "which --setup reads"),
        ("run --report no/report ./script", 125, "no: No such file"),
    ] {
        let finished = kmu(&scratch, &arguments.split(' ').collect::<Vec<_>>());
        assert_eq!(finished.status(), status, "{arguments}: {}", finished.stderr());
        assert!(finished.stderr().contains(message), "{arguments}: {}", finished.stderr());
    }
}

#[test]
fn report_never_overwrites_a_regular_file_on_standard_input() {
    let scratch = scratch_with("hsm findKey");
    scratch.shell("echo kept > input; ln -s input link");
    for (input, report, status) in [
        ("input", "input", 125),
        ("input", "link", 125),
        ("input", "keys.txt", 0),
        ("/dev/null", "/dev/null", 0),
    ] {
        let mut run = command(&scratch, &["run", "--report", report, "./script"]);
        run.stdin(std::fs::File::open(scratch.path(input)).unwrap());
        assert_eq!(Finished(run.output().unwrap()).status(), status, "{report}");
        assert_eq!(scratch.read("input"), "kept\n");
    }
}

#[test]
fn report_never_overwrites_the_program_that_is_found_on_the_path() {
    let scratch = scratch_with("hsm findKey");
    scratch.shell("mkdir notes tools; echo text > notes/job; cp script tools/job");
    for (report, status) in [("tools/job", 125), ("notes/job", 0), ("job", 0)] {
        let mut run = command(&scratch, &["run", "--report", report, "job"]);
        run.env("PATH", "notes:tools");
        assert_eq!(Finished(run.output().unwrap()).status(), status, "{report}");
        assert_eq!(scratch.read("tools/job"), scratch.read("script"));
    }
}

#[test]
fn run_leaves_the_users_cluster_alone_even_through_sudo_and_from() {
    let scratch =
        scratch_with("sudo -E -Hn A=b kmu --login deleteKey -k 6 && ! sudo -u someone true");
    scratch
        .run(&["--state", "mine", "--login", "genSymKey", "-t", "31", "-s", "16", "-l", "k"], "");
    let keys = || scratch.run(&["--state", "mine", "cluster", "keys"], "").succeeded();
    let before = keys();
    let mut run = command(&scratch, &["run", "--from", "mine", "./script"]);
    let finished = Finished(run.env("KMU_STATE", scratch.path("mine")).output().unwrap());
    finished.succeeded();
    assert!(finished.stderr().contains("  - 6       secret  AES   128 "), "{}", finished.stderr());
    assert!(finished.stderr().contains("-u someone isn't supported"));
    assert_eq!(keys(), before);
}

#[test]
fn setup_runs_without_faults_and_its_keys_are_on_every_node() {
    let scratch = scratch_with("hsm findSingleKey -k 8 | grep -c 'Node id.*SUCCESS' > nodes");
    let cluster = "faults = ['create: down always', 'node 1 synchronization_delay 900000']";
    scratch.write("cluster.toml", cluster);
    let report = report(&scratch, &["--cluster", "cluster.toml"]);
    assert_eq!(results(&report), ["findSingleKey -k 8: ok"]);
    // Three nodes for the login, and three for the search.
    assert_eq!(scratch.read("nodes"), "6\n");
    assert_eq!(report["keys"], json!({ "added": [], "removed": [] }));
}

#[test]
fn setup_warns_about_commands_after_exit() {
    let scratch = scratch_with("must findKey");
    let warning =
        "kmu: keys.txt: the commands after line 2 don't run, because it exits; remove that line\n";
    for (script, expected) in [
        ("findKey\nexit\nfindKey\n", warning),
        ("\u{feff}\r\nCommand:  quit\r\nfindKey", warning),
        ("findKey -l exit\nfindKey\nexit\n\n# Done.\nexit\n", ""),
    ] {
        scratch.write("keys.txt", script);
        assert_eq!(on_script(&scratch, "run", &["--report", "report"]).stderr(), expected);
    }
}

#[test]
fn sudo_accepts_harmless_options_and_the_client_service() {
    let scratch = scratch_with("");
    for (words, status) in [
        ("-v", 0),
        ("-k", 0),
        ("-k sh -c 'exit 7'", 7),
        ("-H -S -n -u root sh -c 'exit 7'", 7),
        ("-H -S -p 'password: ' -u root sh -c 'exit 7'", 7),
        ("-Eu\"#$(id -u)\" -- sh -c 'exit 7'", 7),
        ("--preserve-env=A,B --preserve-env sh -c 'exit 7'", 7),
        ("service cloudhsm-client start", 0),
        ("start cloudhsm-client", 0),
        ("stop cloudhsm-client", 0),
        ("/sbin/restart cloudhsm-client", 0),
        ("./start nginx", 127),
        ("systemctl restart cloudhsm-client.service", 0),
        ("./systemctl restart nginx", 127),
        ("-i true", 1),
        ("-n", 1),
    ] {
        let finished = kmu(&scratch, &["run", "sh", "-c", &format!("sudo {words}")]);
        assert_eq!(finished.status(), status, "{words}: {}", finished.stderr());
    }
}

#[test]
fn path_alone_leads_to_the_cluster_and_settings_of_the_run() {
    for filter in ["-i PATH=$PATH HOME=$HOME", "-u KMU_STATE", "-u KMU_RUN -u KMU_FAULTS"] {
        let delete = format!("env {filter} key_mgmt_util singlecmd {LOGIN} deleteKey -k 8");
        let scratch =
            scratch_with(&format!("{delete}; {delete}; env {filter} kmu cluster keys > keys"));
        scratch.write("faults", "deleteKey: code 0xa8");
        let report = report(&scratch, &["--faults", "faults"]);
        assert_eq!(results(&report), ["deleteKey -k 8: 0xa8", "deleteKey -k 8: ok"]);
        assert!(scratch.read("keys").contains("v1") && !scratch.path(".local").exists());
    }
}

#[test]
#[ignore = "needs opensc"]
fn library_finds_the_run_on_its_path() {
    let scratch = scratch_with(&format!(
        "env -i PATH=$PATH HOME=$HOME pkcs11-tool --module {} --login --pin example_user:example_pwd \
         --delete-object --type secrkey --label backup",
        library_path().display()
    ));
    assert_eq!(report(&scratch, &[])["keys"]["removed"][0]["label"], "backup");
}

#[test]
#[ignore = "needs opensc"]
fn choice_of_library_survives_a_dropped_environment() {
    let list = format!("pkcs11-tool --module {} --list-mechanisms", library_path().display());
    let scratch =
        scratch_with(&format!(r#"[ "$({list})" = "$(env -i PATH=$PATH {list})" ] && {list}"#));
    let mut run = command(&scratch, &["run", "./script"]);
    Finished(run.env("KMU_PKCS11", "standard").output().unwrap()).succeeded();
}

#[test]
fn another_state_takes_nothing_from_the_run() {
    let scratch = scratch_with(
        "env -i PATH=$PATH KMU_STATE=own kmu --login findKey && env -i PATH=$PATH kmu --login findKey --state own",
    );
    scratch.write("faults", "any: down always");
    let report = report(&scratch, &["--faults", "faults"]);
    assert_eq!((&report["status"], &report["requests"]), (&json!(0), &json!([])));
}

#[test]
fn path_of_an_ended_run_is_an_error_but_a_similar_entry_is_ignored() {
    let scratch = scratch_with("printf %s ${PATH%%:*}");
    let entry = on_script(&scratch, "run", &[]).succeeded();
    let with_path = |path: &str| {
        Finished(command(&scratch, &["--login", "findKey"]).env("PATH", path).output().unwrap())
    };
    let late = with_path(&format!("/bin:{entry}"));
    assert!(late.stderr().contains(&format!("remove {entry} from PATH")), "{}", late.stderr());
    assert_eq!((late.status(), temporary_files(&scratch)), (255, 0));
    with_path(&format!("{}:/srv/kmu-run-tests/bin", &entry[1..])).succeeded();
}

#[test]
fn background_processes_fail_after_the_run_and_create_no_cluster() {
    let late = format!("{} --login findKey", kmu_test_support::kmu().display());
    let scratch = scratch_with(&format!(
        "until_over() {{ while [ ! -e over ]; do sleep 0.05; done; }}
        (exec 2>&-; echo findKey; until_over; echo findKey) | (kmu --login > open 2>&1; {late} > late 2>&1; echo $? > done) >&- 2>&- &
        until grep -q 'Cfm3FindKey' open; do sleep 0.05; done 2> /dev/null"
    ));
    on_script(&scratch, "run", &[]).succeeded();
    scratch.write("over", "");
    assert_eq!(wait_for(&scratch, "done"), "255");
    assert!(scratch.read("open").contains("0x40000040"), "{}", scratch.read("open"));
    assert!(scratch.read("late").contains("the kmu run that started this process has ended"));
    assert_eq!(temporary_files(&scratch), 0);
}

#[test]
fn tool_in_the_runs_bin_directory_needs_no_environment_unless_it_names_another_cluster() {
    for (variables, options, added) in [
        ("", "", 1),
        ("PATH=/usr/bin", "", 1),
        ("KMU_STATE=other", "", 0),
        ("", "--state other", 0),
    ] {
        let scratch = scratch_with(&format!(
            "env -i HOME=\"$HOME\" {variables} \"$(command -v kmu)\" {options} --login --strict \
             genSymKey -t 31 -s 16 -l new"
        ));
        let report = crate::report(&scratch, &[]);
        assert_eq!(report["status"], 0);
        assert_eq!(
            report["keys"]["added"].as_array().unwrap().len(),
            added,
            "{variables}{options}"
        );
    }
}
