//! Finds the file and the line of a panic. Only a panic hook learns them, so it leaves them for the thread that catches the panic.
#![deny(clippy::disallowed_methods)]

use std::cell::Cell;
use std::panic::{self, PanicHookInfo};
use std::sync::Once;

use crate::text::panic_text;

/// The latest panic of a thread.
struct Seen {
    message: String,
    location: String,
}

thread_local! {
    static SEEN: Cell<Option<Box<Seen>>> = const { Cell::new(None) };
}

/// Installs the hook, once for the process. It calls the hook that was there before.
///
/// If the application replaces it, panics have no location. The calling thread must not be
/// panicking.
#[cfg_attr(not(feature = "driver"), allow(dead_code, reason = "only a worker installs it"))]
pub(crate) fn note_locations() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            remember(info);
            previous(info);
        }));
    });
}

fn remember(info: &PanicHookInfo<'_>) {
    let seen = |at: &panic::Location<'_>| Seen {
        message: panic_text(info.payload()),
        location: format!("{}:{}", at.file(), at.line()),
    };
    swap(info.location().map(seen).map(Box::new));
}

/// A thread that is ending may have no storage any more.
fn swap(seen: Option<Box<Seen>>) -> Option<Box<Seen>> {
    SEEN.try_with(|cell| cell.replace(seen)).ok().flatten()
}

/// The latest panic during a call.
pub(super) struct Latest(Option<Box<Seen>>);

impl Latest {
    /// `call` must not unwind. It may run while another panic unwinds, which keeps its own
    /// location.
    pub(super) fn during<T>(call: impl FnOnce() -> T) -> (T, Self) {
        let outer = swap(None);
        let result = call();
        (result, Self(swap(outer)))
    }

    /// No hook sees `resume_unwind`, so the latest panic may be another one, which the application has caught itself.
    pub(super) fn location_of(self, message: &str) -> Option<String> {
        self.0.filter(|seen| seen.message == message).map(|seen| seen.location)
    }
}
