//! What the tests and benches of all packages share. It does not depend on venturi, so the unit tests can use it, too.
#![expect(clippy::disallowed_methods, reason = "real servers and processes are waited for by the real clock")]

pub mod alone;
pub mod cluster;
pub mod dice;
pub mod interest;
pub mod pooler;
pub mod proxy;
#[cfg(feature = "spare-schemas")]
pub mod spare_schemas;
pub mod tier;
pub mod wait;

use std::env;
use std::ffi::OsStr;
use std::process::Command;

pub use tier::{front_ends, size};

/// Lets a session read backslashes in plain strings as escapes. PostgreSQL 19 and later refuse that, so there it does nothing.
pub const NONSTANDARD_STRINGS: &str = "SELECT pg_catalog.set_config('standard_conforming_strings', 'off', false)
     WHERE pg_catalog.current_setting('server_version_num')::int < 190000";

/// A command without the variables that cargo has set for this program. Some build scripts watch them, so a cargo that
/// inherited them would build their packages again.
pub fn command_outside_package(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    let is_ours = |name: &str| name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_");
    for (name, _) in env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_ours)) {
        command.env_remove(name);
    }
    command
}

/// A text without the place that follows the message of a panic, such as ` (at src/mail.rs:7)`.
#[must_use]
pub fn without_place(text: &str) -> String {
    let parts = text.split_once(" (at ").and_then(|(before, rest)| Some((before, rest.split_once(')')?.1)));
    parts.map_or_else(|| text.to_owned(), |(before, after)| format!("{before}{after}"))
}

/// Says that a test does nothing here. `scripts/test` lists the reasons at its end.
pub fn skipped(why: &str) {
    use std::io::Write;
    // The harness would hide what `println!` writes, and may have begun a line.
    _ = writeln!(std::io::stdout().lock(), "\nskipped: {why}");
}
