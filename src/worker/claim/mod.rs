//! Decides when to claim jobs, and which. A claim takes one job for each free slot, or the jobs that open batches
//! have room for.

mod building;
pub(crate) mod contention;
mod demand;
mod favours;
mod filling;
mod lanes;
mod leftovers;
mod lingering;
mod poll;
mod priority_turns;
mod prospects;
mod replies;
mod respite;
mod sharing;
mod slices;
mod start;
mod throttle;
mod vacancies;
mod yielding;

use std::collections::BTreeSet;
use std::time::Instant;

use super::capacity::{Capacity, Class};
use super::kinds::KindRule;
use super::quarantine::Quarantine;
use super::queries::next_ready::NextReady;
use super::queries::next_work::NextWork;
use super::queries::ready_in_slice::ReadyInSlice;
use super::queries::settle::Settlement;
use crate::connection::batch_size::BatchSize;
use crate::worker::prelude::*;

use contention::Contention;
use demand::Demand;
use favours::Favours;
use filling::Filling;
use lanes::Lanes;
use leftovers::Leftovers;
use lingering::Lingering;
use poll::Poll;
use priority_turns::{Floor, PriorityTurns};
use prospects::Prospects;
use respite::Heard;
use sharing::Sharing;
use start::ClaimStart;
use throttle::Throttle;
use yielding::Yielding;

pub(super) struct Claimer {
    plain: Demand,
    reserved: Demand,
    prospects: Prospects,
    /// New jobs that were announced by their IDs, and that no claim has got yet.
    announced: Vec<i64>,
    filling: Filling,
    lingering: Lingering,
    lanes: Option<Lanes>,
    leftovers: Leftovers,
    poll: Poll,
    /// The claim of the work connection.
    in_flight: Option<Scope>,
    last: Last,
    /// A short statement would probably decline the next claim.
    must_choose: bool,
    /// Kinds whose limits are not stored yet. They are not claimed.
    undeclared: BTreeSet<usize>,
    /// The kinds with cooldowns that the server does not know yet. They are not claimed.
    cooling: BTreeSet<usize>,
    /// How many jobs one claim may take. It is halved after a failure.
    size: BatchSize,
    start: ClaimStart,
    contention: Contention,
    priorities: PriorityTurns,
    favours: Favours,
    yielding: Yielding,
    throttle: Throttle,
    quarantine: Quarantine,
    sharing: Option<Sharing>,
}

/// How a claim was limited, beyond what its statement says.
struct Scope {
    want: usize,
    floor: Floor,
    /// `Favours` has chosen its priorities, so `PriorityTurns` does not count its jobs.
    is_drawn: bool,
    /// It left out jobs that yield.
    yielded: bool,
    class: Class,
    /// Its exchange also stores results.
    settles: bool,
    /// It is the first claim after news of one of its kinds.
    answers_news: bool,
}

/// How the last claim has ended.
enum Last {
    Short,
    Full,
    /// It was for a single job. With the query for that job, and the server's message.
    Rejected(NextReady, String),
}

impl Claimer {
    pub(super) fn new(cx: &WorkerContext, wake: impl Fn() + Send + Sync + 'static) -> Self {
        let rules = &cx.rules;
        let drains = rules.config.drain.is_some();
        let batches: usize =
            rules.kinds.iter().filter_map(|kind| kind.batch).map(|batch| batch.jobs).max().unwrap_or(0);
        // A test should see the same order each time.
        let phase = if drains { 0 } else { rules.seed };
        let mut priorities = PriorityTurns::new(rules.config.priority_ratio, phase);
        if rules.kinds.iter().any(|kind| kind.cap.is_some() || kind.reserved > 0) {
            priorities.shuffle();
        }
        let mut claimer = Self {
            plain: Demand::Wanted,
            reserved: Demand::Wanted,
            prospects: Prospects::new(rules.kinds.len()),
            announced: Vec::new(),
            filling: Filling::new(rules),
            lingering: Lingering::new(rules),
            lanes: None,
            leftovers: Leftovers::default(),
            poll: Poll::new(cx),
            in_flight: None,
            last: Last::Short,
            must_choose: false,
            undeclared: (0..)
                .zip(&rules.kinds)
                .filter(|(_, kind)| kind.needs_declaration())
                .map(|(nth, _)| nth)
                .collect(),
            cooling: BTreeSet::new(),
            size: BatchSize::of_jobs(rules.config.concurrency.max(batches)),
            start: ClaimStart::new(rules.kinds.len(), drains),
            contention: Contention::default(),
            priorities,
            favours: Favours::new(rules.config.priority_ratio, phase),
            yielding: Yielding::default(),
            throttle: Throttle::default(),
            quarantine: Quarantine::default(),
            sharing: Sharing::new(rules, wake),
        };
        if rules.kinds.iter().any(KindRule::shares_room) {
            claimer.use_lanes();
        }
        claimer
    }

    /// True if there are more jobs than slots, and no claim needs a special limit.
    pub(super) fn has_plain_backlog(&self) -> bool {
        matches!(self.last, Last::Full)
            && self.lanes.as_ref().is_none_or(|lanes| lanes.demand == Demand::Idle)
            && self.contention.is_none()
            && self.yielding.0.is_empty()
            && !self.priorities.is_behind()
    }

    /// True if we know that there is nothing to claim now.
    pub(super) fn is_quiet(&self, cx: &WorkerContext) -> bool {
        self.expects_no_job(cx) && !self.leftovers.are_possible
    }

    fn expects_no_job(&self, cx: &WorkerContext) -> bool {
        let waits = cx.soonest([self.contention.timer(), self.throttle.timer(), self.start.timer()]).is_some();
        let waits = waits || self.lanes.as_ref().is_some_and(Lanes::may_have_missed);
        let claims = self.claims(&self.capacity(cx, &[], cx.runs.free_slots()));
        !claims && !self.poll.is_wanted() && !waits && self.undeclared.is_empty()
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let timers = [self.contention.timer(), self.throttle.timer(), self.start.timer()];
        let own = cx
            .soonest(self.quarantine.timers().chain(self.poll.timers()).chain(timers))
            .filter(|_| cx.can_start_jobs());
        let sharing = self.sharing.as_ref().and(Sharing::patience(cx).after(cx.now));
        let lanes = self.lanes.as_ref().and_then(|lanes| lanes.deadline(cx));
        [own, sharing, lanes, self.leftovers.retry.after(cx.now), Filling::deadline(cx), self.lingering.deadline(cx)]
            .into_iter()
            .flatten()
            .min()
    }

    pub(super) fn tick(&mut self, cx: &WorkerContext) {
        if self.contention.tick(cx) {
            self.claim_again();
        }
        if self.start.tick(cx.now) {
            // This is no news. Otherwise the full searches with and without lanes would keep ending each other's respite.
            self.prospects.raise_all();
            self.raise_classes();
        }
        // The reply to a poll raises the other demands. But it can't tell if a job in a lane may start, and it makes no slow search.
        let needs_claim = self.lanes.is_some() || self.start.replaces_poll();
        let poll_is_due = self.poll.tick(cx);
        if poll_is_due {
            self.prospects.forget_lanes();
        }
        if (poll_is_due && needs_claim) | self.quarantine.release(cx) {
            self.wake();
        }
        for kind in self.lanes.as_mut().map(|lanes| lanes.tick(cx)).unwrap_or_default() {
            self.vacate(cx, kind);
        }
        self.leftovers.tick(cx);
        self.filling.tick(cx, self.in_flight.as_ref().and_then(|scope| scope.class.batch()));
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        self.poll.on_notice(cx, notice);
        self.leftovers.on_notice(cx, notice);
        self.lanes.iter_mut().for_each(|lanes| lanes.on_notice(cx, notice));
        match notice {
            Notice::NewJob(kind, job) if cx.hears_notifications() => {
                self.expect_new_job(cx, *kind, *job);
                self.note_news_of(*kind);
            }
            Notice::Ready(kind) if cx.hears_notifications() => {
                self.hear(Heard::Other);
                self.note_news_of(*kind);
            }
            Notice::NewJob(..) | Notice::Ready(_) | Notice::Claimable => self.wake(),
            Notice::SeveralJobs => {
                self.must_choose = true;
                self.prospects.raise_plain_kinds();
            }
            Notice::Rescan => {
                self.start.search_fully();
                self.lanes.iter_mut().for_each(Lanes::search_fully);
                self.wake();
            }
            Notice::Declared(kind) if self.undeclared.remove(kind) => {
                if cx.rules.kind(*kind).is_some_and(|rule| rule.limits.is_none()) {
                    self.wake()
                } else {
                    self.use_lanes()
                }
            }
            Notice::Cooling(kinds) => {
                if !self.cooling.is_subset(kinds) {
                    self.wake();
                }
                self.cooling.clone_from(kinds);
            }
            // Without claims it doesn't learn of new limits, for which the job may have counted.
            Notice::Stored(result) if !cx.is_running() => {
                cx.rules
                    .kind(result.kind)
                    .into_iter()
                    .flat_map(KindRule::names)
                    .for_each(|name| cx.announce(name, 0.0));
            }
            // The job may have kept its lane full.
            Notice::Stored(result) if result.kind.is_some_and(|kind| self.may_free_a_batch(cx, kind)) => {
                self.lingering.job_ended(cx, result.kind)
            }
            Notice::HandlerStopped(run) => {
                // The exchange that stores its result claims the next job.
                self.vacate(cx, run.kind);
                self.favours.handler_stopped(cx, run.kind);
                self.throttle.handler_stopped(cx, run.how);
                self.sharing.iter_mut().for_each(Sharing::handler_stopped);
            }
            _ => {}
        }
    }

    pub(super) fn run_ended(&mut self, result: &Settlement) {
        self.yielding.run_ended(result);
    }

    /// The slice of a full search to send now.
    pub(super) fn slice(&mut self, cx: &WorkerContext) -> Option<ReadyInSlice> {
        if !cx.is_running() || !self.start.slice_is_due(cx.now) {
            return None;
        }
        self.start.slice(cx, self.skipped(cx).collect())
    }

    pub(super) fn searches_slowly(&self) -> bool {
        self.start.is_very_slow()
    }

    pub(super) fn poll_is_due(&self, cx: &WorkerContext) -> bool {
        cx.is_running() && self.poll.is_due(cx)
    }

    /// The poll to send now.
    pub(super) fn poll(&mut self, cx: &WorkerContext) -> Option<NextWork> {
        if !cx.is_running() || !self.poll.is_wanted() {
            return None;
        }
        let capacity = self.capacity(cx, &[], cx.runs.free_slots());
        // The demand stays while all kinds with room linger, because no claim is sent.
        let only_lingers = capacity.kinds.is_empty() && self.lingering.holds_any();
        let look_back = self.poll.start(cx, cx.can_start_jobs() && (only_lingers || !self.claims(&capacity)))?;
        if self.lanes.is_none() {
            self.poll.restart_interval(cx);
        }
        // Looking for ready jobs is as slow as a full search. So the poll skips it if such a search follows.
        let search_follows = self.start.replaces_poll() || self.lanes.as_ref().is_some_and(Lanes::may_have_missed);
        let open = capacity.kinds.iter().map(|kind| kind.rule).filter(|_| !search_follows);
        Some(NextWork {
            kinds: cx.rules.names(),
            worker: cx.rules.worker.clone(),
            look_back,
            horizon: cx.rules.config.poll_max.as_secs_f64(),
            open: open.flat_map(KindRule::names).collect(),
            skip: self.skipped(cx).collect(),
            suspect: !cx.runs.have_suspect(),
            finds_lanes: self.lanes.is_none(),
            finds_wakes: self.poll.checks_wakes(cx),
        })
    }

    pub(super) fn polled(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &NextWork,
        reply: Replied<'_, NextWork>,
    ) -> Handled {
        let work = reply.inspect_err(|_| self.poll.failed(cx))?;
        self.poll.answered(cx, sent_at, sent);
        // The last claim didn't get these jobs. They are locked, or no notification has announced them.
        self.note_locked(cx, work.ready);
        if work.lanes && self.lanes.is_none() {
            self.use_lanes();
        }
        cx.out.notice(Notice::Polled(work));
        Ok(())
    }

    pub(super) fn report_shared_slots(&mut self, cx: &WorkerContext, backs_off: bool) {
        let Some(mut sharing) = self.sharing.take() else { return };
        let claims_soon = self.wants_jobs(cx) && !backs_off;
        sharing.report(cx, self.claiming(), claims_soon.then(|| self.capacity(cx, &[], cx.runs.free_slots()).slots()));
        self.sharing = Some(sharing);
    }

    /// True if there is demand for the class of claims that these slots allow.
    fn claims(&self, capacity: &Capacity<'_>) -> bool {
        self.plain.is_wanted() && (self.reserved.is_wanted() || capacity.class != Class::Reserved)
    }

    fn wants_jobs(&self, cx: &WorkerContext) -> bool {
        let expects_jobs = self.plain.is_wanted() || matches!(self.last, Last::Full);
        expects_jobs && cx.is_running() && !self.throttle.timer().is_running(cx.now)
    }

    /// For how many slots the work connection is claiming.
    fn claiming(&self) -> usize {
        self.in_flight.as_ref().filter(|scope| scope.class.batch().is_none()).map_or(0, |scope| scope.want)
    }

    fn capacity<'a>(&self, cx: &'a WorkerContext, ending: &[usize], free: usize) -> Capacity<'a> {
        let mut capacity = Capacity::new(cx, ending, free);
        capacity.kinds.retain(|kind| self.may_claim(kind.index));
        self.lingering.restrict(&mut capacity);
        capacity
    }

    fn may_claim(&self, kind: usize) -> bool {
        !self.undeclared.contains(&kind) && !self.cooling.contains(&kind)
    }

    /// Jobs that this worker must not claim now.
    fn skipped(&self, cx: &WorkerContext) -> impl Iterator<Item = i64> {
        let of_tests = cx.rules.config.drain.iter().flat_map(|drain| drain.skip.iter().copied());
        cx.runs.zombies().chain(self.quarantine.jobs()).chain(of_tests)
    }

    fn note_locked(&mut self, cx: &WorkerContext, some_are_locked: bool) {
        if self.contention.short(cx, some_are_locked) {
            self.claim_again();
        }
    }

    /// A run of this kind has ended. It may have counted for a limit, even if it started before that was set.
    fn vacate(&mut self, cx: &WorkerContext, kind: usize) {
        let Some(lanes) = self.lanes.as_mut().filter(|lanes| lanes.vacancies.counts(kind)) else { return };
        lanes.demand.raise();
        if lanes.vacancies.shares_lanes(kind) || !self.prospects.has_lanes(kind) {
            self.prospects.raise_all();
        }
        if cx.rules.kind(kind).is_some_and(|rule| rule.reserved > 0) { self.claim_again() } else { self.plain.raise() }
    }

    fn may_free_a_batch(&self, cx: &WorkerContext, kind: usize) -> bool {
        self.lanes.as_ref().is_some_and(|lanes| cx.rules.lingers(kind) || lanes.vacancies.counts(kind))
    }

    fn use_lanes(&mut self) {
        self.lanes.get_or_insert_with(Lanes::new);
        self.start.use_lanes();
        self.priorities.shuffle();
        self.wake();
    }

    /// There may be a job of any class.
    fn wake(&mut self) {
        self.lingering.note_news();
        self.claim_again();
        self.lanes.iter_mut().for_each(Lanes::wake);
    }

    fn note_news_of(&mut self, kind: usize) {
        self.lingering.note_news_of(kind);
        if !self.lingering.holds(kind) {
            self.expect_jobs_of(kind);
        }
    }

    fn expect_jobs_of(&mut self, kind: usize) {
        self.prospects.note_news(kind);
        self.raise_classes();
        match &mut self.lanes {
            Some(lanes) if self.prospects.has_lanes(kind) => lanes.wake(),
            Some(lanes) => lanes.note_news(),
            None => {}
        }
    }

    fn claim_again(&mut self) {
        self.hear(Heard::Other);
        self.prospects.raise_all();
        self.raise_classes();
    }

    fn raise_classes(&mut self) {
        self.plain.raise();
        self.reserved.raise();
        self.filling.raise();
    }
}
