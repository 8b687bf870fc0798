//! Adds snapshots that come and go, enqueues that are committed late, and calls that store or
//! delete a mark.

use super::super::workload::{Action, Batch, LateCommit, MarkCall, NEVER, Via, Workload};
use super::{F, Generator};

/// No other job has these lanes. The oracle could not tell which job of an ordered lane has to
/// wait, if an older one appears beside one that has begun.
const FIRST_LANE: usize = 20_000;

/// The time between two marks in a scene. The server stores none within a quarter of a second.
const PAUSE: u64 = 400;
/// After two pauses a mark has passed a key. After 27, a transaction is over ten seconds old, and
/// its keys are late.
const FEW_PAUSES: usize = 3;
const MANY_PAUSES: usize = 27;

impl Generator {
    pub(super) fn add_long_transactions(&mut self, workload: &mut Workload) {
        let actions = &mut workload.actions;
        if self.uses(F::MarkCalls, 100) {
            actions.iter_mut().for_each(|action| self.call_mark_after(action));
        }
        if self.uses(F::LateCommits, 100) {
            for _ in 0..self.pick(&[1, 2]) {
                actions.insert(self.below(actions.len()), self.late_commit());
            }
        }
        // A second snapshot would end the first, and its rows would go.
        if !self.used.contains(&F::HeldSnapshots) && self.uses(F::PassingSnapshots, 100) {
            let begin = self.below(actions.len() / 2);
            let end = begin + self.below(actions.len() - begin);
            if self.chance(60) {
                actions.insert(end, Action::ReleaseSnapshot);
            }
            actions.insert(begin, if self.chance(50) { Action::HoldSnapshot } else { Action::HoldSnapshotWithId });
        }
    }

    /// Workers store few marks in a play, because it has few jobs.
    fn call_mark_after(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.call_mark_after(it)),
            // It is the last action, and nothing disturbs its count.
            Action::Idle => {}
            _ if self.chance(50) => {
                let is_rare = self.chance(15);
                let call = self.pick(&[MarkCall::Reread, MarkCall::Restart, MarkCall::Delete]);
                let call = Action::Mark(if is_rare { call } else { MarkCall::Advance });
                *action = Action::Repeat(1, vec![action.clone(), call]);
            }
            _ => {}
        }
    }

    /// Meanwhile younger jobs of the same kind and lanes come and go.
    fn late_commit(&mut self) -> Action {
        let task = self.empty_task();
        let lanes = self.pick(&[0, 0, 1, 3]);
        let younger = Batch { lanes, first_lane: FIRST_LANE, via: Some(Via::Sql), ..task };
        // More than 16 late keys of a transaction are stored as ranges.
        let batch =
            Batch { count: self.pick(&[1, 3, 20]), delay: self.pick(&[0, 0, 50, 400, NEVER]), ..younger.clone() };
        let pauses = self.pick(&[FEW_PAUSES, FEW_PAUSES, MANY_PAUSES]);

        let mut meanwhile = vec![Action::Enqueue(younger.clone()), pass_time(pauses), Action::Enqueue(younger)];
        if self.chance(25) {
            let call = self.pick(&[MarkCall::Restart, MarkCall::Delete]);
            meanwhile.splice(..0, [pass_time(FEW_PAUSES), Action::Mark(call)]);
        }
        if self.uses(F::Restarts, 50) {
            meanwhile.push(Action::Restart(self.below(3)));
        }
        let late = LateCommit { batch, writes_late: self.chance(40), has_id: self.chance(50), meanwhile };
        // Mostly nothing follows that would let a worker look again.
        let rest = self.chance(70).then_some(Action::Rest);
        Action::Repeat(1, [Action::CommitLate(late)].into_iter().chain(rest).collect())
    }
}

fn pass_time(pauses: usize) -> Action {
    Action::Repeat(pauses, vec![Action::Wait(PAUSE), Action::Mark(MarkCall::Advance)])
}
