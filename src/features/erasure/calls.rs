//! The steps of an erasure. `position.rs` says in which order they come.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::time::Duration;

use super::erased::{Erased, Leftover};
use super::options::Erasure;
use super::position::{AfterRound, Stage};
use super::queries::{
    EraseJobs, EraseSchedules, Fate, FindOfLane, ForgetLane, HoldLane, LaneRules, MarkPredecessors, OfLane,
    ReleaseLane, SharedNamesakes, Target,
};
use crate::driver::queue::QueueHandle;
use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::busy::BusyWaits;
use crate::features::admin::outcomes::CancelOutcome;
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::handler::current::running_jobs;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::queue::runner::{BATCH, Runner, or_shrink, partly_done};

/// Rows of each table that one search reads at most. That takes the server less than a tenth of a second.
const WINDOW: i32 = 20_000;

/// After this time of waiting, the caller hears of the progress, and locked jobs are tried again.
const WAIT_AT_ONCE: Duration = Duration::from_millis(500);

/// A round waits for so many jobs. One transaction may hold all rows of a lane, and the next round takes the others.
const MOST_AWAITED: usize = 1_000;

/// The user whom the journal names. The SQL function `is_being_erased` knows it.
const USER: &str = "erase_lane";

pub(super) async fn erase(
    queue: &QueueHandle,
    mut erasure: Erasure,
    mut progress: impl FnMut(&Erased) -> ControlFlow<()>,
) -> Result<Erased, Error> {
    erasure.check()?;
    let Erasure { lane, kinds, is_dry, timeout, so_far } = erasure;
    let target = Target { lane, kinds };
    let waits = BusyWaits::within(timeout);
    let mut eraser = Eraser { queue, target, is_dry, timeout, waits, done: so_far, window: BATCH, batch: BATCH };
    eraser.check_caller().await?;
    while !eraser.done.is_finished() {
        eraser.step().await.map_err(|error| partly_done(eraser.done.total(), &error))?;
        if progress(&eraser.done).is_break() {
            break;
        }
    }
    Ok(eraser.done)
}

struct Eraser<'a> {
    queue: &'a QueueHandle,
    target: Target,
    is_dry: bool,
    timeout: Duration,
    waits: BusyWaits,
    done: Erased,
    /// Rows of each table that the next search reads.
    window: i32,
    /// Jobs that one step changes at most.
    batch: i32,
}

impl Eraser<'_> {
    /// A job of the lane would cancel itself, wait for itself, and end without a retry or a follow-up.
    async fn check_caller(&self) -> Result<(), Error> {
        let (&[JobId(caller)], false) = (&*running_jobs(), self.is_dry) else { return Ok(()) };
        let ids = caller..caller.saturating_add(1);
        let search = FindOfLane { target: self.target.clone(), ids, with_history: true, look: 1, most: 1 };
        if self.queue.run(search).await?.jobs.iter().any(|job| job.is_unfinished) {
            let what = format!(
                "erasing a lane: job {caller} belongs to it, and would cancel itself; \
                 erase it from a job that has no lane, and is no child or follow-up of the lane's jobs"
            );
            return Err(Error::new(ErrorKind::Config, what));
        }
        Ok(())
    }

    async fn step(&mut self) -> Result<(), Error> {
        // The hold expires, so that the lane goes on if this process dies.
        if !self.is_dry {
            self.queue.run(HoldLane(self.target.clone())).await?;
        }
        match self.done.position.stage {
            Stage::Begin if self.is_dry => self.count_rules().await,
            Stage::Begin => self.erase_schedules().await,
            Stage::Cancel | Stage::Delete => self.next_jobs().await,
            Stage::Wait => self.wait().await,
            Stage::Rules | Stage::Finished => self.erase_rules().await,
        }
    }

    async fn count_rules(&mut self) -> Result<(), Error> {
        let rules = self.queue.run(LaneRules(self.target.clone())).await?;
        self.done.add_rules(rules);
        self.done.position.enter(Stage::Delete);
        Ok(())
    }

    async fn erase_schedules(&mut self) -> Result<(), Error> {
        let rules = self.queue.run(EraseSchedules(self.target.clone())).await?;
        self.done.add_rules(rules);
        self.done.position.enter(Stage::Cancel);
        Ok(())
    }

    /// The jobs that are left may still run, or stop their lane. So they keep its rules.
    async fn erase_rules(&mut self) -> Result<(), Error> {
        let namesakes = self.queue.run(SharedNamesakes(self.target.clone())).await?;
        self.done.leave_shared_lanes(namesakes);
        if !self.is_dry {
            self.queue.run(ReleaseLane(self.target.clone())).await?;
        }
        if self.done.has_jobs_left() {
            let rules = self.queue.run(LaneRules(self.target.clone())).await?;
            (self.done.limits, self.done.cooldowns) = (0, 0);
            if rules.limits + rules.cooldowns > 0 {
                self.done.leave(Leftover::Rules);
            }
        } else if !self.is_dry {
            let rules = self.queue.run(ForgetLane(self.target.clone())).await?;
            self.done.add_rules(rules);
        }
        self.done.position.enter(Stage::Finished);
        Ok(())
    }

    /// Searches the next part of the jobs, and cancels, deletes or counts those of the lane.
    async fn next_jobs(&mut self) -> Result<(), Error> {
        let deletes = self.done.position.stage == Stage::Delete;
        let search = FindOfLane {
            target: self.target.clone(),
            ids: self.done.position.unread(),
            with_history: deletes,
            look: self.window,
            most: self.batch,
        };
        let Some(found) = or_shrink(self.queue.run(search).await, &mut self.window, 0)? else { return Ok(()) };
        let free = Vec::from_iter(found.jobs.iter().filter(|job| job.needed_by.is_none()));
        if self.is_dry {
            self.count(&free);
        } else if deletes && self.mark_predecessors(&free).await?
            || or_shrink(self.change(&free, deletes).await, &mut self.batch, 0)?.is_none()
        {
            return Ok(());
        }
        for job in &found.jobs {
            if let Some(parent) = job.needed_by.filter(|_| deletes) {
                self.done.leave(Leftover::NeededByParent { job: JobId(job.id), parent });
            }
        }
        self.done.leave_shared_lanes(found.namesakes);
        // Where the lane's jobs are dense, a large search would read the same rows for each batch.
        let is_full = i32::try_from(found.jobs.len()).is_ok_and(|jobs| jobs >= self.batch);
        self.window = if is_full { self.batch.max(self.window / 2) } else { WINDOW.min(self.window.saturating_mul(2)) };
        self.done.position.has_read(found.lower_bound.unwrap_or_default(), found.ids);
        match found.lower_bound {
            Some(_) => {}
            None if deletes => self.end_round(),
            None => self.done.position.enter(Stage::Wait),
        }
        Ok(())
    }

    /// A chain may have begun without a lane. Returns true if the search has to be repeated, to find its earlier jobs.
    async fn mark_predecessors(&self, jobs: &[&OfLane]) -> Result<bool, Error> {
        let (jobs, lane) = (Vec::from_iter(jobs.iter().map(|job| job.id)), self.target.lane.clone());
        Ok(!jobs.is_empty() && self.queue.run(MarkPredecessors { jobs, lane, most: BATCH }).await? > 0)
    }

    async fn change(&mut self, jobs: &[&OfLane], deletes: bool) -> Result<(), Error> {
        let unfinished: Vec<i64> = jobs.iter().filter(|job| job.is_unfinished).map(|job| job.id).collect();
        // A job that was requeued since the last round has an old ID.
        if let Some(oldest) = unfinished.iter().min().filter(|_| !deletes) {
            self.done.position.delete_from(*oldest);
        }
        let running = self.cancel(unfinished).await?;
        if deletes {
            return self.delete(jobs.iter().map(|job| job.id).collect()).await;
        }
        let all: BTreeSet<i64> = self.done.position.running.iter().copied().chain(running).collect();
        self.done.position.running = all.into_iter().take(MOST_AWAITED).collect();
        Ok(())
    }

    /// Returns the jobs that have not ended by that.
    async fn cancel(&mut self, ids: Vec<i64>) -> Result<Vec<i64>, Error> {
        if ids.is_empty() {
            return Ok(ids);
        }
        let statuses = vec![JobStatus::Pending, JobStatus::Claimed];
        let touch = Touch { ids, statuses, runs: Vec::new(), patient: false, by: Some(USER.to_owned()) };
        let mut running = Vec::new();
        for (job, answer) in self.waits.change(self.queue, touch, Cancel).await? {
            match answer {
                Touched::Outcome(CancelOutcome::Cancelled, _) => self.done.cancelled += 1,
                Touched::Outcome(CancelOutcome::Requested, _) | Touched::Busy => running.push(job),
                _ => {}
            }
        }
        Ok(running)
    }

    async fn wait(&mut self) -> Result<(), Error> {
        let position = &mut self.done.position;
        let time = self.timeout.saturating_sub(position.waited).min(WAIT_AT_ONCE);
        let Some(first) = position.running.first().copied().filter(|_| !time.is_zero()) else {
            position.enter(Stage::Delete);
            return Ok(());
        };
        if !self.queue.ends_within(JobId(first), time).await? {
            position.waited += time;
        }
        let (asked, cancelled_before) = (position.running.clone(), self.done.cancelled);
        let running = self.cancel(asked.clone()).await?;
        let ended = asked.iter().filter(|job| !running.contains(job)).count() as u64;
        self.done.cancelled = self.done.cancelled.max(cancelled_before + ended);
        self.done.position.running = running;
        Ok(())
    }

    /// Each statement deletes the jobs that have no children, so a family takes one for each generation.
    async fn delete(&mut self, mut ids: Vec<i64>) -> Result<(), Error> {
        while !ids.is_empty() {
            let fates = self.erase_when_free(std::mem::take(&mut ids)).await?;
            let has_deleted = fates.iter().any(|(_, fate)| matches!(fate, Fate::Gone { kind: Some(_), .. }));
            for (job, fate) in fates {
                match fate {
                    Fate::Gone { kind, once_keys } => {
                        self.done.add_job(kind, once_keys);
                        self.done.position.note_deletion();
                    }
                    Fate::Left(Leftover::ParentOfLeftover(_)) if has_deleted => ids.push(job),
                    Fate::Left(leftover) => self.done.leave(leftover),
                }
            }
        }
        Ok(())
    }

    /// A dead job takes signals, so its senders may hold it. A cancel waits for them, and keeps further ones away.
    async fn erase_when_free(&mut self, ids: Vec<i64>) -> Result<Vec<(i64, Fate)>, Error> {
        let fates = self.queue.run(EraseJobs(ids)).await?;
        let (locked, mut fates): (Vec<_>, Vec<_>) =
            fates.into_iter().partition(|(_, fate)| matches!(fate, Fate::Left(Leftover::Locked(_))));
        if !locked.is_empty() {
            let ids = Vec::from_iter(locked.into_iter().map(|(job, _)| job));
            self.cancel(ids.clone()).await?;
            fates.extend(self.queue.run(EraseJobs(ids)).await?);
        }
        Ok(fates)
    }

    fn count(&mut self, jobs: &[&OfLane]) {
        for job in jobs {
            self.done.cancelled += u64::from(job.is_unfinished);
            self.done.add_job(job.kind.clone(), job.once_keys);
        }
    }

    fn end_round(&mut self) {
        match self.done.position.end_round() {
            AfterRound::Another => self.done.forget_left_jobs(),
            AfterRound::GiveUp => self.done.leave(Leftover::NewJobs),
            AfterRound::Done => {}
        }
    }
}
