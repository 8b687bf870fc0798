//! The statements of admin calls.

pub(crate) mod bulk;
pub(crate) mod cancel;
pub(crate) mod change_pending;
pub(crate) mod delete;
pub(crate) mod find;
pub(crate) mod journal;
pub(crate) mod kinds;
pub(crate) mod touch;

#[cfg(test)]
mod tests;
