//! Validates cluster names, which become directory names and database schema names.

/// The maximum length of a cluster's name. PostgreSQL truncates long schema names.
const MAX_NAME_LENGTH: usize = 50;

/// Validates a cluster name. The error is a sentence fragment: the caller prepends the name, or the
/// name's source if the name might contain a secret.
pub(super) fn check_name(name: &str) -> Result<(), String> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if name.is_empty() || name.len() > MAX_NAME_LENGTH || !name.bytes().all(is_plain) {
        return Err(format!(
            "can't be the name of a cluster: it has 1 to {MAX_NAME_LENGTH} letters, digits, - and _"
        ));
    }
    Ok(())
}
