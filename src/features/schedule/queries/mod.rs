//! Schedules: storing them, and storing their jobs when they are due.
#![cfg_attr(not(feature = "schedules"), allow(dead_code, reason = "only schedules need these"))]

mod change;
pub(crate) mod declared;

use std::sync::Arc;
use std::time::SystemTime;

use tokio_postgres::types::Json as AsJson;

use self::declared::FleetState;
use crate::error::Error;
use crate::features::schedule::occurrences::{FormerTimes, Timing};
use crate::features::schedule::{Overlap, Rule, Schedule, ScheduleInfo};
use crate::job::id::JobId;
use crate::job::submit::NewJob;
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::time;

pub(crate) use change::ChangeSchedule;
pub(crate) use declared::{AnnounceSchedules, ChangeDeclared, FindDeclared};

/// Asks which schedules are due.
#[derive(Clone, Debug)]
pub(crate) struct FindDueSchedules {
    pub(crate) worker: Arc<str>,
    pub(crate) most: i32,
    /// Names to leave alone.
    pub(crate) skip: Vec<String>,
    /// The declared schedules whose jobs this worker stores.
    pub(crate) served: Vec<String>,
}

/// Schedules whose next job is due, or whose next time has to be calculated.
#[derive(Clone, Debug)]
pub(crate) struct DueSchedules {
    pub(crate) due: Vec<DueSchedule>,
    /// By the server's clock.
    pub(crate) at: SystemTime,
    /// Seconds until the next one of the others is due.
    pub(crate) next_in: Option<f64>,
    pub(crate) state: FleetState,
}

#[derive(Clone, Debug)]
pub(crate) struct DueSchedule {
    pub(crate) name: String,
    /// An error says what is wrong with the row.
    pub(crate) rule: Result<Rule, String>,
    /// Its jobs have a dedup key.
    pub(crate) merges: bool,
    pub(crate) timing: Timing,
}

impl Operation for FindDueSchedules {
    type Output = DueSchedules;
    const TEXT: Text = sql!("due_schedules");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(self.most), param(&self.skip), param(&self.served)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let first = rows.first().ok_or_else(|| ReadError::new("no row"))?;
        let (at, next_in) = (get(first, "at")?, wait(first, "next_in")?);
        let named = |row: &&Row| !matches!(get::<Option<String>>(row, "name"), Ok(None));
        let due = rows.iter().filter(named).map(due_schedule).collect::<Result<_, _>>()?;
        Ok(DueSchedules { due, at, next_in, state: FleetState::read(first)? })
    }

    fn server_time(due: &Self::Output) -> Option<SystemTime> {
        Some(due.at)
    }
}

fn due_schedule(row: &Row) -> Result<DueSchedule, ReadError> {
    let merges = get::<Option<String>>(row, "dedup_key")?.is_some();
    Ok(DueSchedule { name: get(row, "name")?, rule: rule(row)?, merges, timing: timing(row)? })
}

fn timing(row: &Row) -> Result<Timing, ReadError> {
    let (times, from): (Option<String>, Option<SystemTime>) = (get(row, "former_times")?, get(row, "former_from")?);
    let gap_from = get(row, "gap_from")?;
    let former = times.zip(from).map(|(times, from)| FormerTimes { times, from, gap_from });
    let (next_at, last_at) = (get(row, "next_at")?, get(row, "last_at")?);
    Ok(Timing { counts_from: get(row, "counts_from")?, next_at, last_at, former })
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
    /// It only counts if the code of a worker declares the schedule.
    pub(crate) revision: u32,
}

/// The error of the schedule's task.
impl TryFrom<Schedule> for NewSchedule {
    type Error = Error;

    fn try_from(schedule: Schedule) -> Result<Self, Error> {
        let Schedule { name, rule, short_form, revision, job } = schedule;
        let job = job.map_err(|(kind, problem)| Error::new(kind, problem))?;
        Ok(Self { job, name, rule, short_form, revision })
    }
}

/// Stores a schedule for an operator.
#[derive(Clone, Debug)]
pub(crate) struct SetSchedule(pub(crate) NewSchedule);

impl Operation for SetSchedule {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("set_schedule");
    const DOING: &'static str = "storing a schedule";
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let NewSchedule { name, rule, short_form, job, .. } = &self.0;
        let params = vec![
            param(&**name),
            param(&*job.kind),
            param(AsJson(&*job.payload)),
            param(job.priority.code()),
            param(job.dedup_key.as_deref()),
            param(job.trace.as_deref()),
            param(job.start_within.map(seconds)),
            param(&*rule.times),
            param(&*rule.zone),
            param(rule.missed.to_string()),
            param(rule.overlap == Overlap::Allow),
            param(job.lane.as_deref()),
            param(short_form.as_ref().map(|it| &*it.times)),
            param(short_form.as_ref().map(|it| &*it.zone)),
        ];
        vec![free_name(name), Command::new(Self::TEXT, params)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(!rows.is_empty())
    }
}

fn free_name(name: &str) -> Command<'_> {
    Command::new(sql!("free_schedule_name"), vec![param(name)])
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
    let timing = timing(row)?;
    let mut next_at = timing.next_at;
    let is_over = get::<Option<bool>>(row, "is_over")?;
    if paused_at.is_none() && (is_over.is_none() || timing.former.is_some()) {
        // No worker has calculated it yet.
        match rule.as_ref().map_err(String::clone).and_then(Rule::timetable) {
            Ok(timetable) => next_at = timing.next(&timetable),
            Err(why) => problem = problem.or(Some(why)),
        }
    }
    if get(row, "is_passed_over")? {
        problem = problem.or_else(|| Some("its time has come, but no running worker declares it".to_owned()));
    }
    let skips_for = get::<Option<i64>>(row, "skips_for")?.map(JobId);
    let until = if overlap(row)? == Overlap::Skip { "ended" } else { "started" };
    let problem =
        problem.or_else(|| skips_for.map(|job| format!("it skips its occurrences until job {job} has {until}")));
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
        skips_for,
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
