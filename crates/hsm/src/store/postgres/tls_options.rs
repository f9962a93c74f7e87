//! The TLS options of a connection URL, which mean the same as in `psql`.

use std::path::PathBuf;

use rustls::SupportedProtocolVersion;
use rustls::version::{TLS12, TLS13};

use super::options::{ConnectionOptions, name_of};

/// The values of `sslmode`, from the weakest to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TlsMode {
    Disable,
    /// Tries TLS, and falls back to plaintext. `sslmode=allow` also maps to this, although libpq
    /// tries plaintext first in that mode.
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

/// The values of `ssl_min_protocol_version` and `ssl_max_protocol_version`, oldest first, each with
/// its rustls equivalent, if any.
const VERSIONS: [(&str, Option<&SupportedProtocolVersion>); 4] =
    [("TLSv1", None), ("TLSv1.1", None), ("TLSv1.2", Some(&TLS12)), ("TLSv1.3", Some(&TLS13))];

/// The certificates that the server's certificate is verified against.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Roots {
    /// `sslrootcert` isn't set, so the certificates in `~/.postgresql/root.crt` are used. If that
    /// file doesn't exist, `sslmode=verify-full` uses the system's root certificates.
    Default,
    System,
    File(PathBuf),
}

/// How connections are encrypted and authenticated.
#[derive(Clone)]
pub struct TlsOptions {
    pub mode: TlsMode,
    pub roots: Roots,
    pub versions: Vec<&'static SupportedProtocolVersion>,
    /// Whether the server's name is sent unencrypted (SNI).
    pub sends_name: bool,
    /// Whether the client presents its certificate, if it has one.
    pub sends_certificate: bool,
    /// The `sslcert` file. `None` means `~/.postgresql/postgresql.crt`.
    pub certificate: Option<PathBuf>,
    /// The `sslkey` file. `None` means `~/.postgresql/postgresql.key`.
    pub key: Option<PathBuf>,
}

impl TlsOptions {
    /// Parses the TLS options and removes them from `options`. TLS is disabled if there is no TCP
    /// host.
    pub fn take(options: &mut ConnectionOptions, has_tcp_host: bool) -> Result<Self, String> {
        let roots = match options.remove("sslrootcert").as_deref() {
            None => Roots::Default,
            Some("system") => Roots::System,
            Some(file) => Roots::File(file.into()),
        };

        let requested_mode = take_mode(options, &roots)?;

        // Anyone can get a certificate from a public CA, so the host name must be checked, too.
        if roots == Roots::System && requested_mode != TlsMode::VerifyFull {
            return Err(String::from("sslrootcert=system needs sslmode=verify-full"));
        }

        let mode = if has_tcp_host { requested_mode } else { TlsMode::Disable };
        // `prefer` could fall back to an unencrypted connection, bypassing `sslrootcert`.
        if roots != Roots::Default && mode == TlsMode::Prefer {
            return Err(format!(
                "{} needs sslmode=verify-full, verify-ca or require",
                name_of("sslrootcert")
            ));
        }

        Ok(Self {
            mode,
            roots,
            versions: take_versions(options)?,
            sends_name: take_switch(options, "sslsni", Switch { off: "0", on: "1" })?,
            sends_certificate: take_switch(
                options,
                "sslcertmode",
                Switch { off: "disable", on: "allow" },
            )?,
            certificate: options.remove("sslcert").map(PathBuf::from),
            key: options.remove("sslkey").map(PathBuf::from),
        })
    }
}

/// Removes `sslmode` from `options` and parses it. Its default depends on `roots`.
fn take_mode(options: &mut ConnectionOptions, roots: &Roots) -> Result<TlsMode, String> {
    match options.remove("sslmode").as_deref() {
        None if *roots == Roots::System => Ok(TlsMode::VerifyFull),
        None | Some("allow" | "prefer") => Ok(TlsMode::Prefer),
        Some("disable") => Ok(TlsMode::Disable),
        Some("require") => Ok(TlsMode::Require),
        Some("verify-ca") => Ok(TlsMode::VerifyCa),
        Some("verify-full") => Ok(TlsMode::VerifyFull),
        Some(_) => {
            let modes = "disable, allow, prefer, require, verify-ca or verify-full";
            Err(format!("{} must be {modes}", name_of("sslmode")))
        }
    }
}

/// How a boolean option spells its two values.
#[derive(Clone, Copy)]
struct Switch {
    off: &'static str,
    on: &'static str,
}

/// Removes a boolean option from `options` and returns its value, which defaults to true.
fn take_switch(
    options: &mut ConnectionOptions,
    option: &str,
    Switch { off, on }: Switch,
) -> Result<bool, String> {
    match options.remove(option) {
        None => Ok(true),
        Some(value) if value == on => Ok(true),
        Some(value) if value == off => Ok(false),
        Some(_) => Err(format!("kmu supports {} only as {off} or {on}", name_of(option))),
    }
}

/// Removes the minimum and maximum TLS version from `options`, and returns the versions in that
/// range.
fn take_versions(
    options: &mut ConnectionOptions,
) -> Result<Vec<&'static SupportedProtocolVersion>, String> {
    const MIN: &str = "ssl_min_protocol_version";
    const MAX: &str = "ssl_max_protocol_version";
    let oldest_index = take_version(options, MIN, "TLSv1.2")?;
    let newest_index = take_version(options, MAX, "TLSv1.3")?;

    // A reversed range is empty. Versions that rustls doesn't implement are left out.
    let range = VERSIONS.get(oldest_index..=newest_index).unwrap_or_default();
    let versions: Vec<_> = range.iter().filter_map(|(_name, version)| *version).collect();

    if versions.is_empty() {
        let min = name_of(MIN);
        let max = name_of(MAX);
        return Err(format!("{max} must be at least TLSv1.2, and at least {min}"));
    }
    Ok(versions)
}

/// Removes a TLS version from `options`, and returns its index in [`VERSIONS`].
fn take_version(
    options: &mut ConnectionOptions,
    option: &str,
    default: &str,
) -> Result<usize, String> {
    let value = options.remove(option).unwrap_or_else(|| default.to_owned());
    let index = VERSIONS.iter().position(|(name, _)| name.eq_ignore_ascii_case(&value));
    index.ok_or_else(|| format!("{} must be a version such as TLSv1.3", name_of(option)))
}
