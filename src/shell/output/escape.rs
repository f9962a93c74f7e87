//! Escapes control characters in text and JSON, so that they are safe to print on a terminal.

pub use kmu_client::escape_controls;
use kmu_client::needs_escaping;

/// Like [`escape_controls`], but preserves newlines and tabs.
pub fn escape_output(text: &str) -> String {
    let lines = text.split('\n').map(|line| {
        let cells: Vec<_> = line.split('\t').map(escape_controls).collect();
        cells.join("\t")
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Replaces control characters in JSON with `\u` escapes, except for the newlines between values.
pub fn escape_json(json: &str) -> String {
    let mut shown = String::with_capacity(json.len());
    for character in json.chars() {
        if character != '\n' && needs_escaping(character) {
            shown += &format!("\\u{:04x}", u32::from(character));
        } else {
            shown.push(character);
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_json_parses_to_the_same_value() {
        let value = serde_json::json!({ "label": "\u{7f}\u{9b}\u{202e}\x1b\n\u{1f511}" });
        let json = escape_json(&serde_json::to_string_pretty(&value).unwrap());
        assert!(json.contains(r#""\u007f\u009b\u202e\u001b\n🔑""#), "{json}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&json).unwrap(), value);
    }
}
