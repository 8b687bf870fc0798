//! Limits: storing, listing and removing them.

pub(crate) mod order;

use std::time::Duration;

use crate::job::limits::{Limits, LimitsInfo, OnDead, Rate};
use crate::job::stats::LaneStats;
use crate::sql::prelude::*;
use crate::sql::text::with_part;
use crate::time;

/// Stores limits for an operator.
#[derive(Clone, Debug)]
pub(crate) struct SetLimits {
    pub(crate) kind: String,
    /// Empty for the limits of the kind.
    pub(crate) lane: String,
    pub(crate) limits: Limits,
    /// Earlier overrides are dropped, even those that it does not name.
    pub(crate) replaces: bool,
}

impl Operation for SetLimits {
    type Output = ();
    const TEXT: Text = sql!("set_limits");
    const DOING: &'static str = "storing limits";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let limits = &self.limits;
        let mut params = vec![param(&*self.kind), param(&*self.lane), param(self.replaces)];
        params.extend([limits.per_lane, limits.in_all].map(|jobs| param(jobs.map(number))));
        for rate in [limits.rate_per_lane, limits.rate_in_all] {
            params.push(param(rate.map(|it| number(it.starts))));
            params.push(param(rate.map(|it| it.period.as_secs_f64())));
            params.push(param(rate.map(|it| number(it.burst))));
        }
        params.push(param(limits.named_order()));
        params.push(param(limits.named_on_dead().map(|it| it == OnDead::Stop)));
        params
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

fn number(number: u32) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}

/// The columns of declared limits, as parameters.
pub(crate) fn limit_columns<'a>(rows: &[&'a Limits]) -> [Param<'a>; 10] {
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
        column(rows, |it| it.stops_at_dead_job()),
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
    const TEXT: Text = Text::new("list_limits", || with_info(include_str!("list_limits.sql")));
    const DOING: &'static str = "listing limits";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        all_info(rows)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LimitsFor {
    pub(crate) kind: String,
    pub(crate) lane: String,
}

impl Operation for LimitsFor {
    type Output = Vec<LimitsInfo>;
    const TEXT: Text = Text::new("limits_for", || with_info(include_str!("limits_for.sql")));
    const DOING: &'static str = "reading limits";

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.kind), param(&*self.lane)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        all_info(rows)
    }
}

fn with_info(template: &str) -> String {
    with_part(template, "{limits_info}", include_str!("parts/limits_info.sql"))
}

/// Reads the columns for concurrency and rates whose names begin with this prefix.
fn read_numbers(row: &Row, prefix: &str) -> Result<Limits, ReadError> {
    let number = |name: &str| -> Result<_, ReadError> {
        Ok(get::<Option<i32>>(row, &format!("{prefix}{name}"))?.map(|number| number.max(0).unsigned_abs()))
    };
    let rate = |starts, period, burst| -> Result<_, ReadError> {
        let period: Option<Duration> = get::<Option<f64>>(row, &format!("{prefix}{period}"))?.map(time::seconds);
        let burst = number(burst)?.unwrap_or(1).max(1);
        Ok(number(starts)?.zip(period).map(|(starts, period)| Rate { starts, period, burst }))
    };
    Ok(Limits {
        per_lane: number("per_lane")?,
        in_all: number("in_all")?,
        rate_per_lane: rate("lane_starts", "lane_period", "lane_burst")?,
        rate_in_all: rate("kind_starts", "kind_period", "kind_burst")?,
        ..Limits::none()
    })
}

/// Reads the limits that apply to a kind, or that a worker declares.
pub(crate) fn read_limits(row: &Row) -> Result<Limits, ReadError> {
    let limits = read_numbers(row, "")?;
    let on_dead = if get(row, "stops")? { OnDead::Stop } else { OnDead::GoOn };
    Ok(if get(row, "ordered")? { limits.ordered().on_dead(on_dead) } else { limits })
}

fn read_overrides(row: &Row) -> Result<Limits, ReadError> {
    let limits = read_numbers(row, "set_")?;
    let limits = match get(row, "set_ordered")? {
        Some(true) => limits.ordered(),
        Some(false) => limits.unordered(),
        None => limits,
    };
    Ok(match get(row, "set_stops")? {
        Some(true) => limits.on_dead(OnDead::Stop),
        Some(false) => limits.on_dead(OnDead::GoOn),
        None => limits,
    })
}

/// The row of a kind comes before those of its lanes, which get from it what they don't name.
fn all_info(rows: &[Row]) -> Result<Vec<LimitsInfo>, ReadError> {
    let mut all: Vec<LimitsInfo> = each(rows, info)?;
    for of_kind in all.chunk_by_mut(|one, other| one.kind == other.kind) {
        let inherited = of_kind.first().filter(|it| it.lane.is_none()).map(|it| it.limits.clone()).unwrap_or_default();
        for lane in of_kind.iter_mut().filter(|it| it.lane.is_some()) {
            lane.limits.per_lane = lane.overrides.per_lane.or(inherited.per_lane);
            lane.limits.rate_per_lane = lane.overrides.rate_per_lane.or(inherited.rate_per_lane);
        }
    }
    Ok(all)
}

fn info(row: &Row) -> Result<LimitsInfo, ReadError> {
    let (lane, declared): (String, bool) = (get(row, "lane")?, get(row, "declared")?);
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
        overrides: if declared { Limits::none() } else { read_overrides(row)? },
        other_rates_per_lane: rates("other_lane_starts", "other_lane_periods")?,
        other_rates_in_all: rates("other_kind_starts", "other_kind_periods")?,
        declared,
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
                stopped_by: get::<Option<i64>>(row, "stopped_by")?.map(Into::into),
                is_sampled: get(row, "is_sampled")?,
                has_all_retrying: get(row, "has_all_retrying")?,
            })
        })
    }
}

#[cfg(test)]
mod tests;
