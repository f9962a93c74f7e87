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
    store: &Store,
    options: &Options,
    hsm: Option<NodeId>,
    follows: bool,
    format: Format,
) -> Result<(), Error> {
    // Either the stored cluster or the cluster file can turn the log on.
    let has_log = is_kept(store)? || keeps_audit_log(options).map_err(Error::Refused)?;
    if !has_log {
        return Err(Error::NoLog);
    }
    let settings = read_settings(options).map_err(Error::Refused)?;
    let original_database = database_identity(options);

    if follows {
        return follow(store, options, hsm, format, original_database);
    }

    let mut page = EventPage::on_stdout(format, hsm);
    page.add_unread(&mut Reader::default(), store)?;

    // An HSM that isn't in the settings is valid if it has events: it may have been removed.
    if let Some(id) = hsm
        && page.event_count == 0
        && !settings.nodes.iter().any(|node| node.id == id)
    {
        return Err(Error::UnknownHsm(id));
    }
    Ok(page.end()?)
}

/// Prints a page for each batch of new events. Returns only with an error.
fn follow(
    store: &Store,
    options: &Options,
    hsm: Option<NodeId>,
    format: Format,
    original_database: Option<(u64, u64)>,
) -> Result<(), Error> {
    let mut reader = Reader::default();
    loop {
        let mut page = EventPage::on_stdout(format, hsm);
        page.add_unread(&mut reader, store)?;
        page.end_unless_empty()?;
        wait_for_events(options, original_database)?;
    }
}

/// Sleeps between two reads of the log. Fails if the output is closed or the cluster was deleted.
fn wait_for_events(options: &Options, original_database: Option<(u64, u64)>) -> Result<(), Error> {
    std::thread::sleep(INTERVAL);
    if is_closed(&io::stdout()) {
        return Err(io::Error::from(io::ErrorKind::BrokenPipe).into());
    }
    if database_identity(options) != original_database {
        return Err(Error::Refused(String::from("the cluster was deleted")));
    }
    Ok(())
}

/// Returns the file system identity of the database file, or `None` if there is no such file. The
/// identity changes when the cluster is deleted.
fn database_identity(options: &Options) -> Option<(u64, u64)> {
    let location = options.location().ok()?;
    let files = Store::files(location.directory()?);
    own::identity(files.first()?)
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
struct EventPage {
    output: BufWriter<io::StdoutLock<'static>>,
    format: Format,
    hsm: Option<NodeId>,
    event_count: u64,
}

impl EventPage {
    fn on_stdout(format: Format, hsm: Option<NodeId>) -> Self {
        Self { output: BufWriter::new(io::stdout().lock()), format, hsm, event_count: 0 }
    }

    /// Writes the events that `reader` hasn't returned yet.
    fn add_unread(&mut self, reader: &mut Reader, store: &Store) -> Result<(), Error> {
        loop {
            let events = reader.read(store)?;
            if events.is_empty() {
                return Ok(());
            }
            for event in &events {
                self.add(event)?;
            }
        }
    }

    /// Writes an event, unless `--hsm` excludes it.
    fn add(&mut self, event: &LogEvent) -> io::Result<()> {
        if let Some(id) = self.hsm
            && event.stream != Stream::Hsm(id)
        {
            return Ok(());
        }

        match self.format {
            Format::Text => self.write_text(event)?,
            Format::Json => self.write_json(event)?,
        }
        self.event_count += 1;
        Ok(())
    }

    fn write_text(&mut self, event: &LogEvent) -> io::Result<()> {
        if self.hsm.is_none() {
            writeln!(self.output, "{}", event.stream)?;
        }
        for line in event.message.lines() {
            writeln!(self.output, "{}", escape_controls(line))?;
        }
        writeln!(self.output)
    }

    fn write_json(&mut self, event: &LogEvent) -> io::Result<()> {
        let milliseconds = event.time / 1000;
        let object = json!({
            "logStreamName": event.stream.to_string(),
            "timestamp": milliseconds,
            "message": event.message,
            "ingestionTime": milliseconds,
            "eventId": format!("{:020}{:020}", event.time, event.sequence),
        });

        // The first event opens the list, and `end` closes it.
        let before = if self.event_count == 0 { "{\"events\":[" } else { "," };
        write!(self.output, "{before}{}", escape_json(&object.to_string()))
    }

    /// Finishes the batch and flushes the output. In JSON, an empty batch is printed as an empty
    /// `events` list.
    fn end(mut self) -> io::Result<()> {
        if self.format == Format::Json {
            if self.event_count > 0 {
                writeln!(self.output, "],\"searchedLogStreams\":[]}}")?;
            } else {
                writeln!(self.output, "{{\"events\":[],\"searchedLogStreams\":[]}}")?;
            }
        }
        self.output.flush()
    }

    fn end_unless_empty(self) -> io::Result<()> {
        if self.event_count == 0 { Ok(()) } else { self.end() }
    }
}
