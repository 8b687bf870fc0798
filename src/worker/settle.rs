//! Sends the results of runs until the server has accepted or rejected them.
//!
//! Sending a result again does no harm. The statement only changes a row that this run still has, and its reply tells a
//! result that was stored before from one that came too late.
//!
//! Short runs that were claimed together are settled together. The first of them end while the last are still being started.
//! Without a short delay, an exchange for a few results would be followed by one for the rest, and two cost more than one.
//! If that happens all the same, the next delay joins the two groups again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use super::notice::Directive;
use super::queries::settle::{Settle, Settled, Settlement, Successors, UnreadCounts};
use super::runs::result::{CountsAs, RunResult};
use super::runs::run::RowState;
use super::shutdown_report::LeftReason;
use crate::connection::batch_size::BatchSize;
use crate::connection::fault::Fault;
use crate::job::backoff::Retry;
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::next_jobs::Weight;
use crate::text;
use crate::worker::prelude::*;

/// The most results of one statement. It limits the memory and the time of one exchange.
const MAX_BATCH: usize = 1_000;

/// The time until a result is sent again whose row another transaction had locked. Mostly that is this worker's own renewal.
const LOCKED_RETRY: Duration = Duration::from_millis(20);

/// How often that time is doubled, up to 1.3 seconds. The other transaction may be a handler's that completes the job, which
/// can take long.
const LOCKED_DOUBLINGS: u32 = 6;

/// Results wait for this part of the time that the claim took.
const DELAY_PART: u32 = 4;

/// The longest such delay, in case the claim was slow for another reason.
const MAX_DELAY: Duration = Duration::from_millis(5);

/// While jobs wait in the window, results wait this long at most for each other.
const DELAY_BESIDE_WINDOW: Duration = Duration::from_millis(10);

/// The due time with which an unreadable job is announced, so that the other workers scan for it.
/// Zero would say that the job is ready.
const OFFER_DELAY: f64 = 0.001;

pub(super) struct Settler {
    pending: BTreeMap<RunId, Unsettled>,
    /// How many results the next statement may carry.
    size: BatchSize,
    /// The last exchange failed, so results go without a claim. Otherwise a failing claim would hold them back.
    alone: bool,
    gathering: Gathering,
    /// How many results were not sent yet.
    unsent: usize,
    /// Until then they may wait for each other.
    window_delay: Timer,
    /// The last `not_before` of all results, so that thousands of others need not be read for their timers.
    last_delay: Timer,
    /// The runs whose output has to be stored first.
    with_output: BTreeSet<RunId>,
}

/// The boxes keep the map quick, because removing an entry moves its neighbours.
struct Unsettled {
    result: Box<RunResult>,
    attempt: Attempt,
    not_before: Timer,
    /// How often another transaction had locked the row.
    locked: u32,
    /// Set when the server has rejected the note, attachment and carry, so that they were dropped.
    degraded: Option<Box<Retry>>,
}

#[derive(PartialEq, Eq)]
enum Attempt {
    First,
    InFlight,
    /// It was sent and is not settled, so the next statement asks what happened to it.
    InDoubt,
}

impl Unsettled {
    /// For such results a brief reply is enough, which lists only the accepted ones.
    fn is_simple(&self) -> bool {
        let settlement = &self.result.settlement;
        self.attempt == Attempt::First && settlement.outcome == JournalEvent::Completed && !settlement.stores_jobs()
    }

    /// Whether the job is kept, hands over, and enqueues. Only results that agree in all three
    /// share a statement. It keeps all its jobs or none. A handover changes the rows of children
    /// that another result may settle, and a task may be merged into a job that one makes pending.
    fn group(&self) -> (bool, bool, bool) {
        let Settlement { successor, next_jobs, .. } = &self.result.settlement;
        (self.result.kept, successor.is_some(), next_jobs.is_some())
    }

    fn can_go(&self, now: Instant, connection: ConnectionId) -> bool {
        self.is_simple()
            || connection == ConnectionId::Work && self.attempt != Attempt::InFlight && !self.not_before.is_running(now)
    }
}

/// The runs of the latest claim, whose results wait for each other.
#[derive(Default)]
struct Gathering {
    /// Other runs have other times.
    started_at: Option<Instant>,
    started: usize,
    stopped: usize,
    end: Timer,
    /// One has stopped before the end.
    are_short: bool,
    /// The results of earlier short runs wait too.
    joins: bool,
}

impl Gathering {
    fn timer(&self) -> Timer {
        let waits = (self.joins || self.stopped > 0) && self.stopped < self.started;
        if waits { self.end } else { Timer::default() }
    }
}

impl Settler {
    pub(super) fn new() -> Self {
        let (pending, gathering, window_delay, last_delay, with_output) = Default::default();
        let size = BatchSize::of_jobs(MAX_BATCH);
        Self { pending, size, alone: false, gathering, unsent: 0, window_delay, last_delay, with_output }
    }

    /// It replaces the result of a claim with the same numbers, which the server must have forgotten.
    pub(super) fn add(&mut self, cx: &WorkerContext, result: Box<RunResult>) {
        let id = result.settlement.id;
        let pending =
            Unsettled { result, attempt: Attempt::First, not_before: Timer::default(), locked: 0, degraded: None };
        if cx.rules.config.fetch_ahead > 0 {
            // Another job may need the slot of this one, or its retry may be due.
            let may_wait = pending.is_simple() && cx.runs.get(id).is_some_and(|run| !run.has_slot);
            self.window_delay.set_sooner(if may_wait { cx.after(DELAY_BESIDE_WINDOW) } else { cx.now });
        }
        let replaced = self.pending.insert(id, pending);
        self.unsent += usize::from(replaced.is_none_or(|it| it.attempt != Attempt::First));
    }

    /// True while results wait until they are so many, because the slots have jobs meanwhile.
    pub(super) fn waits_for_more(&self, cx: &WorkerContext, fetch_size: usize) -> bool {
        cx.runs.waiting_for_slots() > 0 && self.unsent < fetch_size && self.window_delay.is_running(cx.now)
    }

    pub(super) fn has(&self, id: RunId) -> bool {
        self.pending.contains_key(&id)
    }

    /// True if another transaction had locked the row when this result was sent.
    pub(super) fn has_met_lock(&self, id: RunId) -> bool {
        self.pending.get(&id).is_some_and(|it| it.locked > 0)
    }

    /// The runs whose results are not answered yet.
    pub(super) fn runs(&self) -> impl Iterator<Item = RunId> {
        self.pending.keys().copied()
    }

    /// The kinds of these results, which are not answered yet.
    pub(super) fn kinds_of(&self, rows: &[Settlement]) -> BTreeSet<usize> {
        rows.iter().filter_map(|row| self.pending.get(&row.id)?.result.kind).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    pub(super) fn goes_alone(&self) -> bool {
        self.alone
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let delays = self.last_delay.is_running(cx.now).then(|| self.pending.values().map(|it| it.not_before));
        cx.soonest(delays.into_iter().flatten().chain([self.gathering.timer(), self.window_delay]))
    }

    /// The jobs of a claim that was sent at this time are about to start.
    pub(super) fn gather(&mut self, cx: &WorkerContext, sent_at: Instant) {
        let end = Timer::at(cx.after((cx.since(sent_at) / DELAY_PART).min(MAX_DELAY)));
        let joins = self.gathering.are_short && self.pending.values().any(Unsettled::is_simple);
        self.gathering = Gathering { started_at: Some(cx.now), end, joins, ..Gathering::default() };
    }

    /// True while results wait for those of other short runs.
    pub(super) fn is_gathering(&self, cx: &WorkerContext) -> bool {
        cx.is_running() && self.gathering.timer().is_running(cx.now)
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::OutputOpened(id) => _ = self.with_output.insert(*id),
            Notice::OutputClosed(id) => _ = self.with_output.remove(id),
            Notice::RunStarted(..) => self.gathering.started += 1,
            Notice::HandlerStopped(run) if self.gathering.started_at == Some(run.started_at) => {
                self.gathering.stopped += 1;
                self.gathering.are_short |= self.gathering.end.is_running(cx.now);
            }
            _ => {}
        }
    }

    /// True if enough results can go over the second connection.
    pub(super) fn has_for_second(&self, cx: &WorkerContext) -> bool {
        let least = cx.rules.config.least_beside;
        // The newest come first, because thousands of older results may be in flight.
        let mut simple = self.pending.values().rev().filter(|it| it.is_simple());
        self.unsent >= least && simple.nth(least.saturating_sub(1)).is_some()
    }

    /// The results that the next statement of this connection carries, at most `most`.
    pub(super) fn batch(&mut self, cx: &WorkerContext, connection: ConnectionId, most: usize) -> Option<Settle> {
        let (mut rows, mut brief, mut group) = (Vec::new(), true, None);
        let ready = self.pending.values_mut().filter(|it| it.can_go(cx.now, connection));
        let ready = ready.filter(|it| !self.with_output.contains(&it.result.settlement.id));
        let alike = ready.filter(|it| *group.get_or_insert(it.group()) == it.group());
        let mut enqueued = Weight::default();
        for it in alike.take(self.size.get().min(most)) {
            if let Some(next_jobs) = &it.result.settlement.next_jobs {
                enqueued = enqueued + next_jobs.weight();
                if !rows.is_empty() && !enqueued.fits_statement() {
                    break;
                }
            }
            brief &= it.is_simple();
            self.unsent -= usize::from(it.attempt == Attempt::First);
            it.attempt = Attempt::InFlight;
            rows.push(it.result.settlement.clone());
        }
        if self.unsent == 0 {
            self.window_delay.stop();
        }
        let (kept, ..) = group?;
        let discard = !kept && cx.rules.config.discard_completed;
        Some(Settle { worker: cx.rules.worker.clone(), rows, brief, discard })
    }

    /// Call it before [`settled`](Self::settled), which forgets the kinds of the results.
    pub(super) fn warn_of_unread(&self, cx: &WorkerContext, sent: &[Settlement], unread: &UnreadCounts) {
        for Settlement { id, .. } in sent {
            let Some(&count) = unread.get(&id.job) else { continue };
            let kind = cx.rules.kind_name(self.pending.get(id).and_then(|it| it.result.kind));
            cx.out.observe(Event::SignalsUnread { job: id.job_id(), run: id.run_count(), kind, count });
        }
    }

    pub(super) fn settled(
        &mut self,
        cx: &WorkerContext,
        sent_at: Instant,
        sent: &[Settlement],
        replies: Vec<(RunId, Settled)>,
        successors: &Successors,
    ) {
        announce_successors(cx, sent, &replies, successors);
        self.alone = false;
        self.size.answered(sent.len(), cx.since(sent_at));
        for (id, reply) in replies {
            let Some(mut it) = self.pending.remove(&id) else { continue };
            // A later result with the same numbers may have replaced the one that was sent.
            self.unsent -= usize::from(std::mem::replace(&mut it.attempt, Attempt::InDoubt) == Attempt::First);
            match reply {
                Settled::Accepted | Settled::Landed => stored(cx, it.result, RowState::Gone),
                Settled::Cancelled => cancelled(cx, it.result),
                Settled::Dead => {
                    it.result.settlement.outcome = JournalEvent::Dead;
                    stored(cx, it.result, RowState::Gone);
                }
                Settled::Completed => completed_itself(cx, it.result),
                Settled::Refused => {
                    cx.out.notice(Notice::LateResult(id, it.result.kind));
                    cx.out.direct(Directive::Row(id, RowState::Gone));
                }
                Settled::Busy => {
                    it.not_before.set(cx.after(LOCKED_RETRY * (1 << it.locked)));
                    self.last_delay.set(it.not_before.after(cx.now).max(self.last_delay.after(cx.now)));
                    it.locked = (it.locked + 1).min(LOCKED_DOUBLINGS);
                    self.pending.insert(id, it);
                }
            }
        }
        self.returned(sent);
    }

    /// `rejection` is the fault if one of these results has caused it.
    pub(super) fn failed(&mut self, cx: &WorkerContext, sent: &[Settlement], rejection: Option<&Fault>) {
        self.returned(sent);
        self.size.failed(sent.len());
        self.alone |= rejection.is_none();
        if let ([only], Some(fault)) = (sent, rejection) {
            self.degrade(cx, only.id, fault);
        }
    }

    pub(super) fn give_up(&mut self, cx: &WorkerContext) {
        self.unsent = 0;
        for (id, it) in std::mem::take(&mut self.pending) {
            cx.out.notice(Notice::LeftClaimed(id, it.result.kind, LeftReason::NotStored));
        }
    }

    /// These results are no longer in flight. Those that are still here were not settled.
    fn returned(&mut self, sent: &[Settlement]) {
        for row in sent {
            if let Some(it) = self.pending.get_mut(&row.id) {
                self.unsent -= usize::from(it.attempt == Attempt::First);
                it.attempt = Attempt::InDoubt;
            }
        }
    }

    /// Turns a result that stores other jobs into a failed run, after the server has rejected it or
    /// it has timed out. Other results stay as they are.
    pub(super) fn give_up_jobs(&mut self, cx: &WorkerContext, id: RunId, fault: &Fault) {
        let refused = self.pending.get_mut(&id).filter(|it| it.result.settlement.stores_jobs());
        if let Some((it, run)) = refused.zip(cx.runs.get(id)) {
            it.result = RunResult::refused_jobs(&cx.rules, &it.result.settlement, run, &fault.message);
        }
    }

    /// The server rejects the content of a result. Sends it without that, and if this doesn't help, later.
    fn degrade(&mut self, cx: &WorkerContext, id: RunId, fault: &Fault) {
        let Some(it) = self.pending.get_mut(&id) else { return };
        let settlement = &mut it.result.settlement;
        // The database has another encoding than UTF-8.
        if fault.code == Some(SqlState::UNTRANSLATABLE_CHARACTER) && settlement.escape() {
            return;
        } else if settlement.stores_jobs() {
            return self.give_up_jobs(cx, id, fault);
        } else if let Some(run) = cx.runs.get(id).filter(|_| settlement.lane.is_some()) {
            it.result = RunResult::refused_lane(&cx.rules, id, run, &fault.message);
            return;
        }
        if let Some(retry) = &mut it.degraded {
            it.not_before.set(cx.after(retry.next_delay()));
            return self.last_delay.set(it.not_before.after(cx.now).max(self.last_delay.after(cx.now)));
        }
        it.degraded = Some(Box::new(Retry::new(cx.rules.seed)));
        let what = format!("the server refused to store what this run left: {}", fault.message);
        (settlement.note, settlement.attachment, settlement.carry) = (Some(text::note(&what)), None, None);
        cx.out.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
    }
}

/// After a lost reply, only the kind of a successor is known.
fn announce_successors(cx: &WorkerContext, sent: &[Settlement], replies: &[(RunId, Settled)], ids: &Successors) {
    let mut announced = Vec::new();
    for (run, successor) in sent.iter().filter_map(|row| Some((row.id, row.successor.as_ref()?))) {
        if let Some(id) = ids.get(&run.job) {
            announced.push((*id, successor.kind.to_owned()));
        } else if replies.contains(&(run, Settled::Landed)) {
            cx.announce(successor.kind, 0.0);
        }
    }
    cx.made_ready(&announced);
}

/// The job was cancelled before its result was stored. That counts, whatever the result was.
fn cancelled(cx: &WorkerContext, mut result: Box<RunResult>) {
    result.settlement.outcome = JournalEvent::Cancelled;
    if let CountsAs::Released(_) = result.counts_as {
        result.counts_as = CountsAs::Settled;
    }
    stored(cx, result, RowState::Gone);
}

/// The handler had completed the job itself. That counts, however it ended afterwards.
fn completed_itself(cx: &WorkerContext, mut result: Box<RunResult>) {
    let error = result.settlement.error();
    let outcome = std::mem::replace(&mut result.settlement.outcome, JournalEvent::Completed);
    if result.counts_as != CountsAs::CompletedItself {
        result.counts_as = CountsAs::Overruled;
        let (id, kind) = (result.settlement.id, cx.rules.kind_name(result.kind));
        cx.out.observe(Event::Overruled { job: id.job_id(), run: id.run_count(), kind, outcome, error });
    }
    stored(cx, result, RowState::Done);
}

fn stored(cx: &WorkerContext, result: Box<RunResult>, row: RowState) {
    let Settlement { id, outcome, delay, .. } = result.settlement;
    let is_pending = matches!(outcome, JournalEvent::Retried | JournalEvent::Paused | JournalEvent::Released);
    if let Some((index, rule)) = result.kind.zip(cx.rules.kind(result.kind)) {
        let (job, run, kind) = (id.job_id(), id.run_count(), rule.kind);
        let ran = cx.runs.get(id).and_then(|run| run.ran).unwrap_or_default();
        cx.out.observe(match result.counts_as {
            CountsAs::Released(reason) => Event::Released { job, run, kind, reason },
            CountsAs::Expired => Event::Expired { job, run, kind },
            _ => Event::Settled { job, run, kind, outcome, ran, error: result.settlement.error() },
        });
        if outcome == JournalEvent::Retried && delay <= 0.0 {
            cx.out.notice(Notice::MadeReady(index));
        } else if is_pending {
            let is_unreadable = result.settlement.retry.reader_timeout.is_some();
            let delay = if is_unreadable { delay.min(OFFER_DELAY) } else { delay };
            // We don't know under which name the job is stored.
            rule.names().for_each(|name| cx.announce(name, delay));
        }
    } else if is_pending {
        // It got its event when the row was found.
        cx.out.notice(Notice::Announce(Announcement::Any));
        cx.out.notice(Notice::Claimable);
    }
    cx.out.notice(Notice::Stored(result));
    cx.out.direct(Directive::Row(id, row));
}
