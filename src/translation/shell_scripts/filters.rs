//! Translates filters, such as `grep` and `awk`, that parse the output of `key_mgmt_util`.
//!
//! The filters are simulated on sample output in which each value of interest is a unique number,
//! such as 7000001 for a new key's handle. The number that comes out shows which JSON field the
//! translation must read.

use regex::{Captures, Regex, RegexBuilder};

/// The placeholder numbers in `SAMPLES`, such as 7000001 for a key handle. Each is paired with the
/// `jq` path of that value in the output of `cloudhsm-cli`.
const JSON_PATHS: [(&str, &str); 4] = [
    ("7000001", ".data.key?[\"key-reference\"]"),
    ("7000002", ".data.public_key?[\"key-reference\"]"),
    ("7000003", ".data.private_key?[\"key-reference\"]"),
    ("7000004", ".data.total_key_count?"),
];

/// Sample output: the command, the function named in its result line, and the text before that
/// line. A command whose output varies has several entries.
const SAMPLES: [(&str, &str, &str); 11] = [
    ("genSymKey", "Cfm3GenerateSymmetricKey", "\tSymmetric Key Created.  Key Handle: 7000001"),
    ("genRSAKeyPair", "Cfm3GenerateKeyPair", PAIR),
    ("genECCKeyPair", "Cfm3GenerateKeyPair", PAIR),
    ("importPubKey", "Cfm3CreatePublicKey", "Public Key Handle: 7000001 "),
    ("findKey", "Cfm3FindKey", "\tTotal number of keys present: 7000004"),
    ("findKey", "Cfm3FindKey", FOUND),
    ("findSingleKey", "Cfm3FindSingleKey", ""),
    ("deleteKey", "Cfm3DeleteKey", ""),
    ("setAttribute", "Cfm3SetAttribute", ""),
    ("exportPubKey", "Cfm3ExportPubKey", ""),
    ("verify", "Cfm3Verify", ""),
];

const PAIR: &str =
    "\tCfm3GenerateKeyPair:    public key handle: 7000002    private key handle: 7000003";

const FOUND: &str = "\tTotal number of keys present: 7000004\n\n\
    \tNumber of matching keys from start index 0::1\n\n\tHandles of matching keys:\n\t6, 7";

/// The banner that `key_mgmt_util` prints at startup.
const START: &str = "\n\tCfm3Initialize() returned app id : 01000000 \n\n\tsession_handle 1000000 \n\n\
    \tCurrent FIPS mode is: 00000002\n";

/// Describes a `key_mgmt_util` call in enough detail to simulate its output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolOutput {
    pub command: &'static str,
    /// Whether the call includes a login, which prints its own result line.
    pub logs_in: bool,
}

/// Translates a pipeline that filters `key_mgmt_util` output into one that filters JSON.
/// `is_status_used` is true if the script depends on the pipeline's exit status.
///
/// Returns `None` if the command isn't in `SAMPLES`, if a filter is unsupported, or if no
/// translation gives the same result for the sample output.
pub fn translate(
    output: &ToolOutput,
    filters: &[Vec<String>],
    is_status_used: bool,
) -> Option<String> {
    let ToolOutput { command, logs_in } = *output;
    let result = |function: &str, code: &str, end: &str, text: &str| {
        let nodes =
            [0, 1].map(|node| format!("\tNode id {node} status: 0x000000{code} : {text}\n"));
        format!(
            "\n\t{function} returned: 0x{code} {end}{text}\n\n\tCluster Status:\n{}",
            nodes.concat()
        )
    };
    let success = |function: &str| result(function, "00", ": ", "HSM Return: SUCCESS");
    let failure = |function: &str| result(function, "a3", "\n\n\t", "HSM Error: RET");
    let login = if logs_in { success("Cfm3LoginHSM") } else { String::new() };
    let begin = format!("{START}{login}Command: {command}  \n");
    let (_, function, _) = SAMPLES.iter().find(|(name, ..)| *name == command)?;
    let texts = SAMPLES.iter().filter(|(name, ..)| *name == command).map(|(.., text)| text);
    let mut successes =
        texts.map(|text| run(filters, format!("{begin}\n{text}\n{}", success(function))));
    let first = successes.next()?;
    if !successes.all(|other| other == first) {
        return None;
    }
    let (text, is_found) = first?;
    let mut failures = vec![run(filters, begin + &failure(function))?];
    if logs_in {
        failures.push(run(filters, START.to_owned() + &failure("Cfm3LoginHSM"))?);
    }
    if text.is_empty() && failures.iter().all(|(text, found)| text.is_empty() && *found != is_found)
    {
        // The filters act as a success check, like `grep -q`. Have `jq` check the JSON, because
        // `cloudhsm-cli` exits with 0 even if no key matches. Missing JSON counts as a failed
        // command.
        let test = match (command, is_found) {
            ("findSingleKey", true) => "(.[0].data.total_key_count? // 0) > 0",
            ("findSingleKey", false) => "(.[0].data.total_key_count? // 0) == 0",
            (_, true) => ".[0].error_code == 0",
            (_, false) => ".[0].error_code != 0",
        };
        return Some(format!("jq -se '{test}' > /dev/null"));
    }
    let (number, position) = JSON_PATHS.iter().find(|(number, _)| text.contains(number))?;
    let (before, after) = text.split_once(number)?;
    // `before` and `after` go into a single-quoted `printf` format, so they can't contain `%`, `'`
    // or a backslash. They can't contain digits either, which would be values copied from
    // `SAMPLES`.
    let is_unsafe = |it: char| it.is_ascii_digit() || "%'\\".contains(it);
    if [before, after].concat().contains(is_unsafe)
        || failures.iter().any(|(text, _)| !text.trim().is_empty())
    {
        return None;
    }
    let format = format!("{before}%d{after}").replace('\n', "\\n");
    let fails = is_status_used && failures.iter().any(|(_, is_found)| !is_found);
    let end = if fails { " | grep ." } else { "" };
    Some(format!("jq -r '{position}' | xargs -r printf '{format}'{end}"))
}

/// Simulates `filters` on `text`. Returns their output and whether the last one succeeded, or
/// `None` if a filter isn't supported.
fn run(filters: &[Vec<String>], mut text: String) -> Option<(String, bool)> {
    let mut is_found = true;
    for filter in filters {
        let words: Vec<&str> = filter.iter().map(String::as_str).collect();
        let lines = || text.lines();
        let first = |line: Option<&str>| line.into_iter().map(str::to_owned).collect();
        is_found = true;
        let printed: Vec<String> = match words.as_slice() {
            ["grep", options @ .., pattern] => {
                let found = grep(options, pattern, &text)?;
                is_found = !found.is_empty();
                let is_quiet = options.iter().any(|option| option.contains('q'));
                // Drop empty matches, such as those of `[0-9]*`, because `grep -o` doesn't print
                // them.
                found.into_iter().filter(|part| !is_quiet && !part.is_empty()).collect()
            }
            ["awk", program] => awk(" ", program, &text)?,
            ["awk", "-F", separator, program] => awk(separator, program, &text)?,
            ["awk", separator, program] => awk(separator.strip_prefix("-F")?, program, &text)?,
            ["cut", options @ ..] => cut(&options.concat(), &text)?,
            ["sed", options @ .., program] => sed(options, program, &text)?,
            ["head", "-1" | "-n1"] | ["head", "-n", "1"] => first(lines().next()),
            ["tail", "-1" | "-n1"] | ["tail", "-n", "1"] => first(lines().next_back()),
            ["tr", "-d", set] => {
                let set = set.replace("[:space:]", " \t\r\n").replace("\\n", "\n");
                // Ranges, other character classes and other escapes aren't supported.
                if set.contains(['-', '[', '\\']) {
                    return None;
                }
                text = text.replace(|it| set.contains(it), "");
                continue;
            }
            ["tr", "-dc" | "-cd", "0-9" | "[:digit:]"] => {
                text = text.replace(|it: char| !it.is_ascii_digit(), "");
                continue;
            }
            _ => return None,
        };
        text = printed.iter().map(|line| format!("{line}\n")).collect();
    }
    Some((text, is_found))
}

/// Simulates `grep`, returning the matching lines, or only the matches with `-o`.
fn grep(options: &[&str], pattern: &str, text: &str) -> Option<Vec<String>> {
    let is_known =
        |it: &&str| it.starts_with('-') && it[1..].chars().all(|it| "EPioq".contains(it));
    if !options.iter().all(is_known) || pattern.starts_with('-') {
        return None;
    }
    let has = |letter: char| options.iter().any(|option| option.contains(letter));
    // The `regex` crate has no `\K` or lookbehind, so emulate them with a capture group.
    let look_behind = || pattern.strip_prefix("(?<=")?.split_once(')');
    let pattern = match pattern.split_once(r"\K").or_else(look_behind) {
        Some((before, found)) if has('P') => format!("(?:{before})({found})"),
        _ if has('P') || has('E') => format!("({pattern})"),
        _ => format!("({})", from_basic_regex(pattern)?),
    };
    let pattern = RegexBuilder::new(&pattern).case_insensitive(has('i')).build().ok()?;
    let lines = text.lines().filter(|line| pattern.is_match(line));
    if !has('o') {
        return Some(lines.map(str::to_owned).collect());
    }
    let parts = lines.flat_map(|line| pattern.captures_iter(line));
    Some(parts.map(|found| found[1].to_owned()).collect())
}

/// Simulates `awk -F X '/PATTERN/ {print $N}'`.
fn awk(separator: &str, program: &str, text: &str) -> Option<Vec<String>> {
    let form = Regex::new(r"^ *(?:/([^/]*)/)? *\{ *print +\$([1-9][0-9]*|NF) *;? *\} *$").ok()?;
    let parts = form.captures(program)?;
    let pattern = Regex::new(parts.get(1).map_or("", |it| it.as_str())).ok()?;
    // A separator of several characters is a regular expression. Only literals are supported.
    if separator.len() != 1 && regex::escape(separator) != separator {
        return None;
    }
    let field = |line: &str| {
        let fields: Vec<&str> = match separator {
            " " => line.split_whitespace().collect(),
            _ => line.split(separator).collect(),
        };
        let number = parts[2].parse().unwrap_or(fields.len());
        let field = number.checked_sub(1).and_then(|at| fields.get(at));
        field.copied().unwrap_or_default().to_owned()
    };
    Some(text.lines().filter(|line| pattern.is_match(line)).map(field).collect())
}

/// Simulates `cut -d X -f N`. A line that doesn't contain `X` is printed unchanged.
fn cut(options: &str, text: &str) -> Option<Vec<String>> {
    let parts = Regex::new("^-d(.)-f([1-9])$").ok()?.captures(options)?;
    let (separator, number) = (&parts[1], parts[2].parse::<usize>().ok()?);
    let field = |line: &str| match line.contains(separator) {
        true => line.split(separator).nth(number - 1).unwrap_or_default().to_owned(),
        false => line.to_owned(),
    };
    Some(text.lines().map(field).collect())
}

/// Simulates `sed 's/PATTERN/TEXT/'` and `sed -n 's/PATTERN/TEXT/p'`.
fn sed(options: &[&str], program: &str, text: &str) -> Option<Vec<String>> {
    let parts: Vec<&str> = program.split('/').collect();
    let ["s", pattern, new, flag @ ("" | "p")] = parts.as_slice() else { return None };
    let (pattern, is_quiet) = match options {
        [] => (from_basic_regex(pattern)?, false),
        ["-n"] => (from_basic_regex(pattern)?, true),
        ["-E" | "-r"] => ((*pattern).to_owned(), false),
        ["-nE" | "-nr"] | ["-n", "-E" | "-r"] => ((*pattern).to_owned(), true),
        _ => return None,
    };
    let new = new.replace(r"\1", "\0");
    // Give up on `sed` features that aren't simulated, such as `&` (the whole match) in the
    // replacement.
    if is_quiet != (*flag == "p") || new.contains(['&', '$', '\\']) {
        return None;
    }
    let (pattern, new) = (Regex::new(&pattern).ok()?, new.replace('\0', "${1}"));
    let lines = text.lines().filter(|line| !is_quiet || pattern.is_match(line));
    Some(lines.map(|line| pattern.replace(line, &new).into_owned()).collect())
}

/// Converts a POSIX basic regular expression to the syntax of the `regex` crate. The two escape
/// `+?|(){}` in opposite ways, so `\(a\)+` becomes `(a)\+`.
fn from_basic_regex(pattern: &str) -> Option<String> {
    let characters = Regex::new(r"(\\?)([+?|(){}])").ok()?;
    let other = |found: &Captures<'_>| match &found[1] {
        "" => format!(r"\{}", &found[2]),
        _ => found[2].to_owned(),
    };
    Some(characters.replace_all(pattern, other).into_owned())
}
