//! Tests that nothing disappears from kmu's public interface: commands, options, environment
//! variables, JSON fields and so on.
//!
//! The files in `interface/` list the names that must keep working, one per line. Together they are
//! the *baseline*. The exception is `new.txt`, which lists names added since.
//!
//! Run with `UPDATE_PROMISES=1` to regenerate `new.txt`, or with `UPDATE_PROMISES=baseline` to move
//! the new names into the baseline. Add exit statuses and undocumented environment variables by
//! hand.

mod declared;
mod documented;
mod observed;

use std::collections::BTreeSet;
use std::path::Path;

type Names = BTreeSet<String>;

/// A function that lists one part of kmu's current interface, such as its options.
///
/// The argument is that part's baseline. Some parts, such as exit statuses, can't be enumerated
/// from the code, so their function returns the baseline entries that still work.
type Find = fn(&Names) -> Names;

/// The parts of the public interface. Each has the name of its baseline file, `interface/NAME.txt`,
/// and a function that lists its current entries.
const LISTS: [(&str, Find); 12] = [
    ("cloudhsm-cli", |_| declared::cloudhsm_cli()),
    ("cloudhsm_mgmt_util", |_| declared::cloudhsm_mgmt_util()),
    ("cluster-file", |_| declared::cluster_file()),
    ("configure-client", |_| declared::configure_client()),
    ("environment", documented::environment),
    ("exit-status", observed::exit_statuses),
    ("faults", documented::faults),
    ("installed-files", |_| observed::installed_files()),
    ("json", |_| observed::json_fields()),
    ("key_mgmt_util", declared::key_mgmt_util),
    ("kmu", |_| declared::kmu()),
    ("programs", documented::programs),
];

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn nothing_is_removed_from_the_public_interface() {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises/interface");
    let read = |list: &str| -> Names {
        let text = std::fs::read_to_string(directory.join(list)).unwrap();
        text.lines().map(str::to_owned).collect()
    };
    let write = |list: &str, names: &Names| {
        let lines: String = names.iter().map(|name| format!("{name}\n")).collect();
        std::fs::write(directory.join(list), lines).unwrap();
    };
    let update = std::env::var("UPDATE_PROMISES").unwrap_or_default();
    let (mut missing, mut new) = (String::new(), Names::new());
    for (list, find) in LISTS {
        let file = format!("{list}.txt");
        let baseline = read(&file);
        assert!(!baseline.is_empty(), "{file} is empty");
        let found = find(&baseline);
        missing.extend(baseline.difference(&found).map(|name| format!("{name}\n")));
        if update == "baseline" {
            write(&file, &baseline.union(&found).cloned().collect());
        } else {
            new.extend(found.difference(&baseline).cloned());
        }
    }
    if !update.is_empty() {
        write("new.txt", &new);
    }
    assert!(missing.is_empty(), "scripts may use these, but they are gone:\n{missing}");
    let unknown: Vec<_> = new.difference(&read("new.txt")).cloned().collect();
    assert!(
        unknown.is_empty(),
        "These names are new. Tell users in docs/CHANGELOG.md, and run UPDATE_PROMISES=1 cargo test \
         --test promises interface::\n{}",
        unknown.join("\n")
    );
}
