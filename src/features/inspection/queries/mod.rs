//! The statements of inspection. They only read, and each has a bound.

use std::collections::BTreeMap;

use super::child::{CHILDREN_OF_A_STEP, ChildSpan, STEPS_WITH_CHILDREN};
use super::failures::{FailureGroup, Failures};
use super::scheduled::ScheduledCounts;
use super::timeline::{ChildCounts, EXAMINED_CHILDREN, Entry};
use crate::features::admin::queries::find::FoundJobs;
use crate::job::error_pattern::{READ, pattern};
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::policy::DEFAULT_BACKSTOP;
use crate::sql::prelude::*;
use crate::sql::rows::waits;

#[derive(Clone, Debug)]
pub(crate) struct ListFailures {
    /// It reads this many of the newest rows of each part.
    pub(crate) most: i32,
    /// It takes a sample among so many older rows of each unfinished part.
    pub(crate) older: i32,
    pub(crate) older_dead: i32,
}

impl Operation for ListFailures {
    type Output = Failures;
    const TEXT: Text = sql!("failures");
    const DOING: &'static str = "listing failures";

    fn params(&self) -> Vec<Param<'_>> {
        let length = i32::try_from(READ).unwrap_or(i32::MAX);
        vec![param(self.most), param(length), param(self.older), param(self.older_dead)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let (mut groups, mut is_complete, mut has_all_retrying) = (Vec::new(), true, true);
        for row in rows {
            let (is_exact, is_dead): (bool, bool) = (get(row, "is_exact")?, get(row, "is_dead")?);
            has_all_retrying &= is_exact || is_dead;
            is_complete &= is_exact;
            let Some(error) = get::<Option<String>>(row, "error")? else { continue };
            let (jobs, weight) = (count(row, "jobs")?, count(row, "weight")?);
            groups.push(FailureGroup {
                kind: get(row, "kind")?,
                is_dead,
                pattern: pattern(&error),
                jobs,
                is_exact,
                weight: jobs.saturating_mul(weight),
                is_covered: get(row, "is_covered")?,
                newest: JobId(get(row, "newest")?),
                error,
                lanes: get::<Vec<String>>(row, "lanes")?.into_iter().map(|lane| (lane, weight)).collect(),
                at: get(row, "at")?,
            });
        }
        Ok(Failures::new(groups, is_complete, has_all_retrying))
    }
}

/// The pending jobs that have been due longest.
#[derive(Clone, Debug)]
pub(crate) struct FindOldestDue {
    pub(crate) kind: Option<String>,
    pub(crate) most: i32,
}

impl Operation for FindOldestDue {
    type Output = Vec<i64>;
    const TEXT: Text = sql!("oldest_due");
    const DOING: &'static str = "listing the oldest due jobs";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.kind), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}

/// The jobs that an index finds.
#[derive(Clone, Debug)]
pub(crate) struct LookUp {
    pub(crate) id: Option<i64>,
    pub(crate) key: String,
}

impl Operation for LookUp {
    type Output = Vec<i64>;
    const TEXT: Text = sql!("look_up");
    const DOING: &'static str = SearchJobs::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.id), param(&self.key)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct SearchJobs {
    pub(crate) regex: String,
    pub(crate) in_payloads: bool,
    pub(crate) in_traces: bool,
    pub(crate) below: i64,
    pub(crate) look: i32,
    pub(crate) bytes: i64,
    pub(crate) most: i32,
}

impl Operation for SearchJobs {
    type Output = FoundJobs;
    const TEXT: Text = sql!("search");
    const DOING: &'static str = "searching jobs";

    fn params(&self) -> Vec<Param<'_>> {
        let Self { regex, in_payloads, in_traces, below, look, bytes, most } = self;
        vec![
            param(regex),
            param(*in_payloads),
            param(*below),
            param(*look),
            param(*bytes),
            param(*most),
            param(*in_traces),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        FoundJobs::read(rows, |_| true)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ReadTimeline {
    pub(crate) job: i64,
    pub(crate) from: i64,
    pub(crate) most: i32,
}

impl Operation for ReadTimeline {
    type Output = Vec<Entry>;
    const TEXT: Text = sql!("timeline");
    const DOING: &'static str = "reading a timeline";

    fn params(&self) -> Vec<Param<'_>> {
        vec![
            param(self.job),
            param(self.from),
            param(self.most),
            param(DEFAULT_BACKSTOP.and_then(|most| i32::try_from(most).ok())),
            param(STEPS_WITH_CHILDREN),
            param(CHILDREN_OF_A_STEP),
        ]
    }

    /// Leaves out an entry that a person has spoilt, as the journal does.
    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(rows.iter().filter_map(|row| entry(row).ok()).collect())
    }
}

fn entry(row: &Row) -> Result<Entry, ReadError> {
    let event = |code| JournalEvent::from_code(code).ok_or_else(|| ReadError::new(format!("event is {code}")));
    Ok(Entry {
        entry: get(row, "entry")?,
        run_count: unsigned(row, "run_no")?,
        event: get::<Option<i16>>(row, "event")?.map(event).transpose()?,
        at: get(row, "at")?,
        claimed_by: get(row, "claimed_by")?,
        note: get(row, "note")?,
        result: get(row, "result")?,
        waits: waits(row, None)?,
        part_of: get(row, "part_of")?,
        error: get(row, "error")?,
        failed_step: get(row, "failed_step")?,
        mark: get::<Option<&str>>(row, "mark")?.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default(),
        is_forgotten: get(row, "is_forgotten")?,
        step_began: get(row, "step_began")?,
        is_too_late: get(row, "is_too_late")?,
        ended_as: get::<Option<i16>>(row, "ended_as")?.map(event).transpose()?,
        run_began: get(row, "run_began")?,
        wait_ended: get(row, "wait_ended")?,
        still_waits: get(row, "still_waits")?,
        most_attempts: get::<Option<i32>>(row, "most_attempts")?.and_then(|most| most.try_into().ok()),
        attempt: get::<Option<&str>>(row, "attempt")?.and_then(|number| number.parse().ok()),
        children: get::<Option<&str>>(row, "children")?.map(ChildSpan::all_of).unwrap_or_default(),
    })
}

#[derive(Clone, Debug)]
pub(crate) struct CountChildren {
    pub(crate) job: i64,
    pub(crate) most: i32,
}

impl Operation for CountChildren {
    type Output = ChildCounts;
    const TEXT: Text = sql!("count_children");
    const DOING: &'static str = ReadTimeline::DOING;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.job), param(self.most), param(i32::from(EXAMINED_CHILDREN))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(ChildCounts {
            total: count(row, "total")?,
            unfinished: count(row, "unfinished")?,
            completed: count(row, "completed")?,
            dead: count(row, "dead")?,
            cancelled: count(row, "cancelled")?,
            retrying: count(row, "retrying")?,
            cooling_down: count(row, "cooling_down")?,
            cools_until: get(row, "cools_until")?,
            is_exact: get(row, "is_exact")?,
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct CountScheduled {
    pub(crate) most: i32,
    pub(crate) journals: i32,
}

impl Operation for CountScheduled {
    type Output = BTreeMap<String, ScheduledCounts>;
    const TEXT: Text = sql!("count_scheduled");
    const DOING: &'static str = "counting scheduled jobs";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.most), param(self.journals)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut kinds = BTreeMap::new();
        for row in rows {
            let counts = ScheduledCounts {
                delayed: count(row, "delayed")?,
                retrying: count(row, "retrying")?,
                sleeping: count(row, "sleeping")?,
                waiting: count(row, "waiting")?,
                is_exact: get(row, "is_exact")?,
            };
            kinds.insert(get(row, "kind")?, counts);
        }
        Ok(kinds)
    }
}
