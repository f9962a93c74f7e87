//! Prints a command's replies as text or, in JSON mode, as one JSON object per command.

use super::context::Presenter;
use super::output::varying::without_key_material;
use super::output::{OutputFormat, extended_help, json};
use super::reply::Reply;
use crate::shell::Hint;
use crate::shell::input::words::Word;
use crate::shell::tool::{Console, LineOutcome};
use kmu_cluster_setup::run::journal;
use kmu_hsm::AttributeDump;

#[derive(Default)]
pub struct Printer {
    output: OutputFormat,
    record: json::JsonRecord,
    /// Hints to print on standard error after the JSON object.
    details: Vec<Hint>,
    /// Whether a request failed because no user is logged in, in which case the caller prints a
    /// hint on how to log in. This isn't set in JSON mode, because that hint may contain a
    /// password.
    pub(super) needs_login: bool,
}

impl Printer {
    pub fn new(output: OutputFormat) -> Self {
        Self { output, ..Self::default() }
    }

    /// In JSON mode, prints the collected replies as one object, and then their hints on standard
    /// error. `name` is the first word of the command line.
    pub fn finish(self, name: Option<&Word>, outcome: LineOutcome, console: &mut dyn Console) {
        if console.presentation().is_json() {
            console.print(&self.record.finish(name, outcome));
        }
        for detail in &self.details {
            console.advise(detail);
        }
    }

    /// Prints a reply as text, followed by its hints.
    fn print_with_hints(&mut self, reply: &Reply, console: &mut dyn Console) {
        self.print_text(reply, console);
        if let Some(usage) = self.output.usage_in(reply) {
            console.note_usage(&usage);
        }

        // A recording includes the file that `getAttribute` wrote.
        if let Reply::AttributesRead(attributes) = reply
            && attributes.written
            && let Some(recorder) = console.recorder()
        {
            recorder.show_file(&attributes.file);
        }

        if reply.needs_login() {
            // The tool gives this hint after the command, when it can look up a user to suggest.
            self.needs_login = true;
        } else {
            for detail in reply.details() {
                console.advise(&detail);
            }
        }
    }

    /// Prints a reply as text. A recording may get different text than the screen does.
    fn print_text(&self, reply: &Reply, console: &mut dyn Console) {
        let is_kmu_terminal = console.presentation().is_kmu_terminal();
        for part in self.output.parts(reply) {
            match reply {
                Reply::HostWrapped(_) => console.print_secret(&part, &without_key_material(&part)),
                Reply::HelpTable | Reply::ExtendedHelp(_) => self.print_help(reply, &part, console),
                Reply::Usage(_, usage) if usage.help_requested => {
                    self.print_help(reply, &part, console)
                }
                // The real tool's message would call the flag missing, which contradicts the hint,
                // so it's only recorded.
                Reply::Usage(_, usage) if usage.has_unresolved_name && is_kmu_terminal => {
                    console.print_wrapped("", &part);
                }
                _ => console.print(&part),
            }
        }

        if matches!(reply, Reply::HelpTable) && is_kmu_terminal {
            // These lines are shown but not recorded.
            let additions = extended_help::additions(console.width(), console.presentation());
            console.print_wrapped(&additions, "");
        }
    }

    /// Prints the help in `text`, wrapped to the terminal's width if possible, and a synopsis if
    /// it doesn't fit on the screen.
    fn print_help(&self, reply: &Reply, text: &str, console: &mut dyn Console) {
        let wrapped = console.width().and_then(|width| self.output.wrapped_help(reply, width));
        let shown = wrapped.as_deref().unwrap_or(text);
        console.print_wrapped(shown, text);

        if let Some(synopsis) = self.output.synopsis(reply) {
            synopsis.print_after(shown, console.presentation());
        }
    }
}

impl Presenter for Printer {
    fn show(&mut self, reply: &Reply, console: &mut dyn Console) {
        if let Reply::Rejected(reason) = reply {
            console.note_error(reason);
        }
        if journal::is_kept() {
            for detail in reply.details() {
                journal::note_message(&detail);
            }
        }

        if console.presentation().is_json() {
            // A command's replies are printed as one record when it finishes.
            self.output.collect(&mut self.record, reply);
            self.details.extend(reply.details());
        } else if reply.is_failure() {
            console.set_failing(true);
            self.print_with_hints(reply, console);
            console.set_failing(false);
        } else {
            self.print_with_hints(reply, console);
        }
    }

    fn question(&self, reply: &Reply) -> String {
        self.output.render(reply)
    }

    fn attribute_file(&self, dump: &AttributeDump) -> Vec<u8> {
        self.output.attribute_file(dump)
    }
}
