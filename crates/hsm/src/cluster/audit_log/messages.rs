//! Maps each request to the events that CloudHSM logs for it, and formats them.

use std::time::Duration;

use der::DateTime;

use crate::types::event::{Action, Event};
use crate::types::names::MAX_CLUSTER_SIZE;
use crate::types::{NodeId, ReturnCode, UserType};

/// The reboot counter. It is constant, because emulated HSMs never restart.
const REBOOTS: u32 = 0x107;

const MICROSECONDS_PER_SECOND: u64 = 1_000_000;

/// An operation to log, with its details. One request can produce several.
#[derive(Clone, Copy)]
pub struct LoggedOperation {
    pub operation: &'static str,
    details: Details,
}

#[derive(Clone, Copy)]
enum Details {
    Bare,
    User,
    /// The handles of a key pair. A single key of any class is logged as `private`, with 0 for
    /// `public`.
    Keys {
        private: u64,
        public: u64,
    },
}

impl LoggedOperation {
    fn with_user(operation: &'static str) -> Self {
        Self { operation, details: Details::User }
    }

    fn with_key(operation: &'static str, handle: u64) -> Self {
        Self { operation, details: Details::Keys { private: handle, public: 0 } }
    }
}

/// Which HSMs log a request.
enum LoggedOn {
    /// No HSM logs the request: it goes to the cluster's own stream.
    Cluster,
    SessionNode,
    /// Every HSM logs the request, except those that returned a different code from `Event::code`.
    Everywhere,
    /// The session's HSM logs the request, and then copies the keys with these handles to the other
    /// HSMs. A handle of 0 is skipped.
    ///
    /// Each key is logged as one extraction on the session's HSM, and an insertion on each
    /// receiving HSM. Copies are logged only if the request succeeded, and only for HSMs that
    /// reported success.
    Copied([u64; 2]),
}

/// An operation in the log of one HSM, or of the cluster.
pub struct LogEntry {
    /// The HSM that logs the operation, or `None` for the cluster.
    pub node: Option<NodeId>,
    pub step: LoggedOperation,
}

/// Returns the audit log entries for the request recorded in `event`, in the order of logging.
pub fn entries(event: &Event) -> Vec<LogEntry> {
    let (steps, logged_on) = steps(event);
    if matches!(logged_on, LoggedOn::Cluster) {
        return steps.into_iter().map(|step| LogEntry { node: None, step }).collect();
    }

    let nodes = responding_nodes(event);
    let Some((&first_node, other_nodes)) = nodes.split_first() else { return Vec::new() };
    let mut entries = entries_on(&[first_node], &steps);
    match logged_on {
        LoggedOn::Everywhere => entries.extend(entries_on(other_nodes, &steps)),
        LoggedOn::Copied(handles) => {
            if event.code.is_success() && !other_nodes.is_empty() {
                entries.extend(entries_on(&[first_node], &step_per_key(EXTRACT, &handles)));
                entries.extend(entries_on(other_nodes, &step_per_key(INSERT, &handles)));
            }
        }
        LoggedOn::SessionNode | LoggedOn::Cluster => {}
    }
    entries
}

/// The nodes that returned the event's code, with the session's node first.
fn responding_nodes(event: &Event) -> Vec<NodeId> {
    let mut nodes: Vec<_> =
        (0..MAX_CLUSTER_SIZE).filter(|node| event.nodes & (1 << node) != 0).collect();
    nodes.sort_by_key(|node| *node != event.node);
    nodes
}

/// Logs all of `steps` on each of `nodes` in turn.
fn entries_on(nodes: &[NodeId], steps: &[LoggedOperation]) -> Vec<LogEntry> {
    let mut entries = Vec::new();
    for &node in nodes {
        for &step in steps {
            entries.push(LogEntry { node: Some(node), step });
        }
    }
    entries
}

/// Repeats `operation` for each nonzero handle.
fn step_per_key(operation: &'static str, handles: &[u64]) -> Vec<LoggedOperation> {
    handles
        .iter()
        .filter(|handle| **handle != 0)
        .map(|handle| LoggedOperation::with_key(operation, *handle))
        .collect()
}

/// Returns the operations that CloudHSM logs for a request, and where it logs them. Operation names
/// include the opcode if it is publicly known.
fn steps(event: &Event) -> (Vec<LoggedOperation>, LoggedOn) {
    use LoggedOn::{Cluster, Copied, Everywhere, SessionNode};
    let with_user = LoggedOperation::with_user;
    let with_key = LoggedOperation::with_key;

    // For a key pair, `other_key` is the public key. For an import or export, it is the wrapping
    // key.
    let [key, other_key] = event.numbers;
    let copied = Copied([key, 0]);

    match event.action {
        Action::LogIn => (vec![with_user("CN_LOGIN (0xd)")], Everywhere),
        Action::LogOut => (vec![with_user("CN_LOGOUT (0xe)")], SessionNode),
        Action::End => (vec![with_user("CN_APP_FINALIZE")], SessionNode),
        Action::CreateUser => (vec![with_user("CN_CREATE_USER (0x3)")], Everywhere),
        Action::CreateOfficer => (vec![with_user("CN_CREATE_CO (0x4)")], Everywhere),
        Action::DeleteUser => (vec![with_user("CN_DELETE_USER (0xa1)")], Everywhere),
        Action::ChangePassword => (vec![with_user("CN_CHANGE_PSWD (0x9)")], Everywhere),
        Action::SetQuorum => (vec![with_user("CN_SET_M_VALUE")], Everywhere),
        Action::GetToken => (vec![with_user("CN_GET_TOKEN")], Everywhere),
        Action::ApproveToken => (vec![with_user("CN_APPROVE_TOKEN")], Everywhere),
        Action::DeleteToken => (vec![with_user("CN_DELETE_TOKEN")], Everywhere),

        Action::Generate => (vec![with_key("CN_GENERATE_KEY (0x17)", key)], copied),
        Action::GeneratePair => {
            let details = Details::Keys { private: key, public: other_key };
            let step = LoggedOperation { operation: "CN_GENERATE_KEY_PAIR (0x19)", details };
            (vec![step], Copied([other_key, key]))
        }
        Action::Create => (vec![with_key("CN_CREATE_OBJECT", key)], copied),
        Action::Import if event.code.is_success() => {
            (vec![with_key(AES_WRAP, other_key), with_key(UNWRAP, key)], copied)
        }
        Action::Import | Action::Unwrap => (vec![with_key(UNWRAP, key)], copied),
        Action::Derive => (vec![with_key("CN_DERIVE_KEY", key)], copied),
        Action::Insert => (vec![with_key(INSERT, key)], copied),

        Action::Export if event.code.is_success() => {
            (vec![with_key(WRAP, key), with_key(AES_WRAP, other_key)], SessionNode)
        }
        Action::Export | Action::Wrap => (vec![with_key(WRAP, key)], SessionNode),
        Action::WrapBytes => (vec![with_key(AES_WRAP, key)], SessionNode),
        Action::Extract => (vec![with_key(EXTRACT, key)], SessionNode),

        // Two equal handles mean that a session key became a token key, so the log also shows the
        // key being copied to the other HSMs.
        Action::Modify if key == other_key => (vec![with_key(MODIFY, key)], copied),
        Action::Modify => (vec![with_key(MODIFY, key)], Everywhere),
        Action::Share => {
            let operation = "CN_SHARE_OBJECT (0x12)";
            (vec![LoggedOperation { operation, details: Details::Bare }], Everywhere)
        }
        Action::Delete => (vec![with_key("CN_TOMBSTONE_OBJECT", key)], Everywhere),

        Action::AddCertificate => (vec![with_user("CreateObject")], Cluster),
        Action::ChangeCertificate => (vec![with_user("SetAttributeValues")], Cluster),
        Action::DeleteCertificate => (vec![with_user("DestroyObject")], Cluster),
        Action::Removed => (Vec::new(), Cluster),
    }
}

const WRAP: &str = "CN_WRAP_KEY (0x1a)";
const UNWRAP: &str = "CN_UNWRAP_KEY (0x1b)";
const AES_WRAP: &str = "CN_NIST_AES_WRAP (0x1e)";
const MODIFY: &str = "CN_MODIFY_OBJECT";
const EXTRACT: &str = "CN_EXTRACT_MASKED_OBJECT_USER (0xf0)";
const INSERT: &str = "CN_INSERT_MASKED_OBJECT_USER (0xf1)";

/// Formats one entry of an HSM's audit log, with one field per line.
pub fn message(time: u64, sequence: u64, event: &Event, step: &LoggedOperation) -> String {
    format!(
        "Time: {date}.{microseconds:06}, usecs:{time}\n\
         Sequence No : {sequence:#x}\n\
         Reboot counter : {REBOOTS:#x}\n\
         Command Type(hex) : CN_MGMT_CMD (0x0)\n\
         Opcode : {operation}\n\
         Session Handle : {session:#x}\n\
         Response : {code}:{code_text}\n\
         {details}",
        date = format_date(time / MICROSECONDS_PER_SECOND),
        microseconds = time % MICROSECONDS_PER_SECOND,
        operation = step.operation,
        session = event.session,
        code = event.code.0,
        code_text = event.code.text(),
        details = format_details(step.details, event),
    )
}

/// Formats a Unix time as `MM/DD/YY hh:mm:ss`, or as an empty string after the year 9999.
fn format_date(seconds: u64) -> String {
    let Ok(date) = DateTime::from_unix_duration(Duration::from_secs(seconds)) else {
        return String::new();
    };
    format!(
        "{:02}/{:02}/{:02} {:02}:{:02}:{:02}",
        date.month(),
        date.day(),
        date.year() % 100,
        date.hour(),
        date.minutes(),
        date.seconds(),
    )
}

/// Formats the last lines of an entry, which depend on its log type.
fn format_details(details: Details, event: &Event) -> String {
    match details {
        Details::Bare => String::from("Log type : UNKNOWN_LOG_TYPE (5)"),
        Details::User => {
            let [type_number, _] = event.numbers;
            format!(
                "Log type : MGMT_USER_DETAILS_LOG (2)\n\
                 User Name : {name}\n\
                 User Type : {type_name} ({type_number})",
                name = event.name,
                type_name = user_type_name(type_number),
            )
        }
        Details::Keys { private, public } => format!(
            "Log type : MGMT_KEY_DETAILS_LOG (1)\n\
             Priv/Secret Key Handle : {private}\n\
             Public Key Handle : {public}"
        ),
    }
}

fn user_type_name(number: u64) -> &'static str {
    match u8::try_from(number).ok().and_then(UserType::from_number) {
        Some(UserType::CryptoUser) => "CN_CRYPTO_USER",
        Some(UserType::ApplianceUser) => "CN_APPLIANCE_USER",
        Some(UserType::PrecryptoOfficer) => "CN_CRYPTO_PRE_OFFICER",
        _ => "CN_CRYPTO_OFFICER",
    }
}

/// Maps PKCS#11 certificate attribute types to the names used in the log.
const ATTRIBUTES: [(u32, &str); 18] = [
    (0x001, "Token"),
    (0x002, "Private"),
    (0x003, "Label"),
    (0x011, "Value"),
    (0x080, "CertificateType"),
    (0x081, "Issuer"),
    (0x082, "SerialNumber"),
    (0x086, "Trusted"),
    (0x087, "CertificateCategory"),
    (0x090, "CheckValue"),
    (0x101, "Subject"),
    (0x102, "Id"),
    (0x110, "StartDate"),
    (0x111, "EndDate"),
    (0x129, "PublicKeyInfo"),
    (0x170, "Modifiable"),
    (0x171, "Copyable"),
    (0x172, "Destroyable"),
];

/// Formats the JSON audit log entry for a certificate operation. These entries are logged for the
/// whole cluster, not for an individual HSM.
pub fn certificate(at: u64, event: &Event, operation: &str) -> String {
    let response = match event.code {
        ReturnCode::SUCCESS => "OK",
        ReturnCode::KEY_STORE_FULL => "MaxObjectsReached",
        ReturnCode::INVALID_HANDLE => "ObjectNotFound",
        _ => "InternalFailure",
    };
    let [handle, _] = event.numbers;
    let handle = if handle == 0 { String::from("null") } else { handle.to_string() };
    // A certificate event's `name` lists the attributes that were changed.
    let attributes = attributes_as_json(&event.name);

    format!(
        "{{\"object_handle\":{handle},\"op_code\":\"{operation}\",\"response\":\"{response}\",\
         \"attributes\":{attributes},\"timestamp\":{at}}}"
    )
}

/// Converts space-separated attribute numbers to a JSON array of names, or to `null` if empty.
fn attributes_as_json(numbers: &str) -> String {
    let names: Vec<_> = numbers
        .split(' ')
        .filter_map(|number| number.parse().ok())
        .map(quoted_attribute_name)
        .collect();
    if names.is_empty() { String::from("null") } else { format!("[{}]", names.join(",")) }
}

fn quoted_attribute_name(number: u32) -> String {
    match ATTRIBUTES.iter().find(|(attribute, _)| *attribute == number) {
        Some((_, name)) => format!("\"{name}\""),
        None => format!("\"{number:#x}\""),
    }
}
