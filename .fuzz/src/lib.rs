//! The entry points of most fuzz targets. `tests/trust/fuzz_seeds.rs` also calls them with mutated
//! seeds on every test run. No input may make them panic, hang, exhaust memory or write outside
//! their scratch files.

use std::cell::RefCell;
use std::ffi::OsStr;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path};
use std::time::Duration;

use kmu::recording::Recording;
use kmu::shell::input::line::{Line, Reader};
use kmu::shell::input::words::{self, Word};
use kmu::shell::tool::{Console, NoAnswer};
use kmu::tools::catalog::find_command;
use kmu::tools::cloudhsm_mgmt_util::config_file;
use kmu::tools::key_mgmt_util::commands;
use kmu::tools::key_mgmt_util::language::parse;
use kmu::tools::key_mgmt_util::printer::Printer;
use kmu::translation;
use kmu_cluster_setup::client_file::ClientFile;
use kmu_cluster_setup::{Options, cluster_file as cluster_toml, fault_words};
use kmu_hsm::clock::Clock;
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::password::{self, Cost};
use kmu_hsm::crypto::seal::{self, SealingKey};
use kmu_hsm::crypto::wrap::{Hash, Mechanism};
use kmu_hsm::crypto::{certificate, fake_pem, mac, pem as pem_file, random};
use kmu_hsm::names::{Handle, KEY_ENCRYPTION_KEY, KeyId, Label};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::{Location, Store};
use kmu_hsm::token::{Service, TOKEN_LENGTH};
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{
    Approval, ClientCertificate, Cluster, DeleteTokens, Described, FindKey, GenerateRsaKeyPair,
    GenerateSymmetricKey, GetToken, KeyOptions, Session, UnwrapKey, WrapKey, WrapMechanism,
};
use zeroize::Zeroizing;

/// The default options for new keys: an extractable session key.
fn options() -> KeyOptions {
    KeyOptions {
        label: Label::default(),
        id: KeyId::default(),
        session: true,
        extractable: true,
        shared_with: Vec::new(),
        m_value: 0,
        minimum_servers: 0,
        wrap_with_trusted: false,
        chosen: None,
    }
}

/// Opens a session on `store`, and logs in as `example_user`.
fn session(store: Store) -> Option<Session> {
    log_in(store, LoginType::CryptoUser, "example_user", "example_pwd")
}

fn log_in(store: Store, user_type: LoginType, name: &str, password: &str) -> Option<Session> {
    let settings = Settings { fips_mode: false, ..Settings::default() };
    let mut hsm =
        Cluster::open(settings, store, Clock::new_virtual(), Some(1)).ok()?.session().ok()?;
    hsm.begin_without_fault().log_in(user_type, name, password).value?;
    Some(hsm)
}

/// Splits the input into lines and words, and parses each line as a command.
pub fn line(data: &[u8]) {
    let mut input = Reader::new(data);
    loop {
        match input.read().map(|read| read.line) {
            Ok(Line::Text(text)) => {
                let Ok(words) = words::split(&text) else { continue };
                let Some((name, rest)) = words.split_first() else { continue };
                if let Some(command) = commands::find(name) {
                    let _ = parse(command, rest, true, kmu_hsm::settings::Vendor::Azure, None);
                }
            }
            Ok(Line::Unreadable(_)) => {}
            Ok(Line::End | Line::Interrupted) | Err(_) => return,
        }
    }
}

/// Runs the key parsers for PEM, fake PEM and DER.
pub fn pem(data: &[u8]) {
    let _ = pem_file::read_private_key(data);
    let _ = pem_file::read_public_key(data);
    let _ = fake_pem::examine(data);
    let _ = PrivateKey::from_der(data);
    let _ = PrivateKey::from_sec1(data, None);
    let _ = PublicKey::from_der(data);
}

/// A cluster with a key for every unwrap mechanism, created once per thread.
struct Unwrapper {
    hsm: Session,
    aes: Handle,
    des: Handle,
    rsa: Handle,
}

thread_local! {
    static UNWRAPPER: RefCell<Unwrapper> = RefCell::new(Unwrapper::new());
    static MASKER: RefCell<Masker> = RefCell::new(Masker::new());
    static OFFICER: RefCell<Session> = RefCell::new(
        log_in(Store::in_memory().unwrap(), LoginType::CryptoOfficer, "admin", "admin_pwd").unwrap(),
    );
}

impl Unwrapper {
    fn new() -> Self {
        let mut hsm = session(Store::in_memory().unwrap()).unwrap();
        let secret =
            |key_type, length| GenerateSymmetricKey { key_type, length, options: options() };
        let aes = hsm.begin_without_fault().generate_symmetric_key(&secret(31, 32)).value.unwrap();
        let des = hsm.begin_without_fault().generate_symmetric_key(&secret(21, 24)).value.unwrap();
        let request =
            GenerateRsaKeyPair { modulus_bits: 1024, exponent: 65_537, options: options() };
        let rsa = hsm.begin_without_fault().generate_rsa_key_pair(&request).value.unwrap();
        Self { hsm, aes, des, rsa: rsa.private }
    }

    fn key(&self, mechanism: Mechanism) -> Handle {
        match mechanism {
            Mechanism::NistTdeaWrap => self.des,
            Mechanism::RsaAes | Mechanism::RsaOaep | Mechanism::RsaPkcs => self.rsa,
            _ => self.aes,
        }
    }
}

fn how(mechanism: Mechanism) -> WrapMechanism {
    WrapMechanism {
        mechanism,
        hash: Hash::Sha256,
        initialization_vector: (mechanism == Mechanism::AesGcm).then(|| vec![7; 12]),
        additional_data: Vec::new(),
        tag_length: 16,
    }
}

/// Fuzzes key unwrapping. The first byte of `data` selects the mechanism, and whether the key type
/// comes from the wrapped key's header or from the request. The rest is the wrapped key.
pub fn wrapped_key(data: &[u8]) {
    let Some((selector, wrapped)) = data.split_first() else { return };
    let Some(mechanism) = Mechanism::from_number(u32::from(selector % 9) + 4) else { return };
    let described = match selector / 9 {
        0..8 => None,
        number if number % 2 == 0 => Some(Described { class: 4, key_type: 16 }),
        _ => Some(Described { class: 3, key_type: 3 }),
    };
    UNWRAPPER.with_borrow_mut(|unwrapper| {
        let request = UnwrapKey {
            wrapped: wrapped.to_vec(),
            unwrapping_key: unwrapper.key(mechanism),
            how: how(mechanism),
            mechanism_given: described.is_some(),
            described,
            labelled: false,
            options: options(),
        };
        if let Some(key) = unwrapper.hsm.begin_without_fault().unwrap_key(&request).1.value {
            unwrapper.hsm.begin_without_fault().delete_key(key);
        }
    });
}

/// Valid inputs for [`wrapped_key`]: one per mechanism, with and without a header.
pub fn wrapped_key_seeds() -> Vec<Vec<u8>> {
    UNWRAPPER.with_borrow_mut(|unwrapper| {
        let mut seeds = Vec::new();
        let request = GenerateSymmetricKey { key_type: 16, length: 24, options: options() };
        let key =
            unwrapper.hsm.begin_without_fault().generate_symmetric_key(&request).value.unwrap();
        for number in 4..13 {
            let mechanism = Mechanism::from_number(number).unwrap();
            for header in [true, false] {
                // RSA wrapping needs the public key. `unwrapper.rsa` is the private key's handle,
                // and the public key's handle is one less.
                let wrapping_key = unwrapper.key(mechanism);
                let wrapping_key = if wrapping_key == unwrapper.rsa {
                    Handle(wrapping_key.0 - 1)
                } else {
                    wrapping_key
                };
                let request = WrapKey { key, wrapping_key, how: how(mechanism), header };
                if let Some(wrapped) = unwrapper.hsm.begin_without_fault().wrap_key(&request).value
                {
                    let selector = number as u8 - 4 + if header { 0 } else { 72 };
                    seeds.push([&[selector], &wrapped.file[..]].concat());
                }
            }
        }
        seeds
    })
}

/// A session, plus the keys that its cluster uses to encrypt masked objects and to authenticate
/// quorum tokens. With these keys, the fuzzer can forge both.
struct Masker {
    hsm: Session,
    masking_key: SealingKey,
    token_key: SealingKey,
    directory: tempfile::TempDir,
}

/// The magic string that starts every masked object.
const MASKED_FORMAT: &[u8] = b"kmu masked object 1\n";

impl Masker {
    fn new() -> Self {
        let directory = state_directory();
        let open = || Store::open(directory.path(), Duration::from_secs(1)).unwrap();
        let hsm = session(open()).unwrap();
        let users = open().read().users().unwrap();
        let user = users.iter().find(|user| user.name == "example_user").unwrap();
        let slot_key = password::derive_key("example_pwd", &user.salt, Cost::LOWEST).unwrap();
        let number = user.id.to_be_bytes();
        let context =
            [&b"kmu user 1"[..], &number, &[user.user_type], user.name.as_bytes()].concat();
        let opened = seal::unseal(&slot_key, &user.sealed, &context).unwrap();
        let cluster_key = Zeroizing::new(opened.as_slice().try_into().unwrap());
        let masking_key = seal::derived_key(b"kmu masking key 1", &cluster_key);
        let token_key = seal::derived_key(b"kmu token key 1", &cluster_key);
        Self { hsm, masking_key, token_key, directory }
    }
}

/// Fuzzes importing a masked object (an encrypted key backup) into the cluster. `data` is tried as
/// is, and then encrypted with the cluster's masking key so that it gets past decryption.
pub fn masked_object(data: &[u8]) {
    MASKER.with_borrow_mut(|masker| {
        masker.hsm.begin_without_fault().insert_masked_object(data, 0);
        let mut random = random::from_seed(1, 1);
        let sealed = seal::seal(&masker.masking_key, data, MASKED_FORMAT, &mut random).unwrap();
        let inserted = masker
            .hsm
            .begin_without_fault()
            .insert_masked_object(&[MASKED_FORMAT, &sealed].concat(), 0);
        if let Some(key) = inserted.value {
            // If the forged object was accepted as a key, check that using the key doesn't panic.
            let _ = masker.hsm.begin_without_fault().get_key_info(key);
            masker.hsm.begin_without_fault().sign(key, None, b"");
            masker.hsm.begin_without_fault().export_key(key, KEY_ENCRYPTION_KEY, None);
            masker.hsm.begin_without_fault().delete_key(key);
        }
    });
}

/// Decrypted masked objects, as [`masked_object`] expects them.
pub fn masked_object_seeds() -> Vec<Vec<u8>> {
    MASKER.with_borrow_mut(|masker| {
        let options = KeyOptions { shared_with: vec![4, 5], m_value: 2, ..options() };
        let request = GenerateSymmetricKey { key_type: 31, length: 32, options };
        let secret =
            masker.hsm.begin_without_fault().generate_symmetric_key(&request).value.unwrap();
        let request =
            GenerateRsaKeyPair { modulus_bits: 1024, exponent: 65_537, options: self::options() };
        let pair = masker.hsm.begin_without_fault().generate_rsa_key_pair(&request).value.unwrap();
        [secret, pair.public, pair.private]
            .into_iter()
            .filter_map(|key| masker.hsm.begin_without_fault().extract_masked_object(key).value)
            .map(|masked| {
                let sealed = masked.strip_prefix(MASKED_FORMAT).unwrap();
                seal::unseal(&masker.masking_key, sealed, MASKED_FORMAT).unwrap().to_vec()
            })
            .collect()
    })
}

/// Fuzzes approving and deleting quorum tokens, with `data` as the token file. `data` is tried as
/// is, and then truncated to fit in one token and given a valid MAC, so that it passes the MAC
/// check.
pub fn token_file(data: &[u8]) {
    let approval = Approval {
        user_type: UserType::CryptoUser,
        name: String::from("alice"),
        signature: data.to_vec(),
    };
    MASKER.with_borrow_mut(|masker| {
        let signed = &data[..data.len().min(TOKEN_LENGTH - mac::MAC_LENGTH)];
        let code = mac::authenticate(&masker.token_key, signed);
        for records in [data, &[signed, &code].concat()] {
            masker
                .hsm
                .begin_without_fault()
                .approve_tokens(records, std::slice::from_ref(&approval));
            masker.hsm.begin_without_fault().delete_tokens(DeleteTokens::These(records));
        }
        masker.hsm.begin_without_fault().list_tokens();
    });
}

/// Valid inputs for `token_file`: quorum tokens that the cluster issued.
pub fn token_file_seeds() -> Vec<Vec<u8>> {
    MASKER.with_borrow_mut(|masker| {
        let options =
            KeyOptions { shared_with: vec![4, 5], m_value: 2, session: false, ..options() };
        let request = GenerateSymmetricKey { key_type: 31, length: 16, options };
        let key = masker.hsm.begin_without_fault().generate_symmetric_key(&request).value.unwrap();
        let records: Vec<Vec<u8>> = [Service::UseKey, Service::ManageKey]
            .into_iter()
            .map(|service| {
                let user_name = String::from("example_user");
                let request = GetToken { service, key, user_name, recreate: false };
                masker.hsm.begin_without_fault().get_token(&request).value.unwrap().record
            })
            .collect();
        vec![records[0].clone(), records.concat()]
    })
}

/// A console that discards output and can't answer prompts.
struct NullConsole;

impl Console for NullConsole {
    fn print(&mut self, _: &str) {}

    fn ask(&mut self, _: &str) -> Result<Word, NoAnswer> {
        Err(NoAnswer::Unusable)
    }

    fn ask_hidden(&mut self, _: &str) -> Result<Word, NoAnswer> {
        Err(NoAnswer::Unusable)
    }

    fn warn(&self, _: &str) {}

    fn begin_wait(&mut self) {}

    fn interrupted(&self) -> bool {
        false
    }
}

/// Fuzzes `approveToken -af FILE`, with `data` as the contents of `FILE`. If `data` names other
/// files, the command reads them from disk.
pub fn approval_template(data: &[u8]) {
    MASKER.with_borrow_mut(|masker| {
        let file = masker.directory.path().join("template");
        std::fs::write(&file, data).unwrap();
        let words = ["approveToken", "-af", file.to_str().unwrap()];
        let words = words.map(|word| Zeroizing::new(word.to_owned()));
        let _ =
            commands::run(&mut masker.hsm, &mut NullConsole, &mut Printer::default(), &words, true);
    });
}

/// Parses each line of the input as a fault.
pub fn fault(data: &[u8]) {
    for line in String::from_utf8_lossy(data).lines() {
        let _ = fault_words::apply(line, &mut Settings::default(), find_command);
    }
}

/// Parses the input as a cluster file.
pub fn cluster_file(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let options = Options { find_command, ..Options::default() };
    let _ = cluster_toml::parse(&text, Path::new("/dev/null"), &options);
}

/// Writes `data` to a temporary file, and calls `read` with its path.
fn with_file(data: &[u8], read: impl FnOnce(&Path)) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("file");
    std::fs::write(&file, data).unwrap();
    read(&file);
}

/// Runs the script translator on the input, as a script written for the Client SDK 3 tools.
pub fn translate(data: &[u8]) {
    with_file(data, |file| drop(translation::translate(file, &[], false)));
}

/// Parses the input as a recording, and checks that it round-trips.
pub fn recording(data: &[u8]) {
    let Ok(recording) = Recording::parse(data) else { return };
    assert_eq!(recording.kinds().count(), recording.lines().len());
    assert_eq!(recording.to_bytes(), data);
}

/// Parses the input as a client configuration file, and checks that no cluster in it escapes the
/// state directory.
pub fn client_file(data: &[u8]) {
    with_file(data, |file| {
        let Ok(client) = ClientFile::read(file) else { return };
        let _ = client.check_addresses();
        let state = file.with_file_name("state");
        let options = Options { state: Some(state.clone().into()), ..Options::default() };
        for cluster in client.clusters(&options).unwrap_or_default() {
            let Ok(place) = cluster.location() else { continue };
            let below = place.directory().unwrap().strip_prefix(&state).unwrap();
            assert!(below.components().all(|part| matches!(part, Component::Normal(_))));
        }
    });
}

/// Parses the input as a `cloudhsm_mgmt_util` configuration file.
pub fn mgmt_file(data: &[u8]) {
    with_file(data, |file| drop(config_file::read(file)));
}

/// Parses the input as a cluster location.
pub fn location(data: &[u8]) {
    let location = Location::parse(OsStr::new(&*String::from_utf8_lossy(data)));
    if let Ok(location) = location {
        let _ = location.to_string();
        let _ = location.further("another");
    }
}

/// Parses the input as a client certificate and as a trust anchor for mutual TLS.
pub fn certificates(data: &[u8]) {
    let _ = certificate::public_key(data);
    let _ = certificate::is_chain(&[data, data]);
    let _ = ClientCertificate::new(data, data);
    OFFICER.with_borrow_mut(|hsm| {
        hsm.begin_without_fault().register_trust_anchor(&String::from_utf8_lossy(data));
    });
}

/// Opens the input as a state file, logs in, and reads, deletes and generates keys.
pub fn state_file(data: &[u8]) {
    let directory = state_directory();
    let file = directory.path().join("cluster.sqlite");
    std::fs::write(&file, data).unwrap();
    std::fs::set_permissions(file, PermissionsExt::from_mode(0o600)).unwrap();
    use_state(directory.path());
}

/// A temporary directory that can hold a cluster, whatever the umask is.
fn state_directory() -> tempfile::TempDir {
    tempfile::Builder::new().permissions(PermissionsExt::from_mode(0o700)).tempdir().unwrap()
}

fn use_state(directory: &Path) {
    let Ok(store) = Store::open(directory, Duration::from_millis(1)) else { return };
    let Some(mut hsm) = session(store) else { return };
    let _ = hsm.begin_without_fault().list_users();
    for key in hsm.begin_without_fault().find_key(&FindKey::default()).value.unwrap_or_default() {
        let _ = hsm.begin_without_fault().get_key_info(key);
        hsm.begin_without_fault().export_key(key, KEY_ENCRYPTION_KEY, None);
        hsm.begin_without_fault().delete_key(key);
    }
    let request = GenerateSymmetricKey {
        key_type: 31,
        length: 16,
        options: KeyOptions { session: false, ..options() },
    };
    hsm.begin_without_fault().generate_symmetric_key(&request);
    hsm.begin_without_fault().log_out();
}

/// A state file with two secret keys.
pub fn state_file_seeds() -> Vec<Vec<u8>> {
    let directory = state_directory();
    let store = Store::open(directory.path(), Duration::from_secs(1)).unwrap();
    let mut hsm = session(store).unwrap();
    for key_type in [16, 31] {
        let options = KeyOptions { session: false, shared_with: vec![4], ..options() };
        hsm.begin_without_fault().generate_symmetric_key(&GenerateSymmetricKey {
            key_type,
            length: 16,
            options,
        });
    }
    // Closing the database checkpoints its write-ahead log into the main file.
    drop(hsm);
    vec![std::fs::read(directory.path().join("cluster.sqlite")).unwrap()]
}
