//! Recognizes the prompts that introduce commands in a recording. A recording doesn't state whether
//! it came from `key_mgmt_util` or `cloudhsm_mgmt_util`, so both tools' prompts always apply.

/// The prompt of AWS's `cloudhsm_mgmt_util`.
pub const AWS_MGMT_UTIL: &str = "aws-cloudhsm>";

/// The prompt of Azure's `cloudhsm_mgmt_util`.
pub const AZURE_MGMT_UTIL: &str = "cloudmgmt>";

const WHITESPACE: [char; 2] = [' ', '\t'];

/// Strips either tool's prompt from a line. Returns `None` if there is no prompt.
pub fn strip_any_prompt(line: &str) -> Option<&str> {
    after_key_mgmt_util(line).or_else(|| after_mgmt_util(line))
}

/// Strips the `Command:` prompt. AWS's guide indents it and varies the spacing after it.
pub fn after_key_mgmt_util(line: &str) -> Option<&str> {
    let typed = line.trim_start_matches(WHITESPACE).strip_prefix("Command:")?;
    if typed.is_empty() || typed.starts_with(WHITESPACE) {
        Some(typed.trim_matches(WHITESPACE))
    } else {
        None
    }
}

/// Strips a `cloudhsm_mgmt_util` prompt, including a per-server prompt such as `server0>`.
pub fn after_mgmt_util(line: &str) -> Option<&str> {
    for prompt in [AWS_MGMT_UTIL, AZURE_MGMT_UTIL] {
        if let Some(typed) = line.strip_prefix(prompt) {
            return Some(typed.trim_matches(WHITESPACE));
        }
    }

    let (number, typed) = line.strip_prefix("server")?.split_once('>')?;
    if number.trim().parse::<u8>().is_ok() { Some(typed.trim_matches(WHITESPACE)) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_mgmt_util_and_cloudhsm_mgmt_util_prompts_are_recognized() {
        for (line, typed) in [
            ("Command:  findKey", Some("findKey")),
            ("\t Command: findKey -l x ", Some("findKey -l x")),
            ("Command:", Some("")),
            ("Command:findKey", None),
            ("Command String: findKey", None),
            ("aws-cloudhsm> listUsers", Some("listUsers")),
            ("cloudmgmt>quit", Some("quit")),
            ("server 0>exit", Some("exit")),
            ("server0>", Some("")),
            ("server down > x", None),
            ("Users on server 0(10.0.0.1):", None),
        ] {
            assert_eq!(strip_any_prompt(line), typed, "{line}");
        }
    }
}
