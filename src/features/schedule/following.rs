//! Sends the statements that make the stored schedules follow the code. `plan.rs` chooses them.
//!
//! Each check for due schedules also returns a summary of the live workers and the declared rows.
//! When that has changed, the worker reads both, changes what has to change, and reads them again.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use super::definition::Declaration;
use super::patience::Patience;
use super::plan::{Own, Plan, plan};
use super::queries::declared::{
    AnnounceSchedules, ChangeDeclared, Fate, FindDeclared, FleetState, Step, StoredSchedules,
};
use crate::worker::prelude::*;

/// For how long a failover may lose a commit. After that, a missing row was removed on purpose.
const MAY_BE_LOST: Duration = Duration::from_secs(600);

/// How often a worker renews `declared_at`.
pub(super) const CONFIRM_AGAIN: Duration = Duration::from_secs(86_400);

#[derive(Default)]
pub(super) struct Following {
    own: Arc<[Declaration]>,
    /// These three are as in [`Own`].
    kinds: Vec<String>,
    unseen: BTreeSet<String>,
    confirmed: BTreeSet<String>,
    /// Set while a failover may lose this worker's rows, so each reconnect adds the missing ones.
    /// An outage may last longer than the timer, so only a reply after its end clears it.
    in_doubt: Timer,
    confirm_again: Timer,
    /// What the server has said last.
    state: FleetState,
    /// When to write the schedules into the worker's row.
    pub(super) announce: Timer,
    /// When to read the declared schedules.
    pub(super) read: Timer,
    /// The steps that are not sent yet, by statement.
    unsent: VecDeque<Vec<Step>>,
    /// They wait while it runs, because a statement has met a lock.
    pub(super) backoff: Timer,
    /// The steps of the last plan.
    tried: Vec<Step>,
    patience: Patience,
    /// See [`Plan`].
    pub(super) served: BTreeSet<String>,
}

impl Following {
    pub(super) fn new(cx: &WorkerContext) -> Self {
        let own = cx.rules.config.features.schedules.checked.iter().map(Declaration::from).collect();
        let kinds = cx.rules.names().into_iter().map(str::to_owned).collect();
        let mut this = Self { own, kinds, ..Self::default() };
        this.forget_rows();
        this
    }

    /// False if neither this worker nor any other has ever declared a schedule.
    pub(super) fn is_needed(&self) -> bool {
        !self.own.is_empty() || self.state.has_declared
    }

    pub(super) fn has_work(&self, cx: &WorkerContext) -> bool {
        self.announce.has_expired(cx.now) || self.read.has_expired(cx.now) || !self.unsent.is_empty()
    }

    pub(super) fn reconnected(&mut self, cx: &WorkerContext) {
        self.patience.begin_again();
        if self.in_doubt.is_set() {
            self.forget_rows();
            self.read.set(cx.now);
        }
    }

    /// A schedule has changed, so one that is left to another version may be due at another time.
    pub(super) fn notified(&mut self, cx: &WorkerContext) {
        if self.patience.is_waiting {
            self.read.set(cx.now);
        }
    }

    /// The worker has a row now, in which it can name its schedules.
    pub(super) fn joined(&mut self, cx: &WorkerContext) {
        if !self.state.is_listed {
            self.announce.set(cx.now);
        }
    }

    /// Takes the summary of a check. Returns true if the schedules have to be read first.
    pub(super) fn checked(&mut self, cx: &WorkerContext, state: FleetState) -> bool {
        self.in_doubt.take(cx.now);
        let is_time = self.confirm_again.take(cx.now);
        if is_time {
            self.confirmed.clear();
        }
        let has_changed = state != self.state;
        self.note(cx, state);
        let has_to_read = (is_time || has_changed) && self.is_needed();
        if has_to_read {
            self.read.set(cx.now);
        }
        has_to_read
    }

    pub(super) fn next_announcement(&mut self, cx: &WorkerContext) -> Option<AnnounceSchedules> {
        let announcement = || AnnounceSchedules { worker: cx.rules.worker.clone(), schedules: Arc::clone(&self.own) };
        self.announce.take(cx.now).then(announcement)
    }

    pub(super) fn next_change(&mut self, cx: &WorkerContext) -> Option<ChangeDeclared> {
        if self.backoff.is_running(cx.now) {
            return None;
        }
        self.backoff.stop();
        self.unsent.pop_front().map(|steps| ChangeDeclared { steps, kinds: self.kinds.clone() })
    }

    pub(super) fn next_read(&mut self, cx: &WorkerContext) -> Option<FindDeclared> {
        let find = || FindDeclared { worker: cx.rules.worker.clone(), schedules: Arc::clone(&self.own) };
        self.read.take(cx.now).then(find)
    }

    /// Plans the next steps, and returns the problems. Steps that have just had no effect, as with
    /// a locked row, are planned again after `pause`.
    pub(super) fn found(
        &mut self,
        cx: &WorkerContext,
        stored: StoredSchedules,
        pause: Duration,
    ) -> Vec<(String, String)> {
        self.note(cx, stored.state.clone());
        self.unsent.clear();
        let own = Own {
            schedules: &self.own,
            kinds: &self.kinds,
            unseen: &self.unseen,
            confirmed: &self.confirmed,
            abandoned: &self.patience.abandoned(cx, &stored.rows),
        };
        let Plan { steps, served, left, problems } = plan(&own, &stored);
        let left = Vec::from_iter(stored.rows.iter().filter(|row| left.contains(&row.version.name)));
        self.read.set_sooner(self.patience.wait_for(cx, &left));
        if !self.unseen.is_empty() {
            self.in_doubt.set_sooner(cx.after(MAY_BE_LOST));
        }
        for row in stored.rows {
            self.unseen.remove(&row.version.name);
        }
        self.served = served;
        if !self.own.is_empty() {
            self.confirm_again.set_sooner(cx.after(CONFIRM_AGAIN));
        }
        let tried = std::mem::take(&mut self.tried);
        if !steps.is_empty() && steps == tried {
            self.read.set_sooner(cx.after(pause));
        } else if !steps.is_empty() {
            self.tried.clone_from(&steps);
            self.unsent.push_back(steps);
        }
        problems
    }

    /// The server has carried out the steps for the `done` names, and left out the others.
    pub(super) fn changed(&mut self, cx: &WorkerContext, steps: &[Step], done: &BTreeSet<String>) {
        for (schedule, change) in steps.iter().filter_map(news).filter(|(name, _)| done.contains(*name)) {
            cx.out.observe(Event::ScheduleChanged { schedule: schedule.to_owned(), change });
        }
        for step in steps {
            if let Step::Add { schedule, .. } | Step::Store { schedule, .. } = step {
                self.confirmed.insert(schedule.name.clone());
            }
        }
        self.read.set(cx.now);
    }

    /// The statement with these steps has failed. The cause may be one of them.
    pub(super) fn failed(&mut self, cx: &WorkerContext, steps: &[Step]) {
        if steps.len() > 1 {
            self.unsent.extend(halves(steps));
        } else if self.unsent.is_empty() {
            self.read.set(cx.now);
        }
    }

    /// Drops the plan, because it may be outdated when the server answers again.
    pub(super) fn interrupted(&mut self) {
        self.unsent.clear();
        self.tried.clear();
    }

    fn note(&mut self, cx: &WorkerContext, state: FleetState) {
        // The worker's row has gone, as in a reset of the database. So its schedules may have, too.
        if self.state.is_listed && !state.is_listed {
            self.forget_rows();
        }
        let has_changed = state != self.state;
        self.state = state;
        if has_changed && self.is_needed() && !self.state.is_listed {
            self.announce.set(cx.now);
        }
    }

    fn forget_rows(&mut self) {
        self.unseen = self.own.iter().map(|it| it.name.clone()).collect();
    }
}

/// The name of the schedule, and what an operator should know about this step.
fn news(step: &Step) -> Option<(&str, String)> {
    match step {
        Step::Continue { from, to } => Some((to, format!("it continues the schedule {}", from.name))),
        Step::Store { version, schedule, .. } if version.declared.as_ref().is_some_and(|it| *it != schedule.text) => {
            Some((&version.name, "its definition is replaced with that of this worker's code".to_owned()))
        }
        Step::End(version, Fate::Retired) => {
            Some((&version.name, "it is retired, because no running worker declares it".to_owned()))
        }
        Step::Add { .. } | Step::Store { .. } | Step::End(..) => None,
    }
}
