//! The runs of a worker, from the claim of a job until its result is stored.
//!
//! A run has two halves that end at different times: its *handler* in this program, and its job's
//! *row* on the server (`run.rs`). If a run ended with its handler, nobody would renew the lease
//! while the result is on its way. If it ended with its row, threads that hang after their timeouts
//! would pile up beyond the worker's concurrency. So a run lasts until both are over.
//!
//! | job 7 | handler | row |
//! |---|---|---|
//! | is claimed, and starts (`starts.rs`) | `Running` | `Claimed` |
//! | returns after 100 ms (`ends.rs`) | `Stopped` | `Unsettled` |
//! | is settled 2 ms later, which frees its slot | `Stopped` | `Gone` |
//!
//! With a thread that times out, the row gets to `Gone` first (`interruptions.rs`).
//!
//! Usually a run has one slot and one call of its handler, which begins at once. In three cases a
//! run first waits in the worker. It is `Running` meanwhile, so that it is renewed and cancelled
//! like any other, but the driver does not know it yet.
//!
//! | it waits | until | its slot |
//! |---|---|---|
//! | in an open batch (`batches.rs`) | the batch starts | is shared by the batch, as is the call |
//! | in the window (`window.rs`) | a slot is free | is taken only while its handler runs |
//! | as a suspected poison job (`isolation.rs`) | the other runs have ended | is its own |
//!
//! The claimer asks for free slots after each event. `counts.rs` answers that without a scan.

pub(super) mod batches;
mod cancel_grace;
pub(super) mod cancellations;
pub(super) mod confirmation;
mod counts;
mod ends;
pub(super) mod failing;
mod failure;
mod hung;
mod interruptions;
mod isolation;
pub(super) mod result;
pub(crate) mod run;
mod splitting;
pub(super) mod stall;
mod starts;
mod window;
pub(super) mod window_checks;
pub(super) mod window_size;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Instant;

use super::Rules;
use super::notice::Mailbox;
use super::timer::Timer;
use crate::job::id::RunId;

use batches::Batches;
use confirmation::Confirmation;
use counts::Counts;
use isolation::Isolation;
use result::ForcedBy;
use run::{RowState, Run};
use window::Window;

pub(crate) struct Runs {
    /// Boxed, because each change of the map moves the neighbours of its entry.
    runs: BTreeMap<RunId, Box<Run>>,
    batches: Batches,
    window: Window,
    isolation: Option<Isolation>,
    /// The runs that may have a timer. A worker may hold thousands of others.
    timed: BTreeSet<RunId>,
    counts: Counts,
    told: Told,
    /// Why the shutdown has no time left for handlers.
    forced_by: Option<ForcedBy>,
    thread_returned_at: Option<Instant>,
    rules: Rc<Rules>,
    out: Mailbox,
}

/// The last instruction of the shutdown to the handlers.
#[derive(PartialEq, Eq)]
enum Told {
    Nothing,
    Cancel,
    Abort,
}

impl Runs {
    pub(super) fn new(rules: &Rc<Rules>, out: &Mailbox) -> Self {
        Self {
            runs: BTreeMap::new(),
            batches: Batches::default(),
            window: Window::default(),
            isolation: None,
            timed: BTreeSet::new(),
            counts: Counts::new(rules.kinds.len()),
            told: Told::Nothing,
            forced_by: None,
            thread_returned_at: None,
            rules: Rc::clone(rules),
            out: out.clone(),
        }
    }

    pub(crate) fn get(&self, id: RunId) -> Option<&Run> {
        self.runs.get(&id).map(Box::as_ref)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    pub(super) fn free_slots(&self) -> usize {
        self.free_slots_after(0)
    }

    /// The free slots after `freed` more. Too many may be taken, if an exchange has claimed but could not settle.
    pub(super) fn free_slots_after(&self, freed: usize) -> usize {
        if self.isolates() {
            return 0;
        }
        (self.rules.config.concurrency + freed).saturating_sub(self.counts.slots())
    }

    /// How many jobs it has claimed. A batch counts as one.
    pub(super) fn held(&self) -> usize {
        self.counts.held()
    }

    /// The kind in each slot that becomes free when the results of these runs are settled.
    pub(super) fn slots_freed_by(&self, settled: impl Iterator<Item = RunId>) -> Vec<usize> {
        let mut counts: BTreeMap<RunId, usize> = BTreeMap::new();
        let mut is_last = |batch: RunId| {
            let count = counts.entry(batch).or_default();
            *count += 1;
            *count == self.batches.runs(batch).len()
        };
        let stopped = settled.filter_map(|id| self.get(id)).filter(|run| run.has_slot && !run.is_running());
        stopped.filter(|run| run.batch.is_none_or(&mut is_last)).map(|run| run.kind).collect()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs.iter().map(|(id, run)| (*id, run.as_ref()))
    }

    /// The runs whose handlers have not stopped.
    pub(super) fn running(&self) -> impl Iterator<Item = (RunId, &Run)> {
        self.iter().filter(|(_, run)| run.is_running())
    }

    /// How many handlers have not stopped. A batch has one, and a job in the window has none yet.
    pub(super) fn handlers(&self) -> usize {
        self.counts.running().saturating_sub(self.window.len())
    }

    /// How many of the handlers are threads.
    pub(super) fn threads(&self) -> usize {
        let threads = self.running().filter(|(_, run)| run.blocking);
        threads.map(|(id, run)| run.batch.unwrap_or(id)).collect::<BTreeSet<_>>().len()
    }

    pub(super) fn thread_returned_at(&self) -> Option<Instant> {
        self.thread_returned_at
    }

    fn has_job(&self, job: i64) -> bool {
        self.of_job(job).next().is_some()
    }

    fn of_job(&self, job: i64) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs
            .range(RunId { job, run: i32::MIN }..=RunId { job, run: i32::MAX })
            .map(|(id, run)| (*id, run.as_ref()))
    }

    pub(super) fn of_kind(&self, kind: usize) -> usize {
        self.counts.of_kind(kind)
    }

    /// True if a suspect runs here. Then no second one may start.
    pub(super) fn have_suspect(&self) -> bool {
        self.counts.suspects() > 0
    }

    /// Jobs whose rows are no longer this worker's, although their handlers may still run. If this worker claimed one again,
    /// the job would run twice at the same time.
    pub(crate) fn zombies(&self) -> impl Iterator<Item = i64> {
        let is_zombie = |run: &Run| run.superseded || run.row == RowState::Completed || run.row.is_over();
        let retried = self.retried_beside_threads();
        self.iter().filter(move |(id, run)| is_zombie(run) && !retried.contains(&id.job)).map(|(id, _)| id.job)
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let of_runs = self.timed.iter().filter_map(|id| self.get(*id)).flat_map(Run::timers);
        of_runs.chain([self.window.timer(), self.isolation_timer()])
    }

    pub(super) fn confirm(&mut self, id: RunId, confirmation: Option<Confirmation>) {
        if let Some(run) = self.runs.get_mut(&id) {
            run.confirmation = confirmation;
        }
    }

    /// The run has stored a new step.
    pub(super) fn progressed(&mut self, id: RunId) {
        if let Some(run) = self.runs.get_mut(&id).filter(|run| self.rules.policy_of(Some(run.kind)).in_a_row) {
            (run.failure_count, run.has_reset_failures) = (0, true);
        }
    }
}
