//! Tests that the README is short and up to date, and that the commands in its table work.

use crate::documents::read;
use crate::reader::Reader;

#[test]
fn readme_is_short_and_states_the_minimum_rust_version() {
    let readme = read("README.md");
    assert!(readme.lines().count() <= 130);
    assert!(readme.contains(concat!(
        "(https://rustup.rs) ",
        env!("CARGO_PKG_RUST_VERSION"),
        " or later"
    )));
}

#[test]
fn readmes_contain_the_package_description() {
    for document in ["README.md", "packaging/python/README.md"] {
        assert!(read(document).contains(env!("CARGO_PKG_DESCRIPTION")), "{document}");
    }
}

/// Runs each command from the README's table in a fresh shell.
#[test]
fn commands_in_the_readme_table_succeed() {
    let readme = read("README.md");
    let rows = readme.lines().filter(|line| line.starts_with("| "));
    let commands: Vec<_> =
        rows.filter_map(|row| row.split('|').nth(2)?.split('`').nth(1)).collect();
    assert_eq!(commands.len(), 7);
    for command in commands {
        let reader = Reader::new();
        reader.scratch.write("YOUR-SCRIPT", "key_mgmt_util singlecmd listUsers\n");
        reader.run(command, command);
    }
}
