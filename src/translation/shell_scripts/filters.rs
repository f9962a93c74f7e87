//! Translates filters, such as `grep` and `awk`, that parse the output of `key_mgmt_util`.
//!
//! The filters are simulated on samples of the tool's output. They are translated only if they
//! test for success, or extract one number, in every sample.

use std::fmt::Display;

use regex::{Captures, Regex, RegexBuilder};
use regex_syntax::ast::Ast;
use regex_syntax::ast::parse::Parser;

use super::samples::{Sample, ToolOutput};
use kmu_hsm::settings::Firmware;

/// What a filter, or a pipeline of them, produces.
struct Filtered {
    text: String,
    /// Whether the last filter exited with 0.
    succeeded: bool,
}

/// A run of the filters on one sample.
struct Simulation {
    sample: Sample,
    result: Filtered,
}

impl Simulation {
    /// Whether the filters succeeded or failed together with the tool's command.
    fn mirrors_status(&self) -> bool {
        self.result.succeeded == self.sample.succeeded
    }
}

/// Translates a pipeline that filters `key_mgmt_util` output into one that filters JSON.
/// `is_status_used` is true if the script depends on the pipeline's exit status.
///
/// Returns `None` if the command or a filter can't be simulated, or if no translation gives the
/// same result for every sample.
pub fn translate(
    output: &ToolOutput,
    filters: &[Vec<String>],
    is_status_used: bool,
) -> Option<String> {
    let runs = simulate(output, filters, Firmware::Later)?;
    // Filters that never print anything can only be a test, such as `grep -q`.
    if runs.iter().all(|run| run.result.text.is_empty()) {
        let classic_runs = simulate(output, filters, Firmware::First)?;
        return success_test(output.command, &runs, &classic_runs);
    }
    extraction(&runs, is_status_used)
}

/// Runs the filters on each sample, starting with a successful command's. Returns `None` if the
/// command or a filter isn't supported.
fn simulate(
    output: &ToolOutput,
    filters: &[Vec<String>],
    firmware: Firmware,
) -> Option<Vec<Simulation>> {
    let mut runs = Vec::new();
    for sample in output.samples(firmware)? {
        let mut result = Filtered { text: sample.text.clone(), succeeded: true };
        for filter in filters {
            result = run_filter(filter, &result.text)?;
        }
        runs.push(Simulation { sample, result });
    }
    Some(runs)
}

/// Translates filters that only check whether the command succeeded, as `grep -q` can. `classic`
/// has the runs for the older dialect, in which the same pattern may test something else.
fn success_test(command: &str, runs: &[Simulation], classic: &[Simulation]) -> Option<String> {
    // The filters must either always mirror the command's status, or always invert it.
    let tests_for_success = runs.first()?.mirrors_status();
    let is_consistent = |run: &Simulation| run.mirrors_status() == tests_for_success;
    if !runs.iter().all(is_consistent) {
        return None;
    }

    // The same goes for the older dialect, unless the filters always give one result there.
    let varies_in_classic = classic.iter().any(|run| run.result.succeeded)
        && classic.iter().any(|run| !run.result.succeeded);
    if varies_in_classic && !classic.iter().all(is_consistent) {
        return None;
    }

    // `cloudhsm-cli` exits with 0 even if no key matches. Missing JSON counts as a failed command.
    let test = match command {
        "findSingleKey" if tests_for_success => "(.[0].data.total_key_count? // 0) > 0",
        "findSingleKey" => "(.[0].data.total_key_count? // 0) == 0",
        _ if tests_for_success => ".[0].error_code == 0",
        _ => ".[0].error_code != 0",
    };
    Some(format!("jq -se '{test}' > /dev/null"))
}

/// Translates filters that print one of the sample's numbers, and nothing after a failure.
fn extraction(runs: &[Simulation], is_status_used: bool) -> Option<String> {
    let template = Template::infer(runs.first()?)?;
    if runs.iter().any(|run| run.result.text != template.render(&run.sample)) {
        return None;
    }

    // `before` and `after` go into a single-quoted `printf` format, so they can't contain `%`, `'`
    // or a backslash. A digit in them may belong to another value.
    let Template { path, before, after } = template;
    let is_unsafe = |c: char| c.is_ascii_digit() || "%'\\".contains(c);
    if before.contains(is_unsafe) || after.contains(is_unsafe) {
        return None;
    }
    let format = format!("{before}%d{after}").replace('\n', "\\n");
    let pipeline = format!("jq -r '{path}' | xargs -r printf '{format}'");

    // If the script uses the exit status, the new pipeline must fail when the old one did.
    if !is_status_used || runs.iter().all(|run| run.result.succeeded) {
        Some(pipeline)
    } else if runs.iter().all(Simulation::mirrors_status) {
        // `grep .` fails if there is no output, as the old filters did.
        Some(pipeline + " | grep .")
    } else {
        None
    }
}

/// Output that consists of one number with fixed text around it.
struct Template<'a> {
    /// The number's `jq` path in the output of `cloudhsm-cli`.
    path: &'static str,
    before: &'a str,
    after: &'a str,
}

impl<'a> Template<'a> {
    /// Finds one of the sample's numbers in what the filters printed.
    fn infer(run: &'a Simulation) -> Option<Self> {
        run.sample.values.iter().find_map(|(path, number)| {
            let (before, after) = run.result.text.split_once(&number.to_string())?;
            Some(Self { path, before, after })
        })
    }

    fn render(&self, sample: &Sample) -> String {
        match sample.values.iter().find(|(path, _)| *path == self.path) {
            Some((_, number)) => format!("{}{number}{}", self.before, self.after),
            None => String::new(),
        }
    }
}

/// Simulates one filter on `text`. Returns `None` if the filter isn't supported.
fn run_filter(filter: &[String], text: &str) -> Option<Filtered> {
    let words: Vec<&str> = filter.iter().map(String::as_str).collect();
    let printed = match words.as_slice() {
        // Only `grep` can fail.
        ["grep", options @ .., pattern] => return grep(options, pattern, text),
        ["awk", program] => awk(" ", program, text)?,
        ["awk", "-F", separator, program] => awk(separator, program, text)?,
        ["awk", separator, program] => awk(separator.strip_prefix("-F")?, program, text)?,
        ["cut", options @ ..] => cut(&options.concat(), text)?,
        ["sed", options @ .., program] => sed(options, program, text)?,
        ["head", "-1" | "-n1"] | ["head", "-n", "1"] => join_lines(text.lines().take(1)),
        ["tail", "-1" | "-n1"] | ["tail", "-n", "1"] => join_lines(text.lines().rev().take(1)),
        ["tr", "-d", set] => delete_characters(set, text)?,
        ["tr", "-dc" | "-cd", "0-9" | "[:digit:]"] => {
            text.chars().filter(char::is_ascii_digit).collect()
        }
        _ => return None,
    };
    Some(Filtered { text: printed, succeeded: true })
}

fn join_lines(lines: impl IntoIterator<Item = impl Display>) -> String {
    lines.into_iter().map(|line| format!("{line}\n")).collect()
}

/// Simulates `tr -d SET`.
fn delete_characters(set: &str, text: &str) -> Option<String> {
    let set = set.replace("[:space:]", " \t\r\n").replace("\\n", "\n");
    // Ranges, other character classes and other escapes aren't supported.
    if set.contains(['-', '[', '\\']) {
        return None;
    }
    Some(text.replace(|c| set.contains(c), ""))
}

/// Simulates `grep` with the options `-E`, `-P`, `-i`, `-o` and `-q`.
fn grep(options: &[&str], pattern: &str, text: &str) -> Option<Filtered> {
    let mut flags = String::new();
    for option in options {
        flags += option.strip_prefix('-')?;
    }
    if !flags.chars().all(|flag| "EPioq".contains(flag)) || pattern.starts_with('-') {
        return None;
    }

    let regex = grep_regex(pattern, &flags)?;
    let mut matches = Vec::new();
    for line in text.lines() {
        if flags.contains('o') {
            matches.extend(regex.captures_iter(line).map(|groups| groups["printed"].to_owned()));
        } else if regex.is_match(line) {
            matches.push(line.to_owned());
        }
    }

    let succeeded = !matches.is_empty();
    // Drop empty matches, such as those of `[0-9]*`, because `grep -o` doesn't print them.
    matches.retain(|matched| !matched.is_empty());
    let printed = if flags.contains('q') { String::new() } else { join_lines(matches) };
    Some(Filtered { text: printed, succeeded })
}

/// Compiles a `grep` pattern, with the group `printed` around the part that `-o` prints.
/// Returns `None` if that group would change the pattern's meaning.
fn grep_regex(pattern: &str, flags: &str) -> Option<Regex> {
    // The `regex` crate supports neither `A\KB` nor `(?<=A)B`, so match `A` outside the group.
    let converted = if flags.contains('P')
        && let Some((before, printed)) = pattern.split_once(r"\K")
    {
        if !is_sequence(before) || !is_sequence(printed) {
            return None;
        }
        format!("{before}(?<printed>{printed})")
    } else if flags.contains('P')
        && let Some(lookbehind) = pattern.strip_prefix("(?<=")
    {
        let (before, printed) = lookbehind.split_once(')')?;
        if !is_valid(before) || !is_sequence(printed) {
            return None;
        }
        format!("(?:{before})(?<printed>{printed})")
    } else {
        let printed = if flags.contains(['P', 'E']) {
            pattern.to_owned()
        } else {
            from_basic_regex(pattern)?
        };
        if !is_valid(&printed) {
            return None;
        }
        format!("(?<printed>{printed})")
    };
    RegexBuilder::new(&converted).case_insensitive(flags.contains('i')).build().ok()
}

/// Whether `pattern` is valid by itself. An unbalanced one, such as `a)|(b`, may become valid in a
/// group.
fn is_valid(pattern: &str) -> bool {
    Parser::new().parse(pattern).is_ok()
}

/// Whether `pattern` is valid and has no top-level `|`, so that it can be joined to another one.
fn is_sequence(pattern: &str) -> bool {
    Parser::new().parse(pattern).is_ok_and(|ast| !matches!(ast, Ast::Alternation(_)))
}

/// Simulates `awk -F X '/PATTERN/ {print $N}'`.
fn awk(separator: &str, program: &str, text: &str) -> Option<String> {
    let form = r"^ *(?:/(?<pattern>[^/]*)/)? *\{ *print +\$(?<field>[1-9][0-9]*|NF) *;? *\} *$";
    let parts = Regex::new(form).ok()?.captures(program)?;
    let pattern = Regex::new(parts.name("pattern").map_or("", |group| group.as_str())).ok()?;
    // A separator of several characters is a regular expression. Only literals are supported.
    if separator.len() != 1 && regex::escape(separator) != separator {
        return None;
    }

    let lines = text.lines().filter(|line| pattern.is_match(line));
    Some(join_lines(lines.map(|line| awk_field(line, separator, &parts["field"]))))
}

/// Returns a field of `line`, or an empty string if it is missing. `field` is a number that counts
/// from 1, or `NF` for the last field.
fn awk_field<'a>(line: &'a str, separator: &str, field: &str) -> &'a str {
    let fields: Vec<&str> = match separator {
        " " => line.split_whitespace().collect(),
        _ => line.split(separator).collect(),
    };
    let selected = match field.parse::<usize>() {
        Ok(number) => fields.get(number - 1),
        Err(_) => fields.last(),
    };
    selected.copied().unwrap_or_default()
}

/// Simulates `cut -d X -f N`. A line that doesn't contain `X` is printed unchanged.
fn cut(options: &str, text: &str) -> Option<String> {
    let parts = Regex::new("^-d(?<separator>.)-f(?<field>[1-9])$").ok()?.captures(options)?;
    let separator = &parts["separator"];
    let number: usize = parts["field"].parse().ok()?;

    let fields = text.lines().map(|line| {
        if line.contains(separator) {
            line.split(separator).nth(number - 1).unwrap_or_default()
        } else {
            line
        }
    });
    Some(join_lines(fields))
}

/// Simulates `sed 's/PATTERN/TEXT/'` and `sed -n 's/PATTERN/TEXT/p'`.
fn sed(options: &[&str], program: &str, text: &str) -> Option<String> {
    let parts: Vec<&str> = program.split('/').collect();
    let ["s", pattern, replacement, flag @ ("" | "p")] = parts.as_slice() else { return None };
    let pattern = match options {
        [] | ["-n"] => from_basic_regex(pattern)?,
        ["-E" | "-r" | "-nE" | "-nr"] | ["-n", "-E" | "-r"] => (*pattern).to_owned(),
        _ => return None,
    };
    let is_quiet = options.iter().any(|option| option.starts_with("-n"));
    // `-n` and `p` are supported only together, where they select the matching lines.
    if is_quiet != (*flag == "p") {
        return None;
    }
    // `\1` is the only special sequence that is supported in the replacement.
    if replacement.replace(r"\1", "").contains(['&', '$', '\\']) {
        return None;
    }

    let regex = Regex::new(&pattern).ok()?;
    let replacement = replacement.replace(r"\1", "${1}");
    let lines = text.lines().filter(|line| !is_quiet || regex.is_match(line));
    Some(join_lines(lines.map(|line| regex.replace(line, &replacement))))
}

/// Converts a POSIX basic regular expression to the syntax of the `regex` crate. The two escape
/// `+?|(){}` in opposite ways, so `\(a\)+` becomes `(a)\+`.
fn from_basic_regex(pattern: &str) -> Option<String> {
    let characters = Regex::new(r"(\\?)([+?|(){}])").ok()?;
    let toggle_escape = |groups: &Captures<'_>| match &groups[1] {
        "" => format!(r"\{}", &groups[2]),
        _ => groups[2].to_owned(),
    };
    Some(characters.replace_all(pattern, toggle_escape).into_owned())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn grep_never_panics(pattern in r"([ax()|?]|\\[K()|]|\(\?<=){0,6}", option in "-o[EP]?") {
            grep(&[&option], &pattern, "abc\n");
        }
    }

    #[test]
    fn lookbehind_in_one_alternative_is_not_simulated() {
        for pattern in [r"a\Kb|c", r"c|a\Kb", "(?<=a)b|c"] {
            assert!(grep(&["-oP"], pattern, "abc\n").is_none(), "{pattern}");
        }
    }

    #[test]
    fn unbalanced_grep_pattern_is_not_simulated() {
        for (option, pattern) in
            [("-oE", "x)|(a"), ("-qE", "a)(b"), ("-o", r"x\)\|\(a"), ("-oP", r"a\Kx)|(b")]
        {
            assert!(grep(&[option], pattern, "abc\n").is_none(), "{pattern}");
        }
    }

    #[test]
    fn grep_prints_only_what_follows_the_lookbehind() {
        for pattern in
            [r"ab\Kc", r"(a)b\Kc", r"(x)?ab\K(c)", "(?<=ab)c", r"(x|b)\K[|c]", "(?<=x|b)c"]
        {
            assert_eq!(grep(&["-oP"], pattern, "abc\n").unwrap().text, "c\n", "{pattern}");
        }
    }

    #[test]
    fn grep_pattern_that_would_be_split_inside_a_group_is_not_simulated() {
        for pattern in ["(?<=(a)b)c", r"(a\Kb)c"] {
            assert!(grep(&["-oP"], pattern, "abc\n").is_none(), "{pattern}");
        }
    }
}
