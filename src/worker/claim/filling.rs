//! Decides when to claim jobs for open batches, and when such a batch starts although it is not full.
//!
//! It starts when it has lingered, and a claim after that time has found no more jobs. So it also gets the jobs that no
//! notification has announced. It never starts while jobs are being claimed for it, because these would have no slot.

use std::time::{Duration, Instant};

use super::demand::Demand;
use super::priority_turns::Floor;
use crate::time::later;
use crate::worker::context::Context;
use crate::worker::notice::Effect;

/// How long a batch waits for that claim, in case the connection is busy or down.
const PATIENCE: Duration = Duration::from_millis(100);

pub(super) struct Filling {
    pub(super) demand: Demand,
    /// That of the last ordinary claim. So a batch that has begun in the turn of a low priority is filled with it.
    pub(super) floor: Floor,
    /// When a claim has last found no more jobs.
    exhausted_at: Option<Instant>,
}

impl Filling {
    pub(super) fn new() -> Self {
        Self { demand: Demand::Idle, floor: Floor::None, exhausted_at: None }
    }

    /// A claim has ended that was open to the kinds of all batches.
    pub(super) fn claimed(&mut self, cx: &Context, may_be_more: bool) {
        self.demand.ended(may_be_more);
        if !may_be_more {
            self.exhausted_at = Some(cx.now);
        }
    }

    pub(super) fn deadline(cx: &Context) -> Option<Instant> {
        let times = cx.runs.open_batches().flat_map(|(_, it)| [it.lingers_until, later(it.lingers_until, PATIENCE)]);
        times.filter(|at| *at > cx.now).min()
    }

    /// Only while no claim for batches is in flight.
    pub(super) fn tick(&mut self, cx: &Context) {
        for (kind, open) in cx.runs.open_batches().filter(|(_, open)| open.lingers_until <= cx.now) {
            if self.exhausted_at >= Some(open.lingers_until) || cx.since(open.lingers_until) >= PATIENCE {
                cx.out.effect(Effect::StartBatch(kind));
            } else if self.demand == Demand::Idle {
                self.demand.raise();
            }
        }
    }
}
