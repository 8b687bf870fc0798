//! Times in text: relative for people at a terminal, and otherwise exact.

use std::io::{self, IsTerminal};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::SystemTime;

use crate::show::{age, instant};

/// Like colour, it applies to all output of the process.
static IS_RELATIVE: AtomicBool = AtomicBool::new(false);

/// A pipe gets exact times, because "3m ago" is wrong when somebody reads the log.
pub(crate) fn choose(wants_exact: bool) {
    IS_RELATIVE.store(!wants_exact && io::stdout().is_terminal(), Ordering::Relaxed);
}

/// `3m 4s ago`, `in 2h 5m` or `2030-01-31T12:00:00Z`.
#[expect(clippy::disallowed_methods, reason = "only the wording depends on it, and exact times are the server's")]
pub(crate) fn when(at: SystemTime) -> String {
    if !IS_RELATIVE.load(Ordering::Relaxed) {
        return instant(at);
    }
    let two_units = |time| Vec::from_iter(age(Some(time)).split(' ').take(2)).join(" ");
    match at.duration_since(SystemTime::now()) {
        Ok(ahead) => format!("in {}", two_units(ahead)),
        Err(past) => format!("{} ago", two_units(past.duration())),
    }
}

/// `ends in 2h 5m` or `until 2030-01-31T12:00:00Z`.
pub(crate) fn until(end: SystemTime) -> String {
    let word = if IS_RELATIVE.load(Ordering::Relaxed) { "ends" } else { "until" };
    format!("{word} {}", when(end))
}
