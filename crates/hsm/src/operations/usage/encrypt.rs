//! Single-part and multi-part encryption and decryption.

use zeroize::Zeroizing;

use crate::crypto::block_stream::BlockStream;
use crate::crypto::cipher::{self, CipherScheme, Direction};
use crate::crypto::gcm_stream::GcmStream;
use crate::crypto::wrap::{GENERATED_IV_LENGTH, Mechanism, WrappingKey};
use crate::operations::keys::wrap_key::BLOCK_LENGTH;
use crate::operations::usage::strength::PKCS1;
use crate::session::Admitted;
use crate::types::{
    Answer, Attribute, Class, Handle, KeyType, OpenKey, Outcome, Reason, Refusal, ReturnCode,
};

/// An encryption or decryption in progress.
pub struct Encryption {
    key: Handle,
    direction: Direction,
    state: CipherState,
}

enum CipherState {
    /// A multi-part block cipher operation.
    Parts(BlockStream),
    /// Multi-part AES-GCM.
    Gcm(GcmStream),
    /// An operation that takes its whole input at once, and processes it with this scheme.
    Whole(CipherScheme),
}

impl Direction {
    fn attribute(self) -> Attribute {
        match self {
            Self::Encrypt => Attribute::Encrypt,
            Self::Decrypt => Attribute::Decrypt,
        }
    }
}

impl Encryption {
    /// Enables multi-part AES-GCM, which CloudHSM doesn't support. Decryption returns no plaintext
    /// until the last part.
    pub fn allow_gcm_in_parts(&mut self) {
        if let CipherState::Whole(scheme) = &self.state
            && let Some(stream) = GcmStream::new(scheme, self.direction)
        {
            self.state = CipherState::Gcm(stream);
        }
    }

    /// Whether the operation accepts multi-part input.
    #[must_use]
    pub fn takes_parts(&self) -> bool {
        !matches!(self.state, CipherState::Whole(_))
    }

    /// An upper bound on the output length for `more` bytes of input, if one is known.
    #[must_use]
    pub fn most(&self, more: usize, is_last: bool) -> Option<usize> {
        match &self.state {
            CipherState::Parts(stream) => Some(stream.max_output(more, is_last)),
            CipherState::Gcm(stream) => Some(stream.max_output(more, is_last)),
            CipherState::Whole(scheme) => match self.direction {
                Direction::Encrypt => Some(padded_length(scheme, more) + overhead(scheme)?),
                Direction::Decrypt => Some(more.saturating_sub(overhead(scheme)?)),
            },
        }
    }
}

impl Admitted<'_> {
    /// Starts an encryption or decryption operation.
    ///
    /// Fails with 0xb8 (use not permitted) if the key doesn't allow the operation, 0x33 (bad
    /// arguments) if the key or the scheme is unsuitable, or 0xb3 (policy violation) if FIPS mode
    /// forbids the key or encrypting with the scheme. Whether a single-part scheme matches the key
    /// isn't checked until the operation ends.
    pub fn begin_encryption(
        &mut self,
        handle: Handle,
        scheme: CipherScheme,
        direction: Direction,
    ) -> Answer<Encryption> {
        Answer::of(|| {
            // If FIPS mode forbids PKCS#1 v1.5, encryption fails here, but decryption doesn't fail
            // until `end_encryption`.
            if scheme == CipherScheme::RsaPkcs1 && direction == Direction::Encrypt {
                self.check_legacy(PKCS1)?;
            }
            scheme.check()?;

            let mut permit = self.permit();
            let open = self.key_for(handle, direction.attribute(), &mut permit)?;
            let key = cipher_key(&open)?;
            let state = if scheme.takes_parts() {
                CipherState::Parts(BlockStream::new(&scheme, key, direction)?)
            } else {
                CipherState::Whole(scheme)
            };

            self.redeem(&mut permit)?;
            Ok(Encryption { key: handle, direction, state })
        })
    }

    /// Processes the next part of the data, and returns the output that is ready.
    ///
    /// Fails with 0x33 (bad arguments) if the scheme is single-part, or can't process more data.
    pub fn encrypt_part(
        &mut self,
        encryption: &mut Encryption,
        part: &[u8],
    ) -> Answer<Zeroizing<Vec<u8>>> {
        Answer::of(|| {
            let open = self.key_of(encryption)?;
            match &mut encryption.state {
                CipherState::Parts(stream) => Ok(stream.update(part)?),
                CipherState::Gcm(stream) => {
                    Ok(stream.update(cipher_key(&open)?, part, self.session.random())?)
                }
                CipherState::Whole(_) => Err(ReturnCode::ARGUMENTS_BAD.into()),
            }
        })
    }

    /// Finishes an encryption or decryption. Processes `part`, the last of the input, and returns
    /// the remaining output.
    ///
    /// Fails with 0x33 (bad arguments) if the scheme doesn't match the key or can't process the
    /// data, or 0xbe (unwrap failed) if decryption fails.
    pub fn end_encryption(
        &mut self,
        encryption: Encryption,
        part: &[u8],
    ) -> Answer<Zeroizing<Vec<u8>>> {
        Answer::of(|| {
            let open = self.key_of(&encryption)?;
            match encryption.state {
                CipherState::Parts(mut stream) => {
                    let mut output = stream.update(part)?;
                    output.extend_from_slice(&stream.finish()?);
                    Ok(output)
                }
                CipherState::Gcm(stream) => {
                    Ok(stream.finish(cipher_key(&open)?, part, self.session.random())?)
                }
                CipherState::Whole(CipherScheme::RsaPkcs1) if self.refuses_legacy() => {
                    let reason = Reason::fips_mode(PKCS1).to_string();
                    Err(Refusal::explained(ReturnCode::UNWRAP_FAILED, reason))
                }
                CipherState::Whole(scheme) => {
                    let key = cipher_key(&open)?;
                    let random = self.session.random();
                    Ok(cipher::convert(&scheme, key, encryption.direction, part, random)?)
                }
            }
        })
    }

    /// Reopens the operation's key, because it may have been deleted since the operation began.
    fn key_of(&self, encryption: &Encryption) -> Outcome<OpenKey> {
        // Quorum approvals were consumed when the operation began, so none are required here.
        self.key_for(encryption.key, encryption.direction.attribute(), &mut self.permit())
    }
}

/// How many bytes a single-part scheme adds to the padded plaintext, if that is a fixed number.
fn overhead(scheme: &CipherScheme) -> Option<usize> {
    match scheme {
        CipherScheme::Gcm { tag_length, .. } => Some(*tag_length),
        CipherScheme::GcmWithVector { tag_length, .. } => Some(tag_length + GENERATED_IV_LENGTH),
        CipherScheme::KeyWrap(_) => Some(BLOCK_LENGTH),
        _ => None,
    }
}

/// The length of a plaintext after AES key wrap has padded it. Other schemes leave it unchanged.
fn padded_length(scheme: &CipherScheme, length: usize) -> usize {
    match scheme {
        // PKCS#5 always adds at least one byte.
        CipherScheme::KeyWrap(Mechanism::AesKeyWrapPadPkcs5) => {
            (length + 1).next_multiple_of(BLOCK_LENGTH)
        }
        CipherScheme::KeyWrap(_) => length.next_multiple_of(BLOCK_LENGTH),
        _ => length,
    }
}

fn cipher_key(open: &OpenKey) -> Outcome<WrappingKey<'_>> {
    let material = &open.material;
    match (open.key.class, open.key.key_type) {
        (Class::Secret, KeyType::Aes) => Ok(WrappingKey::Aes(material)),
        (Class::Secret, KeyType::Des3) => Ok(WrappingKey::Des3(material)),
        (Class::Public, KeyType::Rsa) => Ok(WrappingKey::RsaPublic(material)),
        (Class::Private, KeyType::Rsa) => Ok(WrappingKey::RsaPrivate(material)),
        _ => Err(Reason::OtherType(open.key.handle).into()),
    }
}
