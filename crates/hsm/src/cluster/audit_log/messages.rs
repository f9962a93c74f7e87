//! Maps each request to the events that CloudHSM logs for it, and formats them.

use std::fmt::Write as _;
use std::time::Duration;

use der::DateTime;

use crate::types::event::{Action, Event};
use crate::types::names::MAX_CLUSTER_SIZE;
use crate::types::{NodeId, ReturnCode, UserType};

/// The reboot counter. It is constant, because emulated HSMs never restart.
const REBOOTS: u32 = 0x107;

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
    /// The handles of the keys involved: `[private, public]` for a key pair, or `[handle, 0]` for a
    /// single key.
    Keys([u64; 2]),
}

/// Which HSMs log a request.
enum LoggedOn {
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

/// Returns the audit log entries for the request recorded in `event`. Each comes with the HSM that
/// logs it, or `None` for a cluster-level entry.
///
/// Operation names include the opcode if it is publicly known.
pub fn steps(event: &Event) -> Vec<(Option<NodeId>, LoggedOperation)> {
    let [first, second] = event.numbers;
    let on = |operation, keys| LoggedOperation { operation, details: Details::Keys(keys) };
    let by = |operation| LoggedOperation { operation, details: Details::User };
    let wrapping = |key| on("CN_NIST_AES_WRAP (0x1e)", [key, 0]);
    let unwrapping = on("CN_UNWRAP_KEY (0x1b)", [first, 0]);
    let copied = LoggedOn::Copied([first, 0]);
    let is_done = event.code.is_success();
    let (steps, logged_on) = match event.action {
        Action::LogIn => (vec![by("CN_LOGIN (0xd)")], LoggedOn::Everywhere),
        Action::LogOut => (vec![by("CN_LOGOUT (0xe)")], LoggedOn::SessionNode),
        Action::End => (vec![by("CN_APP_FINALIZE")], LoggedOn::SessionNode),
        Action::CreateUser => (vec![by("CN_CREATE_USER (0x3)")], LoggedOn::Everywhere),
        Action::CreateOfficer => (vec![by("CN_CREATE_CO (0x4)")], LoggedOn::Everywhere),
        Action::DeleteUser => (vec![by("CN_DELETE_USER (0xa1)")], LoggedOn::Everywhere),
        Action::ChangePassword => (vec![by("CN_CHANGE_PSWD (0x9)")], LoggedOn::Everywhere),
        Action::SetQuorum => (vec![by("CN_SET_M_VALUE")], LoggedOn::Everywhere),
        Action::GetToken => (vec![by("CN_GET_TOKEN")], LoggedOn::Everywhere),
        Action::ApproveToken => (vec![by("CN_APPROVE_TOKEN")], LoggedOn::Everywhere),
        Action::DeleteToken => (vec![by("CN_DELETE_TOKEN")], LoggedOn::Everywhere),
        Action::Generate => (vec![on("CN_GENERATE_KEY (0x17)", [first, 0])], copied),
        Action::GeneratePair => {
            let pair = on("CN_GENERATE_KEY_PAIR (0x19)", [first, second]);
            (vec![pair], LoggedOn::Copied([second, first]))
        }
        Action::Create => (vec![on("CN_CREATE_OBJECT", [first, 0])], copied),
        Action::Import if is_done => (vec![wrapping(second), unwrapping], copied),
        Action::Import | Action::Unwrap => (vec![unwrapping], copied),
        Action::Derive => (vec![on("CN_DERIVE_KEY", [first, 0])], copied),
        Action::Insert => (vec![on(INSERT, [first, 0])], copied),
        Action::Export if is_done => {
            (vec![on("CN_WRAP_KEY (0x1a)", [first, 0]), wrapping(second)], LoggedOn::SessionNode)
        }
        Action::Export | Action::Wrap => {
            (vec![on("CN_WRAP_KEY (0x1a)", [first, 0])], LoggedOn::SessionNode)
        }
        Action::WrapBytes => (vec![wrapping(first)], LoggedOn::SessionNode),
        Action::Extract => (vec![on(EXTRACT, [first, 0])], LoggedOn::SessionNode),
        // Two equal handles mean that a session key became a token key, so the log also shows the
        // key being copied to the other HSMs.
        Action::Modify if first == second => (vec![on("CN_MODIFY_OBJECT", [first, 0])], copied),
        Action::Modify => (vec![on("CN_MODIFY_OBJECT", [first, 0])], LoggedOn::Everywhere),
        Action::Share => {
            let operation = "CN_SHARE_OBJECT (0x12)";
            (vec![LoggedOperation { operation, details: Details::Bare }], LoggedOn::Everywhere)
        }
        Action::Delete => (vec![on("CN_TOMBSTONE_OBJECT", [first, 0])], LoggedOn::Everywhere),
        Action::AddCertificate => return vec![(None, by("CreateObject"))],
        Action::ChangeCertificate => return vec![(None, by("SetAttributeValues"))],
        Action::DeleteCertificate => return vec![(None, by("DestroyObject"))],
        Action::Removed => return Vec::new(),
    };
    let mut nodes: Vec<_> =
        (0..MAX_CLUSTER_SIZE).filter(|node| event.nodes >> node & 1 == 1).collect();
    nodes.sort_by_key(|node| *node != event.node);
    let Some((here, others)) = nodes.split_first() else { return Vec::new() };
    let mut all: Vec<_> = steps.iter().map(|step| (Some(*here), *step)).collect();
    match logged_on {
        LoggedOn::Everywhere => {
            all.extend(others.iter().flat_map(|node| steps.iter().map(|step| (Some(*node), *step))))
        }
        LoggedOn::Copied(keys) if is_done && !others.is_empty() => {
            let keys = keys.into_iter().filter(|key| *key != 0);
            all.extend(keys.clone().map(|key| (Some(*here), on(EXTRACT, [key, 0]))));
            for node in others {
                all.extend(keys.clone().map(|key| (Some(*node), on(INSERT, [key, 0]))));
            }
        }
        LoggedOn::SessionNode | LoggedOn::Copied(_) => {}
    }
    all
}

const EXTRACT: &str = "CN_EXTRACT_MASKED_OBJECT_USER (0xf0)";
const INSERT: &str = "CN_INSERT_MASKED_OBJECT_USER (0xf1)";

/// Formats one entry of an HSM's audit log, with one field per line.
pub fn message(time: u64, sequence: u64, event: &Event, step: &LoggedOperation) -> String {
    let seconds = DateTime::from_unix_duration(Duration::from_secs(time / 1_000_000));
    // A timestamp after the year 9999 has no date, but still appears as `usecs`.
    let date = seconds.map_or_else(
        |_| String::new(),
        |it| {
            let (year, month, day) = (it.year() % 100, it.month(), it.day());
            let (hour, minutes, seconds) = (it.hour(), it.minutes(), it.seconds());
            format!("{month:02}/{day:02}/{year:02} {hour:02}:{minutes:02}:{seconds:02}")
        },
    );
    let mut text = format!(
        "Time: {date}.{:06}, usecs:{time}\nSequence No : {sequence:#x}\nReboot counter : \
         {REBOOTS:#x}\nCommand Type(hex) : CN_MGMT_CMD (0x0)\nOpcode : {}\nSession Handle : \
         {:#x}\nResponse : {}:{}\n",
        time % 1_000_000,
        step.operation,
        event.session,
        event.code.0,
        event.code.text(),
    );
    text += &match step.details {
        Details::Bare => String::from("Log type : UNKNOWN_LOG_TYPE (5)"),
        Details::User => {
            let number = event.numbers[0];
            let user_type = u8::try_from(number).ok().and_then(UserType::from_number);
            let user_type = match user_type {
                Some(UserType::CryptoUser) => "CN_CRYPTO_USER",
                Some(UserType::ApplianceUser) => "CN_APPLIANCE_USER",
                Some(UserType::PrecryptoOfficer) => "CN_CRYPTO_PRE_OFFICER",
                _ => "CN_CRYPTO_OFFICER",
            };
            let name = &event.name;
            format!(
                "Log type : MGMT_USER_DETAILS_LOG (2)\nUser Name : {name}\nUser Type : {user_type} \
                 ({number})"
            )
        }
        Details::Keys([private, public]) => format!(
            "Log type : MGMT_KEY_DETAILS_LOG (1)\nPriv/Secret Key Handle : {private}\nPublic Key \
             Handle : {public}"
        ),
    };
    text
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
    let handle = match event.numbers[0] {
        0 => String::from("null"),
        handle => handle.to_string(),
    };
    let mut names = String::new();
    for number in event.name.split(' ').filter_map(|number| number.parse::<u32>().ok()) {
        let name = ATTRIBUTES.iter().find(|(known, _)| *known == number);
        let comma = if names.is_empty() { "" } else { "," };
        // Writing to a `String` can't fail.
        let _ = match name {
            Some((_, name)) => write!(names, "{comma}\"{name}\""),
            None => write!(names, "{comma}\"{number:#x}\""),
        };
    }
    let attributes = if names.is_empty() { String::from("null") } else { format!("[{names}]") };
    format!(
        "{{\"object_handle\":{handle},\"op_code\":\"{operation}\",\"response\":\"{response}\",\
         \"attributes\":{attributes},\"timestamp\":{at}}}"
    )
}
