//! Importing and exporting keys. `import_key` and `export_key` wrap private and secret keys for
//! transport; `create_object` and `export_public_key` transfer keys in the clear.

use zeroize::Zeroizing;

use crate::crypto::asymmetric::{PrivateKey, PublicKey};
use crate::crypto::curve::Curve;
use crate::crypto::symmetric;
use crate::crypto::wrap::{self, Mechanism, Parameters, WrappingKey};
use crate::operations::keys::new_key::{self, Origin, secret_type};
use crate::session::Admitted;
use crate::session::permit::QuorumPermit;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Class, ClientSdk, Handle, KeyOptions, KeyTemplate, KeyType, NodeStatus,
    OpenKey, Outcome, Refusal, UserId,
};

/// The mechanism that protects keys between the client and the HSM.
const TRANSPORT: Mechanism = Mechanism::NistAesWrapPad;

/// Plaintext key material to import.
#[non_exhaustive]
pub enum KeyMaterial {
    /// The public half of a key pair.
    Public(PublicKey),
    /// A private key in PKCS#8 DER format.
    Private(Zeroizing<Vec<u8>>),
    /// A secret key's type and raw bytes.
    Secret(KeyType, Zeroizing<Vec<u8>>),
}

/// A plaintext key that the client wraps for import.
pub enum Incoming {
    /// A symmetric key's numeric type and raw bytes.
    Symmetric(u32, Zeroizing<Vec<u8>>),
    /// A private key in PKCS#8 DER format.
    Private(Zeroizing<Vec<u8>>),
}

/// A request to import a private or secret key, wrapped with another key.
pub struct ImportKey {
    /// The plaintext key to import.
    pub incoming: Incoming,
    /// The AES key that the HSM uses to unwrap the imported key.
    pub wrapping_key: Handle,
    /// The wrapping key's bytes, if the client does the wrapping itself.
    pub host_key: Option<Zeroizing<Vec<u8>>>,
    /// The label, ID, sharing and other settings for the new key.
    pub options: KeyOptions,
}

/// The last step that an import reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum ImportStep {
    /// Wrapping the plaintext key for transport to the HSM.
    Wrap,
    /// Validating the options for the new key, such as its sharing and quorum settings.
    Template,
    /// Unwrapping the key in the HSM.
    Unwrap,
}

/// The last step that an export reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum ExportStep {
    /// The first step, in which the HSM wraps the key that is being exported.
    Wrap,
    /// Unwrapping the exported key, to give the caller its plaintext.
    Unwrap,
}

impl Admitted<'_> {
    /// Imports a key. Its LOCAL attribute is false.
    ///
    /// Fails with 0xb3 (policy violation) if FIPS mode forbids the key, or 0x33 (bad arguments) if
    /// the key is malformed, the curve is unsupported or the type doesn't allow the length. Also
    /// fails if the [`KeyTemplate`] is invalid, or for Ed25519 and ML-DSA on hsm1.medium.
    pub fn create_object(
        &mut self,
        material: KeyMaterial,
        template: &KeyTemplate,
    ) -> Answer<Handle> {
        let outcome = self.store_material(material, template);
        self.answer(outcome)
    }

    /// Imports a private or secret key by wrapping it for transport and unwrapping it in the HSM.
    /// The new key's LOCAL attribute is false. If the import fails, the returned `ImportStep` is
    /// the step that failed.
    ///
    /// The wrapping key needs UNWRAP. Without `host_key`, that key also needs ENCRYPT to import a
    /// private key, or WRAP to import a secret key.
    pub fn import_key(&mut self, request: &ImportKey) -> (ImportStep, Answer<Handle>) {
        // One quorum approval for the wrapping key covers both the wrap and the unwrap.
        let mut permit = self.permit();
        let wrapped = match self.wrap_for_transport(request, &mut permit) {
            Ok(wrapped) => wrapped,
            Err(refusal) => return (ImportStep::Wrap, Answer::local(Err(refusal))),
        };

        let owner = match self.check_options(&request.options) {
            Ok(owner) => owner,
            Err(refusal) => return (ImportStep::Template, Answer::local(Err(refusal))),
        };
        if !request.options.session {
            // The new key's handle is filled in once it is assigned.
            self.prepare_transfer_event(Action::Import, Handle(0), request.wrapping_key);
        }

        let outcome = self.unwrap_incoming(request, owner, &wrapped, &mut permit);
        (ImportStep::Unwrap, self.answer_created(outcome, request.options.minimum_servers))
    }

    /// Exports a secret key as raw bytes, or a private key as PKCS#8. Only the owner may do this.
    ///
    /// The key is wrapped with `wrapping_key` for transport out of the HSM, and then unwrapped to
    /// get the plaintext. If `host_key` holds the wrapping key's bytes, the client does the
    /// unwrapping instead of the HSM. If the export fails, the returned `ExportStep` is the step
    /// that failed.
    ///
    /// The wrapping key needs WRAP. Without `host_key`, it also needs DECRYPT to export a private
    /// key, or UNWRAP to export a secret key.
    pub fn export_key(
        &mut self,
        handle: Handle,
        wrapping_key: Handle,
        host_key: Option<&[u8]>,
    ) -> (ExportStep, Answer<Zeroizing<Vec<u8>>>) {
        self.prepare_transfer_event(Action::Export, handle, wrapping_key);
        let mut permit = self.permit();
        let outcome = self.wrap_outgoing(handle, wrapping_key, &mut permit);
        let answer = self.answer_locally(outcome);
        let Some((class, wrapped)) = answer.value else {
            return (ExportStep::Wrap, Answer { status: answer.status, value: None });
        };

        let unwrapped = match host_key {
            Some(key) => self.unwrap_transport(key, &wrapped),
            None => self.unwrap_outgoing(class, &wrapped, wrapping_key, &mut permit),
        };
        (ExportStep::Unwrap, Answer::local(unwrapped))
    }

    /// Exports a public key that the user can see, as a DER SubjectPublicKeyInfo.
    ///
    /// Fails with 0xa8 (invalid handle) if there is no such key, or 0x33 (bad arguments) if it
    /// isn't a public key.
    pub fn export_public_key(&self, handle: Handle) -> Answer<Vec<u8>> {
        Answer::local(self.public_key_der(handle))
    }

    /// The SubjectPublicKeyInfo of a public key.
    pub(crate) fn public_key_der(&self, handle: Handle) -> Outcome<Vec<u8>> {
        let open = self.open_key(handle)?;
        if open.key.class != Class::Public {
            let reason = format!("{handle} is not a public key");
            return Err(Refusal::arguments(reason));
        }
        Ok(open.material.to_vec())
    }

    /// Stores plaintext key material as a new key. A private or secret key is audited as an unwrap.
    pub(crate) fn store_material(
        &mut self,
        material: KeyMaterial,
        template: &KeyTemplate,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let action = match material {
            KeyMaterial::Public(_) => Action::Create,
            _ => Action::Unwrap,
        };

        self.prepare_new_key_event(action, template.token);
        let owner = self.check_template(template)?;

        let imported = match material {
            KeyMaterial::Public(key) => {
                self.check_curve(&key)?;
                new_key::public(template, owner, Origin::Imported, &key)
            }
            KeyMaterial::Private(der) => {
                self.new_private(PrivateKey::from_der(&der)?, template, owner)?
            }
            KeyMaterial::Secret(key_type, bytes) => {
                self.new_secret(key_type, bytes, template, owner)?
            }
        };
        self.create_key(imported)
    }

    /// Checks that the HSMs support the key's curve. AWS supports Ed25519 only with Client SDK 5,
    /// and not in FIPS mode.
    fn check_curve(&self, key: &PublicKey) -> Outcome<()> {
        let is_edwards = key.curve().is_some_and(Curve::is_edwards);
        let allows_edwards = self.session.client() == ClientSdk::Five && !self.fips_mode();
        if is_edwards && allows_edwards {
            return Ok(());
        }
        Ok(self.nodes.settings().vendor.check_curve(key)?)
    }

    /// Wraps the key to import, with the client's copy of the wrapping key if there is one.
    fn wrap_for_transport(
        &mut self,
        request: &ImportKey,
        permit: &mut QuorumPermit,
    ) -> Outcome<Vec<u8>> {
        let (plaintext, required_usage) = match &request.incoming {
            Incoming::Symmetric(_, plaintext) => (plaintext, Attribute::Wrap),
            Incoming::Private(plaintext) => (plaintext, Attribute::Encrypt),
        };

        let transport_key = match &request.host_key {
            Some(transport_key) => transport_key.clone(),
            None => self.transport_key(request.wrapping_key, required_usage, permit)?,
        };

        self.redeem(permit)?;
        self.wrap_transport(&transport_key, plaintext)
    }

    /// Unwraps the result of [`Self::wrap_for_transport`], and stores it as a key of `owner`.
    fn unwrap_incoming(
        &mut self,
        request: &ImportKey,
        owner: UserId,
        wrapped: &[u8],
        permit: &mut QuorumPermit,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        let transport_key = self.transport_key(request.wrapping_key, Attribute::Unwrap, permit)?;
        self.redeem(permit)?;
        let plaintext = self.unwrap_transport(&transport_key, wrapped)?;

        let imported = match &request.incoming {
            Incoming::Symmetric(type_number, _) => {
                let key_type = secret_type(*type_number)?;
                let template = self.template(&request.options, Class::Secret, key_type);
                self.new_secret(key_type, plaintext, &template, owner)?
            }
            Incoming::Private(_) => {
                let private_key = PrivateKey::from_der(&plaintext)?;
                let key_type = new_key::key_type(&private_key.public);
                let template = self.template(&request.options, Class::Private, key_type);
                self.new_private(private_key, &template, owner)?
            }
        };
        self.create_key(imported)
    }

    /// Builds an imported secret key, after checking that the length is valid for its type.
    pub(crate) fn new_secret(
        &self,
        key_type: KeyType,
        bytes: Zeroizing<Vec<u8>>,
        template: &KeyTemplate,
        owner: UserId,
    ) -> Outcome<OpenKey> {
        let check_value = symmetric::check_value(self.symmetric_kind(key_type)?, &bytes)?;
        let new = new_key::secret(template, owner, Origin::Imported, key_type, check_value, bytes);
        self.check_strength(&new.key, &new.material)?;
        Ok(new)
    }

    /// Builds an imported private key. Fails if its curve isn't supported or, in FIPS mode, if the
    /// key is too weak.
    pub(crate) fn new_private(
        &self,
        key: PrivateKey,
        template: &KeyTemplate,
        owner: UserId,
    ) -> Outcome<OpenKey> {
        self.check_curve(&key.public)?;
        let new = new_key::private(template, owner, Origin::Imported, key);
        self.check_strength(&new.key, &new.material)?;
        Ok(new)
    }

    /// Wraps the key `handle` for export. Returns its class and the wrapped bytes.
    fn wrap_outgoing(
        &mut self,
        handle: Handle,
        wrapping_key: Handle,
        permit: &mut QuorumPermit,
    ) -> Outcome<(Class, Vec<u8>)> {
        let exported = self.key_to_export(handle, wrapping_key, permit)?;
        let transport_key = self.transport_key(wrapping_key, Attribute::Wrap, permit)?;
        self.redeem(permit)?;
        Ok((exported.key.class, self.wrap_transport(&transport_key, &exported.material)?))
    }

    /// Has the HSM recover the plaintext of an exported key of the given `class`.
    fn unwrap_outgoing(
        &mut self,
        class: Class,
        wrapped: &[u8],
        wrapping_key: Handle,
        permit: &mut QuorumPermit,
    ) -> Outcome<Zeroizing<Vec<u8>>> {
        let usage = if class == Class::Private { Attribute::Decrypt } else { Attribute::Unwrap };
        let transport_key = self.transport_key(wrapping_key, usage, permit)?;
        self.unwrap_transport(&transport_key, wrapped)
    }

    fn wrap_transport(&mut self, key: &[u8], plaintext: &[u8]) -> Outcome<Vec<u8>> {
        let parameters = Parameters::default();
        let key = WrappingKey::Aes(key);
        Ok(wrap::wrap(TRANSPORT, &parameters, key, plaintext, self.session.random())?)
    }

    fn unwrap_transport(&mut self, key: &[u8], wrapped: &[u8]) -> Outcome<Zeroizing<Vec<u8>>> {
        let parameters = Parameters::default();
        let key = WrappingKey::Aes(key);
        Ok(wrap::unwrap(TRANSPORT, &parameters, key, wrapped, self.session.random())?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::crypto::{curve, random};
    use crate::test_support::{cluster, logged_in};
    use crate::types::ReturnCode;

    #[test]
    fn keys_of_every_class_can_be_imported() {
        let mut session = logged_in(&cluster(), "alice");
        let mut request = session.begin(Operation::Create);
        let mut random = random::from_system().unwrap();
        let pair = PrivateKey::generate_ec(curve::by_id(2).unwrap(), &mut random).unwrap();
        let aes = |length| KeyMaterial::Secret(KeyType::Aes, vec![7; length].into());
        for (class, key_type, material) in [
            (Class::Public, KeyType::Ec, KeyMaterial::Public(pair.public)),
            (Class::Private, KeyType::Ec, KeyMaterial::Private(pair.der)),
            (Class::Secret, KeyType::Aes, aes(16)),
        ] {
            let template = KeyTemplate::initial(class, key_type);
            let handle = request.create_object(material, &template).into_result().unwrap();
            let key = request.describe_key(handle).into_result().unwrap();
            assert_eq!((key.class, key.key_type), (class, key_type));
            assert!(!key.booleans.has(Attribute::Local));
        }
        let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        let refused = request.create_object(aes(17), &template).into_result().unwrap_err();
        assert_eq!(refused.code, ReturnCode::ARGUMENTS_BAD);
    }
}
