//! Compares kmu with the published responses of real clusters, which are listed in `answers.toml`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod names;
mod steps;

use std::collections::BTreeMap;
use std::path::Path;

use kmu_test_support::{self as support, child, library};
use serde::Deserialize;
use support::Scratch;

const PIN: &str = "example_user:example_pwd";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Answers {
    /// Bash function definitions that are available to the shell commands in `answers.toml`.
    functions: String,
    /// PKCS#11 queries, one per line, whose response on a real cluster is not yet known.
    open: String,
    /// Descriptions of the known differences between kmu and real clusters, keyed by name. In
    /// `answers.toml`, a response that kmu doesn't reproduce is followed by `~` and one of these
    /// names.
    differences: BTreeMap<String, String>,
    measured: Vec<Group>,
}

/// A `[[measured]]` table in `answers.toml`: queries and a real cluster's responses to them, as
/// published at `source`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Group {
    source: String,
    client: String,
    #[serde(default = "pkcs11")]
    asked: String,
    #[serde(default)]
    profile: String,
    #[serde(default = "default_cluster")]
    clusters: Vec<String>,
    #[serde(default)]
    before: String,
    answers: String,
}

fn pkcs11() -> String {
    String::from("pkcs11")
}

fn default_cluster() -> Vec<String> {
    vec![String::new()]
}

fn load_answers() -> Answers {
    toml::from_str(include_str!("answers.toml")).unwrap_or_else(|error| panic!("{error}"))
}

/// Splits a `query => response ~ NAME` line of `answers.toml` into its three parts. The optional
/// `NAME` is a key of `Answers::differences`.
fn split_line(line: &str) -> (&str, &str, Option<&str>) {
    let (query, answer) = line.rsplit_once(" => ").unwrap_or_else(|| panic!("no => in {line}"));
    let (answer, difference) =
        answer.rsplit_once(" ~ ").map_or((answer, None), |(answer, name)| (answer, Some(name)));
    (query, answer, difference)
}

impl Group {
    fn lines(&self) -> impl Iterator<Item = &str> {
        self.answers.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))
    }

    /// Runs the queries in `self.answers` against kmu, with `cluster` as the text of the cluster
    /// file.
    ///
    /// Returns a message for each surprise: a response that differs from the real cluster's, unless
    /// it is listed as a known difference, or a known difference that doesn't occur.
    fn compare(&self, answers: &Answers, installed: &Path, cluster: &str) -> Vec<String> {
        let queries = self.lines().map(|line| split_line(line).0);
        let given = if self.asked == "pkcs11" {
            let home = Scratch::new();
            home.write("cluster.toml", cluster);
            let before = if self.before.is_empty() { "" } else { &format!("{}; ", self.before) };
            home.write(
                "questions",
                queries.map(|it| format!("{before}{it}\n")).collect::<String>(),
            );
            let given = child::run(print_kmu_responses, &home.path(""), &self.profile);
            given.lines().map(str::to_owned).collect()
        } else {
            let functions = format!("{}{}", answers.functions, self.before);
            let run = |query| run_shell_query(installed, &self.profile, cluster, &functions, query);
            queries.map(run).collect::<Vec<_>>()
        };
        assert_eq!(given.len(), self.lines().count(), "{}: {given:?}", self.source);
        let compare = |(line, given): (&str, &String)| {
            let (_, wanted, difference) = split_line(line);
            let is_same = match (&*self.asked, wanted) {
                ("pkcs11", "refused") => given.contains('_') && !given.contains(' '),
                ("pkcs11", _) => given == wanted,
                _ => given.contains(wanted),
            };
            match difference {
                None if is_same => None,
                None => Some(format!("{line}\n    kmu: {given}")),
                Some(name) if is_same => {
                    Some(format!("{line}\n    kmu does that now: remove ~ {name}"))
                }
                Some(name) => {
                    assert!(answers.differences.contains_key(name), "{name} is no difference");
                    None
                }
            }
        };
        self.lines().zip(&given).filter_map(compare).collect()
    }
}

/// Runs the bash command line `query` on a new cluster, after the shell definitions in
/// `functions`. Returns its stdout and stderr, with each run of whitespace collapsed to one space.
fn run_shell_query(
    installed: &Path,
    profile: &str,
    cluster: &str,
    functions: &str,
    query: &str,
) -> String {
    let home = Scratch::new();
    let cluster = home.write("cluster.toml", cluster);
    let opt = installed.join("opt/cloudhsm");
    let path = format!("{}:{}", opt.join("bin").display(), std::env::var("PATH").unwrap());
    let mut bash = home.program("bash");
    bash.args(["-c", &format!("{functions}\n{{ {query}\n}} 2>&1")]);
    bash.env("PATH", path).env("OPT", &opt);
    bash.env("KMU_CLUSTER", cluster).env("OPENSSL_ENGINES", opt.join("lib"));
    bash.env("CLOUDHSM_ROLE", "crypto-user").env("CLOUDHSM_PIN", PIN);
    if !profile.is_empty() {
        bash.env("KMU_PROFILE", profile);
    }
    let output = bash.output().expect("the tests need bash");
    let words = String::from_utf8_lossy(&output.stdout);
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Checks that kmu gives the same responses as the real clusters in `answers.toml`, apart from the
/// known differences. `asked` selects the kind of query: `pkcs11`, `tools` or `java`.
fn compare_with_real_clusters(asked: &str) {
    let answers = load_answers();
    let root = Scratch::new();
    if asked != "pkcs11" {
        assert_eq!(root.run(&["install", "--root", "."], "").status(), 0);
    }
    let (answers, installed) = (&answers, &root.path(""));
    let wrong: Vec<_> = std::thread::scope(|scope| {
        let groups = answers.measured.iter().filter(|group| group.asked == asked);
        let clusters = groups.flat_map(|group| group.clusters.iter().map(move |it| (group, it)));
        let threads = clusters.map(|(group, cluster)| {
            scope.spawn(move || {
                let wrong = group.compare(answers, installed, cluster);
                let place = format!("{} (client {})", group.source, group.client);
                wrong.into_iter().map(move |text| format!("{place}\n{text}\n")).collect::<Vec<_>>()
            })
        });
        let threads: Vec<_> = threads.collect();
        threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect()
    });
    assert!(wrong.is_empty(), "{} answers\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
fn child_processes_report_output_and_failures() {
    child::self_test(&[PROGRAMS]);
}

child::programs![print_kmu_responses];

fn print_kmu_responses() {
    let queries = std::fs::read_to_string(std::env::var("HOME").unwrap() + "/questions");
    let library = kmu_test_support::library_path();
    for answer in steps::run_queries(&library, PIN, &queries.unwrap()) {
        println!("host: {answer}");
    }
}

/// Runs the PKCS#11 queries whose response on a real cluster is unknown (`open` in `answers.toml`),
/// and prints kmu's responses. To query a real cluster instead, set `MEASURE` to the path of its
/// PKCS#11 library.
#[test]
fn kmu_answers_every_query_not_yet_tried_on_a_real_cluster() {
    let queries = load_answers().open;
    let ask = |library: &std::ffi::OsStr| {
        let pin = std::env::var("CLOUDHSM_PIN").expect("CLOUDHSM_PIN is user:password");
        steps::run_queries(Path::new(library), &pin, &queries).join("\n")
    };
    let home = Scratch::new();
    home.write("questions", &queries);
    let given = std::env::var_os("MEASURE").map(|library| ask(&library));
    let given = given.unwrap_or_else(|| child::run(print_kmu_responses, &home.path(""), ""));
    assert_eq!(given.lines().count(), queries.lines().count(), "{given}");
    for (query, answer) in queries.lines().zip(given.lines()) {
        println!("{query} => {answer}");
    }
}

#[test]
fn compatibility_page_lists_the_known_differences() {
    let document = include_str!("../../docs/reference/compatibility.md");
    let (_, section) = document.split_once("\n## Comparison with real clusters\n").unwrap();
    let section = section.split("\n## ").next().unwrap();
    let listed: Vec<_> = section.lines().filter_map(|line| line.strip_prefix("- ")).collect();
    let answers = load_answers();
    let differences: Vec<_> = answers.differences.values().collect();
    assert_eq!(
        listed, differences,
        "docs/reference/compatibility.md must have the list of answers.toml"
    );
    let count = |group: &Group| {
        group.lines().filter(|line| split_line(line).2.is_none()).count() * group.clusters.len()
    };
    assert!(answers.measured.iter().map(count).sum::<usize>() > 400, "README.md says so");
    for name in answers.differences.keys() {
        let mark = format!(" ~ {name}\n");
        let is_used = answers.measured.iter().any(|group| group.answers.contains(&mark));
        assert!(is_used, "no answer has the difference {name} any more: remove it");
    }
}

#[test]
fn pkcs11_responses_match_real_clusters() {
    compare_with_real_clusters("pkcs11");
}

#[test]
#[ignore = "needs openssl"]
fn tool_output_matches_output_published_for_real_clusters() {
    compare_with_real_clusters("tools");
}

#[test]
#[ignore = "needs java"]
fn java_programs_get_the_same_responses_from_kmu_as_from_real_clusters() {
    compare_with_real_clusters("java");
}
