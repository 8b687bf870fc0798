//! Lets one test drive either front-end: a schema, workers, and tasks whose payload is a script.
#![allow(
    clippy::disallowed_methods,
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "these are tests: real servers are waited for by the real clock, and what goes wrong shall be loud"
)]

pub(crate) mod async_front;
pub(crate) mod blocking_front;
pub(crate) mod built;
pub(crate) mod child;
pub(crate) mod effects;
pub(crate) mod fixture;
pub(crate) mod front;
pub(crate) mod lab;
pub(crate) mod probe;
pub(crate) mod proxy;
pub(crate) mod purse;
pub(crate) mod spare;
pub(crate) mod stage;
pub(crate) mod text_only;
