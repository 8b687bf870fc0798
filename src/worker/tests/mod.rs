//! The engine's rules in simulated time.
#![allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the numbers are the tests' own")]
#![allow(clippy::type_complexity, reason = "a table of cases is read once")]

mod batches;
mod busy_kinds;
mod claim_checks;
mod claiming;
mod contract;
mod contract_threads;
mod contract_trouble;
mod control;
#[cfg(feature = "schedules")]
mod duties;
mod expiring;
pub(crate) mod failure;
mod fetch_ahead;
mod fleet;
mod handover;
mod interest;
mod isolation;
mod lanes;
mod lost_commits;
mod measuring;
mod output;
mod reliability;
mod renaming;
mod reporting;
mod reserved;
mod rollouts;
#[cfg(feature = "schedules")]
mod schedules;
mod second_connection;
pub(crate) mod seeds;
pub(crate) mod server;
mod service;
mod settle_delay;
mod settling;
mod shared_slots;
mod shares;
pub(crate) mod shrink;
pub(crate) mod simulation;
mod snapshots;
mod streams;
mod throughput;
mod time_slices;
mod versions;
mod waits;
mod world;
