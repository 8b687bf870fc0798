//! Names as people type or paste them.

/// Removes the spaces around a name. Web pages and files add the two spaces without a width.
pub(crate) fn trimmed(name: &str) -> &str {
    name.trim_matches(|letter: char| letter.is_whitespace() || matches!(letter, '\u{200b}' | '\u{feff}'))
}
