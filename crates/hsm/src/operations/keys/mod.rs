//! Operations that create, import, export, modify and delete keys.

mod capacity;
pub mod change_key;
pub mod delete_key;
mod edit;
mod edit_key;
pub mod generate;
pub mod import;
pub mod masked_object;
pub mod new_key;
mod replicate;
pub mod requests;
pub mod set_attribute;
mod share_key;
pub mod store_key;
pub mod unwrap_key;
pub mod unwrap_with_size;
pub mod wrap_header;
pub mod wrap_key;
