//! A time at which a part of the worker has something to do.

use std::time::Instant;

use crate::time::sooner;

/// A timer that has expired stays until it is taken, stopped or set again.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Timer(Option<Instant>);

impl Timer {
    pub(crate) fn at(at: impl Into<Option<Instant>>) -> Self {
        Self(at.into())
    }

    pub(crate) fn set(&mut self, at: impl Into<Option<Instant>>) {
        self.0 = at.into();
    }

    /// Sets it, unless it expires before that time.
    pub(crate) fn set_sooner(&mut self, at: impl Into<Option<Instant>>) {
        self.0 = sooner(self.0, at.into());
    }

    pub(crate) fn stop(&mut self) {
        self.0 = None;
    }

    pub(crate) fn is_set(self) -> bool {
        self.0.is_some()
    }

    /// When it expires, if that is still to come.
    pub(crate) fn after(self, now: Instant) -> Option<Instant> {
        self.0.filter(|at| *at > now)
    }

    pub(crate) fn is_running(self, now: Instant) -> bool {
        self.after(now).is_some()
    }

    pub(crate) fn has_expired(self, now: Instant) -> bool {
        self.0.is_some_and(|at| at <= now)
    }

    /// Stops the timer if it has expired, and returns whether it has.
    pub(crate) fn take(&mut self, now: Instant) -> bool {
        self.0.take_if(|at| *at <= now).is_some()
    }
}
