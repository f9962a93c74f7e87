//! The final steps of the commands that create keys and accept `-min_srv`: print the reply, wait
//! until enough nodes have the keys, and roll back if they don't.

use super::new_key_flags::{ATTEST, MINIMUM_SERVERS, TIMEOUT};
use super::prelude::*;
use crate::tools::key_mgmt_util::reply::{KeyCreated, PairAlgorithm, Polled, PolledKey};
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::{Answer, KeyPair, Reason, Status};

/// Prints the reply for a new key pair, including any attestation result, then waits for the pair
/// to replicate to `-min_srv` nodes. Returns the command's return code.
pub fn pair(
    context: &mut Context<'_>,
    arguments: &Arguments,
    algorithm: PairAlgorithm,
    answer: Answer<KeyPair>,
) -> ReturnCode {
    let attested = if arguments.has(&ATTEST) {
        context.session.begin_without_fault().attest_key_pair(&answer)
    } else {
        None
    };

    let status = answer.status.clone();
    let pair = answer.value;
    context.show(&Reply::KeyPairGenerated(answer, attested, algorithm));
    let Some(pair) = pair else { return status.code };

    let code = wait(context, arguments, &status, &Created::Pair(pair));
    // The real client prints a failed attestation but doesn't treat it as an error. Return an error
    // code so that a `--strict` run fails.
    let attestation_failed = attested == Some(false);
    if code.is_success() && attestation_failed { ReturnCode::ATTESTATION_CHECK } else { code }
}

/// Prints the reply for a new key, then waits for the key to replicate to `-min_srv` nodes. Returns
/// the command's return code.
///
/// With `-attest`, a failed attestation fails the command at once. A successful one skips the wait
/// if the key was generated on the HSM.
pub fn key(
    context: &mut Context<'_>,
    arguments: &Arguments,
    origin: KeyOrigin,
    answer: Answer<Handle>,
    reply: impl FnOnce(KeyCreated) -> Reply,
) -> ReturnCode {
    let attested = if arguments.has(&ATTEST) {
        context.session.begin_without_fault().attest_key(&answer)
    } else {
        None
    };

    let mut status = answer.status.clone();
    let handle = answer.value;
    context.show(&reply(KeyCreated { origin, answer, attested }));
    let Some(handle) = handle else { return status.code };

    if attested == Some(false) {
        return ReturnCode::ATTESTATION_CHECK;
    }
    let is_generated =
        matches!(origin, KeyOrigin::GenerateSymmetric | KeyOrigin::GeneratePasswordBased);
    if attested == Some(true) && is_generated {
        // This skips the polling, which `wait` does only for an `INCOMPLETE` status.
        status.code = ReturnCode::SUCCESS;
    }
    wait(context, arguments, &status, &Created::Key(origin, handle))
}

/// The limit on polling, in seconds, when the clock is virtual. It's extended if the nodes need
/// longer to synchronize. Once they have, further polling can't change the result.
const USUAL_VIRTUAL_LIMIT: u64 = 3600;

/// What a command has created.
enum Created {
    Key(KeyOrigin, Handle),
    Pair(KeyPair),
}

impl Created {
    /// Returns the keys to poll. A pair's private key comes first, because the first key
    /// determines whether the wait succeeds. `node_count` is the number of nodes that have it.
    fn keys_to_poll(&self, node_count: usize) -> Vec<PendingKey> {
        match *self {
            Self::Key(_, handle) => vec![PendingKey { role: PolledKey::Only, handle, node_count }],
            Self::Pair(pair) => vec![
                PendingKey { role: PolledKey::Private, handle: pair.private, node_count },
                PendingKey { role: PolledKey::Public, handle: pair.public, node_count: 0 },
            ],
        }
    }

    fn repeat_handles(&self, context: &mut Context<'_>) {
        match *self {
            // The real client prints a PBE key's handle only once.
            Self::Key(KeyOrigin::GeneratePasswordBased, _) => {}
            Self::Key(origin, handle) => context.show(&Reply::KeyHandle(origin, handle)),
            Self::Pair(pair) => context.show(&Reply::KeyPairHandles(pair)),
        }
    }
}

/// A new key that is still replicating.
struct PendingKey {
    role: PolledKey,
    handle: Handle,
    /// The number of nodes known to have the key.
    node_count: usize,
}

/// The session ended during a poll, which returned this code.
struct SessionLost(ReturnCode);

/// Waits for a new key or key pair to replicate to `-min_srv` nodes, and returns the command's
/// return code. Doesn't wait unless `status`, the result of the creation, is `INCOMPLETE`.
///
/// If too few nodes have the key (for a pair, the private key) after a timeout or Ctrl-C, deletes
/// what was created and fails. After a successful wait, repeats the handles.
fn wait(
    context: &mut Context<'_>,
    arguments: &Arguments,
    status: &Status,
    created: &Created,
) -> ReturnCode {
    let minimum_servers = arguments.get(&MINIMUM_SERVERS).unwrap_or(0);
    let wanted_nodes = usize::from(minimum_servers);
    let timeout = effective_timeout(context, requested_timeout(arguments));

    // A request that already counts as successful isn't polled, so just report any shortfall.
    if status.code.is_success() && status.successes() < wanted_nodes {
        context.show(&Reply::TooFewServers(status.successes()));
        note_too_few(context, wanted_nodes, status.successes());
    }
    if status.code != ReturnCode::INCOMPLETE {
        return status.code;
    }

    let mut keys = created.keys_to_poll(status.successes());
    let code = match poll_until_replicated(context, arguments, &mut keys, wanted_nodes, timeout) {
        Ok(code) => code,
        Err(SessionLost(code)) => return code,
    };

    // This is the only key, or a pair's private key.
    let deciding_key = &keys[0];
    if deciding_key.node_count < wanted_nodes {
        context.show(&Reply::RollingBack(minimum_servers));
        delete_keys(context, &keys);
        return ReturnCode::INCOMPLETE;
    }

    // A pair's public key may still have reached fewer nodes than requested.
    if let Some(key) = keys.iter().find(|key| key.node_count < wanted_nodes) {
        note_too_few(context, wanted_nodes, key.node_count);
    }
    created.repeat_handles(context);
    code
}

/// Polls once a second until each key is on `wanted` nodes, the timeout expires, or the user
/// presses Ctrl-C. Returns the last poll's return code.
fn poll_until_replicated(
    context: &mut Context<'_>,
    arguments: &Arguments,
    keys: &mut [PendingKey],
    wanted: usize,
    timeout: Option<u64>,
) -> Result<ReturnCode, SessionLost> {
    let mut last_code = ReturnCode::INCOMPLETE;
    let mut elapsed_seconds = 0;
    context.console.begin_wait();
    while keys.iter().any(|key| key.node_count < wanted) {
        if timeout.is_some_and(|timeout| elapsed_seconds > timeout) {
            if requested_timeout(arguments).is_none() {
                context.note_difference(Difference::EndlessWait);
            }
            break;
        }

        context.session.clock().sleep_a_second();
        if context.console.interrupted() {
            context.show(&Reply::WaitEnded);
            break;
        }

        for key in keys.iter_mut() {
            last_code = poll(context, key, elapsed_seconds)?;
        }
        elapsed_seconds += 1;
    }
    Ok(last_code)
}

/// The value of `-timeout`, or `None` if it's omitted or 0, which means no limit.
fn requested_timeout(arguments: &Arguments) -> Option<u64> {
    arguments.get(&TIMEOUT).filter(|seconds| *seconds > 0).map(u64::from)
}

/// The polling timeout in seconds, or `None` to wait indefinitely. A wait on a virtual clock is
/// always limited.
fn effective_timeout(context: &Context<'_>, requested: Option<u64>) -> Option<u64> {
    if !context.session.clock().is_virtual() {
        return requested;
    }

    // Extend the usual limit if the nodes need longer to synchronize.
    let seconds_to_settle = context.session.time_to_settle() / 1000 + 1;
    let virtual_limit = USUAL_VIRTUAL_LIMIT.max(seconds_to_settle);
    match requested {
        Some(seconds) => Some(seconds.min(virtual_limit)),
        None => Some(virtual_limit),
    }
}

/// Looks for `key` on every node, updates its node count, and shows the result.
fn poll(
    context: &mut Context<'_>,
    key: &mut PendingKey,
    second: u64,
) -> Result<ReturnCode, SessionLost> {
    let status = context.begin_another(Operation::Find).find_single_key(key.handle).status;
    // Update the count only if the reply has per-node results to count.
    if status.nodes.is_some() {
        key.node_count = status.successes();
    }

    let code = status.code;
    let is_session_lost = status.reason() == Some(Reason::SessionLost);
    context.show(&Reply::Polled(Polled { key: key.role, second, status }));

    if is_session_lost {
        // The new key can't be polled or deleted, so tell the user that it was left on the HSM.
        let hint = format!("{}; the key was not deleted", Reason::SessionLost);
        context.show(&Reply::Hints(vec![hint]));
        return Err(SessionLost(code));
    }
    Ok(code)
}

fn delete_keys(context: &mut Context<'_>, keys: &[PendingKey]) {
    for key in keys.iter().rev() {
        let status = context.begin_another(Operation::Delete).delete_key(key.handle).status;
        context.show(&Reply::KeyDeleted(status));
    }
}

/// Records that a key is on fewer than `-min_srv` nodes, so that `--strict` fails. The real
/// `key_mgmt_util` doesn't treat the shortfall as an error.
fn note_too_few(context: &mut Context<'_>, wanted: usize, count: usize) {
    context
        .console
        .note_unmet(&format!("-min_srv {wanted} wasn't met: the key is on {count} HSM(s)"));
}
