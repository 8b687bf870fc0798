//! The statements of admin calls.

pub(crate) mod bulk;
pub(crate) mod cancel;
pub(crate) mod change_pending;
pub(crate) mod delete;
pub(crate) mod find;
pub(crate) mod journal;
pub(crate) mod kinds;
pub(crate) mod requeue;
pub(crate) mod run_now;
pub(crate) mod touch;

#[cfg(test)]
mod tests;
