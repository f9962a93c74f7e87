//! Renders quorum tokens for `getToken` and `listTokens`.

use super::templates::Style;
use crate::hexadecimal;
use kmu_hsm::{Answer, IssuedToken, TokenInfo};

/// Renders the result of `getToken`.
pub fn issued(style: Style, answer: &Answer<IssuedToken>) -> String {
    let mut text = style.returned("Cfm3GetToken", answer.status.code);
    if let Some(issued) = &answer.value {
        text += &token(style.indent, &issued.info);
    }
    text + &style.node_statuses(&answer.status)
}

/// Renders the result of `listTokens`.
pub fn listed(style: Style, answer: &Answer<Vec<TokenInfo>>) -> String {
    let mut text = style.returned("Cfm3ListTokens", answer.status.code);
    if let Some(tokens) = &answer.value {
        text += &list(style.indent, tokens);
    }
    text + &style.node_statuses(&answer.status)
}

/// Renders a token's properties, one per line.
fn token(indent: &str, info: &TokenInfo) -> String {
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
    let row = |(name, value)| format!("{indent}{name:<16}: {value}\n");
    String::from("\n") + &rows.map(row).concat()
}

fn list(indent: &str, infos: &[TokenInfo]) -> String {
    if infos.is_empty() {
        return String::from("no tokens found\n");
    }
    infos.iter().map(|info| token(indent, info)).collect()
}
