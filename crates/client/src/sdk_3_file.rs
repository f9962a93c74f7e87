//! Client SDK 3's configuration files, which may have comments and trailing commas.

use std::fmt::Display;
use std::io::ErrorKind;
use std::path::Path;

use kmu_cluster_setup::read_whole::read_text;
use kmu_cluster_setup::typography;
use serde_json::Value;

/// The name of the client daemon's file, whose settings apply to all of SDK 3's clients.
pub const DAEMON_FILE: &str = "cloudhsm_client.cfg";

const MINIMUM_NODES: &str = "create_object_minimum_nodes";

/// The maximum number of opening brackets in a file. The parser is recursive, so deeply nested
/// input would overflow the stack.
const MAX_BRACKETS: usize = 1000;

/// Parses the text of a configuration file.
pub fn parse(text: &str) -> Result<Value, String> {
    if text.matches(['[', '{']).count() > MAX_BRACKETS {
        return Err(format!("it has more than {MAX_BRACKETS} opening brackets"));
    }
    json5::from_str(text).map_err(|error| typography::explain(&error, text))
}

/// Reads the number of HSMs that a new token key must reach from the daemon's file. Returns 0 if
/// the file doesn't set it.
///
/// Real clients leave this file to the daemon, so one that can't be read only draws a warning.
pub fn minimum_nodes(file: &Path, warn: fn(&dyn Display)) -> Result<usize, String> {
    match read_text(file) {
        Ok(text) => {
            minimum_nodes_in(&text).map_err(|reason| format!("{}: {reason}", file.display()))
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(0),
        Err(error) => {
            warn(&format_args!("{} is ignored: {error}", file.display()));
            Ok(0)
        }
    }
}

/// Finds the setting in the text of the daemon's file. Returns 0 if it isn't set.
fn minimum_nodes_in(text: &str) -> Result<usize, String> {
    // This is the only setting that kmu uses, so a file without it needn't be valid.
    if !text.contains(MINIMUM_NODES) {
        return Ok(0);
    }

    let content = parse(text)?;
    let Some(value) = content["client"].get(MINIMUM_NODES) else {
        // The parsed content has no comments, so the name can only be a misplaced setting.
        if content.to_string().contains(&format!("\"{MINIMUM_NODES}\":")) {
            return Err(format!("{MINIMUM_NODES} belongs in the \"client\" object"));
        }
        return Ok(0);
    };

    let number = value.as_u64().and_then(|number| number.try_into().ok());
    number.ok_or_else(|| format!("{MINIMUM_NODES} must be a number of HSMs, such as 2"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn minimum_nodes_must_be_a_number_in_the_client_object() {
        let read = |text: &str| minimum_nodes_in(&text.replace('N', MINIMUM_NODES));
        assert_eq!(read(r#"{"client": {"N" : 2, /* two */ },}"#), Ok(2));
        for unset in ["", "not json", "{client: {}} // N: 2"] {
            assert_eq!(read(unset), Ok(0), "{unset}");
        }
        for value in ["'2'", "-1", "1.5", "null", "[2]"] {
            let error = read(&format!("{{client: {{N: {value}}}}}")).unwrap_err();
            assert!(error.contains("must be a number"), "{value}: {error}");
        }
        for misplaced in ["{N: 2}", "{server: {N: 2}}", "[{N: 2}]"] {
            assert!(read(misplaced).unwrap_err().contains("belongs in"), "{misplaced}");
        }
        assert!(read("{client: {N: 2}").is_err());
    }

    #[test]
    fn deeply_nested_file_is_rejected() {
        let nested = |depth| parse(&("[".repeat(depth) + &"]".repeat(depth)));
        assert!(nested(MAX_BRACKETS).is_ok());
        assert_eq!(nested(200_000).unwrap_err(), "it has more than 1000 opening brackets");
    }
}
