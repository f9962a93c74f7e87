//! Parses the location where a cluster is stored: a directory or a PostgreSQL URL.

use std::ffi::OsStr;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::cluster_name::check_name;
use super::{Contents, Error, Store};
#[cfg(feature = "postgres")]
use super::{Endpoint, postgres};

/// Where a cluster's users and keys are stored.
#[derive(Clone, Debug)]
pub enum Location {
    /// A directory on this machine.
    Directory(PathBuf),
    /// A database that several machines can share.
    #[cfg(feature = "postgres")]
    Database(postgres::Url),
}

#[cfg_attr(
    not(feature = "postgres"),
    expect(unused_variables, reason = "a directory needs no limit")
)]
impl Location {
    /// Parses a directory path or a PostgreSQL URL.
    ///
    /// # Errors
    /// A message for the user that says what is wrong with the URL, or that `text` is empty.
    pub fn parse(text: &OsStr) -> Result<Self, String> {
        // Reject an empty path, which would otherwise mean the current directory.
        if text.is_empty() {
            return Err(String::from("expected a directory or a URL, found nothing"));
        }
        if !is_url(&text.to_string_lossy()) {
            return Ok(Self::Directory(text.into()));
        }

        #[cfg(feature = "postgres")]
        return postgres::Url::parse(text.to_str().ok_or(postgres::FORM)?).map(Self::Database);
        #[cfg(not(feature = "postgres"))]
        return Err(String::from(
            "this kmu was built without PostgreSQL (if this is a directory, write ./ before its \
             name)",
        ));
    }

    /// Returns the location of another cluster, called `name`, that is stored alongside this one.
    /// That is the subdirectory `clusters/NAME`, or the same database URL with `cluster=NAME`.
    ///
    /// # Errors
    /// If `name` isn't a valid cluster name.
    pub fn further(self, name: &str) -> Result<Self, String> {
        check_name(name).map_err(|reason| format!("{name:?} {reason}"))?;
        Ok(match self {
            Self::Directory(path) => Self::Directory(path.join("clusters").join(name)),
            #[cfg(feature = "postgres")]
            Self::Database(url) => Self::Database(url.for_cluster(name)),
        })
    }

    /// The state directory, or `None` if the cluster is in PostgreSQL.
    #[must_use]
    pub fn directory(&self) -> Option<&Path> {
        match self {
            Self::Directory(path) => Some(path),
            #[cfg(feature = "postgres")]
            Self::Database(_) => None,
        }
    }

    /// Opens the store, creating it if it doesn't exist, like [`Store::open`].
    ///
    /// # Errors
    /// Any [`Error`]. Existing files are not changed.
    pub fn open(&self, lock_timeout: Duration) -> Result<Store, Error> {
        match self {
            Self::Directory(path) => Store::open(path, lock_timeout),
            #[cfg(feature = "postgres")]
            Self::Database(url) => {
                Store::connect(Endpoint::Postgres(postgres::Endpoint::new(url, lock_timeout)))
            }
        }
    }

    /// Whether a cluster exists at this location. A file that can't be examined counts as existing.
    ///
    /// # Errors
    /// If the database can't be reached or read.
    pub fn exists(&self, lock_timeout: Duration) -> Result<bool, Error> {
        match self {
            Self::Directory(path) => Ok(Store::exists(path)),
            #[cfg(feature = "postgres")]
            Self::Database(url) => {
                Ok(postgres::Endpoint::new(url, lock_timeout).contents()?.is_some())
            }
        }
    }

    /// Counts the users and keys in a cluster that is about to be deleted. Changes nothing.
    ///
    /// # Errors
    /// If the location doesn't hold a cluster, can't be read, or is a directory that isn't
    /// writable.
    pub fn examine(&self, lock_timeout: Duration) -> Result<Contents, Error> {
        match self {
            Self::Directory(path) => Store::examine(path),
            #[cfg(feature = "postgres")]
            Self::Database(url) => {
                let contents = postgres::Endpoint::new(url, lock_timeout).contents()?;
                contents.ok_or_else(|| Error::Deleted(url.to_string()))
            }
        }
    }

    /// Deletes the cluster's files, or drops its PostgreSQL tables.
    ///
    /// # Errors
    /// [`Error::InUse`] if another process has the directory open, or any file or database error.
    pub fn delete(&self, lock_timeout: Duration) -> Result<(), Error> {
        match self {
            Self::Directory(path) => Store::delete(path),
            #[cfg(feature = "postgres")]
            Self::Database(url) => postgres::Endpoint::new(url, lock_timeout).delete(),
        }
    }
}

/// Whether `text` looks like a database URL, even a malformed one. Treating it as a directory would
/// open the wrong cluster and expose the password in the directory's name.
fn is_url(text: &str) -> bool {
    // A leading `/` or `.` marks a path, but `//` may be a URL without its scheme.
    if text.starts_with(['/', '.']) && !text.starts_with("//") {
        return false;
    }
    let text = text.to_ascii_lowercase();
    let text = text.trim_start_matches(|first: char| !first.is_alphanumeric());
    has_scheme(text) || text.split('/').any(has_password) || is_connection_string(text)
}

/// Whether the lowercase `text` has a URL scheme, possibly with mistyped punctuation after it.
fn has_scheme(text: &str) -> bool {
    if text.contains("://") {
        return true;
    }

    // Treat a first path component `name:` as a scheme, unless it is one letter (a Windows drive).
    let first_component = text.split('/').next().unwrap_or_default();
    if first_component.ends_with(':') && first_component.len() > "c:".len() {
        return true;
    }

    // Recognize typos such as `postgres:host` and `postgres//host`.
    let has_known_name = text.starts_with("postgres") || text.starts_with("jdbc");
    let has_separator = first_component.contains(':') || text.contains("//");
    has_known_name && has_separator
}

/// Whether a path component has the form `user:password@host`.
fn has_password(component: &str) -> bool {
    component.split_once(':').is_some_and(|(_, rest)| rest.contains('@'))
}

/// Whether `text` is one of libpq's keyword/value connection strings, such as `host=h user=ann`.
fn is_connection_string(text: &str) -> bool {
    text.contains("password=")
        || ["host=", "dbname=", "user="].iter().any(|option| text.starts_with(option))
}

/// Omits the password from a database URL.
impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Directory(path) => path.display().fmt(formatter),
            #[cfg(feature = "postgres")]
            Self::Database(url) => url.fmt(formatter),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn further(endpoint: &str, name: &str) -> Result<String, String> {
        let location = Location::parse(OsStr::new(endpoint)).unwrap();
        location.further(name).map(|further| further.to_string())
    }

    #[test]
    fn malformed_url_is_rejected_without_showing_its_password() {
        for text in [
            "jdbc:postgresql://h/d?user=ann&password=s3cret",
            "jdbc:postgresql:d",
            "postgresql//ann:s3cret@h/d",
            "postgresql/ann:s3cret@h/d",
            "postgresql:/ann:s3cret@h/d",
            "postgresql:ann:s3cret@h/d",
            "postgresql:h/d",
            "postgresql;//h/d",
            "PostgreSQL://ann:s3cret@h/d",
            "postgresql+psycopg2://ann:s3cret@h/d",
            "psql:/ann:s3cret@h/d",
            "mysql://h/d",
            "https://ann:s3cret@h/d",
            " postgresql://ann:s3cret@h/d",
            "'postgresql://ann:s3cret@h/d'",
            "//ann:s3cret@h/d",
            "ann:s3cret@h/d",
            "host=h user=ann password=s3cret",
            "dbname=d PASSWORD=s3cret",
        ] {
            let reason = Location::parse(OsStr::new(text)).unwrap_err();
            assert!(reason.contains("write ./ before its name"), "{text}: {reason}");
            assert!(!reason.contains("s3cret"), "{text}: {reason}");
        }
    }

    #[test]
    fn non_utf8_url_is_rejected() {
        use std::os::unix::ffi::OsStrExt;
        assert!(Location::parse(OsStr::from_bytes(b"postgresql://ann:\xe4@h/d")).is_err());
    }

    #[test]
    fn paths_that_resemble_urls_parse_as_directories() {
        for text in [
            "state", "a b/c", "C:/state", "C:\\state", "/run/a:b@c//d", "./jdbc:x", "postgres",
            "postgresql/state", "run@host/state", "10:30/state", "../x://y", "a=b",
        ] {
            let location = Location::parse(OsStr::new(text)).unwrap();
            assert_eq!(location.directory(), Some(Path::new(text)));
        }
    }

    /// The name selects a subdirectory or, with PostgreSQL, sets a parameter of the URL.
    #[test]
    fn each_named_cluster_is_stored_in_its_own_location() {
        assert_eq!(further("state", "b").unwrap(), "state/clusters/b");
        #[cfg(feature = "postgres")]
        assert_eq!(
            further("postgresql://a@h/d?cluster=c", "b").unwrap(),
            "postgresql://a@h/d?cluster=b"
        );
        for name in ["", "..", "a/b", &"a".repeat(51)] {
            assert!(further("state", name).is_err(), "{name}");
        }
    }
}
