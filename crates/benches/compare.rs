//! Benchmarks kmu side by side with OpenSSL and SoftHSM2:
//! `cargo bench --profile dist -p kmu-benches --bench compare`.
//!
//! Prints a table of medians and ratios, and reports any of these programs that are missing. It
//! doesn't install them, and it asserts nothing because results vary by machine. `KMU_COMPARE_RUNS`
//! sets the number of samples per result (default 9).
#![allow(missing_docs, clippy::unwrap_used, clippy::expect_used)]

use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use cryptoki::context::{CInitializeArgs, CInitializeFlags, Pkcs11};
use cryptoki::mechanism::Mechanism;
use cryptoki::object::Attribute;
use cryptoki::session::UserType;
use cryptoki::types::AuthPin;
use kmu_benches::{SOFTHSM, median, softhsm_token};
use kmu_hsm::crypto::curve::{CURVES, Curve};
use kmu_hsm::crypto::engine::Engine;
use kmu_hsm::crypto::random::{self, Random};
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::signed_hash::HashScheme;

static KMU: LazyLock<String> = LazyLock::new(kmu_benches::program);
const LOGIN: &str = "loginHSM -u CU -s example_user -p example_pwd";

/// How long to repeat an operation for one measurement.
const TIME: Duration = Duration::from_millis(200);

/// Bulk key generation commands, each with a repeat count that stays within the default cluster's
/// key limit.
const BULK: [(&str, usize); 2] =
    [("genECCKeyPair -i 2 -l x", 1_600), ("genSymKey -t 31 -s 32 -l x", 16_000)];

/// How many keys or key pairs SoftHSM2 generates in each run of the bulk key generation benchmark.
const SOFTHSM_KEYS_PER_RUN: usize = 200;

/// The argument that makes a child process of this benchmark generate EC key pairs in SoftHSM2.
/// `SOFTHSM_AES_KEYS_ARG` does the same for AES keys.
const SOFTHSM_KEY_PAIRS_ARG: &str = "softhsm2-key-pairs";
const SOFTHSM_AES_KEYS_ARG: &str = "softhsm2-keys";

fn main() {
    if let Some(kind) = std::env::args().nth(1).filter(|kind| kind.starts_with("softhsm2-")) {
        return generate_softhsm_keys(&kind);
    }
    let runs = std::env::var("KMU_COMPARE_RUNS").map_or(9, |runs| runs.parse().unwrap());
    let mut random = random::from_system().unwrap();
    println!("median of {runs} runs; ratios above 1 are in kmu's favour\n");
    curves(runs, &mut random);
    rsa(runs, &mut random);
    single_command(runs);
    bulk(runs);
}

fn curves(runs: usize, random: &mut Random) {
    let rates = "operations per second: kmu / OpenSSL = ratio";
    println!("{:<12}{:<34}{:<34}verify     ({rates})", "curve", "key pair / OpenSSL sign", "sign");
    for curve in &CURVES {
        let (mut ours, mut theirs) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            ours.push(our_rates(curve, random));
            theirs.extend(openssl_curve_rates(curve));
        }
        let column = |figures: &[[f64; 3]], at: usize| {
            median(figures.iter().map(|figures| figures[at]).collect())
        };
        print!("{:<12}", curve.openssl_name);
        for at in 0..3 {
            let (ours, theirs) = (column(&ours, at), column(&theirs, at));
            let text = match theirs {
                Some(theirs) => format_rate_comparison(ours.unwrap(), theirs),
                None => format!("{:.0} / not in openssl speed", ours.unwrap()),
            };
            print!("{text:<34}");
        }
        println!();
    }
}

fn format_rate_comparison(ours: f64, theirs: f64) -> String {
    format!("{ours:.0} / {theirs:.0} = {:.1}", ours / theirs)
}

fn our_rates(curve: &Curve, random: &mut Random) -> [f64; 3] {
    let hash = [7; 32];
    // Warm up the precomputed tables before timing starts.
    let keys = [(); 8].map(|()| Engine::AwsLc.generate_ec(curve, random).unwrap());
    let opened = Engine::AwsLc.open(&keys[0].der).unwrap();
    let signature = opened.sign_hash(HashScheme::Ecdsa, &hash, random).unwrap();
    let (r, s) = signature.split_at(signature.len() / 2);
    let key = rate(|| drop(Engine::AwsLc.generate_ec(curve, random).unwrap()));
    let sign = rate(|| drop(opened.sign_hash(HashScheme::Ecdsa, &hash, random).unwrap()));
    let verify = rate(|| assert!(curve.verify_prehash(&keys[0].public.modulus, &hash, r, s)));
    [key, sign, verify]
}

/// The rates from `openssl speed`. Its signing rate stands in for key generation, which costs about
/// the same.
fn openssl_curve_rates(curve: &Curve) -> Option<[f64; 3]> {
    let name = curve.openssl_name;
    let name = match name {
        "prime192v1" => "ecdsap192".to_owned(),
        "prime256v1" => "ecdsap256".to_owned(),
        "secp224r1" | "secp384r1" | "secp521r1" => format!("ecdsap{}", &name[4..7]),
        _ if curve.is_binary() => {
            let family = if name.contains('k') { 'k' } else { 'b' };
            format!("ecdsa{family}{}", &name[4..7])
        }
        _ => return None,
    };
    let [sign, verify] = openssl_rates(&name)?;
    Some([sign, sign, verify])
}

/// Runs `openssl speed`, and returns signatures and verifications per second.
fn openssl_rates(algorithm: &str) -> Option<[f64; 2]> {
    let output = Command::new("openssl")
        .args(["speed", "-seconds", "1", "-mr", algorithm])
        .stderr(Stdio::null())
        .output()
        .ok()?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    // `+F2:` marks the results for RSA, and `+F4:` those for ECDSA.
    let line = text.lines().find(|line| line.starts_with("+F2:") || line.starts_with("+F4:"))?;
    // The fields are index, key size, signatures per second and verifications per second.
    let rates: Vec<f64> =
        line.split(':').skip(3).filter_map(|number| number.parse().ok()).collect();
    Some([*rates.first()?, *rates.get(1)?])
}

fn rsa(runs: usize, random: &mut Random) {
    println!("\nRSA signatures, then verifications, per second: kmu / OpenSSL = ratio");
    let hash = HashScheme::Pkcs1.hash(Hash::Sha256, b"message");
    for bits in [2048, 3072, 4096] {
        let key = Engine::AwsLc.generate_rsa(bits, 65_537, random).unwrap();
        let opened = Engine::AwsLc.open(&key.der).unwrap();
        let signature = opened.sign_hash(HashScheme::Pkcs1, &hash, random).unwrap();
        let verify = |signature: &[u8]| {
            Engine::AwsLc.verify_hash(&key.public.der, HashScheme::Pkcs1, &hash, signature)
        };
        let (mut ours, mut theirs) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            let sign = || drop(opened.sign_hash(HashScheme::Pkcs1, &hash, random).unwrap());
            ours.push([rate(sign), rate(|| assert_eq!(verify(&signature), Ok(true)))]);
            theirs.extend(openssl_rates(&format!("rsa{bits}")));
        }
        let column = |figures: &[[f64; 2]], at: usize| {
            median(figures.iter().map(|figures| figures[at]).collect())
        };
        let ratio = |at| match (column(&ours, at), column(&theirs, at)) {
            (Some(ours), Some(theirs)) => format_rate_comparison(ours, theirs),
            (ours, _) => format!("{:.0}", ours.unwrap_or_default()),
        };
        println!("{bits:<12}{:<34}{}", ratio(0), ratio(1));
    }
    println!("\nRSA key pair, milliseconds: openssl genrsa / kmu = ratio");
    for bits in [2048, 3072, 4096] {
        let (mut ours, mut theirs) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            ours.push(time(|| drop(Engine::AwsLc.generate_rsa(bits, 65_537, random).unwrap())));
            let bits = bits.to_string();
            theirs.extend(run("openssl", &["genrsa", "-out", "/dev/null", &bits], &[]));
        }
        println!("{bits:<12}{}", format_time_comparison(ours, theirs));
    }
}

fn single_command(runs: usize) {
    println!("\none process, milliseconds: pkcs11-tool on SoftHSM2 / kmu = ratio");
    let scratch = tempfile::tempdir().unwrap();
    let state = scratch.path().join("state");
    let state = state.to_str().unwrap();
    run(&KMU, &["--state", state, "cluster", "init"], &[]).unwrap();
    let softhsm = softhsm_token(scratch.path());
    for (name, command, tool) in [
        ("login, list", "findKey", "-O"),
        (
            "P-256 pair",
            "genECCKeyPair -i 2 -l x",
            "--keypairgen --key-type EC:prime256v1 --label x",
        ),
    ] {
        let command = format!("--state {state} singlecmd {LOGIN} {command}");
        let tool = format!("--module {SOFTHSM} --login --pin 1234 {tool}");
        let [command, tool] = [&command, &tool].map(|line| line.split(' ').collect::<Vec<_>>());
        let (mut ours, mut theirs) = (Vec::new(), Vec::new());
        for _ in 0..runs {
            ours.extend(run(&KMU, &command, &[]));
            if let Some(configuration) = &softhsm {
                theirs.extend(run("pkcs11-tool", &tool, &[("SOFTHSM2_CONF", configuration)]));
            }
        }
        println!("{name:<12}{}", format_time_comparison(ours, theirs));
    }
}

fn bulk(runs: usize) {
    println!(
        "\nkeys by a piped script into the default cluster, and {SOFTHSM_KEYS_PER_RUN} by one \
         process through PKCS#11 into a token; keys per second: kmu / SoftHSM2 = ratio"
    );
    let scratch = tempfile::tempdir().unwrap();
    let softhsm = softhsm_token(scratch.path());
    for (line, count) in BULK {
        let theirs = softhsm.as_ref().and_then(|configuration| {
            let program = std::env::current_exe().ok()?;
            let kind = if line.starts_with("genECC") {
                SOFTHSM_KEY_PAIRS_ARG
            } else {
                SOFTHSM_AES_KEYS_ARG
            };
            let rates = (0..runs).filter_map(|_| {
                let seconds = run(program.to_str()?, &[kind], &[("SOFTHSM2_CONF", configuration)])?;
                Some(SOFTHSM_KEYS_PER_RUN as f64 / seconds.as_secs_f64())
            });
            median(rates.collect())
        });
        let script = scratch.path().join("script");
        std::fs::write(&script, format!("{LOGIN}\n{}", format!("{line}\n").repeat(count))).unwrap();
        let state = scratch.path().join("state");
        let rate = |location: &[&str]| {
            let rates = (0..runs).map(|_| {
                let mut command = Command::new(&*KMU);
                command.args(location).arg("--strict");
                command.stdin(std::fs::File::open(&script).unwrap()).stdout(Stdio::null());
                // Start from an empty cluster. Ignore errors: the directory might not exist yet.
                let _ = std::fs::remove_dir_all(&state);
                count as f64 / time(|| assert!(command.status().unwrap().success())).as_secs_f64()
            });
            median(rates.collect()).unwrap()
        };
        println!("{line:<30}{:.0} in memory", rate(&["--ephemeral"]));
        let ours = rate(&["--state", state.to_str().unwrap()]);
        match theirs {
            Some(theirs) => println!("{line:<30}{}", format_rate_comparison(ours, theirs)),
            None => println!("{line:<30}{ours:.0}, and the peer is not here"),
        }
    }
}

/// Runs SoftHSM2's side of the bulk key generation benchmark. It generates `SOFTHSM_KEYS_PER_RUN`
/// keys or key pairs in the token that `SOFTHSM2_CONF` points to.
fn generate_softhsm_keys(kind: &str) {
    let pkcs11 = Pkcs11::new(SOFTHSM).unwrap();
    pkcs11.initialize(CInitializeArgs::new(CInitializeFlags::OS_LOCKING_OK)).unwrap();
    let slot = pkcs11.get_slots_with_initialized_token().unwrap()[0];
    let session = pkcs11.open_rw_session(slot).unwrap();
    session.login(UserType::User, Some(&AuthPin::new("1234".into()))).unwrap();
    let label = || Attribute::Label(b"x".to_vec());
    // The DER-encoded OID of prime256v1.
    let curve = vec![0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];
    let public = [Attribute::Token(true), label(), Attribute::EcParams(curve)];
    let private = [Attribute::Token(true), label()];
    let secret = [Attribute::Token(true), label(), Attribute::ValueLen(32.into())];
    for _ in 0..SOFTHSM_KEYS_PER_RUN {
        if kind == SOFTHSM_KEY_PAIRS_ARG {
            session.generate_key_pair(&Mechanism::EccKeyPairGen, &public, &private).unwrap();
        } else {
            session.generate_key(&Mechanism::AesKeyGen, &secret).unwrap();
        }
    }
}

/// Runs a program and returns the elapsed time, or `None` if it is missing or fails.
fn run(program: &str, words: &[&str], environment: &[(&str, &str)]) -> Option<Duration> {
    let mut command = Command::new(program);
    command.args(words).envs(environment.iter().copied());
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let start = Instant::now();
    let status = command.status().ok()?;
    status.success().then(|| start.elapsed())
}

fn time(action: impl FnOnce()) -> Duration {
    let start = Instant::now();
    action();
    start.elapsed()
}

fn rate(operation: impl FnMut()) -> f64 {
    kmu_benches::rate(TIME, operation)
}

fn format_time_comparison(ours: Vec<Duration>, theirs: Vec<Duration>) -> String {
    let milliseconds = |times: Vec<Duration>| {
        median(times.into_iter().map(|time| time.as_secs_f64() * 1000.0).collect())
    };
    let ours = milliseconds(ours).expect("kmu ran");
    match milliseconds(theirs) {
        Some(theirs) => format!("{theirs:.1} / {ours:.1} = {:.1}", theirs / ours),
        None => format!("{ours:.1}, and the peer is not here"),
    }
}
