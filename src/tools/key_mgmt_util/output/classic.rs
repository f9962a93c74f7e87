//! The output format of older `key_mgmt_util` versions. Most errors take one line. The cluster
//! status lists the nodes from the highest ID to the lowest, except after a login or logout.

use std::path::Path;

use super::attribute_file::AttributeFormat;
use super::files::unsupported_mechanism;
use super::templates::{CallLabels, ImportLabels, Style, Templates};
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::User;
use kmu_hsm::{Answer, Status};

pub const TEMPLATES: Templates = Templates {
    start: "",
    started: "",
    help_at_start: false,
    success: "\n{i}{}: 0x{} : {}\n",
    failure: "\n{i}{}: 0x{} : {}\n",
    cluster: "\n{i}Cluster Error Status\n",
    node: "{i}Node id {} and err state 0x{} : {}\n",
    highest_node_first: true,
    calls: CallLabels {
        import_secret: ImportLabels {
            wrap: "Cfm3WrapHostKey returned",
            template: "Cfm3CreateUnwrapTemplate returned",
            unwrap: "Cfm3UnWrapKey returned",
        },
        import_private: ImportLabels {
            wrap: "Cfm3WrapHostKey returned",
            template: "Cfm3CreateUnwrapTemplate returned",
            unwrap: "Cfm3UnWrapKey returned",
        },
        export_wrap: "Cfm3WrapKey returned",
        export_unwrap: "Cfm3UnWrapHostKey returned",
        wrap: "Cfm2WrapKey returned",
        unwrap: "Cfm3UnWrapKey returned",
        find_single_key: "Cfm3FindKey returned",
        // When `deleteKey` gets an unknown handle, the error names `Cfm3FindKey`, because the real
        // client looks the key up before deleting it.
        delete_unknown_key: "Cfm3FindKey returned",
    },
    unwrapped: "\n{i}Key Unwrapped.  Key Handle: {}\n",
    secret_imported: "\n{i}Symmetric Key Unwrapped.  Key Handle: {}\n",
    private_imported: "\n{i}Private Key Unwrapped.  Key Handle: {}\n",
    secret_exported: "\n\nWrapped Symmetric Key written to file \"{}\"\n",
    // The closing quote is missing in the real client too.
    wrapped: "\n{i}Wrapped Key written to file \"{} length {}\n",
    wrap_result_first: false,
    signed,
    verified,
    users,
    key_count: "\nTotal number of keys present {}\n",
    handles: "\n number of keys matched from start index 0::{}\n",
    handles_indented: false,
    handles_per_line: usize::MAX,
    owner: "\n{i}Owned by user {}\n",
    shared: "\n{i}also, shared to following {} user(s):\n",
    attribute_summary: "got all attributes of size {} attr cnt {}\n",
    attributes_written: "Attributes dumped into {}\n",
    attribute_file: AttributeFormat {
        dump_prefix: "\n",
        has_newer_attributes: false,
        label_and_id_size: 288,
        bytes_prefix: "",
    },
};

fn signed(style: Style, status: &Status, file: &Path) -> String {
    let indent = style.indent;
    let message = match status.code {
        // The real client prints its success message even if writing the file failed.
        ReturnCode::SUCCESS | ReturnCode::WRITE_OUTPUT_FILE => {
            format!("\n{indent}signature is written to file {}\n", file.display())
        }
        _ => String::new(),
    };
    unsupported_mechanism(indent, status, "signature")
        + &style.returned("Cfm3Sign", status.code)
        + &message
        + &style.node_statuses(status)
}

fn verified(style: Style, answer: &Answer<Verdict>) -> String {
    let indent = style.indent;
    let status = &answer.status;
    let result = style.returned("Cfm3Verify", status.code);
    match status.code {
        ReturnCode::SUCCESS => format!("\n{indent}Signature verification successful\n") + &result,
        ReturnCode::BAD_PKCS_DATA => {
            let code = status.code;
            format!("\n{indent}Cfm3Verify returned: 0x{:02x}\n\n{indent}{}\n", code.0, code.text())
        }
        _ => unsupported_mechanism(indent, status, "verification") + &result,
    }
}

fn users(indent: &str, users: &[User]) -> String {
    let mut text = format!("\n{indent}Number Of Users found {}\n\n", users.len());
    text += &format!(
        "{indent}{:<12}{:<12}{:<16}{:<20}{:<14}{:<24}{}\n",
        "Index", "User ID", "User Type", "User Name", "MofnPubKey", "LoginFailureCnt", "2FA"
    );

    for (index, user) in users.iter().enumerate() {
        text += &format!(
            "{indent}{:<8}{:>10}      {:<16}{:<26}{:<17}{:<16}{}\n",
            index + 1,
            user.id,
            user.user_type.word(),
            user.name,
            if user.has_quorum_key { "YES" } else { "NO" },
            user.login_failures,
            if user.has_second_factor { "YES" } else { "NO" }
        );
    }
    text
}
