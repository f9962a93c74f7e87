//! The options of `configure-cli`, `configure-pkcs11` and the related tools, each with the JSON
//! field that it sets.

use std::path::PathBuf;

use clap::{Arg, ArgAction, ArgMatches};
use kmu_hsm::store::Location;
use serde_json::Value;

pub struct ClientOption {
    pub name: &'static str,
    /// The path of the JSON object that contains `field`.
    pub object: &'static [&'static str],
    /// The JSON field that the option sets.
    pub field: &'static str,
    kind: OptionValue,
    /// Whether this option is reserved for tools that configure a library, such as
    /// `configure-pkcs11`. `configure-cli` doesn't accept it.
    is_for_libraries: bool,
    help: &'static str,
}

/// Paths of JSON objects. [`LOGGING`] is relative to the root, the others to a cluster entry.
pub const LOGGING: &[&str] = &["logging"];
pub const CLUSTER: &[&str] = &["cluster"];
pub const BEHAVIOR: &[&str] = &["cluster", "options"];

/// The configuration file field that lets applications store certificates.
pub const CERTIFICATE_STORAGE: &str = "enable_certificate_storage";

/// The configuration file field that lets Java applications read keys in plaintext.
pub const CLEAR_EXTRACTION: &str = "enable_clear_key_extraction_in_software";

/// The configuration file field that lets applications get the raw ECDH shared secret.
pub const RAW_ECDH: &str = "ecdh_without_kdf";

/// The option that identifies a cluster.
pub const CLUSTER_ID: &str = "cluster-id";

/// The value that an option takes.
enum OptionValue {
    /// Free-form text. Holds the value name shown in `--help`.
    Any(&'static str),
    File,
    Id,
    /// One of a fixed set of values. Holds the value name shown in `--help`, and the choices.
    OneOf(&'static str, &'static [&'static str]),
    /// A flag without a value, such as `--enable-certificate-storage`. Holds the Boolean that the
    /// flag writes to its JSON field.
    Flag(bool),
}

use OptionValue::{Any, File, Flag, Id, OneOf};

const fn option(
    name: &'static str,
    object: &'static [&'static str],
    field: &'static str,
    kind: OptionValue,
    help: &'static str,
) -> ClientOption {
    ClientOption { name, object, field, kind, is_for_libraries: false, help }
}

const fn for_libraries(option: ClientOption) -> ClientOption {
    ClientOption { is_for_libraries: true, ..option }
}

/// The options that each set one field in the configuration file.
#[rustfmt::skip]
pub const OPTIONS: [ClientOption; 24] = [
    option(CLUSTER_ID, CLUSTER, "cluster_id", Id, "ID of the cluster"),
    option("region", CLUSTER, "region", Any("REGION"), "Region of the cluster (ignored)"),
    option("endpoint", CLUSTER, "endpoint", Any("ENDPOINT"), "URL of the AWS CloudHSM API (ignored)"),
    option("hsm-ca-cert", CLUSTER, "hsm_ca_file", File, "CA certificate that issued the HSMs' certificates"),
    option("client-cert-hsm-tls-file", CLUSTER, "client_cert_hsm_tls_path", File, "Client certificate for mutual TLS with the HSMs"),
    option("client-key-hsm-tls-file", CLUSTER, "client_key_hsm_tls_path", File, "Private key for mutual TLS with the HSMs"),
    option("server-client-cert-file", CLUSTER, "client_cert_path", File, "Client certificate for TLS with older HSMs"),
    option("server-client-key-file", CLUSTER, "client_key_path", File, "Private key for TLS with older HSMs"),
    option("disable-key-availability-check", BEHAVIOR, "disable_key_availability_check", Flag(true), "Allow keys that exist on only one HSM"),
    option("enable-key-availability-check", BEHAVIOR, "disable_key_availability_check", Flag(false), "Require a key to exist on at least two HSMs"),
    option("disable-validate-key-at-init", BEHAVIOR, "disable_validate_key_at_init", Flag(true), "Validate a key when it is used (ignored)"),
    option("enable-validate-key-at-init", BEHAVIOR, "disable_validate_key_at_init", Flag(false), "Validate a key when an operation starts (ignored)"),
    option("default-retry-mode", BEHAVIOR, "default_retry_mode", OneOf("MODE", &["off", "standard"]), "Whether to retry throttled requests, for up to 0.7 seconds"),
    option("enable-ecdsa-with-weak-hash-function", BEHAVIOR, "enable_ecdsa_with_weak_hash", Flag(true), "Allow ECDSA in FIPS mode even if the hash is weaker than the key"),
    option("enable-clear-key-extraction-in-software", BEHAVIOR, CLEAR_EXTRACTION, Flag(true), "Let applications read extractable keys in plaintext"),
    option("disable-clear-key-extraction-in-software", BEHAVIOR, CLEAR_EXTRACTION, Flag(false), "Don't let applications read keys in plaintext"),
    for_libraries(option("enable-certificate-storage", BEHAVIOR, CERTIFICATE_STORAGE, Flag(true), "Enable certificate storage")),
    for_libraries(option("disable-certificate-storage", BEHAVIOR, CERTIFICATE_STORAGE, Flag(false), "Disable certificate storage")),
    for_libraries(option("enable-ecdh-without-kdf", BEHAVIOR, RAW_ECDH, Flag(true), "Allow ECDH without a key derivation function")),
    for_libraries(option("aes-key-wrap-mapping", BEHAVIOR, "aes_key_wrap_mapping", Any("MAPPING"), "Make CKM_AES_KEY_WRAP and CKM_AES_KEY_WRAP_PAD behave as in Client SDK 3")),
    option("log-type", LOGGING, "log_type", OneOf("TYPE", &["term", "file"]), "Log destination"),
    option("log-file", LOGGING, "log_file", File, "Path of the log file"),
    option("log-level", LOGGING, "log_level", OneOf("LEVEL", &["error", "warn", "info", "debug", "trace"]), "Minimum level of messages to log"),
    option("log-rotation", LOGGING, "log_interval", OneOf("INTERVAL", &["never", "hourly", "daily", "weekly"]), "Log rotation interval (ignored)"),
];

/// Validates a cluster ID, which becomes the name of the cluster's directory.
fn cluster_id(text: &str) -> Result<String, String> {
    Location::Directory(PathBuf::new()).further(text).map(|_| text.to_owned())
}

impl ClientOption {
    /// Returns true if a `configure-*` tool accepts this option by default. Pass `is_library` as
    /// true to include the library-only options.
    ///
    /// `ConfigureTool::accepts` makes a few exceptions. For example, only `configure-pkcs11`
    /// accepts `--enable-certificate-storage`.
    pub fn is_known(&self, is_library: bool) -> bool {
        is_library || !self.is_for_libraries
    }

    /// Returns the option's clap definition.
    pub fn argument(&self) -> Arg {
        let argument = Arg::new(self.name).long(self.name).help(self.help);
        match self.kind {
            Any(name) => argument.value_name(name),
            File => argument.value_name("FILE"),
            Id => argument.value_name("CLUSTER ID").value_parser(cluster_id),
            OneOf(name, words) => {
                argument.value_name(name).value_parser(words.to_vec()).ignore_case(true)
            }
            Flag(_) => {
                // `--enable-…` and `--disable-…` set the same field.
                let opposites = OPTIONS
                    .iter()
                    .filter(|other| other.field == self.field && other.name != self.name)
                    .map(|other| other.name);
                argument.action(ArgAction::SetTrue).conflicts_with_all(opposites)
            }
        }
    }

    /// Returns the JSON value to store, or `None` if the option wasn't given.
    pub fn value(&self, arguments: &ArgMatches) -> Option<Value> {
        // `try_get_one` fails if this tool or subcommand doesn't define the option. Treat that as
        // if the option wasn't given.
        let text = || arguments.try_get_one::<String>(self.name).ok()?.cloned();
        match self.kind {
            // Store an absolute path, because clients may run in any directory.
            File => text().map(absolute_path),
            Any(_) | Id => text().map(Value::from),
            OneOf(..) => text().map(|word| word.to_lowercase().into()),
            Flag(value) => match arguments.try_get_one::<bool>(self.name) {
                Ok(Some(true)) => Some(value.into()),
                _ => None,
            },
        }
    }
}

fn absolute_path(file: String) -> Value {
    match std::path::absolute(&file) {
        Ok(path) => path.to_string_lossy().into(),
        // The path is empty, or the working directory is gone, so store it as given.
        Err(_) => file.into(),
    }
}
