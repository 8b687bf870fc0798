//! Waits for the state of a server or a process.

use std::thread;
use std::time::{Duration, Instant};

/// The longest wait for something that must happen. It is long because the machine may be busy. No test passes because
/// of it.
pub const TIMEOUT: Duration = Duration::from_secs(120);

/// The pause between two looks doubles, because looking often would slow the machine down.
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(80);

/// Looks again and again until there is a value. Panics after [`TIMEOUT`].
#[track_caller]
pub fn eventually<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + TIMEOUT;
    let mut pause = FIRST_PAUSE;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < deadline, "{what}: not within {TIMEOUT:?}");
        thread::sleep(pause);
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}

/// As [`eventually`], for a condition.
#[track_caller]
pub fn until(what: &str, mut is_true: impl FnMut() -> bool) {
    eventually(what, || is_true().then_some(()));
}

/// Waits while something must not happen. `_why` gives the reason for this time. On a busy machine a mistake may stay
/// unnoticed, but a correct test never fails.
pub fn for_a_while(time: Duration, _why: &str) {
    thread::sleep(time);
}
