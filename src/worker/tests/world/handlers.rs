//! The handlers of a simulated worker.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::handler::report::{RunEnd, RunReport};
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::wait::{Cause, Limit, Wait};
use crate::sql::statement::AnyStatement;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::{Input, Start};

use super::{Happening, World, ms};

/// Longer than any story.
const FOREVER: Duration = Duration::from_secs(1_000_000);

/// Describes what a handler does.
#[derive(Debug)]
pub(in crate::worker::tests) struct Behaviour {
    /// How long it has to wait for a thread or its executor before it starts.
    pub(in crate::worker::tests) waits: Duration,
    pub(in crate::worker::tests) takes: Duration,
    pub(in crate::worker::tests) end: RunEnd,
    /// Ends at once with a pause when it is cancelled.
    pub(in crate::worker::tests) cooperative: bool,
    /// How long a future takes to stop when it is aborted. `None` means that it never yields.
    pub(in crate::worker::tests) stops_in: Option<Duration>,
    /// When it commits a transaction that completes its job.
    pub(in crate::worker::tests) completes_at: Option<Duration>,
}

impl Behaviour {
    pub(in crate::worker::tests) fn takes(takes: Duration) -> Self {
        let end = RunEnd::Completed { note: None };
        Self { waits: Duration::ZERO, takes, end, cooperative: false, stops_in: Some(ms(1)), completes_at: None }
    }

    /// It never ends by itself, nor when it is told to.
    pub(in crate::worker::tests) fn stuck() -> Self {
        Self { stops_in: None, ..Self::takes(FOREVER) }
    }
}

/// A handler, or a run that waits for one.
#[derive(Debug)]
pub(super) struct Handler {
    kind: usize,
    /// The first run of its batch, or its own.
    slot: RunId,
    started: bool,
    report_start: bool,
}

impl World {
    /// Sets what handlers do, by kind and run.
    pub(in crate::worker::tests) fn behave(&mut self, behaviour: impl Fn(&str, RunId) -> Behaviour + 'static) {
        self.behaviour = Box::new(behaviour);
    }

    /// Each job ends by itself, as in a handler that runs its jobs side by side.
    pub(super) fn start_batch(&mut self, node: usize, starts: Vec<Start>) {
        let (first, rules) = (starts[0].id, &self.nodes[node].engine.as_ref().unwrap().context().rules);
        let most =
            if starts.iter().any(|it| it.job.suspect) { 1 } else { rules.kinds[starts[0].kind].batch.unwrap().jobs };
        assert!(starts.len() <= most, "a batch has no more jobs than allowed: {} instead of {most}", starts.len());
        self.batches.push((self.time, starts.len()));
        self.count("batches");
        for start in starts {
            self.start(node, Start { report_start: start.report_start && start.id == first, ..start }, Some(first));
        }
    }

    pub(super) fn start(&mut self, node: usize, start: Start, batch: Option<RunId>) {
        let Start { id, kind, report_start, job } = start;
        assert!(!job.expired, "a job that comes too late never starts: {id} does");
        self.audit_start_from_window(id, &job);
        let twin = self.nodes[node].handlers.keys().any(|run| run.job == id.job);
        assert!(
            !twin || self.nodes[node].retries_beside_threads,
            "a worker runs a job once at a time: {id} starts beside an earlier run"
        );
        if self.nodes.iter().flat_map(|other| other.handlers.keys()).any(|run| run.job == id.job) {
            self.overlaps += 1;
        }
        self.lost.run_started(node, id, job.claimed_at - job.slot_wait);
        self.nodes[node].handlers.insert(id, Handler { kind, slot: batch.unwrap_or(id), started: false, report_start });
        self.assert_capacity(node, kind);
        let waits = self.behaviour_of(node, id).filter(|_| batch.is_none()).map(|it| it.waits).unwrap_or_default();
        if waits.is_zero() {
            self.handler_starts(node, id);
        } else {
            self.schedule(waits, Happening::HandlerStarts(node, id));
        }
    }

    fn assert_capacity(&self, node: usize, kind: usize) {
        let running = &self.nodes[node].handlers;
        assert!(slots_of(running, |_| true) <= self.nodes[node].concurrency, "never more handlers than slots");
        if let Some(slots) = &self.shared_slots {
            // A worker that has stopped may leave futures that hang.
            let alive = self.nodes.iter().filter(|node| node.stopped.is_none());
            let all: usize = alive.map(|node| slots_of(&node.handlers, |_| true)).sum();
            assert!(all <= slots.count(), "never more handlers than common slots");
        }
        let of_kind = running.values().filter(|other| other.kind == kind).count();
        let cap = self.nodes[node].caps[kind];
        assert!(cap.is_none_or(|cap| of_kind <= cap), "never more handlers of a kind than its cap");
    }

    pub(super) fn handler_starts(&mut self, node: usize, id: RunId) {
        let Some(behaviour) = self.behaviour_of(node, id) else { return };
        let Some(handler) = self.nodes[node].handlers.get_mut(&id) else { return };
        handler.started = true;
        let kind = handler.kind;
        let report_start = handler.report_start;
        if self.nodes[node].blocking.contains(&kind) {
            self.nodes[node].threads.insert(id);
        }
        self.starts.push((self.time, id));
        if report_start {
            self.schedule(Duration::ZERO, Happening::Tell(node, Input::Started(id)));
        }
        if let Some(after) = behaviour.completes_at {
            self.at(self.time + after, move |world| world.complete(node, id));
        }
        self.schedule(behaviour.takes, Happening::HandlerEnds(node, id, Some(behaviour.end)));
    }

    /// The transaction has its own connection, so the worker's faults don't concern it.
    fn complete(&mut self, node: usize, id: RunId) {
        if self.server_up && !self.hung && self.nodes[node].handlers.contains_key(&id) {
            let name = self.nodes[node].name.clone();
            self.assert_own_claim(node, id);
            self.server.complete(id, &name);
        }
    }

    pub(super) fn cancel(&mut self, node: usize, id: RunId) {
        if self.behaviour_of(node, id).is_some_and(|it| it.cooperative) {
            let paused = RunEnd::Paused { resume_in: Duration::ZERO, note: None };
            self.schedule(ms(1), Happening::HandlerEnds(node, id, Some(paused)));
        }
    }

    pub(super) fn abort(&mut self, node: usize, id: RunId) {
        let Some(behaviour) = self.behaviour_of(node, id) else { return };
        let handler = &self.nodes[node].handlers[&id];
        if !handler.started {
            // It is taken back now, so it can't start later.
            self.nodes[node].handlers.remove(&id);
            let report = RunReport::new(RunEnd::NotStarted);
            self.schedule(Duration::ZERO, Happening::Tell(node, Input::Finished(id, report)));
        } else if let Some(stops_in) = behaviour.stops_in.filter(|_| !self.nodes[node].blocking.contains(&handler.kind))
        {
            self.schedule(stops_in, Happening::HandlerEnds(node, id, Some(RunEnd::Aborted)));
        }
    }

    fn behaviour_of(&self, node: usize, id: RunId) -> Option<Behaviour> {
        let kind = self.nodes[node].handlers.get(&id)?.kind;
        let rules = &self.nodes[node].engine.as_ref()?.context().rules;
        if (self.cannot_decode)(node, id.job) {
            let end = RunEnd::Undecodable("cannot decode".into());
            return Some(Behaviour { end, ..Behaviour::takes(Duration::from_micros(100)) });
        }
        Some((self.behaviour)(rules.kinds[kind].kind, id))
    }

    pub(super) fn handler_ends(&mut self, node: usize, id: RunId, end: Option<RunEnd>) {
        if let Some(handler) = self.nodes[node].handlers.remove(&id) {
            let mut end = end.unwrap_or(RunEnd::Completed { note: None });
            if self.nodes[node].blocking.contains(&handler.kind) {
                self.may_stop_later(node);
                if end == RunEnd::Discarded {
                    // A thread never throws a run away. Only an executor does.
                    end = RunEnd::Panicked("panicked: oh".into());
                }
            }
            let signal = if let RunEnd::Paused { note: Some(note), .. } = &end {
                note.strip_prefix("waits for signal: ")
            } else {
                None
            };
            let waits = signal.map(|name| Wait::new(Cause::Signal, name, Limit::Never)).into_iter().collect();
            self.tell(node, Input::Finished(id, RunReport { waits, ..RunReport::new(end) }));
        }
    }

    /// A handler that was waiting for something ends now.
    pub(in crate::worker::tests) fn end_handlers(&mut self, node: usize) {
        self.end_handlers_with(node, || RunEnd::Completed { note: None });
    }

    pub(in crate::worker::tests) fn end_handlers_with(&mut self, node: usize, end: impl Fn() -> RunEnd) {
        let going: Vec<RunId> = self.nodes[node].handlers.keys().copied().collect();
        for id in going {
            self.handler_ends(node, id, Some(end()));
        }
    }

    pub(in crate::worker::tests) fn handlers(&self, node: usize) -> usize {
        self.nodes[node].handlers.len()
    }

    /// Blocking handlers that have started and not returned.
    pub(super) fn threads(&self, node: usize) -> usize {
        let it = &self.nodes[node];
        slots_of(&it.handlers, |handler| handler.started && it.blocking.contains(&handler.kind))
    }

    /// Checks that no job is released while its handler runs.
    pub(super) fn assert_released_jobs_rest(&self, node: usize, statement: &AnyStatement) {
        let Some(SettleAndClaim { settle: Some(settle), .. }) = statement.get::<SettleAndClaim>() else { return };
        let released = settle.rows.iter().filter(|row| row.outcome == JournalEvent::Released);
        // A claim is back if the server has forgotten its end.
        for row in
            released.filter(|row| self.lost.ends_of(row.id).next().is_none() && !self.lost.has_claim_of(row.id.job))
        {
            assert!(!self.nodes[node].handlers.contains_key(&row.id), "run {} is released under its handler", row.id);
            let threads = &self.nodes[node].threads;
            assert!(!threads.contains(&row.id), "a started thread's run is never released: {}", row.id);
        }
    }
}

fn slots_of(handlers: &BTreeMap<RunId, Handler>, counts: impl Fn(&&Handler) -> bool) -> usize {
    handlers.values().filter(counts).map(|handler| handler.slot).collect::<BTreeSet<_>>().len()
}
