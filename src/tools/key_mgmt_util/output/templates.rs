//! Format strings for the output that differs between client versions, and the functions that fill
//! them in. The `classic` module has the strings for first-generation firmware, and `v3` has those
//! for later firmware.

use std::fmt::{Display, Write};
use std::path::Path;

use super::attribute_file::AttributeFormat;
use crate::tools::key_mgmt_util::reply::KeyOrigin;
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::Vendor;
use kmu_hsm::user::User;
use kmu_hsm::{Answer, NodeStatus, Status};

/// A dialect's output templates. `{i}` is the indent, and each `{}` is a value.
#[derive(Debug)]
pub struct Templates {
    /// The text printed at startup, before connecting to the cluster. May be empty.
    pub start: &'static str,
    /// The format string printed after connecting to the cluster. `{}` is the FIPS state.
    pub started: &'static str,
    /// Whether the prompt loop begins with the table of commands.
    pub help_at_start: bool,
    /// The format string that reports a successful API call. Its values are a label such as
    /// "Cfm3DeleteKey returned", the return code in hex, and the code's message.
    pub success: &'static str,
    /// The format string that reports a failed API call. It has the same placeholders as `success`.
    pub failure: &'static str,
    /// The heading of the cluster status block.
    pub cluster: &'static str,
    /// The format string for one node's status line. Its placeholders are the node ID, the return
    /// code in hex, and the code's message.
    pub node: &'static str,
    /// Whether the per-node status lines are printed in descending order of node ID. This doesn't
    /// apply to `loginHSM` and `logoutHSM`.
    pub highest_node_first: bool,
    /// The API call names printed in result lines.
    pub calls: CallLabels,
    /// The format string printed when `unWrapKey` succeeds. `{}` is the new key's handle.
    pub unwrapped: &'static str,
    /// The format string printed when `imSymKey` succeeds. `{}` is the new key's handle.
    pub secret_imported: &'static str,
    /// The format string printed when `importPrivateKey` succeeds. `{}` is the new key's handle.
    pub private_imported: &'static str,
    /// The format string printed when `exSymKey` succeeds. `{}` is the file name.
    pub secret_exported: &'static str,
    /// The success line of `wrapKey`. Takes the file name and the length of the wrapped key.
    pub wrapped: &'static str,
    /// Whether `wrapKey` prints its return code before the line that names the output file.
    pub wrap_result_first: bool,
    /// Renders the result of `sign`.
    pub signed: fn(Style, &Status, &Path) -> String,
    /// Renders the result of `verify`.
    pub verified: fn(Style, &Answer<Verdict>) -> String,
    pub users: fn(&str, &[User]) -> String,
    /// The format string for the first line of `findKey` output. `{}` is the number of keys found.
    pub key_count: &'static str,
    /// The format string for the heading above the handles that `findKey` lists. `{}` is the index
    /// of the last handle.
    pub handles: &'static str,
    pub handles_indented: bool,
    pub handles_per_line: usize,
    /// The format string for the key's owner in `getKeyInfo` output. `{}` is the owner's user ID.
    pub owner: &'static str,
    /// The format string for the `getKeyInfo` heading above the users that a key is shared with.
    /// `{}` is the number of users.
    pub shared: &'static str,
    /// The format string for the summary that `getAttribute -a 512` (all attributes) prints. Its
    /// values are the total size and the number of attributes.
    pub attribute_summary: &'static str,
    /// The format string printed when `getAttribute` has written its file. `{}` is the file name.
    pub attributes_written: &'static str,
    pub attribute_file: AttributeFormat,
}

/// The labels printed before the return codes of API calls, such as "Cfm2WrapKey5 returned".
#[derive(Debug)]
pub struct CallLabels {
    /// The labels for the steps of `imSymKey`.
    pub import_secret: ImportLabels,
    /// Like `import_secret`, but for `importPrivateKey`.
    pub import_private: ImportLabels,
    /// The label for the first step of `exSymKey` and `exportPrivateKey`.
    pub export_wrap: &'static str,
    /// The label for their second step.
    pub export_unwrap: &'static str,
    pub wrap: &'static str,
    pub unwrap: &'static str,
    pub find_single_key: &'static str,
    /// The label printed when `deleteKey` fails because the handle doesn't exist.
    pub delete_unknown_key: &'static str,
}

/// The labels for the steps of an import: wrapping the key, creating the unwrap template, and
/// unwrapping the key.
#[derive(Debug)]
pub struct ImportLabels {
    pub wrap: &'static str,
    pub template: &'static str,
    pub unwrap: &'static str,
}

/// Everything that affects rendering: the dialect's templates, the indent and the vendor.
#[derive(Clone, Copy)]
pub struct Style {
    /// The text for one level of indentation. It also replaces tabs in the help.
    pub indent: &'static str,
    pub templates: &'static Templates,
    pub vendor: Vendor,
    pub is_alibaba: bool,
}

impl Style {
    /// Replaces each `{i}` in `template` with the indent, and each `{}` with the next value.
    pub fn fill(self, template: &str, values: &[&dyn Display]) -> String {
        let mut values = values.iter();
        // Most values are short, so the text rarely has to grow.
        let mut text = String::with_capacity(template.len() + 64);
        for part in template.split_inclusive('}') {
            if let Some(before) = part.strip_suffix("{i}") {
                text += before;
                text += self.indent;
            } else if let Some(before) = part.strip_suffix("{}") {
                text += before;
                if let Some(value) = values.next() {
                    // Writing to a string can't fail.
                    let _ = write!(text, "{value}");
                }
            } else {
                text += part;
            }
        }
        text
    }

    /// Renders the line that reports an API call's return code. `words` is the label before the
    /// code, such as "Cfm3DeleteKey returned".
    pub fn result(self, words: &str, code: ReturnCode) -> String {
        let Templates { success, failure, .. } = self.templates;
        let template = if code.is_success() { success } else { failure };
        self.fill(template, &[&words, &format_args!("{:02x}", code.0), &code.text()])
    }

    /// Renders the "`name` returned" result line.
    pub fn returned(self, name: &str, code: ReturnCode) -> String {
        self.result(&format!("{name} returned"), code)
    }

    /// Renders the per-node status block. Empty if `status` has no node results.
    pub fn node_statuses(self, status: &Status) -> String {
        let Some(nodes) = &status.nodes else { return String::new() };
        if self.templates.highest_node_first {
            self.status_block(nodes.iter().rev())
        } else {
            self.status_block(nodes.iter())
        }
    }

    /// Renders the per-node status lines for `loginHSM` and `logoutHSM`. These ignore
    /// `highest_node_first`.
    pub fn login_cluster(self, status: &Status) -> String {
        let Some(nodes) = &status.nodes else { return String::new() };
        self.status_block(nodes.iter())
    }

    fn status_block<'a>(self, nodes: impl Iterator<Item = &'a NodeStatus>) -> String {
        let mut text = self.fill(self.templates.cluster, &[]);
        let template = self.templates.node;
        for NodeStatus { node, code } in nodes {
            text += &self.fill(template, &[node, &format_args!("{:08x}", code.0), &code.text()]);
        }
        text
    }

    /// Renders the line that reports a new key's handle.
    pub fn new_handle(self, origin: KeyOrigin, handle: Handle) -> String {
        let template = match origin {
            KeyOrigin::GenerateSymmetric => "\n{i}Symmetric Key Created.  Key Handle: {}\n",
            KeyOrigin::GeneratePasswordBased => "\n{i}PBE Key Created.  Key Handle: {}\n",
            KeyOrigin::InsertMasked => "{i}New Key Handle: {} \n",
            KeyOrigin::CreatePublic => "\n{i}Public Key Created.  Key Handle: {}\n",
            KeyOrigin::ImportPublic => "\nPublic Key Handle: {} \n",
            KeyOrigin::UnwrapWithSize => "\n{i}Key Unwrapped.  Key Handle: {} \n",
            KeyOrigin::Unwrap => self.templates.unwrapped,
            KeyOrigin::ImportSymmetric => self.templates.secret_imported,
            KeyOrigin::ImportPrivate => self.templates.private_imported,
        };
        self.fill(template, &[&handle])
    }
}

#[cfg(test)]
mod tests {
    use super::super::{classic, v3};

    #[test]
    fn every_output_format_string_appears_in_a_test_transcript() {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/transcripts");
        let dialects = [(classic::TEMPLATES, &[""][..]), (v3::TEMPLATES, &["v3", "profiles"])];
        for (templates, directories) in dialects {
            let files = directories.iter().flat_map(|name| root.join(name).read_dir().unwrap());
            let files = files.map(|entry| entry.unwrap().path());
            let files = files.filter(|file| file.extension().is_some_and(|it| it == "txt"));
            let recorded: String = files.map(|it| std::fs::read_to_string(it).unwrap()).collect();
            // `{:#?}` prints each format string on its own line, which lets the test iterate over
            // them. It also escapes them, so escape the transcript text with `{:?}` to match.
            let (recorded, fields) = (format!("{recorded:?}"), format!("{templates:#?}"));
            let texts = fields.lines().filter_map(|it| it.split_once('"')?.1.strip_suffix("\","));
            let lines = texts.flat_map(|text| text.split("\\n"));
            let parts: Vec<_> = lines.flat_map(|line| line.split(['{', '}']).step_by(2)).collect();
            let missing: Vec<_> = parts.iter().filter(|part| !recorded.contains(*part)).collect();
            assert!(missing.is_empty() && parts.len() > 40, "{missing:#?}");
        }
    }
}
