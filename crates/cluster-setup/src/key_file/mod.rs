//! Reads keys from PEM files. If a file is in another format, the error identifies the format and
//! suggests a command to convert it.

use std::path::Path;

use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::{Error, pem};

use crate::text::utf8;
use crate::typography;

/// The error for a file without a usable key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{explanation}{}", command.as_ref().map(|it| format!(": {it}")).unwrap_or_default())]
pub struct Unusable {
    /// The underlying parse error.
    pub error: Error,
    explanation: String,
    command: Option<String>,
}

impl Unusable {
    /// Splits the message into the explanation and the suggested conversion command, if any.
    #[must_use]
    pub fn split_command(&self) -> (&str, Option<&str>) {
        (&self.explanation, self.command.as_deref())
    }
}

impl From<Error> for Unusable {
    fn from(error: Error) -> Self {
        Self { error, explanation: error.to_string(), command: None }
    }
}

/// Parses a PEM public key from `content`. `file` is used only in error messages.
///
/// # Errors
/// If there is no valid public key. The message says what the file contains instead, if known.
pub fn read_public_key(file: &Path, content: &[u8]) -> Result<PublicKey, Unusable> {
    pem::read_public_key(&utf8(content)).map_err(|error| explain(error, file, content, false))
}

/// Parses a PEM private key from `content`. `file` is used only in error messages.
///
/// # Errors
/// As [`read_public_key`].
pub fn read_private_key(file: &Path, content: &[u8]) -> Result<PrivateKey, Unusable> {
    pem::read_private_key(&utf8(content)).map_err(|error| explain(error, file, content, true))
}

/// A format that users mistake for a PEM key, and the commands that convert it. In the commands,
/// `FILE` is replaced by the path and `INPUT` by OpenSSL's `-inform` and `-in` options.
struct KeyFormat {
    /// How the error message describes the file.
    description: &'static str,
    /// Substrings that identify this format.
    texts: &'static [&'static str],
    /// How to recognize the format in a DER file: the number of nested SEQUENCE headers at the
    /// start of the file, and the bytes that follow them.
    der: Option<(usize, &'static [u8])>,
    /// The shell command that converts the file to a PEM public key, or empty if there is none.
    to_public: &'static str,
    /// The shell command to suggest for converting the user's file to a PEM private key. Empty if
    /// no such conversion exists.
    to_private: &'static str,
}

/// The recognized formats, in priority order: the first match wins.
static FORMATS: [KeyFormat; 9] = [
    KeyFormat {
        description: "its lines are indented",
        texts: &[" -----BEGIN ", "\t-----BEGIN "],
        der: None,
        to_public: "sed 's/^[[:blank:]]*//' FILE > key.pem",
        to_private: "sed 's/^[[:blank:]]*//' FILE > key.pem",
    },
    KeyFormat {
        description: r"it has \n in the place of line ends",
        texts: &[r"-----\n"],
        der: None,
        to_public: r#"printf '%b' "$(tr -d '"' < FILE)" > key.pem"#,
        to_private: r#"printf '%b' "$(tr -d '"' < FILE)" > key.pem"#,
    },
    KeyFormat {
        description: "it is an SSH key",
        texts: &["-----BEGIN OPENSSH PRIVATE KEY-----", "ssh-rsa ", "ecdsa-sha2-"],
        der: None,
        to_public: "ssh-keygen -e -m PKCS8 -f FILE > public.pem",
        to_private: "cp FILE private.pem && ssh-keygen -p -N '' -m PKCS8 -f private.pem",
    },
    KeyFormat {
        description: "it is a PKCS#12 file",
        texts: &[],
        der: Some((1, &[2, 1, 3])),
        to_public: "openssl pkcs12 -in FILE -clcerts -nokeys | openssl x509 -pubkey -noout > public.pem",
        to_private: "openssl pkcs12 -in FILE -nocerts -nodes -out private.pem",
    },
    KeyFormat {
        description: "the key is encrypted with a password",
        texts: &["ENCRYPTED"],
        der: None,
        to_public: "openssl pkey INPUT -pubout -out public.pem",
        to_private: "openssl pkey INPUT -out private.pem",
    },
    KeyFormat {
        description: "it is a private key",
        texts: &[" PRIVATE KEY-----"],
        der: Some((1, &[2, 1])),
        to_public: "openssl pkey INPUT -pubout -out public.pem",
        to_private: "openssl pkey INPUT -out private.pem",
    },
    KeyFormat {
        description: "it is a certificate request",
        texts: &["CERTIFICATE REQUEST-----"],
        der: Some((2, &[2, 1, 0])),
        to_public: "openssl req INPUT -pubkey -noout > public.pem",
        to_private: "",
    },
    KeyFormat {
        description: "it is a certificate",
        texts: &["CERTIFICATE-----"],
        der: Some((2, &[0xa0])),
        to_public: "openssl x509 INPUT -pubkey -noout > public.pem",
        to_private: "",
    },
    KeyFormat {
        description: "it is a public key",
        texts: &["PUBLIC KEY-----"],
        der: Some((2, &[6])),
        to_public: "openssl pkey -pubin INPUT -out public.pem",
        to_private: "",
    },
];

/// Adds an explanation to a parse error, and a conversion command if one is known.
fn explain(error: Error, file: &Path, content: &[u8], is_private: bool) -> Unusable {
    let bytes = utf8(content);
    if bytes.len() > pem::MAX_LENGTH {
        let limit = pem::MAX_LENGTH;
        let explanation =
            format!("it is longer than {limit} bytes: put the key in a file of its own");
        return Unusable { error, explanation, command: None };
    }
    let (explanation, command) = match error {
        Error::NoKey | Error::Encrypted => describe(file, content, is_private),
        _ => (error.to_string(), None),
    };
    let text = std::str::from_utf8(&bytes).unwrap_or_default();
    let advice = if command.is_some() { "; this gets its key out" } else { "" };
    Unusable { error, explanation: typography::explain(&explanation, text) + advice, command }
}

/// Identifies the format of a file with no usable PEM key. Returns a description and, if possible,
/// a conversion command.
fn describe(file: &Path, content: &[u8], is_private: bool) -> (String, Option<String>) {
    let (wanted, label) = match is_private {
        true => ("private", " PRIVATE KEY-----"),
        false => ("public", "PUBLIC KEY-----"),
    };
    let bytes = utf8(content);
    let text = String::from_utf8_lossy(&bytes);
    let is_text = |form: &&KeyFormat| form.texts.iter().any(|part| text.contains(part));
    let is_der = |form: &&KeyFormat| {
        form.der.is_some_and(|(depth, start)| has_der_prefix(content, depth, start))
    };
    let (form, option) = match FORMATS.iter().find(is_text) {
        Some(form) => (Some(form), "-in"),
        None => (FORMATS.iter().find(is_der), "-inform DER -in"),
    };
    let description = match form {
        None => format!("it has no {wanted} key in PEM form (-----BEGIN {})", label.trim()),
        Some(form) if option == "-in" && form.texts.contains(&label) => {
            format!("the first or last line of its {wanted} key is damaged")
        }
        Some(form) => {
            let command = if is_private { form.to_private } else { form.to_public };
            let file = quoted(file);
            let command =
                command.replace("INPUT", &format!("{option} FILE")).replace("FILE", &file);
            if !command.is_empty() {
                return (form.description.to_owned(), Some(command));
            }
            format!("{}, and a {wanted} key is needed", form.description)
        }
    };
    (description, None)
}

/// Whether `der` starts with `depth` nested SEQUENCE headers followed by `start`.
fn has_der_prefix(der: &[u8], depth: usize, start: &[u8]) -> bool {
    let Some(depth) = depth.checked_sub(1) else { return der.starts_with(start) };
    match der {
        // A length below 128 takes one byte. Otherwise, the first byte says how many follow.
        [0x30, length, rest @ ..] => {
            let more = usize::from(length.saturating_sub(0x80));
            rest.get(more..).is_some_and(|content| has_der_prefix(content, depth, start))
        }
        _ => false,
    }
}

/// The path, quoted for the shell if necessary.
fn quoted(file: &Path) -> String {
    let name = file.display().to_string();
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte);
    if name.bytes().all(is_plain) { name } else { format!("'{}'", name.replace('\'', r"'\''")) }
}
