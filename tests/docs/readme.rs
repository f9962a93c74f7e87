//! The README and the pages in docs are true: their commands run and have the output that the page
//! shows, and their tables are complete.

use std::process::{Command, Stdio};

use crate::support::Scratch;
use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu_hsm::return_code::{Origin, RETURN_CODES};

/// The documents whose blocks are run, each in a directory of its own.
const DOCUMENTS: [(&str, &str); 23] = [
    ("README.md", include_str!("../../README.md")),
    ("docs/CONTRIBUTING.md", include_str!("../../docs/CONTRIBUTING.md")),
    ("docs/README.md", include_str!("../../docs/README.md")),
    ("tests/trust/access.md", include_str!("../../tests/trust/access.md")),
    ("docs/guides/administration.md", include_str!("../../docs/guides/administration.md")),
    ("docs/guides/ci.md", include_str!("../../docs/guides/ci.md")),
    ("docs/guides/cloudhsm-cli.md", include_str!("../../docs/guides/cloudhsm-cli.md")),
    ("docs/reference/cluster-file.md", include_str!("../../docs/reference/cluster-file.md")),
    ("docs/reference/command-line.md", COMMAND_LINE),
    ("docs/reference/compatibility.md", COMPATIBILITY),
    ("docs/guides/faults.md", include_str!("../../docs/guides/faults.md")),
    GOLDEN_TESTS,
    ("docs/guides/install.md", include_str!("../../docs/guides/install.md")),
    ("docs/reference/json.md", include_str!("../../docs/reference/json.md")),
    ("docs/guides/prompt.md", include_str!("../../docs/guides/prompt.md")),
    ("docs/guides/migrating.md", include_str!("../../docs/guides/migrating.md")),
    ("docs/reference/performance.md", include_str!("../../docs/reference/performance.md")),
    ("docs/reference/profiles.md", include_str!("../../docs/reference/profiles.md")),
    ("docs/reference/return-codes.md", RETURN_CODES_PAGE),
    ("docs/reference/security.md", include_str!("../../docs/reference/security.md")),
    ("docs/guides/shared-cluster.md", include_str!("../../docs/guides/shared-cluster.md")),
    ("docs/guides/quorum-tokens.md", include_str!("../../docs/guides/quorum-tokens.md")),
    ("docs/guides/users.md", include_str!("../../docs/guides/users.md")),
];

const GOLDEN_TESTS: (&str, &str) =
    ("docs/guides/golden-tests.md", include_str!("../../docs/guides/golden-tests.md"));
const COMMAND_LINE: &str = include_str!("../../docs/reference/command-line.md");
const COMPATIBILITY: &str = include_str!("../../docs/reference/compatibility.md");
const RETURN_CODES_PAGE: &str = include_str!("../../docs/reference/return-codes.md");

/// The blocks that are not run: their first lines, and why. The documents mark them `not-run`.
const NOT_RUN: [(&str, &str); 15] = [
    ("createuser --pwprompt kmu", "it needs a server under that name"),
    ("sudo \"$(command -v kmu)\" install", "it needs root's rights"),
    ("cargo test", "these are the tests"),
    (
        "cargo run     # builds kmu in about three minutes, and opens the shell",
        ".ci/newcomer does the same",
    ),
    ("sudo apt install dpkg-dev", "packaging/test-deb does the same"),
    (
        "rm -f ~/.local/share/man/man1/kmu.1 ~/.local/share/bash-completion/completions/kmu",
        "it would delete your files",
    ),
    ("jq -r '.tokens[0].unsigned' FILE | base64 -d |", "it needs the name of a token's file"),
    ("python3 -m venv environment", "packaging/test-install does the same"),
    ("import pkcs11", "packaging/test-wheel runs it"),
    (
        "export CLOUDHSM_PIN=user:password MEASURE=/opt/cloudhsm/lib/libcloudhsm_pkcs11.so",
        "it asks a real cluster",
    ),
    ("steps:", "it is for GitHub"),
    ("packaging/install", "packaging/test-install does the same"),
    ("docker build --target program --output . .", "it needs docker and the network"),
    ("docker build --tag kmu .", "it needs docker and the network"),
    ("cargo bench --profile dist -p kmu-benches --no-run", "it compiles the benchmarks"),
];

/// A block of a document.
struct Block {
    /// The text after the opening fence.
    kind: &'static str,
    /// The number of its first line in the document, from 1.
    line: usize,
    text: String,
}

fn blocks(document: &'static str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (number, line) in (1..).zip(document.lines()) {
        match (line.strip_prefix("```"), &mut open) {
            (Some(kind), None) => {
                open = Some(Block { kind, line: number + 1, text: String::new() });
            }
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (None, Some(block)) => block.text += &format!("{line}\n"),
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "a block has no end");
    blocks
}

/// Keeps variables and the directory for the next block, as a reader's shell does.
const REMEMBER: &str = "{ export -p; echo \"cd '$PWD'\"; } > \"$HOME/variables\"";

/// A place in which a document's blocks run one after the other, with kmu in its path.
struct Place {
    scratch: Scratch,
}

impl Place {
    fn new() -> Self {
        let scratch = Scratch::new();
        for name in ["home", "home/programs"] {
            std::fs::create_dir(scratch.path(name)).unwrap();
        }
        scratch.write("home/variables", "");
        let program = std::path::Path::new(env!("CARGO_BIN_EXE_kmu"));
        let library = program.with_file_name("deps").join("libkmu_pkcs11.so");
        for file in [program, &library] {
            let link = scratch.path("home/programs").join(file.file_name().unwrap());
            std::os::unix::fs::symlink(file, link).unwrap();
        }
        Self { scratch }
    }

    /// Runs a script, which must succeed, and returns what it prints.
    fn run(&self, script: &str, at: &str) -> String {
        let programs = self.scratch.path("home/programs");
        let path = format!("{}:{}", programs.display(), std::env::var("PATH").unwrap());
        let whole = format!(". \"$HOME/variables\"\n{script}\n{REMEMBER}");
        let output = Command::new("sh")
            .args(["-e", "-c", &whole])
            .current_dir(self.scratch.path(""))
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.scratch.path("home"))
            .envs(std::env::var_os("NODE_PATH").map(|path| ("NODE_PATH", path)))
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let told = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{at}: {script}: {told}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs a console: `$` lines with their output. A line that starts kmu is followed by the input
    /// for it. If the document shows nothing else of the session, all of it must succeed. `...` below
    /// a command stands for its output.
    fn run_console(&self, text: &str, at: &str) {
        for part in text.split("$ ").skip(1) {
            let (line, shown) = part.split_once('\n').unwrap();
            let typed: Vec<_> =
                shown.lines().filter_map(|it| it.strip_prefix("Command:  ")).collect();
            let printed = if typed.is_empty() {
                self.run(line, at)
            } else {
                let options = line.strip_prefix("kmu").unwrap();
                self.scratch.write("home/typed", typed.join("\n") + "\n");
                let printed = self.run(&format!("kmu --echo --strict{options} < ~/typed"), at);
                if typed.len() == shown.lines().count() {
                    continue;
                }
                printed
            };
            let parts =
                |text: &str| text.split("Command:  ").map(|part| part.trim().to_owned()).collect();
            let (printed, shown): (Vec<String>, Vec<String>) = (parts(&printed), parts(shown));
            assert_eq!(printed.len(), shown.len(), "{at}: {line}");
            for (printed, shown) in printed.iter().zip(&shown).filter(|it| !it.1.ends_with("\n..."))
            {
                assert_eq!(printed, shown, "{at}: {line}");
            }
        }
    }
}

/// Runs the blocks of a document. Returns their number, and the first lines of those that are not
/// run.
fn run_blocks(name: &str, document: &'static str) -> (usize, Vec<String>) {
    run_blocks_in(&Place::new(), name, document)
}

/// Like [`run_blocks`], in a place that the caller has prepared.
fn run_blocks_in(place: &Place, name: &str, document: &'static str) -> (usize, Vec<String>) {
    let (mut run, mut marked) = (0, Vec::new());
    let mut printed: Option<String> = None;
    for block in blocks(document) {
        let at = format!("{name}, line {}", block.line);
        let before = printed.take();
        match block.kind {
            "sh" => printed = Some(place.run(&block.text, &at)),
            "console" => place.run_console(&block.text, &at),
            "text" | "json" => {
                let printed = before.unwrap_or_else(|| panic!("{at}: nothing prints this"));
                assert_eq!(printed.trim_end(), block.text.trim_end(), "{at}");
            }
            "toml" => {
                place.scratch.write("cluster.toml", &block.text);
                place.run("kmu --ephemeral --cluster cluster.toml < /dev/null", &at);
            }
            "faults" => {
                place.scratch.write("faults", &block.text);
                place.run("kmu --ephemeral --faults faults < /dev/null", &at);
            }
            "rust" => {
                place.scratch.write("test.rs", &block.text);
                // The compiler that built this test needs no settings from the home directory.
                let rustc = std::path::Path::new(env!("CARGO")).with_file_name("rustc");
                let report =
                    place.run(&format!("'{}' --test test.rs; ./test", rustc.display()), &at);
                assert!(report.contains(" 1 passed"), "{at}: {report}");
            }
            "bats" => {
                place.scratch.write("test.bats", &block.text);
                let report = place.run("bats --tap test.bats", &at);
                assert!(report.contains("\nok 1 "), "{at}: {report}");
            }
            "sh not-run" | "yaml not-run" | "python not-run" => {
                marked.push(block.text.lines().next().unwrap().to_owned());
                continue;
            }
            kind => panic!("{at}: unknown kind of block: {kind:?}"),
        }
        run += 1;
    }
    (run, marked)
}

#[test]
#[ignore = "needs openssl and jq"]
fn the_blocks_do_what_they_show() {
    let (mut run, mut marked) = (0, Vec::new());
    for (name, document) in DOCUMENTS.into_iter().filter(|(name, _)| *name != GOLDEN_TESTS.0) {
        let (more, not_run) = run_blocks(name, document);
        run += more;
        marked.extend(not_run);
    }
    assert!(run >= 40, "{run}");
    let mut expected: Vec<_> = NOT_RUN.iter().map(|row| row.0).collect();
    expected.sort_unstable();
    marked.sort_unstable();
    marked.dedup();
    assert_eq!(marked, expected);
}

#[test]
#[ignore = "needs openssl and bats, and access to the compiler"]
fn golden_tests_run_with_rustc_bats_and_diff() {
    let (run, not_run) = run_blocks(GOLDEN_TESTS.0, GOLDEN_TESTS.1);
    assert!(run >= 4 && not_run.is_empty(), "{run} {not_run:?}");
}

#[test]
#[ignore = "needs opensc, libengine-pkcs11-openssl, java, python-pkcs11, PyKCS11 and pkcs11js"]
fn programs_load_the_library() {
    // The examples continue the first page.
    let page = concat!(
        include_str!("../../docs/libraries/pkcs11.md"),
        include_str!("../../docs/libraries/pkcs11-examples.md")
    );
    assert_eq!(run_blocks("docs/libraries/pkcs11.md", page), (20, Vec::new()));
}

#[test]
#[ignore = "needs opensc"]
fn a_plain_token_makes_an_ed25519_key() {
    let page = include_str!("../../docs/libraries/plain-token.md");
    assert_eq!(run_blocks("docs/libraries/plain-token.md", page), (2, Vec::new()));
}

#[test]
#[ignore = "needs nginx, apache2, haproxy and tomcat10-user, and another user than root"]
fn web_servers_sign_in_the_cluster() {
    let page = include_str!("../../docs/libraries/web-servers.md");
    let not_run = vec!["sudo install -d -o www-data -m 700 /var/lib/kmu".to_owned()];
    assert_eq!(run_blocks("docs/libraries/web-servers.md", page), (12, not_run));
    assert_eq!(
        run_blocks("docs/libraries/tomcat.md", include_str!("../../docs/libraries/tomcat.md")),
        (2, Vec::new())
    );
}

/// Requests that the page's own script doesn't make, from another directory.
const MORE_AWS: &str = r#"cd /
describe() { aws cloudhsmv2 describe-clusters --query "Clusters[0].$1" --output text; }
id=$(describe ClusterId)
hsm=$(aws cloudhsmv2 create-hsm --cluster-id "$id" --availability-zone eu-central-1b | jq -r .Hsm.HsmId)
aws cloudhsmv2 describe-clusters --query 'Clusters[].Hsms[].EniIp' | jq -c .
describe State
aws cloudhsmv2 delete-hsm --cluster-id "$id" --hsm-id "$hsm" > /dev/null
describe 'Hsms[].EniIp'
aws cloudhsmv2 create-cluster --hsm-type hsm2m.medium --subnet-ids subnet-1 | jq -r .Cluster.State
aws cloudhsmv2 describe-clusters --filters states=ACTIVE --query 'length(Clusters)'
aws cloudhsmv2 create-hsm --cluster-id none --availability-zone eu-central-1b 2>&1 | grep -c InvalidRequest
aws cloudhsmv2 initialize-cluster --cluster-id "$id" --signed-cert a --trust-anchor b 2>&1 | grep -c InvalidRequest
aws ec2 describe-vpcs --query 'Vpcs[0].State' --output text"#;

#[test]
#[ignore = "needs openssl, jq, awscli and moto"]
fn setup_scripts_run_to_their_last_line() {
    let page = include_str!("../../docs/guides/aws.md");
    let not_run = vec!["pip install awscli 'moto[server]'".to_owned()];
    let (setup, end) = page.split_at(page.rfind("At the end").unwrap());
    let place = Place::new();
    let docs = concat!(env!("CARGO_MANIFEST_DIR"), "/docs");
    std::os::unix::fs::symlink(docs, place.scratch.path("docs")).unwrap();
    assert_eq!(run_blocks_in(&place, "docs/guides/aws.md", setup), (3, not_run));
    let printed = place.run(&format!("(\n{MORE_AWS}\n) 2>&1 | cat"), "more requests");
    assert_eq!(run_blocks_in(&place, "docs/guides/aws.md", end), (1, Vec::new()));
    let expected =
        "[\"10.0.0.1\",\"10.0.0.2\"]\nACTIVE\n10.0.0.1\nUNINITIALIZED\n1\n1\n1\navailable\n";
    assert_eq!(printed, expected);
}

#[test]
#[ignore = "needs openssl, libengine-pkcs11-openssl, osslsigncode, apksigner and java"]
fn the_recipes_work() {
    let page = include_str!("../../docs/guides/recipes.md");
    assert_eq!(run_blocks("docs/guides/recipes.md", page), (9, Vec::new()));
}

#[test]
#[ignore = "needs java"]
fn java_programs_load_the_provider() {
    let page = include_str!("../../docs/libraries/java.md");
    assert_eq!(run_blocks("docs/libraries/java.md", page), (6, Vec::new()));
}

/// The cells of the table of commands.
fn rows() -> Vec<Vec<&'static str>> {
    let (_, rest) = COMPATIBILITY.split_once("| command | same |").unwrap();
    let rows = rest.lines().skip(2).take_while(|line| line.starts_with('|'));
    rows.map(|row| row.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

#[test]
fn the_table_has_every_command_once() {
    let mut named: Vec<_> = rows().iter().flat_map(|row| row[0].split(", ")).collect();
    let mut names: Vec<_> = COMMANDS.iter().map(|command| command.name()).collect();
    names.extend(["help", "exit"]);
    named.sort_unstable();
    names.sort_unstable();
    assert_eq!(named, names);
    for row in rows() {
        assert_eq!(row.len(), 4, "{row:?}");
        assert!(!row[1].is_empty(), "{row:?}: what is the same?");
    }
    let count = format!("All {} commands of `key_mgmt_util`", COMMANDS.len());
    assert!(COMPATIBILITY.contains(&count), "{count}");
}

#[test]
fn the_table_names_every_alias_and_no_unknown_flag() {
    for row in rows() {
        let commands: Vec<_> =
            row[0].split(", ").filter_map(kmu::tools::key_mgmt_util::commands::find).collect();
        for alias in commands.iter().flat_map(|command| &command.names[1..]) {
            assert!(row[1].contains(alias), "{alias} is missing in {row:?}");
        }
        // Flags stand in backticks; what is missing is in the last cell.
        let words = row[1..3].iter().flat_map(|cell| cell.split('`').skip(1).step_by(2));
        for word in words.flat_map(|words| words.split(' ')).filter(|word| word.starts_with('-')) {
            let known = commands.iter().flat_map(|command| command.flags);
            let known = known.map(|flag| flag.declaration().name).any(|name| name == word);
            // An option of kmu itself.
            assert!(known || word.starts_with("--"), "{word} is no flag of {}", row[0]);
        }
        let missing = row[3].split('`').skip(1).step_by(2).filter(|word| word.starts_with('-'));
        for word in missing {
            let known = commands.iter().flat_map(|command| command.flags);
            assert!(!known.map(|flag| flag.declaration().name).any(|name| name == word), "{word}");
        }
    }
}

#[test]
fn the_tables_of_options_are_complete() {
    use clap::CommandFactory;
    let command = kmu::cli::Cli::command();
    for option in command.get_arguments().filter_map(|it| it.get_long()) {
        assert!(COMMAND_LINE.contains(&format!("| `--{option}")), "--{option}");
    }
    for subcommand in command.get_subcommands() {
        assert!(
            COMMAND_LINE.contains(&format!("`kmu {}", subcommand.get_name())),
            "kmu {subcommand}"
        );
    }
}

#[test]
fn the_table_of_return_codes_is_complete() {
    let rows: Vec<_> = RETURN_CODES_PAGE.lines().filter(|line| line.starts_with("| 0x")).collect();
    for (code, text, origin) in RETURN_CODES {
        let star = if *origin == Origin::Kmu { "*" } else { "" };
        let row = format!("| 0x{:02x}{star} | {text} | ", code.0);
        assert!(rows.iter().any(|line| line.starts_with(&row)), "{row}");
    }
    assert_eq!(rows.len(), RETURN_CODES.len());
}

#[test]
fn the_readme_is_short_and_names_the_oldest_rust() {
    let readme = DOCUMENTS[0].1;
    assert!(readme.lines().count() <= 90);
    assert!(readme.contains(concat!(
        "(https://rustup.rs) ",
        env!("CARGO_PKG_RUST_VERSION"),
        " or later"
    )));
}

#[test]
fn one_sentence_says_what_kmu_is() {
    let wheel = include_str!("../../packaging/python/README.md");
    let architecture = include_str!("../../docs/dev/architecture.md");
    for document in [DOCUMENTS[0].1, wheel, architecture] {
        assert!(document.contains(env!("CARGO_PKG_DESCRIPTION")), "{document}");
    }
}

/// Every command in the README's table starts something, in a new terminal.
#[test]
fn the_commands_of_the_readmes_table_work() {
    let rows = DOCUMENTS[0].1.lines().filter(|line| line.starts_with("| "));
    let commands: Vec<_> =
        rows.filter_map(|row| row.split('|').nth(2)?.split('`').nth(1)).collect();
    assert_eq!(commands.len(), 7);
    for command in commands {
        let place = Place::new();
        place.scratch.write("YOUR-SCRIPT", "key_mgmt_util singlecmd listUsers\n");
        place.run(command, command);
    }
}
