//! Validates filters, attributes and key sizes before a command runs, so that several invalid
//! values can be reported at once. clap accepts them as plain text or numbers, and the command
//! itself would stop at the first invalid one.

use clap::ArgMatches;

use super::attributes;
use super::filter::Filter;
use super::response::Failure;
use kmu_client::Client;
use kmu_hsm::key::KeyType;

const FILTERS: [&str; 4] = ["filter", "key_filter", "payload_filter", "wrapping_filter"];
const ATTRIBUTES: [&str; 3] = ["attributes", "public_attributes", "private_attributes"];

const VALID_MODULUS_BITS: u32 = 2048;
const VALID_EXPONENT: u32 = 65537;

/// Returns one failure that lists all the invalid option values, if there are two or more. A single
/// invalid value is left for the command itself to report.
pub fn combined_failure(mut matches: &ArgMatches, client: &Client) -> Option<Failure> {
    let mut command = "";
    while let Some((name, inner)) = matches.subcommand() {
        command = name;
        matches = inner;
    }

    let mut failures = invalid_numbers(command, matches, client);
    for word in values(matches, &ATTRIBUTES) {
        if let Err(failure) = attributes::check(word) {
            failures.push(failure);
        }
    }
    for name in values(matches, &["name"]) {
        if let Err(failure) = attributes::check_name(name) {
            failures.push(failure);
        }
    }
    for word in values(matches, &FILTERS) {
        if let Err(failure) = Filter::parse(std::slice::from_ref(word)) {
            failures.push(failure);
        }
    }

    if failures.len() < 2 {
        return None;
    }
    let reasons: Vec<_> = failures.into_iter().map(Failure::reason).collect();
    Some(Failure::new(joined(&reasons)))
}

/// Checks the key length and the RSA parameters. `command` is the innermost subcommand.
fn invalid_numbers(command: &str, matches: &ArgMatches, client: &Client) -> Vec<Failure> {
    let mut failures = Vec::new();
    let key_type = if command == "aes" { KeyType::Aes } else { KeyType::GenericSecret };
    if let Some(length) = number(matches, "key_length_bytes")
        && let Err(error) = client.secret_length(key_type, length)
    {
        failures.push(error.into());
    }

    // Check each RSA parameter separately, by pairing it with a valid value for the other.
    if let Some(bits) = number(matches, "modulus_size_bits")
        && let Err(error) = client.rsa_pair(bits, &VALID_EXPONENT.to_be_bytes())
    {
        failures.push(error.into());
    }
    if let Some(exponent) = number(matches, "public_exponent")
        && let Err(error) = client.rsa_pair(VALID_MODULUS_BITS, &exponent.to_be_bytes())
    {
        failures.push(error.into());
    }
    failures
}

/// Returns all the values of `options`, which the command doesn't have to define.
fn values<'a>(matches: &'a ArgMatches, options: &[&str]) -> Vec<&'a String> {
    let mut all_values = Vec::new();
    for option in options {
        if let Ok(Some(values)) = matches.try_get_many::<String>(option) {
            all_values.extend(values);
        }
    }
    all_values
}

/// Returns the value of a numeric option, which the command doesn't have to define.
fn number(matches: &ArgMatches, option: &str) -> Option<u32> {
    matches.try_get_one(option).ok()?.copied()
}

/// Joins the messages, dropping duplicate sentences.
fn joined(reasons: &[String]) -> String {
    let mut sentences: Vec<&str> = Vec::new();
    for sentence in reasons.iter().flat_map(|reason| reason.trim_end_matches('.').split(". ")) {
        if !sentences.contains(&sentence) {
            sentences.push(sentence);
        }
    }
    sentences.join(". ") + "."
}
