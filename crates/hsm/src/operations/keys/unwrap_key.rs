//! Decrypts wrapped keys and stores them in the HSM. A wrapped key may start with kmu's header
//! (`WrapHeader`), which records the wrapping mechanism and the key's attributes.

use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::crypto::asymmetric::{self, PrivateKey};
use crate::crypto::block_stream;
use crate::crypto::cipher::{CipherScheme, Direction};
use crate::crypto::diagnosis::{explain_unwrapped, is_private_pem};
use crate::crypto::wrap::{self, Mechanism};
use crate::operations::keys::import::ImportStep;
use crate::operations::keys::new_key::secret_type;
use crate::operations::keys::unwrap_with_size::strip_zero_padding;
use crate::operations::keys::wrap_header::WrapHeader;
use crate::operations::keys::wrap_key::{WrapMechanism, WrappingSecret};
use crate::session::Admitted;
use crate::types::attribute::USES;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Class, Handle, KEY_ENCRYPTION_KEY, KeyId, KeyOptions, KeyTemplate, KeyType,
    NodeStatus, OpenKey, Outcome, Reason, Refusal, ReturnCode, UserId,
};

/// The length in bytes of the header's SHA-256 digest, which precedes the key in the plaintext.
const DIGEST_LENGTH: usize = 32;

/// The error message for a key class other than secret or private.
const UNSUPPORTED_CLASS: &str = "only secret and private keys are wrapped";

/// The error message for an unwrapped key that isn't of the type that the caller expected.
const KEY_TYPE_MISMATCH: &str = "the key is of another type";

/// A wrapped key without kmu's header, such as one produced by other software.
#[derive(Clone, Debug)]
pub struct BareKey {
    /// The encrypted key material.
    pub wrapped: Vec<u8>,
    /// The handle of the key to decrypt with.
    pub unwrapping_key: Handle,
    /// The mechanism and its parameters.
    pub how: WrapMechanism,
    /// The class of the wrapped key, which must be private or secret.
    pub class: Class,
    /// The expected type of the unwrapped key.
    pub key_type: KeyType,
}

/// The caller's description of a wrapped key. It is needed if the wrapped key file has no header to
/// give the key's class and type.
#[derive(Clone, Debug)]
pub struct Described {
    /// The numeric key class: 3 (private) or 4 (secret).
    pub class: u32,
    /// The numeric key type, such as 31 for AES.
    pub key_type: u32,
}

/// A request to unwrap a key.
pub struct UnwrapKey {
    /// The contents of the wrapped key file, including the header if it has one.
    pub wrapped: Vec<u8>,
    /// The handle of the key to decrypt with.
    pub unwrapping_key: Handle,
    /// The unwrapping mechanism and its parameters. If `wrapped` starts with a header, the header
    /// supplies all of these except the additional authenticated data (AAD).
    pub how: WrapMechanism,
    /// Whether the user specified the mechanism. If so, and `wrapped` starts with a header, the two
    /// mechanisms must match.
    pub mechanism_given: bool,
    /// The wrapped key's class and type, or `None` to read them from a header at the start of
    /// `wrapped`.
    pub described: Option<Described>,
    /// Settings for the new key. The label and ID default to those in the header of `wrapped`.
    pub options: KeyOptions,
    /// Whether the user specified the label in `options`. If not, and `wrapped` starts with a
    /// header, the header's label is used.
    pub labelled: bool,
}

impl Admitted<'_> {
    /// Unwraps a key without a header and stores it. Attributes in the unwrapping key's own
    /// template override those in `template`.
    ///
    /// Fails with 0xbe (unwrap failed) if decryption fails, or 0x33 (bad arguments) if the
    /// unwrapping key, mechanism and parameters are incompatible or the key isn't of the expected
    /// type. Also fails if the [`KeyTemplate`] is invalid.
    pub fn unwrap_bare_key(&mut self, request: &BareKey, template: &KeyTemplate) -> Answer<Handle> {
        self.prepare_new_key_event(Action::Unwrap, template.token);
        let outcome = self.store_unwrapped(request, None, template);
        self.answer(outcome)
    }

    /// Like [`Admitted::unwrap_bare_key`], but decrypts the key with `scheme`, such as AES-CBC,
    /// instead of the request's wrapping mechanism.
    pub fn unwrap_key_with_cipher(
        &mut self,
        request: &BareKey,
        scheme: &CipherScheme,
        template: &KeyTemplate,
    ) -> Answer<Handle> {
        self.prepare_new_key_event(Action::Unwrap, template.token);
        let outcome = self.store_unwrapped(request, Some(scheme), template);
        self.answer(outcome)
    }

    /// Unwraps a key and stores it. Also returns how far the request got: validating the options
    /// (`ImportStep::Template`) or unwrapping (`ImportStep::Unwrap`).
    ///
    /// Fails with 0xbe (unwrap failed) if the header is invalid or decryption fails, or 0x33 (bad
    /// arguments) if the unwrapping key, mechanism and parameters are incompatible.
    pub fn unwrap_key(&mut self, request: &UnwrapKey) -> (ImportStep, Answer<Handle>) {
        let owner = match self.check_options(&request.options) {
            Ok(owner) => owner,
            // For a key without a header, the client builds the template itself. Report the error
            // as the client's, with no node statuses.
            Err(refusal) if request.described.is_some() => {
                return (ImportStep::Template, Answer::local(Err(refusal)));
            }
            Err(refusal) => return (ImportStep::Template, self.answer(Err(refusal))),
        };

        self.prepare_new_key_event(Action::Unwrap, !request.options.session);
        let answer = self.creating(request.options.minimum_servers, |hsm| {
            let unwrapping_key = hsm.unwrapping_key(request.unwrapping_key)?;
            let unwrapped_key = match &request.described {
                Some(described) => {
                    let bytes = hsm.unwrap(&request.how, &unwrapping_key, &request.wrapped)?;
                    let (class, key_type) = described.class_and_key_type()?;
                    let template = hsm.template(&request.options, class, key_type);
                    hsm.new_unwrapped(class, key_type, bytes, &template, owner)?
                }
                None => hsm.unwrap_with_header(request, &unwrapping_key, owner)?,
            };
            hsm.create_key(unwrapped_key)
        });
        (ImportStep::Unwrap, answer)
    }

    /// Unwraps and stores a key without a header. A `scheme` overrides the request's mechanism.
    fn store_unwrapped(
        &mut self,
        request: &BareKey,
        scheme: Option<&CipherScheme>,
        template: &KeyTemplate,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let owner = self.check_template(template)?;
        let unwrapping_secret = self.unwrapping_key(request.unwrapping_key)?;

        let plaintext = match scheme {
            Some(scheme) => self.decrypt_key(scheme, &unwrapping_secret, &request.wrapped)?,
            None => self.unwrap(&request.how, &unwrapping_secret, &request.wrapped)?,
        };
        let bytes = if may_have_zero_padding(request.how.mechanism, scheme) {
            trim_to_key(plaintext, request.class, template.value_length)?
        } else {
            check_length(&plaintext, template.value_length)?;
            plaintext
        };

        let template = self.apply_unwrap_template(template, request.unwrapping_key)?;
        let unwrapped_key =
            self.new_unwrapped(request.class, request.key_type, bytes, &template, owner)?;
        self.create_key(unwrapped_key)
    }

    /// Returns `template` with the attributes that `unwrapping_key` imposes on the keys that it
    /// unwraps. The built-in key imposes none.
    fn apply_unwrap_template(
        &self,
        template: &KeyTemplate,
        unwrapping_key: Handle,
    ) -> Outcome<KeyTemplate> {
        let mut template = template.clone();
        if unwrapping_key != KEY_ENCRYPTION_KEY {
            let imposed = self.open_key(unwrapping_key)?.key.template(Attribute::UnwrapTemplate);
            template.booleans = imposed.apply(template.booleans);
        }
        Ok(template)
    }

    /// Returns the material of an unwrapping key, and consumes any quorum tokens needed to use it.
    pub(crate) fn unwrapping_key(&mut self, handle: Handle) -> Outcome<WrappingSecret> {
        let mut permit = self.permit();
        let key = self.wrapping_key(handle, Attribute::Unwrap, &mut permit)?;
        self.redeem(&mut permit)?;
        Ok(key)
    }

    fn unwrap(
        &mut self,
        how: &WrapMechanism,
        key: &WrappingSecret,
        wrapped: &[u8],
    ) -> Outcome<Zeroizing<Vec<u8>>> {
        self.check_mechanism(how.mechanism)?;
        let random = self.session.random();
        Ok(wrap::unwrap(how.mechanism, &how.parameters(), key.as_key(), wrapped, random)?)
    }

    /// Like [`Admitted::unwrap`], but with a cipher instead of a wrapping mechanism.
    fn decrypt_key(
        &mut self,
        scheme: &CipherScheme,
        secret: &WrappingSecret,
        wrapped: &[u8],
    ) -> Outcome<Zeroizing<Vec<u8>>> {
        self.check_cipher(scheme)?;
        let key = secret.as_key();
        let random = self.session.random();
        Ok(block_stream::encrypt_or_decrypt(scheme, key, Direction::Decrypt, wrapped, random)?)
    }

    /// Unwraps a key file that starts with kmu's header, which supplies the mechanism and the key's
    /// default attributes.
    fn unwrap_with_header(
        &mut self,
        request: &UnwrapKey,
        unwrapping: &WrappingSecret,
        owner: UserId,
    ) -> Outcome<OpenKey> {
        let failed = |reason: &str| Refusal::explained(ReturnCode::UNWRAP_FAILED, reason.into());
        let (header, header_length) = WrapHeader::decode(&request.wrapped).ok_or_else(|| {
            failed("the file has no valid header; to unwrap a key without one, use -noheader")
        })?;
        let (header_bytes, wrapped) = request.wrapped.split_at(header_length);
        if request.mechanism_given && request.how.mechanism != header.mechanism {
            return Err(failed("the key was wrapped with a different mechanism"));
        }

        let how = mechanism_from_header(&header, request);
        let plaintext = self.unwrap(&how, unwrapping, wrapped)?;
        let material = strip_header_digest(&plaintext, header_bytes)?;

        let WrapHeader { class, key_type, .. } = header;
        let template = self.template_from_header(request, header);
        self.new_unwrapped(class, key_type, Zeroizing::new(material.to_vec()), &template, owner)
    }

    /// Builds the template for an unwrapped key. The label and ID come from `header`, unless
    /// `request` sets them.
    fn template_from_header(&self, request: &UnwrapKey, header: WrapHeader) -> KeyTemplate {
        let mut template = self.template(&request.options, header.class, header.key_type);
        if !request.labelled {
            template.label = header.label;
        }
        if template.id == KeyId::default() {
            template.id = header.id;
        }

        // Restore the key's usage attributes, but not history attributes such as LOCAL.
        for attribute in USES {
            let value = header.booleans.has(*attribute);
            template.booleans = template.booleans.with(*attribute, value);
        }
        template
    }

    /// Builds a secret or private key from unwrapped `bytes`. A private key must match `key_type`,
    /// and any public key or curve in `template`.
    pub(crate) fn new_unwrapped(
        &self,
        class: Class,
        key_type: KeyType,
        bytes: Zeroizing<Vec<u8>>,
        template: &KeyTemplate,
        owner: UserId,
    ) -> Outcome<OpenKey> {
        match class {
            Class::Secret => self.new_secret(key_type, bytes, template, owner),
            Class::Private => self.new_unwrapped_private(key_type, &bytes, template, owner),
            Class::Public => Err(Refusal::arguments(UNSUPPORTED_CLASS)),
        }
    }

    fn new_unwrapped_private(
        &self,
        key_type: KeyType,
        der: &[u8],
        template: &KeyTemplate,
        owner: UserId,
    ) -> Outcome<OpenKey> {
        let private_key = PrivateKey::from_der(der)
            .map_err(|error| Refusal::arguments(explain_unwrapped(der, error)))?;
        if let Some(expected) = &template.public_key_info
            && *expected != private_key.public.der
        {
            return Err(Reason::OtherPublicKey.into());
        }

        let unwrapped = self.new_private(private_key, template, owner)?;
        let curve_matches =
            template.curve.is_none_or(|curve| curve.nid == unwrapped.key.curve_nid());
        if unwrapped.key.key_type != key_type || !curve_matches {
            return Err(Refusal::arguments(KEY_TYPE_MISMATCH));
        }
        Ok(unwrapped)
    }
}

/// Returns the mechanism that `header` records, with the additional data from `request`.
fn mechanism_from_header(header: &WrapHeader, request: &UnwrapKey) -> WrapMechanism {
    let iv = header.initialization_vector.clone();
    WrapMechanism {
        mechanism: header.mechanism,
        hash: header.hash,
        initialization_vector: if iv.is_empty() { None } else { Some(iv) },
        additional_data: request.how.additional_data.clone(),
        tag_length: header.tag_length,
    }
}

/// Returns the key material that follows the header's digest. Fails if the header was altered.
fn strip_header_digest<'a>(plaintext: &'a [u8], header_bytes: &[u8]) -> Outcome<&'a [u8]> {
    let (digest, material) =
        plaintext.split_at_checked(DIGEST_LENGTH).ok_or(ReturnCode::UNWRAP_FAILED)?;
    if digest != Sha256::digest(header_bytes).as_slice() {
        return Err(ReturnCode::UNWRAP_FAILED.into());
    }
    Ok(material)
}

/// The length of the DER key at the start of `padded`.
fn private_key_length(padded: &[u8]) -> Outcome<usize> {
    match asymmetric::der_length(padded) {
        Some(length) => Ok(length),
        None if is_private_pem(padded) => Err(Reason::UnwrappedPem.into()),
        None => Err(ReturnCode::UNWRAP_FAILED.into()),
    }
}

/// Removes any zero padding from a decrypted key, and checks that it has the `expected_length`.
fn trim_to_key(
    mut bytes: Zeroizing<Vec<u8>>,
    class: Class,
    expected_length: Option<u32>,
) -> Outcome<Zeroizing<Vec<u8>>> {
    if class == Class::Private {
        // A private key is DER, which encodes its own length.
        let der_length = private_key_length(&bytes)?;
        bytes.truncate(der_length);
    }

    strip_zero_padding(bytes, expected_length).map_err(|_| Reason::OtherLength.into())
}

/// Whether zeros may have been appended to a key to fill its last block. That is necessary in modes
/// that don't pad their input, such as AES-CBC and RFC 3394 key wrap. A `scheme` overrides
/// `mechanism`.
fn may_have_zero_padding(mechanism: Mechanism, scheme: Option<&CipherScheme>) -> bool {
    match scheme {
        // The multi-part schemes are ECB, CBC and CTR.
        Some(scheme) => scheme.takes_parts(),
        None => mechanism == Mechanism::NistAesWrapNoPad,
    }
}

fn check_length(key: &[u8], expected_length: Option<u32>) -> Outcome<()> {
    if expected_length.is_some_and(|length| key.len() != length as usize) {
        return Err(Reason::OtherLength.into());
    }
    Ok(())
}

impl Described {
    /// Converts the numeric `class` and `key_type` fields to enums. Fails unless they describe a
    /// secret or private key.
    fn class_and_key_type(&self) -> Outcome<(Class, KeyType)> {
        let class = u8::try_from(self.class).ok().and_then(Class::from_number);
        match class {
            Some(Class::Secret) => Ok((Class::Secret, secret_type(self.key_type)?)),
            Some(Class::Private) => {
                let key_type = u8::try_from(self.key_type).ok().and_then(KeyType::from_number);
                let key_type = key_type.ok_or_else(|| Refusal::arguments(KEY_TYPE_MISMATCH))?;
                Ok((Class::Private, key_type))
            }
            _ => Err(Refusal::arguments(UNSUPPORTED_CLASS)),
        }
    }
}
