//! The statements on a server.
#![allow(clippy::disallowed_methods, clippy::cast_possible_truncation, reason = "the bans are for the library")]

mod claiming;
mod discarding;
mod fetching_ahead;
mod plans;
mod renewing;
mod settling;
mod waiting;
