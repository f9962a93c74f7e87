//! Placeholders such as `<app user>`, which stand for values that a runbook's reader supplies.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::prose::is_variable_name;

/// The TODO for a placeholder that can't become a variable.
pub const UNRESOLVED: &str = "Replace the placeholder with a value or a variable.";

/// Variables that shells, login programs or the tools already set or read.
const RESERVED: &str = "BASH CDPATH CLOUDHSM_PIN CLOUDHSM_ROLE COLUMNS DISPLAY EDITOR ENV EUID GID \
    GROUP GROUPS HISTFILE HOME HOST HOSTNAME HOSTTYPE IFS LANG LANGUAGE LINENO LINES LOGNAME MAIL \
    NAME OLDPWD OPTARG OPTIND OSTYPE PAGER PATH PPID PS1 PS2 PS4 PWD RANDOM REPLY SECONDS SHELL \
    SHELLOPTS SHLVL TEMP TERM TMOUT TMP TMPDIR TZ UID USER USERNAME VISUAL";

const RESERVED_PREFIXES: [&str; 8] =
    ["BASH_", "DYLD_", "KMU_", "LC_", "LD_", "SSH_", "SUDO_", "XDG_"];

/// Matches a placeholder: text in angle brackets. To rule out most shell redirections, the text
/// can't start or end with whitespace, or start with `(`.
static ANY: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"<[^<>\s(]([^<>]*[^<>\s])?>").ok());

/// Matches a placeholder whose text can serve as a variable name, such as `<app user>`.
static NAMED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"<([A-Za-z][A-Za-z0-9 _-]*)>").ok());

/// A temporary delimiter around variable names while a line is being escaped. NUL doesn't normally
/// occur in text.
const MARK: &str = "\0";

/// Whether a command contains a placeholder. The text of a here-document doesn't count.
pub fn contains_placeholder(command: &str) -> bool {
    let before_heredoc = command.split("<<").next().unwrap_or_default();
    ANY.as_ref().is_some_and(|pattern| pattern.is_match(before_heredoc))
}

/// Returns whether a placeholder is left in a translated command. This includes an uppercase
/// variable in single quotes, such as `'$USER_NAME'`, which the shell wouldn't expand.
pub fn has_leftover_placeholder(command: &str) -> bool {
    let mut single_quoted = command.split('\'').skip(1).step_by(2);
    contains_placeholder(command) || single_quoted.any(is_uppercase_variable)
}

fn is_uppercase_variable(text: &str) -> bool {
    let name = text.strip_prefix('$').unwrap_or_default().trim_matches(['{', '}']);
    is_variable_name(name) && !name.contains(char::is_lowercase)
}

/// Tracks the shell variables in a runbook, including those that replace placeholders.
#[derive(Default)]
pub struct Variables {
    /// Variables that the runbook's reader must set.
    pub required: BTreeSet<String>,
    /// Variables that the runbook's own shell commands may set.
    assigned: BTreeSet<String>,
}

impl Variables {
    pub fn add_shell_command(&mut self, command: &str) {
        let words = command.split(|c: char| !c.is_alphanumeric() && !"_${".contains(c));
        self.assigned.extend(words.filter(|word| is_variable_name(word)).map(str::to_owned));
    }

    /// Escapes an SDK 3 command for a here-document, and replaces placeholders such as `<app user>`
    /// with variables such as `$APP_USER`. A word that is just a variable, such as `$PIN`, isn't
    /// escaped, but the `$` in `pa$word` is.
    pub fn heredoc_line(&mut self, line: &str) -> String {
        let Some(pattern) = NAMED.as_ref() else { return escaped(line) };
        // Put each variable's name between two marks, so that it survives the escaping.
        let marked = pattern.replace_all(line, |placeholder: &Captures<'_>| {
            format!("{MARK}{}{MARK}", self.for_placeholder(&placeholder[1]))
        });

        // Quote the expansions, whose values may contain spaces, unless the line has quotes.
        let quote = if line.contains(['"', '\'']) { "" } else { "\"" };
        let mut words = Vec::new();
        for word in marked.split(' ') {
            if word.contains(MARK) {
                words.push(format!("{quote}{}{quote}", with_expansions(word)));
            } else {
                words.push(self.plain_word(word));
            }
        }
        words.join(" ")
    }

    fn for_placeholder(&mut self, text: &str) -> String {
        let mut name = text.to_ascii_uppercase().replace([' ', '-'], "_");
        while is_reserved(&name) || self.is_set_by_runbook(&name) {
            name.insert_str(0, "HSM_");
        }
        self.required.insert(name.clone());
        name
    }

    fn is_set_by_runbook(&self, name: &str) -> bool {
        self.assigned.contains(name) && !self.required.contains(name)
    }

    fn plain_word(&mut self, word: &str) -> String {
        let name = word.strip_prefix('$').unwrap_or_default().trim_matches(['{', '}']);
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') {
            return escaped(word);
        }
        if is_variable_name(name) && !self.assigned.contains(name) {
            self.required.insert(name.to_owned());
        }
        word.to_owned()
    }
}

/// Escapes text so that a here-document leaves it unchanged.
pub fn escaped(text: &str) -> String {
    text.replace('\\', r"\\").replace('$', r"\$").replace('`', r"\`")
}

/// Turns each name between two [`MARK`]s into an expansion, and escapes the rest of `word`.
fn with_expansions(word: &str) -> String {
    let parts: Vec<_> = word.split(MARK).collect();
    // A word that is just one name needs no braces.
    if let ["", name, ""] = parts[..] {
        return format!("${name}");
    }

    let mut text = String::new();
    for (index, part) in parts.iter().enumerate() {
        let is_name = index % 2 == 1;
        if is_name {
            text += &format!("${{{part}}}");
        } else {
            text += &escaped(part);
        }
    }
    text
}

fn is_reserved(name: &str) -> bool {
    RESERVED.split(' ').any(|reserved| reserved == name)
        || RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}
