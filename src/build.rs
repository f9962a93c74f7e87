//! Embeds the Git commit in the version that `kmu --version` prints.
//!
//! Only release builds look it up, because a new commit would otherwise trigger a full rebuild
//! during development. `KMU_BUILD_COMMIT` takes precedence in any build, and supplies the commit
//! where there is no repository, as in a container.

use std::env;
use std::fs;
use std::path::Path;
use std::process::Command;

/// The number of digits in a commit hash, and the number that the version shows.
const FULL_HASH: usize = 40;
const SHORT_HASH: usize = 12;

fn main() {
    println!("cargo::rerun-if-changed=src/build.rs");

    let mut version = env::var("CARGO_PKG_VERSION").unwrap_or_default();
    // If the commit hash can't be determined, leave it out of the version rather than fail.
    if let Some(commit) = commit() {
        version += &format!(" ({commit})");
    }
    println!("cargo::rustc-env=KMU_VERSION={version}");
}

fn commit() -> Option<String> {
    if let Some(commit) = commit_of_environment() {
        return Some(commit);
    }

    let is_release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    if is_release { commit_of_git().or_else(commit_of_package) } else { None }
}

fn commit_of_environment() -> Option<String> {
    println!("cargo::rerun-if-env-changed=KMU_BUILD_COMMIT");
    let commit = env::var("KMU_BUILD_COMMIT").ok().filter(|commit| !commit.is_empty())?;

    let is_hexadecimal = commit.bytes().all(|byte| byte.is_ascii_hexdigit());
    if !is_hexadecimal || commit.len() < SHORT_HASH {
        println!(
            "cargo::error=KMU_BUILD_COMMIT must be at least {SHORT_HASH} digits of a commit hash"
        );
        return None;
    }
    Some(commit[..SHORT_HASH].to_owned())
}

/// Returns the current commit, if this is a Git checkout and `git` is installed.
fn commit_of_git() -> Option<String> {
    let package_root = env::var("CARGO_MANIFEST_DIR").ok()?;
    // Ignore an unrelated repository that merely contains this package.
    let repository_root = git(&["rev-parse", "--show-toplevel"])?;
    if fs::canonicalize(repository_root).ok()? != fs::canonicalize(package_root).ok()? {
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
    git(&["rev-parse", &format!("--short={SHORT_HASH}"), "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let text = text.trim();
    if output.status.success() && !text.is_empty() { Some(text.to_owned()) } else { None }
}

/// Returns the commit that `cargo package` recorded.
fn commit_of_package() -> Option<String> {
    let vcs_info = fs::read_to_string(".cargo_vcs_info.json").ok()?;
    let (_, rest) = vcs_info.split_once("\"sha1\": \"")?;
    let commit = rest.split('"').next()?;
    if commit.len() == FULL_HASH { Some(commit[..SHORT_HASH].to_owned()) } else { None }
}
