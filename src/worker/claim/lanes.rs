//! Decides when claims go from lane to lane, and tells others when a lane has capacity again.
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

use super::contention::RETRY_LOCKED;
use super::demand::Demand;
use super::lane_cursor::LaneCursor;
use crate::time::{seconds, sooner};
use crate::worker::kinds::KindRule;
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, LanesReply, Round};

/// The time until lanes are tried again that other transactions had locked. It doubles each time.
const RETRY: Duration = Duration::from_millis(2);

/// The time until a slow search is made again, as a multiple of the time that it took.
const FULL_SEARCH_EVERY: u32 = 10;

/// The most places where a claim steps over deleted rows.
const MOST_HINTS: usize = 100;

/// The least time between two notifications about capacity in lanes.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(100);

/// Only a worker has this whose kinds have lanes or limits.
pub(super) struct Lanes {
    pub(super) demand: Demand,
    /// The last claim has met limits.
    pub(super) limited: bool,
    /// One for each name of a kind.
    cursors: BTreeMap<&'static str, LaneCursor>,
    hints: Hints,
    /// How often in a row lanes were locked.
    fruitless: u32,
    /// A rate allows the next start, or locks may be gone.
    retry: Timer,
    /// Kinds of which jobs have ended that counted for a limit.
    vacated: BTreeSet<usize>,
    announced: Timer,
}

impl Lanes {
    pub(super) fn new() -> Self {
        let (cursors, hints, retry, vacated, announced) = Default::default();
        Self { demand: Demand::Wanted, limited: false, cursors, hints, fruitless: 0, retry, vacated, announced }
    }

    /// There may be a job in any lane.
    pub(super) fn wake(&mut self) {
        self.demand.raise();
        self.hints.are_stale = true;
        self.cursors.values_mut().for_each(LaneCursor::forget_blocked);
    }

    pub(super) fn deadline(&self, cx: &Context) -> Option<Instant> {
        let announce = self.announced.after(cx.now).filter(|_| !self.vacated.is_empty());
        sooner(announce, self.retry.after(cx.now).filter(|_| cx.can_start_jobs()))
    }

    /// Announces the kinds that have capacity again, and returns them.
    pub(super) fn tick(&mut self, cx: &Context) -> BTreeSet<usize> {
        if self.retry.take(cx.now) {
            cx.out.notice(Notice::Claimable);
        }
        if self.vacated.is_empty() || self.announced.is_running(cx.now) && cx.is_running() {
            return BTreeSet::new();
        }
        self.announced.set(cx.after(ANNOUNCE_EVERY));
        for name in self.vacated.iter().filter_map(|kind| cx.rules.kind(*kind)).flat_map(KindRule::names) {
            cx.out.notice(Notice::Announce(Announcement::Ready(name.to_owned())));
        }
        std::mem::take(&mut self.vacated)
    }

    pub(super) fn on_notice(&mut self, notice: &Notice) {
        match notice {
            Notice::Stored(result) if self.limited => self.vacated.extend(result.kind),
            // That claim has taken all jobs that may start.
            Notice::Claimed { may_be_more: false, .. } => self.vacated.clear(),
            _ => {}
        }
    }

    /// Where the claim that is sent now begins its round. `None` if it needs no lanes.
    pub(super) fn send(&mut self, cx: &Context, kinds: &[&'static str]) -> Option<Round> {
        self.demand.is_wanted().then(|| {
            self.demand = Demand::InFlight;
            let after = kinds.iter().map(|kind| self.cursors.get(kind).and_then(LaneCursor::reached)).collect();
            Round { after, hints: self.hints.send(cx.now) }
        })
    }

    /// `got` is the number of jobs. Returns `true` if another claim has to follow at once.
    pub(super) fn claimed(&mut self, cx: &Context, sent: &Claim, got: usize, reply: LanesReply) -> bool {
        let mut again = reply.more && got > 0;
        for (kind, reached) in sent.kinds.iter().zip(reply.reached) {
            again |= self.cursors.entry(kind).or_default().advance(reached, reply.served);
        }
        self.demand.ended(reply.served || again);
        self.limited = reply.limited;
        self.hints.remember(cx, &reply.slow);
        self.fruitless = if reply.more && got == 0 { self.fruitless + 1 } else { 0 };
        let locked = (self.fruitless > 0).then(|| RETRY.saturating_mul(1 << self.fruitless.min(8)));
        // Only an empty claim tells if it has passed over locked jobs.
        let unknown = (1..sent.size()).contains(&got).then_some(RETRY_LOCKED);
        let waits = locked.into_iter().chain(reply.free_in.map(seconds).or(unknown));
        self.retry.set_sooner(waits.map(|wait| cx.after(wait)).chain(self.hints.dropped_at).min());
        again
    }
}

/// Where the index is full of deleted rows. Jobs that come back there are found later.
#[derive(Default)]
struct Hints {
    /// With the time until which each is believed.
    places: Vec<(Instant, String, Value)>,
    /// Jobs may have come since they were made.
    are_stale: bool,
    /// When to claim without them, because stale ones may have hidden a job.
    dropped_at: Option<Instant>,
}

impl Hints {
    fn send(&mut self, now: Instant) -> String {
        let are_dropped = self.dropped_at.take_if(|at| *at <= now).is_some();
        self.places.retain(|(until, ..)| *until > now && !are_dropped);
        if std::mem::take(&mut self.are_stale) && self.dropped_at.is_none() {
            self.dropped_at = self.places.iter().map(|(until, ..)| *until).max();
        }
        let hints: Map<_, _> = self.places.iter().map(|(_, place, hint)| (place.clone(), hint.clone())).collect();
        Value::Object(hints).to_string()
    }

    fn remember(&mut self, cx: &Context, slow: &str) {
        let Ok(Value::Object(slow)) = serde_json::from_str(slow) else { return };
        for (place, hint) in slow {
            let took = hint.get("took").and_then(Value::as_f64).unwrap_or_default();
            self.places.retain(|(_, known, _)| *known != place);
            self.places.push((cx.after(seconds(took).saturating_mul(FULL_SEARCH_EVERY)), place, hint));
        }
        self.places.truncate(MOST_HINTS);
    }
}
