//! `kmu cluster log`: prints the audit log as text or in CloudWatch's JSON format.

use std::io::{self, BufWriter, Write};
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use serde_json::json;

use super::Error;
use crate::shell::output::escape::{escape_controls, escape_json};
use crate::shell::presentation::Format;
use kmu_cluster_setup::{Options, keeps_audit_log, own, read_settings};
use kmu_hsm::audit_log::{LogEvent, Reader, Stream, is_kept};
use kmu_hsm::names::NodeId;
use kmu_hsm::store::Store;

/// How often `--follow` polls for new events.
const INTERVAL: Duration = Duration::from_millis(200);

/// Prints the audit events of one HSM, or of all HSMs. If `follows` is set, keeps printing new
/// events until standard output is closed.
pub fn print(
    state: &Store,
    options: &Options,
    hsm: Option<NodeId>,
    follows: bool,
    format: Format,
) -> Result<(), Error> {
    if !is_kept(state)? && !keeps_audit_log(options).map_err(Error::Refused)? {
        return Err(Error::NoLog);
    }
    let settings = read_settings(options).map_err(Error::Refused)?;
    // Returns the file system identity of the database file, or `None` if there is no such file.
    // `--follow` stops when the identity changes, since the cluster was then deleted.
    let database = || {
        let location = options.location().ok()?;
        own::identity(Store::files(location.directory()?).first()?)
    };
    let (output, opened) = (io::stdout(), database());
    let mut reader = Reader::default();
    let is_wanted = |event: &LogEvent| hsm.is_none_or(|node| event.stream == Stream::Hsm(node));
    loop {
        let mut page = EventPage { output: BufWriter::new(output.lock()), format, hsm, events: 0 };
        loop {
            let events = reader.read(state)?;
            if events.is_empty() {
                break;
            }
            events.iter().filter(|event| is_wanted(event)).try_for_each(|event| page.add(event))?;
        }
        let is_empty = page.events == 0;
        // Reject an `--hsm` ID that isn't in the settings, unless it has events (it may be a
        // removed HSM) or may still get some (`--follow`).
        if let Some(unknown) = hsm.filter(|_| is_empty && !follows)
            && !settings.nodes.iter().any(|node| node.id == unknown)
        {
            return Err(Error::UnknownHsm(unknown));
        }
        page.end(follows)?;
        if !follows {
            return Ok(());
        }
        std::thread::sleep(INTERVAL);
        if is_closed(&output) {
            return Err(io::Error::from(io::ErrorKind::BrokenPipe).into());
        }
        if database() != opened {
            return Err(Error::Refused(String::from("the cluster was deleted")));
        }
    }
}

/// Returns true if the reader has closed the output. Returns false if `poll` fails, since the
/// caller checks again later.
fn is_closed(output: &io::Stdout) -> bool {
    // Only errors and hangups matter here, but macOS doesn't report them unless an event is
    // requested. Request `RDBAND`, which never occurs on a pipe.
    let mut watched = [PollFd::new(output, PollFlags::RDBAND)];
    poll(&mut watched, Some(&Timespec::default())).is_ok()
        && watched[0].revents().intersects(PollFlags::ERR | PollFlags::HUP)
}

/// Writes one batch of events. In JSON, a batch is a single `{"events": […]}` object.
struct EventPage<W> {
    output: W,
    format: Format,
    hsm: Option<NodeId>,
    events: u64,
}

impl<W: Write> EventPage<W> {
    fn add(&mut self, event: &LogEvent) -> io::Result<()> {
        let is_first = self.events == 0;
        self.events += 1;
        if self.format == Format::Text {
            if self.hsm.is_none() {
                writeln!(self.output, "{}", event.stream)?;
            }
            event
                .message
                .lines()
                .try_for_each(|line| writeln!(self.output, "{}", escape_controls(line)))?;
            return writeln!(self.output);
        }
        let milliseconds = event.time / 1000;
        let object = json!({
            "logStreamName": event.stream.to_string(),
            "timestamp": milliseconds,
            "message": event.message,
            "ingestionTime": milliseconds,
            "eventId": format!("{:020}{:020}", event.time, event.sequence),
        });
        let before = if is_first { "{\"events\":[" } else { "," };
        write!(self.output, "{before}{}", escape_json(&object.to_string()))
    }

    /// Finishes the batch and flushes the output. In JSON, an empty batch is printed as an empty
    /// `events` list, except with `--follow`, where it prints nothing.
    fn end(mut self, follows: bool) -> io::Result<()> {
        if self.format == Format::Json {
            match self.events {
                0 if follows => {}
                0 => writeln!(self.output, "{{\"events\":[],\"searchedLogStreams\":[]}}")?,
                _ => writeln!(self.output, "],\"searchedLogStreams\":[]}}")?,
            }
        }
        self.output.flush()
    }
}
