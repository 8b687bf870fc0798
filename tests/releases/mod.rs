//! The database of each release opens whole. CONTRIBUTING.md says how to add a release.
#![allow(clippy::expect_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod ahead;
mod chains;
mod chats;
mod coalescing;
mod cooling;
mod databases;
mod frozen;
mod history;
mod ledgers;
mod locks;
mod old_workers;
mod policies;
mod renames;
mod slow_steps;
mod tasks;
mod workflows;
