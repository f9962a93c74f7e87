//! Messages about the files that commands read and write.

use std::path::Path;

use super::templates::Style;
use super::varying::RESULT_DATA;
use crate::tools::key_mgmt_util::language::UnreadableFile;
use crate::tools::key_mgmt_util::reply::{FakePem, HandleFileVerdict, HostWrapped, UnreadableKey};
use kmu_hsm::crypto;
use kmu_hsm::crypto::signature::Verdict;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{HostWrap, Status};

/// The error for a key with an unsupported algorithm. The real client prints -1 because such an
/// algorithm has no key type number.
pub const INVALID_KEY_TYPE: &str = "Invalid Key Type -1";

/// The start of the warning about a file argument that can't be read.
const UNREADABLE: &str = "WARNING: Failed to read from the file";
const NOT_OPENED: &str = "failed to open file ";

/// Returns true if a line of `key_mgmt_util` output is a "Failed to read from the file" or "failed
/// to open file" message. Other file errors, such as those of `IsValidKeyHandlefile`, don't count.
pub fn is_unreadable_file_error(line: &str) -> bool {
    [UNREADABLE, NOT_OPENED].iter().any(|start| line.trim_start().starts_with(start))
}

pub fn key_file_not_opened(file: &Path, reason: &str) -> String {
    format!("{NOT_OPENED} {} : {reason}\n", file.display())
}

/// Renders the result of `aesWrapUnwrap` or `aesUnwrapPkcs8Buffer`.
pub fn host_wrapped(style: Style, wrapped: &HostWrapped) -> String {
    let name = if wrapped.pkcs8 {
        "aesUnwrapPkcs8Buffer"
    } else if wrapped.direction == HostWrap::Wrap {
        "Cfm3WrapHostKey"
    } else {
        "Cfm3UnWrapHostKey"
    };
    let result = style.returned(name, wrapped.status.code);
    let Some(bytes) = &wrapped.result else { return result };

    let data = hex_dump(bytes);
    let file_message = if wrapped.status.code.is_success() {
        format!("\n\nresult written to file {} \n", wrapped.file.display())
    } else {
        String::from("\n\nFailed to write result into a file.\n")
    };
    format!("{RESULT_DATA}{data}{file_message}{result}")
}

/// Formats `bytes` in rows of eight, with a newline before each row.
fn hex_dump(bytes: &[u8]) -> String {
    let mut text = String::new();
    for row in bytes.chunks(8) {
        text.push('\n');
        for byte in row {
            text += &format!("{byte:02X} ");
        }
    }
    text
}

/// Renders the result of `getCaviumPrivKey`.
pub fn fake_pem(style: Style, outcome: &FakePem) -> String {
    let indent = style.indent;
    let reason = match outcome {
        FakePem::Written(file) => {
            let file = file.display();
            return format!("\n\nPrivate Key Handle is written to {file} in fake PEM format\n")
                + &style.returned("getCaviumPrivKey", ReturnCode::SUCCESS);
        }
        FakePem::NotOpened(_) => "Failed to open file for writing",
        FakePem::NoAttribute => "Failed to get key attribute",
        FakePem::WrongKey => "Input key handle should be RSA/ECDSA private key handle",
        FakePem::UnsupportedCurve => "EC_GROUP_get_curve_GFp failed",
    };
    format!("\n{indent}{reason}\n\n{indent}Error in writing private key file\n")
}

/// Renders the result of `IsValidKeyHandlefile`.
pub fn handle_file(indent: &str, file: &Path, verdict: HandleFileVerdict) -> String {
    let file = file.display();
    match verdict {
        HandleFileVerdict::NotOpened => format!("\n\n {indent} error in opening file {file} \n\n"),
        HandleFileVerdict::NotRead => {
            format!("\n\n: {indent}error in Reading private key file {file} \n\n")
        }
        HandleFileVerdict::RealKey => {
            format!("\n\n {indent}Input key file has real private key \n\n")
        }
        HandleFileVerdict::Known(handle) => {
            format!("\n\n {indent}Input file has key handle: {handle} \n\n")
        }
        HandleFileVerdict::Unknown(handle) => {
            format!("\n\n {indent}Input file has invalid key handle: {handle} \n")
        }
    }
}

/// Renders the error for a mechanism that doesn't match the key, or nothing if `status` isn't
/// `INVALID_USER_INPUT`. `what` is "signature" or "verification".
pub fn unsupported_mechanism(indent: &str, status: &Status, what: &str) -> String {
    if status.code != ReturnCode::INVALID_USER_INPUT {
        return String::new();
    }
    format!("\n{indent}Unsupported hash type/provided key not valid for {what} mechanism\n")
}

/// Returns the message that newer clients print for a bad signature, such as one of the wrong
/// length. These errors come from the client's own checks rather than from the HSM.
pub fn signature_error(verdict: Verdict) -> Option<&'static str> {
    match verdict {
        Verdict::WrongLength => Some("Invalid signature length"),
        Verdict::OtherDigest => Some("Failed to verify signature"),
        Verdict::Malformed => Some("Invalid signature"),
        Verdict::Valid | Verdict::Mismatch => None,
    }
}

/// The `importPubKey` error for a file that contains no usable public key.
pub fn unreadable_public_key(indent: &str, key: &UnreadableKey) -> String {
    match key.reason.error {
        crypto::Error::UnknownAlgorithm => format!("Error: {INVALID_KEY_TYPE}\n"),
        _ => format!("\n{indent} Failed to read Public Key from file {}\n", key.file.display()),
    }
}

/// Renders the result of `exportPubKey`.
pub fn public_key_exported(style: Style, status: &Status, file: &Path) -> String {
    let file = file.display();
    let message = match status.code {
        ReturnCode::SUCCESS => format!("\nPEM formatted public key is written to {file}\n"),
        ReturnCode::WRITE_OUTPUT_FILE => String::from("unable to write key \n"),
        _ => String::new(),
    };
    message + &style.returned("Cfm3ExportPubKey", status.code)
}

/// Renders the result of `extractMaskedObject`.
pub fn masked_object_extracted(style: Style, status: &Status, file: &Path) -> String {
    let indent = style.indent;
    let file = file.display();
    let message = match status.code {
        ReturnCode::SUCCESS => {
            format!("\n{indent}Object was masked and written to file \"{file}\" \n")
        }
        ReturnCode::WRITE_OUTPUT_FILE => {
            format!("\n{indent}Failed to write masked object to a file. \n")
        }
        _ => String::new(),
    };
    message + &style.returned("Cfm3ExtractMaskedObject", status.code)
}

/// Renders the result of `getCert`.
pub fn certificate_read(indent: &str, status: &Status, file: &Path) -> String {
    let success = ReturnCode::SUCCESS;
    let success_line =
        format!("\n{indent}Cfm3GetCert() returned {} :{}\n", success.0, success.text());
    match status.code {
        ReturnCode::SUCCESS => success_line,
        ReturnCode::WRITE_OUTPUT_FILE => {
            format!("{success_line}\n{indent}Error: Empty file: {}\n", file.display())
        }
        // "erro" is the real client's typo.
        code => {
            format!("\n{indent}Cfm3GetCert() failed with erro code {} :{}\n", code.0, code.text())
        }
    }
}

/// Renders the warning for a file argument that can't be read.
pub fn unreadable_file(indent: &str, file: &UnreadableFile) -> String {
    let name = file.path.display();
    let empty =
        if file.empty { format!("\n{indent} {name} is an empty file.\n") } else { String::new() };
    empty + &format!("\n{indent}{UNREADABLE} \"{name}\".\n")
}
