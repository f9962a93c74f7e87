//! Reads the secret components of a private key as PKCS#11 attributes.

use crate::crypto::asymmetric::PrivateKey;
use crate::crypto::numbers::Number;
use crate::crypto::rsa;
use crate::session::Admitted;
use crate::types::attribute::AttributeNumber;
use crate::types::{Answer, Attribute, Class, Handle, Key, KeyType, Outcome, ReturnCode};

const VALUE: AttributeNumber = 0x11;
const SEED: AttributeNumber = 0x637;

/// `CKA_PRIVATE_EXPONENT`. The other RSA private components follow it in PKCS#1 order.
const PRIVATE_EXPONENT: AttributeNumber = 0x123;

impl Admitted<'_> {
    /// Returns the secret components of a non-sensitive private key. Audited as a key wrap.
    ///
    /// Fails with 0xc6 (access denied) if another user owns the key, or 0xb8 (use not permitted) if
    /// it is sensitive, isn't extractable, or may only be wrapped by a trusted key.
    pub fn read_numbers(&mut self, handle: Handle) -> Answer<Vec<(AttributeNumber, Number)>> {
        let key = match self.open_own_key(handle) {
            Ok(open) => open.key,
            Err(refusal) => return Answer::local(Err(refusal)),
        };

        match self.export(handle, is_readable) {
            Answer { value: Some(der), .. } => Answer::local(secret_components(&key, &der)),
            Answer { status, .. } => Answer { status, value: None },
        }
    }

    /// Returns the length in bytes of each component that [`Admitted::read_numbers`] would return.
    /// No key material leaves the HSM, so this needs no approval and isn't audited.
    #[must_use]
    pub fn number_lengths(&self, handle: Handle) -> Answer<Vec<(AttributeNumber, usize)>> {
        Answer::of(|| {
            let open = self.open_own_key(handle)?;
            if !is_readable(&open.key) || !open.key.can_leave_in_clear() {
                return Err(ReturnCode::USE_NOT_PERMITTED.into());
            }

            let components = secret_components(&open.key, &open.material)?.into_iter();
            Ok(components.map(|(attribute, number)| (attribute, number.len())).collect())
        })
    }
}

fn is_readable(key: &Key) -> bool {
    key.class == Class::Private && !key.booleans.has(Attribute::Sensitive)
}

/// Splits the private key `der` into its secret components, each with its attribute number.
fn secret_components(key: &Key, der: &[u8]) -> Outcome<Vec<(AttributeNumber, Number)>> {
    // Only ML-DSA keys have a parameter set.
    if let Some(set) = key.parameter_set() {
        let [seed, value] = set.seed_and_key(der)?;
        return Ok(vec![(SEED, seed), (VALUE, value)]);
    }
    if key.key_type == KeyType::Rsa {
        // The RSA components have consecutive attribute numbers.
        return Ok((PRIVATE_EXPONENT..).zip(rsa::secret_numbers(der)?).collect());
    }

    // Any other key has a single secret number.
    let (_, scalar) = PrivateKey::scalar(der)?;
    Ok(vec![(VALUE, scalar)])
}
