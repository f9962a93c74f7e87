//! A sample application that uses envelope encryption for files. It must survive an HSM outage,
//! failed calls and concurrent instances.

use std::path::{Path, PathBuf};
use std::process;

use crate::child::run;
use crate::library::{self, Library, attributes, call, mechanism};
use cryptoki_sys::*;

crate::child::programs![generate_wrapping_key, encrypt_file, decrypt_files];

/// The chunk size in bytes. CloudHSM's AES-GCM accepts up to 16,224 bytes per call.
const CHUNK: usize = 16_000;

/// The bytes that AES-GCM adds: the prepended IV and the tag.
const OVERHEAD: usize = 12 + 16;

/// Checks that files encrypted by `count` concurrent processes can all be decrypted by a later
/// process.
fn encrypt_concurrently_then_decrypt(home: &Path, count: usize) {
    let sealed = std::thread::scope(|scope| {
        let processes: Vec<_> =
            (0..count).map(|_| scope.spawn(|| run(encrypt_file, home, "aws-5"))).collect();
        processes.into_iter().map(|process| process.join().unwrap()).collect::<Vec<_>>()
    });
    assert!(sealed.iter().all(|text| text.ends_with("sealed")), "{sealed:?}");
    assert_eq!(run(decrypt_files, home, "aws-5"), format!("{count} files"));
}

#[test]
fn files_encrypted_by_eight_concurrent_processes_can_be_decrypted() {
    let home = tempfile::tempdir().unwrap();
    run(generate_wrapping_key, home.path(), "aws-5");
    encrypt_concurrently_then_decrypt(home.path(), 8);
}

/// One HSM is down, and the application has to retry a `C_Encrypt` call that fails.
#[test]
fn application_can_encrypt_a_file_despite_injected_faults() {
    let home = tempfile::tempdir().unwrap();
    run(generate_wrapping_key, home.path(), "aws-5");
    let faults = "node 1 down\nC_Encrypt: pass\nC_Encrypt: code CKR_DEVICE_ERROR\n";
    std::fs::write(home.path().join("faults"), faults).unwrap();
    let text = run(encrypt_file, home.path(), "aws-5");
    assert_eq!(text, format!("chunk 1 again after {CKR_DEVICE_ERROR:#x}\nsealed"));
    std::fs::remove_file(home.path().join("faults")).unwrap();
    assert_eq!(run(decrypt_files, home.path(), "aws-5"), "1 files");
}

const YES: &[u8] = &[CK_TRUE];

/// Generates the AES wrapping key that the other processes share, with the label `files`.
fn generate_wrapping_key() {
    let (library, session) = Library::begin();
    let length = CK_ULONG::to_ne_bytes(32);
    let uses = [(CKA_WRAP, YES), (CKA_UNWRAP, YES), (CKA_EXTRACTABLE, &[CK_FALSE][..])];
    let name = [(CKA_TOKEN, YES), (CKA_LABEL, &b"files"[..]), (CKA_VALUE_LEN, &length)];
    generate_aes_key(library, session, &[&name[..], &uses].concat());
}

fn generate_aes_key(
    library: Library,
    session: CK_SESSION_HANDLE,
    template: library::Template<'_>,
) -> CK_OBJECT_HANDLE {
    let (mut template, mut key) = (attributes(template), 0);
    let count = template.len().try_into().unwrap();
    let mut how = mechanism(CKM_AES_KEY_GEN, &mut [0_u8; 0]);
    let template = template.as_mut_ptr();
    let made = call!(library, C_GenerateKey(session, &mut how, template, count, &mut key));
    assert_eq!(made, CKR_OK);
    key
}

fn find_wrapping_key(library: Library, session: CK_SESSION_HANDLE) -> CK_OBJECT_HANDLE {
    let mut wanted = attributes(&[(CKA_LABEL, b"files")]);
    let (mut key, mut count) = (0, 0);
    assert_eq!(call!(library, C_FindObjectsInit(session, wanted.as_mut_ptr(), 1)), CKR_OK);
    assert_eq!(call!(library, C_FindObjects(session, &mut key, 1, &mut count)), CKR_OK);
    assert_eq!((call!(library, C_FindObjectsFinal(session)), count), (CKR_OK, 1));
    key
}

/// Returns the mechanism for wrapping keys and the parameters for encrypting data. The first is AES
/// key wrap (RFC 5649). The second is for CloudHSM's AES-GCM, which prepends the IV to the
/// ciphertext.
fn wrap_mechanism_and_gcm_parameters() -> (CK_MECHANISM, CK_GCM_PARAMS) {
    let gcm = CK_GCM_PARAMS { ulTagBits: 128, ..CK_GCM_PARAMS::default() };
    (CK_MECHANISM { mechanism: 0x8000_216f, ..CK_MECHANISM::default() }, gcm)
}

fn home() -> PathBuf {
    std::env::var_os("HOME").unwrap().into()
}

/// Generates file contents that are unique to a process ID.
fn file_contents(process: u32) -> Vec<u8> {
    (0..50_000_u32).map(|at| (at ^ process).to_le_bytes()[at as usize % 4]).collect()
}

fn encrypt_file() {
    let (library, session) = Library::begin();
    let (wrap, mut gcm) = wrap_mechanism_and_gcm_parameters();
    let length = CK_ULONG::to_ne_bytes(32);
    let key = generate_aes_key(library, session, &[(CKA_VALUE_LEN, &length), (CKA_ENCRYPT, YES)]);
    let mut sealed = library.wrap(session, wrap, find_wrapping_key(library, session), key).unwrap();
    println!();
    for (number, chunk) in file_contents(process::id()).chunks(CHUNK).enumerate() {
        let encrypted = loop {
            match library.encrypt(session, mechanism(0x8000_1087, &mut gcm), key, chunk) {
                Ok(encrypted) => break encrypted,
                Err(code) => println!("host: chunk {number} again after {code:#x}"),
            }
        };
        assert_eq!(encrypted.len(), chunk.len() + OVERHEAD);
        sealed.extend(encrypted);
    }
    std::fs::write(home().join(format!("{}.sealed", process::id())), sealed).unwrap();
    println!("host: sealed");
}

fn decrypt_files() {
    let (library, session) = Library::begin();
    let (wrap, mut gcm) = wrap_mechanism_and_gcm_parameters();
    let wrapping_key = find_wrapping_key(library, session);
    let (class, key_type) = (CK_ULONG::to_ne_bytes(CKO_SECRET_KEY), CK_ULONG::to_ne_bytes(CKK_AES));
    let mut files = 0;
    for file in std::fs::read_dir(home()).unwrap() {
        let path = file.unwrap().path();
        let Some(process) = path.to_str().unwrap().strip_suffix(".sealed") else { continue };
        let process = process.rsplit('/').next().unwrap().parse().unwrap();
        let sealed = std::fs::read(&path).unwrap();
        // A 32-byte key is 40 bytes long when wrapped.
        let (wrapped, chunks) = sealed.split_at(40);
        let template = &[(CKA_CLASS, &class[..]), (CKA_KEY_TYPE, &key_type), (CKA_DECRYPT, YES)];
        let key = library.unwrap(session, wrap, wrapping_key, wrapped, template).unwrap();
        let opened = chunks.chunks(CHUNK + OVERHEAD).flat_map(|chunk| {
            library.decrypt(session, mechanism(0x8000_1087, &mut gcm), key, chunk).unwrap()
        });
        assert_eq!(opened.collect::<Vec<_>>(), file_contents(process));
        files += 1;
    }
    println!("\nhost: {files} files");
}
