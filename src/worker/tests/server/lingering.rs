//! When a batch is due, like the SQL function `batch_due`, but without lanes and rates.

use super::{Row, Server};
use crate::worker::queries::batch_due::{BatchDue, NextBatch};

impl Server {
    pub(super) fn batch_due(&self, asked: &BatchDue) -> NextBatch {
        let in_all = self.lanes.limits.get(&(asked.names[0].to_owned(), String::new())).and_then(|it| it.in_all);
        let enough = in_all.map_or(asked.size, |most| asked.size.min(most as usize));
        let ready = asked.names.iter().flat_map(|name| self.ready(name, 0, &[]));
        let rows: Vec<&Row> = ready.map(|(_, row)| row).take(enough).collect();
        let due = |row: &&Row| match row.start_by {
            _ if rows.len() == enough || row.losses > 1 => self.now,
            Some(deadline) => row.visible + asked.linger.min(deadline.saturating_sub(row.visible) / 2),
            None => row.visible + asked.linger,
        };
        NextBatch {
            due_in: rows.iter().map(due).min().map(|at| at.saturating_sub(self.now)),
            has_rate: false,
            needs_shared_lane: false,
        }
    }
}
