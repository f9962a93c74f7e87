//! Data-flow analysis that finds what consumes a command's output and its exit status.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};

use regex::Regex;

use crate::translation::syntax::{ROOT, Tree};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Consumer {
    /// No command reads the output. It is only displayed, logged or discarded.
    Nobody,
    /// The output is piped into other commands, such as `grep`. Holds their node indexes, in order.
    Filters(Vec<usize>),
    /// A variable, identified by its assignment node.
    Variable(usize),
    Other,
}

/// How a command's exit status is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StatusConsumer {
    Nothing,
    /// It becomes the exit status of the whole script.
    Caller,
    /// The shell itself reacts to a failure, because of `set -e` or an `ERR` trap.
    Shell,
    Command,
}

/// What a statement does with the exit status of one of its parts.
enum StatusFlow {
    /// After this use, the status becomes that of the whole statement.
    Propagates(StatusConsumer),
    /// This is the last use of the status.
    Ends(StatusConsumer),
}

/// How a script uses a command's output and exit status.
#[derive(Clone, Debug)]
pub struct Consumers {
    pub output: Consumer,
    pub status: StatusConsumer,
}

/// The results of analyzing a whole script.
pub struct DataFlow<'a> {
    tree: &'a Tree<'a>,
    /// Cached results of `function_consumers`, keyed by the shell function's name.
    functions: RefCell<HashMap<&'a str, Consumers>>,
    /// The current recursion depth through function calls.
    depth: Cell<usize>,
    /// The script's log files. A log file has "log" in its path, and is written but not read.
    logs: HashSet<&'a str>,
    /// Whether a failing command exits the script, as with `set -e`.
    has_errexit: bool,
    has_pipefail: bool,
    /// The consumer of the script's own standard output. This is `Nobody` (the output is just
    /// displayed) unless `exec > FILE` redirects it.
    script_output: Consumer,
    /// Whether the script collects the status of background commands with `wait`.
    waits: bool,
    /// What receives the script's exit status: the calling process, or a command in an `EXIT` trap.
    caller: StatusConsumer,
}

/// The longest chain of function calls that the analysis follows.
const MAX_DEPTH: usize = 200;

/// Matches a variable expansion or a command substitution.
const EXPANSION: &str = r"\$\{[^}]*\}|\$\([^)]*\)|`[^`]*`|\$\w+|\$.";

/// Commands that print nothing.
const SILENT: [&str; 9] = [":", "cd", "exit", "false", "return", "set", "shift", "sleep", "true"];

/// Statements that only set variables.
const DECLARATIONS: [&str; 4] =
    ["declaration_command", "unset_command", "variable_assignment", "variable_assignments"];

/// Commands that run another command or a script, as in `sudo make_key`.
const RUNNERS: [&str; 12] =
    [".", "bash", "command", "env", "eval", "exec", "sh", "source", "ssh", "su", "sudo", "xargs"];

impl<'a> DataFlow<'a> {
    /// Gathers the facts that apply to the whole script, such as its shell options and log files.
    pub fn analyze(tree: &'a Tree<'a>) -> Self {
        let shell_options = [words_of(tree, "set"), words_of(tree, "trap")].concat();
        let mut flow = Self {
            tree,
            functions: RefCell::default(),
            depth: Cell::new(0),
            logs: logs(tree),
            has_errexit: has_errexit(tree, &shell_options),
            has_pipefail: shell_options.contains(&"pipefail"),
            script_output: Consumer::Nobody,
            waits: tree.commands("wait").any(|wait| has_arguments(tree, wait)),
            caller: script_status_consumer(tree),
        };

        // `exec > FILE` redirects the rest of the script.
        for exec in tree.commands("exec") {
            if !has_arguments(tree, exec)
                && let Some(consumer) = flow.redirection_consumer(tree.parent(exec))
            {
                flow.script_output = consumer;
            }
        }
        flow
    }

    /// Whether a shell function only displays its arguments, rather than running or saving them.
    pub fn only_shows(&self, function: &str) -> bool {
        let tree = self.tree;
        let commands: Vec<_> = tree
            .functions(function)
            .flat_map(|definition| tree.subtree(definition))
            .filter(|node| tree.kind(*node) == "command")
            .collect();
        !commands.is_empty() && !commands.iter().any(|command| self.may_run_or_save(*command))
    }

    /// Whether a command may run the value of a variable, or pass it on to another command.
    fn may_run_or_save(&self, command: usize) -> bool {
        let name = self.tree.name(command);
        if name.contains('$') || RUNNERS.contains(&name) {
            return true;
        }
        self.tree.text(command).contains('$') && self.consumers(command).output != Consumer::Nobody
    }

    pub fn consumers(&self, command: usize) -> Consumers {
        Consumers { output: self.output_consumer(command), status: self.status_consumer(command) }
    }

    /// Yields `(child, parent)` pairs from `node` up to the root.
    fn ancestry(&self, node: usize) -> impl Iterator<Item = (usize, usize)> {
        let nodes = std::iter::successors(Some(node), |at| Some(self.tree.parent(*at)));
        nodes.take_while(|at| *at != ROOT).map(|at| (at, self.tree.parent(at)))
    }

    /// Finds the consumer of a command's output.
    fn output_consumer(&self, command: usize) -> Consumer {
        let tree = self.tree;
        // In `> a cmd > b`, `> a` belongs to the command node and `> b` to the enclosing statement.
        // The last redirection wins, so check the statement first.
        if tree.parent_kind(command) == "redirected_statement"
            && let Some(consumer) = self.redirection_consumer(tree.parent(command))
        {
            return consumer;
        }
        if let Some(consumer) = self.redirection_consumer(command) {
            return consumer;
        }
        self.enclosing_consumer(command)
    }

    /// Finds the consumer of a command that has no redirection of its own. Walks up the syntax tree
    /// to the redirection, pipe, substitution or function that determines where the output goes.
    fn enclosing_consumer(&self, command: usize) -> Consumer {
        let tree = self.tree;
        // In a list such as `a && b > file`, only `b` is redirected, so track whether our command
        // is the last one in its list.
        let mut is_last_in_list = true;
        // Track whether the output comes from our command alone. It doesn't in
        // `{ cmd; echo done; } | grep x`, for example.
        let mut is_only_output = true;
        for (at, parent) in self.ancestry(command) {
            let has_next = tree.next_sibling(at).is_some();
            is_only_output &= self.is_sole_output(parent, at);
            match tree.kind(parent) {
                "redirected_statement" => {
                    if is_last_in_list && let Some(consumer) = self.redirection_consumer(parent) {
                        return consumer;
                    }
                    // Any redirection further out applies to this whole statement.
                    is_last_in_list = true;
                }
                "pipeline" if has_next && is_only_output => {
                    return Consumer::Filters(tree.following_siblings(at).collect());
                }
                "pipeline" if has_next => return Consumer::Other,
                "list" if has_next => is_last_in_list = false,
                "command_substitution" | "process_substitution" => {
                    return match self.assignment(parent) {
                        Some(assignment) if is_only_output => Consumer::Variable(assignment),
                        _ => Consumer::Other,
                    };
                }
                "function_definition" => return self.function_consumers(tree.name(parent)).output,
                _ => {}
            }
        }
        self.script_output.clone()
    }

    /// Finds how a command's exit status is used. Follows the status up the syntax tree, such as
    /// from the last command in a block to the block itself.
    fn status_consumer(&self, command: usize) -> StatusConsumer {
        let mut strongest = StatusConsumer::Nothing;
        for (node, parent) in self.ancestry(command) {
            match self.status_flow(node, parent) {
                StatusFlow::Propagates(consumer) => strongest = strongest.max(consumer),
                StatusFlow::Ends(consumer) => return strongest.max(consumer),
            }
        }
        strongest.max(self.caller)
    }

    /// What `parent` does with the exit status of its child `node`.
    fn status_flow(&self, node: usize, parent: usize) -> StatusFlow {
        use StatusConsumer::{Command, Nothing};
        use StatusFlow::{Ends, Propagates};
        let tree = self.tree;
        let next_text = tree.next_sibling(node).map(|next| tree.text(next));

        match tree.kind(parent) {
            "redirected_statement" => Propagates(Nothing),
            // Only the last stage of a pipeline determines its status, except with `pipefail`.
            "pipeline" if next_text.is_some() && self.has_pipefail => Propagates(Nothing),
            "pipeline" if next_text.is_some() => Ends(Nothing),
            // `cmd || true` discards the status. Any other `&&` or `||` tests it.
            "list" if matches!(next_text, Some("true" | ":")) => Ends(Nothing),
            "list" if next_text.is_some() => Ends(Command),
            "negated_command" => Propagates(Command),
            "command_substitution" | "process_substitution" => match self.assignment(parent) {
                // A declaration hides the exit status: `local x=$(false)` succeeds.
                Some(assignment) if tree.parent_kind(assignment) != "declaration_command" => {
                    Propagates(Nothing)
                }
                _ => Ends(Nothing),
            },
            "function_definition" => Ends(self.function_consumers(tree.name(parent)).status),
            // The condition of an `elif`, or of an `if` or a loop.
            "elif_clause" if tree.parts(parent).next() == Some(node) => Ends(Command),
            _ if tree.nodes[node].role == "condition" => Ends(Command),
            _ => self.status_flow_in_block(node),
        }
    }

    /// What happens to the exit status of one statement in a sequence.
    fn status_flow_in_block(&self, statement: usize) -> StatusFlow {
        let tree = self.tree;
        let consumer = if self.is_status_read_after(statement) {
            StatusConsumer::Command
        } else if self.has_errexit {
            StatusConsumer::Shell
        } else {
            StatusConsumer::Nothing
        };

        // A block or a branch takes its exit status from its last statement.
        let Some(next) = tree.next_sibling(statement) else {
            return StatusFlow::Propagates(consumer);
        };
        let ends_branch = matches!(tree.kind(next), "elif_clause" | "else_clause" | "case_item");
        let is_passed_on = matches!(tree.text(next), "exit" | "return");
        if ends_branch || is_passed_on {
            StatusFlow::Propagates(consumer)
        } else {
            StatusFlow::Ends(consumer)
        }
    }

    /// Whether the next statement reads the exit status of `statement`, or `wait` may collect it.
    fn is_status_read_after(&self, statement: usize) -> bool {
        let tree = self.tree;
        let Some(next) = tree.next_sibling(statement) else { return false };
        let through_next = tree.range(statement).end..tree.range(next).end;
        let following = tree.source.get(through_next).unwrap_or_default();

        let is_awaited = self.waits && following.trim_start().starts_with('&');
        is_awaited || following.contains("$?") || following.contains("PIPESTATUS")
    }

    /// Whether `statement` prints nothing but the output of its child `part`. False for a loop body
    /// or a branch.
    fn is_sole_output(&self, statement: usize, part: usize) -> bool {
        let tree = self.tree;
        match tree.kind(statement) {
            "program" | "compound_statement" | "subshell" | "command_substitution" | "list" => {
                tree.parts(statement).all(|other| other == part || is_silent(tree, other))
            }
            "do_group" | "if_statement" | "elif_clause" | "else_clause" | "case_item" => false,
            _ => true,
        }
    }

    /// How a shell function's output and exit status are used, over all of its calls.
    fn function_consumers(&self, name: &'a str) -> Consumers {
        if let Some(cached) = self.functions.borrow().get(name) {
            return cached.clone();
        }
        // Assume the worst if the calls can't be followed.
        if self.depth.get() == MAX_DEPTH || self.is_called_indirectly(name) {
            return Consumers { output: Consumer::Other, status: StatusConsumer::Command };
        }

        let mut combined = Consumers { output: Consumer::Nobody, status: StatusConsumer::Nothing };
        // Cache a provisional result so that recursive functions terminate.
        self.functions.borrow_mut().insert(name, combined.clone());

        self.depth.update(|depth| depth + 1);
        for call in self.tree.commands(name) {
            let consumers = self.consumers(call);
            combined.status = combined.status.max(consumers.status);
            if consumers.output != Consumer::Nobody {
                combined.output = Consumer::Other;
            }
        }
        self.depth.update(|depth| depth - 1);
        self.functions.borrow_mut().insert(name, combined.clone());
        combined
    }

    /// Whether a function's name is an argument to one of `RUNNERS` or to a function in the script,
    /// as in `retry make_key`.
    fn is_called_indirectly(&self, function: &str) -> bool {
        let tree = self.tree;
        tree.named("word", function)
            .filter(|word| tree.parent_kind(*word) == "command")
            .map(|word| tree.name(tree.parent(word)))
            .any(|caller| RUNNERS.contains(&caller) || tree.functions(caller).next().is_some())
    }

    /// Given the node of the `$(cmd)` in `x=$(cmd)` or `x="$(cmd)"`, returns the assignment's node.
    /// Returns `None` for other uses, including `export x=…`, `x+=…` and `x[0]=…`.
    fn assignment(&self, substitution: usize) -> Option<usize> {
        let tree = self.tree;
        let value = with_enclosing_quotes(tree, substitution)?;
        let assignment = tree.parent(value);
        if tree.kind(assignment) != "variable_assignment" {
            return None;
        }

        let is_array_element = tree.kind(tree.first_child(assignment)) != "variable_name";
        // Other programs may read an exported variable.
        let is_exported = tree.text(tree.parent(assignment)).starts_with("export ");
        let appends = tree.source[..tree.start(value)].ends_with("+=");
        if is_array_element || is_exported || appends { None } else { Some(assignment) }
    }

    /// Returns the consumer of a statement's redirected output, or `None` if it isn't redirected.
    /// The consumer is `Nobody` for a target such as `/dev/null` or a log file, and `Other` if the
    /// output may be read later.
    fn redirection_consumer(&self, statement: usize) -> Option<Consumer> {
        let tree = self.tree;
        // The last redirection wins.
        let target =
            tree.redirections(statement).filter_map(|at| written_file(tree.text(at))).last()?;
        Some(if self.is_never_read(target) { Consumer::Nobody } else { Consumer::Other })
    }

    /// Whether output that is redirected to `target` is only displayed, logged or discarded.
    fn is_never_read(&self, target: &str) -> bool {
        if let Some(arguments) = target.strip_prefix("(tee ") {
            let file = arguments.trim_end_matches(')').trim_start_matches("-a ");
            return !is_read(self.tree, file, 1);
        }
        ["/dev/null", "2", "/dev/stderr", "/dev/tty"].contains(&target)
            || target.starts_with("(logger ")
            || self.logs.contains(target)
    }
}

/// Returns the string node around `substitution`, or `substitution` itself if it isn't quoted.
/// Returns `None` if the string contains anything else.
fn with_enclosing_quotes(tree: &Tree<'_>, substitution: usize) -> Option<usize> {
    if tree.parent_kind(substitution) != "string" {
        return Some(substitution);
    }
    let string = tree.parent(substitution);
    let adds_only_quotes = tree.range(string).len() == tree.range(substitution).len() + 2;
    if adds_only_quotes { Some(string) } else { None }
}

/// Returns the words of every call to `command`.
fn words_of<'a>(tree: &Tree<'a>, command: &str) -> Vec<&'a str> {
    tree.commands(command).flat_map(|call| tree.words(call)).map(|word| tree.text(word)).collect()
}

/// Returns what receives the exit status of the whole script.
fn script_status_consumer(tree: &Tree<'_>) -> StatusConsumer {
    // The shell accepts `0` for `EXIT`.
    let has_exit_trap = words_of(tree, "trap").iter().any(|word| matches!(*word, "EXIT" | "0"));
    // An `EXIT` trap can read the script's exit status from `$?`. Search the whole script for
    // `$?`, because the trap may call a function that reads it.
    if has_exit_trap && tree.source.contains("$?") {
        StatusConsumer::Command
    } else {
        StatusConsumer::Caller
    }
}

fn has_arguments(tree: &Tree<'_>, command: usize) -> bool {
    tree.words(command).count() > 1
}

/// Whether the shebang, or the `options` of `set` and `trap`, make the shell react to a failure.
fn has_errexit(tree: &Tree<'_>, options: &[&str]) -> bool {
    let first_line = tree.source.lines().next().unwrap_or_default();
    let is_in_shebang = first_line.starts_with("#!") && first_line.contains(" -e");
    let has_flag = options.iter().any(|option| option.starts_with('-') && option.contains('e'));
    is_in_shebang || has_flag || options.contains(&"errexit") || options.contains(&"ERR")
}

fn is_silent(tree: &Tree<'_>, statement: usize) -> bool {
    DECLARATIONS.contains(&tree.kind(statement)) || SILENT.contains(&tree.name(statement))
}

/// The file that a redirection sends the output to.
fn written_file(redirection: &str) -> Option<&str> {
    let redirection = redirection.strip_prefix('1').unwrap_or(redirection);
    let is_output = redirection.starts_with(['>', '&']);
    if is_output { Some(redirection.trim_start_matches(['&', '>', '|', ' '])) } else { None }
}

/// Returns the script's log files: redirection targets that have "log" in their path and that the
/// script doesn't appear to read.
fn logs<'a>(tree: &'a Tree<'a>) -> HashSet<&'a str> {
    let redirections = tree.all("file_redirect");
    let written: Vec<_> = redirections.filter_map(|at| written_file(tree.text(at))).collect();

    let mut logs = HashSet::new();
    for &file in &written {
        let is_process = file.starts_with('(');
        if is_process || !file.to_lowercase().contains("log") {
            continue;
        }
        let writes = written.iter().filter(|other| **other == file).count();
        if !is_read(tree, file, writes) {
            logs.insert(file);
        }
    }
    logs
}

/// Returns whether the script may read `file`. `writes` is the number of places known to write to
/// it, and any further mention of the file counts as a read.
fn is_read(tree: &Tree<'_>, file: &str, writes: usize) -> bool {
    let name = file.trim_matches(['"', '$', '{', '}']);
    if !file.contains(['$', '`']) {
        // For a path without expansions, search the script for just the file name, because the
        // directory may be written differently elsewhere.
        let base_name = name.rsplit('/').next().unwrap_or(name);
        return tree.source.matches(base_name).count() > writes;
    }

    let is_one_variable = name.chars().all(|c| c.is_alphanumeric() || c == '_');
    if is_one_variable {
        is_read_through_variable(tree, name, writes)
    } else {
        is_partly_known_path_read(tree, file, writes)
    }
}

/// Like [`is_read`], for a path such as `$log`. The file counts as read if the variable is used
/// for more than the known writes, or if its value appears outside its assignment.
fn is_read_through_variable(tree: &Tree<'_>, variable: &str, writes: usize) -> bool {
    let mentions = tree.named("variable_name", variable);
    let expansions = mentions.filter(|at| tree.parent_kind(*at).ends_with("expansion"));
    expansions.count() > writes
        || tree.known.get(variable).is_some_and(|path| tree.source.matches(path).count() > 1)
}

/// Like [`is_read`], for a path such as `$dir/output.log`. Searches the script for the longest word
/// outside the expansions, here `output`.
fn is_partly_known_path_read(tree: &Tree<'_>, path: &str, writes: usize) -> bool {
    let Ok(expansion) = Regex::new(EXPANSION) else { return true };
    let fixed = expansion.replace_all(path, "/");
    let is_separator = |c: char| !c.is_alphanumeric() && !"_-".contains(c);
    let longest = fixed.split(is_separator).max_by_key(|word| word.len()).unwrap_or_default();
    let occurrences = tree.source.split(is_separator).filter(|word| *word == longest);
    longest.is_empty() || occurrences.count() > writes
}
