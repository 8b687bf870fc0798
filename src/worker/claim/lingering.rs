//! Keeps a kind with a linger out of the claims until its next batch is due.
//!
//! So a job that lingers is pending. It takes no slot, a crash costs it nothing, and pauses, cooldowns and dedup keys reach it.
//! Instead of a claim, the worker asks the server when the batch is due (`batch_due.sql`). Workers ask in turns, so one gets all of it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::scans::{Reach, Scans, committed_by};
use super::{Claimer, Last};
use crate::job::batch::Batch;
use crate::job::claimed::ClaimedJob;
use crate::time::sooner;
use crate::worker::Rules;
use crate::worker::capacity::Capacity;
use crate::worker::prelude::*;
use crate::worker::queries::batch_due::BatchDue;
use crate::worker::turns::SLOW_BEAT;

pub(super) struct Lingering {
    kinds: BTreeMap<usize, Linger>,
    /// Questions also read the jobs in lanes, so they have bounds of their own.
    pub(super) scans: Scans,
}

struct Linger {
    batch: Batch,
    is_due: bool,
    has_rate: bool,
    /// Until then, news causes no further question.
    asked: Timer,
    /// It has asked since the exchange last had its turn. So questions can't starve results and claims.
    has_asked: bool,
}

impl Lingering {
    pub(super) fn new(rules: &Rules) -> Self {
        let mut kinds = BTreeMap::new();
        // A worker of tests stops when it is idle, so it waits for nothing.
        for (kind, rule) in rules.kinds.iter().enumerate().filter(|_| rules.config.drain.is_none()) {
            let Some(batch) = rule.lingering_batch() else { continue };
            kinds.insert(
                kind,
                Linger { batch, is_due: false, has_rate: false, asked: Timer::default(), has_asked: false },
            );
        }
        Self { kinds, scans: Scans::new(rules) }
    }

    /// True if this kind is left out of the claims for free slots.
    pub(super) fn holds(&self, kind: usize) -> bool {
        self.kinds.get(&kind).is_some_and(|linger| !linger.is_due)
    }

    /// When to ask after news of a kind that is left out.
    pub(super) fn next_question(&self, cx: &WorkerContext, kind: usize) -> Option<Instant> {
        let linger = self.kinds.get(&kind).filter(|linger| !linger.is_due)?;
        Some(cx.ranks.of_kind(kind).early_in_turn(cx, SLOW_BEAT, linger.asked.after(cx.now).unwrap_or(cx.now)))
    }

    /// Leaves out the kinds that are not due. The others get room for one batch, because the jobs behind it may have to linger.
    pub(super) fn restrict(&self, capacity: &mut Capacity<'_>) {
        capacity.kinds.retain_mut(|kind| {
            let Some(linger) = self.kinds.get(&kind.index) else { return true };
            kind.slots = kind.slots.min(linger.batch.jobs);
            linger.is_due
        });
    }

    /// A search has got these jobs of the kind.
    pub(super) fn searched(&mut self, kind: usize, jobs: &[&ClaimedJob], may_be_more: bool) {
        let Some(linger) = self.kinds.get_mut(&kind) else { return };
        // A backlog needs no question for each batch.
        let is_old = |waited: Duration| waited >= linger.batch.linger && !linger.has_rate;
        linger.is_due = may_be_more && jobs.iter().map(|job| job.waited()).min().map_or(linger.is_due, is_old);
    }
}

impl Claimer {
    /// The question to send before the next claim, with the index of its kind.
    pub(in crate::worker) fn ask_for_batch(&mut self, cx: &WorkerContext) -> Option<(usize, BatchDue)> {
        let is_wanted =
            |kind: usize| self.readiness.is_due(kind, cx.now) && cx.runs.open_batches().all(|(open, _)| open != kind);
        let mut kinds = self.lingering.kinds.iter_mut();
        let Some((&kind, linger)) = kinds.find(|(kind, it)| !it.is_due && !it.has_asked && is_wanted(**kind)) else {
            self.lingering.kinds.values_mut().for_each(|linger| linger.has_asked = false);
            return None;
        };
        linger.has_asked = true;
        linger.asked.set(cx.after(SLOW_BEAT.min(linger.batch.linger)));
        let question = BatchDue {
            names: cx.rules.kind(kind)?.names().collect(),
            size: cx.runs.full_batch(kind, linger.batch),
            linger: linger.batch.linger,
            since: self.lingering.scans.begin(kind, cx.now).starts().and_then(|[start, ..]| start).map(|(at, _)| at),
            named: self.readiness.take_all(kind).0,
        };
        Some((kind, question))
    }

    pub(in crate::worker) fn heard_of_batch(
        &mut self,
        cx: &WorkerContext,
        kind: usize,
        sent: &BatchDue,
        reply: Replied<'_, BatchDue>,
    ) -> Handled {
        let Some(linger) = self.lingering.kinds.get_mut(&kind) else { return Ok(()) };
        let Ok(next) = reply else {
            // Without an answer the jobs start at once, so that they don't stall.
            linger.is_due = true;
            self.expect_jobs_of(cx, kind);
            return Err(Resend::In(SLOW_BEAT));
        };
        linger.is_due = next.due_in == Some(Duration::ZERO);
        linger.has_rate = next.has_rate;
        let scans = &mut self.lingering.scans;
        if sent.since.is_none() {
            scans.took(kind, Reach::Full, 1, next.took, cx.now);
        }
        scans.set(kind, [next.oldest.and_then(committed_by).max(sent.since.min(next.oldest)); 3]);
        self.scans.lower(kind, next.oldest);

        let again_at = sooner(next.due_in.map(|wait| cx.after(wait)), scans.owed_at(kind, cx.now));
        match again_at {
            _ if linger.is_due => self.readiness.search_at(kind, cx.now),
            Some(at) => self.readiness.search_at(kind, cx.ranks.of_kind(kind).early_in_turn(cx, SLOW_BEAT, at)),
            None => self.handover.forget_kind(kind),
        }
        if !self.expects_jobs(cx) {
            self.last = Last::Partial;
            self.rescan.stop();
            cx.out.notice(Notice::Claimed { jobs: 0, may_be_more: false });
        }
        Ok(())
    }
}
