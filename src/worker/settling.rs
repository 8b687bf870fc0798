//! Sends the results of runs until the server has accepted or refused them.
//!
//! Sending a result again does no harm. The statement only changes a row that this run still has, and its reply tells a
//! result that was stored before from one that came too late.
//!
//! Short runs that were claimed together are settled together. The first of them end while the last are still being started.
//! Without a short delay, an exchange for a few results would be followed by one for the rest, and two cost more than one.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use crate::connection::batch_size::BatchSize;
use crate::connection::fault::{Fault, FaultKind};
use crate::events::observer::Event;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::backoff::Retry;
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::text;
use crate::time::later;
use crate::worker::queries::claim::Malformed;
use crate::worker::queries::settle::{Settle, Settled, Settlement};

use super::in_flight::{RefusedClaim, SentExchange};
use super::runs::{ActiveRun, HandlerState, RowState};
use super::{Engine, Link, run_result};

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

#[derive(Debug)]
pub(super) struct Settling {
    /// The boxes keep the map quick, because removing an entry moves its neighbours.
    results: BTreeMap<RunId, Box<UnsettledResult>>,
    /// How many results the next statement may carry.
    size: BatchSize,
    /// The last exchange failed, so results go without a claim. Otherwise a failing claim would hold them back.
    alone: bool,
}

#[derive(Debug)]
struct UnsettledResult {
    settlement: Settlement,
    /// `None` if this worker doesn't know the job's kind.
    kind: Option<usize>,
    counts_as: CountsAs,
    not_before: Option<Instant>,
    /// How often another transaction had locked the row.
    locked: u32,
    /// The server refused the note, attachment and carry, so they were dropped.
    degraded: bool,
    retry: Option<Retry>,
    /// Its job stays, although this worker deletes completed jobs. Another job may read its result.
    kept: bool,
    /// It is on its way to the server.
    in_flight: bool,
    /// It was sent before and is not settled, so the next statement asks what happened to it.
    in_doubt: bool,
}

impl UnsettledResult {
    /// True if this link may send it now. The second link only has first attempts to complete jobs.
    fn can_go(&self, now: Instant, link: Link) -> bool {
        let is_simple = || !self.in_doubt && self.settlement.outcome == JournalEvent::Completed;
        !self.in_flight && self.not_before.is_none_or(|at| at <= now) && (link == Link::Work || is_simple())
    }
}

/// The results of one statement.
#[derive(Debug, Default)]
pub(super) struct Batch {
    pub(super) rows: Vec<Settlement>,
    /// Their jobs stay, although this worker deletes completed jobs.
    kept: bool,
    /// A short reply is enough, which lists only accepted results. It is not enough for results in doubt, nor for
    /// those that apply only if the handler has not completed the job.
    brief: bool,
}

/// How a stored result appears in the worker's report.
#[derive(Clone, Copy, Debug)]
pub(super) enum CountsAs {
    Settled,
    TimedOut,
    /// The handler says that it has completed the job itself. The result only applies if it has not.
    CompletedItself,
    /// Given back without a failure, for this reason.
    Released(&'static str),
    /// Cancelled instead of started, because it should have started earlier.
    Expired,
}

impl Default for Settling {
    fn default() -> Self {
        Self { results: BTreeMap::new(), size: BatchSize::of_jobs(MAX_BATCH), alone: false }
    }
}

impl Settling {
    fn add(&mut self, settlement: Settlement, kind: Option<usize>, counts_as: CountsAs, kept: bool) {
        let (id, not_before, retry) = (settlement.id, None, None);
        let (degraded, in_flight, in_doubt) = (false, false, false);
        let result = UnsettledResult {
            settlement,
            kind,
            counts_as,
            not_before,
            locked: 0,
            degraded,
            retry,
            kept,
            in_flight,
            in_doubt,
        };
        self.results.insert(id, Box::new(result));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    pub(super) fn has(&self, id: RunId) -> bool {
        self.results.contains_key(&id)
    }

    pub(super) fn goes_alone(&self) -> bool {
        self.alone
    }

    /// The results that the next statement of this link carries, at most `most`.
    pub(super) fn batch(&mut self, now: Instant, link: Link, most: usize) -> Batch {
        let mut batch = Batch { rows: Vec::new(), kept: false, brief: true };
        // The first result decides whether the jobs of all stay.
        let mut kept = None;
        let results = self.results.values_mut();
        let results = results.filter(|it| it.can_go(now, link) && *kept.get_or_insert(it.kept) == it.kept);
        for result in results.take(self.size.get().min(most)) {
            result.in_flight = true;
            batch.brief &= !result.in_doubt && result.settlement.outcome == JournalEvent::Completed;
            batch.rows.push(result.settlement.clone());
        }
        batch.kept = kept.unwrap_or(false);
        batch
    }

    /// True if at least this many results can go over the second link.
    pub(super) fn has_for_second_link(&self, now: Instant, least: usize) -> bool {
        self.results.len() >= least
            && self.results.values().filter(|it| it.can_go(now, Link::Second)).nth(least - 1).is_some()
    }

    /// These results are no longer on their way. Those that are still here were not settled.
    fn returned(&mut self, sent: &[RunId]) {
        for id in sent {
            if let Some(result) = self.results.get_mut(id) {
                (result.in_flight, result.in_doubt) = (false, true);
            }
        }
    }

    /// The times at which results may be sent again.
    pub(super) fn deadlines(&self) -> impl Iterator<Item = Instant> + use<'_> {
        self.results.values().filter_map(|it| it.not_before)
    }

    /// Gives up all results, and returns their runs and kinds.
    pub(super) fn give_up(&mut self) -> Vec<(RunId, Option<usize>)> {
        std::mem::take(&mut self.results).into_iter().map(|(id, result)| (id, result.kind)).collect()
    }
}

/// Delays the results of the latest claim while other runs of it may end soon.
#[derive(Debug, Default)]
pub(super) struct SettleDelay {
    /// When these runs were started. Other runs have other times.
    started_at: Option<Instant>,
    running: usize,
    some_ended: bool,
    until: Option<Instant>,
}

impl SettleDelay {
    /// A claim has brought this many runs.
    pub(super) fn claimed(&mut self, sent_at: Instant, now: Instant, running: usize) {
        let delay = (now.saturating_duration_since(sent_at) / DELAY_PART).min(MAX_DELAY);
        *self = Self { started_at: Some(now), running, some_ended: false, until: Some(later(now, delay)) };
    }

    fn run_ended(&mut self, started_at: Instant) {
        if self.started_at == Some(started_at) {
            self.running = self.running.saturating_sub(1);
            self.some_ended = true;
        }
    }

    /// The end of the delay. `None` if no result has to wait.
    pub(super) fn until(&self) -> Option<Instant> {
        self.until.filter(|_| self.some_ended && self.running > 0)
    }
}

impl Engine {
    /// True while results wait for those of other short runs.
    pub(super) fn results_wait(&self, now: Instant) -> bool {
        self.is_running() && self.settle_delay.until().is_some_and(|until| until > now)
    }

    /// A run has ended: decides what happens to its job.
    pub(super) fn finished(&mut self, now: Instant, id: RunId, report: RunReport) {
        let Some(run) = self.runs.get_mut(id) else {
            return self.late_result(id, None);
        };
        if !run.is_running() {
            return;
        }
        let is_late = run.row == RowState::Unsettled;
        run.handler = if is_late { HandlerState::StoppedLate } else { HandlerState::Stopped };
        run.has_children = report.has_children;
        let ran = *run.ran.get_or_insert(now.saturating_duration_since(run.started_at));
        self.settle_delay.run_ended(run.started_at);
        let (kind, row, blocking) = (run.kind, run.row, run.blocking);
        self.runs.handler_has_stopped();
        self.run_has_ended(ran, &report.end);
        self.run_leaves_lane(id);
        if blocking {
            self.extend_giving_up(now);
        }
        self.notice_thrown_away(now, id, kind, &report.end);
        match row {
            RowState::Claimed | RowState::Completed => self.conclude(id, report),
            // The failure is not stored yet. The handler may have completed the job, and then that counts.
            RowState::Unsettled => {}
            RowState::Done => self.stopped_late(id),
            RowState::Gone => {
                if !matches!(report.end, RunEnd::Aborted | RunEnd::NotStarted | RunEnd::Discarded) {
                    self.late_result(id, Some(kind));
                }
                self.stopped_late(id);
            }
        }
    }

    /// If runs are thrown away before they start, claiming more jobs would not help.
    fn notice_thrown_away(&mut self, now: Instant, id: RunId, kind: usize, end: &RunEnd) {
        match end {
            RunEnd::Discarded if self.is_running() => {
                let kind = self.kind_name(Some(kind));
                self.observe(Event::SpawnerLost { job: id.job_id(), run: id.run_count(), kind });
                self.spawner_discarded(now);
            }
            // No thread could be started for it.
            RunEnd::NotStarted if self.is_running() => _ = self.claiming.pause(now, &mut self.timers),
            _ => self.claiming.end_pauses(),
        }
    }

    /// The handler has stopped after its job was settled or lost. Now this worker may claim the job again.
    fn stopped_late(&mut self, id: RunId) {
        self.claiming.wake();
        self.free(id);
    }

    fn conclude(&mut self, id: RunId, report: RunReport) {
        let Some(run) = self.runs.get(id) else { return };
        let counts_as = self.counts_as(run, &report.end);
        let degraded = report.degraded.clone();
        let settlement = run_result::of_report(&self.rules, id, run, report);
        if let Some(what) = degraded {
            self.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
        }
        self.claiming.run_ended(id.job, settlement.outcome == JournalEvent::Paused && settlement.delay <= 0.0);
        self.settle(settlement, counts_as);
    }

    fn counts_as(&self, run: &ActiveRun, end: &RunEnd) -> CountsAs {
        match end {
            RunEnd::Aborted if run.has_timed_out() => CountsAs::TimedOut,
            RunEnd::Aborted => CountsAs::Released("shutdown_timeout"),
            RunEnd::NotStarted if self.is_forced() => CountsAs::Released("shutdown_timeout"),
            RunEnd::NotStarted => CountsAs::Released("not_started"),
            RunEnd::Discarded => CountsAs::Released("discarded"),
            RunEnd::CompletedItself => CountsAs::CompletedItself,
            _ => CountsAs::Settled,
        }
    }

    /// Sends the result of a run with the next exchange.
    pub(super) fn settle(&mut self, settlement: Settlement, counts_as: CountsAs) {
        let Some(run) = self.runs.get_mut(settlement.id) else { return };
        run.row = RowState::Unsettled;
        let kept = run.parent.is_some() && self.rules.config.discard_completed;
        self.settling.add(settlement, Some(run.kind), counts_as, kept);
    }

    /// Gives back a claimed job that can't become a run here.
    pub(super) fn release_unknown(&mut self, id: RunId, kind: Option<usize>, why: &'static str) {
        self.settle_without_run(run_result::of_release(id, why), kind, CountsAs::Released(why));
    }

    /// Cancels a claimed job that should have started earlier.
    pub(super) fn expire(&mut self, id: RunId, kind: usize) {
        self.settle_without_run(run_result::of_expired(id), Some(kind), CountsAs::Expired);
    }

    pub(super) fn settle_unreadable(&mut self, row: Malformed) {
        let kind = self.kind_index(&row.kind);
        self.settle_without_run(run_result::of_unreadable(&self.rules, row), kind, CountsAs::Settled);
    }

    fn settle_without_run(&mut self, settlement: Settlement, kind: Option<usize>, counts_as: CountsAs) {
        if !self.settling.has(settlement.id) {
            self.settling.add(settlement, kind, counts_as, false);
        }
    }

    pub(super) fn settle_statement(&self, Batch { rows, kept, brief }: Batch) -> Option<Settle> {
        (!rows.is_empty()).then(|| Settle {
            worker: self.rules.worker.clone(),
            rows,
            brief,
            discard: self.rules.config.discard_completed && !kept,
        })
    }

    /// The server's replies to a batch of results.
    pub(super) fn settled(&mut self, now: Instant, sent_at: Instant, sent: &[RunId], replies: Vec<(RunId, Settled)>) {
        self.settling.alone = false;
        self.settling.size.answered(sent.len(), now.saturating_duration_since(sent_at));
        for (id, reply) in replies {
            match reply {
                Settled::Accepted | Settled::Landed => self.accepted(now, id),
                Settled::Refused => self.refused_result(id),
                Settled::Busy => self.put_off(now, id),
                Settled::Completed => self.completed_itself(now, id),
                Settled::Cancelled => self.cancelled(now, id),
            }
        }
        self.settling.returned(sent);
    }

    fn accepted(&mut self, now: Instant, id: RunId) {
        let Some(result) = self.settling.results.remove(&id) else { return };
        let UnsettledResult { settlement, kind, counts_as, .. } = *result;
        match counts_as {
            CountsAs::Settled | CountsAs::CompletedItself => self.report.settled += 1,
            CountsAs::TimedOut => self.report.timed_out += 1,
            CountsAs::Released(_) => self.report.released += 1,
            CountsAs::Expired => self.report.expired += 1,
        }
        self.count_ended(now, kind, settlement.outcome);
        self.wake_after(id, settlement.outcome, settlement.note.as_deref());
        self.tell_settled(kind, counts_as, &settlement);
        self.announce_settlement(now, kind, &settlement);
        self.row_is_over(id, RowState::Gone);
    }

    /// The job was cancelled before its result was stored. That counts, whatever the result was.
    fn cancelled(&mut self, now: Instant, id: RunId) {
        if let Some(result) = self.settling.results.get_mut(&id) {
            result.settlement.outcome = JournalEvent::Cancelled;
            if matches!(result.counts_as, CountsAs::Released(_)) {
                result.counts_as = CountsAs::Settled;
            }
        }
        self.accepted(now, id);
    }

    /// The handler had completed the job itself. That counts, however it ended afterwards.
    fn completed_itself(&mut self, now: Instant, id: RunId) {
        let Some(result) = self.settling.results.remove(&id) else { return };
        let UnsettledResult { settlement, kind, counts_as, .. } = *result;
        self.report.settled += 1;
        self.count_ended(now, kind, JournalEvent::Completed);
        self.wake_after(id, JournalEvent::Completed, None);
        let kind = self.kind_name(kind);
        let (job, run, ran) = (id.job_id(), id.run_count(), self.time_of(id));
        if !matches!(counts_as, CountsAs::CompletedItself) {
            self.report.overruled += 1;
            self.observe(Event::Overruled { job, run, kind, outcome: settlement.outcome });
        }
        self.observe(Event::Settled { job, run, kind, outcome: JournalEvent::Completed, ran, error: None });
        self.row_is_over(id, RowState::Done);
    }

    fn row_is_over(&mut self, id: RunId, row: RowState) {
        self.lane_has_room(id);
        let Some(run) = self.runs.get_mut(id) else { return };
        run.row = row;
        if run.handler == HandlerState::StoppedLate && row == RowState::Gone {
            let kind = run.kind;
            self.late_result(id, Some(kind));
        }
        self.free(id);
    }

    fn tell_settled(&mut self, kind: Option<usize>, counts_as: CountsAs, settlement: &Settlement) {
        // If the kind is unknown, an event was sent when the row was found.
        let Some(kind) = kind.and_then(|kind| self.rule(kind)).map(|rule| rule.kind) else { return };
        let (job, run, ran) = (settlement.id.job_id(), settlement.id.run_count(), self.time_of(settlement.id));
        self.observe(match counts_as {
            CountsAs::Released(reason) => Event::Released { job, run, kind, reason },
            CountsAs::Expired => Event::Expired { job, run, kind },
            _ => Event::Settled { job, run, kind, outcome: settlement.outcome, ran, error: settlement.error() },
        });
    }

    /// How long the run took. Zero for a row that never became one.
    fn time_of(&self, id: RunId) -> Duration {
        self.runs.get(id).and_then(|run| run.ran).unwrap_or_default()
    }

    /// The row is no longer this run's, so its result is discarded.
    fn refused_result(&mut self, id: RunId) {
        if self.settling.results.remove(&id).is_none() {
            return;
        }
        let kind = self.runs.get(id).map(|run| run.kind);
        self.late_result(id, kind);
        self.row_is_over(id, RowState::Gone);
    }

    /// Another transaction has locked the row, so the result is sent again later.
    fn put_off(&mut self, now: Instant, id: RunId) {
        if let Some(result) = self.settling.results.get_mut(&id) {
            result.not_before = Some(later(now, LOCKED_RETRY * (1 << result.locked)));
            result.locked = (result.locked + 1).min(LOCKED_DOUBLINGS);
        }
    }

    fn late_result(&mut self, id: RunId, kind: Option<usize>) {
        let kind = self.kind_name(kind);
        self.report.late += 1;
        self.observe(Event::LateResult { job: id.job_id(), run: id.run_count(), kind });
    }

    /// Frees the run's slot if the run is over.
    pub(super) fn free(&mut self, id: RunId) {
        let held_others_up = self.runs.get(id).is_some_and(|run| run.superseded || run.suspect);
        if let Some(kind) = self.runs.release_if_done(id) {
            if held_others_up || self.rule(kind).is_some_and(|rule| rule.cap.is_some()) {
                self.claiming.wake();
            }
        }
    }

    /// An exchange failed. Its results are sent again, in smaller batches: it may have been too large for the line, or one of
    /// its jobs may be refused.
    pub(super) fn exchange_failed(&mut self, now: Instant, exchange: &SentExchange, fault: &Fault) {
        let is_refused = matches!(fault.kind, FaultKind::Statement);
        if let Some(claim) = &exchange.claim {
            self.claiming.failed(claim.want);
            if is_refused && claim.want == 1 && exchange.settled.is_empty() {
                self.refused_jobs.find(RefusedClaim {
                    floor: claim.floor.code(),
                    without_paused: claim.without_paused,
                    in_lanes: claim.in_lanes.is_some(),
                    error: fault.message.clone(),
                });
            }
        }
        if exchange.settled.is_empty() {
            return;
        }
        self.settling.returned(&exchange.settled);
        self.settling.size.failed(exchange.settled.len());
        match exchange.settled[..] {
            [id] if is_refused && exchange.claim.is_none() => self.refused_content(now, id, fault),
            _ => self.settling.alone |= exchange.claim.is_some() || !is_refused,
        }
    }

    /// The server refuses the content of a single result. Sends it without that, and if this doesn't help, later.
    fn refused_content(&mut self, now: Instant, id: RunId, fault: &Fault) {
        let seed = self.rules.seed;
        let Some(result) = self.settling.results.get_mut(&id) else { return };
        // The database has another encoding than UTF-8.
        if fault.code == Some(SqlState::UNTRANSLATABLE_CHARACTER) && result.settlement.escape() {
            return;
        }
        if result.degraded {
            let retry = result.retry.get_or_insert_with(|| Retry::new(seed));
            result.not_before = Some(later(now, retry.next_delay()));
            return;
        }
        result.degraded = true;
        let what = format!("the server refused to store what this run left: {}", fault.message);
        result.settlement.note = Some(text::note(&what));
        result.settlement.attachment = None;
        result.settlement.carry = None;
        self.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
    }
}
