//! Limits: storing, listing and removing them.

pub(crate) mod missing;

use std::time::Duration;

use crate::job::limits::{Limits, LimitsInfo, OnDead, Rate};
use crate::job::stats::LaneStats;
use crate::sql::prelude::*;
use crate::time;

/// Stores limits for an operator.
#[derive(Clone, Debug)]
pub(crate) struct SetLimits {
    pub(crate) kind: String,
    /// Empty for the limits of the kind.
    pub(crate) lane: String,
    pub(crate) limits: Limits,
}

impl Operation for SetLimits {
    type Output = ();
    const TEXT: Text = sql!("set_limits");
    const DOING: &'static str = "storing limits";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        [param(&*self.kind), param(&*self.lane)].into_iter().chain(limit_columns(&[&self.limits])).collect()
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

/// The columns of limits, as parameters of each statement that stores some.
pub(crate) fn limit_columns<'a>(rows: &[&'a Limits]) -> [Param<'a>; 10] {
    let number = |number: u32| i32::try_from(number).unwrap_or(i32::MAX);
    let starts = |rate: Option<Rate>| rate.map(|it| number(it.starts));
    let period = |rate: Option<Rate>| rate.map(|it| it.period.as_secs_f64());
    let burst = |rate: Option<Rate>| rate.map_or(1, |it| number(it.burst));
    [
        column(rows, |it| it.per_lane.map(number)),
        column(rows, |it| it.in_all.map(number)),
        column(rows, |it| starts(it.rate_per_lane)),
        column(rows, |it| period(it.rate_per_lane)),
        column(rows, |it| burst(it.rate_per_lane)),
        column(rows, |it| starts(it.rate_in_all)),
        column(rows, |it| period(it.rate_in_all)),
        column(rows, |it| burst(it.rate_in_all)),
        column(rows, |it| it.ordered),
        column(rows, |it| it.on_dead == OnDead::Stop),
    ]
}

/// Removes what an operator has set. Those in the code then count again.
#[derive(Clone, Debug)]
pub(crate) struct ResetLimits {
    pub(crate) kind: String,
    pub(crate) lane: String,
}

impl Operation for ResetLimits {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("reset_limits");
    const DOING: &'static str = "removing limits";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.kind), param(&*self.lane)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListLimits;

impl Operation for ListLimits {
    type Output = Vec<LimitsInfo>;
    const TEXT: Text = sql!("list_limits");
    const DOING: &'static str = "listing limits";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, info)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LimitsFor {
    pub(crate) kind: String,
    pub(crate) lane: String,
}

impl Operation for LimitsFor {
    type Output = Vec<LimitsInfo>;
    const TEXT: Text = sql!("limits_for");
    const DOING: &'static str = "reading limits";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.kind), param(&*self.lane)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, info)
    }
}

pub(crate) fn read_limits(row: &Row) -> Result<Limits, ReadError> {
    let number = |name| Ok(get::<Option<i32>>(row, name)?.map(|number| number.max(0).unsigned_abs()));
    let rate = |starts, period, burst| -> Result<_, ReadError> {
        let period: Option<Duration> = get::<Option<f64>>(row, period)?.map(time::seconds);
        let burst = get::<i32>(row, burst)?.max(1).unsigned_abs();
        Ok(number(starts)?.zip(period).map(|(starts, period)| Rate { starts, period, burst }))
    };
    Ok(Limits {
        per_lane: number("per_lane")?,
        in_all: number("in_all")?,
        rate_per_lane: rate("lane_starts", "lane_period", "lane_burst")?,
        rate_in_all: rate("kind_starts", "kind_period", "kind_burst")?,
        ordered: get(row, "ordered")?,
        on_dead: if get(row, "stops")? { OnDead::Stop } else { OnDead::GoOn },
        ..Limits::none()
    })
}

fn info(row: &Row) -> Result<LimitsInfo, ReadError> {
    let lane: String = get(row, "lane")?;
    let rates = |starts, periods| -> Result<_, ReadError> {
        let rate = |(starts, period): (i32, f64)| Rate {
            starts: starts.unsigned_abs(),
            period: time::seconds(period),
            burst: 1,
        };
        Ok(get::<Vec<i32>>(row, starts)?.into_iter().zip(get::<Vec<f64>>(row, periods)?).map(rate).collect())
    };
    Ok(LimitsInfo {
        kind: get(row, "kind")?,
        lane: Some(lane).filter(|lane| !lane.is_empty()),
        limits: read_limits(row)?,
        other_rates_per_lane: rates("other_lane_starts", "other_lane_periods")?,
        other_rates_in_all: rates("other_kind_starts", "other_kind_periods")?,
        declared: get(row, "declared")?,
        changed_at: get(row, "changed_at")?,
    })
}

/// Lets a lane go on that a dead job has stopped.
#[derive(Clone, Debug)]
pub(crate) struct ResumeLane {
    pub(crate) kind: String,
    pub(crate) lane: String,
}

impl Operation for ResumeLane {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("resume_lane");
    const DOING: &'static str = "resuming a lane";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.kind), param(&*self.lane)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }

    /// Even if nothing has changed: an earlier call may have done it and lost its reply.
    fn announce(&self, _: &Self::Output, notifications: &mut PendingNotifications) {
        notifications.add_job(&self.kind, 0.0);
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListLanes;

impl Operation for ListLanes {
    type Output = Vec<LaneStats>;
    const TEXT: Text = sql!("lanes");
    const DOING: &'static str = "listing lanes";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| {
            Ok(LaneStats {
                kind: get(row, "kind")?,
                lane: get(row, "lane")?,
                ready: count(row, "ready")?,
                claimed: count(row, "claimed")?,
                retrying: count(row, "retrying")?,
                oldest_ready: get::<Option<f64>>(row, "waits")?.map(time::seconds),
            })
        })
    }
}

#[cfg(test)]
mod tests;
