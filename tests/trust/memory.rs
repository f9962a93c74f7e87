//! Secrets are wiped from a process's memory when it no longer needs them.
#![cfg(target_os = "linux")]

use std::io::{Read, Write};
use std::os::unix::fs::FileExt;
use std::process::Stdio;

use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::numbers;
use kmu_hsm::key::{Class, Key, KeyType};

use crate::support::repl::{Repl, code};
use crate::support::rng::Rng;
use crate::support::{Scratch, keys, unseal};

const PASSWORD: &str = "Quiet-Harbour-7";
const WRONG_PASSWORD: &str = "Loud-Harbour-7";
const PBE_PASSWORD: &str = "Distant-Shore-9";

/// The writable memory of a process.
fn memory(process: u32) -> Vec<u8> {
    let maps = std::fs::read_to_string(format!("/proc/{process}/maps")).unwrap();
    let file = std::fs::File::open(format!("/proc/{process}/mem")).unwrap();
    let mut content = Vec::new();
    for line in maps.lines() {
        let mut words = line.split_whitespace();
        let (range, rights) = (words.next().unwrap(), words.next().unwrap());
        if !rights.starts_with("rw") {
            continue;
        }
        let (start, end) = range.split_once('-').unwrap();
        let address = |digits| u64::from_str_radix(digits, 16).unwrap();
        let mut region = vec![0; (address(end) - address(start)) as usize];
        // Parts of the stack region may be unreadable.
        if file.read_exact_at(&mut region, address(start)).is_ok() {
            content.extend(region);
        }
    }
    content
}

fn count(content: &[u8], part: &[u8]) -> usize {
    content.windows(part.len()).filter(|window| *window == part).count()
}

#[test]
fn secrets_are_wiped_from_memory_after_logout() {
    let scratch = Scratch::new();
    scratch.write("ec.pem", keys::file("ec.pem"));
    let (der, _) = keys::der("ec");
    let scalar = &der[36..68];
    let mut rng = Rng::new(8);
    let mut random = |length: usize| -> Vec<u8> { (0..length).map(|_| rng.next() as u8).collect() };
    let (aes, generic, session) = (random(32), random(64), random(32));
    for (name, key) in [("aes", &aes), ("generic", &generic), ("session", &session)] {
        scratch.write(name, key);
    }
    scratch.write(
        "cluster.toml",
        format!(
            "fips_mode = false\n[[user]]\nname = 'user'\ntype = 'CU'\npassword = '{PASSWORD}'\n"
        ),
    );
    let arguments = ["--state", "s", "--cluster", "cluster.toml"];
    scratch.run(&arguments, "");
    let login = format!("loginHSM -u CU -s user -p {PASSWORD}");
    let mut repl = Repl::start(&scratch, &arguments);
    let wrong = format!("loginHSM -u CU -s user -p {WRONG_PASSWORD}");
    assert_eq!(code(&repl.send(&wrong)), 0xa3);
    // Any line that follows the last login must be shorter than the login line. A longer one could
    // overwrite a password left in memory, and the test would miss the leak.
    for line in [
        login.as_str(),
        "importPrivateKey -f ec.pem -l x -w 4",
        "imSymKey -f aes -t 31 -l x -w 4",
        "imSymKey -f generic -t 16 -l x -w 4",
        "imSymKey -f session -t 31 -l x -w 4 -sess",
        &format!("genPBEKey -l x -p {PBE_PASSWORD} -s salt -c 1000"),
        "sign -f cluster.toml -k 6 -m 17 -out signature",
        "exportPrivateKey -k 6 -w 4 -out out",
        "exSymKey -k 7 -w 4 -out out",
        "wrapKey -k 8 -w 7 -out out",
        "unWrapKey -f out -w 7 -l y",
        "extractMaskedObject -o 8 -out out",
        "deleteKey -k 8",
        "insertMaskedObject -f out",
        "logoutHSM",
        login.as_str(),
        "findKey -c 3",
    ] {
        let reply = repl.send(line);
        assert_eq!(code(&reply), 0, "{line}: {reply}");
    }
    // Positive control: the cluster key must be in memory while a user is logged in.
    let opened = unseal::open(&scratch.path("s"), "user", PASSWORD);
    let cluster_key = &opened.cluster_key;
    assert_ne!(count(&memory(repl.id()), &cluster_key[..]), 0);
    assert_eq!(code(&repl.send("logoutHSM")), 0);
    assert_eq!(code(&repl.send("findKey")), 0xa0);
    let content = memory(repl.id());
    let found: Vec<(&str, usize)> = [
        ("password", PASSWORD.as_bytes()),
        ("wrong password", WRONG_PASSWORD.as_bytes()),
        ("PBE password", PBE_PASSWORD.as_bytes()),
        ("scalar", &scalar[..16]),
        ("scalar", &scalar[16..]),
        ("AES key", &aes[..16]),
        ("AES key", &aes[16..]),
        ("generic secret", &generic[..16]),
        ("generic secret", &generic[24..40]),
        ("session key", &session[..16]),
        ("session key", &session[16..]),
        ("key of the password", &opened.slot_key[..16]),
        ("key of the password", &opened.slot_key[16..]),
        ("cluster key", &cluster_key[..16]),
        ("cluster key", &cluster_key[16..]),
    ]
    .into_iter()
    .map(|(name, secret)| (name, count(&content, secret)))
    .collect();
    println!("{} bytes of memory: {found:?}", content.len());
    assert!(found.iter().all(|(_, count)| *count == 0), "{found:?}");
}

#[test]
fn key_material_is_not_kept_in_memory_between_commands() {
    let scratch = Scratch::new();
    let mut rng = Rng::new(9);
    let key: Vec<u8> = (0..32).map(|_| rng.next() as u8).collect();
    scratch.write("aes", &key);
    let arguments = ["--state", "s"];
    let mut repl = Repl::logged_in(&scratch, &arguments, "alice");
    for line in [
        "imSymKey -f aes -t 31 -l x -w 4",
        "getAttribute -o 6 -a 512 -out out",
        "getKeyInfo -k 6",
        "wrapKey -k 6 -w 4 -out out -m 5",
        "getAttribute -o 6 -a 3 -out out",
    ] {
        assert_eq!(code(&repl.send(line)), 0, "{line}");
        assert_eq!(count(&memory(repl.id()), &key[..16]), 0, "{line}");
    }
    let arguments = [&arguments[..], &["cloudhsm-cli", "interactive"]].concat();
    let mut prompt = scratch.spawn(&arguments, Stdio::inherit());
    let (mut input, mut output) = (prompt.stdin.take().unwrap(), prompt.stdout.take().unwrap());
    let lines =
        "login --username alice --role crypto-user --password example_pwd\nkey list --verbose\n";
    input.write_all(lines.as_bytes()).unwrap();
    let (mut text, mut part) = (String::new(), [0; 4096]);
    while text.matches("\n}\n").count() < 2 {
        let length = output.read(&mut part).unwrap();
        assert_ne!(length, 0, "{text}");
        text += std::str::from_utf8(&part[..length]).unwrap();
    }
    let found = count(&memory(prompt.id()), &key[..16]);
    drop(input);
    assert!(prompt.wait().unwrap().success());
    assert_eq!(found, 0, "{text}");
}

/// A key's secret components, in the forms in which they could appear in memory. For RSA, these are
/// only `d`, `p` and `q`, not the CRT values.
fn secrets(key: &Key, material: &[u8]) -> Vec<Vec<u8>> {
    match (key.class, key.key_type) {
        (Class::Public, _) => Vec::new(),
        (Class::Private, KeyType::Rsa) => {
            // The `RSAPrivateKey` structure starts at byte 26 of the PKCS#8 encoding.
            let numbers = numbers::read::<9>(&material[26..]).unwrap();
            // Search for `d`, `p` and `q` in both byte orders, because a number is big-endian in
            // DER but may be little-endian in memory.
            let both =
                |at: usize| [numbers[at].to_vec(), numbers[at].iter().rev().copied().collect()];
            [3, 4, 5].into_iter().flat_map(both).collect()
        }
        (Class::Private, _) => {
            let (_, scalar) = PrivateKey::scalar(material).unwrap();
            vec![scalar.to_vec(), scalar.iter().rev().copied().collect()]
        }
        (Class::Secret, _) => vec![material.to_vec()],
    }
}

#[test]
fn generated_keys_are_wiped_from_memory_after_logout() {
    let scratch = Scratch::new();
    let arguments = ["--state", "s"];
    let mut repl = Repl::start(&scratch, &arguments);
    let mut lines = vec![crate::support::LOGIN];
    lines.extend(["genSymKey -t 31 -s 32 -l x"; 20]);
    lines.extend([
        "genECCKeyPair -i 2 -l x",
        "genECCKeyPair -i 14 -l x",
        "genECCKeyPair -i 7 -l x",
    ]);
    lines.extend(["genRSAKeyPair -m 2048 -e 65537 -l x"; 2]);
    lines.extend(["exSymKey -k 6 -w 4 -out out", "sign -f out -k 27 -m 17 -out signature"]);
    lines.extend(["sign -f out -k 33 -m 1 -out signature", "wrapKey -k 33 -w 6 -out out"]);
    lines.push("logoutHSM");
    for line in lines {
        let reply = repl.send(line);
        assert_eq!(code(&reply), 0, "{line}: {reply}");
    }
    let content = memory(repl.id());
    let keys = unseal::open(&scratch.path("s"), "example_user", "example_pwd").keys;
    let mut searched = 0;
    for (key, material) in &keys {
        for secret in secrets(key, material) {
            for part in [&secret[..16], &secret[secret.len() - 16..]] {
                let found = count(&content, part);
                assert_eq!(found, 0, "{:?} {:?} {}", key.class, key.key_type, key.handle);
                searched += 1;
            }
        }
    }
    assert_eq!(searched, 2 * (20 + 3 * 2 + 2 * 6));
}
