//! Translates tool calls in many shell contexts: variables, redirections, wrappers and conditions.

use super::{check_all, run, translate_text};
use crate::support::Scratch;
use crate::support::rng::stride;

const LOGIN: &str = "loginHSM -u CU -s example_user -p example_pwd";

/// Shell text to put before the tool's name, such as `sudo`. These prefixes are tested with both
/// `singlecmd` and sessions.
const BEFORE: [&str; 10] = [
    "KMU_STATE=$HOME/other ",
    "NOTE='a b' KMU_STATE=\"$HOME/other\" ",
    "> made.log ",
    "2> errors KMU_STATE=$HOME/other ",
    "env KMU_STATE=$HOME/other ",
    "timeout 60 ",
    "nohup ",
    "sudo ",
    "command ",
    "cd .. && ",
];

/// Like `BEFORE`, but these prefixes are tested only with `singlecmd`.
const BEFORE_SINGLECMD: [&str; 5] = [
    "time ",
    "time -p timeout 60 ",
    "exec ",
    "sudo -i ",
    "env -i HOME=$HOME PATH=$PATH TOOLS=$TOOLS SHOWN=$SHOWN KMU_STATE=$HOME/other ",
];

/// Shell text to put after a call to a tool, such as a redirection. These suffixes are tested with
/// both `singlecmd` and sessions.
const AFTER: [&str; 5] =
    [" > /dev/null 2>&1", " 2> errors", " # one key", " & wait", "; echo over"];

/// Suffixes that depend on the tool's exit status, such as `&& echo yes`. They are separate from
/// `AFTER` because `translate` can predict the exit status of a session, but not of `singlecmd`.
const AFTER_SESSION: [&str; 4] =
    [" && echo yes", " || echo no", " > /dev/null && echo yes", "; echo $?"];

/// Shell templates that feed commands to a tool's standard input. `TOOL` is replaced with the
/// tool's name and any prefix from `BEFORE`, e.g. `sudo key_mgmt_util`.
const INPUTS: [&str; 11] = [
    "TOOL <<END{AFTER}\n{LINES}\nEND\n",
    "TOOL <<'END OF LIST'{AFTER}\n{LINES}\nEND OF LIST\n",
    "<<\\END TOOL{AFTER}\n{LINES}\nEND\n",
    "cat <<END | TOOL{AFTER}\n{LINES}\nEND\n",
    "echo '{LINES}' | TOOL{AFTER}\n",
    "printf '%s\\n' '{LINES}' | TOOL{AFTER}\n",
    "{ echo '{LINES}'; sleep 0; echo exit; } | TOOL{AFTER}\n",
    "(echo '{LINES}' && echo exit) |\n    TOOL{AFTER}\n",
    // The last three templates use bash features.
    "TOOL <<< '{LINES}'{AFTER}\n",
    "TOOL < <(echo '{LINES}'){AFTER}\n",
    "echo -e \"${LINES_WITH_SIGNS}\" | TOOL{AFTER}\n",
];

/// The number of leading `INPUTS` that work in any POSIX shell.
const PORTABLE: usize = 8;

fn single(before: &str, after: &str) -> String {
    format!("{before}key_mgmt_util singlecmd {LOGIN} genSymKey -t 31 -s 32 -l one{after}\n")
}

fn session(input: &str, before: &str, after: &str, tool: &str, lines: &str) -> String {
    input
        .replace("TOOL", &format!("{before}{tool}"))
        .replace("{AFTER}", after)
        .replace("{LINES}", lines)
        .replace("${LINES_WITH_SIGNS}", &lines.replace('\n', "\\n"))
}

fn scripts() -> Vec<String> {
    let keys = format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l two\nexit");
    let users = "loginHSM CO admin admin_pwd\ndeleteUser CU alice\nquit";
    let mut scripts = Vec::new();
    let mut add = |shell, text: String| scripts.push(format!("#!/bin/{shell}\n{text}"));
    for before in BEFORE.iter().chain(&BEFORE_SINGLECMD) {
        add("sh", single(before, ""));
    }
    AFTER.iter().for_each(|after| add("sh", single("", after)));
    // Generate one session script for each entry of `BEFORE`, `AFTER` and `AFTER_SESSION`. Cycle
    // through the POSIX templates in `INPUTS` rather than trying every combination.
    let around = BEFORE.iter().map(|before| (*before, ""));
    let around = around.chain(AFTER.iter().chain(&AFTER_SESSION).map(|after| ("", *after)));
    for ((before, after), input) in around.zip(INPUTS[..PORTABLE].iter().cycle()) {
        add("sh", session(input, before, after, "key_mgmt_util", &keys));
    }
    for (at, input) in INPUTS.iter().enumerate() {
        let shell = if at < PORTABLE { "sh" } else { "bash" };
        add(shell, session(input, BEFORE[0], AFTER[4], "cloudhsm_mgmt_util", users));
    }
    let plain = session(INPUTS[0], "", "", "key_mgmt_util", &keys);
    add("sh", format!("if {plain}then echo yes; fi\n"));
    add("sh", format!("make() {{\n{plain}}}\nmake && echo yes\n"));
    add("sh", format!("cat <<A; echo done\n$HOME\nA\n{plain}"));
    scripts
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn translated_call_behaves_like_the_original_whatever_shell_syntax_surrounds_it() {
    check_all(scripts().into_iter().step_by(stride()).collect(), |script| {
        let translation = translate_text(script.as_bytes());
        let new = translation.stdout();
        if translation.status() != 0 {
            return Err(format!("{script}\nhas something to do:\n{new}"));
        }
        let (old, made) = (run(script.as_bytes()), run(new.as_bytes()));
        if old == made && !old.clusters.is_empty() {
            Ok(())
        } else {
            Err(format!("{script}\n{new}\n{old:#?}\n{made:#?}"))
        }
    });
}

/// Checks that `translate` exits with 1 but still prints valid shell syntax when it can't finish.
/// These scripts depend on output or exit statuses that differ in `cloudhsm-cli`.
#[test]
fn partly_translated_scripts_have_valid_shell_syntax() {
    let single_after = ["> file", "| grep -c Node", "&& echo yes", "|| exit 1", "; echo $?"];
    let commands = ["getAttribute -o 7 -a 3 -out label", "sign -f m -k 7 -m 1 -out s", "findKey"];
    let mut scripts = Vec::new();
    for (after, command) in single_after.iter().flat_map(|it| commands.map(|command| (it, command)))
    {
        for before in BEFORE.iter().chain(&BEFORE_SINGLECMD) {
            if before.starts_with('>') && after.starts_with('|') {
                // Skip `> made.log ... | grep`, because the redirection leaves `grep` with no
                // input.
                continue;
            }
            let call = format!("{before}key_mgmt_util singlecmd {LOGIN} {command} {after}");
            scripts.push(format!("#!/bin/sh\nfound=$({call})\n{call}\n"));
        }
    }
    check_all(scripts.into_iter().step_by(stride()).collect(), |script| {
        let translation = translate_text(script.as_bytes());
        let scratch = Scratch::new();
        scratch.write("new", &translation.0.stdout);
        let read = scratch.shell("sh -n new");
        let is_valid = read.status.success() && translation.status() == 1;
        if is_valid { Ok(()) } else { Err(format!("{script}\n{}{read:?}", translation.stdout())) }
    });
}
