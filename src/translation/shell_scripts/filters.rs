//! Translates filters, such as `grep` and `awk`, that parse the output of `key_mgmt_util`.
//!
//! The filters are simulated on samples of the tool's output. They are translated only if they
//! test for success, or extract one number, in every sample.

use regex::{Captures, Regex, RegexBuilder};

use super::samples::{Sample, ToolOutput};
use kmu_hsm::settings::Firmware;

/// What the filters do with a sample: the sample, their output, and whether the last one succeeded.
type Outcome = (Sample, String, bool);

/// Translates a pipeline that filters `key_mgmt_util` output into one that filters JSON.
/// `is_status_used` is true if the script depends on the pipeline's exit status.
///
/// Returns `None` if the command or a filter can't be simulated, or if no translation gives the same
/// result for every sample.
pub fn translate(
    output: &ToolOutput,
    filters: &[Vec<String>],
    is_status_used: bool,
) -> Option<String> {
    let simulate = |firmware| -> Option<Vec<Outcome>> {
        let outcome = |sample: Sample| {
            run(filters, sample.text.clone()).map(|(text, is_found)| (sample, text, is_found))
        };
        output.samples(firmware)?.into_iter().map(outcome).collect()
    };
    let outcomes = simulate(Firmware::Later)?;
    if outcomes.iter().all(|(_, text, _)| text.is_empty()) {
        return success_test(output.command, &outcomes, &simulate(Firmware::First)?);
    }
    extraction(&outcomes, is_status_used)
}

/// Translates filters that only check whether the command succeeded, as `grep -q` can. `classic` has
/// the outcomes for the older dialect, in which the same pattern may test something else.
fn success_test(command: &str, outcomes: &[Outcome], classic: &[Outcome]) -> Option<String> {
    let on_success = outcomes.first()?.2;
    let agrees = |(sample, _, is_found): &Outcome| *is_found == (sample.succeeded == on_success);
    let is_constant = classic.windows(2).all(|pair| pair[0].2 == pair[1].2);
    // `cloudhsm-cli` exits with 0 even if no key matches. Missing JSON counts as a failed command.
    let test = match (command, on_success) {
        ("findSingleKey", true) => "(.[0].data.total_key_count? // 0) > 0",
        ("findSingleKey", false) => "(.[0].data.total_key_count? // 0) == 0",
        (_, true) => ".[0].error_code == 0",
        (_, false) => ".[0].error_code != 0",
    };
    (outcomes.iter().all(agrees) && (is_constant || classic.iter().all(agrees)))
        .then(|| format!("jq -se '{test}' > /dev/null"))
}

/// Translates filters that print one of the sample's numbers, and nothing after a failure.
fn extraction(outcomes: &[Outcome], is_status_used: bool) -> Option<String> {
    let (sample, text, _) = outcomes.first()?;
    let split = |(path, number): &(&'static str, u64)| {
        text.split_once(&number.to_string()).map(|around| (*path, around))
    };
    let (path, (before, after)) = sample.values.iter().find_map(split)?;
    let prints_number = |(sample, text, _): &Outcome| {
        let value = sample.values.iter().find(|(other, _)| *other == path);
        *text == value.map_or_else(String::new, |(_, number)| format!("{before}{number}{after}"))
    };
    // `before` and `after` go into a single-quoted `printf` format, so they can't contain `%`, `'`
    // or a backslash. A digit in them may belong to another value.
    let is_unsafe = |it: char| it.is_ascii_digit() || "%'\\".contains(it);
    if !outcomes.iter().all(prints_number) || [before, after].concat().contains(is_unsafe) {
        return None;
    }
    let end = if !is_status_used || outcomes.iter().all(|(.., is_found)| *is_found) {
        ""
    } else if outcomes.iter().all(|(sample, _, is_found)| sample.succeeded == *is_found) {
        " | grep ."
    } else {
        return None;
    };
    let format = format!("{before}%d{after}").replace('\n', "\\n");
    Some(format!("jq -r '{path}' | xargs -r printf '{format}'{end}"))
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
