//! Renders quorum tokens for `getToken` and `listTokens`.

use crate::hexadecimal;
use kmu_hsm::TokenInfo;

/// Renders a token's properties, one per line.
pub fn token(i: &str, info: &TokenInfo) -> String {
    let token = &info.token;
    let nonce = hexadecimal::encode(&token.nonce).to_uppercase();
    let left = match info.time_left {
        0 => String::from("timed out"),
        milliseconds => format!("{} seconds", milliseconds.div_ceil(1000)),
    };
    let rows = [
        ("Token", nonce),
        ("Service", format!("{} - {}", token.service.number(), token.service.name())),
        ("Key handle", token.key.to_string()),
        ("Requested by", format!("{} {}", token.requester, info.requester)),
        ("Approvals", format!("{} of {}", info.approvers.len(), info.m_value)),
        ("Time left", left),
    ];
    let row = |(name, value)| format!("{i}{name:<16}: {value}\n");
    String::from("\n") + &rows.map(row).concat()
}

pub fn list(i: &str, infos: &[TokenInfo]) -> String {
    if infos.is_empty() {
        return String::from("no tokens found\n");
    }
    infos.iter().map(|info| token(i, info)).collect()
}
