//! Puts jobs back whose leases have run out, when a caller asks for it.

use crate::events::observer::Event;
use crate::job::info::JobStatus;
use crate::job::lost_claim::{self, LostClaim};
use crate::sql::statement::AnyStatement;
use crate::worker::recovery::queries::{Recover, Recovered, Stale};

use super::call::{CallId, RecoveredStale, Response};
use super::{QueueEngine, QueuePurpose};

impl QueueEngine {
    /// Decides what happens to each job, by the stored policy of its kind.
    pub(super) fn found_stale(&mut self, id: CallId, done: RecoveredStale, rows: Vec<LostClaim>) {
        let recovery = |row| lost_claim::decide(row, None, None);
        if rows.is_empty() {
            self.finish(id, Response::Recovered(done));
        } else {
            let rows = rows.into_iter().map(recovery).collect();
            self.recovery = Some((Recover { rows }.into(), QueuePurpose::Recover(id, done)));
        }
    }

    /// Counts what a pass has recovered. Passes go on until one recovers nothing.
    pub(super) fn recovered(&mut self, id: CallId, mut done: RecoveredStale, rows: Vec<Recovered>) {
        if rows.is_empty() {
            return self.finish(id, Response::Recovered(done));
        }
        for row in rows {
            let (job, run) = (row.id.job_id(), row.id.run_count());
            self.observe(Event::Recovered { job, run, kind: row.kind.clone().into(), status: row.status });
            if let Some(kind) = &row.vacated {
                self.notifications.add_job(kind, 0.0);
            }
            self.notifications.may_go_on.extend(row.parent);
            match row.status {
                JobStatus::Dead => done.dead += 1,
                JobStatus::Cancelled => done.cancelled += 1,
                _ => {
                    done.repended += 1;
                    self.notifications.add_job(&row.kind, row.delay);
                }
            }
        }
        self.recovery = Some(find_stale(id, done));
    }
}

/// Begins a pass.
pub(super) fn find_stale(id: CallId, done: RecoveredStale) -> (AnyStatement, QueuePurpose) {
    // No worker has an empty name, so this finds the claims of all workers.
    let stale = Stale { worker: "".into(), most: lost_claim::PASS };
    (stale.into(), QueuePurpose::Stale(id, done))
}
