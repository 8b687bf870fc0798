//! Which occurrences of a schedule get a job, and which one comes next.

use std::time::{Duration, SystemTime};

use super::timetable::Timetable;
use super::{Missed, Rule};

/// A schedule that is back within this time was not removed: its only worker has restarted.
const RESTART: Duration = Duration::from_secs(600);

/// How far the jobs of a schedule are stored.
#[derive(Clone, Debug)]
pub(crate) struct Timing {
    /// The times of the schedule apply from then on.
    pub(crate) counts_from: SystemTime,
    /// The first occurrence without a job. `None` means that it has to be calculated.
    pub(crate) next_at: Option<SystemTime>,
    /// The occurrence that got the last job.
    pub(crate) last_at: Option<SystemTime>,
    pub(crate) former: Option<FormerTimes>,
}

/// The times that have applied until `counts_from`, while their occurrences still wait for jobs.
#[derive(Clone, Debug)]
pub(crate) struct FormerTimes {
    /// With their zone.
    pub(crate) times: String,
    pub(crate) from: SystemTime,
    /// The schedule was retired from then on.
    pub(crate) gap_from: Option<SystemTime>,
}

pub(crate) struct Occurrences {
    /// Those that get a job now, the oldest first.
    pub(crate) due: Vec<SystemTime>,
    pub(crate) following: Option<SystemTime>,
}

impl Timing {
    /// The occurrences at the time `at`, of which no more than `most` get a job.
    pub(crate) fn occurrences(&self, rule: &Rule, at: SystemTime, most: u32) -> Result<Occurrences, String> {
        let timetable = rule.timetable()?;
        let (mut passed, first) = self.split(&timetable, most);
        let following = match first {
            Some(first) if first <= at => {
                passed.extend(timetable.latest(first, at, most));
                timetable.following(first, at)
            }
            later => later,
        };
        // Those of a retired schedule count among the latest, so that older ones stay missed.
        let gets_job = |(time, later): &(SystemTime, u32)| {
            rule.missed.keeps(at.duration_since(*time).unwrap_or_default(), *later) && !self.was_retired_at(*time)
        };
        let mut due: Vec<_> = passed.into_iter().rev().zip(0..most).filter(gets_job).map(|(time, _)| time).collect();
        due.reverse();
        Ok(Occurrences { due, following })
    }

    /// The first occurrence without a job, also if no worker has calculated it yet.
    pub(crate) fn next(&self, timetable: &Timetable) -> Option<SystemTime> {
        let (passed, first) = self.split(timetable, Missed::Once.most());
        passed.into_iter().find(|time| !self.was_retired_at(*time)).or(first)
    }

    /// The latest `most` occurrences of the former times, and the first one of the current times.
    fn split(&self, timetable: &Timetable, most: u32) -> (Vec<SystemTime>, Option<SystemTime>) {
        // Under a clock that was ahead, the next occurrence may have got its job already.
        let from_now_on = || match timetable.next(self.counts_from) {
            Some(next) if self.last_at == Some(next) => timetable.next(next),
            next => next,
        };
        let Some(former) = &self.former else { return (Vec::new(), self.next_at.or_else(from_now_on)) };
        let Ok(earlier) = Timetable::parse(&former.times, "UTC") else { return (Vec::new(), from_now_on()) };
        let Some(first) = self.next_at.or_else(|| earlier.next(former.from)) else {
            return (Vec::new(), from_now_on());
        };
        let passed = earlier.latest(first, self.counts_from, most);
        // An interval that was only retired keeps its rhythm.
        let next = if timetable.is_same_interval(&earlier) {
            passed.last().map_or(Some(first), |last| timetable.next(*last))
        } else {
            from_now_on()
        };
        (passed, next)
    }

    fn was_retired_at(&self, time: SystemTime) -> bool {
        let gap_from = self.former.as_ref().and_then(|it| it.gap_from);
        let is_long = |from: &SystemTime| self.counts_from.duration_since(*from).is_ok_and(|gap| gap > RESTART);
        gap_from.filter(is_long).is_some_and(|from| from < time && time <= self.counts_from)
    }
}
