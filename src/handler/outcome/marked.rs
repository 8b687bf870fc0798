//! What the code of `#[derive(TaskError)]` calls.

use std::fmt;
use std::time::Duration;

use super::meaning::Meaning;
use crate::job::retry_after::RetryAfter;
use crate::limits::MAX_DELAY;

/// The body of `Debug` for a variant with options.
///
/// # Errors
/// Those of `print`.
pub fn debug_marked(permanent: bool, delay: Option<Duration>, print: impl FnOnce() -> fmt::Result) -> fmt::Result {
    let retry_after = delay.map(|time| RetryAfter { time: time.min(MAX_DELAY), is_minimum: false });
    Meaning::report_or_print(|| Meaning { retry_after, ..Meaning::new(permanent) }, print)
}

/// While this is `true`, a variant that only wraps another error leaves its `Debug` to that error.
#[must_use]
pub fn is_meaning_asked() -> bool {
    Meaning::is_asked()
}

/// The value of `retry_after`.
#[diagnostic::on_unimplemented(
    message = "`retry_after` takes a `Duration` or an `Option<Duration>`, not `{Self}`",
    note = "for a field with seconds, write `retry_after = Duration::from_secs(*seconds)`"
)]
pub trait AsDelay {
    /// `None` means the job's backoff.
    fn as_delay(&self) -> Option<Duration>;
}

impl AsDelay for Duration {
    fn as_delay(&self) -> Option<Duration> {
        Some(*self)
    }
}

#[diagnostic::do_not_recommend]
impl<T: AsDelay> AsDelay for Option<T> {
    fn as_delay(&self) -> Option<Duration> {
        self.as_ref()?.as_delay()
    }
}

#[diagnostic::do_not_recommend]
impl<T: AsDelay> AsDelay for &T {
    fn as_delay(&self) -> Option<Duration> {
        T::as_delay(self)
    }
}
