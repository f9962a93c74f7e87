//! PKCS#11 errors: a return code for the caller and a reason for the log.

use std::borrow::Cow;

use cryptoki_sys::*;
use kmu_cluster_setup::cryptoki;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Reason, Status};

/// A PKCS#11 return code and the reason for it.
#[derive(Clone, Debug)]
pub struct Error {
    pub code: CK_RV,
    /// The cause and how to fix it, for the log.
    pub reason: Cow<'static, str>,
    /// Whether an injected fault set `code` directly, by naming a PKCS#11 code or by closing the
    /// sessions. This is false if `code` was translated from an injected HSM return code.
    pub is_injected: bool,
    /// The HSM's own return code, if it rejected the request.
    pub hsm_code: Option<ReturnCode>,
}

/// A result whose error defaults to a PKCS#11 return code with a reason.
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// Creates an error from a return code and a reason for the log.
    pub fn new(code: CK_RV, reason: impl Into<Cow<'static, str>>) -> Self {
        Self { code, reason: reason.into(), is_injected: false, hsm_code: None }
    }

    fn injected(code: CK_RV, reason: &'static str) -> Self {
        Self { is_injected: true, ..Self::new(code, reason) }
    }

    /// Replaces the return code `from` with `to`. Other codes and the reason are unchanged.
    pub fn map_code(self, from: CK_RV, to: CK_RV) -> Self {
        Self { code: if self.code == from { to } else { self.code }, ..self }
    }

    /// Replaces `CKR_ATTRIBUTE_VALUE_INVALID` with `code`. Use this when the invalid value is a
    /// mechanism parameter or input data rather than an attribute.
    pub fn for_invalid_value(self, code: CK_RV) -> Self {
        self.map_code(CKR_ATTRIBUTE_VALUE_INVALID, code)
    }

    /// Adapts the error to a call that takes an object handle instead of a key handle.
    pub fn for_object(self) -> Self {
        self.map_code(CKR_KEY_HANDLE_INVALID, CKR_OBJECT_HANDLE_INVALID)
    }
}

/// Declares an `Error` constant, such as `Error::CKR_SESSION_COUNT`, for each return code, with the
/// given advice as its reason. There is no other conversion from a bare code, so the compiler
/// ensures that every error has a reason.
macro_rules! advice {
    ($($code:ident: $advice:literal,)*) => {
        impl Error {
            $(pub const $code: Self = Self {
                code: $code,
                reason: Cow::Borrowed($advice),
                is_injected: false,
                hsm_code: None,
            };)*
        }
    };
}

advice! {
    CKR_ARGUMENTS_BAD: "a pointer is NULL, or an argument has a value that PKCS#11 doesn't allow",
    CKR_ATTRIBUTE_READ_ONLY: "this type of key can't be modified",
    CKR_BUFFER_TOO_SMALL: "call again with a buffer of the returned length",
    CKR_CRYPTOKI_ALREADY_INITIALIZED: "C_Initialize was already called; it is safe to continue",
    CKR_CRYPTOKI_NOT_INITIALIZED: "call C_Initialize first, and again in each child process",
    CKR_FUNCTION_NOT_PARALLEL: "this library doesn't run functions in parallel with the caller",
    CKR_FUNCTION_NOT_SUPPORTED: "this library doesn't support this function",
    CKR_KEY_HANDLE_INVALID: "the user has no object with this handle. A handle is valid only in \
         one process and only until logout: search for the object again",
    CKR_KEY_INDIGESTIBLE: "only a secret key with a readable CKA_VALUE can be digested: it must be \
         extractable, and neither sensitive nor CKA_WRAP_WITH_TRUSTED",
    CKR_KEY_TYPE_INCONSISTENT: "the mechanism needs a key of a different type or class",
    CKR_MECHANISM_INVALID: "this library doesn't support the mechanism for this function: see \
         C_GetMechanismInfo and the list of mechanisms in docs/libraries/pkcs11.md",
    CKR_MECHANISM_PARAM_INVALID: "the parameter is for a different mechanism",
    CKR_OPERATION_ACTIVE: "an operation of this type is already active: finish it or open \
         another session",
    CKR_OPERATION_NOT_INITIALIZED: "no operation is active; a failed call or a logout ends the \
         active operation",
    CKR_RANDOM_SEED_NOT_SUPPORTED: "the HSM's random number generator needs no seed; it is safe \
         to continue",
    CKR_SESSION_COUNT: "too many sessions are open: close some",
    CKR_SESSION_HANDLE_INVALID: "the session was closed or lost, or belongs to another process",
    CKR_SESSION_PARALLEL_NOT_SUPPORTED: "the flags must include CKF_SERIAL_SESSION",
    CKR_SESSION_READ_ONLY: "open the session with CKF_RW_SESSION",
    CKR_SESSION_READ_ONLY_EXISTS: "close all read-only sessions before an officer logs in",
    CKR_SESSION_READ_WRITE_SO_EXISTS: "an officer is logged in: open the session with \
         CKF_RW_SESSION",
    CKR_SIGNATURE_INVALID: "the signature doesn't match this data, key and mechanism",
    CKR_SIGNATURE_LEN_RANGE: "the signature has the wrong length for this key",
    CKR_SLOT_ID_INVALID: "use a slot ID from C_GetSlotList",
    CKR_TEMPLATE_INCOMPLETE: "the template doesn't specify the key size",
    CKR_USER_ALREADY_LOGGED_IN: "a login applies to all sessions of the process; it is safe to \
         continue",
    CKR_USER_ANOTHER_ALREADY_LOGGED_IN: "call C_Logout first",
    CKR_USER_NOT_LOGGED_IN: "call C_Login with CKU_USER and the PIN user:password",
}

/// The PKCS#11 code for each HSM return code. An HSM code that isn't listed becomes
/// `CKR_FUNCTION_FAILED`.
///
/// A few specific causes, such as `Reason::NotDestroyable`, take precedence over this table.
/// `Rules::translate` can then override the result for a particular library.
const CODES: [(ReturnCode, CK_RV); 18] = [
    (ReturnCode::INVALID_HANDLE, CKR_KEY_HANDLE_INVALID),
    (ReturnCode::USE_NOT_PERMITTED, CKR_KEY_FUNCTION_NOT_PERMITTED),
    (ReturnCode::NOT_LOGGED_IN, CKR_USER_NOT_LOGGED_IN),
    (ReturnCode::INVALID_USER_TYPE, CKR_USER_NOT_LOGGED_IN),
    (ReturnCode::ALREADY_LOGGED_IN, CKR_USER_ALREADY_LOGGED_IN),
    (ReturnCode::LOGIN_FAILURE, CKR_PIN_INCORRECT),
    (ReturnCode::UNKNOWN_USER, CKR_PIN_INCORRECT),
    (ReturnCode::UNKNOWN_USER_NAME, CKR_PIN_INCORRECT),
    (ReturnCode::USER_LOCKED, CKR_PIN_LOCKED),
    (ReturnCode::DAEMON_UNREACHABLE, CKR_DEVICE_ERROR),
    (ReturnCode::ACCESS_DENIED, CKR_ACTION_PROHIBITED),
    (ReturnCode::ATTRIBUTE_READ_ONLY, CKR_ATTRIBUTE_READ_ONLY),
    (ReturnCode::KEY_STORE_FULL, CKR_DEVICE_MEMORY),
    (ReturnCode::DUPLICATE_KEY_ID, CKR_ATTRIBUTE_VALUE_INVALID),
    (ReturnCode::WRITE_REFUSED, CKR_TOKEN_WRITE_PROTECTED),
    (ReturnCode::INVALID_PASSWORD, CKR_PIN_LEN_RANGE),
    (ReturnCode::ARGUMENTS_BAD, CKR_ATTRIBUTE_VALUE_INVALID),
    (ReturnCode::INVALID_PARAMETERS, CKR_ATTRIBUTE_VALUE_INVALID),
];

fn pkcs11_code(hsm_code: ReturnCode) -> CK_RV {
    let row = CODES.iter().find(|(known, _)| *known == hsm_code);
    row.map_or(CKR_FUNCTION_FAILED, |(_, code)| *code)
}

impl From<kmu_client::Error> for Error {
    fn from(error: kmu_client::Error) -> Self {
        match error {
            kmu_client::Error::Refused(status) => status.into(),
            kmu_client::Error::SyncFailed(reason) => Self::new(CKR_DEVICE_ERROR, reason),
            kmu_client::Error::Invalid(reason) => Self::new(CKR_ATTRIBUTE_VALUE_INVALID, reason),
            kmu_client::Error::Missing(name) => {
                Self::new(CKR_TEMPLATE_INCOMPLETE, format!("CKA_{name} is missing"))
            }
            kmu_client::Error::Panicked => Self::new(CKR_GENERAL_ERROR, error.to_string()),
            error => Self::new(CKR_FUNCTION_FAILED, error.to_string()),
        }
    }
}

impl From<Status> for Error {
    fn from(status: Status) -> Self {
        // An injected fault can specify a PKCS#11 code, which is then encoded in the HSM's code.
        let injected_code = cryptoki::code_of(status.code);
        if status.reason() == Some(Reason::SessionLost) {
            return Self::injected(
                injected_code.map_or(CKR_SESSION_HANDLE_INVALID, CK_RV::from),
                "an injected fault closed all sessions and invalidated their login and handles",
            );
        }
        if let Some(code) = injected_code {
            return Self::injected(code.into(), "injected fault");
        }

        let code = match status.reason() {
            Some(Reason::OtherType(_)) => CKR_KEY_TYPE_INCONSISTENT,
            Some(Reason::OtherLength) => CKR_WRAPPED_KEY_LEN_RANGE,
            Some(Reason::OtherPublicKey) => CKR_TEMPLATE_INCONSISTENT,
            Some(Reason::NotDestroyable) => CKR_ACTION_PROHIBITED,
            _ => pkcs11_code(status.code),
        };
        Self { hsm_code: Some(status.code), ..Self::new(code, kmu_client::explain(&status)) }
    }
}
