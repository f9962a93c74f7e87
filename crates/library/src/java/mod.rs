//! The native half of the Java providers, whose classes are in `crates/library/java`. Requests and
//! responses are byte arrays. Open clusters and their logins are kept between requests, but
//! operations in progress aren't.

mod ciphers;
mod clusters;
mod error;
#[allow(unsafe_code)]
mod ffi;
mod keys;
mod signatures;
mod template;
mod wire;

use kmu_cluster_setup::client_file::Level;
use kmu_cluster_setup::run::journal::{self, CallResult};
use kmu_hsm::crypto::cipher::Direction;

use clusters::FRONTEND;
pub use clusters::reset;
use error::{Error, Result};
use wire::{Decoder, Encoder};

/// The first byte of a successful response. Any other value is an `ErrorKind`.
const SUCCESS: u8 = 0;

/// Reads the rest of a request and writes its response.
type Handler = fn(&mut Decoder<'_>, &mut Encoder) -> Result<()>;

/// The log name and handler of each operation, in the same order as the Java enum `Operation`.
const OPERATIONS: [(&str, Handler); 27] = [
    ("open", clusters::open),
    ("login", clusters::log_in),
    ("logout", clusters::log_out),
    ("find", keys::find),
    ("describe", keys::describe),
    ("check", keys::check),
    ("generate a pair", keys::generate_pair),
    ("generate", keys::generate),
    ("import", keys::import),
    ("label", keys::label),
    ("keep", keys::persist),
    ("delete", keys::delete),
    ("sign", signatures::sign),
    ("verify", signatures::verify),
    ("random", clusters::random),
    ("log", clusters::log),
    ("authenticate", signatures::authenticate),
    ("encrypt", |input, output| ciphers::cipher(input, output, Direction::Encrypt)),
    ("decrypt", |input, output| ciphers::cipher(input, output, Direction::Decrypt)),
    ("wrap", ciphers::wrap),
    ("unwrap", ciphers::unwrap),
    ("derive", ciphers::derive),
    ("list labels", keys::list_labels),
    ("extract", keys::extract),
    ("agree", ciphers::agree),
    ("close", clusters::close),
    ("check size", keys::check_size),
];

/// Handles one request from Java. On success, the response is a zero byte followed by the result.
/// On failure, it holds the error kind, the reason, the HSM's return code and the Client SDK 3
/// message.
fn handle(request: &[u8]) -> Vec<u8> {
    let mut input = Decoder::new(request);
    let operation = read_operation(&mut input);
    let result = kmu_client::call(|| {
        let (_name, handler) = operation.ok_or_else(wire::malformed)?;
        let mut output = Encoder::default();
        output.byte(SUCCESS);
        clusters::run_reporting_lost_connection(&mut input, |input| handler(input, &mut output))?;
        Ok(output)
    });

    record_in_journal(&result);
    let name = operation.map_or("a request", |(name, _handler)| name);
    match result {
        Ok(output) => {
            FRONTEND.log.write(Level::Debug, &format_args!("{name}: done"));
            output.into_bytes()
        }
        Err(error) => {
            FRONTEND.log.write(Level::Error, &format_args!("{name}: {}", error.reason));
            error_response(error)
        }
    }
}

/// Reads the first byte of a request, and returns that operation's log name and handler.
fn read_operation(input: &mut Decoder<'_>) -> Option<(&'static str, Handler)> {
    let ordinal = input.byte().ok()?;
    OPERATIONS.get(usize::from(ordinal)).copied()
}

/// Tells `kmu run` how a request ended.
fn record_in_journal(result: &Result<Encoder>) {
    if let Err(error) = result {
        journal::note_reason(&error.reason);
    }
    journal::end_call("Java", || match result {
        Ok(_) => CallResult::Ok,
        Err(Error { code: Some(code), .. }) => CallResult::Code(code.0),
        Err(_) => CallResult::Failed,
    });
}

/// Encodes a failure for Java. The return code is 0 if the error didn't come from the HSM.
fn error_response(error: Error) -> Vec<u8> {
    let mut output = Encoder::default();
    output.byte(error.kind as u8);
    output.bytes(error.reason.as_bytes());

    // Append the HSM's own return code and message, for Client SDK 3 to report.
    let hsm_message = match error.code {
        Some(code) if error.is_reworded => code.text(),
        _ => error.reason,
    };
    output.number(error.code.map_or(0, |code| code.0));
    output.bytes(hsm_message.as_bytes());
    output.into_bytes()
}

#[cfg(test)]
mod tests {
    use super::error::ErrorKind;
    use super::*;

    /// Lists each `ErrorKind` variant's number and lowercase name. Fails to compile if a variant is
    /// omitted.
    macro_rules! variants {
        ($($name:ident)*) => {{
            let number = |kind| match kind { $(ErrorKind::$name)|* => kind as u8 };
            [$((number(ErrorKind::$name), stringify!($name).to_lowercase())),*]
        }};
    }

    /// Extracts the constant names from a Java enum's source, lowercased and without underscores.
    fn constants(source: &str) -> Vec<String> {
        let (_, body) = source.split_once("enum ").unwrap();
        let names = body.lines().skip(1).take_while(|line| line.trim() != "}").map(str::trim);
        let names = names.filter(|line| !line.starts_with("/**"));
        names.map(|line| line.trim_end_matches(',').replace('_', "").to_lowercase()).collect()
    }

    #[test]
    fn java_and_rust_define_the_same_constants() {
        let operations =
            constants(include_str!("../../java/com/amazonaws/cloudhsm/jce/jni/Operation.java"));
        let ours = OPERATIONS.map(|(name, _)| name.replace(" a ", "").replace(' ', ""));
        assert_eq!(operations, ours);

        let kinds =
            constants(include_str!("../../java/com/amazonaws/cloudhsm/jce/jni/Refusal.java"));
        let ours = variants!(
            Unauthenticated WrongPassword Locked LoggedIn Internal Lost Incomplete Other Data Usage
        );
        assert_eq!((1..).zip(kinds).collect::<Vec<_>>(), ours);

        let limit =
            include_str!("../../java/com/amazonaws/cloudhsm/jce/provider/CipherOperation.java")
                .lines()
                .find_map(|line| {
                    line.trim().strip_prefix("private static final int MAX_SINGLE_PART = ")
                });
        let limit = limit.unwrap().trim_end_matches(';').replace('_', "");
        assert_eq!(limit, kmu_client::MAX_SINGLE_PART.to_string());
    }
}
