//! The statements on a server.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

mod ends;
mod enqueue_function;
mod enqueueing;
mod repeating;
mod trace;
