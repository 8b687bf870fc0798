//! The suite, with diesel.
#![expect(clippy::unwrap_used, reason = "a failed preparation fails the test")]

mod client;
#[path = "../../../suite/threads.rs"]
mod front;
#[path = "../../../suite/migrations.rs"]
mod migrations;
mod mood;
mod mood_type;
#[path = "../../../suite/outside.rs"]
mod outside;
mod pool;
mod pooled;
#[path = "../../../suite/mod.rs"]
mod suite;
mod tool;
#[path = "../../../suite/unprepared.rs"]
mod unprepared;

use venturi_queue_diesel::Enqueue;
