//! Cross-checks raw wrapped keys with OpenSSL for every mechanism, hash and tag length, and for
//! several key and IV sizes.

use crate::support::{Scratch, openssl};
use crate::tools::{ADDITIONAL_DATA, Algorithm, DES3_KEY, aes_key};
use crate::{bytes, session};

/// The sizes of the AES wrapping keys, which get handles 6 to 8. The Triple DES key and the RSA
/// pairs follow.
const AES_LENGTHS: [usize; 3] = [16, 24, 32];
const RSA_BITS: [&str; 2] = ["2048", "4096"];
const DES3: usize = 9;

const HASHES: [(&str, u32); 5] =
    [("SHA1", 2), ("SHA256", 3), ("SHA384", 4), ("SHA512", 5), ("SHA224", 6)];

/// One way to wrap and unwrap a key: the arguments for `wrapKey` and `unWrapKey`, and the
/// equivalent algorithm to run with OpenSSL.
struct Method {
    algorithm: Algorithm,
    mechanism: u32,
    wrapping: usize,
    unwrapping: usize,
    options: String,
}

/// A key that the test wraps and unwraps. It is imported from `file`, and must still equal that
/// file after unwrapping.
struct Subject {
    class: u32,
    key_type: u32,
    file: &'static str,
    handle: usize,
}

fn methods() -> Vec<Method> {
    let mut methods = Vec::new();
    let mut method = |algorithm, mechanism, wrapping, unwrapping, options: String| {
        methods.push(Method { algorithm, mechanism, wrapping, unwrapping, options });
    };
    for (index, key) in AES_LENGTHS.into_iter().enumerate() {
        let handle = 6 + index;
        method(Algorithm::Rfc3394 { key, padded: true }, 4, handle, handle, String::new());
        method(Algorithm::Rfc3394 { key, padded: false }, 5, handle, handle, String::new());
        method(Algorithm::Rfc5649 { key }, 6, handle, handle, String::new());
        // Test every tag length, but only with one key length.
        let tags: &[usize] = if key == 32 { &[4, 8, 12, 13, 14, 15, 16] } else { &[16] };
        for &tag in tags {
            let options = format!("-aad aad -tag_size {tag}");
            method(Algorithm::LeadingGcm { key, tag }, 11, handle, handle, options.clone());
            for vector in [12, 16] {
                let options = format!("{options} -iv_file VECTOR");
                method(Algorithm::Gcm { key, tag, vector }, 10, handle, handle, options);
            }
        }
    }
    method(Algorithm::Tkw, 9, DES3, DES3, String::new());
    for (index, bits) in RSA_BITS.into_iter().enumerate() {
        let (public, private) = (10 + 2 * index, 11 + 2 * index);
        for (hash, number) in HASHES {
            let options = format!("-t {number}");
            method(Algorithm::Oaep { bits, hash }, 8, public, private, options.clone());
            for temporary_key_length in AES_LENGTHS {
                let algorithm = Algorithm::RsaAes { bits, hash, temporary_key_length };
                method(algorithm, 7, public, private, options.clone());
            }
        }
        method(Algorithm::Pkcs1 { bits }, 12, public, private, String::new());
    }
    methods
}

/// Returns whether to test `algorithm` on a key of `length` bytes. Algorithms without padding need
/// an aligned length. For OAEP and PKCS#1 v1.5, the key must fit in one block (RFC 8017 sections
/// 7.1.1 and 7.2.1). Long keys are skipped for TKW, because the test's implementation starts an
/// `openssl` process for each step.
fn can_wrap(algorithm: Algorithm, length: usize) -> bool {
    let modulus = |bits: &str| bits.parse::<usize>().unwrap() / 8;
    match algorithm {
        Algorithm::Rfc3394 { padded: false, .. } => length.is_multiple_of(8),
        Algorithm::Tkw => length.is_multiple_of(4) && length < 100,
        Algorithm::Oaep { bits, hash } => {
            let digest = if hash == "SHA1" { 160 } else { hash[3..].parse::<usize>().unwrap() };
            length + 2 * digest / 8 + 2 <= modulus(bits)
        }
        Algorithm::Pkcs1 { bits } => length + 11 <= modulus(bits),
        _ => true,
    }
}

/// Writes the files for the wrapping keys and the payload keys. Returns a `key_mgmt_util` script
/// that imports them all, and the list of payload keys.
fn prepare(scratch: &Scratch) -> (String, Vec<Subject>) {
    let directory = scratch.path("");
    let mut lines = String::new();
    for length in AES_LENGTHS {
        scratch.write(&format!("aes{length}"), aes_key(length));
        lines += &format!("imSymKey -f aes{length} -t 31 -l wrapping -w 4\n");
    }
    scratch.write("des3", DES3_KEY);
    lines += "imSymKey -f des3 -t 21 -l wrapping -w 4\n";
    for bits in RSA_BITS {
        let (private, public) = (format!("rsa{bits}.pem"), format!("rsa{bits}.pub"));
        openssl(&directory, &["genrsa", "-out", &private, bits]);
        openssl(&directory, &["rsa", "-in", &private, "-pubout", "-out", &public]);
        lines += &format!(
            "importPubKey -f {public} -l wrapping\nimportPrivateKey -f {private} -l wrapping -w 4\n"
        );
    }
    scratch.write("aad", ADDITIONAL_DATA);
    // The keys to wrap: AES, Triple DES, a generic secret that isn't block-aligned, EC and RSA.
    let mut subjects = Vec::new();
    for (class, key_type, file) in [
        (4, 31, "secret32"),
        (4, 21, "secret24"),
        (4, 16, "secret45"),
        (3, 3, "ec.pem"),
        (3, 0, "rsa.pem"),
    ] {
        match file {
            "ec.pem" => {
                openssl(&directory, &["ecparam", "-name", "sect409k1", "-genkey", "-out", "ec"]);
                openssl(&directory, &["pkcs8", "-topk8", "-nocrypt", "-in", "ec", "-out", file]);
            }
            // Use a fixed key. A generated key's encoded length varies, which would change the set
            // of mechanisms that can wrap it.
            "rsa.pem" => drop(scratch.write(file, include_str!("../support/keys/rsa.pem"))),
            secret => {
                let length = secret.trim_start_matches("secret");
                openssl(&directory, &["rand", "-out", file, length]);
            }
        }
        lines += &if class == 4 {
            format!("imSymKey -f {file} -t {key_type} -l x -w 4\n")
        } else {
            format!("importPrivateKey -f {file} -l x -w 4\n")
        };
        let handle = 14 + subjects.len();
        subjects.push(Subject { class, key_type, file, handle });
    }
    (lines, subjects)
}

/// The bytes that are wrapped: the secret itself, or PKCS#8.
fn plaintext(scratch: &Scratch, subject: &Subject) -> Vec<u8> {
    if subject.class == 4 {
        return bytes(scratch, subject.file);
    }
    let convert = ["pkcs8", "-topk8", "-nocrypt", "-outform", "DER", "-out", "plain.der"];
    openssl(&scratch.path(""), &[&convert[..], &["-in", subject.file]].concat());
    bytes(scratch, "plain.der")
}

/// Checks that kmu unwraps what OpenSSL wraps, and vice versa, for each payload key and each method
/// that can wrap it. With a 4-byte GCM tag, kmu must refuse to wrap instead. Returns the number of
/// checks.
pub fn both_ways() -> usize {
    let scratch = Scratch::new();
    let (mut lines, subjects) = prepare(&scratch);
    let methods = methods();
    let mut done = Vec::new();
    let mut handle = 14 + subjects.len();
    for subject in &subjects {
        let plaintext = plaintext(&scratch, subject);
        for method in methods.iter().filter(|method| can_wrap(method.algorithm, plaintext.len())) {
            let at = done.len();
            let Method { mechanism, wrapping, unwrapping, options, .. } = method;
            let (blob, vector) = method.algorithm.seal(&scratch, &plaintext);
            scratch.write(&format!("{at}.theirs"), &blob);
            scratch.write(&format!("{at}.vector"), &vector);
            let (class, key_type) = (subject.class, subject.key_type);
            let export = if class == 4 { "exSymKey" } else { "exportPrivateKey" };
            let theirs = options.replace("VECTOR", &format!("{at}.vector"));
            let ours = options.replace("VECTOR", &format!("{at}.drawn"));
            lines += &format!(
                "wrapKey -k {} -w {wrapping} -m {mechanism} -noheader {ours} -out {at}.ours\n\
                 unWrapKey -f {at}.theirs -w {unwrapping} -m {mechanism} -noheader {theirs} -l x -kc {class} -kt {key_type}\n\
                 {export} -k {handle} -w 4 -out {at}.opened\n",
                subject.handle
            );
            handle += 1;
            done.push((method, subject, plaintext.clone()));
        }
    }
    let output = session(&scratch, &lines);
    for (at, (method, subject, plaintext)) in done.iter().enumerate() {
        let what = format!("{:?} {}", method.algorithm, subject.file);
        let opened = format!("{at}.opened");
        assert!(scratch.path(&opened).exists(), "{what}: {output}");
        assert_eq!(bytes(&scratch, &opened), bytes(&scratch, subject.file), "{what}");
        if matches!(
            method.algorithm,
            Algorithm::Gcm { tag: 4, .. } | Algorithm::LeadingGcm { tag: 4, .. }
        ) {
            // kmu unwraps with a 4-byte GCM tag but refuses to wrap with one, so it writes no
            // wrapped key file.
            assert!(!scratch.path(&format!("{at}.ours")).exists(), "{what}");
            continue;
        }
        let blob = bytes(&scratch, &format!("{at}.ours"));
        let drawn = format!("{at}.drawn");
        let vector =
            if method.options.contains("VECTOR") { bytes(&scratch, &drawn) } else { Vec::new() };
        scratch.write("tool.expected", plaintext);
        assert_eq!(method.algorithm.open(&scratch, &(blob, vector)), *plaintext, "{what}");
    }
    2 * done.len()
}
