//! Reads `CK_MECHANISM`, including parameter structures that contain pointers.

use std::ffi::c_void;
use std::ops::Deref;
use std::ptr::null_mut;

use cryptoki_sys::*;

use super::arguments::{Argument, Limit, slice};
use crate::pkcs11::error::{Error, Result};
use crate::pkcs11::mechanisms::{self, ParameterType};
use crate::pkcs11::parameter::{
    DataParameter, OaepParameters, Parameter, RequestedMechanism, invalid,
};

/// The maximum length of a mechanism parameter that is read as bytes, or of a buffer that a
/// parameter structure points to. It is this large to allow for AES-GCM's additional data.
const FIELD: Limit = Limit::new(1 << 20, CKR_MECHANISM_PARAM_INVALID);

/// The limit on the number of data parameters for the counter KDF.
const PARTS: Limit = Limit::new(64, CKR_MECHANISM_PARAM_INVALID);

/// `CK_SP800_108_KDF_PARAMS` as CloudHSM's header defines it. In the PKCS#11 standard, the
/// structure has more fields at the end.
#[repr(C)]
struct CounterParameters {
    function: CK_MECHANISM_TYPE,
    count: CK_ULONG,
    data: *const CK_PRF_DATA_PARAM,
}

/// A mechanism with its parameter.
pub struct MechanismArgument<'a> {
    requested: RequestedMechanism<'a>,
    /// The caller's `pIv` for AES-GCM, or else NULL.
    iv_buffer: *mut u8,
}

impl Argument for MechanismArgument<'_> {
    type Raw = *mut CK_MECHANISM;
    type Length = ();
    type Value<'a> = MechanismArgument<'a>;

    unsafe fn read<'a>(raw: *mut CK_MECHANISM, (): ()) -> Result<MechanismArgument<'a>> {
        // SAFETY: `Argument::read` requires one readable `CK_MECHANISM` at `raw`.
        let raw = unsafe { slice(raw, 1, FIELD) }?.first().ok_or(Error::CKR_ARGUMENTS_BAD)?;
        // SAFETY: the requirements of `Argument::read` also cover the mechanism's parameter and the
        // pointers in it.
        unsafe { read_mechanism(raw) }
    }
}

impl<'a> Deref for MechanismArgument<'a> {
    type Target = RequestedMechanism<'a>;

    fn deref(&self) -> &RequestedMechanism<'a> {
        &self.requested
    }
}

impl MechanismArgument<'_> {
    /// Overwrites the caller's IV with the one that the HSM generated.
    pub fn put_iv(&self, generated_iv: Option<Vec<u8>>) -> Result<()> {
        let Some(generated_iv) = generated_iv else { return Ok(()) };
        let length = generated_iv.len();
        let has_room = match &self.parameter {
            Parameter::Gcm { iv: Some(iv), .. } => iv.len() == length,
            _ => false,
        };
        if !has_room {
            return Err(invalid("pIv has no room for the IV that the HSM generated"));
        }

        // SAFETY: the buffer holds an IV of this length, which CloudHSM requires to be writable.
        // Nothing borrows it, because `Parameter::Gcm` holds copies.
        unsafe { self.iv_buffer.copy_from_nonoverlapping(generated_iv.as_ptr(), length) };
        Ok(())
    }
}

/// Looks up the mechanism in `raw` and parses its parameter.
///
/// # Safety
/// `raw.pParameter` must be NULL or valid for reads of `raw.ulParameterLen` bytes. If the
/// mechanism's parameter is a structure, each pointer in it must be NULL, or aligned and valid for
/// reads of its length. None of that memory may change while `raw` is borrowed, except that
/// `put_iv` writes to the IV of AES-GCM, which must then be writable.
unsafe fn read_mechanism(raw: &CK_MECHANISM) -> Result<MechanismArgument<'_>> {
    // SAFETY: the caller guarantees that the parameter and its pointers are valid. Each structure
    // is the one that the standard or CloudHSM's header specifies for the mechanism.
    unsafe {
        let pointer = raw.pParameter;
        let length = raw.ulParameterLen;
        let row = mechanisms::find(raw.mechanism);

        // For AES-GCM, remember where the caller's IV is, so that `put_iv` can overwrite it.
        let mut iv_buffer = null_mut();
        let parameter = match row.map_or(ParameterType::Bytes, |row| row.parameter) {
            ParameterType::Gcm => {
                let fields: CK_GCM_PARAMS = read_structure(pointer, length)?;
                iv_buffer = fields.pIv;
                read_gcm(fields)?
            }
            ParameterType::Oaep => Parameter::Oaep(read_oaep(read_structure(pointer, length)?)?),
            ParameterType::RsaAes => {
                let fields: CK_RSA_AES_KEY_WRAP_PARAMS = read_structure(pointer, length)?;
                let oaep_fields = fields.pOAEPParams.as_ref().ok_or(Error::CKR_ARGUMENTS_BAD)?;
                Parameter::RsaAes(fields.ulAESKeyBits, read_oaep(*oaep_fields)?)
            }
            ParameterType::Ecdh => {
                let fields: CK_ECDH1_DERIVE_PARAMS = read_structure(pointer, length)?;
                Parameter::Ecdh {
                    function: fields.kdf,
                    shared_info: slice(fields.pSharedData, fields.ulSharedDataLen, FIELD)?,
                    point: slice(fields.pPublicData, fields.ulPublicDataLen, FIELD)?,
                }
            }
            ParameterType::Counter => {
                let fields: CounterParameters = read_structure(pointer, length)?;
                let mut parts = Vec::new();
                for part in slice(fields.data, fields.count, PARTS)? {
                    let value = slice(part.pValue.cast::<u8>(), part.ulValueLen, FIELD)?;
                    parts.push(DataParameter { kind: part.type_, value });
                }
                Parameter::Counter(fields.function, parts)
            }
            ParameterType::Bytes => Parameter::Bytes(slice(pointer.cast::<u8>(), length, FIELD)?),
        };

        let requested = RequestedMechanism { number: raw.mechanism, row, parameter };
        Ok(MechanismArgument { requested, iv_buffer })
    }
}

/// Reads a C structure of type `T` from the start of a mechanism parameter.
///
/// # Safety
/// `pointer` must be NULL or valid for reads of `length` bytes. Every bit pattern must be a valid
/// `T`.
unsafe fn read_structure<T>(pointer: *const c_void, length: CK_ULONG) -> Result<T> {
    let is_whole = usize::try_from(length).is_ok_and(|length| length >= size_of::<T>());
    if pointer.is_null() || !is_whole {
        return Err(invalid("the parameter is missing or too short"));
    }
    // SAFETY: `pointer` isn't NULL and covers a whole `T`, as checked above. `read_unaligned` has
    // no alignment requirement.
    Ok(unsafe { pointer.cast::<T>().read_unaligned() })
}

/// Copies the AES-GCM parameters, distinguishing a NULL IV from an empty one.
///
/// # Safety
/// `pIv` and `pAAD` must each be NULL or valid for reads of their lengths.
unsafe fn read_gcm(raw: CK_GCM_PARAMS) -> Result<Parameter<'static>> {
    // SAFETY: guaranteed by the caller.
    unsafe {
        let iv = slice(raw.pIv, raw.ulIvLen, FIELD)?;
        Ok(Parameter::Gcm {
            iv: if raw.pIv.is_null() { None } else { Some(iv.to_vec()) },
            additional_data: slice(raw.pAAD, raw.ulAADLen, FIELD)?.to_vec(),
            tag_bits: raw.ulTagBits,
        })
    }
}

/// Converts `CK_RSA_PKCS_OAEP_PARAMS` to `OaepParameters`, which borrows the label.
///
/// # Safety
/// `pSourceData` must be NULL or valid for reads of `ulSourceDataLen` bytes during `'a`.
unsafe fn read_oaep<'a>(raw: CK_RSA_PKCS_OAEP_PARAMS) -> Result<OaepParameters<'a>> {
    // SAFETY: guaranteed by the caller.
    let label = unsafe { slice(raw.pSourceData.cast::<u8>(), raw.ulSourceDataLen, FIELD) }?;
    let label = if raw.pSourceData.is_null() { None } else { Some(label) };
    Ok(OaepParameters { hash: raw.hashAlg, mask: raw.mgf, label })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_iv_is_returned_only_in_a_gcm_buffer_of_the_right_length() {
        for (mechanism, length, is_written) in
            [(CKM_AES_GCM, 12, true), (CKM_AES_GCM, 8, false), (CKM_AES_CBC, 12, false)]
        {
            let mut iv = [0; 12];
            let mut gcm =
                CK_GCM_PARAMS { pIv: iv.as_mut_ptr(), ulIvLen: length, ..CK_GCM_PARAMS::default() };
            let mut raw = CK_MECHANISM {
                mechanism,
                pParameter: (&raw mut gcm).cast(),
                ulParameterLen: size_of::<CK_GCM_PARAMS>() as CK_ULONG,
            };
            // SAFETY: all pointers refer to the variables above, which outlive the argument.
            let argument = unsafe { MechanismArgument::read(&raw mut raw, ()) }.unwrap();
            assert_eq!(argument.put_iv(Some(vec![7; 12])).is_ok(), is_written);
            assert_eq!(iv, if is_written { [7; 12] } else { [0; 12] });
        }
    }

    #[test]
    fn returning_a_generated_iv_does_not_change_the_parameters_already_read() {
        let mut buffer = [0; 12];
        let shared = buffer.as_mut_ptr();
        let mut gcm = CK_GCM_PARAMS {
            pIv: shared,
            ulIvLen: 12,
            pAAD: shared,
            ulAADLen: 12,
            ..CK_GCM_PARAMS::default()
        };
        let mut raw = CK_MECHANISM {
            mechanism: CKM_AES_GCM,
            pParameter: (&raw mut gcm).cast(),
            ulParameterLen: size_of::<CK_GCM_PARAMS>() as CK_ULONG,
        };
        // SAFETY: all pointers refer to the variables above, which outlive the argument.
        let argument = unsafe { MechanismArgument::read(&raw mut raw, ()) }.unwrap();
        let before = format!("{:?}", argument.parameter);
        argument.put_iv(Some(vec![7; 12])).unwrap();
        assert_eq!((format!("{:?}", argument.parameter), buffer), (before, [7; 12]));
    }
}
