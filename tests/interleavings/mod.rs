//! Runs threads around our own locks, atomics and signals in many different orders. The scheduler decides before each
//! access to one of these. See `scripts/tools/check-interleavings`.
//!
//! This is part of the library's tests with `--cfg shuttle`, so that it can reach private code. If a thread panics, or
//! all threads wait, the test fails and prints the schedule.

mod answering;
mod cancelling;
pub(crate) mod channel;
mod departing;
pub(crate) mod event;
pub(crate) mod mutex;
mod observing;
mod pooling;
pub(crate) mod thread;

/// Runs `story` in this many orders. Half of them are random, and half have few switches between threads.
pub(crate) fn in_many_orders(story: impl Fn() + Send + Sync + Copy + 'static) {
    let orders = std::env::var("VENTURI_INTERLEAVINGS").map_or(4_000, |text| text.parse().unwrap());
    shuttle::check_random(story, orders / 2);
    for depth in 1..=4 {
        shuttle::check_pct(story, orders / 8, depth);
    }
}
