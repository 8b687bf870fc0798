//! Claims and recovery.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use crate::features::schedule::queries::FireSchedules;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::job::lost_claim::{ClaimRecovery, LostClaim};
use crate::sql::statement::AnyStatement;
use crate::worker::queries::claim::{Claim, Purpose};
use crate::worker::queries::claim_reply::ClaimReply;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::next_ready::NextReady;
use crate::worker::recovery::queries::{Recover, Recovered, Stale};

use super::{Entry, Row, Server, State, json};

impl Server {
    pub(super) fn claim(&mut self, claim: &Claim) -> ClaimReply {
        self.offered.retain(|id| self.live.get(id).is_some_and(Row::is_offered));
        let claim = &self.with_skips(claim);
        self.live.queue_ready();
        let mut jobs = Vec::from_iter(self.choose(claim).into_iter().map(|id| self.take(id, &claim.worker, claim)));
        jobs.sort_by_key(|job| (job.priority, job.created_at, job.id));
        ClaimReply { rest: self.find_rest(claim, &jobs), jobs, ..ClaimReply::default() }
    }

    /// Like the SQL function `require_declarations`.
    pub(crate) fn has_declarations(&self, claim: &Claim) -> bool {
        let declared = self.workers.get(&*claim.worker);
        claim.declared.iter().all(|kind| declared.is_some_and(|kinds| kinds.contains(*kind)))
    }

    /// The claim also skips the jobs for which the SQL function `leaves_to_others` is true.
    fn with_skips(&self, claim: &Claim) -> Claim {
        let is_live = |worker: &str| self.expiries.get(worker).is_some_and(|expiry| *expiry > self.now);
        let is_left = |row: &Row| {
            row.undecoded.as_ref().filter(|_| row.is_offered()).is_some_and(|mark| {
                let mut untried = self.workers.iter().filter(|(name, _)| is_live(name) && !mark.by.contains(*name));
                mark.by.contains(&*claim.worker)
                    && mark.until > self.now
                    && untried.any(|(_, kinds)| kinds.contains(row.kind))
            })
        };
        let left = self.offered.iter().filter(|id| self.live.get(id).is_some_and(is_left));
        Claim { skip: claim.skip.iter().chain(left).copied().collect(), ..claim.clone() }
    }

    /// The server refuses this statement if it cannot return one of the rows.
    pub(crate) fn refuses(&self, statement: &AnyStatement) -> bool {
        if let Some(FireSchedules(due)) = statement.get() {
            due.iter().any(|firing| {
                !firing.times.is_empty() && self.schedules.get(&firing.name).is_some_and(|row| row.is_refused)
            })
        } else if self.unreadable.is_empty() {
            false
        } else if let Some(SettleAndClaim { claim: Some(claim), .. }) = statement.get() {
            self.choose(&self.with_skips(claim)).iter().any(|id| self.unreadable.contains(id))
        } else if let Some(recover) = statement.get::<Recover>() {
            recover.rows.iter().any(|row| self.unreadable.contains(&row.id.job))
        } else {
            false
        }
    }

    /// How many jobs this claim would take now.
    pub(crate) fn would_claim(&self, claim: &Claim) -> usize {
        self.choose(claim).len()
    }

    /// The ready rows of a kind, in no order.
    pub(super) fn ready<'a>(
        &'a self,
        kind: &'a str,
        priority_floor: i32,
        skip: &'a [i64],
    ) -> impl Iterator<Item = (i64, &'a Row)> {
        let fits = move |row: &Row| {
            row.state == State::Ready && row.kind == kind && i32::from(row.priority.code()) >= priority_floor
        };
        let rows = self.live.queued(kind, priority_floor).chain(self.live.loose().filter(move |(_, row)| fits(row)));
        let is_open = self.is_open(kind);
        rows.filter(move |(id, _)| is_open && !skip.contains(id)).map(|(id, row)| (*id, row))
    }

    /// Returns true if workers of this version may claim jobs of the kind.
    pub(super) fn is_open(&self, kind: &str) -> bool {
        !self.paused_kinds.contains(kind) && self.kind_needs.get(kind).is_none_or(|needs| *needs <= 1)
    }

    pub(super) fn next_ready(&self, search: &NextReady) -> Option<i64> {
        let is_asked = |kind: &&str| search.kinds.iter().any(|it| it == kind);
        let kinds = Vec::from_iter(BTreeSet::from_iter(self.live.values().map(|row| row.kind).filter(is_asked)));
        let claim = Claim {
            capacities: vec![1; kinds.len()],
            kinds,
            want: 1,
            priority_floor: search.priority_floor,
            skip: search.skip.clone(),
            suspect: search.suspect,
            draw: search.draw,
            ..Claim::default()
        };
        self.choose(&claim).pop()
    }

    fn take(&mut self, id: i64, worker: &str, claim: &Claim) -> ClaimedJob {
        let (now, at) = (self.now, self.clock());
        let version = self.next_version();
        let row = self.live.get_mut(&id).unwrap();
        let kind = claim.kinds.iter().position(|kind| *kind == row.kind).unwrap();
        row.run_count += 1;
        row.version = version;
        row.claimed = now;
        row.ahead_run = (claim.purpose == Purpose::Ahead).then_some(row.run_count);
        let lane = row.lane.get_or_insert_default().clone();
        row.state =
            State::Claimed { by: worker.to_owned(), expires: now + Duration::from_secs_f64(claim.leases[kind]) };
        let id = RunId { job: id, run: row.run_count };
        self.claims.push((now, id, worker.to_owned(), row.priority));
        let kind = row.kind;
        self.count_start(kind, &lane);
        let row = &self.live[&id.job];
        ClaimedJob {
            id,
            kind: row.kind.to_owned(),
            priority: row.priority,
            created_at: SystemTime::UNIX_EPOCH + row.created,
            visible_at: SystemTime::UNIX_EPOCH + row.visible,
            claimed_at: at,
            trace: row.trace.as_deref().map(Into::into),
            lane: row.lane.as_deref().map(Into::into),
            failure_count: row.failures,
            suspect: row.losses > 1,
            has_key: row.key.is_some(),
            fills_limit: ["", &lane].into_iter().any(|lane| self.room(kind, lane).permits == 0),
            expired: row.is_too_late(),
            needs_record: claim.purpose != Purpose::FreeSlots && (row.start_by.is_some() || row.losses > 0),
            slot_wait: Duration::ZERO,
            batch_limit: row.batch_limit,
            parent: None,
            payload: json(&row.payload),
            carry: row.carry.as_deref().map(json),
        }
    }

    fn expired<'a>(&self, row: &'a Row) -> Option<(Duration, &'a str)> {
        match &row.state {
            State::Claimed { by, expires } if *expires < self.now => Some((*expires, by)),
            _ => None,
        }
    }

    pub(super) fn any_stale(&self, worker: &str) -> bool {
        self.live.loose().filter_map(|(_, row)| self.expired(row)).any(|(_, by)| by != worker)
    }

    pub(super) fn stale(&self, stale: &Stale) -> Vec<LostClaim> {
        let mut rows: Vec<_> = self
            .live
            .loose()
            .filter_map(|(id, row)| Some((*id, row, self.expired(row)?)))
            .filter(|(id, _, (_, by))| **by != *stale.worker && !self.locked.contains(id))
            .collect();
        rows.sort_by_key(|(id, _, (expires, _))| (*expires, *id));
        let found = |(id, row, (_, by)): (i64, &Row, (Duration, &str))| LostClaim {
            resets: false,
            was_suspect: row.losses > 1,
            id: RunId { job: id, run: row.run_count },
            kind: row.kind.to_owned(),
            failure_count: row.failures,
            claimed_by: by.to_owned(),
            found_at: self.clock(),
            policy: self.policies.get(row.kind).copied().unwrap_or_default(),
        };
        rows.into_iter().take(usize::try_from(stale.most).unwrap()).map(found).collect()
    }

    pub(super) fn recover(&mut self, recover: &Recover) -> Vec<Recovered> {
        recover.rows.iter().filter_map(|row| self.recover_one(row)).collect()
    }

    fn recover_one(&mut self, it: &ClaimRecovery) -> Option<Recovered> {
        let row = self.live.get(&it.id.job).filter(|_| !self.locked.contains(&it.id.job))?;
        let (_, by) = self.expired(row)?;
        if row.run_count != it.id.run || by != it.claimed_by {
            return None;
        }
        self.journal.push(Entry { id: it.id, by: it.claimed_by.clone(), what: "stale-recovered" });
        let (now, version) = (self.now, self.next_version());
        let row = self.live.get_mut(&it.id.job)?;
        let it = &if row.is_ahead() { ClaimRecovery { dead: false, delay: 0.0, ..it.clone() } } else { it.clone() };
        row.version = version;
        if row.is_ahead() {
            row.losses = row.losses.max(1);
        } else {
            row.failures += 1;
            row.losses = row.losses.max(it.suspect.into()) + 1;
            // A handler may have begun, unless it was too late for that.
            row.start_by = row.start_by.filter(|_| row.is_too_late());
        }
        // A cancelled job ends here, whatever its worker decided.
        let end = if row.cancel_requested { Some("cancelled") } else { it.dead.then_some("dead") };
        let (kind, vacated) = (row.kind.to_owned(), row.lane.as_ref().map(|_| row.kind.to_owned()));
        if let Some(end) = end {
            let row = self.live.remove(&it.id.job)?;
            self.finish_as(it.id.job, row, end);
        } else {
            row.state = if it.delay > 0.0 { State::Scheduled } else { State::Ready };
            row.visible = now + Duration::from_secs_f64(it.delay);
        }
        let status = JobStatus::from_word(end.unwrap_or("pending"))?;
        Some(Recovered { id: it.id, kind, status, delay: it.delay, vacated, parent: None })
    }
}
