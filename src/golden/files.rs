//! Prepares a test's temporary directory for each command.

use std::collections::HashSet;
use std::path::{Path, PathBuf};

use crate::files::MAX_FILE_LENGTH;
use crate::harness::Diagnostic;
use crate::harness::paths::{EscapingPath, check_path};
use crate::harness::scratch_dir::{FileError, ScratchDir};
use crate::harness::script_runner::ScriptTool;
use crate::recording::test_files::is_golden;
use crate::shell::Shell;
use crate::shell::input::words::Word;
use crate::shell::inspect::Inspection;
use crate::shell::recorder::recorded_files::{NamedFile, normalized};
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};
use kmu_cluster_setup::own;

pub struct TestFiles<'a> {
    script: &'a Path,
    directory: ScratchDir,
    /// These are never copied, so that an old file can't stand in for one that wasn't written.
    named_outputs: HashSet<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{:?} is outside the test's directory; use a relative path without \"..\"", .0.0)]
    Outside(#[from] EscapingPath),
    #[error("can't read the input file {name:?}: {cause}; put it in the script's directory")]
    Missing { name: String, cause: std::io::Error },
    #[error("{0:?} links to a file outside the script's directory; use a copy instead")]
    Link(String),
    #[error("{0:?} is a golden file, which --bless may change; use another input file")]
    Golden(String),
    #[error("can't create the directory of {name:?}: {cause}")]
    Directory { name: String, cause: std::io::Error },
    #[error(transparent)]
    Other(FileError),
}

impl<'a> TestFiles<'a> {
    /// Changes to a new temporary directory until the result is dropped.
    pub fn enter(script: &'a Path, start_dir: &Path) -> Result<Self, Diagnostic> {
        let directory = ScratchDir::enter(start_dir)?;
        Ok(Self { script, directory, named_outputs: HashSet::new() })
    }

    /// Copies the input files of the command in `words`, and creates its output directories.
    pub fn prepare(
        &mut self,
        words: &[Word],
        tool: &ScriptTool,
        shell: &Shell,
    ) -> Result<(), Error> {
        let mut outputs = Vec::new();
        for NamedFile { name, is_output } in shell.files(words) {
            if is_output {
                outputs.push(name);
            } else {
                self.provide(&name)?;
            }
        }
        if let Some(Inspection::Files(inspection)) = Inspection::parse(words) {
            for name in inspection.files() {
                self.provide(name)?;
            }
        }

        // An approval template can be read only now that it has been copied.
        let approval_files = match tool {
            ScriptTool::KeyMgmtUtil => key_mgmt_util::tool::approval_files(words),
            ScriptTool::MgmtUtil(..) => cloudhsm_mgmt_util::tool::approval_files(words),
        };
        // It has empty paths for the files that it doesn't need.
        for file in approval_files.iter().filter(|file| !file.as_os_str().is_empty()) {
            self.provide(&file.to_string_lossy())?;
        }

        for name in outputs.iter().map(|name| name.as_str()) {
            check_path(name)?;
            let path = normalized(Path::new(name));
            if let Some(parent) = path.parent() {
                std::fs::create_dir_all(parent)
                    .map_err(|cause| Error::Directory { name: name.to_owned(), cause })?;
            }
            self.named_outputs.insert(path);
        }
        Ok(())
    }

    /// Copies an input file, unless an earlier command has used or written it.
    fn provide(&self, name: &str) -> Result<(), Error> {
        check_path(name)?;
        let path = normalized(Path::new(name));
        if path.exists() || self.named_outputs.contains(&path) {
            return Ok(());
        }

        let inputs = own::directory(self.script);
        // One byte over the limit makes a command fail just as the whole file would.
        let copied = self.directory.copy_file(name, inputs, self.script, MAX_FILE_LENGTH + 1);
        copied.map_err(|error| match error {
            FileError::MissingSource { name, cause } => Error::Missing { name, cause },
            FileError::EscapingLink(name) => Error::Link(name),
            other => Error::Other(other),
        })?;
        if matches!(is_golden(&path), Ok(true)) {
            return Err(Error::Golden(name.to_owned()));
        }
        Ok(())
    }
}
