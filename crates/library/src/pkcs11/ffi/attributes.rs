//! Writes the values of attributes into the program's buffers.

use cryptoki_sys::*;

use super::arguments::number;
use crate::pkcs11::attribute_tables;
use crate::pkcs11::objects::Value;
use crate::pkcs11::refusal::{Outcome, Refusal};

/// Writes the values, or the codes for them. The first refusal counts.
///
/// # Safety
/// The caller must meet the standard's demands.
pub unsafe fn fill_all(
    places: &mut [CK_ATTRIBUTE],
    values: Vec<Result<Value, CK_RV>>,
) -> Outcome<()> {
    let mut result = Ok(());
    for (place, value) in places.iter_mut().zip(values) {
        // SAFETY: the caller's place, with its buffer.
        let filled = value.and_then(|value| unsafe { fill(place, &value) });
        place.ulValueLen = filled.unwrap_or(CK_UNAVAILABLE_INFORMATION);
        result = result.and(
            filled
                .map(drop)
                .map_err(|code| Refusal::new(code, attribute_tables::name(place.type_))),
        );
    }
    result
}

/// Writes a value, and returns its length. Without a buffer, only returns the length.
///
/// # Safety
/// The caller must meet the standard's demands.
unsafe fn fill(place: &mut CK_ATTRIBUTE, value: &Value) -> Result<CK_ULONG, CK_RV> {
    let length = match value {
        Value::Known(bytes) => bytes.len(),
        Value::Template(attributes) => size_of::<CK_ATTRIBUTE>() * attributes.len(),
        Value::Secret => return Err(CKR_ATTRIBUTE_SENSITIVE),
    };
    if place.pValue.is_null() {
        return Ok(number(length));
    }
    if number(length) > place.ulValueLen {
        return Err(CKR_BUFFER_TOO_SMALL);
    }
    // SAFETY: the caller's buffer has that many bytes.
    unsafe {
        match value {
            Value::Template(attributes) => {
                let inner = place.pValue.cast::<CK_ATTRIBUTE>();
                let inner = std::slice::from_raw_parts_mut(inner, attributes.len());
                for (inner, (attribute, value)) in inner.iter_mut().zip(attributes) {
                    inner.type_ = *attribute;
                    inner.ulValueLen = fill(inner, &Value::of(*value))?;
                }
            }
            Value::Known(bytes) => {
                place.pValue.cast::<u8>().copy_from_nonoverlapping(bytes.as_ptr(), length);
            }
            Value::Secret => {}
        }
    }
    Ok(number(length))
}
