//! Tests that invalid EC keys are rejected.

use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::pem::{read_private_key, read_public_key};
use kmu_hsm::crypto::{Error, numbers, random};
use pkcs8::der::Encode;

use super::{bytes, large, plus};
use crate::forged::{EC, pkcs8, spki};
use kmu_test_support::{Scratch, openssl};

/// The order of the base point, as OpenSSL prints it.
fn order(scratch: &Scratch, name: &str) -> Vec<u8> {
    let arguments = ["ecparam", "-name", name, "-text", "-noout", "-param_enc", "explicit"];
    let text = openssl(&scratch.path(""), &arguments);
    let order = text.split("Order:").nth(1).unwrap().split("Cofactor").next().unwrap();
    // The order is printed as colon-separated hex bytes, so just collect the digits. OpenSSL also
    // prints numbers of up to eight bytes in decimal, but curve orders are longer than that.
    let digits: String = order.chars().filter(char::is_ascii_hexdigit).collect();
    let bytes = digits.as_bytes().chunks(2);
    let bytes: Vec<u8> = bytes
        .map(|pair| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap())
        .collect();
    bytes.into_iter().skip_while(|byte| *byte == 0).collect()
}

#[test]
#[ignore = "needs openssl"]
fn out_of_range_ec_scalars_are_rejected() {
    let scratch = Scratch::new();
    let mut random = random::from_seed(50, 0);
    for curve in &CURVES {
        let name = curve.openssl_name;
        let order = order(&scratch, name);
        assert_eq!(numbers::bits(&order), u32::from(curve.key_bits), "{name}");
        let parameters = curve.object_identifier.to_der().unwrap();
        let key = PrivateKey::generate_ec(curve, &mut random).unwrap();
        let read = |scalar: &[u8]| {
            let inner =
                sec1::EcPrivateKey { private_key: scalar, parameters: None, public_key: None };
            let inner = inner.to_der().unwrap();
            PrivateKey::from_der(&pkcs8(EC, Some(&parameters), &inner, None))
        };
        let zeros = vec![0; order.len()];
        let wide = vec![0xff; order.len() + 1];
        for scalar in [&[][..], &[0], &zeros, &order, &plus(&order, 1), &wide] {
            assert_eq!(read(scalar).err(), Some(Error::InvalidSecret), "{name} {scalar:02x?}");
        }
        for scalar in [&[1][..], &plus(&order, -1)] {
            assert!(read(scalar).is_ok(), "{name}");
        }
        // Leading zero bytes don't change the scalar's value.
        let (_, scalar) = PrivateKey::scalar(&key.der).unwrap();
        for padded in [[&[0; 5], &scalar[..]].concat(), bytes(&large(&scalar))] {
            assert_eq!(read(&padded).unwrap().der, key.der, "{name}");
        }
    }
}

#[test]
fn invalid_ec_points_are_rejected() {
    let mut random = random::from_seed(51, 0);
    for curve in &CURVES {
        let name = curve.openssl_name;
        let parameters = curve.object_identifier.to_der().unwrap();
        let key = PrivateKey::generate_ec(curve, &mut random).unwrap();
        let point = &key.public.modulus;
        let field = point.len() / 2;
        let (x, y) = point[1..].split_at(field);
        let infinity_in_full = vec![0; point.len()];
        let even = curve.uncompressed(&[&[2], x].concat()).as_ref() == Ok(point);
        let hybrid_of_the_other_half = if even { 7 } else { 6 };
        let (x_max, zero) = (vec![0xff; field], vec![0; field]);
        for (wrong, what) in [
            (vec![], "nothing"),
            (vec![0], "infinity"),
            (vec![4], "a form alone"),
            (infinity_in_full, "infinity in full"),
            ([&[4], y, x].concat(), "coordinates exchanged"),
            ([&[4], x, &zero].concat(), "y = 0"),
            ([&[4], &zero[..], &zero].concat(), "x = y = 0"),
            ([&[4], &x_max[..], y].concat(), "x beyond the field"),
            ([&[2], &x_max[..]].concat(), "compressed, x beyond the field"),
            ([&[2], &x[1..]].concat(), "compressed, too short"),
            ([&[2], x, &[0]].concat(), "compressed, too long"),
            (point[..point.len() - 1].to_vec(), "too short"),
            ([point, &[0][..]].concat(), "too long"),
            ([&[5], x, y].concat(), "no form"),
            ([&[hybrid_of_the_other_half], x, y].concat(), "hybrid of the other half"),
        ] {
            let public = spki(EC, Some(&parameters), &wrong);
            let refused = PublicKey::from_der(&public).err();
            assert_eq!(refused, Some(Error::InvalidPoint), "{name}: {what}");
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn unknown_curves_and_explicit_parameters_are_rejected() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    for name in ["brainpoolP256r1", "secp160r1", "secp112r1", "sect113r1"] {
        openssl(&directory, &["ecparam", "-name", name, "-genkey", "-noout", "-out", "old.pem"]);
        openssl(&directory, &["pkey", "-in", "old.pem", "-out", "new.pem"]);
        openssl(&directory, &["pkey", "-in", "old.pem", "-pubout", "-out", "public.pem"]);
        for file in ["old.pem", "new.pem"] {
            let refused = read_private_key(scratch.read(file).as_bytes()).err();
            assert_eq!(refused, Some(Error::UnknownCurve), "{name} {file}");
        }
        let refused = read_public_key(scratch.read("public.pem").as_bytes()).err();
        assert_eq!(refused, Some(Error::UnknownCurve), "{name}");
    }
    for curve in &CURVES {
        let name = curve.openssl_name;
        openssl(&directory, &["ecparam", "-name", name, "-genkey", "-noout", "-out", "named.pem"]);
        let explicit = ["ec", "-in", "named.pem", "-param_enc", "explicit", "-out"];
        openssl(&directory, &[&explicit[..], &["old.pem"]].concat());
        openssl(&directory, &[&explicit[..], &["public.pem", "-pubout"]].concat());
        openssl(&directory, &["pkcs8", "-topk8", "-nocrypt", "-in", "old.pem", "-out", "new.pem"]);
        for file in ["old.pem", "new.pem"] {
            let refused = read_private_key(scratch.read(file).as_bytes()).err();
            assert_eq!(refused, Some(Error::ExplicitCurve), "{name} {file}");
        }
        let refused = read_public_key(scratch.read("public.pem").as_bytes()).err();
        assert_eq!(refused, Some(Error::ExplicitCurve), "{name}");
    }
}
