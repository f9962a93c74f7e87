//! Quoting for the system's shell. For kmu's own prompt, see [`super::input::words::quoted`].

pub use kmu_cluster_setup::suggestion::quoted;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_shell_quoted_only_when_needed() {
        assert_eq!([quoted("a-b"), quoted("it's"), quoted("")], ["a-b", r"'it'\''s'", "''"]);
    }
}
