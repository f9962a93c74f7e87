//! Reads the value of a secret key, or the components of a private key, if the key isn't sensitive.

use cryptoki_sys::*;
use kmu_hsm::Admitted;
use kmu_hsm::key::{Class, Key};
use zeroize::Zeroizing;

/// Caches a key's secret values for one call. The key is exported from the HSM at most once, and
/// not at all if the program asks only for lengths.
pub struct SecretValues<'k> {
    key: &'k Key,
    values: Option<Vec<(u32, Zeroizing<Vec<u8>>)>>,
}

impl<'k> SecretValues<'k> {
    pub fn of(key: &'k Key) -> Self {
        Self { key, values: None }
    }

    /// The value of an attribute. If it exceeds `capacity`, only its length is correct.
    pub fn read(
        &mut self,
        request: &mut Admitted<'_>,
        attribute: CK_ATTRIBUTE_TYPE,
        capacity: CK_ULONG,
    ) -> Option<Vec<u8>> {
        let is_match = |number: u32| CK_ATTRIBUTE_TYPE::from(number) == attribute;
        let Key { handle, class, value_length, .. } = *self.key;
        let length = match class {
            Class::Secret => value_length as usize,
            _ => request.number_lengths(handle).value?.into_iter().find(|it| is_match(it.0))?.1,
        };
        if self.key.can_leave_in_clear() && capacity < length as CK_ULONG {
            return Some(vec![0; length]);
        }
        if self.values.is_none() {
            self.values = match class {
                Class::Secret => {
                    let value = request.read_value(handle).into_result().ok()?;
                    Some(vec![(CKA_VALUE as u32, value)])
                }
                _ => request.read_numbers(handle).into_result().ok(),
            };
        }
        self.values.as_ref()?.iter().find(|it| is_match(it.0)).map(|(_, value)| value.to_vec())
    }
}
