//! Logs the result of each PKCS#11 call.

use cryptoki_sys::*;
use kmu_client::{Frontend, Logger};
use kmu_cluster_setup::client_file::Level;
use kmu_cluster_setup::run::journal::{self, CallResult, Cause, Event};
use kmu_cluster_setup::{cryptoki, environment};

/// This library's configuration and log.
pub static FRONTEND: Frontend =
    Frontend::new("pkcs11", Logger::new("cloudhsm_pkcs11", environment::PKCS11_LOG));

/// The functions that create an object.
const CREATING: [&str; 6] = [
    "C_CopyObject", "C_CreateObject", "C_DeriveKey", "C_GenerateKey", "C_GenerateKeyPair",
    "C_UnwrapKey",
];

/// Tells `kmu run` why a call failed. Programs routinely probe with calls that the library refuses
/// by itself, so of those, only creations and logins are noted.
pub fn note_failure(function: &str, code: CK_RV, reason: &str) {
    let is_wrong_pin = matches!(code, CKR_PIN_INCORRECT | CKR_PIN_INVALID | CKR_PIN_LEN_RANGE);
    // If the journal has no events for this call, the library refused it without asking the HSM.
    let is_refused_by_library = !journal::is_in_call();
    if is_refused_by_library && (is_wrong_pin || CREATING.contains(&function)) {
        journal::note(|| Event::Refused(function.to_owned()));
    }

    journal::note_reason(&reason);
    if is_wrong_pin || code == CKR_USER_NOT_LOGGED_IN {
        journal::note(|| Event::Cause(Cause::Credentials));
    }
}

/// Notes a call's return code for the report of `kmu run`. `library` is the name to show there.
pub fn end_call(library: &str, code: CK_RV) {
    journal::end_call(library, || match code {
        CKR_OK => CallResult::Ok,
        _ => u32::try_from(code).map_or(CallResult::Failed, CallResult::Pkcs11),
    });
}

/// Logs a call's return code and reason, at a level that depends on the code.
pub fn write_result(function: &str, code: CK_RV, reason: &str) {
    let level = match code {
        CKR_OK => Level::Debug,
        // Programs routinely probe for attributes and lengths, so these aren't logged as errors.
        CKR_ATTRIBUTE_TYPE_INVALID | CKR_ATTRIBUTE_SENSITIVE | CKR_BUFFER_TOO_SMALL => Level::Info,
        _ => Level::Error,
    };
    if !FRONTEND.log.is_enabled(level) {
        return;
    }

    // Unless `KMU_PKCS11_LOG` selects a log file, include the real library's wording ("failed,
    // returning" and the numeric code), because users search for that text.
    let failure = if code != CKR_OK && FRONTEND.log.file().is_none() {
        format!(" failed, returning {code:#010x}")
    } else {
        String::new()
    };
    let name = name_or_number(code);
    let separator = if reason.is_empty() { "" } else { ": " };
    FRONTEND.log.write(level, &format_args!("{function}{failure}: {name}{separator}{reason}"));
}

fn name_or_number(code: CK_RV) -> String {
    match u32::try_from(code).ok().and_then(cryptoki::code_name) {
        Some(name) => name.to_owned(),
        None => format!("{code:#x}"),
    }
}
