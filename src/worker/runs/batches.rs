//! Gathers runs into batches. The runs of a batch share one slot and one call of the handler.
//!
//! A job from an ordinary claim joins the open batch of its kind, or opens one in the slot that it was claimed for. Further claims
//! fill that batch (`claim/batching/batches.rs`). Until it starts, its runs are renewed like
//! others, but the driver does not know them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use super::Runs;
use super::result::RunResult;
use super::run::Run;
use super::splitting::{FailedCall, Splitting};
use crate::job::batch::Batch;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::worker::notice::Directive;
use crate::worker::{Output, Start};

/// The mean size of payloads is taken over about this many jobs.
const MEMORY: usize = 16;

/// A batch has the ID of its first run.
#[derive(Default)]
pub(super) struct Batches {
    members: BTreeMap<RunId, Members>,
    /// By kind.
    open: BTreeMap<usize, OpenBatch>,
    sizes: BTreeMap<usize, Sizes>,
    pub(super) splitting: Splitting,
}

#[derive(Default)]
struct Members {
    runs: BTreeSet<RunId>,
    running: usize,
    /// How many jobs the handler was called with.
    called_with: usize,
    failed_call: Option<FailedCall>,
    /// The grace of a cancelled run is over, so the future lives only for the others.
    is_past_a_grace: bool,
}

/// A batch that is not full, and has not started.
pub(crate) struct OpenBatch {
    id: RunId,
    /// With the time of their claims.
    jobs: Vec<(ClaimedJob, Instant)>,
    bytes: usize,
    /// How many more jobs are likely to fit.
    pub(crate) capacity: usize,
    /// The size of the kind's batches, or the smallest limit of its jobs.
    most: usize,
    /// When its last job came.
    pub(crate) grown_at: Instant,
}

impl OpenBatch {
    pub(crate) fn len(&self) -> usize {
        self.jobs.len()
    }

    fn most_with(&self, job: &ClaimedJob) -> usize {
        job.batch_limit.map_or(self.most, |limit| limit.clamp(1, self.most))
    }
}

/// The recent payloads of a kind. A claim can't count bytes, so they decide how many jobs it asks for.
struct Sizes {
    mean: usize,
    largest: usize,
}

impl Sizes {
    fn learn(&mut self, bytes: usize) {
        self.mean = (self.mean * (MEMORY - 1) + bytes) / MEMORY;
        self.largest = bytes.max(self.largest - self.largest.div_ceil(MEMORY * MEMORY));
    }

    /// It errs on the large side, because a job that does not fit has to be released.
    fn expected(&self) -> usize {
        self.largest.min(2 * self.mean).max(1)
    }
}

impl Batches {
    pub(super) fn has(&self, batch: RunId) -> bool {
        self.members.contains_key(&batch)
    }

    /// Returns true if the run is the first of its batch.
    pub(super) fn join(&mut self, batch: RunId, id: RunId) -> bool {
        let members = self.members.entry(batch).or_default();
        members.running += 1;
        members.runs.insert(id);
        members.runs.len() == 1
    }

    /// Returns true if no run of this batch goes on.
    pub(super) fn stopped(&mut self, batch: RunId) -> bool {
        self.members.get_mut(&batch).is_none_or(|members| {
            members.running -= 1;
            members.running == 0
        })
    }

    /// Returns true if the run was the last of its batch.
    pub(super) fn leave(&mut self, batch: RunId, id: RunId) -> bool {
        let is_last = self.members.get_mut(&batch).is_none_or(|it| it.runs.remove(&id) && it.runs.is_empty());
        if is_last {
            self.members.remove(&batch);
        }
        is_last
    }

    /// The call of this run has failed as a whole. `None` if it had no other jobs.
    pub(super) fn call_failed(&mut self, run: &Run) -> Option<FailedCall> {
        let members = self.members.get_mut(&run.batch?).filter(|members| members.called_with > 1)?;
        Some(*members.failed_call.get_or_insert_with(|| self.splitting.call_failed(run.kind, members.called_with)))
    }

    pub(super) fn end_grace(&mut self, batch: RunId) {
        self.members.get_mut(&batch).into_iter().for_each(|members| members.is_past_a_grace = true);
    }

    pub(super) fn is_past_a_grace(&self, batch: RunId) -> bool {
        self.members.get(&batch).is_some_and(|members| members.is_past_a_grace)
    }

    pub(super) fn runs(&self, batch: RunId) -> impl ExactSizeIterator<Item = RunId> {
        self.members.get(&batch).map(|members| members.runs.iter()).unwrap_or_default().copied()
    }
}

impl Runs {
    /// With the indexes of their kinds.
    pub(crate) fn open_batches(&self) -> impl Iterator<Item = (usize, &OpenBatch)> {
        self.batches.open.iter().map(|(kind, open)| (*kind, open))
    }

    /// How many jobs are likely to fill a batch of this kind.
    pub(crate) fn full_batch(&self, kind: usize, limits: Batch) -> usize {
        let sizes = self.batches.sizes.get(&kind);
        sizes.map_or(limits.jobs, |sizes| (limits.bytes / sizes.expected()).clamp(1, limits.jobs))
    }

    /// Takes jobs that were claimed for open batches. They have no slots of their own.
    pub(crate) fn fill_batches(&mut self, now: Instant, jobs: Vec<ClaimedJob>) {
        let mut overflown = BTreeSet::new();
        for job in jobs {
            let Some(kind) = self.admit(now, &job) else { continue };
            let Some(limits) = self.rules.kind(kind).and_then(|rule| rule.batch) else { continue };
            if self.fits(kind, limits, &job) {
                self.gather(now, kind, limits, job);
            } else {
                overflown.insert(kind);
                self.batches.sizes.get_mut(&kind).into_iter().for_each(|sizes| sizes.learn(job.bytes()));
                self.out.direct(Directive::Settle(RunResult::released(job.id, Some(kind), "batch_full")));
            }
        }
        overflown.into_iter().for_each(|kind| self.start_batch(now, kind));
        self.start_full_batches(now);
    }

    /// Takes a job that was claimed for a free slot.
    pub(super) fn add_to_batch(&mut self, now: Instant, kind: usize, limits: Batch, job: ClaimedJob) {
        if job.suspect {
            self.insert(now, kind, &job, Some(job.id));
            return self.launch(now, kind, vec![(job, now)]);
        }
        if !self.fits(kind, limits, &job) {
            self.start_batch(now, kind);
        }
        self.gather(now, kind, limits, job);
    }

    pub(super) fn start_full_batches(&mut self, now: Instant) {
        let full: Vec<usize> =
            self.open_batches().filter(|(_, open)| open.capacity == 0).map(|(kind, _)| kind).collect();
        full.into_iter().for_each(|kind| self.start_batch(now, kind));
    }

    /// Starts the open batch of this kind, if there is one.
    pub(crate) fn start_batch(&mut self, now: Instant, kind: usize) {
        if let Some(open) = self.batches.open.remove(&kind) {
            if let Some(members) = self.batches.members.get_mut(&open.id) {
                members.called_with = open.jobs.len();
            }
            self.launch(now, kind, open.jobs);
        }
    }

    /// Returns the job of a run that waits in an open batch.
    pub(super) fn leave_open_batch(&mut self, id: RunId) -> Option<ClaimedJob> {
        let kind = self.runs.get(&id)?.kind;
        let open = self.batches.open.get_mut(&kind)?;
        let nth = open.jobs.iter().rposition(|(job, _)| job.id == id)?;
        let (job, _) = open.jobs.remove(nth);
        open.bytes -= job.bytes();
        if open.jobs.is_empty() {
            self.batches.open.remove(&kind);
        }
        Some(job)
    }

    pub(super) fn take_back_open_batches(&mut self) {
        let jobs = self.open_batches().flat_map(|(_, open)| open.jobs.iter().rev());
        let ids: Vec<RunId> = jobs.map(|(job, _)| job.id).collect();
        ids.into_iter().for_each(|id| _ = self.take_back(id));
    }

    fn fits(&self, kind: usize, limits: Batch, job: &ClaimedJob) -> bool {
        let open = self.batches.open.get(&kind);
        open.is_some_and(|open| open.jobs.len() < open.most_with(job) && open.bytes + job.bytes() <= limits.bytes)
    }

    fn gather(&mut self, now: Instant, kind: usize, limits: Batch, job: ClaimedJob) {
        let bytes = job.bytes();
        let id = self.batches.open.get(&kind).map_or(job.id, |open| open.id);
        self.insert(now, kind, &job, Some(id));
        let sizes = self.batches.sizes.entry(kind).or_insert(Sizes { mean: bytes, largest: bytes });
        sizes.learn(bytes);
        let empty = || OpenBatch { id, jobs: Vec::new(), bytes: 0, capacity: 0, most: limits.jobs, grown_at: now };
        let open = self.batches.open.entry(kind).or_insert_with(empty);
        open.most = open.most_with(&job);
        open.jobs.push((job, now));
        (open.bytes, open.grown_at) = (open.bytes + bytes, now);
        open.capacity = (open.most - open.jobs.len()).min(limits.bytes.saturating_sub(open.bytes) / sizes.expected());
    }

    pub(super) fn launch(&mut self, now: Instant, kind: usize, jobs: Vec<(ClaimedJob, Instant)>) {
        let mut starts: Vec<Start> = Vec::with_capacity(jobs.len());
        for (job, claimed_at) in jobs {
            self.runs.get_mut(&job.id).into_iter().for_each(|run| run.started_at = now);
            self.observe_start(kind, &job, now.saturating_duration_since(claimed_at));
            starts.push(self.start_of(kind, job));
        }
        self.out.output(Output::StartBatch(starts));
    }
}
