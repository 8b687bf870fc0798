//! Live workers: entering, renewing, removing and listing them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::info::{DeclaredKind, EndedLeases, LiveWorker};
use crate::features::lanes::queries::{limit_columns, read_limits};
use crate::job::policy::Policy;
use crate::sql::notification;
use crate::sql::param::Value;
use crate::sql::prelude::*;
use crate::time;

/// Enters a worker, with some of its kinds. It counts as a heartbeat.
#[derive(Clone, Debug)]
pub(crate) struct Declare {
    pub(crate) heartbeat: Heartbeat,
    pub(crate) version: String,
    pub(crate) slots: usize,
    /// The names of all its kinds.
    pub(crate) names: Vec<&'static str>,
    pub(crate) kinds: Vec<DeclaredKind>,
    /// Kinds with the default policy are left out.
    pub(crate) policies: BTreeMap<&'static str, Policy>,
    /// It deletes old jobs of its kinds.
    pub(crate) retains: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct DeclareReply {
    /// As [`HeartbeatReply::again_in`].
    pub(crate) again_in: Option<Duration>,
    /// The kinds that don't share the limits of their former names yet.
    pub(crate) unjoined: Vec<String>,
}

impl Operation for Declare {
    type Output = DeclareReply;
    const TEXT: Text = sql!("declare");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let rows = self.kinds.iter().flat_map(|kind| kind.names().map(move |name| (name, kind)));
        let (names, kinds): (Vec<_>, Vec<_>) = rows.unzip();
        let mut params = self.heartbeat.params();
        params.extend([
            param(&*self.version),
            param(i32::try_from(self.slots).unwrap_or(i32::MAX)),
            param(&self.names),
        ]);
        params.extend([param(names), column(&kinds, |it| &*it.kind)]);
        params.extend(limit_columns(&kinds.iter().map(|it| &it.limits).collect::<Vec<_>>()));
        let policy = |kind: &DeclaredKind| self.policies.get(&*kind.kind);
        params.extend([
            column(&kinds, |it| policy(it)?.attempts.map(|most| i32::try_from(most).unwrap_or(i32::MAX))),
            column(&kinds, |it| {
                policy(it)?.backoff.all_delays().map(|delay| delay.as_secs_f64()).collect::<Vec<_>>().literal()
            }),
            column(&kinds, |it| Some(policy(it)?.backoff.base().as_secs_f64())),
            column(&kinds, |it| Some(policy(it)?.jitter)),
            column(&kinds, |it| Some(policy(it)?.follow_up?.kind)),
            column(&kinds, |it| Some(policy(it)?.follow_up.is_some_and(|it| it.on_cancel))),
            column(&kinds, |it| policy(it).is_some_and(|it| it.in_a_row)),
            column(&kinds, |it| policy(it).is_some_and(|it| it.replaces)),
            column(&kinds, |it| policy(it).is_some_and(|it| it.needs_key)),
            param(self.retains),
            column(&kinds, |it| Some(policy(it)?.expires?.as_secs_f64())),
            column(&kinds, |it| policy(it).is_some_and(|it| it.is_unique)),
        ]);
        params
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(DeclareReply { again_in: again_in(row)?, unjoined: get(row, "unjoined")? })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Heartbeat {
    pub(crate) worker: Arc<str>,
    /// The time until the row expires.
    pub(crate) lifetime: Duration,
    /// It could not be sent in time, so those of other workers may be late, too.
    pub(crate) after_outage: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct HeartbeatReply {
    pub(crate) at: SystemTime,
    /// How many kinds of the worker are declared.
    pub(crate) kinds: u64,
    /// The time until a heartbeat can remove an expired worker, or continue a rename.
    pub(crate) again_in: Option<Duration>,
}

impl Operation for Heartbeat {
    type Output = HeartbeatReply;
    const TEXT: Text = sql!("heartbeat");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(seconds(self.lifetime.as_secs_f64())), param(self.after_outage)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        Ok(HeartbeatReply { at: get(row, "at")?, kinds: count(row, "kinds")?, again_in: again_in(row)? })
    }

    fn server_time(reply: &Self::Output) -> Option<SystemTime> {
        Some(reply.at)
    }
}

fn again_in(row: &Row) -> Result<Option<Duration>, ReadError> {
    Ok(get::<Option<f64>>(row, "again_in")?.map(time::seconds))
}

/// Removes the worker of this name.
#[derive(Clone, Debug)]
pub(crate) struct Leave(pub(crate) Arc<str>);

impl Operation for Leave {
    type Output = ();
    const TEXT: Text = sql!("leave");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ListLiveWorkers;

impl Operation for ListLiveWorkers {
    type Output = Vec<LiveWorker>;
    const TEXT: Text = sql!("live_workers");
    const DOING: &'static str = "listing live workers";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let mut all: Vec<LiveWorker> = Vec::new();
        for worker in each(rows, with_one_kind)? {
            match all.last_mut() {
                Some(last) if last.name == worker.name => last.kinds.extend(worker.kinds),
                _ => all.push(worker),
            }
        }
        Ok(all)
    }
}

fn with_one_kind(row: &Row) -> Result<LiveWorker, ReadError> {
    let kind = DeclaredKind { kind: get(row, "kind")?, formerly: get(row, "formerly")?, limits: read_limits(row)? };
    Ok(LiveWorker {
        name: get(row, "worker")?,
        version: get(row, "version")?,
        slots: get::<Option<i32>>(row, "slots")?.map(i32::unsigned_abs),
        kinds: vec![kind],
        started_at: get(row, "started_at")?,
        last_seen: get(row, "seen_at")?,
        expired: get(row, "expired")?,
    })
}

#[derive(Clone, Debug)]
pub(crate) struct ListUnservedKinds;

impl Operation for ListUnservedKinds {
    type Output = Vec<String>;
    const TEXT: Text = sql!("unserved_kinds");
    const DOING: &'static str = "listing kinds without a worker";

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "kind"))
    }
}

/// Ends the leases of the worker of this name.
#[derive(Clone, Debug)]
pub(crate) struct EndLeases(pub(crate) String);

impl Operation for EndLeases {
    /// `None` means that the worker is live.
    type Output = Option<EndedLeases>;
    const TEXT: Text = sql!("end_leases");
    const DOING: &'static str = "ending leases";
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        if get(row, "is_live")? {
            return Ok(None);
        }
        let skipped = count(row, "skipped")?;
        let ended = count(row, "claims")?.saturating_sub(skipped);
        Ok(Some(EndedLeases { ended, skipped, held_by: get(row, "holder")? }))
    }

    /// A notification for all kinds makes workers poll, and a poll finds the expired leases.
    fn announce(&self, done: &Self::Output, notifications: &mut PendingNotifications) {
        if done.is_some_and(|done| done.ended + done.skipped > 0) {
            notifications.add_job(notification::ALL, 0.0);
        }
    }
}

#[cfg(test)]
mod tests;
