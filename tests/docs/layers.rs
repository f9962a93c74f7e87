//! Checks the code against the order of the layers on the architecture page.

use std::collections::BTreeSet;

use regex::Regex;

use crate::documents::{files, read};

const TOOLS: [&str; 3] = ["key_mgmt_util", "cloudhsm_mgmt_util", "cloudhsm_cli"];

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

/// The tools whose modules `code` imports or names in a path.
fn imported_tools(code: &str) -> Vec<&'static str> {
    let code = without_comments_and_tests(code);
    let mut imported = Vec::new();
    for tool in TOOLS {
        let pattern = format!(r"(?m)^\s*(pub\S* )?use [^;]*\b{tool}\b|\b{tool}::");
        if Regex::new(&pattern).unwrap().is_match(&code) {
            imported.push(tool);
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
fn imported_tools_are_found_in_every_form() {
    let code = "use super::{a,\n    key_mgmt_util as b};\nf(super::cloudhsm_cli::NAME);\n\
        warn(\"use cloudhsm_mgmt_util\"); // and\n// cloudhsm_mgmt_util::NAME";
    assert_eq!(imported_tools(code), ["key_mgmt_util", "cloudhsm_cli"]);
}

#[test]
fn only_the_listed_modules_import_a_tool() {
    let page = read("docs/dev/architecture.md");
    let row = Regex::new(r"(?m)^\| `src/tools/([\w.]+)/?` \|").unwrap();
    let listed: BTreeSet<_> = row.captures_iter(&page).map(|row| row[1].to_owned()).collect();

    let mut importing = BTreeSet::new();
    for file in files("src/tools/").into_iter().filter(|file| file.ends_with(".rs")) {
        let module = file["src/tools/".len()..].split('/').next().unwrap();
        if imported_tools(&read(&file)).iter().any(|tool| *tool != module) {
            importing.insert(module.to_owned());
        }
    }
    assert_eq!(importing, listed);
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
