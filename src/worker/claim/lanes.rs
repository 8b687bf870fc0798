//! Decides when claims go through lanes.
//!
//! Such a claim also obeys the limits of kinds. It costs the server more than others, so a worker only makes one if there may be
//! something to take. That is after news of such a kind, when a rate allows the next start, and when a job has ended that counted for a
//! limit. It makes more as long as they meet work in lanes, and one in each `poll_max`.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use super::contention::RETRY_LOCKED;
use super::demand::Demand;
use super::respite::Respite;
use super::start::FULL_SEARCH_EVERY;
use super::vacancies::Vacancies;
use crate::job::journal::JournalEvent;
use crate::time::{seconds, sooner};
use crate::worker::prelude::*;
use crate::worker::queries::claim::{Claim, ClaimReply, LanesReply, Round};
use crate::worker::runs::result::CountsAs;

/// The time until lanes are tried again that other transactions had locked. It doubles each time.
const RETRY: Duration = Duration::from_millis(2);

/// While claims fill all slots, the least time between two full searches that are slow.
const FULL_SEARCH_IN_BACKLOG: Duration = Duration::from_millis(200);

/// How long claims go on with one backlog without a survey, unless the worker hears of other work.
const SURVEY_LASTS: Duration = Duration::from_millis(100);

/// The same for a worker that hears no notifications.
const SURVEY_LASTS_UNNOTIFIED: Duration = Duration::from_millis(20);

/// So long may a search take for each kind on a busy server, although there are no deleted rows.
const SURVEY_OF_A_KIND: Duration = Duration::from_micros(200);

/// The least and the most by which a search is widened.
const SPARE: (i32, i32) = (4, 4_096);

/// Only a worker has this whose kinds have lanes or limits.
pub(super) struct Lanes {
    pub(super) demand: Demand,
    pub(super) vacancies: Vacancies,
    /// Since the last claim was sent, something has happened that only a survey would see.
    needs_survey: bool,
    /// Where the last claim has ended.
    cursor: Option<String>,
    /// Claims begin at the cursor until then, because full searches were slow.
    bounded: Timer,
    /// The same, for as long as claims are full and no new job is announced.
    backlog: Timer,
    pub(super) respite: Respite,
    /// The time of the last full search. A single slow one may be the fault of a lock or of a busy machine.
    full_took: Duration,
    /// The last claim began there, so a full search has to follow.
    may_have_missed: bool,
    /// It grows while claims only meet blocked lanes or late jobs.
    spare: i32,
    backoff: Duration,
    /// A rate allows the next start, or locks may be gone.
    retry: Timer,
}

impl Lanes {
    pub(super) fn new() -> Self {
        let (vacancies, cursor, bounded, backlog, may_have_missed, spare, retry) = Default::default();
        Self {
            demand: Demand::Wanted,
            vacancies,
            needs_survey: true,
            cursor,
            bounded,
            backlog,
            respite: Respite::default(),
            full_took: Duration::ZERO,
            may_have_missed,
            spare,
            backoff: RETRY,
            retry,
        }
    }

    pub(super) fn search_fully(&mut self) {
        self.bounded.stop();
    }

    /// There may be a new job in a lane.
    pub(super) fn wake(&mut self) {
        self.demand.raise();
        self.note_news();
    }

    /// There may be a new job that competes with those in lanes.
    pub(super) fn note_news(&mut self) {
        self.backlog.stop();
        self.needs_survey = true;
    }

    pub(super) fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        self.vacancies.on_notice(cx, notice);
        // An exchange only checks the lanes of the jobs that it completes.
        if let Notice::Stored(result) = notice {
            self.needs_survey |=
                result.counts_as != CountsAs::Settled || result.settlement.outcome != JournalEvent::Completed;
        }
    }

    /// The next full search waits for all of these.
    fn rests(&self) -> [Timer; 3] {
        [self.bounded, self.backlog, Timer::at(self.respite.end())]
    }

    /// Never in a drain, whose order must not depend on the machine's load.
    fn is_bounded(&self, cx: &WorkerContext) -> bool {
        !cx.shutdown.stops_by_itself() && cx.soonest(self.rests()).is_some()
    }

    pub(super) fn may_have_missed(&self) -> bool {
        self.may_have_missed
    }

    pub(super) fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        let timers = [self.retry].into_iter().chain(self.rests().into_iter().filter(|_| self.may_have_missed));
        let for_jobs = cx.soonest(timers).filter(|_| cx.can_start_jobs());
        sooner(self.vacancies.deadline(cx), for_jobs)
    }

    /// Returns the kinds that have capacity again.
    pub(super) fn tick(&mut self, cx: &WorkerContext) -> BTreeSet<usize> {
        let searches = !self.is_bounded(cx) && std::mem::take(&mut self.may_have_missed);
        if self.retry.take(cx.now) || searches {
            cx.out.notice(Notice::Claimable);
        }
        self.vacancies.tick(cx)
    }

    /// Lets this claim go through lanes.
    pub(super) fn send(&mut self, cx: &WorkerContext, claim: &mut Claim) {
        self.demand = Demand::InFlight;
        let bounded = self.is_bounded(cx);
        if !bounded {
            self.respite.search_sent();
        }
        // The cursor has a place for each name, so each claim has all of them.
        let mut asked = std::mem::take(&mut claim.kinds).into_iter().zip(std::mem::take(&mut claim.room)).peekable();
        claim.leases.clear();
        for (name, rule) in cx.rules.kinds.iter().flat_map(|rule| rule.names().map(move |name| (name, rule))) {
            claim.kinds.push(name);
            claim.leases.push(rule.lease.as_secs_f64());
            claim.room.push(asked.next_if(|(kind, _)| *kind == name).map_or(0, |(_, room)| room));
        }
        claim.spare = self.spare;
        let survey_lasts = if std::mem::take(&mut self.needs_survey) {
            Duration::ZERO
        } else if cx.hears_notifications() {
            SURVEY_LASTS
        } else {
            SURVEY_LASTS_UNNOTIFIED
        };
        let sharers =
            cx.rules.kinds.iter().filter(|rule| rule.shares_room()).flat_map(|rule| rule.formerly).copied().collect();
        let mut lingers = Vec::new();
        for rule in &cx.rules.kinds {
            lingers.extend(rule.names().filter_map(|name| Some((name, rule.lingering_batch()?))));
        }
        claim.round =
            Some(Round { cursor: self.cursor.clone(), bounded, survey_lasts, favour: None, sharers, lingers });
    }

    pub(super) fn claimed(&mut self, cx: &WorkerContext, sent: &Claim, reply: &ClaimReply, seen: LanesReply) {
        self.demand.ended(seen.served && reply.size() >= sent.size() || seen.more);
        let has_seen_all = reply.size() < sent.size() && !self.demand.is_wanted();
        self.vacancies.claimed(cx, &reply.jobs, &seen, has_seen_all);
        self.may_have_missed = sent.round.as_ref().is_some_and(|round| round.bounded);
        if !self.may_have_missed {
            let earlier = std::mem::replace(&mut self.full_took, seen.took.map(seconds).unwrap_or_default());
            let rest = self.full_took.min(earlier).saturating_mul(FULL_SEARCH_EVERY);
            let usual = SURVEY_OF_A_KIND.saturating_mul(u32::try_from(sent.kinds.len()).unwrap_or(u32::MAX));
            self.respite.searched(cx.now, self.full_took.min(earlier).saturating_sub(usual));
            self.bounded.set(cx.after(rest));
            self.backlog.set(seen.took.map(|_| cx.after(FULL_SEARCH_IN_BACKLOG)));
        }
        if reply.size() < sent.size() {
            self.backlog.stop();
        }
        let is_fruitless = reply.jobs.iter().all(|job| job.expired) && (seen.more || seen.busy || reply.size() > 0);
        self.spare = if is_fruitless { (2 * self.spare).clamp(SPARE.0, SPARE.1) } else { 0 };
        let waits = seen.busy.then_some(self.backoff).into_iter().chain(seen.free_in.map(seconds));
        self.retry.set_sooner(waits.min().map(|wait| cx.after(wait)));
        if seen.busy {
            self.backoff = (2 * self.backoff).min(RETRY_LOCKED);
        } else {
            self.backoff = RETRY;
        }
        self.cursor = seen.cursor;
    }
}
