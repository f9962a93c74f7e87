//! The options of `configure-cli`, `configure-pkcs11` and the related tools, each with the JSON
//! field that it sets.

use std::path::PathBuf;

use clap::{Arg, ArgAction, ArgMatches};
use kmu_hsm::store::Location;
use serde_json::Value;

pub struct ClientOption {
    pub name: &'static str,
    /// The path of the object that holds its value.
    pub object: &'static [&'static str],
    /// The name of its value there.
    pub field: &'static str,
    kind: OptionValue,
    /// Whether only libraries for programs have it.
    is_for_libraries: bool,
    help: &'static str,
}

/// The paths of objects in the file. [`LOGGING`] begins at the top, the others at a cluster.
pub const LOGGING: &[&str] = &["logging"];
pub const CLUSTER: &[&str] = &["cluster"];
pub const BEHAVIOR: &[&str] = &["cluster", "options"];

/// The value that lets programs store certificates.
pub const CERTIFICATE_STORAGE: &str = "enable_certificate_storage";

/// The value that gives Java programs the bytes of keys.
pub const CLEAR_EXTRACTION: &str = "enable_clear_key_extraction_in_software";

/// The value that gives programs the shared secret of ECDH.
pub const RAW_ECDH: &str = "ecdh_without_kdf";

/// The option that names a cluster.
pub const CLUSTER_ID: &str = "cluster-id";

/// The value that an option takes.
enum OptionValue {
    /// Any text, with its placeholder in the help.
    Any(&'static str),
    /// The path of a file.
    File,
    /// The ID of a cluster.
    Id,
    /// One of these words, with their placeholder in the help.
    OneOf(&'static str, &'static [&'static str]),
    /// No value: the option itself stands for this one.
    Is(bool),
}

use OptionValue::{Any, File, Id, Is, OneOf};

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

/// The options that change a value in the file.
#[rustfmt::skip]
pub const OPTIONS: [ClientOption; 24] = [
    option(CLUSTER_ID, CLUSTER, "cluster_id", Id, "ID of the cluster"),
    option("region", CLUSTER, "region", Any("REGION"), "Region of the cluster; no effect"),
    option("endpoint", CLUSTER, "endpoint", Any("ENDPOINT"), "Address of AWS's service; no effect"),
    option("hsm-ca-cert", CLUSTER, "hsm_ca_file", File, "Certificate that issued those of the HSMs"),
    option("client-cert-hsm-tls-file", CLUSTER, "client_cert_hsm_tls_path", File, "Certificate that the client shows to the HSMs"),
    option("client-key-hsm-tls-file", CLUSTER, "client_key_hsm_tls_path", File, "Its private key"),
    option("server-client-cert-file", CLUSTER, "client_cert_path", File, "The same certificate for older HSMs"),
    option("server-client-key-file", CLUSTER, "client_key_path", File, "Its private key"),
    option("disable-key-availability-check", BEHAVIOR, "disable_key_availability_check", Is(true), "Use keys that only one HSM has"),
    option("enable-key-availability-check", BEHAVIOR, "disable_key_availability_check", Is(false), "Use keys only if at least two HSMs have them"),
    option("disable-validate-key-at-init", BEHAVIOR, "disable_validate_key_at_init", Is(true), "Check a key when it is used; no effect"),
    option("enable-validate-key-at-init", BEHAVIOR, "disable_validate_key_at_init", Is(false), "Check a key when an operation begins; no effect"),
    option("default-retry-mode", BEHAVIOR, "default_retry_mode", OneOf("MODE", &["off", "standard"]), "Whether the client asks a busy HSM again, for 0.7 seconds"),
    option("enable-ecdsa-with-weak-hash-function", BEHAVIOR, "enable_ecdsa_with_weak_hash", Is(true), "Sign with ECDSA in FIPS mode also if the hash is weaker than the key"),
    option("enable-clear-key-extraction-in-software", BEHAVIOR, CLEAR_EXTRACTION, Is(true), "Give programs the bytes of extractable keys"),
    option("disable-clear-key-extraction-in-software", BEHAVIOR, CLEAR_EXTRACTION, Is(false), "Keep the bytes of all keys in the HSM"),
    for_libraries(option("enable-certificate-storage", BEHAVIOR, CERTIFICATE_STORAGE, Is(true), "Store certificates")),
    for_libraries(option("disable-certificate-storage", BEHAVIOR, CERTIFICATE_STORAGE, Is(false), "Store no certificates")),
    for_libraries(option("enable-ecdh-without-kdf", BEHAVIOR, RAW_ECDH, Is(true), "Allow ECDH without a derivation function")),
    for_libraries(option("aes-key-wrap-mapping", BEHAVIOR, "aes_key_wrap_mapping", Any("MAPPING"), "Wrap with CKM_AES_KEY_WRAP and CKM_AES_KEY_WRAP_PAD as client 3 does")),
    option("log-type", LOGGING, "log_type", OneOf("TYPE", &["term", "file"]), "Where messages go"),
    option("log-file", LOGGING, "log_file", File, "File for messages"),
    option("log-level", LOGGING, "log_level", OneOf("LEVEL", &["error", "warn", "info", "debug", "trace"]), "Least important messages that are written"),
    option("log-rotation", LOGGING, "log_interval", OneOf("INTERVAL", &["never", "hourly", "daily", "weekly"]), "When a new file begins; no effect"),
];

/// Checks the ID of a cluster, which becomes the name of its directory.
fn cluster_id(text: &str) -> Result<String, String> {
    Location::Directory(PathBuf::new()).further(text).map(|_| text.to_owned())
}

impl ClientOption {
    /// Whether a tool has the option.
    pub fn is_known(&self, is_library: bool) -> bool {
        is_library || !self.is_for_libraries
    }

    /// The option as clap reads it.
    pub fn argument(&self) -> Arg {
        let argument = Arg::new(self.name).long(self.name).help(self.help);
        match self.kind {
            Any(name) => argument.value_name(name),
            File => argument.value_name("FILE"),
            Id => argument.value_name("CLUSTER ID").value_parser(cluster_id),
            OneOf(name, words) => {
                argument.value_name(name).value_parser(words.to_vec()).ignore_case(true)
            }
            Is(_) => {
                let is_same = |it: &&Self| it.field == self.field && it.name != self.name;
                let others = OPTIONS.iter().filter(is_same).map(|other| other.name);
                argument.action(ArgAction::SetTrue).conflicts_with_all(others)
            }
        }
    }

    /// The value that the arguments give the option.
    pub fn value(&self, arguments: &ArgMatches) -> Option<Value> {
        let text = || arguments.try_get_one::<String>(self.name).ok()?.cloned();
        match self.kind {
            // The clients read the file from any directory.
            File => text().map(|file| match std::path::absolute(&file) {
                Ok(path) => path.to_string_lossy().into(),
                Err(_) => file.into(),
            }),
            Any(_) | Id => text().map(Value::from),
            OneOf(..) => text().map(|word| word.to_lowercase().into()),
            Is(value) => {
                let is_given = arguments.try_get_one::<bool>(self.name).ok()? == Some(&true);
                is_given.then(|| value.into())
            }
        }
    }
}
