//! Synchronisation primitives. With `--cfg shuttle`, the tests in `tests/interleavings/` replace them to try many
//! orders of threads.
#![deny(clippy::disallowed_methods)]

#[cfg(not(shuttle))]
pub(crate) use {
    event_listener::{Event, EventListener, Listener},
    parking_lot::{Condvar, Mutex, MutexGuard},
    std::sync::atomic::AtomicU8,
};

#[cfg(shuttle)]
pub(crate) use {
    crate::interleavings::event::{Event, EventListener, Listener},
    crate::interleavings::mutex::{Condvar, Mutex, MutexGuard},
    shuttle::sync::atomic::AtomicU8,
};

#[cfg(test)]
mod tests {
    /// The mutex of `parking_lot` is not `RefUnwindSafe` by itself.
    #[test]
    #[cfg(not(shuttle))]
    fn public_types_with_locks_keep_their_auto_traits() {
        fn check<T: Send + Sync + Unpin + std::panic::UnwindSafe + std::panic::RefUnwindSafe>() {}
        check::<crate::handler::cancellation::CancellationToken>();
        check::<crate::handler::cancellation::Cancelled>();
        check::<crate::handler::request::Answer<std::cell::Cell<u8>>>();
        check::<crate::worker::shared_slots::SharedSlots>();
        #[cfg(feature = "metrics")]
        check::<crate::events::metrics::Metrics>();
    }
}
