//! Deploys code that declares a former name, withdraws it, or has only that name.

use super::super::names::Names;
use super::super::workload::{Action, Batch, Caps, NEVER, Op, Share, Status, Verb, Via, Workload};
use super::{F, Generator};

impl Generator {
    pub(super) fn add_renames(&mut self, workload: &mut Workload) {
        workload.setup.names = Some(self.pick(&[Names::Former, Names::Both, Names::Both, Names::Current]));
        for _ in 0..self.pick(&[1, 2, 3]) {
            workload.actions.insert(self.below(workload.actions.len()), self.rename());
        }
    }

    /// The jobs of one name are more urgent. They come first, because the oracle judges no priorities after an admin call.
    pub(super) fn add_cap_over_names(&mut self, workload: &mut Workload) {
        let worker = &mut workload.workers[0];
        (worker.share, worker.strict_priority) = (Some(Share::AtMostOne), true);
        let (kind, priorities) = (worker.kinds[0], self.pick(&[[0, 2], [1, 0]]).into());
        let jobs =
            Batch { kind, count: 20, priorities, via: Some(Via::Sql), program: vec![Op::Work(3)], ..self.empty_task() };
        let meanwhile = vec![Action::Enqueue(jobs), Action::Wait(300)];
        workload.actions.splice(..0, [Action::Downtime(meanwhile), Action::Rest]);
    }

    /// The same lanes get jobs under both names before, during and after the deployment. A reset and a rollback may follow.
    fn rename(&mut self) -> Action {
        let jobs = Batch {
            count: 6,
            lanes: self.pick(&[0, 1, 1, 3]),
            first_lane: 0,
            via: Some(Via::Sql),
            ..self.empty_task()
        };
        let order = Caps { ordered: true, stops: self.chance(60), ..Caps::default() };
        let caps = if self.chance(50) { order } else { self.caps() };
        let mut actions = Vec::from_iter(self.chance(70).then_some(Action::Limit(jobs.kind, None, Some(caps))));
        actions.extend(self.chance(40).then_some(Action::ManyLimits(jobs.kind, 250)));
        actions.extend(self.work_under_both_names(&jobs));
        actions.push(Action::Rename(self.pick(&[Names::Current, Names::Current, Names::Both, Names::Former])));
        actions.extend(self.work_under_both_names(&jobs));
        actions.extend([Action::Retire, Action::Rest]);
        actions.extend(self.work_under_both_names(&jobs));
        if self.chance(50) {
            actions.extend([Action::Limit(jobs.kind, None, None), Action::Lift]);
            actions.extend([Action::Rename(Names::Both), Action::Retire, Action::Rest]);
            actions.extend(self.work_under_both_names(&jobs));
        }
        Action::Repeat(1, actions)
    }

    fn work_under_both_names(&mut self, jobs: &Batch) -> Vec<Action> {
        let mut ops = vec![Op::Work(20), Op::Work(20), Op::Gate, Op::Fail(1), Op::Die, Op::Sleep(50)];
        ops.extend(self.uses(F::Cooldowns, 50).then_some(Op::CoolLane(NEVER)));
        let program = vec![ops.swap_remove(self.below(ops.len()))];
        let mut actions = vec![Action::Enqueue(Batch { program, ..jobs.clone() }), Action::Rest];
        for _ in 0..self.below(3) {
            actions.push(match self.below(6) {
                0 => Action::One(Verb::Cancel, Some(Status::Pending), self.below(jobs.count)),
                1 => Action::All(self.pick(&[Verb::Requeue, Verb::Delete]), Some(Status::Dead), jobs.kind),
                2 | 3 => Action::ResumeLane(jobs.kind, "0".to_owned()),
                _ => Action::OpenGate,
            });
            actions.push(Action::Rest);
        }
        actions
    }
}
