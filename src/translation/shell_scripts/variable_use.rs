//! Works out whether a variable may change between an assignment and a command that reads it.
//!
//! Nodes are numbered in preorder, so comparing their indexes compares their places in the script.

use crate::translation::syntax::Tree;

/// The commands that set the variables named in their arguments.
const SETTERS: [&str; 5] = ["read", "readarray", "mapfile", "printf", "getopts"];

/// A command that reads a variable, and the earlier assignment whose value it should get.
pub struct VariableUse<'a> {
    tree: &'a Tree<'a>,
    variable: &'a str,
    assignment: usize,
    reader: usize,
    /// Whether the script can reach `reader` only by way of `assignment`.
    is_always_assigned: bool,
}

impl<'a> VariableUse<'a> {
    pub fn new(tree: &'a Tree<'a>, variable: &'a str, assignment: usize, reader: usize) -> Self {
        let is_always_assigned = always_precedes(tree, assignment, reader);
        Self { tree, variable, assignment, reader, is_always_assigned }
    }

    /// Yields each node where the variable's name is used to set it, as in `x=1` or `read x`.
    pub fn changes(&self) -> impl Iterator<Item = usize> {
        let tree = self.tree;
        let arguments = SETTERS
            .iter()
            .flat_map(|name| tree.commands(name))
            .flat_map(|command| tree.words(command))
            .filter(|word| tree.text(*word).trim_matches(['"', '\'']) == self.variable);
        tree.assignments_to(self.variable).chain(arguments)
    }

    /// Whether the reader may get its value from `change` instead of from the assignment.
    pub fn may_see(&self, change: usize) -> bool {
        let tree = self.tree;
        // Another function may be called at any time, so it must have its own variable.
        if let Some(function) = self.function_of(change)
            && self.function_of(self.reader) != Some(function)
        {
            return !self.is_local_to(function);
        }

        // An assignment takes effect after the commands in its value have run.
        let statement = tree.parent(change);
        let is_assignment = tree.kind(statement) == "variable_assignment";
        let takes_effect_at = if is_assignment { tree.subtree(statement).end } else { change + 1 };
        // Node indexes follow the order of the script.
        let is_too_late = takes_effect_at > self.horizon();
        if is_too_late {
            return false;
        }
        let overwrites_assignment = takes_effect_at > tree.subtree(self.assignment).end;
        if overwrites_assignment {
            return true;
        }

        // The change comes first, so it matters only if the assignment can be skipped.
        !self.is_always_assigned && !self.leaves_empty(statement)
    }

    /// The node index past which no change can reach the reader. A change below the reader can
    /// still run first if the reader is in a loop or a function.
    fn horizon(&self) -> usize {
        let mut horizon = self.reader;
        for ancestor in self.tree.ancestors(self.reader) {
            // An ancestor that also contains the assignment sets the variable anew on every pass.
            let repeats_assignment = self.is_always_assigned && ancestor <= self.assignment;
            if repeats_assignment {
                break;
            }
            match self.tree.kind(ancestor) {
                // A function can be called from anywhere.
                "function_definition" => return usize::MAX,
                "for_statement" | "c_style_for_statement" | "while_statement" => {
                    horizon = self.tree.subtree(ancestor).end;
                }
                _ => {}
            }
        }
        horizon
    }

    /// Matches statements such as `local x` and `x=""`.
    fn leaves_empty(&self, statement: usize) -> bool {
        let text = self.tree.text(statement).trim_end_matches(['"', '\'']);
        self.tree.kind(statement) == "declaration_command" || text == format!("{}=", self.variable)
    }

    fn is_local_to(&self, function: usize) -> bool {
        let tree = self.tree;
        tree.assignments_to(self.variable)
            .filter(|name| self.function_of(*name) == Some(function))
            .filter_map(|name| tree.nearest_ancestor(name, &["declaration_command"]))
            .any(|declaration| tree.text(declaration).starts_with("local "))
    }

    fn function_of(&self, node: usize) -> Option<usize> {
        self.tree.nearest_ancestor(node, &["function_definition"])
    }
}

/// Whether the script can reach `reader` only by way of `assignment`.
fn always_precedes(tree: &Tree<'_>, assignment: usize, reader: usize) -> bool {
    let mut statement = assignment;
    while always_runs_with_parent(tree, statement) {
        statement = tree.parent(statement);
    }

    // The reader must be in that statement, or in a later one in the same branch.
    let contains_reader = |node| tree.subtree(node).contains(&reader);
    let mut rest_of_branch = tree
        .following_siblings(statement)
        .filter(|sibling| !matches!(tree.kind(*sibling), "elif_clause" | "else_clause"));
    contains_reader(statement) || rest_of_branch.any(contains_reader)
}

/// Matches the assignment in `local x=1` and in `x=1 || exit`.
fn always_runs_with_parent(tree: &Tree<'_>, node: usize) -> bool {
    match tree.parent_kind(node) {
        "declaration_command" => true,
        "list" => tree.first_child(tree.parent(node)) == node,
        _ => false,
    }
}
