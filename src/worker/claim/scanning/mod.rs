//! Decides when a statement reads an index from its beginning, and where the others begin.
//!
//! Only such a full scan is sure to find a job whose notification was lost. Usually it is cheap.
//! But an old snapshot, such as that of `pg_dump`, keeps the index entries of all jobs that have
//! ended since, and each full scan steps over them. So the worker times its full scans. If they
//! are slow, it pauses between them, and its other statements go on where the last one has ended.
//!
//! * `scans.rs` does that for searches.
//! * `poll.rs` says when the worker searches all its kinds, and does it for the poll itself.
//! * `look_back.rs` does it for statements that read by time: the poll, promotion and recovery.
//!
//! Two other parts use the same numbers. `batching/lingering.rs` pauses after a slow question as
//! `scans.rs` does, and `src/features/retention/duty.rs` takes its idea of slow from
//! `look_back.rs`.

pub(crate) mod look_back;
pub(super) mod poll;
pub(super) mod scans;
