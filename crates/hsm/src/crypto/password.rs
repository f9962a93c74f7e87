//! Derives the key that encrypts a user's key slot from the password, using Argon2id (RFC 9106).

use argon2::{Algorithm, Argon2, Params, Version};
use zeroize::Zeroizing;

/// The length of a salt in bytes.
pub const SALT_LENGTH: usize = 16;

/// The Argon2id cost parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cost {
    /// The amount of memory to use in KiB, at least 8.
    pub memory: u32,
    /// The number of passes over the memory, at least 1.
    pub passes: u32,
}

impl Cost {
    /// The cost for passwords stored on disk: 7 MiB and five passes. Of the equivalent Argon2id
    /// settings in OWASP's Password Storage Cheat Sheet, this one needs the least memory.
    pub const AT_REST: Self = Self { memory: 7168, passes: 5 };

    /// The minimum cost. It is used for in-memory clusters and for the documented default
    /// passwords, where an expensive hash would protect nothing.
    pub const LOWEST: Self = Self { memory: 8, passes: 1 };
}

/// Derives a 256-bit key from a password.
///
/// # Errors
/// If the cost or the salt's length is outside Argon2's bounds, as in a corrupted record, or there
/// isn't enough memory.
pub fn derive_key(
    password: &str,
    salt: &[u8],
    cost: Cost,
) -> Result<Box<Zeroizing<[u8; 32]>>, argon2::Error> {
    let lanes = 1;
    let parameters = Params::new(cost.memory, cost.passes, lanes, Some(32))?;
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, parameters);

    // Box the key, because moving it by value would leave copies on the stack.
    let mut key = Box::new(Zeroizing::new([0u8; 32]));
    argon2.hash_password_into(password.as_bytes(), salt, key.as_mut_slice())?;
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changing_any_input_changes_the_key_derived_from_a_password() {
        let key = |password, salt: &[u8], cost| derive_key(password, salt, cost).unwrap();
        let base = key("secret", b"0123456789abcdef", Cost::LOWEST);
        assert_eq!(base, key("secret", b"0123456789abcdef", Cost::LOWEST));
        assert_ne!(base, key("secres", b"0123456789abcdef", Cost::LOWEST));
        assert_ne!(base, key("secret", b"0123456789abcdeF", Cost::LOWEST));
        let dearer = Cost { memory: 16, passes: 1 };
        assert_ne!(base, key("secret", b"0123456789abcdef", dearer));
        assert!(derive_key("secret", b"", Cost { memory: 0, passes: 0 }).is_err());
    }
}
