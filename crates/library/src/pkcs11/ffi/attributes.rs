//! Copies attribute values into the caller's buffers.

use cryptoki_sys::*;

use super::arguments::number;
use crate::pkcs11::attribute_names;
use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::objects::AttributeData;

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
        let filled = value.and_then(|value| unsafe { fill(entry, &value) });
        entry.ulValueLen = filled.unwrap_or(CK_UNAVAILABLE_INFORMATION);
        result = result.and(
            filled.map(drop).map_err(|code| Error::new(code, attribute_names::name(entry.type_))),
        );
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
        return Ok(number(length));
    }
    if number(length) > entry.ulValueLen {
        return Err(CKR_BUFFER_TOO_SMALL);
    }
    // SAFETY: the buffer isn't NULL, and `length` is at most its capacity.
    unsafe {
        match value {
            AttributeData::Template(attributes) => {
                let inner = entry.pValue.cast::<CK_ATTRIBUTE>();
                let inner = std::slice::from_raw_parts_mut(inner, attributes.len());
                for (inner, (attribute, value)) in inner.iter_mut().zip(attributes) {
                    inner.type_ = *attribute;
                    inner.ulValueLen = fill(inner, &AttributeData::from_bool(*value))?;
                }
            }
            AttributeData::Known(bytes) => {
                entry.pValue.cast::<u8>().copy_from_nonoverlapping(bytes.as_ptr(), length);
            }
            AttributeData::Secret => {}
        }
    }
    Ok(number(length))
}
