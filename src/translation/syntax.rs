//! The syntax tree of a shell script, parsed by tree-sitter and stored as a flat list in preorder.

use std::collections::HashMap;
use std::ops::Range;
use std::rc::Rc;

use tree_sitter::{Parser, TreeCursor};

use super::heredocs::{Flattened, Heredoc};

/// The index of the node for the whole script.
pub const ROOT: usize = 0;

/// The value of [`Tree::parsed_until`] if there is no parse error.
const FULLY_PARSED: usize = usize::MAX;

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
    nodes_by_offset: Vec<usize>,
    /// Indexes the `word`, `command_name` and `variable_name` nodes by their text.
    names: HashMap<&'a str, Vec<usize>>,
}

/// The line break that ends a command.
struct LineEnd {
    /// The last node on the line.
    node: usize,
    /// The range from the end of `node` through the newline.
    range: Range<usize>,
}

/// Whether `command` is valid shell syntax that doesn't continue on another line.
pub fn is_complete(command: &str) -> bool {
    let text = format!("{command}\n");
    !command.ends_with('\\') && Tree::read(&text).parsed_until >= text.len()
}

/// Finds a newline that ends a command in the text between two nodes. A newline after `|`, `&&` or
/// a backslash continues the command.
fn terminating_newline(between: &str) -> Option<usize> {
    let before_operator = between.split(['|', '&']).next().unwrap_or_default();
    let mut newlines = before_operator.match_indices('\n').map(|(offset, _)| offset);
    newlines.find(|offset| !between[..*offset].ends_with('\\'))
}

/// Converts a range in `flat.text` to one in `source`. With an unterminated here-document, an
/// offset can land inside a multibyte character, so both ends are rounded up.
fn source_range(source: &str, flat: &Flattened, range: Range<usize>) -> Range<usize> {
    let Range { start, end } = flat.position(range);
    source.ceil_char_boundary(start)..source.ceil_char_boundary(end.max(start))
}

impl<'a> Tree<'a> {
    /// Parses a script. If part of it can't be parsed, `parsed_until` says where that starts.
    pub fn read(source: &'a str) -> Self {
        let mut flat = Flattened::new(source);
        let mut tree = Self::parse(source, &flat.text);
        for _ in 0..MAX_TRIES {
            let Some(LineEnd { range, .. }) = tree.overlooked_line_end(&flat.text) else { break };
            // tree-sitter read past the newline that ends a command. Replace that newline with a
            // semicolon, padded to preserve offsets, and parse again.
            let semicolon = format!("{:>width$}", ";", width = range.len());
            flat.text.replace_range(range, &semicolon);
            tree = Self::parse(source, &flat.text);
        }

        tree.mark_misparsed(&flat.text);
        tree.return_to_source(flat);
        tree.find_gaps();
        tree.index_names();
        tree
    }

    /// Gives up on whatever tree-sitter got wrong when it parsed `text`.
    fn mark_misparsed(&mut self, text: &str) {
        if let Some(LineEnd { node, .. }) = self.overlooked_line_end(text) {
            self.mark_unparsed_from(node);
        }
        if let Some(node) = (1..self.nodes.len()).find(|node| self.is_misparsed(*node)) {
            self.mark_unparsed_from(node);
        }
    }

    /// Marks the script as unparsed from the top-level statement that contains `node`.
    fn mark_unparsed_from(&mut self, node: usize) {
        let statement = self.top_level_nodes().rfind(|statement| *statement <= node);
        if let Some(statement) = statement {
            self.parsed_until = self.parsed_until.min(self.start(statement));
        }
    }

    /// The children of the root, including comments.
    fn top_level_nodes(&self) -> impl DoubleEndedIterator<Item = usize> {
        (1..self.nodes.len()).filter(|node| self.parent(*node) == ROOT)
    }

    fn index_names(&mut self) {
        for node in 0..self.nodes.len() {
            if ["word", "command_name", "variable_name"].contains(&self.kind(node)) {
                self.names.entry(self.text(node)).or_default().push(node);
            }
        }
    }

    /// Parses `text`, which is `source` with each here-document replaced by a quoted string. The
    /// nodes' ranges are offsets in `text`, and `return_to_source` converts them later.
    fn parse(source: &'a str, text: &str) -> Self {
        let mut tree = Self {
            source,
            nodes: Vec::new(),
            gaps: Vec::new(),
            parsed_until: FULLY_PARSED,
            known: Rc::default(),
            heredocs: Vec::new(),
            nodes_by_offset: Vec::new(),
            names: HashMap::new(),
        };

        let mut parser = Parser::new();
        let language = tree_sitter_bash::LANGUAGE.into();
        if parser.set_language(&language).is_ok()
            && let Some(parsed) = parser.parse(text, None)
        {
            tree.add(&mut parsed.walk(), ROOT, 0);
        } else {
            tree.parsed_until = 0;
        }
        tree
    }

    /// Converts the nodes' ranges from offsets in `flat.text`, which has its here-documents
    /// replaced, to offsets in the original script.
    fn return_to_source(&mut self, flat: Flattened) {
        let source = self.source;
        if self.parsed_until != FULLY_PARSED {
            // In a truncated script the error is past the end, so clamp it to the last byte.
            let last_byte = source.len().saturating_sub(1);
            let error = source_range(source, &flat, self.parsed_until..self.parsed_until);
            self.parsed_until = error.start.min(last_byte);
        }
        for node in &mut self.nodes {
            node.range = source_range(source, &flat, node.range.clone());
        }

        // A statement with an unterminated here-document counts as a parse error.
        if let Some(heredoc_offset) = flat.unfinished() {
            let statement = self.statement_at(heredoc_offset);
            self.parsed_until = self.parsed_until.min(self.start(statement));
        }

        self.nodes_by_offset = (0..self.nodes.len()).collect();
        self.nodes_by_offset.sort_by_key(|at| self.nodes[*at].range.start);
        self.heredocs = flat.heredocs;
    }

    /// The last top-level node that starts at or before `offset`, or else the root.
    fn statement_at(&self, offset: usize) -> usize {
        self.top_level_nodes().rfind(|node| self.start(*node) <= offset).unwrap_or(ROOT)
    }

    /// Appends the node at `cursor` and its descendants, except for punctuation and keywords.
    fn add(&mut self, cursor: &mut TreeCursor<'_>, parent: usize, depth: usize) {
        let node = cursor.node();
        if node.is_error() || node.is_missing() || depth > MAX_DEPTH {
            self.parsed_until = self.parsed_until.min(node.start_byte());
        }
        if !node.is_named() || depth > MAX_DEPTH {
            return;
        }

        let index = self.nodes.len();
        let kind = node.kind();
        let role = cursor.field_name().unwrap_or_default();
        self.nodes.push(SyntaxNode {
            kind,
            role,
            range: node.byte_range(),
            parent,
            end: index + 1,
        });
        if cursor.goto_first_child() {
            self.add(cursor, index, depth + 1);
            while cursor.goto_next_sibling() {
                self.add(cursor, index, depth + 1);
            }
            cursor.goto_parent();
        }
        // The node's subtree ends after the descendants that were just added.
        self.nodes[index].end = self.nodes.len();
    }

    /// Finds the first place where tree-sitter wrongly continued a command onto the next line.
    fn overlooked_line_end(&self, text: &str) -> Option<LineEnd> {
        for node in 1..self.nodes.len() {
            if self.kind(node) == "comment" || !ONE_LINE.contains(&self.parent_kind(node)) {
                continue;
            }
            let Some(next) = self.next_sibling(node) else { continue };
            let end = self.nodes[node].range.end;
            if let Some(between) = text.get(end..self.start(next))
                && let Some(newline) = terminating_newline(between)
            {
                return Some(LineEnd { node, range: end..end + newline + 1 });
            }
        }
        None
    }

    /// Whether the grammar has misparsed a redirection, such as by treating the arguments after a
    /// file name as more file names.
    fn is_misparsed(&self, at: usize) -> bool {
        let node = &self.nodes[at];
        let mut earlier = self.siblings(self.first_child(node.parent), at);
        let is_second_destination = node.role == "destination"
            && earlier.any(|sibling| self.nodes[sibling].role == "destination");
        node.kind == "heredoc_redirect" || is_second_destination
    }

    /// Collects the offsets of the lines above which a comment can be inserted.
    fn find_gaps(&mut self) {
        // Never insert a comment above the shebang.
        let first_gap = match self.source.find('\n') {
            Some(newline) if self.source.starts_with("#!") => newline + 1,
            _ => 0,
        };
        self.gaps = vec![first_gap];

        for node in 1..self.nodes.len() {
            let before = self.source[..self.start(node)].trim_end_matches([' ', '\t']);
            let starts_line = before.ends_with('\n') && !before.ends_with("\\\n");
            let line_start = before.len();
            if starts_line && line_start > first_gap && self.allows_comment_before(node) {
                self.gaps.push(line_start);
            }
        }
    }

    fn allows_comment_before(&self, node: usize) -> bool {
        let is_statement = BLOCKS.contains(&self.parent_kind(node));
        let is_arithmetic = self.text(self.parent(node)).starts_with("((");
        let substitution =
            self.nearest_ancestor(node, &["command_substitution", "process_substitution"]);
        is_statement && !is_arithmetic && substitution.is_none()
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

    pub fn parent_kind(&self, at: usize) -> &'static str {
        self.kind(self.parent(at))
    }

    /// The first child of a node that has children. In preorder, it is the next node.
    pub fn first_child(&self, at: usize) -> usize {
        at + 1
    }

    /// The value of an assignment or the body of a function, either of which follows the name.
    pub fn after_name(&self, at: usize) -> Option<usize> {
        self.next_sibling(self.first_child(at))
    }

    pub fn next_sibling(&self, at: usize) -> Option<usize> {
        self.following_siblings(at).next()
    }

    /// The indexes of a node and all of its descendants.
    pub fn subtree(&self, at: usize) -> Range<usize> {
        at..self.nodes[at].end
    }

    /// The ancestors of a node, from its parent up to the root.
    pub fn ancestors(&self, at: usize) -> impl Iterator<Item = usize> {
        let parent_of = |node: &usize| if *node == ROOT { None } else { Some(self.parent(*node)) };
        std::iter::successors(parent_of(&at), parent_of)
    }

    /// The node's byte range in the script.
    pub fn range(&self, at: usize) -> Range<usize> {
        self.nodes[at].range.clone()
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
        self.heredocs.iter().find(|heredoc| heredoc.operator.end == end)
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
        let existing = move |at: usize| if at < end { Some(at) } else { None };
        std::iter::successors(existing(first), move |at| existing(self.nodes[*at].end))
            .filter(|at| self.kind(*at) != "comment")
    }

    pub fn all(&self, kind: &'static str) -> impl Iterator<Item = usize> + '_ {
        (0..self.nodes.len()).filter(move |at| self.kind(*at) == kind)
    }

    /// The commands that aren't nested in another command's words or redirections, as the `b` in
    /// `a "$(b)"` is.
    pub fn outer_commands(&self) -> impl Iterator<Item = usize> + '_ {
        const ENCLOSING: [&str; 3] = ["command", "declaration_command", "file_redirect"];
        self.all("command").filter(|at| self.nearest_ancestor(*at, &ENCLOSING).is_none())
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
        self.named("word", name)
            .filter(|word| self.parent_kind(*word) == "function_definition")
            .filter(|word| *word == self.first_child(self.parent(*word)))
            .map(|word| self.parent(word))
    }

    /// The nearest ancestor whose kind is in `kinds`.
    pub fn nearest_ancestor(&self, at: usize, kinds: &[&str]) -> Option<usize> {
        self.ancestors(at).find(|ancestor| kinds.contains(&self.kind(*ancestor)))
    }

    /// The innermost node that contains `byte`.
    pub fn node_at(&self, byte: usize) -> usize {
        let after = self.nodes_by_offset.partition_point(|at| self.nodes[*at].range.start <= byte);
        let mut at = self.nodes_by_offset.get(after.saturating_sub(1)).copied().unwrap_or_default();
        while at != ROOT && self.nodes[at].range.end <= byte {
            at = self.parent(at);
        }
        at
    }
}
