//! Stores the cooldowns that handlers ask for.
//!
//! Until the server has one, this worker claims no job of its kind. So the slot of the job that got the 429 can't start the next one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::queries::CoolDown;
use crate::handler::request::HandlerRequest;
use crate::job::cooldown::NewCooldown;
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::worker::prelude::*;
use crate::worker::runs::run::RowState;

/// The cooldowns of one statement. It locks a row for each.
const BATCH: usize = 100;

/// A stopping worker gives up after so many failures in a row. The next job then gets its own 429.
const FAILURES_AT_STOP: u32 = 3;

/// The index of a kind, and perhaps a lane.
type Scope = (usize, Option<Arc<str>>);

#[derive(Default)]
pub(crate) struct Cooldowns {
    /// The cooldowns that the server does not know yet, by the runs that have asked for them.
    unstored: BTreeMap<(RunId, Scope), Unstored>,
    failures: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Unstored {
    until: Instant,
    /// Its run has completed the job, and nothing is left by which the server could check that.
    is_discarded: bool,
}

impl Duty for Cooldowns {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::CoolDown(NewCooldown { kind, lane, time }) = request else { return Some(request) };
        // The server would take the timeout of a thread for an end that the run has chosen.
        if cx.runs.get(id).is_some_and(|run| run.row == RowState::Gone) {
            return None;
        }
        let entry = self.unstored.entry((id, (cx.rules.kind_index(kind)?, lane)));
        let cooldown = entry.or_insert(Unstored { until: cx.now, is_discarded: false });
        cooldown.until = cx.after(time).max(cooldown.until);
        self.keep_claims_away(cx);
        None
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        let Notice::Stored(result) = notice else { return };
        if cx.rules.config.discard_completed && !result.kept && result.settlement.outcome == JournalEvent::Completed {
            let of_run = self.unstored.iter_mut().filter(|((id, _), _)| *id == result.settlement.id);
            of_run.for_each(|(_, cooldown)| cooldown.is_discarded = true);
        }
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let sent: BTreeMap<(RunId, Scope), Unstored> =
            self.unstored.iter().take(BATCH).map(|(key, cooldown)| (key.clone(), *cooldown)).collect();
        if sent.is_empty() {
            return None;
        }
        let row = |((id, (kind, lane)), cooldown): (&(RunId, Scope), &Unstored)| {
            let time = cooldown.until.saturating_duration_since(cx.now);
            let run = (!cooldown.is_discarded).then_some(*id);
            (run, NewCooldown { kind: cx.rules.kind_name(*kind), lane: lane.clone(), time })
        };
        let statement = CoolDown { worker: cx.rules.worker.clone(), rows: sent.iter().map(row).collect() };
        Some(Call::new(statement, move |it: &mut Self, cx, statement, reply| it.replied(cx, &sent, statement, reply)))
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if self.unstored.values().any(|cooldown| cooldown.until <= cx.now) {
            self.unstored.retain(|_, cooldown| cooldown.until > cx.now);
            self.keep_claims_away(cx);
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.unstored.values().map(|cooldown| Timer::at(cooldown.until)))
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        !self.unstored.is_empty() && self.failures < FAILURES_AT_STOP && cx.connections.is_up(Self::CONNECTION)
    }

    fn may_find_jobs(&self, _: &WorkerContext) -> bool {
        !self.unstored.is_empty() && self.failures < FAILURES_AT_STOP
    }
}

impl Cooldowns {
    fn replied(
        &mut self,
        cx: &WorkerContext,
        sent: &BTreeMap<(RunId, Scope), Unstored>,
        statement: &CoolDown,
        reply: Replied<'_, CoolDown>,
    ) -> Handled {
        self.failures = if reply.is_ok() { 0 } else { self.failures.saturating_add(1) };
        let are_stored = reply?;
        // A handler may have asked for a later end meanwhile.
        self.unstored.retain(|key, cooldown| sent.get(key) != Some(cooldown));
        self.keep_claims_away(cx);

        // All running jobs of a lane may have got the same 429, which is one event.
        let mut longest: BTreeMap<(&'static str, Option<&str>), Duration> = BTreeMap::new();
        for ((_, cooldown), _) in statement.rows.iter().zip(are_stored).filter(|(_, is_stored)| *is_stored) {
            let time = longest.entry((cooldown.kind, cooldown.lane.as_deref())).or_default();
            *time = cooldown.time.max(*time);
        }
        for ((kind, lane), time) in longest {
            cx.out.observe(Event::Cooldown { kind, lane: lane.map(str::to_owned), time });
        }
        Ok(())
    }

    fn keep_claims_away(&self, cx: &WorkerContext) {
        cx.out.notice(Notice::Cooling(self.unstored.keys().map(|(_, (kind, _))| *kind).collect()));
    }
}
