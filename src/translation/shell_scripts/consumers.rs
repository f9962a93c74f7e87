//! Data-flow analysis that finds what consumes a command's output and its exit status.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};

use regex::Regex;

use crate::translation::syntax::Tree;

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

/// How a script uses a command's output and exit status.
#[derive(Clone, Debug)]
pub struct Consumers {
    pub output: Consumer,
    pub status: StatusConsumer,
}

/// The results of analyzing a whole script.
pub struct DataFlow<'a> {
    tree: &'a Tree<'a>,
    /// Cached results of `function`, keyed by the shell function's name.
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
    pub fn analyze(tree: &'a Tree<'a>) -> Self {
        let first_line = tree.source.lines().next().unwrap_or_default();
        let setters = tree.commands("set").chain(tree.commands("trap"));
        let options: Vec<_> =
            setters.flat_map(|it| tree.words(it)).map(|word| tree.text(word)).collect();
        let is_e = |word: &&str| {
            word.starts_with('-') && word.contains('e') || ["errexit", "ERR"].contains(word)
        };
        let ends_with_trap = tree
            .commands("trap")
            .flat_map(|it| tree.words(it))
            .any(|word| ["EXIT", "0"].contains(&tree.text(word)));
        let mut flow = Self {
            tree,
            functions: RefCell::default(),
            depth: Cell::new(0),
            logs: logs(tree),
            has_errexit: first_line.starts_with("#!") && first_line.contains(" -e")
                || options.iter().any(is_e),
            has_pipefail: options.contains(&"pipefail"),
            script_output: Consumer::Nobody,
            waits: tree.commands("wait").any(|it| tree.words(it).count() > 1),
            // An `EXIT` trap can read the script's exit status from `$?`. Search the whole script
            // for `$?`, because the trap may call a function that reads it.
            caller: match ends_with_trap && tree.source.contains("$?") {
                true => StatusConsumer::Command,
                false => StatusConsumer::Caller,
            },
        };
        // `exec > FILE` redirects the rest of the script.
        for command in tree.commands("exec").filter(|it| tree.words(*it).count() == 1) {
            let consumer = flow.redirected(tree.parent(command));
            flow.script_output = consumer.unwrap_or(flow.script_output);
        }
        flow
    }

    /// Whether a shell function only displays its arguments, rather than running or saving them.
    pub fn only_shows(&self, function: &str) -> bool {
        let tree = self.tree;
        let shows = |command: &usize| {
            let (name, text) = (tree.name(*command), tree.text(*command));
            !name.contains('$')
                && !RUNNERS.contains(&name)
                && (!text.contains('$') || self.consumers(*command).output == Consumer::Nobody)
        };
        let bodies = tree.functions(function).flat_map(|it| it..tree.nodes[it].end);
        let commands: Vec<_> = bodies.filter(|at| tree.kind(*at) == "command").collect();
        !commands.is_empty() && commands.iter().all(shows)
    }

    pub fn consumers(&self, command: usize) -> Consumers {
        Consumers { output: self.output_consumer(command), status: self.status_consumer(command) }
    }

    /// Yields `(child, parent)` pairs from `node` up to the root.
    fn ancestry(&self, node: usize) -> impl Iterator<Item = (usize, usize)> {
        let nodes = std::iter::successors(Some(node), |at| Some(self.tree.parent(*at)));
        nodes.take_while(|at| *at != 0).map(|at| (at, self.tree.parent(at)))
    }

    /// Finds the consumer of a command's output. Walks up the syntax tree to the redirection, pipe,
    /// substitution or function definition that determines where the output goes.
    fn output_consumer(&self, command: usize) -> Consumer {
        let tree = self.tree;
        // In `> a cmd > b`, `> a` belongs to the command node and `> b` to the enclosing statement.
        // The last redirection wins, so check the statement first.
        let statement = Some(tree.parent(command));
        let statement = statement.filter(|it| tree.kind(*it) == "redirected_statement");
        if let Some(found) =
            statement.into_iter().chain([command]).find_map(|it| self.redirected(it))
        {
            return found;
        }
        // In a list such as `a && b > file`, only `b` is redirected, so track whether our command
        // is the last one in its list.
        let mut is_last = true;
        // Track whether the output comes from our command alone. It doesn't in
        // `{ cmd; echo done; } | grep x`, for example.
        let mut is_alone = true;
        for (at, parent) in self.ancestry(command) {
            let has_next = tree.following_siblings(at).next().is_some();
            is_alone &= self.is_sole_output(parent, at);
            match tree.kind(parent) {
                "redirected_statement" => match self.redirected(parent).filter(|_| is_last) {
                    Some(found) => return found,
                    None => is_last = true,
                },
                "pipeline" if has_next && is_alone => {
                    return Consumer::Filters(tree.following_siblings(at).collect());
                }
                "pipeline" if has_next => return Consumer::Other,
                "list" if has_next => is_last = false,
                "command_substitution" | "process_substitution" => {
                    let assignment = self.assignment(parent).filter(|_| is_alone);
                    return assignment.map_or(Consumer::Other, Consumer::Variable);
                }
                "function_definition" => return self.function(tree.name(parent)).output,
                _ => {}
            }
        }
        self.script_output.clone()
    }

    /// Finds how a command's exit status is used. Follows the status up the syntax tree, such as
    /// from the last command in a block to the block itself.
    fn status_consumer(&self, command: usize) -> StatusConsumer {
        use StatusConsumer::{Command, Nothing, Shell};
        let tree = self.tree;
        let mut found = Nothing;
        for (at, parent) in self.ancestry(command) {
            let (node, kind, next) =
                (&tree.nodes[at], tree.kind(parent), tree.following_siblings(at).next());
            let is_next = |texts: [&str; 2]| next.is_some_and(|it| texts.contains(&tree.text(it)));
            let (consumer, propagates) = match kind {
                "redirected_statement" => (Nothing, true),
                "pipeline" if next.is_some() => (Nothing, self.has_pipefail),
                "list" if is_next(["true", ":"]) => (Nothing, false),
                "list" if next.is_some() => (Command, false),
                "negated_command" => (Command, true),
                "command_substitution" | "process_substitution" => {
                    // A declaration hides the substitution's exit status: `local x=$(false)`
                    // succeeds.
                    let is_bare = |it| tree.kind(tree.parent(it)) != "declaration_command";
                    (Nothing, self.assignment(parent).is_some_and(is_bare))
                }
                "function_definition" => (self.function(tree.name(parent)).status, false),
                "elif_clause" if tree.parts(parent).next() == Some(at) => (Command, false),
                _ if node.role == "condition" => (Command, false),
                _ => {
                    let end = next.map_or(node.range.end, |next| tree.nodes[next].range.end);
                    let after = tree.source.get(node.range.end..end).unwrap_or_default();
                    let is_read = ["$?", "PIPESTATUS"].iter().any(|it| after.contains(it))
                        || self.waits && after.trim_start().starts_with('&');
                    let unread = if self.has_errexit { Shell } else { Nothing };
                    let branches = ["elif_clause", "else_clause", "case_item"];
                    let is_last = next.is_none_or(|next| branches.contains(&tree.kind(next)));
                    // A block or branch takes its exit status from its last statement. A bare
                    // `exit` or `return` also passes on the status of the statement before it.
                    (if is_read { Command } else { unread }, is_last || is_next(["exit", "return"]))
                }
            };
            found = found.max(consumer);
            if !propagates {
                return found;
            }
        }
        found.max(self.caller)
    }

    /// Whether `statement` prints nothing but the output of its child `part`. False for a loop body
    /// or a branch.
    fn is_sole_output(&self, statement: usize, part: usize) -> bool {
        let tree = self.tree;
        let is_silent = |other: usize| {
            other == part
                || DECLARATIONS.contains(&tree.kind(other))
                || SILENT.contains(&tree.name(other))
        };
        match tree.kind(statement) {
            "program" | "compound_statement" | "subshell" | "command_substitution" | "list" => {
                tree.parts(statement).all(is_silent)
            }
            "do_group" | "if_statement" | "elif_clause" | "else_clause" | "case_item" => false,
            _ => true,
        }
    }

    fn function(&self, name: &'a str) -> Consumers {
        if let Some(known) = self.functions.borrow().get(name) {
            return known.clone();
        }
        let tree = self.tree;
        // Detect indirect calls, where the function's name is an argument to one of `RUNNERS` or to
        // a function in the script, as in `retry make_key`.
        let is_run = |word: usize| {
            let command = tree.name(tree.parent(word));
            tree.kind(tree.parent(word)) == "command"
                && (RUNNERS.contains(&command) || tree.functions(command).next().is_some())
        };
        let is_deep = self.depth.get() == MAX_DEPTH;
        if is_deep || tree.named("word", name).any(is_run) {
            return Consumers { output: Consumer::Other, status: StatusConsumer::Command };
        }
        let mut all = Consumers { output: Consumer::Nobody, status: StatusConsumer::Nothing };
        // Cache a provisional result so that recursive functions terminate.
        self.functions.borrow_mut().insert(name, all.clone());
        self.depth.update(|depth| depth + 1);
        for call in tree.commands(name) {
            let consumers = self.consumers(call);
            all.status = all.status.max(consumers.status);
            if consumers.output != Consumer::Nobody {
                all.output = Consumer::Other;
            }
        }
        self.depth.update(|depth| depth - 1);
        self.functions.borrow_mut().insert(name, all.clone());
        all
    }

    /// Given the node of the `$(cmd)` in `x=$(cmd)` or `x="$(cmd)"`, returns the assignment's node.
    /// Returns `None` for other uses, including `export x=…`, `x+=…` and `x[0]=…`.
    fn assignment(&self, substitution: usize) -> Option<usize> {
        let nodes = &self.tree.nodes;
        let mut value = substitution;
        if nodes[nodes[value].parent].kind == "string" {
            value = nodes[value].parent;
            // The string must contain nothing but the substitution.
            if nodes[value].range.len() != nodes[substitution].range.len() + 2 {
                return None;
            }
        }
        // Only track plain variables, not array elements.
        let is_plain = |parent: &usize| {
            nodes[*parent].kind == "variable_assignment"
                && nodes[parent + 1].kind == "variable_name"
                // Skip exported variables, because other programs may read them.
                && !self.tree.text(nodes[*parent].parent).starts_with("export ")
                && !self.tree.source[..nodes[value].range.start].ends_with("+=")
        };
        Some(nodes[value].parent).filter(is_plain)
    }

    /// Returns the consumer of a statement's redirected output, or `None` if it isn't redirected.
    /// The consumer is `Nobody` for a target such as `/dev/null` or a log file, and `Other` if the
    /// output may be read later.
    fn redirected(&self, statement: usize) -> Option<Consumer> {
        let tree = self.tree;
        let mut consumer = None;
        for at in tree.redirections(statement) {
            let Some(target) = written_file(tree.text(at)) else { continue };
            let copy = target.strip_prefix("(tee ").map(|it| it.trim_end_matches(')'));
            let copy = copy.map(|it| it.trim_start_matches("-a "));
            let is_shown = ["/dev/null", "2", "/dev/stderr", "/dev/tty"].contains(&target)
                || target.starts_with("(logger ")
                || copy.is_some_and(|file| !is_read(tree, file, 1))
                || self.logs.contains(target);
            consumer = Some(if is_shown { Consumer::Nobody } else { Consumer::Other });
        }
        consumer
    }
}

/// The file that a redirection sends the output to.
fn written_file(redirection: &str) -> Option<&str> {
    let redirection = redirection.strip_prefix('1').unwrap_or(redirection);
    let is_output = redirection.starts_with(['>', '&']);
    is_output.then(|| redirection.trim_start_matches(['&', '>', '|', ' ']))
}

/// Returns the script's log files: redirection targets that have "log" in their path and that the
/// script doesn't appear to read.
fn logs<'a>(tree: &'a Tree<'a>) -> HashSet<&'a str> {
    let redirections = tree.all("file_redirect");
    let written: Vec<_> = redirections.filter_map(|at| written_file(tree.text(at))).collect();
    let is_log = |file: &&str| {
        let writes = written.iter().filter(|it| *it == file).count();
        !file.starts_with('(')
            && file.to_lowercase().contains("log")
            && !is_read(tree, file, writes)
    };
    written.iter().copied().filter(is_log).collect()
}

/// Returns whether the script may read `file`. `writes` is the number of places known to write to
/// it, and any further mention of the file counts as a read.
fn is_read(tree: &Tree<'_>, file: &str, writes: usize) -> bool {
    let mentions = |text: &str| tree.source.matches(text).count();
    let name = file.trim_matches(['"', '$', '{', '}']);
    if !file.contains(['$', '`']) {
        // For a path without expansions, search the script for just the file name, because the
        // directory may be written differently elsewhere.
        return mentions(name.rsplit('/').next().unwrap_or(name)) > writes;
    }
    if !name.chars().all(|it| it.is_alphanumeric() || it == '_') {
        // The full value of a path such as `$dir/output.log` is unknown. Strip the expansions and
        // search the script for the longest remaining word, here `output`.
        let Ok(expansion) = Regex::new(EXPANSION) else { return true };
        let fixed = expansion.replace_all(file, "/");
        let is_separator = |it: char| !it.is_alphanumeric() && !"_-".contains(it);
        let fixed = fixed.split(is_separator).max_by_key(|it| it.len()).unwrap_or_default();
        let parts = tree.source.split(is_separator).filter(|it| *it == fixed);
        return fixed.is_empty() || parts.count() > writes;
    }
    let variables = tree.named("variable_name", name);
    let expansions = variables.filter(|at| tree.kind(tree.parent(*at)).ends_with("expansion"));
    // For a path such as `$log`, assume that the file is read if `$log` is used for more than the
    // known writes, or if its value appears outside the assignment.
    expansions.count() > writes || tree.known.get(name).is_some_and(|path| mentions(path) > 1)
}
