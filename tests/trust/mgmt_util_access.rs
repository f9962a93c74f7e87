//! Checks which user types may run each `cloudhsm_mgmt_util` command. The expected return codes
//! come from that tool's table in access.md.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use crate::access_matrix::table;
use crate::support::{Scratch, keys};
use kmu::shell::Presentation;
use kmu::shell::input::words::{self, Word};
use kmu::shell::tool::{Console, LineOutcome, NoAnswer, Tool};
use kmu::tools::cloudhsm_mgmt_util::commands::COMMANDS;
use kmu::tools::cloudhsm_mgmt_util::servers::Servers;
use kmu::tools::cloudhsm_mgmt_util::tool::CloudhsmMgmtUtil;
use kmu::tools::cloudhsm_mgmt_util::wording::Wording;
use kmu_hsm::clock::Clock;
use kmu_hsm::fault::Operation;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::Store;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Cluster, GenerateSymmetricKey, KeyOptions};
use zeroize::Zeroizing;

/// Each column heading in the access table, and the command that starts its session.
const COLUMNS: [(&str, &str); 5] = [
    ("owner", "loginHSM CU example_user example_pwd"),
    ("stranger", "loginHSM CU bob example_pwd"),
    ("CO", "loginHSM CO admin admin_pwd"),
    ("AU", "loginHSM AU app_user app_user_pwd"),
    ("nobody", "enable_e2e"),
];

/// A console that answers `y` to confirmation prompts, and `A` (abort) to the prompt after a
/// failure.
struct ConfirmingConsole;

impl Console for ConfirmingConsole {
    fn print(&mut self, _: &str) {}

    fn ask(&mut self, question: &str) -> Result<Word, NoAnswer> {
        let answer = if question.contains("(y/n)") { "y" } else { "A" };
        Ok(Zeroizing::new(answer.to_owned()))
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

/// A cluster in which `example_user` owns key 6.
fn cluster() -> Arc<Cluster> {
    let store = Store::in_memory().unwrap();
    let cluster = Cluster::open(Settings::default(), store, Clock::new_virtual(), Some(1)).unwrap();
    let mut owner = cluster.session().unwrap();
    let mut request = owner.begin(Operation::Create);
    request.log_in(LoginType::CryptoUser, "example_user", "example_pwd");
    let key = GenerateSymmetricKey { key_type: 31, length: 32, options: KeyOptions::default() };
    assert_eq!(request.generate_symmetric_key(&key).value.unwrap().0, 6);
    drop(owner);
    cluster
}

fn run(tool: &mut CloudhsmMgmtUtil, line: &str) -> u32 {
    match tool.run(&words::split(line).unwrap(), &mut ConfirmingConsole) {
        LineOutcome::Ran(code) => code.0,
        other => panic!("{line}: {other:?}"),
    }
}

#[test]
fn cloudhsm_mgmt_util_permissions_match_the_access_table() {
    let columns: Vec<&str> = COLUMNS.iter().map(|column| column.0).collect();
    let table = table(include_str!("access.md"), &columns);
    let mentioned: BTreeSet<&str> =
        table.iter().map(|(line, _)| line.split(' ').next().unwrap()).collect();
    let all = COMMANDS.iter().map(|command| command.name);
    let all: BTreeSet<&str> = all.filter(|name| !["exit", "quit"].contains(name)).collect();
    assert_eq!(
        mentioned, all,
        "tests/trust/access.md has a row for every command and for nothing else"
    );

    let scratch = Scratch::new();
    let path = |name: &str| scratch.path(name).display().to_string();
    scratch.write("token", "trent");
    scratch.write("signature", keys::sign("trent", b"trent"));
    scratch.write("key", keys::file("trent.pub"));
    let server = cluster().session_on(0).unwrap().begin(Operation::Read).get_certificate(4);
    let certificate = kmu_hsm::crypto::pem::write("CERTIFICATE", &server.value.unwrap()).unwrap();
    scratch.write("certificate", certificate);
    let mut differences = Vec::new();
    for (line, codes) in &table {
        for ((column, login), expected) in COLUMNS.iter().zip(codes) {
            let servers =
                Servers::connect(&cluster(), Wording::Aws, None, Presentation::default()).unwrap();
            let tool = &mut CloudhsmMgmtUtil::new(servers);
            assert_eq!(run(tool, login), 0, "{login}");
            let user = login.split(' ').nth(2).unwrap_or("trent");
            let word = |word: &str| match word {
                "NAME" => user.to_owned(),
                "token" | "signature" | "key" | "certificate" | "new" => path(word),
                word => word.to_owned(),
            };
            // `word` turns `new` into a file path, but in `createUser CU` and `deleteUser CU` lines
            // it is a user name. Put those lines in `head`, which isn't passed through `word`, and
            // all other lines in `rest`.
            let (head, rest) = line.split_at(line.find("User CU ").map_or(0, |_| line.len()));
            let line = head.to_owned() + &rest.split(' ').map(word).collect::<Vec<_>>().join(" ");
            let line = line.replace("CU NAME", &format!("CU {user}"));
            if ["getCert ", "getCertReq", "storeCert", "sync"].iter().any(|it| line.starts_with(it))
            {
                run(tool, "server 0");
            }
            let code = match line.as_str() {
                "approveToken approval" => approve(tool, &scratch),
                line => run(tool, line),
            };
            if code != *expected {
                differences.push(format!("{line}, {column}: {expected:#x}, {code:#x}"));
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

/// Tries to approve a token that the cluster didn't issue, and returns the return code.
fn approve(tool: &mut CloudhsmMgmtUtil, scratch: &Scratch) -> u32 {
    let (token, signature) = (scratch.path("no_token"), scratch.path("signature"));
    std::fs::write(&token, [0; 96]).unwrap();
    let template = format!(
        "Token File Path = ;\nMulti Token File Path = {};\nNumber of Approvals = 1;\n\
         Approver Type = 2;\nApprover Name = admin;\nApproval File = {};\n",
        token.display(),
        signature.display()
    );
    let file = scratch.write("approval", template);
    run(tool, &format!("approveToken {}", Path::new(&file).display()))
}
