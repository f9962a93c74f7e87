//! Looks up the database password in `~/.pgpass` when neither the URL nor the environment has one.

use std::path::{Path, PathBuf};

use tokio_postgres::Config;
use tokio_postgres::config::Host;
use zeroize::Zeroizing;

use super::url::{DEFAULT_PORT, Url};

/// PostgreSQL's default socket directories. In `.pgpass`, the host name `localhost` matches them.
const SOCKET_DIRECTORIES: [&str; 2] = ["/tmp", "/var/run/postgresql"];

/// Returns the password for `config` from the password file (`~/.pgpass` by default). Fails if the
/// password is found in a file that other users can access.
pub fn find(config: &Config, url: &Url) -> Result<Option<Zeroizing<String>>, String> {
    let Some(file) = url.password_file.clone().or_else(default_file) else {
        return Ok(None);
    };

    // A missing or unreadable file isn't an error, because the server may not require a password.
    let Ok(text) = std::fs::read(&file).map(Zeroizing::new) else { return Ok(None) };

    // Lines may end with LF, CRLF or CR.
    let lines = text.split(|byte| b"\r\n".contains(byte));
    let mut lines = lines.filter_map(|line| str::from_utf8(line).ok());
    let wanted = accepted_field_values(config);
    let password = lines.find_map(|line| password_if_matching(line, &wanted));
    if password.is_some() && is_open_to_others(&file) {
        return Err(format!("others may read {}: run chmod 600 on it first", file.display()));
    }
    Ok(password)
}

fn default_file() -> Option<PathBuf> {
    Some(PathBuf::from(std::env::var_os("HOME")?).join(".pgpass"))
}

/// The values that match a connection in each `.pgpass` field.
struct AcceptedValues {
    hosts: Vec<String>,
    port: String,
    database: String,
    user: String,
}

fn accepted_field_values(config: &Config) -> AcceptedValues {
    let hosts = match config.get_hosts().first() {
        Some(Host::Tcp(host)) => vec![host.clone()],
        Some(Host::Unix(path)) => {
            let mut names = Vec::new();
            // As in libpq, `localhost` also matches a socket in a default directory.
            if SOCKET_DIRECTORIES.iter().any(|directory| path == Path::new(directory)) {
                names.push(String::from("localhost"));
            }

            names.push(path.display().to_string());
            names
        }
        None => Vec::new(),
    };

    let port = config.get_ports().first().copied().unwrap_or(DEFAULT_PORT);
    let user = config.get_user().unwrap_or_default();
    let database = config.get_dbname().unwrap_or(user);
    AcceptedValues {
        hosts,
        port: port.to_string(),
        database: database.to_owned(),
        user: user.to_owned(),
    }
}

/// Returns the line's password if its host, port, database and user all match.
fn password_if_matching(line: &str, wanted: &AcceptedValues) -> Option<Zeroizing<String>> {
    if line.starts_with('#') {
        return None;
    }

    let mut fields = split_fields(line).into_iter();
    let host = fields.next()?;
    let port = fields.next()?;
    let database = fields.next()?;
    let user = fields.next()?;
    // Any fields after the password are ignored.
    let password = fields.next()?;

    let is_match = (*host == "*" || wanted.hosts.contains(&host))
        && (*port == "*" || *port == wanted.port)
        && (*database == "*" || *database == wanted.database)
        && (*user == "*" || *user == wanted.user);
    if is_match { Some(password) } else { None }
}

/// Splits a `.pgpass` line at its colons. A backslash escapes the next character.
fn split_fields(line: &str) -> Vec<Zeroizing<String>> {
    let mut fields = Vec::new();
    let mut field = Zeroizing::new(String::new());
    let mut characters = line.chars();

    while let Some(character) = characters.next() {
        match character {
            ':' => fields.push(std::mem::take(&mut field)),
            '\\' => field.push(characters.next().unwrap_or('\\')),
            other => field.push(other),
        }
    }

    fields.push(field);
    fields
}

fn is_open_to_others(file: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    file.metadata().is_ok_and(|metadata| metadata.mode() & 0o077 != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn password(line: &str, url: &str) -> Option<String> {
        let url = Url::parse(url).unwrap();
        password_if_matching(line, &accepted_field_values(&url.hosts[0]))
            .map(|found| found.to_string())
    }

    #[test]
    fn pgpass_line_matches_exact_fields_or_wildcards() {
        let password = |line| password(line, "postgresql://ann@db.example:5432/kmu");
        assert_eq!(password("db.example:5432:kmu:ann:a\\:b\\\\c"), Some("a:b\\c".into()));
        assert_eq!(password("*:*:*:ann:x"), Some("x".into()));
        assert_eq!(password("*:*:*:ann:x :for the tests"), Some("x ".into()));
        for other in ["db.example:5433:kmu:ann:x", "*:*:*:bob:x", "#*:*:*:*:x", "*:*:x", ""] {
            assert_eq!(password(other), None, "{other}");
        }
    }

    /// An entry for `localhost` matches only a default socket directory.
    #[test]
    fn pgpass_entry_can_match_a_unix_socket_by_its_directory() {
        for (line, directory, is_found) in [
            ("/run/pg:5432:kmu:ann:x", "%2Frun%2Fpg", true),
            ("localhost:5432:kmu:ann:x", "%2Frun%2Fpg", false),
            ("localhost:5432:kmu:ann:x", "%2Ftmp", true),
        ] {
            let url = format!("postgresql://ann@{directory}:5432/kmu");
            assert_eq!(password(line, &url).is_some(), is_found, "{line} {directory}");
        }
    }
}
