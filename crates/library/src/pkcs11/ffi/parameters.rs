//! The parameters of mechanisms that have pointers in them.

use std::ffi::c_void;
use std::ops::Deref;

use cryptoki_sys::*;

use super::arguments::{Argument, Limit, number, slice, slice_mut};
use crate::pkcs11::mechanisms::{self, Shape};
use crate::pkcs11::parameter::{Oaep, Parameter, RequestedMechanism, invalid};
use crate::pkcs11::refusal::Outcome;

/// A parameter, or a field in it. The additional data of AES-GCM are the longest.
const FIELD: Limit = Limit::new(1 << 20, CKR_MECHANISM_PARAM_INVALID);

/// The parts of a counter function's input.
const PARTS: Limit = Limit::new(64, CKR_MECHANISM_PARAM_INVALID);

/// `CK_SP800_108_KDF_PARAMS` of CloudHSM's header. The standard's has further fields behind them.
#[repr(C)]
struct CounterParameters {
    function: CK_MECHANISM_TYPE,
    count: CK_ULONG,
    data: *const CK_PRF_DATA_PARAM,
}

/// A mechanism with its parameter.
pub struct Mechanism<'a> {
    requested: RequestedMechanism<'a>,
    given: &'a CK_MECHANISM,
}

impl Argument for Mechanism<'_> {
    type Given = *mut CK_MECHANISM;
    type Length = ();
    type Value<'a> = Mechanism<'a>;

    unsafe fn read<'a>(given: *mut CK_MECHANISM, (): ()) -> Outcome<Mechanism<'a>> {
        // SAFETY: the caller's mechanism.
        let given = unsafe { slice(given, 1, FIELD) }?.first().ok_or(CKR_ARGUMENTS_BAD)?;
        // SAFETY: the same.
        Ok(Mechanism { requested: unsafe { requested(given) }?, given })
    }
}

impl<'a> Deref for Mechanism<'a> {
    type Target = RequestedMechanism<'a>;

    fn deref(&self) -> &RequestedMechanism<'a> {
        &self.requested
    }
}

impl Mechanism<'_> {
    /// Writes the initialization vector that the HSM has drawn over the program's one.
    pub fn put_vector(&self, drawn: Option<Vec<u8>>) -> Outcome<()> {
        let Some(drawn) = drawn else { return Ok(()) };
        // SAFETY: only AES-GCM has drawn vectors, and the program's vector has the same length.
        // Nobody else uses it during the call.
        unsafe {
            let given: CK_GCM_PARAMS = structure(self.given.pParameter, self.given.ulParameterLen)?;
            slice_mut(given.pIv, number(drawn.len()), FIELD)?.copy_from_slice(&drawn);
        }
        Ok(())
    }
}

/// # Safety
/// The caller must meet the standard's demands.
unsafe fn requested(given: &CK_MECHANISM) -> Outcome<RequestedMechanism<'_>> {
    // SAFETY: the caller's mechanism, with a parameter of this length. The structures are what the
    // standard has for the number of the mechanism.
    unsafe {
        let (place, length) = (given.pParameter, given.ulParameterLen);
        let row = mechanisms::find(given.mechanism);
        let parameter = match row.map_or(Shape::Bytes, |row| row.parameter) {
            Shape::Gcm => gcm(structure(place, length)?)?,
            Shape::Oaep => Parameter::Oaep(oaep(structure(place, length)?)?),
            Shape::RsaAes => {
                let CK_RSA_AES_KEY_WRAP_PARAMS { ulAESKeyBits, pOAEPParams } =
                    structure(place, length)?;
                let inner = slice(pOAEPParams, 1, FIELD)?.first().ok_or(CKR_ARGUMENTS_BAD)?;
                Parameter::RsaAes(ulAESKeyBits, oaep(*inner)?)
            }
            Shape::Ecdh => {
                let given: CK_ECDH1_DERIVE_PARAMS = structure(place, length)?;
                Parameter::Ecdh {
                    function: given.kdf,
                    shared_info: slice(given.pSharedData, given.ulSharedDataLen, FIELD)?,
                    point: slice(given.pPublicData, given.ulPublicDataLen, FIELD)?,
                }
            }
            Shape::Counter => {
                let given: CounterParameters = structure(place, length)?;
                let value = |it: &CK_PRF_DATA_PARAM| {
                    Ok((it.type_, slice(it.pValue.cast::<u8>(), it.ulValueLen, FIELD)?))
                };
                let input = slice(given.data, given.count, PARTS)?.iter().map(value);
                Parameter::Counter(given.function, input.collect::<Outcome<_>>()?)
            }
            Shape::Bytes => Parameter::Bytes(slice(place.cast::<u8>(), length, FIELD)?),
        };
        Ok(RequestedMechanism { number: given.mechanism, row, parameter })
    }
}

/// The beginning of a parameter.
///
/// # Safety
/// `place` must have `length` bytes, which can be read as this structure.
unsafe fn structure<T>(place: *const c_void, length: CK_ULONG) -> Outcome<T> {
    let is_whole = usize::try_from(length).is_ok_and(|length| length >= size_of::<T>());
    if place.is_null() || !is_whole {
        return Err(invalid("the parameter is missing or too short"));
    }
    // SAFETY: the length was checked, and the bytes may have any alignment.
    Ok(unsafe { place.cast::<T>().read_unaligned() })
}

/// # Safety
/// As [`requested`].
unsafe fn gcm<'a>(given: CK_GCM_PARAMS) -> Outcome<Parameter<'a>> {
    // SAFETY: the caller's buffers.
    unsafe {
        let vector = slice(given.pIv, given.ulIvLen, FIELD)?;
        Ok(Parameter::Gcm {
            vector: (!given.pIv.is_null()).then_some(vector),
            additional_data: slice(given.pAAD, given.ulAADLen, FIELD)?,
            tag_bits: given.ulTagBits,
        })
    }
}

/// # Safety
/// As [`requested`].
unsafe fn oaep<'a>(given: CK_RSA_PKCS_OAEP_PARAMS) -> Outcome<Oaep<'a>> {
    // SAFETY: the caller's buffer.
    let label = unsafe { slice(given.pSourceData.cast::<u8>(), given.ulSourceDataLen, FIELD) }?;
    let label = (!given.pSourceData.is_null()).then_some(label);
    Ok(Oaep { functions: (given.hashAlg, given.mgf), label })
}
