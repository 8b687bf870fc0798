//! Failing jobs, grouped by their errors.
//!
//! A group is defined in Rust, by `src/job/error_pattern.rs` and `src/job/error_cause.rs`. So the
//! server only finds candidates for a group, and the client decides.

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
    /// The groups, the largest first. If not all jobs were read, a sample decides that.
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
    /// The kind of the jobs, by its current name.
    pub kind: String,
    /// `false` means that they are [retrying](PendingState::Retrying).
    pub is_dead: bool,
    /// The text that their errors have in common. `#` stands for what differs, and a leading `...` for any text before the cause.
    pub pattern: String,
    /// The number of jobs.
    pub jobs: u64,
    /// `false` means that there may be more jobs than that, also in each of its lanes.
    pub is_exact: bool,
    /// The job with the highest ID.
    pub newest: JobId,
    /// The beginning of that job's error.
    pub error: String,
    /// The lanes of the jobs, each with its number of jobs. The most frequent one comes first.
    pub lanes: Vec<(String, u64)>,
    /// The earliest next try of retrying jobs, or the latest death of dead ones.
    pub at: SystemTime,
    /// The number of jobs, if each job of a sample counts for those that were passed over.
    pub(super) weight: u64,
    /// The sample was taken from all jobs.
    pub(super) is_covered: bool,
}

/// A sample with fewer jobs of a group says too little about its size.
const ENOUGH_FOR_ESTIMATE: u64 = 100;

impl FailureGroup {
    /// Chooses the jobs that are in this group at the time of its use. Add a [`lane`](JobFilter::lane) for those of one customer.
    pub fn filter(&self) -> JobFilter {
        let filter = JobFilter::new().kind(&self.kind).error(&self.pattern);
        if self.is_dead { filter.status(JobStatus::Dead) } else { filter.state(PendingState::Retrying) }
    }

    /// About how many jobs it has, judged by a sample and rounded to two digits. `None` means that
    /// [`jobs`](Self::jobs) is all that is known.
    #[must_use]
    pub fn estimate(&self) -> Option<u64> {
        let unit = 10_u64.pow(self.weight.checked_ilog10()?.saturating_sub(1));
        let rounded = self.weight.saturating_add(unit / 2) / unit * unit;
        let is_known = self.is_covered && self.weight > self.jobs && self.jobs >= ENOUGH_FOR_ESTIMATE;
        is_known.then_some(rounded.max(self.jobs))
    }

    fn add(&mut self, other: &Self) {
        self.jobs += other.jobs;
        self.weight += other.weight;
        self.lanes.extend_from_slice(&other.lanes);
        self.at = if self.is_dead { self.at.max(other.at) } else { self.at.min(other.at) };
        if other.newest > self.newest {
            self.newest = other.newest;
            self.error.clone_from(&other.error);
        }
    }

    /// Until then, `lanes` has an entry for each job, with its weight.
    fn join_lanes(&mut self) {
        let mut sums: BTreeMap<String, (u64, u64)> = BTreeMap::new();
        for (lane, weight_of_job) in self.lanes.drain(..) {
            let (jobs, weight) = sums.entry(lane).or_default();
            *jobs += 1;
            *weight += weight_of_job;
        }
        let mut sums = Vec::from_iter(sums);
        sums.sort_by_key(|(_, (_, weight))| Reverse(*weight));
        self.lanes = sums.into_iter().map(|(lane, (jobs, _))| (lane, jobs)).collect();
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
        groups.sort_by_key(|group| Reverse(group.weight));
        Self { groups, is_complete, has_all_retrying }
    }
}
