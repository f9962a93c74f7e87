//! Checks the keys, defaults, limits and examples in docs/reference/cluster-file.md against the
//! parser.

use std::path::Path;

use kmu::tools::catalog::find_command;
use kmu_cluster_setup::Options;
use kmu_cluster_setup::cluster_file::{self, parse};
use kmu_hsm::settings::Settings;

const PAGE: &str = include_str!("../../docs/reference/cluster-file.md");

/// The heading of each table of settings on the page. With it is a TOML prefix, to which one of
/// those settings can be appended to make a valid cluster file.
const TABLES: [(&str, &str); 3] = [
    ("## Top-level settings", ""),
    ("## `[[node]]`", "[[node]]\nid = 0\n"),
    ("## `[[user]]`", "[[user]]\nname = 'u'\ntype = 'CU'\npassword = 'long enough'\n"),
];

/// Cluster files at the documented limits, and whether each is valid.
const BOUNDS: [(&str, bool); 15] = [
    ("session_node = 3", false),
    ("first_handles = [6, 4294967295]", true),
    ("first_handles = [5]", false),
    ("first_handles = [4294967296]", false),
    ("max_keys = 0", true),
    ("max_keys = 9223372036854775807", true),
    ("max_keys = -1", false),
    ("[[node]]\nid = 31", true),
    ("[[node]]\nid = 32", false),
    ("[[node]]\nid = 0\nup_after = 31536000000", true),
    ("[[node]]\nid = 0\nup_after = 31536000001", false),
    ("[[node]]\nid = 0\ndown_after = 31536000001", false),
    ("[[node]]\nid = 0\nsynchronization_delay = 31536000001", false),
    ("[[node]]\nid = 0\ndown_after = 1\nup_after = 1", false),
    ("[[node]]\nid = 0\nup = false\ndown_after = 1", false),
];

fn read(text: &str) -> Result<Settings, String> {
    read_in(Path::new(""), text)
}

/// Like [`read`], but resolves file names relative to `directory`.
fn read_in(directory: &Path, text: &str) -> Result<Settings, String> {
    let options = Options { find_command, ..Options::default() };
    let read = parse(text, directory, &options);
    read.map(|read| read.settings).map_err(|error| error.to_string())
}

/// The part of the page below a heading, up to the next one.
fn section(heading: &str) -> &'static str {
    let (_, rest) = PAGE.split_once(heading).unwrap_or_else(|| panic!("{heading}"));
    rest.split("\n## ").next().unwrap()
}

/// Parses the table under `heading` into keys and their default values.
fn rows(heading: &str) -> Vec<(&'static str, &'static str)> {
    let row = |line: &'static str| {
        let (key, rest) = line.strip_prefix("| `")?.split_once("` | ")?;
        Some((key, rest.split(" | ").next()?))
    };
    section(heading).lines().filter_map(row).collect()
}

/// Returns the keys that the parser accepts after the TOML prefix `before`, such as a `[[node]]`
/// header. They are read from the error message for an unknown key.
fn accepted_keys(before: &str) -> Vec<String> {
    let message = read(&format!("{before}no_such_key = 1\n")).err().unwrap();
    let (_, expected) = message.split_once("expected ").unwrap_or_else(|| panic!("{message}"));
    expected.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

#[test]
fn docs_list_exactly_the_settings_that_a_cluster_file_accepts() {
    for (heading, before) in TABLES {
        let mut documented: Vec<_> = rows(heading).into_iter().map(|row| row.0).collect();
        // `node` and `user` have their own sections in `cluster-file.md`, so remove them from the
        // parser's top-level keys before comparing.
        let mut known = accepted_keys(before);
        known.retain(|key| !before.is_empty() || !["node", "user"].contains(&key.as_str()));
        documented.sort_unstable();
        known.sort_unstable();
        assert_eq!(documented, known, "{heading}");
    }
    assert_eq!(accepted_keys("").len(), 16);
}

/// Formats a file's main settings for comparison. Passwords are left out.
fn summarize_settings(text: &str) -> String {
    let settings = read(text).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    let Settings { nodes, session_node, fips_mode, users, first_handles, max_keys, .. } = settings;
    let names: Vec<_> = users.iter().map(|user| (&user.name, user.user_type)).collect();
    let Settings { unreachable, faults, .. } = settings;
    format!(
        "{nodes:?}{session_node}{fips_mode}{names:?}{first_handles:?}{max_keys}{unreachable}{faults:?}"
    )
}

#[test]
fn documented_defaults_match_the_parser() {
    let mut defaults = 0;
    for (heading, before) in TABLES {
        for (key, default) in rows(heading) {
            let Some(default) = default.strip_prefix('`').and_then(|it| it.strip_suffix('`'))
            else {
                continue;
            };
            defaults += 1;
            let said = format!("{before}{key} = {default}\n");
            assert_eq!(summarize_settings(&said), summarize_settings(before), "{heading} {key}");
        }
    }
    assert_eq!(defaults, 10);
}

#[test]
fn missing_required_key_is_an_error() {
    for (heading, before) in &TABLES[1..] {
        for (key, _) in rows(heading).into_iter().filter(|row| row.1 == "required") {
            let without: String = before
                .lines()
                .filter(|line| !line.starts_with(key))
                .map(|line| format!("{line}\n"))
                .collect();
            let reason = read(&without).err().unwrap();
            assert!(reason.contains(&format!("missing field `{key}`")), "{key}: {reason}");
        }
    }
}

#[test]
fn documented_limits_are_enforced() {
    for (text, allowed) in BOUNDS {
        let read = read(text);
        assert_eq!(read.is_ok(), allowed, "{text}: {:?}", read.err());
    }
    for (length, allowed) in [(0, false), (1, true), (31, true), (32, false)] {
        let user =
            format!("[[user]]\nname = '{}'\ntype = 'CU'\npassword = '1234567'", "n".repeat(length));
        assert_eq!(read(&user).is_ok(), allowed, "a name of {length} bytes");
    }
    for (length, allowed) in [(6, false), (7, true), (32, true), (33, false)] {
        let user =
            format!("[[user]]\nname = 'u'\ntype = 'CU'\npassword = '{}'", "p".repeat(length));
        assert_eq!(read(&user).is_ok(), allowed, "a password of {length} bytes");
    }
    let long = format!("#{}", "x".repeat(1 << 20));
    let scratch = crate::support::Scratch::new();
    let file = scratch.write("long.toml", long);
    assert!(cluster_file::read(&file, &Options::default()).is_err());
}

#[test]
fn every_toml_example_parses() {
    let scratch = crate::support::Scratch::new();
    // One of the examples refers to this public key.
    scratch.write("alice.pem", crate::support::keys::file("alice.pub"));
    let blocks: Vec<_> =
        PAGE.split("```toml\n").skip(1).map(|rest| rest.split("```").next().unwrap()).collect();
    assert_eq!(blocks.len(), 1 + TABLES.len());
    for block in blocks {
        read_in(&scratch.path(""), block).unwrap_or_else(|reason| panic!("{block}: {reason}"));
    }
}
