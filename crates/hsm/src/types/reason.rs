//! Typed reasons for failures that the return code alone doesn't identify.

use std::fmt;

use crate::types::answer::{Refusal, Status};
use crate::types::names::Handle;
use crate::types::return_code::ReturnCode;

/// Declares [`Reason`] from a table of variants, return codes and messages. Each `{}` in a message
/// stands for a field. The message is used both to display a `Reason` and to parse it back.
macro_rules! reasons {
    ($(
        $(#[$doc:meta])*
        $variant:ident
        $(($value:ident: $value_type:ty))?
        $({ $($(#[$field_doc:meta])* $field:ident: $field_type:ty,)* })?
        => $code:ident, $text:literal;
    )*) => {
        /// The specific cause of a refused request. It distinguishes failures that share a return
        /// code.
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Reason {
            $(
                $(#[$doc])*
                $variant $(($value_type))? $({ $($(#[$field_doc])* $field: $field_type),* })?,
            )*
        }

        impl fmt::Display for Reason {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$variant $(($value))? $({ $($field),* })? => {
                        write!(formatter, $text $(, $value)? $($(, $field)*)?)
                    })*
                }
            }
        }

        impl Reason {
            fn code(&self) -> ReturnCode {
                match self {
                    $(Self::$variant { .. } => ReturnCode::$code,)*
                }
            }

            /// Returns the first variant whose message fits `text`, with its fields parsed.
            fn parse(text: &str) -> Option<Self> {
                // This expands to one `if` per variant, which extracts the text at the placeholders
                // of its message, `$text`, and parses it. A variant has either a single unnamed
                // `$value`, named `$field`s, or no data.
                $(
                    if let Some([$($value)? $($($field),*)?]) = extract_fields($text, text)
                        $(&& let Some($value) = ReasonField::parse($value))?
                        $($(&& let Ok($field) = $field.parse())*)?
                    {
                        return Some(Self::$variant $(($value))? $({ $($field),* })?);
                    }
                )*
                None
            }
        }
    };
}

reasons! {
    /// The named user's account is locked after too many failed logins.
    AccountLocked(name: String) => USER_LOCKED, "the account of {} is locked";
    /// The user's second factor for the login is missing or wrong.
    SecondFactor => LOGIN_FAILURE, "the user needs a second factor";
    /// The key or other object can't be deleted, because its DESTROYABLE attribute is false.
    NotDestroyable => USE_NOT_PERMITTED, "the key is not destroyable";
    /// The wrapping key with this handle isn't trusted, but the key being wrapped may only be
    /// wrapped by a trusted key.
    NotTrusted(key: Handle) => USE_NOT_PERMITTED, "key {} is not trusted";
    /// The key to wrap doesn't match this wrapping key's wrap template.
    OtherAttributes(key: Handle) => USE_NOT_PERMITTED,
        "the template of key {} wants other attributes";
    /// Keys of this type can't be used as wrapping keys.
    NoWrappingKey(key: Handle) => ARGUMENTS_BAD, "{} cannot wrap and unwrap keys";
    /// The key to wrap is a public key.
    PublicKey(key: Handle) => ARGUMENTS_BAD, "{} is a public key, which needs no wrapping";
    /// The quorum token doesn't have enough approvals.
    TooFewApprovals {
        /// The number of eligible users who have approved the token.
        given: usize,
        /// The number of approvals that the token needs.
        needed: u8,
    } => QUORUM_NOT_MET, "{} of {} users have approved it";
    /// The cluster uses hsm1.medium HSMs, which don't support this operation.
    FirstType => INVALID_STATE, "HSMs of the type hsm1.medium can't do this";
    /// The cluster already has the maximum number of trust anchors.
    TooManyTrustAnchors => INVALID_STATE, "there are two trust anchors already";
    /// The trust anchor's certificate chain exceeds the HSM's size limit.
    LongChain => INVALID_PARAMETERS, "the chain of certificates is too long";
    /// The request must be made over mutual TLS.
    NoMutualTls => INVALID_STATE, "the connection is not mutual TLS";
    /// The other cluster isn't a copy of this one.
    UnrelatedCluster => INVALID_STATE, "the clusters are not copies of each other";
    /// The user or key to replicate isn't the same on all HSMs.
    NotEverywhere => INVALID_STATE, "it is not the same on all HSMs";
    /// The user or key already exists in the destination cluster, with different attributes.
    OtherVersion => INVALID_STATE, "the destination has it with other attributes";
    /// The operation, such as enforcing mutual TLS, is reserved for the crypto officer `admin`.
    OtherOfficer => INVALID_USER_TYPE, "only the officer admin can do this";
    /// FIPS mode forbids the operation that the string describes.
    FipsMode(name: String) => POLICY_VIOLATION, "FIPS mode forbids {}";
    /// The key with this handle is the wrong type for the mechanism.
    OtherType(key: Handle) => ARGUMENTS_BAD, "{} is of another type than the mechanism needs";
    /// The cluster's state directory or database, named by the string, was deleted while it was
    /// open.
    StateDeleted(name: String) => STORAGE_FAILURE, "the cluster's state {} was deleted";
    /// The unwrapped key doesn't have the length that its template specifies.
    OtherLength => ARGUMENTS_BAD, "the unwrapped key doesn't have the requested length";
    /// The unwrapped key doesn't match the public key that its template specifies.
    OtherPublicKey => ARGUMENTS_BAD, "the unwrapped key doesn't match the given public key";
    /// The session was ended by fault injection (a `session lost` fault).
    SessionLost => INVALID_SESSION, "a fault line has ended the session: log in again";
    /// A mechanism without padding unwrapped a PEM file instead of a DER key.
    #[doc(hidden)]
    UnwrappedPem => UNWRAP_FAILED, "the unwrapped data is a PEM file, but it must be PKCS#8 DER";
    /// AES key wrap without padding was given a key that doesn't fill whole blocks.
    #[doc(hidden)]
    UnalignedKey => ARGUMENTS_BAD,
        "AES key wrap without padding needs a key whose length is a multiple of 8 bytes";
}

impl std::error::Error for Reason {}

impl Reason {
    /// Creates the reason for a FIPS mode violation. `what` names the forbidden feature and ideally
    /// an alternative, such as `"RC4: use AES"`.
    pub(crate) fn fips_mode(what: &str) -> Self {
        Self::FipsMode(what.to_owned())
    }
}

impl Status {
    /// The reason for the refusal, if the return code alone doesn't show it.
    #[must_use]
    pub fn reason(&self) -> Option<Reason> {
        // The reason is parsed from `detail`, because storing it in a new field would break
        // programs that construct `Status`.
        Reason::parse(self.detail.as_deref()?)
    }
}

impl From<Reason> for Refusal {
    fn from(reason: Reason) -> Self {
        Self::explained(reason.code(), reason.to_string())
    }
}

/// Returns the parts of `text` that correspond to the `{}` placeholders in `template`, or `None` if
/// `text` doesn't fit. For example, `key {} is locked` and `key 6 is locked` give `["6"]`.
fn extract_fields<'a, const COUNT: usize>(
    template: &str,
    text: &'a str,
) -> Option<[&'a str; COUNT]> {
    let mut literals = template.split("{}");
    let mut rest = text.strip_prefix(literals.next()?)?;

    // Each field extends to the literal that follows its placeholder.
    let mut fields = [""; COUNT];
    for (index, literal) in literals.enumerate() {
        let is_last = index + 1 == COUNT;
        if is_last {
            // Match from the end, because the field may itself contain the literal.
            fields[index] = rest.strip_suffix(literal)?;
            rest = "";
        } else {
            let (field, after_literal) = rest.split_once(literal)?;
            fields[index] = field;
            rest = after_literal;
        }
    }

    if rest.is_empty() { Some(fields) } else { None }
}

/// A type that can be parsed as the single field of a [`Reason`] variant.
trait ReasonField: Sized {
    fn parse(text: &str) -> Option<Self>;
}

impl ReasonField for String {
    fn parse(text: &str) -> Option<Self> {
        Some(text.to_owned())
    }
}

impl ReasonField for Handle {
    fn parse(text: &str) -> Option<Self> {
        text.parse().ok().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Answer;

    #[test]
    fn refusal_reason_can_be_recovered_from_the_response_status() {
        for reason in [
            Reason::AccountLocked("alice".into()),
            Reason::SecondFactor,
            Reason::NotTrusted(Handle(262_177)),
            Reason::OtherType(Handle(6)),
            Reason::TooFewApprovals { given: 1, needed: 2 },
            Reason::StateDeleted("/a directory that was deleted".into()),
            Reason::FipsMode("RC4".into()),
        ] {
            let answer = Answer::<()>::local(Err(reason.clone().into()));
            assert_eq!(answer.status.reason(), Some(reason));
        }
        assert_eq!(Answer::local(Ok(())).status.reason(), None);
        let other = Answer::<()>::local(Err(Refusal::arguments("the exponent must be odd")));
        assert_eq!(other.status.reason(), None);
    }
}
