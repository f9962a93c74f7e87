//! The dialect of version 3 clients: two-line errors, cluster status with the lowest node first,
//! and tabs for indentation.

use std::path::Path;

use super::attribute_file::AttributeFormat;
use super::files::{signature_error, unsupported_mechanism};
use super::templates::{CallLabels, ImportLabels, Style, Templates};
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::User;
use kmu_hsm::{Answer, Status};

pub const TEMPLATES: Templates = Templates {
    start: "\n{i}Cfm3Initialize() returned app id : 01000000 \n\n{i}session_handle 1000000 \n",
    started: "\n{i}Current FIPS mode is: {}\n",
    help_at_start: true,
    success: "\n{i}{}: 0x{} : {}\n",
    failure: "\n{i}{}: 0x{} \n\n{i}{}\n",
    cluster: "\n{i}Cluster Status:\n",
    node: "{i}Node id {} status: 0x{} : {}\n",
    highest_node_first: false,
    calls: CallLabels {
        import_secret: ImportLabels {
            wrap: "Cfm3ImportWrapKey returned",
            template: "Cfm3CreateUnwrapTemplate returned",
            unwrap: "Cfm3ImportUnWrapKey returned",
        },
        // The real client prints `Cfm3ImportUnWrapKey` without the word "returned" here.
        import_private: ImportLabels {
            wrap: "Cfm3ImportWrapKey returned",
            template: "Cfm3CreateUnwrapTemplate2 returned",
            unwrap: "Cfm3ImportUnWrapKey",
        },
        export_wrap: "Cfm3ExportWrapKeyWithMech returned",
        export_unwrap: "Cfm3ExportUnwrapKeyWithMech returned",
        wrap: "Cfm2WrapKey5 returned",
        unwrap: "Cfm2UnWrapKey5 returned",
        find_single_key: "Cfm3FindSingleKey returned",
        delete_unknown_key: "Cfm3DeleteKey returned",
    },
    unwrapped: "\n{i}Key Unwrapped.  Key Handle: {} \n",
    secret_imported: "\n{i}Symmetric Key Imported.  Key Handle: {} \n",
    private_imported: "\n{i}Private Key Imported.  Key Handle: {} \n",
    secret_exported: "\n\nExported Symmetric Key written to file \"{}\"\n",
    wrapped: "\n{i}Wrapped Key written to file \"{}\" length {}\n",
    wrap_result_first: true,
    signed,
    verified,
    users,
    key_count: "\n{i}Total number of keys present: {}\n",
    handles: "\n{i}Number of matching keys from start index 0::{}\n\n\
              {i}Handles of matching keys:\n",
    handles_indented: true,
    handles_per_line: 15,
    owner: "\n{i}Owned by user: {}\n",
    shared: "\n{i}Shared with following {} user(s):",
    attribute_summary: "\nAttribute size: {}, count: {}\n",
    attributes_written: "Written to: {} file\n",
    attribute_file: AttributeFormat {
        dump_prefix: "",
        has_newer_attributes: true,
        label_and_id_size: 304,
        bytes_prefix: "0x",
    },
};

fn signed(style: Style, status: &Status, file: &Path) -> String {
    let indent = style.indent;
    let message = match status.code {
        // The real client reports the signature as written even if the write failed.
        ReturnCode::SUCCESS | ReturnCode::WRITE_OUTPUT_FILE => {
            let file = file.display();
            format!(
                "\n{indent}Signature creation successful\n\n\
                 {indent}signature is written to file {file}\n"
            )
        }
        _ => unsupported_mechanism(indent, status, "signature"),
    };
    message + &style.result("Cfm3Sign: sign returned", status.code)
}

fn verified(style: Style, answer: &Answer<Verdict>) -> String {
    let indent = style.indent;
    let result = style.returned("Cfm3Verify", answer.status.code);
    let Some(verdict) = answer.value else {
        return unsupported_mechanism(indent, &answer.status, "verification") + &result;
    };

    if verdict == Verdict::Valid {
        // "verifition" is a typo in AWS's client.
        let word = if style.is_alibaba { "verification" } else { "verifition" };
        return format!("\n{indent}Signature {word} successful\n{result}");
    }

    match signature_error(verdict) {
        // When the real client rejects a signature itself, e.g. for having the wrong length, it
        // reports `INVALID_INPUT` instead of the HSM's return code.
        Some(error) => {
            format!("\n{indent}{error}\n")
                + &style.returned("Cfm3Verify", ReturnCode::INVALID_INPUT)
        }
        None => result,
    }
}

fn users(indent: &str, users: &[User]) -> String {
    let mut text = format!("\n{indent}Number of users found: {}\n\n", users.len());
    text += &format!(
        "{indent}Index{indent}    User ID    {indent}User Type{indent}User Name\
         {indent}{indent}{indent}   MofnPubKey{indent} LoginFailureCnt{indent} 2FA\n"
    );

    for (index, user) in users.iter().enumerate() {
        let User { id, name, login_failures, .. } = user;
        let row = index + 1;
        let user_type = user.user_type.word();
        let quorum_key = if user.has_quorum_key { "YES" } else { "NO" };
        let second_factor = if user.has_second_factor { "YES" } else { "NO" };
        text += &format!(
            "{indent}{row}{indent}{id:>10}{indent}{user_type}{indent}{indent}{name:<32}\
             {indent}{quorum_key:>3} {login_failures:>15}{indent}{indent} {second_factor:>3}\n"
        );
    }
    text
}
