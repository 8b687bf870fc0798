//! Counts the jobs for the question before a change of many, and puts the numbers into words.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use venturi::blocking::Queue;
use venturi::internal::{BulkChange, BulkReach, for_cancel, reached_blocking};
use venturi::{Error, JobFilter, JobStatus, PendingState};

use crate::choice::Choice;
use crate::jobs::newest_id;

/// A count ends after so many jobs, so that the question comes within seconds.
const MOST_JOBS: usize = 20_000;

/// Pages may have few jobs. So it also ends when it has taken both so many pages and this time.
const PAGES: u32 = 20;
const PATIENCE: Duration = Duration::from_secs(2);

pub(crate) struct Counted {
    /// It leaves out the jobs that come to fit while the question is open.
    pub(crate) choice: Choice,
    pub(crate) jobs: u64,
    /// They come back with these jobs.
    children: u64,
    /// They fit, but a cancel keeps them from coming back.
    cancelled: u64,
    is_complete: bool,
}

#[expect(clippy::disallowed_methods, reason = "only the length of the count depends on it")]
pub(crate) fn count(queue: &Queue, change: BulkChange, choice: &Choice) -> Result<Counted, Error> {
    let (now, newest) = (queue.stats_up_to(1)?.at, newest_id(queue)?);
    let choice = choice.narrowed(|filter| change.as_of(now, filter.up_to(newest)));
    // A job that changes its status meanwhile may be found by two filters.
    let mut jobs = BTreeSet::new();
    let (mut children, mut cancelled, mut is_complete) = (0, 0, true);
    for filter in filters(change, &choice) {
        let mut reach = BulkReach::new(change, filter, now);
        let (began, mut next) = (Instant::now(), None);
        for pages in 1.. {
            let page = reached_blocking(queue, &mut reach, next)?;
            jobs.extend(page.jobs);
            children += page.children;
            cancelled += page.cancelled;
            next = page.next;
            if next.is_none() || jobs.len() >= MOST_JOBS || pages >= PAGES && began.elapsed() >= PATIENCE {
                break;
            }
        }
        is_complete &= next.is_none();
    }
    Ok(Counted { choice, jobs: jobs.len() as u64, children, cancelled, is_complete })
}

/// The sentence before the question, for all schemas. `None` is one that could not be counted.
pub(crate) fn in_words(counts: &[Option<Counted>]) -> String {
    let sum = |number: fn(&Counted) -> u64| counts.iter().flatten().map(number).sum::<u64>();
    let is_complete = counts.iter().all(|it| it.as_ref().is_some_and(|it| it.is_complete));
    let at_least = if is_complete { "" } else { "At least " };
    let jobs = match sum(|it| it.jobs) {
        1 => "1 job fits".to_owned(),
        jobs => format!("{jobs} jobs fit"),
    };
    let children = match sum(|it| it.children) {
        0 => String::new(),
        children => format!(", with {children} of their children"),
    };
    let cancelled = match sum(|it| it.cancelled) {
        0 => String::new(),
        1 => format!("{at_least}1 more stays as it is, because it or its parent was cancelled. "),
        jobs => format!("{at_least}{jobs} more stay as they are, because they or their parents were cancelled. "),
    };
    format!("{at_least}{jobs}{children}. {cancelled}")
}

/// A list takes all statuses unless it is given some, but each change has its own default.
fn filters(change: BulkChange, choice: &Choice) -> Vec<JobFilter> {
    use JobStatus::{Claimed, Dead, Pending};
    let choice = match change {
        BulkChange::Cancel => choice.narrowed(for_cancel).by_default(&[Pending, Claimed, Dead], &[]),
        BulkChange::Retry => choice.by_default(&[Dead], &[PendingState::Retrying]),
        BulkChange::Requeue | BulkChange::Delete => choice.by_default(&[Dead], &[]),
        _ => choice.by_default(&[Pending], &[]),
    };
    choice.filters()
}
