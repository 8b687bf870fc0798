//! A change of some parts of a stored schedule.

use std::time::Duration;

use super::{Missed, Overlap};
use crate::job::task::Priority;

/// The parts of a schedule that `change_schedule` of a `Queue` replaces. All others stay.
///
/// ```
/// use venturi::schedule::{Overlap, ScheduleChange};
///
/// let change = ScheduleChange::new().cron("0 8 * * mon-fri").overlap(Overlap::Skip);
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
#[expect(clippy::option_option, reason = "a part stays, is removed, or is replaced")]
pub struct ScheduleChange {
    pub(super) is_new: bool,
    pub(super) kind: Option<String>,
    pub(super) times: Option<Times>,
    pub(super) zone: Option<String>,
    pub(super) missed: Option<Missed>,
    pub(super) overlap: Option<Overlap>,
    pub(super) payload: Option<String>,
    pub(super) priority: Option<Priority>,
    pub(super) lane: Option<Option<String>>,
    pub(super) dedup_key: Option<Option<String>>,
    pub(super) start_within: Option<Option<Duration>>,
}

#[derive(Clone, Debug)]
pub(super) enum Times {
    Cron(String),
    Every(Duration),
}

#[cfg(feature = "schedules")]
impl ScheduleChange {
    /// A change of nothing.
    pub fn new() -> Self {
        Self::default()
    }

    /// Only stores a new schedule, and fails if the name is in use. It needs a kind and times.
    pub fn only_new(self) -> Self {
        Self { is_new: true, ..self }
    }

    /// The kind that the schedule must have. Together with times, it also allows a new schedule.
    pub fn kind(self, kind: impl Into<String>) -> Self {
        Self { kind: Some(kind.into()), ..self }
    }

    /// The times, as in [`Schedule::cron`](crate::Schedule::cron). The stored zone stays, unless the expression names one.
    pub fn cron(self, expression: impl Into<String>) -> Self {
        Self { times: Some(Times::Cron(expression.into())), ..self }
    }

    /// The times, as in [`Schedule::every`](crate::Schedule::every).
    pub fn every(self, interval: Duration) -> Self {
        Self { times: Some(Times::Every(interval)), ..self }
    }

    /// The time zone of the cron expression.
    pub fn zone(self, name: impl Into<String>) -> Self {
        Self { zone: Some(name.into()), ..self }
    }

    /// The rule for missed times.
    pub fn missed(self, missed: Missed) -> Self {
        Self { missed: Some(missed), ..self }
    }

    /// The rule for times that come before the last job has ended.
    pub fn overlap(self, overlap: Overlap) -> Self {
        Self { overlap: Some(overlap), ..self }
    }

    /// The payload of its jobs, as JSON text. A new schedule has `null` without it.
    pub fn payload(self, json: impl Into<String>) -> Self {
        Self { payload: Some(json.into()), ..self }
    }

    /// The priority of its jobs.
    pub fn priority(self, priority: Priority) -> Self {
        Self { priority: Some(priority), ..self }
    }

    /// The lane of its jobs. `None` removes it.
    pub fn lane<'s>(self, lane: impl Into<Option<&'s str>>) -> Self {
        Self { lane: Some(lane.into().map(str::to_owned)), ..self }
    }

    /// The dedup key of its jobs. `None` removes it.
    pub fn dedup_key<'s>(self, key: impl Into<Option<&'s str>>) -> Self {
        Self { dedup_key: Some(key.into().map(str::to_owned)), ..self }
    }

    /// How long after its time a job may start at the latest. `None` removes the limit.
    pub fn start_within(self, duration: impl Into<Option<Duration>>) -> Self {
        Self { start_within: Some(duration.into()), ..self }
    }
}
