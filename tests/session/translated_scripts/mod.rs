//! Tests `kmu translate` on the shell scripts in tests/session/translated.
//!
//! A script in `same` must have the same effects as its translation. A script in `todo` can't be
//! fully translated, so its translation must refuse to run until someone finishes it by hand.

mod guarantee;
mod substitutions;
mod variations;

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::thread;

use crate::support::{Finished, Scratch};
use crate::translate::{DEFAULT_STATE_DIR, keys_in};

/// A wrapper script for the CloudHSM tools that discards their output unless the calling script
/// captures it. The SDK 3 tools and `cloudhsm-cli` print different text, which can't be compared.
const TOOL: &str = "#!/bin/sh
[ \"$(readlink /proc/$$/fd/1)\" = \"$SHOWN\" ] && exec > /dev/null
exec \"$TOOLS/${0##*/}\" \"$@\"
";

/// Stubs for programs that the scripts call but a minimal system lacks.
const PROGRAMS: [(&str, &str); 4] = [
    ("service", "#!/bin/sh\n"),
    ("systemctl", "#!/bin/sh\n"),
    ("time", "#!/bin/sh\n[ \"$1\" != -p ] || shift\nexec \"$@\"\n"),
    (
        "sudo",
        "#!/bin/sh\nwhile :; do case $1 in -u) shift 2;; -*) shift;; *) break;; esac; done\nexec \"$@\"\n",
    ),
];

/// What a script and its translation must agree on: output, files and cluster contents.
#[derive(Debug, PartialEq, Eq)]
struct Effects {
    shown: String,
    files: Vec<(PathBuf, String)>,
    /// Each cluster's directory, keys and users.
    clusters: Vec<(&'static str, Vec<String>, String)>,
}

fn scripts(directory: &str) -> Vec<PathBuf> {
    let directory =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/session/translated").join(directory);
    let files: Vec<_> = fs::read_dir(directory).unwrap().map(|file| file.unwrap().path()).collect();
    assert!(files.len() > 40);
    files
}

/// Runs `check` on the scripts in `directory` in parallel, and reports all failures together.
fn check(directory: &str, check: impl Fn(&Path) -> Result<(), String> + Sync) {
    check_all(scripts(directory), |file| {
        check(file).map_err(|reason| format!("{}: {reason}", file.display()))
    });
}

fn check_all<T: Send>(all: Vec<T>, check: impl Fn(&T) -> Result<(), String> + Sync) {
    let (left, wrong) = (Mutex::new(all), Mutex::new(Vec::new()));
    let work = || {
        while let Some(one) = { left.lock().unwrap().pop() } {
            wrong.lock().unwrap().extend(check(&one).err());
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().unwrap().get() {
            scope.spawn(work);
        }
    });
    let wrong = wrong.into_inner().unwrap();
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

fn translate(file: &Path) -> Finished {
    translate_text(&fs::read(file).unwrap())
}

fn translate_text(script: &[u8]) -> Finished {
    let scratch = Scratch::new();
    let file = scratch.write("script", script);
    // `translate` needs `--cluster` to turn user IDs into names, or it leaves `# TODO` comments. An
    // empty cluster file gives it the default users.
    let cluster = scratch.write("cluster.toml", "");
    let cluster = cluster.to_str().unwrap();
    scratch.run(&["--cluster", cluster, "translate", file.to_str().unwrap()], "")
}

/// Runs a script on a new cluster.
fn run(script: &[u8]) -> Effects {
    let scratch = Scratch::new();
    let home = scratch.path("").canonicalize().unwrap();
    let path = |name: &str| home.join(name);
    for directory in ["bin", "tools", "work", "opt/cloudhsm/bin", "opt/cloudhsm/etc"] {
        fs::create_dir_all(path(directory)).unwrap();
    }
    let tools = [
        "key_mgmt_util", "Cfm3Util", "cloudhsm_mgmt_util", "cloudhsm-cli", "configure",
        "configure-cli",
    ];
    for name in tools {
        symlink(env!("CARGO_BIN_EXE_kmu"), path("tools").join(name)).unwrap();
    }
    let program = |directory: &str, name: &str, text: &str| {
        scratch.write_script(&format!("{directory}/{name}"), text);
    };
    PROGRAMS.iter().for_each(|(name, text)| program("bin", name, text));
    for directory in ["bin", "opt/cloudhsm/bin"] {
        tools[..4].iter().for_each(|name| program(directory, name, TOOL));
        // Replace the configure tools with no-ops. They would look for the installed package's
        // files next to the kmu binary, which is outside the scratch directory.
        tools[4..].iter().for_each(|name| program(directory, name, "#!/bin/sh\n"));
    }
    // Redirect /opt/cloudhsm into the scratch directory.
    let place = path("opt/cloudhsm").into_os_string().into_encoded_bytes();
    let parts: Vec<_> = split(script, b"/opt/cloudhsm").collect();
    scratch.write("script", parts.join(&place[..]));
    let shell = if script.starts_with(b"#!/bin/bash") { "bash" } else { "sh" };
    let shown = path("shown");
    let status = Command::new(shell)
        .arg("../script")
        .current_dir(path("work"))
        .env_clear()
        .env("HOME", &home)
        .env("PATH", format!("{}:/usr/bin:/bin", path("bin").display()))
        .env("TOOLS", path("tools"))
        .env("SHOWN", &shown)
        .stdin(Stdio::null())
        .stdout(File::create(&shown).unwrap())
        .stderr(Stdio::null())
        .status()
        .unwrap();
    let text =
        |file: &Path| String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned();
    let mut files = Vec::new();
    let mut directories = vec![path("work")];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory).unwrap() {
            let file = entry.unwrap().path();
            // Whole files can't be compared, because keys are random and log formats differ. For a
            // log, record whether it is empty. For any other file, record its first line.
            let lines = match file.extension().is_some_and(|it| it == "log") {
                true => text(&file).is_empty().to_string(),
                false => text(&file).lines().take(1).collect(),
            };
            directories.extend(file.is_dir().then(|| file.clone()));
            files.push((file.strip_prefix(&home).unwrap().to_owned(), lines));
        }
    }
    files.sort();
    let owners = ["example_user", "alice", "bob", "trent"];
    let text_of_script = String::from_utf8_lossy(script);
    let owners = owners.iter().filter(|owner| text_of_script.contains(**owner));
    // Some scripts also use a second cluster, in the directory `other`.
    let clusters = [DEFAULT_STATE_DIR, "other"].into_iter().filter(|state| path(state).is_dir());
    let describe = |state| {
        let keys = owners.clone().flat_map(|owner| keys_in(&scratch, state, owner)).collect();
        (state, keys, scratch.run(&["--state", state, "cloudhsm-cli", "user", "list"], "").stdout())
    };
    Effects {
        shown: format!("{}{status}", text(&shown)).replace(home.to_str().unwrap(), ""),
        files,
        clusters: clusters.map(describe).collect(),
    }
}

fn split<'a>(text: &'a [u8], separator: &'a [u8]) -> impl Iterator<Item = &'a [u8]> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest?;
        let end = text.windows(separator.len()).position(|part| part == separator);
        rest = end.map(|end| &text[end + separator.len()..]);
        Some(&text[..end.unwrap_or(text.len())])
    })
}

#[test]
#[ignore = "needs Linux and jq"]
fn translated_scripts_have_the_same_effects_as_the_originals() {
    check("same", |file| {
        let translation = translate(file);
        let new = &translation.0.stdout;
        if translation.status() != 0 {
            return Err(format!("has something to do:\n{}", String::from_utf8_lossy(new)));
        }
        if translate_text(new).0.stdout != *new {
            return Err(String::from("changes when it is translated again"));
        }
        let (old, new) = (run(&fs::read(file).unwrap()), run(new));
        if old == new { Ok(()) } else { Err(format!("\n{old:#?}\n{new:#?}")) }
    });
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn partly_translated_script_prints_a_notice_and_creates_no_files() {
    check("todo", |file| {
        let translation = translate(file);
        let text = String::from_utf8_lossy(&translation.0.stdout).into_owned();
        if translation.status() != 1 || !text.contains("# TODO: ") {
            return Err(format!("has nothing to do:\n{text}"));
        }
        let scratch = Scratch::new();
        scratch.write("script", &translation.0.stdout);
        let output = scratch.shell("sh script; ls -A");
        let says_so = String::from_utf8_lossy(&output.stderr).contains("Not finished");
        // The script must print its "Not finished" notice and create no files, so the `ls -A` above
        // must list only `script`.
        if says_so && output.stdout == b"script\n" { Ok(()) } else { Err(format!("{output:?}")) }
    });
}
