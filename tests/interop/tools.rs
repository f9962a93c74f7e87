//! Wraps and unwraps keys with the `openssl` command.
//!
//! OpenSSL implements RFC 3394, RFC 5649, OAEP and PKCS#1 v1.5, and RSA_AES combines two of them.
//! This module adds PKCS#5 padding, builds TKW (SP 800-38F section 7) from Triple DES, and builds
//! AES-GCM from counter mode and its own GHASH, which is checked against OpenSSL's GMAC.

use crate::bytes;
use crate::ghash::ghash;
use crate::support::{Scratch, openssl};

/// The Triple DES wrapping key.
pub const DES3_KEY: &[u8; 24] = b"first 8 second 8third 8.";

/// The additional authenticated data (AAD) for the GCM mechanisms.
pub const ADDITIONAL_DATA: &[u8] = b"twenty bytes of data";

/// Returns a fixed AES key of `length` bytes, which the tests use as a wrapping key.
pub fn aes_key(length: usize) -> Vec<u8> {
    (0..length).map(|at| (at * 11 + 0x40) as u8).collect()
}

/// A key wrapping algorithm that this module performs with the `openssl` command, as a reference to
/// compare kmu with.
#[derive(Clone, Copy, Debug)]
pub enum Algorithm {
    /// AES Key Wrap (RFC 3394) with optional PKCS#5 padding. `key` is the AES key's length in
    /// bytes.
    Rfc3394 { key: usize, padded: bool },
    /// AES Key Wrap with Padding (RFC 5649) with a `key`-byte key.
    Rfc5649 { key: usize },
    /// RSA-OAEP.
    Oaep { bits: &'static str, hash: &'static str },
    /// RSA-AES key wrap. A temporary AES key wraps the payload (RFC 5649), and RSA-OAEP wraps the
    /// temporary key. `temporary_key_length` is the temporary key's length in bytes.
    RsaAes { bits: &'static str, hash: &'static str, temporary_key_length: usize },
    /// RSA with PKCS#1 v1.5 padding.
    Pkcs1 { bits: &'static str },
    /// Triple DES Key Wrap (TKW) from SP 800-38F.
    Tkw,
    /// AES-GCM with a tag and an IV of these lengths.
    Gcm { key: usize, tag: usize, vector: usize },
    /// AES-GCM with a 12-byte IV prepended to the blob.
    LeadingGcm { key: usize, tag: usize },
}

/// A wrapped key, and its IV if that is passed separately.
pub type Sealed = (Vec<u8>, Vec<u8>);

fn digits(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Runs openssl on some bytes, and returns its output.
fn run(scratch: &Scratch, arguments: &[&str], input: &[u8]) -> Vec<u8> {
    scratch.write("tool.in", input);
    let files = ["-in", "tool.in", "-out", "tool.out"];
    openssl(&scratch.path(""), &[arguments, &files].concat());
    bytes(scratch, "tool.out")
}

fn random(scratch: &Scratch, length: usize) -> Vec<u8> {
    openssl(&scratch.path(""), &["rand", "-out", "tool.rand", &length.to_string()]);
    bytes(scratch, "tool.rand")
}

/// Wraps (`way` is `-e`) or unwraps (`-d`) using RFC 5649 if `with_length` is set, or else RFC
/// 3394.
fn key_wrap(scratch: &Scratch, way: &str, key: &[u8], with_length: bool, input: &[u8]) -> Vec<u8> {
    let (end, vector) = if with_length { ("-pad", "A65959A6") } else { ("", "A6A6A6A6A6A6A6A6") };
    let cipher = format!("-id-aes{}-wrap{end}", 8 * key.len());
    run(scratch, &["enc", way, &cipher, "-K", &digits(key), "-iv", vector], input)
}

fn pkeyutl(scratch: &Scratch, way: &str, bits: &str, hash: Option<&str>, input: &[u8]) -> Vec<u8> {
    let file = if way == "-encrypt" { format!("rsa{bits}.pub") } else { format!("rsa{bits}.pem") };
    let mut arguments = vec!["pkeyutl", way, "-inkey", &file];
    if way == "-encrypt" {
        arguments.push("-pubin");
    }
    let options = match hash {
        None => vec!["rsa_padding_mode:pkcs1".to_owned()],
        Some(hash) => vec![
            "rsa_padding_mode:oaep".to_owned(),
            format!("rsa_oaep_md:{hash}"),
            format!("rsa_mgf1_md:{hash}"),
        ],
    };
    for option in &options {
        arguments.extend(["-pkeyopt", option]);
    }
    run(scratch, &arguments, input)
}

/// Pads to a multiple of 8 bytes with PKCS#5 padding (RFC 8018 section 6.1.1).
fn padded(plaintext: &[u8]) -> Vec<u8> {
    let missing = 8 - plaintext.len() % 8;
    [plaintext, &vec![missing as u8; missing]].concat()
}

fn unpadded(mut plaintext: Vec<u8>) -> Vec<u8> {
    let length = plaintext.len() - usize::from(*plaintext.last().unwrap());
    assert_eq!(padded(&plaintext[..length]), plaintext);
    plaintext.truncate(length);
    plaintext
}

/// Wraps `plaintext` with Triple DES Key Wrap (TKW-AE in SP 800-38F section 7). As in the standard,
/// each step shifts the 4-byte semiblocks by one position.
fn tkw(scratch: &Scratch, plaintext: &[u8]) -> Vec<u8> {
    let key = digits(DES3_KEY);
    let mut registers: Vec<_> = plaintext.chunks(4).map(<[u8]>::to_vec).collect();
    registers.insert(0, vec![0xa6; 4]);
    for step in 1..=6 * (registers.len() - 1) as u32 {
        let block = [&registers[0][..], &registers[1]].concat();
        let block = run(scratch, &["enc", "-des-ede3", "-nopad", "-K", &key], &block);
        let first = u32::from_be_bytes(block[..4].try_into().unwrap()) ^ step;
        registers.remove(0);
        registers[0] = first.to_be_bytes().to_vec();
        registers.push(block[4..].to_vec());
    }
    registers.concat()
}

fn aes_block(scratch: &Scratch, key: &[u8], block: &[u8; 16]) -> [u8; 16] {
    let cipher = format!("-aes-{}-ecb", 8 * key.len());
    let block = run(scratch, &["enc", &cipher, "-nopad", "-K", &digits(key)], block);
    block.try_into().unwrap()
}

/// Encrypts or decrypts with AES-GCM. Returns the output and the ciphertext's tag.
fn gcm(
    scratch: &Scratch,
    key: &[u8],
    vector: &[u8],
    input: &[u8],
    decrypt: bool,
) -> (Vec<u8>, [u8; 16]) {
    let hash_key = aes_block(scratch, key, &[0; 16]);
    let lengths = |first: usize, second: usize| {
        [(8 * first as u64).to_be_bytes(), (8 * second as u64).to_be_bytes()].concat()
    };
    // The initial counter block is the IV or its GHASH (section 7.1, step 2).
    let start = if vector.len() == 12 {
        [vector, &[0, 0, 0, 1]].concat().try_into().unwrap()
    } else {
        ghash(hash_key, &[vector, &lengths(0, vector.len())])
    };
    let mask = aes_block(scratch, key, &start);
    let tag = |additional_data: &[u8], ciphertext: &[u8]| -> [u8; 16] {
        let lengths = lengths(additional_data.len(), ciphertext.len());
        let hash = ghash(hash_key, &[additional_data, ciphertext, &lengths]);
        std::array::from_fn(|at| hash[at] ^ mask[at])
    };
    // Cross-check the tag computation above with `openssl mac`. The GMAC of `input` is the GCM tag
    // with `input` as additional data and an empty ciphertext.
    let cipher = format!("AES-{}-GCM", 8 * key.len());
    let (key_option, vector_option) =
        (format!("hexkey:{}", digits(key)), format!("hexiv:{}", digits(vector)));
    let options = ["-cipher", &cipher, "-macopt", &key_option, "-macopt", &vector_option];
    scratch.write("tool.in", input);
    let arguments = [&["mac"], &options[..], &["-in", "tool.in", "GMAC"]].concat();
    let theirs = openssl(&scratch.path(""), &arguments);
    assert_eq!(theirs.trim().to_lowercase(), digits(&tag(input, &[])));

    let mut counter = start;
    let last = u32::from_be_bytes(counter[12..].try_into().unwrap()).wrapping_add(1);
    counter[12..].copy_from_slice(&last.to_be_bytes());
    let cipher = format!("-aes-{}-ctr", 8 * key.len());
    let arguments = ["enc", &cipher, "-K", &digits(key), "-iv", &digits(&counter)];
    let output = run(scratch, &arguments, input);
    let tag = tag(ADDITIONAL_DATA, if decrypt { input } else { &output });
    (output, tag)
}

impl Algorithm {
    /// Wraps `plaintext`, generating a random IV if the algorithm needs one.
    pub fn seal(self, scratch: &Scratch, plaintext: &[u8]) -> Sealed {
        let blob = match self {
            Self::Rfc3394 { key, padded: false } => {
                key_wrap(scratch, "-e", &aes_key(key), false, plaintext)
            }
            Self::Rfc3394 { key, padded: true } => {
                key_wrap(scratch, "-e", &aes_key(key), false, &padded(plaintext))
            }
            Self::Rfc5649 { key } => key_wrap(scratch, "-e", &aes_key(key), true, plaintext),
            Self::Oaep { bits, hash } => pkeyutl(scratch, "-encrypt", bits, Some(hash), plaintext),
            Self::RsaAes { bits, hash, temporary_key_length } => {
                let temporary_key = random(scratch, temporary_key_length);
                let first = pkeyutl(scratch, "-encrypt", bits, Some(hash), &temporary_key);
                [first, key_wrap(scratch, "-e", &temporary_key, true, plaintext)].concat()
            }
            Self::Pkcs1 { bits } => pkeyutl(scratch, "-encrypt", bits, None, plaintext),
            Self::Tkw => tkw(scratch, plaintext),
            Self::Gcm { key, tag, vector } => {
                let vector = random(scratch, vector);
                let (output, full) = gcm(scratch, &aes_key(key), &vector, plaintext, false);
                return ([&output, &full[..tag]].concat(), vector);
            }
            Self::LeadingGcm { key, tag } => {
                let vector = random(scratch, 12);
                let (output, full) = gcm(scratch, &aes_key(key), &vector, plaintext, false);
                [&vector, &output, &full[..tag]].concat()
            }
        };
        (blob, Vec::new())
    }

    /// Unwraps a key, and panics if its integrity check fails.
    pub fn open(self, scratch: &Scratch, (blob, vector): &Sealed) -> Vec<u8> {
        let open_gcm = |key: usize, tag: usize, vector: &[u8], blob: &[u8]| {
            let (ciphertext, given) = blob.split_at(blob.len() - tag);
            let (output, full) = gcm(scratch, &aes_key(key), vector, ciphertext, true);
            assert_eq!(given, &full[..tag], "{self:?}");
            output
        };
        match self {
            Self::Rfc3394 { key, padded: false } => {
                key_wrap(scratch, "-d", &aes_key(key), false, blob)
            }
            Self::Rfc3394 { key, padded: true } => {
                unpadded(key_wrap(scratch, "-d", &aes_key(key), false, blob))
            }
            Self::Rfc5649 { key } => key_wrap(scratch, "-d", &aes_key(key), true, blob),
            Self::Oaep { bits, hash } => pkeyutl(scratch, "-decrypt", bits, Some(hash), blob),
            Self::RsaAes { bits, hash, .. } => {
                let (first, second) = blob.split_at(bits.parse::<usize>().unwrap() / 8);
                let temporary_key = pkeyutl(scratch, "-decrypt", bits, Some(hash), first);
                key_wrap(scratch, "-d", &temporary_key, true, second)
            }
            Self::Pkcs1 { bits } => pkeyutl(scratch, "-decrypt", bits, None, blob),
            // TKW is deterministic, so wrap the expected plaintext and compare the results.
            Self::Tkw => {
                let plaintext = bytes(scratch, "tool.expected");
                assert_eq!(tkw(scratch, &plaintext), *blob);
                plaintext
            }
            Self::Gcm { key, tag, .. } => open_gcm(key, tag, vector, blob),
            Self::LeadingGcm { key, tag } => {
                let (vector, rest) = blob.split_at(12);
                open_gcm(key, tag, vector, rest)
            }
        }
    }
}
