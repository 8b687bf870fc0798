//! The schedules that code declares: reading them with the live workers, and changing them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use serde::Deserialize;

use crate::features::schedule::definition::{Declaration, Definition};
use crate::sql::param::Stamp;
use crate::sql::prelude::*;

/// A summary of the live workers and the declared schedules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FleetState {
    /// It changes with all that a plan depends on.
    pub(crate) digest: String,
    /// The asking worker has a row that names its schedules.
    pub(crate) is_listed: bool,
    pub(crate) has_declared: bool,
}

impl FleetState {
    pub(super) fn read(row: &Row) -> Result<Self, ReadError> {
        Ok(Self {
            digest: get(row, "digest")?,
            is_listed: get(row, "is_listed")?,
            has_declared: get(row, "has_declared")?,
        })
    }
}

/// Writes the schedules of a worker's code into its row.
#[derive(Clone, Debug)]
pub(crate) struct AnnounceSchedules {
    pub(crate) worker: Arc<str>,
    pub(crate) schedules: Arc<[Declaration]>,
}

impl Operation for AnnounceSchedules {
    type Output = ();
    const TEXT: Text = sql!("announce_schedules");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let rows: Vec<&Declaration> = self.schedules.iter().collect();
        vec![
            param(&*self.worker),
            column(&rows, |it| &*it.name),
            column(&rows, |it| &*it.text),
            column(&rows, |it| it.revision),
            column(&rows, |it| &*it.definition.kind),
            column(&rows, |it| it.definition.lane.as_deref()),
        ]
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(())
    }
}

/// Reads the declared schedules, the rows with the names of this worker's, and the live workers.
#[derive(Clone, Debug)]
pub(crate) struct FindDeclared {
    pub(crate) worker: Arc<str>,
    pub(crate) schedules: Arc<[Declaration]>,
}

#[derive(Clone, Debug)]
pub(crate) struct StoredSchedules {
    pub(crate) state: FleetState,
    pub(crate) peers: Vec<Peer>,
    pub(crate) rows: Vec<Stored>,
}

/// The code of one or more live workers. That of the asking one is among them once it is listed.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Peer {
    pub(crate) kinds: Vec<String>,
    /// The hash of each definition and revision, by name.
    pub(crate) schedules: BTreeMap<String, i64>,
}

/// A row as it was read. A step has no effect if the row has changed since.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    pub(crate) name: String,
    pub(crate) counts_from: SystemTime,
    /// `None` means that only an operator has stored it.
    pub(crate) declared: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Life {
    Active,
    Retired,
    /// The schedule runs under another name.
    Continued,
}

#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) version: Version,
    pub(crate) life: Life,
    /// With the changes of operators.
    pub(crate) definition: Definition,
    /// All names of its kind.
    pub(crate) kinds: Vec<String>,
    pub(crate) revision: Option<i32>,
    /// As in [`Peer::schedules`].
    pub(crate) hash: Option<i64>,
    pub(crate) replaced: Option<String>,
    pub(crate) declarer_kinds: Option<Vec<String>>,
    pub(crate) is_made_by_hand: bool,
    /// It has waited for a worker for minutes, and is not marked as passed over yet.
    pub(crate) is_overdue: bool,
    /// The seconds until a worker has to fire it, or negative ones since. `None` means never.
    pub(crate) due_in: Option<f64>,
}

impl Operation for FindDeclared {
    type Output = StoredSchedules;
    const TEXT: Text = sql!("declared_schedules");

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(&*self.worker), param(Vec::from_iter(self.schedules.iter().map(|it| &*it.name)))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let (first, rows) = rows.split_first().ok_or_else(|| ReadError::new("no row"))?;
        let peers = serde_json::from_str(get(first, "peers")?)
            .map_err(|error| ReadError::new(format!("the schedules of the workers: {error}")))?;
        Ok(StoredSchedules { state: FleetState::read(first)?, peers, rows: each(rows, stored)? })
    }
}

fn stored(row: &Row) -> Result<Stored, ReadError> {
    let definition = Definition {
        kind: get(row, "kind")?,
        times: get(row, "times")?,
        zone: get(row, "zone")?,
        missed: get(row, "missed")?,
        overlap: get(row, "overlap")?,
        priority: get(row, "priority")?,
        dedup_key: get(row, "dedup_key")?,
        trace: get(row, "trace")?,
        start_within: get::<Option<f64>>(row, "start_within")?.map(seconds),
        payload: get(row, "payload")?,
        lane: get(row, "lane")?,
    };
    let life = match get(row, "is_retired_by_code")? {
        None => Life::Active,
        Some(true) => Life::Retired,
        Some(false) => Life::Continued,
    };
    let (name, counts_from, declared) = (get(row, "name")?, get(row, "counts_from")?, get(row, "declared")?);
    Ok(Stored {
        version: Version { name, counts_from, declared },
        life,
        definition,
        kinds: get(row, "kinds")?,
        revision: get(row, "revision")?,
        hash: get(row, "hash")?,
        replaced: get(row, "replaced")?,
        declarer_kinds: get(row, "declarer_kinds")?,
        is_made_by_hand: get(row, "is_made_by_hand")?,
        is_overdue: get(row, "is_overdue")?,
        due_in: wait(row, "due_in")?,
    })
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Step {
    /// Inserts a row. If it `waits`, the schedule still runs under another name.
    Add {
        schedule: Declaration,
        waits: bool,
    },
    /// Lets a row run with this definition.
    Store {
        version: Version,
        schedule: Declaration,
        replaced: Option<String>,
        is_made_by_hand: bool,
    },
    /// Moves a schedule to the row of another name.
    Continue {
        from: Version,
        to: String,
    },
    End(Version, Fate),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Retired,
    /// Another row is the same schedule.
    Continued,
    /// It is due, but only workers of other programs run.
    PassedOver,
}

/// Carries out steps. It leaves out the rows that are locked, or have changed.
#[derive(Clone, Debug)]
pub(crate) struct ChangeDeclared {
    pub(crate) steps: Vec<Step>,
    /// The kinds of this worker.
    pub(crate) kinds: Vec<String>,
}

impl Operation for ChangeDeclared {
    /// The names of the rows that have changed.
    type Output = BTreeSet<String>;
    const TEXT: Text = sql!("store_declared");
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        [self.add(), self.rename(), self.store(), self.end()].into_iter().flatten().collect()
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        rows.iter().map(|row| get(row, "name")).collect()
    }

    fn read_all(&self, results: &[Vec<Row>]) -> Result<Self::Output, ReadError> {
        results.iter().flatten().map(|row| get(row, "name")).collect()
    }
}

impl ChangeDeclared {
    fn add(&self) -> Option<Command<'_>> {
        let (mut schedules, mut all_wait) = (Vec::new(), Vec::new());
        for step in &self.steps {
            if let Step::Add { schedule, waits } = step {
                schedules.push(schedule);
                all_wait.push(*waits);
            }
        }
        let mut params = definitions(&schedules);
        params.extend([param(&self.kinds), param(all_wait)]);
        (!schedules.is_empty()).then(|| Command::new(sql!("add_declared"), params))
    }

    fn rename(&self) -> Option<Command<'_>> {
        let (mut sources, mut targets) = (Vec::new(), Vec::new());
        for step in &self.steps {
            if let Step::Continue { from, to } = step {
                sources.push(from);
                targets.push(&**to);
            }
        }
        let mut params = versions(&sources);
        params.push(param(targets));
        (!sources.is_empty()).then(|| Command::new(sql!("continue_declared"), params))
    }

    fn store(&self) -> Option<Command<'_>> {
        let (mut read, mut schedules, mut all_replaced, mut by_hand) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for step in &self.steps {
            if let Step::Store { version, schedule, replaced, is_made_by_hand } = step {
                read.push(version);
                schedules.push(schedule);
                all_replaced.push(replaced.as_deref());
                by_hand.push(*is_made_by_hand);
            }
        }
        let mut params = definitions(&schedules);
        params.extend([
            param(&self.kinds),
            param(all_replaced),
            param(by_hand),
            column(&read, |it| Stamp::from(it.counts_from)),
            column(&read, |it| it.declared.as_deref()),
        ]);
        (!schedules.is_empty()).then(|| Command::new(Self::TEXT, params))
    }

    fn end(&self) -> Option<Command<'_>> {
        let (mut read, mut fates) = (Vec::new(), Vec::new());
        for step in &self.steps {
            if let Step::End(version, fate) = step {
                read.push(version);
                fates.push(match fate {
                    Fate::Retired => code::schedule::RETIRED,
                    Fate::Continued => code::schedule::CONTINUED,
                    Fate::PassedOver => code::schedule::PASSED_OVER,
                });
            }
        }
        let mut params = versions(&read);
        params.push(param(fates));
        (!read.is_empty()).then(|| Command::new(sql!("end_declared"), params))
    }
}

fn versions<'a>(rows: &[&'a Version]) -> Vec<Param<'a>> {
    vec![
        column(rows, |it| &*it.name),
        column(rows, |it| Stamp::from(it.counts_from)),
        column(rows, |it| it.declared.as_deref()),
    ]
}

fn definitions<'a>(rows: &[&'a Declaration]) -> Vec<Param<'a>> {
    vec![
        column(rows, |it| &*it.name),
        column(rows, |it| &*it.definition.kind),
        column(rows, |it| &*it.definition.payload),
        column(rows, |it| it.definition.priority),
        column(rows, |it| it.definition.dedup_key.as_deref()),
        column(rows, |it| it.definition.trace.as_deref()),
        column(rows, |it| it.definition.start_within.map(seconds)),
        column(rows, |it| &*it.definition.times),
        column(rows, |it| &*it.definition.zone),
        column(rows, |it| &*it.definition.missed),
        column(rows, |it| it.definition.overlap),
        column(rows, |it| it.definition.lane.as_deref()),
        column(rows, |it| it.revision),
        column(rows, |it| &*it.text),
    ]
}
