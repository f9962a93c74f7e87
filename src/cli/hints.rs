//! Detects command-line errors that clap can't, and suggests corrections.

use std::path::Path;

use clap::CommandFactory;

use super::mode::{MODES, RunMode};
use super::{Cli, ClusterAction, TopCommand};
use crate::session_options::is_fault;
use crate::shell::completion::suggest::nearest;
use crate::shell::input::words;
use crate::shell::presentation::Persona;
use crate::tools::key_mgmt_util::commands::nearest_name;
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util, find_command};
use kmu_cluster_setup::environment;

impl Cli {
    /// Returns an error if `--fault` or `--faults` is used in a way that would have no effect.
    pub fn fault_option_error(&self) -> Option<String> {
        for line in &self.session.fault {
            let Some((command, _)) = line.split_once(':') else { continue };
            if !is_fault(&format!("{command}: down"))
                && let Some(meant) = nearest_name(command.trim()).and_then(find_command)
            {
                return Some(format!(
                    "--fault: unknown command {command:?}; did you mean {meant}?"
                ));
            }
        }
        let file = self.session.faults.as_ref().filter(|file| !file.exists())?;
        let name = file.display().to_string();
        if name.contains(": ") || is_fault(&name) {
            return Some(format!(
                "--faults and KMU_FAULTS take a file name; for a single fault, use --fault {}",
                words::quoted(&name)
            ));
        }
        self.strict.then(|| format!("the faults file {name} does not exist"))
    }

    /// Returns an error if `--login` is used where it would have no effect.
    pub fn login_option_error(&self) -> Option<String> {
        if !self.login {
            return None;
        }

        if self.persona() == Persona::RealTool {
            let alternative = match self.mode() {
                RunMode::CloudhsmCli(_) => Some("set CLOUDHSM_ROLE and CLOUDHSM_PIN"),
                RunMode::CloudhsmMgmtUtil(..) => Some("use loginHSM"),
                _ => None,
            };
            if let Some(alternative) = alternative {
                return Some(format!(
                    "--login doesn't apply under this tool's name; {alternative}"
                ));
            }
        }

        let advice = match &self.command {
            None | Some(TopCommand::Record { .. }) => return None,
            Some(TopCommand::Cluster { action: ClusterAction::Keys { .. } }) => return None,
            Some(TopCommand::Replay { .. }) => "; a recording contains its own login",
            Some(_) => "",
        };
        Some(format!("--login applies only to the three tools and kmu cluster keys{advice}"))
    }

    /// Returns an error if `kmu run` or `kmu sweep` was given an option that can't apply to it.
    pub(super) fn run_option_error(&self) -> Option<String> {
        let state = self.state != environment::variable(environment::STATE);
        let (option, advice, _) = [
            ("--state", "; to start from a copy of that cluster, use --from", state),
            (
                "--seed",
                "; the report doesn't depend on the keys' bytes",
                self.session.seed.is_some(),
            ),
            ("--ephemeral", "; the cluster is always temporary", self.ephemeral),
            ("--login", "; to create keys first, use --setup", self.login),
            ("--strict", "; did you mean --deny-warnings?", self.strict),
            ("--echo", "", self.echo),
            ("--editing", "", self.editing.is_some()),
            ("--indent", "", self.session.indent.is_some()),
            ("--allow-shell", "", self.allow_shell),
        ]
        .into_iter()
        .find(|(.., is_given)| *is_given)?;
        Some(format!("{option} doesn't apply to kmu run and kmu sweep{advice}"))
    }

    /// Suggests a correction for an unrecognized first argument, such as `kmu singlecmd` for
    /// `kmu singelcmd`.
    pub fn suggestion(&self) -> Option<String> {
        let word = self.mode.first()?.to_str()?;
        // Mode names contain no dot or slash, so treat a word with either as a file name, even if
        // the file doesn't exist.
        if word.contains(['.', '/']) || Path::new(word).is_file() {
            let word = words::quoted(word);
            return Some(format!("kmu < {word} or kmu scriptfile {word}"));
        }
        let kmu = Self::command();
        let names = |command: &clap::Command| -> Vec<String> {
            command.get_subcommands().map(|it| it.get_name().to_owned()).collect()
        };
        let about_the_cluster = kmu.find_subcommand("cluster").map(names).unwrap_or_default();
        if about_the_cluster.iter().any(|name| name == word) {
            return Some(format!("kmu cluster {word}"));
        }
        if cloudhsm_cli::commands::prompt_commands().find_subcommand(word).is_some() {
            return Some(format!("kmu cloudhsm-cli {word}"));
        }
        let mut names = names(&kmu);
        names.extend(MODES.iter().chain(&[cloudhsm_cli::NAME]).map(|it| (*it).to_owned()));
        names.extend(cloudhsm_mgmt_util::NAMES.iter().map(|(name, _)| (*name).to_owned()));
        let name = nearest(word, names.iter().map(String::as_str))
            .or_else(|| nearest_name(word).filter(|name| find_command(name).is_some()))
            .filter(|name| *name != word)?;
        Some(format!("kmu {name}"))
    }
}
