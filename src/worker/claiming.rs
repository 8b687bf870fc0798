//! Decides when to claim jobs, and how many rows to read.
//!
//! A claim takes one job for each free slot. These rules keep it cheap:
//! 1. Extra rows: other workers may lock some rows first, so read 4 more than needed. With two workers of 16 slots each,
//!    a sixth of the claims still come back short.
//! 2. Retries: after a short claim, claim again at once with twice the extra rows, three times at most.
//! 3. Locked rows: the next claim steps over all locked rows, however many there are. If some jobs are still locked, try
//!    again after a second.
//! 4. First row: while the index is full of deleted rows, start at the first row of the last claim (`claim_start.rs`).
//! 5. Size: after a failed claim, ask for half as many jobs.
//!
//! Three rules let every job have its turn:
//! 1. Some claims take only less urgent jobs (`src/worker/priority_turns.rs`).
//! 2. A kind with a cap is claimed under one of its names at a time. A short claim goes on with the next name.
//! 3. A job that pauses without a delay is older than most others. So it waits until another job has run.
//!
//! An empty reply to a claim doesn't tell why. So before the worker goes idle, it asks for the next work: are there jobs, and
//! when will there be some? It also asks when it has heard nothing for `poll_max`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use crate::connection::batch_size::BatchSize;
use crate::events::observer::Event;
use crate::job::backoff::mix;
use crate::time::{later, seconds};
use crate::worker::kinds::KindRule;
use crate::worker::priority_turns::{Floor, PriorityTurns, Turn};
use crate::worker::queries::claim::{Claim, ClaimReply};
use crate::worker::queries::next_work::WorkAhead;
use crate::worker::queries::settle::Settlement;

use super::claim_start::ClaimStart;
use super::drain::DrainProgress;
use super::in_flight::SentClaim;
use super::lanes::Lanes;
use super::slots::OpenKinds;
use super::timers::{Timer, Timers};
use super::{Engine, Link, Rules};

/// The extra rows of a claim, as long as no claim comes back short.
const EXTRA_ROWS: i32 = 4;

/// The most extra rows. Beyond that, it is cheaper to step over all locked rows.
const MAX_EXTRA_ROWS: i32 = 256;

/// The number of short claims in a row after which a claim steps over all locked rows.
const SHORT_CLAIMS: u32 = 4;

/// The time until locked jobs are tried again. A transaction that rolls back sends no notification.
pub(super) const TRY_LOCKED_AGAIN: Duration = Duration::from_secs(1);

/// The most jobs that a claim leaves out because they have just paused. The claim carries their ids.
const MAX_PAUSED: usize = 1_000;

/// The pause after the first run that was thrown away. It doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(200);
const MAX_PAUSE: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Claiming {
    /// There may be jobs to claim.
    claim_wanted: bool,
    /// We don't know what there is to do next.
    next_work_wanted: bool,
    priorities: PriorityTurns,
    /// The last claim filled all slots that it was for.
    was_full: bool,
    start: ClaimStart,
    extra_rows: i32,
    /// Claims in a row that left some jobs to other transactions.
    short_claims: u32,
    /// How many jobs one claim may take.
    size: BatchSize,
    /// Jobs that have just paused without a delay.
    paused: BTreeSet<i64>,
    /// Claims in a row whose runs were thrown away.
    thrown_away: u32,
    /// How many turns it takes to ask for all names of all kinds (`KindRule::names_in_turn`).
    turns: usize,
    /// Turns in a row that came back short.
    short_turns: usize,
    /// How many claims were full.
    full_claims: u64,
    pub(super) lanes: Lanes,
    /// Nothing is left to claim for slots that are reserved for some kinds.
    reserved_are_quiet: bool,
    /// A busy worker has not asked for the next work for a whole `poll_max`.
    asks_although_busy: bool,
}

impl Claiming {
    pub(super) fn new(rules: &Rules) -> Self {
        Self {
            claim_wanted: true,
            next_work_wanted: true,
            priorities: PriorityTurns::new(rules.config.priority_ratio, rules.seed),
            was_full: false,
            start: ClaimStart::new(rules.kinds.len()),
            extra_rows: EXTRA_ROWS,
            short_claims: 0,
            size: BatchSize::of_jobs(rules.config.concurrency),
            paused: BTreeSet::new(),
            thrown_away: 0,
            turns: rules.kinds.iter().map(KindRule::turns).max().unwrap_or(1),
            short_turns: 0,
            full_claims: 0,
            lanes: Lanes::new(rules),
            reserved_are_quiet: false,
            asks_although_busy: false,
        }
    }

    /// There may be a job to claim.
    pub(super) fn wake(&mut self) {
        self.claim_wanted = true;
        self.reserved_are_quiet = false;
        self.lanes.wake();
    }

    /// True while claims go from lane to lane.
    pub(super) fn goes_from_lane_to_lane(&self) -> bool {
        self.lanes.are_served()
    }

    /// The last claim filled all slots that it was for.
    pub(super) fn is_full(&self) -> bool {
        self.was_full
    }

    /// True if there are more jobs than slots, and no claim needs a special limit.
    pub(super) fn is_busy(&self) -> bool {
        self.was_full && self.short_claims == 0 && self.paused.is_empty() && !self.priorities.is_behind()
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.claim_wanted
    }

    /// Jobs that have just paused without a delay. Others go first.
    pub(super) fn paused(&self) -> impl Iterator<Item = i64> + use<'_> {
        self.paused.iter().copied()
    }

    /// The turn of the next claim. After a full claim it is random, so that no rhythm of the jobs can favour one name.
    pub(super) fn turn(&self) -> usize {
        usize::try_from(mix(self.full_claims) >> 33).unwrap_or(0) + self.short_turns
    }

    pub(super) fn want_next_work(&mut self) {
        self.next_work_wanted = true;
    }

    /// Searches everything, because we may have missed some jobs.
    pub(super) fn search_everything(&mut self) {
        self.wake();
        self.next_work_wanted = true;
        self.start.search_fully();
    }

    /// True if we know that there is nothing to claim now.
    pub(super) fn is_quiet(&self, timers: &Timers) -> bool {
        let waits = timers.get(Timer::LockedJobs).or(timers.get(Timer::ClaimPause)).is_some();
        !self.claim_wanted && !self.next_work_wanted && !waits
    }

    pub(super) fn pass_time(&mut self, now: Instant, timers: &mut Timers, poll_max: Duration) {
        if timers.take(Timer::LockedJobs, now) {
            // They may be free by now, so try one usual claim first.
            self.short_claims = self.short_claims.min(SHORT_CLAIMS - 1);
            (self.claim_wanted, self.reserved_are_quiet) = (true, false);
        }
        timers.take(Timer::ClaimPause, now);
        if timers.take(Timer::Lanes, now) {
            self.wake();
        }
        if timers.take(Timer::Poll, now) {
            self.asks_although_busy = self.next_work_wanted;
            self.next_work_wanted = true;
            self.reserved_are_quiet = false;
            timers.set(Timer::Poll, later(now, poll_max));
        }
    }

    /// A claim of this many jobs failed.
    pub(super) fn failed(&mut self, want: usize) {
        self.size.failed(want);
        self.claim_wanted = true;
        self.reserved_are_quiet = false;
        self.lanes.failed();
    }

    /// A run of this job has ended.
    pub(super) fn run_ended(&mut self, job: i64, paused_without_delay: bool) {
        if !paused_without_delay || self.paused.len() >= MAX_PAUSED {
            self.paused.clear();
        }
        if paused_without_delay {
            self.paused.insert(job);
        }
    }

    /// A run was thrown away before it started, so claiming more jobs would not help. Returns how often that has happened
    /// in a row.
    pub(super) fn pause(&mut self, now: Instant, timers: &mut Timers) -> u32 {
        // Runs of the same claim count once.
        if !timers.is_running(Timer::ClaimPause, now) {
            let pause = FIRST_PAUSE.saturating_mul(1 << self.thrown_away.min(5)).min(MAX_PAUSE);
            self.thrown_away = self.thrown_away.saturating_add(1);
            timers.set(Timer::ClaimPause, later(now, pause));
        }
        self.thrown_away
    }

    /// A run has started properly.
    pub(super) fn end_pauses(&mut self) {
        self.thrown_away = 0;
    }

    /// Decides what the next claim takes when there is room for this many jobs.
    fn decide(&mut self, room: usize, can_start_later: bool, look_back: f64) -> SentClaim {
        let want = room.min(self.size.get());
        let Turn { floor, slots } = self.priorities.turn(u32::try_from(want).unwrap_or(u32::MAX), self.was_full);
        let past_locked = self.short_claims >= SHORT_CLAIMS;
        self.claim_wanted = false;
        SentClaim {
            want: want.min(usize::try_from(slots).unwrap_or(usize::MAX)),
            floor,
            past_locked,
            bounded: can_start_later && !past_locked,
            look_back,
            without_paused: !self.paused.is_empty(),
            in_lanes: None,
            reserved: false,
        }
    }

    /// Decides what a claim of the second link takes, which is for this many jobs.
    fn decide_beside(&self, room: usize, bounded: bool, look_back: f64) -> SentClaim {
        let want = room.min(self.size.get());
        SentClaim {
            want,
            floor: Floor::None,
            past_locked: false,
            bounded,
            look_back,
            without_paused: false,
            in_lanes: None,
            reserved: false,
        }
    }

    /// Learns from a reply to the second link. If it was short, the work link finds out why.
    fn learn_beside(&mut self, sent: &SentClaim, got: usize) {
        self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), Floor::None);
        self.was_full &= got >= sent.want;
        self.claim_wanted = true;
    }

    /// Learns from a reply whether to claim again, and how.
    fn learn(&mut self, now: Instant, timers: &mut Timers, sent: &SentClaim, got: usize, reply: &ClaimReply) {
        self.priorities.claimed(u32::try_from(got).unwrap_or(u32::MAX), sent.floor);
        if sent.reserved {
            // A job may have come since the claim was sent. Then they are awake, and stay so.
            self.reserved_are_quiet &= got < sent.want;
            // There may be locked jobs or jobs in lanes, which such a claim doesn't see.
            self.next_work_wanted |= self.reserved_are_quiet;
            return;
        }
        self.was_full = got >= sent.want;
        // They may be of a kind that has slots of its own.
        self.reserved_are_quiet &= !reply.lanes.as_ref().is_some_and(|lanes| lanes.more);
        let saw_more = reply.looked > u64::try_from(got).unwrap_or(u64::MAX);
        if self.was_full {
            self.filled(now, timers, sent);
        } else if self.drops_limit(sent) {
            self.claim_wanted = true;
        } else if let Some(lanes) = &reply.lanes {
            // Limits may hold back the rest, and then there is nothing to try again.
            self.short_claims = 0;
            // A job that has changed during the claim was chosen, but not taken.
            self.claim_wanted |= saw_more || got == 0 && lanes.served;
            self.next_work_wanted |= got == 0;
        } else if got > 0 && saw_more {
            self.try_locked_jobs(now, timers);
        } else if got > 0 && !sent.past_locked && self.turns == 1 {
            self.short_claims = 0;
        } else {
            // An empty reply doesn't tell whether other transactions hold all jobs. Nor does the last one of several turns.
            self.next_work_wanted = true;
        }
    }

    fn filled(&mut self, now: Instant, timers: &mut Timers, sent: &SentClaim) {
        self.claim_wanted = true;
        (self.full_claims, self.short_turns) = (self.full_claims.wrapping_add(1), 0);
        self.extra_rows = (self.extra_rows - self.extra_rows / 8).max(EXTRA_ROWS);
        if !sent.past_locked {
            self.short_claims = 0;
        } else if timers.get(Timer::LockedJobs).is_none() {
            timers.set(Timer::LockedJobs, later(now, TRY_LOCKED_AGAIN));
        }
    }

    /// Drops one limit of a claim that came back short. Returns `false` if the claim had none.
    fn drops_limit(&mut self, sent: &SentClaim) -> bool {
        if !sent.floor.is_none() {
            // The next claim takes all priorities, because this one was not full.
        } else if sent.without_paused {
            self.paused.clear();
        } else if sent.bounded {
            self.start.search_fully();
        } else if self.short_turns + 1 < self.turns {
            self.short_turns += 1;
        } else {
            self.short_turns = 0;
            return false;
        }
        true
    }

    /// Other transactions hold some jobs: read more rows, then step over all that are locked, and then wait.
    fn try_locked_jobs(&mut self, now: Instant, timers: &mut Timers) {
        self.extra_rows = self.extra_rows.saturating_mul(2).min(MAX_EXTRA_ROWS);
        if self.short_claims < SHORT_CLAIMS {
            self.short_claims += 1;
            (self.claim_wanted, self.reserved_are_quiet) = (true, false);
        } else {
            // A poll must not put it off, because the next poll may come before it.
            timers.set_sooner(Timer::LockedJobs, later(now, TRY_LOCKED_AGAIN));
        }
    }

    /// `ready` says whether there are jobs that the last claim didn't get.
    fn learn_next_work(&mut self, now: Instant, timers: &mut Timers, ready: bool) {
        if ready {
            self.try_locked_jobs(now, timers);
        } else {
            self.short_claims = 0;
        }
    }
}

impl Engine {
    /// The claim to send now. `settling` are the results that the same exchange carries.
    pub(super) fn next_claim(
        &mut self,
        now: Instant,
        settling: &[Settlement],
        link: Link,
    ) -> Option<(Claim, SentClaim)> {
        let is_wanted = self.claiming.claim_wanted || self.claiming.was_full;
        if !is_wanted || self.timers.is_running(Timer::ClaimPause, now) {
            return None;
        }
        let ending: Vec<usize> = settling.iter().filter_map(|it| self.kind_that_ends(it)).collect();
        let free = if link == Link::Work { self.free_slots(ending.len()) } else { ending.len() };
        let free = free.min(self.drain.as_ref().map_or(usize::MAX, DrainProgress::left));
        let free = self.take_shared_slots(&ending, free);
        let OpenKinds { kinds: open, room, reserved } = self.open_kinds(&ending, free);
        if room == 0 || reserved && self.claiming.reserved_are_quiet {
            return None;
        }
        let turn = self.claiming.turn();
        let named = || open.iter().flat_map(|kind| kind.rule.names_in_turn(turn).map(move |name| (name, kind)));
        let bounds = self.claiming.start.bounds(now, named().map(|(_, kind)| kind.index));
        let kinds: Vec<&'static str> = named().map(|(name, _)| name).collect();
        let leases = named().map(|(_, kind)| kind.rule.lease.as_secs_f64()).collect();
        let rows = named().map(|(_, kind)| kind.rows()).collect();
        let look_back = self.lost_claims.look_back_of_claim(now);
        let round = if link == Link::Work { self.claiming.lanes.send(now, &kinds) } else { None };
        let bounds = bounds.filter(|_| round.is_none());
        let mut sent = match link {
            Link::Work => self.claiming.decide(room, bounds.is_some(), look_back),
            _ => self.claiming.decide_beside(room, bounds.is_some(), look_back),
        };
        if round.is_some() {
            (sent.past_locked, sent.in_lanes) = (false, Some(kinds.clone()));
        }
        sent.reserved = reserved;
        // The other kinds still want one when they get a slot.
        self.claiming.claim_wanted |= reserved;
        self.claiming.reserved_are_quiet |= reserved;
        let past = if link == Link::Work { 0 } else { self.left_to_work_link() };
        let claim = Claim {
            worker: self.rules.worker.clone(),
            kinds,
            leases,
            room: rows,
            floor: sent.floor.code(),
            want: i32::try_from(sent.want).unwrap_or(i32::MAX),
            spare: self.claiming.extra_rows,
            past,
            look_back: sent.look_back,
            skip: self.left_alone(now).into_iter().chain(self.claiming.paused()).collect(),
            suspect: link == Link::Work && !self.runs.have_suspect(),
            bounds: bounds.filter(|_| sent.bounded),
            past_locked: sent.past_locked,
            round,
        };
        Some((claim, sent))
    }

    pub(super) fn claimed(&mut self, now: Instant, sent_at: Instant, link: Link, sent: &SentClaim, reply: ClaimReply) {
        let got = reply.jobs.len() + reply.malformed.len();
        self.claiming.size.answered(got, now.saturating_duration_since(sent_at));
        if link == Link::Work {
            self.claiming.learn(now, &mut self.timers, sent, got, &reply);
            self.learn_start(now, sent, &reply);
        } else {
            self.claiming.learn_beside(sent, got);
        }
        if let (Some(kinds), Some(lanes)) = (&sent.in_lanes, reply.lanes) {
            // Only a claim can tell if a job in a lane may start, so lanes are polled by claims.
            self.timers.set_sooner(Timer::Lanes, later(now, self.rules.config.poll_max));
            if got > 0 && got < sent.want && lanes.free_in.is_none() {
                // Only an empty claim tells if it has passed over locked jobs.
                self.timers.set_sooner(Timer::Lanes, later(now, TRY_LOCKED_AGAIN));
            }
            if self.claiming.lanes.learn(now, &mut self.timers, got, kinds, lanes) {
                (self.claiming.claim_wanted, self.claiming.reserved_are_quiet) = (true, false);
            }
            if sent.reserved || sent.without_paused || !sent.floor.is_none() || self.claiming.short_turns > 0 {
                self.claiming.lanes.stay_awake();
            }
        }
        if let Some(sharing) = &mut self.sharing {
            sharing.claimed(got >= sent.want, self.claiming.is_wanted());
        }
        if got > 0 {
            self.lost_claims.claim_looked(sent_at, sent.look_back, reply.stale);
            self.observe(Event::Claimed { count: got });
        }
        if let Some(drain) = &mut self.drain {
            drain.claimed(got);
        }
        for row in reply.malformed {
            self.settle_unreadable(row);
        }
        let others = self.runs.len();
        for job in reply.jobs {
            self.start(now, job);
        }
        self.settle_delay.claimed(sent_at, now, self.runs.len().saturating_sub(others));
        self.cancelling.claimed(&self.runs);
    }

    /// Learns where the next claim may start.
    fn learn_start(&mut self, now: Instant, sent: &SentClaim, reply: &ClaimReply) {
        let start = &mut self.claiming.start;
        match (sent.bounded, reply.looked_for.map(seconds)) {
            (true, Some(took)) => start.bounded_search_took(took),
            // A claim with a floor has not seen the more urgent jobs.
            (false, Some(took)) if sent.floor.is_none() && !sent.past_locked => start.full_search_took(now, took),
            (false, _) | (true, None) => {}
        }
        let rules = &self.rules;
        start.claimed(reply.jobs.iter().filter_map(|job| Some((rules.kind_index(&job.kind)?, job))));
    }

    /// Returns true if it is time to ask for the next work. A claim goes first.
    pub(super) fn asks_for_next_work(&mut self, now: Instant) -> bool {
        let free = self.free_slots(0);
        let waits = || self.claiming.reserved_are_quiet && self.open_kinds(&[], free).reserved;
        let is_idle = free > 0 && (!self.claiming.claim_wanted || waits());
        if !self.claiming.next_work_wanted || !is_idle && !self.claiming.asks_although_busy {
            return false;
        }
        (self.claiming.next_work_wanted, self.claiming.asks_although_busy) = (false, false);
        self.timers.set(Timer::Poll, later(now, self.rules.config.poll_max));
        true
    }

    pub(super) fn learn_next_work(&mut self, now: Instant, reply: &WorkAhead) {
        let timers = &mut self.timers;
        self.due_jobs.learn_next_work(now, timers, reply);
        self.lost_claims.learn_next_work(now, timers, reply, self.rules.shortest_lease());
        self.claiming.learn_next_work(now, timers, reply.ready);
        if reply.lanes && self.claiming.lanes.are_found() {
            self.claiming.wake();
        }
    }
}
