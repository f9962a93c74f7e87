//! The Client SDK 5 configuration file, which `configure-cli` and `configure-pkcs11` edit. It lists
//! the clusters to connect to and sets the client's options.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::client_certificate::CertificateFiles;
use crate::clients::Clients;
use crate::ineffective::closest_match;
use crate::options::Options;
use crate::read_whole::read_text;
use crate::text::without_string;
use crate::typography;

/// The placeholder for an HSM's address in the configuration file that AWS ships.
pub const NO_ADDRESS: &str = "%%HSM_IP_ADDRESS%%";

/// The parts of the configuration file that kmu uses. Other settings are ignored.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct ClientFile {
    clusters: Vec<Entry>,
    /// The file's `logging` section, which applies to all clusters.
    pub logging: Logging,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Entry {
    cluster: Cluster,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Cluster {
    cluster_id: Option<String>,
    servers: Vec<Server>,
    options: Switches,
    #[serde(flatten)]
    certificate: CertificateFiles,
}

/// The address of an HSM.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Server {
    #[serde(default)]
    hostname: String,
    /// The HSM's port. Any JSON value is accepted, because kmu never connects to it.
    #[serde(default = "default_port")]
    port: Value,
}

fn default_port() -> Value {
    2223.into()
}

/// The options that the client's configuration file can set but a cluster file can't.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Behaviour {
    /// Whether ECDSA accepts a hash that is weaker than the key, even in FIPS mode.
    pub takes_weak_hashes: bool,
    /// Whether Java programs can read the key material of extractable keys.
    pub extracts_keys: bool,
    /// Whether retries are off, so that a request to a busy HSM is sent only once.
    pub asks_once: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum RetryMode {
    Off,
    #[default]
    Standard,
    #[serde(other)]
    Unknown,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Switches {
    disable_key_availability_check: Option<bool>,
    enable_certificate_storage: Option<bool>,
    ecdh_without_kdf: Option<bool>,
    enable_ecdsa_with_weak_hash: Option<bool>,
    enable_clear_key_extraction_in_software: Option<bool>,
    default_retry_mode: Option<RetryMode>,
    /// Makes `CKM_AES_KEY_WRAP` and `CKM_AES_KEY_WRAP_PAD` work as in Client SDK 3. Any non-null
    /// value turns this on, because AWS doesn't document the valid values.
    aes_key_wrap_mapping: Option<IgnoredAny>,
    /// Options that kmu doesn't use, including misspelled ones.
    #[serde(flatten)]
    others: BTreeMap<String, IgnoredAny>,
}

impl Switches {
    /// The known option names, used to suggest corrections for typos.
    const NAMES: [&str; 7] = [
        "aes_key_wrap_mapping",
        "default_retry_mode",
        "disable_key_availability_check",
        "ecdh_without_kdf",
        "enable_certificate_storage",
        "enable_clear_key_extraction_in_software",
        "enable_ecdsa_with_weak_hash",
    ];

    /// Warns about options that are probably misspelled, and about an unknown retry mode.
    fn check(&self, warn: fn(&dyn Display)) {
        for name in self.others.keys() {
            if let Some(suggestion) = closest_match(&name.replace('-', "_"), Self::NAMES) {
                warn(&format_args!(
                    "the client option {name} has no effect; did you mean {suggestion}?"
                ));
            }
        }
        if self.default_retry_mode == Some(RetryMode::Unknown) {
            warn(&"default_retry_mode must be off or standard; using standard");
        }
    }
}

/// The `logging` section of the configuration file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Logging {
    /// Whether to log to a file or to standard error.
    pub log_type: LogType,
    /// The file to write to when `log_type` is `File`.
    pub log_file: Option<PathBuf>,
    /// The least severe level that is logged.
    pub log_level: Level,
}

/// Where log messages are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogType {
    /// The file named by `log_file`, or standard error if that isn't set. This is the default.
    #[default]
    File,
    /// Standard error, selected by `term` in the configuration file.
    Term,
}

/// The severity of a log message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// The level at which most failed calls are logged.
    Error,
    /// The level for problems that the user should fix.
    Warn,
    /// The default level, used for notices such as "the fault for sign is ignored".
    #[default]
    Info,
    /// The level at which successful calls are logged.
    Debug,
    /// The most verbose level. kmu logs nothing beyond `Debug`.
    Trace,
}

impl ClientFile {
    /// Reads and parses a configuration file.
    ///
    /// # Errors
    /// If the file can't be read or is invalid. The message includes the path.
    pub fn read(file: &Path) -> Result<Self, String> {
        let failed = |reason: String| format!("{}: {reason}", file.display());
        let text = read_text(file).map_err(|error| failed(error.to_string()))?;
        Self::parse(&text).map_err(failed)
    }

    /// Parses a configuration that a program built at run time, in the same format as the file.
    ///
    /// # Errors
    /// If the text is invalid.
    pub fn from_text(text: &str) -> Result<Self, String> {
        let mut content = Self::parse(text)?;
        // Test suites pass arbitrary paths to Java's `withHsmCAFilePath`. Drop the path, so that a
        // missing CA file isn't an error.
        for entry in &mut content.clusters {
            entry.cluster.certificate.hsm_ca_file = None;
        }
        Ok(content)
    }

    fn parse(text: &str) -> Result<Self, String> {
        serde_json::from_str(text)
            .map_err(|error| typography::explain(&without_string(&error.to_string()), text))
    }

    /// Checks that no cluster still has the placeholder address.
    ///
    /// # Errors
    /// If one does. The message says how to set an address.
    pub fn check_addresses(&self) -> Result<(), String> {
        self.check_addresses_of("configure-pkcs11")
    }

    /// Checks that no cluster still has the placeholder address. `configure` is the name of the
    /// tool that the error message suggests running, such as `configure-jce`.
    ///
    /// # Errors
    /// As [`ClientFile::check_addresses`].
    pub fn check_addresses_of(&self, configure: &str) -> Result<(), String> {
        let mut servers = self.clusters.iter().flat_map(|entry| &entry.cluster.servers);
        if servers.any(|server| server.hostname == NO_ADDRESS) {
            return Err(format!(
                "Config key hostname has invalid value {NO_ADDRESS}: set any address with \
                 {configure} -a 10.0.0.1"
            ));
        }
        Ok(())
    }

    /// The HSM addresses of each configured cluster.
    pub fn servers(&self) -> impl Iterator<Item = &[Server]> {
        self.clusters.iter().map(|entry| &entry.cluster.servers[..])
    }

    /// Returns each configured cluster's `Behaviour` options, in file order.
    pub fn behaviours(&self) -> impl Iterator<Item = Behaviour> {
        let options = self.clusters.iter().map(|entry| &entry.cluster.options);
        options.map(|options| Behaviour {
            takes_weak_hashes: options.enable_ecdsa_with_weak_hash == Some(true),
            extracts_keys: options.enable_clear_key_extraction_in_software == Some(true),
            asks_once: options.default_retry_mode == Some(RetryMode::Off),
        })
    }

    /// Returns the options for opening each configured cluster, in file order.
    ///
    /// A cluster that is already stored under its ID (see [`Options::location`]) stays there,
    /// wherever it is in the list. Of the others, the first uses the user's default location, and
    /// the rest are stored under their IDs. The default location isn't tied to an ID, so a new
    /// cluster that is listed first takes it over.
    ///
    /// # Errors
    /// If the file lists no cluster, or a database can't be reached.
    pub fn clusters(&self, options: &Options) -> Result<Vec<Options>, String> {
        if self.clusters.is_empty() {
            return Err(String::from("the configuration names no cluster"));
        }

        let mut default_is_taken = false;
        let mut clusters = Vec::new();
        for Entry { cluster } in &self.clusters {
            cluster.options.check(options.warn);

            let mut cluster_options = cluster.options_under_id(options);
            if !is_stored(&cluster_options)? && !default_is_taken {
                // Use the default location instead of the one under the cluster's ID.
                cluster_options.is_further = false;
                default_is_taken = true;
            }
            clusters.push(cluster_options);
        }
        Ok(clusters)
    }
}

impl Cluster {
    /// The options that open this cluster under its ID, rather than in the default location.
    fn options_under_id(&self, defaults: &Options) -> Options {
        let switches = &self.options;
        let clients = Clients {
            key_availability_check: switches.disable_key_availability_check.map(|is_off| !is_off),
            certificate_storage: switches.enable_certificate_storage,
            ecdh_without_kdf: switches.ecdh_without_kdf,
            // Any value turns this on, because AWS doesn't document the valid ones.
            key_wrap_mapping: switches.aes_key_wrap_mapping.map(|_| true),
            library: defaults.clients.library,
        };

        Options {
            cluster_id: self.cluster_id.clone(),
            is_further: true,
            clients,
            certificate: self.certificate.clone(),
            ..defaults.clone()
        }
    }
}

/// Whether the cluster that `options` selects is already stored.
fn is_stored(options: &Options) -> Result<bool, String> {
    if options.ephemeral {
        return Ok(false);
    }

    // An invalid ID isn't an error yet: the default cluster needs no ID, and the others report it
    // when they are opened.
    let Ok(location) = options.location() else { return Ok(false) };
    location.exists(options.lock_timeout).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Configures clusters with the given IDs and returns their directories relative to `state`.
    fn places(state: &Path, ids: &[&str]) -> Vec<String> {
        let entry = |id: &&str| format!(r#"{{"cluster": {{"cluster_id": "{id}"}}}}"#);
        let entries: Vec<_> = ids.iter().map(entry).collect();
        let text = format!(r#"{{"clusters": [{}]}}"#, entries.join(","));
        let file: ClientFile = serde_json::from_str(&text).unwrap();
        let options = Options { state: Some(state.into()), ..Options::default() };
        let place = |options: &Options| {
            let location = options.location().unwrap();
            let place = location.directory().unwrap().strip_prefix(state).unwrap().to_owned();
            place.to_str().unwrap().to_owned()
        };
        file.clusters(&options).unwrap().iter().map(place).collect()
    }

    #[test]
    fn existing_cluster_keeps_its_directory_when_the_cluster_list_is_reordered() {
        let directory = tempfile::tempdir().unwrap();
        let state = directory.path();
        assert_eq!(places(state, &["a"]), [""]);
        assert_eq!(places(state, &["any text"]), [""]);
        assert_eq!(places(state, &["a", "b", "c"]), ["", "clusters/b", "clusters/c"]);
        std::fs::create_dir_all(state.join("clusters/b")).unwrap();
        std::fs::write(state.join("clusters/b/cluster.sqlite"), "").unwrap();
        assert_eq!(places(state, &["b", "a"]), ["clusters/b", ""]);
        assert_eq!(places(state, &["b"]), ["clusters/b"]);
        assert_eq!(places(state, &["c", "b"]), ["", "clusters/b"]);
    }

    #[test]
    fn known_option_names_match_the_struct_fields() {
        for name in Switches::NAMES {
            let switches: Switches = serde_json::from_str(&format!("{{{name:?}: null}}")).unwrap();
            assert!(switches.others.is_empty(), "{name}");
        }
        let fields = format!("{:?}", Switches::default());
        assert_eq!(fields.matches("None").count(), Switches::NAMES.len());
    }

    #[test]
    fn known_client_options_are_parsed_and_unknown_ones_ignored() {
        let text = r#"{"clusters": [{"type": "hsm1", "cluster": {"options": {
            "disable_key_availability_check": true, "ecdh_without_kdf": true,
            "enable_ecdsa_with_weak_hash": true, "default_retry_mode": "off", "other": 7}}}],
            "logging": {"log_type": "term", "log_level": "debug", "log_interval": "daily"}}"#;
        let file: ClientFile = serde_json::from_str(text).unwrap();
        let clusters = file.clusters(&Options { ephemeral: true, ..Options::default() }).unwrap();
        let expected = Clients {
            key_availability_check: Some(false),
            ecdh_without_kdf: Some(true),
            ..Clients::default()
        };
        assert_eq!(clusters[0].clients, expected);
        let behaviour = file.behaviours().next().unwrap();
        assert!(behaviour.takes_weak_hashes && behaviour.asks_once && !behaviour.extracts_keys);
        assert_eq!((file.logging.log_type, file.logging.log_level), (LogType::Term, Level::Debug));
    }
}
