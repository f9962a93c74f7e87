//! Translates the commands that configure and start the client daemon. Client SDK 3 has a single
//! `configure` tool, whereas Client SDK 5 has one for each component.

use regex::Regex;

use super::invocations::{self, renamed};
use crate::translation::syntax::Tree;
use crate::translation::word::ShellWord;

const CLIENT: &str = "cloudhsm-client";

/// The service manager's verbs for controlling the client daemon.
const ACTIONS: [&str; 5] = ["start", "stop", "restart", "enable", "disable"];

/// The configuration tool of each SDK 5 library, and a regex that detects use of that library in a
/// script.
const LIBRARIES: [(&str, &str); 3] = [
    ("configure-pkcs11", r"(?i)pkcs-?11|cryptoki"),
    ("configure-dyn", r"(?i)engine\W+cloudhsm|cloudhsm_openssl|n3fips_password|SSLCryptoDevice"),
    ("configure-jce", r"(^|[\s;&|(/])(java|jarsigner|keytool)\s|cloudhsm/java|[-_]jce\b"),
];

const OTHER_CLIENTS_NOTE: &str = "configure-cli configures only cloudhsm-cli. For applications \
    that use a CloudHSM library, also run configure-pkcs11, configure-dyn or configure-jce with \
    the same address.";

/// The SDK 5 replacement for a command that configures or controls the SDK 3 client daemon.
#[derive(Debug, PartialEq, Eq)]
pub struct ClientSetup {
    /// The commands, to be joined with `&&`.
    pub commands: Vec<String>,
    pub note: Option<&'static str>,
}

impl ClientSetup {
    fn unnecessary(note: &'static str) -> Self {
        Self { commands: vec![String::from("true")], note: Some(note) }
    }
}

/// Detects which CloudHSM libraries a script uses, ignoring its comments. Returns the name of each
/// one's configuration tool, such as `configure-pkcs11`.
pub fn libraries(tree: &Tree<'_>) -> Vec<&'static str> {
    LIBRARIES
        .iter()
        .filter(|(_, pattern)| occurs_in_code(tree, pattern))
        .map(|(tool, _)| *tool)
        .collect()
}

fn occurs_in_code(tree: &Tree<'_>, pattern: &str) -> bool {
    let Ok(regex) = Regex::new(pattern) else { return false };
    regex
        .find_iter(tree.source)
        .any(|mention| tree.kind(tree.node_at(mention.end() - 1)) != "comment")
}

/// Translates a command that configures or controls the client daemon. Returns `None` for other
/// commands, and for options or actions that have no translation.
pub fn translate(words: &[ShellWord], libraries: &[&str]) -> Option<ClientSetup> {
    let (wrappers, command) = words.split_at(invocations::program(words)?);
    let (program, arguments) = command.split_first()?;
    let path = program.value.as_deref().unwrap_or(&program.written);
    let values: Vec<_> = arguments.iter().map(ShellWord::value_or_empty).collect();
    let name = path.rsplit('/').next()?;

    if controls_daemon(name, &values) {
        return Some(ClientSetup::unnecessary("cloudhsm-cli doesn't need a client daemon."));
    }
    if name == "configure" && values == ["-m"] {
        let note = "cloudhsm-cli discovers the other HSMs automatically.";
        return Some(ClientSetup::unnecessary(note));
    }
    // `./configure` is usually part of a build.
    if name != "configure" || path == "./configure" {
        return None;
    }

    translate_configure(wrappers, program, arguments, libraries)
}

/// Translates a call to `configure` into one to `configure-cli` and one to each tool in
/// `libraries`. `wrappers` are the words before `program`, such as `sudo`.
fn translate_configure(
    wrappers: &[ShellWord],
    program: &ShellWord,
    arguments: &[ShellWord],
    libraries: &[&str],
) -> Option<ClientSetup> {
    let options = new_options(arguments)?;
    let mut tools = vec!["configure-cli"];
    let mut note = None;
    // `--cmu` configures only `cloudhsm_mgmt_util`.
    if !arguments.first()?.is("--cmu") {
        tools.extend(libraries);
        if libraries.is_empty() {
            note = Some(OTHER_CLIENTS_NOTE);
        }
    }

    let prefix: String = wrappers.iter().map(|word| word.written.clone() + " ").collect();
    let commands = tools
        .iter()
        .map(|tool| format!("{prefix}{} {options}", renamed(program, "configure", tool)))
        .collect();
    Some(ClientSetup { commands, note })
}

/// Whether a command runs the client daemon, or controls it through a service manager.
fn controls_daemon(program: &str, arguments: &[&str]) -> bool {
    let is_client = |name: &str| name.trim_end_matches(".service") == CLIENT;
    match (program, arguments) {
        ("cloudhsm_client", _) => true,
        ("service", [name, action]) | ("systemctl", [action, name]) => {
            is_client(name) && ACTIONS.contains(action)
        }
        // An init script: `/etc/init.d/cloudhsm-client start`.
        (CLIENT, [action]) => ACTIONS.contains(action),
        // Upstart: `start cloudhsm-client`.
        (action, [name]) => is_client(name) && ACTIONS.contains(&action),
        _ => false,
    }
}

/// Converts the options of SDK 3's `configure` to those of SDK 5's `configure-*` tools, e.g.
/// `--cmu ADDRESS` becomes `-a ADDRESS`. Returns `None` for unsupported options.
fn new_options(arguments: &[ShellWord]) -> Option<String> {
    let (option, rest) = arguments.split_first()?;
    match option.value_or_empty() {
        "-a" | "--cmu" => address_option(rest),
        "--ssl" | "--pkey" | "--cert" => certificate_options(arguments),
        _ => None,
    }
}

fn address_option(addresses: &[ShellWord]) -> Option<String> {
    let has_other_option = addresses.iter().any(|word| word.value_or_empty().starts_with('-'));
    if addresses.is_empty() || has_other_option {
        return None;
    }
    let written: Vec<_> = addresses.iter().map(|word| word.written.as_str()).collect();
    Some(format!("-a {}", written.join(" ")))
}

/// Converts the five words of `--ssl --pkey FILE --cert FILE`, with the options in any order.
fn certificate_options(arguments: &[ShellWord]) -> Option<String> {
    if arguments.len() != 5 || !arguments.iter().any(|word| word.is("--ssl")) {
        return None;
    }
    let word_after = |option| arguments.iter().skip_while(|word| !word.is(option)).nth(1);
    let certificate = &word_after("--cert")?.written;
    let key = &word_after("--pkey")?.written;
    Some(format!("--server-client-cert-file {certificate} --server-client-key-file {key}"))
}
