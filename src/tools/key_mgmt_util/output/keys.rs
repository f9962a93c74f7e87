//! The output of commands that generate, import and export keys.

use std::path::Path;

use super::templates::Style;
use crate::tools::key_mgmt_util::reply::{Exported, KeyCreated, KeyOrigin, PairAlgorithm};
use kmu_hsm::key::Class;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Answer, ExportStep, ImportStep, KeyInfo, KeyPair, Status};

/// Renders the result of generating a key pair.
pub fn key_pair(
    style: Style,
    answer: &Answer<KeyPair>,
    attestation: Option<bool>,
    algorithm: PairAlgorithm,
) -> String {
    let indent = style.indent;
    let is_unreachable = answer.status.code == ReturnCode::DAEMON_UNREACHABLE;
    let name = match algorithm {
        // The real client calls `Cfm3GetPartitionInfo` for the FIPS state before it generates an
        // RSA or DSA key. If the cluster is unreachable, that is the call that fails.
        PairAlgorithm::Rsa | PairAlgorithm::Dsa if is_unreachable => "Cfm3GetPartitionInfo",
        PairAlgorithm::Dsa => "Cfm3GenerateKeyPair:",
        PairAlgorithm::Rsa | PairAlgorithm::Ecc => "Cfm3GenerateKeyPair",
    };

    let mut text = style.returned(name, answer.status.code);
    if let Some(pair) = answer.value {
        text += &key_pair_handles(indent, pair);
    }
    if let Some(passed) = attestation {
        text += &attested(indent, passed);
    }
    text + &style.node_statuses(&answer.status)
}

pub fn key_pair_handles(indent: &str, pair: KeyPair) -> String {
    format!(
        "\n{indent}Cfm3GenerateKeyPair:    public key handle: {}    private key handle: {}\n",
        pair.public, pair.private
    )
}

/// Renders the result of `imSymKey` or `importPrivateKey`.
pub fn key_imported(
    style: Style,
    created: &KeyCreated,
    reached: ImportStep,
    on_host: bool,
) -> String {
    let labels = match created.origin {
        KeyOrigin::ImportPrivate => &style.templates.calls.import_private,
        _ => &style.templates.calls.import_secret,
    };

    // With `-wk`, wrapping runs on the host and has no result line, only a message if it fails.
    if on_host && reached == ImportStep::Wrap {
        return String::from("AES_wrap_key failed\n") + &handle_and_rest(style, created);
    }

    let mut steps = Vec::new();
    if !on_host {
        steps.push((ImportStep::Wrap, labels.wrap));
    }
    steps.push((ImportStep::Template, labels.template));
    steps.push((ImportStep::Unwrap, labels.unwrap));
    import_steps(style, &steps, created, reached) + &handle_and_rest(style, created)
}

/// Renders the result of `unWrapKey -noheader`.
pub fn bare_key_unwrapped(style: Style, created: &KeyCreated, reached: ImportStep) -> String {
    let steps = [
        (ImportStep::Template, "Cfm3CreateUnwrapTemplate2 returned"),
        (ImportStep::Unwrap, "Cfm2UnWrapWithTemplate3 returned"),
    ];
    import_steps(style, &steps, created, reached) + &handle_and_rest(style, created)
}

/// Renders a result line for each import step up to and including `reached`.
fn import_steps(
    style: Style,
    steps: &[(ImportStep, &str)],
    created: &KeyCreated,
    reached: ImportStep,
) -> String {
    let mut text = String::new();
    for (step, label) in steps.iter().filter(|(step, _)| *step <= reached) {
        let code = if *step == reached { created.answer.status.code } else { ReturnCode::SUCCESS };
        text += &style.result(label, code);
    }
    text
}

/// Renders the result of `exSymKey` or `exportPrivateKey`, which wrap the key in the HSM, unwrap
/// the result to get the plaintext, and write it to a file.
pub fn key_exported(style: Style, exported: &Exported) -> String {
    let labels = &style.templates.calls;
    let code = last_export_step_code(exported);
    // An export that ended at its first step has failed there.
    if exported.step == ExportStep::Wrap {
        return style.result(labels.export_wrap, code);
    }

    let mut text = style.result(labels.export_wrap, ReturnCode::SUCCESS);
    // With `-wk`, unwrapping runs on the host and has no result line, only a message if it fails.
    if !exported.on_host {
        text += &style.result(labels.export_unwrap, code);
    } else if !code.is_success() {
        text += "AES_unwrap_key failed\n";
    }

    if code.is_success() {
        text += &match exported.class {
            Class::Private => private_key_file(exported),
            _ => secret_key_file(style, exported),
        };
    }
    text
}

/// The return code of `exported.step`. The file is written after the last step, so a write error
/// means that the step succeeded.
pub fn last_export_step_code(exported: &Exported) -> ReturnCode {
    match exported.status.code {
        ReturnCode::WRITE_OUTPUT_FILE => ReturnCode::SUCCESS,
        code => code,
    }
}

/// Reports whether `exportPrivateKey` wrote its file.
fn private_key_file(exported: &Exported) -> String {
    let file = exported.file.display();
    let success = format!("\nPEM formatted private key is written to {file}\n");
    if exported.written {
        success
    } else if exported.opened {
        // The real client prints the success message even after reporting the failure.
        format!("failed to write to file\n\n{success}")
    } else {
        String::from("failed to open file bio\n\n")
    }
}

/// Reports whether `exSymKey` wrote its file.
fn secret_key_file(style: Style, exported: &Exported) -> String {
    let file = exported.file.display();
    if exported.written {
        style.fill(style.templates.secret_exported, &[&file])
    } else {
        format!("\n\nCouldn't write to file {file}\n")
    }
}

/// Renders the result of `wrapKey`.
pub fn key_wrapped(style: Style, status: &Status, file: &Path, length: usize) -> String {
    let indent = style.indent;
    let result_line = style.result(style.templates.calls.wrap, status.code);
    let file_message = match status.code {
        ReturnCode::SUCCESS => style.fill(style.templates.wrapped, &[&file.display(), &length]),
        ReturnCode::WRITE_OUTPUT_FILE => {
            format!("\n{indent}Failed to write Wrapped Key to a file.\n")
        }
        _ => return result_line,
    };

    let summary = format!("\n{indent}Key Wrapped.\n{file_message}");
    if style.templates.wrap_result_first { result_line + &summary } else { summary + &result_line }
}

/// Renders the result of a command that creates a key with a single API call.
pub fn key_created(style: Style, created: &KeyCreated) -> String {
    let code = created.answer.status.code;
    match created.origin {
        KeyOrigin::CreatePublic => {
            let result = style.returned("Cfm3CreateRSAPublicKey", code);
            handle_when_complete(style, created)
                + &result
                + &style.node_statuses(&created.answer.status)
        }
        KeyOrigin::ImportPublic => {
            let result = style.returned("Cfm3CreatePublicKey", code);
            result
                + &handle_when_complete(style, created)
                + &style.node_statuses(&created.answer.status)
        }
        KeyOrigin::GeneratePasswordBased => {
            style.returned("Cfm3GeneratePBEKey", code) + &handle_and_rest(style, created)
        }
        KeyOrigin::Unwrap => {
            style.result(style.templates.calls.unwrap, code) + &handle_and_rest(style, created)
        }
        KeyOrigin::UnwrapWithSize => {
            style.result("Cfm3UnWrapKeyWithSize", code) + &handle_line(style, created)
        }
        KeyOrigin::InsertMasked => {
            style.returned("Cfm3InsertMaskedObject", code) + &handle_and_rest(style, created)
        }
        _ => style.returned("Cfm3GenerateSymmetricKey", code) + &handle_and_rest(style, created),
    }
}

/// Renders the line with the new key's handle if the request succeeded, and nothing otherwise. For
/// a key that is still replicating, the handle is printed after the `-min_srv` wait.
fn handle_when_complete(style: Style, created: &KeyCreated) -> String {
    if created.answer.status.code.is_success() {
        handle_line(style, created)
    } else {
        String::new()
    }
}

fn handle_line(style: Style, created: &KeyCreated) -> String {
    match created.answer.value {
        Some(handle) => style.new_handle(created.origin, handle),
        None => String::new(),
    }
}

/// Renders the new key's handle, followed by the attestation result and the cluster status.
fn handle_and_rest(style: Style, created: &KeyCreated) -> String {
    let mut text = handle_line(style, created);
    if let Some(passed) = created.attested {
        text += &attested(style.indent, passed);
    }
    text + &style.node_statuses(&created.answer.status)
}

pub fn attested(indent: &str, passed: bool) -> String {
    format!("\n{indent}Attestation Check : [{}]\n", if passed { "PASS" } else { "FAIL" })
}

/// Renders `getKeyInfo`: the key's owner, the users it's shared with, its quorum size, and a
/// warning if the key has too few users to reach that quorum.
pub fn key_info(style: Style, info: &KeyInfo) -> String {
    let indent = style.indent;
    let mut text = style.fill(style.templates.owner, &[&info.owner]);
    if !info.shared_with.is_empty() {
        text += &style.fill(style.templates.shared, &[&info.shared_with.len()]);
        text.extend(info.shared_with.iter().map(|user| format!("\n{indent}{indent} {user}")));
    }

    if info.m_value > 1 {
        text +=
            &format!("\n{indent} {} Users need to approve to use/manage this key", info.m_value);
    }
    let users_with_owner = info.shared_with.len() + 1;
    if usize::from(info.m_value) > users_with_owner {
        text += &format!("\n{indent} This key is unusable as M > N. Better delete this.");
    }
    text + "\n"
}
