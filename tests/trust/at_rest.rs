//! Searches the state directory for plaintext secrets, both during and after sessions.

use std::collections::{HashMap, HashSet};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::support::repl::{Repl, code};
use crate::support::rng::Rng;
use crate::support::unseal::{self, Unsealed};
use crate::support::{LOGIN, Scratch, keys};
use kmu_hsm::key::Class;
use sha2::{Digest, Sha256};

/// The length of the substrings to search for. Shorter ones could match by chance.
const WINDOW: usize = 16;

const MAX_PATTERN_LENGTH: usize = 64;

/// The passwords to search for: those of the default users, and others that appear in the test
/// commands.
const PASSWORDS: [&str; 6] =
    ["example_pwd", "admin_pwd", "app_user_pwd", "wrong_secret_1", "pbe-secret-1", "typo-secret-1"];

/// The secrets that must not appear in the state directory, as raw bytes, hexadecimal and Base64.
#[derive(Default)]
struct Secrets {
    bytes: HashSet<[u8; WINDOW]>,
    hexadecimal: HashSet<[u8; 2 * WINDOW]>,
    base64: HashSet<[u8; 24]>,
    texts: Vec<Vec<u8>>,
    count: usize,
}

fn windows<const N: usize>(bytes: &[u8]) -> impl Iterator<Item = [u8; N]> + '_ {
    bytes.windows(N).map(|window| window.try_into().unwrap())
}

fn hexadecimal(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    // Drop the last one or two bytes if they don't fill a three-byte group.
    bytes
        .chunks_exact(3)
        .flat_map(|group| {
            let number = u32::from(group[0]) << 16 | u32::from(group[1]) << 8 | u32::from(group[2]);
            [18, 12, 6, 0].map(|shift| char::from(DIGITS[(number >> shift) as usize & 63]))
        })
        .collect()
}

impl Secrets {
    /// Adds `secret` to the patterns to search for. Byte sequences that also appear in `public` are
    /// left out, because they aren't secret.
    fn add(&mut self, secret: &[u8], public: &[&[u8]]) {
        self.count += 1;
        let known: HashSet<[u8; WINDOW]> = public.iter().flat_map(|part| windows(part)).collect();
        let mut is_public = vec![false; secret.len()];
        for (start, window) in windows(secret).enumerate() {
            if known.contains(&window) {
                is_public[start..start + WINDOW].fill(true);
            }
        }
        let mut end = 0;
        for run in is_public.chunk_by(|one, next| one == next) {
            end += run.len();
            if !run[0] {
                self.add_run(&secret[end - run.len()..end]);
            }
        }
    }

    fn add_run(&mut self, run: &[u8]) {
        let reversed: Vec<u8> = run.iter().rev().copied().collect();
        for run in [run, &reversed] {
            self.bytes.extend(windows::<WINDOW>(run));
            let digits = hexadecimal(run);
            self.hexadecimal.extend(windows::<{ 2 * WINDOW }>(digits.as_bytes()));
            self.hexadecimal.extend(windows::<{ 2 * WINDOW }>(digits.to_uppercase().as_bytes()));
            for start in 0..3.min(run.len()) {
                self.base64.extend(windows::<24>(base64(&run[start..]).as_bytes()));
            }
        }
    }

    fn add_text(&mut self, text: &str) {
        self.count += 1;
        let bytes = text.as_bytes();
        self.texts.extend([bytes.to_vec(), hexadecimal(bytes).into(), base64(bytes).into()]);
    }

    /// Returns the offsets in `content` where a secret appears, in any encoding.
    fn find_in(&self, content: &[u8]) -> Vec<usize> {
        let bytes = windows(content).enumerate().filter(|(_, part)| self.bytes.contains(part));
        let mut found: Vec<usize> = bytes.map(|(at, _)| at).collect();
        let digits = windows(content).enumerate();
        found.extend(digits.filter(|(_, part)| self.hexadecimal.contains(part)).map(|(at, _)| at));
        let base64 = windows(content).enumerate();
        found.extend(base64.filter(|(_, part)| self.base64.contains(part)).map(|(at, _)| at));
        for text in &self.texts {
            let places = content.windows(text.len()).enumerate();
            found.extend(places.filter(|(_, part)| part == text).map(|(at, _)| at));
        }
        found
    }
}

fn common_prefix_length(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// Reads every file in `directory`, and asserts that its mode is 0600. Journal files may vanish at
/// any time.
fn content(directory: &Path) -> Vec<(String, Vec<u8>)> {
    let entries = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap());
    let file = |entry: std::fs::DirEntry| {
        let mode = entry.metadata().ok()?.permissions().mode() & 0o777;
        assert_eq!(mode, 0o600, "{entry:?}");
        let name = entry.file_name().into_string().unwrap();
        Some((name, std::fs::read(entry.path()).ok()?))
    };
    entries.filter_map(file).collect()
}

/// Writes the key files that the tests import. Returns a `(key material, public key)` pair for each
/// file, with an empty public key for symmetric keys.
fn make_files(scratch: &Scratch) -> Vec<(Vec<u8>, Vec<u8>)> {
    let [ec, rsa, binary] = ["ec", "rsa", "sect571r1"].map(|name| {
        scratch.write(&format!("{name}.pem"), keys::file(&format!("{name}.pem")));
        keys::der(name)
    });
    let mut rng = Rng::new(4);
    let mut random = |length: usize| -> Vec<u8> { (0..length).map(|_| rng.next() as u8).collect() };
    let (aes, generic, host) = (random(32), random(64), random(32));
    scratch.write("aes.key", &aes);
    scratch.write("generic.key", &generic);
    scratch.write("host.key", &host);
    let symmetric = [aes, generic, host].map(|key| (key, Vec::new()));
    [ec, rsa, binary].into_iter().chain(symmetric).collect()
}

/// The `key_mgmt_util` commands to run while looking for leaked secrets. They cover the main ways
/// in which keys and passwords are handled.
const COMMANDS: &[&str] = &[
    "genECCKeyPair -i 2 -l ec",
    "genECCKeyPair -i 9 -l binary -nex",
    "genRSAKeyPair -m 2048 -e 65537 -l rsa",
    "genSymKey -t 31 -s 32 -l aes",
    "genSymKey -t 16 -s 64 -l generic -nex -u 4,5",
    "genECCKeyPair -i 2 -l session -sess",
    "genPBEKey -l pbe -p pbe-secret-1 -s salt -c 1000",
    "importPrivateKey -f ec.pem -l in-ec -w 4",
    "importPrivateKey -f rsa.pem -l in-rsa -w 4",
    "importPrivateKey -f sect571r1.pem -l in-binary -w 4 -sess",
    "imSymKey -f aes.key -t 31 -l in-aes -w 4",
    "imSymKey -f generic.key -t 16 -l in-generic -w 4 -sess",
    "exportPrivateKey -k 7 -w 4 -out out.pem",
    "exSymKey -k 12 -w 4 -out out.key",
    "wrapKey -k 7 -w 12 -out wrapped",
    "unWrapKey -f wrapped -w 12 -l unwrapped",
    "extractMaskedObject -o 13 -out masked",
    "insertMaskedObject -f masked",
    "sign -f aes.key -k 7 -m 15 -out signature",
    "getAttribute -o 7 -a 512 -out attributes",
    "aesWrapUnwrap -f aes.key -w 12 -m 1 -i a6a6a6a6a6a6a6a6",
    "deleteKey -k 17",
    "deleteKey -k 18",
    "logoutHSM",
    "loginHSM -u CU -s bob -p wrong_secret_1",
    "loginHSM -u CU -s bob -p example_pwd",
    "logoutHSM",
    "loginHSM -u CO -s admin -p admin_pwd",
];

fn secrets_of(opened: &Unsealed, files: &[(Vec<u8>, Vec<u8>)]) -> Secrets {
    let mut secrets = Secrets::default();
    let publics: Vec<&[u8]> = opened
        .keys
        .iter()
        .flat_map(|(key, material)| {
            let is_public = key.class == Class::Public;
            [Some(key.modulus.as_slice()), is_public.then_some(material.as_slice())]
        })
        .flatten()
        .collect();
    for (key, material) in &opened.keys {
        if key.class != Class::Public {
            secrets.add(material, &publics);
        }
    }
    for (secret, public) in files {
        secrets.add(secret, &[public]);
    }
    for key in [opened.cluster_key.as_slice(), &opened.slot_key[..]] {
        secrets.add(key, &[]);
    }
    for context in [&b"kmu masking key 1"[..], b"kmu key encryption key 1"] {
        let hash = Sha256::new().chain_update(context).chain_update(opened.cluster_key.as_ref());
        secrets.add(&hash.finalize(), &[]);
    }
    for password in PASSWORDS {
        secrets.add_text(password);
    }
    secrets
}

#[test]
fn state_directory_has_no_plaintext_secrets_during_or_after_a_session() {
    let scratch = Scratch::new();
    let mut files = make_files(&scratch);
    scratch.write("cluster.toml", "fips_mode = false\n");
    let state = scratch.path("s");
    let arguments = ["--state", "s", "--cluster", "cluster.toml"];
    let mut repl = Repl::start(&scratch, &arguments);
    assert_eq!(code(&repl.send(LOGIN)), 0);
    let mut seen = Vec::new();
    for line in COMMANDS {
        let reply = repl.send(line);
        let expected = if line.contains("wrong") { 0xa3 } else { 0 };
        assert_eq!(code(&reply), expected, "{line}: {reply}");
        seen.push((*line, content(&state)));
    }
    // Check that the snapshots captured a nonempty write-ahead log. SQLite keeps recent writes
    // there while kmu is running, so the search below has to cover the log too.
    assert!(seen.iter().any(|(_, files)| {
        files.iter().any(|(name, content)| name.ends_with("-wal") && !content.is_empty())
    }));
    repl.finish();
    seen.push(("the end of the process", content(&state)));

    let opened = unseal::open(&state, "example_user", "example_pwd");
    files.push((std::fs::read(scratch.path("out.key")).unwrap(), Vec::new()));
    let secrets = secrets_of(&opened, &files);
    let mut searched = 0;
    let mut before = HashMap::new();
    for (line, files) in &seen {
        for (name, content) in files {
            // Skip the prefix that was already searched, with an overlap for secrets that span the
            // boundary.
            let old =
                before.insert(name, content).map_or(0, |old| common_prefix_length(old, content));
            let new = &content[old.saturating_sub(MAX_PATTERN_LENGTH)..];
            searched += new.len();
            assert_eq!(secrets.find_in(new), [0; 0], "after {line}: {name}");
        }
    }
    println!(
        "{} secrets in {} forms searched for in {} snapshots, {searched} bytes: found 0",
        secrets.count,
        secrets.bytes.len()
            + secrets.hexadecimal.len()
            + secrets.base64.len()
            + secrets.texts.len(),
        seen.len()
    );
    assert!(opened.keys.len() >= 12 && secrets.count > 20);

    // Positive control: the search finds a planted secret in each encoding.
    let piece = &opened.keys[1].1[40..70];
    for planted in [
        piece.to_vec(),
        hexadecimal(piece).into_bytes(),
        base64(piece).into_bytes(),
        b"example_pwd".to_vec(),
    ] {
        let content = [b"something before", planted.as_slice(), b"something after"].concat();
        assert_ne!(secrets.find_in(&content), [0; 0]);
    }
}

#[test]
fn state_directory_has_no_plaintext_secrets_after_a_terminal_session() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "fips_mode = false\n");
    let mut pty = scratch.on_plain_terminal("dumb", &["--state", "s", "--cluster", "cluster.toml"]);
    pty.enter("loginHSM -u CU -s example_user -p wrong_secret_1");
    pty.enter("loginHSM -u CU -s example_user -pw typo-secret-1");
    pty.enter(LOGIN).enter("genPBEKey -l pbe2 -p pbe-secret-1 -s salt -c 1000");
    pty.enter("findKey -l pbe2").expect("Cfm3FindKey returned").exit();
    let opened = unseal::open(&scratch.path("s"), "example_user", "example_pwd");
    let secrets = secrets_of(&opened, &[]);
    let after = content(&scratch.path("s"));
    assert!(!after.is_empty() && opened.keys.len() == 1);
    for (name, content) in after {
        // A dumb terminal has no line editing, so no history is saved.
        assert_ne!(name, "history");
        assert_eq!(secrets.find_in(&content), [0; 0], "{name}");
    }
}

#[test]
fn state_directory_is_owner_only_and_a_symlinked_database_is_rejected() {
    let scratch = Scratch::new();
    assert_eq!(scratch.run(&["--state", "a/b/s"], "").status(), 0);
    let mode = |name: &str| scratch.path(name).metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(mode("a/b/s"), 0o700);
    content(&scratch.path("a/b/s"));

    std::fs::set_permissions(
        scratch.path("a/b/s/cluster.sqlite"),
        std::fs::Permissions::from_mode(0o602),
    )
    .unwrap();
    let finished = scratch.run(&["--state", "a/b/s"], "");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("can be written by other users"), "{}", finished.stderr());

    scratch.create_private_dir("linked");
    std::os::unix::fs::symlink(scratch.path("target"), scratch.path("linked/cluster.sqlite"))
        .unwrap();
    let finished = scratch.run(&["--state", "linked"], "");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("is not a plain file"), "{}", finished.stderr());
    assert!(!scratch.path("target").exists());

    // The directory itself may be a symlink, because the user chooses its location.
    std::os::unix::fs::symlink(scratch.path("real"), scratch.path("shortcut")).unwrap();
    scratch.create_private_dir("real");
    assert_eq!(scratch.run(&["--state", "shortcut"], "").status(), 0);
}

#[test]
fn unrelated_sqlite_database_is_rejected() {
    let scratch = Scratch::new();
    scratch.create_private_dir("s");
    let connection = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    connection.execute_batch("CREATE TABLE recipes (name TEXT)").unwrap();
    drop(connection);
    std::fs::set_permissions(
        scratch.path("s/cluster.sqlite"),
        std::fs::Permissions::from_mode(0o600),
    )
    .unwrap();
    let finished = scratch.run(&["--state", "s"], "");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("is not a cluster state"), "{}", finished.stderr());
}

#[test]
fn stored_check_value_does_not_reveal_a_short_secret() {
    let scratch = Scratch::new();
    scratch.write("pin", "123456");
    let check_value = |state: &str| -> Vec<u8> {
        let lines = format!("{LOGIN}\nimSymKey -f pin -t 16 -l pin -w 4\nfindKey -kcv 7c4a8d\n");
        let output = scratch.run(&["--state", state], lines).stdout();
        // `findKey` must find the key by its check value, 7c4a8d, the start of the SHA-1 hash of
        // the PIN. The database must not store that value as is (checked below), or an attacker
        // could find the PIN by hashing every candidate.
        assert!(output.contains("Total number of keys present 1"), "{output}");
        let file = scratch.path(&format!("{state}/cluster.sqlite"));
        let connection = rusqlite::Connection::open(file).unwrap();
        connection.query_row("SELECT check_value FROM keys", [], |row| row.get(0)).unwrap()
    };
    let (one, other) = (check_value("one"), check_value("other"));
    assert!(one != other && !one.starts_with(&[0x7c, 0x4a]));
}
