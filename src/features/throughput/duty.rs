//! Counts the runs that end and their times, and reports them to the server for charts.
//!
//! A report that may have been stored is not sent again. So no run counts twice, and some may be missing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::queries::{AddThroughput, EndedRuns};
use crate::job::journal::JournalEvent;
use crate::worker::prelude::*;

/// Workers report at multiples of this time by the server's clock. So each minute gets six reports of a busy worker.
const EVERY: Duration = Duration::from_secs(10);

/// The time until the next report, if the server has rejected one. Most likely the role lacks a privilege.
const REJECTED: Duration = Duration::from_secs(60);

/// All workers write the same rows at the same moment. A report that meets their locks is sent again this often.
const LOCK_RETRIES: u32 = 5;

/// The time between these attempts. Each worker adds another part of it.
const LOCK_PAUSE_MS: u64 = 50;

pub(crate) struct Reporter {
    started_at: Instant,
    /// The kinds that have had a run. The first report of each says when the worker has started.
    known: BTreeSet<&'static str>,
    /// The runs that have ended since the last report.
    ended: BTreeMap<&'static str, EndedRuns>,
    due: Timer,
    again: Option<Call<Self>>,
    pause: Timer,
}

impl Reporter {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        Self {
            started_at: cx.now,
            known: BTreeSet::new(),
            ended: BTreeMap::new(),
            due: Timer::default(),
            again: None,
            pause: Timer::default(),
        }
    }
}

impl Duty for Reporter {
    const CONNECTION: ConnectionId = ConnectionId::Watch;

    /// A worker that stops reports its last runs at once. A forced one doesn't wait for the others, which may never end.
    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if self.pause.is_running(cx.now) {
            return None;
        }
        let is_last = cx.shutdown.is_forced() || !cx.is_running() && cx.runs.is_empty();
        self.again.take().or_else(|| {
            let is_time = (self.due.take(cx.now) || is_last) && !self.ended.is_empty();
            is_time.then(|| {
                let runs = std::mem::take(&mut self.ended).into_values().collect();
                report(AddThroughput { runs, age: cx.since(self.started_at) }, LOCK_RETRIES)
            })
        })
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.due, self.pause])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        let Notice::Stored(result) = notice else { return };
        let Some(kind) = cx.rules.kind(result.kind).map(|rule| rule.kind) else { return };
        let count: fn(&mut EndedRuns) = match result.settlement.outcome {
            JournalEvent::Completed => |runs| runs.completed += 1,
            JournalEvent::Retried => |runs| runs.retried += 1,
            JournalEvent::Dead => |runs| runs.dead += 1,
            // A step with attempts of its own has failed.
            JournalEvent::Paused if result.settlement.has_any_failure() => |runs| runs.retried += 1,
            // They are the rest of the runs that have a wait.
            JournalEvent::Paused => |_| {},
            _ => return,
        };
        let first = || EndedRuns { kind, is_first: self.known.insert(kind), ..EndedRuns::default() };
        let runs = self.ended.entry(kind).or_insert_with(first);
        count(runs);
        if let Some(run) = cx.runs.get(result.settlement.id) {
            // Runs that fail at once would hide a slowdown of the others.
            if !result.settlement.has_any_failure() {
                // A handler that has completed its job in its own transaction may still be returning.
                runs.run_times.record(run.ran.unwrap_or_else(|| cx.since(run.started_at)));
            }
            runs.waits.record(run.waited);
        }
        if !self.due.is_set() {
            self.due.set(cx.after(cx.connections.clock().until_multiple_of(EVERY, cx.now)));
        }
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        cx.connections.is_up(Self::CONNECTION) && (!self.ended.is_empty() || self.again.is_some())
    }
}

fn report(runs: AddThroughput, retries: u32) -> Call<Reporter> {
    Call::new(runs, move |it: &mut Reporter, cx, sent, reply| match reply {
        Err(fault) if fault.is_lock_timeout() && retries > 0 => {
            let pause = Duration::from_millis(LOCK_PAUSE_MS + cx.rules.seed % LOCK_PAUSE_MS);
            (it.again, it.pause) = (Some(report(sent.clone(), retries - 1)), Timer::at(cx.after(pause)));
            Err(Resend::In(pause))
        }
        Err(_) if cx.connections.is_up(Reporter::CONNECTION) => {
            it.due.set(cx.after(REJECTED));
            Err(Resend::In(REJECTED))
        }
        _ => Ok(()),
    })
    .delaying_stop()
}
