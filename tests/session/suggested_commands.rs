//! Runs the `kmu` commands that messages suggest. For key conversions, see `non_pem_files`.

use crate::support::{Finished, Scratch};

/// A scratch directory in which `kmu` is on the `PATH`.
fn machine() -> Scratch {
    let scratch = Scratch::new();
    scratch.create_private_dir("bin");
    scratch.link("bin/kmu");
    scratch
}

fn shell(scratch: &Scratch, script: &str) -> Finished {
    Finished(scratch.program("sh").args(["-c", script]).output().unwrap())
}

/// Runs `script`, and returns the rest of the line after `lead_in` on standard error.
fn suggestion(scratch: &Scratch, script: &str, lead_in: &str) -> String {
    let errors = shell(scratch, script).stderr();
    let advice = errors.lines().find_map(|line| line.split_once(lead_in));
    let (_, command) = advice.unwrap_or_else(|| panic!("{script}: {errors}"));
    command.to_owned()
}

#[test]
fn suggested_reset_deletes_only_the_cluster_that_the_message_is_about() {
    let scratch = machine();
    scratch.write("handles.toml", "first_handles = [99]");
    shell(&scratch, "kmu cluster init").succeeded();

    for (script, lead_in) in [
        ("kmu --state='-a $b' cluster init", "run: "),
        ("KMU_STATE='-a $b' kmu cluster init", "run: "),
        ("kmu --state='-a $b' --cluster handles.toml", "delete the cluster with "),
    ] {
        let init = suggestion(&scratch, "kmu --state='-a $b' cluster show", "run: ");
        shell(&scratch, &init).succeeded();
        shell(&scratch, "kmu --state='-a $b' --login genSymKey -t 31 -s 32 -l x").succeeded();

        let reset = suggestion(&scratch, script, lead_in);
        shell(&scratch, &format!("{reset} --yes")).succeeded();
        assert!(!scratch.path("-a $b/cluster.sqlite").exists(), "{reset}");
        shell(&scratch, "kmu cluster show").succeeded();
    }
    assert_eq!(suggestion(&scratch, "kmu cluster init", "run: "), "kmu cluster reset");
}

#[test]
fn suggested_unlock_works_for_any_user_and_cluster() {
    let scratch = machine();
    scratch.write("users.toml", "[[user]]\nname = '-a$b'\ntype = 'CU'\npassword = 'example_pwd'");
    scratch.write("wrong", "loginHSM -u CU -s -a$b -p wrong_pwd\n".repeat(6));
    scratch.write("right", "loginHSM -u CU -s -a$b -p example_pwd\n");

    let unlock = suggestion(&scratch, "kmu --state s --cluster users.toml < wrong", "unlock it: ");
    shell(&scratch, &unlock).succeeded();
    shell(&scratch, "kmu --state s --strict < right").succeeded();

    let errors = shell(&scratch, "kmu --ephemeral --cluster users.toml < wrong").stderr();
    assert!(errors.contains("is locked") && !errors.contains("cluster unlock"), "{errors}");
}

#[test]
fn suggested_cluster_file_overwrites_nothing() {
    let scratch = machine();
    scratch.write("no-fips.toml", "mine");
    std::os::unix::fs::symlink("target", scratch.path("no-fips-2.toml")).unwrap();

    let arguments = "--login --strict genECCKeyPair -i 1 -l x";
    let restart = suggestion(&scratch, &format!("kmu --state s {arguments}"), "this one: ");
    shell(&scratch, &format!("{restart} {arguments}")).succeeded();
    assert_eq!(scratch.read("no-fips.toml"), "mine");
    assert!(!scratch.path("target").exists());
    assert!(!scratch.path(".local/share/kmu/cluster.sqlite").exists());
}

#[test]
fn suggested_ways_to_run_a_script_quote_its_name() {
    let scratch = machine();
    scratch.write("a>$b.txt", "listUsers\n");

    let commands = suggestion(&scratch, "kmu 'a>$b.txt'", "did you mean ");
    for command in commands.trim_end_matches('?').split(" or ") {
        assert!(shell(&scratch, command).stdout().contains("example_user"), "{command}");
    }
}

#[test]
fn greeting_suggests_activating_the_cluster_in_use() {
    let scratch = machine();
    shell(&scratch, "kmu --state s cluster init --factory").succeeded();

    let activate = "kmu --state s cloudhsm-cli cluster activate";
    scratch.on_terminal(&["--state", "s"]).expect(activate).exit();
    shell(&scratch, &format!("{activate} --password officer_pwd")).succeeded();
}

#[test]
fn attempt_to_change_a_label_leads_to_the_tool_that_can() {
    let scratch = machine();
    let kmu = "kmu --state s --login";
    let script =
        format!("printf 'genSymKey -t 31 -s 32 -l old\\nsetAttribute -o 6 -a 3\\n' | {kmu}");
    let lead_in = "can change a label, with setAttribute HANDLE 3 LABEL; open that tool with: ";
    let command = suggestion(&scratch, &script, lead_in);

    shell(&scratch, &format!("printf 'setAttribute 6 3 new\\ny\\n' | {command}")).succeeded();
    let found = shell(&scratch, &format!("{kmu} findKey -l new")).succeeded();
    assert!(found.contains("Total number of keys present 1"), "{found}");
}

#[test]
fn only_kmu_test_is_suggested_for_a_golden_test() {
    let scratch = machine();
    scratch.create_private_dir("my tests");
    scratch.write("my tests/a.kmu", "$ ls\n# kmu: --login\nfindKey\n");
    scratch.write("my tests/pasted.kmu", "# kmu: --login\nCommand:  findKey\n");
    scratch.write("my tests/message.txt", "hello\n");
    shell(&scratch, "kmu test --bless 'my tests'").succeeded();

    for script in [
        "kmu my*/a.kmu",
        "kmu --strict my*/a.golden",
        "kmu my*",
        "kmu replay my*/a.kmu",
        "kmu replay my*/pasted.kmu",
        "kmu replay --bless .",
        "kmu record --ephemeral my*/a.kmu",
        "echo findKey | kmu record --ephemeral --check my*/a.kmu",
        "kmu run my*/a.kmu",
        "kmu sweep my*/a.kmu",
    ] {
        let errors = shell(&scratch, script).stderr();
        for unwanted in ["kmu <", "scriptfile", "kmu record", "--force", "chmod"] {
            assert!(!errors.contains(unwanted), "{script}: {errors}");
        }
        let path = suggestion(&scratch, script, "kmu test ");
        shell(&scratch, &format!("kmu test {}", path.trim_end_matches('?'))).succeeded();
    }

    assert!(shell(&scratch, "kmu bin/").stderr().ends_with("; see kmu --help\n"));
    let errors = shell(&scratch, "ln -s gone link.txt && kmu replay .").stderr();
    assert!(errors.contains("link.txt: ") && errors.contains("kmu test ."), "{errors}");

    scratch.write("pasted.kmu", "Command:  listUsers\n");
    let printed = shell(&scratch, "kmu replay pasted.kmu").stdout();
    assert!(
        printed.ends_with("kmu test pasted.kmu\n") && !printed.contains("--bless"),
        "{printed}"
    );

    shell(&scratch, "echo listUsers | kmu record --ephemeral r.kmu && kmu replay r.kmu")
        .succeeded();
}
