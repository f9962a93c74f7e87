//! The `key list` command.

use std::num::NonZeroUsize;

use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::cloudhsm_cli::described_key::{DescribedKey, unless_deleted};
use crate::tools::cloudhsm_cli::filter::{Faults, Filter};
use kmu_hsm::names::Handle;

#[derive(Args)]
pub struct ListKeys {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select matching key(s) to list
    #[arg(long, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,

    /// Maximum number of items to return in the response. If the total number of items is greater, a token is provided to request the next set of items
    #[arg(long, default_value = "10")]
    max_items: NonZeroUsize,

    /// The token of the next set of items, from a previous response
    #[arg(long)]
    starting_token: Option<String>,

    /// If included, prints all attributes and key information for each matched key. By default each matched key only displays its key-reference and label attribute
    #[arg(short, long)]
    verbose: bool,
}

#[derive(Serialize)]
struct KeyPage {
    matched_keys: Vec<Matched>,
    total_key_count: usize,
    returned_key_count: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_token: Option<String>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Matched {
    Whole(Box<DescribedKey>),
    #[serde(rename_all = "kebab-case")]
    Brief {
        key_reference: String,
        attributes: LabelOnly,
    },
}

#[derive(Serialize)]
struct LabelOnly {
    label: String,
}

impl ListKeys {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let start = self.start_position()?;
        let end = self.max_items.get().saturating_add(start);
        let page = context.find(&Filter::parse(&self.filter)?, start..end, Faults::Apply)?;

        // An admin gets just each key's handle (`key-reference`) and label, even with `--verbose`.
        let matched_keys = if self.verbose && !context.is_admin() {
            let keys = context.describe(&page.handles)?;
            keys.into_iter().map(|key| Matched::Whole(Box::new(key))).collect()
        } else {
            describe_briefly(context, &page.handles)?
        };

        success(KeyPage {
            returned_key_count: matched_keys.len(),
            matched_keys,
            total_key_count: page.total,
            next_token: if page.has_more { Some(end.to_string()) } else { None },
        })
    }

    /// The position among all matches of the page's first key.
    fn start_position(&self) -> Result<usize, Failure> {
        let Some(token) = &self.starting_token else { return Ok(0) };
        token.parse().map_err(|_| {
            Failure::new(format!("{token:?} is not the next_token of an earlier answer."))
        })
    }
}

fn describe_briefly(
    context: &mut Context<'_>,
    handles: &[Handle],
) -> Result<Vec<Matched>, Failure> {
    let request = context.connection.session().begin_without_fault();
    let mut keys = Vec::new();
    for &handle in handles {
        let Some(key) = unless_deleted(request.describe_key(handle))? else { continue };
        let attributes = LabelOnly { label: key.label.as_str().to_owned() };
        keys.push(Matched::Brief { key_reference: reference(handle), attributes });
    }
    Ok(keys)
}
