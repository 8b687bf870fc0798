//! Sends results and claims together. One such exchange frees slots and fills them again.
//!
//! With one connection, the server waits while the worker starts the jobs of a reply, and the worker waits while the server
//! settles and claims. So a busy worker with many slots has two exchanges in flight, each for half of its slots.
//!
//! The second connection only has the simple part of the work, so that all other rules are about one:
//! 1. It settles completed jobs, and claims as many. So the slots that are free belong to the work connection.
//! 2. It claims only after full claims, and only if no kind has a cap, reserved slots or batches,
//!    and the worker shares no slots. So these never depend on two claims.
//! 3. It never claims a suspect, and it waits while less urgent jobs should get their quota.
//!
//! In a worker that fetches ahead, it fills the window instead, under the rules of
//! `claim/batching/ahead.rs`.
//!
//! It is opened when it is needed for the first time. While it is down, the work connection does everything.

use std::time::{Duration, Instant};

use tokio_postgres::error::SqlState;

use super::claim::{Claimer, MAX_FETCH_SIZE};
use super::kinds::KindRule;
use super::lease::doubt::JobsInDoubt;
use super::queries::claim::Purpose;
use super::queries::exchange::SettleAndClaim;
use super::runs::result::RunResult;
use super::settle::Settler;
use crate::connection::fault::{Fault, FaultKind};
use crate::job::id::RunId;
use crate::time::sooner;
use crate::worker::prelude::*;

pub(super) struct Exchanger {
    claimer: Claimer,
    settler: Settler,
    in_doubt: JobsInDoubt,
    /// The work connection has an exchange in flight.
    is_exchanging: bool,
    /// A row that is settled during a reconciliation would look lost.
    reconcile_waits: bool,
    /// The server would refuse a cooldown whose job the second connection has just deleted.
    cooldown_waits: bool,
}

impl Duty for Exchanger {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn uses(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        connection == ConnectionId::Work
            || connection == ConnectionId::Second && self.is_exchanging && self.second_helps(cx)
    }

    fn next(&mut self, cx: &WorkerContext, connection: ConnectionId) -> Option<Call<Self>> {
        if self.settler.is_gathering(cx) {
            return None;
        }
        if connection == ConnectionId::Second {
            return if self.settler.has_for_second(cx) { self.exchange(cx, connection) } else { None };
        }
        if let Some(search) = self.claimer.find_rejected(cx) {
            return Some(Call::new(search, |it: &mut Self, cx, _, reply| it.claimer.found_rejected(cx, reply)));
        }
        if let Some(question) = self.ask_for_batch(cx) {
            return Some(question);
        }
        // A busy worker always has an exchange to send, so the poll can't wait for a pause.
        let waits = self.claimer.poll().is_due(cx) || self.claimer.lets_results_wait(cx);
        let exchange = if waits { None } else { self.exchange(cx, connection) };
        exchange.or_else(|| self.poll(cx)).or_else(|| self.find_leftovers(cx)).or_else(|| self.ask_for_batch(cx))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        sooner(self.claimer.deadline(cx), self.settler.deadline(cx))
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::ReconcileWaits(waits) => self.reconcile_waits = *waits,
            Notice::Cooling(kinds) => self.cooldown_waits = cx.rules.config.discard_completed && !kinds.is_empty(),
            _ => {}
        }
        self.in_doubt.on_notice(cx, notice, &self.settler);
        self.settler.on_notice(cx, notice);
        self.claimer.on_notice(cx, notice);
    }

    fn tick(&mut self, cx: &WorkerContext) {
        self.claimer.tick(cx);
    }

    fn delays_stop(&self, _: &WorkerContext) -> bool {
        !self.settler.is_empty()
    }

    fn may_find_jobs(&self, cx: &WorkerContext) -> bool {
        !self.claimer.is_quiet(cx)
    }
}

impl Exchanger {
    pub(super) fn new(cx: &WorkerContext, wake: impl Fn() + Send + Sync + 'static) -> Self {
        Self {
            claimer: Claimer::new(cx, wake),
            settler: Settler::new(),
            in_doubt: JobsInDoubt::default(),
            is_exchanging: false,
            reconcile_waits: false,
            cooldown_waits: false,
        }
    }

    pub(super) fn settle(&mut self, cx: &WorkerContext, result: Box<RunResult>) {
        self.claimer.run_ended(cx, &result);
        self.settler.add(cx, result);
    }

    /// The free slots that jobs from the window must not take.
    pub(super) fn kept_slots(&self, cx: &WorkerContext) -> usize {
        self.claimer.kept_slots(cx)
    }

    pub(super) fn release_orphan(&mut self, cx: &WorkerContext, id: RunId) {
        if !self.has_result(id) {
            let why = "the reply to its claim was lost, or the server has lost its end";
            self.settler.add(cx, RunResult::released(id, None, why));
            cx.out.observe(Event::Orphan { job: id.job_id(), run: id.run_count() });
        }
    }

    pub(super) fn has_result(&self, id: RunId) -> bool {
        self.settler.has(id)
    }

    pub(super) fn has_met_lock(&self, id: RunId) -> bool {
        self.settler.has_met_lock(id)
    }

    pub(super) fn give_up(&mut self, cx: &WorkerContext) {
        self.settler.give_up(cx);
    }

    pub(super) fn report_shared_slots(&mut self, cx: &WorkerContext, backs_off: bool) {
        self.claimer.report_shared_slots(cx, backs_off);
    }

    fn second_helps(&self, cx: &WorkerContext) -> bool {
        let config = &cx.rules.config;
        let has_work = match self.claimer.fetch_size(cx) {
            Some(fetch_size) => fetch_size >= config.least_beside && self.claimer.second_may_fetch_ahead(cx),
            None => {
                config.concurrency / 2 >= config.least_beside
                    && config.drain.is_none()
                    && config.shared_slots.is_none()
                    && cx.rules.kinds.iter().all(KindRule::takes_any_slot)
                    && self.claimer.has_plain_backlog()
            }
        };
        has_work && cx.is_running() && !self.settler.goes_alone() && !self.reconcile_waits && !self.cooldown_waits
    }

    fn poll(&mut self, cx: &WorkerContext) -> Option<Call<Self>> {
        let poll = self.claimer.poll().start(cx)?;
        Some(Call::new(poll, |it: &mut Self, cx, _, reply| it.claimer.poll().answered(cx, reply)))
    }

    fn ask_for_batch(&mut self, cx: &WorkerContext) -> Option<Call<Self>> {
        let may_claim = cx.can_start_jobs() || cx.is_running() && !self.settler.is_empty();
        if !may_claim {
            return None;
        }
        let (kind, question) = self.claimer.ask_for_batch(cx)?;
        let sent_at = cx.now;
        Some(Call::new(question, move |it: &mut Self, cx, _, reply| {
            it.claimer.heard_of_batch(cx, kind, sent_at, reply)
        }))
    }

    fn find_leftovers(&self, cx: &WorkerContext) -> Option<Call<Self>> {
        let search = self.claimer.find_leftovers(cx)?;
        Some(Call::new(search, |it: &mut Self, cx, _, reply| it.claimer.found_leftovers(cx, reply)))
    }

    /// Settles results, and claims jobs for the slots that become free.
    fn exchange(&mut self, cx: &WorkerContext, connection: ConnectionId) -> Option<Call<Self>> {
        let settle = match self.claimer.fetch_size(cx) {
            Some(fetch_size) if self.settler.waits_for_more(cx, fetch_size) => None,
            Some(_) => self.settler.batch(cx, connection, MAX_FETCH_SIZE),
            None if cx.connections.is_up(ConnectionId::Second) && self.second_helps(cx) => {
                self.settler.batch(cx, connection, cx.rules.config.concurrency.div_ceil(2))
            }
            None => self.settler.batch(cx, connection, usize::MAX),
        };
        if let (Some(settle), ConnectionId::Work) = (&settle, connection) {
            self.claimer.settling(cx, &self.settler.kinds_of(&settle.rows));
        }
        let mut claim = match &settle {
            Some(_) if self.settler.goes_alone() => None,
            settle => self.claimer.claim(cx, connection, settle.as_ref().map_or(&[], |settle| &settle.rows)),
        };
        if let Some(claim) = &mut claim {
            claim.skip.extend(self.in_doubt.skipped(cx, &self.settler));
        }
        if settle.is_none() && claim.is_none() {
            return None;
        }
        self.is_exchanging |= connection == ConnectionId::Work;
        // Results may be stored while each claim fails, and the other way round.
        let counts_as = claim.as_ref().map_or("settle", |_| "claim");
        let (exchange, sent_at) = (SettleAndClaim { settle, claim }, cx.now);
        let call = Call::new(exchange, move |it: &mut Self, cx, sent, reply| {
            it.exchanged(cx, connection, sent_at, sent, reply)
        });
        Some(call.named("exchange").counting_as(counts_as).delaying_stop())
    }

    fn exchanged(
        &mut self,
        cx: &WorkerContext,
        connection: ConnectionId,
        sent_at: Instant,
        sent: &SettleAndClaim,
        reply: Replied<'_, SettleAndClaim>,
    ) -> Handled {
        self.is_exchanging &= connection != ConnectionId::Work;
        let reply = reply.map_err(|fault| self.failed(cx, connection, sent, fault))?;
        let rows = sent.settle.as_ref().map_or(&[][..], |settle| &settle.rows);
        self.claimer.settled(cx, connection, &self.settler.kinds_of(rows), sent_at);
        self.claimer.lanes_freed(cx, connection, &reply.freed_kinds, sent_at);
        self.settler.warn_of_unread(cx, rows, &reply.unread);
        self.settler.settled(cx, sent_at, rows, reply.settled, &reply.successors);
        if let Some((claim, claimed)) = sent.claim.as_ref().zip(reply.claim) {
            if claim.purpose == Purpose::FreeSlots {
                self.settler.gather(cx, sent_at);
            }
            self.claimer.claimed(cx, connection, sent_at, claim, claimed);
        }
        Ok(())
    }

    /// The next exchange is smaller. This one may have been too large for the network, or the server may reject one of its jobs.
    fn failed(&mut self, cx: &WorkerContext, connection: ConnectionId, sent: &SettleAndClaim, fault: &Fault) -> Resend {
        let is_rejected = fault.kind == FaultKind::Statement;
        if let Some(claim) = &sent.claim {
            self.claimer.failed(cx, connection, claim, (is_rejected && sent.settle.is_none()).then_some(fault));
            if !cx.connections.is_up(connection) {
                cx.out.notice(Notice::ClaimInDoubt);
            }
        }
        if let Some(settle) = &sent.settle {
            self.settler.failed(cx, &settle.rows, (is_rejected && sent.claim.is_none()).then_some(fault));
            if let ([only], None, true) = (&*settle.rows, &sent.claim, fault.code == Some(SqlState::QUERY_CANCELED)) {
                self.settler.give_up_jobs(cx, only.id, fault);
            }
        }
        let can_shrink = sent.claim.as_ref().is_none_or(|claim| claim.want > 1);
        if is_rejected && can_shrink { Resend::In(Duration::ZERO) } else { Resend::WithBackoff }
    }
}
