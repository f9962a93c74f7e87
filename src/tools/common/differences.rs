//! The ways in which the tools are more forgiving than the real ones. A report names those that a
//! program relied on, and the compatibility page lists them all.

use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::key::{Class, Key, KeyType};

use super::tool_kind::ToolKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// The program would fail or hang on AWS.
    Warning,
    /// The program may cope.
    Note,
}

/// Where a difference is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// In `kmu run` and `kmu sweep`. The shell and `kmu test` print no warning, although an endless
    /// wait for `-min_srv` fails a test.
    Run,
    /// Also in the `key_mgmt_util` shell and in `kmu test`, because AWS would refuse the operation
    /// itself, however it was typed.
    Everywhere,
}

pub struct KnownDifference {
    pub difference: Difference,
    /// The tool in which it is a difference, or `None` for all tools.
    pub(crate) tool: Option<&'static str>,
    pub severity: Severity,
    pub scope: Scope,
    /// What happens on AWS, and what to do about it.
    pub text: &'static str,
}

pub const DIFFERENCES: [KnownDifference; 18] = [
    KnownDifference {
        difference: Difference::Quotes,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real key_mgmt_util treats quotes as part of a value; remove them, and use \
               singlecmd for a value with spaces",
    },
    KnownDifference {
        difference: Difference::Quit,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real key_mgmt_util doesn't accept quit; use exit",
    },
    KnownDifference {
        difference: Difference::NoExit,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real key_mgmt_util prompts forever at the end of its input; end the input with \
               exit",
    },
    KnownDifference {
        difference: Difference::Curve,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Everywhere,
        text: "the real key_mgmt_util signs only on prime256v1, secp384r1 and secp256k1; use one \
               of these curves",
    },
    KnownDifference {
        difference: Difference::OmittedHsm,
        tool: Some(ToolKind::CloudhsmMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real cloudhsm_mgmt_util changes users only on the HSMs in its configuration \
               file; list them all with configure --cmu IP",
    },
    KnownDifference {
        difference: Difference::VerificationCurve,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Everywhere,
        text: "the real key_mgmt_util verifies only on prime256v1, secp384r1 and secp256k1; use \
               one of these curves",
    },
    KnownDifference {
        difference: Difference::LargeMessage,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Everywhere,
        text: "the real key_mgmt_util can't sign or verify a file over 64 KB; hash the file \
               yourself, and pass the digest to cloudhsm-cli with --data-type digest",
    },
    KnownDifference {
        difference: Difference::CustomIv,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Everywhere,
        text: "the real key_mgmt_util allows only the default IV with -m 4 and -m 5, and no IV \
               with -m 6; wrap and unwrap the key without one",
    },
    KnownDifference {
        difference: Difference::UnpaddedRsaWrap,
        tool: None,
        severity: Severity::Warning,
        scope: Scope::Everywhere,
        text: "most generated RSA private keys can't be wrapped without padding, so this succeeded \
               only by luck; wrap and unwrap the key with zero padding (-m 6 or aes-zero-pad)",
    },
    KnownDifference {
        difference: Difference::EndlessWait,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real key_mgmt_util waits forever for -min_srv, but kmu gave up after a \
               simulated hour; add -timeout",
    },
    KnownDifference {
        difference: Difference::TooManySharedUsers,
        tool: Some(ToolKind::CloudhsmCli.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real cloudhsm-cli shares a key with at most seven users; share it with fewer",
    },
    KnownDifference {
        difference: Difference::OmittedDataType,
        tool: Some(ToolKind::CloudhsmCli.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real cloudhsm-cli requires --data-type with ed25519ph; add --data-type raw",
    },
    KnownDifference {
        difference: Difference::AutomaticLogin,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real key_mgmt_util doesn't log in from KMU_USER or with --login; use loginHSM",
    },
    KnownDifference {
        difference: Difference::ShellWord,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "if a script file's command contains the word shell, the real key_mgmt_util passes \
               the rest of the line to the system shell; avoid that word",
    },
    KnownDifference {
        difference: Difference::Exit,
        tool: Some(ToolKind::CloudhsmMgmtUtil.name()),
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "exit doesn't end the real cloudhsm_mgmt_util; use quit",
    },
    KnownDifference {
        difference: Difference::PastedPrompt,
        tool: None,
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real tools don't skip a pasted prompt at the start of a line; remove it",
    },
    KnownDifference {
        difference: Difference::Encoding,
        tool: None,
        severity: Severity::Warning,
        scope: Scope::Run,
        text: "the real tools don't accept a byte-order mark, UTF-16 or lines that end with CR \
               alone; save the input as plain UTF-8",
    },
    KnownDifference {
        difference: Difference::UnpaddedSignature,
        tool: Some(ToolKind::KeyMgmtUtil.name()),
        severity: Severity::Note,
        scope: Scope::Run,
        text: "the real key_mgmt_util pads ECDSA signatures with zeros, which OpenSSL rejects; \
               strip them with head -c $(($(od -An -tu1 -j1 -N1 FILE) + 2)) FILE",
    },
];

/// Looks up a difference, provided that it is one in this tool.
pub(crate) fn find(tool: &str, difference: Difference) -> Option<&'static KnownDifference> {
    DIFFERENCES
        .iter()
        .find(|known| known.difference == difference && known.tool.is_none_or(|name| name == tool))
}

/// Whether `key` is a generated RSA private key. The length of such a key is random, so wrapping it
/// without padding succeeds only by luck. An imported key has the same length in every run.
pub(crate) fn is_generated_rsa_private_key(key: &Key) -> bool {
    key.class == Class::Private
        && key.key_type == KeyType::Rsa
        && key.booleans.has(Attribute::Local)
}
