//! The suite, with sqlx 0.9.
#![expect(clippy::unwrap_used, reason = "a failed preparation fails the test")]

mod client;
mod database;
#[path = "../../../suite/futures.rs"]
mod front;
#[path = "../../../suite/migrations.rs"]
mod migrations;
mod mood;
#[path = "../../../suite/outside.rs"]
mod outside;
mod pool;
#[path = "../../../suite/mod.rs"]
mod suite;
mod tool;
#[path = "../../../suite/unprepared.rs"]
mod unprepared;

use sqlx::AssertSqlSafe as trusted;
use venturi_queue_sqlx::{Enqueue, Sqlx, database};

/// The round trips that `pool.enqueue` spends on a transaction of its own.
const POOL_TRANSACTION: usize = 0;
