//! Checks the links and paths in the documentation.

use std::path::Path;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub fn read(name: &str) -> String {
    std::fs::read_to_string(root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// All files under `directory`, which is relative to the repository root and ends with a slash.
pub fn files(directory: &str) -> Vec<String> {
    let entries = std::fs::read_dir(root().join(directory)).unwrap().map(Result::unwrap);
    entries
        .flat_map(|entry| {
            let name = format!("{directory}{}", entry.file_name().display());
            if entry.file_type().unwrap().is_dir() { files(&(name + "/")) } else { vec![name] }
        })
        .collect()
}

/// Lists every Markdown file under docs/, and the pages elsewhere that belong to the manual.
pub fn documents() -> Vec<String> {
    let manual = files("docs/").into_iter().filter(|name| name.ends_with(".md"));
    let others = ["README.md", "crates/benches/README.md", "tests/measured/README.md"];
    manual.chain(others.map(str::to_owned)).collect()
}

#[test]
fn code_excerpts_match_their_source_files() {
    let mut excerpts = 0;
    for document in documents() {
        for block in read(&document).split("\n```rust ").skip(1) {
            let (file, rest) = block.split_once('\n').unwrap();
            let excerpt = rest.split("```").next().unwrap();
            assert!(read(file).contains(excerpt), "{document}: {file} has no longer\n{excerpt}");
            excerpts += 1;
        }
    }
    assert!(excerpts >= 5, "{excerpts}");
}

/// Extracts the targets of a document's Markdown links, except for web URLs.
fn links(text: &str) -> Vec<&str> {
    let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    targets.filter(|target| !target.starts_with("http")).collect()
}

/// The anchor that sites such as GitHub generate for a heading.
fn anchor(heading: &str) -> String {
    let kept = |c: char| c.is_alphanumeric() || c == ' ' || c == '-' || c == '_';
    let text: String = heading.to_lowercase().chars().filter(|c| kept(*c)).collect();
    text.trim().replace(' ', "-")
}

#[test]
fn relative_links_and_anchors_resolve() {
    let mut followed = 0;
    for document in documents() {
        let text = read(&document);
        for link in links(&text) {
            let (file, wanted) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => Path::new(&document).to_owned(),
                _ => Path::new(&document).parent().unwrap().join(file),
            };
            let target = root().join(target);
            assert!(target.exists(), "{document} links to {link}");
            followed += 1;
            if !wanted.is_empty() {
                let there = std::fs::read_to_string(&target).unwrap();
                let mut headings = there.lines().filter(|line| line.starts_with('#'));
                assert!(
                    headings.any(|line| anchor(line.trim_start_matches('#')) == wanted),
                    "{document} links to {link}"
                );
            }
        }
    }
    assert!(followed > 150, "{followed}");
}

/// Checks that each `docs/….md` path in the source code, packaging files and examples names an
/// existing file, relative to the repository root. Files under `tests/` aren't searched.
#[test]
fn pages_referenced_in_source_files_exist() {
    let page = regex::Regex::new(r"docs/[A-Za-z0-9_/-]+\.md").unwrap();
    let sources = ["src/", "crates/", "packaging/", "docs/examples/"].into_iter().flat_map(files);
    let mut named = 0;
    for source in sources {
        let text = std::fs::read(root().join(&source)).unwrap_or_default();
        for found in page.find_iter(&String::from_utf8_lossy(&text)) {
            assert!(root().join(found.as_str()).exists(), "{source} names {}", found.as_str());
            named += 1;
        }
    }
    assert!(named > 10, "{named}");
}

/// Every path in backticks on the architecture page is relative to the top of the repository.
#[test]
fn paths_on_the_architecture_page_exist() {
    let page = read("docs/dev/architecture.md");
    let path = regex::Regex::new(r"`([\w.-]+/[\w./-]*|[\w-]+\.rs)`").unwrap();
    let paths: Vec<_> = path.captures_iter(&page).map(|found| found.extract::<1>().1[0]).collect();
    let missing: Vec<_> = paths.iter().filter(|path| !root().join(path).exists()).collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert!(paths.len() > 20, "{paths:?}");
    assert!(!page.contains("```text"), "paths in a block of text would go unchecked");
}
