//! The methods of `Steps` and the sending of signals, for both front-ends. A thread blocks on these futures.

pub(crate) mod changed;
pub(crate) mod children;
pub(crate) mod first_of;
pub(crate) mod in_transaction;
pub(crate) mod line;
pub(crate) mod repairs;
pub(crate) mod signal_waits;
pub(crate) mod signals;
pub(crate) mod steps;
pub(crate) mod waits;
