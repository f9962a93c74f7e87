//! Embeds the Git commit in the version that `kmu --version` prints.
//!
//! Only release builds look it up, because a new commit would otherwise trigger a full rebuild
//! during development. `KMU_BUILD_COMMIT` takes precedence in any build, and supplies the commit
//! where there is no repository, as in a container.

use std::env;
use std::fs;
use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=src/build.rs");
    let version = env::var("CARGO_PKG_VERSION").unwrap_or_default();
    let release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    let found = || if release { commit_of_git().or_else(commit_of_package) } else { None };
    // If the commit hash can't be determined, leave it out of the version rather than fail.
    let commit = commit_of_environment().or_else(found);
    let version = commit.map_or(version.clone(), |commit| format!("{version} ({commit})"));
    println!("cargo::rustc-env=KMU_VERSION={version}");
}

fn commit_of_environment() -> Option<String> {
    println!("cargo::rerun-if-env-changed=KMU_BUILD_COMMIT");
    let commit = env::var("KMU_BUILD_COMMIT").ok().filter(|commit| !commit.is_empty())?;
    let short = commit.get(..12).filter(|_| commit.bytes().all(|byte| byte.is_ascii_hexdigit()));
    if short.is_none() {
        println!("cargo::error=KMU_BUILD_COMMIT must be at least 12 digits of a commit hash");
    }
    short.map(str::to_owned)
}

/// Returns the current commit, if this is a Git checkout and `git` is installed.
fn commit_of_git() -> Option<String> {
    let home = env::var("CARGO_MANIFEST_DIR").ok()?;
    // Ignore an unrelated repository that merely contains this package.
    let top = git(&["rev-parse", "--show-toplevel"])?;
    if fs::canonicalize(top).ok()? != fs::canonicalize(home).ok()? {
        return None;
    }
    // Rebuild after a commit or checkout, which changes at least one of these files. Skip a missing
    // file, because Cargo would treat it as always changed.
    for file in ["HEAD", "logs/HEAD"] {
        if let Some(path) = git(&["rev-parse", "--git-path", file])
            && Path::new(&path).exists()
        {
            println!("cargo::rerun-if-changed={path}");
        }
    }
    git(&["rev-parse", "--short=12", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    (output.status.success() && !text.trim().is_empty()).then(|| text.trim().to_owned())
}

/// Returns the commit that `cargo package` recorded.
fn commit_of_package() -> Option<String> {
    let noted = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    let (_, rest) = noted.split_once("\"sha1\": \"")?;
    let commit = rest.split('"').next()?;
    (commit.len() == 40).then(|| commit[..12].to_owned())
}
