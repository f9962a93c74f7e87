//! Converts C arguments (integers, pointers and pointer-length pairs) to Rust values and slices.

use std::ffi::c_void;
use std::marker::PhantomData;

use cryptoki_sys::*;

use crate::pkcs11::encryption::BufferOutput;
use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::template::TemplateAttribute;

/// Converts one argument of a PKCS#11 function from C to Rust.
pub trait Argument {
    /// The C type of the argument.
    type Raw;
    /// The C type of the accompanying length argument, or `()` if there is none.
    type Length;
    /// The Rust type that the argument is converted to, such as a slice for a pointer and a length.
    type Value<'a>;

    /// Validates the C argument and converts it to its Rust value.
    ///
    /// # Safety
    /// Every pointer in `raw` and `length`, including those nested in structures, must be NULL or
    /// aligned and valid. A pointer with a length must be valid for that many elements, and any
    /// other for one element. Output pointers must be valid for writes.
    ///
    /// Nothing else may change that memory. The returned value can borrow from it, and so must not
    /// outlive the PKCS#11 call.
    unsafe fn read<'a>(raw: Self::Raw, length: Self::Length) -> Result<Self::Value<'a>>;
}

/// A maximum element count, and the return code for exceeding it. An uninitialized length is
/// usually far above the limit, so it is rejected before anything is read or copied.
#[derive(Clone, Copy)]
pub struct Limit {
    max: usize,
    code: CK_RV,
}

impl Limit {
    pub const fn new(max: usize, code: CK_RV) -> Self {
        Self { max, code }
    }

    /// Converts a length from the caller to `usize`, and fails if it exceeds this limit.
    fn check(self, length: CK_ULONG) -> Result<usize> {
        let max = self.max;
        if let Ok(length) = usize::try_from(length)
            && length <= max
        {
            return Ok(length);
        }

        // Some programs pass `CK_UNAVAILABLE_INFORMATION` as a length, because a failed
        // `C_GetAttributeValue` left it in their template. Report that as a bad argument.
        let code = if length == CK_UNAVAILABLE_INFORMATION { CKR_ARGUMENTS_BAD } else { self.code };
        let reason = format!(
            "the length {length} exceeds the maximum of {max}: check that it was initialized"
        );
        Err(Error::new(code, reason))
    }
}

/// The limit on attributes in a nested template.
const INNER_TEMPLATE: Limit = Limit::new(256, CKR_ATTRIBUTE_VALUE_INVALID);
/// The limit on an attribute's value, sized for data objects, whose values are the longest.
const VALUE: Limit = Limit::new(1 << 20, CKR_ATTRIBUTE_VALUE_INVALID);

/// An input of at most `MAX` bytes. A longer one fails with `CODE`.
pub struct Bytes<const MAX: usize, const CODE: CK_RV>;

pub type InputData = Bytes<{ u32::MAX as usize }, CKR_ARGUMENTS_BAD>;
pub type Pin = Bytes<1024, CKR_ARGUMENTS_BAD>;
pub type NewPin = Bytes<1024, CKR_PIN_LEN_RANGE>;
pub type WrappedKey = Bytes<{ 1 << 20 }, CKR_WRAPPED_KEY_LEN_RANGE>;
pub type InputSignature = Bytes<{ 1 << 20 }, CKR_SIGNATURE_LEN_RANGE>;

impl<const MAX: usize, const CODE: CK_RV> Argument for Bytes<MAX, CODE> {
    type Raw = *mut u8;
    type Length = CK_ULONG;
    type Value<'a> = &'a [u8];

    unsafe fn read<'a>(raw: *mut u8, length: CK_ULONG) -> Result<&'a [u8]> {
        // SAFETY: `Argument::read` requires `length` readable bytes at `raw`.
        unsafe { slice(raw, length, Limit::new(MAX, CODE)) }
    }
}

/// A mutable array of at most `MAX` elements.
pub struct InOut<T, const MAX: usize>(PhantomData<T>);

impl<T: 'static, const MAX: usize> Argument for InOut<T, MAX> {
    type Raw = *mut T;
    type Length = CK_ULONG;
    type Value<'a> = &'a mut [T];

    unsafe fn read<'a>(raw: *mut T, length: CK_ULONG) -> Result<&'a mut [T]> {
        // SAFETY: `Argument::read` requires `length` writable elements at `raw`, which nothing else
        // uses.
        unsafe { slice_mut(raw, length, Limit::new(MAX, CKR_ARGUMENTS_BAD)) }
    }
}

/// The maximum number of attributes in a template. This is far more than a real template needs,
/// since fewer than 200 attribute types exist.
pub const MAX_ATTRIBUTES: usize = 4096;

/// An input array of `CK_ATTRIBUTE`.
pub struct TemplateArgument;

impl Argument for TemplateArgument {
    type Raw = *mut CK_ATTRIBUTE;
    type Length = CK_ULONG;
    type Value<'a> = Vec<TemplateAttribute<'a>>;

    unsafe fn read<'a>(
        raw: *mut CK_ATTRIBUTE,
        length: CK_ULONG,
    ) -> Result<Vec<TemplateAttribute<'a>>> {
        let limit = Limit::new(MAX_ATTRIBUTES, CKR_ARGUMENTS_BAD);
        // SAFETY: the caller of `Argument::read` guarantees that `raw` points to `length`
        // attributes, and that the pointers in them are valid.
        unsafe { slice(raw, length, limit)?.iter().map(|entry| read_attribute(entry)).collect() }
    }
}

/// Reads one entry of a template, including a nested wrap or unwrap template.
///
/// # Safety
/// As for [`Argument::read`].
unsafe fn read_attribute<'a>(raw: &CK_ATTRIBUTE) -> Result<TemplateAttribute<'a>> {
    // SAFETY: guaranteed by the caller. For a wrap or unwrap template, `pValue` is a `CK_ATTRIBUTE`
    // array that is `ulValueLen` bytes long.
    unsafe {
        if !matches!(raw.type_, CKA_WRAP_TEMPLATE | CKA_UNWRAP_TEMPLATE) {
            return read_flat_attribute(raw);
        }

        // Only one level of nesting is meaningful, so deeper templates aren't parsed.
        let count = raw.ulValueLen / size_of::<CK_ATTRIBUTE>() as CK_ULONG;
        let mut inner = Vec::new();
        for entry in slice(raw.pValue.cast::<CK_ATTRIBUTE>(), count, INNER_TEMPLATE)? {
            inner.push(read_flat_attribute(entry)?);
        }
        Ok(TemplateAttribute { attribute: raw.type_, value: &[], inner })
    }
}

/// # Safety
/// `pValue` must be NULL or valid for reads of `ulValueLen` bytes, which don't change during `'a`.
unsafe fn read_flat_attribute<'a>(raw: &CK_ATTRIBUTE) -> Result<TemplateAttribute<'a>> {
    // SAFETY: guaranteed by the caller.
    let value = unsafe { slice(raw.pValue.cast::<u8>(), raw.ulValueLen, VALUE) }?;
    Ok(TemplateAttribute { attribute: raw.type_, value, inner: Vec::new() })
}

/// A non-NULL pointer that receives a result.
pub struct OutPointer<T>(*mut T);

impl<T> OutPointer<T> {
    pub fn put(self, value: T) -> Result<()> {
        // SAFETY: `Argument::read` requires that the pointer is valid for writes, and has checked
        // that it isn't NULL.
        unsafe { self.0.write(value) };
        Ok(())
    }
}

impl<T: 'static> Argument for OutPointer<T> {
    type Raw = *mut T;
    type Length = ();
    type Value<'a> = Self;

    unsafe fn read<'a>(raw: *mut T, (): ()) -> Result<Self::Value<'a>> {
        required(raw)?;
        Ok(Self(raw))
    }
}

/// An output buffer and a pointer to its length. A NULL buffer is a query for the length.
pub struct Buffer<T> {
    buffer: *mut T,
    length: *mut CK_ULONG,
}

impl<T: 'static> Argument for Buffer<T> {
    type Raw = *mut T;
    type Length = *mut CK_ULONG;
    type Value<'a> = Self;

    unsafe fn read<'a>(buffer: *mut T, length: *mut CK_ULONG) -> Result<Self::Value<'a>> {
        required(length)?;
        Ok(Self { buffer, length })
    }
}

impl<T: Copy> Buffer<T> {
    /// Writes the `needed` elements that `make` returns. If the buffer is NULL or too small,
    /// reports the required length instead, without calling `make`.
    pub fn put(&self, needed: usize, make: impl FnOnce() -> Result<Vec<T>>) -> Result<()> {
        match self.capacity() {
            Some(capacity) if capacity >= needed => self.fill(&make()?),
            _ => self.require_length(needed),
        }
    }

    /// The number of elements that fit in the buffer, or `None` if it is NULL.
    pub fn capacity(&self) -> Option<usize> {
        if self.buffer.is_null() {
            return None;
        }

        // SAFETY: `Argument::read` requires that `length` is valid for reads, and has checked that
        // it isn't NULL.
        let capacity = unsafe { self.length.read() };
        Some(usize::try_from(capacity).unwrap_or(usize::MAX))
    }

    fn require_length(&self, needed: usize) -> Result<()> {
        OutPointer(self.length).put(to_ulong(needed))?;
        if self.buffer.is_null() { Ok(()) } else { Err(Error::CKR_BUFFER_TOO_SMALL) }
    }

    fn fill(&self, elements: &[T]) -> Result<()> {
        check_fit(elements, self.capacity())?;
        // SAFETY: `Argument::read` requires that a non-NULL buffer is valid for `capacity`
        // elements.
        unsafe { self.buffer.copy_from(elements.as_ptr(), elements.len()) };
        OutPointer(self.length).put(to_ulong(elements.len()))
    }
}

impl Buffer<u8> {
    /// Writes the data in `output` to the buffer. For `BufferOutput::RequiredLength`, reports that
    /// length instead. Unlike with [`Buffer::put`], the caller must already have checked that the
    /// data fits the buffer's [capacity](Self::capacity).
    pub fn put_output(&self, output: BufferOutput) -> Result<()> {
        match output {
            BufferOutput::Data(data) => self.fill(&data),
            BufferOutput::Secret(data) => self.fill(&data),
            BufferOutput::RequiredLength(needed) => self.require_length(needed),
        }
    }
}

/// Fails if `elements` would overflow the buffer, which means that kmu miscalculated the output
/// length. The operation has already consumed its input, so `CKR_BUFFER_TOO_SMALL` would prompt a
/// retry that can't succeed.
fn check_fit<T>(elements: &[T], capacity: Option<usize>) -> Result<()> {
    if capacity.is_some_and(|capacity| elements.len() <= capacity) {
        return Ok(());
    }
    let reason = "internal error in kmu: the result doesn't fit its buffer; please report this bug";
    Err(Error::new(CKR_GENERAL_ERROR, reason))
}

/// The output buffer for one batch of `C_FindObjects` results. Some programs overstate its
/// capacity, so it can't be treated as a slice of `max_count` elements.
pub struct PartialBuffer<T> {
    buffer: *mut T,
    max_count: usize,
}

impl<T: 'static> Argument for PartialBuffer<T> {
    type Raw = *mut T;
    type Length = CK_ULONG;
    type Value<'a> = Self;

    unsafe fn read<'a>(buffer: *mut T, max_count: CK_ULONG) -> Result<Self::Value<'a>> {
        Ok(Self { buffer, max_count: usize::try_from(max_count).unwrap_or(usize::MAX) })
    }
}

impl<T: Copy> PartialBuffer<T> {
    /// The maximum number of elements that the caller accepts.
    pub fn max_count(&self) -> usize {
        self.max_count
    }

    pub fn is_missing(&self) -> bool {
        self.buffer.is_null()
    }

    pub fn fill(&self, elements: &[T]) -> Result<()> {
        let capacity = if self.is_missing() { None } else { Some(self.max_count) };
        check_fit(elements, capacity)?;
        // SAFETY: `check_fit` ensured that the buffer isn't NULL and that there are at most
        // `max_count` elements. `Argument::read` requires that the buffer has room for them.
        unsafe { self.buffer.copy_from(elements.as_ptr(), elements.len()) };
        Ok(())
    }
}

macro_rules! plain_arguments {
    ($($type:ty)*) => {$(
        impl Argument for $type {
            type Raw = Self;
            type Length = ();
            type Value<'a> = Self;

            unsafe fn read<'a>(raw: Self, (): ()) -> Result<Self::Value<'a>> {
                Ok(raw)
            }
        }
    )*};
}

plain_arguments!(CK_BBOOL CK_ULONG CK_NOTIFY *mut c_void *mut u8);

/// Converts a length to `CK_ULONG`, saturating on overflow.
pub fn to_ulong(length: usize) -> CK_ULONG {
    CK_ULONG::try_from(length).unwrap_or(CK_ULONG::MAX)
}

pub fn required<T>(pointer: *const T) -> Result<()> {
    if pointer.is_null() { Err(Error::CKR_ARGUMENTS_BAD) } else { Ok(()) }
}

/// Converts a pointer and length to a slice, after checking for NULL and against `limit`.
///
/// # Safety
/// Unless `pointer` is NULL or `length` is 0 or above the limit, `pointer` must be aligned and
/// valid for reads of `length` elements, which don't change during `'a`.
pub unsafe fn slice<'a, T>(pointer: *const T, length: CK_ULONG, limit: Limit) -> Result<&'a [T]> {
    if length == 0 {
        return Ok(&[]);
    }
    required(pointer)?;
    let length = limit.check(length)?;
    // SAFETY: the caller guarantees `length` elements at `pointer` that stay valid during `'a`.
    Ok(unsafe { std::slice::from_raw_parts(pointer, length) })
}

/// Like [`slice`], but writable.
///
/// # Safety
/// As for [`slice`], and the elements must be valid for writes and have no other reference during
/// `'a`.
unsafe fn slice_mut<'a, T>(pointer: *mut T, length: CK_ULONG, limit: Limit) -> Result<&'a mut [T]> {
    if length == 0 {
        return Ok(&mut []);
    }
    required(pointer)?;
    let length = limit.check(length)?;
    // SAFETY: as in `slice`, and the caller guarantees exclusive access.
    Ok(unsafe { std::slice::from_raw_parts_mut(pointer, length) })
}

#[cfg(test)]
mod tests {
    use std::ptr::null_mut;

    use super::*;

    #[test]
    fn output_that_would_overflow_the_buffer_fails_without_writing() {
        for (count, code) in [(4, None), (5, Some(CKR_GENERAL_ERROR))] {
            type Fill = fn(&Buffer<u8>, Vec<u8>) -> Result<()>;
            let fills: [Fill; 3] = [
                |buffer, data| buffer.put(1, || Ok(data)),
                |buffer, data| buffer.put_output(BufferOutput::Data(data)),
                |buffer, data| buffer.put_output(BufferOutput::Secret(data.into())),
            ];
            for fill in fills {
                let (mut memory, mut length) = ([0; 8], 4);
                let buffer = Buffer { buffer: memory.as_mut_ptr(), length: &raw mut length };
                assert_eq!(fill(&buffer, vec![7; count]).err().map(|error| error.code), code);
                let expected = if code.is_none() { [7, 7, 7, 7, 0, 0, 0, 0] } else { [0; 8] };
                assert_eq!((memory, length), (expected, 4));
            }
        }
    }

    #[test]
    fn writing_to_a_null_output_buffer_fails() {
        let mut length = 4;
        let buffer = Buffer { buffer: null_mut(), length: &raw mut length };
        let error = buffer.put_output(BufferOutput::Data(vec![7])).unwrap_err();
        assert_eq!(error.code, CKR_GENERAL_ERROR);
        let batch = PartialBuffer { buffer: null_mut(), max_count: 4 };
        assert_eq!(batch.fill(&[7]).unwrap_err().code, CKR_GENERAL_ERROR);
    }

    #[test]
    fn writing_more_search_results_than_the_buffer_holds_fails() {
        let mut memory = [0; 4];
        let batch = PartialBuffer { buffer: memory.as_mut_ptr(), max_count: 2 };
        assert_eq!(batch.fill(&[7; 3]).unwrap_err().code, CKR_GENERAL_ERROR);
        batch.fill(&[8; 2]).unwrap();
        assert_eq!(memory, [8, 8, 0, 0]);
    }
}
