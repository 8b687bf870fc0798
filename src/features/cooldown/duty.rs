//! Stores the cooldowns that handlers ask for.
//!
//! Until the server has one, this worker claims no job of its kind. So the slot of the job that got the 429 can't start the next one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use super::queries::CoolDown;
use crate::handler::request::HandlerRequest;
use crate::job::cooldown::NewCooldown;
use crate::job::id::RunId;
use crate::worker::prelude::*;

/// The cooldowns of one statement. It locks a row for each.
const BATCH: usize = 100;

/// A stopping worker gives up after so many failures in a row. The next job then gets its own 429.
const FAILURES_AT_STOP: u32 = 3;

/// The index of a kind, and perhaps a lane.
type Scope = (usize, Option<Arc<str>>);

#[derive(Default)]
pub(crate) struct Cooldowns {
    /// The cooldowns that the server does not know yet, with their ends.
    unstored: BTreeMap<Scope, Instant>,
    failures: u32,
}

impl Duty for Cooldowns {
    const CONNECTION: ConnectionId = ConnectionId::Work;

    fn on_request(&mut self, cx: &WorkerContext, _: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        let HandlerRequest::CoolDown(NewCooldown { kind, lane, time }) = request else { return Some(request) };
        let until = self.unstored.entry((cx.rules.kind_index(kind)?, lane)).or_insert(cx.now);
        *until = cx.after(time).max(*until);
        self.keep_claims_away(cx);
        None
    }

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        let sent: BTreeMap<Scope, Instant> =
            self.unstored.iter().take(BATCH).map(|(scope, until)| (scope.clone(), *until)).collect();
        let row = |((kind, lane), until): (&Scope, &Instant)| NewCooldown {
            kind: cx.rules.kind_name(*kind),
            lane: lane.clone(),
            time: until.saturating_duration_since(cx.now),
        };
        let statement = CoolDown(sent.iter().map(row).collect());
        (!sent.is_empty())
            .then(|| Call::new(statement, move |it: &mut Self, cx, rows, reply| it.replied(cx, &sent, rows, reply)))
    }

    fn tick(&mut self, cx: &WorkerContext) {
        if self.unstored.values().any(|until| *until <= cx.now) {
            self.unstored.retain(|_, until| *until > cx.now);
            self.keep_claims_away(cx);
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest(self.unstored.values().copied().map(Timer::at))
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
        sent: &BTreeMap<Scope, Instant>,
        rows: &CoolDown,
        reply: Replied<'_, CoolDown>,
    ) -> Handled {
        self.failures = if reply.is_ok() { 0 } else { self.failures.saturating_add(1) };
        reply?;
        // A handler may have asked for a later end meanwhile.
        self.unstored.retain(|scope, until| sent.get(scope) != Some(until));
        self.keep_claims_away(cx);
        for NewCooldown { kind, lane, time } in &rows.0 {
            cx.out.observe(Event::Cooldown { kind, lane: lane.as_deref().map(str::to_owned), time: *time });
        }
        Ok(())
    }

    fn keep_claims_away(&self, cx: &WorkerContext) {
        cx.out.notice(Notice::Cooling(self.unstored.keys().map(|(kind, _)| *kind).collect()));
    }
}
