//! The PKCS#11 function names and return codes that are available for fault injection.

use kmu_hsm::return_code::ReturnCode;

/// The prefix of every PKCS#11 function name. No command of the command-line tools starts with it.
const PREFIX: &str = "C_";

/// The functions that support fault injection. Each one can send a request to the cluster.
pub(crate) const FUNCTIONS: [&str; 34] = [
    "C_CloseAllSessions", "C_CloseSession", "C_CopyObject", "C_CreateObject", "C_Decrypt",
    "C_DecryptFinal", "C_DecryptInit", "C_DecryptUpdate", "C_DeriveKey", "C_DestroyObject",
    "C_DigestKey", "C_Encrypt", "C_EncryptFinal", "C_EncryptInit", "C_EncryptUpdate",
    "C_FindObjectsInit", "C_GenerateKey", "C_GenerateKeyPair", "C_GenerateRandom",
    "C_GetAttributeValue", "C_InitPIN", "C_Login", "C_Logout", "C_OpenSession",
    "C_SetAttributeValue", "C_SetPIN", "C_Sign", "C_SignFinal", "C_SignInit", "C_UnwrapKey",
    "C_Verify", "C_VerifyFinal", "C_VerifyInit", "C_WrapKey",
];

/// The bit that marks a `ReturnCode` as carrying a PKCS#11 return code. No HSM return code has this
/// bit set.
const PKCS11_TAG: u32 = 0x0800_0000;

/// Builds an array of `(name, value)` pairs from `CKR_*` constants.
macro_rules! codes {
    ($($name:ident),*) => { [$((stringify!($name), cryptoki_sys::$name as u32)),*] };
}

/// The names and values of most of the PKCS#11 2.40 return codes.
const CODES: [(&str, u32); 89] = codes! {
    CKR_OK, CKR_CANCEL, CKR_HOST_MEMORY, CKR_SLOT_ID_INVALID, CKR_GENERAL_ERROR,
    CKR_FUNCTION_FAILED, CKR_ARGUMENTS_BAD, CKR_NO_EVENT, CKR_NEED_TO_CREATE_THREADS, CKR_CANT_LOCK,
    CKR_ATTRIBUTE_READ_ONLY, CKR_ATTRIBUTE_SENSITIVE, CKR_ATTRIBUTE_TYPE_INVALID,
    CKR_ATTRIBUTE_VALUE_INVALID, CKR_ACTION_PROHIBITED, CKR_DATA_INVALID, CKR_DATA_LEN_RANGE,
    CKR_DEVICE_ERROR, CKR_DEVICE_MEMORY, CKR_DEVICE_REMOVED, CKR_ENCRYPTED_DATA_INVALID,
    CKR_ENCRYPTED_DATA_LEN_RANGE, CKR_FUNCTION_CANCELED, CKR_FUNCTION_NOT_PARALLEL,
    CKR_FUNCTION_NOT_SUPPORTED, CKR_KEY_HANDLE_INVALID, CKR_KEY_SIZE_RANGE,
    CKR_KEY_TYPE_INCONSISTENT, CKR_KEY_NOT_NEEDED, CKR_KEY_CHANGED, CKR_KEY_NEEDED,
    CKR_KEY_INDIGESTIBLE, CKR_KEY_FUNCTION_NOT_PERMITTED, CKR_KEY_NOT_WRAPPABLE,
    CKR_KEY_UNEXTRACTABLE, CKR_MECHANISM_INVALID, CKR_MECHANISM_PARAM_INVALID,
    CKR_OBJECT_HANDLE_INVALID, CKR_OPERATION_ACTIVE, CKR_OPERATION_NOT_INITIALIZED,
    CKR_PIN_INCORRECT, CKR_PIN_INVALID, CKR_PIN_LEN_RANGE, CKR_PIN_EXPIRED, CKR_PIN_LOCKED,
    CKR_SESSION_CLOSED, CKR_SESSION_COUNT, CKR_SESSION_HANDLE_INVALID,
    CKR_SESSION_PARALLEL_NOT_SUPPORTED, CKR_SESSION_READ_ONLY, CKR_SESSION_EXISTS,
    CKR_SESSION_READ_ONLY_EXISTS, CKR_SESSION_READ_WRITE_SO_EXISTS, CKR_SIGNATURE_INVALID,
    CKR_SIGNATURE_LEN_RANGE, CKR_TEMPLATE_INCOMPLETE, CKR_TEMPLATE_INCONSISTENT,
    CKR_TOKEN_NOT_PRESENT, CKR_TOKEN_NOT_RECOGNIZED, CKR_TOKEN_WRITE_PROTECTED,
    CKR_UNWRAPPING_KEY_HANDLE_INVALID, CKR_UNWRAPPING_KEY_SIZE_RANGE,
    CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT, CKR_USER_ALREADY_LOGGED_IN, CKR_USER_NOT_LOGGED_IN,
    CKR_USER_PIN_NOT_INITIALIZED, CKR_USER_TYPE_INVALID, CKR_USER_ANOTHER_ALREADY_LOGGED_IN,
    CKR_USER_TOO_MANY_TYPES, CKR_WRAPPED_KEY_INVALID, CKR_WRAPPED_KEY_LEN_RANGE,
    CKR_WRAPPING_KEY_HANDLE_INVALID, CKR_WRAPPING_KEY_SIZE_RANGE,
    CKR_WRAPPING_KEY_TYPE_INCONSISTENT, CKR_RANDOM_SEED_NOT_SUPPORTED, CKR_RANDOM_NO_RNG,
    CKR_DOMAIN_PARAMS_INVALID, CKR_CURVE_NOT_SUPPORTED, CKR_BUFFER_TOO_SMALL,
    CKR_SAVED_STATE_INVALID, CKR_INFORMATION_SENSITIVE, CKR_STATE_UNSAVEABLE,
    CKR_CRYPTOKI_NOT_INITIALIZED, CKR_CRYPTOKI_ALREADY_INITIALIZED, CKR_MUTEX_BAD,
    CKR_MUTEX_NOT_LOCKED, CKR_NEW_PIN_MODE, CKR_NEXT_OTP, CKR_FUNCTION_REJECTED
};

/// Whether `word` looks like the name of a PKCS#11 function.
#[must_use]
pub fn is_function(word: &str) -> bool {
    word.starts_with(PREFIX)
}

/// Returns `word` as a static string if it names a PKCS#11 function that supports fault injection.
#[must_use]
pub fn function(word: &str) -> Option<&'static str> {
    FUNCTIONS.into_iter().find(|name| *name == word)
}

/// Returns the `CKR_*` name of a PKCS#11 return code, if kmu knows it.
#[must_use]
pub fn code_name(number: u32) -> Option<&'static str> {
    CODES.iter().find(|(_, known)| *known == number).map(|(name, _)| *name)
}

/// Whether a PKCS#11 return code says that an object lacks or hides an attribute.
#[doc(hidden)]
#[must_use]
pub fn is_unavailable_attribute(code: u32) -> bool {
    [cryptoki_sys::CKR_ATTRIBUTE_TYPE_INVALID, cryptoki_sys::CKR_ATTRIBUTE_SENSITIVE]
        .contains(&code.into())
}

/// Converts the PKCS#11 error in an injected fault, such as `CKR_DEVICE_ERROR` or `0x30`, to a
/// `ReturnCode`. Sets the `PKCS11_TAG` bit to distinguish the result from an HSM return code.
pub(crate) fn fault_code(word: &str, number: Option<u32>) -> Option<ReturnCode> {
    let code = match CODES.iter().find(|(name, _)| *name == word) {
        Some((_, code)) => *code,
        None => number?,
    };
    // Zero is `CKR_OK`, which isn't an error.
    if code == 0 { None } else { Some(ReturnCode(code | PKCS11_TAG)) }
}

/// The PKCS#11 return code in `answer`, if it came from a fault injected into a PKCS#11 function.
#[must_use]
pub fn code_of(answer: ReturnCode) -> Option<u32> {
    if answer.0 & PKCS11_TAG == 0 { None } else { Some(answer.0 & !PKCS11_TAG) }
}

#[cfg(test)]
mod tests {
    use kmu_hsm::return_code::RETURN_CODES;

    use super::*;

    #[test]
    fn injected_pkcs11_errors_are_distinguished_from_hsm_return_codes() {
        assert!(RETURN_CODES.iter().all(|(code, ..)| code_of(*code).is_none()));
        let device_error = fault_code("CKR_DEVICE_ERROR", None).unwrap();
        assert_eq!(code_of(device_error).and_then(code_name), Some("CKR_DEVICE_ERROR"));
        assert_eq!(fault_code("0x30", Some(0x30)), Some(device_error));
        assert_eq!((fault_code("CKR_OK", None), fault_code("CKR_NO", None)), (None, None));
    }
}
