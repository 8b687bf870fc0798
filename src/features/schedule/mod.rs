//! Schedules: which job is stored at which times.
#![cfg_attr(
    not(feature = "schedules"),
    allow(dead_code, unreachable_pub, unused_imports, reason = "only schedules need this")
)]

#[cfg(all(feature = "schedules", any(feature = "async", feature = "blocking")))]
mod api;
pub(crate) mod calls;
mod change;
pub(crate) mod definition;
pub(super) mod duty;
mod expression;
mod following;
pub(crate) mod occurrences;
mod patience;
mod plan;
pub(crate) mod queries;
pub(super) mod settings;
pub(crate) mod timetable;
pub(crate) mod warnings;

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

pub use change::ScheduleChange;

use crate::error::{Error, ErrorKind};
use crate::features::schedule::timetable::Timetable;
use crate::job::id::JobId;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::{Priority, Task, problem_of_name};
use crate::limits::{MAX_NAME, MAX_PAYLOAD};
use crate::text::chain;
use crate::text::quoted;

const MINUTE: Duration = Duration::from_secs(60);

/// A task that is enqueued again and again: at the times of a cron expression, or at an interval.
///
/// Give it to your workers with `schedule`, and it runs for as long as their code has it. Or store
/// it with `set_schedule` of a `Queue`. Then it stays until it is removed, and any worker with the
/// feature `schedules` stores its jobs. Each time makes one job, however many workers there are.
///
/// ```
/// # fn example(report: impl venturi::Task) -> Result<(), venturi::Error> {
/// use std::time::Duration;
/// use venturi::schedule::Schedule;
///
/// let daily = Schedule::cron("daily-report", "0 7 * * mon-fri")?.zone("Europe/Berlin")?.of(&report);
/// let often = Schedule::every("often", Duration::from_secs(15 * 60))?.of(&report);
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Schedule {
    pub(crate) name: String,
    pub(crate) rule: Rule,
    /// The rule as it was given, if it is stored spelled out.
    pub(crate) short_form: Option<Rule>,
    pub(crate) revision: u32,
    /// An error of the task is reported where the schedule is used.
    pub(crate) job: Result<NewJob, (ErrorKind, String)>,
}

/// When a schedule has jobs, as it is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rule {
    /// The text that [`Timetable::parse`] reads.
    pub(crate) times: String,
    pub(crate) zone: String,
    pub(crate) missed: Missed,
    pub(crate) overlap: Overlap,
}

/// Sets up a [`Schedule`]. [`of`](Self::of) completes it.
#[derive(Clone, Debug)]
#[must_use]
pub struct ScheduleBuilder {
    name: String,
    rule: Rule,
    revision: u32,
}

/// Decides about missed times. A time is missed if no worker has stored its job within a minute.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Missed {
    /// The job of the latest time stands for all missed ones, however long ago that time was.
    #[default]
    Once,
    /// Each of this many latest times gets a job. At least 1, and at most 1,000.
    Each(u32),
    /// Missed times have no job.
    Skip,
}

/// Decides about a time that comes before the last job of the schedule has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Overlap {
    /// The next job is stored anyway. So two jobs of the schedule may run at the same time.
    #[default]
    Allow,
    /// There is no job for this time. [`ScheduleInfo::skips_for`] names the job that is in the way.
    Skip,
}

/// A stored schedule.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ScheduleInfo {
    /// The name.
    pub name: String,
    /// The kind of its jobs.
    pub kind: String,
    /// The payload of its jobs, as JSON text.
    pub payload: String,
    /// The priority of its jobs.
    pub priority: Priority,
    /// The dedup key of its jobs.
    pub dedup_key: Option<String>,
    /// The trace context of its jobs.
    pub trace: Option<String>,
    /// How long after its time a job may start at the latest.
    pub start_within: Option<Duration>,
    /// The lane of its jobs.
    pub lane: Option<String>,
    /// The cron expression, or an interval such as `every 15m`.
    pub times: String,
    /// The time zone of the cron expression.
    pub zone: String,
    /// The rule for missed times.
    pub missed: Missed,
    /// The rule for times that come before the last job has ended.
    pub overlap: Overlap,
    /// Since when it has been paused. `None` means that it is not paused.
    pub paused_at: Option<SystemTime>,
    /// The time of the next job. `None` means that the schedule is paused or has a problem.
    pub next_at: Option<SystemTime>,
    /// The time of the last job that was stored.
    pub last_at: Option<SystemTime>,
    /// That job.
    pub last_job: Option<JobId>,
    /// Why it has no next time: its row is not valid, the server rejects its job, no running worker
    /// declares it, or it [skips](Self::skips_for) its occurrences.
    pub problem: Option<String>,
    /// The job because of which it has skipped its last occurrence, and will skip the next one.
    /// That happens with [`Overlap::Skip`], and with a dedup key.
    pub skips_for: Option<JobId>,
    /// The revision of the definition that a worker has declared last. `None` means that no worker has declared it.
    pub revision: Option<u32>,
    /// When a worker declared it last.
    pub declared_at: Option<SystemTime>,
}

impl ScheduleInfo {
    /// The times of its next jobs, from [`next_at`](Self::next_at) on. Most schedules never end, so use `take`.
    pub fn next_times(&self) -> impl Iterator<Item = SystemTime> + use<> {
        let timetable = Timetable::parse(&self.times, &self.zone).ok();
        std::iter::successors(self.next_at, move |at| timetable.as_ref()?.next(*at))
    }

    /// The time zone that applies. One that the expression names takes precedence over
    /// [`zone`](Self::zone).
    #[must_use]
    pub fn effective_zone(&self) -> &str {
        expression::split_zone(&self.times).0.unwrap_or(&self.zone)
    }

    /// A time as the clocks of the schedule's zone show it, such as `2030-07-01T07:00:00+02:00`.
    /// `None` means that the zone is UTC, or that the times are an interval or not valid.
    #[must_use]
    pub fn local_time(&self, at: SystemTime) -> Option<String> {
        let timetable = Timetable::parse(&self.times, &self.zone).ok()?;
        timetable.local_time(at).filter(|_| !self.effective_zone().eq_ignore_ascii_case("UTC"))
    }

    /// Says how the expression is read where it probably means something else, such as `*/90` for
    /// the minute. [`Schedule::cron`] refuses such an expression, but a stored one goes on.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        warnings::warnings(&self.times, &self.zone)
    }
}

#[cfg(feature = "schedules")]
impl Schedule {
    /// A schedule with the times of a cron expression: minute, hour, day of the month, month and weekday.
    ///
    /// A name has 1 to 100 bytes. It belongs to one schedule of the whole queue.
    ///
    /// | expression | times |
    /// |---|---|
    /// | `0 7 * * mon-fri` | at 7:00 from Monday to Friday |
    /// | `*/15 * * * *` | at each quarter of an hour |
    /// | `0 0 L * *` | at the beginning of the last day of the month |
    /// | `30 0 9 * * mon#1` | 30 seconds after 9:00 on the first Monday of the month; seconds come first |
    /// | `@daily` | at midnight; also `@hourly`, `@weekly`, `@monthly` and `@yearly` |
    /// | `5/15 * * * fri-mon` | at the minutes 5, 20, 35 and 50, from Friday to Monday |
    /// | `CRON_TZ=Asia/Tokyo 0 7 * * *` | at 7:00 in this [zone](ScheduleBuilder::zone) |
    /// | `@every 5m`, `every 1d` | as [`every`](Self::every); a day has 24 hours |
    ///
    /// If both the day of the month and the weekday are given, one of them is enough.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the name or the expression is not valid, or when the expression never comes, such as
    /// on 30 February. Also when it would run at other times than it seems to, as `*/90 * * * *`
    /// would. The error says what to write instead.
    pub fn cron(name: impl Into<String>, expression: &str) -> Result<ScheduleBuilder, Error> {
        ScheduleBuilder::new(name.into(), expression.trim().to_owned())
    }

    /// A schedule with a time after each interval, of whole seconds up to 366 days. The first one begins when the
    /// schedule is stored.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the name or the interval is not valid.
    pub fn every(name: impl Into<String>, interval: Duration) -> Result<ScheduleBuilder, Error> {
        let name = name.into();
        let times = timetable::interval(interval).map_err(|problem| refused(&name, &problem))?;
        ScheduleBuilder::new(name, times)
    }
}

#[cfg(feature = "schedules")]
impl ScheduleBuilder {
    fn new(name: String, times: String) -> Result<Self, Error> {
        if let Some(problem) = problem_of_name(&name, MAX_NAME) {
            return Err(refused(&name, &format!("its name {problem}")));
        }
        let rule = Rule { times, zone: "UTC".to_owned(), missed: Missed::default(), overlap: Overlap::default() };
        let this = Self { name, rule, revision: 1 };
        this.checked()
    }

    fn checked(self) -> Result<Self, Error> {
        let Rule { times, zone, .. } = &self.rule;
        if let Some(own) = expression::split_zone(times).0.filter(|own| warnings::conflicts(own, zone)) {
            let problem = format!("it has the zones {} and {}; give only one of them", quoted(own), quoted(zone));
            return Err(refused(&self.name, &problem));
        }
        match self.rule.timetable().err().or_else(|| warnings::warnings(times, zone).into_iter().next()) {
            None => Ok(self),
            Some(problem) => Err(refused(&self.name, &problem)),
        }
    }

    /// The time zone of the cron expression, such as `Europe/Berlin`. Default: `UTC`.
    ///
    /// When clocks go forward, a fixed time that is left out comes right after the gap. When they go back, a fixed time
    /// that comes twice counts once. Expressions with `*` or `/` in their hours or minutes run through both,
    /// unless that is a single time.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when there is no such zone, or when the expression names another one. `UTC` yields to
    /// the zone of the expression.
    pub fn zone(mut self, name: impl Into<String>) -> Result<Self, Error> {
        self.rule.zone = name.into();
        self.checked()
    }

    /// Decides about times whose job no worker has stored within a minute. Default: [`Missed::Once`].
    pub fn missed(mut self, missed: Missed) -> Self {
        self.rule.missed = missed;
        self
    }

    /// Decides about a time that comes before the last job has ended. Default: [`Overlap::Allow`].
    pub fn overlap(mut self, overlap: Overlap) -> Self {
        self.rule.overlap = overlap;
        self
    }

    /// Lets this definition take over at once from one with a lower revision. Default: 1.
    ///
    /// An ordinary change needs no new revision: it applies when the last worker with the old code
    /// has stopped. A higher revision applies as soon as its first worker starts, and it drops all
    /// changes of operators but a pause. A rollback undoes both.
    pub fn revision(mut self, revision: u32) -> Self {
        self.revision = revision;
        self
    }

    /// The task of each job: `task`, `&task`, or a [`Submit`] with a priority, a dedup key, a lane, a trace context or a
    /// latest start.
    ///
    /// A pending job with the same dedup key and payload stands for the new one.
    pub fn of<'a, T: Task>(self, task: impl Into<Submit<'a, T>>) -> Schedule {
        self.with(task.into().into_owned_job(MAX_PAYLOAD))
    }

    pub(crate) fn with(self, job: Result<NewJob, Error>) -> Schedule {
        let Self { name, rule: given, revision } = self;
        let (zone, times) = expression::split_zone(&given.times);
        let rule = Rule { times: timetable::portable(times), zone: zone.unwrap_or(&given.zone).to_owned(), ..given };
        let short_form = (given != rule).then_some(given);
        let job = job.and_then(|job| match job {
            NewJob { once: Some(_), .. } => Err(refused(&name, "its job has a once key; leave that out")),
            job if job.delay > 0.0 || job.due_at.is_some() || job.debounce_at_most.is_some() => {
                Err(refused(&name, "its job has a time of its own; the schedule says when it is due"))
            }
            job => Ok(job),
        });
        Schedule { name, rule, short_form, revision, job: job.map_err(|error| (error.kind(), chain(&error))) }
    }
}

impl Rule {
    pub(crate) fn timetable(&self) -> Result<Timetable, String> {
        Timetable::parse(&self.times, &self.zone)
    }
}

impl Missed {
    /// The most times that get a job at once. The last minute may have 61, and none of them is missed.
    pub(crate) fn most(self) -> u32 {
        if let Self::Each(most) = self { most.clamp(61, timetable::MOST) } else { 61 }
    }

    /// True if a time gets a job. `later` counts the times that have come after it.
    pub(crate) fn keeps(self, age: Duration, later: u32) -> bool {
        match self {
            _ if age <= MINUTE => true,
            Self::Once => later == 0,
            Self::Each(most) => later < most.max(1),
            Self::Skip => false,
        }
    }
}

/// The word in the table, and in the command's arguments.
impl fmt::Display for Missed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Once => f.write_str("once"),
            Self::Each(most) => write!(f, "each {most}"),
            Self::Skip => f.write_str("skip"),
        }
    }
}

impl FromStr for Missed {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        match word {
            "once" => Ok(Self::Once),
            "skip" => Ok(Self::Skip),
            _ => {
                let most = word.strip_prefix("each ").and_then(|most| most.parse().ok());
                most.map(Self::Each).ok_or_else(|| format!("{word:?} is not `once`, `skip` or, for example, `each 4`"))
            }
        }
    }
}

pub(crate) fn refused(name: &str, problem: &str) -> Error {
    Error::new(ErrorKind::Config, format!("the schedule {}: {problem}", quoted(name)))
}

#[cfg(all(test, feature = "schedules"))]
mod tests;
