//! Validates and applies the templates that create, copy and modify keys.

use cryptoki_sys::*;
use kmu_cluster_setup::client_file::Level;
use kmu_hsm::attribute::{Attribute, Booleans};
use kmu_hsm::key::Key;
use kmu_hsm::names::{KeyId, Label};
use kmu_hsm::{AttributeTemplate, KeyTemplate};

use super::attribute_names;
use super::attribute_tables::Access;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::log::FRONTEND;
use super::rules::Rules;
pub use super::template_attribute::{TemplateAttribute, boolean, find};
use super::{edwards, extra_attributes, implied_attributes};

/// Maps the boolean PKCS#11 attributes of keys to the cluster's attributes.
const BOOLEANS: [(CK_ATTRIBUTE_TYPE, Attribute); 16] = [
    (CKA_PRIVATE, Attribute::Private),
    (CKA_ENCRYPT, Attribute::Encrypt),
    (CKA_DECRYPT, Attribute::Decrypt),
    (CKA_WRAP, Attribute::Wrap),
    (CKA_UNWRAP, Attribute::Unwrap),
    (CKA_SIGN, Attribute::Sign),
    (CKA_VERIFY, Attribute::Verify),
    (CKA_DERIVE, Attribute::Derive),
    (CKA_SENSITIVE, Attribute::Sensitive),
    (CKA_EXTRACTABLE, Attribute::Extractable),
    (CKA_DESTROYABLE, Attribute::Destroyable),
    (CKA_TRUSTED, Attribute::Trusted),
    (CKA_WRAP_WITH_TRUSTED, Attribute::WrapWithTrusted),
    (CKA_LOCAL, Attribute::Local),
    (CKA_ALWAYS_SENSITIVE, Attribute::AlwaysSensitive),
    (CKA_NEVER_EXTRACTABLE, Attribute::NeverExtractable),
];

/// The position of the first attribute in [`BOOLEANS`] that only the HSM sets.
const FIRST_READ_ONLY: usize = 13;

/// Converts one of the HSM's boolean attributes to its `CKA_*` type.
pub fn boolean_type(attribute: Attribute) -> Option<CK_ATTRIBUTE_TYPE> {
    BOOLEANS.iter().find(|(_, known)| *known == attribute).map(|(number, _)| *number)
}

/// Converts a `CKA_*` type to the HSM's boolean attribute, if there is one.
pub fn boolean_attribute(number: CK_ATTRIBUTE_TYPE) -> Option<Attribute> {
    BOOLEANS.iter().find(|(known, _)| *known == number).map(|(_, attribute)| *attribute)
}

impl TemplateAttribute<'_> {
    /// Returns true if this entry is harmless for a key type that lacks the attribute.
    ///
    /// An entry is harmless if it turns a settable flag off, such as `CKA_SIGN = CK_FALSE` on a
    /// public key. For `CKA_EXTRACTABLE`, the harmless value is `CK_TRUE`, because public keys are
    /// always extractable.
    fn is_implied(&self) -> bool {
        let is_use = BOOLEANS[..FIRST_READ_ONLY].iter().any(|(known, _)| *known == self.attribute)
            || matches!(self.attribute, CKA_SIGN_RECOVER | CKA_VERIFY_RECOVER);
        is_use && self.boolean().ok() == Some(self.attribute == CKA_EXTRACTABLE)
    }
}

/// Validates the template for a new key, and fills in the library's defaults.
pub fn read(
    rules: &Rules,
    access: Access,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
) -> Result<KeyTemplate> {
    check(rules, access, kind, template)?;
    let missing = |required: &CK_ATTRIBUTE_TYPE| find(template, *required).is_none();
    if let Some(attribute) = rules.required(access, kind).find(missing) {
        let reason = format!("{} is missing", attribute_names::name(attribute));
        return Err(Error::new(CKR_TEMPLATE_INCOMPLETE, reason));
    }
    let (class, _) = kind.class_and_type();
    let mut key = KeyTemplate::new(Booleans::of(&[]));
    key.inherits_history = rules.is_standard;
    let can_have = |attribute| rules.symbol(access, kind, attribute) == b'+';
    for default in rules.defaults.for_class(class.number().into(), access, can_have) {
        apply(rules, &mut key, &TemplateAttribute::from_bool(default))?;
    }
    let counts =
        |entry: &&TemplateAttribute<'_>| rules.symbol(access, kind, entry.attribute) != b'i';
    template.iter().filter(counts).try_for_each(|entry| apply(rules, &mut key, entry))?;
    if kind.is_edwards() {
        edwards::set_standard_form(&mut key, template)?;
    }
    for (recover, usage) in [(CKA_SIGN_RECOVER, CKA_SIGN), (CKA_VERIFY_RECOVER, CKA_VERIFY)] {
        let value = boolean_attribute(usage).is_some_and(|usage| key.booleans.has(usage));
        if let Some(entry) = find(template, recover)
            && rules.symbol(access, kind, recover) == b'='
            && entry.boolean()? != value
        {
            let [recover, usage] = [recover, usage].map(attribute_names::name);
            let reason = format!("{recover} must have the same value as {usage}");
            return Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason));
        }
    }
    check_always_authenticate(&key, false, template)?;
    Ok(key)
}

/// Validates a template for `C_SetAttributeValue` or `C_CopyObject`, and returns the key's
/// resulting attributes.
pub fn change(
    rules: &Rules,
    key: &Key,
    template: &[TemplateAttribute<'_>],
    is_copy: bool,
) -> Result<KeyTemplate> {
    // A copy may differ from the original in `CKA_TOKEN` and `CKA_PRIVATE`.
    let immutable = if is_copy { &[CKA_CLASS, CKA_KEY_TYPE] } else { rules.immutable };
    let kind = rules.kind_of(key).ok_or(Error::CKR_ATTRIBUTE_READ_ONLY)?;
    let is_immutable = |attribute| {
        let has_it = rules.symbol(Access::Read, kind, attribute) != b'-';
        immutable.contains(&attribute) || rules.is_standard && has_it && !can_change(attribute)
    };
    if let Some(entry) = template.iter().find(|entry| is_immutable(entry.attribute)) {
        let reason = format!("{} is read-only for keys", attribute_names::name(entry.attribute));
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
    }
    check(rules, Access::Generate, kind, template)?;
    let (permission, is_permitted) = match is_copy {
        true => ("CKA_COPYABLE", extra_attributes::is_copyable(key)),
        false => ("CKA_MODIFIABLE", key.is_modifiable() || !rules.is_standard),
    };
    if !is_permitted {
        return Err(Error::new(CKR_ACTION_PROHIBITED, format!("{permission} is CK_FALSE")));
    }
    implied_attributes::check_change(template, key)?;
    if !is_copy && key.booleans.has(Attribute::Trusted) && find(template, CKA_TRUSTED).is_some() {
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, "only an officer can change CKA_TRUSTED"));
    }
    let mut changed = KeyTemplate::new(key.booleans);
    (changed.token, changed.modifiable) = (key.token, key.is_modifiable());
    (changed.label, changed.id) = (key.label.clone(), key.id.clone());
    for entry in template {
        extra_attributes::check_change(key, entry)?;
        apply(rules, &mut changed, entry)?;
    }
    if rules.is_standard && changed.modifiable && !key.is_modifiable() {
        return Err(Error::new(
            CKR_ATTRIBUTE_READ_ONLY,
            "CKA_MODIFIABLE can't be changed back to CK_TRUE",
        ));
    }
    check_always_authenticate(&changed, extra_attributes::needs_pin(key), template)?;
    Ok(changed)
}

/// Whether an attribute can be modified. Nested templates can't, nor can most attributes that
/// describe the key material or its history.
fn can_change(attribute: CK_ATTRIBUTE_TYPE) -> bool {
    BOOLEANS[..FIRST_READ_ONLY].iter().any(|(known, _)| *known == attribute)
        || extra_attributes::ALL.contains(&attribute)
        || matches!(attribute, CKA_TOKEN | CKA_MODIFIABLE | CKA_LABEL | CKA_ID)
}

/// Checks that a key with `CKA_ALWAYS_AUTHENTICATE` also has `CKA_PRIVATE`.
fn check_always_authenticate(
    key: &KeyTemplate,
    was_required: bool,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    let is_required =
        find(template, CKA_ALWAYS_AUTHENTICATE).map(TemplateAttribute::boolean).transpose()?;
    if is_required.unwrap_or(was_required) && !key.booleans.has(Attribute::Private) {
        let reason = "CKA_ALWAYS_AUTHENTICATE needs CKA_PRIVATE = CK_TRUE";
        return Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason));
    }
    Ok(())
}

/// Applies one template attribute to `key`.
fn apply(rules: &Rules, key: &mut KeyTemplate, entry: &TemplateAttribute<'_>) -> Result<()> {
    let too_long = |_| entry.invalid("no longer than 127 bytes");
    match (entry.attribute, boolean_attribute(entry.attribute)) {
        (CKA_TRUSTED, _) if entry.boolean()? => {
            return Err(entry.invalid("CK_FALSE: only an officer can mark a token key as trusted"));
        }
        (_, Some(attribute)) => key.booleans = key.booleans.with(attribute, entry.boolean()?),
        (CKA_TOKEN, _) => key.token = entry.boolean()?,
        (CKA_MODIFIABLE, _) => key.modifiable = entry.boolean()?,
        (CKA_LABEL, _) => key.label = Label::new(entry.text()?).map_err(too_long)?,
        (CKA_WRAP_TEMPLATE, _) => key.wrap_template = inner(entry)?,
        (CKA_UNWRAP_TEMPLATE, _) => key.unwrap_template = inner(entry)?,
        (CKA_ID, _) => key.id = KeyId::new(entry.value).map_err(too_long)?,
        (attribute, _) if rules.is_standard && extra_attributes::ALL.contains(&attribute) => {
            extra_attributes::apply(key, entry)?;
        }
        _ => {}
    }
    Ok(())
}

/// Parses a nested wrap or unwrap template, which can contain only boolean attributes.
fn inner(entry: &TemplateAttribute<'_>) -> Result<AttributeTemplate> {
    entry.inner.iter().try_fold(AttributeTemplate::default(), |template, inner| {
        let attribute = boolean_attribute(inner.attribute)
            .ok_or_else(|| entry.invalid("a template of CK_BBOOL attributes"))?;
        Ok(template.with(attribute, inner.boolean()?))
    })
}

/// Checks that the unwrapping key's `CKA_UNWRAP_TEMPLATE` is valid for this kind of key, and that
/// `template` doesn't conflict with it.
pub fn check_against(
    rules: &Rules,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
    unwrap_template: AttributeTemplate,
) -> Result<()> {
    for (attribute, value) in unwrap_template.attributes() {
        let Some(number) = boolean_type(attribute) else { continue };
        if !value && rules.symbol(Access::Unwrap, kind, number) == b'1' {
            let reason = format!(
                "the unwrapping key's CKA_UNWRAP_TEMPLATE sets {} = CK_FALSE, which isn't allowed \
                 for this type of key",
                attribute_names::name(number)
            );
            return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, reason));
        }
        if find(template, number).is_some_and(|entry| entry.boolean().ok() != Some(value)) {
            let reason = format!(
                "{} conflicts with the unwrapping key's CKA_UNWRAP_TEMPLATE",
                attribute_names::name(number)
            );
            return Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason));
        }
    }
    Ok(())
}

/// Checks that `entry` doesn't repeat an attribute in `before`. With `KMU_PKCS11=standard`, a
/// repeat with the same value is allowed, as in the PKCS#11 specification.
pub fn check_repetition(
    rules: &Rules,
    before: &[TemplateAttribute<'_>],
    entry: &TemplateAttribute<'_>,
) -> Result<()> {
    let is_allowed = |first: &TemplateAttribute<'_>| rules.is_standard && first.agrees_with(entry);
    if find(before, entry.attribute).is_none_or(is_allowed) {
        return Ok(());
    }
    let reason =
        format!("{} appears twice in the template", attribute_names::name(entry.attribute));
    Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason))
}

/// Checks each attribute of a template against the library's attribute tables.
fn check(
    rules: &Rules,
    access: Access,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    let (class, _) = kind.class_and_type();
    for (at, entry) in template.iter().enumerate() {
        let name = || attribute_names::name(entry.attribute);
        check_repetition(rules, &template[..at], entry)?;
        match rules.symbol(access, kind, entry.attribute) {
            b'-' if entry.is_implied() => FRONTEND.log.write(
                Level::Info,
                &format_args!(
                    "{} is accepted, although AWS doesn't list it for this type of key",
                    name()
                ),
            ),
            b'a' => {
                let reason = format!("Client SDK 3 doesn't accept {} for generic secrets", name());
                return Err(Error::new(CKR_ARGUMENTS_BAD, reason));
            }
            b'-' => {
                let who = if rules.is_standard { "the token" } else { "CloudHSM" };
                let reason =
                    format!("{who} doesn't accept {} for this type of key: remove it", name());
                return Err(Error::new(rules.unknown_attribute, reason));
            }
            b'r' => {
                let reason = format!("{} is set by the HSM: remove it from the template", name());
                return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
            }
            b'1' if !entry.boolean()? => {
                let expected = match entry.attribute {
                    CKA_PRIVATE => "CK_TRUE: CloudHSM requires it even for public keys",
                    CKA_SENSITIVE => {
                        "CK_TRUE because CloudHSM keys can be wrapped but not read: pass \
                         --sensitive to pkcs11-tool. To read key values in a test, set \
                         KMU_PKCS11=standard"
                    }
                    _ => "CK_TRUE",
                };
                return Err(entry.invalid(expected));
            }
            b'0' if entry.value.iter().any(|byte| *byte != 0) => {
                return Err(entry.invalid("CK_FALSE or empty for this type of key"));
            }
            _ => {}
        }
        let fits = match entry.attribute {
            CKA_CLASS => entry.number()? == CK_ULONG::from(class.number()),
            CKA_KEY_TYPE => rules.key_type(entry.number()?) == kind.type_number(),
            CKA_VALUE_LEN | CKA_MODULUS_BITS => entry.number().is_ok(),
            _ => true,
        };
        if !fits {
            return Err(entry.invalid("consistent with the mechanism"));
        }
    }
    Ok(())
}
