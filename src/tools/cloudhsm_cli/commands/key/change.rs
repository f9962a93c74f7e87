//! The `key set-attribute` command.

use super::Selection;
use crate::tools::cloudhsm_cli::attributes::{self, boolean};
use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::cloudhsm_cli::new_key::key_id;
use kmu_hsm::Reason;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::return_code::ReturnCode;

#[derive(Args)]
pub struct SetAttribute {
    #[command(flatten)]
    key: Selection,

    /// Name of attribute to be set
    #[arg(long, value_name = "KEY_ATTRIBUTE")]
    name: String,

    /// Attribute value to be set
    #[arg(long, value_name = "KEY_ATTRIBUTE_VALUE")]
    value: String,
}

impl SetAttribute {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let change = Change::parse(&self.name, &self.value)?;
        let key = context.select(&self.key.filter)?.handle;
        context.approve(self.key.approval.as_deref())?;

        let mut request = context.begin(Operation::Set);
        let answer = match change {
            Change::Label => request.change_attribute(key, Attribute::Label.number(), &self.value),
            Change::Id => request.change_id(key, &key_id(&self.value)?),
            Change::Boolean(Attribute::Token, value) => request.set_token(key, value),
            Change::Boolean(Attribute::Extractable, false) => {
                let answer = request.clear_extractable(key);
                if answer.status.reason() == Some(Reason::FirstType) {
                    let failure = attributes::unsettable(&self.name, &self.value);
                    return Err(failure.advising("only hsm2m.medium can change this attribute"));
                }
                answer
            }
            Change::Boolean(attribute, value) => {
                request.change_attribute(key, attribute.number(), if value { "1" } else { "0" })
            }
            Change::Freeze => request.freeze_key(key),
            Change::Unsettable => return Err(attributes::unsettable(&self.name, &self.value)),
        };

        if answer.status.code == ReturnCode::ATTRIBUTE_READ_ONLY {
            return Err(attributes::unsettable(&self.name, &self.value));
        }
        let sets_trusted = matches!(change, Change::Boolean(Attribute::Trusted, _));
        if sets_trusted && answer.status.code == ReturnCode::INVALID_USER_TYPE {
            return Err(Failure::from(answer.status).advising(attributes::TRUSTED_ADVICE));
        }
        answer.into_result()?;
        done("Attribute set successfully")
    }
}

/// The change that `--name` and `--value` ask for.
enum Change {
    Label,
    Id,
    Boolean(Attribute, bool),
    /// Sets `modifiable` to false, which can't be undone.
    Freeze,
    /// A change that no key allows. Errors in the filter and the approvals are reported first.
    Unsettable,
}

impl Change {
    fn parse(name: &str, value: &str) -> Result<Self, Failure> {
        attributes::check_name(name)?;
        if let Some(attribute) = attributes::hsm_boolean(name) {
            return Ok(Self::Boolean(attribute, boolean(name, value)?));
        }

        Ok(match name {
            "label" => Self::Label,
            "id" => Self::Id,
            "modifiable" => {
                let is_modifiable = boolean(name, value)?;
                // This attribute can only be turned off.
                if is_modifiable { Self::Unsettable } else { Self::Freeze }
            }
            _ => Self::Unsettable,
        })
    }
}
