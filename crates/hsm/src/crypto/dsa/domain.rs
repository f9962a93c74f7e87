//! Fixed DSA domain parameters, one set per key size.
//!
//! Domain parameters may be shared between keys (FIPS 186-4 section 4.3). These are verifiably
//! generated: each set comes from the first seed in a numbered series that yields primes. The
//! primes follow appendix A.1.1.2 with SHA-256, and the generator follows appendix A.2.3 with index
//! 1. A test recomputes them.

use crypto_bigint::BoxedUint;
use dsa::Components;

use super::Error;

/// One set of DSA domain parameters, with p, q and g as hexadecimal strings.
pub struct DomainParameters {
    /// The length of the prime modulus p in bits.
    pub prime_bits: u32,
    /// The ASCII seed that p, q and g were generated from.
    pub seed: &'static str,
    /// The FIPS 186-4 counter: how many candidates for p were rejected.
    pub counter: u64,
    /// The prime p.
    pub prime: &'static str,
    /// The prime order q of the subgroup.
    pub order: &'static str,
    /// The generator g of the order-q subgroup.
    pub generator: &'static str,
}

/// Returns the domain parameters for a 1024-, 2048- or 3072-bit p. The order q is 160 bits for a
/// 1024-bit p, and 256 bits otherwise.
#[must_use]
pub fn domain_parameters(prime_bits: u32) -> Option<&'static DomainParameters> {
    DOMAIN_PARAMETERS.iter().find(|parameters| parameters.prime_bits == prime_bits)
}

impl DomainParameters {
    /// Parses p, q and g. They are validated by a test, not at run time.
    pub(super) fn components(&self) -> Result<Components, Error> {
        let prime = parse_hex(self.prime, self.prime_bits)?;
        let order = parse_hex(self.order, MAX_ORDER_BITS)?;
        let generator = parse_hex(self.generator, self.prime_bits)?;
        Components::from_components_unchecked(prime, order, generator)
            .map_err(|_| Error::InvalidParameters)
    }
}

fn parse_hex(digits: &str, precision_bits: u32) -> Result<BoxedUint, Error> {
    BoxedUint::from_str_radix_with_precision_vartime(digits, 16, precision_bits)
        .map_err(|_| Error::InvalidParameters)
}

/// The length of the longest q in [`DOMAIN_PARAMETERS`].
const MAX_ORDER_BITS: u32 = 256;

static DOMAIN_PARAMETERS: [DomainParameters; 3] = [
    DomainParameters {
        prime_bits: 1024,
        seed: "kmu DSA domain parameters 1024/160, 33",
        counter: 113,
        prime: "9278c693e44bb97f5322313f43552e5007f5aacb4c5bca69b282842288f3bff3\
                91e6643f5b4cb81abfea93b74f32f207de5824ada41671249e14f7b4741ec641\
                e6af009eefcb46690e5c4fd6eecd7b49f597bd8a4aa1c80c0908a173d56644a0\
                e050bd0fd092a2d925b64170411a1b657df7ef2543e6f3622f4871d85d000f9b",
        order: "dacdfee69e8278401bb653db588ee2562c99835b",
        generator: "5ff27a7d7a68a32fb4d7b50ce2f28f699c2fe6abfae750ed2e23a26610ff5d9b\
                    95698257131e35c1ce05d40b8f5c564946f45b622d07a2d9d46968c28dfd4e13\
                    0839a21bfbdebbe7ec445b7f5f7b62d6c3e2a472dd708f48ea1781a9d9a539b9\
                    f9740bd3b1d18db6ca7b426ed4459f149784cd9f84342ecea9e5d70a66af5d6d",
    },
    DomainParameters {
        prime_bits: 2048,
        seed: "kmu DSA domain parameters 2048/256, 12",
        counter: 394,
        prime: "ee99e9f2c5a5e6d44797278f93ca00344f728d5f54fab1e65197629bed977bfd\
                7df58b58430c3b39196f2e2403208a2c9becc2d2815a42d845f5bfb93eb51beb\
                92eeb5c5df55c2f28424da6471342a3ed3f56b1f4cfc8dfbefd917d0ac6be577\
                4c332b1e35683ba593324f422bf5ba1fcd2e6a8b4ff82f339bdc6d3337611ea5\
                2c529445d37e1cee6e3c041957a62f2d8a88d738685f65e986a7fb2a7f117021\
                2008da6f9c8d6ae85ea2302f5caf5231adc8bce05f4c2edc49df3a0c76e79f85\
                01ee01dcebed4cac57fccdece05e629ac8be656b7ae393e3a0a87dfd14ef97a8\
                1154b3236645401b6f1bc819e88bca8e7089b3de523e05f7cf827e5a77da405b",
        order: "9d803f9b33653b11fd5ec8e157fb483e77dce12d69219c10e01118f8d364bec9",
        generator: "9c614aee471365b8fb395b770f51bf70693b55517034a733ac3867e4e3937d20\
                    a144f326f36f3a79b16cf6c9dc015ddf441505934c11d8fa45bf8d005a333284\
                    ad55ca866fed685c45e5a55f6f78227e4cb963e99b6091040f9f6b4a2295bcbb\
                    66bc935147a02b05349402011f783252ac2936adfc0e58d3037f662d1d4c7e3a\
                    13c510ac65008ba05ebcf0e6e4bbc4eb708969dd677b2aadb066f1a40a3c0351\
                    b09c0c69961c7b8f73979d341e74e3b79cd1bd234a56e5db85f48e20431facae\
                    cac8ecfc2da5f4682b622b471ad84788acf5ea6d7daec5632f189b0b1795b61b\
                    696da2249f8b55c0aa5e6e1a82a57f0c47472cbd478b49acf7af632ead201aa4",
    },
    DomainParameters {
        prime_bits: 3072,
        seed: "kmu DSA domain parameters 3072/256, 26",
        counter: 302,
        prime: "f1eb5aa37a49a60cfd8191d8ae1b5814a024f4b26b33269dafdd6a7d454ed7f0\
                53d2e1b0e2b421c506d5bd6cea83914d4297ebb71d3610dc00ab320b15e16e85\
                10c43702c8e4fb9392494d8b479320d96b3049d17db039e38bb92de22c59532a\
                f85ce44653def10b61e1489adaf01764579fb97b143040f7320240292fecd1dd\
                a9d77e0bf47083eae7ccbec531343bd81f14fa0a4087b7dd1ff18262cb9613a7\
                fd0194134b20ea450456db817a378d3b4914849f74befa4ef01955e237e13263\
                8fe6848fe4c18b9377bc4e199c9fabeac178174b54c58dffaf2986b63323b22c\
                7c6183b9ff593c1c5ce0ad94843e0013fc77f4c3d00ebee9900fe3bacebc0ac4\
                679d9d817c29e69834e7794527d033643648d6a460f5ad728b06a04abc2c88f8\
                9d9242d3557ced713d0493985069bd426111dd996e4b8574e5316eac7c94933f\
                a579431fed4331b5c329bdffea38157be23235870c96f5e9f7a85b2e7dce6a4d\
                a6e93d20da5be25dfe887a80bc080bf1ce6bb21ab4fa12bfb6deb1c88d990179",
        order: "b6e083b904276531a593f12df2765963fbd12ef230bd6b7d48f2027932338743",
        generator: "63019026d36c21a288268bd5f71439eea8cc7fb61cefd09b68b7492fde3ea99d\
                    6465de561ada251cbf545da68796ed425c7193916a55d50b052fa3e671158ed7\
                    7d563e6946a7d4c66226469a200c493c019f85f6d71084aa62f1294f3a6e4745\
                    4df8e201586fa6dae1dfd493a7c12b14bc7b260d272bde3a6f46ad14bff8d8d7\
                    095ac9be28732e52ed4900c000352cfd1eac77d9baebbde3f8a6fdd352b7455e\
                    0687a46eceafb3ca7e17fc5716e6c2906a8de61933ecc12f842323844cc9408b\
                    c2965cc49b59a7923b358711150b95118c211409accff2eadcb6fb4fd1eeab10\
                    69c04b6b03ee5f7b684ec7affbbd9a5bcab49aa21c0e08c59ce4587a687a624c\
                    3aa42bb110d164538982af8eec9fd4fac79695d2f8a53cc84b4006da911e8345\
                    a5b556d489394ef74d3c1b5476a020370490ab72a4b472de2e9659086f0bfa40\
                    d975c3a939be4c0fae1556e794eaf0100757665bd25ca1e0d7bcb7966aafaa56\
                    b69c8250ea67fdc125b32c99c9c78b92f7ad1e55e2f454eb5e6dbf97208cc2e7",
    },
];

#[cfg(test)]
mod tests {
    use crypto_bigint::{Limb, NonZero, Resize};
    use crypto_primes::{Flavor, is_prime};
    use der::Encode;
    use sha2::{Digest, Sha256};

    use super::*;

    /// The low `bits` bits of `bytes` as an integer, with the top bit set.
    fn number(mut bytes: Vec<u8>, bits: u32) -> BoxedUint {
        bytes.drain(..bytes.len() - bits as usize / 8);
        bytes[0] |= 0x80;
        BoxedUint::from_be_slice_vartime(&bytes)
    }

    /// Trial division, which rules out most candidates before the slower primality test.
    fn has_small_factor(candidate: &BoxedUint) -> bool {
        let divides = |divisor: u64| {
            candidate.rem_limb(NonZero::new(Limb::from(divisor)).unwrap()) == Limb::ZERO
        };
        (3..2000).step_by(2).any(divides)
    }

    /// Follows the validation procedures in FIPS 186-4 appendices A.1.1.3 and A.2.4.
    #[test]
    fn domain_parameters_can_be_regenerated_from_their_seeds() {
        for parameters in &DOMAIN_PARAMETERS {
            let DomainParameters { prime_bits, seed, .. } = *parameters;
            let components = parameters.components().unwrap();
            // Validate the sizes, the primality of p and q, and the generator's order.
            assert!(super::super::components(&components.to_der().unwrap()).is_ok());

            let mut order = Sha256::digest(seed).to_vec();
            order[31] |= 1;
            let order = number(order, 4 * parameters.order.len() as u32);
            assert_eq!(order, **components.q());

            let hashes = u64::from(prime_bits / 256);
            let double_order = NonZero::new((&order).resize(prime_bits) << 1).unwrap();
            let candidate = |counter: u64| -> BoxedUint {
                // Compute V_j of FIPS 186-4 appendix A.1.1.2, with j = `index`. Each candidate for
                // p is built from `hashes` hashes of consecutive values, starting at seed + 1.
                let hash = |index: u64| {
                    let mut seed = seed.as_bytes().to_vec();
                    let end = seed.last_chunk_mut().unwrap();
                    *end = (u64::from_be_bytes(*end) + 1 + counter * hashes + index).to_be_bytes();
                    Sha256::digest(seed)
                };
                let bytes = (0..hashes).rev().flat_map(hash).collect();
                let start = number(bytes, prime_bits);
                &start - &start % &double_order + BoxedUint::one_with_precision(prime_bits)
            };
            let first_prime = (0..).find(|counter| {
                let candidate = candidate(*counter);
                candidate.bit_width() == prime_bits
                    && !has_small_factor(&candidate)
                    && is_prime(Flavor::Any, &candidate)
            });
            assert_eq!(first_prime, Some(parameters.counter));
            let prime = candidate(parameters.counter);
            assert_eq!(prime, **components.p());

            // Integer division rounds down, so this equals (p - 1) / q.
            let exponent = &prime / (&order).resize(prime_bits).into_nz().unwrap();
            let base = Sha256::digest([seed.as_bytes(), b"ggen\x01\x00\x01"].concat());
            let base = BoxedUint::from_be_slice(&base, prime_bits).unwrap();
            let generator = super::super::power(&base, &exponent, components.p());
            assert_eq!(generator, **components.g());
        }
    }
}
