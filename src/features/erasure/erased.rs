//! What an erasure has removed, and what it could not.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::position::{Position, Stage};
use super::queries::RuleCounts;
use crate::job::id::JobId;

/// So many leftovers are named. The others are only counted.
const NAMED: usize = 100;

/// So many of them may be shared lanes. The next call names further ones when these are erased.
const NAMED_LANES: usize = 10;

/// The result of [`erase_lane`](crate::blocking::Queue::erase_lane), or its progress. After a dry run, it is what would be erased.
///
/// It can be serialized, so that another process can [go on](crate::Erasure::after). The format may change with any release.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Erased {
    /// The deleted jobs of each kind, with children and follow-ups.
    pub jobs: BTreeMap<String, u64>,
    /// Jobs that had not ended, and were cancelled.
    pub cancelled: u64,
    /// Deleted once keys.
    pub once_keys: u64,
    /// Deleted schedules.
    pub schedules: u64,
    /// Deleted limits of the lane, one for each kind.
    pub limits: u64,
    /// Ended cooldowns of the lane, one for each kind.
    pub cooldowns: u64,
    /// What could not be removed, or will come back. It has 100 entries at most.
    pub left: Vec<Leftover>,
    /// The number of further such entries.
    pub more_left: u64,
    pub(crate) position: Position,
    /// The lane, the kinds, and whether it is a dry run. `None` before the first call.
    pub(crate) options: Option<(String, Vec<String>, bool)>,
}

/// Something that an erasure could not remove. Its text says what to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Leftover {
    /// This job still runs. If its worker was killed, it ends with its lease.
    Running(JobId),
    /// Another transaction holds the row of this job, or has just changed it.
    Locked(JobId),
    /// An ancestor of a job has not completed, and may still read how its children end. If it does not belong to the lane, the job is
    /// not cancelled either.
    #[non_exhaustive]
    NeededByParent {
        /// The job that is left.
        job: JobId,
        /// That ancestor.
        parent: JobId,
    },
    /// A child of this job is left. Without the job, the next call could not tell whose that child is.
    ParentOfLeftover(JobId),
    /// The schedule with this name is deleted, but a worker's code declares it.
    /// Each erasure reports it for as long as such a worker runs.
    DeclaredSchedule(String),
    /// New jobs of the lane came as fast as they were erased.
    NewJobs,
    /// The limits and cooldowns of the lane stay as long as one of its jobs does.
    Rules,
    /// This shared lane ends in the name of the erased one, such as `/customer/42` for `42`, so it may be the same customer's.
    SharedLane(String),
    /// The lease of this job has expired, but nobody has recovered it yet. Its worker is probably
    /// gone.
    LeaseExpired(JobId),
}

impl Erased {
    /// The deleted jobs of all kinds.
    #[must_use]
    pub fn total(&self) -> u64 {
        self.jobs.values().fold(0, |sum, jobs| sum.saturating_add(*jobs))
    }

    /// `false` while the call goes on, and if it was ended early.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.position.stage == Stage::Finished
    }

    /// `true` when it is finished, and nothing is [`left`](Self::left).
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.is_finished() && self.left.is_empty()
    }

    /// `true` when it is finished, and has neither removed nor left anything. The name may be mistyped, or the lane was erased before.
    ///
    /// Such a call is also [complete](Self::is_complete), so that it does no harm to repeat an erasure.
    #[must_use]
    pub fn found_nothing(&self) -> bool {
        let counts = [self.total(), self.cancelled, self.once_keys, self.schedules, self.limits, self.cooldowns];
        self.is_complete() && counts == [0; 6]
    }

    /// The jobs whose end it waits for.
    pub(crate) fn awaited(&self) -> Vec<JobId> {
        let is_waiting = self.position.stage == Stage::Wait;
        self.position.running.iter().filter(|_| is_waiting).copied().map(JobId).collect()
    }

    /// The dashboard stores the progress, and must not keep the customer's name.
    pub(crate) fn without_lane(self) -> Self {
        Self { options: None, ..self }
    }

    /// Without a kind, the job itself was gone before.
    pub(super) fn add_job(&mut self, kind: Option<String>, once_keys: u64) {
        self.once_keys += once_keys;
        if let Some(kind) = kind {
            *self.jobs.entry(kind).or_default() += 1;
        }
    }

    pub(super) fn add_rules(&mut self, rules: RuleCounts) {
        self.schedules += rules.schedules;
        self.limits += rules.limits;
        self.cooldowns += rules.cooldowns;
        rules.declared.into_iter().for_each(|name| self.leave(Leftover::DeclaredSchedule(name)));
    }

    pub(super) fn leave(&mut self, leftover: Leftover) {
        if let Some(job) = leftover.job() {
            self.position.note_leftover(job.get());
        }
        if self.left.len() < NAMED {
            self.left.push(leftover);
        } else {
            self.more_left += 1;
        }
    }

    /// They come first, and displace other entries, because no later round finds them again.
    pub(super) fn leave_shared_lanes(&mut self, lanes: Vec<String>) {
        for lane in lanes.into_iter().map(Leftover::SharedLane) {
            let named = self.left.iter().take_while(|it| matches!(it, Leftover::SharedLane(_))).count();
            if named < NAMED_LANES && !self.left.contains(&lane) {
                self.left.insert(named, lane);
            }
        }
        self.more_left += self.left.len().saturating_sub(NAMED) as u64;
        self.left.truncate(NAMED);
    }

    pub(super) fn has_jobs_left(&self) -> bool {
        self.more_left > 0
            || self.left.iter().any(|it| !matches!(it, Leftover::DeclaredSchedule(_) | Leftover::SharedLane(_)))
    }

    /// The next round looks at these jobs again.
    pub(super) fn forget_left_jobs(&mut self) {
        self.left.retain(|leftover| leftover.job().is_none());
        self.more_left = 0;
    }
}

impl Leftover {
    fn job(&self) -> Option<JobId> {
        match self {
            Self::Running(job)
            | Self::LeaseExpired(job)
            | Self::Locked(job)
            | Self::NeededByParent { job, .. }
            | Self::ParentOfLeftover(job) => Some(*job),
            Self::DeclaredSchedule(_) | Self::NewJobs | Self::Rules | Self::SharedLane(_) => None,
        }
    }
}

/// What the erasure does now, such as `waiting for 2 running jobs`.
impl fmt::Display for Erased {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let jobs = self.total();
        match self.position.stage {
            Stage::Begin | Stage::Cancel => write!(f, "cancelling jobs: {} so far", self.cancelled),
            Stage::Wait => write!(f, "waiting for running jobs to end: {} left", self.position.running.len()),
            Stage::Delete => write!(f, "going through all jobs: {:.0} %, {jobs} found", self.position.percent()),
            Stage::Rules => write!(f, "looking for limits and cooldowns"),
            Stage::Finished => write!(f, "finished: {jobs} jobs"),
        }
    }
}

impl fmt::Display for Leftover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Running(job) => write!(f, "job {job} is still running; erase again when it has ended"),
            Self::LeaseExpired(job) => {
                write!(
                    f,
                    "the lease of job {job} has expired; start a worker or run `venturi recover`, and erase again"
                )
            }
            Self::Locked(job) => write!(f, "another transaction holds job {job}; erase again when that has ended"),
            Self::NeededByParent { job, parent } => {
                write!(
                    f,
                    "job {parent} may still need job {job}; erase again when job {parent} has completed or is deleted"
                )
            }
            Self::ParentOfLeftover(job) => write!(f, "job {job} stays until its children can be erased"),
            Self::DeclaredSchedule(name) => {
                write!(f, "the schedule {name:?} comes back when a worker starts; remove it from the code")
            }
            Self::Rules => write!(f, "the limits and cooldowns of the lane stay until its jobs can be erased"),
            Self::SharedLane(name) => {
                write!(f, "the shared lane {name:?} ends in the same name; erase it too, or name the kinds to erase")
            }
            Self::NewJobs => write!(f, "new jobs keep coming; stop what enqueues them, and erase again"),
        }
    }
}
