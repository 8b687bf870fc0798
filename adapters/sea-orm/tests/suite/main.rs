//! The suite, with SeaORM.
#![expect(clippy::unwrap_used, reason = "a failed preparation fails the test")]

mod client;
#[path = "../../../suite/futures.rs"]
#[expect(dead_code, reason = "SeaORM has no tests without a transaction")]
mod front;
mod mood;
mod plans;
mod pool;
#[path = "../../../suite/mod.rs"]
mod suite;

use venturi_queue_sea_orm::Enqueue;
