//! A server that goes back in time, as in a failover to an asynchronous standby.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use super::{Happening, World};
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::sql::statement::AnyStatement;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::renew::Renew;
use crate::worker::tests::server::Entry;
use crate::worker::tests::server::snapshot::Snapshot;

/// What the server has forgotten, and the workers may still know.
#[derive(Debug, Default)]
pub(super) struct LostCommits {
    ends: Vec<Entry>,
    claims: BTreeSet<RunId>,
    /// The jobs that were fetched ahead at that time. It may have forgotten the records of their starts.
    ahead: BTreeSet<i64>,
    /// The time of the claim for which each node has started a run. It tells two claims with the same numbers apart.
    started: BTreeMap<(usize, RunId), SystemTime>,
}

impl LostCommits {
    pub(super) fn ends_by(&self, worker: &str) -> impl Iterator<Item = &Entry> {
        self.ends.iter().filter(move |entry| entry.by == worker)
    }

    pub(super) fn ends_of(&self, id: RunId) -> impl Iterator<Item = &Entry> {
        self.ends.iter().filter(move |entry| entry.id == id)
    }

    pub(super) fn has_claim_of(&self, job: i64) -> bool {
        self.claims.iter().any(|id| id.job == job)
    }

    /// True if the server has lost a claim, a start or the end of a run. Then nothing tells a worker that the job has started.
    pub(super) fn has_run_of(&self, job: i64) -> bool {
        self.has_claim_of(job) || self.ahead.contains(&job) || self.ends.iter().any(|end| end.id.job == job)
    }

    pub(super) fn run_started(&mut self, node: usize, id: RunId, claimed_at: SystemTime) {
        self.started.insert((node, id), claimed_at);
    }
}

impl World {
    /// The server forgets all commits since the snapshot. No connection ends by that, as behind a pooler.
    pub(in crate::worker::tests) fn lose_commits_since(&mut self, snapshot: Snapshot) {
        self.audit();
        let ends = self.server.journal[snapshot.entries..].to_vec();
        let claims: Vec<RunId> = self.server.claims[snapshot.claims..].iter().map(|(_, id, ..)| *id).collect();
        if let Some(audit) = &mut self.audit {
            audit.forget(&ends, &claims);
        }
        self.lost.ends.extend(ends);
        self.lost.claims.extend(claims);
        self.server.go_back_to(snapshot);
        self.lost.ahead.extend(self.server.live.iter().filter(|(_, row)| row.is_ahead()).map(|(job, _)| *job));
    }

    /// The same in a crash, which also ends all connections and the statements on their way.
    pub(in crate::worker::tests) fn crash_back_to(&mut self, snapshot: Snapshot, away: Duration) {
        self.happenings.retain(|_, happening| !matches!(happening, Happening::Arrive(_)));
        self.server.locked.clear();
        self.lose_commits_since(snapshot);
        self.take_server_away(away);
    }

    pub(super) fn assert_writes_reach_their_claims(&self, node: usize, statement: &AnyStatement) {
        if let Some(SettleAndClaim { settle: Some(settle), .. }) = statement.get() {
            // A worker also releases and cancels claims for which it has started no run.
            let results = settle.rows.iter();
            for row in results.filter(|row| !matches!(row.outcome, JournalEvent::Released | JournalEvent::Cancelled)) {
                self.assert_own_claim(node, row.id);
            }
        }
        let Some(Renew { rows, .. }) = statement.get() else { return };
        for (id, _) in rows.iter().filter(|(id, _)| self.nodes[node].handlers.contains_key(id)) {
            self.assert_own_claim(node, *id);
        }
    }

    /// If the fence of this run matches a row, then that row has the claim for which the run was started.
    pub(super) fn assert_own_claim(&self, node: usize, id: RunId) {
        let row = self.server.live.get(&id.job).filter(|row| row.is_of(id.run, &self.nodes[node].name));
        if let Some((row, started)) = row.zip(self.lost.started.get(&(node, id))) {
            let claimed_at = SystemTime::UNIX_EPOCH + row.claimed;
            assert!(claimed_at == *started, "a run writes only to its own claim: {id} reaches a later one");
        }
    }
}
