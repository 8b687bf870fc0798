//! Jobs as data: the task, its options, its states, its journal, and the filters that choose jobs.
#![deny(clippy::disallowed_methods)]

#[cfg(feature = "derive")]
pub(crate) mod any_name;
pub(crate) mod backoff;
pub(crate) mod batch;
pub(crate) mod claimed;
pub(crate) mod cooldown;
pub(crate) mod crash;
pub(crate) mod decode;
pub(crate) mod dedup_key;
pub(crate) mod ended;
pub(crate) mod enqueued;
pub(crate) mod error_cause;
pub(crate) mod error_pattern;
pub(crate) mod filter;
pub(crate) mod fingerprint;
pub(crate) mod follow_up;
pub(crate) mod id;
pub(crate) mod info;
pub(crate) mod journal;
pub(crate) mod lane;
pub(crate) mod limits;
pub(crate) mod lost_claim;
pub(crate) mod next_jobs;
pub(crate) mod output;
pub(crate) mod pending_state;
pub(crate) mod policy;
pub(crate) mod retry_after;
pub(crate) mod stats;
pub(crate) mod stored;
pub(crate) mod submit;
pub(crate) mod successor;
pub(crate) mod task;
pub(crate) mod wait;
