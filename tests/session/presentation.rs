//! Colors, spinners, line wrapping and control characters, on terminals and in pipes.

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

const FORCE_COLOR: [(&str, &str); 2] = [("TERM", "xterm"), ("CLICOLOR_FORCE", "1")];

/// `NO_COLOR` and `--output json` override `CLICOLOR_FORCE`.
#[test]
fn color_can_be_forced_on_for_a_piped_diff() {
    let scratch = Scratch::new();
    scratch.run(&["--ephemeral", "--login", "record", "keys.txt"], "genSymKey -t 31 -s 16 -l a\n");
    for (no_color, format, is_colored) in
        [("", "text", true), ("1", "text", false), ("", "json", false)]
    {
        let mut replay =
            scratch.command(&["replay", "--output", format, "--fault", "node 1 down", "keys.txt"]);
        let output = replay.envs(FORCE_COLOR).env("NO_COLOR", no_color).output().unwrap();
        assert_eq!(output.status.code(), Some(1));
        assert_eq!(output.stdout.contains(&0x1b), is_colored, "{no_color} {format}");
    }
}

#[test]
fn piped_output_of_the_emulated_tools_is_plain_even_if_color_is_forced() {
    let scratch = Scratch::new();
    scratch.write("script", "help\nnonsense\nfindKey\nkey list\nkey list --help\n");
    for tool in [&[][..], &["cloudhsm_mgmt_util"], &["cloudhsm-cli", "interactive"]] {
        let script = std::fs::File::open(scratch.path("script")).unwrap();
        let output = scratch.command(tool).envs(FORCE_COLOR).stdin(script).output().unwrap();
        assert!(!output.stdout.is_empty() && !output.stdout.contains(&0x1b), "{tool:?}");
    }
}

#[test]
fn failures_are_not_colored_red_when_clicolor_is_0() {
    let scratch = Scratch::new();
    for (clicolor, is_red) in [("1", true), ("0", false)] {
        let mut kmu = scratch.command(&["--ephemeral"]);
        let mut pty = Pty::spawn(kmu.env("TERM", "xterm").env("CLICOLOR", clicolor), None);
        pty.enter("findKey").expect("Cfm3FindKey").exit();
        assert_eq!(!pty.red_lines().is_empty(), is_red);
    }
}

#[test]
fn no_spinner_is_drawn_when_standard_output_is_a_pipe() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    scratch.write("script", "getHSMInfo\nloginStatus\nloginStatus\n");
    let ptys = ["| cat", "> log"].map(|output| {
        let kmu = "./kmu --ephemeral --fault 'getHSMInfo: delay 2500' < script";
        let script = format!("TERM=xterm {kmu} {output}");
        Pty::spawn(scratch.program("sh").args(["-c", &script]), None)
    });
    let has_spinner = ptys.map(|mut pty| {
        assert!(pty.wait().success());
        pty.output().contains(|it| ('\u{2800}'..='\u{28ff}').contains(&it))
    });
    assert_eq!(has_spinner, [false, true]);
}

#[test]
fn control_characters_are_escaped_on_a_terminal_but_not_in_a_pipe() {
    let scratch = Scratch::new();
    let text = "a\x1b[2Jb";
    scratch.write("script", format!("# {text}\n{LOGIN}\nfindKey -l {text}\n"));
    for words in [
        &["findKey", "-l", text][..],
        &["sign", "-f", text, "-k", "6", "-m", "17", "-out", "signature"],
        &["scriptfile", "script"],
        &["scriptfile", text],
    ] {
        let arguments = [&["--ephemeral", "--login"], words].concat();
        let mut pty = scratch.on_terminal(&arguments);
        pty.wait();
        let shown = pty.output();
        assert!(shown.contains(r"a\u{1b}[2Jb") && !shown.contains(text), "{shown:?}");
        assert!(scratch.run(&arguments, "").stdout().contains(text), "{words:?}");
    }
}

#[test]
fn shell_command_in_a_script_reports_an_error_if_sh_is_not_found() {
    let scratch = Scratch::new();
    scratch.write("script", "shell true\n");
    let arguments = ["--ephemeral", "--strict", "--allow-shell", "scriptfile", "script"];
    let output = scratch.command(&arguments).env("PATH", scratch.path("none")).output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("can't start sh: No such file"));
}

/// The command that the hint suggests goes on a line of its own.
#[test]
fn hint_is_wrapped_to_fit_a_narrow_window() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.prompt().resize(24, 30).idle().send("findKey\r").expect("Cfm3FindKey");
    pty.expect(&format!(
        "kmu: start kmu with --login,\r\n     or log in first:\r\n       {LOGIN}\r\n"
    ));
    pty.exit();
}

/// A recording made in that window still replays.
#[test]
fn help_is_wrapped_to_fit_a_narrow_window() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral", "record", "help.txt"]);
    pty.prompt().resize(24, 40).idle().send("help\r").enter("help sign").expect("Example");
    let output = pty.exit();
    let (_, help) = output.split_once("for details.").unwrap();
    let (help, _) = help.split_once("Example").unwrap();
    assert!(help.contains(" getHSMInfo") && help.contains("Values:"), "{help}");
    for line in help.lines().filter(|line| !line.contains("Command:")) {
        assert!(line.trim_end().chars().count() <= 40, "{line:?}");
    }
    scratch.run(&["replay", "help.txt"], "").succeeded();
}

#[test]
fn option_tables_in_the_help_keep_their_columns_when_they_wrap() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let script = "stty cols 60; ./kmu --help; ./kmu record --help";
    let mut pty = Pty::spawn(scratch.program("sh").args(["-c", script]), None);
    assert!(pty.wait().success());
    let help = pty.output().replace('\r', "");
    assert!(help.contains("  kmu --login\n          Open the key_mgmt_util prompt\n"), "{help}");
    assert!(help.contains(&format!("in-memory cluster,\n{:23}like the one", "")), "{help}");
}
