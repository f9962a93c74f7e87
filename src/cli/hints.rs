//! Detects command-line errors that clap can't, and suggests corrections.

use std::path::Path;

use clap::CommandFactory;

use super::mode::{MODES, RunMode};
use super::{Cli, ClusterAction, TopCommand};
use crate::golden::SCRIPT_OPTIONS;
use crate::recording::test_files;
use crate::session_options::{is_fault, misspelled_command};
use crate::shell::completion::suggest::nearest;
use crate::shell::presentation::Persona;
use crate::tools::catalog::find_command;
use crate::tools::key_mgmt_util::commands::nearest_name;
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util};
use kmu_cluster_setup::environment;
use kmu_cluster_setup::suggestion::{quoted, quoted_path};

impl Cli {
    /// Whether `-v` was probably meant as "verbose". Printing the version would then pass for a
    /// successful run.
    pub fn has_misplaced_version_flag(&self) -> bool {
        self.versions && self.persona() == Persona::Kmu && (self.command.is_some() || self.strict)
    }

    /// Returns an error if `--fault` or `--faults` is used in a way that would have no effect.
    pub fn fault_option_error(&self) -> Option<String> {
        let takes_faults = matches!(
            self.command,
            None | Some(TopCommand::Record { .. } | TopCommand::Replay { .. })
        );
        if !takes_faults {
            return None;
        }
        if let Some(error) = self.session.fault.iter().find_map(|line| misspelled_command(line)) {
            return Some(error);
        }

        self.missing_faults_file_error()
    }

    /// Returns an error if the `--faults` file is missing, and either its name looks like a fault
    /// or `--strict` is on. Otherwise, the file may still be created later.
    fn missing_faults_file_error(&self) -> Option<String> {
        let file = self.session.faults.as_ref()?;
        if file.exists() {
            return None;
        }

        let name = file.display().to_string();
        if name.contains(": ") || is_fault(&name) {
            return Some(format!(
                "--faults and KMU_FAULTS take a file name; for a single fault, use --fault {}",
                quoted(&name)
            ));
        }
        if self.strict { Some(format!("the faults file {name} does not exist")) } else { None }
    }

    /// Returns an error if `kmu test` was given a session option.
    pub(super) fn test_option_error(&self) -> Option<String> {
        let option = self.stray_test_option.as_deref()?;
        let advice = if SCRIPT_OPTIONS.contains(&option) {
            "put it in the script's \"# kmu:\" line"
        } else {
            "remove it, because the script alone decides how a test runs"
        };
        Some(format!("{option} doesn't apply to kmu test; {advice}"))
    }

    /// Returns an error if `--login` is used where it would have no effect.
    pub fn login_option_error(&self) -> Option<String> {
        if !self.login {
            return None;
        }

        if self.persona() == Persona::RealTool
            && let Some(alternative) = self.login_alternative()
        {
            return Some(format!("--login doesn't apply under this tool's name; {alternative}"));
        }

        let error = "--login applies only to the three tools and kmu cluster keys";
        match &self.command {
            None | Some(TopCommand::Record { .. }) => None,
            Some(TopCommand::Cluster { action: ClusterAction::Keys { .. } }) => None,
            // `run_option_error` covers these.
            Some(TopCommand::Run(_) | TopCommand::Sweep(_)) => None,
            Some(TopCommand::Replay { .. }) => {
                Some(format!("{error}; a recording contains its own login"))
            }
            Some(_) => Some(error.to_owned()),
        }
    }

    /// How to log in to a tool that rejects `--login` under its real name.
    fn login_alternative(&self) -> Option<&'static str> {
        match self.mode() {
            RunMode::CloudhsmCli(_) => Some("set CLOUDHSM_ROLE and CLOUDHSM_PIN"),
            RunMode::CloudhsmMgmtUtil(..) => Some("use loginHSM"),
            _ => None,
        }
    }

    /// Returns an error if `kmu run` or `kmu sweep` was given an option that can't apply to it.
    pub(super) fn run_option_error(&self) -> Option<String> {
        // `self.state` defaults to the variable, so only a different value must be from `--state`.
        let has_state_option = self.state != environment::variable(environment::STATE);
        let has_seed = self.session.seed.is_some();

        for (option, is_given, advice) in [
            ("--state", has_state_option, "; to start from a copy of that cluster, use --from"),
            ("--seed", has_seed, "; the report doesn't depend on the keys' bytes"),
            ("--ephemeral", self.ephemeral, "; the cluster is always temporary"),
            ("--login", self.login, "; to create keys first, use --setup"),
            ("--strict", self.strict, "; did you mean --deny-warnings?"),
            ("--echo", self.echo, ""),
            ("--editing", self.editing.is_some(), ""),
            ("--indent", self.session.indent.is_some(), ""),
            ("--allow-shell", self.allow_shell, ""),
        ] {
            if is_given {
                return Some(format!("{option} doesn't apply to kmu run and kmu sweep{advice}"));
            }
        }
        None
    }

    /// Suggests a correction for an unrecognized first argument, such as `kmu singlecmd` for
    /// `kmu singelcmd`.
    pub fn suggestion(&self) -> Option<String> {
        // Piping a test would run it on the stored cluster, where it could delete the user's keys.
        let path = Path::new(self.mode.first()?);
        if test_files::is_test(path) || test_files::has_scripts(path) {
            return Some(test_files::command(path));
        }

        let word = path.to_str()?;
        // Mode names contain no dot or slash, so treat a word with either as a file name, even if
        // the file doesn't exist.
        if word.contains(['.', '/']) || path.is_file() {
            if path.is_dir() {
                return None;
            }
            let word = quoted_path(word);
            return Some(format!("kmu < {word} or kmu scriptfile {word}"));
        }

        let kmu = Self::command();
        if kmu.find_subcommand("cluster")?.get_subcommands().any(|action| action.get_name() == word)
        {
            return Some(format!("kmu cluster {word}"));
        }
        if cloudhsm_cli::commands::prompt_commands().find_subcommand(word).is_some() {
            return Some(format!("kmu cloudhsm-cli {word}"));
        }

        let name = nearest_first_argument(word, &kmu)?;
        if name == word { None } else { Some(format!("kmu {name}")) }
    }
}

/// Finds the subcommand, mode or tool that `word` resembles, or else the `key_mgmt_util` command.
fn nearest_first_argument<'c>(word: &str, kmu: &'c clap::Command) -> Option<&'c str> {
    let mut names: Vec<_> = kmu.get_subcommands().map(clap::Command::get_name).collect();
    names.extend(MODES);
    names.push(cloudhsm_cli::NAME);
    names.extend(cloudhsm_mgmt_util::NAMES.map(|(name, _)| name));
    if let Some(name) = nearest(word, names.into_iter()) {
        return Some(name);
    }

    // Leave out `exit` and `help`, which `nearest_name` also suggests.
    nearest_name(word).filter(|name| find_command(name).is_some())
}
