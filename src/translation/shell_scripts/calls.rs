//! Finds and translates the calls to the SDK 3 tools in a shell script.

use std::collections::HashMap;

use super::consumers::{Consumer, DataFlow, StatusConsumer};
use super::edits::Edits;
use super::encoding::CARRIAGE_RETURN;
use super::input::SessionInput;
use super::invocations::{self, Invocation, InvocationKind};
use super::outputs::OutputTracker;
use super::samples::ToolOutput;
use super::setup::ClientSetup;
use super::{aliases, mentions, sessions, setup};
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::line::LineSyntax;
use crate::translation::new_command::{CommandKind, NewCommand};
use crate::translation::script::{ScriptWriter, command_lines};
use crate::translation::syntax::{BLOCKS, Tree};
use crate::translation::table;
use crate::translation::word::ShellWord;

const JSON_TODO: &str = "The output is now JSON. Update the commands that parse it.";

/// SDK 3 commands that print key handles, each with the `jq` path to the key references in the
/// output of its `cloudhsm-cli` equivalent.
const HANDLES: [(&str, &str); 6] = [
    ("findKey", ".data.matched_keys[]?[\"key-reference\"]"),
    ("genSymKey", ".data.key[\"key-reference\"]"),
    ("genRSAKeyPair", ".data.private_key[\"key-reference\"]"),
    ("genECCKeyPair", ".data.private_key[\"key-reference\"]"),
    ("importPubKey", ".data.key[\"key-reference\"]"),
    ("unWrapKey", ".data.key[\"key-reference\"]"),
];
const STATUS_TODO: &str = "This command now exits with 1 on failure, whereas the old tool \
    returned 0. Check the code that depends on its exit status.";
const ERREXIT_TODO: &str = "If this or a later command fails, set -e now stops the script, \
    whereas the old tool returned 0. Add || true to commands that are allowed to fail.";
const EXIT_STATUS_NOTE: &str =
    "The script now exits with 1 if this command fails, whereas the old tool returned 0.";
const VARIABLE_TODO: &str =
    "The commands below expect this variable to hold the start of a cloudhsm-cli command.";
const CRLF_TODO: &str = "This line has a Windows line ending, which the shell treats as part of \
    the last argument. Remove the carriage returns with sed -i 's/\\r$//' and translate the script \
    again.";

/// Translates a script's calls to the SDK 3 tools into `cloudhsm-cli` commands. Also translates the
/// commands that parse their output, such as `grep`.
pub fn translate<'a>(
    script: &mut ScriptWriter<'_>,
    tree: &'a Tree<'a>,
    flow: &'a DataFlow<'a>,
) -> Edits<'a> {
    let mut translator = CallTranslator {
        script,
        tree,
        flow,
        outputs: OutputTracker::new(tree, flow),
        edits: Edits::new(tree),
        libraries: setup::libraries(tree),
        aliases: HashMap::new(),
        is_done: vec![false; tree.nodes.len()],
        has_errexit_todo: false,
    };
    for node in 0..tree.nodes.len() {
        translator.translate_node(node);
    }
    translator.mark_variables();

    let CallTranslator { outputs, mut edits, .. } = translator;
    outputs.mark(&mut edits, JSON_TODO);
    edits
}

/// Whether `command` has no effect as the translation of a `singlecmd` call.
fn is_no_op(command: &NewCommand) -> bool {
    matches!(command.kind, CommandKind::Nothing | CommandKind::Logout)
}

/// The kind of text that replaces a command.
#[derive(Clone, Copy)]
enum Replacement<'a> {
    Plain,
    /// A command with a redirection of its own.
    Redirecting,
    /// A subshell that includes the old command's variable assignments and this input.
    Session(&'a SessionInput),
}

impl Replacement<'_> {
    /// Whether the new text takes the place of this part of the old command.
    fn includes(self, tree: &Tree<'_>, part: usize) -> bool {
        if matches!(tree.nodes[part].role, "name" | "argument") {
            return true;
        }
        let Self::Session(input) = self else { return false };
        tree.kind(part) == "variable_assignment" || input.redirection == Some(part)
    }
}

struct CallTranslator<'a, 's, 'u> {
    script: &'s mut ScriptWriter<'u>,
    tree: &'a Tree<'a>,
    flow: &'a DataFlow<'a>,
    outputs: OutputTracker<'a>,
    edits: Edits<'a>,
    /// The `configure-*` tools for the libraries that the script uses.
    libraries: Vec<&'static str>,
    /// The shell variables and functions that stand for the first words of an SDK 3 command, keyed
    /// by name. For example, `KMU=key_mgmt_util` adds `KMU`.
    aliases: HashMap<String, InvocationKind>,
    is_done: Vec<bool>,
    /// Whether the translated script already has `ERREXIT_TODO`, which is added at most once.
    has_errexit_todo: bool,
}

impl CallTranslator<'_, '_, '_> {
    /// Translates the node `at`, unless that is already done or it reaches past a parse error.
    fn translate_node(&mut self, at: usize) {
        let node = &self.tree.nodes[at];
        if node.range.end >= self.tree.parsed_until || self.is_done[at] {
            return;
        }
        self.is_done[at] = true;

        match node.kind {
            "variable_assignment" => self.translate_variable(at),
            "function_definition" => self.translate_function(at),
            "command" => {
                // Translate nested commands, such as those in `$(…)`, first.
                for descendant in self.tree.subtree(at).skip(1) {
                    self.translate_node(descendant);
                }
                self.translate_command(at);
            }
            _ => {}
        }
    }

    /// Translates a variable that holds a command prefix, such as `login="loginHSM -u CU …"`.
    fn translate_variable(&mut self, at: usize) {
        let tree = self.tree;
        let Some(value) = tree.after_name(at) else { return };
        let name = tree.name(at).to_owned();
        let position = tree.start(value);
        let appends = tree.source[..position].ends_with("+=");
        if appends {
            return;
        }
        if let Some(tool) = aliases::looked_up_tool(tree, value) {
            self.aliases.insert(name, InvocationKind::Program(tool));
            return;
        }

        let Some(words) = aliases::words_in_value(tree, value) else { return };
        let parsed = invocations::read(self.script, &words, &self.aliases);
        // Take the comments even after a failure, so that they don't end up above a later command.
        let comments = self.script.take_comments();
        let Ok(Some(invocation)) = parsed else { return };
        if !invocation.covers(&words) {
            return;
        }

        self.edits.explain(position, comments);
        self.edits.replace(tree.range(value), aliases::new_value(&invocation, tree.kind(value)));

        // Flag a variable that held another kind of prefix before.
        let earlier = self.aliases.insert(name, invocation.kind);
        if earlier.is_some_and(|earlier| earlier != invocation.kind) {
            self.edits.add_todo(position, VARIABLE_TODO);
        }
    }

    /// Adds a TODO at each untranslated assignment to a variable in `aliases`, such as `KMU=$1`.
    /// Skips values that name an SDK 3 tool, and no-ops such as `true`.
    fn mark_variables(&mut self) {
        for at in self.tree.all("variable_assignment") {
            let Some(value) = self.tree.after_name(at) else { continue };
            let position = self.tree.start(value);
            let text = self.tree.text(value).trim_matches(['"', '\'']);

            // A script can set the variable to one of these values to skip running the tool, as in
            // `KMU=echo` for a dry run.
            let is_off = ["", "echo", ":", "true"].contains(&text);
            let is_alias = self.aliases.contains_key(self.tree.name(at));
            let is_handled = invocations::names_tool(text) || self.edits.has(position);
            if is_alias && !is_off && !is_handled {
                self.edits.add_todo(position, VARIABLE_TODO);
            }
        }
    }

    /// Translates a wrapper function such as `hsm() { key_mgmt_util singlecmd … "$@"; }`.
    fn translate_function(&mut self, at: usize) {
        let tree = self.tree;
        let Some(command) = aliases::sole_command(tree, at) else { return };
        let words = self.edits.words(command);
        let Some((last, prefix)) = words.split_last() else { return };
        let forwards_arguments = ["$@", "$*"].contains(&last.text());
        if !forwards_arguments {
            return;
        }

        if let Ok(Some(invocation)) = invocations::read(self.script, prefix, &self.aliases)
            && invocation.length == prefix.len()
            && matches!(invocation.kind, InvocationKind::Single { .. })
        {
            let new = format!("{}{} {}", invocation.login, invocation.program, last.written);
            self.replace_command(command, &new, Replacement::Plain);
            self.insert_pending_comments(command);
            self.aliases.insert(tree.name(at).to_owned(), invocation.kind);
            self.is_done[command] = true;
        }
    }

    /// Translates a command that parses a tool's output, sets up the client or calls a tool.
    fn translate_command(&mut self, at: usize) {
        self.outputs.translate_command(&mut self.edits, at);
        let words = self.edits.words(at);
        if let Some(setup) = setup::translate(&words, &self.libraries) {
            return self.replace_setup(at, &setup);
        }

        let invocation = match invocations::read(self.script, &words, &self.aliases) {
            Ok(Some(invocation)) => invocation,
            Ok(None) => return,
            Err(reason) => return self.leave_untranslated(at, &reason),
        };
        match invocation.kind {
            InvocationKind::Program(tool) => self.translate_session(at, tool, &invocation, &words),
            InvocationKind::Single { logs_in } => {
                self.translate_single(at, &invocation, logs_in, &words[invocation.length..]);
            }
            // Without a tool in front of it, `loginHSM` isn't a call.
            InvocationKind::Login => {}
        }
    }

    /// Replaces a command that configures or controls the client daemon.
    fn replace_setup(&mut self, at: usize, setup: &ClientSetup) {
        let position = self.tree.start(at);
        let is_statement = BLOCKS.contains(&self.tree.parent_kind(at));
        let text = if let [command] = setup.commands.as_slice() {
            command.clone()
        } else if is_statement {
            setup.commands.join(&format!(" &&\n{}  ", self.tree.indent(position)))
        } else {
            // Inside a list or a pipeline, the commands must act as one.
            format!("{{ {}; }}", setup.commands.join(" && "))
        };
        self.replace_command(at, &text, Replacement::Plain);

        if let Some(note) = setup.note {
            self.edits.explain(position, [note.to_owned()]);
        }
        self.explain_output(at, &self.flow.consumers(at).output, None);
    }

    /// Translates `key_mgmt_util singlecmd …`.
    fn translate_single(
        &mut self,
        at: usize,
        invocation: &Invocation,
        logs_in: bool,
        words: &[ShellWord],
    ) {
        if words.iter().any(|word| word.written.contains(CARRIAGE_RETURN)) {
            return self.leave_untranslated(at, CRLF_TODO);
        }
        let translation = match words {
            // Without a command, the call only tests the login.
            [] => Ok(NewCommand::cli("key list --max-items 1")),
            _ => table::translate_words(self.script, LegacyTool::Keys, words),
        };
        let new_command = match translation {
            Ok(new_command) => new_command,
            Err(reason) => return self.leave_untranslated(at, &reason),
        };

        self.replace_single(at, invocation, &new_command);
        self.update_consumers(at, &new_command, &ToolOutput::new(words, logs_in));

        let position = self.tree.start(at);
        if self.edits.has_todo(position) {
            let old: String = words.iter().map(|word| format!(" {}", word.written)).collect();
            self.edits.explain(position, [format!("The old command was:{old}")]);
        }
    }

    /// Replaces the `singlecmd` call at node `at` with its translation, `command`.
    fn replace_single(&mut self, at: usize, invocation: &Invocation, command: &NewCommand) {
        let text = if is_no_op(command) {
            String::from("true")
        } else {
            invocation.login.clone() + &command.text_with(&invocation.program)
        };
        let indent = self.tree.indent(self.tree.start(at));
        let replacement =
            if command.redirects { Replacement::Redirecting } else { Replacement::Plain };
        self.replace_command(at, &command_lines(&text, indent), replacement);
        self.insert_pending_comments(at);
    }

    /// Translates, or adds TODOs for, the code that uses the output or the exit status of the call
    /// at node `at`, which `command` replaces.
    fn update_consumers(&mut self, at: usize, command: &NewCommand, old_output: &ToolOutput) {
        let consumers = self.flow.consumers(at);

        // Code that reads the output can be translated only if the new command prints something.
        let prints = !is_no_op(command) && !command.redirects;
        let is_translated = prints
            && self.outputs.translate_consumer(&mut self.edits, old_output, &consumers.output);
        if !is_translated {
            self.explain_output(at, &consumers.output, Some(old_output.command));
        }
        self.explain_status(self.tree.start(at), consumers.status);
    }

    /// Warns that the command at `position` now exits with 1 on failure, if anything would notice.
    fn explain_status(&mut self, position: usize, consumer: StatusConsumer) {
        match consumer {
            StatusConsumer::Command => self.edits.add_todo(position, STATUS_TODO),
            StatusConsumer::Shell if !self.has_errexit_todo => {
                self.has_errexit_todo = true;
                self.edits.add_todo(position, ERREXIT_TODO);
            }
            StatusConsumer::Caller => self.edits.explain(position, [EXIT_STATUS_NOTE.to_owned()]),
            StatusConsumer::Shell | StatusConsumer::Nothing => {}
        }
    }

    /// Translates the commands that a script feeds to a tool's standard input.
    fn translate_session(
        &mut self,
        at: usize,
        tool: LegacyTool,
        invocation: &Invocation,
        words: &[ShellWord],
    ) {
        let is_translated = self.try_session(at, tool, invocation, words);
        // A call that couldn't be translated needs a TODO. If it names the tool, `mentions::mark`
        // adds one later. If it uses a variable or function instead, add one here.
        let is_named =
            words[..invocation.length].iter().any(|word| invocations::names_tool(&word.written));
        if !is_translated && !is_named {
            self.leave_untranslated(at, mentions::OLD_TOOL);
        }
    }

    /// Tries to translate a call such as `key_mgmt_util <<END`, which reads its commands from
    /// standard input. Returns true if it was translated, or if a TODO now explains why it wasn't.
    fn try_session(
        &mut self,
        at: usize,
        tool: LegacyTool,
        invocation: &Invocation,
        words: &[ShellWord],
    ) -> bool {
        let tree = self.tree;
        // Leave the call untranslated if it has arguments, other than the configuration file of
        // `cloudhsm_mgmt_util`, which `cloudhsm-cli` doesn't need. Do the same if a wrapper such as
        // `env -i` would keep the credential variables from reaching `cloudhsm-cli`.
        if !invocation.covers(words) || !invocation.takes_variables {
            return false;
        }
        // Indenting the subshell would change an assignment or a word that spans several lines.
        let mut parts = tree.parts(at).filter(|part| tree.nodes[*part].role != "redirect");
        let is_indented = !tree.indent(tree.start(at)).is_empty();
        if is_indented && parts.any(|part| tree.text(part).contains('\n')) {
            return false;
        }

        let Some(input) = SessionInput::from_command(tree, at) else { return false };
        let (text, syntax) = input.text();

        let Some(assignments) = self.session_assignments(at, &text, syntax) else { return false };

        match sessions::translate(
            self.script, tool, &text, syntax, &invocation.program, &assignments,
        ) {
            Ok(subshell) => self.replace_session(at, subshell, &input),
            Err(reasons) => {
                for reason in reasons {
                    self.leave_untranslated(at, &reason);
                }
            }
        }
        true
    }

    /// Returns the variable assignments in front of the call at node `at`. Returns `None` if its
    /// `input` may expand one of those variables.
    fn session_assignments(
        &self,
        at: usize,
        input: &str,
        syntax: LineSyntax,
    ) -> Option<Vec<String>> {
        let tree = self.tree;
        let mut assignments = Vec::new();
        for part in tree.parts(at).filter(|part| tree.kind(*part) == "variable_assignment") {
            // In `k=7 key_mgmt_util <<END`, a `$k` in the here-document expands to the old value of
            // `k`. The translation assigns `k` first, which would change the meaning.
            if syntax == LineSyntax::Expanded && input.contains(tree.name(part)) {
                return None;
            }
            assignments.push(self.edits.text(tree.range(part)));
        }
        Some(assignments)
    }

    /// Replaces the call at node `at`, and its `input`, with the translated `subshell`.
    fn replace_session(&mut self, at: usize, subshell: String, input: &SessionInput) {
        let consumers = self.flow.consumers(at);
        // The SDK 3 tools exit with 0 even if a command on their standard input failed. If the exit
        // status is used, append `|| true` to keep that behavior.
        let text = if consumers.status == StatusConsumer::Nothing {
            subshell
        } else if input.is_alone {
            format!("{subshell} || true")
        } else {
            format!("{{ {subshell} || true; }}")
        };

        let indent = self.tree.indent(self.tree.start(at));
        let indented = text.replace('\n', &format!("\n{indent}"));
        self.replace_command(at, &indented, Replacement::Session(input));
        self.explain_output(at, &consumers.output, None);
    }

    /// Adds a TODO if the script reads the output of the command at `at`, because `cloudhsm-cli`
    /// prints JSON instead of text. If the SDK 3 `command` printed handles, the TODO shows how to
    /// extract them.
    fn explain_output(&mut self, at: usize, consumer: &Consumer, command: Option<&str>) {
        if *consumer == Consumer::Nobody {
            return;
        }

        let handle_query = HANDLES.iter().find(|(name, _)| Some(*name) == command);
        let advice = match handle_query {
            Some((_, path)) => {
                format!(
                    " To print handles as before, use: jq -r '{path}' | xargs -r printf \
                     '%d\\n'"
                )
            }
            None => String::from(" On success, .error_code is 0."),
        };
        self.edits.add_todo(self.tree.start(at), &format!("{JSON_TODO}{advice}"));
    }

    /// Leaves a command untranslated, with a TODO above it.
    fn leave_untranslated(&mut self, at: usize, reason: &str) {
        self.script.forget_comments();
        self.edits.add_todo(self.tree.start(at), reason);
    }

    /// Inserts the pending comments from `self.script` above the command at node `at`.
    fn insert_pending_comments(&mut self, at: usize) {
        self.edits.explain(self.tree.start(at), self.script.take_comments());
    }

    /// Replaces the command at node `at` with `new_text`, keeping the variable assignments and
    /// redirections that `new_text` doesn't include.
    fn replace_command(&mut self, at: usize, new_text: &str, replacement: Replacement<'_>) {
        let tree = self.tree;
        let mut assignments = String::new();
        let mut redirections = String::new();
        for part in tree.parts(at).filter(|part| !replacement.includes(tree, *part)) {
            let text = self.edits.text(tree.range(part));
            if tree.kind(part) == "variable_assignment" {
                assignments += &format!("{text} ");
            } else {
                redirections += &format!(" {text}");
            }
        }

        // A subshell keeps the old command's redirections from overriding the new one's.
        let is_redirected =
            !redirections.is_empty() || tree.parent_kind(at) == "redirected_statement";
        let command = if is_redirected && matches!(replacement, Replacement::Redirecting) {
            format!("({assignments}{new_text}){redirections}")
        } else {
            format!("{assignments}{new_text}{redirections}")
        };

        // Delete the here-document or `echo … |` that fed the old command.
        if let Replacement::Session(input) = replacement {
            for range in &input.ranges {
                self.edits.replace(range.clone(), String::new());
            }
        }
        self.edits.replace(tree.range(at), command);
    }
}
