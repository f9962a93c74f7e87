//! The ways in which the tools are more forgiving than the real ones. A report names those that a
//! program relied on, and the compatibility page lists them all.

use kmu_cluster_setup::run::journal::Difference;

use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// The program would fail or hang on AWS.
    Warning,
    /// The program may cope.
    Note,
}

pub struct KnownDifference {
    pub(super) difference: Difference,
    /// The tool in which it is a difference.
    pub(super) tool: &'static str,
    pub severity: Severity,
    /// What happens on AWS, and what to do about it.
    pub text: &'static str,
}

pub const DIFFERENCES: [KnownDifference; 6] = [
    KnownDifference {
        difference: Difference::Quotes,
        tool: key_mgmt_util::NAME,
        severity: Severity::Warning,
        text: "the real key_mgmt_util treats quotes as part of a value; remove them, and use \
               singlecmd for a value with spaces",
    },
    KnownDifference {
        difference: Difference::Quit,
        tool: key_mgmt_util::NAME,
        severity: Severity::Warning,
        text: "the real key_mgmt_util doesn't accept quit; use exit",
    },
    KnownDifference {
        difference: Difference::NoExit,
        tool: key_mgmt_util::NAME,
        severity: Severity::Warning,
        text: "the real key_mgmt_util prompts forever at the end of its input; end the input with \
               exit",
    },
    KnownDifference {
        difference: Difference::Curve,
        tool: key_mgmt_util::NAME,
        severity: Severity::Warning,
        text: "the real key_mgmt_util signs only on prime256v1, secp384r1 and secp256k1; use one \
               of these curves",
    },
    KnownDifference {
        difference: Difference::OmittedHsm,
        tool: cloudhsm_mgmt_util::NAME,
        severity: Severity::Warning,
        text: "the real cloudhsm_mgmt_util changes users only on the HSMs in its configuration \
               file; list them all with configure --cmu IP",
    },
    KnownDifference {
        difference: Difference::UnpaddedSignature,
        tool: key_mgmt_util::NAME,
        severity: Severity::Note,
        text: "the real key_mgmt_util pads ECDSA signatures with zeros, which OpenSSL rejects; \
               strip them with head -c $(($(od -An -tu1 -j1 -N1 FILE) + 2)) FILE",
    },
];
