//! Presents the audit log as CloudHSM does: one event stream per HSM, plus one for the cluster's
//! certificates.
//!
//! The store has one row per request, which a [`Reader`] expands into events. For example, a new
//! key is logged as generated and extracted on one HSM, and as inserted on the others.

mod messages;

use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU32};

use crate::store::{self, Store, View};
use crate::types::event::{Action, Event};
use crate::types::names::MAX_CLUSTER_SIZE;
use crate::types::{NodeId, ReturnCode};
use messages::{LogEntry, entries};

const ROWS_PER_QUERY: u64 = 1000;

/// The longest plausible wait for the database lock, in milliseconds. Such a wait can give a row an
/// earlier timestamp than the row before it. A larger step back is attributed to a wrong clock.
const LONGEST_WAIT: u64 = 60_000;

/// The index of `Stream::Cluster` in `Reader::counts`. The lower indexes are the HSMs' node IDs.
const CLUSTER_STREAM: usize = MAX_CLUSTER_SIZE as usize;

/// The log stream that an event belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Stream {
    /// Events logged by the HSM with this node ID.
    Hsm(NodeId),
    /// Operations on stored certificates, which are logged for the cluster as a whole.
    Cluster,
}

impl fmt::Display for Stream {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Hsm(node) => write!(formatter, "hsm-{node:011}"),
            Self::Cluster => write!(formatter, "cluster-{:011}", 0),
        }
    }
}

/// One formatted entry in the audit log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEvent {
    /// The HSM or cluster that logged the event.
    pub stream: Stream,
    /// The event's sequence number. Each HSM, and the cluster, numbers its own events from 0.
    pub sequence: u64,
    /// Microseconds since the Unix epoch.
    pub time: u64,
    /// The formatted entry: one field per line for HSM events, or a JSON object for cluster events.
    pub message: String,
}

/// The logging state that all sessions of this process share.
#[derive(Default)]
pub(crate) struct AuditStatus {
    pub is_kept: AtomicBool,
    /// The number of requests logged since the last attempt to trim the log.
    pub written: AtomicU32,
}

/// Whether audit logging was ever enabled for a cluster.
///
/// # Errors
/// Fails if the database can't be read.
pub fn is_kept(state: &Store) -> Result<bool, store::Error> {
    state.read().has_log()
}

/// A cursor over a cluster's audit log.
#[derive(Clone, Debug)]
pub struct Reader {
    /// The ID of the last row that was read.
    last_row: i64,
    /// The timestamp of the last row that was read, in milliseconds.
    last_row_millis: u64,
    /// The timestamp of the last event produced from that row, in microseconds.
    last_event_micros: u64,
    /// The number of events in each stream.
    counts: [u64; CLUSTER_STREAM + 1],
}

impl Default for Reader {
    fn default() -> Self {
        Self {
            last_row: 0,
            last_row_millis: 0,
            last_event_micros: 0,
            counts: [0; CLUSTER_STREAM + 1],
        }
    }
}

impl Reader {
    /// Returns the next batch of events in the order they were logged. The batch is empty if there
    /// are no new events, or if logging was never enabled.
    ///
    /// # Errors
    /// Fails if the database can't be read.
    pub fn read(&mut self, state: &Store) -> Result<Vec<LogEvent>, store::Error> {
        let view = state.read();
        let is_first_read = self.last_row == 0;
        if is_first_read && !view.has_log()? {
            return Ok(Vec::new());
        }

        // A batch of rows may produce no events, which must not look like the end of the log.
        let mut events = Vec::new();
        while events.is_empty() {
            let rows = view.events(self.last_row, ROWS_PER_QUERY)?;
            if rows.is_empty() {
                break;
            }

            for row in rows {
                self.last_row = row.id;
                // Skip rows that this version doesn't recognize, such as those written by a newer
                // kmu.
                let Some(event) = Event::decode(&row.event) else { continue };
                self.expand_row(row.at, &event, |log_event| events.push(log_event));
            }
        }
        Ok(events)
    }

    /// Counts the events in the database rows up to and including row `end`, without returning
    /// them. The next read continues after that row, with the correct sequence numbers.
    pub(crate) fn skip_through(&mut self, view: &View<'_>, end: i64) -> Result<(), store::Error> {
        loop {
            let rows = view.events(self.last_row, ROWS_PER_QUERY)?;
            if rows.is_empty() {
                return Ok(());
            }

            for row in rows {
                if row.id > end {
                    return Ok(());
                }
                self.last_row = row.id;
                if let Some(event) = Event::decode(&row.event) {
                    self.expand_row(row.at, &event, |_skipped| {});
                }
            }
        }
    }

    /// Summarizes the log rows that this reader has passed, and returns a timestamp and a row to
    /// store in their place. The row holds each log stream's event count, so that sequence numbers
    /// continue after old rows are deleted.
    pub(crate) fn summary(&self) -> (u64, Event) {
        let counts: Vec<_> = self.counts.iter().map(u64::to_string).collect();
        // The summary describes no request, so it has no session or nodes. It borrows `numbers` for
        // the last event's time, and `name` for the counts.
        let event = Event {
            action: Action::Removed,
            code: ReturnCode::SUCCESS,
            session: 0,
            node: 0,
            nodes: 0,
            numbers: [self.last_event_micros, 0],
            name: counts.join(" "),
        };
        (self.last_row_millis, event)
    }

    /// Expands one stored log row into its log events, and passes each to `emit`.
    fn expand_row(&mut self, logged_millis: u64, event: &Event, mut emit: impl FnMut(LogEvent)) {
        // Such a row only summarizes the rows that were trimmed from the log.
        if event.action == Action::Removed {
            self.resume_from_summary(logged_millis, event);
            return;
        }

        let row_millis = self.keep_in_order(logged_millis);
        let first_micros = self.next_event_micros(row_millis);

        for (time, LogEntry { node, step }) in (first_micros..).zip(entries(event)) {
            let stream = match node {
                Some(node) => Stream::Hsm(node),
                None => Stream::Cluster,
            };
            let sequence = self.next_sequence(stream);
            let message = match stream {
                Stream::Hsm(_) => messages::format_hsm_entry(time, sequence, event, &step),
                Stream::Cluster => {
                    messages::format_certificate_entry(row_millis, event, step.operation)
                }
            };

            self.last_row_millis = row_millis;
            self.last_event_micros = time;
            emit(LogEvent { stream, sequence, time, message });
        }
    }

    /// The time of a row's first event. Events in the same millisecond are one microsecond apart.
    fn next_event_micros(&self, row_millis: u64) -> u64 {
        if row_millis == self.last_row_millis {
            self.last_event_micros + 1
        } else {
            row_millis * 1000
        }
    }

    /// Restores the timestamps and event counts that [`Self::summary`] stored for deleted rows.
    fn resume_from_summary(&mut self, at: u64, summary: &Event) {
        let [last_event_micros, _] = summary.numbers;
        self.last_row_millis = at;
        self.last_event_micros = last_event_micros;

        // `name` lists each stream's event count. If a count doesn't parse, that stream's sequence
        // numbers restart at 0.
        for (count, stored_count) in self.counts.iter_mut().zip(summary.name.split(' ')) {
            *count = stored_count.parse().unwrap_or(0);
        }
    }

    /// Raises a row's timestamp to that of the previous row, which can be later if the request
    /// waited for the lock. A much earlier timestamp is kept, because then a clock was wrong.
    fn keep_in_order(&self, at: u64) -> u64 {
        let step_back = self.last_row_millis.saturating_sub(at);
        if step_back <= LONGEST_WAIT { at.max(self.last_row_millis) } else { at }
    }

    /// Counts an event in `stream`, and returns its sequence number.
    fn next_sequence(&mut self, stream: Stream) -> u64 {
        let index = match stream {
            Stream::Hsm(node) => usize::from(node),
            Stream::Cluster => CLUSTER_STREAM,
        };
        let sequence = self.counts[index];
        self.counts[index] += 1;
        sequence
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::cluster;
    use crate::types::Handle;

    #[test]
    fn event_with_a_wrong_timestamp_does_not_shift_the_events_after_it() {
        const YEAR: u64 = 31_536_000_000;
        let event = Event {
            action: Action::LogOut,
            code: ReturnCode::SUCCESS,
            session: 1,
            node: 0,
            nodes: 1,
            numbers: [1, 0],
            name: String::from("alice"),
        };
        let now = 1_800_000_000_000;
        let mut reader = Reader::default();
        let mut times = Vec::new();
        // `now + 2` is slightly out of order, as if its request had waited for the database lock.
        // `now + YEAR` simulates a clock that is a year ahead, and 0 a clock set before 1970.
        for at in [now, now + YEAR, now + 5, now + 2, now + 5, 0, now + 6] {
            reader.expand_row(at, &event, |event| times.push(event.time));
        }
        let now = now * 1000;
        assert_eq!(
            times,
            [now, now + YEAR * 1000, now + 5000, now + 5001, now + 5002, 0, now + 6000]
        );
    }

    #[test]
    fn certificate_operations_are_logged_for_the_cluster_as_a_whole() {
        let cluster = cluster();
        cluster.keep_audit_log().unwrap();
        let mut session = cluster.session().unwrap();
        let mut request = session.begin(Operation::Create);
        let handle = request.add_certificate(&[(0x11, b"DER")]).into_result().unwrap();
        let label: &[(u32, &[u8])] = &[(0x3, b"a"), (0x8000_0001, b"b")];
        request.change_certificate(handle, label).into_result().unwrap();
        request.delete_certificate(handle).into_result().unwrap();
        request.delete_certificate(Handle(handle.0 + 1)).into_result().unwrap_err();
        let events = Reader::default().read(session.state()).unwrap();
        let object = |handle: u64, operation, response, attributes| {
            format!(
                "{{\"object_handle\":{handle},\"op_code\":\"{operation}\",\"response\":\"{response}\",\
                 \"attributes\":{attributes},\"timestamp\":{}}}",
                events[0].time / 1000
            )
        };
        let expected = [
            object(handle.0, "CreateObject", "OK", "null"),
            object(handle.0, "SetAttributeValues", "OK", "[\"Label\",\"0x80000001\"]"),
            object(handle.0, "DestroyObject", "OK", "null"),
            object(handle.0 + 1, "DestroyObject", "ObjectNotFound", "null"),
        ];
        assert!(events.iter().all(|event| event.stream == Stream::Cluster));
        assert!(events.iter().map(|event| &event.message).eq(&expected), "{events:?}");
    }

    #[test]
    fn changing_many_attributes_of_a_certificate_does_not_truncate_the_log_entry() {
        let cluster = cluster();
        cluster.keep_audit_log().unwrap();
        let mut session = cluster.session().unwrap();
        let mut request = session.begin(Operation::Create);
        let handle = request.add_certificate(&[(0x11, b"DER")]).into_result().unwrap();
        let numbers = [0x81, 0x82, 0x87, 0x90, 0x101, 0x102, 0x110, 0x111, 0x129, 0x3];
        let attributes = numbers.map(|number| (number, &b"value"[..]));
        request.change_certificate(handle, &attributes).into_result().unwrap();
        let events = Reader::default().read(session.state()).unwrap();
        let end = r#""StartDate","EndDate","PublicKeyInfo","Label"]"#;
        assert!(events[1].message.contains(end), "{events:?}");
    }
}
