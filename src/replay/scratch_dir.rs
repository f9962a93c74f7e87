//! The temporary directory that a replay runs in. It holds the session's input files, and `$` lines
//! inspect the files that the session writes there.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::cleanup;
use super::context::ReplayContext;
use super::input::check_path;
use crate::files::private_dir::{PrivateDir, temp_dir};
use crate::hexadecimal;
use crate::shell::input::words;
use crate::shell::inspect::{self, Inspection};
use crate::shell::tool::Outcome;
use crate::shell::warn;
use kmu_cluster_setup::own;

/// A private temporary directory. It is the current directory until it is dropped.
pub struct ScratchDir {
    /// The path of the directory, which `cleanup` owns.
    directory: PathBuf,
    start_dir: PathBuf,
}

impl ScratchDir {
    /// Creates a temporary directory in `TMPDIR`, or in `start_dir` if that fails, and makes it the
    /// current directory. Dropping the returned value changes back to `start_dir`.
    pub fn enter(start_dir: &Path) -> io::Result<Self> {
        let mut cleanup = cleanup::lock();
        cleanup.watch_signals()?;
        let create = |parent: &Path| PrivateDir::new(parent, ".kmu-replay-", warn);
        let directory = create(&temp_dir()).or_else(|error| create(start_dir).or(Err(error)))?;
        std::env::set_current_dir(directory.path())?;
        let directory = cleanup.directory.insert(directory).path().to_owned();
        Ok(Self { directory, start_dir: start_dir.to_owned() })
    }

    /// Creates the files for a `copy`, `file` or `hex` setting. A name that ends with `/` creates
    /// a directory.
    pub fn create_files(
        &self,
        kind: &str,
        value: &str,
        context: &ReplayContext<'_>,
    ) -> Result<(), String> {
        if kind == "copy" {
            return copied_names(value).iter().try_for_each(|name| {
                check_path(name)?;
                if name.ends_with('/') {
                    let made = std::fs::create_dir_all(self.directory.join(name));
                    return made.map_err(|error| named(name, &error));
                }
                let found = |path: &Path| path.canonicalize().map_err(|error| named(name, &error));
                let file = found(&context.files.join(name)).map_err(|reason| {
                    format!("{reason}; put the file next to the recording, or pass --files DIR")
                })?;
                // In a tree of links, as Bazel makes, the targets are next to each other.
                if !file.starts_with(found(context.files)?)
                    && !file.starts_with(own::directory(&found(context.recording)?))
                {
                    return Err(format!(
                        "{name}: links to a file outside the recording's directory"
                    ));
                }
                if !file.is_file() {
                    return Err(format!("{name}: not a regular file"));
                }
                self.write(name, File::open(file).map_err(|error| named(name, &error))?)
            });
        }
        let (name, text) = value.split_once(' ').unwrap_or((value, ""));
        if name.is_empty() {
            return Err(format!("expected a file name after \"# {kind}:\""));
        }
        match kind {
            "hex" => {
                let bytes = hexadecimal::decode(text);
                let bytes = bytes.or_else(|| text.is_empty().then(Vec::new));
                self.write(name, bytes.ok_or("expected pairs of hexadecimal digits")?.as_slice())
            }
            _ => self.write(name, text.as_bytes()),
        }
    }

    fn write(&self, name: &str, mut content: impl Read) -> Result<(), String> {
        check_path(name)?;
        let path = self.directory.join(name);
        let made = path.parent().map_or(Ok(()), std::fs::create_dir_all);
        let copied = made.and_then(|()| io::copy(&mut content, &mut File::create(&path)?));
        copied.map(drop).map_err(|error| {
            format!("{name}: can't create the file in the temporary directory (TMPDIR): {error}")
        })
    }

    /// Runs a `$` line that inspects files or calls `openssl`, and returns its output and outcome.
    pub fn inspect(
        &self,
        inspect: &str,
        allow_programs: bool,
    ) -> Result<(String, Outcome), String> {
        let words = split(inspect);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match (words.as_slice(), Inspection::after_prefix(&words)) {
            (_, Some(Inspection::Files(inspection))) => {
                inspection.files().into_iter().try_for_each(check_path)?;
                let result = inspection.run();
                Ok((inspect::output(&result).to_string(), outcome(result.is_ok())))
            }
            (_, Some(Inspection::Keys(_))) => Err(String::from(
                "$ keys works only in a recording of key_mgmt_util without `# kmu: --program`",
            )),
            (["openssl", words @ ..], _) if allow_programs => self.openssl(words),
            (["openssl", ..], _) => Err(String::from("running programs requires --allow-shell")),
            _ => Err(format!(
                "can't replay {inspect:?}: a $ line must be $ openssl ARGS, {}",
                inspect::usage()
            )),
        }
    }

    fn openssl(&self, words: &[&str]) -> Result<(String, Outcome), String> {
        let output = std::process::Command::new("openssl")
            .args(words)
            .current_dir(&self.directory)
            .stdin(std::process::Stdio::null())
            .output()
            .map_err(|error| named("openssl", &error))?;
        let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
        text.push_str(&String::from_utf8_lossy(&output.stderr));
        if !output.status.success() {
            text.push_str("openssl failed\n");
        }
        Ok((text, outcome(output.status.success())))
    }
}

impl Drop for ScratchDir {
    fn drop(&mut self) {
        // On a fatal signal, the signal thread deletes this directory and keeps the lock, so this
        // blocks until the process exits. That way, failures caused by the deletion are neither
        // reported nor saved by `--bless`.
        let mut cleanup = cleanup::lock();
        // `drop` can't return an error. If this fails, the next use of a relative path reports one.
        let _ = std::env::set_current_dir(&self.start_dir);
        drop(cleanup.directory.take());
    }
}

/// Parses the file names in a `# copy:` line.
pub fn copied_names(value: &str) -> Vec<String> {
    split(value).into_iter().filter(|name| !name.is_empty()).collect()
}

/// Splits `text` into words at spaces, keeping a quoted file name such as `'my key.pem'` together.
/// If the text can't be parsed, as with an unclosed quote, quotes are ordinary characters.
pub fn split(text: &str) -> Vec<String> {
    let words = words::split(text).map(|words| words.iter().map(|it| it.to_string()).collect());
    let at_spaces = || text.split(' ').filter(|word| !word.is_empty()).map(str::to_owned).collect();
    words.unwrap_or_else(|_| at_spaces())
}

fn outcome(has_succeeded: bool) -> Outcome {
    if has_succeeded { Outcome::Nothing } else { Outcome::Failed }
}

fn named(name: &str, error: &io::Error) -> String {
    format!("{name}: {error}")
}
