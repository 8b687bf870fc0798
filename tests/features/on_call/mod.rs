//! The questions of the person on call, about a service that imports files for many tenants. Each test runs on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod abandoned;
mod alarms;
mod close_account;
mod erasure;
mod failures;
mod pending;
mod progress;
mod site;
mod times;
