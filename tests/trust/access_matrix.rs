//! Checks the first table in access.md by running each command as each user type.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::support::{Scratch, keys};
use kmu::shell::input::words::Word;
use kmu::shell::tool::{Console, LineOutcome, NoAnswer};
use kmu::tools::key_mgmt_util::commands;
use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::printer::Printer;
use kmu_hsm::clock::Clock;
use kmu_hsm::quorum_key::QuorumKey;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, Session};
use zeroize::Zeroizing;

/// A column heading in the access table, and the credentials to log in with, if any.
type Column = (&'static str, Option<(LoginType, &'static str, &'static str)>);

const COLUMNS: [Column; 6] = [
    ("owner", Some((LoginType::CryptoUser, "example_user", "example_pwd"))),
    ("sharer", Some((LoginType::CryptoUser, "alice", "example_pwd"))),
    ("stranger", Some((LoginType::CryptoUser, "bob", "example_pwd"))),
    ("CO", Some((LoginType::CryptoOfficer, "admin", "admin_pwd"))),
    ("AU", Some((LoginType::ApplianceUser, "app_user", "app_user_pwd"))),
    ("nobody", None),
];

/// A console that captures the output and answers prompts with `1`. This supplies the new attribute
/// value when `setAttribute` prompts for it.
#[derive(Default)]
struct CapturingConsole(String);

impl Console for CapturingConsole {
    fn print(&mut self, text: &str) {
        self.0 += text;
    }

    fn ask(&mut self, _: &str) -> Result<Word, NoAnswer> {
        Ok(Word::new(String::from("1")))
    }

    fn ask_hidden(&mut self, _: &str) -> Result<Word, NoAnswer> {
        Err(NoAnswer::Unusable)
    }

    fn warn(&self, _: &str) {}

    fn begin_wait(&mut self) {}

    fn interrupted(&self) -> bool {
        false
    }
}

struct Fixture {
    state: PathBuf,
    /// The quorum public key of `alice`, the user that the keys are shared with.
    quorum_key: QuorumKey,
}

impl Fixture {
    /// Opens a session with the given login. FIPS mode is off, so the policy allows every command.
    fn session(&self, login: Option<(LoginType, &str, &str)>) -> Session {
        let store = Store::open(&self.state, Duration::from_secs(10)).unwrap();
        let mut settings = Settings { fips_mode: false, ..Settings::default() };
        settings.users[3].quorum_key = Some(self.quorum_key.clone());
        let clock = Clock::new_virtual();
        let mut hsm = Cluster::open(settings, store, clock, None).unwrap().session().unwrap();
        if let Some((login_type, name, password)) = login {
            let code = hsm.begin_without_fault().log_in(login_type, name, password).status.code;
            assert!(code.is_success(), "{name}: {code:x?}");
        }
        hsm
    }
}

/// Runs a line, and returns its return code and the handles of the keys that it created.
fn run(hsm: &mut Session, line: &str) -> (u32, Vec<u64>) {
    let words: Vec<Word> = line.split(' ').map(|word| Zeroizing::new(word.to_owned())).collect();
    let mut console = CapturingConsole::default();
    let outcome = commands::run(hsm, &mut console, &mut Printer::default(), &words, false);
    let output = console.0.to_lowercase();
    let number = |text: &str| text.split_whitespace().next()?.parse().ok();
    match outcome {
        LineOutcome::Ran(code) => {
            (code.0, output.split("key handle:").skip(1).filter_map(number).collect())
        }
        other => panic!("{line}: {other:?}"),
    }
}

/// Runs a line that must succeed.
fn run_ok(hsm: &mut Session, line: &str) -> Vec<u64> {
    let (code, handles) = run(hsm, line);
    assert_eq!(code, 0, "{line}");
    handles
}

/// Values for the placeholders, such as `SECRET`, that the commands in access.md use.
struct Placeholders {
    names: Vec<(&'static str, String)>,
}

impl Placeholders {
    /// Creates the keys and input files that are reused throughout the test.
    fn shared(owner: &mut Session, directory: &Path) -> Self {
        for (name, content) in [
            ("private.pem", keys::file("ec.pem")),
            ("public.pem", keys::file("ec.pub")),
            ("message", b"a message".to_vec()),
            ("aes.key", b"0123456789abcdef".to_vec()),
        ] {
            std::fs::write(directory.join(name), content).unwrap();
        }
        let pair = run_ok(owner, "genRSAKeyPair -m 1024 -e 65537 -l rsa -u 4");
        run_ok(owner, &format!("getCaviumPrivKey -k {} -out handle.pem", pair[1]));
        let modulus = String::from("c1") + &"5b".repeat(126) + "f1";
        Self { names: vec![("MODULUS", modulus)] }
    }

    /// Creates fresh keys for testing `line` as `user`, along with input files such as a wrapped
    /// key and a signature. Returns the placeholder values for that one run.
    fn fresh(&self, owner: &mut Session, line: &str, user: &str) -> Self {
        let pair = run_ok(owner, "genECCKeyPair -i 2 -l pair -u 4");
        let secret = run_ok(owner, "genSymKey -t 31 -s 32 -l secret -u 4")[0];
        let hidden = run_ok(owner, "genSymKey -t 31 -s 32 -l hidden -nex")[0];
        let guarded = run_ok(owner, "genECCKeyPair -i 2 -l guarded -u 4 -m_value 2")[1];
        let (public, private) = (pair[0], pair[1]);
        for line in [
            format!("extractMaskedObject -o {secret} -out masked"),
            format!("wrapKey -k {secret} -w 4 -out wrapped"),
            format!("sign -f message -k {private} -m 17 -out signature"),
            format!("wrapKey -k {private} -w {secret} -out pkcs8 -noheader -m 4"),
            format!("wrapKey -k {secret} -w 4 -out bare -noheader -m 5"),
        ] {
            run_ok(owner, &line);
        }
        if line.contains("Token ") {
            run_ok(owner, &format!("getToken -n 5 -k {guarded} -u example_user -f token"));
            let token = std::fs::read("token").unwrap();
            std::fs::write("approval", keys::sign("alice", &token)).unwrap();
        }
        let handle = |handle: u64| handle.to_string();
        let names = [
            ("PUBLIC", handle(public)),
            ("PRIVATE", handle(private)),
            ("SECRET", handle(secret)),
            ("HIDDEN", handle(hidden)),
            ("GUARDED", handle(guarded)),
            ("NAME", user.to_owned()),
        ];
        Self { names: self.names.iter().cloned().chain(names).collect() }
    }

    fn substitute(&self, line: &str) -> String {
        let word = |word: &str| -> String {
            let named = self.names.iter().find(|(name, _)| *name == word);
            named.map_or(word, |(_, value)| value).to_owned()
        };
        line.split(' ').map(word).collect::<Vec<_>>().join(" ")
    }
}

/// Parses the Markdown table in `text` whose headings, after the first, are `columns`. Returns each
/// row's command line and its expected return codes, one per column.
pub fn table(text: &str, columns: &[&str]) -> Vec<(String, Vec<u32>)> {
    let cells = |row: &str| -> Vec<String> {
        row.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect()
    };
    // Find the table's heading row. The data starts two lines later, after the separator.
    let heading = |line: &&str| line.starts_with('|') && cells(line)[1..] == *columns;
    let rows = text.lines().skip_while(|line| !heading(line)).skip(2);
    rows.take_while(|line| line.starts_with('|'))
        .map(cells)
        .map(|row| {
            let code = |cell: &String| u32::from_str_radix(cell.strip_prefix("0x").unwrap(), 16);
            let codes = row[1..].iter().map(|cell| code(cell).unwrap()).collect();
            (row[0].trim_matches('`').to_owned(), codes)
        })
        .collect()
}

#[test]
fn key_mgmt_util_permissions_match_the_access_table() {
    let columns = COLUMNS.map(|(name, _)| name);
    let table = table(include_str!("access.md"), &columns);
    let mentioned: BTreeSet<&str> =
        table.iter().map(|(line, _)| line.split(' ').next().unwrap()).collect();
    let all: BTreeSet<&str> = COMMANDS.iter().map(|command| command.name()).collect();
    assert_eq!(
        mentioned, all,
        "tests/trust/access.md has a row for every command and for nothing else"
    );

    let scratch = Scratch::new();
    // The commands in access.md use relative paths. Changing the working directory is safe, because
    // no other test in this binary depends on it.
    std::env::set_current_dir(scratch.path("")).unwrap();
    std::fs::write("alice.pem", keys::file("alice.pub")).unwrap();
    let template = "Token File Path = token;\nMulti Token File Path = token;\n\
                    Number of Approvals = 1;\nApprover Type = 1;\nApprover Name = alice;\n\
                    Approval File = approval;\n";
    std::fs::write("template", template).unwrap();
    let quorum_key =
        kmu_cluster_setup::cluster_file::read_quorum_key(Path::new("alice.pem")).unwrap();
    let cluster = Fixture { state: scratch.path("s"), quorum_key };
    let mut owner = cluster.session(COLUMNS[0].1);
    let shared = Placeholders::shared(&mut owner, &scratch.path(""));
    let (mut cells, mut differences) = (0, Vec::new());
    for (line, codes) in &table {
        assert_eq!(codes.len(), COLUMNS.len(), "{line}");
        for ((column, login), expected) in COLUMNS.into_iter().zip(codes) {
            let user = login.map_or("example_user", |(_, name, _)| name);
            let subjects = shared.fresh(&mut owner, line, user);
            let _ = std::fs::remove_file("new");
            let (code, _) = run(&mut cluster.session(login), &subjects.substitute(line));
            cells += 1;
            if code != *expected {
                differences
                    .push(format!("{line}, {column}: {expected:#x} in the table, {code:#x}"));
            }
            // A refused command writes no file.
            assert!(code == 0 || !Path::new("new").exists(), "{line}, {column}");
        }
    }
    println!("{} rows, {cells} cells, {} differences", table.len(), differences.len());
    assert!(differences.is_empty(), "{differences:#?}");
}
