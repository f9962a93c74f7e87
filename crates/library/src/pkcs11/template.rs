//! Validates and applies the templates that create, copy and modify keys.

use cryptoki_sys::*;
use kmu_cluster_setup::client_file::Level;
use kmu_hsm::attribute::{Attribute, Booleans};
use kmu_hsm::key::Key;
use kmu_hsm::names::{KeyId, Label};
use kmu_hsm::{AttributeTemplate, KeyTemplate};

use super::attribute_names;
use super::attribute_tables::{Access, symbol};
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

/// The two ways to apply a template to an existing key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Edit {
    /// `C_SetAttributeValue`.
    Modify,
    /// `C_CopyObject`.
    Copy,
}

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
        let is_flag = is_settable_flag(self.attribute)
            || matches!(self.attribute, CKA_SIGN_RECOVER | CKA_VERIFY_RECOVER);
        let harmless_value = self.attribute == CKA_EXTRACTABLE;
        is_flag && self.boolean().is_ok_and(|value| value == harmless_value)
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
    for attribute in rules.required(access, kind) {
        check_present(template, attribute)?;
    }

    let mut key = default_key(rules, access, kind)?;
    for entry in template {
        if rules.symbol(access, kind, entry.attribute) != symbol::IGNORED {
            apply(rules, &mut key, entry)?;
        }
    }
    if kind.is_edwards() {
        edwards::set_standard_form(&mut key, template)?;
    }

    check_recover_attributes(rules, access, kind, template, &key)?;
    if let Some(entry) = find(template, CKA_ALWAYS_AUTHENTICATE)
        && entry.boolean()?
    {
        check_can_require_pin(&key)?;
    }
    Ok(key)
}

/// Some libraries accept a "recover" attribute only if it equals its ordinary counterpart.
fn check_recover_attributes(
    rules: &Rules,
    access: Access,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
    key: &KeyTemplate,
) -> Result<()> {
    for (recover, usage) in [(CKA_SIGN_RECOVER, CKA_SIGN), (CKA_VERIFY_RECOVER, CKA_VERIFY)] {
        if let Some(entry) = find(template, recover)
            && rules.symbol(access, kind, recover) == symbol::SAME_AS_USAGE
        {
            check_same_value(key, entry, usage)?;
        }
    }
    Ok(())
}

/// Checks that a template has a required attribute.
pub fn check_present(
    template: &[TemplateAttribute<'_>],
    attribute: CK_ATTRIBUTE_TYPE,
) -> Result<()> {
    if find(template, attribute).is_none() {
        let reason = format!("{} is missing", attribute_names::name(attribute));
        return Err(Error::new(CKR_TEMPLATE_INCOMPLETE, reason));
    }
    Ok(())
}

/// The attributes that a new key has before its template is applied.
fn default_key(rules: &Rules, access: Access, kind: KeyKind) -> Result<KeyTemplate> {
    let mut key = KeyTemplate::new(Booleans::of(&[]));
    key.inherits_history = rules.is_standard;

    let (class, _) = kind.class_and_type();
    let can_have = |attribute| rules.symbol(access, kind, attribute) == symbol::ACCEPTED;
    for (attribute, value) in rules.defaults.for_class(class.number().into(), access, can_have) {
        apply(rules, &mut key, &TemplateAttribute::from_bool(attribute, value))?;
    }
    Ok(key)
}

/// Checks that `entry` has the same value as the key's boolean attribute `other`.
fn check_same_value(
    key: &KeyTemplate,
    entry: &TemplateAttribute<'_>,
    other: CK_ATTRIBUTE_TYPE,
) -> Result<()> {
    let expected = boolean_attribute(other).is_some_and(|flag| key.booleans.has(flag));
    if entry.boolean()? == expected {
        return Ok(());
    }

    let reason = format!(
        "{} must have the same value as {}",
        attribute_names::name(entry.attribute),
        attribute_names::name(other)
    );
    Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason))
}

/// Validates a template for `C_SetAttributeValue` or `C_CopyObject`, and returns the key's
/// resulting attributes.
pub fn change(
    rules: &Rules,
    key: &Key,
    template: &[TemplateAttribute<'_>],
    edit: Edit,
) -> Result<KeyTemplate> {
    check_edit(rules, key, template, edit)?;

    let mut changed = current_attributes(key);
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
    let needs_pin = match find(template, CKA_ALWAYS_AUTHENTICATE) {
        Some(entry) => entry.boolean()?,
        None => extra_attributes::needs_pin(key),
    };
    if needs_pin {
        check_can_require_pin(&changed)?;
    }
    Ok(changed)
}

fn current_attributes(key: &Key) -> KeyTemplate {
    let mut attributes = KeyTemplate::new(key.booleans);
    attributes.token = key.token;
    attributes.modifiable = key.is_modifiable();
    attributes.label = key.label.clone();
    attributes.id = key.id.clone();
    attributes
}

/// Checks that `key` may be edited, and that `template` has only attributes that the edit may set.
fn check_edit(
    rules: &Rules,
    key: &Key,
    template: &[TemplateAttribute<'_>],
    edit: Edit,
) -> Result<()> {
    let kind = rules.kind_of(key).ok_or(Error::CKR_ATTRIBUTE_READ_ONLY)?;
    for entry in template {
        if is_read_only(rules, kind, entry.attribute, edit) {
            let name = attribute_names::name(entry.attribute);
            let reason = format!("{name} is read-only for keys");
            return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
        }
    }

    // Edits have no attribute table of their own, so the one for generating a key applies.
    check(rules, Access::Generate, kind, template)?;
    check_permission(rules, key, edit)?;
    implied_attributes::check_change(template, key)?;

    let modifies_trust = edit == Edit::Modify && find(template, CKA_TRUSTED).is_some();
    if modifies_trust && key.booleans.has(Attribute::Trusted) {
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, "only an officer can change CKA_TRUSTED"));
    }
    Ok(())
}

/// Whether an edit that includes this attribute fails with `CKR_ATTRIBUTE_READ_ONLY`.
fn is_read_only(rules: &Rules, kind: KeyKind, attribute: CK_ATTRIBUTE_TYPE, edit: Edit) -> bool {
    let immutable = match edit {
        Edit::Modify => rules.immutable,
        // A copy may differ from the original in `CKA_TOKEN` and `CKA_PRIVATE`.
        Edit::Copy => &[CKA_CLASS, CKA_KEY_TYPE],
    };
    if immutable.contains(&attribute) {
        return true;
    }

    let key_has_attribute = rules.symbol(Access::Read, kind, attribute) != symbol::UNSUPPORTED;
    rules.is_standard && key_has_attribute && !can_change(attribute)
}

/// Checks that the key's own attributes allow it to be copied or modified.
fn check_permission(rules: &Rules, key: &Key, edit: Edit) -> Result<()> {
    match edit {
        Edit::Copy if !extra_attributes::is_copyable(key) => {
            Err(Error::new(CKR_ACTION_PROHIBITED, "CKA_COPYABLE is CK_FALSE"))
        }
        Edit::Modify if rules.is_standard && !key.is_modifiable() => {
            Err(Error::new(CKR_ACTION_PROHIBITED, "CKA_MODIFIABLE is CK_FALSE"))
        }
        _ => Ok(()),
    }
}

/// Whether an attribute can be modified. Nested templates can't, nor can most attributes that
/// describe the key material or its history.
fn can_change(attribute: CK_ATTRIBUTE_TYPE) -> bool {
    is_settable_flag(attribute)
        || extra_attributes::ALL.contains(&attribute)
        || matches!(attribute, CKA_TOKEN | CKA_MODIFIABLE | CKA_LABEL | CKA_ID)
}

fn is_settable_flag(attribute: CK_ATTRIBUTE_TYPE) -> bool {
    BOOLEANS[..FIRST_READ_ONLY].iter().any(|(known, _)| *known == attribute)
}

/// Checks that a key with `CKA_ALWAYS_AUTHENTICATE` also has `CKA_PRIVATE`.
fn check_can_require_pin(key: &KeyTemplate) -> Result<()> {
    if !key.booleans.has(Attribute::Private) {
        let reason = "CKA_ALWAYS_AUTHENTICATE needs CKA_PRIVATE = CK_TRUE";
        return Err(Error::new(CKR_TEMPLATE_INCONSISTENT, reason));
    }
    Ok(())
}

/// Applies one template attribute to `key`.
fn apply(rules: &Rules, key: &mut KeyTemplate, entry: &TemplateAttribute<'_>) -> Result<()> {
    if entry.attribute == CKA_TRUSTED && entry.boolean()? {
        return Err(entry.invalid("CK_FALSE: only an officer can mark a token key as trusted"));
    }
    if let Some(flag) = boolean_attribute(entry.attribute) {
        key.booleans = key.booleans.with(flag, entry.boolean()?);
        return Ok(());
    }

    let too_long = |_| entry.invalid("no longer than 127 bytes");
    match entry.attribute {
        CKA_TOKEN => key.token = entry.boolean()?,
        CKA_MODIFIABLE => key.modifiable = entry.boolean()?,
        CKA_LABEL => key.label = Label::new(entry.text()?).map_err(too_long)?,
        CKA_WRAP_TEMPLATE => key.wrap_template = nested_template(entry)?,
        CKA_UNWRAP_TEMPLATE => key.unwrap_template = nested_template(entry)?,
        CKA_ID => key.id = KeyId::new(entry.value).map_err(too_long)?,
        attribute if rules.is_standard && extra_attributes::ALL.contains(&attribute) => {
            extra_attributes::apply(key, entry)?;
        }
        _ => {}
    }
    Ok(())
}

/// Parses a nested wrap or unwrap template, which can contain only boolean attributes.
fn nested_template(entry: &TemplateAttribute<'_>) -> Result<AttributeTemplate> {
    let mut template = AttributeTemplate::default();
    for nested in &entry.inner {
        let Some(flag) = boolean_attribute(nested.attribute) else {
            return Err(entry.invalid("a template of CK_BBOOL attributes"));
        };
        template = template.with(flag, nested.boolean()?);
    }
    Ok(template)
}

/// Checks that the unwrapping key's `CKA_UNWRAP_TEMPLATE` is valid for this kind of key, and that
/// `template` doesn't conflict with it.
pub fn check_against(
    rules: &Rules,
    kind: KeyKind,
    template: &[TemplateAttribute<'_>],
    unwrap_template: AttributeTemplate,
) -> Result<()> {
    for (attribute, required_value) in unwrap_template.attributes() {
        // Skip an HSM attribute that has no boolean counterpart in PKCS#11.
        let Some(attribute_type) = boolean_type(attribute) else { continue };
        if !required_value
            && rules.symbol(Access::Unwrap, kind, attribute_type) == symbol::ONLY_TRUE
        {
            let reason = format!(
                "the unwrapping key's CKA_UNWRAP_TEMPLATE sets {} = CK_FALSE, which isn't allowed \
                 for this type of key",
                attribute_names::name(attribute_type)
            );
            return Err(Error::new(CKR_ATTRIBUTE_VALUE_INVALID, reason));
        }

        if let Some(entry) = find(template, attribute_type)
            && entry.boolean().ok() != Some(required_value)
        {
            let reason = format!(
                "{} conflicts with the unwrapping key's CKA_UNWRAP_TEMPLATE",
                attribute_names::name(attribute_type)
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
    let Some(first) = find(before, entry.attribute) else { return Ok(()) };
    if rules.is_standard && first.agrees_with(entry) {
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
    for (index, entry) in template.iter().enumerate() {
        check_repetition(rules, &template[..index], entry)?;
        check_rule(rules, rules.symbol(access, kind, entry.attribute), entry)?;

        let is_consistent = match entry.attribute {
            CKA_CLASS => entry.number()? == CK_ULONG::from(class.number()),
            CKA_KEY_TYPE => rules.key_type(entry.number()?) == kind.type_number(),
            CKA_VALUE_LEN | CKA_MODULUS_BITS => entry.number().is_ok(),
            _ => true,
        };
        if !is_consistent {
            return Err(entry.invalid("consistent with the mechanism"));
        }
    }
    Ok(())
}

/// Checks one entry against its symbol in the attribute tables.
fn check_rule(rules: &Rules, rule: u8, entry: &TemplateAttribute<'_>) -> Result<()> {
    let name = || attribute_names::name(entry.attribute);
    match rule {
        symbol::UNSUPPORTED if entry.is_implied() => {
            let note = "is accepted, although AWS doesn't list it for this type of key";
            FRONTEND.log.write(Level::Info, &format_args!("{} {note}", name()));
            Ok(())
        }
        symbol::UNSUPPORTED => {
            let subject = if rules.is_standard { "the token" } else { "CloudHSM" };
            let reason =
                format!("{subject} doesn't accept {} for this type of key: remove it", name());
            Err(Error::new(rules.unknown_attribute, reason))
        }
        symbol::BAD_ARGUMENT => {
            let reason = format!("Client SDK 3 doesn't accept {} for generic secrets", name());
            Err(Error::new(CKR_ARGUMENTS_BAD, reason))
        }
        symbol::READ_ONLY => {
            let reason = format!("{} is set by the HSM: remove it from the template", name());
            Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason))
        }
        symbol::ONLY_TRUE if !entry.boolean()? => Err(must_be_true(entry)),
        symbol::ONLY_FALSE if entry.value.iter().any(|byte| *byte != 0) => {
            Err(entry.invalid("CK_FALSE or empty for this type of key"))
        }
        _ => Ok(()),
    }
}

fn must_be_true(entry: &TemplateAttribute<'_>) -> Error {
    entry.invalid(match entry.attribute {
        CKA_PRIVATE => "CK_TRUE: CloudHSM requires it even for public keys",
        CKA_SENSITIVE => {
            "CK_TRUE because CloudHSM keys can be wrapped but not read: pass --sensitive to \
             pkcs11-tool. To read key values in a test, set KMU_PKCS11=standard"
        }
        _ => "CK_TRUE",
    })
}
