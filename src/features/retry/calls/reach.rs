//! Finds the jobs that a change of many will reach, by the rules by which its result counts them.
//!
//! The CLI and the dashboard ask their questions with it. It changes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use super::descendants::{Descendants, parents_among, record};
use super::retry::cancelled_dead;
use crate::error::Error;
use crate::features::admin::calls::jobs;
use crate::job::filter::{Cursor, JobFilter, JobPage};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::pending_state::PendingState;
use crate::job::task::Priority;
use crate::queue::runner::Runner;

const PAGE: u32 = 1_000;

/// Each family costs a retry's count several statements, so a page ends after so many new ones.
const MOST_FAMILIES: usize = 50;

/// Only for the CLI and the dashboard. A method of `Queue` that changes all jobs of a filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BulkChange {
    /// `cancel_all`.
    Cancel,
    /// `retry_all`.
    Retry,
    /// `requeue_all`.
    Requeue,
    /// `run_now_all`.
    Run,
    /// `replay_all`.
    Replay,
    /// `set_priority_all`.
    SetPriority(Priority),
    /// `delete_all`.
    Delete,
}

impl BulkChange {
    /// Leaves out the jobs that come to fit after the question.
    pub fn as_of(self, asked_at: SystemTime, filter: JobFilter) -> JobFilter {
        match self {
            // These are also meant for jobs that keep running.
            Self::Cancel | Self::SetPriority(_) => JobFilter { may_have_run: true, ..filter.unchanged_since(asked_at) },
            _ => filter.unchanged_since(asked_at),
        }
    }
}

/// Only for the CLI and the dashboard. The search for the jobs that one change will reach.
#[derive(Debug)]
pub struct BulkReach {
    change: BulkChange,
    filter: JobFilter,
    asked_at: SystemTime,
    has_begun: bool,
    /// The parents and further ancestors that a retry's search has met. `None` is one that is gone.
    parents: BTreeMap<JobId, Option<Parent>>,
}

/// Only for the CLI and the dashboard. What a change will do with a page of its jobs.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Reached {
    /// It changes these in their own right.
    pub jobs: Vec<JobId>,
    /// So many descendants come back with them, whether they match or not.
    pub children: u64,
    /// So many match, but a cancel keeps them from coming back.
    pub cancelled: u64,
    /// Where the next page begins.
    pub next: Option<Cursor>,
}

#[derive(Debug)]
struct Parent {
    parent: Option<JobId>,
    is_cancelled: bool,
    /// The descendants that come back with it. It has none if the filter does not retry it.
    returning: BTreeSet<JobId>,
}

/// What a retry does with a finished job because of its ancestors.
enum Lineage {
    Free,
    ComesAlong,
    Cancelled,
}

impl BulkReach {
    /// The filter has to name its statuses, because a list has other defaults than a change.
    #[must_use]
    pub fn new(change: BulkChange, filter: JobFilter, asked_at: SystemTime) -> Self {
        let filter = filter.without_content().limit(PAGE);
        Self { change, filter, asked_at, has_begun: false, parents: BTreeMap::new() }
    }

    /// If the change has begun, the running jobs that it has asked to end don't count.
    #[must_use]
    pub fn has_begun(self, has_begun: bool) -> Self {
        Self { has_begun, ..self }
    }

    pub(crate) async fn page(&mut self, queue: &impl Runner, after: Option<Cursor>) -> Result<Reached, Error> {
        let JobPage { jobs, unreadable, next } = jobs(queue, JobFilter { after, ..self.filter.clone() }).await?;
        let mut reached = Reached { next, ..Reached::default() };
        if self.change == BulkChange::Retry {
            // A retry has to read a job, so it passes over the unreadable ones.
            return self.of_retry(queue, &jobs, reached).await;
        }
        reached.jobs = jobs.iter().filter(|job| self.changes(job)).map(|job| job.id).chain(unreadable).collect();
        if self.change == BulkChange::Requeue {
            reached.cancelled = jobs.iter().filter(|job| job.cancel_requested_at.is_some()).count() as u64;
        }
        Ok(reached)
    }

    /// True if it changes this job, as far as the job itself tells.
    fn changes(&self, job: &JobInfo) -> bool {
        let was_cancelled = job.cancel_requested_at.is_some();
        let is_due_later = job.due_at > self.asked_at;
        let is_retrying = job.pending_state == Some(PendingState::Retrying);
        match self.change {
            BulkChange::Cancel => match job.status {
                JobStatus::Pending => true,
                JobStatus::Claimed => !(was_cancelled && self.has_begun),
                JobStatus::Dead => !was_cancelled,
                JobStatus::Completed | JobStatus::Cancelled => false,
            },
            BulkChange::Retry => {
                matches!(job.status, JobStatus::Dead | JobStatus::Cancelled) || is_retrying && is_due_later
            }
            BulkChange::Requeue => job.status.is_finished() && !was_cancelled,
            BulkChange::Run => is_due_later && (is_retrying || job.pending_state == Some(PendingState::Delayed)),
            BulkChange::Replay => is_due_later && job.waits().next().is_some(),
            BulkChange::SetPriority(priority) => job.status == JobStatus::Pending && job.priority != priority,
            BulkChange::Delete => job.status.is_finished(),
        }
    }

    /// A retry also brings back descendants. The other changes count those that match as jobs.
    async fn of_retry(
        &mut self,
        queue: &impl Runner,
        jobs: &[JobInfo],
        mut reached: Reached,
    ) -> Result<Reached, Error> {
        let staying = cancelled_dead(queue, jobs, self.filter.parent.is_some()).await?;
        let with_children = parents_among(queue, jobs).await?;
        let most_parents = self.parents.len() + MOST_FAMILIES;
        for job in jobs {
            if self.parents.len() >= most_parents {
                reached.next = Some(Cursor::below(job.id.get().saturating_add(1)));
                break;
            }
            if !self.changes(job) {
                continue;
            }
            match self.lineage(queue, job).await? {
                // It is counted with that ancestor.
                Lineage::ComesAlong => {}
                Lineage::Free if !staying.contains(&job.id) => {
                    reached.jobs.push(job.id);
                    if job.status.is_finished() && with_children.contains(&job.id) {
                        let parent = self.parent(queue, job.id).await?;
                        reached.children += parent.map_or(0, |it| it.returning.len() as u64);
                    }
                }
                Lineage::Free | Lineage::Cancelled => reached.cancelled += 1,
            }
        }
        Ok(reached)
    }

    async fn lineage(&mut self, queue: &impl Runner, job: &JobInfo) -> Result<Lineage, Error> {
        let mut lineage = Lineage::Free;
        // A filter that names the parent has no ancestor of its jobs, and overrules their cancels.
        let mut next = job.parent.filter(|_| job.status.is_finished() && self.filter.parent.is_none());
        // Rows that were written by hand may form a circle.
        let mut seen = BTreeSet::from([job.id]);
        while let Some(id) = next.filter(|id| seen.insert(*id)) {
            let Some(ancestor) = self.parent(queue, id).await? else { break };
            // A higher ancestor overrules a lower one, whose own retry it keeps from happening.
            if ancestor.returning.contains(&job.id) {
                lineage = Lineage::ComesAlong;
            } else if ancestor.is_cancelled {
                lineage = Lineage::Cancelled;
            }
            next = ancestor.parent;
        }
        Ok(lineage)
    }

    async fn parent(&mut self, queue: &impl Runner, id: JobId) -> Result<Option<&Parent>, Error> {
        if !self.parents.contains_key(&id) {
            let parent = self.read_parent(queue, id).await?;
            self.parents.insert(id, parent);
        }
        Ok(self.parents.get(&id).and_then(Option::as_ref))
    }

    async fn read_parent(&self, queue: &impl Runner, id: JobId) -> Result<Option<Parent>, Error> {
        let matching = jobs(queue, self.filter.clone().only(id)).await?.jobs.pop();
        let is_retried = matching.as_ref().is_some_and(|job| job.status.is_finished() && self.changes(job));
        let job = match matching {
            Some(job) => Some(job),
            None => jobs(queue, JobFilter::new().without_content().only(id)).await?.jobs.pop(),
        };
        let Some(job) = job else { return Ok(None) };
        let mut returning = BTreeSet::new();
        let names_parent = self.filter.parent.is_some();
        if is_retried && cancelled_dead(queue, std::slice::from_ref(&job), names_parent).await?.is_empty() {
            let found = Descendants::find(queue, &job, &record(queue, id).await?, Some(self.asked_at)).await?;
            // The retry skips a family in which a cancelled job still runs, or one has expired.
            returning.extend(found.returning().filter(|_| found.ending.is_none() && !found.has_expired));
        }
        Ok(Some(Parent { parent: job.parent, is_cancelled: job.is_cancelled(), returning }))
    }
}
