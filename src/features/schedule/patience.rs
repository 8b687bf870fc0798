//! Notices that the workers of another version no longer store the jobs of a schedule.
//!
//! A worker that is stopping, or was killed, keeps its row for a while. Only the occurrences that
//! it leaves without a job show that it has ceased to work.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant, SystemTime};

use super::queries::declared::Stored;
use crate::time::seconds;
use crate::worker::prelude::*;

/// How long an occurrence is left to the other version. It is far less than the minute after which
/// the occurrence counts as missed.
const PATIENCE: Duration = Duration::from_secs(10);

/// The least and the most time until the rows are read again.
const SOONEST: Duration = Duration::from_secs(1);
const LATEST: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct Patience {
    /// For each schedule that was due: its `counts_from`, and when this worker first saw it so.
    /// The server's clock alone won't do, because after an outage all workers are late.
    seen_due: BTreeMap<String, (SystemTime, Instant)>,
    /// The last plan has left a schedule to another version.
    pub(super) is_waiting: bool,
}

impl Patience {
    /// The schedules whose occurrence has waited for long enough.
    pub(super) fn abandoned(&self, cx: &WorkerContext, rows: &[Stored]) -> BTreeSet<String> {
        let is_abandoned = |row: &&Stored| {
            row.due_in.is_some_and(|due_in| seconds(-due_in) >= PATIENCE)
                && self.first_seen(row).is_some_and(|at| cx.since(at) >= PATIENCE)
        };
        rows.iter().filter(is_abandoned).map(|row| row.version.name.clone()).collect()
    }

    /// Takes the rows that are left to another version, and returns when to read them again.
    pub(super) fn wait_for(&mut self, cx: &WorkerContext, rows: &[&Stored]) -> Option<Instant> {
        let (mut seen_due, mut wait) = (BTreeMap::new(), LATEST);
        for row in rows {
            match row.due_in {
                Some(due_in) if due_in > 0.0 => wait = wait.min(seconds(due_in)),
                Some(due_in) => {
                    let first_seen = self.first_seen(row).unwrap_or(cx.now);
                    seen_due.insert(row.version.name.clone(), (row.version.counts_from, first_seen));
                    let waited = cx.since(first_seen).min(seconds(-due_in));
                    wait = wait.min(PATIENCE.saturating_sub(waited));
                }
                None => {}
            }
        }
        *self = Self { seen_due, is_waiting: !rows.is_empty() };
        self.is_waiting.then(|| cx.after(wait.max(SOONEST)))
    }

    /// The other workers may have lost their connections, too.
    pub(super) fn begin_again(&mut self) {
        self.seen_due.clear();
    }

    fn first_seen(&self, row: &Stored) -> Option<Instant> {
        let (counts_from, at) = self.seen_due.get(&row.version.name)?;
        (*counts_from == row.version.counts_from).then_some(*at)
    }
}
