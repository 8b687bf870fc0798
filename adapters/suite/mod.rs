//! The tests of all adapters. Each package mounts this folder beside these modules:
//!
//! * `client` connects, and runs transactions as its users would.
//! * `front` is `futures.rs` or `threads.rs`.
//! * `mood` has a query of the application with an enum.
//! * `pool` runs a transaction on the client's usual pool.
//!
//! The other files that are not named below hold tests that only some clients can have.

#![expect(clippy::disallowed_methods, reason = "real servers and processes are waited for by the real clock")]

mod pooler;
pub(crate) mod stage;
pub(crate) mod tasks;
pub(crate) mod tour;
pub(crate) mod worker;

pub(crate) mod dropped_requests;
mod enqueueing;
mod enums;
mod errors;
mod generic_plans;
mod handling;
mod killing;
mod pooling;
pub(crate) mod round_trips;
pub(crate) mod timeouts;
