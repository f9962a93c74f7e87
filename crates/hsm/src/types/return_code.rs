//! The table of return codes and their messages.

/// A 32-bit return code from an HSM, the cluster or the client itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ReturnCode(pub u32);

/// Whether a return code's value and message come from the real CloudHSM or were chosen by kmu.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// The return code's value and message are publicly known, and match the real CloudHSM's.
    Public,
    /// kmu chose the number or message, because the real CloudHSM's is unknown. The number is in
    /// the same range as those of similar errors.
    Kmu,
}

/// Defines the `ReturnCode` constants, `ReturnCode::description` and the `RETURN_CODES` table from
/// a single list of return codes.
macro_rules! return_codes {
    ($(
        $(#[$doc:meta])*
        $name:ident = $number:literal, $prefix:literal $text:literal, $origin:ident;
    )*) => {
        impl ReturnCode {
            $($(#[$doc])* pub const $name: Self = Self($number);)*

            /// The code's [text](Self::text) without its prefix, such as `HSM Error: `.
            #[must_use]
            pub fn description(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)*
                    _ => "Unknown error code",
                }
            }
        }

        /// All known return codes, each with its message and whether it comes from CloudHSM or kmu.
        pub const RETURN_CODES: &[(ReturnCode, &str, Origin)] =
            &[$((ReturnCode::$name, concat!($prefix, $text), Origin::$origin)),*];
    };
}

return_codes! {
    /// The request succeeded.
    SUCCESS = 0x00, "HSM Return: " "SUCCESS", Public;
    /// The signature doesn't match the message and the key.
    BAD_PKCS_DATA = 0x1b, "CSP Error: " "ERR_BAD_PKCS_DATA", Public;
    /// A file named on the command line can't be opened.
    OPEN_FILE = 0x30, "CSP Error: " "ERR_OPEN_FILE", Kmu;
    /// An output file can't be written.
    WRITE_OUTPUT_FILE = 0x31, "CSP Error: " "ERR_WRITE_OUTPUT_FILE", Kmu;
    /// A file doesn't have the expected content.
    INVALID_INPUT = 0x35, "CSP Error: " "ERR_INVALID_INPUT", Kmu;
    /// The user's input is invalid.
    INVALID_USER_INPUT = 0x32, "CSP Error: " "ERR_INVALID_USER_INPUT", Kmu;
    /// An argument is invalid, such as a key of the wrong type for the mechanism.
    ARGUMENTS_BAD = 0x33, "CSP Error: " "ERR_ARGUMENTS_BAD", Kmu;
    /// A node's response has no valid attestation.
    ATTESTATION_CHECK = 0x34, "CSP Error: " "ERR_ATTESTATION_CHECK", Kmu;
    /// The user cancelled the request.
    CANCELLED = 0x36, "CSP Error: " "ERR_CANCELLED", Kmu;
    /// The command isn't possible in the HSM's current state.
    INVALID_STATE = 0x82, "HSM Error: "
        "Invalid command in the current state/configuration", Public;
    /// The password is too short or too long.
    INVALID_PASSWORD = 0x83, "HSM Error: " "min pswd len 7 and max pswd len 32", Kmu;
    /// The parameters are invalid.
    INVALID_PARAMETERS = 0x84, "HSM Error: " "Invalid input data/params", Kmu;
    /// The HSM has reached its session limit.
    SESSION_LIMIT = 0x8c, "HSM Error: " "Already maximum number of sessions are issued", Public;
    /// The HSM doesn't recognize the session handle.
    INVALID_SESSION = 0x90, "HSM Error: " "Invalid session handle passed in the command", Public;
    /// All of the client's sessions are in use.
    TOO_MANY_SESSIONS = 0x91, "HSM Error: " "All sessions are in use", Kmu;
    /// The partition has reached its user limit.
    TOO_MANY_USERS = 0x9b, "HSM Error: " "No more users can be created, MaxUsers is reached", Kmu;
    /// The user still owns keys.
    USER_OWNS_KEYS = 0x9c, "HSM Error: " "This user owns keys and can't be deleted", Kmu;
    /// There is no user with this name and type.
    UNKNOWN_USER_NAME = 0x9d, "HSM Error: "
        "user isn't initialized or user with this name doesn't exist", Public;
    /// Another user already has this name.
    USER_EXISTS = 0x9e, "HSM Error: " "This user is already created", Kmu;
    /// A user is already logged in to this session.
    ALREADY_LOGGED_IN = 0x9f, "HSM Error: " "This type of user has already logged in", Public;
    /// No user is logged in to this session.
    NOT_LOGGED_IN = 0xa0, "HSM Error: " "No user is logged in to do this operation", Public;
    /// The password is wrong.
    LOGIN_FAILURE = 0xa3, "HSM Error: " "RET_USER_LOGIN_FAILURE", Public;
    /// The account is locked after too many wrong passwords.
    USER_LOCKED = 0xa5, "HSM Error: " "This user is locked after too many login failures", Kmu;
    /// The handle doesn't refer to a key or certificate that is visible to the user.
    INVALID_HANDLE = 0xa8, "HSM Error: "
        "Invalid object handle is passed to this operation", Public;
    /// The key doesn't have this attribute.
    ATTRIBUTE_NOT_FOUND = 0xa9, "HSM Error: "
        "This object doesn't have the requested attribute", Kmu;
    /// The attribute can't be changed, or not to this value.
    ATTRIBUTE_READ_ONLY = 0xaa, "HSM Error: "
        "This attribute value can't be set on this object", Kmu;
    /// The partition has reached its limit for keys or certificates.
    KEY_STORE_FULL = 0xac, "HSM Error: " "No more keys can be stored, MaxKeys is reached", Kmu;
    /// The node is read-only.
    WRITE_REFUSED = 0xad, "HSM Error: " "This HSM is read-only, nothing was changed on it", Kmu;
    /// FIPS mode, or the cluster's configuration, forbids the operation.
    POLICY_VIOLATION = 0xb3, "HSM Error: "
        "This operation violates the current configured/FIPS policies", Public;
    /// Another key already has this ID.
    DUPLICATE_KEY_ID = 0xb4, "HSM Error: " "A key with this ID already exists", Kmu;
    /// The key's quorum size (M value) exceeds the number of users who could approve.
    M_VALUE_TOO_LARGE = 0xb5, "HSM Error: "
        "M value is more than the number of users of the key", Kmu;
    /// A key can't be shared with its own owner.
    SHARED_WITH_OWNER = 0xb6, "HSM Error: " "A key can't be shared with its own owner", Kmu;
    /// There are no more free handles.
    NO_FREE_HANDLE = 0xb7, "HSM Error: " "No more object handles are available", Kmu;
    /// An operation of this kind is already in progress.
    IN_PROGRESS = 0xbb, "HSM Error: " "This operation is already in progress", Public;
    /// The key's attributes don't allow this use.
    USE_NOT_PERMITTED = 0xb8, "HSM Error: " "The key's attributes don't permit this operation", Kmu;
    /// The operation requires quorum approval from other users.
    QUORUM_NOT_MET = 0xb9, "HSM Error: " "Not enough users have approved the use of this key", Kmu;
    /// The key isn't extractable.
    NOT_EXTRACTABLE = 0xba, "HSM Error: " "This key is not extractable", Kmu;
    /// The wrapped key can't be unwrapped with this key.
    UNWRAP_FAILED = 0xbe, "HSM Error: " "The wrapped key can't be unwrapped with this key", Kmu;
    /// The cluster's storage can't be read or written. Nothing was changed.
    STORAGE_FAILURE = 0xbc, "HSM Error: " "Key storage is not available, nothing was changed", Kmu;
    /// A stored record was modified outside the HSM.
    RECORD_DAMAGED = 0xbd, "HSM Error: " "Stored object fails its integrity check", Kmu;
    /// The officers' quorum size (M value) would exceed the number of officers with a registered
    /// key.
    TOO_FEW_OFFICERS = 0xbf, "HSM Error: "
        "M value is more than the number of officers with a registered key", Kmu;
    /// A quorum token was requested for an operation that doesn't need approval.
    QUORUM_NOT_ASKED = 0xc0, "HSM Error: " "This key doesn't need approvals", Kmu;
    /// The data isn't a valid quorum token for this cluster. Also returned for an attempt to
    /// approve a token file that covers more than one crypto officer operation.
    TOKEN_INVALID = 0xc1, "HSM Error: " "This is not a token of this cluster", Kmu;
    /// The token was used or deleted, or its session has ended.
    TOKEN_UNKNOWN = 0xc2, "HSM Error: " "This token doesn't exist any more", Kmu;
    /// The token has expired.
    TOKEN_TIMED_OUT = 0xc3, "HSM Error: " "The token has timed out", Kmu;
    /// The user has already approved the token.
    ALREADY_APPROVED = 0xc4, "HSM Error: " "This user has already approved the token", Kmu;
    /// The user hasn't registered a public key for quorum approvals.
    NO_QUORUM_KEY = 0xc5, "HSM Error: " "This user has no registered public key", Kmu;
    /// The user isn't permitted to do this with this object, for example because another user owns
    /// it.
    ACCESS_DENIED = 0xc6, "HSM Error: " "Key Access is denied", Public;
    /// No user has this ID or name.
    UNKNOWN_USER = 0xce, "HSM Error: " "This user doesn't exist", Public;
    /// The user's type (such as crypto user or crypto officer) isn't allowed for the requested
    /// operation.
    INVALID_USER_TYPE = 0xdb, "HSM Error: " "Invalid User Type.", Public;
    /// The node doesn't respond, or nothing was sent to it.
    SERVER_UNAVAILABLE = 0x3000_0085, "HSM CLUSTER ERROR: "
        "Server in cluster is unavailable", Public;
    /// The key hasn't reached this node yet.
    NOT_SYNCHRONIZED = 0x3000_0086, "HSM CLUSTER ERROR: "
        "Key is not synchronized to this server yet", Kmu;
    /// The key reached fewer nodes than the request requires (RET_CLUSTER_OPERATION_INCOMPLETE).
    INCOMPLETE = 0x3000_0087, "HSM CLUSTER ERROR: "
        "Operation is not complete on all the servers", Kmu;
    /// None of the cluster's nodes responded, or its database can't be reached. If the connection
    /// broke during a commit, the change may have taken effect.
    DAEMON_UNREACHABLE = 0x4000_0040, "LIQUIDSECURITY: " "Daemon socket connection error", Public;
}

impl ReturnCode {
    /// Whether the request succeeded.
    #[must_use]
    pub fn is_success(self) -> bool {
        self == Self::SUCCESS
    }

    /// Returns whether this return code means that no HSM answered, because the cluster was
    /// unreachable or the request was canceled.
    #[must_use]
    pub fn is_without_answer(self) -> bool {
        matches!(self.0, 0x4000_0000..=0x4000_ffff) || self == Self::CANCELLED
    }

    /// The code's full message, including a prefix such as `HSM Error: `. For codes that aren't in
    /// the table, the prefix is followed by "Unknown error code".
    #[must_use]
    pub fn text(self) -> String {
        match RETURN_CODES.iter().find(|(code, ..)| *code == self) {
            Some((_, text, _)) => (*text).to_owned(),
            None => [self.prefix(), self.description()].concat(),
        }
    }

    fn prefix(self) -> &'static str {
        match self.0 {
            0x3000_0000..=0x3000_ffff => "HSM CLUSTER ERROR: ",
            0x4000_0000..=0x4000_ffff => "LIQUIDSECURITY: ",
            0x00..=0x7f => "CSP Error: ",
            _ => "HSM Error: ",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn return_codes_are_unique_and_messages_have_the_right_prefix() {
        for (index, (code, text, _)) in RETURN_CODES.iter().enumerate() {
            assert!(RETURN_CODES[..index].iter().all(|(other, ..)| other != code), "{code:?}");
            assert!(code.is_success() || text.starts_with(code.prefix()), "{text}");
        }
    }

    /// The message's prefix depends on the numeric range that the code is in.
    #[test]
    fn unknown_return_code_has_a_generic_message() {
        assert_eq!(ReturnCode(0xff).text(), "HSM Error: Unknown error code");
        assert_eq!(ReturnCode(0x4000_0001).text(), "LIQUIDSECURITY: Unknown error code");
    }
}
