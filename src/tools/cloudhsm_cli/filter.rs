//! Key filters, such as `key-reference=0x80007` or `attr.label=mine`. A key must match every
//! condition.

use super::attributes::{self, Attributes};
use super::context::Context;
use super::response::{Failure, reference};
use kmu_client::MIN_HSMS;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, Key};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{FindKey, FoundKeys, Status};

/// The conditions that a key must meet.
#[derive(Default)]
pub struct Filter {
    reference: Option<Handle>,
    attributes: Vec<(String, String)>,
}

impl Filter {
    /// Parses the words of a filter. Without words, it matches every key.
    pub fn parse(words: &[String]) -> Result<Self, Failure> {
        let mut filter = Self::default();
        for word in words {
            let condition = attributes::pair(word);
            match condition.map(|(name, value)| (name.strip_prefix("attr."), name, value)) {
                Some((None, "key-reference", value)) => filter.reference = Some(handle(value)?),
                Some((Some(name), _, value)) => {
                    attributes::check_name(name)?;
                    if attributes::BOOLEANS.iter().any(|(boolean, _)| *boolean == name) {
                        attributes::boolean(name, value)?;
                    }
                    attributes::check_value(name, value)?;
                    filter.attributes.push((name.to_owned(), value.to_owned()));
                }
                _ => {
                    return Err(Failure::new(format!(
                        "{word:?} is not a filter. Use key-reference=0xabc or \
                         attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE."
                    )));
                }
            }
        }
        Ok(filter)
    }

    /// The conditions that the cluster can check itself, which is faster.
    fn request(&self) -> FindKey {
        let text = |name: &str| {
            let found = self.attributes.iter().find(|(actual, _)| actual == name);
            found.map(|(_, value)| value.clone())
        };
        let class = |class: Class| u32::from(class.number());
        FindKey {
            label: text("label"),
            class: match text("class").as_deref() {
                Some("public-key") => Some(class(Class::Public)),
                Some("private-key") => Some(class(Class::Private)),
                Some("secret-key") => Some(class(Class::Secret)),
                _ => None,
            },
            ..FindKey::default()
        }
    }

    /// Whether a value begins with a quote, and doesn't end with it.
    fn has_open_quote(&self) -> bool {
        self.attributes.iter().any(|(_, value)| value.starts_with(['"', '\'']))
    }

    fn matches(&self, key: &Key) -> bool {
        let attributes = Attributes::of(key);
        let matches = |(name, value): &(String, String)| match attributes.text(name) {
            Some(actual) if name == "label" => actual == *value,
            // Hexadecimal numbers can have capital letters.
            Some(actual) => actual.eq_ignore_ascii_case(value),
            None => false,
        };
        self.reference.is_none_or(|reference| key.handle == reference)
            && self.attributes.iter().all(matches)
    }
}

/// Parses a key reference, hexadecimal or decimal.
fn handle(text: &str) -> Result<Handle, Failure> {
    let number = match text.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16),
        None => text.parse(),
    };
    number.map(Handle).map_err(|_| {
        Failure::new(format!("{text:?} is not a key reference. Use a number such as 0x80007."))
    })
}

impl Context<'_> {
    /// Finds the keys that match the filter and are visible to the user, oldest first. Officers see
    /// all keys. Faults apply only if the command `lists` keys.
    pub fn find(&mut self, filter: &Filter, lists: bool) -> Result<Vec<Handle>, Failure> {
        let is_admin = self.is_admin();
        let request = match lists {
            true => self.begin(Operation::Find),
            false => self.connection.session().begin_without_fault(),
        };
        let (handles, status) = if is_admin {
            let found = request.find_all_keys(0);
            let handles = found
                .value
                .map(|FoundKeys { keys, .. }| keys.into_iter().map(|(handle, _)| handle).collect());
            (handles, found.status)
        } else {
            let found = request.find_key(&filter.request());
            (found.value, found.status)
        };
        let Some(handles) = handles else { return Err(status.into()) };
        self.check_status(true, &status, unavailable)?;
        if filter.reference.is_none() && filter.attributes.is_empty() {
            return Ok(handles);
        }
        let request = self.connection.session().begin_without_fault();
        let matches = |handle: &Handle| {
            filter.reference.is_none_or(|reference| reference == *handle)
                && request.describe_key(*handle).value.is_some_and(|key| filter.matches(&key))
        };
        let found: Vec<_> = handles.into_iter().filter(matches).collect();
        if found.is_empty() && filter.has_open_quote() {
            self.console.warn("the filter has an unclosed quote");
        }
        Ok(found)
    }

    /// Finds the only key that matches a filter.
    pub fn select(&mut self, words: &[String]) -> Result<Key, Failure> {
        let found = self.find(&Filter::parse(words)?, false)?;
        let [handle] = found.as_slice() else {
            return Err(Failure::new(format!(
                "Key selection criteria matched {} keys. Refine selection criteria to select a \
                 single key.",
                found.len()
            )));
        };
        let answer = self.connection.session().begin_without_fault().describe_key(*handle);
        let status = answer.status.clone();
        let key = answer.into_result()?;
        self.check_status(key.token, &status, || {
            format!(
                "Key {handle} does not meet the availability requirements - The key must be \
                 available on at least {MIN_HSMS} HSMs before being used."
            )
        })?;
        Ok(key)
    }

    /// Finds the only key that matches a filter. Its attribute `ability` must be true.
    pub fn select_for(&mut self, filter: &[String], usage: Attribute) -> Result<Key, Failure> {
        let key = self.select(filter)?;
        if key.booleans.has(usage) {
            return Ok(key);
        }
        let name =
            attributes::BOOLEANS.iter().find(|row| row.1 == Some(usage)).map_or("", |row| row.0);
        Err(Failure::new(format!(
            "The key {} doesn't allow this: its attribute {name} is false. Its owner can change \
             that with key set-attribute.",
            reference(key.handle)
        )))
    }

    /// Checks the status of a request for a key, which must be on two HSMs if it stays. `reason` is the
    /// refusal in the real tool's words, to which this adds how to turn the check off.
    fn check_status(
        &self,
        is_token_key: bool,
        status: &Status,
        reason: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        let advice =
            "to disable this check, set key_availability_check = false in the cluster file";
        let checked = self.connection.client.check_availability(is_token_key, status);
        checked.map_err(|_| Failure::advised(reason(), advice))
    }

    /// Checks that a new key can be copied to two HSMs.
    pub fn check_availability(&mut self, is_session_key: bool) -> Result<(), Failure> {
        let nothing = FindKey { session: Some(true), ..FindKey::default() };
        let status = self.connection.session().begin_without_fault().find_key(&nothing).status;
        match status.code {
            ReturnCode::SUCCESS => self.check_status(!is_session_key, &status, unavailable),
            _ => Err(status.into()),
        }
    }
}

/// The first error that users of a cluster with one HSM see.
fn unavailable() -> String {
    format!(
        "Cannot perform the requested key operation as the key must be available on at least {MIN_HSMS} \
         HSMs.\nEither increase the number of HSMs in the cluster, or disable the key availability check."
    )
}
