//! Key searches and attribute reads.

pub mod find_key;
pub mod get_attribute;
pub mod get_key_info;
mod read_numbers;
mod read_value;
