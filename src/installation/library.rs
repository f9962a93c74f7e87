//! Locates the PKCS#11 library that was built or installed with this binary.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// The file name of the library in the build directory and in kmu's packages.
const NAME: &str =
    if cfg!(target_os = "macos") { "libkmu_pkcs11.dylib" } else { "libkmu_pkcs11.so" };

/// Its directories, relative to the program: in an archive, after `cargo build` and `cargo test`,
/// and after `packaging/install` or from the Debian package.
const SEARCH_DIRECTORIES: [&str; 3] = ["", "deps", "../lib/kmu"];

/// The library beside an installed program.
const INSTALLED: [&str; 2] = ["../lib/libcloudhsm_pkcs11.so", "../lib64/libazcloudhsm_pkcs11.so"];

/// The directories of Python's versions, beside the one that has the programs of Python packages.
const PYTHON: [&str; 2] = ["../lib", "../lib64"];

/// Finds the newest library of this program. If it is missing, the error says how to install it.
pub fn find(program: &Path) -> Result<PathBuf, String> {
    // The program may be a link.
    let program = program.canonicalize().map_err(|error| error.to_string())?;
    let directory = program.parent().unwrap_or(Path::new("/"));
    let paths = SEARCH_DIRECTORIES.iter().map(|path| directory.join(path).join(NAME));
    let newest = paths
        .chain(INSTALLED.map(|path| directory.join(path)))
        .chain(PYTHON.iter().flat_map(|path| in_wheel(&directory.join(path))))
        .filter(|file| file.is_file())
        .min_by_key(|file| Reverse(file.metadata().and_then(|it| it.modified()).ok()));
    newest.and_then(|library| library.canonicalize().ok()).ok_or_else(|| {
        format!(
            "can't find {NAME}, the library that applications load. `cargo install` doesn't \
             install it; run `packaging/install` in a checkout of kmu"
        )
    })
}

/// The places of the library of a Python wheel, below the directory of Python's versions.
fn in_wheel(libraries: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(libraries).into_iter().flatten().flatten();
    let versions =
        entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("python"));
    let paths = |version: PathBuf| {
        ["site-packages", "dist-packages"]
            .map(|packages| version.join(packages).join("kmu").join(NAME))
    };
    versions.flat_map(|version| paths(version.path())).collect()
}
