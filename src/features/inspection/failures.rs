//! Failing jobs, grouped by their errors.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::SystemTime;

use crate::job::error_cause::cause;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::pending_state::PendingState;

/// The result of [`failures`](crate::blocking::Queue::failures).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failures {
    /// The groups, the largest first.
    pub groups: Vec<FailureGroup>,
    /// `false` means that there were too many jobs to read. Older ones may belong to other groups.
    pub is_complete: bool,
    /// `true` means that all retrying jobs were read, even if some dead ones were not.
    pub has_all_retrying: bool,
}

/// The retrying or the dead jobs of one kind whose errors have the same cause.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FailureGroup {
    /// The kind of the jobs.
    pub kind: String,
    /// `false` means that they are [retrying](PendingState::Retrying).
    pub is_dead: bool,
    /// The text that their errors have in common. `#` stands for what differs, and a leading `...` for any text before the cause.
    pub pattern: String,
    /// The number of jobs.
    pub jobs: u64,
    /// `false` means that there may be more jobs than that.
    pub is_exact: bool,
    /// The job with the highest ID.
    pub newest: JobId,
    /// The beginning of that job's error.
    pub error: String,
    /// The lanes of the jobs, each with its number of jobs. The most frequent one comes first.
    pub lanes: Vec<(String, u64)>,
    /// The earliest next try of retrying jobs, or the latest death of dead ones.
    pub at: SystemTime,
}

impl FailureGroup {
    /// Chooses the jobs that are in this group at the time of its use. Add a [`lane`](JobFilter::lane) for those of one customer.
    pub fn filter(&self) -> JobFilter {
        let filter = JobFilter::new().kind(&self.kind).error(&self.pattern);
        if self.is_dead { filter.status(JobStatus::Dead) } else { filter.state(PendingState::Retrying) }
    }

    fn add(&mut self, other: &Self) {
        self.jobs += other.jobs;
        self.lanes.extend_from_slice(&other.lanes);
        self.at = if self.is_dead { self.at.max(other.at) } else { self.at.min(other.at) };
        if other.newest > self.newest {
            self.newest = other.newest;
            self.error.clone_from(&other.error);
        }
    }

    fn join_lanes(&mut self) {
        let mut jobs_of: BTreeMap<String, u64> = BTreeMap::new();
        for (lane, jobs) in self.lanes.drain(..) {
            *jobs_of.entry(lane).or_default() += jobs;
        }
        self.lanes = jobs_of.into_iter().collect();
        self.lanes.sort_by_key(|(_, jobs)| Reverse(*jobs));
    }
}

impl Failures {
    /// Joins the groups that have the same cause.
    pub(super) fn new(parts: Vec<FailureGroup>, is_complete: bool, has_all_retrying: bool) -> Self {
        let mut groups: BTreeMap<_, FailureGroup> = BTreeMap::new();
        for mut part in parts {
            let own_cause = cause(&part.error);
            match groups.entry((part.is_dead, part.kind.clone(), own_cause.clone())) {
                Entry::Occupied(entry) => {
                    let group = entry.into_mut();
                    group.add(&part);
                    if group.pattern != part.pattern {
                        group.pattern = own_cause;
                    }
                }
                Entry::Vacant(entry) => {
                    // A long pattern leaves out its middle, so it may fit other causes, too.
                    if cause(&part.pattern) != own_cause {
                        part.pattern = own_cause;
                    }
                    entry.insert(part);
                }
            }
        }
        let mut groups = Vec::from_iter(groups.into_values());
        groups.iter_mut().for_each(FailureGroup::join_lanes);
        groups.sort_by_key(|group| Reverse(group.jobs));
        Self { groups, is_complete, has_all_retrying }
    }
}
