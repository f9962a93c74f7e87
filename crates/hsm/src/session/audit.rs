//! Writes the audit log.
//!
//! - An operation prepares its log event when it starts, by calling
//!   [`Admitted::prepare_audit_event`]. It makes this call whether or not logging is enabled.
//! - The event is committed in the same transaction as the change, so the log matches what
//!   happened. If logging is enabled, debug builds panic when a token key is written, or a user's
//!   database row is added or replaced, without an event.
//! - If the request was rejected or changed nothing, [`Admitted::answer`] writes the event instead.
//!   That write isn't synced to disk and never fails the request. Client errors, cluster errors and
//!   storage failures aren't logged.
//!
//! A request is usually one row, which [`Reader`] expands into a stream per node. Once the log
//! exceeds [`LIMIT`], the oldest rows are deleted in batches.

use std::sync::atomic::Ordering;

use crate::cluster::audit_log::Reader;
use crate::cluster::{Cluster, locked};
use crate::session::{Admitted, Session};
use crate::store::{self, Store, View};
use crate::types::event::{Action, Event, type_number};
use crate::types::user::MAX_NAME_LENGTH;
use crate::types::{Answer, Handle, LoginType, NodeStatus, Outcome, ReturnCode};

/// The number of requests that the log keeps.
const LIMIT: u32 = 100_000;

/// How many requests a process logs between checks of the log's size.
const TRIM_INTERVAL: u32 = 1000;

impl Cluster {
    /// Enables the audit log. Call this before the first session begins.
    ///
    /// Logging stays off if the database is read-only. It also stays off if the log has yet to be
    /// created and the database is locked.
    ///
    /// # Errors
    /// When the state cannot be read or written.
    pub fn keep_audit_log(&self) -> Result<(), store::Error> {
        let mut initial_store = locked(&self.initial_store);
        let Some(state) = initial_store.as_mut() else { return Ok(()) };
        if !state.is_writable() {
            return Ok(());
        }

        if !state.read().has_log()? {
            let change = match state.change() {
                // Run without a log rather than fail. The next process will try to create it again.
                Err(store::Error::Locked) => return Ok(()),
                change => change?,
            };

            change.create_log()?;
            change.commit()?;
        }

        self.log.is_kept.store(true, Ordering::Relaxed);
        // This can fail while another process is writing. A later process then trims the log.
        let _ = trim(state, LIMIT);
        Ok(())
    }
}

/// Trims the log to the newest `limit` events, once it exceeds that by more than `TRIM_INTERVAL`.
/// The removed events are replaced by a summary row, from which readers continue the sequence
/// numbers.
fn trim(state: &mut Store, limit: u32) -> Result<(), store::Error> {
    if last_event_to_trim(&state.read(), limit)?.is_none() {
        return Ok(());
    }

    // Check again under the lock: another process may have trimmed the log already.
    let change = state.change()?;
    let Some(last_id) = last_event_to_trim(&change.read(), limit)? else { return Ok(()) };

    let mut reader = Reader::default();
    reader.skip_through(&change.read(), last_id)?;
    let (time, summary) = reader.summary();
    change.replace_events(last_id, time, &summary.encode())?;
    change.commit_for_session()
}

/// The ID of the newest event that [`trim`] should remove, or `None` if the log is short enough.
fn last_event_to_trim(view: &View<'_>, limit: u32) -> Result<Option<i64>, store::Error> {
    let (first_id, last_id) = view.range_of_events()?;
    if last_id - first_id <= i64::from(limit) + i64::from(TRIM_INTERVAL) {
        return Ok(None);
    }
    Ok(Some(last_id - i64::from(limit)))
}

/// A session's audit logging state.
#[derive(Clone, Copy, Default)]
pub(crate) struct AuditSession {
    /// The session's ID in the log, or `None` if logging is disabled.
    pub number: Option<u32>,
    /// True if this session borrows another session's login. The end of the login is then logged by
    /// the other session, not this one.
    pub is_companion: bool,
}

impl AuditSession {
    /// Creates the logging state for a new session, with a random session ID if logging is enabled.
    pub fn new(cluster: &Cluster) -> Result<Self, getrandom::Error> {
        let is_kept = cluster.log.is_kept.load(Ordering::Relaxed);
        // Take a 28-bit ID from the OS, so that logging doesn't affect a seeded cluster's keys.
        let number = if is_kept { Some(getrandom::u32()? >> 4) } else { None };
        Ok(Self { number, is_companion: false })
    }
}

impl Admitted<'_> {
    /// Prepares the audit log entry for a request that operates on an existing key or certificate.
    /// The entry is written when the request commits its change or ends.
    pub(crate) fn prepare_audit_event(&self, action: Action, handle: Handle) {
        self.prepare_event_with(action, [handle.0, 0], "");
    }

    /// Prepares the audit log entry for importing or exporting `key` under `wrapping_key`.
    pub(crate) fn prepare_transfer_event(&self, action: Action, key: Handle, wrapping_key: Handle) {
        self.prepare_event_with(action, [key.0, wrapping_key.0], "");
    }

    /// Prepares the audit log entry for a request that creates token keys or a certificate. The
    /// handles are filled in once they are assigned.
    pub(crate) fn prepare_creation_event(&self, action: Action) {
        self.prepare_event_with(action, [0; 2], "");
    }

    /// Prepares the audit log entry for a request that creates keys. Does nothing unless `token` is
    /// true, because session keys aren't logged.
    pub(crate) fn prepare_new_key_event(&self, action: Action, token: bool) {
        if token {
            self.prepare_creation_event(action);
        }
    }

    /// Prepares the audit log entry for a request that concerns the user `name`, such as a login or
    /// a password change.
    pub(crate) fn prepare_user_event(&self, action: Action, login_type: LoginType, name: &str) {
        self.prepare_event_with(action, [type_number(login_type), 0], &printable(name));
    }

    /// Prepares an audit log entry that names the logged-in user. Does nothing without a login.
    pub(crate) fn prepare_current_user_event(&self, action: Action) {
        if let Some(login) = &self.session.login {
            self.prepare_user_event(action, LoginType::of(login.user_type()), login.name());
        }
    }

    /// Prepares an audit log entry without sanitizing `name`. For a name that a user supplied, call
    /// [`Admitted::prepare_user_event`] instead, which replaces control characters.
    pub(crate) fn prepare_event_with(&self, action: Action, numbers: [u64; 2], name: &str) {
        // A session has a number only if it is audited.
        let Some(session) = self.session.audit.number else { return };
        self.pending_event.is_written.set(false);
        // `code` and `nodes` are filled in once the request has been answered.
        self.pending_event.event.replace(Some(Event {
            action,
            code: ReturnCode::SUCCESS,
            session,
            node: self.nodes.session_node(),
            nodes: 0,
            numbers,
            name: name.to_owned(),
        }));
    }

    /// Logs the event and builds the response for a request that only the session's node handles.
    pub(crate) fn answer_locally<T>(&self, outcome: Outcome<T>) -> Answer<T> {
        self.end_event_locally(&outcome);
        Answer::local(outcome)
    }

    /// Runs `operation`, logs its event and builds the response, for a request that only the
    /// session's node handles.
    pub(crate) fn answering_locally<T>(
        &mut self,
        operation: impl FnOnce(&mut Self) -> Outcome<T>,
    ) -> Answer<T> {
        let outcome = operation(self);
        self.answer_locally(outcome)
    }

    /// Writes the audit event for a request that only the session's node handled.
    pub(crate) fn end_event_locally<T>(&self, outcome: &Outcome<T>) {
        let code = match outcome {
            Ok(_) => ReturnCode::SUCCESS,
            Err(refusal) => refusal.code,
        };
        self.end_event(|| vec![NodeStatus { node: self.nodes.session_node(), code }]);
    }

    /// Writes the pending event, unless it was already written in the request's transaction.
    pub(super) fn end_event(&self, node_statuses: impl FnOnce() -> Vec<NodeStatus>) {
        let Some(event) = self.pending_event.event.take() else { return };
        // The event counts toward the next trimming of the log, wherever it is written.
        self.session.cluster.log.written.fetch_add(1, Ordering::Relaxed);
        if self.pending_event.is_written.take() {
            return;
        }

        let statuses = node_statuses();
        for code in distinct_codes(&statuses) {
            // New keys are logged in the transaction that stores them. So a successful key creation
            // gets this far only if the key already existed, and then there is nothing to log.
            let key_existed = code.is_success() && event.action.makes_keys();
            if key_existed || !is_logged_by_hsm(code) {
                continue;
            }

            // Ignore any error from writing the event, because logging must not fail the request.
            let text = event.answered(code, &statuses).encode();
            let _ = self.session.state().add_event_autocommit(self.nodes.now(), &text);
        }
    }
}

fn distinct_codes(statuses: &[NodeStatus]) -> Vec<ReturnCode> {
    let mut codes: Vec<_> = statuses.iter().map(|status| status.code).collect();
    codes.sort_unstable_by_key(|code| code.0);
    codes.dedup();
    codes
}

/// Replaces control characters and line separators, which could forge log lines, and truncates
/// `name` to the maximum length of a user name.
fn printable(name: &str) -> String {
    const LINE_SEPARATORS: [char; 2] = ['\u{2028}', '\u{2029}'];
    name.chars()
        .take(MAX_NAME_LENGTH)
        .map(|c| if c.is_control() || LINE_SEPARATORS.contains(&c) { '?' } else { c })
        .collect()
}

/// Whether an HSM would log a request with this result. Client errors, cluster errors and storage
/// failures aren't logged.
fn is_logged_by_hsm(code: ReturnCode) -> bool {
    let is_hsm_error = (0x80..=0xff).contains(&code.0) && code != ReturnCode::STORAGE_FAILURE;
    code.is_success() || is_hsm_error
}

impl Session {
    /// Trims the log once every `TRIM_INTERVAL` requests.
    pub(super) fn trim_log(&mut self) {
        let log = &self.cluster.log;
        if self.audit.number.is_some() && log.written.load(Ordering::Relaxed) >= TRIM_INTERVAL {
            log.written.store(0, Ordering::Relaxed);
            // If trimming fails, it is tried again after the next `TRIM_INTERVAL` requests.
            let _ = trim(self.stores.state_mut(), LIMIT);
        }
    }

    /// Logs the end of a session whose user is still logged in.
    pub(super) fn log_end(&self) {
        // A companion shares the login of another session, which logs the end.
        if self.audit.is_companion {
            return;
        }
        let Some(session) = self.audit.number else { return };
        let Some(login) = &self.login else { return };

        let event = Event {
            action: Action::End,
            code: ReturnCode::SUCCESS,
            session,
            node: self.node,
            // A bitmask with only the session's node.
            nodes: 1 << self.node,
            // An event about a user leaves the second number unused.
            numbers: [type_number(LoginType::of(login.user_type())), 0],
            name: printable(login.name()),
        };

        // The session ends whether or not the log can be written.
        let _ = self.state().add_event_autocommit(self.clock().now(), &event.encode());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::audit_log::LogEvent;

    fn read(state: &Store) -> Vec<LogEvent> {
        let mut reader = Reader::default();
        let next = || Some(reader.read(state).unwrap()).filter(|events| !events.is_empty());
        std::iter::from_fn(next).flatten().collect()
    }

    #[test]
    fn trimming_removes_oldest_events_and_preserves_sequence_numbers() {
        let mut state = Store::in_memory().unwrap();
        let event = Event {
            action: Action::Generate,
            code: ReturnCode::SUCCESS,
            session: 1,
            node: 0,
            nodes: 0b11,
            numbers: [6, 0],
            name: String::new(),
        };
        let add = |state: &mut Store, count| {
            let change = state.change().unwrap();
            change.create_log().unwrap();
            for at in 0..count {
                change.add_event(at, &event.encode()).unwrap();
            }
            change.commit().unwrap();
        };
        add(&mut state, u64::from(TRIM_INTERVAL));
        let all = read(&state);
        trim(&mut state, 10).unwrap();
        assert_eq!(read(&state), all);
        // Each database row expands to three events: the key is generated and extracted on one
        // node, and inserted on the other.
        assert_eq!(all.len(), 3 * TRIM_INTERVAL as usize);
        for _ in 0..2 {
            add(&mut state, u64::from(TRIM_INTERVAL) + 1);
            let all = read(&state);
            trim(&mut state, 10).unwrap();
            let left = read(&state);
            assert_eq!(left.len(), 30);
            assert_eq!(left, all[all.len() - 30..]);
        }
    }
}
