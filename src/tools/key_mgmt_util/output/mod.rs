//! Renders replies as text or as JSON. Nothing here sends a request.
//!
//! Some text differs by firmware generation. Each generation has its own table of format strings,
//! called a dialect, in the `classic` or `v3` module. Text that doesn't differ is in the remaining
//! modules.

mod attribute_file;
mod classic;
pub(super) mod extended_help;
mod files;
mod help;
mod information;
pub mod json;
mod key_list;
mod keys;
mod lists;
mod replies;
mod templates;
mod tokens;
mod v3;
pub mod varying;

use std::ffi::OsStr;
use std::path::Path;

use crate::shell::output::synopsis::Synopsis;
use crate::shell::presentation::Format;
use crate::shell::tool::Notice;
use crate::tools::key_mgmt_util::commands;
use crate::tools::key_mgmt_util::reply::Reply;
use kmu_hsm::AttributeDump;
use kmu_hsm::information::FipsState;
use kmu_hsm::settings::{Firmware, Vendor};
use templates::{Style, Templates};
pub use varying::Item;

/// What an indented line starts with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Indent {
    /// Eight spaces, as in AWS's guide.
    Blanks,
    /// A tab, as in transcripts of the real tool.
    Tab,
}

impl Indent {
    fn text(self) -> &'static str {
        match self {
            Self::Blanks => "        ",
            Self::Tab => "\t",
        }
    }
}

/// The first line that Azure's client prints.
const AZURE_VERSION: &str = "Version info, Client Version: 2.09.07.02, \
    SDK API Version: 2.09.07.02, SDK Package Version: 2.0.1.2\n";

/// The name of Alibaba's client.
const ALIBABA_NAME: &str = "key_mgmt_tool";

#[derive(Clone, Copy, Debug)]
pub struct OutputFormat {
    firmware: Firmware,
    vendor: Vendor,
    indent: Indent,
    /// Whether to print less help. If set, the command list fits on one screen and isn't printed
    /// after an unknown command, and a usage error suggests `-h` instead of showing the command's
    /// help.
    is_brief: bool,
    /// Whether to imitate Alibaba's client. Its `verify` command prints "verification" where AWS's
    /// client has the typo "verifition".
    is_alibaba: bool,
    /// Whether kmu's extensions, `@LABEL` and `$` commands, are accepted. False when kmu runs under
    /// a real tool's name.
    is_extended: bool,
}

impl Default for OutputFormat {
    fn default() -> Self {
        Self::new(Firmware::default(), Vendor::default(), None)
    }
}

impl OutputFormat {
    /// The prompt, which is the same in every dialect.
    pub const PROMPT: &'static str = "\nCommand:  ";

    /// Creates the output format that matches the client for `firmware` and `vendor`. If `indent`
    /// is `None`, that client's usual indentation is used.
    pub fn new(firmware: Firmware, vendor: Vendor, indent: Option<Indent>) -> Self {
        let indent = indent.unwrap_or(match firmware {
            Firmware::First => Indent::Blanks,
            Firmware::Later => Indent::Tab,
        });
        Self { firmware, vendor, indent, is_brief: false, is_alibaba: false, is_extended: true }
    }

    /// Enables or disables the brief help used at kmu's own interactive prompt.
    pub fn with_brief_help(self, is_brief: bool) -> Self {
        Self { is_brief, ..self }
    }

    /// Imitates the real tool called `name`. Pass `None` when running as `kmu`.
    pub fn with_program(self, name: Option<&OsStr>) -> Self {
        let stem = name.and_then(|name| Path::new(name).file_stem());
        let is_alibaba = stem.is_some_and(|stem| stem == ALIBABA_NAME);
        Self { is_alibaba, is_extended: name.is_none(), ..self }
    }

    /// Returns the `--brief-help` and `--program` options, if any, that a recording needs so that
    /// its replay uses this output format.
    pub fn recorded_options(self) -> impl Iterator<Item = String> {
        let mut options = Vec::new();
        if self.is_brief {
            options.push(String::from("--brief-help"));
        }
        if !self.is_extended {
            let program = if self.is_alibaba { ALIBABA_NAME } else { super::NAME };
            options.push(format!("--program {program}"));
        }
        options.into_iter()
    }

    /// Returns true if kmu's extensions are enabled: `@LABEL` in place of a key handle, and
    /// inspection commands such as `$ keys`.
    pub fn is_extended(self) -> bool {
        self.is_extended
    }

    /// Adds a reply to its command's JSON record.
    pub fn collect(self, record: &mut json::JsonRecord, reply: &Reply) {
        record.add(self.style(), reply);
    }

    fn templates(self) -> &'static Templates {
        match self.firmware {
            Firmware::First => &classic::TEMPLATES,
            Firmware::Later => &v3::TEMPLATES,
        }
    }

    fn style(self) -> Style {
        Style {
            indent: self.indent.text(),
            templates: self.templates(),
            vendor: self.vendor,
            is_alibaba: self.is_alibaba,
        }
    }

    /// Returns the first lines of the startup output, which are printed whether or not the cluster
    /// is reachable.
    fn first_lines(self) -> String {
        let version = match (self.firmware, self.vendor) {
            (Firmware::Later, Vendor::Azure) => AZURE_VERSION,
            _ => "",
        };
        version.to_owned() + &self.style().fill(self.templates().start, &[])
    }

    /// The startup output when the cluster is reachable.
    pub fn start(self, state: FipsState) -> String {
        let style = self.style();
        let state = format!("{:08x}", state.number());
        self.first_lines() + &style.fill(style.templates.started, &[&state])
    }

    /// The text printed between the startup output and the first prompt.
    pub fn before_first_prompt(self) -> String {
        let help = self.templates().help_at_start;
        if help { self.render(&Reply::HelpTable) } else { String::new() }
    }

    pub fn render(&self, reply: &Reply) -> String {
        match reply {
            Reply::HelpTable if self.is_brief => lists::brief_help(self.vendor, usize::MAX),
            // Skip the help table. The hint on standard error is enough.
            Reply::UnknownCommand(_) if self.is_brief => String::new(),
            Reply::Usage(command, usage) if self.is_brief && !usage.help_requested => {
                replies::brief_usage(self.style(), command, usage)
            }
            reply => replies::render(self.style(), reply),
        }
    }

    /// Returns the usage text that follows the error in `reply`, if there is any.
    pub fn usage_in(&self, reply: &Reply) -> Option<String> {
        match reply {
            Reply::Usage(_, usage) if usage.unknown_curve => Some(lists::curves(self.vendor)),
            _ if self.is_brief => None,
            Reply::Usage(name, _) => Some(help::render(self.style(), commands::find(name)?)),
            Reply::UnknownCommand(_) => Some(self.render(reply)),
            _ => None,
        }
    }

    /// Renders kmu's own help wrapped to `width`. Returns `None` for any other reply.
    pub fn wrapped_help(&self, reply: &Reply, width: usize) -> Option<String> {
        match reply {
            Reply::HelpTable if self.is_brief => Some(lists::brief_help(self.vendor, width)),
            Reply::ExtendedHelp(name) => {
                Some(extended_help::wrapped(self.style(), commands::find(name)?, width))
            }
            _ => None,
        }
    }

    /// Summarizes a command's flags, if `reply` is the help that the user requested for it.
    pub(super) fn synopsis(self, reply: &Reply) -> Option<Synopsis> {
        let command = match reply {
            Reply::ExtendedHelp(name) => commands::find(name)?,
            Reply::Usage(name, usage) if usage.help_requested => commands::find(name)?,
            _ => return None,
        };
        Some(help::synopsis(self.vendor, command))
    }

    /// Renders a reply lazily in chunks, so that long output can be streamed.
    pub fn parts<'r>(&self, reply: &'r Reply) -> Box<dyn Iterator<Item = String> + 'r> {
        match reply {
            Reply::KeysFound(answer) => Box::new(key_list::parts(self.style(), answer)),
            reply => Box::new(std::iter::once(self.render(reply))),
        }
    }

    pub fn attribute_file(&self, dump: &AttributeDump) -> Vec<u8> {
        attribute_file::render(&self.templates().attribute_file, dump).into_bytes()
    }

    /// Renders a notice from the shell, as opposed to a command's reply.
    pub fn notice(&self, notice: Notice<'_>, format: Format) -> String {
        match notice {
            Notice::SingleCommand(words) => {
                let command: String =
                    words.iter().map(|word| format!(" {} ", word.as_str())).collect();
                format!("Command:{command}\n")
            }
            Notice::ScriptLine(line) => format!("Command String: {line} \n"),
            Notice::ScriptComment(line) => format!("Comment: {line} \n"),
            // The real client prints nothing for a `singlecmd` without a command.
            Notice::NoCommand if format == Format::Text => String::new(),
            Notice::NoCommand => self.error_notice("singlecmd needs a command", format),
            Notice::ScriptMissing(file) => {
                let reason = format!("Failed to open script file {}. ", file.display());
                self.error_notice(&reason, format)
            }
            Notice::ShellRefused => {
                self.error_notice("shell lines are run with --allow-shell only.", format)
            }
        }
    }

    fn error_notice(&self, reason: &str, format: Format) -> String {
        if format == Format::Json {
            json::failure(None, reason)
        } else {
            format!("\n{}Error: {reason}\n", self.indent.text())
        }
    }

    /// Whether a printed line reports a file that the command can't read.
    pub fn is_unreadable_file_error(line: &str) -> bool {
        files::is_unreadable_file_error(line)
    }

    /// Renders the error that `key_mgmt_util` prints for unknown command-line arguments. The text
    /// format begins with the usual startup output, which may show the FIPS `state`.
    pub fn unknown_arguments(&self, state: FipsState, format: Format) -> String {
        if format == Format::Json {
            return json::failure(None, "Unknown commandline arguments.");
        }

        let indent = self.indent.text();
        let message = format!(
            "\n{indent}Error: Unknown commandline arguments. \n\
             {indent}{indent}To run one command and end, type: \n\
             {indent}{indent}{indent}\"Cfm3Util singlecmd <command>\" \n\
             {indent}{indent}where <command> is a command of the shell with its flags, \n\
             {indent}{indent}as the shell's own help shows it.\n\n\
             {indent}{indent}A command that only a user may run needs a login before it,\n\
             {indent}{indent}on the same line: \n\
             {indent}{indent}{indent}\"Cfm3Util singlecmd \
             [loginHSM -u <CU> -s <username> -p <password>] <command>\" \n\n"
        );
        self.start(state) + &message
    }

    /// The output of `-v`, which reports kmu's version as the utility, API and client versions.
    pub fn versions(major: u32, minor: u32) -> String {
        format!(
            "Util Version\t\t\t:\t{major}.{minor:02}\n\
             SDK API Version\t\t\t:\t{major}.{minor:02}\n\
             LiquidSec Client Version\t:\t{major}.{minor:02}\n"
        )
    }

    /// The error printed if no node is reachable at startup.
    pub fn daemon_unreachable(&self, format: Format) -> String {
        let indent = self.indent.text();
        let code = kmu_hsm::return_code::ReturnCode::DAEMON_UNREACHABLE;
        if format == Format::Json {
            return json::failure(Some(code), "The cluster does not answer.");
        }
        self.first_lines()
            + &format!(
                "\n{indent}Cfm3GetPartitionInfo returned: 0x{:02x} \n\n{indent}{}\n",
                code.0,
                code.text()
            )
    }
}
