//! The final steps of the commands that create keys and accept `-min_srv`: print the reply, wait
//! until enough nodes have the keys, and roll back if they don't.

use super::new_key_flags::{ATTEST, MINIMUM_SERVERS, TIMEOUT};
use super::prelude::*;
use crate::shell::journal::forgive;
use crate::tools::key_mgmt_util::NAME;
use crate::tools::key_mgmt_util::reply::{KeyCreated, PairAlgorithm, Polled, PolledKey};
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::{Answer, KeyPair, Status};

/// Prints the reply for a new key pair, including any attestation result, then waits for the pair
/// to replicate to `-min_srv` nodes. Returns the command's return code.
pub fn pair(
    context: &mut Context<'_>,
    arguments: &Arguments,
    algorithm: PairAlgorithm,
    answer: Answer<KeyPair>,
) -> ReturnCode {
    let attested = arguments
        .has(&ATTEST)
        .then(|| context.session.begin_without_fault().attest_key_pair(&answer))
        .flatten();
    let (status, pair) = (answer.status.clone(), answer.value);
    context.show(&Reply::KeyPairGenerated(answer, attested, algorithm));
    let Some(pair) = pair else { return status.code };
    let again = Some(Reply::KeyPairHandles(pair));
    let code = wait(context, arguments, &status, &Created::Pair(pair), again);
    // The real client prints a failed attestation but doesn't treat it as an error. Return an error
    // code so that a `--strict` run fails.
    if code.is_success() && attested == Some(false) { ReturnCode::ATTESTATION_CHECK } else { code }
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
    let attested = arguments
        .has(&ATTEST)
        .then(|| context.session.begin_without_fault().attest_key(&answer))
        .flatten();
    let (mut status, handle) = (answer.status.clone(), answer.value);
    context.show(&reply(KeyCreated { origin, answer, attested }));
    let Some(handle) = handle else { return status.code };
    // `-attest` can settle the result without waiting for other nodes. A failed attestation fails
    // the command, and a successful one is enough for a key that the HSM generated.
    let generated =
        matches!(origin, KeyOrigin::GenerateSymmetric | KeyOrigin::GeneratePasswordBased);
    match attested {
        Some(true) if generated => status.code = ReturnCode::SUCCESS,
        Some(false) => return ReturnCode::ATTESTATION_CHECK,
        _ => {}
    }
    // The real client prints a PBE key's handle only once.
    let repeats = origin != KeyOrigin::GeneratePasswordBased;
    let again = repeats.then_some(Reply::KeyHandle(origin, handle));
    wait(context, arguments, &status, &Created::Key(handle), again)
}

/// The limit on polling, in seconds, when the clock is virtual. It's extended if the nodes need
/// longer to synchronize. Once they have, further polling can't change the result.
const LONGEST_VIRTUAL_WAIT: u64 = 3600;

enum Created {
    Key(Handle),
    Pair(KeyPair),
}

impl Created {
    /// Returns the keys to poll while waiting for replication. A pair's private key comes first,
    /// because the first key determines whether the wait succeeds.
    fn keys_to_poll(&self) -> Vec<(PolledKey, Handle)> {
        match self {
            Self::Key(handle) => vec![(PolledKey::Only, *handle)],
            Self::Pair(pair) => {
                vec![(PolledKey::Private, pair.private), (PolledKey::Public, pair.public)]
            }
        }
    }
}

/// The polling timeout in seconds, or `None` to wait indefinitely.
fn timeout(context: &Context<'_>, arguments: &Arguments) -> Option<u64> {
    let wanted = arguments.get(&TIMEOUT).filter(|timeout| *timeout > 0).map(u64::from);
    if !context.session.clock().is_virtual() {
        return wanted;
    }
    let longest = (context.session.time_to_settle() / 1000 + 1).max(LONGEST_VIRTUAL_WAIT);
    Some(wanted.map_or(longest, |wanted| wanted.min(longest)))
}

/// Waits for a new key or key pair to replicate to `-min_srv` nodes, and returns the command's
/// return code. Doesn't wait unless `status`, the result of the creation, is `INCOMPLETE`.
///
/// If too few nodes have the key (for a pair, the private key) after a timeout or Ctrl-C, deletes
/// what was created and fails. After a successful wait, shows `again`, a reply that repeats the
/// handles.
fn wait(
    context: &mut Context<'_>,
    arguments: &Arguments,
    status: &Status,
    created: &Created,
    again: Option<Reply>,
) -> ReturnCode {
    let minimum_servers = arguments.get(&MINIMUM_SERVERS).unwrap_or(0);
    let timeout = timeout(context, arguments);
    let wanted = usize::from(minimum_servers);
    if status.code.is_success() && status.successes() < wanted {
        context.show(&Reply::TooFewServers(status.successes()));
        note_too_few(context, wanted, status.successes());
    }
    if status.code != ReturnCode::INCOMPLETE {
        return status.code;
    }
    let polled = created.keys_to_poll();
    // `counts[i]` is the number of nodes known to have the key `polled[i]`. `status` gives the
    // initial count for a single key or a private key. A public key starts at 0.
    let mut counts = vec![0; polled.len()];
    counts[0] = status.successes();
    let mut code = status.code;
    let mut second = 0;
    context.console.begin_wait();
    while counts.iter().any(|count| *count < wanted)
        && timeout.is_none_or(|timeout| second <= timeout)
    {
        context.session.clock().sleep_a_second();
        if context.console.interrupted() {
            context.show(&Reply::WaitEnded);
            break;
        }
        for (count, (key, handle)) in counts.iter_mut().zip(&polled) {
            let status = context.begin_another(Operation::Find).find_single_key(*handle).status;
            // Update the count only if the reply has per-node results to count.
            if status.nodes.is_some() {
                *count = status.successes();
            }
            code = status.code;
            let lost = status.reason().filter(|reason| *reason == kmu_hsm::Reason::SessionLost);
            context.show(&Reply::Polled(Polled { key: *key, second, status }));
            if let Some(reason) = lost {
                // The session is gone, so the new key can't be polled or deleted. Stop, and tell
                // the user that it was left on the HSM.
                context.show(&Reply::Hints(vec![format!("{reason}; the key was not deleted")]));
                return code;
            }
        }
        second += 1;
    }
    let has_given_up = timeout.is_some_and(|timeout| second > timeout)
        && counts.iter().any(|count| *count < wanted);
    if has_given_up && arguments.get(&TIMEOUT).unwrap_or(0) == 0 {
        forgive(NAME, Difference::EndlessWait);
    }
    if counts[0] < wanted {
        context.show(&Reply::RollingBack(minimum_servers));
        for (_, handle) in polled.iter().rev() {
            let status = context.begin_another(Operation::Delete).delete_key(*handle).status;
            context.show(&Reply::KeyDeleted(status));
        }
        return ReturnCode::INCOMPLETE;
    }
    // For a key pair, the `-min_srv` check above covers only the private key. The public key may
    // have reached fewer nodes than requested.
    if let Some(count) = counts.iter().find(|count| **count < wanted) {
        note_too_few(context, wanted, *count);
    }
    if let Some(again) = again {
        context.show(&again);
    }
    code
}

/// Records that a key is on fewer than `-min_srv` nodes, so that `--strict` fails. The real
/// `key_mgmt_util` doesn't treat the shortfall as an error.
fn note_too_few(context: &mut Context<'_>, wanted: usize, count: usize) {
    context
        .console
        .note_unmet(&format!("-min_srv {wanted} wasn't met: the key is on {count} HSM(s)"));
}
