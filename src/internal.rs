//! What only the CLI, the dashboard, the adapters and `#[derive(Task)]` use. It is not public API.
//!
//! Most functions call a private method, which has their documentation. Cargo may combine those
//! packages with a later patch of this one, so a change that breaks them raises the middle number.
#![deny(clippy::disallowed_methods)]

use crate::connection::database::Database;
use crate::error::Error;
use crate::features::erasure::erased::Erased;
use crate::features::inspection::timeline::Span;
use crate::features::throughput::histogram::Histogram;
use crate::job::filter::{Cursor, JobFilter};
use crate::job::id::JobId;
use crate::job::info::JobInfo;
use crate::job::limits::Limits;
use crate::sql::client::ClientError;

#[cfg(feature = "blocking")]
use crate::driver::block_on;
#[cfg(feature = "async")]
use crate::features::inspection::{calls::newest_failures, failures::Failures};

#[cfg(feature = "blocking")]
pub use crate::driver::{grant::grant_roles, import::ImportTransaction};
pub use crate::duration::parse_duration;
#[cfg(feature = "async")]
pub use crate::features::form_change::{api::FormChange, queries::StoredChange};
pub use crate::features::inspection::child::ChildSpan;
pub use crate::features::retry::calls::reach::{BulkChange, BulkReach, Reached};
#[cfg(feature = "derive")]
pub use crate::handler::outcome::marked::{AsDelay, debug_marked, is_meaning_asked};
#[cfg(feature = "derive")]
pub use crate::job::any_name::{AnyName, Converted, Printed};
pub use crate::job::ended::ReturnsResult;
pub use crate::text::{quoted, rearranges};

/// Begins a transaction for jobs that are stored all or not at all, such as the lines of a file.
#[cfg(feature = "blocking")]
pub fn begin_import(queue: &crate::blocking::Queue) -> Result<ImportTransaction, Error> {
    queue.handle.begin_import()
}

/// The next page of the jobs that a change will reach.
#[cfg(feature = "async")]
pub async fn reached(
    queue: &crate::r#async::Queue,
    reach: &mut BulkReach,
    after: Option<Cursor>,
) -> Result<Reached, Error> {
    reach.page(&queue.handle, after).await
}

/// As `reached`, on this thread.
#[cfg(feature = "blocking")]
pub fn reached_blocking(
    queue: &crate::blocking::Queue,
    reach: &mut BulkReach,
    after: Option<Cursor>,
) -> Result<Reached, Error> {
    block_on(reach.page(&queue.handle, after))
}

/// As `Queue::failures`, but each of its three limits is `most`, and it reads no older jobs.
/// 0 counts as 1.
#[cfg(feature = "async")]
pub async fn failures_up_to(queue: &crate::r#async::Queue, most: u32) -> Result<Failures, Error> {
    newest_failures(&queue.handle, most).await
}

pub fn check_schema_is_chosen(database: &Database) -> Result<(), Error> {
    database.schema_name().check_chosen()
}

pub fn has_met_lock(error: &Error) -> bool {
    error.has_met_lock()
}

pub fn into_pool_error(error: ClientError) -> Error {
    error.into_pool_error()
}

pub fn only(filter: JobFilter, job: JobId) -> JobFilter {
    filter.only(job)
}

pub fn for_cancel(filter: JobFilter) -> JobFilter {
    filter.for_cancel()
}

pub fn with_preview(filter: JobFilter) -> JobFilter {
    filter.with_preview()
}

pub fn awaits_series(job: &JobInfo, name: &str) -> bool {
    job.awaits_series(name)
}

pub fn retried_step(span: &Span) -> Option<&str> {
    span.retried_step()
}

pub fn awaited(erased: &Erased) -> Vec<JobId> {
    erased.awaited()
}

pub fn without_lane(erased: Erased) -> Erased {
    erased.without_lane()
}

pub fn names_nothing(limits: &Limits) -> bool {
    limits.names_nothing()
}

pub fn of_one_lane(limits: &Limits) -> Limits {
    limits.of_one_lane()
}

pub fn slowdown_since(now: &Histogram, usual: &Histogram) -> Option<f64> {
    now.slowdown_since(usual)
}
