//! The command table. Each command's file declares its flags and help, and sends its requests.
//! `dispatch` runs a line, and `output` renders the replies.

mod approve_token;
mod create_public_key;
mod delete_key;
mod dispatch;
mod error2string;
mod export_private_key;
mod export_public_key;
mod export_symmetric_key;
mod failure_hints;
mod fake_pem;
mod find_key;
mod find_single_key;
mod finish;
mod generate_dsa_key_pair;
mod generate_ecc_key_pair;
mod generate_password_based_key;
mod generate_rsa_key_pair;
mod generate_symmetric_key;
mod get_attribute;
mod get_cert;
mod get_hsm_information;
mod get_key_info;
mod host_wrap;
mod import_export;
mod import_private_key;
mod import_public_key;
mod import_symmetric_key;
mod key_flags;
mod list_attributes;
mod list_ecc_curve_ids;
mod list_users;
mod login_hsm;
mod login_status;
mod logout_hsm;
mod masked_object;
mod new_key_flags;
mod output_file;
mod prelude;
mod set_attribute;
mod sign;
mod tokens;
mod unknown;
mod unsupported;
mod unwrap_key;
mod unwrap_key_with_size;
mod wrap_key;

pub use dispatch::run;
pub use unknown::{advice_for, nearest_name};
pub use unsupported::{is_unsupported, unsupported};

use crate::shell::input::words::asks_for_help;
use crate::tools::key_mgmt_util::language::Command;

/// Every command, in the order that the help table lists them.
pub static COMMANDS: &[&Command] = &[
    &get_hsm_information::HSM,
    &get_hsm_information::PARTITION,
    &list_users::COMMAND,
    &login_status::COMMAND,
    &login_hsm::COMMAND,
    &logout_hsm::COMMAND,
    &tokens::GET,
    &tokens::DELETE,
    &approve_token::COMMAND,
    &tokens::LIST,
    &generate_rsa_key_pair::COMMAND,
    &generate_dsa_key_pair::COMMAND,
    &generate_ecc_key_pair::COMMAND,
    &generate_password_based_key::COMMAND,
    &generate_symmetric_key::COMMAND,
    &create_public_key::COMMAND,
    &import_public_key::COMMAND,
    &export_public_key::COMMAND,
    &import_private_key::COMMAND,
    &export_private_key::COMMAND,
    &import_symmetric_key::COMMAND,
    &export_symmetric_key::COMMAND,
    &wrap_key::COMMAND,
    &unwrap_key::COMMAND,
    &unwrap_key_with_size::COMMAND,
    &delete_key::COMMAND,
    &set_attribute::COMMAND,
    &get_key_info::COMMAND,
    &find_key::COMMAND,
    &find_single_key::COMMAND,
    &get_attribute::COMMAND,
    &get_cert::COMMAND,
    &masked_object::INSERT,
    &masked_object::EXTRACT,
    &sign::SIGN,
    &sign::VERIFY,
    &host_wrap::WRAP_UNWRAP,
    &host_wrap::UNWRAP_PKCS8,
    &error2string::COMMAND,
    &fake_pem::GET,
    &fake_pem::IS_VALID,
    &list_attributes::COMMAND,
    &list_ecc_curve_ids::COMMAND,
];

pub fn find(name: &str) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| command.names.contains(&name)).copied()
}

/// The names of the built-in commands, which aren't in `COMMANDS`.
pub const BUILT_IN_COMMANDS: [&str; 3] = ["exit", "help", "quit"];

/// Whether the command `name` ends the session.
pub fn is_exit(name: &str) -> bool {
    matches!(name, "exit" | "quit")
}

/// Returns true if `word` names a built-in command: `exit`, `quit`, `help` or an alias of `help`.
pub fn is_built_in_command(word: &str) -> bool {
    // Aliases such as `?` are kept out of `BUILT_IN_COMMANDS` so that tab completion doesn't offer
    // them.
    BUILT_IN_COMMANDS.contains(&word) || asks_for_help(word)
}

#[cfg(test)]
mod tests;
