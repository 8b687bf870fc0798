//! Decides when claims go from lane to lane, and tells others when a lane has room again.
//!
//! Such a claim also obeys the limits of kinds. It costs the server more than others, so a worker only makes one if there may be
//! something to take. That is after a notification, when a rate allows the next start, and when a job has ended that counted for a
//! limit. It makes more as long as they bring jobs out of lanes, and one in each `poll_max`.
//!
//! A worker that ends a job of a full lane mostly takes the next one itself. If all its slots are taken before it comes to that
//! lane, it tells the others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use serde_json::{Map, Value};

use crate::job::id::RunId;
use crate::time::{later, seconds};
use crate::worker::kinds::KindRule;
use crate::worker::queries::claim::{LanesReply, Round};

use super::in_flight::SentExchange;
use super::lane_cursor::LaneCursor;
use super::timers::{Timer, Timers};
use super::{Engine, Rules};

/// The time until lanes are tried again that other transactions had locked. It doubles each time.
const TRY_AGAIN: Duration = Duration::from_millis(2);

/// The time until a slow search is made again, as a multiple of the time that it took.
const FULL_SEARCH_EVERY: u32 = 10;

/// The most places where a claim steps over deleted rows.
const MOST_HINTS: usize = 100;

/// The least time between two notifications about room in lanes.
const TELL_EVERY: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(super) struct Lanes {
    /// Some kinds have lanes or limits.
    in_use: bool,
    /// The next claim goes from lane to lane.
    wanted: bool,
    /// Such a claim is on its way.
    is_sent: bool,
    /// The last such claim has met limits.
    limited: bool,
    /// One for each name of a kind.
    cursors: BTreeMap<&'static str, LaneCursor>,
    /// Where the index is full of deleted rows, and until when that is believed. Jobs that come back there are found later.
    hints: Vec<(Instant, String, Value)>,
    /// Jobs may have come since the hints were made.
    hints_are_stale: bool,
    /// When to claim without hints, because stale ones may have hidden a job.
    unhinted_at: Option<Instant>,
    /// How often in a row lanes were locked.
    fruitless: u32,
    /// Kinds of which jobs have ended that counted for a limit.
    has_room: BTreeSet<usize>,
    told_at: Option<Instant>,
}

impl Lanes {
    pub(super) fn new(rules: &Rules) -> Self {
        let declares = rules.has_limits();
        Self {
            in_use: declares,
            wanted: declares,
            is_sent: false,
            limited: false,
            cursors: BTreeMap::new(),
            hints: Vec::new(),
            hints_are_stale: false,
            unhinted_at: None,
            fruitless: 0,
            has_room: BTreeSet::new(),
            told_at: None,
        }
    }

    /// There may be a job to claim.
    pub(super) fn wake(&mut self) {
        self.wanted = self.in_use;
        self.hints_are_stale = true;
        self.cursors.values_mut().for_each(LaneCursor::forget_blocked);
    }

    /// The last claim has left out some jobs, so the next one goes from lane to lane, too.
    pub(super) fn stay_awake(&mut self) {
        self.wanted = true;
    }

    /// The last claim from lane to lane has met limits.
    pub(super) fn are_limited(&self) -> bool {
        self.limited
    }

    /// True while claims go from lane to lane.
    pub(super) fn are_served(&self) -> bool {
        self.wanted || self.is_sent
    }

    /// There are jobs that other claims don't take. Returns `true` if that is new.
    pub(super) fn are_found(&mut self) -> bool {
        let is_new = !self.in_use;
        if is_new {
            (self.in_use, self.wanted) = (true, true);
        }
        is_new
    }

    /// Where the claim that is sent now begins its round. `None` if it needs no lanes.
    pub(super) fn send(&mut self, now: Instant, kinds: &[&'static str]) -> Option<Round> {
        self.is_sent = std::mem::take(&mut self.wanted);
        if !self.is_sent {
            return None;
        }
        let is_unhinted = self.unhinted_at.take_if(|at| *at <= now).is_some();
        self.hints.retain(|(until, ..)| *until > now && !is_unhinted);
        if std::mem::take(&mut self.hints_are_stale) && self.unhinted_at.is_none() {
            self.unhinted_at = self.hints.iter().map(|(until, ..)| *until).max();
        }
        let hints: Map<_, _> = self.hints.iter().map(|(_, place, hint)| (place.clone(), hint.clone())).collect();
        let after = kinds.iter().map(|kind| self.cursors.get(kind).and_then(LaneCursor::reached)).collect();
        Some(Round { after, hints: Value::Object(hints).to_string() })
    }

    /// A search that took long is not repeated for ten times as long.
    fn remember(&mut self, now: Instant, slow: &str) {
        let Ok(Value::Object(slow)) = serde_json::from_str(slow) else { return };
        for (place, hint) in slow {
            let took = hint.get("took").and_then(Value::as_f64).unwrap_or_default();
            let until = later(now, seconds(took).saturating_mul(FULL_SEARCH_EVERY));
            self.hints.retain(|(_, known, _)| *known != place);
            self.hints.push((until, place, hint));
        }
        self.hints.truncate(MOST_HINTS);
    }

    /// The claim has failed.
    pub(super) fn failed(&mut self) {
        self.wanted |= std::mem::take(&mut self.is_sent);
    }

    /// Learns from a reply. `got` is the number of jobs, and `kinds` are those that the claim was for. Returns `true` if
    /// another claim has to follow at once.
    pub(super) fn learn(
        &mut self,
        now: Instant,
        timers: &mut Timers,
        got: usize,
        kinds: &[&'static str],
        reply: LanesReply,
    ) -> bool {
        let mut again = reply.more && got > 0;
        for (kind, reached) in kinds.iter().zip(reply.reached) {
            again |= self.cursors.entry(kind).or_default().advance(reached, reply.served);
        }
        self.is_sent = false;
        self.wanted |= reply.served || again;
        self.limited = reply.limited;
        self.remember(now, &reply.slow);
        self.fruitless = if reply.more && got == 0 { self.fruitless + 1 } else { 0 };
        let locked = (self.fruitless > 0).then(|| TRY_AGAIN.saturating_mul(1 << self.fruitless.min(8)));
        let waits = locked.into_iter().chain(reply.free_in.map(seconds));
        if let Some(at) = waits.map(|wait| later(now, wait)).chain(self.unhinted_at).min() {
            timers.set_sooner(Timer::Lanes, at);
        }
        again
    }

    /// True if the end of this run may let another job start.
    fn counts(&self, in_lane: bool) -> bool {
        in_lane && self.limited
    }
}

impl Engine {
    /// A run has ended. If it counted for a limit, the exchange that stores its result also claims.
    pub(super) fn run_leaves_lane(&mut self, id: RunId) {
        if self.runs.get(id).is_some_and(|run| self.claiming.lanes.counts(run.in_lane)) {
            self.claiming.wake();
        }
    }

    /// The result of a run is stored.
    pub(super) fn lane_has_room(&mut self, id: RunId) {
        let Some(run) = self.runs.get(id) else { return };
        if self.claiming.lanes.counts(run.in_lane) {
            self.claiming.lanes.has_room.insert(run.kind);
        }
    }

    /// Tells other workers which kinds have room, unless the claim of this exchange has taken all jobs that may start.
    pub(super) fn tell_about_room(&mut self, now: Instant, exchange: &SentExchange) {
        let took_all = exchange.claim.is_some() && !self.claiming.is_full();
        let lanes = &mut self.claiming.lanes;
        if took_all {
            lanes.has_room.clear();
        }
        let told_lately = lanes.told_at.is_some_and(|at| now.saturating_duration_since(at) < TELL_EVERY);
        if lanes.has_room.is_empty() || told_lately && self.is_running() {
            return;
        }
        self.claiming.lanes.told_at = Some(now);
        for kind in std::mem::take(&mut self.claiming.lanes.has_room) {
            let names: Vec<_> = self.rule(kind).into_iter().flat_map(KindRule::names).collect();
            names.into_iter().for_each(|name| self.announce_pending(now, name, 0.0));
        }
    }
}
