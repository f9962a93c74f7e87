//! Checks `kmu --help`, `kmu --version`, the man page and the shell completions.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use crate::support::Scratch;
use crate::support::expect::run_expect;
use clap::CommandFactory;
use kmu::cli::Cli;
use kmu::tools::key_mgmt_util::commands::COMMANDS;

fn stdout_of(arguments: &[&str]) -> String {
    let finished = Scratch::new().run(arguments, "");
    assert_eq!((finished.status(), finished.stderr()), (0, String::new()), "{arguments:?}");
    finished.stdout()
}

/// The long options of the program and of its subcommands.
fn options() -> Vec<String> {
    let mut commands = vec![Cli::command()];
    let mut names = Vec::new();
    while let Some(command) = commands.pop() {
        names.extend(command.get_arguments().filter_map(|it| it.get_long()).map(str::to_owned));
        commands.extend(command.get_subcommands().cloned());
    }
    names.sort();
    names.dedup();
    names
}

#[test]
fn man_page_lists_every_option_and_command() {
    let page = stdout_of(&["man"]);
    let plain = page.replace('\\', "");
    for option in options() {
        assert!(plain.contains(&format!("--{option}")), "{option}");
    }
    for command in COMMANDS {
        assert!(plain.contains(command.name()), "{}", command.name());
    }
    for words in ["cluster init", "cluster register-key", "replay", "record", "completions"] {
        assert!(plain.contains(&format!("kmu {words}")), "{words}");
    }
    for status in ["255", "KMU_STATE", "KMU_CLUSTER", "KMU_FAULTS", "KMU_LOCK_TIMEOUT"] {
        assert!(plain.contains(status), "{status}");
    }
}

/// Checks that `packaging/kmu.1`, the man page that packages ship, matches the output of `kmu man`.
#[test]
fn packaged_man_page_is_up_to_date() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/kmu.1");
    let advice = "`cargo run -- man > packaging/kmu.1` writes it again";
    // Strip the commit hash that release builds add to the version.
    let page = stdout_of(&["man"]).replace(env!("KMU_VERSION"), env!("CARGO_PKG_VERSION"));
    assert!(std::fs::read_to_string(file).unwrap() == page, "{file} is old: {advice}");
}

/// Runs a program that must succeed and print nothing.
fn check(scratch: &Scratch, program: &str, arguments: &[&str]) {
    let mut command = Command::new(program);
    let output = command.args(arguments).env("HOME", scratch.path("")).output().unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8_lossy(&printed);
    assert!(output.status.success() && printed.is_empty(), "{program}: {printed}");
}

#[test]
#[ignore = "needs groff"]
fn groff_renders_the_man_page_without_warnings() {
    let scratch = Scratch::new();
    let page = scratch.write("kmu.1", stdout_of(&["man"]));
    check(&scratch, "groff", &["-man", "-ww", "-z", "-Tutf8", page.to_str().unwrap()]);
}

const SHELLS: [&str; 3] = ["bash", "zsh", "fish"];

#[test]
fn completion_scripts_include_options_and_subcommands() {
    for shell in SHELLS {
        let script = stdout_of(&["completions", shell]);
        for words in
            ["--ephemeral", "--lock-timeout", "register-key", "replay", "--bless", "genSymKey"]
        {
            let bare = if shell == "fish" { words.trim_start_matches('-') } else { words };
            assert!(script.contains(bare), "{shell} {words}");
        }
    }
    assert_eq!(Scratch::new().run(&["completions", "cmd.exe"], "").status(), 2);
}

#[test]
#[ignore = "needs zsh and fish"]
fn completion_scripts_have_valid_syntax() {
    let scratch = Scratch::new();
    for shell in SHELLS {
        let file = scratch.write(shell, stdout_of(&["completions", shell]));
        check(&scratch, shell, &["-n", file.to_str().unwrap()]);
    }
}

#[test]
#[ignore = "needs zsh and expect"]
fn zsh_completes_options_and_subcommands() {
    let scratch = Scratch::new();
    // Test the zsh completion file that ships in the packages. It loads the output of
    // `kmu completions zsh`.
    let packaged = concat!(env!("CARGO_MANIFEST_DIR"), "/packaging/completions");
    let program = Path::new(env!("CARGO_BIN_EXE_kmu")).parent().unwrap().display();
    let script = format!(
        r#"
send "PATH={program}:\$PATH; fpath=({packaged} \$fpath); autoload -U compinit; compinit -D\r"
send "kmu --ephem\t"
expect "kmu --ephemeral"
send "\025kmu cluster reg\t"
expect "register-key"
send "\025kmu singlecmd genE\t"
expect "genECCKeyPair"
"#
    );
    run_expect(&scratch, "dumb", "zsh -f", &script);
}

#[test]
fn bash_completes_options_and_subcommands() {
    let scratch = Scratch::new();
    scratch.write("kmu.bash", stdout_of(&["completions", "bash"]));
    let completed = |line: &str| {
        let words: Vec<_> = line.split(' ').collect();
        let script = format!(
            ". ./kmu.bash; COMP_WORDS=({line}); COMP_CWORD={}; _kmu kmu '{}' '{}'; echo ${{COMPREPLY[@]}}",
            words.len() - 1,
            words.last().unwrap(),
            words[words.len() - 2],
        );
        let output =
            Command::new("bash").args(["-c", &script]).current_dir(scratch.path("")).output();
        String::from_utf8(output.unwrap().stdout).unwrap().trim().to_owned()
    };
    assert_eq!(completed("kmu --ephem"), "--ephemeral");
    assert_eq!(completed("kmu clu"), "cluster");
    assert_eq!(completed("kmu cluster reg"), "register-key");
    assert_eq!(completed("kmu --clock v"), "virtual");
    assert_eq!(completed("kmu sing"), "singlecmd");
    assert_eq!(completed("kmu singlecmd genE"), "genECCKeyPair");
    assert_eq!(completed("kmu scr"), "scriptfile");
    assert_eq!(completed("kmu run --rep"), "--report");
    assert_eq!(completed("kmu run -- compge"), "compgen");
    assert_eq!(completed("kmu sweep --copy . -- compge"), "compgen");
    // Without a suggestion, Bash completes file names.
    assert_eq!(completed("kmu run -- sh --rep"), "");
}

/// The version may be followed by a 12-digit commit hash.
#[test]
fn version_flag_prints_the_package_version() {
    let version = stdout_of(&["--version"]);
    let rest = version.strip_prefix(concat!("kmu ", env!("CARGO_PKG_VERSION"))).unwrap();
    let commit = rest.trim().trim_start_matches('(').trim_end_matches(')');
    assert!(matches!(commit.len(), 0 | 12), "{version}");
    assert!(commit.chars().all(|digit| digit.is_ascii_hexdigit()), "{version}");
}

#[test]
fn help_lists_every_option_within_100_columns() {
    let help = stdout_of(&["--help"]);
    for option in Cli::command().get_arguments().filter_map(|it| it.get_long()) {
        assert!(help.contains(&format!("--{option}")), "{option}");
    }
    for command in Cli::command().get_subcommands().filter(|command| !command.is_hide_set()) {
        let about = command.get_about().unwrap().to_string();
        assert!(help.contains(&about), "{about}");
    }
    assert!(help.lines().all(|line| line.chars().count() <= 100), "{help}");
}

#[test]
fn help_starts_with_working_examples() {
    let help = stdout_of(&["--help"]);
    let screen: Vec<_> = help.lines().take(24).collect();
    assert_eq!(screen[3], "Examples:");
    for command in ["  test ", "  replay ", "  man ", "  completions "] {
        assert!(screen.iter().any(|line| line.starts_with(command)), "{command}: {help}");
    }
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("bin")).unwrap();
    scratch.link("bin/kmu");
    scratch.write("script.txt", "listUsers\n");
    scratch.create_private_dir("tests");
    scratch.write("tests/users.kmu", "listUsers\n");
    scratch.run(&["test", "--bless"], "").succeeded();
    let script = scratch.write("script.sh", "#!/bin/sh\ncloudhsm-cli user list\n");
    std::fs::set_permissions(script, PermissionsExt::from_mode(0o700)).unwrap();
    for line in screen[4..].iter().take_while(|line| !line.is_empty()) {
        let (example, _) = line.trim().split_once("  ").unwrap();
        let script = format!("echo listUsers | {example}");
        let output = scratch.program("sh").args(["-c", &script]).output().unwrap();
        assert!(output.status.success(), "{example}: {output:?}");
    }
    for variable in ["KMU_STATE", "KMU_USER", "KMU_PASSWORD_FILE"] {
        assert!(help.contains(&format!("\n  {variable} ")), "{variable}");
    }
}
