//! kmu's own options and subcommands. The doc comments on the clap types are the text of `kmu
//! --help`.

pub mod actions;
mod arguments;
pub mod exit;
mod help;
mod hints;
pub mod manual;
pub mod mode;
mod own_options;
mod rejection;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{ArgAction, Parser, Subcommand};

use crate::administration::ClusterAction;
use crate::golden;
use crate::installation::{Package, Sdk};
use crate::replay;
use crate::run;
use crate::session_options::SessionOptions;
use crate::shell;
use crate::shell::presentation::{Echo, Format, Persona, Preferences, Presentation};
use crate::shell::terminal::TerminalMode;
use crate::shell::terminal::editing::Editing;
use crate::tools::common::start::Start;
use kmu_cluster_setup::{Options, environment};
use mode::RunMode;

/// kmu's version number. In a release build, the commit hash follows in parentheses, if known.
const VERSION: &str = env!("KMU_VERSION");

/// The name of the subcommand that runs golden tests.
const TEST: &str = "test";

/// A clap help template that puts the examples before the commands, and fits `-h` on one screen.
const HELP_TEMPLATE: &str =
    "{about}\n{usage-heading} {usage}\n\n{before-help}{all-args}{after-help}";

/// The end of `kmu record --help`: the top-level options that apply to recording.
const RECORD_OPTIONS: &str = "\
Session options:
      --ephemeral      Record on a new in-memory cluster, like the one a replay uses (recommended)
      --login          Log in first, as KMU_USER or example_user
      --seed <N>       Generate the same keys every time, so that a replay can compare them
      --fault <FAULT>  Inject a fault, such as 'node 1 down' (repeatable)
      --faults <FILE>  Inject the faults listed in FILE
      --strict         Stop at the first command that fails

The cluster file, profile, seed and faults are saved in the recording.

Examples:
  kmu record --ephemeral session.txt < script.txt
  kmu record --ephemeral --check session.txt < script.txt";

/// The end of `kmu test --help`.
const TEST_SCRIPTS: &str = "\
Lines in a script:
  # kmu: OPTIONS  Set --login, --fault, --cluster, --profile, --dialect, --indent or --seed
  # kmu: TOOL     Use key_mgmt_util (the default) or cloudhsm_mgmt_util
  # fails: TEXT   Expect the next command to fail and print TEXT

After the first command, a `# kmu:` line starts a new session, and takes only --login and a tool.

Examples:
  kmu test
  kmu test --bless tests/keys.kmu";

/// The end of `kmu replay --help`: the top-level options that apply to replays.
const REPLAY_OPTIONS: &str = "\
Session options:
      --allow-shell    Run `$ openssl` lines in recordings
      --fault <FAULT>  Inject a fault into every recording (repeatable)
      --strict         Fail if no recording triggers a --fault

--cluster and --profile apply only to recordings that don't specify their own.

Examples:
  kmu replay recordings
  kmu replay --bless recordings/keys.txt";

/// kmu's parsed command-line arguments.
#[derive(Clone, Parser)]
#[command(name = "kmu", version = VERSION, max_term_width = 100, disable_help_subcommand = true,
    disable_version_flag = true,
    about = "A local emulator for AWS CloudHSM", long_about = None, help_template = HELP_TEMPLATE,
    before_help = help::section("Examples", &help::EXAMPLES[..help::SHORT_EXAMPLES]),
    before_long_help = help::section("Examples", &help::EXAMPLES),
    after_long_help = [help::section("Modes", &help::MODES), help::section("Environment", &help::VARIABLES)].join("\n\n"),
    override_usage = "kmu [OPTIONS] [MODE | COMMAND]")]
pub struct Cli {
    /// The options of the session.
    #[command(flatten)]
    pub session: SessionOptions,

    /// Directory or database URL where the cluster is stored
    ///
    /// Defaults to the kmu folder in your data directory, such as ~/.local/share/kmu. To share a
    /// cluster between machines, use a URL: postgresql://USER@HOST/DATABASE?cluster=NAME
    #[arg(long, value_name = "DIR", env = environment::STATE, hide_env = true, hide_short_help = true, global = true)]
    pub state: Option<OsString>,

    /// Log in as KMU_USER (default: example_user) before the first command
    ///
    /// The password comes from KMU_PASSWORD or the first line of KMU_PASSWORD_FILE. If neither is set,
    /// kmu uses the documented password for a default user, and prompts for any other user's.
    #[arg(long, hide_short_help = true)]
    pub login: bool,

    /// Use a temporary in-memory cluster that is discarded on exit
    #[arg(long, hide_short_help = true)]
    pub ephemeral: bool,

    /// How long to wait when another process has locked the cluster
    #[arg(long, hide_short_help = true, value_name = "MILLISECONDS", default_value_t = 10_000, env = environment::LOCK_TIMEOUT,
        value_parser = clap::value_parser!(u32).range(..=i64::from(i32::MAX)))]
    pub lock_timeout: u32,

    /// Echo each piped command after its prompt
    #[arg(long, hide_short_help = true)]
    pub echo: bool,

    /// Output format: text or json
    #[arg(
        long,
        hide_short_help = true,
        value_name = "FORMAT",
        value_enum,
        default_value_t,
        hide_default_value = true,
        hide_possible_values = true,
        global = true
    )]
    pub output: Format,

    /// Key bindings for the line editor [default: from ~/.inputrc]
    #[arg(long, hide_short_help = true, value_name = "KEYS")]
    pub editing: Option<Editing>,

    /// Exit with 1 if a command fails. Scripts stop at the first failure and can contain # comments
    #[arg(long, hide_short_help = true)]
    pub strict: bool,

    /// Let "shell" lines in script files run system commands
    #[arg(long, hide_short_help = true)]
    pub allow_shell: bool,

    /// Print version information in key_mgmt_util's format and exit
    #[arg(short = 'v', hide_short_help = true)]
    pub versions: bool,

    /// The tool to run and its input; see "Modes" below
    #[arg(value_name = "MODE", trailing_var_arg = true, hide_short_help = true)]
    pub mode: Vec<OsString>,

    /// Print version
    // This replaces clap's built-in `--version` flag, so that it can be hidden from the short help.
    #[arg(short = 'V', long, action = ArgAction::Version, display_order = 999, hide_short_help = true)]
    version: Option<bool>,

    /// The subcommand, such as `cluster` or `replay`, if one was given.
    #[command(subcommand)]
    pub command: Option<TopCommand>,

    /// An option on the command line of `kmu test` that would have no effect.
    #[arg(skip)]
    stray_test_option: Option<String>,
}

/// kmu's own subcommands, as opposed to the commands of the emulated tools.
#[derive(Clone, Debug, PartialEq, Eq, Subcommand)]
pub enum TopCommand {
    /// Create, inspect, copy, back up, restore or delete a cluster
    Cluster {
        #[command(subcommand)]
        action: ClusterAction,
    },
    /// Run golden tests, or update them with --bless
    ///
    /// Each NAME.kmu script runs on a new in-memory cluster, with a fixed seed, in a temporary
    /// directory. Its output must equal NAME.golden. The exit status is 1 if a test fails, and 2 if
    /// one can't be run or blessed.
    #[command(after_help = help::wrap_to_terminal(TEST_SCRIPTS))]
    Test(golden::TestOptions),
    /// Run recorded sessions and show any differences
    ///
    /// Each recording runs on a new in-memory cluster, in a temporary directory. The exit status is
    /// 1 if any output differs, and 2 if a recording can't be replayed.
    #[command(after_help = help::wrap_to_terminal(REPLAY_OPTIONS))]
    Replay {
        /// Recordings, or directories to search for *.txt files
        #[arg(required = true, value_name = "PATH")]
        recordings: Vec<PathBuf>,
        /// The options that `kmu replay` accepts.
        #[command(flatten)]
        options: replay::ReplayOptions,
    },
    /// Run a session and record it for replay
    ///
    /// Type the commands at the prompt, or pipe them in. They run in the current directory, and
    /// overwrite their output files, except with --check. Passwords and key material are never
    /// recorded.
    ///
    /// Keep the files that the session reads. --check looks for them in the current directory, and
    /// kmu replay looks next to the recording.
    #[command(after_help = help::wrap_to_terminal(RECORD_OPTIONS))]
    Record {
        /// The recording to write or check
        file: PathBuf,
        /// Replace FILE if it exists, once the session has finished. Like any recorded session, it
        /// overwrites its output files
        #[arg(long)]
        force: bool,
        /// Write nothing; fail unless the piped script has FILE's commands and output
        #[arg(long, conflicts_with = "force")]
        check: bool,
        /// Pass `cloudhsm_mgmt_util [CONFIG]` to record that tool instead of key_mgmt_util
        #[arg(value_name = "TOOL")]
        tool: Vec<OsString>,
    },
    /// Rehearse your own script, and report what it did
    ///
    /// The script runs on a temporary cluster and finds the CloudHSM tools on its PATH. All of its processes share one fault
    /// counter and one clock. The exit status is the script's, or 125 to 127 if kmu fails.
    #[command(
        after_help = "Example:\n  kmu run --setup keys.txt --fault 'wrapKey: stop before' -- ./rotate.sh v1 v2"
    )]
    Run(run::RunOptions),
    /// Find the HSM failures that your script doesn't survive
    ///
    /// Each request fails in turn, so the script runs many times, and kmu is no sandbox. The exit
    /// status is 1 if there is a failure, and 2 if the script can't be swept.
    #[command(after_help = "Example:\n  kmu sweep --setup keys.txt -- ./rotate.sh v1 v2")]
    Sweep(run::SweepOptions),
    /// Translate a Client SDK 3 script to cloudhsm-cli
    ///
    /// Prints a shell script. If parts of it need manual changes, they are marked with TODO comments
    /// and the exit status is 1.
    Translate {
        /// A key_mgmt_util or cloudhsm_mgmt_util script, a shell script that calls them, or a recording
        file: PathBuf,
    },
    /// Install kmu in place of the vendor's client package
    Install {
        /// The vendor whose package to imitate
        #[arg(long, value_enum, default_value_t)]
        vendor: Package,
        /// Install only AWS's Client SDK 5, and remove any SDK 3 files
        #[arg(long, value_enum, value_name = "VERSION")]
        client: Option<Sdk>,
        /// Install into DIR/opt/cloudhsm or DIR/opt/azurecloudhsm
        #[arg(long, value_name = "DIR", default_value = "/")]
        root: PathBuf,
        /// Remove the installed files
        #[arg(long)]
        remove: bool,
    },
    /// Print the path of the PKCS#11 library
    Library,
    /// Print the manual page
    Man,
    /// Print a completion script for your shell
    #[command(override_usage = "kmu completions <SHELL>")]
    Completions {
        /// The shell to generate completions for
        shell: clap_complete::Shell,
    },
}

impl Cli {
    /// Returns the options for opening the cluster, including where it is stored.
    pub fn cluster(&self) -> Options {
        Options {
            state: self.state.clone(),
            ephemeral: self.ephemeral,
            lock_timeout: Duration::from_millis(self.lock_timeout.into()),
            ..self.session.cluster()
        }
    }

    /// The cluster for `kmu run` or `kmu sweep`. Fails if an option was given that can't apply.
    pub fn scenario(&self, options: &run::ClusterOptions) -> Result<run::Scenario, run::Error> {
        if let Some(reason) = self.run_option_error() {
            return Err(run::Error::Invalid(reason));
        }
        Ok(run::Scenario::new(options, &self.session, self.cluster().lock_timeout))
    }

    pub fn start(&self) -> Start {
        let presentation = self.presentation();
        let shell = shell::ShellOptions {
            presentation,
            strict: self.strict,
            allow_shell: self.allow_shell,
        };
        let cluster = Options { warn: presentation.warn_function(), ..self.cluster() };
        Start { cluster, shell, login: self.login, recording: None }
    }

    fn presentation(&self) -> Presentation {
        let preferences = Preferences {
            format: self.output,
            persona: self.persona(),
            echo: if self.echo { Echo::Verbatim } else { Echo::Off },
            wants_json: self.output == Format::Json,
            editing: self.editing,
            real_terminal_mode: TerminalMode::Canonical,
        };

        Presentation::for_process(match self.mode() {
            RunMode::CloudhsmCli(_) => self.adjust_for_cloudhsm_cli(preferences),
            _ => preferences,
        })
    }

    /// `cloudhsm-cli` always prints its results as JSON, so its format only decides whether there
    /// are prompts as well: `Text` has them, and `Json` doesn't.
    fn adjust_for_cloudhsm_cli(&self, mut preferences: Preferences) -> Preferences {
        let echoes_commands =
            self.echo && self.persona() == Persona::Kmu && !preferences.wants_json;
        if echoes_commands {
            preferences.echo = Echo::Masked;
        }

        let shows_prompts = echoes_commands || shell::is_interactive();
        preferences.format = if shows_prompts { Format::Text } else { Format::Json };
        preferences.real_terminal_mode = TerminalMode::Raw;
        preferences
    }

    fn persona(&self) -> Persona {
        if self.session.program_profile.is_some() { Persona::RealTool } else { Persona::Kmu }
    }

    /// Returns the mode that the positional arguments select.
    pub fn mode(&self) -> RunMode {
        RunMode::from_words(self.words())
    }

    /// Returns the positional arguments that specify what to run, such as `singlecmd findKey`. For
    /// `kmu record`, these are its `TOOL` arguments.
    pub(crate) fn words(&self) -> &[OsString] {
        match &self.command {
            Some(TopCommand::Record { tool, .. }) => tool,
            _ if self.configuration().is_some() => &self.mode[1..],
            _ => &self.mode,
        }
    }

    /// Returns the first positional argument if it is a `.cfg` file and kmu was invoked under a
    /// real tool's name. Oracle's manual passes such a file to `key_mgmt_util`. kmu ignores its
    /// contents.
    pub fn configuration(&self) -> Option<&Path> {
        if self.persona() == Persona::Kmu {
            return None;
        }

        let file = Path::new(self.mode.first()?);
        if file.extension()? == "cfg" { Some(file) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn cli_definition_passes_clap_debug_assert() {
        Cli::command().debug_assert();
    }

    #[test]
    fn short_help_fits_an_80_by_24_terminal() {
        let help = Cli::command().term_width(80).render_help().to_string();
        // Leave one of the 24 lines for the shell's next prompt.
        assert!(help.lines().count() < 24, "{help}");
    }

    #[test]
    fn invalid_options_are_rejected() {
        for words in [&["--bogus"][..], &["--strict", "--bogus"], &["-x"], &["--seed", "x"]] {
            assert!(Cli::try_parse_from([&["kmu"], words].concat()).is_err(), "{words:?}");
        }
    }

    #[test]
    fn cluster_subcommand_is_recognized_only_before_other_positional_arguments() {
        let parse = |words: &[&str]| Cli::parse_from([&["kmu"], words].concat());
        let cluster = |action| Some(TopCommand::Cluster { action });
        assert_eq!(
            parse(&["cluster", "init"]).command,
            cluster(ClusterAction::Init { factory: false })
        );
        let parsed = parse(&["--cluster", "f", "cluster", "reset", "--yes", "--state", "d"]);
        assert_eq!(parsed.command, cluster(ClusterAction::Reset { yes: true }));
        assert_eq!((parsed.session.cluster, parsed.state), (Some("f".into()), Some("d".into())));
        for words in [&["singlecmd", "cluster", "init"][..], &["scriptfile", "cluster"]] {
            let parsed = parse(words);
            assert_eq!((parsed.command, parsed.mode.len()), (None, words.len()));
        }
        assert_eq!(parse(&["keys"]).suggestion().as_deref(), Some("kmu cluster keys"));
        assert_eq!(parse(&["singelcmd"]).suggestion().as_deref(), Some("kmu singlecmd"));
        assert_eq!(parse(&["something"]).suggestion(), None);
    }
}
