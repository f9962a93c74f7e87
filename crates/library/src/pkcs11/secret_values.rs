//! Reads the value of a secret key, or the components of a private key, if the key isn't sensitive.

use cryptoki_sys::*;
use kmu_client::is_withheld;
use kmu_hsm::key::{Class, Key};
use kmu_hsm::token::Service;
use kmu_hsm::{Admitted, Answer};
use zeroize::Zeroizing;

use super::error::Result;

/// The type and value of each secret attribute of a key.
type ExportedValues = Vec<(u32, Zeroizing<Vec<u8>>)>;

/// Caches a key's secret values for one call. The key is exported from the HSM at most once, and
/// not at all if the program asks only for lengths.
pub struct SecretValues<'k> {
    key: &'k Key,
    values: Option<ExportedValues>,
}

impl<'k> SecretValues<'k> {
    pub fn new(key: &'k Key) -> Self {
        Self { key, values: None }
    }

    /// Returns an attribute's value, or `None` if it can't be read. If the value is longer than
    /// `capacity`, only the length of the result is meaningful.
    pub fn read(
        &mut self,
        request: &mut Admitted<'_>,
        attribute: CK_ATTRIBUTE_TYPE,
        capacity: CK_ULONG,
    ) -> Result<Option<Vec<u8>>> {
        let Some(length) = self.length(request, attribute)? else { return Ok(None) };

        // If the value doesn't fit, the caller reports only its length, so zeros can stand in for
        // it. A key that can't leave the HSM gets no such shortcut: the HSM must refuse the export.
        let is_too_long = capacity < length as CK_ULONG;
        if is_too_long && self.key.can_leave_in_clear() {
            return Ok(Some(vec![0; length]));
        }
        Ok(self.export(request, attribute)?.map(Vec::from))
    }

    /// Returns whether an attribute can be read and equals `value`. Comparing requires exporting
    /// the key. A key that needs quorum approval never matches, because the export would use up an
    /// approval that was given for something else.
    pub fn matches(
        &mut self,
        request: &mut Admitted<'_>,
        attribute: CK_ATTRIBUTE_TYPE,
        value: &[u8],
    ) -> Result<bool> {
        let needs_quorum = self.key.m_value > 1 || self.key.m_value_for(Service::ManageKey) > 1;
        if needs_quorum || !self.key.can_leave_in_clear() {
            return Ok(false);
        }

        // An export shows up in the audit log, so compare the lengths first.
        if self.length(request, attribute)? != Some(value.len()) {
            return Ok(false);
        }
        Ok(self.export(request, attribute)? == Some(value))
    }

    /// Returns the length of an attribute's value in bytes, without exporting the key.
    fn length(
        &self,
        request: &Admitted<'_>,
        attribute: CK_ATTRIBUTE_TYPE,
    ) -> Result<Option<usize>> {
        if self.key.class == Class::Secret {
            return Ok(Some(self.key.value_length as usize));
        }

        // A private key has a length for each of its components, such as an RSA prime.
        let Some(lengths) = unless_withheld(request.number_lengths(self.key.handle))? else {
            return Ok(None);
        };
        Ok(find(&lengths, attribute).copied())
    }

    /// Returns a secret attribute's value. The first call exports the key from the HSM and caches
    /// its values.
    fn export(
        &mut self,
        request: &mut Admitted<'_>,
        attribute: CK_ATTRIBUTE_TYPE,
    ) -> Result<Option<&[u8]>> {
        if self.values.is_none() {
            self.values = export_values(request, self.key)?;
        }

        let Some(values) = &self.values else { return Ok(None) };
        Ok(find(values, attribute).map(|value| value.as_slice()))
    }
}

fn export_values(request: &mut Admitted<'_>, key: &Key) -> Result<Option<ExportedValues>> {
    if key.class != Class::Secret {
        return unless_withheld(request.read_numbers(key.handle));
    }
    let value = unless_withheld(request.read_value(key.handle))?;
    Ok(value.map(|value| vec![(CKA_VALUE as u32, value)]))
}

fn find<T>(entries: &[(u32, T)], attribute: CK_ATTRIBUTE_TYPE) -> Option<&T> {
    let entry = entries.iter().find(|(number, _)| CK_ATTRIBUTE_TYPE::from(*number) == attribute);
    entry.map(|(_, value)| value)
}

/// Returns the exported value, or `None` if the HSM denied the export. Other failures are errors.
pub fn unless_withheld<T>(answer: Answer<T>) -> Result<Option<T>> {
    if is_withheld(answer.status.code) { Ok(None) } else { Ok(Some(answer.into_result()?)) }
}

#[cfg(test)]
mod tests {
    use kmu_hsm::Status;
    use kmu_hsm::return_code::ReturnCode;

    use super::*;

    #[test]
    fn storage_failure_is_not_mistaken_for_a_refusal_to_export_the_key() {
        let export = |code| {
            let status = Status { code, nodes: None, detail: None };
            unless_withheld(Answer::<()> { status, value: None })
        };
        assert!(matches!(export(ReturnCode::USE_NOT_PERMITTED), Ok(None)));
        assert!(export(ReturnCode::STORAGE_FAILURE).is_err());
    }
}
