//! The statements of an erasure. Each may be sent again.

use std::ops::Range;

use super::erased::Leftover;
use crate::job::id::JobId;
use crate::sql::prelude::*;

const DOING: &str = "erasing a lane";

/// A lane of some kinds. Without kinds, it is that of all.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) lane: String,
    pub(crate) kinds: Vec<String>,
}

impl Target {
    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.lane), param(&self.kinds)]
    }
}

/// The newest jobs of a lane in a range of IDs.
#[derive(Clone, Debug)]
pub(crate) struct FindOfLane {
    pub(crate) target: Target,
    pub(crate) ids: Range<i64>,
    /// Also finished and deleted jobs.
    pub(crate) with_history: bool,
    /// How many rows of each table to read.
    pub(crate) look: i32,
    /// How many jobs to return.
    pub(crate) most: i32,
}

#[derive(Debug, Default)]
pub(crate) struct FoundOfLane {
    /// Highest ID first.
    pub(crate) jobs: Vec<OfLane>,
    /// Jobs below this ID were not read. `None` means that there are none.
    pub(crate) lower_bound: Option<i64>,
    /// Bounds for the IDs of all jobs, if the range had no end.
    pub(crate) ids: Option<(i64, i64)>,
    /// The shared lanes of other jobs that end in the lane's name.
    pub(crate) namesakes: Vec<String>,
}

/// A job that belongs to the lane.
#[derive(Debug)]
pub(crate) struct OfLane {
    pub(crate) id: i64,
    /// `None` means that the job is deleted, but has left a once key or output.
    pub(crate) kind: Option<String>,
    pub(crate) is_unfinished: bool,
    pub(crate) once_keys: u64,
    /// An ancestor that does not belong to the lane, and has not completed. Cancelling or deleting this job could make it fail, and
    /// with it the work for other lanes.
    pub(crate) needed_by: Option<JobId>,
}

impl Operation for FindOfLane {
    type Output = FoundOfLane;
    const TEXT: Text = sql!("find_of_lane");
    const DOING: &'static str = DOING;

    fn params(&self) -> Vec<Param<'_>> {
        let mut params = self.target.params();
        params.extend([
            param(self.ids.start),
            param(self.ids.end),
            param(self.with_history),
            param(self.look),
            param(self.most),
        ]);
        params
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut found = FoundOfLane::default();
        for row in rows {
            found.lower_bound = get(row, "floor")?;
            found.ids = get::<Option<i64>>(row, "lowest")?.zip(get(row, "highest")?);
            found.namesakes = get(row, "namesakes")?;
            let Some(id) = get(row, "id")? else { continue };
            found.jobs.push(OfLane {
                id,
                kind: get(row, "kind")?,
                is_unfinished: get(row, "is_unfinished")?,
                once_keys: count(row, "once_keys")?,
                needed_by: get::<Option<i64>>(row, "needed_by")?.map(JobId),
            });
        }
        Ok(found)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct EraseJobs(pub(crate) Vec<i64>);

/// What has become of a job.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// Without a kind, the job itself was gone before.
    Gone {
        kind: Option<String>,
        once_keys: u64,
    },
    Left(Leftover),
}

impl Operation for EraseJobs {
    type Output = Vec<(i64, Fate)>;
    const TEXT: Text = sql!("erase_jobs");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            let job = JobId(get(row, "job")?);
            let fate = match get::<i16>(row, "answer")? {
                code::erase::GONE => Fate::Gone { kind: get(row, "kind")?, once_keys: count(row, "once_keys")? },
                code::erase::RUNNING if get(row, "has_expired")? => Fate::Left(Leftover::LeaseExpired(job)),
                code::erase::RUNNING => Fate::Left(Leftover::Running(job)),
                code::erase::LOCKED => Fate::Left(Leftover::Locked(job)),
                code::erase::NEEDED_BY_PARENT => {
                    Fate::Left(Leftover::NeededByParent { job, parent: JobId(get(row, "parent")?) })
                }
                code::erase::HAS_CHILDREN => Fate::Left(Leftover::ParentOfLeftover(job)),
                other => return Err(ReadError::new(format!("answer {other} of erasing"))),
            };
            Ok((job.get(), fate))
        })
    }

    fn is_batch(&self) -> bool {
        true
    }
}

/// What a lane has, or had, besides its jobs.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct RuleCounts {
    pub(crate) schedules: u64,
    /// The names of those schedules that code declares.
    pub(crate) declared: Vec<String>,
    pub(crate) limits: u64,
    pub(crate) cooldowns: u64,
}

impl RuleCounts {
    fn read(row: &Row) -> Result<Self, ReadError> {
        Ok(Self {
            schedules: count(row, "schedules")?,
            declared: get(row, "declared")?,
            limits: count(row, "limits")?,
            cooldowns: count(row, "cooldowns")?,
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LaneRules(pub(crate) Target);

impl Operation for LaneRules {
    type Output = RuleCounts;
    const TEXT: Text = sql!("lane_rules");
    const DOING: &'static str = DOING;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        RuleCounts::read(only(rows)?)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct EraseSchedules(pub(crate) Target);

impl Operation for EraseSchedules {
    type Output = RuleCounts;
    const TEXT: Text = sql!("erase_schedules");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        RuleCounts::read(only(rows)?)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ForgetLane(pub(crate) Target);

impl Operation for ForgetLane {
    type Output = RuleCounts;
    const TEXT: Text = sql!("forget_lane");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        RuleCounts::read(only(rows)?)
    }
}

/// Keeps the jobs of a lane from starting, for a minute.
#[derive(Clone, Debug)]
pub(crate) struct HoldLane(pub(crate) Target);

impl Operation for HoldLane {
    type Output = ();
    const TEXT: Text = sql!("hold_lane");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

/// Undoes [`HoldLane`].
#[derive(Clone, Debug)]
pub(crate) struct ReleaseLane(pub(crate) Target);

impl Operation for ReleaseLane {
    type Output = ();
    const TEXT: Text = sql!("release_lane");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

/// The shared lanes with schedules or limits that end in a lane's name.
#[derive(Clone, Debug)]
pub(crate) struct SharedNamesakes(pub(crate) Target);

impl Operation for SharedNamesakes {
    type Output = Vec<String>;
    const TEXT: Text = sql!("shared_namesakes");
    const DOING: &'static str = DOING;

    fn params(&self) -> Vec<Param<'_>> {
        self.0.params()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "lane"))
    }
}

/// Lets the earlier jobs of these jobs' chains belong to their lane, if they have none.
#[derive(Clone, Debug)]
pub(crate) struct MarkPredecessors {
    pub(crate) jobs: Vec<i64>,
    pub(crate) lane: String,
    pub(crate) most: i32,
}

impl Operation for MarkPredecessors {
    /// How many jobs it has marked.
    type Output = u64;
    const TEXT: Text = sql!("mark_predecessors");
    const DOING: &'static str = DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&self.jobs), param(&self.lane), param(self.most)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        count(only(rows)?, "marked")
    }
}
