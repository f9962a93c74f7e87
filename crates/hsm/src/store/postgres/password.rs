//! Looks up the database password in `~/.pgpass` when neither the URL nor the environment has one.

use std::path::{Path, PathBuf};

use tokio_postgres::Config;
use tokio_postgres::config::Host;
use zeroize::Zeroizing;

use super::url::Url;

/// PostgreSQL's default socket directories. In `.pgpass`, the host name `localhost` matches them.
const SOCKET_DIRECTORIES: [&str; 2] = ["/tmp", "/var/run/postgresql"];

/// Returns the password for `config` from the password file (`~/.pgpass` by default). Fails if the
/// password is found in a file that other users can access.
pub fn find(config: &Config, url: &Url) -> Result<Option<Zeroizing<String>>, String> {
    let home = || Some(PathBuf::from(std::env::var_os("HOME")?).join(".pgpass"));
    let Some(file) = url.password_file.clone().or_else(home) else {
        return Ok(None);
    };
    // A missing or unreadable file isn't an error, because the server may not require a password.
    let Ok(text) = std::fs::read(&file).map(Zeroizing::new) else { return Ok(None) };
    // Lines may end with LF, CRLF or CR.
    let lines = text.split(|byte| b"\r\n".contains(byte));
    let mut lines = lines.filter_map(|line| str::from_utf8(line).ok());
    let wanted = accepted_field_values(config);
    let found = lines.find_map(|line| password_if_matching(line, &wanted));
    if found.is_some() && is_open_to_others(&file) {
        return Err(format!("others may read {}: run chmod 600 on it first", file.display()));
    }
    Ok(found)
}

/// The values that match this connection in each `.pgpass` field: host, port, database and user.
fn accepted_field_values(config: &Config) -> [Vec<String>; 4] {
    let hosts = match config.get_hosts().first() {
        Some(Host::Tcp(host)) => vec![host.clone()],
        Some(Host::Unix(path)) => {
            let is_usual = SOCKET_DIRECTORIES.iter().any(|usual| path == Path::new(usual));
            let localhost = is_usual.then(|| String::from("localhost"));
            localhost.into_iter().chain([path.display().to_string()]).collect()
        }
        None => Vec::new(),
    };
    let port = config.get_ports().first().copied().unwrap_or(5432);
    let user = config.get_user().unwrap_or_default();
    let database = config.get_dbname().unwrap_or(user);
    [hosts, vec![port.to_string()], vec![database.to_owned()], vec![user.to_owned()]]
}

/// Returns the line's password if its host, port, database and user all match.
fn password_if_matching(line: &str, wanted: &[Vec<String>; 4]) -> Option<Zeroizing<String>> {
    if line.starts_with('#') {
        return None;
    }
    let mut fields = vec![Zeroizing::new(String::new())];
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        match character {
            ':' => fields.push(Zeroizing::default()),
            '\\' => fields.last_mut()?.push(characters.next().unwrap_or('\\')),
            other => fields.last_mut()?.push(other),
        }
    }
    let fits = |(field, wanted): (&Zeroizing<String>, &Vec<String>)| {
        **field == "*" || wanted.contains(field)
    };
    // A line needs four matching fields and then a password. Any further fields are ignored.
    let is_whole = fields.len() > wanted.len() && fields.iter().zip(wanted).all(fits);
    is_whole.then(|| fields.swap_remove(wanted.len()))
}

fn is_open_to_others(file: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    file.metadata().is_ok_and(|found| found.mode() & 0o077 != 0)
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
