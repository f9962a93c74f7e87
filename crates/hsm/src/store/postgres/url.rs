//! Parses the URL of a cluster in PostgreSQL: `postgresql://user@host/database?cluster=NAME`. It
//! accepts the same options and environment variables as `psql`.

use std::fmt;
use std::path::PathBuf;

use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use tokio_postgres::Config;
use tokio_postgres::config::{Host, SslMode};
use zeroize::Zeroizing;

use super::options::{self, ConnectionOptions};
use super::tls_options::{TlsMode, TlsOptions};
use crate::store::cluster_name::check_name;

const SCHEMES: [&str; 2] = ["postgresql://", "postgres://"];

/// The error message for a malformed URL.
///
/// URL errors quote nothing from the URL except known option names, because a typo such as a
/// missing `@` can make the password parse as another part of the URL.
pub const FORM: &str = "a database is written as postgresql://user@host/database (if this is a \
                        directory, write ./ before its name)";

pub(super) const DEFAULT_PORT: u16 = 5432;

const DEFAULT_CLUSTER: &str = "main";

/// The characters to percent-encode when displaying a URL.
const RESERVED: &AsciiSet =
    &CONTROLS.add(b' ').add(b'%').add(b'/').add(b'?').add(b'@').add(b':').add(b'&').add(b'=');

/// A parsed PostgreSQL URL: the connection settings and the cluster name.
#[derive(Clone)]
pub struct Url {
    /// The configuration for each host, in the order in which they are listed.
    pub(super) hosts: Vec<Config>,
    cluster: String,
    pub(super) tls: TlsOptions,
    /// The password file, if it isn't the default one.
    pub(super) password_file: Option<PathBuf>,
}

impl Url {
    /// Parses a URL, and fills in missing options from environment variables.
    ///
    /// # Errors
    /// A message for the user that says what is wrong.
    pub fn parse(text: &str) -> Result<Self, String> {
        Self::complete(options_of(text)?, |name| std::env::var(name).ok())
    }

    /// Builds the connection settings from a URL's `options`. `variable` looks up the environment
    /// variables that supply missing ones.
    fn complete(
        mut options: ConnectionOptions,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, String> {
        options::complete(&mut options, variable)?;
        let cluster = options.remove("cluster").unwrap_or_else(|| DEFAULT_CLUSTER.to_owned());
        check_name(&cluster).map_err(|reason| format!("the URL's cluster {reason}"))?;
        let password_file = options.remove("passfile").map(PathBuf::from);

        normalize_target_session(&mut options)?;

        let host_names = options.get("host").or(options.get("hostaddr")).cloned();
        let host_names = host_names.ok_or("the URL names no host, and PGHOST is not set")?;
        let has_tcp_host = !host_names.split(',').all(is_socket);
        let tls = TlsOptions::take(&mut options, has_tcp_host)?;
        Ok(Self {
            hosts: host_configs(&host_names, options, tls.mode)?,
            cluster,
            tls,
            password_file,
        })
    }

    /// The URL of another cluster in the same database.
    pub(in crate::store) fn for_cluster(self, name: &str) -> Self {
        Self { cluster: name.to_owned(), ..self }
    }

    /// The name of the schema that holds the cluster's tables.
    pub(super) fn schema(&self) -> String {
        format!("kmu_{}", self.cluster)
    }
}

/// Builds a `Config` for each host in the comma-separated list `names`.
fn host_configs(
    names: &str,
    mut options: ConnectionOptions,
    mode: TlsMode,
) -> Result<Vec<Config>, String> {
    let password = options.remove("password").map(Zeroizing::new);
    let addresses = options.remove("hostaddr");
    let ports = options.remove("port").unwrap_or_default();
    let host_count = names.split(',').count();

    let mut configs = Vec::new();
    for (index, name) in names.split(',').enumerate() {
        // Overwrite the previous host's values. All other options are the same for every host.
        options.insert(String::from("host"), name.to_owned());
        let port = value_for_host("port", &ports, index, host_count)?;
        options.insert(String::from("port"), port.to_owned());
        if let Some(addresses) = &addresses {
            let address = value_for_host("hostaddr", addresses, index, host_count)?;
            options.insert(String::from("hostaddr"), address.to_owned());
        }

        let mut config = parse_config(&options)?;
        if let Some(password) = &password {
            config.password(password.as_bytes());
        }

        config.ssl_mode(ssl_mode(name, mode));
        configs.push(config);
    }
    Ok(configs)
}

fn parse_config(options: &ConnectionOptions) -> Result<Config, String> {
    let connection_string: String =
        options.iter().map(|(option, value)| quoted(option, value)).collect();
    connection_string.parse::<Config>().map_err(|error| super::describe(&error))
}

/// Validates `target_session_attrs`, and translates it for tokio-postgres.
fn normalize_target_session(options: &mut ConnectionOptions) -> Result<(), String> {
    let Some(target) = options.get_mut("target_session_attrs") else { return Ok(()) };
    match target.as_str() {
        // tokio-postgres doesn't know this value.
        "primary" => *target = String::from("read-write"),
        "any" | "read-write" | "read-only" => {}
        _ => {
            let reason = "target_session_attrs is any, primary or read-write here: kmu must write \
                          to the server";
            return Err(String::from(reason));
        }
    }
    Ok(())
}

/// Whether tokio-postgres should use TLS for `host`. The certificate is verified separately.
fn ssl_mode(host: &str, mode: TlsMode) -> SslMode {
    if is_socket(host) {
        return SslMode::Disable;
    }

    match mode {
        TlsMode::Disable => SslMode::Disable,
        TlsMode::Prefer => SslMode::Prefer,
        TlsMode::Require | TlsMode::VerifyCa | TlsMode::VerifyFull => SslMode::Require,
    }
}

/// Whether `host` is a Unix socket directory. Socket connections never use TLS.
fn is_socket(host: &str) -> bool {
    host.starts_with('/')
}

/// Parses a URL into options, including the user, password, hosts, ports and database. If an option
/// is given twice, the last value wins.
fn options_of(text: &str) -> Result<ConnectionOptions, String> {
    let parts = UrlParts::split(text)?;
    let (hosts, ports): (Vec<_>, Vec<_>) = parts.hosts.split(',').map(host_and_port).unzip();

    let mut options = ConnectionOptions::new();
    for (name, raw_value) in [
        ("user", parts.user),
        ("password", parts.password),
        ("host", &hosts.join(",")),
        ("port", &ports.join(",")),
        ("dbname", parts.database),
    ] {
        if !raw_value.is_empty() {
            let value = decode(raw_value)?;
            check_separators(name, raw_value)?;
            options.insert(name.to_owned(), value);
        }
    }

    add_parameters(&mut options, parts.query)?;
    Ok(options)
}

/// The parts of `postgresql://user:password@hosts/database?query`, still percent-encoded. A missing
/// part is empty.
struct UrlParts<'a> {
    user: &'a str,
    password: &'a str,
    hosts: &'a str,
    database: &'a str,
    query: &'a str,
}

impl<'a> UrlParts<'a> {
    /// Splits `postgresql://user:password@hosts/database?query` into its parts, without decoding
    /// them.
    fn split(url: &'a str) -> Result<Self, String> {
        let rest = SCHEMES.iter().find_map(|scheme| url.strip_prefix(scheme)).ok_or(FORM)?;

        let (credentials, rest) = split_credentials(rest);
        if credentials.contains('@') {
            return Err(String::from("write an @ in the user name or the password as %40"));
        }

        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        let (endpoint, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (hosts, database) = endpoint.split_once('/').unwrap_or((endpoint, ""));
        // An unescaped `/` in the credentials makes the rest of them look like the database name.
        if database.contains('@') {
            return Err(String::from("write a / in the user name or the password as %2F"));
        }
        Ok(Self { user, password, hosts, database, query })
    }
}

/// Splits a URL without its scheme into `user:password`, which may be empty, and the rest.
fn split_credentials(url: &str) -> (&str, &str) {
    // The credentials end at the last `@` before the first `/`. A `?` doesn't end the search,
    // because a password may contain one.
    let before_slash = url.split('/').next().unwrap_or_default();
    match before_slash.rfind('@') {
        Some(at_sign) => (&url[..at_sign], &url[at_sign + 1..]),
        None => ("", url),
    }
}

/// Adds the options from a URL's query string, such as `sslmode=require&cluster=test`.
fn add_parameters(options: &mut ConnectionOptions, query: &str) -> Result<(), String> {
    let parameters = query.split('&').filter(|parameter| !parameter.is_empty());
    for (index, parameter) in parameters.enumerate() {
        let (raw_name, raw_value) = parameter.split_once('=').unwrap_or((parameter, ""));
        let name = decode(raw_name)?;
        let decoded_value = decode(raw_value)?;

        let Some((option, value)) = options::resolve(&name, &decoded_value) else {
            return Err(format!(
                "the URL has an unknown option, number {} after the ?: see \
                 docs/guides/shared-cluster.md. Write an & in a value as %26",
                index + 1
            ));
        };
        check_separators(&name, raw_value)?;

        // JDBC URLs often combine `ssl=true` with a stricter `sslmode`, which must take precedence.
        let verifies = options.get("sslmode").is_some_and(|mode| mode.starts_with("verify-"));
        if name == "ssl" && verifies {
            continue;
        }
        options.insert(option.to_owned(), value.to_owned());
    }
    Ok(())
}

fn decode(text: &str) -> Result<String, String> {
    let decoded = percent_decode_str(text).decode_utf8();
    decoded.map(String::from).map_err(|_| String::from("the URL is not UTF-8"))
}

/// Rejects an unescaped `=` in a value. It suggests a wrong separator, as in
/// `user=ann;password=secret`, where the password would be displayed as part of the user name.
/// `password` and `options` are exempt: they are never displayed, and often contain `=`.
fn check_separators(name: &str, raw_value: &str) -> Result<(), String> {
    if raw_value.contains('=') && !["password", "options"].contains(&name) {
        return Err(format!(
            "the URL's {name} has an =: write it as %3D, and separate options by &"
        ));
    }
    Ok(())
}

fn host_and_port(text: &str) -> (&str, &str) {
    // An IPv6 address contains colons, so it is written in brackets, as in `[::1]:5432`.
    match text.strip_prefix('[').and_then(|text| text.split_once(']')) {
        Some((address, port)) => (address, port.strip_prefix(':').unwrap_or(port)),
        None => text.split_once(':').unwrap_or((text, "")),
    }
}

/// Picks the value for host number `host_index` from a comma-separated list. A single value applies
/// to all hosts.
fn value_for_host<'a>(
    option: &str,
    list: &'a str,
    host_index: usize,
    hosts: usize,
) -> Result<&'a str, String> {
    let parts: Vec<_> = list.split(',').collect();
    match parts.as_slice() {
        [only] => Ok(only),
        parts if parts.len() == hosts => Ok(parts[host_index]),
        parts => {
            let count = parts.len();
            Err(format!("{option} has {count} values, which isn't the number of hosts, {hosts}"))
        }
    }
}

/// Formats an option in libpq's keyword/value syntax.
fn quoted(name: &str, value: &str) -> String {
    format!("{name}='{}' ", value.replace('\\', "\\\\").replace('\'', "\\'"))
}

/// Formats `host:port`, omitting the default port.
pub(super) fn host_name(config: &Config) -> String {
    let host = match config.get_hosts().first() {
        // Bracket an IPv6 address, so that its colons aren't mistaken for the port separator.
        Some(Host::Tcp(name)) if name.contains(':') => format!("[{name}]"),
        Some(Host::Tcp(name)) => name.clone(),
        Some(Host::Unix(path)) => path.display().to_string(),
        None => String::new(),
    };

    match config.get_ports().first() {
        Some(port) if *port != DEFAULT_PORT => format!("{host}:{port}"),
        _ => host,
    }
}

/// Omits the password.
impl fmt::Display for Url {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // All hosts have the same user and database.
        let config = self.hosts.first();
        let user = config.and_then(Config::get_user).unwrap_or_default();
        let database = config.and_then(Config::get_dbname).unwrap_or_default();
        // Escape the slashes in a socket directory.
        let hosts: Vec<_> =
            self.hosts.iter().map(|host| host_name(host).replace('/', "%2F")).collect();

        formatter.write_str("postgresql://")?;
        if !user.is_empty() {
            write!(formatter, "{}@", utf8_percent_encode(user, RESERVED))?;
        }
        write!(formatter, "{}/{}", hosts.join(","), utf8_percent_encode(database, RESERVED))?;
        write!(formatter, "?cluster={}", self.cluster)
    }
}

impl fmt::Debug for Url {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, formatter)
    }
}

#[cfg(test)]
mod tests {
    use tokio_postgres::config::TargetSessionAttrs;

    use super::*;
    use crate::store::postgres::tls_options::Roots;

    /// Parses a URL with `variables` in place of the real environment.
    fn read(text: &str, variables: &[(&str, &str)]) -> Result<Url, String> {
        let find = |name: &str| variables.iter().find(|(known, _)| *known == name);
        Url::complete(options_of(text)?, |name| find(name).map(|(_, value)| String::from(*value)))
    }

    fn shown(text: &str, variables: &[(&str, &str)]) -> String {
        read(text, variables).map_or_else(|reason| reason, |url| url.to_string())
    }

    #[test]
    fn url_display_omits_the_password() {
        let text = "postgres://ann:s%40cret@a:5433,b/db?sslmode=verify-full&cluster=blue";
        assert_eq!(shown(text, &[]), "postgresql://ann@a:5433,b/db?cluster=blue");
        let url = read(text, &[]).unwrap();
        assert_eq!(url.hosts[1].get_password(), Some(&b"s@cret"[..]));
        assert!(!format!("{url:?}").contains("cret"));
        assert!(url.tls.mode == TlsMode::VerifyFull && url.hosts.len() == 2);
    }

    #[test]
    fn invalid_url_error_explains_the_problem() {
        for (text, reason) in [
            ("postgresql://u:p@ss@h/d", "%40"),
            ("postgresql://h/d?cluster=a%20b", "can't be the name of a cluster"),
            ("postgresql://h/d?cluster=", "can't be the name of a cluster"),
            ("postgresql://h/d?sslmode=verify", "verify-ca or verify-full"),
            ("postgresql://h/d?ssl=false", "unknown option"),
            ("postgresql://h/d?ssl_min_protocol_version=1.3", "a version such as TLSv1.3"),
            ("postgresql://h/d?ssl_max_protocol_version=TLSv1.1", "at least TLSv1.2"),
            ("postgresql://h/d?sslsni=yes", "sslsni"),
            ("postgresql://h/d?gssencmode=require", "only as disable or prefer"),
            ("postgresql://h/d?target_session_attrs=standby", "primary or read-write"),
            ("postgresql://h/d?requirepeer=ann", "requirepeer"),
            ("postgresql://h/d?sslrootcert=ca.crt", "needs sslmode=verify-full"),
            ("postgresql://h/d?sslmode=require&sslrootcert=system", "needs sslmode=verify-full"),
            ("postgresql://ann@h/d?port=1&color=red", "unknown option, number 2"),
            ("postgresql://h/d?port=x", "port"),
            ("postgresql://h,i/d?port=1,2,3", "number of hosts"),
            ("postgresql://h/d?user=%ff", "UTF-8"),
            ("postgresql:///d", "no host"),
            ("Postgresql:/h/d", "is written as"),
        ] {
            assert!(shown(text, &[]).contains(reason), "{text}: {}", shown(text, &[]));
        }
    }

    /// Each URL is malformed, typically by a missing or unescaped delimiter. It must be rejected,
    /// or the password could later be displayed as, say, the database name. The error must not
    /// contain the password either.
    #[test]
    fn url_errors_never_leak_the_password() {
        for text in [
            "postgresql://ann:1/s3cret@h/d",
            "postgresql://ann:1/2?s3cret@h/d",
            "postgresql://ann/s3cret@h/d",
            "postgresql://ann:s3cret/d",
            "postgresql://ann:1@s3cret@h/d",
            "postgresql://ann;password=s3cret@h/d",
            "postgresql://h/d;password=s3cret",
            "postgresql://h/d&password=s3cret",
            "postgresql://h&password=s3cret",
            "postgresql://h/d?password=1&s3cret",
            "postgresql://h/d?password=1&s3cret=2",
            "postgresql://h/d?user=ann;password=s3cret",
            "postgresql://h/d?passfile=a;password=s3cret",
            "postgresql://h/d?password=1&cluster=s3cret%20",
            "postgresql://h/d?sslmode=s3cret",
            "postgresql://h/d?port=s3cret",
            "postgresql://h,i/d?port=s3cret,1,2",
            "postgresql://h/d?hostaddr=s3cret",
            "postgresql://h/d?connect_timeout=s3cret",
            "postgresql://h/d?target_session_attrs=s3cret",
            "postgresql://h/d?gssencmode=s3cret",
            "postgresql://h/d?sslsni=s3cret",
            "PostgreSQL://ann:s3cret@h/d",
        ] {
            let reason = read(text, &[]).err();
            assert!(reason.as_ref().is_some_and(|it| !it.contains("s3cret")), "{text}: {reason:?}");
        }
    }

    #[test]
    fn psql_options_that_have_no_effect_are_accepted() {
        for options in [
            "gssencmode=disable",
            "sslsni=1",
            "sslcompression=0&client_encoding=auto",
            "max_protocol_version=3.0",
            "max_protocol_version=latest&require_auth=",
        ] {
            assert!(read(&format!("postgresql://h/d?{options}"), &[]).is_ok(), "{options}");
        }
        assert!(!read("postgresql://h", &[("PGSSLSNI", "0")]).unwrap().tls.sends_name);
        for (name, expected) in [
            ("primary", TargetSessionAttrs::ReadWrite),
            ("read-write", TargetSessionAttrs::ReadWrite),
            ("any", TargetSessionAttrs::Any),
        ] {
            let url = read(&format!("postgresql://h?target_session_attrs={name}"), &[]).unwrap();
            assert_eq!(url.hosts[0].get_target_session_attrs(), expected);
        }
    }

    #[test]
    fn url_round_trips_through_display() {
        for text in [
            "postgresql://ann@[::1]:9,[fe80::1]/d?cluster=b",
            "postgresql://ann@h,i:7/d?cluster=b",
            "postgresql://a%40b%3Ac@%2Frun%2Fpg:7/d%2Fe?cluster=b",
        ] {
            assert_eq!(shown(text, &[]), text);
        }
    }

    #[test]
    fn environment_variables_supply_options_missing_from_url() {
        let all =
            [("PGHOST", "h,/run/pg"), ("PGPORT", "7"), ("PGUSER", "ann"), ("PGDATABASE", "d")];
        for (text, expected) in [
            ("postgresql://", "ann@h:7,%2Frun%2Fpg:7/d"),
            ("postgresql://bob@i:8/e", "bob@i:8/e"),
            ("postgresql://i", "ann@i:7/d"),
            ("postgresql://i:8?port=9&user=it's", "it's@i:9/d"),
            // As in `psql`, `PGPORT` is ignored if the URL lists several hosts.
            ("postgresql://i,j:9", "ann@i,j:9/d"),
            ("postgresql://[::1]:9/?dbname=e&host=%2Ftmp", "ann@%2Ftmp:9/e"),
        ] {
            assert_eq!(shown(text, &all), format!("postgresql://{expected}?cluster=main"));
        }
        let timeout = |text, variables: &[_]| {
            read(text, variables).unwrap().hosts[0].get_connect_timeout().unwrap().as_secs()
        };
        assert_eq!(timeout("postgresql://h", &[]), 2);
        assert_eq!(timeout("postgresql://h", &[("PGCONNECT_TIMEOUT", "30")]), 30);
        assert_eq!(timeout("postgresql://h?connect_timeout=9", &[("PGCONNECT_TIMEOUT", "30")]), 9);
    }

    #[test]
    fn tls_mode_follows_url_and_environment_but_is_disabled_for_unix_sockets() {
        let full = [("PGSSLMODE", "verify-full"), ("PGSSLROOTCERT", "ca.crt")];
        let url = read("postgresql://h", &full).unwrap();
        assert!(
            url.tls.mode == TlsMode::VerifyFull && url.tls.roots == Roots::File("ca.crt".into())
        );
        assert!(shown("postgresql://h", &full[1..]).contains("needs sslmode=verify-full"));
        for (options, variables, mode) in [
            ("sslmode=disable", &full[..], TlsMode::Disable),
            ("sslrootcert=system", &[], TlsMode::VerifyFull),
            ("ssl=true", &[], TlsMode::Require),
            ("sslmode=verify-ca&ssl=true", &[], TlsMode::VerifyCa),
            ("requiressl=1", &[], TlsMode::Require),
            ("", &[("PGREQUIRESSL", "1")], TlsMode::Require),
        ] {
            let url = read(&format!("postgresql://h?{options}"), variables).unwrap();
            assert_eq!(url.tls.mode, mode, "{options}");
        }
        for variables in [&full[..], &full[1..], &[("PGSSLMODE", "require")]] {
            let url = read("postgresql://%2Frun", variables).unwrap();
            assert_eq!(
                (url.tls.mode, url.hosts[0].get_ssl_mode()),
                (TlsMode::Disable, SslMode::Disable)
            );
        }
    }

    #[test]
    fn unsupported_security_option_is_rejected_and_named_in_the_error() {
        for (variable, value) in [
            ("PGGSSENCMODE", "require"),
            ("PGMINPROTOCOLVERSION", "3.2"),
            ("PGREQUIREAUTH", "scram-sha-256"),
            ("PGREQUIREPEER", "ann"),
            ("PGSERVICE", "production"),
            ("PGSSLCERTMODE", "require"),
            ("PGSSLCRL", "root.crl"),
            ("PGSSLCRLDIR", "lists"),
        ] {
            let reason = read("postgresql://h", &[(variable, value)]).unwrap_err();
            assert!(reason.contains(variable), "{reason}");
        }
    }

    #[test]
    fn option_aliases_are_accepted() {
        let config = |options: &str, variables: &[_]| {
            read(&format!("postgresql://h?{options}"), variables).unwrap().hosts.remove(0)
        };
        for options in ["keepalives_count=3", "keepalives_retries=3"] {
            assert_eq!(config(options, &[]).get_keepalives_retries(), Some(3));
        }
        for (variables, name) in [(&[][..], "mine"), (&[("PGAPPNAME", "other")], "other")] {
            let config = config("fallback_application_name=mine", variables);
            assert_eq!(config.get_application_name(), Some(name));
        }
    }
}
