//! Tests `kmu translate` on runbooks, which are documents that mix prose and commands.
//!
//! When `translate` exits with 0, the shell script that it prints must keep the runbook's content.
//! The script must also run successfully once its required variables are set.

use crate::support::rng::{Rng, env_or, repetitions};
use crate::support::{Finished, LOGIN, Scratch};

/// Prose lines for generated runbooks. Here and below, `@` is replaced with a word unique to the
/// line.
const PROSE: [&str; 7] = [
    "Two custodians must witness step @.",
    "Don't run this twice (see @); it costs $5 and `breaks` things \\",
    "## Step @",
    "then wait for the key @",
    "1. Check the ticket @:",
    "Run this on server @.",
    "Ask <the owner> about @ && don't continue",
];

/// Lines of text that look like shell commands. The translated script must not try to run them.
const UNCLEAR: [&str; 13] = [
    "rotate keys quarterly @",
    "=========== @",
    "| owner | @ |",
    "(optional) @",
    "WARNING!@",
    "read the policy @ first",
    "make sure everyone signs\n## @",
    "[ec2-user ~]$ mkdir @",
    "$ mkdir <directory>/@",
    "$ echo 'unclosed @",
    "$ keys @",
    "$ genSymKey -t 31 -s 32 -l @",
    "Command: genSymKy -t 31 -s 32 -l @",
];

/// Shell commands that start with a `$` prompt, unlike those in `BARE`. Each creates a file or
/// directory, with `@` as a placeholder for its name.
const PROMPTED: [&str; 6] = [
    "$ mkdir @",
    "$ touch \\\n    @",
    "$ touch @ && ls -l\ntotal @\n-rw-r--r-- 1 root root 0 Jan 1 12:00 @",
    "$ cat > @ <<EOF\nThis is text.\nEOF",
    "$ for name in @; do\n> touch $name\n> done",
    "$ echo done | tee @\ndone",
];
const BARE: [&str; 2] = ["mkdir @", "cat > @ <<EOF\nThis is text.\n\nEOF"];

const USER_NAMES: [&str; 5] =
    ["example_user", "example_user", "<user>", "<user name>", "$CRYPTO_USER"];
const PASSWORDS: [&str; 4] = ["example_pwd", "<pwd>", "<password>", "********"];
const LABELS: [&str; 6] = ["@", "@", "@-<path>", "<home>_@", "@-<key.name>", "@-<label>"];

/// A randomly generated runbook, with the words that its translation must contain and the files,
/// keys and users that it must create.
struct Runbook {
    rng: Rng,
    is_markdown: bool,
    prompts: [&'static str; 3],
    shows_output: bool,
    text: String,
    count: usize,
    /// Words that the script must contain.
    words: Vec<String>,
    files: Vec<String>,
    keys: Vec<String>,
    users: Vec<String>,
    declined_users: Vec<String>,
}

impl Runbook {
    fn generate(seed: u64) -> Self {
        let mut rng = Rng::new(seed);
        let prompts =
            *rng.pick(&[["$ ", "Command:  ", "aws-cloudhsm>"], ["$ ", "> ", "> "], [""; 3]]);
        let (is_markdown, shows_output) = (rng.one_in(2), prompts[1].len() > 2 && rng.one_in(3));
        let (text, count, words, files, keys, users, declined_users) = Default::default();
        let mut runbook = Self {
            rng,
            is_markdown,
            prompts,
            shows_output,
            text,
            count,
            words,
            files,
            keys,
            users,
            declined_users,
        };
        runbook.add_prose();
        runbook.add_fence();
        for _ in 0..=runbook.rng.below(2) {
            runbook.add_extras();
            if runbook.rng.one_in(2) {
                runbook.add_key_session()
            } else {
                runbook.add_user_session()
            }
        }
        runbook.add_extras();
        runbook.add_fence();
        if runbook.rng.one_in(5) {
            runbook.text = runbook.text.replace('\n', "\r\n");
        }
        runbook
    }

    /// Appends `template` to the runbook with `@` replaced by a unique word, and returns that word.
    fn add(&mut self, template: &str) -> String {
        self.count += 1;
        let word = format!("w{}x", self.count);
        self.text += &(template.replace('@', &word) + "\n");
        word
    }

    fn add_one_of(&mut self, templates: &[&str]) -> String {
        let template = *self.rng.pick(templates);
        let word = self.add(template);
        self.words.push(word.clone());
        word
    }

    fn add_fence(&mut self) {
        self.add(if self.is_markdown { "```" } else { "" });
    }

    fn add_prose(&mut self) {
        self.add_one_of(&PROSE);
        self.add("");
    }

    fn maybe_interrupt(&mut self) {
        if self.rng.one_in(3) {
            self.add_fence();
            self.add_prose();
            self.add_fence();
        }
        if self.rng.one_in(20) {
            self.add_one_of(&UNCLEAR);
        }
    }

    fn add_extras(&mut self) {
        for _ in 0..self.rng.below(3) {
            let file = self.add_one_of(if self.prompts[0].is_empty() { &BARE } else { &PROMPTED });
            self.files.push(file);
            self.add_fence();
            self.add_fence();
            self.maybe_interrupt();
        }
    }

    fn type_line(&mut self, prompt: usize, command: &str) -> String {
        self.add(&format!("{}{command}", self.prompts[prompt]))
    }

    fn add_key_session(&mut self) {
        self.type_line(0, "/opt/cloudhsm/bin/key_mgmt_util");
        let name = *self.rng.pick(&USER_NAMES);
        let password = *self.rng.pick(&PASSWORDS);
        self.type_line(1, &format!("loginHSM -u CU -s {name} -p {password}"));
        for _ in 0..=self.rng.below(2) {
            self.maybe_interrupt();
            let label = *self.rng.pick(&LABELS);
            let key = self.type_line(1, &format!("genSymKey -t 31 -s 32 -l {label}"));
            self.keys.push(key);
            if self.shows_output {
                self.add(
                    "\n        Cfm3GenerateSymmetricKey returned: 0x00 : HSM Return: SUCCESS\n",
                );
            }
        }
        self.type_line(1, "exit");
    }

    fn add_user_session(&mut self) {
        self.type_line(0, "cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg");
        let password = *self.rng.pick(&["admin_pwd", "<admin password>"]);
        self.type_line(2, &format!("loginHSM CO admin {password}"));
        if self.shows_output {
            self.add("loginHSM success on server 0(10.0.0.1)");
        }
        for _ in 0..=self.rng.below(3) {
            self.maybe_interrupt();
            let password = *self.rng.pick(&PASSWORDS);
            let user = self.type_line(2, &format!("createUser CU @ {password}"));
            let answer = *self.rng.pick(&["", "", "y", "n"]);
            if !answer.is_empty() && (self.shows_output || self.rng.one_in(3)) {
                self.add(&format!("*****CAUTION*****\nDo you want to continue(y/n)?{answer}"));
            } else if !answer.is_empty() {
                self.add(answer);
            }
            if answer == "n" { self.declined_users.push(user) } else { self.users.push(user) }
        }
        self.type_line(2, "quit");
    }
}

fn translate(scratch: &Scratch, runbook: &str) -> (i32, String) {
    scratch.write("runbook", runbook);
    let translated = scratch.run(&["translate", "runbook"], "");
    (translated.status(), translated.stdout())
}

/// Returns the variables that `script` requires through `${NAME:?}` checks.
fn listed_variables(script: &str) -> Vec<&str> {
    let checked = script.split("${").skip(1).filter_map(|rest| rest.split_once(":?"));
    checked.map(|(name, _)| name).filter(|name| !name.contains('}')).collect()
}

/// Runs `script` with its required variables set, stopping at the first failure.
fn run(scratch: &Scratch, script: &str) -> Finished {
    std::fs::create_dir(scratch.path("bin")).unwrap();
    scratch.link("bin/cloudhsm-cli");
    let mut shell = scratch.program("sh");
    for name in listed_variables(script) {
        assert!(!["USER", "PWD", "PATH", "HOME"].contains(&name), "{script}");
        let value = match name {
            _ if name.starts_with("ADMIN") => "admin_pwd",
            _ if name.contains("PASSWORD") || name.contains("PWD") => "example_pwd",
            _ if name.contains("USER") => "example_user",
            _ => "two words",
        };
        shell.env(name, value);
    }
    Finished(shell.arg("-e").arg(scratch.write("script", script)).output().unwrap())
}

/// The runbooks are random. Those whose translation has a TODO comment are not run.
#[test]
fn fully_translated_runbooks_run_without_errors() {
    let (first_seed, count) = (env_or("RUNBOOK_SEED", 1), repetitions(80));
    let mut finished = 0;
    for seed in first_seed..first_seed + count {
        let (runbook, scratch) = (Runbook::generate(seed), Scratch::new());
        let (status, script) = translate(&scratch, &runbook.text);
        let context = format!("seed {seed}:\n{}\n-----\n{script}", runbook.text);
        assert_eq!(status, i32::from(script.contains("# TODO: ")), "{context}");
        if status != 0 {
            continue;
        }
        finished += 1;
        for word in &runbook.words {
            assert!(script.contains(word), "{word} is lost; {context}");
        }
        let ran = run(&scratch, &script);
        assert_eq!((ran.status(), ran.stderr()), (0, String::new()), "{}{context}", ran.stdout());
        for file in &runbook.files {
            assert!(scratch.path(file).exists(), "{file} wasn't created; {context}");
        }
        let keys = scratch.run(&["cluster", "keys"], "").stdout();
        assert!(runbook.keys.iter().all(|key| keys.contains(key)), "{keys}{context}");
        assert!(!keys.contains(['<', '$']), "{keys}{context}");
        let users = scratch.run(&["cloudhsm-cli", "user", "list"], "").succeeded();
        assert!(runbook.users.iter().all(|user| users.contains(user)), "{users}{context}");
        assert!(!runbook.declined_users.iter().any(|user| users.contains(user)), "{context}");
    }
    assert!(finished > count / 3, "only {finished} of {count} runbooks needed no changes");
}

#[test]
fn translation_keeps_the_lines_of_a_runbook_in_order() {
    let runbook = format!(
        "Start here.\n```\n$ mkdir out\n$ ls\nout\n$ key_mgmt_util\nCommand: {LOGIN}\n```\n\
         Two custodians must witness this; it costs $5.\n```\nCommand: listUsers\nCommand: exit\n```\n"
    );
    let expected = "#!/usr/bin/env bash\n# Start here.\n\nmkdir out\nls\n# out\n(\n  \
        export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd\n  \
        # Two custodians must witness this; it costs $5.\n  cloudhsm-cli user list\n) || true\n\n";
    assert_eq!(translate(&Scratch::new(), &runbook), (0, expected.to_owned()));
}

#[test]
fn omitted_confirmation_counts_as_yes_in_a_runbook_but_not_in_piped_input() {
    let commands =
        "loginHSM CO admin admin_pwd\ncreateUser CU a example_pwd\nchangePswd CU a <new>\nquit\n";
    let (status, script) = translate(&Scratch::new(), &format!("cloudhsm_mgmt_util\n{commands}"));
    assert_eq!(status, 0, "{script}");
    assert!(script.contains("user create") && script.contains("user change-password"), "{script}");
    let piped = format!("cloudhsm_mgmt_util <<'END'\n{commands}END\n");
    assert_eq!(translate(&Scratch::new(), &piped).0, 1);
    let unclear = commands.replace("\nchangePswd", "\nDo you want to continue(y/n)?no\nchangePswd");
    assert_eq!(translate(&Scratch::new(), &format!("cloudhsm_mgmt_util\n{unclear}")).0, 1);
}

#[test]
fn placeholder_variables_never_collide_with_existing_ones() {
    let runbook = "$ LABEL=other\n$ key_mgmt_util\nloginHSM -u CU -s <user> -p <pwd>\n\
        genSymKey -t 31 -s 32 -l <label>\nlogoutHSM\nloginHSM -u CU -s bob -p secret-one\n\
        findKey -l <bob password>\nexit\n";
    let (status, script) = translate(&Scratch::new(), runbook);
    assert_eq!(status, 0, "{script}");
    let expected = ["BOB_PASSWORD_2", "BOB_PASSWORD", "HSM_LABEL", "HSM_PWD", "HSM_USER"];
    assert_eq!(listed_variables(&script)[..5], expected, "{script}");
}

#[test]
fn ambiguous_lines_are_marked_with_a_todo_comment() {
    let session = format!("$ key_mgmt_util\nCommand: {LOGIN}\nCommand: exit\n");
    let single = format!("key_mgmt_util singlecmd {LOGIN} listUsers\n");
    let unclear = UNCLEAR.iter().flat_map(|line| {
        [format!("{line}\n\n{session}"), format!("```\n{session}```\n```\n{line}\n```\n")]
    });
    for runbook in unclear.chain([
        format!("List the users:\n{single}"),
        single.replace("example_user", "<user>"),
        format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l <label>\n"),
        format!("# key_mgmt_util\nCommand: {LOGIN}\nCommand: exit\n# mkdir out\n"),
        format!("{LOGIN}\nexit\nmkdir out\n"),
        format!("{LOGIN}\nexit the building\n"),
        format!("{LOGIN}\nhelp Bob sign the form\nfindKey\n"),
        format!("{single}verify the list\n"),
        session.replace("Command: exit", "Now run `deleteKey -k 7`.\nCommand: findKey"),
        format!("{session}\nAdd the user with `createUser CU carol <password>`.\n"),
        format!("# kmu: --seed 1\n# before: {LOGIN}\nCommand: findKey\n"),
    ]) {
        let (status, script) = translate(&Scratch::new(), &runbook);
        assert!(status == 1 && script.contains("# TODO: "), "{runbook}\n-----\n{script}");
    }
}

#[test]
fn translated_script_needs_credentials_in_the_environment_if_it_has_no_login() {
    let scratch = Scratch::new();
    let (status, script) = translate(&scratch, "genSymKey -t 31 -s 16 -l a\nfindKey\n");
    assert_eq!((status, listed_variables(&script)), (0, vec!["CLOUDHSM_ROLE", "CLOUDHSM_PIN"]));
    let (_, script) = translate(&scratch, &format!("listUsers\n{LOGIN}\nfindKey\n"));
    assert!(listed_variables(&script).is_empty(), "{script}");
}

#[test]
fn translated_runbook_omits_a_password_that_was_mentioned_in_a_sentence() {
    let start = "$ cloudhsm_mgmt_util\nloginHSM CO admin admin_pwd\n";
    let sentence = "Add the user with `createUser CU carol my_secret` and confirm.\n";
    for runbook in [format!("{start}{sentence}listUsers\n"), format!("{start}quit\n{sentence}")] {
        let (status, script) = translate(&Scratch::new(), &runbook);
        assert!(status == 1 && !script.contains("my_secret"), "{script}");
    }
}

#[test]
fn commands_that_only_the_emulator_has_are_left_for_the_user_to_translate() {
    for line in ["$ cat f", "$ hex f", "$ cmp a b", "$ ls", "$ keys", "$ keys root"] {
        for source in [
            format!("{LOGIN}\n{line}\n"),
            format!("# kmu: --seed 1\nCommand: {LOGIN}\n{line}\n"),
            format!("Command: {LOGIN}\nCommand: {line}\n"),
            format!("key_mgmt_util\n{LOGIN}\n{line}\nexit\n"),
            format!("#!/bin/sh\nkey_mgmt_util <<'END'\n{LOGIN}\n{line}\nEND\n"),
        ] {
            let (status, script) = translate(&Scratch::new(), &source);
            assert!(status == 1 && script.contains("starts with $"), "{source}\n-----\n{script}");
        }
    }
}

/// An `@` in the label of a new key is not such a reference.
#[test]
fn references_to_keys_by_label_are_left_for_the_user_to_translate() {
    let sources = |command: &str| {
        [
            format!("{LOGIN}\n{command}\n"),
            format!("# kmu: --seed 1\nCommand: {LOGIN}\nCommand: {command}\n"),
            format!("key_mgmt_util\n{LOGIN}\n{command}\nexit\n"),
            format!("#!/bin/sh\nkey_mgmt_util singlecmd {LOGIN} {command}\n"),
        ]
    };
    for command in [
        "deleteKey -k @root",
        "sign -f m -k private@root -m 17 -out s",
        "exportPubKey -k 'public@my key' -out k",
        "wrapKey -k 6 -w secret@wrapper -m 5 -noheader -out w",
    ] {
        for source in sources(command) {
            let (status, script) = translate(&Scratch::new(), &source);
            assert!(status == 1 && script.contains("by its label"), "{source}\n-----\n{script}");
        }
    }
    for source in sources("genSymKey -t 31 -s 32 -l secret@root") {
        assert_eq!(translate(&Scratch::new(), &source).0, 0, "{source}");
    }
}

#[test]
fn translated_script_skips_a_command_that_the_user_refused_to_confirm() {
    for (launch, prompt, answer) in
        [("cloudhsm_mgmt_util\n", "", "n"), ("", "aws-cloudhsm>", "n"), ("", "> ", "> n")]
    {
        let create = format!("{prompt}createUser CU carol example_pwd\n{answer}\n");
        let source = format!("{launch}{prompt}loginHSM CO admin admin_pwd\n{create}{create}");
        let (status, script) = translate(&Scratch::new(), &source);
        assert_eq!((status, script.matches("createUser: Skipped").count()), (0, 2), "{script}");
        assert!(!script.contains("user create"), "{script}");
    }
}
