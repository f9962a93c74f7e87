//! Explains why a program failed without a fault. Scripts usually capture or discard the tools'
//! output, so the user would otherwise never see the reason.

use super::calls::{Call, Calls};
use super::snapshot::Snapshot;
use crate::shell::output::escape::escape_controls;
use crate::tools::cloudhsm_cli;
use kmu_cluster_setup::run::journal::{Argument, CallResult, Cause, RequestKind};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::UserType;

const CLI_CREDENTIALS: &str = "Check the credentials: a single cloudhsm-cli command logs in with \
    CLOUDHSM_ROLE and CLOUDHSM_PIN=USER:PASSWORD.";

const CREDENTIALS: &str = "Check the credentials that the program logs in with.";

const USERS: &str = "A run has only the default users, unless you pass --cluster or --from.";

const SETUP: &str = "A run starts with only the keys of --setup FILE or --from STATE. Check that \
    they include the ones that the program needs.";

const FACTORY: &str = "The run's cluster is already activated. To rehearse an activation, create a \
    factory cluster with kmu --state DIRECTORY cluster init --factory, and pass --from DIRECTORY.";

/// Shows the last failed call and its reasons, if there is one.
pub fn last_failure(calls: &Calls) -> Option<String> {
    let call = calls.failures.last()?;
    Some(format!(
        "last failed call ({}):\n  {}\nreason: {}",
        call.client,
        escape_controls(&call.text),
        failure_reason(call)
    ))
}

/// Why a call failed, or how to find out.
fn failure_reason(call: &Call) -> String {
    let mut reasons = Vec::new();
    match call.result {
        Some(CallResult::Code(code)) => {
            reasons.push(format!("{} ({})", call.result_text(), ReturnCode(code).text()))
        }
        Some(CallResult::Pkcs11(_)) => reasons.push(call.result_text()),
        _ => {}
    }
    for line in call.reasons.iter().flat_map(|reason| reason.lines()) {
        let line = escape_controls(line.trim());
        if !line.is_empty() && !reasons.contains(&line) {
            reasons.push(line);
        }
    }
    if !reasons.is_empty() {
        return reasons.join("\n");
    }

    if call.arguments.contains(&Argument::Secret) {
        String::from("withheld, because it may quote a password; run the command by hand")
    } else {
        format!("{}; run it by hand to see why", call.result_text())
    }
}

/// How to give the program the cluster that it seems to expect. It started with the cluster `before`.
pub fn cluster_advice(calls: &Calls, before: &Snapshot) -> Option<String> {
    if !calls.ends_with_failure {
        // A search that finds nothing isn't a failed call.
        let found_nothing = before.keys.is_empty() && has_only_searched(calls);
        let may_lack_keys = found_nothing || continued_after_missing_key(calls, before);
        return if may_lack_keys { Some(SETUP.to_owned()) } else { None };
    }

    let call = calls.failures.last()?;
    Some(match cause(call, before)? {
        Cause::Credentials if call.client == cloudhsm_cli::NAME => {
            format!("{CLI_CREDENTIALS} {USERS}")
        }
        Cause::Credentials => format!("{CREDENTIALS} {USERS}"),
        Cause::MissingKey => SETUP.to_owned(),
        Cause::Activated => FACTORY.to_owned(),
    })
}

/// Whether a run that began without keys missed one, and later had a successful call. That call may
/// be a cleanup, or the program may have failed for another reason.
pub fn continued_after_missing_key(calls: &Calls, before: &Snapshot) -> bool {
    let missed_key =
        calls.failures.iter().any(|call| cause(call, before) == Some(Cause::MissingKey));
    before.keys.is_empty() && missed_key && !calls.ends_with_failure
}

fn cause(call: &Call, before: &Snapshot) -> Option<Cause> {
    // This user exists only until the cluster is activated.
    let first_officer = UserType::PrecryptoOfficer.word();
    let is_activated = before.users.iter().all(|user| user.user_type != first_officer);
    if is_activated && call.arguments.contains(&Argument::Text(first_officer.to_owned())) {
        return Some(Cause::Activated);
    }

    let is_login = call.requests.iter().any(|request| request.kind == RequestKind::Login);
    match call.result {
        // Outside a login, this code refers to another user, such as one to share a key with.
        Some(CallResult::Code(code)) if is_login && code == ReturnCode::UNKNOWN_USER.0 => {
            Some(Cause::Credentials)
        }
        Some(CallResult::Code(code)) => Cause::of_code(ReturnCode(code)),
        _ => call.cause,
    }
}

/// Whether the program searched for a key, and created none.
fn has_only_searched(calls: &Calls) -> bool {
    let kinds: Vec<_> = calls.requests().iter().map(|(request, _)| request.kind).collect();
    kinds.contains(&RequestKind::Find) && !kinds.contains(&RequestKind::Create)
}
