//! Declares the kinds of a worker, and sends its heartbeats.
//!
//! Declarations use the work connection, so that they come before claims. Heartbeats use the watch connection, where they replace
//! the check of a silent server. Each waits up to [`SILENCE`] for such a check. So an idle worker needs no more statements for them.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use super::is_finished;
use crate::features::fleet::info::DeclaredKind;
use crate::features::fleet::queries::{Declare, Heartbeat};
use crate::job::policy::Policy;
use crate::schema::migration::latest;
use crate::worker::health::SILENCE;
use crate::worker::kinds::KindRule;
use crate::worker::prelude::*;

/// A heartbeat that is this late has met an outage.
const LATE: Duration = Duration::from_secs(5);

/// The least time until the next heartbeat, if the last one has left work: a locked worker, or a large rename.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(5);

pub(crate) struct Presence {
    /// The kinds to declare, by statement.
    batches: VecDeque<Vec<usize>>,
    /// The kinds that the server has, as far as this worker knows.
    declared: BTreeSet<usize>,
    /// The kinds to declare again after the next heartbeat.
    unjoined: Vec<usize>,
    /// The latest time for the next heartbeat. `None` before the first declaration.
    due: Option<Instant>,
    is_heartbeat_in_flight: bool,
    /// From then on, other workers may remove the row.
    expiry: Timer,
}

impl Duty for Presence {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn uses(&self, _: &WorkerContext, connection: ConnectionId) -> bool {
        matches!(connection, ConnectionId::Work | ConnectionId::Watch)
    }

    fn next(&mut self, cx: &WorkerContext, connection: ConnectionId) -> Option<Call<Self>> {
        if is_finished(cx) {
            return None;
        }
        let is_silent =
            cx.since(cx.connections.used_at(ConnectionId::Watch)) >= SILENCE && connection == ConnectionId::Watch;
        let horizon = if is_silent { cx.after(SILENCE) } else { cx.now };
        let is_due = !self.is_heartbeat_in_flight && self.due.is_some_and(|due| due <= horizon);
        let sends_heartbeat =
            is_due && (connection == ConnectionId::Watch || !cx.connections.is_up(ConnectionId::Watch));
        let batch = if connection == ConnectionId::Work { self.batches.pop_front() } else { None };
        batch.map(|batch| self.declare(cx, batch)).or_else(|| sends_heartbeat.then(|| self.send_heartbeat(cx)))
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if self.expiry.take(cx.now) {
            self.declare_again(cx);
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([Timer::at(self.due), self.expiry])
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        // After a reconnect, the server may have lost the declarations. The reply to a heartbeat tells.
        if matches!(notice, Notice::Outage(Outage::ClockJumped) | Notice::Connected(ConnectionId::Work)) {
            self.due = self.due.min(Some(cx.now));
        }
        if matches!(notice, Notice::TableMissing) {
            self.declare_again(cx);
        }
    }
}

impl Presence {
    pub(crate) fn new(cx: &WorkerContext) -> Self {
        let batches = [(0..cx.rules.kinds.len()).collect()].into();
        Self {
            batches,
            declared: BTreeSet::new(),
            unjoined: Vec::new(),
            due: None,
            is_heartbeat_in_flight: false,
            expiry: Timer::default(),
        }
    }

    fn declare(&self, cx: &WorkerContext, batch: Vec<usize>) -> Call<Self> {
        cx.out.notice(Notice::Joining);
        let kinds = batch.iter().filter_map(|kind| cx.rules.kind(*kind)).map(declaration).collect();
        let (names, slots, sent_at) = (cx.rules.names(), cx.rules.config.concurrency, cx.now);
        let version = format!("{} (schema {})", env!("CARGO_PKG_VERSION"), latest());
        let policies = batch.iter().map(|kind| (cx.rules.kind_name(*kind), cx.rules.policy_of(Some(*kind))));
        let policies = policies.filter(|(_, policy)| *policy != Policy::default()).collect();
        let retains = cx.rules.config.retention.ages().next().is_some();
        let declare = Declare { heartbeat: self.heartbeat(cx), version, slots, names, kinds, policies, retains };
        Call::new(declare, move |it: &mut Self, cx, _, reply| {
            let reply = reply.inspect_err(|_| it.batches.extend(halves(&batch)))?;
            it.renewed(cx, sent_at, reply.again_in);
            for kind in batch {
                let name = cx.rules.kind_name(kind);
                if reply.unjoined.iter().any(|it| it == name) {
                    it.unjoined.push(kind);
                    it.due = it.due.min(Some(cx.after(SHORTEST_INTERVAL)));
                    let error = format!("the kind {name:?} waits until the limits of a withdrawn name have moved");
                    cx.out.observe(Event::StatementFailed { statement: "declare", error, retry_in: SHORTEST_INTERVAL });
                } else {
                    it.declared.insert(kind);
                    cx.out.notice(Notice::Declared(kind));
                }
            }
            Ok(())
        })
    }

    fn send_heartbeat(&mut self, cx: &WorkerContext) -> Call<Self> {
        self.is_heartbeat_in_flight = true;
        let (expected, sent_at) = (u64::try_from(self.declared.len()).unwrap_or(u64::MAX), cx.now);
        Call::new(self.heartbeat(cx), move |it: &mut Self, cx, _, reply| {
            it.is_heartbeat_in_flight = false;
            let reply = reply?;
            it.renewed(cx, sent_at, reply.again_in);
            if !it.unjoined.is_empty() {
                it.batches.push_back(std::mem::take(&mut it.unjoined));
            }
            if reply.kinds < expected {
                it.declare_again(cx);
            }
            Ok(())
        })
    }

    fn heartbeat(&self, cx: &WorkerContext) -> Heartbeat {
        let after_outage = self.due.is_some_and(|due| cx.since(due) >= LATE);
        Heartbeat { worker: cx.rules.worker.clone(), lifetime: lifetime(cx), after_outage }
    }

    fn renewed(&mut self, cx: &WorkerContext, sent_at: Instant, again_in: Option<Duration>) {
        let left = |time: Duration| time.saturating_sub(cx.since(sent_at));
        let removal = again_in.map_or(Duration::MAX, |wait| wait.max(SHORTEST_INTERVAL));
        self.due = Some(cx.after(left(interval(cx).saturating_add(SILENCE)).min(removal)));
        self.expiry.set(cx.after(left(lifetime(cx))));
    }

    fn declare_again(&mut self, cx: &WorkerContext) {
        if !self.declared.is_empty() {
            self.declared.iter().for_each(|kind| cx.out.notice(Notice::Undeclared(*kind)));
            self.batches.push_front(std::mem::take(&mut self.declared).into_iter().collect());
        }
    }
}

fn interval(cx: &WorkerContext) -> Duration {
    cx.rules.config.poll_max.max(SILENCE)
}

/// A heartbeat may be a whole interval late.
fn lifetime(cx: &WorkerContext) -> Duration {
    interval(cx).saturating_mul(2).saturating_add(SILENCE)
}

fn declaration(rule: &KindRule) -> DeclaredKind {
    let formerly = rule.formerly.iter().map(|name| (*name).to_owned()).collect();
    DeclaredKind { kind: rule.kind.to_owned(), formerly, limits: rule.limits.clone() }
}
