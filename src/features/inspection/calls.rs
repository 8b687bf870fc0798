//! The statements behind each question.

use std::collections::BTreeMap;

use super::failures::Failures;
use super::queries::{CountChildren, CountScheduled, FindOldestDue, ListFailures, LookUp, ReadTimeline, SearchJobs};
use super::scheduled::ScheduledCounts;
use super::search::{Search, SearchPage};
use super::timeline::{Timeline, spans};
use crate::error::Error;
use crate::features::admin::calls::scan::Scan;
use crate::features::admin::queries::find::{FoundJobs, ReadJob};
use crate::job::filter::{Cursor, JobFilter, JobPage};
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::queue::runner::Runner;

/// Each of these takes the server about 50 ms at most, so that a page of the dashboard is quick.
const FAILURES: i32 = 5_000;
const SEARCHED_JOBS: i32 = 10_000;
const SEARCHED_BYTES: i64 = 2_000_000;
const CHILDREN: i32 = 50_000;
const ENTRIES: u16 = 200;
const OLDEST_DUE: i32 = 50;

/// The older failures among which a sample is taken. Each unfinished job costs a read of its row,
/// but a dead one only an entry of an index.
const OLDER_FAILURES: i32 = 45_000;
const OLDER_DEATHS: i32 = 495_000;

/// Extra entries: up to ten before a page, and the rest after it. They say how its first steps began and its last waits ended.
const AROUND: i32 = 20;

pub(super) async fn failures(queue: &impl Runner) -> Result<Failures, Error> {
    queue.run(ListFailures { most: FAILURES, older: OLDER_FAILURES, older_dead: OLDER_DEATHS }).await
}

#[cfg(feature = "async")]
pub(crate) async fn newest_failures(queue: &impl Runner, most: u32) -> Result<Failures, Error> {
    let most = i32::try_from(most.max(1)).unwrap_or(i32::MAX);
    queue.run(ListFailures { most, older: 0, older_dead: 0 }).await
}

pub(super) async fn oldest_due(queue: &impl Runner, kind: Option<&str>) -> Result<JobPage, Error> {
    let filter = kind.into_iter().fold(JobFilter::new().with_preview(), JobFilter::kind);
    let scan = Scan::new(filter, &[JobStatus::Pending])?;
    let ids = queue.run(FindOldestDue { kind: kind.map(str::to_owned), most: OLDEST_DUE }).await?;
    let FoundJobs { mut jobs, unreadable, .. } = scan.among_chains(ids).all(queue).await?;
    jobs.sort_by_key(|job| (job.due_at, job.id));
    Ok(JobPage { jobs, unreadable: unreadable.into_iter().map(JobId).collect(), next: None })
}

pub(super) async fn scheduled(queue: &impl Runner, most: u32) -> Result<BTreeMap<String, ScheduledCounts>, Error> {
    let most = i32::try_from(most.max(1)).unwrap_or(i32::MAX);
    queue.run(CountScheduled { most, journals: most.saturating_mul(2) }).await
}

pub(super) async fn search(queue: &impl Runner, search: Search) -> Result<SearchPage, Error> {
    let (regex, below) = (search.regex()?, search.after.map_or(Ok(i64::MAX), Cursor::job)?);
    let ids = queue.run(LookUp { id: search.job_id(), key: search.text.clone() }).await?;
    let mut exact = Vec::new();
    for id in ids.iter().filter(|_| search.after.is_none()) {
        let job = queue.run(ReadJob(*id)).await?;
        exact.extend(job.map(|job| job.with_preview_only(search.in_payloads)));
    }
    let (in_payloads, most) = (search.in_payloads, search.most());
    let in_traces = search.may_be_trace();
    let scan = SearchJobs { regex, in_payloads, in_traces, below, look: SEARCHED_JOBS, bytes: SEARCHED_BYTES, most };
    let mut found = queue.run(scan).await?;
    found.jobs.retain(|job| !ids.contains(&job.id.get()));
    Ok(SearchPage {
        exact,
        jobs: found.jobs,
        searched_to: found.lower_bound.map(JobId),
        next: found.lower_bound.map(Cursor::below),
    })
}

pub(super) async fn timeline(queue: &impl Runner, id: JobId, after: Option<Cursor>) -> Result<Timeline, Error> {
    let (job, most) = (id.get(), usize::from(ENTRIES));
    let from = after.map_or(Ok(0), |cursor| cursor.entry(job))?;
    let entries = queue.run(ReadTimeline { job, from, most: i32::from(ENTRIES) + AROUND }).await?;
    let seen = entries.iter().take_while(|it| it.entry.is_some_and(|entry| entry <= from)).count();
    let last = entries.get(seen + most).and(entries.get(seen + most - 1)).and_then(|it| it.entry);
    let children = queue.run(CountChildren { job, most: CHILDREN }).await?;
    Ok(Timeline {
        spans: spans(&entries, seen..seen + most),
        children,
        next: last.map(|entry| Cursor::behind(job, entry)),
        most_attempts: entries.first().and_then(|it| it.most_attempts),
    })
}
