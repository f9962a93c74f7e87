//! The output of commands that generate, import and export keys.

use std::path::Path;

use super::templates::Style;
use crate::tools::key_mgmt_util::reply::{Exported, KeyCreated, KeyOrigin, PairAlgorithm};
use kmu_hsm::key::Class;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Answer, ExportStep, ImportStep, KeyInfo, KeyPair, Status};

pub fn key_pair(
    s: Style,
    answer: &Answer<KeyPair>,
    attestation: Option<bool>,
    algorithm: PairAlgorithm,
) -> String {
    let i = s.indent;
    let lost = answer.status.code == ReturnCode::DAEMON_UNREACHABLE;
    let name = match algorithm {
        // The real client calls `Cfm3GetPartitionInfo` for the FIPS state before it generates an
        // RSA or DSA key. If the cluster is unreachable, that is the call that fails.
        PairAlgorithm::Rsa | PairAlgorithm::Dsa if lost => "Cfm3GetPartitionInfo",
        PairAlgorithm::Dsa => "Cfm3GenerateKeyPair:",
        PairAlgorithm::Rsa | PairAlgorithm::Ecc => "Cfm3GenerateKeyPair",
    };
    let result = s.returned(name, answer.status.code);
    let handles = answer.value.map_or_else(String::new, |pair| key_pair_handles(i, pair));
    let attestation = attestation.map_or_else(String::new, |passed| attested(i, passed));
    result + &handles + &attestation + &s.node_statuses(&answer.status)
}

pub fn key_pair_handles(i: &str, pair: KeyPair) -> String {
    format!(
        "\n{i}Cfm3GenerateKeyPair:    public key handle: {}    private key handle: {}\n",
        pair.public, pair.private
    )
}

/// Renders the result of `imSymKey` or `importPrivateKey`.
pub fn key_imported(s: Style, created: &KeyCreated, reached: ImportStep, on_host: bool) -> String {
    let calls = match created.origin {
        KeyOrigin::ImportPrivate => s.templates.calls.import_private,
        _ => s.templates.calls.import_secret,
    };
    let [wrap, template, unwrap] = calls;
    let steps =
        [(ImportStep::Wrap, wrap), (ImportStep::Template, template), (ImportStep::Unwrap, unwrap)];
    // With `-wk`, the first step (wrapping) runs locally and has no result line. It prints just
    // `AES_wrap_key failed` if it fails.
    let (silent, shown) = steps.split_at(usize::from(on_host));
    let host_failed = silent.iter().any(|(step, _)| *step == reached);
    let host = if host_failed { "AES_wrap_key failed\n" } else { "" };
    host.to_owned() + &import_steps(s, shown, created, reached) + &handle_and_rest(s, created)
}

/// Renders the result of `unWrapKey -noheader`.
pub fn bare_key_unwrapped(s: Style, created: &KeyCreated, reached: ImportStep) -> String {
    let steps = [
        (ImportStep::Template, "Cfm3CreateUnwrapTemplate2 returned"),
        (ImportStep::Unwrap, "Cfm2UnWrapWithTemplate3 returned"),
    ];
    import_steps(s, &steps, created, reached) + &handle_and_rest(s, created)
}

/// Renders a result line for each import step up to and including `reached`.
fn import_steps(
    s: Style,
    steps: &[(ImportStep, &str)],
    created: &KeyCreated,
    reached: ImportStep,
) -> String {
    let line = |(step, words): &(ImportStep, &str)| {
        let last = *step == reached;
        s.result(words, if last { created.answer.status.code } else { ReturnCode::SUCCESS })
    };
    steps.iter().filter(|(step, _)| *step <= reached).map(line).collect()
}

/// Renders the result of `exSymKey` or `exportPrivateKey`.
pub fn key_exported(s: Style, exported: &Exported) -> String {
    let code =
        |step| if step == exported.step { exported.status.code } else { ReturnCode::SUCCESS };
    // To export a key, the HSM wraps it, and the result is unwrapped to get the plaintext. The file
    // is written last, so a write error means that both of those steps succeeded.
    let code = |step| match code(step) {
        ReturnCode::WRITE_OUTPUT_FILE => ReturnCode::SUCCESS,
        code => code,
    };
    let [wrap, unwrap] = s.templates.calls.export;
    let mut text = s.result(wrap, code(ExportStep::Wrap));
    if exported.step == ExportStep::Wrap {
        return text;
    }
    let unwrapped = code(ExportStep::Unwrap);
    if !exported.on_host {
        text += &s.result(unwrap, unwrapped);
    } else if !unwrapped.is_success() {
        text += "AES_unwrap_key failed\n";
    }
    if !unwrapped.is_success() {
        return text;
    }
    let file = exported.file.display();
    text + &match (exported.class, exported.written) {
        (Class::Private, true) => format!("\nPEM formatted private key is written to {file}\n"),
        (Class::Private, false) if !exported.opened => String::from("failed to open file bio\n\n"),
        // The real client prints the success message even after reporting the failure.
        (Class::Private, false) => {
            format!("failed to write to file\n\n\nPEM formatted private key is written to {file}\n")
        }
        (_, true) => s.fill(s.templates.secret_exported, &[&file]),
        (_, false) => format!("\n\nCouldn't write to file {file}\n"),
    }
}

/// Renders the result of `wrapKey`.
pub fn key_wrapped(s: Style, status: &Status, file: &Path, length: usize) -> String {
    let i = s.indent;
    let written = match status.code {
        ReturnCode::SUCCESS => s.fill(s.templates.wrapped, &[&file.display(), &length]),
        ReturnCode::WRITE_OUTPUT_FILE => {
            format!("\n{i}Failed to write Wrapped Key to a file.\n")
        }
        _ => String::new(),
    };
    let wrapped =
        if written.is_empty() { written } else { format!("\n{i}Key Wrapped.\n{written}") };
    let result = s.result(s.templates.calls.wrap, status.code);
    if s.templates.wrap_result_first { result + &wrapped } else { wrapped + &result }
}

pub fn key_created(s: Style, created: &KeyCreated) -> String {
    let code = created.answer.status.code;
    match created.origin {
        KeyOrigin::CreatePublic => {
            let result = s.returned("Cfm3CreateRSAPublicKey", code);
            handle_when_complete(s, created) + &result + &s.node_statuses(&created.answer.status)
        }
        KeyOrigin::ImportPublic => {
            let result = s.returned("Cfm3CreatePublicKey", code);
            result + &handle_when_complete(s, created) + &s.node_statuses(&created.answer.status)
        }
        KeyOrigin::GeneratePasswordBased => {
            s.returned("Cfm3GeneratePBEKey", code) + &handle_and_rest(s, created)
        }
        KeyOrigin::Unwrap => {
            s.result(s.templates.calls.unwrap, code) + &handle_and_rest(s, created)
        }
        KeyOrigin::UnwrapWithSize => {
            s.result("Cfm3UnWrapKeyWithSize", code) + &handle_line(s, created)
        }
        KeyOrigin::InsertMasked => {
            s.returned("Cfm3InsertMaskedObject", code) + &handle_and_rest(s, created)
        }
        _ => s.returned("Cfm3GenerateSymmetricKey", code) + &handle_and_rest(s, created),
    }
}

/// Renders the line with the new key's handle if the request succeeded, and nothing otherwise. For
/// a key that is still replicating, the handle is printed after the `-min_srv` wait.
fn handle_when_complete(s: Style, created: &KeyCreated) -> String {
    if created.answer.status.code.is_success() { handle_line(s, created) } else { String::new() }
}

fn handle_line(s: Style, created: &KeyCreated) -> String {
    created.answer.value.map_or_else(String::new, |key| s.new_handle(created.origin, key))
}

/// Renders the new key's handle, followed by the attestation result and the cluster status.
fn handle_and_rest(s: Style, created: &KeyCreated) -> String {
    let attestation = created.attested.map(|it| attested(s.indent, it)).unwrap_or_default();
    handle_line(s, created) + &attestation + &s.node_statuses(&created.answer.status)
}

pub fn attested(i: &str, passed: bool) -> String {
    format!("\n{i}Attestation Check : [{}]\n", if passed { "PASS" } else { "FAIL" })
}

/// Renders `getKeyInfo`: the key's owner, the users it's shared with, its quorum size, and a
/// warning if the key has too few users to reach that quorum.
pub fn key_info(s: Style, info: &KeyInfo) -> String {
    let i = s.indent;
    let mut text = s.fill(s.templates.owner, &[&info.owner]);
    if !info.shared_with.is_empty() {
        text += &s.fill(s.templates.shared, &[&info.shared_with.len()]);
        text.extend(info.shared_with.iter().map(|user| format!("\n{i}{i} {user}")));
    }
    if info.m_value > 1 {
        text += &format!("\n{i} {} Users need to approve to use/manage this key", info.m_value);
    }
    if usize::from(info.m_value) > info.shared_with.len() + 1 {
        text += &format!("\n{i} This key is unusable as M > N. Better delete this.");
    }
    text + "\n"
}
