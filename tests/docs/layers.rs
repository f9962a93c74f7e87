//! Checks the code against the order of the layers on the architecture page.

use std::collections::BTreeSet;

use regex::Regex;

use crate::documents::{files, read};

const TOOL_FOLDERS: [&str; 5] =
    ["catalog", "cloudhsm_cli", "cloudhsm_mgmt_util", "common", "key_mgmt_util"];

/// The modules or crates directly in `directory` that the page lists, from the top layer down.
fn layers(directory: &str) -> Vec<String> {
    let page = read("docs/dev/architecture.md");
    let layout = page.split("\n## ").find(|section| section.starts_with("Layout")).unwrap();
    let row = Regex::new(&format!(r"(?m)^\| `{directory}([\w-]+)(/|\.rs)` \|")).unwrap();
    let layers: Vec<_> = row.captures_iter(layout).map(|row| row[1].to_owned()).collect();
    assert!(layers.len() > 4, "{directory}: {layers:?}");
    layers
}

fn without_comments_and_tests(code: &str) -> String {
    let code = code.split("#[cfg(test)]\nmod tests {").next().unwrap();
    code.split_inclusive('\n').filter(|line| !line.trim().starts_with("//")).collect()
}

/// The top-level names that `code` uses outside comments and its tests. Its module is `depth`
/// levels below the crate's root.
fn imports(code: &str, depth: usize) -> Vec<String> {
    let code = without_comments_and_tests(code);
    let is_name = |it: char| it.is_alphanumeric() || it == '_';
    let mut names = Vec::new();
    for path in code.replace(&"super::".repeat(depth), "crate::").split("crate::").skip(1) {
        let items = match path.strip_prefix('{') {
            Some(group) => group.split(';').next().unwrap().split(',').collect(),
            None => vec![path],
        };
        names.extend(
            items.iter().map(|item| item.trim().chars().take_while(|it| is_name(*it)).collect()),
        );
    }
    names
}

/// The folders of `src/tools` that `code` imports or names in a path.
fn imported_folders(code: &str) -> Vec<&'static str> {
    let code = without_comments_and_tests(code);
    let mut imported = Vec::new();
    for folder in TOOL_FOLDERS {
        let pattern = format!(r"(?m)^\s*(pub\S* )?use [^;]*\b{folder}\b|\b{folder}::");
        if Regex::new(&pattern).unwrap().is_match(&code) {
            imported.push(folder);
        }
    }
    imported
}

#[test]
fn imports_are_found_in_every_form() {
    let code =
        "use crate::a::X;\nuse crate::{b::Y, c};\n// crate::no\nsuper::super::d::f(super::no)";
    assert_eq!(imports(code, 2), ["a", "b", "c", "d"]);
}

#[test]
fn modules_import_only_lower_layers() {
    for (directory, unlisted) in [
        ("src/", &["build", "lib", "main"][..]),
        ("crates/hsm/src/", &["deprecated", "forks", "lib", "test_support"]),
    ] {
        let layers = layers(directory);
        for file in files(directory) {
            let Some(module) = file[directory.len()..].strip_suffix(".rs") else { continue };
            let module: Vec<_> = module.trim_end_matches("/mod").split('/').collect();
            let Some(layer) = layers.iter().position(|it| it == module[0]) else {
                assert!(unlisted.contains(&module[0]), "the page doesn't list {file}'s module");
                continue;
            };
            for name in imports(&read(&file), module.len()) {
                assert!(!layers[..layer].contains(&name), "{file} imports the higher layer {name}");
            }
        }
    }
}

#[test]
fn only_the_command_line_imports_golden_or_replay() {
    for imported in ["golden", "replay"] {
        let mut importing = BTreeSet::new();
        for file in files("src/") {
            let Some(module) = file["src/".len()..].strip_suffix(".rs") else { continue };
            let module: Vec<_> = module.trim_end_matches("/mod").split('/').collect();
            let names = imports(&read(&file), module.len());
            if module[0] != imported && names.iter().any(|name| name == imported) {
                importing.insert(module[0].to_owned());
            }
        }
        assert_eq!(Vec::from_iter(importing), ["cli"], "{imported}");
    }
}

#[test]
fn imported_folders_are_found_in_every_form() {
    let code = "use super::{a,\n    key_mgmt_util as b};\nf(super::cloudhsm_cli::NAME);\n\
        warn(\"use cloudhsm_mgmt_util\"); // and\n// cloudhsm_mgmt_util::NAME";
    assert_eq!(imported_folders(code), ["cloudhsm_cli", "key_mgmt_util"]);
}

#[test]
fn no_tool_imports_another_and_common_imports_neither_a_tool_nor_the_catalog() {
    let mut folders = BTreeSet::new();
    for file in files("src/tools/") {
        let Some((folder, _)) = file["src/tools/".len()..].split_once('/') else {
            assert_eq!(file, "src/tools/mod.rs", "move this file to common or catalog");
            continue;
        };
        folders.insert(folder.to_owned());

        for imported in imported_folders(&read(&file)) {
            let is_allowed = match folder {
                "catalog" => true,
                "common" => imported == "common",
                tool => [tool, "catalog", "common"].contains(&imported),
            };
            assert!(is_allowed, "{file} imports {imported}");
        }
    }
    assert_eq!(Vec::from_iter(folders), TOOL_FOLDERS);
}

#[test]
fn crates_depend_only_on_lower_layers() {
    let name = Regex::new(r#"(?m)^name = "(.+)""#).unwrap();
    let mut higher = vec![String::from("kmu")];
    for layer in layers("crates/") {
        let manifest = read(&format!("crates/{layer}/Cargo.toml"));
        for key in manifest.lines().filter_map(|line| line.split([' ', '.']).next()) {
            assert!(!higher.iter().any(|it| it == key), "{layer} depends on {key}");
        }
        higher.push(name.captures(&manifest).unwrap()[1].to_owned());
    }
}
