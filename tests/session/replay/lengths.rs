//! A printed length may differ from the recording only if it depends on a random key.

use regex::Regex;

use super::{record, replayed};
use crate::support::{LOGIN, Scratch};

/// Keys with the labels `kek`, `aes`, `generic`, `ec`, `rsa`, `big` and `dsa`.
const KEYS: &str = "\
genSymKey -t 31 -s 32 -l kek
genSymKey -t 31 -s 32 -l aes
genSymKey -t 16 -s 400 -l generic
genECCKeyPair -i 15 -l ec
genRSAKeyPair -m 2048 -e 65537 -l rsa
genRSAKeyPair -m 3072 -e 65537 -l big
genDSAKeyPair -m 2048 -l dsa";

#[derive(Clone, Copy, PartialEq)]
enum Length {
    Random,
    Fixed,
}

use Length::{Fixed, Random};

/// Commands that print one length each.
const COMMANDS: [(&str, Length); 23] = [
    ("wrapKey -k private@rsa -w @kek -m 4 -out w", Random),
    ("wrapKey -k private@rsa -w @kek -m 6 -out 'Key Handle: 1 length 2'", Random),
    ("wrapKey -k private@rsa -w @big -m 7 -out w", Random),
    ("wrapKey -k private@rsa -w @kek -m 10 -out w", Random),
    ("wrapKey -k private@big -w @kek -m 11 -noheader -out w", Random),
    ("wrapKey -k private@dsa -w @kek -m 11 -out w", Random),
    ("wrapKey -k @aes -w @kek -m 4 -out w", Fixed),
    ("wrapKey -k @aes -w @big -m 7 -out w", Fixed),
    ("wrapKey -k @aes -w @big -m 8 -out w", Fixed),
    ("wrapKey -k @aes -w @rsa -m 7 -noheader -out w", Fixed),
    ("wrapKey -k @generic -w @kek -m 11 -out w", Fixed),
    ("wrapKey -k private@ec -w @big -m 7 -out w", Fixed),
    ("getAttribute -o private@rsa -a 353 -out a", Random),
    ("getAttribute -o private@dsa -a 353 -out a", Random),
    ("getAttribute -o public@dsa -a 353 -out a", Random),
    ("getAttribute -o public@rsa -a 353 -out a", Fixed),
    ("getAttribute -o private@ec -a 353 -out a", Fixed),
    ("getAttribute -o public@ec -a 353 -out a", Fixed),
    ("getAttribute -o @generic -a 353 -out a", Fixed),
    ("getAttribute -o @aes -a 353 -out a", Fixed),
    ("exportPrivateKey -k @rsa -w @kek -m 4 -out k\nimportPrivateKey -f k -w @kek -l a", Random),
    ("exportPrivateKey -k @dsa -w @kek -m 4 -out k\nimportPrivateKey -f k -w @kek -l b", Random),
    ("exportPrivateKey -k @ec -w @kek -m 4 -out k\nimportPrivateKey -f k -w @kek -l c", Fixed),
];

/// Adds `change` to each length in `recording`. Returns the new recording, and the line number of
/// each length.
fn with_changed_lengths(recording: &str, change: usize) -> (String, Vec<usize>) {
    let decimal = Regex::new(r"^(\s*Wrapped Key .* length |BER .* length is )(\d+)$").unwrap();
    let mut changed = String::new();
    let mut line_numbers = Vec::new();
    let mut previous = "";
    for (line, number) in recording.lines().zip(1..) {
        if let Some(parts) = decimal.captures(line) {
            changed += &format!("{}{}\n", &parts[1], parts[2].parse::<usize>().unwrap() + change);
            line_numbers.push(number);
        } else if previous == "OBJ_ATTR_VALUE_LEN" {
            let length = usize::from_str_radix(&line["0x".len()..], 16).unwrap();
            changed += &format!("{:#010x}\n", length + change);
            line_numbers.push(number);
        } else {
            changed += &format!("{line}\n");
        }
        previous = line;
    }
    (changed, line_numbers)
}

/// Records all commands, adds each of `changes` to their lengths, and checks that `replay` and
/// `--check` notice a change exactly if it is more than `tolerance` allows.
fn check_lengths(options: &[&str], changes: &[usize], tolerance: fn(Length) -> usize) {
    let scratch = Scratch::new();
    let script = format!("{KEYS}\n{}", COMMANDS.map(|(command, _)| command).join("\n"));
    let recording = record(&scratch, &[options, &["--strict"]].concat(), &script);

    for &change in changes {
        let (changed, line_numbers) = with_changed_lengths(&recording, change);
        assert_eq!(line_numbers.len(), COMMANDS.len());

        let (_, replay_diff, _) = replayed(&scratch, changed);
        let arguments = [options, &["--ephemeral", "record", "--check", "s.txt"]].concat();
        let check_diff = scratch.run(&arguments, format!("{LOGIN}\n{script}\n")).stdout();
        for diff in [replay_diff, check_diff] {
            for ((command, length), number) in COMMANDS.iter().zip(&line_numbers) {
                let is_noticed = diff.contains(&format!(" {number} - "));
                assert_eq!(is_noticed, change > tolerance(*length), "{command}: +{change}\n{diff}");
            }
        }
    }
}

fn unseeded_tolerance(length: Length) -> usize {
    if length == Random { 16 } else { 0 }
}

/// The two runs have different keys, so the changes leave room on both sides of the tolerance.
#[test]
fn only_the_lengths_of_rsa_private_keys_and_dsa_keys_may_differ() {
    check_lengths(&["--dialect", "classic"], &[4, 40], unseeded_tolerance);
    check_lengths(&["--dialect", "v3"], &[4], unseeded_tolerance);
}

#[test]
fn every_length_must_match_with_a_seed() {
    check_lengths(&["--seed", "1"], &[1], |_| 0);
}
