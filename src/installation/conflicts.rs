//! Finds an installed client that would bypass the cluster of `kmu run`.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use super::file::PROGRAM;
use super::layout::Layout;
use super::manifest::Manifest;
use super::{Package, TOOL_NAMES, library};
use crate::files;

/// What `kmu --version` prints.
const VERSION: &str = concat!("kmu ", env!("KMU_VERSION"), "\n");

/// The native library of AWS's Java provider, for which kmu installs no file.
const JCE_LIBRARY: &str = "lib/libcloudhsm_jce.so";

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Conflict {
    #[error(
        "{} belongs to the vendor's client, so the program could reach a real cluster; use a \
         machine or container without that client", .0.display()
    )]
    Vendor(PathBuf),
    #[error(
        "{} is another version of kmu; update it with sudo \"$(command -v kmu)\" install{}",
        .0.display(), .1
    )]
    OtherVersion(PathBuf, &'static str),
}

/// Checks that every tool and library in the vendors' directories under `root` is this kmu.
pub fn check_conflicts(root: &Path) -> Result<(), Conflict> {
    for (package, option) in [(Package::Aws, ""), (Package::Azure, " --vendor azure")] {
        let layout = Layout::for_package(package);
        let prefix = root.join(layout.prefix);
        check_libraries(&prefix, &layout)?;
        check_tools(&prefix, option)?;
    }
    Ok(())
}

/// Fails if a library in `prefix` is the vendor's rather than kmu's.
fn check_libraries(prefix: &Path, layout: &Layout) -> Result<(), Conflict> {
    // Without a readable manifest, no file counts as installed by kmu.
    let manifest = Manifest::read(prefix).ok().flatten().unwrap_or_default();
    for name in layout.library().all().chain([JCE_LIBRARY]) {
        let Ok(file) = prefix.join(name).canonicalize() else { continue };
        let is_installed_by_kmu = manifest.names().any(|installed| installed == name);
        let links_to_kmu = file.ends_with(library::NAME);
        if !is_installed_by_kmu && !links_to_kmu {
            return Err(Conflict::Vendor(prefix.join(name)));
        }
    }
    Ok(())
}

/// Fails if a tool in `prefix` is the vendor's, or another version of kmu.
///
/// `option` is what `kmu install` needs to update the package in `prefix`.
fn check_tools(prefix: &Path, option: &'static str) -> Result<(), Conflict> {
    // The tools usually link to one program, which only needs to be run once. The running
    // program needs no check at all.
    let mut last_verified = files::executable().ok();
    for tool in TOOL_NAMES.map(|name| prefix.join("bin").join(name)) {
        let Ok(program) = tool.canonicalize() else { continue };
        // Never run the vendor's program, not even to ask for its version.
        if !program.ends_with(PROGRAM) {
            return Err(Conflict::Vendor(tool));
        }
        if last_verified.as_ref() != Some(&program) && !has_this_version(&program) {
            return Err(Conflict::OtherVersion(program, option));
        }
        last_verified = Some(program);
    }
    Ok(())
}

/// Whether `kmu install` has put the tools in AWS's directory.
pub fn is_installed() -> bool {
    let prefix = Path::new("/").join(Layout::for_package(Package::Aws).prefix);
    matches!(Manifest::read(&prefix), Ok(Some(_)))
}

fn has_this_version(program: &Path) -> bool {
    let output = Command::new(program).arg("--version").stdin(Stdio::null()).output();
    output.is_ok_and(|output| output.stdout == VERSION.as_bytes())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn root_with(files: &[&str]) -> tempfile::TempDir {
        let root = tempfile::tempdir().unwrap();
        for file in files.iter().map(|file| root.path().join(file)) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "").unwrap();
        }
        root
    }

    #[test]
    fn vendor_tools_and_libraries_conflict_but_other_files_do_not() {
        let certificate = root_with(&["opt/cloudhsm/etc/customerCA.crt"]);
        assert_eq!(check_conflicts(certificate.path()), Ok(()));
        for file in [
            "opt/cloudhsm/bin/key_mgmt_util",
            "opt/cloudhsm/bin/cloudhsm-cli",
            "opt/cloudhsm/lib/libcloudhsm_pkcs11.so",
            "opt/cloudhsm/lib/libcloudhsm_jce.so",
            "opt/azurecloudhsm/bin/azcloudhsm_util",
        ] {
            let root = root_with(&[file]);
            assert_eq!(check_conflicts(root.path()), Err(Conflict::Vendor(root.path().join(file))));
        }
    }

    #[test]
    fn installed_kmu_conflicts_unless_it_has_the_same_version() {
        let root = root_with(&["opt/cloudhsm/bin/kmu"]);
        let kmu = root.path().join("opt/cloudhsm/bin/kmu").canonicalize().unwrap();
        symlink("kmu", kmu.with_file_name("key_mgmt_util")).unwrap();
        let other = Err(Conflict::OtherVersion(kmu.clone(), ""));
        for (version, expected) in [(VERSION, Ok(())), ("kmu 0.0.1\n", other)] {
            // Let a child write the script. A file that this process has open for writing can't be
            // executed while another test's child holds the inherited descriptor.
            let script = format!("#!/bin/sh\necho '{}'\n", version.trim_end());
            let write = ["-c", r#"printf %s "$1" > "$2""#, "sh", &script];
            assert!(Command::new("sh").args(write).arg(&kmu).status().unwrap().success());
            fs::set_permissions(&kmu, fs::Permissions::from_mode(0o755)).unwrap();
            assert_eq!(check_conflicts(root.path()), expected);
        }
    }
}
