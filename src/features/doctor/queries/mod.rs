//! Questions about the state of the server and of the schema.

pub(crate) mod facts;
pub(crate) mod history;

use crate::features::doctor::queries::facts::{Facts, Taken};
use crate::features::schedule::warnings::warnings;
use crate::sql::prelude::*;

const DOING: &str = "diagnosing";

#[derive(Clone, Debug)]
pub(crate) struct Diagnose;

impl Operation for Diagnose {
    type Output = Facts;
    const TEXT: Text = sql!("diagnose");
    const DOING: &'static str = DOING;

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        facts(only(rows)?)
    }
}

fn facts(row: &Row) -> Result<Facts, ReadError> {
    let aged = |seconds, who| -> Result<Option<(f64, String)>, ReadError> {
        Ok(get::<Option<f64>>(row, seconds)?.zip(get::<Option<String>>(row, who)?))
    };
    Ok(Facts {
        at: get(row, "at")?,
        version: get::<Option<i32>>(row, "version")?.unwrap_or_default(),
        horizon: count(row, "horizon_transactions")?,
        transaction: aged("transaction_seconds", "transaction_who")?,
        hidden: count(row, "hidden")?,
        slots: get(row, "slots")?,
        standbys: get(row, "standbys")?,
        prepared: aged("prepared_seconds", "prepared_who")?,
        live_rows: count(row, "live_rows")?,
        dead_rows: count(row, "dead_rows")?,
        bytes: count(row, "bytes")?,
        index_bytes: count(row, "index_bytes")?,
        autovacuum: get(row, "autovacuum")?,
        naptime: count(row, "naptime")?,
        autovacuum_live: get(row, "autovacuum_live")?,
        options: get(row, "options")?,
        expired: count(row, "expired")?,
        lost_workers: get(row, "lost_workers")?,
        unserved: get(row, "unserved")?,
        paused: get(row, "paused")?,
        run: aged("run_seconds", "run_who")?,
        full_workers: get(row, "full_workers")?,
        failing: get(row, "failing")?,
        stopped_schedules: get(row, "stopped_schedules")?,
        skipping_schedules: get(row, "skipping_schedules")?,
        odd_schedules: get(row, "odd_schedules")?,
        misleading_schedules: misleading(&get::<Vec<String>>(row, "schedule_times")?),
        waiting_lanes: get(row, "waiting_lanes")?,
        stopped_lanes: get(row, "stopped_lanes")?,
        commits: get(row, "commits")?,
        fsync: get(row, "fsync")?,
        encoding: get(row, "encoding")?,
        citus: get(row, "citus")?,
        connections: connections(row)?,
    })
}

fn misleading(schedule_times: &[String]) -> Vec<String> {
    /// As many as the statement's other lists have.
    const LISTED: usize = 20;
    let schedules = schedule_times.chunks(3).filter_map(<[String]>::first_chunk);
    let said = |[name, times, zone]: &[String; 3]| Some(format!("{name}: {}", warnings(times, zone).first()?));
    schedules.filter_map(said).take(LISTED).collect()
}

fn connections(row: &Row) -> Result<Vec<Taken>, ReadError> {
    let mut all = Vec::new();
    for (whose, taken, capacity) in [
        ("the server", "connections", "room"),
        ("this role", "role_connections", "role_room"),
        ("this database", "database_connections", "database_room"),
    ] {
        let capacity: Option<i64> = get(row, capacity)?;
        if let Some(capacity) = capacity.and_then(|capacity| u64::try_from(capacity).ok()) {
            all.push(Taken { whose, taken: count(row, taken)?, capacity });
        }
    }
    Ok(all)
}

/// The oldest ready jobs, at most this many.
#[derive(Clone, Debug)]
pub(crate) struct FirstReady(pub(crate) i32);

impl Operation for FirstReady {
    /// Ids of ready jobs.
    type Output = Vec<i64>;
    const TEXT: Text = sql!("first_ready");
    const DOING: &'static str = DOING;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        each(rows, |row| get(row, "id"))
    }
}
