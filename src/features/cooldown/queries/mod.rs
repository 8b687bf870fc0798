//! Cooldowns: storing, listing and lifting them.

use std::sync::Arc;

use crate::error::Error;
use crate::job::cooldown::NewCooldown;
use crate::job::id::RunId;
use crate::job::lane::Lane;
use crate::job::stats::Cooldown;
use crate::job::task::check_kind;
use crate::sql::notification::ALL;
use crate::sql::prelude::*;

#[derive(Clone, Debug)]
pub(crate) struct CoolDown {
    pub(crate) worker: Arc<str>,
    /// With the run that has asked. `None` if the job was deleted when that run completed it.
    pub(crate) rows: Vec<(Option<RunId>, NewCooldown)>,
}

impl Operation for CoolDown {
    /// For each row, `true` means that it was stored.
    type Output = Vec<bool>;
    const TEXT: Text = sql!("cool_down");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let rows = Vec::from_iter(&self.rows);
        vec![
            column(&rows, |(_, it)| it.kind),
            column(&rows, |(_, it)| it.lane.as_deref()),
            column(&rows, |(_, it)| seconds(it.time.as_secs_f64())),
            param(&*self.worker),
            column(&rows, |(id, _)| id.map(|id| id.job)),
            column(&rows, |(id, _)| id.map(|id| id.run)),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "is_stored"))
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LiftCooldown {
    /// Empty for a shared lane.
    kind: String,
    lane: Option<String>,
}

impl LiftCooldown {
    pub(crate) fn new(kind: &str, lane: Option<&str>) -> Result<Self, Error> {
        // A shared lane is stored without a kind.
        let is_shared = lane.is_some_and(|lane| lane.starts_with('/'));
        if !(is_shared && kind.is_empty()) {
            check_kind(kind)?;
        }
        let lane = lane.map(|lane| Lane::from(lane).checked(kind)).transpose()?;
        Ok(Self { kind: if is_shared { String::new() } else { kind.to_owned() }, lane })
    }
}

impl Operation for LiftCooldown {
    /// `true` means that the statement has changed something.
    type Output = bool;
    const TEXT: Text = sql!("lift_cooldown");
    const DOING: &'static str = "lifting a cooldown";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.kind), param(self.lane.as_deref())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        get(only(rows)?, "changed")
    }

    /// Even if nothing has changed: an earlier call may have done it and lost its reply.
    fn announce(&self, _: &Self::Output, notifications: &mut PendingNotifications) {
        notifications.add_job(if self.kind.is_empty() { ALL } else { &self.kind }, 0.0);
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListCooldowns;

impl Operation for ListCooldowns {
    type Output = Vec<Cooldown>;
    const TEXT: Text = sql!("cooldowns");
    const DOING: &'static str = "listing cooldowns";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| Ok(Cooldown { kind: get(row, "kind")?, lane: get(row, "lane")?, until: get(row, "until")? }))
    }
}

#[cfg(test)]
mod tests;
