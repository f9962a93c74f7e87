//! Common names for values that the tools take as numbers, such as curves and mechanisms. Tab
//! completion and the "did you mean" hints both use these tables.

use crate::shell::completion::Choice;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, ATTRIBUTES};
use kmu_hsm::crypto::curve::Curve;
use kmu_hsm::settings::Vendor;

/// Extra names for each curve, as (curve ID, FIPS 186 name, other aliases). `curves` adds the names
/// that `key_mgmt_util` and OpenSSL use.
const CURVES: [(u8, Option<&str>, &[&str]); 16] = [
    (1, Some("P-192"), &["secp192r1"]),
    (2, Some("P-256"), &["secp256r1"]),
    (3, Some("K-163"), &[]),
    (4, Some("B-163"), &[]),
    (5, Some("K-233"), &[]),
    (6, Some("B-233"), &[]),
    (7, Some("K-283"), &[]),
    (8, Some("B-283"), &[]),
    (9, Some("K-409"), &[]),
    (10, Some("B-409"), &[]),
    (11, Some("K-571"), &[]),
    (12, Some("B-571"), &[]),
    (13, Some("P-224"), &[]),
    (14, Some("P-384"), &[]),
    (15, Some("P-521"), &[]),
    (16, None, &["k256", "P-256K"]),
];

/// Other names that a user might type for a key type, class or mechanism. Each entry pairs the name
/// in `key_mgmt_util` with equivalents from PKCS#11, Java, JOSE and elsewhere.
const SYNONYMS: [(&str, &[&str]); 25] = [
    ("EC", &["ECC", "ECDSA"]),
    ("DES3", &["3DES", "TDES", "TDEA", "DESede"]),
    ("GENERIC_SECRET", &["HMAC"]),
    ("public", &["CKO_PUBLIC_KEY"]),
    ("private", &["CKO_PRIVATE_KEY"]),
    ("secret", &["CKO_SECRET_KEY", "symmetric"]),
    ("SHA1_RSA_PKCS", &["SHA1withRSA"]),
    ("SHA224_RSA_PKCS", &["SHA224withRSA"]),
    ("SHA256_RSA_PKCS", &["SHA256withRSA", "RS256"]),
    ("SHA384_RSA_PKCS", &["SHA384withRSA", "RS384"]),
    ("SHA512_RSA_PKCS", &["SHA512withRSA", "RS512"]),
    ("SHA256_RSA_PKCS_PSS", &["PS256"]),
    ("SHA384_RSA_PKCS_PSS", &["PS384"]),
    ("SHA512_RSA_PKCS_PSS", &["PS512"]),
    ("ECDSA_SHA1", &["SHA1withECDSA"]),
    ("ECDSA_SHA224", &["SHA224withECDSA"]),
    ("ECDSA_SHA256", &["SHA256withECDSA", "ES256"]),
    ("ECDSA_SHA384", &["SHA384withECDSA", "ES384"]),
    ("ECDSA_SHA512", &["SHA512withECDSA", "ES512"]),
    ("AES_KEY_WRAP_PAD_PKCS5", &["CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD"]),
    ("NIST_AES_WRAP_NO_PAD", &["CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD", "RFC3394"]),
    ("NIST_AES_WRAP_PAD", &["CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD", "RFC5649"]),
    ("NIST_TDEA_WRAP", &["CKM_CLOUDHSM_DES3_NIST_WRAP"]),
    ("RSA_AES", &["CKM_RSA_AES_KEY_WRAP"]),
    ("RSA_OAEP", &["CKM_RSA_PKCS_OAEP"]),
];

/// Returns a choice, with its aliases, for each curve that `vendor` supports.
pub fn curves(vendor: Vendor) -> Vec<Choice> {
    vendor.curves().map(curve_choice).collect()
}

/// Returns the completion choice for a curve's ID, which also matches each name of the curve.
fn curve_choice(curve: &Curve) -> Choice {
    let standard_names = [curve.name, curve.name.trim_start_matches("NID_"), curve.openssl_name];
    let mut names = Vec::from(standard_names.map(str::to_owned));
    let mut meaning = curve.name.to_owned();

    if let Some(&(_, nist_name, aliases)) = CURVES.iter().find(|(id, ..)| *id == curve.id) {
        names.extend(aliases.iter().map(|alias| (*alias).to_owned()));
        if let Some(nist_name) = nist_name {
            names.extend([nist_name.to_owned(), format!("nist{nist_name}")]);
            meaning += &format!(" ({nist_name})");
        }
    }
    Choice::new(curve.id, &meaning).known_as(names)
}

/// Returns OpenSSL's names, in lowercase, for the curves that `word` may stand for.
pub fn openssl_curves_named(word: &str) -> Vec<String> {
    // Azure has every curve.
    let choices = curves(Vendor::Azure);
    let matches = Choice::named(&choices, word);

    let mut names = Vec::new();
    for curve in Vendor::Azure.curves() {
        if matches.iter().any(|choice| choice.value == curve.id.to_string()) {
            names.push(curve.openssl_name.to_lowercase());
        }
    }
    names
}

/// Returns a choice for each key attribute, plus `OBJ_ATTR_ALL`.
pub fn attributes() -> Vec<Choice> {
    let attributes =
        ATTRIBUTES.iter().map(|(attribute, _)| named(attribute.number(), attribute.name()));
    attributes.chain([named(ALL_ATTRIBUTES, "OBJ_ATTR_ALL")]).collect()
}

/// Returns a completion choice for the number `value`, which the SDK 3 tools call `name`. The
/// choice also matches the entries in `SYNONYMS` and PKCS#11 spellings, such as `CKK_AES` for
/// `AES`.
pub fn named(value: impl ToString, name: &str) -> Choice {
    let mut names = vec![name.to_owned()];
    if let Some(attribute) = name.strip_prefix("OBJ_ATTR_") {
        names.extend([attribute.to_owned(), format!("CKA_{attribute}")]);
    } else if !name.is_empty() {
        names.extend([format!("CKK_{name}"), format!("CKM_{name}")]);
    }

    if let Some((_, synonyms)) = SYNONYMS.iter().find(|(builtin, _)| *builtin == name) {
        names.extend(synonyms.iter().map(|synonym| (*synonym).to_owned()));
    }
    Choice::new(value, name).known_as(names)
}

/// Returns a suffix such as "; did you mean 2?" for an error about `word`, or an empty string if
/// there is no good suggestion. Up to three choices are suggested. A partial match needs `word` to
/// be at least three bytes long.
pub fn suggestion(choices: &[Choice], word: &str) -> String {
    const MAX_SUGGESTIONS: usize = 3;
    const MIN_PARTIAL_LENGTH: usize = 3;

    let matches = Choice::named(choices, word);
    if let [only] = matches[..]
        && only.has_name(word)
    {
        return format!("; did you mean {}?", only.value);
    }
    if matches.is_empty() || matches.len() > MAX_SUGGESTIONS || word.len() < MIN_PARTIAL_LENGTH {
        return String::new();
    }

    let described: Vec<_> =
        matches.iter().map(|choice| format!("{} for {}", choice.value, choice.meaning)).collect();
    format!("; did you mean {}?", described.join(", or "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_suggests_the_curve_id_when_given_a_curve_name() {
        let curves = curves(Vendor::Azure);
        let usual = "p256=2 P-256=2 secp256r1=2 prime256v1=2 nistp256=2 X9_62_prime256v1=2 \
                     p192=1 P-224=13 p384=14 nistp521=15 K-163=3 B-163=4 k233=5 b233=6 K-283=7 \
                     nistb283=8 K-409=9 B-409=10 K-571=11 B-571=12 k256=16 ed25519=28";
        for (name, id) in usual.split(' ').map(|it| it.split_once('=').unwrap()) {
            assert_eq!(suggestion(&curves, name), format!("; did you mean {id}?"), "{name}");
        }
        for curve in Vendor::Azure.curves() {
            for name in [curve.name, curve.openssl_name] {
                assert_eq!(suggestion(&curves, name), format!("; did you mean {}?", curve.id));
            }
        }
    }

    #[test]
    fn error_suggests_every_curve_that_matches_an_ambiguous_name() {
        let curves = curves(Vendor::Aws);
        let both = "; did you mean 2 for NID_X9_62_prime256v1 (P-256), or 16 for NID_secp256k1?";
        for word in ["256", "secp256"] {
            assert_eq!(suggestion(&curves, word), both);
        }
        for word in ["17", "22", "sect", "-", ""] {
            assert_eq!(suggestion(&curves, word), "", "{word}");
        }
    }
}
