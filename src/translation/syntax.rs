//! The syntax tree of a shell script, parsed by tree-sitter and stored as a flat list in preorder.

use std::collections::HashMap;
use std::ops::Range;
use std::rc::Rc;

use tree_sitter::{Parser, TreeCursor};

use super::heredocs::{Flattened, Heredoc};

/// The maximum depth of the syntax tree. Deeper nesting is treated as a parse error; the limit is
/// far above what real scripts need.
const MAX_DEPTH: usize = 200;

/// Kinds of node whose children are statements, so that comments can go between them.
pub const BLOCKS: [&str; 9] = [
    "program", "do_group", "compound_statement", "subshell", "if_statement", "elif_clause",
    "else_clause", "case_statement", "case_item",
];

/// The maximum number of times to reparse a script. tree-sitter sometimes reads past the newline
/// that ends a command, and each retry replaces one such newline with `;`.
const MAX_TRIES: usize = 20;

/// The kinds of syntax node that end at a newline. They continue on the next line only after a
/// backslash or an operator such as `|` or `&&`.
const ONE_LINE: [&str; 8] = [
    "command", "declaration_command", "unset_command", "variable_assignments",
    "redirected_statement", "file_redirect", "pipeline", "list",
];

#[derive(Clone, Debug)]
pub struct SyntaxNode {
    pub kind: &'static str,
    /// The node's tree-sitter field name, or empty if it has none.
    pub role: &'static str,
    pub range: Range<usize>,
    /// The index of the parent. The root is its own parent.
    pub parent: usize,
    /// The index just past the node's last descendant.
    pub end: usize,
}

pub struct Tree<'a> {
    pub source: &'a str,
    pub nodes: Vec<SyntaxNode>,
    /// The offsets of the lines above which a comment can be inserted.
    pub gaps: Vec<usize>,
    /// The offset of the first parse error. The tree is unreliable from there on.
    pub parsed_until: usize,
    /// The values of the variables that are constant throughout the script.
    pub known: Rc<HashMap<String, String>>,
    /// The here-documents. Each appears in the tree as a string in a redirection, and its body lies
    /// outside the ranges of the enclosing nodes.
    heredocs: Vec<Heredoc>,
    /// Node indexes, sorted by start offset.
    order: Vec<usize>,
    /// Indexes the `word`, `command_name` and `variable_name` nodes by their text.
    names: HashMap<&'a str, Vec<usize>>,
}

/// Whether `command` is valid shell syntax that doesn't continue on another line.
pub fn is_complete(command: &str) -> bool {
    let text = format!("{command}\n");
    !command.ends_with('\\') && Tree::read(&text).parsed_until >= text.len()
}

impl<'a> Tree<'a> {
    pub fn read(source: &'a str) -> Self {
        let mut flat = Flattened::new(source);
        let mut tree = Self::parse(source, &flat.text);
        for _ in 0..MAX_TRIES {
            let Some((_, rest)) = tree.overlooked_line_end(&flat.text) else { break };
            // tree-sitter read past the newline that ends a command. Replace that newline with a
            // semicolon, padded to preserve offsets, and parse again.
            flat.text.replace_range(rest.clone(), &format!("{:>1$}", ";", rest.len()));
            tree = Self::parse(source, &flat.text);
        }
        let overlooked = tree.overlooked_line_end(&flat.text).map(|(at, _)| at);
        let wrong = (1..tree.nodes.len()).find(|at| tree.is_misparsed(*at));
        let statements = (1..tree.nodes.len()).filter(|it| tree.parent(*it) == 0);
        let errors = overlooked.into_iter().chain(wrong);
        let errors = errors.filter_map(|at| statements.clone().rfind(|it| *it <= at));
        let first_error = errors.map(|statement| tree.start(statement)).min();
        tree.parsed_until = tree.parsed_until.min(first_error.unwrap_or(usize::MAX));
        tree.return_to_source(flat);
        tree.find_gaps();
        for at in 0..tree.nodes.len() {
            if ["word", "command_name", "variable_name"].contains(&tree.kind(at)) {
                tree.names.entry(tree.text(at)).or_default().push(at);
            }
        }
        tree
    }

    /// Parses `text`, which is `source` with each here-document replaced by a quoted string. The
    /// nodes' ranges are offsets in `text`, and `return_to_source` converts them later.
    fn parse(source: &'a str, text: &str) -> Self {
        let mut tree = Self {
            source,
            nodes: Vec::new(),
            gaps: Vec::new(),
            parsed_until: usize::MAX,
            known: Rc::default(),
            heredocs: Vec::new(),
            order: Vec::new(),
            names: HashMap::new(),
        };
        let mut parser = Parser::new();
        let language = tree_sitter_bash::LANGUAGE.into();
        match parser.set_language(&language).ok().and_then(|()| parser.parse(text, None)) {
            Some(parsed) => tree.add(&mut parsed.walk(), 0, 0),
            None => tree.parsed_until = 0,
        }
        tree
    }

    /// Converts the nodes' ranges from offsets in `flat.text`, which has its here-documents
    /// replaced, to offsets in the original script.
    fn return_to_source(&mut self, flat: Flattened) {
        let source = self.source;
        // With an unterminated here-document, an offset can land inside a multibyte character, so
        // round it up to the next character boundary.
        let next_char_boundary = |at: usize| {
            (at..source.len()).find(|at| source.is_char_boundary(*at)).unwrap_or(source.len())
        };
        let position = |range: Range<usize>| {
            let range = flat.position(range);
            next_char_boundary(range.start)..next_char_boundary(range.end.max(range.start))
        };
        if self.parsed_until != usize::MAX {
            // In a truncated script the error is past the end, so clamp it to the last byte.
            let last = source.len().saturating_sub(1);
            self.parsed_until = position(self.parsed_until..self.parsed_until).start.min(last);
        }
        for node in &mut self.nodes {
            node.range = position(node.range.clone());
        }
        if let Some(heredoc) = flat.unfinished() {
            let mut statements = (1..self.nodes.len()).filter(|it| self.parent(*it) == 0);
            let statement = statements.rfind(|it| self.start(*it) <= heredoc).unwrap_or_default();
            self.parsed_until = self.parsed_until.min(self.start(statement));
        }
        self.order = (0..self.nodes.len()).collect();
        self.order.sort_by_key(|at| self.nodes[*at].range.start);
        self.heredocs = flat.heredocs;
    }

    fn add(&mut self, cursor: &mut TreeCursor<'_>, parent: usize, depth: usize) {
        let node = cursor.node();
        if node.is_error() || node.is_missing() || depth > MAX_DEPTH {
            self.parsed_until = self.parsed_until.min(node.start_byte());
        }
        if !node.is_named() || depth > MAX_DEPTH {
            return;
        }
        let at = self.nodes.len();
        let (kind, role) = (node.kind(), cursor.field_name().unwrap_or_default());
        self.nodes.push(SyntaxNode { kind, role, range: node.byte_range(), parent, end: at + 1 });
        if cursor.goto_first_child() {
            self.add(cursor, at, depth + 1);
            while cursor.goto_next_sibling() {
                self.add(cursor, at, depth + 1);
            }
            cursor.goto_parent();
        }
        self.nodes[at].end = self.nodes.len();
    }

    /// Finds the first place where tree-sitter wrongly continued a command onto the next line.
    /// Returns the node before the line break, and the range from that node's end through the
    /// newline.
    fn overlooked_line_end(&self, text: &str) -> Option<(usize, Range<usize>)> {
        let is_in_line = |at: &usize| {
            let node = &self.nodes[*at];
            node.kind != "comment" && ONE_LINE.contains(&self.kind(node.parent))
        };
        (1..self.nodes.len()).filter(is_in_line).find_map(|at| {
            let end = self.nodes[at].range.end;
            let between = text.get(end..self.start(self.following_siblings(at).next()?))?;
            // A newline between two nodes is valid after `|`, `&&` or a backslash. Any other
            // newline should have ended the command.
            let before = between.split(['|', '&']).next().unwrap_or_default();
            let mut ends = before.match_indices('\n').map(|(position, _)| position);
            let position = ends.find(|position| !before[..*position].ends_with('\\'))?;
            Some((at, end..end + position + 1))
        })
    }

    /// Whether the grammar has misparsed a redirection, such as by treating the arguments after a
    /// file name as more file names.
    fn is_misparsed(&self, at: usize) -> bool {
        let node = &self.nodes[at];
        let mut earlier = self.siblings(node.parent + 1, at);
        node.kind == "heredoc_redirect"
            || node.role == "destination" && earlier.any(|it| self.nodes[it].role == node.role)
    }

    fn find_gaps(&mut self) {
        // Never insert a comment above the shebang.
        let first_line = self.source.find('\n').filter(|_| self.source.starts_with("#!"));
        let first = first_line.map_or(0, |end| end + 1);
        let gap = |at: usize| {
            let parent = self.parent(at);
            let is_block = BLOCKS.contains(&self.kind(parent))
                && !self.text(parent).starts_with("((")
                && self
                    .nearest_ancestor(at, &["command_substitution", "process_substitution"])
                    .is_none();
            let before = self.source[..self.start(at)].trim_end_matches([' ', '\t']);
            let is_new_line = before.ends_with('\n') && !before.ends_with("\\\n");
            (is_block && is_new_line && before.len() > first).then_some(before.len())
        };
        let gaps = (1..self.nodes.len()).filter_map(gap);
        self.gaps = std::iter::once(first).chain(gaps).collect();
    }

    /// Returns where to insert a comment for the code at byte offset `position`: the start of that
    /// line, or of the nearest earlier line where a comment can go.
    pub fn gap_before(&self, position: usize) -> usize {
        let after = self.gaps.partition_point(|gap| *gap <= position);
        self.gaps[after.saturating_sub(1)]
    }

    pub fn kind(&self, at: usize) -> &'static str {
        self.nodes[at].kind
    }

    pub fn parent(&self, at: usize) -> usize {
        self.nodes[at].parent
    }

    pub fn start(&self, at: usize) -> usize {
        self.nodes[at].range.start
    }

    pub fn text(&self, at: usize) -> &'a str {
        &self.source[self.nodes[at].range.clone()]
    }

    /// The children of a node, excluding comments.
    pub fn parts(&self, at: usize) -> impl Iterator<Item = usize> + '_ {
        self.siblings(at + 1, self.nodes[at].end)
    }

    /// Returns the node indexes of a command's name and arguments, skipping variable assignments
    /// and redirections.
    pub fn words(&self, command: usize) -> impl Iterator<Item = usize> + '_ {
        self.parts(command).filter(|part| ["name", "argument"].contains(&self.nodes[*part].role))
    }

    /// The name of a command, a function or an assigned variable; empty for nodes without a name.
    pub fn name(&self, at: usize) -> &'a str {
        let name = self.parts(at).find(|part| self.nodes[*part].role == "name");
        name.map_or("", |name| self.text(name))
    }

    /// The redirections of a command or a statement.
    pub fn redirections(&self, at: usize) -> impl Iterator<Item = usize> + '_ {
        self.parts(at).filter(|part| self.nodes[*part].role == "redirect")
    }

    pub fn heredoc(&self, redirection: usize) -> Option<&Heredoc> {
        let end = self.nodes[redirection].range.end;
        self.heredocs.iter().find(|heredoc| heredoc.start.end == end)
    }

    /// Whether the script is assumed to run in bash: its shebang says so, or it has none.
    pub fn is_bash(&self) -> bool {
        let first_line = self.source.lines().next().unwrap_or_default();
        !first_line.starts_with("#!") || first_line.contains("bash")
    }

    /// Returns the indentation of the line at byte offset `position`. If a comment can't go above
    /// that line, uses the nearest earlier line where one can.
    pub fn indent(&self, position: usize) -> &'a str {
        let line = &self.source[self.gap_before(position)..];
        &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
    }

    /// The following siblings of a node, excluding comments.
    pub fn following_siblings(&self, at: usize) -> impl Iterator<Item = usize> + '_ {
        self.siblings(self.nodes[at].end, self.nodes[self.parent(at)].end)
    }

    fn siblings(&self, first: usize, end: usize) -> impl Iterator<Item = usize> + '_ {
        let existing = move |at: usize| Some(at).filter(|at| *at < end);
        std::iter::successors(existing(first), move |at| existing(self.nodes[*at].end))
            .filter(|at| self.kind(*at) != "comment")
    }

    pub fn all(&self, kind: &'static str) -> impl Iterator<Item = usize> + '_ {
        (0..self.nodes.len()).filter(move |at| self.kind(*at) == kind)
    }

    /// Finds nodes by their text. `kind` must be `word`, `command_name` or `variable_name`.
    pub fn named(&self, kind: &'static str, name: &str) -> impl Iterator<Item = usize> {
        let named = self.names.get(name).into_iter().flatten().copied();
        named.filter(move |at| self.kind(*at) == kind)
    }

    pub fn commands(&self, name: &str) -> impl Iterator<Item = usize> {
        self.named("command_name", name).map(|at| self.parent(at))
    }

    pub fn functions(&self, name: &str) -> impl Iterator<Item = usize> {
        let definitions = self.named("word", name).map(|at| (at, self.parent(at)));
        let is_name = |(at, parent): &(usize, usize)| {
            self.kind(*parent) == "function_definition" && *at == parent + 1
        };
        definitions.filter(is_name).map(|(_, parent)| parent)
    }

    /// The nearest ancestor whose kind is in `kinds`.
    pub fn nearest_ancestor(&self, at: usize, kinds: &[&str]) -> Option<usize> {
        let above = |it: &usize| Some(self.parent(*it)).filter(|parent| parent != it);
        std::iter::successors(above(&at), above).find(|it| kinds.contains(&self.kind(*it)))
    }

    /// The innermost node that contains `byte`.
    pub fn node_at(&self, byte: usize) -> usize {
        let after = self.order.partition_point(|at| self.nodes[*at].range.start <= byte);
        let mut at = self.order.get(after.saturating_sub(1)).copied().unwrap_or_default();
        while at != 0 && self.nodes[at].range.end <= byte {
            at = self.parent(at);
        }
        at
    }
}
