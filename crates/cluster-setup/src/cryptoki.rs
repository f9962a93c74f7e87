//! PKCS#11 in fault lines: the library's functions, and the return codes that programs get from
//! them.

use hsm::return_code::ReturnCode;

/// The first letters of every function's name. No command of a tool begins with them.
const PREFIX: &str = "C_";

/// The functions that ask the cluster.
const FUNCTIONS: [&str; 32] = [
    "C_CloseAllSessions", "C_CloseSession", "C_CopyObject", "C_CreateObject", "C_Decrypt",
    "C_DecryptFinal", "C_DecryptInit", "C_DecryptUpdate", "C_DeriveKey", "C_DestroyObject",
    "C_Encrypt", "C_EncryptFinal", "C_EncryptInit", "C_EncryptUpdate", "C_FindObjectsInit",
    "C_GenerateKey", "C_GenerateKeyPair", "C_GenerateRandom", "C_GetAttributeValue", "C_InitPIN",
    "C_Login", "C_Logout", "C_SetAttributeValue", "C_SetPIN", "C_Sign", "C_SignFinal",
    "C_SignInit", "C_UnwrapKey", "C_Verify", "C_VerifyFinal", "C_VerifyInit", "C_WrapKey",
];

/// Marks the codes of functions among those of the HSM, none of which has this bit.
const MARK: u32 = 0x0800_0000;

/// The return codes of PKCS#11 2.40.
const CODES: [(&str, u32); 89] = [
    ("CKR_OK", 0x0),
    ("CKR_CANCEL", 0x1),
    ("CKR_HOST_MEMORY", 0x2),
    ("CKR_SLOT_ID_INVALID", 0x3),
    ("CKR_GENERAL_ERROR", 0x5),
    ("CKR_FUNCTION_FAILED", 0x6),
    ("CKR_ARGUMENTS_BAD", 0x7),
    ("CKR_NO_EVENT", 0x8),
    ("CKR_NEED_TO_CREATE_THREADS", 0x9),
    ("CKR_CANT_LOCK", 0xa),
    ("CKR_ATTRIBUTE_READ_ONLY", 0x10),
    ("CKR_ATTRIBUTE_SENSITIVE", 0x11),
    ("CKR_ATTRIBUTE_TYPE_INVALID", 0x12),
    ("CKR_ATTRIBUTE_VALUE_INVALID", 0x13),
    ("CKR_ACTION_PROHIBITED", 0x1b),
    ("CKR_DATA_INVALID", 0x20),
    ("CKR_DATA_LEN_RANGE", 0x21),
    ("CKR_DEVICE_ERROR", 0x30),
    ("CKR_DEVICE_MEMORY", 0x31),
    ("CKR_DEVICE_REMOVED", 0x32),
    ("CKR_ENCRYPTED_DATA_INVALID", 0x40),
    ("CKR_ENCRYPTED_DATA_LEN_RANGE", 0x41),
    ("CKR_FUNCTION_CANCELED", 0x50),
    ("CKR_FUNCTION_NOT_PARALLEL", 0x51),
    ("CKR_FUNCTION_NOT_SUPPORTED", 0x54),
    ("CKR_KEY_HANDLE_INVALID", 0x60),
    ("CKR_KEY_SIZE_RANGE", 0x62),
    ("CKR_KEY_TYPE_INCONSISTENT", 0x63),
    ("CKR_KEY_NOT_NEEDED", 0x64),
    ("CKR_KEY_CHANGED", 0x65),
    ("CKR_KEY_NEEDED", 0x66),
    ("CKR_KEY_INDIGESTIBLE", 0x67),
    ("CKR_KEY_FUNCTION_NOT_PERMITTED", 0x68),
    ("CKR_KEY_NOT_WRAPPABLE", 0x69),
    ("CKR_KEY_UNEXTRACTABLE", 0x6a),
    ("CKR_MECHANISM_INVALID", 0x70),
    ("CKR_MECHANISM_PARAM_INVALID", 0x71),
    ("CKR_OBJECT_HANDLE_INVALID", 0x82),
    ("CKR_OPERATION_ACTIVE", 0x90),
    ("CKR_OPERATION_NOT_INITIALIZED", 0x91),
    ("CKR_PIN_INCORRECT", 0xa0),
    ("CKR_PIN_INVALID", 0xa1),
    ("CKR_PIN_LEN_RANGE", 0xa2),
    ("CKR_PIN_EXPIRED", 0xa3),
    ("CKR_PIN_LOCKED", 0xa4),
    ("CKR_SESSION_CLOSED", 0xb0),
    ("CKR_SESSION_COUNT", 0xb1),
    ("CKR_SESSION_HANDLE_INVALID", 0xb3),
    ("CKR_SESSION_PARALLEL_NOT_SUPPORTED", 0xb4),
    ("CKR_SESSION_READ_ONLY", 0xb5),
    ("CKR_SESSION_EXISTS", 0xb6),
    ("CKR_SESSION_READ_ONLY_EXISTS", 0xb7),
    ("CKR_SESSION_READ_WRITE_SO_EXISTS", 0xb8),
    ("CKR_SIGNATURE_INVALID", 0xc0),
    ("CKR_SIGNATURE_LEN_RANGE", 0xc1),
    ("CKR_TEMPLATE_INCOMPLETE", 0xd0),
    ("CKR_TEMPLATE_INCONSISTENT", 0xd1),
    ("CKR_TOKEN_NOT_PRESENT", 0xe0),
    ("CKR_TOKEN_NOT_RECOGNIZED", 0xe1),
    ("CKR_TOKEN_WRITE_PROTECTED", 0xe2),
    ("CKR_UNWRAPPING_KEY_HANDLE_INVALID", 0xf0),
    ("CKR_UNWRAPPING_KEY_SIZE_RANGE", 0xf1),
    ("CKR_UNWRAPPING_KEY_TYPE_INCONSISTENT", 0xf2),
    ("CKR_USER_ALREADY_LOGGED_IN", 0x100),
    ("CKR_USER_NOT_LOGGED_IN", 0x101),
    ("CKR_USER_PIN_NOT_INITIALIZED", 0x102),
    ("CKR_USER_TYPE_INVALID", 0x103),
    ("CKR_USER_ANOTHER_ALREADY_LOGGED_IN", 0x104),
    ("CKR_USER_TOO_MANY_TYPES", 0x105),
    ("CKR_WRAPPED_KEY_INVALID", 0x110),
    ("CKR_WRAPPED_KEY_LEN_RANGE", 0x112),
    ("CKR_WRAPPING_KEY_HANDLE_INVALID", 0x113),
    ("CKR_WRAPPING_KEY_SIZE_RANGE", 0x114),
    ("CKR_WRAPPING_KEY_TYPE_INCONSISTENT", 0x115),
    ("CKR_RANDOM_SEED_NOT_SUPPORTED", 0x120),
    ("CKR_RANDOM_NO_RNG", 0x121),
    ("CKR_DOMAIN_PARAMS_INVALID", 0x130),
    ("CKR_CURVE_NOT_SUPPORTED", 0x140),
    ("CKR_BUFFER_TOO_SMALL", 0x150),
    ("CKR_SAVED_STATE_INVALID", 0x160),
    ("CKR_INFORMATION_SENSITIVE", 0x170),
    ("CKR_STATE_UNSAVEABLE", 0x180),
    ("CKR_CRYPTOKI_NOT_INITIALIZED", 0x190),
    ("CKR_CRYPTOKI_ALREADY_INITIALIZED", 0x191),
    ("CKR_MUTEX_BAD", 0x1a0),
    ("CKR_MUTEX_NOT_LOCKED", 0x1a1),
    ("CKR_NEW_PIN_MODE", 0x1b0),
    ("CKR_NEXT_OTP", 0x1b1),
    ("CKR_FUNCTION_REJECTED", 0x200),
];

/// Whether a word is meant to be the name of a function.
#[must_use]
pub fn is_function(word: &str) -> bool {
    word.starts_with(PREFIX)
}

/// The name of a function that asks the cluster.
#[must_use]
pub fn function(word: &str) -> Option<&'static str> {
    FUNCTIONS.into_iter().find(|name| *name == word)
}

/// The name of a return code.
#[must_use]
pub fn code_name(number: u32) -> Option<&'static str> {
    CODES.iter().find(|(_, known)| *known == number).map(|(name, _)| *name)
}

/// The return code of a fault for a function, from the name or the number in its line.
pub(crate) fn fault_code(word: &str, number: Option<u32>) -> Option<ReturnCode> {
    let named = CODES.iter().find(|(name, _)| *name == word).map(|(_, number)| *number);
    named.or(number).filter(|number| *number != 0).map(|number| ReturnCode(number | MARK))
}

/// The code that a program gets, if the answer comes from a fault of a function.
#[must_use]
pub fn code_of(answer: ReturnCode) -> Option<u32> {
    (answer.0 & MARK != 0).then_some(answer.0 & !MARK)
}

#[cfg(test)]
mod tests {
    use hsm::return_code::RETURN_CODES;

    use super::*;

    #[test]
    fn no_code_of_an_hsm_looks_like_one_of_a_function() {
        assert!(RETURN_CODES.iter().all(|(code, ..)| code_of(*code).is_none()));
        let device_error = fault_code("CKR_DEVICE_ERROR", None).unwrap();
        assert_eq!(code_of(device_error).and_then(code_name), Some("CKR_DEVICE_ERROR"));
        assert_eq!(fault_code("0x30", Some(0x30)), Some(device_error));
        assert_eq!((fault_code("CKR_OK", None), fault_code("CKR_NO", None)), (None, None));
    }
}
