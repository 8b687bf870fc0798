//! The model's table of unfinished jobs. It has an index, so that a claim need not read a whole backlog.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::time::Duration;

use super::{Row, State};

/// Kind, priority, age and id.
type Key<'a> = (&'a str, i32, Duration, i64);

/// Each row is either queued or loose. A row becomes loose before it can be changed, so the index is never wrong.
#[derive(Clone, Debug, Default)]
pub(crate) struct Live {
    rows: BTreeMap<i64, Row>,
    queued: BTreeSet<Key<'static>>,
    loose: BTreeSet<i64>,
    pub(super) has_had_lanes: bool,
}

impl Live {
    pub(crate) fn insert(&mut self, id: i64, row: Row) {
        self.remove(&id);
        self.has_had_lanes |= row.lane.is_some();
        self.rows.insert(id, row);
        self.loose.insert(id);
    }

    pub(crate) fn remove(&mut self, id: &i64) -> Option<Row> {
        let row = self.rows.remove(id)?;
        if !self.loose.remove(id) {
            self.queued.remove(&key(*id, &row));
        }
        Some(row)
    }

    pub(crate) fn get_mut(&mut self, id: &i64) -> Option<&mut Row> {
        let row = self.rows.get_mut(id)?;
        if self.loose.insert(*id) {
            self.queued.remove(&key(*id, row));
        }
        Some(row)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (&i64, &mut Row)> {
        self.queued.clear();
        self.loose.extend(self.rows.keys());
        self.rows.iter_mut()
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut Row> {
        self.iter_mut().map(|(_, row)| row)
    }

    /// Queues the loose rows that are ready. This only makes searches faster.
    pub(super) fn queue_ready(&mut self) {
        self.loose.retain(|id| {
            let row = &self.rows[id];
            if row.state == State::Ready {
                self.queued.insert(key(*id, row));
            }
            row.state != State::Ready
        });
    }

    /// The queued rows of a kind from this priority on, in the order of claims. All of them are ready.
    pub(super) fn queued<'a>(&'a self, kind: &'a str, priority_floor: i32) -> impl Iterator<Item = (&'a i64, &'a Row)> {
        let queued: &BTreeSet<Key<'a>> = &self.queued;
        let keys = queued.range((kind, priority_floor, Duration::ZERO, i64::MIN)..);
        keys.take_while(move |(of, ..)| *of == kind).map(|(.., id)| (id, &self.rows[id]))
    }

    /// The other rows. All claimed and scheduled ones are among them.
    pub(super) fn loose(&self) -> impl Iterator<Item = (&i64, &Row)> {
        self.loose.iter().map(|id| (id, &self.rows[id]))
    }
}

impl Deref for Live {
    type Target = BTreeMap<i64, Row>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

fn key(id: i64, row: &Row) -> Key<'static> {
    (row.kind, row.priority.code().into(), row.created, id)
}
