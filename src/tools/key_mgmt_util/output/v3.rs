//! The dialect of version 3 clients: two-line errors, cluster status with the lowest node first, and
//! tabs for indentation.

use std::path::Path;

use super::attribute_file::AttributeFormat;
use super::files::{signature_error, unsupported_mechanism};
use super::templates::{CallLabels, Style, Templates};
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
        import_secret: [
            "Cfm3ImportWrapKey returned",
            "Cfm3CreateUnwrapTemplate returned",
            "Cfm3ImportUnWrapKey returned",
        ],
        // The real client prints `Cfm3ImportUnWrapKey` without the word "returned" here.
        import_private: [
            "Cfm3ImportWrapKey returned",
            "Cfm3CreateUnwrapTemplate2 returned",
            "Cfm3ImportUnWrapKey",
        ],
        export: ["Cfm3ExportWrapKeyWithMech returned", "Cfm3ExportUnwrapKeyWithMech returned"],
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
    handles: "\n{i}Number of matching keys from start index 0::{}\n\n{i}Handles of matching keys:\n",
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

fn signed(s: Style, status: &Status, file: &Path) -> String {
    let i = s.indent;
    let message = match status.code {
        // The real client reports the signature as written even if the write failed.
        ReturnCode::SUCCESS | ReturnCode::WRITE_OUTPUT_FILE => {
            let file = file.display();
            format!(
                "\n{i}Signature creation successful\n\n{i}signature is written to file {file}\n"
            )
        }
        _ => unsupported_mechanism(i, status, "signature"),
    };
    message + &s.result("Cfm3Sign: sign returned", status.code)
}

fn verified(s: Style, answer: &Answer<Verdict>) -> String {
    let (i, status) = (s.indent, &answer.status);
    let line = |words: &str| format!("\n{i}{words}\n");
    let (message, code) = match answer.value {
        // "verifition" is a typo in AWS's client.
        Some(Verdict::Valid) => {
            let word = if s.is_alibaba { "verification" } else { "verifition" };
            (line(&format!("Signature {word} successful")), status.code)
        }
        // When the real client rejects a signature itself, e.g. for having the wrong length, it
        // reports `INVALID_INPUT` instead of the HSM's return code.
        Some(verdict) => match signature_error(verdict) {
            Some(words) => (line(words), ReturnCode::INVALID_INPUT),
            None => (String::new(), status.code),
        },
        None => (unsupported_mechanism(i, status, "verification"), status.code),
    };
    message + &s.returned("Cfm3Verify", code)
}

fn users(i: &str, users: &[User]) -> String {
    let row = |(index, user): (usize, &User)| {
        let [quorum, factor] =
            [user.has_quorum_key, user.has_second_factor].map(|has| if has { "YES" } else { "NO" });
        let (index, id, kind) = (index + 1, user.id, user.user_type.word());
        let (name, failures) = (&user.name, user.login_failures);
        format!(
            "{i}{index}{i}{id:>10}{i}{kind}{i}{i}{name:<32}{i}{quorum:>3} {failures:>15}{i}{i} {factor:>3}\n"
        )
    };
    let heading = format!(
        "{i}Index{i}    User ID    {i}User Type{i}User Name{i}{i}{i}   MofnPubKey{i} LoginFailureCnt{i} 2FA\n"
    );
    let rows: String = users.iter().enumerate().map(row).collect();
    format!("\n{i}Number of users found: {}\n\n{heading}{rows}", users.len())
}
