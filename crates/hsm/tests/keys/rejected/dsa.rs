//! Tests that invalid DSA keys are rejected.

use crypto_bigint::modular::{BoxedMontyForm, BoxedMontyParams};
use crypto_bigint::{BoxedUint, ConcatenatingMul, NonZero, Odd, RandomBits, Resize};
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::pem::{read_private_key, write};
use kmu_hsm::crypto::{Error, numbers, random};

use super::{Numbers, bytes, large, plus, read};
use crate::forged::{self, DSA, inner, inner_public, integer, pkcs8, sequence, spki};
use kmu_test_support::{Scratch, openssl};

/// Generates a fixed 1024-bit DSA key.
fn key() -> PrivateKey {
    PrivateKey::generate_dsa(1024, &mut random::from_seed(46, 0)).unwrap()
}

/// The 1024-bit domain parameters as DER.
pub fn parameters() -> Vec<u8> {
    forged::parameters(&key().der)
}

/// Checks that both a private and a public key with these domain parameters are rejected.
fn refuse_domain(domain: &Numbers<3>, x: &[u8], y: &[u8], what: &str) {
    let parameters = sequence(domain);
    let private = pkcs8(DSA, Some(&parameters), &integer(x), None);
    assert_eq!(PrivateKey::from_der(&private).err(), Some(Error::InvalidKey), "{what}");
    let public = spki(DSA, Some(&parameters), &integer(y));
    assert_eq!(PublicKey::from_der(&public).err(), Some(Error::InvalidKey), "{what}");
}

#[test]
fn invalid_dsa_domain_parameters_are_rejected() {
    let (key, parameters) = (key(), parameters());
    let x = numbers::read_one(&inner(&key.der)).unwrap();
    let y = numbers::read_one(&inner_public(&key.public.der)).unwrap();
    let [p, q, g]: Numbers<3> = read(&parameters);
    for (p, q, g, what) in [
        (p.clone(), q.clone(), vec![], "g = 0"),
        (p.clone(), q.clone(), vec![1], "g = 1"),
        (p.clone(), q.clone(), vec![2], "g = 2"),
        (p.clone(), q.clone(), plus(&p, -1), "g = p - 1"),
        (p.clone(), q.clone(), p.clone(), "g = p"),
        (p.clone(), q.clone(), plus(&p, 1), "g = p + 1"),
        (p.clone(), q.clone(), plus(&g, 1), "g of another order"),
        (p.clone(), q.clone(), vec![0xff; 1000], "a long g"),
        (p.clone(), plus(&q, 1), g.clone(), "an even q"),
        (p.clone(), plus(&q, 2), g.clone(), "q does not divide p - 1"),
        (p.clone(), vec![2], g.clone(), "q = 2"),
        (p.clone(), vec![], g.clone(), "q = 0"),
        (p.clone(), p.clone(), g.clone(), "q = p"),
        (plus(&p, 1), q.clone(), g.clone(), "an even p"),
        (plus(&p, 2), q.clone(), g.clone(), "another p"),
        (vec![], q.clone(), g.clone(), "p = 0"),
        (vec![0xff; 128], q.clone(), g.clone(), "p = 2^1024 - 1"),
        (vec![0xff; 1000], q.clone(), g.clone(), "a long p"),
        (q.clone(), p.clone(), g.clone(), "p and q exchanged"),
    ] {
        refuse_domain(&[p, q, g], &x, &y, what);
    }
}

/// Returns a random prime of `bits` bits that is one more than a multiple of `divisor`.
fn prime_one_mod(divisor: &BoxedUint, bits: u32, random: &mut random::Random) -> BoxedUint {
    let divisor = divisor.resize(bits);
    loop {
        let candidate = BoxedUint::random_bits(random, bits);
        let remainder = &candidate % &NonZero::new(divisor.clone()).unwrap();
        let candidate = &candidate.wrapping_sub(&remainder) + &BoxedUint::one();
        if numbers::bits(&bytes(&candidate)) == bits
            && crypto_primes::is_prime(crypto_primes::Flavor::Any, &candidate)
        {
            return candidate;
        }
    }
}

/// Returns an element of order `q`. `group` is the order of the multiplicative group mod `modulus`.
fn of_order(q: &BoxedUint, group: &BoxedUint, modulus: &BoxedUint) -> BoxedUint {
    let bits = modulus.bits_precision();
    let q = NonZero::new(q.resize(bits)).unwrap();
    let cofactor = &group.resize(bits) / &q;
    let parameters = BoxedMontyParams::new_vartime(Odd::new(modulus.clone()).unwrap());
    let base = BoxedUint::from(3u64).resize(bits);
    BoxedMontyForm::new(base, &parameters).pow(&cofactor).retrieve()
}

/// The parameters are valid except that `p` or `q` isn't prime.
#[test]
fn dsa_parameters_with_composite_p_or_q_are_rejected() {
    let mut random = random::from_seed(47, 0);
    let one = BoxedUint::one();
    let prime = |bits: u32, random: &mut random::Random| -> BoxedUint {
        let mut random = random;
        crypto_primes::random_prime(&mut random, crypto_primes::Flavor::Any, bits)
    };
    let q = loop {
        let q = prime(80, &mut random).concatenating_mul(&prime(80, &mut random));
        if numbers::bits(&bytes(&q)) == 160 {
            break q;
        }
    };
    let p = prime_one_mod(&q, 1024, &mut random);
    let g = of_order(&q, &(&p - &one), &p);
    refuse_domain(&[bytes(&p), bytes(&q), bytes(&g)], &[5], &bytes(&g), "a composite q");

    let q = prime(160, &mut random);
    let (p, group) = loop {
        let first = prime_one_mod(&q, 512, &mut random);
        let second = prime_one_mod(&q, 512, &mut random);
        let p = first.concatenating_mul(&second);
        if numbers::bits(&bytes(&p)) == 1024 {
            break (p, (&first - &one).concatenating_mul(&(&second - &one)));
        }
    };
    let g = of_order(&q, &group, &p);
    refuse_domain(&[bytes(&p), bytes(&q), bytes(&g)], &[5], &bytes(&g), "a composite p");

    // As a control, check that parameters built like those above are accepted when both p and q are
    // prime.
    let p = prime_one_mod(&q, 1024, &mut random);
    let g = of_order(&q, &(&p - &one), &p);
    let parameters = sequence(&[bytes(&p), bytes(&q), bytes(&g)]);
    assert!(PrivateKey::from_der(&pkcs8(DSA, Some(&parameters), &integer(&[5]), None)).is_ok());
}

#[test]
#[ignore = "needs openssl"]
fn unsupported_dsa_size_combinations_are_rejected() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    for (bits, order, expected) in [
        ("512", "160", false),
        ("1024", "160", true),
        ("1024", "224", true),
        ("2048", "160", false),
        ("2048", "224", true),
        ("2048", "256", true),
    ] {
        let bits = format!("dsa_paramgen_bits:{bits}");
        let order = format!("dsa_paramgen_q_bits:{order}");
        let make = ["genpkey", "-genparam", "-algorithm", "DSA", "-out", "parameters.pem"];
        openssl(&directory, &[&make[..], &["-pkeyopt", &bits, "-pkeyopt", &order]].concat());
        let convert = ["dsaparam", "-in", "parameters.pem", "-outform", "DER", "-out", "p"];
        openssl(&directory, &convert);
        let parameters = std::fs::read(scratch.path("p")).unwrap();
        let made = PrivateKey::from_der(&pkcs8(DSA, Some(&parameters), &integer(&[5]), None));
        assert_eq!(made.is_ok(), expected, "{bits} {order}");
    }
}

#[test]
fn out_of_range_dsa_components_are_rejected() {
    let (key, parameters) = (key(), parameters());
    let [p, q, _]: Numbers<3> = read(&parameters);
    let y = numbers::read_one(&inner_public(&key.public.der)).unwrap();
    for x in [vec![], q.clone(), plus(&q, 1), p.clone(), vec![0xff; 128], vec![0xff; 500]] {
        let private = pkcs8(DSA, Some(&parameters), &integer(&x), None);
        assert_eq!(PrivateKey::from_der(&private).err(), Some(Error::InvalidSecret), "{x:02x?}");
    }
    for x in [vec![1], plus(&q, -1)] {
        let private = pkcs8(DSA, Some(&parameters), &integer(&x), None);
        assert!(PrivateKey::from_der(&private).is_ok(), "{x:02x?}");
    }
    let outside = [vec![], vec![1], vec![2], plus(&p, -1), p.clone(), plus(&p, 1), plus(&y, 1)];
    for y in
        [&outside[..], &[bytes(&large(&y).concatenating_add(large(&p))), vec![0xff; 500]]].concat()
    {
        let public = spki(DSA, Some(&parameters), &integer(&y));
        assert_eq!(PublicKey::from_der(&public).err(), Some(Error::InvalidKey), "{y:02x?}");
    }
    // OpenSSL's traditional format holds p, q, g, the public value y and the private value x. Check
    // that a key is rejected if its y doesn't correspond to its x.
    let [p, q, g]: Numbers<3> = read(&parameters);
    let x = numbers::read_one(&inner(&key.der)).unwrap().to_vec();
    let whole = |y: &[u8]| {
        let key = sequence(&[&[][..], &p, &q, &g, y, &x]);
        read_private_key(write("DSA PRIVATE KEY", &key).unwrap().as_bytes()).map(|key| key.der)
    };
    assert_eq!(whole(&y).unwrap(), key.der);
    assert_eq!(whole(&plus(&y, 1)).err(), Some(Error::Mismatch));
    assert_eq!(whole(&g).err(), Some(Error::Mismatch));
}
