//! The schema: its migrations, its version and its inventory.
#![deny(clippy::disallowed_methods)]

pub(crate) mod check;
pub(crate) mod inventory;
mod leftovers;
pub(crate) mod migration;
pub(crate) mod setup;

#[cfg(test)]
mod tests;
