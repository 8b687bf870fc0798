//! Keeps a kind with a linger out of the claims until its next batch is due.
//!
//! So a job that lingers is pending. It takes no slot, a crash costs it nothing, and pauses, cooldowns and dedup keys reach it.
//! Instead of a claim, the worker asks the server when the batch is due (`batch_due.sql`). Workers ask in turns, so one gets all of it.
//! While the worker knows the IDs of all waiting jobs, a question reads only those.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::scans::PAUSE_FACTOR;
use super::{Claimer, Last, Searched};
use crate::job::batch::Batch;
use crate::job::claimed::ClaimedJob;
use crate::worker::Rules;
use crate::worker::capacity::Capacity;
use crate::worker::prelude::*;
use crate::worker::queries::batch_due::BatchDue;
use crate::worker::time_slices::LONG_TIME_SLICE;

/// The longest pause after a slow search. That may be the fault of a lock.
const LONGEST_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Lingering {
    kinds: BTreeMap<usize, Linger>,
}

struct Linger {
    batch: Batch,
    is_due: bool,
    has_rate: bool,
    /// As in the last answer, until a search has used it.
    needs_shared_lane: bool,
    /// The jobs that may wait, beyond those that are named. `None` if only a search can tell.
    known: Option<Vec<i64>>,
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
                Linger {
                    batch,
                    is_due: false,
                    has_rate: false,
                    needs_shared_lane: false,
                    known: None,
                    asked: Timer::default(),
                    has_asked: false,
                },
            );
        }
        Self { kinds }
    }

    /// True if this kind is left out of the claims for free slots.
    pub(super) fn holds(&self, kind: usize) -> bool {
        self.kinds.get(&kind).is_some_and(|linger| !linger.is_due)
    }

    /// When to ask after news of a kind that is left out.
    pub(super) fn next_question(&self, cx: &WorkerContext, kind: usize) -> Option<Instant> {
        let linger = self.kinds.get(&kind).filter(|linger| !linger.is_due)?;
        Some(cx.ranks.of_kind(kind).early_in_own_slice(
            cx,
            LONG_TIME_SLICE,
            linger.asked.after(cx.now).unwrap_or(cx.now),
        ))
    }

    /// Leaves out the kinds that are not due. The others get room for one batch, because the jobs behind it may have to linger.
    pub(super) fn restrict(&self, capacity: &mut Capacity<'_>) {
        capacity.kinds.retain_mut(|kind| {
            let Some(linger) = self.kinds.get(&kind.index) else { return true };
            kind.slots = kind.slots.min(linger.batch.jobs);
            linger.is_due
        });
    }

    /// The next search gives away room in shared lanes. A question would come too late, and find them full again.
    pub(super) fn compete_for_shared_lanes(&mut self) {
        for linger in self.kinds.values_mut() {
            linger.is_due |= std::mem::take(&mut linger.needs_shared_lane);
        }
    }

    /// This kind may have jobs that nobody has named.
    pub(super) fn forget_jobs(&mut self, kind: usize) {
        self.kinds.entry(kind).and_modify(|linger| linger.known = None);
    }

    /// A search has got these jobs of the kind.
    pub(super) fn searched(&mut self, it: &Searched, jobs: &[&ClaimedJob], may_be_more: bool) {
        let Some(linger) = self.kinds.get_mut(&it.kind) else { return };
        linger.known.iter_mut().for_each(|known| known.extend(&it.known_ids));
        // A backlog asks no question that would shorten the list.
        linger.known.take_if(|known| known.len() / 4 > linger.batch.jobs);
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
        linger.asked.set(cx.after(LONG_TIME_SLICE.min(linger.batch.linger)));
        let (ids, _) = self.readiness.take_all(kind);
        let question = BatchDue {
            names: cx.rules.kind(kind)?.names().collect(),
            size: cx.runs.full_batch(kind, linger.batch),
            linger: linger.batch.linger,
            ids: linger.known.replace(Vec::new()).map(|known| [known, ids].concat()),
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
            return Err(Resend::In(LONG_TIME_SLICE));
        };
        linger.is_due = next.due_in == Some(Duration::ZERO);
        linger.has_rate = next.has_rate;
        linger.needs_shared_lane = next.needs_shared_lane;
        // News without IDs may have come meanwhile.
        linger.known = linger.known.take().and(next.ready);
        if sent.ids.is_none() {
            let pause = next.took.saturating_mul(PAUSE_FACTOR).min(LONGEST_PAUSE).min(linger.batch.linger);
            linger.asked.set(linger.asked.after(cx.now).max(Some(cx.after(pause))));
        }
        self.scans.lower(kind, next.oldest);
        match next.due_in.map(|wait| cx.after(wait)) {
            _ if linger.is_due => self.readiness.search_at(kind, cx.now),
            Some(at) => {
                self.readiness.search_at(kind, cx.ranks.of_kind(kind).early_in_own_slice(cx, LONG_TIME_SLICE, at))
            }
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
