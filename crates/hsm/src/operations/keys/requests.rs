//! Key generation and import in the style of `key_mgmt_util`. The caller gives a few options, such
//! as the label, and the HSM chooses most other attributes. Both keys of a pair get the same
//! options.

// This module still supports `KeyOptions::chosen`, whose type is deprecated.
#![allow(deprecated)]

use crate::cluster::settings::Firmware;
use crate::crypto;
use crate::crypto::asymmetric::PublicKey;
use crate::crypto::curve::Curve;
use crate::operations::keys::generate::PairKind;
use crate::operations::keys::import::KeyMaterial;
use crate::operations::keys::new_key::{self, secret_type};
use crate::session::Admitted;
use crate::types::{
    Answer, Attribute, Class, Handle, KeyOptions, KeyPair, KeyTemplate, KeyType, NodeStatus,
    Outcome, ReturnCode, UserId,
};

/// A request for an EC key pair.
#[derive(Clone, Debug)]
pub struct GenerateEccKeyPair {
    /// The elliptic curve to generate the keys on.
    pub curve: &'static Curve,
    /// The label, ID, sharing and other settings for the pair.
    pub options: KeyOptions,
}

/// A request for an RSA key pair.
#[derive(Clone, Debug)]
pub struct GenerateRsaKeyPair {
    /// The modulus size in bits: a multiple of 256 from 1024 (2048 in FIPS mode) to 4096.
    pub modulus_bits: u32,
    /// The public exponent, which must be odd and at least 65537.
    pub exponent: u32,
    /// The label, ID, sharing and other settings for the pair.
    pub options: KeyOptions,
}

/// A request for a DSA key pair.
#[derive(Clone, Debug)]
pub struct GenerateDsaKeyPair {
    /// The size of the prime in bits: 2048 or 3072, or 1024 outside FIPS mode.
    pub modulus_bits: u32,
    /// The label, ID, sharing and other settings for the pair.
    pub options: KeyOptions,
}

/// A request to generate a symmetric key.
#[derive(Clone, Debug)]
pub struct GenerateSymmetricKey {
    /// The numeric key type: 16 (generic secret), 18 (RC4), 21 (Triple DES) or 31 (AES).
    pub key_type: u32,
    /// The length of the key in bytes.
    pub length: u32,
    /// The label, ID, sharing and other settings for the new key.
    pub options: KeyOptions,
}

impl Admitted<'_> {
    /// Generates an EC key pair. See [`Admitted::generate_key_pair`].
    pub fn generate_ecc_key_pair(&mut self, request: &GenerateEccKeyPair) -> Answer<KeyPair> {
        let GenerateEccKeyPair { curve, options } = request;
        let is_offered = self.nodes.settings().vendor.curves().any(|offered| offered == *curve);

        // Reject a curve that the emulated vendor doesn't offer, such as Ed25519 for AWS. Clients
        // that supply their own key attributes in `chosen` are exempt.
        if !is_offered && options.chosen.is_none() {
            return self.answering(|hsm| {
                // A missing login takes precedence over this error.
                hsm.check_crypto_user()?;
                Err(crypto::Error::UnknownAlgorithm.into())
            });
        }
        self.generate_pair_with(PairKind::Ec(curve), options)
    }

    /// Generates an RSA key pair. See [`Admitted::generate_key_pair`].
    pub fn generate_rsa_key_pair(&mut self, request: &GenerateRsaKeyPair) -> Answer<KeyPair> {
        let GenerateRsaKeyPair { modulus_bits, exponent, ref options } = *request;
        self.generate_pair_with(PairKind::Rsa { modulus_bits, exponent }, options)
    }

    /// Generates a DSA key pair. See [`Admitted::generate_key_pair`].
    pub fn generate_dsa_key_pair(&mut self, request: &GenerateDsaKeyPair) -> Answer<KeyPair> {
        let GenerateDsaKeyPair { modulus_bits, ref options } = *request;
        self.generate_pair_with(PairKind::Dsa { modulus_bits }, options)
    }

    /// Generates a secret key, like [`Admitted::generate_key`]. Fails with 0x33 (bad arguments) if
    /// `key_type` isn't a symmetric key type.
    pub fn generate_symmetric_key(&mut self, request: &GenerateSymmetricKey) -> Answer<Handle> {
        let GenerateSymmetricKey { key_type, length, ref options } = *request;
        self.creating(options.minimum_servers, |hsm| match secret_type(key_type) {
            Ok(key_type) => {
                let template = hsm.template(options, Class::Secret, key_type);
                hsm.generate_and_store_secret(key_type, length, &template)
            }
            Err(refusal) => {
                // A missing login takes precedence over an invalid key type.
                hsm.check_crypto_user()?;
                Err(refusal)
            }
        })
    }

    /// Imports a public key, as [`Admitted::create_object`] does.
    pub fn import_public_key(&mut self, key: &PublicKey, options: &KeyOptions) -> Answer<Handle> {
        let template = self.template(options, Class::Public, new_key::key_type(key));
        let outcome = self.store_material(KeyMaterial::Public(key.clone()), &template);
        self.answer_created(outcome, options.minimum_servers)
    }

    fn generate_pair_with(&mut self, kind: PairKind, options: &KeyOptions) -> Answer<KeyPair> {
        let public = self.template(options, Class::Public, kind.key_type());
        let private = self.template(options, Class::Private, kind.key_type());
        let outcome = self.generate_and_store_pair(kind, &public, &private);
        self.answer_created(outcome, options.minimum_servers)
    }

    /// Converts `options` to a template for a key of the given class and type.
    pub(crate) fn template(
        &self,
        options: &KeyOptions,
        class: Class,
        key_type: KeyType,
    ) -> KeyTemplate {
        let is_public = class == Class::Public;
        let mut template = KeyTemplate::initial(class, key_type);
        template.token = !options.session;
        template.shared_with.clone_from(&options.shared_with);
        template.m_value = options.m_value;
        template.manage_m_value = options.m_value;

        // Attributes that the client has chosen itself replace the HSM's defaults.
        if let Some(chosen) = &options.chosen {
            // `hidden` describes a private or secret key.
            let attributes = if is_public { &chosen.public } else { &chosen.hidden };
            template.label.clone_from(&attributes.label);
            template.id.clone_from(&attributes.id);
            template.booleans = attributes.booleans;
            template.modifiable = attributes.modifiable;
            template.manage_m_value = chosen.manage_m_value;
            return template;
        }

        template.label.clone_from(&options.label);
        template.id.clone_from(&options.id);
        if !is_public {
            template.booleans = template
                .booleans
                .with(Attribute::Extractable, options.extractable)
                .with(Attribute::WrapWithTrusted, options.wrap_with_trusted);
        } else if key_type == KeyType::Rsa && self.nodes.settings().firmware == Firmware::Later {
            // Newer firmware has different defaults for RSA public keys.
            template.booleans =
                template.booleans.with(Attribute::Private, true).with(Attribute::Wrap, true);
        }
        template
    }

    /// Runs [`Admitted::check_users`] on the sharing and quorum settings in `options`.
    pub(crate) fn check_options(&self, options: &KeyOptions) -> Outcome<UserId> {
        let manage = options.chosen.as_ref().map_or(0, |chosen| chosen.manage_m_value);
        self.check_users(&options.shared_with, options.m_value.max(manage))
    }

    /// Builds the response to a request that creates keys, including each node's status.
    ///
    /// If the keys were stored on fewer than `minimum_servers` nodes, the return code is
    /// RET_CLUSTER_OPERATION_INCOMPLETE. A minimum larger than the cluster is ignored. So is any
    /// minimum above 1 for a session key, which is stored on just one node.
    pub(crate) fn answer_created<T>(
        &self,
        outcome: Outcome<(T, Vec<NodeStatus>)>,
        minimum_servers: u8,
    ) -> Answer<T> {
        let mut answer = self.answer(outcome);

        let minimum = usize::from(minimum_servers);
        let node_count = answer.status.nodes.as_ref().map_or(0, Vec::len);
        let is_attainable = minimum <= node_count;
        let is_missed = answer.status.successes() < minimum;
        if answer.status.code.is_success() && is_attainable && is_missed {
            answer.status.code = ReturnCode::INCOMPLETE;
        }
        answer
    }

    /// Runs an operation that creates keys, and builds the response. [`Admitted::answer_created`]
    /// explains `minimum_servers`.
    pub(crate) fn creating<T>(
        &mut self,
        minimum_servers: u8,
        operation: impl FnOnce(&mut Self) -> Outcome<(T, Vec<NodeStatus>)>,
    ) -> Answer<T> {
        let outcome = operation(self);
        self.answer_created(outcome, minimum_servers)
    }
}
