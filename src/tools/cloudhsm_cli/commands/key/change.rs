//! The `key set-attribute` command.

use super::Selection;
use crate::tools::cloudhsm_cli::attributes::{self, boolean};
use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::cloudhsm_cli::new_key::key_id;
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
        let name = self.name.as_str();
        attributes::check_name(name)?;
        let row = attributes::BOOLEANS.iter().find(|(boolean, _)| *boolean == name);
        let wanted = row.map(|_| boolean(name, &self.value)).transpose()?;
        let key = context.select(&self.key.filter)?.handle;
        context.approve(self.key.approval.as_deref())?;
        let mut request = context.begin(Operation::Set);
        let answer = match (row.map(|(_, attribute)| *attribute), wanted) {
            (Some(Some(Attribute::Token)), Some(token)) => request.set_token(key, token),
            (Some(Some(attribute)), Some(wanted)) => {
                let wanted = if wanted { "1" } else { "0" };
                request.change_attribute(key, attribute.number(), wanted)
            }
            (Some(None), Some(false)) => request.freeze_key(key),
            (None, _) if name == "label" => {
                request.change_attribute(key, Attribute::Label.number(), &self.value)
            }
            (None, _) if name == "id" => request.change_id(key, &key_id(&self.value)?),
            _ => return Err(attributes::unsettable(name, &self.value)),
        };
        if answer.status.code == ReturnCode::ATTRIBUTE_READ_ONLY {
            return Err(attributes::unsettable(name, &self.value));
        }
        answer.into_result()?;
        done("Attribute set successfully")
    }
}
