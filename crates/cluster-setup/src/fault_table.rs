//! Parses the legacy `[[fault]]` tables of a cluster file by translating them to the one-line fault
//! syntax. For example, a table with `on = "sign"` and `times = 2` becomes `sign: times 2`.

use toml::{Table, Value};

use kmu_hsm::fault::Fault;

use crate::fault_words;
use crate::options::FindCommand;

const KEYS: [&str; 10] =
    ["on", "user", "stop", "down", "pass", "always", "node", "code", "delay", "times"];

/// Parses one `[[fault]]` table, by rewriting its entries as the words of a fault line. For
/// example, `node = 1` and `down = true` become `node 1 down`.
pub fn read(table: &Table, find_command: FindCommand) -> Result<Fault, String> {
    let mut target = None;
    let mut user = None;
    let mut words = String::new();
    for (key, value) in table {
        match (key.as_str(), value) {
            ("on", Value::String(text)) => target = Some(text),
            // The user name may contain spaces, so it can't be appended to `words`, which is later
            // split on whitespace.
            ("user", Value::String(name)) => user = Some(name.clone()),
            // With whitespace, the value would be read as several keywords.
            ("stop", Value::String(when)) if !when.contains(char::is_whitespace) => {
                words += &format!(" stop {when}");
            }
            ("down" | "pass" | "always", Value::Boolean(false)) => {}
            ("down" | "pass" | "always", Value::Boolean(true)) => words += &format!(" {key}"),
            ("node" | "code" | "delay" | "times", Value::Integer(number)) => {
                words += &format!(" {key} {number}");
            }
            _ => return Err(explain_invalid_entry(key, value)),
        }
    }

    let target = target.ok_or("`on` is missing")?;
    let fault = fault_words::parse_fault(target, &words, find_command)?;
    Ok(Fault { user, ..fault })
}

/// The error for an unknown key, or for a known key with an invalid value.
fn explain_invalid_entry(key: &str, value: &Value) -> String {
    if KEYS.contains(&key) {
        format!("unexpected {key} = {value}")
    } else {
        // Leave the value out of the error: it could be a user's password that was put under
        // `[[fault]]` by mistake.
        format!("unexpected {key}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find_command(word: &str) -> Option<&'static str> {
        [("sign", "sign"), ("rsaGenKeyPair", "genRSAKeyPair"), ("genRSAKeyPair", "genRSAKeyPair")]
            .into_iter()
            .find_map(|(name, command)| (name == word).then_some(command))
    }

    fn parse(text: &str) -> Result<Fault, String> {
        read(&text.parse().unwrap(), find_command)
    }

    #[test]
    fn legacy_fault_syntax_gives_the_same_faults_as_the_one_line_syntax() {
        for (table, on, words) in [
            ("on = 'any'", "any", ""),
            ("on = 'login'", "login", ""),
            ("on = 'rsaGenKeyPair'", "genRSAKeyPair", ""),
            ("on = 'sign'\nnode = 1\ncode = 0xbc", "sign", "node 1 code 0xbc"),
            ("on = 'sign'\nnode = 255\ndown = true", "sign", "node 255 down"),
            ("on = 'sign'\nuser = 'alice'", "sign", "user alice"),
            ("on = 'sign'\ncode = 4294967295", "sign", "code 4294967295"),
            ("on = 'sign'\ndelay = 0", "sign", "pass"),
            ("on = 'sign'\ndelay = 31_536_000_000", "sign", "delay 31536000000"),
            ("on = 'sign'\ndown = true", "sign", "down"),
            ("on = 'sign'\ndown = false", "sign", "pass"),
            ("on = 'sign'\nstop = 'before'", "sign", "stop before"),
            ("on = 'sign'\nstop = 'after'\ncode = 5", "sign", "stop after code 5"),
            ("on = 'sign'\npass = true", "sign", "pass"),
            ("on = 'sign'\npass = false\ndown = true", "sign", "down"),
            ("on = 'sign'\ntimes = 4294967295", "sign", "times 4294967295"),
            ("on = 'sign'\nalways = true", "sign", "always"),
            ("on = 'sign'\nalways = false\ntimes = 2", "sign", "times 2"),
        ] {
            assert_eq!(parse(table), fault_words::parse_fault(on, words, find_command), "{table}");
            assert!(parse(table).is_ok(), "{table}");
        }
    }

    #[test]
    fn user_name_may_contain_spaces() {
        let fault = parse("on = 'login'\nuser = 'alice: code 5'\ndown = true").unwrap();
        assert_eq!((fault.user.as_deref(), fault.code), (Some("alice: code 5"), None));
    }

    #[test]
    fn invalid_fault_table_is_rejected_with_a_reason() {
        for (table, expected) in [
            ("down = true", "`on` is missing"),
            ("on = 5", "unexpected on = 5"),
            ("on = '# sign'", "unknown command \"# sign\""),
            ("on = 'sign'\ncode = '5'", "unexpected code = \"5\""),
            ("on = 'sign'\ncode = false", "unexpected code = false"),
            ("on = 'sign'\ncode = 0", "code 0 means success: choose another code"),
            ("on = 'sign'\ncode = -1", "code: expected a number, found \"-1\""),
            ("on = 'sign'\nnode = 256\ndown = true", "node: expected a number, found \"256\""),
            ("on = 'sign'\nstop = 'after always'", "unexpected stop"),
            ("on = 'sign'\nstop = 'now'", "stop: expected before or after"),
            ("on = 'sign'\ntimes = 0", "times begins at 1"),
            ("on = 'sign'\ntimes = 2\nalways = true", "times can't be combined with always"),
            (
                "on = 'sign'\npass = true\ndown = true",
                "pass can't be combined with node, code, delay, down or stop",
            ),
            ("on = 'sign'\nfor = 5", "unexpected for"),
        ] {
            let reason = parse(table).unwrap_err();
            assert!(reason.contains(expected), "{table}: {reason}");
        }
    }
}
