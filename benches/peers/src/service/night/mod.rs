//! The service beside a transaction that somebody has forgotten, so that vacuum removes no row.
//!
//! `restarts` makes the dead rows of a night in bulk, and then starts new workers. `soak` runs for
//! real minutes, because rows in bulk miss what time does to a row that changes again and again.

mod dead_rows;
mod observer;
pub(crate) mod restarts;
mod site;
pub(crate) mod soak;
mod traffic;
