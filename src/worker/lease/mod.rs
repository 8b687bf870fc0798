//! Keeps the claims of this worker, and finds out which of them are lost.

pub(super) mod doubt;
pub(super) mod reconcile;
pub(super) mod renew;
