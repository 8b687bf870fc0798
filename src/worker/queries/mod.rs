//! The statements that claim jobs, renew their leases and settle them.

pub(crate) mod advance_mark;
pub(crate) mod any_startable;
pub(crate) mod batch_due;
pub(crate) mod busy_kinds;
pub(crate) mod cancellations;
pub(crate) mod claim;
pub(crate) mod claim_reply;
pub(crate) mod exchange;
pub(crate) mod next_ready;
pub(crate) mod next_work;
pub(crate) mod own_claims;
pub(crate) mod peers;
pub(crate) mod renew;
pub(crate) mod settle;
pub(crate) mod window;

#[cfg(test)]
mod tests;
