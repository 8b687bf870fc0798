//! Keeps a kind with a linger out of the claims until its next batch is due.
//!
//! `Batch::up_to(100).linger(5 s)` asks for a batch when 100 jobs wait, or when the oldest one has
//! waited for 5 seconds. If workers claimed these jobs as they come, 8 workers would collect 8
//! small batches, and each would block a slot meanwhile.
//!
//! So a job that lingers stays pending. It takes no slot, a crash costs it nothing, and pauses,
//! cooldowns and dedup keys still reach it. Instead of a claim, the worker sends a read-only
//! *question*: when is the batch due (`batch_due.sql`)? Each worker asks in its own time slice, so
//! one of them gets the whole batch.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::job::batch::Batch;
use crate::job::claimed::ClaimedJob;
use crate::worker::Rules;
use crate::worker::capacity::Capacity;
use crate::worker::claim::other_workers::announcer::Left;
use crate::worker::claim::{Claimer, LastClaim};
use crate::worker::prelude::*;
use crate::worker::queries::batch_due::BatchDue;
use crate::worker::time_slices::{LONG_TIME_SLICE, TIME_SLICE};

pub(in crate::worker::claim) struct Lingering {
    kinds: BTreeMap<usize, Linger>,
}

struct Linger {
    batch: Batch,
    /// The kind takes part in claims.
    is_due: bool,
    /// A rate saves up starts for its batches, so even old jobs may have to wait.
    has_rate: bool,
    /// The last answer has said that its jobs wait for capacity in a shared lane.
    needs_shared_lane: bool,
    /// Until then, notifications cause no further question.
    asked: Timer,
    /// It has asked since the last exchange could be sent. So questions can't starve results and
    /// claims.
    has_asked: bool,
}

impl Linger {
    fn new(batch: Batch) -> Self {
        Self {
            batch,
            is_due: false,
            has_rate: false,
            needs_shared_lane: false,
            asked: Timer::default(),
            has_asked: false,
        }
    }
}

impl Lingering {
    pub(in crate::worker::claim) fn new(rules: &Rules) -> Self {
        let mut kinds = BTreeMap::new();
        // A worker in a test stops when it is idle, so it waits for nothing.
        if rules.config.drain.is_none() {
            for (kind, rule) in rules.kinds.iter().enumerate() {
                if let Some(batch) = rule.lingering_batch() {
                    kinds.insert(kind, Linger::new(batch));
                }
            }
        }
        Self { kinds }
    }

    /// True if this kind is left out of the claims for free slots.
    pub(in crate::worker::claim) fn holds(&self, kind: usize) -> bool {
        self.kinds.get(&kind).is_some_and(|linger| !linger.is_due)
    }

    /// When to ask after a notification for this kind. `None` if the kind is claimed as usual.
    pub(in crate::worker::claim) fn next_question(&self, cx: &WorkerContext, kind: usize) -> Option<Instant> {
        let linger = self.kinds.get(&kind).filter(|linger| !linger.is_due)?;
        let earliest = linger.asked.after(cx.now).unwrap_or(cx.now);
        Some(cx.ranks.of_kind(kind).early_in_own_slice(cx, LONG_TIME_SLICE, earliest))
    }

    /// Leaves out the kinds that are not due. The others may take the jobs of one batch, because
    /// those behind it may have to linger.
    pub(in crate::worker::claim) fn restrict(&self, capacity: &mut Capacity<'_>) {
        capacity.kinds.retain_mut(|kind| {
            let Some(linger) = self.kinds.get(&kind.index) else { return true };
            kind.slots = kind.slots.min(linger.batch.jobs);
            linger.is_due
        });
    }

    /// The next claim gives away capacity in shared lanes, so the kinds that wait for it take
    /// part. A question would come too late, and find the lanes full again.
    pub(in crate::worker::claim) fn compete_for_shared_lanes(&mut self) {
        for linger in self.kinds.values_mut() {
            if linger.needs_shared_lane {
                linger.needs_shared_lane = false;
                linger.is_due = true;
            }
        }
    }

    /// A claim has got these jobs of the kind.
    pub(in crate::worker::claim) fn claimed(&mut self, kind: usize, jobs: &[&ClaimedJob], may_be_more: bool) {
        let Some(linger) = self.kinds.get_mut(&kind) else { return };
        if !may_be_more {
            linger.is_due = false;
        } else if let Some(shortest_wait) = jobs.iter().map(|job| job.waited()).min() {
            // If even the youngest job has lingered long enough, the next one probably has, too.
            // So a backlog needs no question for each batch.
            linger.is_due = shortest_wait >= linger.batch.linger && !linger.has_rate;
        }
    }
}

impl Claimer {
    /// The question to send before the next claim, with the index of its kind.
    pub(in crate::worker) fn ask_for_batch(&mut self, cx: &WorkerContext) -> Option<(usize, BatchDue)> {
        // An open batch is filled without a question.
        let is_wanted =
            |kind: usize| self.kinds.of(kind).is_due(cx.now) && cx.runs.open_batches().all(|(open, _)| open != kind);
        let mut kinds = self.lingering.kinds.iter_mut();
        let Some((&kind, linger)) = kinds.find(|(kind, it)| !it.is_due && !it.has_asked && is_wanted(**kind)) else {
            // The caller now sends an exchange, if it has one. Afterwards each kind may ask again.
            for linger in self.lingering.kinds.values_mut() {
                linger.has_asked = false;
            }
            return None;
        };
        linger.has_asked = true;
        // Nothing announces the jobs of a busy kind, so each question is followed by another.
        let shortest = if self.kinds.of(kind).is_busy { TIME_SLICE } else { Duration::ZERO };
        linger.asked.set(cx.after(linger.batch.linger.clamp(shortest, LONG_TIME_SLICE)));
        let question = BatchDue {
            names: cx.rules.kind(kind)?.names().collect(),
            size: cx.runs.full_batch(kind, linger.batch),
            linger: linger.batch.linger,
        };
        self.look_for_jobs(cx, kind);
        Some((kind, question))
    }

    pub(in crate::worker) fn heard_of_batch(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        sent_at: Instant,
        reply: Replied<'_, BatchDue>,
    ) -> Handled {
        let Some(linger) = self.lingering.kinds.get_mut(&kind) else { return Ok(()) };
        let Ok(next) = reply else {
            // Without an answer the jobs start at once, so that they don't stall.
            linger.is_due = true;
            self.expect_jobs_of(cx, kind);
            return Err(Resend::In(LONG_TIME_SLICE));
        };
        linger.is_due = next.due_in == Some(Duration::ZERO);
        linger.has_rate = next.has_rate;
        linger.needs_shared_lane = next.needs_shared_lane;
        match next.due_in {
            Some(Duration::ZERO) => self.expect_jobs_of(cx, kind),
            // The kind is still left out then, so that leads to another question.
            Some(wait) => {
                let own_slice = cx.ranks.of_kind(kind).early_in_own_slice(cx, LONG_TIME_SLICE, cx.after(wait));
                self.kinds.change(kind, |it| it.retry_at(own_slice));
            }
            // No job may start until something changes, so there is nothing to announce.
            None => self.announcer.claimed(cx, kind, sent_at, Left::NothingNew),
        }
        // The question has replaced a claim. The other parts wait to hear that this was empty.
        if !self.expects_jobs(cx) {
            self.last_claim = LastClaim::Partial;
            self.rescan.stop();
            cx.out.notice(Notice::Claimed { jobs: 0, may_be_more: false });
        }
        Ok(())
    }
}
