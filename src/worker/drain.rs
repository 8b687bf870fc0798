//! A worker that stops by itself when nothing is left to do.
//!
//! Only tests of applications want such a *drain*, so the methods that start one need the feature
//! `testing`. The decisions are always compiled, so that the feature changes no other worker.
//!
//! A test enqueues 3 jobs, drains, and asserts what has run and in which order. That must hold on
//! a busy machine, too, and no job may be left over. So a drain does without each shortcut that
//! depends on a clock, on chance or on a notification that may still be on its way:
//!
//! | a drain | because otherwise | in `claim/` |
//! |---|---|---|
//! | gives priorities their shares without a random start | the order would differ each time | `mod.rs` |
//! | has all kinds in each claim | a new job could overtake older ones | `building.rs` |
//! | fills an open batch without a timeout | the size of a batch would depend on the load | `batching/batches.rs` |
//! | ignores the linger of a batch | it would end before the batch is due | `batching/lingering.rs` |
//!
//! It also acts as the only worker. It takes no rank and makes no kind busy (`notify/`), claims
//! no slots on a second connection (`exchange.rs`), and recovers expired claims without a grace
//! period (`recovery/grace.rs`).
//!
//! The price is that an application's tests never take these shortcuts. They only change when a
//! job starts, and never whether it may, which the server decides in the same way for a drain. Our
//! own tests of ordinary workers cover them.
#![cfg_attr(
    not(all(feature = "testing", feature = "driver")),
    allow(dead_code, unreachable_pub, reason = "only the test kit starts such a worker, and reads what ran")
)]

use std::sync::Arc;

use super::Rules;
use super::notice::{Mailbox, Notice};
use super::runs::result::CountsAs;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::journal::JournalEvent;

/// The jobs that the worker runs before it stops.
#[derive(Clone, Debug, Default)]
pub(crate) struct Drain {
    /// How many jobs it claims at most. `None` means all that are due.
    pub(crate) most: Option<usize>,
    /// Jobs that it doesn't claim.
    pub(crate) skip: Arc<[i64]>,
}

impl Drain {
    /// Only the next job.
    pub(crate) fn next() -> Self {
        Self { most: Some(1), ..Self::default() }
    }

    /// Only this job, and none of the others that are pending.
    pub(crate) fn only(id: JobId, pending: &[JobInfo]) -> Self {
        let skip = pending.iter().map(|job| job.id.get()).filter(|other| *other != id.get()).collect();
        Self { skip, ..Self::next() }
    }

    /// Finds the pending jobs for [`only`](Self::only).
    pub(crate) fn pending() -> JobFilter {
        JobFilter::new().status(JobStatus::Pending).without_content()
    }
}

/// A run whose result was stored, or a job that was cancelled because it should have started earlier.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Ran {
    /// The job.
    pub job: JobId,
    /// Which run of the job this was, counted from 1.
    pub run: u32,
    /// The job's kind.
    pub kind: &'static str,
    /// How the run ended.
    pub outcome: JournalEvent,
    /// Why the run failed, as the journal has it: the error with its sources, a panic or a timeout.
    pub error: Option<String>,
}

/// How far the worker has come.
pub(super) struct DrainProgress {
    /// How many jobs may still be claimed.
    left: usize,
    /// No run has ended since the last poll. A run may enqueue jobs without a notification.
    confirmed: bool,
    ran: Vec<Ran>,
}

impl DrainProgress {
    pub(super) fn new(drain: &Drain) -> Self {
        Self { left: drain.most.unwrap_or(usize::MAX), confirmed: false, ran: Vec::new() }
    }

    pub(super) fn left(&self) -> usize {
        self.left
    }

    pub(super) fn on_notice(&mut self, rules: &Rules, notice: &Notice) {
        match notice {
            Notice::Claimed { jobs: jobs @ 1.., .. } => {
                (self.left, self.confirmed) = (self.left.saturating_sub(*jobs), false)
            }
            Notice::Stored(result) if result.kind.is_some() && !matches!(result.counts_as, CountsAs::Released(_)) => {
                let (id, kind, outcome) =
                    (result.settlement.id, rules.kind_name(result.kind), result.settlement.outcome);
                let error = result.settlement.error();
                self.ran.push(Ran { job: id.job_id(), run: id.run_count(), kind, outcome, error });
            }
            _ => {}
        }
    }

    /// For a worker without runs. `is_quiet` means that no duty expects jobs.
    pub(super) fn is_over(&mut self, out: &Mailbox, is_quiet: bool) -> bool {
        let is_over = self.left == 0 || is_quiet && self.confirmed;
        if is_quiet && !is_over {
            self.confirmed = true;
            out.notice(Notice::Claimable);
            out.notice(Notice::PollWanted);
        }
        is_over
    }

    pub(super) fn into_ran(self) -> Vec<Ran> {
        self.ran
    }
}
