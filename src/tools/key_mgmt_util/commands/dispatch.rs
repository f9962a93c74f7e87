//! Runs a line: finds its command, parses the arguments, and calls the command or prints its help.

use super::failure_hints::failure_hints;
use super::unknown::{nearest_name, unknown_reply};
use super::{find, is_built_in_command, is_exit};
use crate::shell::input::words::{Word, asks_for_help};
use crate::shell::tool::{Console, LineOutcome};
use crate::tools::key_mgmt_util::context::{Context, Presenter};
use crate::tools::key_mgmt_util::language::{Command, PartitionQuery, Usage, parse};
use crate::tools::key_mgmt_util::reply::Reply;
use kmu_hsm::Session;
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::return_code::ReturnCode;

/// Runs a tokenized line. An empty line shows the help. `is_extended` enables kmu's own syntax,
/// which the real tool rejects.
pub fn run(
    session: &mut Session,
    console: &mut dyn Console,
    presenter: &mut dyn Presenter,
    words: &[Word],
    is_extended: bool,
) -> LineOutcome {
    let name = words.first().map_or("help", |word| word.as_str());
    let arguments = words.get(1..).unwrap_or_default();
    if is_exit(name) {
        return LineOutcome::Exit;
    }

    let unknown = |name| unknown_reply(name, session.vendor(), is_extended, console.presentation());
    if name == "help" || asks_for_help(name) {
        let topic = arguments.first().map_or("help", |word| word.as_str());
        let reply = help_reply(topic).unwrap_or_else(|| unknown(topic));
        presenter.show(&reply, console);
        return LineOutcome::Helped;
    }
    let Some(command) = find(name) else {
        presenter.show(&unknown(name), console);
        return LineOutcome::Refused;
    };

    let request = RequestInfo { command: command.name(), operation: command.operation, user: None };
    let context = &mut Context { session, request, console, presenter, nearest_name };
    match parse_and_run(command, arguments, context, is_extended) {
        Ok(code) => LineOutcome::Ran(code),
        Err(usage) => reject(command, usage, context),
    }
}

/// Parses `words` and runs the command. If it fails, shows hints about the arguments that may have
/// caused the failure.
fn parse_and_run(
    command: &'static Command,
    words: &[Word],
    context: &mut Context<'_>,
    is_extended: bool,
) -> Result<ReturnCode, Usage> {
    let session = &*context.session;
    let session_for_names = is_extended.then_some(session);
    let parsed = parse(command, words, session.fips_mode(), session.vendor(), session_for_names);

    if let Some(reason) = context.console.strict_rejection() {
        if parsed.is_ok() {
            return Err(Usage::with_reason(reason));
        }
        // The real tool rejects this line too, so its response stays as it is.
        context.console.warn(&reason);
    }

    let arguments = parsed?;
    for file in arguments.unreadable_files() {
        context.show(&Reply::UnreadableFile(file.clone()));
    }

    let code = match (command.run)(context, &arguments) {
        Ok(code) => code,
        Err(mut usage) => {
            usage.reasons.extend_from_slice(arguments.hints());
            return Err(usage);
        }
    };

    // Show hints about bad flag values after a failure. Show them after a search too, because a
    // search with an invalid filter succeeds and just finds nothing.
    if !code.is_success() || command.operation == Operation::Find {
        let mut hints = arguments.hints().to_vec();
        hints.extend(failure_hints(context.session, &arguments, code));
        if !hints.is_empty() {
            context.show(&Reply::Hints(hints));
        }
    }
    Ok(code)
}

/// Prints a command's usage errors or help instead of running it.
///
/// Some commands query the partition's FIPS state before they print their help. For those, an
/// unreachable cluster produces a connection error in place of the help.
fn reject(command: &Command, mut usage: Usage, context: &mut Context<'_>) -> LineOutcome {
    if command.partition_query != PartitionQuery::Never
        && let Some(status) = context.session.unreachable()
    {
        let code = status.code;
        if command.partition_query == PartitionQuery::BeforeChecks {
            // The query fails before the checks would run, so drop their messages.
            usage.messages.truncate(usage.messages_before_checks);
        }
        context.show(&Reply::PartitionQueryFailed(usage, status));
        return LineOutcome::Ran(code);
    }

    let outcome = if usage.help_requested { LineOutcome::Helped } else { LineOutcome::Refused };
    context.show(&Reply::Usage(command.name(), usage));
    outcome
}

/// Builds the reply to `help TOPIC`, or returns `None` if `topic` isn't a command. The real tool
/// ignores the topic.
fn help_reply(topic: &str) -> Option<Reply> {
    if is_built_in_command(topic) {
        return Some(Reply::HelpTable);
    }
    Some(Reply::ExtendedHelp(find(topic)?.name()))
}
