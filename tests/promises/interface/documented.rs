//! Names that no table of the program has. Those that are promised or documented are tried.

use std::path::Path;

use kmu::tools::find_command;
use kmu_cluster_setup::{Profile, fault_words};
use kmu_hsm::settings::Settings;

use super::Names;

/// Variables that the code reads by itself; those of options stand in their lists. A promised one
/// counts as long as the code has its name, wherever that is.
pub fn environment(promised: &Names) -> Names {
    let mut names = Names::new();
    let program = Path::new(env!("CARGO_MANIFEST_DIR"));
    let crates = program.join("crates").read_dir().unwrap().map(|entry| entry.unwrap().path());
    // The benchmarks have variables of their own.
    let crates = crates.filter(|path| !path.ends_with("benches"));
    for package in crates.chain([program.to_owned()]) {
        for text in sources(&package.join("src")) {
            let is_name = |word: &&str| {
                // No other name has digits.
                let word = word.replace("PKCS11", "PKCS");
                word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
            };
            let found = text.split('"').filter(is_name).map(|name| format!("environment {name}"));
            let is_ours = |name: &String| {
                let begins = ["KMU_", "CLOUDHSM_", "PG"].map(|it| format!("environment {it}"));
                begins.iter().any(|begin| name.starts_with(begin)) && text.contains("env::var")
            };
            names.extend(found.filter(|name| promised.contains(name) || is_ours(name)));
        }
    }
    names
}

/// The text of each source file below a directory.
fn sources(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let read = |path: std::path::PathBuf| match path.extension() {
        _ if path.is_dir() => sources(&path),
        Some(end) if end == "rs" => vec![std::fs::read_to_string(path).unwrap()],
        _ => Vec::new(),
    };
    entries.flat_map(read).collect()
}

/// Fault lines, and the words of which they consist.
pub fn faults(promised: &Names) -> Names {
    let is_understood = |words: &str| {
        let words = words.replace("NAME", "alice").replace("MS", "1").replace('N', "1");
        let lines = [
            words.clone(),
            format!("{words}: pass"),
            format!("any: {words}"),
            format!("any: code 1 {words}"),
        ];
        lines
            .iter()
            .any(|line| fault_words::apply(line, &mut Settings::default(), find_command).is_ok())
    };
    working("fault", include_str!("../../../docs/guides/faults.md"), promised, is_understood)
}

/// The names under which kmu behaves like another program.
pub fn programs(promised: &Names) -> Names {
    let pages = concat!(
        include_str!("../../../docs/reference/profiles.md"),
        include_str!("../../../docs/guides/users.md")
    );
    working("program", pages, promised, |name| Profile::of_program(name.as_ref()).is_some())
}

/// The promised names, and those in the tables of a page, that work.
fn working(kind: &str, page: &str, promised: &Names, works: impl Fn(&str) -> bool) -> Names {
    let rows = page.lines().filter(|line| line.starts_with('|'));
    let documented = rows.flat_map(|row| row.split('`').skip(1).step_by(2));
    let promised = promised.iter().filter_map(|name| name.strip_prefix(kind)).map(str::trim_start);
    let working = documented.chain(promised).filter(|name| !name.is_empty() && works(name));
    working.map(|name| format!("{kind} {name}")).collect()
}
