//! What a `key_mgmt_util singlecmd` call can print, rendered by the tool's own printer.

use std::path::PathBuf;

use crate::shell::input::words::Word;
use crate::shell::presentation::Format;
use crate::shell::tool::Notice;
use crate::tools::key_mgmt_util::commands;
use crate::tools::key_mgmt_util::output::OutputFormat;
use crate::tools::key_mgmt_util::reply::{KeyCreated, KeyOrigin, PairAlgorithm, Reply};
use crate::translation::word::ShellWord;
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

/// The number of nodes that answer a sample's login.
const LOGIN_NODES: u8 = 3;

/// One way that a command can end.
struct Scenario {
    code: ReturnCode,
    nodes: u8,
    first_handle: u64,
    matching_keys: u64,
}

/// The scenarios to sample. The numbers of the first one appear nowhere else in its output.
const SCENARIOS: [Scenario; 8] = [
    Scenario { code: ReturnCode::SUCCESS, nodes: 3, first_handle: 524_297, matching_keys: 137 },
    Scenario { code: ReturnCode::SUCCESS, nodes: 1, first_handle: 6, matching_keys: 0 },
    Scenario { code: ReturnCode::SUCCESS, nodes: 2, first_handle: 18, matching_keys: 1 },
    Scenario { code: ReturnCode::SUCCESS, nodes: 3, first_handle: 9, matching_keys: 2 },
    Scenario { code: ReturnCode::SUCCESS, nodes: 2, first_handle: 262_150, matching_keys: 9 },
    Scenario { code: ReturnCode::INVALID_HANDLE, nodes: 3, first_handle: 0, matching_keys: 0 },
    Scenario { code: ReturnCode::NOT_LOGGED_IN, nodes: 1, first_handle: 0, matching_keys: 0 },
    Scenario { code: ReturnCode::POLICY_VIOLATION, nodes: 2, first_handle: 0, matching_keys: 0 },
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

impl Sample {
    fn failure(text: String) -> Self {
        Self { text, succeeded: false, values: Vec::new() }
    }
}

impl ToolOutput {
    /// `words` are the command's name and arguments, without the login.
    pub fn new(words: &[ShellWord], logs_in: bool) -> Self {
        let command = words.first().and_then(|word| commands::find(word.value.as_deref()?));
        Self {
            command: command.map_or("", |command| command.name()),
            words: words.iter().map(|word| word.as_ref().to_owned().into()).collect(),
            logs_in,
        }
    }

    /// Renders each scenario, starting with a success. Returns `None` for a command whose output
    /// isn't simulated.
    pub fn samples(&self, firmware: Firmware) -> Option<Vec<Sample>> {
        let printer = OutputFormat::new(firmware, Vendor::Aws, None);
        let banner = printer.start(FipsState::SingleFactor);
        let render_login =
            |code| printer.render(&Reply::LoginReturned("Cfm3LoginHSM", status(code, LOGIN_NODES)));
        let mut preamble = banner.clone();
        if self.logs_in {
            preamble += &render_login(ReturnCode::SUCCESS);
        }
        preamble += &printer.notice(Notice::SingleCommand(&self.words), Format::Text);

        let mut samples = Vec::new();
        for Scenario { code, nodes, first_handle, matching_keys } in SCENARIOS {
            let (reply, values) =
                sample_reply(self.command, status(code, nodes), first_handle, matching_keys)?;
            let text = preamble.clone() + &printer.render(&reply);
            if code.is_success() {
                samples.push(Sample { text, succeeded: true, values });
            } else {
                samples.push(Sample::failure(text));
            }
        }

        // Add the failures that the scenarios don't cover: a wrong signature and a rejected login.
        if self.command == "verify" {
            let status = Status::local(ReturnCode::INVALID_INPUT);
            let reply = Reply::Verified(Answer { status, value: Some(Verdict::OtherDigest) });
            samples.push(Sample::failure(preamble + &printer.render(&reply)));
        }
        if self.logs_in {
            samples.push(Sample::failure(banner + &render_login(ReturnCode::LOGIN_FAILURE)));
        }
        Some(samples)
    }
}

/// Builds a reply to `command`, and lists the numbers in it that a script could extract. `handle`
/// is the first key's handle, and `count` is the number of keys that a search finds.
fn sample_reply(command: &str, status: Status, handle: u64, count: u64) -> Option<(Reply, Values)> {
    Some(match command {
        "genSymKey" => key_reply(KeyOrigin::GenerateSymmetric, &status, handle),
        "importPubKey" => key_reply(KeyOrigin::ImportPublic, &status, handle),
        "genRSAKeyPair" => pair_reply(PairAlgorithm::Rsa, &status, handle),
        "genECCKeyPair" => pair_reply(PairAlgorithm::Ecc, &status, handle),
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

fn key_reply(origin: KeyOrigin, status: &Status, handle: u64) -> (Reply, Values) {
    let answer = answer(status, Handle(handle));
    (Reply::KeyCreated(KeyCreated { origin, answer, attested: None }), vec![(KEY, handle)])
}

fn pair_reply(algorithm: PairAlgorithm, status: &Status, handle: u64) -> (Reply, Values) {
    let pair = answer(status, KeyPair { public: Handle(handle), private: Handle(handle + 1) });
    let values = vec![(PUBLIC_KEY, handle), (PRIVATE_KEY, handle + 1)];
    (Reply::KeyPairGenerated(pair, None, algorithm), values)
}

fn answer<T>(status: &Status, value: T) -> Answer<T> {
    let value = if status.code.is_success() { Some(value) } else { None };
    Answer { status: status.clone(), value }
}

fn status(code: ReturnCode, nodes: u8) -> Status {
    let nodes = (0..nodes).map(|node| NodeStatus { node, code }).collect();
    Status { nodes: Some(nodes), ..Status::local(code) }
}
