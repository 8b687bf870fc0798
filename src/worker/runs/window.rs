//! The jobs that were fetched ahead, and wait for a slot.
//!
//! Like those of an open batch, they are runs that the driver does not know yet. So they are renewed, reconciled,
//! cancelled and given back like these. Such a job has a slot only while its handler runs: the next one starts when
//! the handler returns, and not when its result is stored.
//!
//! A job starts only if the server has said a moment ago that it may. Its claim says so, and then `window_checks.rs`
//! asks again. `src/worker/claim/batching/ahead.rs` decides which jobs to fetch.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use super::Runs;
use super::confirmation::Confirmation;
use super::run::Run;
use super::window_size::WindowSize;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::limits::CONFIRMED_FOR;
use crate::time::later;
use crate::worker::Output;
use crate::worker::timer::Timer;

/// If a job has waited this long, the handlers have become slow. All jobs that wait are then given back.
pub(super) const LONGEST_WAIT: Duration = Duration::from_millis(250);

/// The server is asked again so long before its last reply expires.
const TIME_FOR_CHECK: Duration = Duration::from_millis(10);

/// A reply counts from its arrival, so that a distant server lets jobs start, too. But it may be late for any reason. So no
/// job begins longer than this after the question, and so after a cancel that the reply has missed.
const OLDEST_QUESTION: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Window {
    /// In the order of their claims.
    waiting: VecDeque<Fetched>,
    /// They have slots, and wait until the server has stored their starts.
    starting: VecDeque<Fetched>,
    /// The bytes of the payloads and carries in `waiting` and `starting`.
    bytes: usize,
    pub(super) size: WindowSize,
    /// The free slots that belong to an ordinary claim.
    kept_slots: usize,
    /// The kinds with cooldowns that the server does not know yet.
    cooling: BTreeSet<usize>,
    /// A statement that was sent before this time has missed a cooldown.
    cooled_at: Option<Instant>,
}

struct Fetched {
    job: ClaimedJob,
    kind: usize,
    fetched_at: Instant,
    /// When the last statement that has let it begin was sent, and answered.
    asked_at: Instant,
    confirmed_at: Instant,
}

impl Fetched {
    fn confirmed_until(&self) -> Instant {
        later(self.confirmed_at, CONFIRMED_FOR).min(later(self.asked_at, OLDEST_QUESTION))
    }
}

impl Window {
    /// How many jobs have not begun.
    pub(super) fn len(&self) -> usize {
        self.waiting.len() + self.starting.len()
    }

    pub(super) fn remove(&mut self, id: RunId) -> Option<ClaimedJob> {
        let take = |jobs: &mut VecDeque<Fetched>| jobs.remove(jobs.iter().rposition(|it| it.job.id == id)?);
        let Fetched { job, .. } = take(&mut self.waiting).or_else(|| take(&mut self.starting))?;
        self.bytes -= job.bytes_with_carry();
        Some(job)
    }

    /// Expires when the oldest job has waited too long.
    pub(super) fn timer(&self) -> Timer {
        let oldest = self.starting.front().or(self.waiting.front());
        Timer::at(oldest.map(|it| later(it.fetched_at, LONGEST_WAIT)))
    }

    fn may_start(&self, job: &Fetched, now: Instant) -> bool {
        // A job that finds a slot at once is no later than that of an ordinary claim.
        let is_confirmed = now == job.fetched_at || now < job.confirmed_until();
        is_confirmed && self.cooled_at <= Some(job.asked_at) && !self.cooling.contains(&job.kind)
    }
}

impl Runs {
    /// How many jobs this worker should hold beyond its slots.
    pub(in crate::worker) fn window_size(&self, now: Instant) -> usize {
        self.window.size.jobs(now).min(self.rules.config.fetch_ahead)
    }

    /// How many jobs a claim may fetch ahead, once the results of `settled` runs are stored.
    pub(in crate::worker) fn window_capacity(&self, now: Instant, settled: usize) -> usize {
        let most = self.rules.config.concurrency + self.window_size(now) + settled;
        let capacity = most.saturating_sub(self.held() + self.free_reserved_slots());
        capacity.min(self.window.size.jobs_beside(self.window.bytes))
    }

    pub(in crate::worker) fn waiting_for_slots(&self) -> usize {
        self.window.waiting.len()
    }

    /// How many of these runs have left their slots already.
    pub(in crate::worker) fn count_without_slot(&self, runs: impl Iterator<Item = RunId>) -> usize {
        if self.counts.without_slot() == 0 {
            return 0;
        }
        runs.filter(|id| self.get(*id).is_some_and(|run| !run.has_slot)).count()
    }

    /// Takes jobs that a statement has fetched ahead, which was sent at that time.
    pub(in crate::worker) fn add_to_window(&mut self, now: Instant, sent_at: Instant, jobs: Vec<ClaimedJob>) {
        self.window.size.claimed(&jobs);
        for job in jobs {
            let Some(kind) = self.admit(now, &job) else { continue };
            let run = Run::new(now, kind, self.rules.is_blocking(kind), &job, None);
            self.add_run(job.id, Run { has_slot: false, ..run });
            self.window.bytes += job.bytes_with_carry();
            let lease = self.rules.kind(kind).map(|rule| rule.lease);
            self.confirm(job.id, lease.and_then(|lease| Confirmation::of_claim(sent_at, now, &job, lease)));
            let fetched = Fetched { job, kind, fetched_at: now, asked_at: sent_at, confirmed_at: now };
            self.window.waiting.push_back(fetched);
        }
        self.start_from_window(now, self.window.kept_slots);
    }

    /// Gives the free slots to waiting jobs, apart from `kept_slots` and the reserved ones.
    pub(in crate::worker) fn start_from_window(&mut self, now: Instant, kept_slots: usize) {
        self.window.kept_slots = kept_slots;
        for _ in 0..self.free_slots().saturating_sub(kept_slots + self.free_reserved_slots()) {
            if !self.window.waiting.front().is_some_and(|first| self.window.may_start(first, now)) {
                return;
            }
            let Some(first) = self.window.waiting.pop_front() else { return };
            if let Some(run) = self.runs.get_mut(&first.job.id) {
                self.counts.take_slot(run);
            }
            if self.rules.needs_record(first.kind, &first.job) {
                self.window.starting.push_back(first);
            } else {
                self.start_fetched(now, first);
            }
        }
    }

    /// The jobs whose starts the server has to store.
    pub(in crate::worker) fn starts_to_record(&self) -> Vec<RunId> {
        self.window.starting.iter().map(|it| it.job.id).collect()
    }

    /// The server has stored the start of this job.
    pub(in crate::worker) fn start_recorded(&mut self, now: Instant, id: RunId) {
        let nth = self.window.starting.iter().position(|it| it.job.id == id);
        if let Some(fetched) = nth.and_then(|nth| self.window.starting.remove(nth)) {
            self.start_fetched(now, fetched);
        } else {
            self.start_isolated(now, id);
        }
    }

    /// Expires when the server has to be asked if the waiting jobs may still begin.
    pub(super) fn next_check(&self) -> Timer {
        Timer::at(self.window.waiting.front().map(|first| match self.window.cooled_at {
            Some(cooled_at) if first.asked_at < cooled_at => cooled_at,
            _ => first.confirmed_until().checked_sub(TIME_FOR_CHECK).unwrap_or(first.asked_at),
        }))
    }

    pub(super) fn jobs_to_check(&self) -> Vec<RunId> {
        self.window.waiting.iter().map(|it| it.job.id).collect()
    }

    /// A check that was sent at this time is answered, and the jobs that it has named were given back.
    pub(in crate::worker) fn window_checked(&mut self, now: Instant, sent_at: Instant) {
        for fetched in self.window.waiting.iter_mut().take_while(|it| it.fetched_at <= sent_at) {
            (fetched.asked_at, fetched.confirmed_at) = (sent_at, now);
        }
    }

    /// Handlers have asked for cooldowns in these kinds. Only a check after those are stored knows which jobs they hold up.
    pub(in crate::worker) fn set_cooling(&mut self, now: Instant, kinds: BTreeSet<usize>) {
        (self.window.cooling, self.window.cooled_at) = (kinds, Some(now));
    }

    /// Gives back all jobs that have not begun. The window begins to grow again from nothing.
    pub(super) fn close_window(&mut self) {
        self.window.size.close();
        while let Some(last) = self.window.waiting.back().or(self.window.starting.back()) {
            self.take_back(last.job.id);
        }
    }

    /// A handler has returned after this time. While jobs wait, its result needs no slot.
    pub(super) fn leave_slot(&mut self, now: Instant, id: RunId, ran: Duration) {
        let Some(run) = self.runs.get_mut(&id).filter(|run| self.rules.may_fetch_ahead(run.kind)) else { return };
        self.window.size.run_ended(now, ran);
        if run.is_fetched_ahead || !self.window.waiting.is_empty() {
            self.counts.leave_slot(run);
        }
    }

    fn start_fetched(&mut self, now: Instant, Fetched { mut job, kind, fetched_at, .. }: Fetched) {
        self.window.bytes -= job.bytes_with_carry();
        self.end_wait(now, fetched_at, &mut job);
        if let Some(run) = self.runs.get_mut(&job.id) {
            run.is_fetched_ahead = true;
        }
        self.observe_start(kind, &job, Duration::ZERO);
        self.out.output(Output::Start(Box::new(self.start_of(kind, job))));
    }

    pub(in crate::worker) fn free_reserved_slots(&self) -> usize {
        let kinds = self.rules.kinds.iter().enumerate();
        kinds.map(|(kind, rule)| rule.reserved.saturating_sub(self.of_kind(kind))).sum()
    }
}
