//! A recalled line never means something else, and no possible password reaches the history file.

use std::num::NonZero;

use crate::support::pty::Pty;
use crate::support::rng::{Rng, repetitions};
use crate::support::{LOGIN, Scratch};

const UP: &str = "\x1b[A";
const CTRL_C: &str = "\x03";

const PASSWORD: &str = "Hunter2xyz";

struct Tool {
    arguments: &'static [&'static str],
    prompt: &'static str,
    history_file: &'static str,
    /// The option that the history removes along with a password.
    removed_option: &'static str,
    /// What replaces ` PASSWORD` in a well-formed command.
    in_place_of_password: &'static str,
    valid_commands: &'static [&'static str],
}

const KEY_MGMT_UTIL: Tool = Tool {
    arguments: &[],
    prompt: "Command:  ",
    history_file: "state/history",
    removed_option: "",
    in_place_of_password: "",
    valid_commands: &[
        "loginHSM -u CU -s carol -p Hunter2xyz",
        "loginHSM -p Hunter2xyz -u CU -s carol",
        "genPBEKey -l x -p Hunter2xyz -s salt -c 1",
        "genSymKey -t 31 -s 32 -l 'my key' -nex",
        "deleteKey -k 6",
        "help findKey",
        "keys payments",
        "$ cat notes.txt",
    ],
};

const MGMT_UTIL: Tool = Tool {
    arguments: &["cloudhsm_mgmt_util"],
    prompt: "aws-cloudhsm>",
    history_file: "state/history-cloudhsm_mgmt_util",
    removed_option: "",
    in_place_of_password: " -hpswd",
    valid_commands: &[
        "loginHSM CU carol Hunter2xyz",
        "createUser CO carol Hunter2xyz -2fa auth.json",
        "changePswd CU carol Hunter2xyz",
        "deleteUser CU bob",
        "setAttribute 6 3 web:public",
        "listUsers",
    ],
};

const CLI: Tool = Tool {
    arguments: &["cloudhsm-cli", "interactive"],
    prompt: "aws-cloudhsm > ",
    history_file: "state/history-cloudhsm-cli",
    removed_option: " --password",
    in_place_of_password: "",
    valid_commands: &[
        "login --username carol --password Hunter2xyz --role admin",
        "login --username carol --role admin --password=Hunter2xyz",
        "user create --username=carol --role admin --password Hunter2xyz",
        "key delete --filter attr.label=a --filter=attr.class=public-key",
        "user delete --username bob --role crypto-user",
        "key list -v",
    ],
};

impl Tool {
    /// Starts the tool, and waits for its first prompt.
    fn open(&self, scratch: &Scratch, options: &[&str]) -> Pty {
        let arguments = [&["--state", "state"], options, self.arguments].concat();
        let mut pty = scratch.on_plain_terminal("xterm", &arguments).with_prompt(self.prompt);
        pty.prompt();
        pty
    }

    /// Presses Enter after `keys`, and cancels any questions. Returns the output.
    fn run(&self, pty: &mut Pty, keys: &str) -> String {
        let start = pty.output().len();
        pty.send(keys).send("\r").expect("\n");
        let mut questions = vec!["password: ", "(y/n)?", "filename:", "(R/I/A):"];
        questions.push(self.prompt);
        while pty.expect_any(&questions) != self.prompt {
            pty.send(CTRL_C);
        }
        pty.output()[start..].to_owned()
    }

    /// Presses Up, and discards the line again. Returns the line.
    fn recall(&self, pty: &mut Pty) -> String {
        let start = pty.output().len();
        // The mark shows that the line is complete.
        let output = pty.send(UP).send("¶").expect("¶").output();
        pty.send(CTRL_C).expect("\n").prompt();

        let mut terminal =
            vt100::Parser::new(NonZero::new(1).unwrap(), NonZero::new(200).unwrap(), 0);
        terminal.process(format!("{}{}", self.prompt, &output[start..]).as_bytes());
        let line = terminal.screen().contents();
        line.strip_prefix(self.prompt).unwrap().strip_suffix('¶').unwrap().to_owned()
    }

    fn saved(&self, scratch: &Scratch) -> Vec<String> {
        scratch.read(self.history_file).lines().skip(1).map(str::to_owned).collect()
    }
}

/// Adds, removes or misspells one word of `command`.
fn mistyped(command: &str, rng: &mut Rng) -> String {
    let mut words: Vec<_> = command.split(' ').map(str::to_owned).collect();
    let at = rng.below(words.len() as u64) as usize;
    match rng.below(3) {
        0 if words.len() > 1 => {
            words.remove(at);
        }
        1 => words[at].push('q'),
        _ => {
            let added = rng.pick(&["-h", "--help", "-help", "?", "--dry-run", "extra", "'open"]);
            words.insert(at + rng.below(2) as usize, (*added).to_owned());
        }
    }
    words.join(" ")
}

fn check_mistyped_commands(tool: &Tool, seed: u64) {
    let mut rng = Rng::new(seed);
    let mut lines: Vec<_> = tool.valid_commands.iter().map(|line| (*line).to_owned()).collect();
    for _ in 0..repetitions(80) {
        let command = rng.pick(tool.valid_commands);
        lines.push(mistyped(command, &mut rng));
    }

    let scratch = Scratch::new();
    let pty = &mut tool.open(&scratch, &[]);
    let mut entries = Vec::new();
    let mut removed_passwords = 0;
    for typed in lines {
        tool.run(pty, &typed);
        let recalled = tool.recall(pty);

        if recalled != typed {
            let password =
                typed.split(' ').rfind(|word| !recalled.split(' ').any(|it| it == *word));
            let password = format!("{} {}", tool.removed_option, password.unwrap());
            assert_eq!(recalled, typed.replace(&password, tool.in_place_of_password));
            assert!(!recalled.contains(PASSWORD), "{typed}");
            assert!(tool.run(pty, UP).contains("password: "), "{typed}");
            removed_passwords += 1;
        }
        entries.push(recalled);
    }
    assert!(removed_passwords >= 2);

    let saved = tool.saved(&scratch);
    assert!(saved.len() > removed_passwords / 2, "{saved:?}");
    for line in saved {
        assert!(entries.contains(&line) && !line.contains(PASSWORD), "{line}");
    }
}

#[test]
fn key_mgmt_util_recalls_each_line_as_typed_or_prompts_for_its_password() {
    check_mistyped_commands(&KEY_MGMT_UTIL, 1);
}

#[test]
fn cloudhsm_mgmt_util_recalls_each_line_as_typed_or_prompts_for_its_password() {
    check_mistyped_commands(&MGMT_UTIL, 2);
}

#[test]
fn cloudhsm_cli_recalls_each_line_as_typed_or_prompts_for_its_password() {
    check_mistyped_commands(&CLI, 3);
}

#[test]
fn login_recalled_from_history_prompts_for_the_password() {
    let cli_login = "login --password example_pwd --username alice --role crypto-user";
    for (tool, login, success) in [
        (KEY_MGMT_UTIL, LOGIN, "Cfm3LoginHSM returned: 0x00"),
        (KEY_MGMT_UTIL, "loginHSM -p example_pwd -u CU -s bob", "Cfm3LoginHSM returned: 0x00"),
        (MGMT_UTIL, "loginHSM CU bob example_pwd", "success"),
        (CLI, cli_login, "\"error_code\": 0"),
    ] {
        let scratch = Scratch::new();
        assert!(tool.run(&mut tool.open(&scratch, &[]), login).contains(success));

        // The second round recalls the entry that the first one leaves.
        for _ in 0..2 {
            let mut pty = tool.open(&scratch, &[]);
            // The banner may suggest a login with the default password.
            let start = pty.output().len();
            pty.send(UP).send("\r").expect("Enter password: ");
            pty.send("example_pwd\r").expect(success);
            assert!(!pty.output()[start..].contains("example_pwd"), "{}", pty.screen());
        }
    }
}

#[test]
fn mfa_can_be_appended_to_a_recalled_login() {
    let scratch = Scratch::new();
    let pty = &mut CLI.open(&scratch, &[]);
    CLI.run(pty, "login --username admin --role admin --password wrong_pwd");
    pty.send(UP).send(" mfa-token-sign --token t\r").expect("Enter password: ");
}

#[test]
fn old_entry_with_a_bare_password_option_still_prompts() {
    let scratch = Scratch::new();
    CLI.run(&mut CLI.open(&scratch, &[]), "user list");
    let entry = "login --username admin --password --role admin\n";
    scratch.write(CLI.history_file, scratch.read(CLI.history_file) + entry);

    let mut pty = CLI.open(&scratch, &[]);
    pty.send(UP).send("\r").expect("Enter password: ");
    pty.send("admin_pwd\r").expect("\"error_code\": 0");
}

#[test]
fn mistyped_login_can_be_corrected_and_is_then_saved_without_its_password() {
    let scratch = Scratch::new();
    let tool = KEY_MGMT_UTIL;
    let pty = &mut tool.open(&scratch, &[]);
    tool.run(pty, "LoginHSM -u CU -s example_user -p example_pwd");
    // Running the recalled line again must not save it either.
    assert!(tool.run(pty, UP).contains("did you mean loginHSM?"));

    // Ctrl-A and Ctrl-D delete the first letter.
    pty.send(UP).send("\x01\x04l\r").expect("Cfm3LoginHSM returned: 0x00");
    assert_eq!(tool.saved(&scratch), ["loginHSM -u CU -s example_user -p"]);
}

#[test]
fn every_spelling_of_a_valid_cloudhsm_cli_command_is_saved() {
    let scratch = Scratch::new();
    let lines = [
        "key generate-symmetric aes --label a --key-length-bytes 32 --attributes=extractable=false",
        "key list -v",
        "keys a",
    ];
    let pty = &mut CLI.open(&scratch, &["--login"]);
    for line in lines {
        CLI.run(pty, line);
    }
    assert_eq!(CLI.saved(&scratch), lines);
}

#[test]
fn blank_lines_answers_and_pasted_prompts_stay_out_of_the_history() {
    let scratch = Scratch::new();
    let pty = &mut MGMT_UTIL.open(&scratch, &["--login"]);
    pty.send("aws-cloudhsm>setAttribute 6 3 x\r").expect("(y/n)?").send("n\r").prompt();
    MGMT_UTIL.run(pty, "  ");
    assert_eq!(MGMT_UTIL.recall(pty), "setAttribute 6 3 x");
}

#[test]
fn line_with_two_pasted_prompts_is_recalled_with_both() {
    for tool in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let scratch = Scratch::new();
        let pty = &mut tool.open(&scratch, &[]);
        let line = format!("{0}{0}exit", tool.prompt);
        pty.send(&line).send("\r").expect("\n").prompt();
        assert_eq!(tool.recall(pty), line);
    }
}

#[test]
fn recalled_deletion_with_a_stray_password_option_is_still_rejected() {
    let scratch = Scratch::new();
    let pty = &mut CLI.open(&scratch, &["--login"]);
    CLI.run(pty, "key generate-symmetric aes --label a --key-length-bytes 32");
    CLI.run(pty, "key delete --filter attr.label=a --password");

    pty.send(UP).send("\r").expect("unexpected argument '--password'").prompt();
    assert!(CLI.run(pty, "key list").contains("\"total_key_count\": 1"));
}
