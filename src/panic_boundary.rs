//! Calls user code and turns its panics into values. No other place does this.
#![deny(clippy::disallowed_methods)]

// `tests/simulation.rs` includes this file by its path, and would look for the module beside it.
#[path = "panic_boundary/location.rs"]
mod location;

use std::any::{Any, type_name};
use std::fmt;
use std::mem;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};

use log::Level;

use crate::text;

use location::Latest;
#[cfg(any(feature = "driver", test))]
pub(crate) use location::note_locations;

/// Calls user code. If it panics, the error says "panicked: …". After a worker has started, it ends like "(at src/mail.rs:7)".
///
/// The values that `f` captures are dropped in here, too. With `panic = "abort"`, nothing can be caught, and the
/// process ends.
pub(crate) fn guarded<T>(f: impl FnOnce() -> T) -> Result<T, String> {
    let (mut f, mut result) = (Some(f), Err(String::new()));
    let mut call = || {
        // `catch` calls this once, but its type can't say so.
        if let Some(f) = f.take() {
            result = Ok(f());
        }
    };
    match catch(&mut call) {
        Ok(()) => result,
        Err(panic) => Err(panic),
    }
}

/// The part of [`guarded`] that is not generic. Each handler has dozens of guarded calls, and each
/// would compile a copy of it.
fn catch(call: &mut dyn FnMut()) -> Result<(), String> {
    let (result, latest) = Latest::during(|| catch_unwind(AssertUnwindSafe(call)));
    result.map_err(|payload| describe(payload, latest))
}

/// Writes to the log. This works while a panic unwinds, too. The logger is the application's code, so it may panic
/// itself.
pub(crate) fn log_safely(level: Level, what: fmt::Arguments<'_>) {
    log_safely_to("venturi", level, what);
}

/// As [`log_safely`], with another target.
pub(crate) fn log_safely_to(target: &str, level: Level, what: fmt::Arguments<'_>) {
    // If the logger panics, nothing can report it.
    let _ = guarded(|| log::log!(target: target, level, "{}", text::Spelt(what)));
}

/// A value of the user whose `Drop` may panic. If it panicked while another panic unwinds, the process would end. So
/// the panic is caught.
#[derive(Debug)]
pub(crate) struct Contained<T>(pub(crate) Option<T>);

impl<T> Contained<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(Some(value))
    }

    /// `None` means that it has ended.
    pub(crate) fn get(&self) -> Option<&T> {
        self.0.as_ref()
    }

    /// Drops the value, and returns the message if it panicked.
    pub(crate) fn end(&mut self) -> Result<(), String> {
        catch(&mut || drop(self.0.take()))
    }
}

impl<T> Drop for Contained<T> {
    fn drop(&mut self) {
        if let Err(panic) = self.end() {
            log_drop(type_name::<T>(), &panic);
        }
    }
}

fn log_drop(type_name: &str, panic: &str) {
    log_safely(Level::Error, format_args!("a {type_name} {panic} while it was dropped"));
}

/// A future of the user. It is created by the first poll and dropped when it is complete. Neither polling nor dropping
/// it panics.
pub(crate) struct GuardedFuture<M, F> {
    make: Option<M>,
    future: Contained<Pin<Box<F>>>,
}

impl<F: Future, M: FnOnce() -> F> GuardedFuture<M, F> {
    pub(crate) fn new(make: M) -> Self {
        Self { make: Some(make), future: Contained(None) }
    }
}

/// The error is the message of the first panic.
impl<F: Future, M: FnOnce() -> F + Unpin> Future for GuardedFuture<M, F> {
    type Output = Result<F::Output, String>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        if let Some(make) = self.make.take() {
            match guarded(|| Box::pin(make())) {
                Ok(future) => self.future = Contained::new(future),
                Err(panic) => return Poll::Ready(Err(panic)),
            }
        }
        let Some(future) = &mut self.future.0 else { return Poll::Pending };
        // Catch the panic here. It must not unwind through values that the future has borrowed.
        let mut polled = Poll::Pending;
        let result = match (catch(&mut || polled = future.as_mut().poll(cx)), polled) {
            (Ok(()), Poll::Pending) => return Poll::Pending,
            (Ok(()), Poll::Ready(output)) => Ok(output),
            (Err(panic), _) => Err(panic),
        };
        Poll::Ready(match (result, self.future.end()) {
            (Ok(output), Err(panic)) => {
                drop(Contained::new(output));
                Err(panic)
            }
            (result, _) => result,
        })
    }
}

fn describe(payload: Box<dyn Any + Send>, latest: Latest) -> String {
    let message = text::panic_text(&*payload);
    discard(payload);
    match latest.location_of(&message) {
        Some(location) => format!("panicked: {message} (at {location})"),
        None => format!("panicked: {message}"),
    }
}

/// Drops the value of a panic. Its `Drop` is user code, so it may panic, too.
pub(crate) fn discard(payload: Box<dyn Any + Send>) {
    if let Err(second) = catch_unwind(AssertUnwindSafe(|| drop(payload))) {
        // Leak this one. Dropping it could start an endless chain of panics.
        mem::forget(second);
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::panic;

    use log::{LevelFilter, Log, Metadata, Record};

    use super::*;

    /// Another test may have installed the hook.
    fn guarded<T>(f: impl FnOnce() -> T) -> Result<T, String> {
        super::guarded(f).map_err(|text| test_support::without_place(&text))
    }

    struct PanicsWhenDropped;

    impl Drop for PanicsWhenDropped {
        fn drop(&mut self) {
            panic!("dropped");
        }
    }

    /// Its panic carries another one of these, which panics when it is dropped.
    struct PanicsAgain;

    impl Drop for PanicsAgain {
        fn drop(&mut self) {
            panic::panic_any(Self);
        }
    }

    #[test]
    fn a_value_passes_through() {
        assert_eq!(guarded(|| 7), Ok(7));
    }

    #[test]
    fn a_panic_becomes_its_text() {
        assert_eq!(guarded(|| panic!("no such file")), Err::<(), _>("panicked: no such file".to_owned()));
        assert_eq!(guarded(|| panic!("row {}", 3)), Err::<(), _>("panicked: row 3".to_owned()));
    }

    #[test]
    fn a_panic_names_its_own_location_although_another_one_comes_while_it_unwinds() {
        note_locations();
        let line = line!() + 3;
        let caught = super::guarded(|| {
            let _on_the_way = Contained::new(PanicsWhenDropped);
            panic!("first");
        });
        assert_eq!(caught, Err::<(), _>(format!("panicked: first (at {}:{line})", file!())));
    }

    #[test]
    fn a_panic_that_no_hook_has_seen_does_not_get_the_location_of_another() {
        note_locations();
        let caught = super::guarded(|| {
            assert!(catch_unwind(|| panic!("handled")).is_err());
            panic::resume_unwind(Box::new("unseen"))
        });
        assert_eq!(caught, Err::<(), _>("panicked: unseen".to_owned()));
    }

    #[test]
    fn a_payload_that_is_not_text_is_named_as_such() {
        let caught = guarded(|| panic::panic_any(42_u8));
        assert_eq!(caught, Err("panicked: a value that is not text".to_owned()));
    }

    #[test]
    fn a_payload_that_panics_when_dropped_is_contained() {
        let caught = guarded(|| panic::panic_any(PanicsAgain));
        assert_eq!(caught, Err("panicked: a value that is not text".to_owned()));
    }

    #[test]
    fn contained_values_that_panic_when_dropped_do_not_end_a_process_that_unwinds() {
        let caught = guarded(|| {
            let _values = [Contained::new(PanicsAgain), Contained::new(PanicsAgain)];
            panic!("first");
        });
        assert_eq!(caught, Err::<(), _>("panicked: first".to_owned()));
        assert!(Contained::new(PanicsAgain).end().is_err());
    }

    #[test]
    fn captures_that_panic_when_dropped_are_contained() {
        let value = PanicsWhenDropped;
        let caught = guarded(move || drop(value));
        assert_eq!(caught, Err("panicked: dropped".to_owned()));
    }

    thread_local! {
        static LOUD: Cell<usize> = const { Cell::new(0) };
    }

    /// A logger that panics on the thread of the test.
    struct LoudLogger;

    impl Log for LoudLogger {
        fn enabled(&self, _: &Metadata<'_>) -> bool {
            true
        }

        fn log(&self, record: &Record<'_>) {
            let left = LOUD.get();
            if left > 0 {
                LOUD.set(left - 1);
                panic!("a logger that was told: {}", record.args());
            }
        }

        fn flush(&self) {}
    }

    #[test]
    fn a_logger_that_panics_while_a_panic_unwinds_ends_nothing() {
        log::set_boxed_logger(Box::new(LoudLogger)).unwrap();
        log::set_max_level(LevelFilter::Warn);
        LOUD.set(2);
        drop(Contained::new(PanicsWhenDropped));
        let caught = guarded(|| {
            let _on_the_way = Contained::new(PanicsWhenDropped);
            panic!("the first");
        });
        assert_eq!((caught, LOUD.get()), (Err("panicked: the first".to_owned()), 0));
    }
}
