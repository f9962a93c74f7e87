//! Parses the `approveToken` template, a text file that lists token files and approvers.

use std::path::PathBuf;
use std::str::Lines;

use kmu_cluster_setup::typography;

/// The maximum number of approvals in a template.
pub const MAX_APPROVALS: usize = 20;

/// The maximum path length, in bytes.
const MAX_PATH: usize = 255;

/// The definition of a field in an `approveToken` template, such as `Approver Name: alice`.
#[derive(Debug)]
struct TemplateField {
    name: &'static str,
    /// The maximum length in bytes of a text value; `None` for a numeric field.
    max_length: Option<usize>,
}

impl TemplateField {
    fn accepts(&self, value: &str) -> bool {
        match self.max_length {
            Some(max_length) => value.len() <= max_length,
            None => to_number(value).is_some(),
        }
    }
}

const fn text(name: &'static str, max_length: usize) -> TemplateField {
    TemplateField { name, max_length: Some(max_length) }
}

const fn number(name: &'static str) -> TemplateField {
    TemplateField { name, max_length: None }
}

const APPROVAL_COUNT: &str = "Number of Approvals";

static HEADER: [TemplateField; 3] = [
    text("Token File Path", MAX_PATH),
    text("Multi Token File Path", MAX_PATH),
    number(APPROVAL_COUNT),
];

static APPROVAL: [TemplateField; 3] = [
    number("Approver Type"),
    text("Approver Name", kmu_hsm::user::MAX_NAME_LENGTH),
    text("Approval File", MAX_PATH),
];

/// The lines of a template for two approvers, shown by `help approveToken`.
pub const EXAMPLE: &[&str] = &[
    "Token File Path = token;",
    "Multi Token File Path = ;",
    "Number of Approvals = 2;",
    "Approver Type = 1;",
    "Approver Name = alice;",
    "Approval File = alice.sig;",
    "Approver Type = 1;",
    "Approver Name = bob;",
    "Approval File = bob.sig;",
];

#[derive(Debug, Default, PartialEq, Eq)]
pub struct ApprovalTemplate {
    /// The header's `Token File Path`, which names a file with a single token. Empty if not set.
    pub token_file: PathBuf,
    /// The template's `Multi Token File Path`, which names a file with one or more tokens. Empty if
    /// not set.
    pub multi_token_file: PathBuf,
    /// The template's `Number of Approvals` field, which may differ from the number actually
    /// listed.
    pub declared_approval_count: usize,
    /// The approvals listed in the template, up to its `Number of Approvals` and at most
    /// `MAX_APPROVALS`.
    pub approvals: Vec<ApproverEntry>,
    /// The name and value length, in bytes, of each field that was skipped for being too long or
    /// not a number. Used for the `has incompatible value of size` warning.
    pub incompatible: Vec<(&'static str, usize)>,
    /// Possible causes to show if `approveToken` fails: the first curly quote or similar word
    /// processor character outside `#` comment lines, and the lines that the template lacks.
    pub hints: Vec<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub struct ApproverEntry {
    pub user_type: u32,
    pub name: String,
    pub file: PathBuf,
}

impl ApprovalTemplate {
    /// Parses the text of an `approveToken` template: the `HEADER` fields, followed by the
    /// `APPROVAL` fields for each approver. Indentation and unrecognized lines are ignored.
    pub fn parse(content: &str) -> Self {
        let mut reader = FieldReader { lines: content.lines(), incompatible: Vec::new() };
        let [token_file, multi_token_file, count] = reader.read_fields(&HEADER).values;
        let declared_approval_count = to_number(&count).unwrap_or(0) as usize;

        let mut approvals = Vec::new();
        for _ in 0..declared_approval_count.min(MAX_APPROVALS) {
            let Some(approval) = reader.read_approval() else { break };
            approvals.push(approval);
        }

        let mut hints = Vec::new();
        if let Some(hint) = typography::in_text(content) {
            hints.push(hint);
        }
        hints.extend(missing_lines(content));

        Self {
            token_file: token_file.into(),
            multi_token_file: multi_token_file.into(),
            declared_approval_count,
            approvals,
            incompatible: reader.incompatible,
            hints,
        }
    }
}

/// Names the lines that a template lacks. The real tool only counts lines, so it reads past a gap
/// and then blames whatever follows.
fn missing_lines(content: &str) -> Vec<String> {
    let lines: Vec<_> = content.lines().map(str::trim_start).collect();
    let header_length = lines.iter().take_while(|line| !is_approval_line(line)).count();
    let (header, approvals) = lines.split_at(header_length);

    let mut hints = Vec::new();
    for TemplateField { name, .. } in &HEADER {
        if !header.iter().any(|line| line.starts_with(name)) {
            hints.push(format!("the template needs a {name:?} line before the approvers"));
        }
    }

    let declared = declared_count(header);
    for TemplateField { name, .. } in &APPROVAL {
        let count = approvals.iter().filter(|line| line.starts_with(name)).count();
        if count < declared {
            hints.push(format!(
                "the template declares {declared} approval(s), but has {count} {name:?} line(s)"
            ));
        }
    }
    hints
}

fn is_approval_line(line: &str) -> bool {
    APPROVAL.iter().any(|field| line.starts_with(field.name))
}

/// The first valid `Number of Approvals` in the lines of a header, or 0.
fn declared_count(header: &[&str]) -> usize {
    let mut values =
        header.iter().filter_map(|line| line.strip_prefix(APPROVAL_COUNT)).map(extract_value);
    values.find_map(to_number).unwrap_or(0) as usize
}

/// Extracts a field's value from the text after its name.
fn extract_value(rest: &str) -> &str {
    let rest = rest.trim_start_matches([' ', '\t', ':', '=']);
    rest.split(';').next().unwrap_or_default().trim_end()
}

/// The values of a header or of one approval.
struct FieldValues {
    /// One value per field, in the order of the fields. Empty if it wasn't found.
    values: [String; 3],
    /// False if the template ended too soon.
    is_complete: bool,
}

/// Reads a template's fields from top to bottom.
struct FieldReader<'a> {
    lines: Lines<'a>,
    /// See [`ApprovalTemplate::incompatible`].
    incompatible: Vec<(&'static str, usize)>,
}

impl FieldReader<'_> {
    /// Reads the next approval. Returns `None` if the template ends before it is complete.
    fn read_approval(&mut self) -> Option<ApproverEntry> {
        let approval = self.read_fields(&APPROVAL);
        if !approval.is_complete {
            return None;
        }
        let [user_type, name, file] = approval.values;
        let user_type = to_number(&user_type).unwrap_or(0);
        Some(ApproverEntry { user_type, name, file: file.into() })
    }

    /// Reads as many valid lines as there are `fields`, in any order. A repeated field counts
    /// again, and so leaves another one empty.
    fn read_fields(&mut self, fields: &[TemplateField; 3]) -> FieldValues {
        let mut values = <[String; 3]>::default();
        for _ in 0..fields.len() {
            let Some((field_index, text)) = self.next_valid_field(fields) else {
                return FieldValues { values, is_complete: false };
            };
            values[field_index] = text;
        }
        FieldValues { values, is_complete: true }
    }

    /// Advances to the next line that gives one of `fields` a valid value, and returns that field's
    /// index and value. Notes the invalid values that it skips.
    fn next_valid_field(&mut self, fields: &[TemplateField]) -> Option<(usize, String)> {
        for line in &mut self.lines {
            for (field_index, field) in fields.iter().enumerate() {
                let Some(rest) = line.trim_start().strip_prefix(field.name) else { continue };
                let value = extract_value(rest);
                if field.accepts(value) {
                    return Some((field_index, value.to_owned()));
                }
                self.incompatible.push((field.name, value.len()));
            }
        }
        None
    }
}

/// Parses a decimal number, or a hexadecimal one after `0x`. Any text before the `0x` is ignored.
fn to_number(value: &str) -> Option<u32> {
    match value.split_once("0x") {
        Some((_, digits)) => u32::from_str_radix(digits, 16).ok(),
        None => value.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn approval(user_type: u32, name: &str, file: &str) -> ApproverEntry {
        ApproverEntry { user_type, name: name.to_owned(), file: file.into() }
    }

    #[test]
    fn template_with_inconsistent_formatting_is_accepted() {
        let template = ApprovalTemplate::parse(
            "# two of three\r\nToken File Path = token;\nMulti Token File Path:\n\
             Number of Approvals := 0x2;  (hexadecimal)\n\n\
             Approver Type: 1\nApprover Name: alice\nApproval File: alice.sig\n\
             ignored\nApproval File = bob.sig\nApprover Name = bob\r\nApprover Type = 0x01",
        );
        assert_eq!(template.token_file, PathBuf::from("token"));
        assert_eq!(template.multi_token_file, PathBuf::new());
        assert_eq!(template.declared_approval_count, 2);
        assert_eq!(
            template.approvals,
            [approval(1, "alice", "alice.sig"), approval(1, "bob", "bob.sig")]
        );
        assert!(template.incompatible.is_empty());
    }

    #[test]
    fn invalid_fields_are_reported_and_skipped() {
        let long = "x".repeat(300);
        let template = ApprovalTemplate::parse(&format!(
            "Token File Path: {long}\nToken File Path: token\nMulti Token File Path: m\n\
             Number of Approvals: many\nNumber of Approvals: 1\n Approver Type: 1\n"
        ));
        assert_eq!(template.incompatible, [("Token File Path", 300), ("Number of Approvals", 4)]);
        assert_eq!((template.declared_approval_count, template.approvals.len()), (1, 0));
    }

    #[test]
    fn approvals_beyond_the_maximum_number_are_ignored() {
        let header =
            "Token File Path:\nMulti Token File Path: m\nNumber of Approvals: 4000000000\n";
        let approval = "Approver Type: 1\nApprover Name: a\nApproval File: f\n";
        let template = ApprovalTemplate::parse(&(header.to_owned() + &approval.repeat(30)));
        assert_eq!(
            (template.declared_approval_count, template.approvals.len()),
            (4_000_000_000, MAX_APPROVALS)
        );
    }

    #[test]
    fn hint_names_whichever_line_is_left_out() {
        assert!(ApprovalTemplate::parse(&EXAMPLE.join("\n")).hints.is_empty());
        for at in 0..EXAMPLE.len() {
            let mut lines = EXAMPLE.to_vec();
            let (name, _) = lines.remove(at).split_once(" =").unwrap();
            let expected = match at {
                0..3 => format!("the template needs a {name:?} line before the approvers"),
                _ => format!("the template declares 2 approval(s), but has 1 {name:?} line(s)"),
            };
            assert_eq!(ApprovalTemplate::parse(&lines.join("\n")).hints, [expected]);
        }
    }

    #[test]
    fn header_line_after_the_approvers_counts_as_missing() {
        let text = [&EXAMPLE[1..], &EXAMPLE[..1]].concat().join("\n");
        let expected = r#"the template needs a "Token File Path" line before the approvers"#;
        assert_eq!(ApprovalTemplate::parse(&text).hints, [expected]);
    }

    proptest! {
        #[test]
        fn parser_never_panics(text in "(Token File Path|Number of Approvals|[:=; 0x\\n]|\\PC){0,40}") {
            let _ = ApprovalTemplate::parse(&text);
        }
    }
}
