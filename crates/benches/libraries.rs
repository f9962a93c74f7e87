//! Benchmarks kmu's PKCS#11 library side by side with other PKCS#11 libraries:
//! `cargo bench --profile dist -p kmu-benches --bench libraries`.
//!
//! The libraries take turns, each in its own process. The benchmark prints medians and ratios, and
//! skips missing libraries. It asserts nothing, because results vary by machine.
//! `KMU_COMPARE_RUNS` sets the number of samples per result (default 5).
#![allow(missing_docs, clippy::unwrap_used, clippy::expect_used)]

use std::ffi::CString;
use std::path::Path;
use std::process::Command;
use std::ptr::NonNull;
use std::time::{Duration, Instant};

use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::mechanism::Mechanism;
use cryptoki::mechanism::aead::GcmParams;
use cryptoki::mechanism::elliptic_curve::{EcKdf, Ecdh1DeriveParams};
use cryptoki::object::{Attribute, AttributeType, KeyType, ObjectClass, ObjectHandle};
use cryptoki::session::{Session, UserType};
use cryptoki::slot::Slot;
use cryptoki::types::AuthPin;
use kmu_benches::{SOFTHSM, median, softhsm_token};

/// The DER-encoded OIDs of prime256v1 and secp384r1.
const P_256: [u8; 10] = [0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];
const P_384: [u8; 7] = [0x06, 0x05, 0x2b, 0x81, 0x04, 0x00, 0x22];

/// How long to repeat an operation for one measurement.
const TIME: Duration = Duration::from_millis(300);

/// The number of keys in the token for the search benchmark.
const KEYS: usize = 3_000;

/// The row labels of the results table, in the order of measurement. Each row is a rate per second.
/// The last row times a whole process, from start to exit.
const FIGURES: [&str; 17] = [
    "P-256 signatures",
    "the same on 2 threads",
    "P-384 signatures",
    "the same on 2 threads",
    "RSA-2048 signatures",
    "the same on 2 threads",
    "one of 3,000 keys by its label",
    "AES-GCM of 16 bytes",
    "AES-GCM of 16,000 bytes",
    "AES-CBC of 16 bytes",
    "AES-CBC of 16,000 bytes",
    "HMAC-SHA-256 of 32 bytes",
    "AES keys wrapped",
    "AES keys by ECDH with P-256",
    "P-256 pairs for a session",
    "P-256 pairs in the token",
    "load, log in and sign once",
];

/// A PKCS#11 library to benchmark, and how to configure it.
struct Peer {
    name: &'static str,
    file: String,
    pin: &'static str,
    /// The `pReserved` string for `C_Initialize`, or empty if the library needs none.
    reserved: String,
    environment: Vec<(&'static str, String)>,
    /// Extra environment variables for the key generation benchmarks.
    keygen_environment: Vec<(&'static str, String)>,
}

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    if let [work, file, pin, reserved] = words.as_slice() {
        return match work.as_str() {
            "prepare" => prepare(file, pin, reserved),
            "use" => use_keys(file, pin, reserved),
            "make" => make_keys(file, pin, reserved),
            _ => drop(sign_once(file, pin, reserved)),
        };
    }
    let runs = std::env::var("KMU_COMPARE_RUNS").map_or(5, |runs| runs.parse().unwrap());
    let scratch = tempfile::tempdir().unwrap();
    let peers = peers(scratch.path());
    for peer in &peers {
        peer.run("prepare").expect(peer.name);
    }
    let mut figures = vec![vec![Vec::new(); FIGURES.len()]; peers.len()];
    for _ in 0..runs {
        for (peer, figures) in peers.iter().zip(&mut figures) {
            let text = ["use", "make"].map(|work| peer.run(work).unwrap().0).concat();
            let rates = text.lines().filter_map(|line| line.parse::<f64>().ok());
            let (_, once) = peer.run("once").unwrap();
            for (column, rate) in figures.iter_mut().zip(rates.chain([1.0 / once.as_secs_f64()])) {
                column.push(rate);
            }
        }
    }
    println!("median of {runs} runs, per second; ratios above 1 are in kmu's favour\n");
    for (at, what) in FIGURES.into_iter().enumerate() {
        let mut medians = figures.iter().map(|columns| median(columns[at].clone()).unwrap());
        let ours = medians.next().unwrap();
        print!("{what:<32}kmu {ours:<10.0}");
        for (peer, theirs) in peers[1..].iter().zip(medians) {
            print!("{} {theirs:.0} = {:<10.1}", peer.name, ours / theirs);
        }
        println!();
    }
}

/// Sets up the PKCS#11 libraries to benchmark: first kmu, then SoftHSM2 and NSS if they are
/// installed.
fn peers(scratch: &Path) -> Vec<Peer> {
    let path = |name: &str| scratch.join(name).display().to_string();
    std::fs::write(path("cluster.toml"), "max_keys = 10000000\n").unwrap();
    let ours = kmu_benches::built("libkmu_pkcs11.so");
    let mut peers = vec![Peer {
        name: "kmu",
        file: ours,
        pin: "example_user:example_pwd",
        reserved: String::new(),
        // The other libraries let the caller choose the AES-GCM IV. `KMU_PKCS11=standard` makes kmu
        // do the same.
        environment: vec![("KMU_STATE", path("state")), ("KMU_PKCS11", String::from("standard"))],
        keygen_environment: vec![("KMU_CLUSTER", path("cluster.toml"))],
    }];
    if let Some(configuration) = softhsm_token(scratch) {
        peers.push(Peer {
            name: "SoftHSM2",
            file: SOFTHSM.to_owned(),
            pin: "1234",
            reserved: String::new(),
            environment: vec![("SOFTHSM2_CONF", configuration)],
            keygen_environment: Vec::new(),
        });
    }
    let nss = "/usr/lib/x86_64-linux-gnu/libsoftokn3.so";
    if Path::new(nss).exists() {
        std::fs::create_dir(path("nss")).unwrap();
        let directory = path("nss");
        peers.push(Peer {
            name: "NSS",
            file: nss.to_owned(),
            pin: "example_pwd",
            reserved: format!(
                "configdir='sql:{directory}' certPrefix='' keyPrefix='' secmod='' flags=noModDB"
            ),
            environment: Vec::new(),
            keygen_environment: Vec::new(),
        });
    }
    peers
}

impl Peer {
    /// Runs one workload on this library in a child process. Returns the output and the elapsed
    /// time, or `None` if the child fails.
    fn run(&self, work: &str) -> Option<(String, Duration)> {
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args([work, &self.file, self.pin, &self.reserved]);
        let more: &[_] = if work == "make" { &self.keygen_environment } else { &[] };
        command.envs(self.environment.iter().chain(more).map(|(name, value)| (name, value)));
        let start = Instant::now();
        let output = command.output().unwrap();
        let time = start.elapsed();
        if !output.status.success() {
            eprintln!("{}: {}", self.name, String::from_utf8_lossy(&output.stderr));
            return None;
        }
        Some((String::from_utf8(output.stdout).unwrap(), time))
    }
}

#[allow(unsafe_code)]
fn arguments(reserved: &str) -> CInitializeArgs {
    let flags = CInitializeFlags::OS_LOCKING_OK;
    if reserved.is_empty() {
        return CInitializeArgs::new(flags);
    }
    let text = NonNull::new(CString::new(reserved).unwrap().into_raw()).unwrap();
    // SAFETY: NSS expects a C string in `pReserved`, and this one is never freed.
    unsafe { CInitializeArgs::new_with_reserved(flags, text.cast()) }
}

fn load(file: &str, reserved: &str) -> (Pkcs11, Slot) {
    let library = Pkcs11::new(file).unwrap();
    library.initialize(arguments(reserved)).unwrap();
    // NSS stores keys in its second slot.
    let slots = library.get_slots_with_token().unwrap();
    let slot = if reserved.is_empty() { slots[0] } else { slots[1] };
    (library, slot)
}

fn log_in(library: &Pkcs11, slot: Slot, pin: &str) -> Session {
    let session = library.open_rw_session(slot).unwrap();
    session.login(UserType::User, Some(&AuthPin::new(pin.into()))).unwrap();
    session
}

fn prepare(file: &str, pin: &str, reserved: &str) {
    let (library, slot) = load(file, reserved);
    if !reserved.is_empty() {
        let session = library.open_rw_session(slot).unwrap();
        session.login(UserType::So, Some(&AuthPin::new("".into()))).unwrap();
        session.init_pin(&AuthPin::new(pin.into())).unwrap();
        session.logout().unwrap();
    }
    let session = log_in(&library, slot, pin);
    make_pair(&session, &P_256, "signer", true);
    for number in 0..KEYS {
        let label = Attribute::Label(format!("key {number}").into_bytes());
        let template = [Attribute::Token(true), label, Attribute::ValueLen(32.into())];
        session.generate_key(&Mechanism::AesKeyGen, &template).unwrap();
    }
}

/// Generates an EC key pair, and returns the private key.
fn make_pair(session: &Session, curve: &[u8], label: &str, token: bool) -> ObjectHandle {
    let label = Attribute::Label(label.as_bytes().to_vec());
    let common = [Attribute::Token(token), Attribute::Private(true), label];
    let public = [common.as_slice(), &[Attribute::EcParams(curve.to_vec())]].concat();
    let private = [common.as_slice(), &[Attribute::Sign(true)]].concat();
    session.generate_key_pair(&Mechanism::EccKeyPairGen, &public, &private).unwrap().1
}

fn sign_once(file: &str, pin: &str, reserved: &str) -> Vec<u8> {
    let (library, slot) = load(file, reserved);
    let session = log_in(&library, slot, pin);
    let label = Attribute::Label(b"signer".to_vec());
    let wanted = [Attribute::Class(ObjectClass::PRIVATE_KEY), label];
    let key = session.find_objects(&wanted).unwrap()[0];
    session.sign(&Mechanism::Ecdsa, key, &[7; 32]).unwrap()
}

fn ecdsa() -> Mechanism<'static> {
    Mechanism::Ecdsa
}

fn rsa_with_sha_256() -> Mechanism<'static> {
    Mechanism::Sha256RsaPkcs
}

fn use_keys(file: &str, pin: &str, reserved: &str) {
    let (library, slot) = load(file, reserved);
    let session = log_in(&library, slot, pin);
    let rsa = {
        let sizes = [Attribute::ModulusBits(2048.into()), Attribute::PublicExponent(vec![1, 0, 1])];
        let public = [sizes.as_slice(), &[Attribute::Private(true)]].concat();
        let private = [Attribute::Private(true), Attribute::Sign(true)];
        session.generate_key_pair(&Mechanism::RsaPkcsKeyPairGen, &public, &private).unwrap().1
    };
    for (mechanism, key, length) in [
        (ecdsa as fn() -> _, make_pair(&session, &P_256, "", false), 32),
        (ecdsa, make_pair(&session, &P_384, "", false), 48),
        (rsa_with_sha_256, rsa, 32),
    ] {
        let data = vec![7; length];
        println!("{}", rate(|| drop(session.sign(&mechanism(), key, &data).unwrap())));
        let both = std::thread::scope(|scope| {
            let threads = [(); 2].map(|()| {
                scope.spawn(|| {
                    let session = library.open_ro_session(slot).unwrap();
                    rate(|| drop(session.sign(&mechanism(), key, &data).unwrap()))
                })
            });
            threads.map(|thread| thread.join().unwrap())
        });
        println!("{}", both[0] + both[1]);
    }
    let wanted = [Attribute::Label(b"key 1500".to_vec())];
    println!("{}", rate(|| assert_eq!(session.find_objects(&wanted).unwrap().len(), 1)));
    use_secret_keys(&session);
}

/// Measures encryption, HMAC and key wrapping.
fn use_secret_keys(session: &Session) {
    let private = [Attribute::Private(true), Attribute::ValueLen(32.into())];
    let uses = [Attribute::Encrypt(true), Attribute::Wrap(true), Attribute::Extractable(true)];
    let aes = [&private[..], &uses].concat();
    let key = session.generate_key(&Mechanism::AesKeyGen, &aes).unwrap();
    let (short, long) = (vec![7; 16], vec![7; 16_000]);
    for data in [&short, &long] {
        println!(
            "{}",
            rate_if_supported(|| {
                let mut vector = [7; 12];
                let parameters = GcmParams::new(&mut vector, &[], 128.into()).unwrap();
                session.encrypt(&Mechanism::AesGcm(parameters), key, data).is_ok()
            })
        );
    }
    for data in [&short, &long] {
        println!(
            "{}",
            rate_if_supported(|| session.encrypt(&Mechanism::AesCbc([7; 16]), key, data).is_ok())
        );
    }
    let secret = [&private[..], &[Attribute::Sign(true)]].concat();
    let secret = session.generate_key(&Mechanism::GenericSecretKeyGen, &secret).unwrap();
    println!(
        "{}",
        rate_if_supported(|| session.sign(&Mechanism::Sha256Hmac, secret, &[7; 32]).is_ok())
    );
    println!(
        "{}",
        rate_if_supported(|| session.wrap_key(&Mechanism::AesKeyWrapPad, key, key).is_ok())
    );
}

/// Prints how many keys per second a library derives with ECDH, and how many P-256 key pairs it
/// generates, as session keys and as token keys.
fn make_keys(file: &str, pin: &str, reserved: &str) {
    let (library, slot) = load(file, reserved);
    let session = log_in(&library, slot, pin);
    let public = [Attribute::Private(true), Attribute::EcParams(P_256.to_vec())];
    let derives = [Attribute::Private(true), Attribute::Derive(true)];
    let pair = session.generate_key_pair(&Mechanism::EccKeyPairGen, &public, &derives).unwrap();
    let point = session.get_attributes(pair.0, &[AttributeType::EcPoint]).unwrap();
    let point = match point.as_slice() {
        [Attribute::EcPoint(point)] => Some(point),
        _ => None,
    };
    let point = point.expect("a public key has a point");
    let derived = [
        Attribute::Class(ObjectClass::SECRET_KEY),
        Attribute::KeyType(KeyType::AES),
        Attribute::ValueLen(32.into()),
        Attribute::Private(true),
    ];
    println!(
        "{}",
        rate_if_supported(|| {
            // Skip the two-byte OCTET STRING header.
            let parameters = Ecdh1DeriveParams::new(EcKdf::null(), &point[2..]);
            session.derive_key(&Mechanism::Ecdh1Derive(parameters), pair.1, &derived).is_ok()
        })
    );
    for token in [false, true] {
        println!("{}", rate(|| assert_ne!(make_pair(&session, &P_256, "", token).handle(), 0)));
    }
}

/// The rate of an operation, or NaN if the library doesn't support it.
fn rate_if_supported(mut operation: impl FnMut() -> bool) -> f64 {
    if operation() { rate(|| assert!(operation())) } else { f64::NAN }
}

fn rate(operation: impl FnMut()) -> f64 {
    kmu_benches::rate(TIME, operation)
}
