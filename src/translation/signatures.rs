//! Translates `sign` and `verify`.

use super::flag_values::Flags;
use super::new_command::NewCommand;
use super::script::ScriptWriter;

/// The hash functions of the RSA mechanisms, in the order of their `-m` numbers. The same order
/// applies to PKCS#1 v1.5 (0 to 4) and to PSS (5 to 9).
const RSA_HASHES: [&str; 5] = ["sha1", "sha256", "sha384", "sha512", "sha224"];
/// The hash functions of the ECDSA mechanisms, numbers 15 to 19.
const ECDSA_HASHES: [&str; 5] = ["sha1", "sha224", "sha256", "sha384", "sha512"];

/// What the translations of `sign` and `verify` have in common.
struct Operation {
    /// The arguments of `cloudhsm-cli`, except for the signature's file.
    arguments: String,
    is_ecdsa: bool,
}

/// Translates `sign` into a pipeline that writes the signature to the `-out` file.
pub fn sign(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let Operation { arguments, is_ecdsa } = read_operation(script, flags, "sign")?;
    if is_ecdsa {
        script.add_todo(
            "Check what reads this signature: it is now r and s concatenated, instead of DER. To \
             use it with openssl, convert it as described in docs/guides/cloudhsm-cli.md.",
        );
    }

    let file = flags.written("-out")?;
    // `read` fails if `cloudhsm-cli` produced no signature, so a failure doesn't create or truncate
    // the `-out` file.
    let command = NewCommand::cli(&format!(
        "{arguments} | jq -r '.data.signature?' | \
         {{ read -r line && printf %s \"$line\" | base64 -d > {file}; }}"
    ));
    Ok(NewCommand { redirects: true, ..command })
}

pub fn verify(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let Operation { arguments, is_ecdsa } = read_operation(script, flags, "verify")?;
    if is_ecdsa {
        script
            .warn_of_file("This verifies signatures from cloudhsm-cli, but not DER-encoded ones.");
    }
    Ok(NewCommand::cli(&format!("{arguments} --signature-path {}", flags.written("-s")?)))
}

/// Translates the mechanism, the key and the data file. `verb` is `sign` or `verify`.
fn read_operation(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
    verb: &str,
) -> Result<Operation, String> {
    let number = flags.literal_value("-m")?;
    let Some((mechanism, hash)) = mechanism_and_hash(number) else {
        return Err(format!("There is no mechanism {number}."));
    };

    let key = flags.get("-k").map(|key| script.key(key)).unwrap_or_default();
    let mut arguments = format!(
        "crypto {verb} {mechanism} --key-filter {key} --hash-function {hash} --data-path {}",
        flags.written("-f")?
    );
    if mechanism == "rsa-pkcs-pss" {
        let salt_length = digest_length(hash);
        arguments += &format!(" --mgf mgf1-{hash} --salt-length {salt_length}");
    }
    Ok(Operation { arguments, is_ecdsa: mechanism == "ecdsa" })
}

/// Returns the names that `cloudhsm-cli` uses for the mechanism and hash function of a `-m` number.
fn mechanism_and_hash(number: &str) -> Option<(&'static str, &'static str)> {
    let number: usize = number.parse().ok()?;
    match number {
        0..5 => Some(("rsa-pkcs", RSA_HASHES[number])),
        5..10 => Some(("rsa-pkcs-pss", RSA_HASHES[number - 5])),
        15..20 => Some(("ecdsa", ECDSA_HASHES[number - 15])),
        _ => None,
    }
}

/// The length in bytes of the digest of a hash function such as `sha256`.
fn digest_length(hash: &str) -> usize {
    if hash == "sha1" {
        return 20;
    }
    let bits: usize = hash.trim_start_matches("sha").parse().unwrap_or_default();
    bits / 8
}
