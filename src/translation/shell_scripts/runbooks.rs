//! Handles runbooks and notes, where one line starts an SDK 3 tool and the next lines show what to
//! type at its prompt. Those lines are converted to a here-document.

use std::collections::BTreeSet;

use regex::{Captures, Regex};

use super::encoding::CARRIAGE_RETURN;
use super::invocations::{LegacyTool, names_tool, session_tool};
use crate::translation::heredocs::{Flattened, Heredoc};
use crate::translation::{prompts, table};

/// What the old tools print after most commands.
const OUTPUT: [&str; 2] = ["HSM Return:", " on server "];

/// Whether a text has lines for a tool's prompt, and none of its output.
pub fn are_in(text: &str) -> bool {
    let mut lines = text.lines().map(after_shell_prompt);
    lines.any(|line| session_tool(line).is_some()) && !OUTPUT.iter().any(|it| text.contains(it))
}

/// Notes as a shell script.
#[derive(Default)]
pub struct Runbook {
    pub text: String,
    /// The variables for what the notes leave open, as in `-p <password>`.
    pub variables: BTreeSet<String>,
}

/// A text that stands for a word.
const PLACEHOLDER: &str = r"<([A-Za-z][A-Za-z0-9 _-]*)>";

/// The answers to questions of the tools.
const ANSWERS: [&str; 2] = ["y", "n"];

/// Words of the shell, and programs, that can take any words.
const SHELL_WORDS: &str = "aws case cat cd cp do docker echo else for git grep if kubectl logger ls mkdir \
                           mv printf read rm set ssh sudo touch unset until while";

/// Words with which sentences begin, and that name no program.
const FIRST_WORDS: &str = "add after afterwards before change check create delete finally first generate \
                           list log next note now open please run start step then use";

const FUNCTION_WORDS: &str =
    "a an and are as for from in into is of on our that the this to with your";

impl Runbook {
    /// Reads a text. It stays as it is if it has no lines for a tool's prompt.
    pub fn read(source: &str) -> Self {
        let mut runbook = Self::default();
        if !names_tool(source) {
            runbook.text = source.to_owned();
            return runbook;
        }
        let heredocs = Flattened::new(source).heredocs;
        let code = code_of_markdown(source, &heredocs);
        let is_text =
            |position| code.is_none() && heredocs.iter().any(|it| it.text.contains(&position));
        let (positions, lines): (Vec<_>, Vec<_>) = lines(code.as_deref().unwrap_or(source)).unzip();
        let (mut at, mut prose, mut has_session) = (0, Vec::new(), false);
        while let Some(line) = lines.get(at) {
            let call = after_shell_prompt(line);
            let tool = session_tool(call).filter(|_| !is_text(positions[at]));
            let length = tool.map_or(0, |tool| session_length(tool, &lines[at + 1..]));
            match length {
                0 if code.is_none() && is_prose(line) && !is_text(positions[at]) => {
                    prose.push(runbook.text.len());
                    runbook.text += line;
                }
                0 => runbook.text += line,
                _ => runbook.add_session(call, &lines[at + 1..=at + length]),
            }
            has_session |= length > 0;
            at += 1 + length;
        }
        if has_session && !source.starts_with("#!") {
            prose.iter().rev().for_each(|position| runbook.text.insert_str(*position, "# "));
        }
        runbook
    }

    fn add_session(&mut self, call: &str, lines: &[&str]) {
        // Comments aren't needed, and the shell would read their signs.
        let typed = lines.iter().map(|line| if is_comment(line) { "" } else { typed(line) });
        let mut typed = typed.collect::<Vec<_>>().join("\n");
        if let Ok(placeholder) = Regex::new(PLACEHOLDER) {
            let replaced = placeholder.replace_all(&typed, |found: &Captures<'_>| {
                let name = found[1].to_ascii_uppercase().replace([' ', '-'], "_");
                self.variables.insert(name.clone());
                format!("${name}")
            });
            typed = replaced.into_owned();
        }
        let typed: Vec<_> = typed.lines().map(escaped).collect();
        let mut end = String::from("END");
        while typed.contains(&end) {
            end.push('_');
        }
        self.text += &format!("{call} <<{end}\n{}\n{end}\n", typed.join("\n"));
    }
}

/// The lines of a text, with their places in it.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut end = 0;
    text.split_inclusive('\n').map(move |line| {
        end += line.len();
        (end - line.len(), line)
    })
}

fn trimmed(line: &str) -> &str {
    line.trim_matches(|it: char| it.is_whitespace() || it == CARRIAGE_RETURN)
}

/// A line for a here-document. Only variables that are whole words are ones.
fn escaped(line: &str) -> String {
    let is_variable = |word: &str| {
        let name = word.strip_prefix('$').unwrap_or_default().trim_matches(['{', '}']);
        !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
    };
    let characters = |word: &str| word.replace('\\', r"\\").replace('$', r"\$").replace('`', r"\`");
    let word = |word: &str| if is_variable(word) { word.to_owned() } else { characters(word) };
    line.split(' ').map(word).collect::<Vec<_>>().join(" ")
}

/// Whether a line is a title or a sentence, and no command.
fn is_prose(line: &str) -> bool {
    let text = trimmed(line);
    let sentence = prompts::after_bullet(text).unwrap_or(text);
    let is_plain = |letter: char| letter.is_alphabetic() || "'’,:-".contains(letter);
    let first = sentence.split_once(' ').map(|(first, _)| first);
    sentence.starts_with(char::is_uppercase) && first.is_some_and(|it| it.chars().all(is_plain))
        || is_remark(sentence)
}

/// Whether a text has only plain words, and something that sentences have and commands don't.
fn is_remark(text: &str) -> bool {
    let is_plain = |letter: char| letter.is_alphanumeric() || " '’,:".contains(letter);
    let is_among = |list: &str, word: &str| list.split(' ').any(|it| it.eq_ignore_ascii_case(word));
    let words: Vec<_> = text.split([' ', ',', ':', '.']).filter(|it| !it.is_empty()).collect();
    let Some(first) = words.first() else { return false };
    let is_command = is_among(SHELL_WORDS, first)
        || table::is_known(first)
        || *first == "then" && words.get(1).is_some_and(|next| is_among(SHELL_WORDS, next));
    let is_sentence = text.ends_with(|it: char| ".:".contains(it)) && !text.ends_with(" .")
        || is_among(FIRST_WORDS, first) && words.len() > 1
        || words.windows(2).any(|pair| is_among(FUNCTION_WORDS, pair[0]) && pair[1].len() > 1);
    text.trim_end_matches(['.', '!']).chars().all(is_plain) && !is_command && is_sentence
}

/// A line for a tool, without its prompt.
fn typed(line: &str) -> &str {
    prompts::after_prompt(trimmed(line)).unwrap_or(trimmed(line))
}

/// Whether a line among those for a tool is meant for people.
fn is_comment(line: &str) -> bool {
    let text = typed(line);
    text.starts_with('#') || is_remark(prompts::after_bullet(text).unwrap_or(text))
}

/// A command for the shell, without its prompt.
fn after_shell_prompt(line: &str) -> &str {
    let line = prompts::after_bullet(trimmed(line)).unwrap_or(trimmed(line));
    ["$ ", "# "].iter().find_map(|prompt| line.strip_prefix(prompt)).map_or(line, str::trim_start)
}

/// The number of lines that are typed at the tool's prompt.
fn session_length(tool: LegacyTool, lines: &[&str]) -> usize {
    let name = |line: &&str| typed(line).split(' ').next().unwrap_or_default().to_owned();
    let first =
        lines.iter().filter(|line| !is_comment(line)).map(name).find(|name| !name.is_empty());
    // The shell has commands such as `exit` and `sign`, too.
    let is_clear = |name: &String| name.contains(|it: char| it == '_' || it.is_uppercase());
    if !first.is_some_and(|name| is_clear(&name) && table::is_known(&name)) {
        return 0;
    }
    let (mut length, mut in_server_mode) = (0, false);
    for (at, line) in lines.iter().enumerate() {
        if session_tool(after_shell_prompt(line)).is_some() {
            break;
        }
        if is_comment(line) {
            continue;
        }
        let name = name(line);
        let is_end = ["exit", "quit"].contains(&&*name);
        if is_end && !(tool == LegacyTool::Users && in_server_mode) {
            return at + 1;
        }
        in_server_mode = name == "server" || in_server_mode && !is_end;
        if table::is_known(&name) || ANSWERS.contains(&&*name) {
            length = at + 1;
        }
    }
    length
}

/// The code blocks of a text in Markdown, with comments for the lines around them; `None` for other
/// texts.
fn code_of_markdown(source: &str, heredocs: &[Heredoc]) -> Option<String> {
    let mut fences = lines(source).filter(|(_, line)| is_fence(line) || line.contains("<pre>"));
    let (first, _) = fences.next()?;
    let is_text = heredocs.iter().any(|it| it.text.contains(&first));
    if source.starts_with("#!") || is_text || fences.next().is_none() {
        return None;
    }
    let mut is_code = false;
    let line = |line: &str| {
        let (begins, ends) = (line.contains("<pre>"), line.contains("</pre>"));
        if is_fence(line) {
            is_code = !is_code;
            return String::from("\n");
        }
        is_code |= begins;
        let text = match trimmed(line) {
            "" => String::new(),
            _ if begins || ends => unescaped(line),
            _ if is_code => line.to_owned(),
            text => format!("# {}", text.trim_start_matches(['#', ' '])),
        };
        is_code &= !ends;
        text + "\n"
    };
    Some(source.lines().map(line).collect())
}

fn is_fence(line: &str) -> bool {
    line.trim_start().starts_with("```")
}

/// A line of HTML as a text.
fn unescaped(line: &str) -> String {
    let characters = [("<pre>", ""), ("</pre>", ""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    characters.iter().fold(line.to_owned(), |line, (html, text)| line.replace(html, text))
}
