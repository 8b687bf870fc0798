//! Checks the rules for jobs that are fetched ahead.

use std::time::Duration;

use super::{World, claim_of, ms};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::sql::statement::AnyStatement;
use crate::worker::queries::claim::Purpose;
use crate::worker::queries::window::RecordStarts;

impl World {
    pub(super) fn audit_fetch_ahead(&mut self, node: usize, statement: &AnyStatement) {
        if statement.is::<RecordStarts>() {
            self.count("starts recorded");
        }
        let Some(claim) = claim_of(statement).filter(|claim| claim.purpose == Purpose::Ahead) else { return };
        self.count("claims ahead");
        let rules = &self.nodes[node].engine.as_ref().unwrap().context().rules;
        for rule in claim.kinds.iter().map(|name| &rules.kinds[rules.kind_index(name).unwrap()]) {
            let may_wait = rule.cap.is_none() && rule.batch.is_none() && rule.reserved == 0 && rule.attempts != Some(1);
            assert!(may_wait, "only plain kinds are fetched ahead: {rule:?} is");
        }
        let most = rules.config.concurrency + rules.config.fetch_ahead;
        assert!(claim.size() <= most, "a worker claims no more than its window: {} jobs", claim.want);
    }

    pub(super) fn audit_start_from_window(&mut self, id: RunId, job: &ClaimedJob) {
        assert!(
            job.slot_wait <= ms(250) || job.suspect,
            "no job waits long in a worker: {id} has for {:?}",
            job.slot_wait
        );
        if job.slot_wait > Duration::ZERO {
            self.count("jobs that waited for a slot");
        }
        // A server that has gone back in time may have forgotten the record.
        let row = self.server.live.get(&id.job).filter(|row| row.run_count == id.run && !self.lost.has_run_of(id.job));
        let is_unrecorded = row.is_some_and(|row| row.is_ahead() && (row.start_by.is_some() || row.losses > 0));
        assert!(!is_unrecorded, "a job with a deadline or a loss begins on record: {id} does not");
    }
}
