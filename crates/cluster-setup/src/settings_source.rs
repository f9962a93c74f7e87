//! Builds a cluster's settings from the cluster file, the `--fault` options and the `--faults`
//! file, in that order. Both files are reloaded when they change.

use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use zeroize::Zeroizing;

use kmu_hsm::settings::{Node, Settings};

use crate::clients::Clients;
use crate::cluster_file::{Description, Extras};
use crate::fingerprint::{Fingerprint, Fingerprints};
use crate::options::Options;
use crate::profile::ProfileChoice;
use crate::read_whole::read_text;
use crate::{cluster_file, fault_words};

/// Reads the settings of a cluster without opening it.
///
/// # Errors
/// If an option or a file is invalid. The message says which.
pub fn read_settings(options: &Options) -> Result<Settings, String> {
    SettingsSource::new(options.clone()).read()
}

/// Reads a cluster's settings, HSM type and client options without opening the cluster.
///
/// # Errors
/// As [`read_settings`].
pub fn read_description(options: &Options) -> Result<Description, String> {
    SettingsSource::new(options.clone()).describe()
}

/// Whether the cluster file turns the audit log on.
///
/// # Errors
/// As [`read_settings`].
pub fn keeps_audit_log(options: &Options) -> Result<bool, String> {
    let mut source = SettingsSource::new(options.clone());
    source.describe()?;
    Ok(source.extras.keeps_log)
}

/// Identifies the contents of both files at one moment.
#[derive(Clone, Copy, PartialEq)]
struct FileVersions {
    cluster: Fingerprint,
    faults: Fingerprint,
}

pub struct SettingsSource {
    options: Options,
    last_read: Option<FileVersions>,
    cluster_fingerprints: Fingerprints,
    faults_fingerprints: Fingerprints,
    /// Caches a cluster file that can be read only once, such as a pipe.
    cached_cluster: Option<Description>,
    /// The contents of the `--faults` file, if it is a pipe or otherwise can't be read twice.
    cached_faults: Option<Zeroizing<String>>,
    /// Two flags from the last read of the cluster file: whether it enables the audit log, and
    /// whether it defines users.
    pub(crate) extras: Extras,
}

impl SettingsSource {
    pub fn new(options: Options) -> Self {
        Self {
            options,
            last_read: None,
            cluster_fingerprints: Fingerprints::default(),
            faults_fingerprints: Fingerprints::default(),
            cached_cluster: None,
            cached_faults: None,
            extras: Extras::default(),
        }
    }

    pub fn read(&mut self) -> Result<Settings, String> {
        self.describe().map(|description| description.settings)
    }

    pub fn describe(&mut self) -> Result<Description, String> {
        self.last_read = Some(self.file_versions());

        let mut description = self.read_cluster_file()?;
        self.apply_fault_options(&mut description.settings)?;
        self.apply_faults_file(&mut description.settings)?;
        Ok(description)
    }

    /// Returns the new settings if the cluster file or the `--faults` file has changed since it was
    /// last read. An invalid file causes one warning and leaves the previous settings in effect.
    pub fn changed(&mut self) -> Option<Settings> {
        let current = self.file_versions();
        if self.last_read == Some(current) {
            return None;
        }

        match self.read() {
            Ok(settings) => Some(settings),
            Err(reason) => {
                (self.options.warn)(&format_args!("{reason}; keeping the previous settings"));
                None
            }
        }
    }

    /// Reads the cluster file, and updates `self.extras` from it. A file that can be read only
    /// once, such as a pipe, is cached. Without a file, returns the profile's defaults.
    fn read_cluster_file(&mut self) -> Result<Description, String> {
        let Some(file) = &self.options.cluster_file else {
            let settings = self.options.resolve(ProfileChoice::default());
            return Ok(Description { settings, hsm_type: None, clients: Clients::default() });
        };
        if let Some(cached) = &self.cached_cluster {
            return Ok(cached.clone());
        }

        let is_readable_only_once = !is_readable_again(file);
        self.warn_if_named_pipe(file);
        let (description, extras) = cluster_file::read_all(file, &self.options)
            .map_err(|error| format!("cluster file {}: {error}", file.display()))?;
        self.extras = extras;

        if is_readable_only_once {
            // Only the first read needs the users, so don't keep their passwords in memory.
            let mut cached = description.clone();
            cached.settings.users.clear();
            self.cached_cluster = Some(cached);
        }
        Ok(description)
    }

    /// Applies the faults of the enclosing run, if any, and then those of `--fault`.
    fn apply_fault_options(&self, settings: &mut Settings) -> Result<(), String> {
        let conditions = match self.options.run() {
            Some(run) => run.conditions().map_err(|error| error.to_string())?,
            None => Default::default(),
        };
        if conditions.ignores_configured_faults {
            clear_faults(settings);
        }

        for line in conditions.faults.iter().chain(&self.options.faults) {
            fault_words::apply(line, settings, self.options.find_command)
                .map_err(|reason| format!("--fault: {reason}"))?;
        }
        Ok(())
    }

    /// Applies each line of the `--faults` file, if there is one.
    fn apply_faults_file(&mut self, settings: &mut Settings) -> Result<(), String> {
        let Some(file) = self.options.faults_file.clone() else { return Ok(()) };
        let in_file = |reason: String| format!("faults file {}: {reason}", file.display());

        let text = self.faults_text(&file).map_err(in_file)?;
        for (number, line) in (1..).zip(text.lines()) {
            fault_words::apply(line, settings, self.options.find_command)
                .map_err(|reason| in_file(format!("line {number}: {reason}")))?;
        }
        Ok(())
    }

    /// The contents of the faults file, which are cached if it can be read only once.
    fn faults_text(&mut self, file: &Path) -> Result<Zeroizing<String>, String> {
        if let Some(cached) = &self.cached_faults {
            return Ok(cached.clone());
        }

        let needs_cache = !is_readable_again(file);
        self.warn_if_named_pipe(file);
        let text = read_faults_file(file)?;
        if needs_cache {
            self.cached_faults = Some(text.clone());
        }
        Ok(text)
    }

    /// Warns that opening a named pipe blocks until another program writes to it.
    fn warn_if_named_pipe(&self, file: &Path) {
        // `canonicalize` fails for an anonymous pipe such as `/dev/fd/3`, which tells it apart from
        // a named one.
        let metadata = file.canonicalize().and_then(|path| path.metadata());
        if metadata.is_ok_and(|metadata| metadata.file_type().is_fifo()) {
            let file = file.display();
            (self.options.warn)(&format_args!("waiting for another program to write to {file}"));
        }
    }

    fn file_versions(&mut self) -> FileVersions {
        let Options { cluster_file, faults_file, .. } = &self.options;
        FileVersions {
            cluster: cluster_file.as_ref().and_then(|file| self.cluster_fingerprints.of(file)),
            faults: faults_file.as_ref().and_then(|file| self.faults_fingerprints.of(file)),
        }
    }
}

/// Removes the request faults, outages and delays from `settings`.
fn clear_faults(settings: &mut Settings) {
    settings.faults.clear();
    settings.unreachable = false;
    for node in &mut settings.nodes {
        *node = Node { tampered: node.tampered, ..Node::new(node.id) };
    }
}

/// Whether a file can be read more than once, unlike a pipe. Returns true for a missing file,
/// because it may be created later.
fn is_readable_again(file: &Path) -> bool {
    match file.metadata() {
        Ok(metadata) => metadata.is_file(),
        Err(_) => true,
    }
}

/// Reads the faults file, treating a missing file as empty.
fn read_faults_file(file: &Path) -> Result<Zeroizing<String>, String> {
    match read_text(file) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Zeroizing::default()),
        read => read.map_err(|error| format!("it cannot be read: {error}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(faults: &Path, options: &[&str]) -> SettingsSource {
        SettingsSource::new(Options {
            faults: options.iter().map(|option| (*option).to_owned()).collect(),
            faults_file: Some(faults.to_owned()),
            find_command: |word| (word == "sign").then_some("sign"),
            ..Options::default()
        })
    }

    /// A change that makes the file invalid is ignored.
    #[test]
    fn each_change_to_the_faults_file_is_picked_up_once() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        let mut source = source(&file, &["node 1 down", "sign: down"]);
        let settings = source.read().unwrap();
        assert!(!settings.nodes[1].up && settings.faults.len() == 1);
        assert!(source.changed().is_none());
        std::fs::write(&file, "node 1 up\nfind: down\n").unwrap();
        let settings = source.changed().unwrap();
        assert!(settings.nodes[1].up && settings.faults.len() == 2);
        assert!(source.changed().is_none());
        std::fs::write(&file, "node 1 up\nnode 1 sideways\n").unwrap();
        assert!(source.changed().is_none() && source.changed().is_none());
        std::fs::write(&file, b"\xff").unwrap();
        assert!(source.changed().is_none() && source.changed().is_none());
        std::fs::remove_file(&file).unwrap();
        assert!(!source.changed().unwrap().nodes[1].up);
    }

    #[test]
    fn settings_from_a_pipe_are_read_once_and_cached() {
        use std::io::Write;
        use std::os::fd::AsRawFd;
        let (cluster, mut to_cluster) = std::io::pipe().unwrap();
        let (faults, mut to_faults) = std::io::pipe().unwrap();
        let user =
            b"fips_mode = false\n[[user]]\nname = 'only'\ntype = 'CU'\npassword = 'only_pwd1'\n";
        to_cluster.write_all(user).unwrap();
        to_faults.write_all(b"node 1 down\n").unwrap();
        drop((to_cluster, to_faults));
        let path = |number: i32| Some(format!("/dev/fd/{number}").into());
        let mut source = SettingsSource::new(Options {
            cluster_file: path(cluster.as_raw_fd()),
            faults_file: path(faults.as_raw_fd()),
            ..Options::default()
        });
        let settings = source.read().unwrap();
        assert!(settings.users.len() == 1 && !settings.fips_mode && !settings.nodes[1].up);
        assert!(source.changed().is_none());
        let again = source.read().unwrap();
        assert!(again.users.is_empty() && !again.fips_mode && !again.nodes[1].up);
    }

    #[test]
    fn error_for_an_invalid_fault_says_which_file_or_option_it_came_from() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        std::fs::write(&file, "\nnode 9 down\n").unwrap();
        let reason = source(&file, &[]).read().err().unwrap();
        assert!(reason.ends_with("faults: line 2: there is no node 9"), "{reason}");
        let reason = source(&file, &["?"]).read().err().unwrap();
        assert!(reason.starts_with("--fault: "), "{reason}");
        std::fs::write(&file, b"\xff").unwrap();
        assert!(source(&file, &[]).read().err().unwrap().contains("it cannot be read"));
    }
}
