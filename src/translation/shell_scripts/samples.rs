//! What a `key_mgmt_util singlecmd` call can print, rendered by the tool's own printer.

use std::path::PathBuf;

use crate::shell::input::words::Word;
use crate::shell::presentation::Format;
use crate::shell::tool::Notice;
use crate::tools::key_mgmt_util::output::OutputFormat;
use crate::tools::key_mgmt_util::reply::{KeyCreated, KeyOrigin, PairAlgorithm, Reply};
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::information::FipsState;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::{Firmware, Vendor};
use kmu_hsm::{Answer, KeyPair, NodeStatus, Status};

const KEY: &str = ".data.key?[\"key-reference\"]";
const PUBLIC_KEY: &str = ".data.public_key?[\"key-reference\"]";
const PRIVATE_KEY: &str = ".data.private_key?[\"key-reference\"]";
const COUNT: &str = ".data.total_key_count?";

/// The outcomes to sample: the return code, the number of nodes, the first handle and the number of
/// matching keys. The numbers of the first outcome appear nowhere else in its output.
const OUTCOMES: [(ReturnCode, u8, u64, u64); 8] = [
    (ReturnCode::SUCCESS, 3, 524_297, 137),
    (ReturnCode::SUCCESS, 1, 6, 0),
    (ReturnCode::SUCCESS, 2, 18, 1),
    (ReturnCode::SUCCESS, 3, 9, 2),
    (ReturnCode::SUCCESS, 2, 262_150, 9),
    (ReturnCode::INVALID_HANDLE, 3, 0, 0),
    (ReturnCode::NOT_LOGGED_IN, 1, 0, 0),
    (ReturnCode::POLICY_VIOLATION, 2, 0, 0),
];

/// Describes a `key_mgmt_util` call in enough detail to simulate its output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolOutput {
    pub command: &'static str,
    /// The command's name and arguments, which the tool echoes.
    pub words: Vec<Word>,
    /// Whether the call includes a login, which prints its own result line.
    pub logs_in: bool,
}

/// The numbers in a sample, each with the `jq` path of the same value in `cloudhsm-cli`'s output.
type Values = Vec<(&'static str, u64)>;

pub struct Sample {
    pub text: String,
    pub succeeded: bool,
    pub values: Values,
}

impl ToolOutput {
    /// Renders each outcome, starting with a success. Returns `None` for a command whose output
    /// isn't simulated.
    pub fn samples(&self, firmware: Firmware) -> Option<Vec<Sample>> {
        let output = OutputFormat::new(firmware, Vendor::Aws, None);
        let start = output.start(FipsState::SingleFactor);
        let login = |code| output.render(&Reply::LoginReturned("Cfm3LoginHSM", status(code, 3)));
        let before = start.clone()
            + &if self.logs_in { login(ReturnCode::SUCCESS) } else { String::new() }
            + &output.notice(Notice::SingleCommand(&self.words), Format::Text);
        let mut samples = Vec::new();
        let mut add = |text, succeeded, values| samples.push(Sample { text, succeeded, values });
        for (code, nodes, handle, count) in OUTCOMES {
            let (reply, values) = reply(self.command, status(code, nodes), handle, count)?;
            let values = if code.is_success() { values } else { Vec::new() };
            add(before.clone() + &output.render(&reply), code.is_success(), values);
        }
        if self.command == "verify" {
            let status = Status::local(ReturnCode::INVALID_INPUT);
            let reply = Reply::Verified(Answer { status, value: Some(Verdict::OtherDigest) });
            add(before + &output.render(&reply), false, Vec::new());
        }
        if self.logs_in {
            add(start + &login(ReturnCode::LOGIN_FAILURE), false, Vec::new());
        }
        Some(samples)
    }
}

fn reply(command: &str, status: Status, handle: u64, count: u64) -> Option<(Reply, Values)> {
    let key = |origin| {
        let answer = answer(&status, Handle(handle));
        (Reply::KeyCreated(KeyCreated { origin, answer, attested: None }), vec![(KEY, handle)])
    };
    let pair = |algorithm| {
        let pair = answer(&status, KeyPair { public: Handle(handle), private: Handle(handle + 1) });
        let values = vec![(PUBLIC_KEY, handle), (PRIVATE_KEY, handle + 1)];
        (Reply::KeyPairGenerated(pair, None, algorithm), values)
    };
    Some(match command {
        "genSymKey" => key(KeyOrigin::GenerateSymmetric),
        "importPubKey" => key(KeyOrigin::ImportPublic),
        "genRSAKeyPair" => pair(PairAlgorithm::Rsa),
        "genECCKeyPair" => pair(PairAlgorithm::Ecc),
        "findKey" => {
            let handles = (handle..handle + count).map(Handle).collect();
            (Reply::KeysFound(answer(&status, handles)), vec![(COUNT, count)])
        }
        "findSingleKey" => (Reply::SingleKeyFound(status), Vec::new()),
        "deleteKey" => (Reply::KeyDeleted(status), Vec::new()),
        "exportPubKey" => (Reply::PublicKeyExported(status, PathBuf::new()), Vec::new()),
        "verify" => (Reply::Verified(answer(&status, Verdict::Valid)), Vec::new()),
        _ => return None,
    })
}

fn answer<T>(status: &Status, value: T) -> Answer<T> {
    Answer { status: status.clone(), value: status.code.is_success().then_some(value) }
}

fn status(code: ReturnCode, nodes: u8) -> Status {
    let nodes = (0..nodes).map(|node| NodeStatus { node, code }).collect();
    Status { nodes: Some(nodes), ..Status::local(code) }
}
