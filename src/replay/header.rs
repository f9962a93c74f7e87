//! Writes the header of a new recording: the settings that a replay needs to recreate the cluster.
//!
//! For a new cluster, the header also lists the values that a replay must reproduce exactly, such
//! as key handles (`# exact:`).

use std::path::{Path, PathBuf};

use toml::{Table, Value};
use zeroize::Zeroizing;

use super::compare::tokenize::{created_handles, has_varying_values};
use crate::hexadecimal;
use crate::recording::line::setting;
use crate::session_options::{ClockChoice, SessionOptions, normalized_fault, option_words};
use crate::shell::input::secrets::MASK;
use crate::shell::output::messages::warn_of_replay;
use crate::shell::recorder::Header;
use crate::shell::recorder::recorded_inspections::Replay;
use kmu_cluster_setup::key_file::read_public_key;
use kmu_cluster_setup::read_whole::read_text;
use kmu_cluster_setup::{DIALECTS, Options, PROFILES, Word, own, read_settings};
use kmu_hsm::crypto::pem;

/// Whether a recorded session starts on a new cluster, as a replay does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ClusterAge {
    New,
    Existing,
}

/// Builds the header for a session's recording.
///
/// This may also switch `cluster` to the virtual clock, which replays use by default. That happens
/// if the cluster is in memory, its nodes have timers such as `down_after`, and no clock was
/// chosen.
pub fn header(session: &SessionOptions, cluster: &mut Options, age: ClusterAge) -> Header {
    let is_new = age == ClusterAge::New;
    let mut session = session.clone();
    choose_clock(&mut session, cluster);

    let cluster_table = session.cluster.as_deref().and_then(read_table);
    if let Some(table) = &cluster_table {
        inherit_profile(&mut session, table);
    }
    // Write `--profile` even if it is the default, because the program name or environment may
    // select another one at replay time. The exception is a cluster file that couldn't be parsed,
    // since it may set the profile itself.
    let has_unparsed_file = session.cluster.is_some() && cluster_table.is_none();
    if session.profile.is_none() && !has_unparsed_file {
        session.profile = Some(session.program_profile.unwrap_or_default());
    }

    let text = setting_lines(&session, cluster_table, is_new);
    let source_files = [session.cluster, session.faults].into_iter().flatten();
    let sources = source_files.filter(|file| !is_special_file(file)).collect();
    let is_seeded = session.seed.is_some();
    let replay = Replay { is_new, is_seeded, created_handles, has_varying_values };
    Header { text, sources, replay }
}

/// Formats the settings at the top of a recording. `cluster_table` is the parsed cluster file.
fn setting_lines(
    session: &SessionOptions,
    cluster_table: Option<Table>,
    is_new_cluster: bool,
) -> String {
    let mut text = String::new();
    let options = option_words(session);
    if !options.is_empty() {
        text += &setting("kmu", &options.join(" "));
    }
    if is_new_cluster {
        text += &setting("exact", &repeatable_items(session));
    }
    if let Some(file) = &session.cluster {
        match cluster_table {
            Some(table) => text += &cluster_lines(table, own::directory(file)),
            None => text += &unembedded_file_comment(file, "--cluster"),
        }
    }
    text += &fault_lines(session);

    text
}

/// If the nodes have timers, switches to the virtual clock, or warns if that isn't possible.
fn choose_clock(session: &mut SessionOptions, cluster: &mut Options) {
    if has_virtual_clock(session) || !depends_on_time(cluster) {
        return;
    }
    if cluster.ephemeral && session.clock.is_none() {
        session.clock = Some(ClockChoice::Virtual);
        cluster.virtual_clock = Some(true);
    } else {
        warn_of_replay(&"the nodes change with time, so record with --clock virtual");
    }
}

/// Parses a cluster file. Errors are ignored, because they are reported when the cluster is opened.
fn read_table(file: &Path) -> Option<Table> {
    read_regular(file)?.parse().ok()
}

/// Converts the `--fault` options and the `--faults` file to `# fault:` lines.
fn fault_lines(session: &SessionOptions) -> String {
    let mut text = String::new();
    let mut faults: Vec<_> =
        session.fault.iter().filter_map(|line| normalized_fault(line)).collect();
    if let Some(file) = &session.faults
        && file.exists()
    {
        match faults_in(file) {
            Some(file_faults) => faults.extend(file_faults),
            None => text += &unembedded_file_comment(file, "--faults"),
        }
    }

    for fault in faults {
        text += &setting("fault", &fault);
    }
    text
}

/// Reads the faults in a `--faults` file, dropping comments, empty lines and extra whitespace.
/// Returns `None` if it isn't a readable regular file.
pub fn faults_in(file: &Path) -> Option<Vec<String>> {
    Some(read_regular(file)?.lines().filter_map(normalized_fault).collect())
}

fn has_virtual_clock(session: &SessionOptions) -> bool {
    match session.clock {
        Some(clock) => clock == ClockChoice::Virtual,
        None => session.seed.is_some(),
    }
}

/// Whether any node of the cluster has a timer or a delay.
fn depends_on_time(cluster: &Options) -> bool {
    // Skip pipes. Reading one here would consume its contents before the cluster is opened.
    let if_regular_file = |file: &Option<PathBuf>| file.clone().filter(|file| file.is_file());
    let options = Options {
        cluster_file: if_regular_file(&cluster.cluster_file),
        faults_file: if_regular_file(&cluster.faults_file),
        ..cluster.clone()
    };

    // Ignore invalid settings here, because they are reported when the cluster is opened.
    let Ok(settings) = read_settings(&options) else { return false };
    settings.nodes.iter().any(|node| {
        node.down_after.is_some() || node.up_after.is_some() || node.synchronization_delay > 0
    })
}

/// Returns the value of the `# exact:` setting for a new cluster, such as `handles, sessions`.
/// These kinds of values don't vary between runs, so a replay can compare them literally.
fn repeatable_items(session: &SessionOptions) -> String {
    let mut items = String::from("handles, sessions");
    if session.seed.is_some() {
        items += ", check-values, moduli, tokens, data";
    }
    if has_virtual_clock(session) {
        items += ", times";
    }
    items
}

/// Copies the cluster file's `profile` and `dialect` settings into `session`. Does nothing if the
/// session already has a profile, and keeps a dialect that is already set.
fn inherit_profile(session: &mut SessionOptions, table: &Table) {
    if session.profile.is_none() {
        session.profile = value_in(&PROFILES, table.get("profile"));
        session.dialect = session.dialect.or(value_in(&DIALECTS, table.get("dialect")));
    }
}

/// Converts a cluster file to `# cluster:` lines, dropping comments and masking passwords. Users'
/// quorum public keys are embedded as `# hex:` lines. Their paths are relative to `directory`.
fn cluster_lines(mut table: Table, directory: &Path) -> String {
    let mut key_lines = String::new();
    let users = table.get_mut("user").and_then(Value::as_array_mut).into_iter().flatten();
    for (user, id) in users.filter_map(Value::as_table_mut).zip(1..) {
        user.insert(String::from("password"), MASK.into());
        if let Some(Value::String(key_file)) = user.get_mut("quorum_public_key") {
            // Point the user at the embedded copy of the key.
            let original_path = directory.join(&*key_file);
            *key_file = format!("quorum-key-{id}.pem");
            key_lines += &embedded_key_line(&original_path, key_file);
        }
    }

    let text = table.to_string();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(|line| setting("cluster", line)).collect::<String>() + &key_lines
}

/// Returns the `# hex:` line that recreates the public key at `path` as the file `name`, or an
/// empty string if the key can't be read.
fn embedded_key_line(path: &Path, name: &str) -> String {
    if let Some(key) = public_key(path) {
        return setting("hex", &format!("{name} {}", hexadecimal::encode(key.as_bytes())));
    }
    if is_special_file(path) {
        warn_of_replay(&format_args!(
            "the quorum_public_key {} isn't a regular file; save the key to one and record again",
            path.display()
        ));
    }
    String::new()
}

/// Reads a public key file and re-encodes the key as PEM, so that the file's other contents stay
/// out of the recording. Returns `None` for an unreadable file or an invalid key, which is reported
/// when the cluster is opened. Also returns `None` if `file` isn't a regular file.
fn public_key(file: &Path) -> Option<String> {
    let key = read_public_key(file, read_regular(file)?.as_bytes()).ok()?;
    pem::write_public_key(&key.der).ok()
}

/// Reads a text file, or returns `None` if it is unreadable or not a regular file. Reading a pipe
/// here would consume its contents before the cluster is opened.
fn read_regular(file: &Path) -> Option<Zeroizing<String>> {
    if file.is_file() { read_text(file).ok() } else { None }
}

/// Returns whether `file` exists but isn't a regular file, such as a pipe or a device.
fn is_special_file(file: &Path) -> bool {
    file.exists() && !file.is_file()
}

/// Returns a comment such as `# Replay this with the same --faults.`, for a `file` that can't be
/// embedded in the recording. Also prints a warning if the file exists but isn't a regular file.
fn unembedded_file_comment(file: &Path, option: &str) -> String {
    if is_special_file(file) {
        warn_of_replay(&format_args!("{option} isn't a regular file; replay with the same option"));
    }
    format!("# Replay this with the same {option}.\n")
}

fn value_in<T: Copy>(words: &[Word<T>], name: Option<&Value>) -> Option<T> {
    let name = name?.as_str()?;
    words.iter().find(|word| word.name == name).map(|word| word.value)
}
