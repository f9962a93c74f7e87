//! Finds and translates the calls to the SDK 3 tools in a shell script.

use std::collections::HashMap;
use std::rc::Rc;

use super::consumers::{Consumer, DataFlow, StatusConsumer};
use super::edits::Edits;
use super::encoding::CARRIAGE_RETURN;
use super::input::SessionInput;
use super::invocations::{self, Invocation, InvocationKind, TOOLS};
use super::outputs::OutputTracker;
use super::samples::ToolOutput;
use super::setup::ClientSetup;
use super::{mentions, sessions, setup};
use crate::tools::key_mgmt_util::commands;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::new_command::{CommandKind, NewCommand};
use crate::translation::script::{ScriptWriter, command_lines};
use crate::translation::syntax::{BLOCKS, Tree};
use crate::translation::table;
use crate::translation::word::ShellWord;

const JSON: &str = "The output is now JSON. Update the commands that parse it.";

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
const STATUS: &str = "This command now exits with 1 on failure, whereas the old tool returned 0. \
    Check the code that depends on its exit status.";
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
    (0..tree.nodes.len()).for_each(|at| translator.translate_node(at));
    translator.mark_variables();
    let CallTranslator { outputs, mut edits, .. } = translator;
    outputs.mark(&mut edits, JSON);
    edits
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
    fn translate_node(&mut self, at: usize) {
        let node = &self.tree.nodes[at];
        if node.range.end >= self.tree.parsed_until
            || std::mem::replace(&mut self.is_done[at], true)
        {
            return;
        }
        match node.kind {
            "variable_assignment" => self.translate_variable(at),
            "function_definition" => self.translate_function(at),
            "command" => {
                // Translate nested commands, such as those in `$(…)`, first.
                (at + 1..node.end).for_each(|inner| self.translate_node(inner));
                self.translate_command(at);
            }
            _ => {}
        }
    }

    /// Translates a variable that holds a command prefix, such as `login="loginHSM -u CU …"`.
    fn translate_variable(&mut self, at: usize) {
        let tree = self.tree;
        let Some(value) = tree.following_siblings(at + 1).next() else { return };
        let range = tree.nodes[value].range.clone();
        let kind = tree.kind(value);
        if tree.source[..range.start].ends_with("+=") {
            return;
        }
        let text = match kind {
            "array" | "string" | "raw_string" => {
                tree.source.get(range.start + 1..range.end - 1).unwrap_or_default()
            }
            "word" | "concatenation" => tree.text(value),
            "command_substitution" => {
                // Recognize a path lookup, such as `KMU=$(command -v key_mgmt_util)`.
                let text = tree.text(value).trim_matches(['$', '(', ')', '`']);
                if let Some((finder, program)) = text.rsplit_once(' ')
                    && mentions::FINDERS.iter().any(|name| finder.starts_with(name))
                    && let Some((_, tool)) = TOOLS.iter().find(|(name, _)| *name == program)
                {
                    self.aliases.insert(tree.name(at).to_owned(), InvocationKind::Program(*tool));
                }
                return;
            }
            _ => return,
        };
        if kind == "raw_string" && text.contains('$') {
            return;
        }
        let mut inner = Tree::read(text);
        inner.known = Rc::clone(&tree.known);
        let is_whole = |at: &usize| inner.nodes[*at].range.len() == text.trim().len();
        let Some(command) = inner.all("command").next().filter(is_whole) else { return };
        let words: Vec<_> = inner.words(command).map(|word| inner.word(word)).collect();
        if words.len() < inner.parts(command).count() {
            return;
        }
        let start = invocations::read(self.script, &words, &self.aliases);
        let comments = self.script.take_comments();
        let Ok(Some(start)) = start else { return };
        // `cloudhsm_mgmt_util` may be followed by the path of its configuration file. The
        // translation drops that path, because `cloudhsm-cli` has no such argument.
        let has_file = start.kind == InvocationKind::Program(LegacyTool::Users);
        if !(start.length..=start.length + usize::from(has_file)).contains(&words.len()) {
            return;
        }
        let begin = if start.program.is_empty() || start.login.is_empty() { "" } else { "env " };
        let new = format!("{begin}{}{}", start.login, start.program);
        let new = match kind {
            "array" => format!("({})", new.trim_end()),
            "string" | "raw_string" => format!("\"{}\"", new.trim_end().replace('"', "")),
            _ => new,
        };
        self.edits.explain(range.start, comments);
        self.edits.replace(range.clone(), new);
        let earlier = self.aliases.insert(tree.name(at).to_owned(), start.kind);
        if earlier.is_some_and(|earlier| earlier != start.kind) {
            self.edits.add_todo(range.start, VARIABLE_TODO);
        }
    }

    /// Adds a TODO at each untranslated assignment to a variable in `aliases`, such as `KMU=$1`.
    /// Skips values that name an SDK 3 tool, and no-ops such as `true`.
    fn mark_variables(&mut self) {
        for at in self.tree.all("variable_assignment") {
            let Some(value) = self.tree.following_siblings(at + 1).next() else { continue };
            let position = self.tree.start(value);
            let text = self.tree.text(value).trim_matches(['"', '\'']);
            // A script can set the variable to one of these values to skip running the tool, as in
            // `KMU=echo` for a dry run.
            let is_off = ["", "echo", ":", "true"].contains(&text);
            let is_used = self.aliases.contains_key(self.tree.name(at));
            if is_used && !is_off && !invocations::names_tool(text) && !self.edits.has(position) {
                self.edits.add_todo(position, VARIABLE_TODO);
            }
        }
    }

    /// Translates a wrapper function such as `hsm() { key_mgmt_util singlecmd … "$@"; }`.
    fn translate_function(&mut self, at: usize) {
        let tree = self.tree;
        let Some(body) = tree.following_siblings(at + 1).next() else { return };
        let Some(command) =
            tree.parts(body).next().filter(|it| tree.nodes[*it].end == tree.nodes[body].end)
        else {
            return;
        };
        // Allow redirections of standard error, such as `2>&1`.
        let leaves_output = |part| tree.text(part).starts_with('2');
        let is_redirected = tree.kind(command) == "redirected_statement"
            && tree.parts(command).skip(1).all(leaves_output);
        let command = if is_redirected { command + 1 } else { command };
        let words = self.edits.words(command);
        let Some((last, words)) = words.split_last() else { return };
        if tree.kind(command) != "command"
            || !["$@", "$*"].contains(&last.written.trim_matches('"'))
        {
            return;
        }
        if let Ok(Some(start)) = invocations::read(self.script, words, &self.aliases)
            && start.length == words.len()
            && matches!(start.kind, InvocationKind::Single(_))
        {
            let new = format!("{}{} {}", start.login, start.program, last.written);
            self.replace_command(command, &new, false, None);
            self.insert_pending_comments(command);
            self.aliases.insert(tree.name(at).to_owned(), start.kind);
            self.is_done[command] = true;
        }
    }

    fn translate_command(&mut self, at: usize) {
        self.outputs.translate_command(&mut self.edits, at);
        let words = self.edits.words(at);
        if let Some(ClientSetup { commands, note }) = setup::translate(&words, &self.libraries) {
            let position = self.tree.start(at);
            let is_alone = BLOCKS.contains(&self.tree.kind(self.tree.parent(at)));
            let new = match commands.len() {
                1 => commands.concat(),
                _ if is_alone => commands.join(&format!(" &&\n{}  ", self.tree.indent(position))),
                _ => format!("{{ {}; }}", commands.join(" && ")),
            };
            self.replace_command(at, &new, false, None);
            let note = Some(note.to_owned()).filter(|it| !it.is_empty());
            self.edits.explain(position, note);
            return self.explain_output(at, &self.flow.consumers(at).output, "");
        }
        match invocations::read(self.script, &words, &self.aliases) {
            Ok(None) => {}
            Err(reason) => self.leave_untranslated(at, &reason),
            Ok(Some(start)) => match start.kind {
                InvocationKind::Program(tool) => self.translate_session(at, tool, &start, &words),
                InvocationKind::Single(logs_in) => {
                    self.translate_single(at, &start, logs_in, &words[start.length..]);
                }
                InvocationKind::Login => {}
            },
        }
    }

    /// Translates `key_mgmt_util singlecmd …`.
    fn translate_single(
        &mut self,
        at: usize,
        start: &Invocation,
        logs_in: bool,
        words: &[ShellWord],
    ) {
        if words.iter().any(|word| word.written.contains(CARRIAGE_RETURN)) {
            return self.leave_untranslated(at, CRLF_TODO);
        }
        let new = match words {
            [] => Ok(NewCommand::cli("key list --max-items 1")),
            _ => table::translate_words(self.script, LegacyTool::Keys, words),
        };
        let new = match new {
            Ok(new) => new,
            Err(reason) => return self.leave_untranslated(at, &reason),
        };
        // A translation that writes to a file prints nothing. In that case, a pipeline or `$(…)`
        // that reads its output gets a TODO instead of being translated.
        let (text, prints) = match new.kind {
            CommandKind::Nothing | CommandKind::Logout => (String::from("true"), false),
            _ => (start.login.clone() + &new.text_with(&start.program), !new.redirects),
        };
        let text = command_lines(&text, self.tree.indent(self.tree.start(at)));
        self.replace_command(at, &text, new.redirects, None);
        self.insert_pending_comments(at);
        let consumers = self.flow.consumers(at);
        let command = words.first().and_then(|word| commands::find(word.value.as_deref()?));
        let command = command.map_or("", |command| command.name());
        let echoed = |word: &ShellWord| word.as_ref().to_owned().into();
        let output = ToolOutput { command, words: words.iter().map(echoed).collect(), logs_in };
        if !(prints && self.outputs.translate_consumer(&mut self.edits, output, &consumers.output))
        {
            self.explain_output(at, &consumers.output, command);
        }
        let position = self.tree.start(at);
        match consumers.status {
            StatusConsumer::Command => self.edits.add_todo(position, STATUS),
            StatusConsumer::Shell if !std::mem::replace(&mut self.has_errexit_todo, true) => {
                self.edits.add_todo(position, ERREXIT_TODO);
            }
            StatusConsumer::Caller => self.edits.explain(position, [EXIT_STATUS_NOTE.to_owned()]),
            StatusConsumer::Shell | StatusConsumer::Nothing => {}
        }
        if self.edits.has_todo(position) {
            let old: String = words.iter().map(|word| format!(" {}", word.written)).collect();
            self.edits.explain(position, [format!("The old command was:{old}")]);
        }
    }

    /// Translates the commands that a script feeds to a tool's standard input.
    fn translate_session(
        &mut self,
        at: usize,
        tool: LegacyTool,
        start: &Invocation,
        words: &[ShellWord],
    ) {
        let is_translated = self.try_session(at, tool, start, words);
        // A call that couldn't be translated needs a TODO. If it names the tool, `mentions::mark`
        // adds one later. If it uses a variable or function instead, add one here.
        let is_named =
            words[..start.length].iter().any(|word| invocations::names_tool(&word.written));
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
        start: &Invocation,
        words: &[ShellWord],
    ) -> bool {
        let tree = self.tree;
        // Leave the call untranslated if it has arguments, other than the configuration file of
        // `cloudhsm_mgmt_util`, which `cloudhsm-cli` doesn't need. Do the same if a wrapper such as
        // `env -i` would keep the credential variables from reaching `cloudhsm-cli`.
        if words.len() - start.length > usize::from(tool == LegacyTool::Users)
            || !start.takes_variables
        {
            return false;
        }
        let Some(input) = SessionInput::from_command(tree, at) else { return false };
        let (text, in_shell) = input.text();
        let is_variable = |part: &usize| tree.kind(*part) == "variable_assignment";
        let variables: Vec<_> = tree.parts(at).filter(is_variable).collect();
        // In `k=7 key_mgmt_util <<END`, a `$k` in the here-document expands to the old value of
        // `k`. The translation assigns `k` first, which would change the meaning.
        if in_shell && variables.iter().any(|it| text.contains(tree.name(*it))) {
            return false;
        }
        let variables = variables.iter().map(|it| tree.nodes[*it].range.clone());
        let variables: Vec<_> = variables.map(|it| self.edits.text(it)).collect();
        let program = &start.program;
        let new = sessions::translate(self.script, tool, &text, in_shell, program, &variables);
        let mut new = match new {
            Ok(new) => new,
            Err(reasons) => {
                reasons.iter().for_each(|it| self.leave_untranslated(at, it));
                return true;
            }
        };
        let consumers = self.flow.consumers(at);
        // The SDK 3 tools exit with 0 even if a command on their standard input failed. If the exit
        // status is used, append `|| true` to keep that behavior.
        match (consumers.status, input.is_alone) {
            (StatusConsumer::Nothing, _) => {}
            (_, true) => new += " || true",
            (_, false) => new = format!("{{ {new} || true; }}"),
        }
        let position = tree.start(at);
        let new = new.replace('\n', &format!("\n{}", tree.indent(position)));
        self.replace_command(at, &new, false, Some(&input));
        self.explain_output(at, &consumers.output, "");
        true
    }

    /// Adds a TODO if the script reads the output of the command at `at`, because `cloudhsm-cli`
    /// prints JSON instead of text. If the SDK 3 `command` printed handles, the TODO shows how to
    /// extract them.
    fn explain_output(&mut self, at: usize, consumer: &Consumer, command: &str) {
        if *consumer == Consumer::Nobody {
            return;
        }
        let handle = HANDLES.iter().find(|(name, _)| *name == command);
        let more = match handle {
            Some((_, position)) => {
                format!(
                    " To print handles as before, use: jq -r '{position}' | xargs -r printf \
                     '%d\\n'"
                )
            }
            None => String::from(" On success, .error_code is 0."),
        };
        self.edits.add_todo(self.tree.start(at), &format!("{JSON}{more}"));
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

    /// Replaces the command at node `at` with `new`, keeping its variable assignments and
    /// redirections. `redirects` says that `new` has a redirection of its own.
    ///
    /// `input` is the here-document or other source that feeds commands to the SDK 3 tool, if any.
    /// In that case, `new` already includes those commands and the assignments, so the originals
    /// are removed.
    fn replace_command(
        &mut self,
        at: usize,
        new: &str,
        redirects: bool,
        input: Option<&SessionInput>,
    ) {
        let tree = self.tree;
        let (mut before, mut after) = (String::new(), String::new());
        for part in tree.parts(at) {
            let text = self.edits.text(tree.nodes[part].range.clone());
            match (tree.nodes[part].role, tree.kind(part)) {
                ("name" | "argument", _) => {}
                (_, "variable_assignment") if input.is_some() => {}
                (_, "variable_assignment") => before = before + &text + " ",
                _ if input.is_some_and(|input| input.redirection == Some(part)) => {}
                _ => after = after + " " + &text,
            }
        }
        let is_redirected =
            !after.is_empty() || tree.kind(tree.parent(at)) == "redirected_statement";
        let new = match is_redirected && redirects {
            true => format!("({before}{new}){after}"),
            false => format!("{before}{new}{after}"),
        };
        for position in input.iter().flat_map(|input| &input.positions) {
            self.edits.replace(position.clone(), String::new());
        }
        self.edits.replace(tree.nodes[at].range.clone(), new);
    }
}
