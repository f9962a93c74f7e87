//! A shell for `key_mgmt_util` or `cloudhsm_mgmt_util` that rejects commands with paths outside the
//! scratch directory.

use super::setup::{Setup, cluster_start_error};
use super::{input, mgmt_input};
use crate::harness::Diagnostic;
use crate::harness::paths::EscapingPath;
use crate::shell::input::line::Line;
use crate::shell::input::words::{self, Word};
use crate::shell::memory_io::MemoryIo;
use crate::shell::presentation::Persona;
use crate::shell::{self, Shell};
use crate::tools::cloudhsm_mgmt_util::servers::Servers;
use crate::tools::cloudhsm_mgmt_util::tool::CloudhsmMgmtUtil;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use crate::tools::key_mgmt_util::tool::KeyMgmtUtil;

pub struct ConfinedShell {
    pub shell: Shell,
    /// Validates the paths in a command's arguments and in the answers to its prompts.
    check_paths: fn(&[Word], &str) -> Result<(), EscapingPath>,
}

impl ConfinedShell {
    pub fn key_mgmt_util(setup: &Setup, memory: &MemoryIo) -> Result<Self, Diagnostic> {
        let session =
            setup.opened.cluster.session().map_err(|error| cluster_start_error(&error))?;
        let tool = KeyMgmtUtil::new(session, setup.output)
            .with_node_count(setup.opened.cluster.nodes().len());
        Ok(Self {
            shell: Shell::in_memory(tool, Self::options(), memory),
            // `key_mgmt_util` never prompts for a file name.
            check_paths: |words, _answers| input::check_paths(words),
        })
    }

    pub fn mgmt_util(
        wording: Wording,
        setup: &Setup,
        memory: &MemoryIo,
    ) -> Result<Self, Diagnostic> {
        let settings = &setup.opened.settings;
        let wording = wording.for_cluster(settings.firmware, settings.vendor);
        let servers =
            Servers::connect_to(&setup.opened.cluster, wording, setup.servers.clone(), None)
                .map_err(|error| cluster_start_error(&error))?;
        let persona = if setup.output.is_extended() { Persona::Kmu } else { Persona::RealTool };
        let tool = CloudhsmMgmtUtil::new(servers).with_persona(persona);
        Ok(Self {
            shell: Shell::in_memory(tool, Self::options(), memory),
            check_paths: mgmt_input::check_paths,
        })
    }

    fn options() -> shell::ShellOptions {
        let presentation = shell::Presentation::for_replay();
        shell::ShellOptions { presentation, ..shell::ShellOptions::default() }
    }

    /// Reads the next command line, which is line `number` of the recording. Fails if a path in it,
    /// or in the `answers` to its prompts, is outside the scratch directory.
    pub fn read_checked_line(&mut self, number: usize, answers: &str) -> Result<Line, Diagnostic> {
        let line = self.shell.read_line()?;
        // Check the paths in the text that the tool will get, after the shell has stripped any
        // pasted prompt. A line that can't be split into words needs no check, because it is never
        // run.
        if let Line::Text(text) = &line
            && let Ok(words) = words::split(text)
        {
            (self.check_paths)(&words, answers).map_err(|reason| Diagnostic::at(number, reason))?;
        }
        Ok(line)
    }
}
