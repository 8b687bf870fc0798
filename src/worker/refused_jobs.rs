//! Jobs that the server refuses to work on, because they lie on a damaged page or a trigger raises an error.
//!
//! One such job fails the claim, or the recovery, of all jobs in the same statement. So a refused statement is sent again
//! with half of the jobs, until it is for a single one. That job then rests for a while, and an event names it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::events::observer::Event;
use crate::sql::statement::Statement;
use crate::time::later;
use crate::worker::queries::next_ready::NextReady;

use super::Engine;
use super::in_flight::{RefusedClaim, Sent};
use super::timers::{Timer, Timers};

/// The first rest of a job. It doubles each time. It is short at first, because the cause may be short as well, such as a
/// trigger that refuses all claims.
const FIRST_REST: Duration = Duration::from_secs(1);
const LONGEST_REST: Duration = Duration::from_secs(3_600);

/// The most jobs that rest at the same time. Each claim carries their ids.
const MOST: usize = 1_000;

#[derive(Debug, Default)]
pub(super) struct RefusedJobs {
    resting: BTreeMap<i64, Rest>,
    /// A claim of a single job was refused, and we don't know yet which job that was.
    unknown: Option<RefusedClaim>,
}

#[derive(Debug)]
struct Rest {
    until: Instant,
    time: Duration,
}

impl RefusedJobs {
    /// Asks for the job that this claim was for.
    pub(super) fn find(&mut self, claim: RefusedClaim) {
        self.unknown = Some(claim);
    }

    /// The jobs that rest now.
    pub(super) fn resting(&self, now: Instant) -> impl Iterator<Item = i64> + use<'_> {
        self.resting.iter().filter(move |(_, rest)| rest.until > now).map(|(job, _)| *job)
    }

    /// Sets the timer for the next rest that ends after this time.
    pub(super) fn set_timer(&self, after: Instant, timers: &mut Timers) {
        if let Some(at) = self.resting.values().map(|rest| rest.until).filter(|until| *until > after).min() {
            timers.set(Timer::RefusedJob, at);
        }
    }

    /// Lets a job rest from now on, and returns for how long.
    fn rest(&mut self, now: Instant, job: i64) -> Duration {
        let before = self.resting.get(&job).map(|rest| rest.time);
        let time = before.map_or(FIRST_REST, |before| before.saturating_mul(2).min(LONGEST_REST));
        if self.resting.len() >= MOST && before.is_none() {
            self.resting.pop_first();
        }
        self.resting.insert(job, Rest { until: later(now, time), time });
        time
    }
}

impl Engine {
    /// The query for the job that a refused claim was for.
    pub(super) fn find_refused_job(&mut self) -> Option<(Statement, Sent)> {
        let claim = self.refused_jobs.unknown.take()?;
        let kinds = self.open_in_turn().into_iter().map(str::to_owned).collect();
        let mut skip = self.left_alone(self.advanced_to);
        if claim.without_paused {
            skip.extend(self.claiming.paused());
        }
        let suspect = !self.runs.have_suspect();
        let search = NextReady { kinds, floor: claim.floor, skip, suspect, in_lanes: claim.in_lanes };
        Some((search.into(), Sent::FindRefused(claim)))
    }

    pub(super) fn found_refused_job(&mut self, now: Instant, job: Option<i64>, claim: RefusedClaim) {
        if let Some(job) = job {
            self.refused_job(now, job, claim.error);
            self.claiming.wake();
        }
    }

    /// The server refuses each statement for this job.
    pub(super) fn refused_job(&mut self, now: Instant, job: i64, error: String) {
        let retry_in = self.refused_jobs.rest(now, job);
        self.refused_jobs.set_timer(self.advanced_to, &mut self.timers);
        self.observe(Event::Unclaimable { job: job.into(), error, retry_in });
    }
}
