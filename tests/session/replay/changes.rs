//! A replay notices every change that isn't random.

use super::{record, replayed};
use crate::support::Scratch;
use crate::support::rng::{Rng, repetitions};

const LENGTH: &str = "getAttribute -o @k -a 353 -out f";
const PRIVATE_LENGTH: &str = "getAttribute -o private@k -a 353 -out f";
const MODULUS: &str = "getAttribute -o public@k -a 288 -out f";
const PUBLIC_KEY: &str = "exportPubKey -k @k -out f\n$ cat f";
const FAKE_PEM: &str = "getCaviumPrivKey -k private@k -out f\n$ cat f";
const IMPORTED: &str = "exportPrivateKey -k @k -w 4 -out f\nimportPrivateKey -f f -l i -w 4";

/// A command, values for its last argument, and commands whose output differs for each value.
const CASES: [(&str, &[&str], &[&str]); 8] = [
    ("genSymKey -t 16 -l k -s", &["32", "299", "300", "512", "513", "800"], &[LENGTH]),
    ("genECCKeyPair -l k -i", &["2", "14", "16"], &[PUBLIC_KEY, FAKE_PEM, PRIVATE_LENGTH]),
    ("genECCKeyPair -l k -i", &["2", "14"], &[MODULUS, IMPORTED]),
    // The encodings of these two differ by only three bytes.
    ("genECCKeyPair -l k -i", &["2", "16"], &[IMPORTED]),
    (
        "genRSAKeyPair -e 65537 -l k -m",
        &["2048", "2304"],
        &[PUBLIC_KEY, FAKE_PEM, PRIVATE_LENGTH, MODULUS, IMPORTED],
    ),
    ("genRSAKeyPair -m 2048 -l k -e", &["65537", "65539"], &[PUBLIC_KEY]),
    ("genSymKey -t 31 -s 32 -l", &["'Model: a'", "'Model: b'"], &["getAttribute -o 6 -a 3 -out f"]),
    ("getCert -f f -s", &["1", "4", "8"], &["$ cat f"]),
];

#[test]
fn changing_an_argument_fails_the_replay_if_the_output_shows_it() {
    let (scratch, mut rng) = (Scratch::new(), Rng::from_environment("REPLAY_SEED", 7));
    for _ in 0..repetitions(1) {
        for (command, values, checks) in CASES {
            for check in checks {
                let mut values = values.to_vec();
                let old =
                    format!("{command} {}", values.remove(rng.below(values.len() as u64) as usize));
                let new = format!("{command} {}", rng.pick(&values));
                let profile = *rng.pick(&["aws-classic", "aws-3"]);
                let options = ["--strict", "--profile", profile];
                let recording = record(&scratch, &options, &format!("{old}\n{check}"));
                assert_eq!(replayed(&scratch, &recording).1, "ok    s.txt\n", "{recording}");
                assert_eq!(
                    replayed(&scratch, recording.replace(&old, &new)).0,
                    1,
                    "{new}\n{recording}"
                );
            }
        }
    }
}

#[test]
fn length_of_a_secret_key_must_match_to_the_byte() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], &format!("genSymKey -t 16 -l k -s 512\n{LENGTH}"));
    assert_eq!(replayed(&scratch, recording.replace("-s 512", "-s 513")).0, 1);
}

#[test]
fn comparison_mode_applies_only_to_what_follows_it() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], "genSymKey -t 31 -s 32 -l k\nlistUsers");
    let recording = recording.replace("Key Handle: 6", "Key Handle: 999");
    for (next, status, warns) in [
        ("Command:  genSymKey", 0, false),
        ("Key Handle: 999", 0, true),
        ("Command:  listUsers", 1, false),
    ] {
        let line = recording.lines().find(|line| line.contains(next)).unwrap();
        let edited = recording.replace(line, &format!("# free: handles\n{line}"));
        let (found, _, errors) = replayed(&scratch, edited);
        assert_eq!((found, errors.contains("move the setting")), (status, warns), "{next}");
    }
}

#[test]
fn key_from_a_masked_password_exempts_only_its_own_check_value() {
    let scratch = Scratch::new();
    scratch.write("cluster.toml", "fips_mode = false");
    scratch.write("aes.key", [1; 32]);
    let script = "genPBEKey -l p -p password1 -s salt -c 10\nimSymKey -t 31 -f aes.key -w 4 -l a\n\
                  getAttribute -o @p -a 371 -out f\ngetAttribute -o @a -a 371 -out f";
    let recording = record(&scratch, &["--seed", "1", "--cluster", "cluster.toml"], script);
    assert_eq!(replayed(&scratch, &recording).0, 0);
    scratch.write("aes.key", [2; 32]);
    assert!(replayed(&scratch, &recording).1.contains("FAIL  s.txt: 1 command differs"));
}
