//! Tests for how kmu parses its command line, both when it is run as `kmu` and when it is run under
//! the name of a tool that it emulates, such as `key_mgmt_util`.

use std::fs::File;

use crate::support::{Finished, LOGIN, Scratch};

/// Returns a `(name, arguments, input)` tuple for each name of the key and user management tools.
/// Running the tool that way creates a key or user called `throwaway`.
fn tools() -> Vec<(&'static str, &'static str, String)> {
    let key = format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l throwaway\n");
    let user = "loginHSM CO admin admin_pwd\ncreateUser CU throwaway some_pwd1\ny\nquit\n";
    let cli = "login --username admin --role admin --password admin_pwd\n\
               user create --username throwaway --role crypto-user --password some_pwd1\n";
    let key_tools = ["key_mgmt_util", "key_mgmt_tool", "Cfm3Util", "azcloudhsm_util"];
    let user_tools =
        ["cloudhsm_mgmt_util", "azcloudhsm_mgmt_util", "hsm_mgmt_tool", "user_mgmt_util"];
    let key_tools = key_tools.map(|name| (name, "", key.clone()));
    let user_tools = user_tools.map(|name| (name, "", user.to_owned()));
    [&key_tools[..], &user_tools, &[("cloudhsm-cli", "interactive", cli.to_owned())]].concat()
}

fn run_as(scratch: &Scratch, name: &str, arguments: &str, input: &str) -> Finished {
    let mut command = scratch.program(scratch.path(name));
    command.args(arguments.split_whitespace());
    Finished(command.stdin(File::open(scratch.write("input", input)).unwrap()).output().unwrap())
}

#[test]
fn options_work_under_every_program_name() {
    for (name, words, input) in tools() {
        let scratch = Scratch::new();
        scratch.link(name);
        let run = |options: &str| run_as(&scratch, name, &format!("{options} {words}"), &input);
        run("--ephemeral --strict").succeeded();
        run("--strict --state elsewhere").succeeded();
        let stored =
            |action| scratch.run(&["--state", "elsewhere", "cluster", action], "").stdout();
        assert!((stored("show") + &stored("keys")).contains("throwaway"), "{name}");
        assert_eq!(run("--ephemeral --strict --fault=any:down").status(), 1, "{name}");
        assert_eq!(run("--ephemral").status(), 2, "{name}");
        assert_eq!(run_as(&scratch, name, "--state", &input).status(), 2, "{name}");
        assert!(!scratch.path(".local/share/kmu").exists(), "{name}");
    }
}

#[test]
fn options_may_come_before_or_after_the_config_file() {
    let scratch = Scratch::new();
    scratch.link("cloudhsm_mgmt_util");
    for arguments in ["--ephemeral x.cfg", "x.cfg --ephemeral"] {
        let output = run_as(&scratch, "cloudhsm_mgmt_util", arguments, "listUsers\n").succeeded();
        assert!(output.contains("example_user"), "{output}");
    }
    assert!(!scratch.path(".local/share/kmu").exists());
}

/// It behaves as it does after `singlecmd`. `key_mgmt_util` doesn't accept this shorthand.
#[test]
fn hsm_command_can_be_passed_directly_as_arguments_to_kmu() {
    let scratch = Scratch::new();
    for line in [
        "genECCKeyPair -h",
        "help genECCKeyPair",
        "findKey -x",
        "findKey -l Cfm3Util --strict",
        &format!("{LOGIN} findKey -l cluster"),
    ] {
        let run = |mode: &str| {
            let line = format!("--ephemeral {mode} {line}");
            let finished = scratch.run(&line.split_whitespace().collect::<Vec<_>>(), "");
            (finished.status(), finished.stdout(), finished.stderr())
        };
        assert_eq!(run(""), run("singlecmd"), "{line}");
    }
    scratch.link("key_mgmt_util");
    let real = run_as(&scratch, "key_mgmt_util", "--ephemeral listUsers", "").stdout();
    assert!(real.contains("Unknown commandline arguments"), "{real}");
}
