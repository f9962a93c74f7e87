//! Replays recorded sessions of `key_mgmt_util` and `cloudhsm_mgmt_util` on a new cluster in
//! memory, and compares their output with the recording. Of the command line, this knows only the
//! options of a session. docs/golden-tests.md describes the format.

mod compare;
mod corrections;
mod input;
mod officers;
mod place;
mod plan;
mod recording;
mod report;
mod roles;
mod run;
mod treatment;
mod units;

use std::fmt;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::files::write_file::{Readers, write_file};
use crate::session_options::SessionOptions;
use crate::shell::messages::without_passwords;
use crate::shell::warn;
use cluster_setup::{DIALECTS, PROFILES, Profile, Word};
pub use recording::{LineKind, Recording};

/// The options of a replay.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
pub struct Options {
    /// Rewrite a recording that differs, with what was printed
    #[arg(long)]
    pub bless: bool,

    /// Directory of the files that recordings copy [default: beside the recording]
    #[arg(long, value_name = "DIR")]
    pub files: Option<PathBuf>,

    /// Whether recordings may run programs.
    #[arg(skip)]
    pub allow_shell: bool,
}

/// The reason why a recording can't be replayed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The line, from 1; `None` if the reason concerns the whole recording.
    line: Option<usize>,
    reason: String,
}

impl Problem {
    fn at(line: usize, reason: impl Into<String>) -> Self {
        Self { line: Some(line), reason: reason.into() }
    }

    fn system(error: io::Error) -> Self {
        Self::whole(error.to_string())
    }

    fn whole(reason: impl Into<String>) -> Self {
        Self { line: None, reason: reason.into() }
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(formatter, "line {line}: ")?;
        }
        formatter.write_str(&self.reason)
    }
}

/// The result of one or several replays: the worst one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplayResult {
    Same,
    Different,
    Unreadable,
}

/// Replays these recordings, one after another, and reports to `sink`.
///
/// The options of `session` apply unless a recording sets them. The process's current directory
/// changes while a session runs.
pub fn replay(
    files: &[PathBuf],
    options: &Options,
    session: &SessionOptions,
    sink: &mut dyn Write,
) -> io::Result<ReplayResult> {
    let home = std::env::current_dir()?;
    let mut verdicts = Vec::new();
    for file in files {
        let verdict = match replay_one(file, &home, options, session) {
            Ok(Replayed { text, verdict }) => {
                sink.write_all(text.as_bytes())?;
                verdict
            }
            Err(Stop::Problem(fault)) => {
                let (place, reason) = (file.display(), &fault.reason);
                match fault.line {
                    Some(line) => warn(&format_args!("{place}, line {line}: {reason}")),
                    None => warn(&format_args!("{place}: {reason}")),
                }
                writeln!(sink, "ERROR {}", without_passwords(&place.to_string()))?;
                ReplayResult::Unreadable
            }
            Err(Stop::Interrupted) => return Err(io::ErrorKind::Interrupted.into()),
        };
        verdicts.push(verdict);
    }
    let count =
        |wanted: ReplayResult| verdicts.iter().filter(|verdict| **verdict == wanted).count();
    if verdicts.len() > 1 {
        let (same, different) = (count(ReplayResult::Same), count(ReplayResult::Different));
        let unreadable = count(ReplayResult::Unreadable);
        writeln!(sink, "{same} same, {different} different, {unreadable} not replayed")?;
    }
    Ok(verdicts.into_iter().max().unwrap_or(ReplayResult::Same))
}

/// The header of a recording that is made with these options.
pub fn header(options: &SessionOptions) -> String {
    let seed = options.seed.map(|seed| format!(" --seed {seed}"));
    // The default is written down, because a replay may have another program name or environment.
    let usual = options.cluster.is_none().then_some(Profile::default());
    let profile = options.profile.or(options.name).or(usual);
    let written = [
        seed,
        profile.and_then(|profile| named("--profile", &PROFILES, profile)),
        options.dialect.and_then(|dialect| named("--dialect", &DIALECTS, dialect)),
        chosen("--indent", options.indent),
        chosen("--clock", options.clock),
    ];
    let written: String = written.into_iter().flatten().collect();
    let mut header = String::new();
    if !written.is_empty() {
        header += &format!("# kmu:{written}\n");
    }
    for fault in &options.fault {
        header += &format!("# fault: {fault}\n");
    }
    if options.cluster.is_some() {
        header += "# A file describes the cluster: replay this with the same --cluster.\n";
    }
    if options.faults.is_some() {
        header += "# Its faults came from a file: replay this with --faults or a line for each.\n";
    }
    header
}

/// An option with its value, if it was chosen.
fn chosen<T: clap::ValueEnum>(option: &str, value: Option<T>) -> Option<String> {
    let value = value?.to_possible_value()?;
    Some(format!(" {option} {}", value.get_name()))
}

/// An option with the name of its value.
fn named<T: PartialEq>(option: &str, words: &[Word<T>], value: T) -> Option<String> {
    let word = words.iter().find(|word| word.value == value)?;
    Some(format!(" {option} {}", word.name))
}

struct Replayed {
    text: String,
    verdict: ReplayResult,
}

/// The reason why a replay stops early.
enum Stop {
    Problem(Problem),
    Interrupted,
}

impl From<Problem> for Stop {
    fn from(fault: Problem) -> Self {
        Self::Problem(fault)
    }
}

fn replay_one(
    file: &Path,
    home: &Path,
    options: &Options,
    session: &SessionOptions,
) -> Result<Replayed, Stop> {
    let path = home.join(file);
    let recording = Recording::read(&path)?;
    let plan = plan::read(&recording)?;
    let beside = match &options.files {
        Some(files) => home.join(files),
        None => path.parent().unwrap_or(home).to_owned(),
    };
    // Paths on the command line are relative to the directory where kmu was started.
    let mut session = session.clone();
    for named in [&mut session.cluster, &mut session.faults].into_iter().flatten() {
        *named = home.join(&*named);
    }
    let place = place::Place::new(home).map_err(Problem::system)?;
    let results = run::run(&plan, &place, &beside, session, options.allow_shell)?;
    drop(place);
    let differences = results.iter().filter(|result| compare::differ(result)).count();
    let name = file.display();
    if differences == 0 {
        return Ok(Replayed { text: format!("ok    {name}\n"), verdict: ReplayResult::Same });
    }
    if options.bless {
        let text = report::blessed(&recording, &plan, &results);
        write_file(&path, text.as_bytes(), Readers::Anybody)
            .map_err(|error| Problem::whole(format!("it cannot be rewritten: {error}")))?;
        let text = format!("new   {name}: {}\n", report::parts(differences));
        return Ok(Replayed { text, verdict: ReplayResult::Same });
    }
    if let Some(line) = report::cut_off(&recording, &plan, &results) {
        return Err(Problem::at(line, "the recording is cut off here").into());
    }
    let text = report::text(file, &recording, &plan, &results)
        + report::hint(&results)
        + &format!("FAIL  {name}: {}\n", report::parts(differences));
    Ok(Replayed { text, verdict: ReplayResult::Different })
}
