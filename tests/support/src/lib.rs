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
