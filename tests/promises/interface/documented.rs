//! Lists the environment variables, faults and program names that kmu supports.
//!
//! These can't be enumerated from the code. Instead, this module takes candidate names from the
//! docs and from `interface/*.txt`, and keeps those that kmu recognizes.

use std::process::Command;

use kmu::tools::catalog::find_command;
use kmu_cluster_setup::{Profile, fault_words};
use kmu_hsm::settings::Settings;

use super::Names;
use crate::support::{Finished, kmu, library_path};

/// Lists the environment variables whose names appear in the kmu binary or the PKCS#11 library. The
/// candidates come from `environment.txt` (passed as `baseline`), `new.txt` and the command-line
/// reference.
pub fn environment(baseline: &Names) -> Names {
    let page = include_str!("../../../docs/reference/command-line.md");
    let mut names = working("environment", page, baseline, |name| {
        name.starts_with("KMU_") || baseline.contains(&format!("environment {name}"))
    });
    names.extend(include_str!("new.txt").lines().map(str::to_owned));
    let mut grep = Command::new("grep");
    grep.arg("-ahoF").env("LC_ALL", "C");
    for name in names.iter().filter_map(|name| name.strip_prefix("environment ")) {
        grep.args(["-e", name]);
    }
    let found = Finished(grep.arg(kmu()).arg(library_path()).output().unwrap()).succeeded();
    found.lines().map(|name| format!("environment {name}")).collect()
}

/// Lists the faults and fault keywords that the parser accepts. The candidates come from
/// `faults.txt` (passed as `baseline`) and the faults guide.
pub fn faults(baseline: &Names) -> Names {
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
    working("fault", include_str!("../../../docs/reference/faults.md"), baseline, is_understood)
}

/// Lists the program names, such as `key_mgmt_util`, that make kmu emulate a specific tool. The
/// candidates come from `programs.txt` (passed as `baseline`) and the docs.
pub fn programs(baseline: &Names) -> Names {
    let pages = concat!(
        include_str!("../../../docs/reference/profiles.md"),
        include_str!("../../../docs/guides/users.md")
    );
    working("program", pages, baseline, |name| Profile::of_program(name.as_ref()).is_some())
}

/// Returns the candidate names that pass the test `works`, each prefixed with `kind`, as in
/// `program Cfm3Util`.
///
/// The candidates are the entries in `baseline`, and the code spans in the Markdown tables
/// of `page`.
fn working(kind: &str, page: &str, baseline: &Names, works: impl Fn(&str) -> bool) -> Names {
    let rows = page.lines().filter(|line| line.starts_with('|'));
    let documented = rows.flat_map(|row| row.split('`').skip(1).step_by(2));
    let baseline = baseline.iter().filter_map(|name| name.strip_prefix(kind)).map(str::trim_start);
    let working = documented.chain(baseline).filter(|name| !name.is_empty() && works(name));
    working.map(|name| format!("{kind} {name}")).collect()
}
