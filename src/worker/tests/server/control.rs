//! Changes to jobs from outside their runs.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::kinds::{PauseKind, ResumeKind};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::cooldown::queries::CoolDown;
use crate::features::fleet::queries::{Declare, DeclareReply, Heartbeat, HeartbeatReply, Leave};
use crate::features::lanes::queries::order::{FindStops, MarkNoLane};
use crate::features::output::queries::StoreOutput;
use crate::features::retention::queries::{CleanupOnce, Deleted, Sweep, Swept};
use crate::features::retry::outcomes::RequeueOutcome;
use crate::features::retry::queries::requeue::{Requeue, Requeued};
use crate::features::throughput::queries::AddThroughput;
use crate::handler::queries::children::StoreChildren;
use crate::handler::queries::claims::{CheckClaims, ClaimState};
use crate::handler::queries::steps::{HeldClaim, StepAnswer, StoreSteps};
use crate::handler::queries::wake::{CancelChildren, Woken};
use crate::job::id::RunId;
use crate::job::info::JobStatus;
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::queries::any_startable::AnyStartable;
use crate::worker::queries::batch_due::BatchDue;
use crate::worker::queries::cancellations::Cancellations;
use crate::worker::queries::next_ready::NextReady;

use super::{Row, Server, State, seconds_to};

impl Server {
    fn store_output(&mut self, StoreOutput { worker, writes, .. }: &StoreOutput) -> Vec<RunId> {
        let mut locked = Vec::new();
        for write in writes {
            if self.locked.contains(&write.id.job) {
                locked.push(write.id);
            } else if self.live.get(&write.id.job).is_some_and(|row| row.is_of(write.id.run, worker)) {
                self.output.extend(write.items.as_ref().map(|it| ((write.id, it.last), it.items.len())));
                self.progress.extend(write.progress.map(|it| it.value.done));
            }
        }
        locked
    }

    pub(super) fn inquire(&mut self, inquiry: &AnyStatement) -> Reply {
        if let Some(Cancellations { worker, runs }) = inquiry.get() {
            let asked = |id: &&RunId| {
                let row = self.live.get(&id.job);
                row.is_some_and(|row| row.cancel_requested && row.is_of(id.run, worker))
            };
            Reply::new::<Cancellations>(runs.iter().filter(asked).copied().collect())
        } else if let Some(batch) = inquiry.get::<Sweep>() {
            Reply::new::<Sweep>(self.sweep(batch))
        } else if let Some(batch) = inquiry.get::<CleanupOnce>() {
            Reply::new::<CleanupOnce>(self.cleanup_once(batch))
        } else if let Some(output) = inquiry.get() {
            Reply::new::<StoreOutput>(self.store_output(output))
        } else if let Some(MarkNoLane { runs, .. }) = inquiry.get() {
            Reply::new::<MarkNoLane>(runs.clone())
        } else if inquiry.is::<FindStops>() {
            Reply::new::<FindStops>(Vec::new())
        } else if let Some(CoolDown { rows, .. }) = inquiry.get() {
            self.cooldowns.extend(rows.iter().map(|(_, it)| self.now + it.time));
            Reply::new::<CoolDown>(rows.iter().map(|_| true).collect())
        } else if let Some(AddThroughput { runs, .. }) = inquiry.get() {
            self.throughput.extend(runs.iter().map(|runs| (self.now, runs.clone())));
            Reply::new::<AddThroughput>(())
        } else if let Some(reply) = self.answer_scheduler(inquiry) {
            reply
        } else if let Some(Cancel(cancel)) = inquiry.get() {
            let ids: BTreeSet<i64> = cancel.ids.iter().copied().collect();
            Reply::new::<Cancel>(ids.into_iter().map(|id| (id, self.cancel(id, cancel))).collect())
        } else if let Some(Requeue { touch, .. }) = inquiry.get() {
            Reply::new::<Requeue>(Requeued::due_now(self.requeue(touch)))
        } else if let Some(PauseKind(kind)) = inquiry.get() {
            Reply::new::<PauseKind>(self.paused_kinds.insert(kind.clone()))
        } else if let Some(ResumeKind(kind)) = inquiry.get() {
            Reply::new::<ResumeKind>(self.paused_kinds.remove(kind))
        } else if let Some(Declare { heartbeat, kinds, policies, .. }) = inquiry.get() {
            self.expiries.insert(heartbeat.worker.to_string(), self.now + heartbeat.lifetime);
            self.policies.extend(policies);
            for kind in kinds.iter().filter(|kind| !kind.limits.is_none()) {
                kind.names().for_each(|name| self.set_limits(name, kind.limits.clone()));
            }
            self.workers
                .entry(heartbeat.worker.to_string())
                .or_default()
                .extend(kinds.iter().map(|it| it.kind.clone()));
            Reply::new::<Declare>(DeclareReply { again_in: self.removal.checked_sub(self.now), unjoined: Vec::new() })
        } else if let Some(Heartbeat { worker, after_outage, lifetime }) = inquiry.get() {
            self.expiries.insert(worker.to_string(), self.now + *lifetime);
            self.late_heartbeats += usize::from(*after_outage);
            let kinds = self.workers.get(&**worker).map_or(0, |kinds| kinds.len() as u64);
            Reply::new::<Heartbeat>(HeartbeatReply {
                at: self.clock(),
                kinds,
                again_in: self.removal.checked_sub(self.now),
            })
        } else if let Some(Leave(worker)) = inquiry.get() {
            self.workers.remove(&**worker);
            Reply::new::<Leave>(())
        } else if let Some(search) = inquiry.get::<AnyStartable>() {
            Reply::new::<AnyStartable>(self.any_startable(search))
        } else if let Some(asked) = inquiry.get::<BatchDue>() {
            Reply::new::<BatchDue>(self.batch_due(asked))
        } else if let Some(search) = inquiry.get::<NextReady>() {
            Reply::new::<NextReady>(self.next_ready(search).into_iter().collect())
        } else {
            self.answer_handler(inquiry)
        }
    }

    fn answer_handler(&mut self, inquiry: &AnyStatement) -> Reply {
        if let Some(CheckClaims { worker, runs, .. }) = inquiry.get() {
            Reply::new::<CheckClaims>(runs.iter().map(|id| self.claim_state(*id, worker)).collect())
        } else if let Some(StoreSteps { worker, steps }) = inquiry.get() {
            Reply::new::<StoreSteps>(steps.iter().map(|step| self.store_step(step.id, worker)).collect())
        } else if let Some(StoreChildren { jobs, .. }) = inquiry.get() {
            Reply::new::<StoreChildren>((StepAnswer::Stored, jobs.iter().map(|job| self.enqueue_new(job).id).collect()))
        } else if let Some(CancelChildren { children, .. }) = inquiry.get() {
            Reply::new::<CancelChildren>(Woken { cancelled: children.clone(), ..Woken::default() })
        } else {
            panic!("not modelled: {inquiry:?}")
        }
    }

    fn store_step(&self, id: RunId, worker: &str) -> (StepAnswer, Option<HeldClaim>) {
        match self.claim_state(id, worker) {
            ClaimState::Held { lease, at } => (StepAnswer::Stored, Some(HeldClaim { lease, at })),
            ClaimState::Cancelled => (StepAnswer::Stored, None),
            ClaimState::Lost | ClaimState::StepLost => (StepAnswer::Lost, None),
        }
    }

    fn claim_state(&self, id: RunId, worker: &str) -> ClaimState {
        match self.live.get(&id.job).filter(|row| row.is_of(id.run, worker)) {
            Some(row) if row.cancel_requested => ClaimState::Cancelled,
            Some(Row { state: State::Claimed { expires, .. }, .. }) => {
                ClaimState::Held { lease: seconds_to(*expires, self.now), at: std::time::UNIX_EPOCH + self.now }
            }
            _ => ClaimState::Lost,
        }
    }

    /// The jobs of another program have ended in the seconds before 1970, one in each.
    fn sweep(&mut self, batch: &Sweep) -> Swept {
        self.sweeps.push((self.now, batch.clone()));
        let stored = self.swept_until.filter(|_| batch.resumes).unwrap_or(f64::NEG_INFINITY);
        let reached = batch.from.max(stored).max(-f64::from(self.foreign_history)) + f64::from(batch.most * 40);
        if reached > 0.0 {
            let deleted = self.cleanup(batch);
            let passed = (self.foreign_history > 0).then_some(0.0);
            return Swept { deleted: Deleted { reached: deleted.reached.or(passed), ..deleted }, is_cut: false };
        }
        if batch.resumes {
            self.swept_until = Some(reached);
        }
        Swept { deleted: Deleted { jobs: 0, reached: Some(reached), has_reports: false }, is_cut: true }
    }

    fn cleanup(&mut self, batch: &Sweep) -> Deleted {
        let most = u64::from(batch.most.unsigned_abs());
        let unknown = self.to_delete.min(most);
        self.to_delete -= unknown;
        let is_old = |row: &Row| row.ended.as_secs_f64() >= batch.from && seconds_to(self.now, row.ended) > batch.age;
        let of_status = self
            .finished
            .iter()
            .filter(|(_, (row, how))| *how == batch.status.as_str() && batch.kinds.contains(&row.kind));
        let mut old: Vec<(Duration, i64)> =
            of_status.filter(|(_, (row, _))| is_old(row)).map(|(id, (row, _))| (row.ended, *id)).collect();
        old.sort_unstable();
        old.truncate(usize::try_from(most - unknown).unwrap());
        for (_, id) in &old {
            self.finished.remove(id);
            self.discarded.insert(*id);
        }
        let reached = old.last().map(|(ended, _)| ended.as_secs_f64());
        let jobs = unknown + u64::try_from(old.len()).unwrap();
        Deleted { has_reports: false, jobs, reached: reached.or((unknown > 0).then_some(1.0)) }
    }

    fn cleanup_once(&mut self, batch: &CleanupOnce) -> Deleted {
        let is_old = |expires: Duration| expires.as_secs_f64() >= batch.from && expires < self.now;
        let old = self.once.iter().filter(|(_, (_, expires))| is_old(*expires));
        let mut old: Vec<_> = old.map(|(key, (_, expires))| (*expires, key.clone())).collect();
        old.sort_unstable();
        old.truncate(usize::try_from(batch.most).unwrap());
        for (_, key) in &old {
            let may_be_retried = |job| self.finished.get(&job).is_some_and(|(_, how)| *how != "completed");
            if let Some((job, _)) =
                self.once.remove(key).filter(|(job, _)| self.live.contains_key(job) || may_be_retried(*job))
            {
                self.once.insert(key.clone(), (job, self.now + Duration::from_secs(86_400)));
                self.once_over.insert(key.clone());
            }
        }
        Deleted {
            has_reports: false,
            jobs: old.len().try_into().unwrap(),
            reached: old.last().map(|(expires, _)| expires.as_secs_f64()),
        }
    }

    /// A queue cancels a running job. Returns false if it does not run.
    pub(crate) fn request_cancel(&mut self, job: i64) -> bool {
        let running = self.live.get_mut(&job).filter(|row| row.is_claimed());
        running.map(|row| row.cancel_requested = true).is_some()
    }

    fn cancel(&mut self, id: i64, cancel: &Touch) -> Touched<CancelOutcome> {
        let Some(row) = self.live.get_mut(&id) else {
            if let Some((row, "dead")) = self.finished.get_mut(&id).filter(|(row, _)| !row.cancel_requested) {
                row.cancel_requested = true;
                self.events.push((id, row.run_count, "cancel-requested"));
            }
            let known = self.finished.contains_key(&id);
            return if known {
                Touched::Outcome(CancelOutcome::AlreadyFinished, None)
            } else {
                Touched::Outcome(CancelOutcome::NotFound, None)
            };
        };
        let status = if row.is_claimed() { JobStatus::Claimed } else { JobStatus::Pending };
        if !cancel.statuses.contains(&status) {
            return Touched::OtherStatus;
        }
        if self.locked.contains(&id) {
            return Touched::Busy;
        }
        if status == JobStatus::Claimed {
            if !std::mem::replace(&mut row.cancel_requested, true) {
                let run = row.run_count;
                self.events.push((id, run, "cancel-requested"));
            }
            return Touched::Outcome(CancelOutcome::Requested, None);
        }
        let row = self.live.remove(&id).unwrap();
        self.events.push((id, row.run_count, "cancelled"));
        self.finish_as(id, row, "cancelled");
        Touched::Outcome(CancelOutcome::Cancelled, None)
    }

    /// The kinds of the model combine, so no dedup key keeps a job from coming back.
    fn requeue(&mut self, requeue: &Touch) -> Vec<(i64, Touched<RequeueOutcome>)> {
        let ids: BTreeSet<i64> = requeue.ids.iter().copied().collect();
        ids.into_iter().map(|id| (id, self.requeue_one(id, requeue))).collect()
    }

    fn requeue_one(&mut self, id: i64, requeue: &Touch) -> Touched<RequeueOutcome> {
        match self.finished.get(&id) {
            Some((row, "dead")) if row.cancel_requested && !requeue.patient => return Touched::OtherStatus,
            Some((_, status)) if requeue.statuses.iter().any(|it| it.to_string() == *status) => {}
            Some(_) => return Touched::OtherStatus,
            None if self.live.contains_key(&id) => return Touched::Outcome(RequeueOutcome::NotFinished, None),
            None => return Touched::Outcome(RequeueOutcome::NotFound, None),
        }
        let (row, _) = &self.finished[&id];
        let is_in_time = |deadline: &Duration| matches!(row.state, State::Claimed { .. }) && row.claimed <= *deadline;
        let deadline = row.start_by.filter(|deadline| !is_in_time(deadline));
        if deadline.is_some_and(|deadline| deadline < self.now) {
            return Touched::Outcome(RequeueOutcome::Expired, None);
        }
        let skipped = if row.run_count == 0 { row.visible.saturating_sub(self.now) } else { Duration::ZERO };
        let (row, how) = self.finished.remove(&id).unwrap();
        self.events.push((id, row.run_count, "requeued"));
        let kind = row.kind.to_owned();
        let row = Row {
            visible: self.now,
            start_by: deadline.map(|deadline| deadline.saturating_sub(skipped)),
            state: State::Ready,
            failures: 0,
            losses: 0,
            deferred_run: None,
            undecoded: None,
            batch_limit: None,
            carry: row.carry.filter(|_| how != "completed"),
            cancel_requested: false,
            version: self.next_version(),
            ..row
        };
        self.live.insert(id, row);
        Touched::Outcome(RequeueOutcome::Requeued, Some(kind))
    }
}
