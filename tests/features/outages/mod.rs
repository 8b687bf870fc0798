//! An outage or one bad job kills no innocent jobs: retries, keys and batches together, on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod crashes;
mod duplicates;
mod failed_calls;
mod failing_duty;
mod layers;
mod lingering;
mod recipes;
mod recommended;
mod site;
mod steps;
mod throttling;
mod warning;
