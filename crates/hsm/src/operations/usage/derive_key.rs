//! Derives a secret key from another key.

use crate::crypto::derivation::Derivation;
use crate::crypto::symmetric;
use crate::operations::keys::new_key::{self, Origin};
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Class, Handle, Key, KeyTemplate, KeyType, Reason};

impl Admitted<'_> {
    /// Derives a secret key of `length` bytes from the `base` key.
    ///
    /// Fails with 0xb8 (use not permitted) if the base key doesn't allow derivation, or 0x33 (bad
    /// arguments) if its type doesn't match the scheme or the scheme can't derive that many bytes.
    /// Also fails if the [`KeyTemplate`] is invalid.
    pub fn derive_key(
        &mut self,
        base: Handle,
        derivation: &Derivation,
        key_type: KeyType,
        length: usize,
        template: &KeyTemplate,
    ) -> Answer<Handle> {
        self.answering(|hsm| {
            hsm.prepare_new_key_event(Action::Derive, template.token);
            let kind = hsm.symmetric_kind(key_type)?;
            let owner = hsm.check_template(template)?;

            let mut permit = hsm.permit();
            let base_key = hsm.key_for(base, Attribute::Derive, &mut permit)?;
            let required_class = match derivation {
                Derivation::Ecdh { .. } => Class::Private,
                Derivation::Counter { .. } => Class::Secret,
            };
            if base_key.key.class != required_class {
                return Err(Reason::OtherType(base).into());
            }

            let mut bytes = derivation.derive(&base_key.material, length)?;
            if key_type == KeyType::Des3 {
                symmetric::set_odd_parity(&mut bytes);
            }

            let check_value = symmetric::check_value(kind, &bytes)?;
            hsm.redeem(&mut permit)?;

            let mut derived =
                new_key::secret(template, owner, Origin::Generated, key_type, check_value, bytes);
            if template.inherits_history {
                inherit_history(&mut derived.key, &base_key.key);
            }
            hsm.create_key(derived)
        })
    }
}

/// Clears LOCAL, and keeps ALWAYS_SENSITIVE and NEVER_EXTRACTABLE only if `base` has them too.
fn inherit_history(key: &mut Key, base: &Key) {
    key.booleans = key.booleans.with(Attribute::Local, false);
    for attribute in [Attribute::AlwaysSensitive, Attribute::NeverExtractable] {
        if !base.booleans.has(attribute) {
            key.booleans = key.booleans.with(attribute, false);
        }
    }
}
