//! The connection options that `psql` accepts, and the environment variables that provide defaults.

use std::collections::BTreeMap;

/// Maps option names to values.
pub type ConnectionOptions = BTreeMap<String, String>;

/// The environment variables, and the options that they set.
const VARIABLES: [(&str, &str); 30] = [
    ("PGHOST", "host"),
    ("PGHOSTADDR", "hostaddr"),
    ("PGPORT", "port"),
    ("PGDATABASE", "dbname"),
    ("PGUSER", "user"),
    ("PGPASSWORD", "password"),
    ("PGPASSFILE", "passfile"),
    ("PGSERVICE", "service"),
    ("PGOPTIONS", "options"),
    ("PGAPPNAME", "application_name"),
    ("PGSSLMODE", "sslmode"),
    ("PGSSLNEGOTIATION", "sslnegotiation"),
    ("PGSSLROOTCERT", "sslrootcert"),
    ("PGSSLCERT", "sslcert"),
    ("PGSSLKEY", "sslkey"),
    ("PGSSLCERTMODE", "sslcertmode"),
    ("PGSSLCRL", "sslcrl"),
    ("PGSSLCRLDIR", "sslcrldir"),
    ("PGSSLSNI", "sslsni"),
    ("PGSSLMINPROTOCOLVERSION", "ssl_min_protocol_version"),
    ("PGSSLMAXPROTOCOLVERSION", "ssl_max_protocol_version"),
    ("PGMINPROTOCOLVERSION", "min_protocol_version"),
    ("PGMAXPROTOCOLVERSION", "max_protocol_version"),
    ("PGGSSENCMODE", "gssencmode"),
    ("PGCHANNELBINDING", "channel_binding"),
    ("PGREQUIREAUTH", "require_auth"),
    ("PGREQUIREPEER", "requirepeer"),
    ("PGCONNECT_TIMEOUT", "connect_timeout"),
    ("PGTARGETSESSIONATTRS", "target_session_attrs"),
    ("PGLOADBALANCEHOSTS", "load_balance_hosts"),
];

/// Supported options that have no environment variable.
const MORE_OPTIONS: [&str; 7] = [
    "cluster",
    "fallback_application_name",
    "keepalives",
    "keepalives_idle",
    "keepalives_interval",
    "keepalives_retries",
    "tcp_user_timeout",
];

/// Options that kmu doesn't implement, each with the values that are safe to ignore. Any other
/// value is an error, because ignoring it could drop a security check.
const UNSUPPORTED: [(&str, &[&str]); 12] = [
    ("client_encoding", &["auto", "UTF8"]),
    ("gssdelegation", &["0"]),
    ("gssencmode", &["disable", "prefer"]),
    ("max_protocol_version", &["3.0", "3.2", "latest"]),
    ("min_protocol_version", &["3.0"]),
    ("require_auth", &[]),
    ("requirepeer", &[]),
    ("service", &[]),
    ("sslcompression", &["0"]),
    ("sslcrl", &[]),
    ("sslcrldir", &[]),
    ("sslpassword", &[]),
];

/// Options that count as unset when empty, since URL templates often leave them blank. As in
/// `psql`, an empty value still overrides the environment variable.
const UNSET_IF_EMPTY: [&str; 13] = [
    "client_encoding",
    "gssdelegation",
    "require_auth",
    "requirepeer",
    "ssl_max_protocol_version",
    "ssl_min_protocol_version",
    "sslcert",
    "sslcompression",
    "sslcrl",
    "sslcrldir",
    "sslkey",
    "sslpassword",
    "sslrootcert",
];

/// Defaults for options that neither the URL nor the environment sets. Times are in seconds.
const DEFAULTS: [(&str, &str); 3] =
    [("application_name", "kmu"), ("connect_timeout", "2"), ("keepalives_idle", "60")];

/// Maps a URL parameter to its canonical option name and value. Returns `None` if it is unknown.
pub fn resolve<'a>(name: &'a str, value: &'a str) -> Option<(&'a str, &'a str)> {
    let is_known = VARIABLES.iter().any(|(_, option)| *option == name)
        || UNSUPPORTED.iter().any(|(option, _)| *option == name)
        || MORE_OPTIONS.contains(&name);
    match (name, value) {
        // These are the JDBC and legacy libpq forms of `sslmode`.
        ("ssl", "true") | ("requiressl", "1") => Some(("sslmode", "require")),
        ("requiressl", "0") => Some(("sslmode", "prefer")),
        ("client_encoding", _) if is_utf8(value) => Some((name, "UTF8")),
        // tokio-postgres has its own name for this option.
        ("keepalives_count", _) => Some(("keepalives_retries", value)),
        _ if is_known => Some((name, value)),
        _ => None,
    }
}

/// Whether PostgreSQL accepts `encoding` as a name for UTF-8. It ignores case and punctuation.
fn is_utf8(encoding: &str) -> bool {
    let name = encoding.replace(|c: char| !c.is_ascii_alphanumeric(), "").to_ascii_lowercase();
    name == "utf8" || name == "unicode"
}

/// Fills in missing options from environment variables and defaults, and removes options that have
/// no effect.
///
/// # Errors
/// If an option asks for something that kmu doesn't implement.
pub fn complete(
    options: &mut ConnectionOptions,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<(), String> {
    fill_missing(options, variable);

    for option in UNSET_IF_EMPTY {
        if options.get(option).is_some_and(String::is_empty) {
            options.remove(option);
        }
    }

    remove_unsupported(options)
}

/// Fills in the options that the URL doesn't set. Earlier sources take precedence over later ones.
fn fill_missing(options: &mut ConnectionOptions, variable: impl Fn(&str) -> Option<String>) {
    for (name, option) in VARIABLES {
        if let Some(value) = variable(name) {
            fill(options, option, value);
        }
    }
    if variable("PGREQUIRESSL").is_some_and(|value| value.starts_with('1')) {
        fill(options, "sslmode", String::from("require"));
    }

    if let Some(name) = options.remove("fallback_application_name") {
        fill(options, "application_name", name);
    }
    // A process may have no user name. The URL or `PGUSER` must then supply one.
    if let Ok(user) = whoami::username() {
        fill(options, "user", user);
    }

    for (option, value) in DEFAULTS {
        fill(options, option, value.to_owned());
    }
}

/// Sets `option`, unless it is already set or `value` is empty.
fn fill(options: &mut ConnectionOptions, option: &str, value: String) {
    if !value.is_empty() {
        options.entry(option.to_owned()).or_insert(value);
    }
}

/// Removes the options that kmu doesn't implement. Fails if a value isn't safe to ignore.
fn remove_unsupported(options: &mut ConnectionOptions) -> Result<(), String> {
    for (option, safe_values) in UNSUPPORTED {
        let Some(value) = options.remove(option) else { continue };
        if safe_values.is_empty() {
            return Err(format!("kmu doesn't support {}: remove it", name_of(option)));
        }
        if !safe_values.contains(&value.as_str()) {
            let choices = safe_values.join(" or ");
            return Err(format!("kmu supports {} only as {choices}", name_of(option)));
        }
    }
    Ok(())
}

/// Formats an option's name for error messages. Includes its environment variable, since the value
/// may have come from either.
pub fn name_of(option: &str) -> String {
    match VARIABLES.iter().find(|(_, known)| *known == option) {
        Some((variable, _)) => format!("{option} ({variable})"),
        None => option.to_owned(),
    }
}
