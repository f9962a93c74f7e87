//! Copies attribute values into the caller's buffers.

use cryptoki_sys::*;

use super::arguments::to_ulong;
use crate::pkcs11::attribute_names;
use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::objects::AttributeData;

/// The attribute that an entry asks for, and the size of its buffer in bytes.
pub fn type_and_capacity(entry: &CK_ATTRIBUTE) -> (CK_ATTRIBUTE_TYPE, CK_ULONG) {
    let capacity = if entry.pValue.is_null() { 0 } else { entry.ulValueLen };
    (entry.type_, capacity)
}

/// Writes each value, or marks it as unavailable. Returns the first error.
///
/// # Safety
/// Each entry must meet the conditions of [`fill`].
pub unsafe fn fill_all(
    entries: &mut [CK_ATTRIBUTE],
    values: Vec<Result<AttributeData, CK_RV>>,
) -> Result<()> {
    let mut result = Ok(());
    for (entry, value) in entries.iter_mut().zip(values) {
        // SAFETY: guaranteed by the caller.
        match value.and_then(|value| unsafe { fill(entry, &value) }) {
            Ok(length) => entry.ulValueLen = length,
            Err(code) => {
                entry.ulValueLen = CK_UNAVAILABLE_INFORMATION;
                if result.is_ok() {
                    result = Err(Error::new(code, attribute_names::name(entry.type_)));
                }
            }
        }
    }
    result
}

/// Writes a value, and returns its length. Without a buffer, only returns the length.
///
/// # Safety
/// `entry.pValue` must be NULL or valid for writes of `entry.ulValueLen` bytes. If `value` is a
/// template, those bytes must be aligned, initialized `CK_ATTRIBUTE`s that meet the same
/// conditions.
unsafe fn fill(entry: &mut CK_ATTRIBUTE, value: &AttributeData) -> Result<CK_ULONG, CK_RV> {
    let length = match value {
        AttributeData::Known(bytes) => bytes.len(),
        AttributeData::Template(attributes) => size_of::<CK_ATTRIBUTE>() * attributes.len(),
        AttributeData::Secret => return Err(CKR_ATTRIBUTE_SENSITIVE),
    };

    // Return early for an empty value too: there is nothing to write, and the pointer may be
    // misaligned.
    if entry.pValue.is_null() || length == 0 {
        return Ok(to_ulong(length));
    }
    if to_ulong(length) > entry.ulValueLen {
        return Err(CKR_BUFFER_TOO_SMALL);
    }

    // SAFETY: the buffer isn't NULL, and `length` is at most its capacity.
    unsafe {
        match value {
            AttributeData::Template(attributes) => {
                // The buffer is itself an array of attributes, each of which receives a boolean.
                let first = entry.pValue.cast::<CK_ATTRIBUTE>();
                let nested_entries = std::slice::from_raw_parts_mut(first, attributes.len());
                for (nested, &(attribute, flag)) in nested_entries.iter_mut().zip(attributes) {
                    nested.type_ = attribute;
                    nested.ulValueLen = fill(nested, &AttributeData::from_bool(flag))?;
                }
            }
            AttributeData::Known(bytes) => {
                entry.pValue.cast::<u8>().copy_from_nonoverlapping(bytes.as_ptr(), length);
            }
            // This was rejected above.
            AttributeData::Secret => {}
        }
    }
    Ok(to_ulong(length))
}
