//! `kmu install`: puts the files of a vendor's package where scripts expect them. Most of the
//! installed programs are symbolic links to kmu.

mod client_config;
mod client_options;
mod configure;
pub mod configure_client;
mod conflicts;
mod daemon;
mod file;
mod layout;
mod library;
mod manifest;
mod openssl;
mod tool_error;

use std::ffi::OsString;
use std::fmt::Write;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::ValueEnum;

use crate::files;
use crate::shell::warn;
use configure_client::TOOLS;
pub use conflicts::{Conflict, check_conflicts, is_installed};
use file::File;
pub use file::PROGRAM;
use layout::{LOGS, Layout, SDK_3_FILES};
pub use library::LibraryError;
use manifest::{FileState, Manifest};

/// The names of the vendors' command-line tools.
pub const TOOL_NAMES: [&str; 5] = [
    "key_mgmt_util", "cloudhsm_mgmt_util", "cloudhsm-cli", "azcloudhsm_util",
    "azcloudhsm_mgmt_util",
];

/// Which vendor's client package `kmu install` imitates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Package {
    /// /opt/cloudhsm
    #[default]
    Aws,
    /// /opt/azurecloudhsm
    Azure,
}

/// The AWS Client SDK version selected by `--client`. Files for other versions aren't installed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Sdk {
    /// cloudhsm-cli and the libraries, without key_mgmt_util and com.cavium
    #[value(name = "5")]
    Five,
}

/// An error from installing or removing a package.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Installing would overwrite a file that kmu didn't create.
    #[error("{} already exists and wasn't created by kmu; nothing was installed", .0.display())]
    Exists(PathBuf),
    /// A parent directory is a symbolic link, which could point outside the installation root.
    #[error(
        "{} is a symbolic link, and kmu doesn't install or remove files through links",
        .0.display()
    )]
    Link(PathBuf),
    /// `--client` was used with a vendor other than AWS.
    #[error(
        "--client selects a version of AWS's Client SDK, so it can't be used with another vendor"
    )]
    OtherVendor,
    /// There is no kmu installation to remove in this directory.
    #[error("kmu is not installed in {}; use the same --vendor and --root that you installed it \
        with", .0.display())]
    NotInstalled(PathBuf),
    /// A file can't be read, written or deleted.
    #[error("{}: {cause}{}", path.display(), advice(cause))]
    File { path: PathBuf, cause: io::Error },
}

/// Returns advice to append to a permission error.
fn advice(cause: &io::Error) -> &'static str {
    match cause.kind() {
        io::ErrorKind::PermissionDenied => {
            "; use sudo, or choose a writable directory with --root DIR"
        }
        _ => "",
    }
}

/// Runs `configure`, a `configure-*` tool or the client daemon, depending on the name that kmu was
/// invoked under. Returns `None` for any other name.
pub fn run_as_named(arguments: &[OsString]) -> Option<ExitCode> {
    let (program, words) = arguments.split_first()?;
    let result = match Path::new(program).file_name()?.to_str()? {
        "configure" => configure::run(words),
        "cloudhsm_client" | "azcloudhsm_client" => daemon::run(words),
        name => {
            let tool = TOOLS.iter().find(|tool| tool.name == name)?;
            // These tools use clap, which expects the program's name too.
            tool.run(arguments)
        }
    };

    if let Err(error) = result {
        crate::shell::output::messages::report_error(&error);
        return Some(ExitCode::FAILURE);
    }
    Some(ExitCode::SUCCESS)
}

/// Installs a package under `root`, and returns a report. Files that were modified since an earlier
/// installation are kept. If `only` names a Client SDK version, the files that belong to other
/// versions are removed.
///
/// # Errors
/// [`Error::File`] if a file can't be read or written. All other errors occur before anything is
/// changed.
pub fn install(package: Package, only: Option<Sdk>, root: &Path) -> Result<String, Error> {
    if only.is_some() && package != Package::Aws {
        return Err(Error::OtherVendor);
    }
    let unwanted: &[&str] = match only {
        Some(Sdk::Five) => &SDK_3_FILES,
        None => &[],
    };
    let layout = Layout::for_package(package);
    let prefix = root.join(layout.prefix);

    let program = files::executable().map_err(failed(Path::new("kmu")))?;
    let library = library::find(&program);
    let mut files = package_files(&layout, &prefix, &program, library.as_deref().ok())?;
    files.retain(|(name, _)| !unwanted.contains(&name.as_str()));

    let names = files.iter().map(|(name, _)| name.as_str());
    refuse_links(root, &layout, names.chain(unwanted.iter().copied()))?;
    let mut manifest = manifest_to_update(&prefix)?;

    let mut report = create_files(root, &layout, files, &mut manifest)?;
    report += &remove_files(&prefix, &manifest, unwanted.iter().copied())?.report;

    match library {
        Ok(_) => report += &link_for_openssl(root, &layout),
        Err(reason) => warn(&format_args!("{reason}\nThen run kmu install again.")),
    }
    Ok(report)
}

/// Returns a package's files by name, including copies of kmu's `program` and `library`.
fn package_files(
    layout: &Layout,
    prefix: &Path,
    program: &Path,
    library: Option<&Path>,
) -> Result<Vec<(String, File)>, Error> {
    let program_bytes = fs::read(program).map_err(failed(program))?;
    let mut files = layout.files(&program_bytes).map_err(failed(prefix))?;
    if let Some(library) = library {
        let library_bytes = fs::read(library).map_err(failed(library))?;
        files.extend(layout.library_files(&library_bytes));
    }
    Ok(files)
}

/// Returns the manifest of an earlier installation, or an empty one. Fails if some other file has
/// the manifest's name.
fn manifest_to_update(prefix: &Path) -> Result<Manifest, Error> {
    let path = prefix.join(manifest::NAME);
    match Manifest::read(prefix).map_err(failed(&path))? {
        Some(manifest) => Ok(manifest),
        None if path.symlink_metadata().is_ok() => Err(Error::Exists(path)),
        None => Ok(Manifest::default()),
    }
}

/// Creates `files` and lists them in `manifest`, but keeps those that were modified since an
/// earlier installation. Returns a report.
fn create_files(
    root: &Path,
    layout: &Layout,
    files: Vec<(String, File)>,
    manifest: &mut Manifest,
) -> Result<String, Error> {
    let prefix = root.join(layout.prefix);
    let mut report = String::new();

    // Check every file before changing anything on disk.
    let mut to_create = Vec::new();
    for (name, file) in files {
        let path = prefix.join(&name);
        match manifest.state(&prefix, &name).map_err(failed(&path))? {
            FileState::Foreign => return Err(Error::Exists(path)),
            FileState::Changed | FileState::Configured => report += &kept_file_line(&path),
            FileState::Missing | FileState::Unchanged => {
                manifest.add(&name, file.fingerprint());
                to_create.push((path, file));
            }
        }
    }

    create_directories(root, layout)?;
    // Write the manifest first, so that a failed installation can still be removed.
    let manifest_path = prefix.join(manifest::NAME);
    manifest.to_file().create(&manifest_path).map_err(failed(&manifest_path))?;
    for (path, file) in to_create {
        file.create(&path).map_err(failed(&path))?;
        report += &format!("created {}\n", path.display());
    }
    Ok(report)
}

/// Creates a package's directories. If the log directory is new, every user may write to it.
fn create_directories(root: &Path, layout: &Layout) -> Result<(), Error> {
    let prefix = root.join(layout.prefix);
    kmu_cluster_setup::own::check_outside_dev(&prefix).map_err(failed(root))?;
    fs::create_dir_all(root).map_err(failed(root))?;

    for directory in layout.directories {
        let path = prefix.join(directory);
        let is_new = !path.exists();
        file::create_directory(&path).map_err(failed(&path))?;
        if is_new && *directory == LOGS {
            file::make_world_writable(&path).map_err(failed(&path))?;
        }
    }
    Ok(())
}

/// Creates the links through which OpenSSL finds the library, and returns a report.
fn link_for_openssl(root: &Path, layout: &Layout) -> String {
    let mut report = String::new();
    for link in openssl::links(root, layout.prefix, layout.library()) {
        let path = link.path.display();
        let result = link.create();
        // Creating the link also fails if an earlier installation left it, which is no problem.
        if link.exists() {
            // Writing to a `String` can't fail.
            let _ = writeln!(report, "created {path}");
        } else if let Err(error) = result {
            warn(&format_args!("{path}: {error}; OpenSSL won't find kmu there"));
        }
    }
    report
}

/// Finds the PKCS#11 library that was built or installed with this binary.
///
/// # Errors
/// If this binary can't be located, or the library is missing. In the latter case, the message says
/// how to install it.
pub fn library_path() -> Result<PathBuf, LibraryError> {
    let program = files::executable().map_err(LibraryError::Executable)?;
    library::find(&program)
}

/// Deletes the files that [`install`] created, and any directories that become empty. Files that
/// the user modified are kept, and in that case so is the manifest.
///
/// # Errors
/// [`Error::File`] if a file can't be read or deleted. [`Error::NotInstalled`] and [`Error::Link`]
/// occur before anything is changed.
pub fn remove(package: Package, root: &Path) -> Result<String, Error> {
    let layout = Layout::for_package(package);
    let prefix = root.join(layout.prefix);
    refuse_links(root, &layout, [manifest::NAME].into_iter())?;
    let manifest_path = prefix.join(manifest::NAME);
    let manifest = Manifest::read(&prefix).map_err(failed(&manifest_path))?;
    let manifest = manifest.ok_or_else(|| Error::NotInstalled(prefix.clone()))?;
    refuse_links(root, &layout, manifest.names())?;

    let Removal { mut report, all_removed } = remove_files(&prefix, &manifest, manifest.names())?;
    report += &remove_openssl_links(root, &layout)?;

    if all_removed {
        fs::remove_file(&manifest_path).map_err(failed(&manifest_path))?;
    } else {
        // Writing to a `String` can't fail.
        let _ = writeln!(
            report,
            "Delete what was kept, and {}, if you don't need it.",
            manifest_path.display()
        );
    }
    remove_empty_directories(&prefix, &layout);
    Ok(report)
}

/// Deletes the links that [`link_for_openssl`] created, and returns a report.
fn remove_openssl_links(root: &Path, layout: &Layout) -> Result<String, Error> {
    let mut report = String::new();
    for link in openssl::links(root, layout.prefix, layout.library()) {
        if link.exists() {
            link.remove(root).map_err(failed(&link.path))?;
            // Writing to a `String` can't fail.
            let _ = writeln!(report, "removed {}", link.path.display());
        }
    }
    Ok(report)
}

fn remove_empty_directories(prefix: &Path, layout: &Layout) {
    // Parents are listed before their subdirectories, so go backward.
    for directory in layout.directories.iter().rev() {
        // Keep the directory if it contains other files.
        let _ = fs::remove_dir(prefix.join(directory));
    }
    // Remove the package directory too. This fails harmlessly if it isn't empty.
    let _ = fs::remove_dir(prefix);
}

struct Removal {
    /// A line for each file that was removed or kept.
    report: String,
    all_removed: bool,
}

/// Deletes the named files, except those that the user created or modified.
fn remove_files<'a>(
    prefix: &Path,
    manifest: &Manifest,
    names: impl Iterator<Item = &'a str>,
) -> Result<Removal, Error> {
    let mut report = String::new();
    let mut all_removed = true;
    for name in names {
        let path = prefix.join(name);
        match manifest.state(prefix, name).map_err(failed(&path))? {
            FileState::Missing => {}
            FileState::Unchanged | FileState::Configured => {
                fs::remove_file(&path).map_err(failed(&path))?;
                // Writing to a `String` can't fail.
                let _ = writeln!(report, "removed {}", path.display());
            }
            FileState::Changed | FileState::Foreign => {
                report += &kept_file_line(&path);
                all_removed = false;
            }
        }
    }
    Ok(Removal { report, all_removed })
}

/// Rejects files with a symbolic link among their parent directories. The root itself may be a
/// link.
fn refuse_links<'a>(
    root: &Path,
    layout: &Layout,
    names: impl Iterator<Item = &'a str>,
) -> Result<(), Error> {
    for name in names {
        let file = Path::new(layout.prefix).join(name);
        for directory in file.ancestors().skip(1) {
            let is_root = directory.as_os_str().is_empty();
            let path = root.join(directory);
            if !is_root && path.is_symlink() {
                return Err(Error::Link(path));
            }
        }
    }
    Ok(())
}

/// Returns the report line for a modified file that is kept.
fn kept_file_line(path: &Path) -> String {
    format!("kept {}: it was changed\n", path.display())
}

fn failed(path: &Path) -> impl FnOnce(io::Error) -> Error {
    move |cause| Error::File { path: path.to_owned(), cause }
}
