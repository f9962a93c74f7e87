//! kmu's own options and subcommands. The doc comments in this file are the text of `kmu --help`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{ArgAction, Parser, Subcommand, ValueEnum};

use crate::help;
use crate::installation::{Package, Sdk};
use crate::mode::RunMode;
use crate::replay;
use crate::session_options::SessionOptions;
use crate::shell;
use crate::shell::editing::Editing;
use crate::tools::start::Start;
use kmu_cluster_setup::{Options, environment};

/// The version, with the commit that a release was built from.
const VERSION: &str = env!("KMU_VERSION");

/// The layout of the help: examples come first.
const HELP_TEMPLATE: &str =
    "{about}\n\n{before-help}{usage-heading} {usage}\n\n{all-args}{after-help}";

/// The end of the help of `record`: those of kmu's own options that matter there.
const RECORD_OPTIONS: &str = "\
Session options:
      --ephemeral      Record on a new cluster in memory, as a replay uses (recommended)
      --login          Log in first, as KMU_USER or example_user
      --seed <N>       Generate the same keys every time, so that a replay compares them
      --fault <FAULT>  Inject a fault, such as 'node 1 down'; repeatable
      --faults <FILE>  Inject the faults in a file
      --strict         Stop at the first command that fails

The recording embeds --cluster FILE, --profile NAME, the seed and the faults.

Example:
  kmu record --ephemeral session.txt < script.txt";

/// The same for `replay`.
const REPLAY_OPTIONS: &str = "\
Session options:
      --allow-shell    Run the `$ openssl` lines of recordings
      --fault <FAULT>  Inject a fault into every recording; repeatable
      --output json    Print a JSON object for each recording

--cluster FILE and --profile NAME apply to recordings that don't set their own.

Examples:
  kmu replay tests/golden
  kmu replay --bless tests/golden/keys.txt";

/// The command line of kmu.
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

    /// Directory or URL of the cluster
    ///
    /// The default is kmu in your data directory, such as ~/.local/share/kmu. Several machines can
    /// share a cluster in a database: postgresql://USER@HOST/DATABASE?cluster=NAME
    #[arg(long, value_name = "DIR", env = environment::STATE, hide_env = true, global = true)]
    pub state: Option<OsString>,

    /// Log in KMU_USER, or example_user, before the first command
    ///
    /// The password is KMU_PASSWORD, the first line of KMU_PASSWORD_FILE, or the documented one of a
    /// default user. Otherwise kmu asks for it at the terminal.
    #[arg(long, hide_short_help = true)]
    pub login: bool,

    /// Keep the cluster in memory until kmu exits
    #[arg(long, hide_short_help = true)]
    pub ephemeral: bool,

    /// Maximum time to wait for other processes that use the same cluster, in milliseconds
    #[arg(long, hide_short_help = true, value_name = "MILLISECONDS", default_value_t = 10_000, env = environment::LOCK_TIMEOUT,
        value_parser = clap::value_parser!(u32).range(..=i64::from(i32::MAX)))]
    pub lock_timeout: u32,

    /// Print each command that comes from a pipe after its prompt
    #[arg(long, hide_short_help = true)]
    pub echo: bool,

    /// Print text or json: an object for each command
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

    /// Keys of the line editor [default: what ~/.inputrc says]
    #[arg(long, hide_short_help = true, value_name = "KEYS")]
    pub editing: Option<Editing>,

    /// Exit with 1 if a command fails, and stop a script there; lines that begin with # are comments
    #[arg(long, hide_short_help = true)]
    pub strict: bool,

    /// Run lines of script files that begin with "shell" in the system's shell
    #[arg(long, hide_short_help = true)]
    pub allow_shell: bool,

    /// Print versions as key_mgmt_util does, and exit
    #[arg(short = 'v', hide_short_help = true)]
    pub versions: bool,

    /// The tool to run and its input; see "Modes" below
    #[arg(value_name = "MODE", trailing_var_arg = true, hide_short_help = true)]
    pub mode: Vec<OsString>,

    /// Print version
    // Declared here, because the short help has no room for it.
    #[arg(short = 'V', long, action = ArgAction::Version, display_order = 999, hide_short_help = true)]
    version: Option<bool>,

    /// A command of kmu itself.
    #[command(subcommand)]
    pub command: Option<TopCommand>,
}

/// The format of standard output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// The output of the reference client.
    #[default]
    Text,
    /// One JSON object a command, each on a line of its own, and nothing else.
    Json,
}

/// The commands of kmu itself.
#[derive(Clone, Debug, PartialEq, Eq, Subcommand)]
pub enum TopCommand {
    /// Shows, creates, unlocks or deletes the cluster
    Cluster {
        #[command(subcommand)]
        action: ClusterAction,
    },
    /// Runs recordings as tests and shows what differs
    ///
    /// Each recording runs on a new cluster in memory, in a temporary directory. The exit status is
    /// 1 if a recording differs, and 2 if one can't be replayed.
    #[command(after_help = REPLAY_OPTIONS)]
    Replay {
        /// Recordings, or directories to search for *.txt
        #[arg(required = true, value_name = "PATH")]
        recordings: Vec<PathBuf>,
        /// The options of the replay.
        #[command(flatten)]
        options: replay::ReplayOptions,
    },
    /// Runs a session and records it for replay
    ///
    /// Type the commands at the prompt, or pipe them in. Passwords and key material are never
    /// recorded. Keep the files that the session reads next to the recording.
    #[command(after_help = RECORD_OPTIONS)]
    Record {
        /// The recording to write
        file: PathBuf,
        /// Overwrite the file if it exists
        #[arg(long)]
        force: bool,
        /// `cloudhsm_mgmt_util CONFIG` to record that tool instead of key_mgmt_util
        #[arg(value_name = "TOOL")]
        tool: Vec<OsString>,
    },
    /// Translates a Client SDK 3 script into one for cloudhsm-cli
    ///
    /// It prints a shell script. Exit status 1: comments with TODO say what needs attention.
    Translate {
        /// Commands of key_mgmt_util or cloudhsm_mgmt_util, a shell script that calls them, or a recording
        file: PathBuf,
    },
    /// Installs kmu in place of the vendor's client package
    Install {
        /// The package
        #[arg(long, value_enum, default_value_t)]
        vendor: Package,
        /// Install only the files of this version of AWS's Client SDK, and remove those of SDK 3
        #[arg(long, value_enum, value_name = "VERSION")]
        client: Option<Sdk>,
        /// Install below this directory: DIR/opt/cloudhsm or DIR/opt/azurecloudhsm
        #[arg(long, value_name = "DIR", default_value = "/")]
        root: PathBuf,
        /// Remove what was installed
        #[arg(long)]
        remove: bool,
    },
    /// Prints the path of the PKCS#11 library, for programs that load it
    Library,
    /// Prints the manual page
    Man,
    /// Prints completions for your shell
    #[command(override_usage = "kmu completions <SHELL>")]
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
}

/// The actions of `kmu cluster`.
#[derive(Clone, Debug, PartialEq, Eq, Subcommand)]
pub enum ClusterAction {
    /// Creates the state of a new cluster, with the users of the cluster file
    Init {
        /// As the vendor delivers it: changePswd PRECO admin activates it (cloudhsm_mgmt_util)
        #[arg(long)]
        factory: bool,
    },
    /// Describes the cluster: users, keys, nodes; needs no password
    Show,
    /// Lists the keys; needs no password
    ///
    /// Only the sizes of secret keys need one: they are shown if KMU_USER and KMU_PASSWORD
    /// log in a user who may see the keys.
    Keys,
    /// Prints the audit log: who logged in, and who changed users and keys; needs no password
    ///
    /// The cluster keeps one if its cluster file has `audit_log = true`. With `--output json`, the
    /// events have the form of CloudWatch's `filter-log-events`.
    Log {
        /// Only the events of this HSM
        #[arg(long, value_name = "ID")]
        hsm: Option<u8>,
        /// Go on with new events until the output is closed
        #[arg(long)]
        follow: bool,
    },
    /// Unlocks the account of a user who gave five wrong passwords
    Unlock {
        /// The user's name
        name: String,
    },
    /// Deletes the state of the cluster, its users and its keys
    Reset {
        /// Delete without asking
        #[arg(long)]
        yes: bool,
    },
    /// Copies a whole cluster to a new directory or database
    Copy {
        /// Directory or URL of the cluster
        from: OsString,
        /// Directory or URL of the copy, where no cluster is yet
        to: OsString,
    },
    /// Registers the public key with which a user approves quorum tokens; asks for the user's password
    RegisterKey {
        /// The user's name
        name: String,
        /// PEM file of an RSA public key of 2048 bits
        file: PathBuf,
    },
}

impl ClusterAction {
    pub fn name(&self) -> &'static str {
        match self {
            Self::Init { .. } => "init",
            Self::Show => "show",
            Self::Keys => "keys",
            Self::Log { .. } => "log",
            Self::Unlock { .. } => "unlock",
            Self::Reset { .. } => "reset",
            Self::Copy { .. } => "copy",
            Self::RegisterKey { .. } => "register-key",
        }
    }
}

impl Cli {
    /// The cluster that the options describe.
    pub fn cluster(&self) -> Options {
        Options {
            state: self.state.clone(),
            ephemeral: self.ephemeral,
            lock_timeout: Duration::from_millis(self.lock_timeout.into()),
            ..self.session.cluster()
        }
    }

    pub fn start(&self) -> Start {
        let shell = shell::ShellOptions {
            json: self.output == Format::Json,
            echo: self.echo,
            strict: self.strict,
            allow_shell: self.allow_shell,
            editing: self.editing,
            as_client: self.session.name.is_some(),
        };
        Start { cluster: self.cluster(), shell, login: self.login, recording: None }
    }

    /// The mode that the words after the options ask for.
    pub fn mode(&self) -> RunMode {
        RunMode::from_words(self.words())
    }

    /// The words of the mode.
    pub(crate) fn words(&self) -> &[OsString] {
        match &self.command {
            Some(TopCommand::Record { tool, .. }) => tool,
            _ => &self.mode[usize::from(self.configuration().is_some())..],
        }
    }

    /// The configuration file with which Oracle's manual starts `key_mgmt_util`, before the mode.
    /// kmu needs nothing that it says.
    pub fn configuration(&self) -> Option<&Path> {
        self.session.name?;
        let file = Path::new(self.mode.first()?);
        file.extension().is_some_and(|extension| extension == "cfg").then_some(file)
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_declaration_is_sound() {
        Cli::command().debug_assert();
    }

    #[test]
    fn the_short_help_fits_on_a_screen() {
        let help = Cli::command().term_width(80).render_help().to_string();
        // One line is left for the next prompt.
        assert!(help.lines().count() < 24, "{help}");
    }

    #[test]
    fn invalid_options_are_refused() {
        for words in [&["--bogus"][..], &["--strict", "--bogus"], &["-x"], &["--seed", "x"]] {
            assert!(Cli::try_parse_from([&["kmu"], words].concat()).is_err(), "{words:?}");
        }
    }

    #[test]
    fn cluster_is_a_command_only_where_the_mode_stands() {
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
