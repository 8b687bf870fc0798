//! Searching for the jobs of a filter, a bounded number of rows at a time.

use std::sync::Arc;

use crate::error::Error;
use crate::features::admin::queries::find::{Find, FoundJobs};
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::pending_state::PendingState;
use crate::limits::MAX_PAGE;
use crate::queue::runner::Runner;

/// Rows of each table that a filtered listing searches with its first statement, and with later ones at most. The
/// largest search takes the server some 20 ms, so the round trip does not count.
const FIRST_WINDOW: i32 = 1_000;
const LARGEST_WINDOW: i32 = 20_000;
/// The same if only dead and cancelled jobs are read. Each of them may be on another page of the table.
pub(super) const LARGEST_SCATTERED_WINDOW: i32 = 5_000;
/// The same if the journal of each row is read.
const LARGEST_SLOW_WINDOW: i32 = 2_000;

/// After this many searches, a page is returned although it is not full. A bulk operation with a limit ends then, too. That
/// is some 160,000 rows, which take 0.1 to 0.6 seconds.
pub(super) const MAX_SEARCHES: u32 = 10;

/// Goes through the jobs that match, newest first.
#[derive(Clone)]
pub(crate) struct Scan {
    pub(super) filter: Arc<JobFilter>,
    pub(super) statuses: Vec<JobStatus>,
    pub(super) from: i64,
    pub(super) below: i64,
    chains: Vec<i64>,
    /// How many rows of each table the next statement searches.
    window: i32,
}

impl Scan {
    pub(crate) fn new(filter: JobFilter, possible: &[JobStatus]) -> Result<Self, Error> {
        filter.check()?;
        let below = filter.below()?;
        let from = filter.oldest.map_or(i64::MIN, JobId::get);
        let statuses = filter.statuses_among(possible);
        Ok(Self { filter: Arc::new(filter), statuses, from, below, chains: Vec::new(), window: FIRST_WINDOW })
    }

    /// Leaves out the pending jobs that are in another state. Unlike a state in the filter, it keeps finished jobs.
    pub(crate) fn pending_only_if(mut self, state: PendingState) -> Self {
        let states = &mut Arc::make_mut(&mut self.filter).states;
        if !states.is_empty() && !states.contains(&state) {
            self.statuses.retain(|status| *status != JobStatus::Pending);
        }
        *states = vec![state];
        self
    }

    /// The same search among the jobs with these IDs.
    pub(super) fn within(&self, ids: std::ops::Range<i64>) -> Self {
        Self { from: ids.start, below: ids.end, ..self.clone() }
    }

    /// The same search among the current jobs of these chains, which are at most a batch.
    pub(crate) fn among_chains(&self, chains: Vec<i64>) -> Self {
        Self { from: i64::MAX, below: i64::MAX, chains, ..self.clone() }
    }

    /// The next jobs, without their content. `None` means that the search is over.
    pub(super) async fn next(&mut self, queue: &impl Runner, most: i32) -> Result<Option<FoundJobs>, Error> {
        let Some(find) = self.find(most, false) else { return Ok(None) };
        let found = queue.run(find).await?;
        match found.lower_bound {
            Some(lower_bound) => self.below = lower_bound,
            None => self.statuses.clear(),
        }
        Ok(Some(found))
    }

    /// All jobs that are left, without their content.
    pub(crate) async fn all(mut self, queue: &impl Runner) -> Result<FoundJobs, Error> {
        let mut all = FoundJobs::default();
        while let Some(found) = self.next(queue, rows(MAX_PAGE)).await? {
            all.jobs.extend(found.jobs);
            all.unreadable.extend(found.unreadable);
        }
        Ok(all)
    }

    /// The next search, for at most `most` jobs. `None` means that no job can match.
    pub(super) fn find(&mut self, most: i32, content: bool) -> Option<Find> {
        let look = if self.filter.fits_all() { most } else { self.window.max(most) };
        let is_slow = (self.filter.needs_a_run() || !self.filter.states.is_empty())
            && self.statuses.iter().any(|status| !status.is_finished());
        let is_scattered = self.statuses.iter().all(|status| matches!(status, JobStatus::Dead | JobStatus::Cancelled));
        let largest = if is_scattered { LARGEST_SCATTERED_WINDOW } else { LARGEST_WINDOW };
        self.window = self.window.saturating_mul(4).min(if is_slow { LARGEST_SLOW_WINDOW } else { largest });
        let (filter, statuses) = (Arc::clone(&self.filter), self.statuses.clone());
        let find = Find {
            filter,
            statuses,
            from: self.from,
            below: self.below,
            chains: self.chains.clone(),
            look,
            most,
            content,
        };
        (!self.statuses.is_empty()).then_some(find)
    }
}

pub(super) fn rows(count: impl TryInto<i32>) -> i32 {
    count.try_into().unwrap_or(i32::MAX)
}
