//! Decides when results are sent, and whether a claim goes with them.
//!
//! A call costs the server about as much for one job as for ten. So results wait for each other,
//! and for the next claim:
//!
//! | the result | while a kind is busy | while jobs wait for its slot or its permit |
//! |---|---|---|
//! | is a failure | at once | at once |
//! | may be awaited, or a crash would turn it into a death | 20 ms | at once |
//! | frees the last permit of its lane or kind | 20 ms | as the next row |
//! | is any other | 200 ms | 20 ms, a fifth of its run, or until half of the runs have ended |
//!
//! If no kind is busy and no job waits, no claim is coming, and all results go at once.
//!
//! A job that a limit has held back gets no notification when it may start. It can start because
//! another job has ended, and only the worker of that job knows. But most ends free nothing, so a
//! worker claims after one in two cases:
//!
//! * It expects a waiting job. The claim then goes into the same statement as the result.
//! * The reply to the result says that a job has waited in its lane. The claim then follows it.
//!
//! A worker that can't make that claim tells the others (`other_workers/announcer.rs`).

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::Claimer;
use super::other_workers::announcer::KnownTo;
use crate::job::journal::JournalEvent;
use crate::sql::notification::ALL;
use crate::worker::notice::Stopped;
use crate::worker::prelude::*;
use crate::worker::queries::settle::Settlement;
use crate::worker::runs::result::RunResult;
use crate::worker::runs::run::Run;
use crate::worker::time_slices::TIME_SLICE;

/// The longest wait of a result. A worker that is killed meanwhile has run its job in vain.
const LONGEST_WAIT: Duration = Duration::from_millis(200);

/// A result that a job waits for is kept for this part of its run at most, so that slots and limits
/// stay in use.
const WAITING_PART: u32 = 5;

/// The results that have not been sent.
#[derive(Default)]
pub(super) struct Results {
    count: usize,
    /// When the first of them has to go.
    latest: Timer,
    /// The same if a job waits for a slot or a permit.
    if_needed: Timer,
    kinds: BTreeSet<usize>,
}

impl Results {
    pub(super) fn timers(&self) -> [Timer; 2] {
        [self.latest, self.if_needed]
    }
}

impl Claimer {
    pub(super) fn handler_stopped(&mut self, cx: &WorkerContext, run: &Stopped) {
        self.kinds.change(run.kind, |it| it.run_took(cx.since(run.started_at)));
        self.throttle.handler_stopped(cx, run.how);
        if let Some(sharing) = &mut self.sharing {
            sharing.handler_stopped();
        }
    }

    pub(in crate::worker) fn run_ended(&mut self, cx: &WorkerContext, result: &RunResult) {
        self.yielding.run_ended(&result.settlement);
        let run = cx.runs.get(result.settlement.id);
        let (latest, if_needed) = run.map(|run| waits_of(cx, run, &result.settlement)).unwrap_or_default();
        self.results.count += 1;
        self.results.latest.set_sooner(cx.after(latest));
        self.results.if_needed.set_sooner(cx.after(if_needed));
        self.results.kinds.extend(result.kind);
    }

    /// True while results wait for others, or for a claim that is coming anyway.
    pub(in crate::worker) fn lets_results_wait(&self, cx: &WorkerContext) -> bool {
        // A worker that fetches ahead has its own rule, in `src/worker/settle.rs`.
        if !self.results.latest.is_running(cx.now) || !cx.is_running() || self.fetch_size(cx).is_some() {
            return false;
        }
        if self.expects_jobs(cx) || self.results.kinds.iter().any(|kind| self.kinds.of(*kind).is_full) {
            let claims_anyway = self.slots_with_jobs(cx) > 0 || self.batch_to_fill(cx).is_some();
            let has_half = self.results.count >= cx.runs.handlers();
            return self.results.if_needed.is_running(cx.now) && !claims_anyway && !has_half;
        }
        self.kinds.iter().any(|kind| kind.is_busy) || self.stream.pause().is_running(cx.now)
    }

    /// Results of these kinds are about to be sent. The same exchange claims the jobs that they
    /// have held back.
    pub(in crate::worker) fn settling(&mut self, cx: &WorkerContext, kinds: &BTreeSet<usize>) {
        self.results = Results::default();
        // The rescan waits for results, because it needs their slots.
        if self.rescan.take(cx.now) {
            self.expect_any_job(cx);
        }
        for &kind in kinds {
            let it = self.kinds.of(kind);
            // A job that this worker has only heard of may wait for a limit of the whole kind. The
            // reply to the result would not mention it.
            if it.is_full || it.takes_part(cx.now) && !it.is_busy {
                self.expect_jobs_of(cx, kind);
            }
        }

        // Any kind may wait in a shared lane. A claim of one kind alone would keep the capacity
        // for itself, and starve the others.
        if kinds.iter().any(|kind| self.kinds.of(*kind).shares_lanes) {
            if self.expects_jobs(cx) {
                self.lingering.compete_for_shared_lanes();
            }
            for kind in 0..cx.rules.kinds.len() {
                // The server only knows of the jobs that a claim has seen, and none sees a kind
                // while it lingers.
                let question = self.lingering.next_question(cx, kind);
                self.kinds.change(kind, |it| it.expect_jobs(question));
            }
        }
    }

    /// Results of these kinds are stored. If the same exchange has a claim, its reply comes next.
    pub(in crate::worker) fn settled(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        kinds: &BTreeSet<usize>,
        sent_at: Instant,
    ) {
        // Only the work connection learns what is left, so it can only claim afterwards.
        if connection == ConnectionId::Second {
            self.settling(cx, kinds);
        }
        for &kind in kinds {
            let it = self.kinds.of(kind);
            if !cx.is_running() {
                // A worker that stops claims no more, and doesn't learn of new limits. The freed
                // job may have any kind in a shared lane, or a name of this kind that it does not
                // know.
                let names = if it.is_full || it.shares_lanes { vec![ALL] } else { cx.rules.names_of(kind).collect() };
                names.into_iter().for_each(|name| self.announcer.announce(name));
            } else if it.is_full {
                self.keep(kind, KnownTo::ThisWorker, sent_at);
            }
            // No claim has seen whether the jobs of a kind that lingers wait for a limit.
            if self.lingering.holds(kind) {
                self.expect_jobs_of(cx, kind);
            }
        }
    }

    pub(super) fn result_stored(&mut self, cx: &WorkerContext, result: &RunResult) {
        // An unreadable job may have given its start back to the rate of its lane.
        if result.settlement.retry.reader_timeout.is_some()
            && let Some(kind) = result.kind
        {
            self.expect_jobs_of(cx, kind);
        }
    }

    /// The server says that jobs with these names have waited in the lanes of the results that it
    /// has just stored.
    pub(in crate::worker) fn lanes_freed(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        names: &[String],
        sent_at: Instant,
    ) {
        for name in names {
            // In a shared lane, that may be a kind which only other workers have.
            let Some(kind) = cx.rules.kind_index(name) else {
                self.announcer.announce(name);
                continue;
            };
            self.keep(kind, KnownTo::ThisWorker, sent_at);
            // A claim in the same exchange has seen the freed lane.
            if connection == ConnectionId::Second || !self.is_claiming(kind) {
                self.expect_jobs_of(cx, kind);
            }
        }
    }
}

/// How long the result of this run may wait: at most, and if a job needs its slot or its permit.
fn waits_of(cx: &WorkerContext, run: &Run, result: &Settlement) -> (Duration, Duration) {
    if !matches!(result.outcome, JournalEvent::Completed | JournalEvent::Paused) {
        return (Duration::ZERO, Duration::ZERO);
    }
    let is_awaited = result.outcome == JournalEvent::Paused
        || result.attachment.is_some()
        || result.stores_jobs()
        || run.has_key
        || run.parent.is_some();
    let is_at_risk = run.suspect || cx.rules.policy_of(Some(run.kind)).is_last_attempt(run.failure_count);
    if is_awaited || is_at_risk {
        return (TIME_SLICE, Duration::ZERO);
    }
    let if_needed = TIME_SLICE.min(run.ran.unwrap_or_default() / WAITING_PART);
    (if run.fills_limit { TIME_SLICE } else { LONGEST_WAIT }, if_needed)
}
