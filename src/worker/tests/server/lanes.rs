//! The room of lanes and kinds under their limits.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::job::limits::{Limits, Rate};
use crate::worker::queries::any_startable::AnyStartable;

use super::{Row, Server, State};

/// The kind and lane of limits, of a count or of a rate. The lane is empty for those of a kind.
type LaneKey = (String, String);

#[derive(Debug, Default)]
pub(crate) struct LanesModel {
    pub(crate) limits: BTreeMap<LaneKey, Limits>,
    /// When the next job may start under a rate.
    next_start: BTreeMap<LaneKey, Duration>,
    /// By kind: the lane that has had the last turn.
    reached: BTreeMap<String, String>,
}

/// Like the result of the SQL function `room_of`.
pub(super) struct Room {
    pub(super) permits: usize,
    starts: usize,
    /// When the rate allows a start again, if only that is lacking.
    pub(super) opens_at: Option<Duration>,
}

impl Room {
    pub(super) fn jobs(&self) -> usize {
        self.permits.min(self.starts)
    }
}

fn gap(rate: Rate) -> Duration {
    rate.period / (rate.starts - rate.burst + 1)
}

impl Server {
    pub(crate) fn set_limits(&mut self, kind: &str, limits: Limits) {
        self.lanes.limits.insert((kind.to_owned(), String::new()), limits);
    }

    /// The running jobs of a kind, or of one of its lanes.
    pub(crate) fn running_in(&self, kind: &str, lane: Option<&str>) -> usize {
        let counts = |row: &&Row| {
            let in_lane = lane.is_none_or(|lane| row.lane.as_deref() == Some(lane));
            row.is_claimed() && in_lane && (row.kind == kind || lane.is_some_and(|lane| lane.starts_with('/')))
        };
        self.live.loose().map(|(_, row)| row).filter(counts).count()
    }

    /// How many jobs may start under a rate, and when the next one may.
    fn starts_left(&self, lane_key: &LaneKey, rate: Option<Rate>) -> (usize, Option<Duration>) {
        let Some(rate) = rate else { return (usize::MAX, None) };
        let next = self.lanes.next_start.get(lane_key).copied().unwrap_or_default();
        let due = (0..rate.burst).filter(|nth| next + gap(rate) * *nth <= self.now + gap(rate) * (rate.burst - 1));
        let left = due.count();
        (left, (left == 0).then(|| next.saturating_sub(gap(rate) * (rate.burst - 1))))
    }

    fn limits_of(&self, kind: &str, lane: &str) -> Option<&Limits> {
        [lane, ""].into_iter().find_map(|lane| self.lanes.limits.get(&(kind.to_owned(), lane.to_owned())))
    }

    fn is_ordered(&self, kind: &str) -> bool {
        self.limits_of(kind, "").is_some_and(|limits| limits.ordered)
    }

    /// The room of a lane, or with the empty lane that of the whole kind.
    pub(super) fn room(&self, kind: &str, lane: &str) -> Room {
        let Some(limits) = self.limits_of(kind, lane) else {
            return Room { permits: usize::MAX, starts: usize::MAX, opens_at: None };
        };
        let (most, rate) = match lane {
            "" => (limits.in_all, limits.rate_in_all),
            _ if self.is_ordered(kind) => (Some((!self.waits_for_retry(kind, lane)).into()), limits.rate_per_lane),
            _ => (limits.per_lane, limits.rate_per_lane),
        };
        let running = || self.running_in(kind, Some(lane).filter(|lane| !lane.is_empty()));
        let permits = most.map_or(usize::MAX, |most| (most as usize).saturating_sub(running()));
        let (starts, next) = self.starts_left(&(kind.to_owned(), lane.to_owned()), rate);
        Room { permits, starts, opens_at: next.filter(|_| permits > 0) }
    }

    fn waits_for_retry(&self, kind: &str, lane: &str) -> bool {
        let retries = |row: &Row| row.state == State::Scheduled && row.run_count > 0 && row.lane() == lane;
        self.live.loose().any(|(_, row)| retries(row) && row.kind == kind)
    }

    /// True if the lane of a job has room for it, beside the jobs that the same claim starts.
    pub(super) fn fits_lane(&self, row: &Row, starting: &[i64]) -> bool {
        let room = if row.lane().is_empty() { usize::MAX } else { self.room(row.kind, row.lane()).jobs() };
        room > starting.len() || room > starting.iter().filter(|id| self.live[*id].is_in(row.kind, row.lane())).count()
    }

    /// False if its lane is ordered, and another ready job has to start before it.
    pub(super) fn is_next(&self, id: i64, row: &Row) -> bool {
        let is_later = |(other, it): (i64, &Row)| it.lane != row.lane || (row.created, id) <= (it.created, other);
        row.lane().is_empty() || !self.is_ordered(row.kind) || self.ready(row.kind, 0, &[]).all(is_later)
    }

    pub(super) fn has_had_turn(&self, row: &Row) -> bool {
        self.lanes.reached.get(row.kind).is_some_and(|last| row.lane() <= last.as_str())
    }

    pub(super) fn gap_of_kind(&self, kind: &str) -> Option<Duration> {
        self.limits_of(kind, "")?.rate_in_all.map(gap)
    }

    pub(crate) fn any_startable(&self, search: &AnyStartable) -> bool {
        self.live.iter().any(|(id, row)| {
            let is_due = row.state == State::Ready || row.state == State::Scheduled && row.visible <= self.now;
            let is_wanted = search.kinds.contains(&row.kind) && self.is_open(row.kind) && !search.skip.contains(id);
            is_due && is_wanted && ["", row.lane()].into_iter().all(|lane| self.room(row.kind, lane).jobs() > 0)
        })
    }

    pub(super) fn has_rate_or_order(&self, kind: &str) -> bool {
        let mut limits = self.lanes.limits.iter().filter(|((of, _), _)| of == kind);
        limits.any(|(_, it)| it.ordered || it.rate_per_lane.is_some() || it.rate_in_all.is_some())
    }

    /// A job of this kind and lane starts now.
    pub(super) fn count_start(&mut self, kind: &str, lane: &str) {
        if !lane.is_empty() {
            self.lanes.reached.insert(kind.to_owned(), lane.to_owned());
        }
        for of in [lane, ""] {
            let own = (kind.to_owned(), of.to_owned());
            let limits =
                self.lanes.limits.get(&own).or_else(|| self.lanes.limits.get(&(kind.to_owned(), String::new())));
            let rate = limits.and_then(|it| if of.is_empty() { it.rate_in_all } else { it.rate_per_lane });
            if let Some(rate) = rate {
                let next = self.lanes.next_start.entry(own).or_default();
                *next = (*next).max(self.now) + gap(rate);
            }
            if lane.is_empty() {
                return;
            }
        }
    }
}
