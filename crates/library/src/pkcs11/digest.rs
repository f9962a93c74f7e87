//! Single-part and multi-part digests.

use cryptoki_sys::*;
use kmu_hsm::crypto::signature::{Hash, Hasher};
use kmu_hsm::fault::Operation;
use kmu_hsm::key::Class;

use super::call::{Call, check_not_multi_part};
use super::error::{Error, Result};
use super::parameter::RequestedMechanism;
use super::secret_values::unless_withheld;

/// An active digest operation.
pub struct DigestOperation {
    hasher: Hasher,
    hash: Hash,
    /// Whether the operation has become multi-part.
    has_parts: bool,
}

impl DigestOperation {
    pub fn begin(call: Call<'_>, mechanism: &RequestedMechanism<'_>) -> Result<Self> {
        mechanism.check_no_parameter()?;
        let row = mechanism.row.filter(|row| call.token.rules.has(row));
        let hash = row.and_then(|row| row.digests).ok_or(Error::CKR_MECHANISM_INVALID)?;
        Ok(Self { hasher: hash.begin(), hash, has_parts: false })
    }

    pub fn update(&mut self, part: &[u8]) {
        self.has_parts = true;
        self.hasher.update(part);
    }

    /// Adds a secret key's value to the digest. This implements `C_DigestKey`, which is supported
    /// only in standard mode (`KMU_PKCS11=standard`).
    pub fn add_key(&mut self, call: Call<'_>, object: CK_OBJECT_HANDLE) -> Result<()> {
        let handle = call.object(object)?;
        let value = call.send(Operation::Use, |request| {
            let key = request.describe_key(handle).into_result()?;
            if key.class != Class::Secret {
                return Err(Error::CKR_KEY_INDIGESTIBLE);
            }
            unless_withheld(request.read_value(handle))?.ok_or(Error::CKR_KEY_INDIGESTIBLE)
        })?;
        self.update(&value);
        Ok(())
    }

    /// The digest length in bytes.
    pub fn length(&self) -> usize {
        self.hash.length()
    }

    /// Like `length`, for `C_Digest`. Fails if data has already been added with `update`.
    pub fn single_part_length(&self) -> Result<usize> {
        check_not_multi_part(self.has_parts)?;
        Ok(self.length())
    }

    /// Returns the digest. A single-part call passes its input as `all`; otherwise the digest
    /// covers the parts added so far.
    pub fn finish(mut self, call: Call<'_>, all: Option<&[u8]>) -> Result<Vec<u8>> {
        if let Some(data) = all {
            call.token.rules.check_single_part(self.hash, data)?;
            self.hasher.update(data);
        }
        Ok(self.hasher.finish())
    }
}
