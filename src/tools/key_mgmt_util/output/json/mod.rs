//! JSON output: one object per command, on a single line. See docs/reference/json.md.

mod result;
mod values;

use serde::Serialize;
use serde_json::{Map, Value};

use crate::shell::input::words::Word;
use crate::shell::output::escape::escape_json;
use crate::shell::tool::LineOutcome;
use crate::tools::key_mgmt_util::commands;
use kmu_hsm::return_code::ReturnCode;
use values::NodeResult;

/// The JSON schema version. Bump it for any change other than adding a field.
pub const SCHEMA: u32 = 1;

/// Accumulates a command's replies for its JSON object.
#[derive(Default, Serialize)]
pub struct JsonRecord {
    #[serde(skip_serializing_if = "Map::is_empty")]
    result: Map<String, Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<Vec<NodeResult>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    steps: Vec<JsonStep>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    polls: Vec<Poll>,
    /// The results of the key deletions in a rollback. `None` until a rollback starts.
    #[serde(skip_serializing_if = "Option::is_none")]
    rollback: Option<Vec<RequestResult>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    messages: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    details: Vec<String>,
}

/// One step of an import or export, which has its own result line in text output.
#[derive(Serialize)]
struct JsonStep {
    step: &'static str,
    #[serde(flatten)]
    code: Code,
}

/// One poll of a key's replication status.
#[derive(Serialize)]
struct Poll {
    key: &'static str,
    second: u64,
    #[serde(flatten)]
    ended: RequestResult,
}

/// A request's overall and per-node results.
#[derive(Serialize)]
struct RequestResult {
    #[serde(flatten)]
    code: Code,
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes: Option<Vec<NodeResult>>,
}

/// A return code with its text.
#[derive(Serialize)]
struct Code {
    code: u32,
    text: String,
}

impl From<ReturnCode> for Code {
    fn from(code: ReturnCode) -> Self {
        Self { code: code.0, text: code.text() }
    }
}

#[derive(Serialize)]
struct Object<'a> {
    schema: u32,
    command: Option<&'a str>,
    ok: bool,
    #[serde(flatten)]
    code: Option<Code>,
    #[serde(flatten)]
    record: JsonRecord,
}

impl JsonRecord {
    /// Returns the outcome of one command as a line of JSON, ending in a newline.
    ///
    /// `name` is the command name as typed, or `None` if the input line was empty or refused (for
    /// example, because it couldn't be split into words). An unknown name is left out of the JSON,
    /// because it could be a password.
    pub fn finish(self, name: Option<&Word>, outcome: LineOutcome) -> String {
        let command = name.and_then(|name| canonical_name(name));
        let code = match outcome {
            LineOutcome::Ran(code) => Some(code.into()),
            _ => None,
        };
        line(&Object { schema: SCHEMA, command, ok: outcome.is_success(), code, record: self })
    }
}

/// Returns the canonical name of the command called `name`, or `None` if there is no such command.
fn canonical_name(name: &str) -> Option<&str> {
    if let Some(command) = commands::find(name) {
        return Some(command.name());
    }
    if commands::is_built_in_command(name) { Some(name) } else { None }
}

/// Serializes a failure that occurred outside any command, as a newline-terminated line.
pub fn failure(code: Option<ReturnCode>, message: &str) -> String {
    line(&failure_object(code, message))
}

/// The object in the line that [`failure`] returns.
pub fn failure_object(code: Option<ReturnCode>, message: &str) -> impl Serialize {
    let messages = vec![message.trim().to_owned()];
    let record = JsonRecord { messages, ..JsonRecord::default() };
    let code = code.map(Into::into);
    Object { schema: SCHEMA, command: None, ok: false, code, record }
}

/// Returns the line of JSON for a `kmu cluster` subcommand that succeeded. It holds `result` if
/// there is one, and otherwise holds `text` as a message.
pub fn cluster_action_line(action: &str, text: &str, result: Option<Value>) -> String {
    let mut record = JsonRecord::default();
    match result {
        Some(Value::Object(result)) => record.result = result,
        // A record's result is a set of fields, so it can't hold any other kind of value.
        Some(_) => {}
        None => record.messages.push(text.trim().to_owned()),
    }

    let command = format!("cluster {action}");
    line(&Object { schema: SCHEMA, command: Some(&command), ok: true, code: None, record })
}

/// Returns the line of JSON for the result or error of an inspection command, such as `$ keys`.
pub fn inspection_line(command: &str, result: Result<Value, &str>) -> String {
    let mut record = JsonRecord::default();
    let ok = result.is_ok();
    match result {
        Ok(Value::Object(result)) => record.result = result,
        Ok(_) => {}
        Err(message) => record.messages.push(message.to_owned()),
    }
    line(&Object { schema: SCHEMA, command: Some(command), ok, code: None, record })
}

fn line(object: &impl Serialize) -> String {
    // Serialization can't fail for strings, numbers and collections of them.
    escape_json(&serde_json::to_string(object).unwrap_or_default()) + "\n"
}
