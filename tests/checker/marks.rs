//! Checks that the mark misses no living entry, and stores or deletes marks beside the workers.
//!
//! No view shows a mark, so this names the tables. It reads the ranges as the product's statements
//! do.

use std::sync::Mutex;
use std::time::Instant;

use futures_lite::future::block_on;
use tokio_postgres::{Client, Statement};

use super::oracle::{Breach, Check};
use super::stage::until;
use super::workload::{KINDS, MarkCall};
use super::{Outcomes, lock};

/// After a check, none follows for so many times its duration. It reads all rows of its tables.
const PAUSE_FACTOR: u32 = 20;

/// One statement, because a mark is exact only in the snapshot in which it was read.
const MISSED: &str = "
    WITH complete AS MATERIALIZED (
      SELECT known FROM venturi.current_mark() known WHERE known.pages_left IS NULL),
    by_time (index, kind, priority, at, job, lane) AS (
      SELECT 'ready', kind, priority, created_at, id, lane FROM venturi.live WHERE state = 0
      UNION ALL
      SELECT 'scheduled', kind, 0, visible_at, id, lane FROM venturi.live WHERE state = 1
      UNION ALL
      SELECT 'running', '', 0, coalesce(claimed_at, '-infinity'), id, lane
      FROM venturi.live
      WHERE state = 2
      UNION ALL
      SELECT 'turn', kind, priority, due, NULL, lane FROM venturi.turn WHERE due IS NOT NULL),
    by_xid (index, kind, priority, xid, job, lane) AS (
      SELECT 'change', kind, priority, xid, NULL, lane FROM venturi.lane_change
      UNION ALL
      SELECT 'wake', '', 0, xid, job_id, NULL FROM venturi.wake)
    SELECT entry.job, to_json(entry)::text, to_json(complete.known)::text
    FROM complete, by_time entry
    WHERE NOT EXISTS (
      SELECT
      FROM venturi.time_ranges(complete.known, entry.index, entry.kind, entry.priority) span
      WHERE (entry.at, coalesce(entry.job, span.first_id)) >= (span.first_at, span.first_id)
        AND (entry.at, coalesce(entry.job, span.last_id)) <= (span.last_at, span.last_id))
    UNION ALL
    SELECT entry.job, to_json(entry)::text, to_json(complete.known)::text
    FROM complete, by_xid entry
    WHERE NOT EXISTS (
      SELECT
      FROM venturi.xid_ranges(complete.known, entry.index, entry.kind, entry.priority) span
      WHERE entry.xid BETWEEN span.first_xid AND span.last_xid)
    LIMIT 1";

/// It has a session of its own, so that no handler waits for a check.
pub(super) struct Marks {
    client: Client,
    missed: Statement,
    next_check: Mutex<Instant>,
}

impl Marks {
    pub(super) fn new(client: Client) -> Outcomes<Self> {
        Ok(Self { missed: block_on(client.prepare(MISSED))?, client, next_check: Instant::now().into() })
    }

    pub(super) fn check(&self) -> Outcomes<Option<Breach>> {
        let began = Instant::now();
        let missed = block_on(self.client.query_opt(&self.missed, &[]))?;
        *lock(&self.next_check) = Instant::now() + began.elapsed() * PAUSE_FACTOR;
        Ok(missed.map(|row| {
            let (entry, mark): (&str, &str) = (row.get(1), row.get(2));
            Breach { check: Check::Marked, job: row.get(0), what: format!("{entry} lies outside the mark {mark}") }
        }))
    }

    pub(super) fn is_due(&self) -> bool {
        Instant::now() >= *lock(&self.next_check)
    }

    /// Like a worker, it brings a survey that it has begun to its end.
    pub(super) fn call(&self, mut call: MarkCall) -> Outcomes {
        if call == MarkCall::Delete {
            return Ok(block_on(self.client.batch_execute("DELETE FROM venturi.mark"))?);
        }
        let sql = "SELECT goes_on FROM venturi.advance_mark($1, $2, $3)";
        until("the mark is complete", || {
            let (rereads, restarts) = (call == MarkCall::Reread, call == MarkCall::Restart);
            call = MarkCall::Advance;
            let row = block_on(self.client.query_one(sql, &[&KINDS.as_slice(), &rereads, &restarts]))?;
            Ok(!row.get::<_, bool>(0))
        })
    }
}
