//! The suite, with diesel-async.
#![expect(clippy::unwrap_used, reason = "a failed preparation fails the test")]

mod client;
#[path = "../../../suite/futures.rs"]
mod front;
mod joined;
mod mood;
#[path = "../../../diesel/tests/suite/mood_type.rs"]
mod mood_type;
#[path = "../../../suite/outside.rs"]
mod outside;
mod pool;
#[path = "../../../suite/mod.rs"]
mod suite;
#[path = "../../../suite/unprepared.rs"]
mod unprepared;

use venturi_queue_diesel_async::Enqueue;
