//! The worker's side of lanes, concurrency limits and rates.
//!
//! The server enforces them (`migrations/functions/lanes/`), so nothing here can make a claim
//! exceed a limit. But a job that a limit holds back gets no notification when it may start, and a
//! search through lanes costs more than a plain one. These parts make such searches rare and cheap:
//!
//! * `limits.rs` remembers which kinds need such a search, and what their jobs wait for.
//! * `pacing.rs` says when this worker searches a kind whose limit all workers share.
//! * `lanes.rs` gives the search its parameters, such as where the last one has ended.

pub(super) mod lanes;
pub(super) mod limits;
mod pacing;
