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

/// Returns one failure that lists all the invalid option values, if there are two or more. A single
/// invalid value is left for the command itself to report.
pub fn combined_failure(mut matches: &ArgMatches, client: &Client) -> Option<Failure> {
    let mut command = "";
    while let Some((name, inner)) = matches.subcommand() {
        (command, matches) = (name, inner);
    }
    // Use the `try_get_*` lookups, because this command might not define the option.
    let words = |name: &&str| matches.try_get_many::<String>(name).ok().flatten();
    let number = |name| matches.try_get_one::<u32>(name).ok().flatten().copied();
    let filters = FILTERS.iter().filter_map(words).flatten();
    let filters = filters.map(|word| Filter::parse(std::slice::from_ref(word)).map(|_| ()));
    let attributes = ATTRIBUTES.iter().filter_map(words).flatten();
    let attributes = attributes.map(|word| attributes::check(word));
    let name = words(&"name").into_iter().flatten().map(|name| attributes::check_name(name));
    let key_type = if command == "aes" { KeyType::Aes } else { KeyType::GenericSecret };
    let length = number("key_length_bytes");
    let length = length.map(|it| client.secret_length(key_type, it).map(|_| ()));
    // Check each RSA parameter separately, by pairing it with a valid value for the other.
    let rsa = |bits, exponent: u32| client.rsa_pair(bits, &exponent.to_be_bytes()).map(|_| ());
    let modulus = number("modulus_size_bits").map(|bits| rsa(bits, 65537));
    let exponent = number("public_exponent").map(|exponent| rsa(2048, exponent));
    let numbers = [length, modulus, exponent].into_iter().flatten();
    let numbers = numbers.map(|checked| checked.map_err(Failure::from));
    let checked = numbers.chain(attributes).chain(name).chain(filters);
    let reasons: Vec<_> = checked.filter_map(|it| it.err().map(Failure::reason)).collect();
    (reasons.len() > 1).then(|| Failure::new(joined(&reasons)))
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
