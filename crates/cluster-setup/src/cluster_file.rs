//! Parses and validates the cluster file, a TOML description of nodes, policy and users.

use std::path::{Path, PathBuf};

use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use toml::de::{DeTable, ValueDeserializer};
use zeroize::Zeroizing;

use crate::clients::Clients;
use crate::key_file::{Unusable, read_public_key};
use crate::options::Options;
use crate::profile::{
    DIALECTS, HSM_TYPES, LIBRARIES, Library, PROFILES, Profile, ProfileChoice, Word,
};
use crate::read_whole::{MAX_TEXT_LENGTH, read_text, read_whole};
use crate::{fault_table, fault_words, own, text, typography};
use kmu_hsm::HsmType;
use kmu_hsm::names::{FIRST_SERIAL, Handle, MAX_CLUSTER_SIZE, NodeId};
use kmu_hsm::quorum_key::QuorumKey;
use kmu_hsm::settings::{Firmware, InitialUser, Node, Settings};
use kmu_hsm::user::{MAX_NAME_LENGTH, PASSWORD_LENGTH, UserType};

/// The contents of a cluster file. Every field is optional.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterFile {
    #[serde(default, deserialize_with = "profile")]
    profile: Option<Profile>,
    #[serde(default, deserialize_with = "dialect")]
    dialect: Option<Firmware>,
    #[serde(default, deserialize_with = "hsm_type")]
    hsm_type: Option<HsmType>,
    fips_mode: Option<bool>,
    session_node: Option<NodeId>,
    first_handles: Option<Vec<u64>>,
    max_keys: Option<u64>,
    key_availability_check: Option<bool>,
    certificate_storage: Option<bool>,
    ecdh_without_kdf: Option<bool>,
    #[serde(default)]
    audit_log: bool,
    #[serde(default, deserialize_with = "library")]
    pkcs11: Option<Library>,
    #[serde(default)]
    unreachable: bool,
    node: Option<Vec<NodeEntry>>,
    /// Fault lines, in the same syntax as the `--faults` file.
    #[serde(default)]
    faults: Vec<String>,
    user: Option<Vec<UserEntry>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NodeEntry {
    id: NodeId,
    #[serde(default = "yes")]
    up: bool,
    /// The delay before the node goes down, in milliseconds.
    down_after: Option<u64>,
    /// The delay before the node recovers, in milliseconds.
    up_after: Option<u64>,
    #[serde(default)]
    read_only: bool,
    /// The replication delay, in milliseconds.
    #[serde(default)]
    synchronization_delay: u64,
    #[serde(default)]
    tampered: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct UserEntry {
    name: String,
    #[serde(rename = "type")]
    user_type: String,
    #[serde(deserialize_with = "secret")]
    password: Zeroizing<String>,
    /// The path of the user's quorum public key in PEM format, relative to the cluster file.
    quorum_public_key: Option<PathBuf>,
}

/// Deserializes a password without echoing it in errors.
fn secret<'de, D: Deserializer<'de>>(source: D) -> Result<Zeroizing<String>, D::Error> {
    Zeroizing::deserialize(source).map_err(|_| D::Error::custom("a password is a text in quotes"))
}

fn profile<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Profile>, D::Error> {
    one_of(&PROFILES, source)
}

fn dialect<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Firmware>, D::Error> {
    one_of(&DIALECTS, source)
}

fn hsm_type<'de, D: Deserializer<'de>>(source: D) -> Result<Option<HsmType>, D::Error> {
    one_of(&HSM_TYPES, source)
}

fn library<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Library>, D::Error> {
    one_of(&LIBRARIES, source)
}

/// Deserializes one of the names in `words`.
fn one_of<'de, D: Deserializer<'de>, T: Copy>(
    words: &[Word<T>],
    source: D,
) -> Result<Option<T>, D::Error> {
    let text = String::deserialize(source)?;
    Word::find(words, &text).map(Some).map_err(D::Error::custom)
}

fn yes() -> bool {
    true
}

/// An error in a cluster file. The message omits the path, which the caller adds.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file can't be read.
    #[error("it cannot be read: {0}")]
    Unreadable(#[from] std::io::Error),
    /// The file isn't valid TOML, or has an unknown setting or a value of the wrong type. The
    /// message gives the line number but doesn't quote the line, which may contain a password.
    #[error("line {line}: {message}")]
    Syntax {
        /// The line number, starting at 1.
        line: usize,
        /// The parser's error message.
        message: String,
    },
    /// The file parses, but its settings are invalid.
    #[error("{0}")]
    Content(String),
}

/// The parsed and validated contents of a cluster file.
#[derive(Clone)]
pub struct Description {
    /// The cluster's nodes, users, faults and limits, with defaults taken from the profile.
    pub settings: Settings,
    /// The HSM type, if the file specifies one.
    pub hsm_type: Option<HsmType>,
    /// The options for the emulated client libraries. An option is `None` if the cluster file
    /// doesn't set it.
    pub clients: Clients,
}

/// The crate-private settings of a cluster file that aren't part of its [`Description`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Extras {
    /// Whether the cluster keeps an audit log.
    pub keeps_log: bool,
    /// Whether the cluster file defines its own users, which replace the default ones.
    pub has_users: bool,
}

/// Reads and validates the cluster file at `path`.
///
/// # Errors
/// Any [`Error`].
pub fn read(path: &Path, options: &Options) -> Result<Description, Error> {
    read_all(path, options).map(|(description, _)| description)
}

/// Like [`read`], but also returns whether the cluster file enables the audit log and whether it
/// defines users.
pub(crate) fn read_all(path: &Path, options: &Options) -> Result<(Description, Extras), Error> {
    let text = read_text(path)?;
    parse_all(&text, path.parent().unwrap_or(Path::new("")), options)
}

/// Reads a public key for quorum approvals: a 2048-bit RSA key in PEM format.
///
/// # Errors
/// If the file can't be read or contains no such key. The message omits the path.
pub fn read_quorum_key(path: &Path) -> Result<QuorumKey, String> {
    read_quorum_key_with(path, |unusable| unusable.to_string())
}

/// Like [`read_quorum_key`], but `describe` words the error for a file without a public key.
fn read_quorum_key_with(
    path: &Path,
    describe: impl FnOnce(Unusable) -> String,
) -> Result<QuorumKey, String> {
    let content = own::open(path).and_then(|file| read_whole(file, MAX_TEXT_LENGTH));
    let content = content.map_err(|error| error.to_string())?;
    let key = read_public_key(path, &content).map_err(describe)?;
    QuorumKey::new(&key).map_err(|error| error.to_string())
}

/// Parses the contents of a cluster file. Relative paths in it are resolved against `directory`.
///
/// # Errors
/// [`Error::Syntax`] and [`Error::Content`].
pub fn parse(text: &str, directory: &Path, options: &Options) -> Result<Description, Error> {
    parse_all(text, directory, options).map(|(description, _)| description)
}

/// Parses a cluster file, and applies it to the profile's defaults. Paths in the file are relative
/// to `directory`.
fn parse_all(
    text: &str,
    directory: &Path,
    options: &Options,
) -> Result<(Description, Extras), Error> {
    let (file, fault_tables) = read_toml(text).map_err(|error| syntax_error(&error, text))?;
    let extras = Extras { keeps_log: file.audit_log, has_users: file.user.is_some() };

    let mut settings =
        options.resolve(ProfileChoice { profile: file.profile, firmware: file.dialect });
    apply_nodes(file.node, file.session_node, &mut settings)?;
    if let Some(users) = file.user {
        settings.users = parse_users(users, directory, options)?;
    }
    if let Some(handles) = file.first_handles {
        settings.first_handles = parse_handles(&handles)?;
    }

    settings.max_keys = file.max_keys.unwrap_or(settings.max_keys);
    settings.unreachable = file.unreachable;
    settings.fips_mode = file.fips_mode.unwrap_or(settings.fips_mode);
    apply_faults(&file.faults, &fault_tables, &mut settings, options)?;

    let clients = Clients {
        key_availability_check: file.key_availability_check,
        certificate_storage: file.certificate_storage,
        ecdh_without_kdf: file.ecdh_without_kdf,
        library: file.pkcs11,
        ..Clients::default()
    };
    Ok((Description { settings, hsm_type: file.hsm_type, clients }, extras))
}

/// Applies the file's `[[node]]` tables and its `session_node`, where present.
fn apply_nodes(
    entries: Option<Vec<NodeEntry>>,
    session_node: Option<NodeId>,
    settings: &mut Settings,
) -> Result<(), Error> {
    if let Some(entries) = entries {
        settings.nodes = parse_nodes(entries)?;
        // Default to the lowest ID. The list is sorted, and never empty.
        settings.session_node = settings.nodes[0].id;
    }

    if let Some(id) = session_node {
        if !settings.nodes.iter().any(|node| node.id == id) {
            return invalid(format!("session_node {id} is not a node of the cluster"));
        }
        settings.session_node = id;
    }
    Ok(())
}

/// Locates a TOML error in `text`, without quoting a value.
fn syntax_error(error: &toml::de::Error, text: &str) -> Error {
    let offset = error.span().map_or(0, |span| span.start.min(text.len()));
    let line = text::line_number(text.as_bytes(), offset);

    let message = text::without_string(error.message());
    let source = text.lines().nth(line - 1).unwrap_or_default();
    Error::Syntax { line, message: typography::explain_line(&message, source) }
}

/// Applies the file's fault lines, and then its `[[fault]]` tables.
fn apply_faults(
    lines: &[String],
    tables: &[toml::Table],
    settings: &mut Settings,
    options: &Options,
) -> Result<(), Error> {
    for (number, line) in (1..).zip(lines) {
        if let Err(reason) = fault_words::apply(line, settings, options.find_command) {
            return invalid(format!("fault {number}: {reason}"));
        }
    }

    for (number, table) in (1..).zip(tables) {
        match fault_table::read(table, options.find_command) {
            Ok(fault) => settings.faults.push(fault),
            Err(reason) => return invalid(format!("[[fault]] {number}: {reason}")),
        }
    }
    Ok(())
}

/// Parses the TOML. The legacy `[[fault]]` tables are split off first, so that unknown-field errors
/// don't list `fault` as a valid field.
fn read_toml(text: &str) -> Result<(ClusterFile, Vec<toml::Table>), toml::de::Error> {
    let mut document = DeTable::parse(text)?;
    let tables = match document.get_mut().remove("fault") {
        Some(tables) => Vec::deserialize(ValueDeserializer::from(tables))?,
        None => Vec::new(),
    };
    Ok((ClusterFile::deserialize(toml::Deserializer::from(document))?, tables))
}

/// Checks the nodes, and sorts them by ID. There must be at least one.
fn parse_nodes(entries: Vec<NodeEntry>) -> Result<Vec<Node>, Error> {
    let mut nodes: Vec<Node> = Vec::new();
    for entry in entries {
        let NodeEntry { id, up, down_after, up_after, read_only, synchronization_delay, tampered } =
            entry;
        if id >= MAX_CLUSTER_SIZE {
            return invalid(format!("node id {id} is not below {MAX_CLUSTER_SIZE}"));
        }
        if nodes.iter().any(|node| node.id == id) {
            return invalid(format!("there are two nodes {id}"));
        }

        let node =
            Node { id, up, down_after, up_after, read_only, synchronization_delay, tampered };
        if let Err(reason) = node.check() {
            return invalid(format!("node {id}: {reason}"));
        }
        nodes.push(node);
    }

    if nodes.is_empty() {
        return invalid("a cluster needs a node");
    }
    nodes.sort_by_key(|node| node.id);
    Ok(nodes)
}

fn parse_users(
    entries: Vec<UserEntry>,
    directory: &Path,
    options: &Options,
) -> Result<Vec<InitialUser>, Error> {
    let mut users: Vec<InitialUser> = Vec::new();
    for UserEntry { name, user_type, password, quorum_public_key } in entries {
        if name.is_empty() || name.len() > MAX_NAME_LENGTH || name.contains(char::is_control) {
            return invalid(format!(
                "user name {name:?} does not have 1 to {MAX_NAME_LENGTH} printable bytes"
            ));
        }
        // The HSM compares user names case-insensitively.
        if users.iter().any(|user| user.name.eq_ignore_ascii_case(&name)) {
            return invalid(format!("there are two users {name}"));
        }

        let Some(user_type) = UserType::from_word(&user_type) else {
            return invalid(format!(
                "user {name} has an unknown type: CU, CO, PCO, PRECO and AU exist"
            ));
        };
        if !PASSWORD_LENGTH.contains(&password.len()) {
            return invalid(format!(
                "the password of user {name} does not have {} to {} bytes",
                PASSWORD_LENGTH.start(),
                PASSWORD_LENGTH.end()
            ));
        }

        let quorum_key = match quorum_public_key {
            Some(file) => Some(read_user_key(&name, &directory.join(file), options)?),
            None => None,
        };
        users.push(InitialUser { name, user_type, password, quorum_key });
    }

    if users.is_empty() {
        return invalid("a cluster needs a user");
    }
    Ok(users)
}

fn read_user_key(user: &str, file: &Path, options: &Options) -> Result<QuorumKey, Error> {
    // `cloudhsm-cli` prints a cluster file's errors on standard output.
    let describe = |unusable: Unusable| {
        if unusable.has_better_advice() {
            (options.warn)(&format_args!(
                "follow this advice rather than the error's: {}: {unusable}",
                file.display()
            ));
        }
        unusable.json_message().to_owned()
    };
    read_quorum_key_with(file, describe).map_err(|reason| {
        Error::Content(format!("the public key {} of user {user}: {reason}", file.display()))
    })
}

fn parse_handles(numbers: &[u64]) -> Result<Vec<Handle>, Error> {
    let mut handles: Vec<Handle> = Vec::new();
    for &number in numbers {
        let handle = Handle(number);
        if handle.serial() < FIRST_SERIAL || number > u64::from(u32::MAX) {
            return invalid(format!("first_handles: no key can have the handle {number}"));
        }
        if handles.contains(&handle) {
            return invalid(format!("first_handles: {number} is there twice"));
        }

        // A handle combines a node ID with a serial number. Serial numbers are unique across the
        // cluster, so reject two handles that differ only in their node ID.
        if let Some(other) = handles.iter().find(|other| other.serial() == handle.serial()) {
            return invalid(format!(
                "first_handles: {other} and {number} are the same but for their nodes"
            ));
        }
        handles.push(handle);
    }
    Ok(handles)
}

fn invalid<T>(reason: impl Into<String>) -> Result<T, Error> {
    Err(Error::Content(reason.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn options() -> Options {
        Options { find_command: |word| (word == "sign").then_some("sign"), ..Options::default() }
    }

    fn settings(text: &str) -> Settings {
        parse(text, Path::new(""), &options()).unwrap().settings
    }

    fn reason(text: &str) -> String {
        parse(text, Path::new(""), &options())
            .err()
            .map_or_else(String::new, |error| error.to_string())
    }

    #[test]
    fn empty_file_describes_the_default_cluster() {
        let settings = settings("");
        assert_eq!(settings.nodes, Settings::default().nodes);
        assert!(settings.fips_mode && settings.users.len() == 6);
    }

    #[test]
    fn settings_are_read_from_every_section_of_the_cluster_file() {
        let settings = settings(
            "fips_mode = false\nsession_node = 1\nfirst_handles = [262179, 262177]\n\
             max_keys = 12\nunreachable = true\n\
             faults = ['sign: code 0xbc times 2', 'use: down always']\n\
             [[node]]\nid = 4\nup = false\nup_after = 5\nread_only = true\n[[node]]\nid = 1\nsynchronization_delay = 2000\ntampered = true\n\
             [[user]]\nname = 'u'\ntype = 'CU'\npassword = 'long enough'\n",
        );
        assert_eq!(
            settings.nodes[0],
            Node { synchronization_delay: 2000, tampered: true, ..Node::new(1) }
        );
        assert_eq!(
            settings.nodes[1],
            Node { up: false, up_after: Some(5), read_only: true, ..Node::new(4) }
        );
        assert_eq!((settings.max_keys, settings.unreachable), (12, true));
        let times: Vec<_> = settings.faults.iter().map(|fault| fault.times).collect();
        assert_eq!(times, [Some(2), None]);
        assert_eq!(settings.session_node, 1);
        assert_eq!(settings.first_handles, [Handle(262_179), Handle(262_177)]);
        assert_eq!(settings.users[0].user_type, UserType::CryptoUser);
    }

    #[test]
    fn faults_in_the_legacy_syntax_come_after_those_in_the_one_line_syntax() {
        let read = |text: &str| settings(text).faults;
        let table = "[[fault]]\non = 'sign'\nstop = 'after'\nalways = true";
        let mixed = format!("faults = ['sign: pass']\n{table}\n[[node]]\nid = 0");
        assert_eq!(read(&mixed), read("faults = ['sign: pass', 'sign: stop after always']"));
    }

    #[test]
    fn explicit_settings_override_the_profile() {
        let read = |text: &str| {
            let settings = settings(text);
            (settings.firmware, settings.nodes[0].id, settings.session_node, settings.fips_mode)
        };
        assert_eq!(read("profile = 'azure'"), (Firmware::Later, 1, 1, false));
        assert_eq!(read("dialect = 'v3'"), (Firmware::Later, 0, 0, true));
        let own = "profile = 'azure'\ndialect = 'classic'\nfips_mode = true\n[[node]]\nid = 7";
        assert_eq!(read(own), (Firmware::First, 7, 7, true));
    }

    #[test]
    fn invalid_cluster_file_is_rejected_with_a_reason() {
        for (text, expected) in [
            ("fips_mode = 1", "line 1: "),
            ("\nnode = 3", "line 2: "),
            ("unknown = 1", "line 1: "),
            ("profile = 'oracle'", "line 1: unknown variant `oracle`"),
            ("node = []", "a cluster needs a node"),
            ("[[node]]\nid = 32", "node id 32 is not below 32"),
            ("[[node]]\nid = 1\n[[node]]\nid = 1", "there are two nodes 1"),
            ("[[node]]\nid = 1\ndown_after = 2\nup_after = 1", "node 1: up_after must be later"),
            ("faults = ['sign:', 'x:']", "fault 2: unknown command \"x\""),
            ("[[fault]]\non = 'sign'\n[[fault]]\non = 'x'", "[[fault]] 2: unknown command \"x\""),
            ("fault = 3", "line 1: "),
            ("session_node = 9", "session_node 9 is not a node of the cluster"),
            ("first_handles = [5]", "first_handles: no key can have the handle 5"),
            ("first_handles = [7, 7]", "first_handles: 7 is there twice"),
            (
                "first_handles = [7, 8, 262151]",
                "first_handles: 7 and 262151 are the same but for their nodes",
            ),
            (
                "[[user]]\nname = 'u'\ntype = 'XX'\npassword = '1234567'",
                "user u has an unknown type",
            ),
            ("[[user]]\nname = 'u'\ntype = 'CU'\npassword = '123456'", "the password of user u"),
        ] {
            assert!(reason(text).contains(expected), "{text}: {}", reason(text));
        }
    }

    #[test]
    fn syntax_error_does_not_echo_the_password() {
        let text = "[[user]]\nname = 'u'\ntype = 'CU'\npassword = 'hunter2' hunter2\n";
        assert!(!reason(text).is_empty() && !reason(text).contains("hunter2"), "{}", reason(text));
    }

    proptest! {
        #[test]
        fn parsing_arbitrary_text_as_a_cluster_file_never_panics(text in "\\PC*") {
            let _ = parse(&text, Path::new(""), &options()).is_ok();
        }
    }
}
