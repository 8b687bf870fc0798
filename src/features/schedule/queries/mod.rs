//! Schedules: storing them, and storing their jobs when they are due.
#![cfg_attr(not(feature = "schedules"), allow(dead_code, reason = "only schedules need these"))]

mod change;

use std::sync::Arc;
use std::time::SystemTime;

use tokio_postgres::types::Json as AsJson;

use crate::error::Error;
use crate::features::schedule::{Overlap, Rule, Schedule, ScheduleInfo};
use crate::job::id::JobId;
use crate::job::submit::NewJob;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::time;

pub(crate) use change::ChangeSchedule;

/// Asks which schedules are due.
#[derive(Clone, Debug)]
pub(crate) struct FindDueSchedules {
    pub(crate) most: i32,
    /// Names to leave alone.
    pub(crate) skip: Vec<String>,
}

/// Schedules whose next job is due, or whose next time has to be calculated.
#[derive(Clone, Debug)]
pub(crate) struct DueSchedules {
    pub(crate) due: Vec<DueSchedule>,
    /// By the server's clock.
    pub(crate) at: SystemTime,
    /// Seconds until the next one of the others is due.
    pub(crate) next_in: Option<f64>,
}

#[derive(Clone, Debug)]
pub(crate) struct DueSchedule {
    pub(crate) name: String,
    /// An error says what is wrong with the row.
    pub(crate) rule: Result<Rule, String>,
    /// Its jobs have a dedup key.
    pub(crate) merges: bool,
    /// Only later times have jobs.
    pub(crate) counts_from: SystemTime,
    /// `None` means that it has to be calculated.
    pub(crate) next_at: Option<SystemTime>,
}

impl Operation for FindDueSchedules {
    type Output = DueSchedules;
    const TEXT: Text = sql!("due_schedules");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.most), param(&self.skip)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let first = rows.first().ok_or_else(|| ReadError::new("no row"))?;
        let (at, next_in) = (get(first, "at")?, wait(first, "next_in")?);
        let named = |row: &&Row| !matches!(get::<Option<String>>(row, "name"), Ok(None));
        let due = rows.iter().filter(named).map(due_schedule).collect::<Result<_, _>>()?;
        Ok(DueSchedules { due, at, next_in })
    }

    fn server_time(due: &Self::Output) -> Option<SystemTime> {
        Some(due.at)
    }
}

fn due_schedule(row: &Row) -> Result<DueSchedule, ReadError> {
    let merges = get::<Option<String>>(row, "dedup_key")?.is_some();
    Ok(DueSchedule {
        name: get(row, "name")?,
        rule: rule(row)?,
        merges,
        counts_from: get(row, "counts_from")?,
        next_at: get(row, "next_at")?,
    })
}

/// The inner error says which word of a person is not understood.
fn rule(row: &Row) -> Result<Result<Rule, String>, ReadError> {
    let (times, zone, overlap) = (get(row, "times")?, get(row, "zone")?, overlap(row)?);
    Ok(get::<String>(row, "missed")?.parse().map(|missed| Rule { times, zone, missed, overlap }))
}

fn overlap(row: &Row) -> Result<Overlap, ReadError> {
    Ok(if get(row, "overlap")? { Overlap::Allow } else { Overlap::Skip })
}

/// A schedule whose time has come, or whose next time was not known yet.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Firing {
    pub(crate) name: String,
    /// As it was read. If it has changed since, another worker was first.
    pub(crate) counts_from: SystemTime,
    pub(crate) next_at: Option<SystemTime>,
    /// The times that have a job.
    pub(crate) times: Vec<SystemTime>,
    /// The next time, if there is one.
    pub(crate) following: Option<SystemTime>,
    /// Why there is no next time, or why its job can't be stored.
    pub(crate) problem: Option<String>,
}

/// Stores the jobs of these schedules, and the next time of each.
#[derive(Clone, Debug)]
pub(crate) struct FireSchedules(pub(crate) Arc<[Firing]>);

/// The job of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FiredJob {
    pub(crate) schedule: String,
    pub(crate) job: JobId,
    pub(crate) kind: String,
}

impl Operation for FireSchedules {
    type Output = Vec<FiredJob>;
    const TEXT: Text = sql!("fire_schedules");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let rows: Vec<&Firing> = self.0.iter().collect();
        let jobs: Vec<(&str, SystemTime)> =
            rows.iter().flat_map(|row| row.times.iter().map(|time| (&*row.name, *time))).collect();
        vec![
            column(&rows, |row| &*row.name),
            column(&rows, |row| Stamp::from(row.counts_from)),
            column(&rows, |row| row.next_at.map(Stamp::from)),
            column(&rows, |row| row.following.map_or(Stamp::INFINITY, Stamp::from)),
            column(&rows, |row| row.problem.as_deref()),
            param(jobs.iter().map(|(name, _)| *name).collect::<Vec<&str>>()),
            param(jobs.iter().map(|(_, time)| Stamp::from(*time)).collect::<Vec<_>>()),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(FiredJob { schedule: get(row, "schedule")?, job: JobId(get(row, "id")?), kind: get(row, "kind")? })
        })
    }
}

/// A schedule with its job, as it is stored.
#[derive(Clone, Debug)]
pub(crate) struct NewSchedule {
    pub(crate) name: String,
    pub(crate) rule: Rule,
    /// The rule as it was given, if `rule` spells it out.
    pub(crate) short_form: Option<Rule>,
    pub(crate) job: NewJob,
    /// Set if the code of a worker declares it.
    pub(crate) revision: Option<u32>,
}

impl NewSchedule {
    fn revision(&self) -> Option<i32> {
        self.revision.map(|revision| i32::try_from(revision).unwrap_or(i32::MAX))
    }

    /// The whole definition as text, to compare it with what the code said before.
    fn definition(&self) -> Option<String> {
        let Self { rule, job, revision, .. } = self;
        revision.is_some().then(|| {
            // A map may write its entries in another order each time. A value sorts them.
            let payload = serde_json::from_str::<serde_json::Value>(job.payload.get());
            let payload = payload.map_or_else(|_| job.payload.get().to_owned(), |value| value.to_string());
            let overlap = rule.overlap == Overlap::Allow;
            let (kind, priority, key) = (&job.kind, job.priority.code(), &job.dedup_key);
            let definition = serde_json::json!([
                kind,
                rule.times,
                rule.zone,
                rule.missed.to_string(),
                overlap,
                priority,
                key,
                job.trace,
                job.start_within,
                payload
            ]);
            // Apart, so that the text of a schedule without a lane is as it was before there were lanes.
            definition.to_string() + job.lane.as_deref().unwrap_or_default()
        })
    }
}

/// The error of the schedule's task.
impl TryFrom<Schedule> for NewSchedule {
    type Error = Error;

    fn try_from(schedule: Schedule) -> Result<Self, Error> {
        let Schedule { name, rule, short_form, revision, job } = schedule;
        let job = job.map_err(|(kind, problem)| Error::new(kind, problem))?;
        Ok(Self { job, name, rule, short_form, revision: Some(revision) })
    }
}

fn columns(schedules: &[NewSchedule]) -> Vec<Param<'_>> {
    let rows: Vec<&NewSchedule> = schedules.iter().collect();
    let short_form =
        |it: &NewSchedule| it.short_form.as_ref().map(|rule| [&*it.name, &rule.times, &rule.zone].join("\n"));
    vec![
        column(&rows, |row| &*row.name),
        column(&rows, |row| &*row.job.kind),
        column(&rows, |row| AsJson(&*row.job.payload)),
        column(&rows, |row| row.job.priority.code()),
        column(&rows, |row| row.job.dedup_key.as_deref()),
        column(&rows, |row| row.job.trace.as_deref()),
        column(&rows, |row| row.job.start_within.map(seconds)),
        column(&rows, |row| &*row.rule.times),
        column(&rows, |row| &*row.rule.zone),
        column(&rows, |row| row.rule.missed.to_string()),
        column(&rows, |row| row.rule.overlap == Overlap::Allow),
        column(&rows, |row| row.revision()),
        column(&rows, |row| row.definition()),
        column(&rows, |row| row.job.lane.as_deref()),
        param(schedules.iter().filter_map(short_form).collect::<Vec<String>>()),
    ]
}

const SET: Text = sql!("set_schedules");

/// Stores a schedule for an operator.
#[derive(Clone, Debug)]
pub(crate) struct SetSchedule(pub(crate) NewSchedule);

impl Operation for SetSchedule {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = SET;
    const DOING: &'static str = "storing a schedule";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        columns(std::slice::from_ref(&self.0))
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}

/// Says which schedules the code of a worker has.
#[derive(Clone, Debug)]
pub(crate) struct DeclareSchedules {
    pub(crate) schedules: Arc<[NewSchedule]>,
    /// Store those that have changed in the code.
    pub(crate) store: bool,
}

/// The answer of the server to a schedule of this worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    pub(crate) schedule: String,
    pub(crate) answer: ScheduleAnswer,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ScheduleAnswer {
    /// It has replaced another definition with the same revision.
    Replaced,
    /// The stored schedule has this kind, and stays.
    OtherKind(String),
    /// The stored schedule has a higher revision, and stays.
    Older,
    /// No worker that has declared its kinds has this one. The asking worker may not have done so yet.
    NoWorker(String),
}

impl Operation for DeclareSchedules {
    type Output = Vec<Declared>;
    const TEXT: Text = sql!("declared_schedules");
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let rows: Vec<&NewSchedule> = self.schedules.iter().collect();
        let given = vec![
            column(&rows, |row| &*row.name),
            column(&rows, |row| &*row.job.kind),
            column(&rows, |row| row.revision()),
            column(&rows, |row| row.definition()),
        ];
        let store = self.store.then(|| Command::new(SET, columns(&self.schedules)));
        store.into_iter().chain([Command::new(Self::TEXT, given)]).collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let answer = match get::<i16>(row, "answer")? {
                code::schedule::REPLACED => ScheduleAnswer::Replaced,
                code::schedule::OTHER_KIND => ScheduleAnswer::OtherKind(get(row, "kind")?),
                code::schedule::OLDER => ScheduleAnswer::Older,
                code::schedule::NO_WORKER => ScheduleAnswer::NoWorker(get(row, "kind")?),
                other => return Err(ReadError::new(format!("answer {other} to a schedule"))),
            };
            Ok(Declared { schedule: get(row, "name")?, answer })
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListSchedules;

impl Operation for ListSchedules {
    type Output = Vec<ScheduleInfo>;
    const TEXT: Text = sql!("schedules");
    const DOING: &'static str = "listing schedules";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, info)
    }
}

fn info(row: &Row) -> Result<ScheduleInfo, ReadError> {
    let rule = rule(row)?;
    let paused_at: Option<SystemTime> = get(row, "paused_at")?;
    let mut problem: Option<String> = get(row, "problem")?;
    let mut next_at: Option<SystemTime> = get(row, "next_at")?;
    if next_at.is_none() && paused_at.is_none() && get::<Option<bool>>(row, "is_over")?.is_none() {
        // No worker has calculated it yet.
        match rule.as_ref().map_err(String::clone).and_then(Rule::timetable) {
            Ok(timetable) => next_at = timetable.next(get(row, "counts_from")?),
            Err(why) => problem = problem.or(Some(why)),
        }
    }
    Ok(ScheduleInfo {
        name: get(row, "name")?,
        kind: get(row, "kind")?,
        payload: payload(row, "payload")?.get().to_owned(),
        priority: priority(get(row, "priority")?)?,
        dedup_key: get(row, "dedup_key")?,
        trace: get(row, "trace")?,
        start_within: get::<Option<f64>>(row, "start_within")?.map(time::seconds),
        lane: get(row, "lane")?,
        times: get(row, "times")?,
        zone: get(row, "zone")?,
        missed: rule.map(|rule| rule.missed).unwrap_or_default(),
        overlap: overlap(row)?,
        paused_at,
        next_at: next_at.filter(|_| problem.is_none()),
        last_at: get(row, "last_at")?,
        last_job: get::<Option<i64>>(row, "last_job")?.map(JobId),
        problem,
        revision: get::<Option<i32>>(row, "revision")?.map(|revision| revision.max(0).unsigned_abs()),
        declared_at: get(row, "declared_at")?,
    })
}

/// Pauses or resumes a schedule.
#[derive(Clone, Debug)]
pub(crate) struct PauseSchedule {
    pub(crate) name: String,
    pub(crate) pause: bool,
}

impl Operation for PauseSchedule {
    /// `None` means that there is no such schedule, and `true` that it has changed.
    type Output = Option<bool>;
    const TEXT: Text = sql!("pause_schedule");
    const DOING: &'static str = "pausing or resuming a schedule";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.name), param(self.pause)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        let found: bool = get(row, "found")?;
        Ok(if found { Some(get(row, "changed")?) } else { None })
    }
}

/// Stores a job of a schedule now.
#[derive(Clone, Debug)]
pub(crate) struct RunSchedule {
    pub(crate) name: String,
    /// The time that the job is for. `None` means now.
    pub(crate) at: Option<SystemTime>,
}

impl Operation for RunSchedule {
    /// `None` means that there is no such schedule.
    type Output = Option<JobId>;
    const TEXT: Text = sql!("run_schedule");
    const DOING: &'static str = "storing a job of a schedule";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.name), param(self.at.map(Stamp::from))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.first().map(|row| get(row, "id").map(JobId)).transpose()
    }
}

#[derive(Clone, Debug)]
pub(crate) struct RemoveSchedule(pub(crate) String);

impl Operation for RemoveSchedule {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("remove_schedule");
    const DOING: &'static str = "removing a schedule";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }
}

#[cfg(test)]
mod tests;
