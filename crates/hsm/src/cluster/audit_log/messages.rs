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
    Copied(Vec<u64>),
}

/// An operation in the log of one HSM, or of the cluster.
pub struct LogEntry {
    /// The HSM that logs the operation, or `None` for the cluster.
    pub node: Option<NodeId>,
    pub step: LoggedOperation,
}

/// Returns the audit log entries for the request recorded in `event`, in the order of logging.
pub fn entries(event: &Event) -> Vec<LogEntry> {
    let (logged_on, steps) = how_logged(event);

    // The nodes that returned the event's code, with the session's node first.
    let mut nodes: Vec<_> =
        (0..MAX_CLUSTER_SIZE).filter(|node| event.nodes & (1 << node) != 0).collect();
    nodes.sort_by_key(|node| *node != event.node);
    // If no node responded, both lists are empty.
    let (first_node, other_nodes) = nodes.split_at_checked(1).unwrap_or_default();

    match logged_on {
        LoggedOn::Cluster => steps.into_iter().map(|step| LogEntry { node: None, step }).collect(),
        LoggedOn::SessionNode => entries_on(first_node, &steps),
        LoggedOn::Everywhere => entries_on(&nodes, &steps),
        LoggedOn::Copied(handles) => {
            let mut entries = entries_on(first_node, &steps);
            if event.code.is_success() && !other_nodes.is_empty() {
                entries.extend(entries_on(first_node, &step_per_key(EXTRACT, &handles)));
                entries.extend(entries_on(other_nodes, &step_per_key(INSERT, &handles)));
            }
            entries
        }
    }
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

/// Returns which HSMs log the request in `event`, and as which operations. An operation's name
/// includes its opcode if that is publicly known.
fn how_logged(event: &Event) -> (LoggedOn, Vec<LoggedOperation>) {
    use LoggedOn::{Cluster, Copied, Everywhere, SessionNode};

    let [key, second_key] = event.numbers;
    let succeeded = event.code.is_success();
    let bare = |operation| LoggedOperation { operation, details: Details::Bare };
    let with_user = |operation| LoggedOperation { operation, details: Details::User };
    let with_key = |operation| LoggedOperation::with_key(operation, key);
    // A key that is imported or exported is encrypted for transport with the second key.
    let transport = LoggedOperation::with_key(AES_WRAP, second_key);

    match event.action {
        Action::LogIn => (Everywhere, vec![with_user("CN_LOGIN (0xd)")]),
        Action::LogOut => (SessionNode, vec![with_user("CN_LOGOUT (0xe)")]),
        Action::End => (SessionNode, vec![with_user("CN_APP_FINALIZE")]),
        Action::CreateUser => (Everywhere, vec![with_user("CN_CREATE_USER (0x3)")]),
        Action::CreateOfficer => (Everywhere, vec![with_user("CN_CREATE_CO (0x4)")]),
        Action::DeleteUser => (Everywhere, vec![with_user("CN_DELETE_USER (0xa1)")]),
        Action::ChangePassword => (Everywhere, vec![with_user("CN_CHANGE_PSWD (0x9)")]),
        Action::SetQuorum => (Everywhere, vec![with_user("CN_SET_M_VALUE")]),
        Action::GetToken => (Everywhere, vec![with_user("CN_GET_TOKEN")]),
        Action::ApproveToken => (Everywhere, vec![with_user("CN_APPROVE_TOKEN")]),
        Action::DeleteToken => (Everywhere, vec![with_user("CN_DELETE_TOKEN")]),

        Action::Generate => (Copied(vec![key]), vec![with_key("CN_GENERATE_KEY (0x17)")]),
        Action::GeneratePair => {
            let [private, public] = event.numbers;
            let details = Details::Keys { private, public };
            let generate = LoggedOperation { operation: "CN_GENERATE_KEY_PAIR (0x19)", details };
            // The keys are copied in order of creation.
            (Copied(vec![public, private]), vec![generate])
        }
        Action::Create => (Copied(vec![key]), vec![with_key("CN_CREATE_OBJECT")]),
        Action::Import if succeeded => (Copied(vec![key]), vec![transport, with_key(UNWRAP)]),
        Action::Import | Action::Unwrap => (Copied(vec![key]), vec![with_key(UNWRAP)]),
        Action::Derive => (Copied(vec![key]), vec![with_key("CN_DERIVE_KEY")]),
        Action::Insert => (Copied(vec![key]), vec![with_key(INSERT)]),

        Action::Export if succeeded => (SessionNode, vec![with_key(WRAP), transport]),
        Action::Export | Action::Wrap => (SessionNode, vec![with_key(WRAP)]),
        Action::WrapBytes => (SessionNode, vec![with_key(AES_WRAP)]),
        Action::Extract => (SessionNode, vec![with_key(EXTRACT)]),

        // The event repeats the handle if a session key became a token key, which the other HSMs
        // then need.
        Action::Modify if key == second_key => (Copied(vec![key]), vec![with_key(MODIFY)]),
        Action::Modify => (Everywhere, vec![with_key(MODIFY)]),
        Action::Share => (Everywhere, vec![bare("CN_SHARE_OBJECT (0x12)")]),
        Action::Delete => (Everywhere, vec![with_key("CN_TOMBSTONE_OBJECT")]),

        Action::AddCertificate => (Cluster, vec![with_user("CreateObject")]),
        Action::ChangeCertificate => (Cluster, vec![with_user("SetAttributeValues")]),
        Action::DeleteCertificate => (Cluster, vec![with_user("DestroyObject")]),

        // This is a summary of deleted log rows, not a request.
        Action::Removed => (Cluster, Vec::new()),
    }
}

const WRAP: &str = "CN_WRAP_KEY (0x1a)";
const UNWRAP: &str = "CN_UNWRAP_KEY (0x1b)";
const AES_WRAP: &str = "CN_NIST_AES_WRAP (0x1e)";
const MODIFY: &str = "CN_MODIFY_OBJECT";
const EXTRACT: &str = "CN_EXTRACT_MASKED_OBJECT_USER (0xf0)";
const INSERT: &str = "CN_INSERT_MASKED_OBJECT_USER (0xf1)";

/// Formats one entry of an HSM's audit log, with one field per line.
pub fn format_hsm_entry(time: u64, sequence: u64, event: &Event, step: &LoggedOperation) -> String {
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
pub fn format_certificate_entry(at: u64, event: &Event, operation: &str) -> String {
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
