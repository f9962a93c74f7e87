//! The rule for the name of a new user.

use kmu_hsm::user::MAX_NAME_LENGTH;

pub const RULE: &str = "up to 31 letters, digits and underscores";

pub fn is_valid(name: &str) -> bool {
    (1..=MAX_NAME_LENGTH).contains(&name.len())
        && name.chars().all(|character| character.is_ascii_alphanumeric() || character == '_')
}
