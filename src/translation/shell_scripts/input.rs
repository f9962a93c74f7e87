//! Extracts the commands that a script feeds to an SDK 3 tool through a here-document, a
//! here-string, or a pipe from echo, printf or cat.

use std::ops::Range;

use crate::translation::line::{LineSyntax, is_literal};
use crate::translation::placeholders::escaped;
use crate::translation::syntax::{BLOCKS, Tree};
use crate::translation::values::unescaped;

/// The commands that a script feeds to a tool.
pub struct SessionInput {
    /// The commands, escaped as in a here-document: the shell expands each unescaped `$`.
    text: String,
    /// The syntax tree index of the redirection, such as `<<END`, or `None` if the commands are
    /// piped in.
    pub redirection: Option<usize>,
    /// The byte ranges to delete from the script once these commands are translated, such as the
    /// body of a here-document or the `echo … |` in front of `key_mgmt_util`.
    pub ranges: Vec<Range<usize>>,
    /// Whether the tool call is a statement of its own, with no redirection except for its standard
    /// input.
    pub is_alone: bool,
}

impl SessionInput {
    /// The input of `command`, or `None` if it isn't known statically or has several sources.
    pub fn from_command(tree: &Tree<'_>, command: usize) -> Option<Self> {
        let Connections { redirections, feeder, is_statement } = Connections::of(tree, command)?;
        let inputs: Vec<_> =
            redirections.iter().copied().filter(|node| redirects_stdin(tree, *node)).collect();
        let is_alone = is_statement && inputs.len() == redirections.len();

        let FedText { text, ranges } = match (feeder, inputs.as_slice()) {
            (Some(feeder), []) => FedText::from_pipe(tree, feeder, command)?,
            (None, &[redirection]) => FedText::from_redirection(tree, redirection)?,
            _ => return None,
        };
        Some(Self { text, redirection: inputs.first().copied(), ranges, is_alone })
    }

    /// Returns the commands, and whether they contain shell expansions such as `$key`. Commands
    /// without expansions are returned unescaped, exactly as the tool would read them.
    pub fn text(&self) -> (String, LineSyntax) {
        if !is_literal(&self.text) {
            return (self.text.clone(), LineSyntax::Expanded);
        }
        (unescaped(&self.text, |c| "$`\\\n".contains(c)), LineSyntax::Literal)
    }
}

/// Text that a script feeds to a command.
#[derive(Default)]
struct FedText {
    /// The text, escaped as in a here-document.
    text: String,
    /// The byte ranges of the script that supply it, such as the bodies of here-documents.
    ranges: Vec<Range<usize>>,
}

impl FedText {
    fn new(text: String) -> Self {
        Self { text, ranges: Vec::new() }
    }

    /// Evaluates the `feeder` in `feeder | command`.
    fn from_pipe(tree: &Tree<'_>, feeder: usize, command: usize) -> Option<Self> {
        // A comment between the two sides of the pipe would be lost.
        let between = tree.source.get(tree.range(feeder).end..tree.start(command))?;
        if between.contains('#') {
            return None;
        }

        let mut input = output_of(tree, feeder)?;
        let feeder_and_pipe = tree.start(feeder)..tree.start(command);
        input.ranges.insert(0, feeder_and_pipe);
        Some(input)
    }

    /// Evaluates a redirection of standard input. Its range includes the spaces before it.
    fn from_redirection(tree: &Tree<'_>, redirection: usize) -> Option<Self> {
        let mut input = supplied_by(tree, redirection)?;
        let start = tree.source[..tree.start(redirection)].trim_end_matches(' ').len();
        input.ranges.insert(0, start..tree.range(redirection).end);
        Some(input)
    }
}

/// The redirections and the pipe that apply to a command.
struct Connections {
    redirections: Vec<usize>,
    /// The statement whose output is piped into the command.
    feeder: Option<usize>,
    /// Whether the command, together with these, is a statement of its own in a block.
    is_statement: bool,
}

impl Connections {
    /// Walks up from `command`, because tree-sitter attaches the `<<END` in `a && tool <<END` to
    /// the whole list, and likewise for a pipeline. Returns `None` if the input passes through
    /// several pipes.
    fn of(tree: &Tree<'_>, command: usize) -> Option<Self> {
        let mut redirections: Vec<_> = tree.redirections(command).collect();
        let mut earlier_stages = Vec::new();
        let mut is_operand = false;

        let mut statement = command;
        loop {
            let parent = tree.parent(statement);
            match tree.kind(parent) {
                "redirected_statement" => redirections.extend(tree.redirections(parent)),
                "pipeline" => {
                    earlier_stages.extend(tree.parts(parent).take_while(|part| *part != statement));
                }
                "list" | "negated_command" => is_operand = true,
                _ => break,
            }
            // If another command follows, any outer redirections belong to that one.
            if tree.following_siblings(statement).any(|next| tree.nodes[next].role != "redirect") {
                break;
            }
            statement = parent;
        }

        if earlier_stages.len() > 1 {
            return None;
        }
        let is_statement = !is_operand && BLOCKS.contains(&tree.parent_kind(statement));
        Some(Self { redirections, feeder: earlier_stages.pop(), is_statement })
    }
}

/// Whether a redirection applies to standard input.
fn redirects_stdin(tree: &Tree<'_>, redirection: usize) -> bool {
    tree.text(redirection).trim_start_matches('0').starts_with('<')
}

/// The text that a redirection supplies, or `None` if it isn't known statically.
fn supplied_by(tree: &Tree<'_>, redirection: usize) -> Option<FedText> {
    let target = tree.parts(redirection).last()?;
    if let Some(heredoc) = tree.heredoc(redirection) {
        let mut text = tree.source[heredoc.text.clone()].to_owned();
        if heredoc.strips_tabs {
            text = text.split_inclusive('\n').map(|line| line.trim_start_matches('\t')).collect();
        }
        if !heredoc.is_expanded {
            text = escaped(&text);
        }
        let body_and_delimiter = heredoc.text.start..heredoc.end;
        return Some(FedText { text, ranges: vec![body_and_delimiter] });
    }

    if tree.kind(redirection) == "herestring_redirect" {
        Some(FedText::new(word(tree, target)? + "\n"))
    } else if tree.kind(target) == "process_substitution" {
        output_of(tree, target)
    } else {
        None
    }
}

/// The text that a statement prints, or `None` if it isn't known statically.
fn output_of(tree: &Tree<'_>, statement: usize) -> Option<FedText> {
    match tree.kind(statement) {
        "subshell" | "compound_statement" | "process_substitution" => {
            output_of_parts(tree, statement)
        }
        // With `||`, not every part runs.
        "list" if !tree.text(statement).contains("||") => output_of_parts(tree, statement),
        "command" => output_of_command(tree, statement, &[]),
        "redirected_statement" => {
            let redirections: Vec<_> = tree.redirections(statement).collect();
            output_of_command(tree, tree.first_child(statement), &redirections)
        }
        _ => None,
    }
}

fn output_of_parts(tree: &Tree<'_>, statement: usize) -> Option<FedText> {
    let mut combined = FedText::default();
    for part in tree.parts(statement) {
        let output = output_of(tree, part)?;
        combined.text += &output.text;
        combined.ranges.extend(output.ranges);
    }
    Some(combined)
}

/// Like [`output_of`], for a simple command. `outer_redirections` are those of its statement.
fn output_of_command(
    tree: &Tree<'_>,
    command: usize,
    outer_redirections: &[usize],
) -> Option<FedText> {
    let sets_variables = tree.parts(command).any(|part| tree.kind(part) == "variable_assignment");
    if tree.kind(command) != "command" || sets_variables {
        return None;
    }
    let mut words = tree.words(command);
    let name = tree.text(words.next()?);
    let arguments: Vec<_> = words.collect();

    let mut redirections: Vec<_> = tree.redirections(command).collect();
    redirections.extend(outer_redirections);
    match (name, redirections.as_slice()) {
        ("cat", &[input]) if arguments.is_empty() && redirects_stdin(tree, input) => {
            supplied_by(tree, input)
        }
        ("sleep" | "true" | ":", []) => Some(FedText::default()),
        ("echo", []) => echo(tree, &arguments).map(FedText::new),
        ("printf", []) => printf(tree, &arguments).map(FedText::new),
        _ => None,
    }
}

fn heredoc_words(tree: &Tree<'_>, nodes: &[usize]) -> Option<Vec<String>> {
    nodes.iter().map(|node| word(tree, *node)).collect()
}

/// Whether an expansion in the word at node `at` contains one of `characters`. `echo` and `printf`
/// see only the expansion's value, so their simulations must not interpret its text.
fn expansion_contains(tree: &Tree<'_>, at: usize, characters: &[char]) -> bool {
    const EXPANSIONS: [&str; 3] = ["command_substitution", "arithmetic_expansion", "expansion"];
    tree.subtree(at)
        .any(|node| EXPANSIONS.contains(&tree.kind(node)) && tree.text(node).contains(characters))
}

/// Simulates `echo` with the arguments at `nodes`. The result is escaped as in a here-document.
fn echo(tree: &Tree<'_>, nodes: &[usize]) -> Option<String> {
    let arguments = heredoc_words(tree, nodes)?;
    let option_count = arguments.iter().take_while(|argument| is_echo_option(argument)).count();
    let options = arguments[..option_count].concat();
    let mut text = arguments[option_count..].join(" ");
    if !options.contains('n') {
        text.push('\n');
    }

    // Shells differ in how `echo` treats backslashes and `-e`, so support those only in bash
    // scripts.
    let depends_on_shell = text.contains("\\\\") || options.contains('e');
    if depends_on_shell && !tree.is_bash() {
        return None;
    }

    if !options.contains('e') {
        return Some(text);
    }
    if nodes.iter().any(|node| expansion_contains(tree, *node, &['\\'])) {
        return None;
    }
    interpret_escapes(&text)
}

fn is_echo_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|flags| flags.chars().all(|flag| "neE".contains(flag)))
}

/// Simulates `printf`, which repeats its format for as long as that uses up values.
fn printf(tree: &Tree<'_>, nodes: &[usize]) -> Option<String> {
    if expansion_contains(tree, *nodes.first()?, &['%', '\\']) {
        return None;
    }

    let arguments = heredoc_words(tree, nodes)?;
    let mut values = arguments.iter().map(String::as_str);
    let format = interpret_escapes(values.next()?)?;

    let mut text = String::new();
    loop {
        let count_before = values.len();
        text += &format_once(&format, &mut values)?;
        let used_no_value = values.len() == count_before;
        if values.len() == 0 || used_no_value {
            return Some(text);
        }
    }
}

/// Fills in each `%s` and `%d` with the next value. Returns `None` for other conversions.
fn format_once<'a>(format: &str, values: &mut impl Iterator<Item = &'a str>) -> Option<String> {
    let mut text = String::new();
    let mut characters = format.chars();
    while let Some(character) = characters.next() {
        if character != '%' {
            text.push(character);
            continue;
        }
        match characters.next()? {
            '%' => text.push('%'),
            's' | 'd' => text += values.next().unwrap_or_default(),
            _ => return None,
        }
    }
    Some(text)
}

/// Interprets escape sequences such as `\n`, as `printf` and `echo -e` do.
fn interpret_escapes(text: &str) -> Option<String> {
    // Both sides are escaped for a here-document, so their literal backslashes are doubled.
    const SEQUENCES: [(&str, &str); 6] = [
        (r"\\n", "\n"),
        (r"\\t", "\t"),
        (r#"\\""#, "\""),
        (r"\\\\", r"\\"),
        (r"\$", r"\$"),
        (r"\`", r"\`"),
    ];

    let mut interpreted = String::new();
    let mut rest = text;
    while let Some(backslash) = rest.find('\\') {
        let (plain, escape) = rest.split_at(backslash);
        let (sequence, meaning) =
            SEQUENCES.into_iter().find(|(sequence, _)| escape.starts_with(sequence))?;
        interpreted += plain;
        interpreted += meaning;
        rest = &escape[sequence.len()..];
    }
    Some(interpreted + rest)
}

/// Returns the shell word at node `at` as it would be written in a here-document. Literal text is
/// escaped, and expansions such as `$key` are kept.
fn word(tree: &Tree<'_>, at: usize) -> Option<String> {
    let text = tree.text(at);
    match tree.kind(at) {
        "simple_expansion" | "expansion" => Some(text.to_owned()),
        "ansi_c_string" => {
            interpret_escapes(&escaped(text.strip_prefix("$'")?.strip_suffix('\'')?))
        }
        "concatenation" => tree.parts(at).map(|part| word(tree, part)).collect(),
        "string" => tree.string(at, &|part| Some(tree.text(part).to_owned()), &escaped),
        _ => tree.word(at).value.map(|value| escaped(&value)),
    }
}
