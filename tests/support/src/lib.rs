//! What the tests and benches of all packages share. It does not depend on venturi, so the unit tests can use it, too.
#![expect(clippy::disallowed_methods, reason = "real servers and processes are waited for by the real clock")]

pub mod cluster;
pub mod dice;
pub mod interest;
pub mod pooler;
pub mod proxy;
#[cfg(feature = "spare-schemas")]
pub mod spare_schemas;
pub mod wait;

/// The size of a long test: `usual` in CI, and `full` under `scripts/test --full`.
pub fn size<T>(usual: T, full: T) -> T {
    if std::env::var_os("VENTURI_FULL").is_some() { full } else { usual }
}

/// A text without the place that follows the message of a panic, such as ` (at src/mail.rs:7)`.
#[must_use]
pub fn without_place(text: &str) -> String {
    let parts = text.split_once(" (at ").and_then(|(before, rest)| Some((before, rest.split_once(')')?.1)));
    parts.map_or_else(|| text.to_owned(), |(before, after)| format!("{before}{after}"))
}
