//! Creates, finds, modifies and destroys certificates and data objects. These are readable without
//! a login unless they are private.
//!
//! Data objects require standard mode (`KMU_PKCS11=standard`). A certificate can be a session
//! object in standard mode and in Azure's library.

use cryptoki_sys::*;
use kmu_client::lock;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::user::LoginType;
use kmu_hsm::{Admitted, Status, StoredCertificate};

use super::attribute_names;
use super::attribute_tables::{Access, symbol};
use super::call::Call;
use super::certificates::{
    self, attributes_to_store, class_of, is_session_object, is_set, rows, stored_value,
};
use super::error::{Error, Result};
use super::key_check;
use super::log::FRONTEND;
use super::objects::AttributeData;
use super::rules::Rules;
use super::template::{self, TemplateAttribute};
use super::token::Token;

/// Returns the certificates and data objects that are visible to the calling application.
fn all(token: &Token, request: &Admitted<'_>) -> Result<Vec<StoredCertificate>> {
    let mut all = request.certificates().into_result()?;
    all.extend(lock(&token.certificates).all().cloned());
    let is_logged_in = is_logged_in(token);
    if is_logged_in && token.rules.is_standard {
        all.extend(request.private_objects().into_result()?);
    }
    all.retain(|object| is_visible(token, object, is_logged_in));
    Ok(all)
}

fn is_logged_in(token: &Token) -> bool {
    token.role() == Some(LoginType::CryptoUser)
}

fn is_visible(token: &Token, object: &StoredCertificate, is_logged_in: bool) -> bool {
    let has_class = class_of(object) != CKO_DATA || token.rules.is_standard;
    has_class && (is_logged_in || !is_set(object, CKA_PRIVATE))
}

/// Returns the certificates and data objects that match every attribute in `template`.
pub fn find(
    token: &Token,
    request: &Admitted<'_>,
    template: &[TemplateAttribute<'_>],
) -> Result<Vec<Handle>> {
    let mut objects = all(token, request)?;
    objects.retain(|object| template.iter().all(|entry| has_value(object, entry)));
    Ok(objects.into_iter().map(|object| object.handle).collect())
}

fn has_value(object: &StoredCertificate, entry: &TemplateAttribute<'_>) -> bool {
    let value = certificates::read(object, entry.attribute);
    matches!(value, Ok(AttributeData::Known(value)) if value == entry.value)
}

/// Looks up a certificate or data object that the caller is allowed to see.
fn find_object(token: &Token, request: &Admitted<'_>, handle: Handle) -> Result<StoredCertificate> {
    let object = if is_session_object(handle) {
        lock(&token.certificates).find(handle)?.clone()
    } else {
        request.find_certificate(handle).into_result()?
    };

    // Objects that belong to a single user are available only with `KMU_PKCS11=standard`.
    let is_supported = object.is_shared() || token.rules.is_standard;
    if is_visible(token, &object, is_logged_in(token)) && is_supported {
        Ok(object)
    } else {
        Err(Error::CKR_KEY_HANDLE_INVALID)
    }
}

/// Fetches a certificate or data object by handle.
pub fn read(call: Call<'_>, handle: Handle) -> Result<StoredCertificate> {
    let certificate =
        call.on_cluster(Operation::Read, |request| find_object(call.token, request, handle))?;
    if !is_session_object(handle) && certificate.is_shared() && is_set(&certificate, CKA_PRIVATE) {
        FRONTEND.log.warn(
            &"this private object was stored by an earlier version of kmu, so every crypto user \
                 can read it: copy it with C_CopyObject and delete the original",
        );
    }
    Ok(certificate)
}

/// Creates a certificate or a data object.
pub fn create(call: Call<'_>, template: &[TemplateAttribute<'_>]) -> Result<CK_OBJECT_HANDLE> {
    let rules = call.token.rules;
    let class = match template::find(template, CKA_CLASS) {
        Some(entry) => entry.number()?,
        None => CKO_CERTIFICATE,
    };
    let template = &with_defaults(rules, class, template);

    let is_token = match template::find(template, CKA_TOKEN) {
        Some(entry) => entry.boolean()?,
        // Only AWS's and Azure's certificates have no default, and they are token objects.
        None => true,
    };
    call.check_writable(is_token)?;
    if !call.token.stores_certificates {
        return Err(Error::new(CKR_FUNCTION_FAILED, rules.hints.store_certificates));
    }

    for row in rows(class) {
        if row.symbol == symbol::REQUIRED {
            template::check_present(template, row.attribute)?;
        }
    }
    store(call, is_token, &attributes_to_store(class, template, rules)?)
}

/// Adds the library's defaults for the attributes that `template` omits.
fn with_defaults<'a>(
    rules: &Rules,
    class: CK_OBJECT_CLASS,
    template: &[TemplateAttribute<'a>],
) -> Vec<TemplateAttribute<'a>> {
    // Only keys have defaults that depend on which attributes they can have.
    let defaults = rules.defaults.for_class(class, Access::Create, |_| false);

    let mut entries = Vec::new();
    for (attribute, value) in defaults {
        if template::find(template, attribute).is_none() {
            entries.push(TemplateAttribute::from_bool(attribute, value));
        }
    }
    entries.extend_from_slice(template);
    entries
}

/// Stores a new object, in the cluster if `is_token` and otherwise in this process, and returns its
/// object handle.
fn store(call: Call<'_>, is_token: bool, attributes: &[(u32, &[u8])]) -> Result<CK_OBJECT_HANDLE> {
    check_trust(call.token, is_true(attributes, CKA_TRUSTED))?;
    let is_private = is_true(attributes, CKA_PRIVATE);
    if is_private {
        key_check::check_user(call.token)?;
    }

    let handle = if is_token {
        call.on_cluster(Operation::Create, |request| {
            let answer = if is_private {
                request.add_private_object(attributes)
            } else {
                request.add_certificate(attributes)
            };
            answer.into_result().map_err(storage_error)
        })?
    } else {
        lock(&call.token.certificates).add(call.session, attributes)
    };
    Ok(lock(&call.token.objects).object_handle(handle))
}

/// The real library returns `CKR_FUNCTION_FAILED` when its storage is full.
fn storage_error(status: Status) -> Error {
    let error = Error::from(status);
    if error.is_injected { error } else { Error { code: CKR_FUNCTION_FAILED, ..error } }
}

fn is_true(attributes: &[(u32, &[u8])], attribute: CK_ATTRIBUTE_TYPE) -> bool {
    u32::try_from(attribute).is_ok_and(|number| attributes.contains(&(number, &[CK_TRUE])))
}

/// Checks that only a crypto officer creates or changes a trusted certificate.
fn check_trust(token: &Token, is_trusted: bool) -> Result<()> {
    if is_trusted && !token.is_officer() {
        let reason = "only CKU_SO can create, copy or modify a certificate with CKA_TRUSTED";
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
    }
    Ok(())
}

/// Copies a certificate or a data object.
pub fn copy(
    call: Call<'_>,
    handle: Handle,
    template: &[TemplateAttribute<'_>],
) -> Result<CK_OBJECT_HANDLE> {
    let rules = call.token.rules;
    if rules.is_aws() {
        let reason =
            "CloudHSM doesn't support C_CopyObject: read the certificate and create a new one";
        return Err(Error::new(CKR_FUNCTION_NOT_SUPPORTED, reason));
    }

    let mut object = call.token.client.with(|session| {
        find_object(call.token, &session.begin_before_change(call.function), handle)
    })?;
    check_can_copy(rules, &object, template)?;

    // This edits only the value in memory, which is then stored as a new object.
    let changes = attributes_to_store(class_of(&object), template, rules)?;
    object.edit(&changes);
    let is_token = is_set(&object, CKA_TOKEN);
    call.check_writable(is_token)?;
    let attributes: Vec<_> =
        object.attributes.iter().map(|(number, value)| (*number, value.as_slice())).collect();
    store(call, is_token, &attributes)
}

/// Checks that `original` may be copied with the changes in `template`.
fn check_can_copy(
    rules: &Rules,
    original: &StoredCertificate,
    template: &[TemplateAttribute<'_>],
) -> Result<()> {
    if rules.is_azure && !template.is_empty() {
        let reason =
            "Azure's library can't modify a certificate while copying it: pass an empty template";
        return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
    }
    let is_copyable_by_default = rules.is_azure && stored_value(original, CKA_COPYABLE).is_none();
    if !is_copyable_by_default && !is_set(original, CKA_COPYABLE) {
        return Err(Error::new(CKR_ACTION_PROHIBITED, "CKA_COPYABLE is CK_FALSE"));
    }
    Ok(())
}

/// Changes attributes of a certificate or a data object.
pub fn change(call: Call<'_>, handle: Handle, template: &[TemplateAttribute<'_>]) -> Result<()> {
    let is_token = !is_session_object(handle);
    call.check_writable(is_token)?;

    call.on_cluster(Operation::Set, |request| {
        let object = find_if_permitted(call.token, request, handle, CKA_MODIFIABLE)?;
        let class = class_of(&object);

        let immutable = immutable_attributes(call.token.rules, class);
        if let Some(entry) = template.iter().find(|entry| immutable.contains(&entry.attribute)) {
            let reason = format!("{} is read-only", attribute_names::name(entry.attribute));
            return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
        }

        let attributes = attributes_to_store(class, template, call.token.rules)?;
        let is_or_becomes_trusted =
            is_set(&object, CKA_TRUSTED) || is_true(&attributes, CKA_TRUSTED);
        check_trust(call.token, is_or_becomes_trusted)?;
        check_change(call.token, &object, &attributes)?;

        if is_token {
            Ok(request.change_certificate(handle, &attributes).into_result()?)
        } else {
            lock(&call.token.certificates).edit(handle, &attributes)
        }
    })
}

fn immutable_attributes(rules: &Rules, class: CK_OBJECT_CLASS) -> &'static [CK_ATTRIBUTE_TYPE] {
    if class == CKO_DATA {
        &[CKA_CLASS, CKA_TOKEN, CKA_PRIVATE]
    } else if rules.is_azure {
        &[CKA_CLASS, CKA_CERTIFICATE_TYPE]
    } else {
        &[CKA_CLASS, CKA_CERTIFICATE_TYPE, CKA_VALUE, CKA_SUBJECT]
    }
}

/// Rejects a change to `CKA_TOKEN` or `CKA_PRIVATE`, or one that re-enables `CKA_COPYABLE`.
fn check_change(token: &Token, object: &StoredCertificate, changes: &[(u32, &[u8])]) -> Result<()> {
    for (attribute, value) in changes {
        let attribute = CK_ATTRIBUTE_TYPE::from(*attribute);
        let becomes_true = *value == [CK_TRUE];
        if let Some(rule) = violated_rule(token, object, attribute, becomes_true) {
            let reason = format!("{} {rule}", attribute_names::name(attribute));
            return Err(Error::new(CKR_ATTRIBUTE_READ_ONLY, reason));
        }
    }
    Ok(())
}

/// The rule that forbids this change, if any, worded to follow the attribute's name.
fn violated_rule(
    token: &Token,
    object: &StoredCertificate,
    attribute: CK_ATTRIBUTE_TYPE,
    becomes_true: bool,
) -> Option<&'static str> {
    match attribute {
        // Allow this for Azure: Microsoft's sample code sets `CKA_TOKEN` to false on a stored
        // certificate, which remains a token object.
        CKA_TOKEN if token.rules.is_azure && !is_session_object(object.handle) => None,
        CKA_TOKEN | CKA_PRIVATE if becomes_true != is_set(object, attribute) => {
            Some("can be set only when an object is created or copied")
        }
        CKA_COPYABLE if becomes_true && stored_value(object, attribute) == Some(&[CK_FALSE]) => {
            Some("can only be made more restrictive")
        }
        _ => None,
    }
}

/// Deletes a certificate or a data object.
pub fn destroy(call: Call<'_>, handle: Handle) -> Result<()> {
    let is_token = !is_session_object(handle);
    call.check_writable(is_token)?;

    call.on_cluster(Operation::Delete, |request| {
        find_if_permitted(call.token, request, handle, CKA_DESTROYABLE)?;

        if is_token {
            Ok(request.delete_certificate(handle).into_result()?)
        } else {
            lock(&call.token.certificates).delete(handle)
        }
    })?;
    lock(&call.token.objects).forget(handle);
    Ok(())
}

/// Looks up an object, and fails with `CKR_ACTION_PROHIBITED` unless its `attribute` is `CK_TRUE`.
fn find_if_permitted(
    token: &Token,
    request: &Admitted<'_>,
    handle: Handle,
    attribute: CK_ATTRIBUTE_TYPE,
) -> Result<StoredCertificate> {
    let object = find_object(token, request, handle)?;
    if !is_set(&object, attribute) {
        let reason = format!("{} is CK_FALSE", attribute_names::name(attribute));
        return Err(Error::new(CKR_ACTION_PROHIBITED, reason));
    }
    Ok(object)
}
