//! Key filters, such as `key-reference=0x80007` or `attr.label=mine`. A key must match every
//! condition.

use std::ops::Range;

use super::attributes::{self, Attributes};
use super::context::Context;
use super::response::Failure;
use crate::shell::input::filters::pair;
use crate::shell::presentation::Persona;
use crate::tools::common::key_name::reference;
use crate::tools::common::key_table::Storage;
use kmu_client::{MIN_HSMS, strip_point_header};
use kmu_cluster_setup::run::journal::Cause;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Key, KeyType, ML_DSA};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{FindKey, Status};

/// The number of search results that `select` asks `find` for. It needs just one key, but the
/// results may include damaged keys, which are skipped afterward.
const SELECTION_LIMIT: usize = 10;

/// The conditions that a key must meet.
#[derive(Default)]
pub struct Filter {
    reference: Option<Handle>,
    attributes: Vec<(String, String)>,
}

/// One page of the keys that match a filter.
pub struct Matches {
    pub handles: Vec<Handle>,
    /// The number of matching keys across all pages.
    pub total: usize,
    /// Whether there are more keys after these.
    pub has_more: bool,
}

impl Matches {
    /// Reduces a complete list of matches to those at the positions in `page`.
    fn into_page(self, page: Range<usize>) -> Self {
        let handles = self.handles.into_iter().take(page.end).skip(page.start).collect();
        Self { handles, total: self.total, has_more: page.end < self.total }
    }
}

/// Whether injected faults can affect a search.
#[derive(Clone, Copy)]
pub enum Faults {
    /// Searching is the command's purpose, as in `key list`.
    Apply,
    /// The search only looks up a key for another operation.
    Skip,
}

struct Search {
    request: FindKey,
    /// False if the request can also return keys that don't match, because some attributes aren't
    /// indexed. Each key must then be decrypted and checked.
    is_exact: bool,
}

impl Filter {
    /// Parses a list of conditions. An empty list matches every key.
    pub fn parse(words: &[String]) -> Result<Self, Failure> {
        let mut filter = Self::default();
        for word in words {
            let Some((name, value)) = pair(word) else {
                return Err(not_a_filter(word));
            };
            if name == "key-reference" {
                filter.reference = Some(handle(value)?);
            } else if let Some(attribute) = name.strip_prefix("attr.") {
                check_condition(attribute, value)?;
                filter.attributes.push((attribute.to_owned(), value.to_owned()));
            } else {
                return Err(not_a_filter(word));
            }
        }
        Ok(filter)
    }

    /// Builds an indexed search for this filter.
    fn search(&self) -> Search {
        if self.reference.is_some() {
            // The reference is the only candidate, so there is nothing to search for.
            return Search { request: empty_search(), is_exact: false };
        }

        let mut search = Search { request: FindKey::default(), is_exact: true };
        for (name, value) in &self.attributes {
            if is_invalid_hexadecimal(name, value) {
                // No key can match.
                return Search { request: empty_search(), is_exact: true };
            }
            let is_indexed = add_condition(&mut search.request, name, value);
            if !is_indexed {
                search.is_exact = false;
            }
        }

        // An attribute such as `curve` narrows the search to one key type. The last one counts.
        if search.request.key_type.is_none() {
            let implied = self.attributes.iter().rev().find_map(|(name, _)| implied_key_type(name));
            search.request.key_type = implied.map(u32::from);
        }
        search
    }

    /// Whether a value has an unclosed quote. Matching quotes were removed during parsing.
    fn has_open_quote(&self) -> bool {
        self.attributes.iter().any(|(_, value)| value.starts_with(['"', '\'']))
    }

    fn matches(&self, key: &Key) -> bool {
        let attributes = Attributes::from_key(key);
        self.attributes.iter().all(|(name, value)| match attributes.text(name) {
            Some(actual) if name == "label" => actual == *value,
            Some(_) if name == "ec-point" => {
                hexadecimal_bytes(value).is_some_and(|point| attributes::is_point_of(key, &point))
            }
            // P-256 has two names, and a key reports only one of them.
            Some(actual) if name == "curve" && value.eq_ignore_ascii_case("secp256r1") => {
                actual == "prime256v1"
            }
            // Hexadecimal digits may be uppercase.
            Some(actual) => actual.eq_ignore_ascii_case(value),
            None => false,
        })
    }
}

/// Whether the attribute `name` needs a hexadecimal value, and `value` isn't one.
fn is_invalid_hexadecimal(name: &str, value: &str) -> bool {
    let takes_bytes = matches!(name, "id" | "check-value" | "modulus" | "ec-point");
    takes_bytes && hexadecimal_bytes(value).is_none()
}

fn not_a_filter(word: &str) -> Failure {
    Failure::new(format!(
        "{word:?} is not a filter. Use key-reference=0xabc or \
         attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE."
    ))
}

fn check_condition(name: &str, value: &str) -> Result<(), Failure> {
    attributes::check_name(name)?;
    if attributes::is_boolean(name) {
        attributes::boolean(name, value)?;
    }
    attributes::check_value(name, value)
}

/// Narrows `request` by one condition. Returns whether the index alone can decide that condition.
fn add_condition(request: &mut FindKey, name: &str, value: &str) -> bool {
    match name {
        "label" => set_once(&mut request.label, Some(value.to_owned())),
        // `token=false` asks for session keys.
        "token" => set_once(&mut request.session, Some(value.eq_ignore_ascii_case("false"))),
        "class" => set_once(&mut request.class, attributes::number(name, value)),
        "key-type" => set_once(&mut request.key_type, attributes::number(name, value)),
        "id" => set_once(&mut request.id, hexadecimal_bytes(value)),
        // The next three narrow the search, but each result must still be checked.
        "check-value" => {
            request.check_value = hexadecimal_bytes(value);
            false
        }
        "modulus" => {
            request.modulus = hexadecimal_bytes(value);
            false
        }
        "ec-point" => {
            // An EC key keeps its point in `modulus`.
            request.modulus = hexadecimal_bytes(value).map(strip_point_header);
            false
        }
        _ => false,
    }
}

/// Sets a field of a search request. Returns false if there is no value, or it replaced another.
fn set_once<T>(field: &mut Option<T>, value: Option<T>) -> bool {
    let Some(value) = value else { return false };
    field.replace(value).is_none()
}

/// The only key type that has the attribute `name`, if there is just one.
fn implied_key_type(name: &str) -> Option<u8> {
    match name {
        "curve" => Some(KeyType::Ec.number()),
        "modulus-size-bits" | "public-exponent" => Some(KeyType::Rsa.number()),
        "mldsa-algorithm" => Some(ML_DSA),
        _ => None,
    }
}

/// Decodes a value that starts with `0x`, in either case.
fn hexadecimal_bytes(value: &str) -> Option<Vec<u8>> {
    let lowercase = value.to_ascii_lowercase();
    if lowercase.starts_with("0x") { attributes::bytes(&lowercase) } else { None }
}

/// Returns a search that matches no keys. It is used for filters that can't match, and when just
/// the response's status is needed, e.g. to count the HSMs that answer.
fn empty_search() -> FindKey {
    FindKey { session: Some(true), class: Some(u32::MAX), ..FindKey::default() }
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
    /// Finds the keys that match `filter` and are visible to the user, oldest first, and returns
    /// those at the positions in `page`. Admins see all token keys.
    pub fn find(
        &mut self,
        filter: &Filter,
        page: Range<usize>,
        faults: Faults,
    ) -> Result<Matches, Failure> {
        let search = filter.search();
        let matches = if search.is_exact {
            self.run_search(filter, &search, page, faults)?
        } else {
            // An inexact search can be split into pages only after its results have been checked.
            self.run_search(filter, &search, 0..usize::MAX, faults)?.into_page(page)
        };

        if matches.total == 0 && filter.has_open_quote() {
            self.console.warn("the filter has an unclosed quote");
        }
        Ok(matches)
    }

    /// Fetches the results of `search` at the positions in `range`, and keeps those that match
    /// `filter`.
    fn run_search(
        &mut self,
        filter: &Filter,
        search: &Search,
        range: Range<usize>,
        faults: Faults,
    ) -> Result<Matches, Failure> {
        let request = match faults {
            Faults::Apply => self.begin(Operation::Find),
            Faults::Skip => self.connection.session().begin_without_fault(),
        };
        let answer = request.find_key_page(&search.request, range.clone());
        let Some(candidates) = answer.value else { return Err(answer.status.into()) };
        // A search needs as many HSMs as a token key does.
        self.check_enough_hsms(Storage::Token, &answer.status, unavailable)?;

        // A key reference is the only candidate. The search then just checked the cluster's state.
        let (handles, total) = match filter.reference {
            Some(handle) => (vec![handle], 1),
            None => (candidates.handles, candidates.total),
        };
        let mut matches = Matches { handles, total, has_more: range.end < total };
        self.remove_mismatches(&mut matches, filter)?;
        Ok(matches)
    }

    /// Drops the keys that don't match `filter`, and lowers the total accordingly.
    fn remove_mismatches(&mut self, matches: &mut Matches, filter: &Filter) -> Result<(), Failure> {
        let matches_every_key = filter.reference.is_none() && filter.attributes.is_empty();
        if matches_every_key {
            return Ok(());
        }

        for handle in std::mem::take(&mut matches.handles) {
            if self.is_match(filter, handle)? {
                matches.handles.push(handle);
            } else {
                matches.total -= 1;
            }
        }
        Ok(())
    }

    /// Whether a key exists, is visible to the user, and has the filter's attributes.
    fn is_match(&mut self, filter: &Filter, handle: Handle) -> Result<bool, Failure> {
        let answer = self.connection.session().begin_without_fault().describe_key(handle);
        match answer.into_result() {
            Ok(key) => Ok(filter.matches(&key)),
            Err(status) if status.code == ReturnCode::INVALID_HANDLE => Ok(false),
            // One damaged key shouldn't fail the whole search, so skip it. It is still an error if
            // the filter selects that key with `key-reference=`.
            Err(status)
                if status.code == ReturnCode::RECORD_DAMAGED && filter.reference.is_none() =>
            {
                self.console.warn(&format!("skipped key {}, which is damaged", reference(handle)));
                Ok(false)
            }
            Err(status) => Err(status.into()),
        }
    }

    /// Finds the only key that matches a filter.
    pub fn select(&mut self, words: &[String]) -> Result<Key, Failure> {
        let matches = self.find(&Filter::parse(words)?, 0..SELECTION_LIMIT, Faults::Skip)?;
        let handle = match matches.handles[..] {
            [only] if matches.total == 1 => only,
            _ => return Err(self.not_one_key(&matches)),
        };

        let answer = self.connection.session().begin_without_fault().describe_key(handle);
        let status = answer.status.clone();
        let key = answer.into_result()?;
        self.check_enough_hsms(Storage::session_if(!key.token), &status, || {
            format!(
                "Key {handle} does not meet the availability requirements - The key must be \
                 available on at least {MIN_HSMS} HSMs before being used."
            )
        })?;
        Ok(key)
    }

    /// The failure for a filter that matches no key, or several. Its hint lists them.
    fn not_one_key(&mut self, matches: &Matches) -> Failure {
        let reason = format!(
            "Key selection criteria matched {} keys. Refine selection criteria to select a single \
             key.",
            matches.total
        );
        if matches.handles.is_empty() {
            return Failure::new(reason).caused_by(Cause::MissingKey);
        }
        // The list is kmu's own addition, so omit it when running as the real tool.
        if self.console.presentation().persona == Persona::RealTool {
            return Failure::new(reason);
        }

        Failure::with_advice(reason, self.selection_advice(matches))
    }

    /// Lists the filter that would select each of the matching keys.
    fn selection_advice(&mut self, matches: &Matches) -> String {
        let mut lines = vec![String::from("to select one of the matching keys, use its filter:")];
        for &handle in &matches.handles {
            let mut line = format!("key-reference={}", reference(handle));
            let answer = self.connection.session().begin_without_fault().describe_key(handle);
            if let Some(key) = answer.value {
                line += &format!("  {} key {:?}", key.class, key.label.as_str());
            }
            lines.push(line);
        }
        if matches.total > matches.handles.len() {
            lines.push(format!("and {} more", matches.total - matches.handles.len()));
        }
        lines.join("\n")
    }

    /// Like `select`, but also requires the key's `usage` attribute to be true.
    pub fn select_for(&mut self, filter: &[String], usage: Attribute) -> Result<Key, Failure> {
        let key = self.select(filter)?;
        if key.booleans.has(usage) {
            return Ok(key);
        }

        let boolean = attributes::BOOLEANS.iter().find(|(_, attribute)| *attribute == Some(usage));
        let name = boolean.map_or("", |(name, _)| name);
        Err(Failure::new(format!(
            "The key {} doesn't allow this: its attribute {name} is false. Its owner can change \
             that with key set-attribute.",
            reference(key.handle)
        )))
    }

    /// Checks that a token key is available on at least two HSMs, unless the key availability check
    /// is disabled. On failure, the error is the message from `reason`, with a hint on disabling
    /// the check.
    fn check_enough_hsms(
        &self,
        storage: Storage,
        status: &Status,
        reason: impl FnOnce() -> String,
    ) -> Result<(), Failure> {
        let advice =
            "to disable this check, set key_availability_check = false in the cluster file";
        let checked = self.connection.client.check_availability(storage == Storage::Token, status);
        checked.map_err(|_| Failure::with_advice(reason(), advice))
    }

    /// Applies the key availability check before a key is created. Session keys are exempt.
    pub fn check_availability(&mut self, storage: Storage) -> Result<(), Failure> {
        let status =
            self.connection.session().begin_without_fault().find_key(&empty_search()).status;
        match status.code {
            ReturnCode::SUCCESS => self.check_enough_hsms(storage, &status, unavailable),
            _ => Err(status.into()),
        }
    }
}

/// Returns the real tool's error message for a failed key availability check, as happens in a
/// cluster with a single HSM.
fn unavailable() -> String {
    format!(
        "Cannot perform the requested key operation as the key must be available on at least \
         {MIN_HSMS} HSMs.\nEither increase the number of HSMs in the cluster, or disable the key \
         availability check."
    )
}
