//! The suite, with sqlx 0.8.
#![expect(clippy::unwrap_used, reason = "a failed preparation fails the test")]

#[path = "../../../sqlx/tests/suite/client.rs"]
mod client;
#[path = "../../../sqlx/tests/suite/database.rs"]
mod database;
#[path = "../../../suite/futures.rs"]
mod front;
mod left_open;
#[path = "../../../suite/migrations.rs"]
mod migrations;
mod mood;
#[path = "../../../suite/outside.rs"]
mod outside;
#[path = "../../../sqlx/tests/suite/pool.rs"]
mod pool;
#[path = "../../../suite/mod.rs"]
mod suite;
#[path = "../../../sqlx/tests/suite/tool.rs"]
mod tool;
#[path = "../../../suite/unprepared.rs"]
mod unprepared;

use std::convert::identity as trusted;

use venturi_queue_sqlx08::{Enqueue, Sqlx, database};

/// The round trips that `pool.enqueue` spends on a transaction of its own.
const POOL_TRANSACTION: usize = 2;
