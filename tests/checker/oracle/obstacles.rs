//! Why a pending job may not start. This is the oracle's own answer to `waits_for`.

use std::collections::BTreeMap;

use super::cooldowns;
use super::history::{History, Time, group};
use super::names::Names;
use super::views::{JobRow, Snapshot};
use super::workload::{Action, Caps, Kind, Rate, SOON, Status, is_shared, ms};

/// Before a worker has made them ready, `waits_for` knows so many delayed jobs that are due.
const KNOWN_DELAYED: usize = 1_000;

/// How far a reason holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Holds {
    No,
    /// It may hold now, but it ends by itself within the oracle's timeout.
    Briefly,
    Perhaps,
    Yes,
}

pub(super) struct Obstacles<'a> {
    history: &'a History,
    snapshot: &'a Snapshot,
    claimed: Vec<&'a JobRow>,
    lanes: BTreeMap<(Kind, &'a str), Vec<&'a JobRow>>,
}

impl<'a> Obstacles<'a> {
    pub(super) fn new(history: &'a History, snapshot: &'a Snapshot) -> Self {
        let lanes = group(&snapshot.jobs, |&job| Some((job.kind, job.lane.as_deref()?)));
        Self { history, snapshot, claimed: snapshot.with(Status::Claimed).collect(), lanes }
    }

    /// The reasons in the words of `waits_for`. There is a list for each set of limits that may count.
    pub(super) fn of(&self, job: &JobRow) -> Vec<Vec<(&'static str, Holds)>> {
        let policy = self.history.policies[job.kind].current();
        let of_kind = |other: &JobRow| self.is_same_kind(job, other);
        let of_lane = |other: &JobRow| match other.lane.as_deref() {
            _ if other.lane != job.lane => Holds::No,
            Some(lane) if is_shared(lane) => Holds::Yes,
            _ => of_kind(other),
        };
        let reasons = |caps: &Caps| {
            let all = [
                ("due time", self.delay(job)),
                ("paused kind", if policy.paused { Holds::Yes } else { Holds::No }),
                ("cooldown of kind", cooldowns::holds(self.history, job, false, self.snapshot.at)),
                ("cooldown of lane", cooldowns::holds(self.history, job, true, self.snapshot.at)),
                ("full kind", self.full(caps.in_all, of_kind)),
                ("full lane", self.full(caps.lane_width(), of_lane)),
                ("rate of kind", rate(caps.kind_rate)),
                ("rate of lane", rate(caps.lane_rate.map(|own| self.slowest(own, job)))),
                ("earlier job", if caps.ordered { self.earlier(job) } else { Holds::No }),
                ("dead job", if caps.stops { self.dead(job) } else { Holds::No }),
            ];
            all.into_iter().filter(|(_, holds)| *holds != Holds::No).collect()
        };
        policy.caps(&job.lane).iter().map(reasons).collect()
    }

    /// A worker that has a slot for this job. It runs only one suspect at a time, and nothing
    /// beside a suspect's last attempt.
    pub(super) fn free_worker(&self, job: &JobRow) -> Option<usize> {
        let (kind, for_suspect) = (job.kind, job.is_suspect);
        let slots = |counts: &dyn Fn(usize, Kind) -> bool| {
            let jobs = self.claimed.iter().filter(|job| job.worker.is_some_and(|it| counts(it, job.kind)));
            self.history.slots(jobs.map(|job| (job.id, job.runs)))
        };
        let shared = slots(&|owner, _| self.history.workers[owner].spec.shares_slots);
        let attempts = self.history.setup.retries.attempts.filter(|most| *most > 1);
        let excludes_it = |other: &JobRow| {
            other.is_suspect && (for_suspect || attempts.is_some_and(|most| other.failures + 1 >= most))
        };
        self.history.workers.iter().enumerate().position(|(number, worker)| {
            let [first, others] = [true, false].map(|is_first| {
                let counts = |kind| (kind == worker.spec.kinds[0]) == is_first;
                slots(&|owner, kind| owner == number && counts(kind)) + usize::from(counts(kind))
            });
            worker.serves(job)
                && worker.spec.fits(first, others)
                && !self.claimed.iter().any(|other| excludes_it(other) && other.worker == Some(number))
                && (!worker.spec.shares_slots || shared < self.history.setup.shared_slots)
        })
    }

    fn delay(&self, job: &JobRow) -> Holds {
        match job.due.duration_since(self.snapshot.at) {
            Ok(time) if time > ms(60 * SOON) => Holds::Yes,
            Ok(_) => Holds::Briefly,
            Err(_) => Holds::No,
        }
    }

    fn is_same_kind(&self, job: &JobRow, other: &JobRow) -> Holds {
        let policy = self.history.policies[job.kind].current();
        match job.name == other.name || policy.covers(Names::Both) {
            _ if job.kind != other.kind => Holds::No,
            true => Holds::Yes,
            false if policy.names.contains(&Names::Both) => Holds::Perhaps,
            false => Holds::No,
        }
    }

    fn full(&self, most: Option<u32>, counts: impl Fn(&JobRow) -> Holds) -> Holds {
        let running = |holds| self.claimed.iter().filter(|job| counts(job) >= holds).count();
        let is_full = |holds: &Holds| most.is_some_and(|most| running(*holds) >= most as usize);
        [Holds::Yes, Holds::Perhaps].into_iter().find(is_full).unwrap_or(Holds::No)
    }

    /// The kinds of a shared lane may have different rates.
    fn slowest(&self, own: Rate, job: &JobRow) -> Rate {
        let sharers = self.history.policies.iter().filter(|_| job.lane.as_deref().is_some_and(is_shared));
        let rates = sharers.flat_map(|it| it.current().caps(&job.lane)).filter_map(|caps| caps.lane_rate);
        rates.max_by_key(|rate| rate.period).unwrap_or(own)
    }

    fn earlier(&self, job: &JobRow) -> Holds {
        // An older job without a lane may still get this one, until a worker has read its task.
        let is_unread = |other: &JobRow| {
            (other.kind, &other.lane) == (job.kind, &None)
                && (other.created, other.id) < (job.created, job.id)
                && (other.runs > 0 || self.delay(other) == Holds::No)
        };
        let mut holds = if self.snapshot.unfinished().any(is_unread) { Holds::Perhaps } else { Holds::No };
        for other in self.lane_of(job).filter(|it| it.status == Status::Pending && it.id != job.id) {
            let (is_older, is_due) =
                ((other.created, other.id) < (job.created, job.id), self.delay(other) == Holds::No);
            let is_known = other.due == other.created || is_due && self.snapshot.jobs.len() <= KNOWN_DELAYED;
            let is_ahead = other.runs > 0 || is_known;
            if is_older && is_ahead && self.is_same_kind(job, other) == Holds::Yes {
                return Holds::Yes;
            } else if is_older && (is_ahead || is_due || self.history.may_be_postponed(other.id)) {
                holds = Holds::Perhaps;
            }
        }
        holds
    }

    fn dead(&self, job: &JobRow) -> Holds {
        let dead = || self.lane_of(job).filter(|it| it.status == Status::Dead && !it.cancel_requested);
        let Some(died) = dead().filter_map(|it| it.finished).max() else {
            return Holds::No;
        };
        let resumes = |it: &Action| matches!(it, Action::ResumeLane(kind, lane) if *kind == job.kind && job.lane.as_ref() == Some(lane));
        let resumed = self.history.actions.iter().rfind(|(_, it)| resumes(it)).map(|(time, _)| *time);
        let settled = |it: &JobRow| Some(self.history.runs.get(&(it.id, it.runs))?.settled?.0);
        if dead().all(|it| settled(it).is_some() && settled(it) < resumed) {
            Holds::No
        } else if self.history.has_since(died, resumes)
            || !self.has_stopped_since(job, died)
            || self.lane_of(job).any(|it| self.is_same_kind(job, it) < Holds::Yes)
        {
            Holds::Perhaps
        } else {
            Holds::Yes
        }
    }

    /// A job that has died before its kind began to stop at dead jobs stops nothing.
    fn has_stopped_since(&self, job: &JobRow, died: Time) -> bool {
        let policies = self.history.policies[job.kind].between(died, self.snapshot.at);
        policies.flat_map(|it| it.caps(&job.lane)).all(|caps| caps.stops)
    }

    fn lane_of<'b>(&'b self, job: &'b JobRow) -> impl Iterator<Item = &'b JobRow> {
        let lane = job.lane.as_deref().and_then(|lane| self.lanes.get(&(job.kind, lane)));
        lane.into_iter().flatten().copied().filter(|other| self.is_same_kind(job, other) > Holds::No)
    }
}

/// A claim may use up a start that no handler sees, so the oracle can't tell when a rate has
/// capacity.
fn rate(rate: Option<Rate>) -> Holds {
    rate.map_or(Holds::No, |it| if it.period <= SOON { Holds::Briefly } else { Holds::Perhaps })
}
