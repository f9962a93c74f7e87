//! The templates that each dialect provides, and the functions that fill them in.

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
    /// Printed at startup.
    pub start: &'static str,
    /// Printed after connecting to the cluster. Takes the FIPS state.
    pub started: &'static str,
    /// Whether the prompt loop begins with the table of commands.
    pub help_at_start: bool,
    /// The result line of a successful call. Takes the label, the code in hex, and the code's
    /// message.
    pub success: &'static str,
    /// Like `success`, for a failed call.
    pub failure: &'static str,
    /// The heading of the cluster status block.
    pub cluster: &'static str,
    /// One node's status line. Takes the node ID, the code in hex, and the code's message.
    pub node: &'static str,
    /// Whether the cluster status block lists nodes in descending order. Doesn't apply to
    /// `loginHSM` and `logoutHSM`.
    pub highest_node_first: bool,
    /// The API call names printed in result lines.
    pub calls: Calls,
    /// The success line of `unWrapKey`. Takes the new handle.
    pub unwrapped: &'static str,
    /// The success line of `imSymKey`. Takes the new handle.
    pub secret_imported: &'static str,
    /// The success line of `importPrivateKey`. Takes the new handle.
    pub private_imported: &'static str,
    /// The success line of `exSymKey`. Takes the file name.
    pub secret_exported: &'static str,
    /// The success line of `wrapKey`. Takes the file name and the length of the wrapped key.
    pub wrapped: &'static str,
    /// Whether the result line of `wrapKey` comes before `wrapped`.
    pub wrap_result_first: bool,
    /// Renders the result of `sign`.
    pub signed: fn(Style, &Status, &Path) -> String,
    /// Renders the result of `verify`.
    pub verified: fn(Style, &Answer<Verdict>) -> String,
    pub users: fn(&str, &[User]) -> String,
    /// The first line of `findKey`. Takes the number of keys found.
    pub key_count: &'static str,
    /// The heading above the handles that `findKey` lists. Takes the index of the last handle.
    pub handles: &'static str,
    pub handles_indented: bool,
    pub handles_per_line: usize,
    /// The owner line of `getKeyInfo`. Takes the user ID.
    pub owner: &'static str,
    /// The `getKeyInfo` heading above the users that a key is shared with. Takes the user count.
    pub shared: &'static str,
    /// The summary of `getAttribute -a 512`. Takes the total size and the number of attributes.
    pub attribute_summary: &'static str,
    /// The success line of `getAttribute`. Takes the file name.
    pub attributes_written: &'static str,
    pub attribute_file: AttributeFormat,
}

/// The labels of a dialect's result lines: an API call's name, usually followed by "returned".
#[derive(Debug)]
pub struct Calls {
    /// The steps of `imSymKey`: wrap, create the template, unwrap.
    pub import_secret: [&'static str; 3],
    /// The steps of `importPrivateKey`: wrap, create the template, unwrap.
    pub import_private: [&'static str; 3],
    /// The steps of `exSymKey` and `exportPrivateKey`: wrap, unwrap.
    pub export: [&'static str; 2],
    pub wrap: &'static str,
    pub unwrap: &'static str,
    pub find_single_key: &'static str,
    /// The call that fails when `deleteKey` is given an unknown handle.
    pub delete_unknown_key: &'static str,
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

    /// Renders a result line labeled with `words`.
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
    pub fn cluster(self, status: &Status) -> String {
        self.block(status, self.templates.highest_node_first)
    }

    /// Like `cluster`, but never reverses the nodes. Used for `loginHSM` and `logoutHSM`.
    pub fn login_cluster(self, status: &Status) -> String {
        self.block(status, false)
    }

    fn block(self, status: &Status, highest_first: bool) -> String {
        let Some(nodes) = &status.nodes else { return String::new() };
        let line = |NodeStatus { node, code }: &NodeStatus| {
            self.fill(self.templates.node, &[node, &format_args!("{:08x}", code.0), &code.text()])
        };
        let mut lines: Vec<_> = nodes.iter().map(line).collect();
        if highest_first {
            lines.reverse();
        }
        self.fill(self.templates.cluster, &[]) + &lines.concat()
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
    fn every_template_appears_in_a_transcript() {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/transcripts");
        let dialects = [(classic::TEMPLATES, &[""][..]), (v3::TEMPLATES, &["v3", "profiles"])];
        for (templates, directories) in dialects {
            let files = directories.iter().flat_map(|name| root.join(name).read_dir().unwrap());
            let files = files.map(|entry| entry.unwrap().path());
            let files = files.filter(|file| file.extension().is_some_and(|it| it == "txt"));
            let recorded: String = files.map(|it| std::fs::read_to_string(it).unwrap()).collect();
            // Pretty `Debug` output lists the templates one per line. The transcripts go through
            // `Debug` too, so that both are escaped the same way.
            let (recorded, fields) = (format!("{recorded:?}"), format!("{templates:#?}"));
            let texts = fields.lines().filter_map(|it| it.split_once('"')?.1.strip_suffix("\","));
            let lines = texts.flat_map(|text| text.split("\\n"));
            let parts: Vec<_> = lines.flat_map(|line| line.split(['{', '}']).step_by(2)).collect();
            let missing: Vec<_> = parts.iter().filter(|part| !recorded.contains(*part)).collect();
            assert!(missing.is_empty() && parts.len() > 40, "{missing:#?}");
        }
    }
}
