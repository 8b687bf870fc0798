//! Merges the tasks of one call that have the same dedup key, before any of them is written.
//!
//! A transaction keeps each version of a row that it has written, and each write reads them all.
//! So 20,000 tasks with one key would cost the square of that, and two round trips each. Instead,
//! a task that has decided about the pending job shows the later ones what that job will be. All
//! their decisions are then stored as one.

use std::sync::Arc;

use super::KeyedTask;
use crate::job::enqueued::Effect;
use crate::job::submit::NewJob;
use crate::queue::queries::keyed::{Decision, Found};

pub(super) struct Fold {
    id: i64,
    /// The pending job after all decisions so far.
    job: Found,
    /// Of the first task, and then of each that it has taken in.
    effects: Vec<Effect>,
}

impl Fold {
    /// `None` if the task gets a job of its own.
    pub(super) fn new(id: i64, found: Found, decision: &Decision, job: &NewJob) -> Option<Self> {
        let mut fold = Self { id, job: found, effects: Vec::new() };
        fold.apply(decision, job)?;
        Some(fold)
    }

    fn apply(&mut self, decision: &Decision, job: &NewJob) -> Option<()> {
        let effect = match decision {
            Decision::Keep => Effect::Kept,
            Decision::Replace => {
                self.job.payload = job.payload.get().to_owned();
                self.job.carry = None;
                self.job.priority = job.priority;
                Effect::Replaced
            }
            Decision::With(carry) => {
                self.job.payload = job.payload.get().to_owned();
                self.job.carry = carry.as_ref().map(|carry| carry.get().to_owned()).or(self.job.carry.take());
                self.job.priority = self.job.priority.min(job.priority);
                Effect::Merged
            }
            Decision::Independent | Decision::Auto => return None,
        };
        self.effects.push(effect);
        Some(())
    }
}

impl KeyedTask<'_> {
    /// The effects of this task and of those that it has taken in. Empty if it has no fold.
    pub(in crate::queue) fn folded(&self) -> &[Effect] {
        self.fold.as_ref().map_or(&[], |fold| &fold.effects)
    }

    pub(in crate::queue) fn set_done(&mut self) {
        self.done = true;
    }

    /// Adds the decision of the next task with its key to its own. `None` means that the task needs
    /// a request of its own. It also meets each error of its `merge` there.
    pub(in crate::queue) fn take_in(&mut self, later: &Self) -> Option<()> {
        let (fold, stance) = self.fold.as_mut().zip(self.next.stance.as_mut())?;
        let task = later.task.as_ref().filter(|_| has_same_options(&self.own, &later.own))?;
        let merged = task.merge_with(fold.id, fold.job.clone(), &later.own, later.max_payload);
        let (decision, job) = merged.ok()?.ok()?.ok()?;

        let both = match (&stance.decision, &decision) {
            (earlier, Decision::Keep) => earlier.clone(),
            // The server can't forget the failures of a job and give it a carry in one write.
            (Decision::Replace, Decision::With(Some(_))) => return None,
            (earlier @ (Decision::Replace | Decision::With(_)), Decision::With(None)) => earlier.clone(),
            (_, later) => later.clone(),
        };
        fold.apply(&decision, &job)?;
        stance.decision = both;
        if !matches!(decision, Decision::Keep) {
            self.next.job = Arc::new(job.with(fold.job.priority, job.payload.clone()));
        }
        Some(())
    }
}

/// One write has one set of options. Each once key needs a row of its own.
fn has_same_options(one: &NewJob, other: &NewJob) -> bool {
    let times = |job: &NewJob| (job.delay, job.due_at, job.debounce_at_most, job.start_within);
    one.once.is_none()
        && other.once.is_none()
        && times(one) == times(other)
        && (one.priority, &one.lane, &one.trace) == (other.priority, &other.lane, &other.trace)
}
