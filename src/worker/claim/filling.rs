//! Decides when to claim jobs for open batches, and when such a batch starts although it is not full.
//!
//! It starts when a claim has found no more jobs. It never starts while jobs are being claimed for it, because these would have no slot.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::demand::Demand;
use super::priority_turns::Floor;
use crate::time::later;
use crate::worker::Rules;
use crate::worker::context::WorkerContext;
use crate::worker::notice::Directive;
use crate::worker::runs::batches::OpenBatch;

/// How long a batch waits for the next claim, in case the connection is busy or down.
const PATIENCE: Duration = Duration::from_millis(100);

/// A batch with a linger waits for a tenth of that, up to this time, because the jobs that it leaves behind would linger again.
const LONGEST_PATIENCE: Duration = Duration::from_secs(10);

/// Under limits, a claim at most doubles its batch. It may always ask for this many jobs.
const CAREFUL_CLAIM: usize = 16;

pub(super) struct Filling {
    /// The kinds that run in batches.
    kinds: BTreeMap<usize, Supply>,
    /// The floor of the last claim for free slots. So a batch that has begun in the turn of a low priority is filled with it.
    pub(super) floor: Floor,
}

struct Supply {
    demand: Demand,
    /// When a claim has last found no more jobs.
    exhausted_at: Option<Instant>,
}

impl Filling {
    pub(super) fn new(rules: &Rules) -> Self {
        let kinds = (0..).zip(&rules.kinds).filter(|(_, rule)| rule.batch.is_some());
        let kinds = kinds.map(|(kind, _)| (kind, Supply { demand: Demand::Idle, exhausted_at: None })).collect();
        Self { kinds, floor: Floor::None }
    }

    pub(super) fn raise(&mut self) {
        self.kinds.values_mut().for_each(|it| it.demand.raise());
    }

    /// The kind to claim next, and how many jobs. Jobs that don't fit have used up starts of a rate, so `has_limits` makes it careful.
    pub(super) fn next(
        &self,
        cx: &WorkerContext,
        has_limits: bool,
        may_claim: impl Fn(usize) -> bool,
    ) -> Option<(usize, usize)> {
        let open = cx.runs.open_batches().filter_map(|(kind, open)| Some((kind, open, self.kinds.get(&kind)?)));
        let wanted = open.filter(|(kind, _, supply)| supply.demand.is_wanted() && may_claim(*kind));
        let (kind, open, _) = wanted.min_by_key(|(.., supply)| supply.exhausted_at)?;
        Some((kind, if has_limits { open.room.min(open.len().max(CAREFUL_CLAIM)) } else { open.room }))
    }

    /// `None` stands for a claim for free slots, which is open to all kinds.
    pub(super) fn sent(&mut self, kind: Option<usize>) {
        self.of(kind).for_each(|it| it.demand = Demand::InFlight);
    }

    pub(super) fn claimed(&mut self, cx: &WorkerContext, kind: Option<usize>, may_be_more: bool) {
        for it in self.of(kind) {
            it.demand.ended(may_be_more);
            it.exhausted_at = it.exhausted_at.max((!may_be_more).then_some(cx.now));
        }
    }

    pub(super) fn deadline(cx: &WorkerContext) -> Option<Instant> {
        let times = cx.runs.open_batches().map(|(kind, open)| latest_start(cx, kind, open));
        times.filter(|at| *at > cx.now).min()
    }

    /// `claiming` is the kind whose batch is being filled.
    pub(super) fn tick(&mut self, cx: &WorkerContext, claiming: Option<usize>) {
        for (kind, open) in cx.runs.open_batches().filter(|(kind, _)| Some(*kind) != claiming) {
            let Some(supply) = self.kinds.get_mut(&kind) else { continue };
            if supply.exhausted_at >= Some(open.opened_at)
                || latest_start(cx, kind, open) <= cx.now && !waits_for_claim(cx)
            {
                cx.out.direct(Directive::StartBatch(kind));
            } else if supply.demand == Demand::Idle {
                supply.demand.raise();
            }
        }
    }

    fn of(&mut self, kind: Option<usize>) -> impl Iterator<Item = &mut Supply> {
        self.kinds.iter_mut().filter(move |(it, _)| kind.is_none_or(|kind| kind == **it)).map(|(_, supply)| supply)
    }
}

/// In a test, the size of a batch must not depend on the machine's load.
fn waits_for_claim(cx: &WorkerContext) -> bool {
    cx.shutdown.stops_by_itself() && cx.shutdown.claims_left() > 0
}

fn latest_start(cx: &WorkerContext, kind: usize, open: &OpenBatch) -> Instant {
    let linger = cx.rules.kind(kind).and_then(|rule| rule.batch).map_or(Duration::ZERO, |batch| batch.linger);
    later(open.grown_at, (linger / 10).clamp(PATIENCE, LONGEST_PATIENCE))
}
