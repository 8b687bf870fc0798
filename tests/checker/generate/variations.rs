//! Adds features to a finished workload. They have dice of their own, so one more changes nothing else in a seed.

use super::super::names::Names;
use super::super::workload::{
    Action, Batch, Merging, NEVER, Op, Retries, Rollout, ScheduleCall, ScheduleEdit, Share, Via, Workload,
};
use super::{F, Generator};

impl Generator {
    pub(super) fn vary(&mut self, workload: &mut Workload) {
        self.add_workflows(workload);
        workload.actions.iter_mut().for_each(|action| self.vary_action(action));
        if self.uses(F::HeldSnapshots, 100) {
            let rows = self.pick(&[0, 50_000, 50_000, 400_000]);
            let action = if rows == 0 { Action::HoldSnapshot } else { Action::Litter(rows) };
            workload.actions.insert(self.below(workload.actions.len() / 2), action);
        }
        workload.setup.names = self.uses(F::FormerNames, 100).then_some(Names::Both);
        // A killed program would take all workers with it that share its slots.
        if workload.workers.len() > 1 && !self.on.contains(&F::Kills) && self.uses(F::SharedSlots, 100) {
            workload.setup.shared_slots = self.pick(&[1, 3, 8]);
            workload.workers.iter_mut().for_each(|it| it.shares_slots = it.share != Some(Share::AtLeastOne));
        }
        workload.actions.iter_mut().for_each(|action| self.vary_waits(action));
        self.add_scenes(workload);
        workload.actions.iter_mut().for_each(|action| self.make_raw(action));
        let on_dead = self.uses(F::FollowUps, 100);
        workload.setup.retries = Retries {
            attempts: self.uses(F::KindAttempts, 100).then(|| self.pick(&[1, 2, 3])),
            after: self.uses(F::RetryAfter, 100).then(|| self.pick(&[1, 400])),
            on_dead,
            on_cancel: on_dead && self.chance(60),
            ..Retries::default()
        };
        workload.actions.iter_mut().for_each(|action| self.vary_keys_and_cool_down(action));
        if self.uses(F::Debounce, 30) {
            workload.actions.insert(self.below(workload.actions.len()), self.burst_of_edits());
        }
        if self.used.contains(&F::Cooldowns) {
            workload.actions.insert(self.below(workload.actions.len()), Action::Lift);
        }
        for worker in workload.workers.iter_mut().filter(|it| it.share.is_none()) {
            if self.uses(F::BatchHandlers, 80) {
                worker.share = Some(Share::Batches(self.pick(&[2, 5, 20]), self.pick(&[0, 0, 20, 300])));
            }
        }
        if self.on.contains(&F::Delays) && self.uses(F::Restarts, 70) {
            workload.actions.insert(self.below(workload.actions.len()), self.downtime());
        }
        if self.on.contains(&F::Lanes) && self.uses(F::Bulk, 40) {
            workload.actions.insert(self.below(workload.actions.len()), self.changes_in_long_lanes());
        }
        if self.on.contains(&F::Lanes) && self.uses(F::Priorities, 40) {
            let is_strict = self.chance(70);
            workload.workers.iter_mut().for_each(|it| it.strict_priority |= is_strict);
            // Early, because the oracle judges no priorities after a fault or an admin call.
            workload.actions.insert(self.below(3), self.priorities_in_lanes());
        }
        if self.uses(F::Priorities, 30) {
            let scene = if self.chance(30) { self.full_lane_beside_a_backlog() } else { self.priorities_at_a_limit() };
            workload.actions.insert(self.below(3), scene);
        }
        if self.on.contains(&F::KindRates) && self.uses(F::Deployments, 50) {
            workload.actions.insert(self.below(workload.actions.len()), self.rates_with_two_periods());
        }
        if self.uses(F::FormerNames, 70) {
            self.add_renames(workload);
        } else if self.uses(F::FormerNames, 70) {
            self.add_cap_over_names(workload);
        }
        for worker in workload.workers.iter_mut().filter(|it| it.kinds.len() == 2 && !it.shares_slots) {
            if self.uses(F::Shares, 50) {
                (worker.share, worker.slots) = (Some(Share::OneForEach), self.pick(&[2, 3]));
                if self.uses(F::Priorities, 70) {
                    workload.actions.insert(0, self.urgent_backlog(worker.kinds[0], None));
                }
            }
        }
    }

    fn vary_keys_and_cool_down(&mut self, action: &mut Action) {
        let batch = match action {
            Action::Repeat(_, actions) => return actions.iter_mut().for_each(|it| self.vary_keys_and_cool_down(it)),
            Action::Enqueue(batch) => batch,
            _ => return,
        };
        if batch.dedup_keys > 0 && self.uses(F::Debounce, 80) {
            batch.delay = self.pick(&[1, 50, 400]);
            batch.at_most = Some(batch.delay + self.pick(&[0, 20, 600]));
        } else if batch.dedup_keys + batch.once_keys == 0 && self.uses(F::UniqueKeys, 15) {
            (batch.once_keys, batch.until_ended) = (self.pick(&[1, 3, 300]), true);
        }
        // Lines are known by their indexes, so it is the last one. Nothing may follow a completion.
        if batch.count <= 60 && batch.program.last() != Some(&Op::CompleteIn) && self.uses(F::Cooldowns, 40) {
            let time = self.pick(&[30, 30, 300, NEVER]);
            batch.program.push(if self.chance(70) { Op::CoolLane(time) } else { Op::CoolKind(time) });
        }
    }

    fn make_raw(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.make_raw(it)),
            // A raw job has no `merge`.
            Action::Enqueue(batch) if batch.via == Some(Via::Bulk) && batch.merging.is_none() => {
                batch.is_raw = self.chance(30);
            }
            _ => {}
        }
    }

    fn vary_action(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.vary_action(it)),
            Action::Enqueue(batch) => self.vary_batch(batch),
            Action::Signal(nth) if self.uses(F::SignalRoutes, 70) => *action = Action::Send(self.route(), *nth),
            Action::Schedule(ScheduleCall::Set { overlaps, .. }) if self.uses(F::Schedules, 30) => {
                let change = Action::Schedule(ScheduleCall::Change { overlaps: !*overlaps });
                *action = Action::Repeat(1, vec![action.clone(), Action::Wait(2_100), change]);
            }
            Action::Schedule(ScheduleCall::Set { task, overlaps }) if self.uses(F::DeclaredSchedules, 60) => {
                let declare = Action::Schedule(ScheduleCall::Declare { task: task.clone(), overlaps: *overlaps });
                let mut actions = vec![declare, Action::Wait(1_100)];
                actions.extend((0..self.below(3)).map(|_| self.schedule_rollout()));
                *action = Action::Repeat(1, actions);
            }
            _ => {}
        }
    }

    fn schedule_rollout(&mut self) -> Action {
        let edit = self.pick(&[ScheduleEdit::Name, ScheduleEdit::Expression]);
        let rollout = self.pick(&[Rollout::Rolling, Rollout::Withdrawn, Rollout::AfterDowntime]);
        Action::Schedule(if self.chance(15) {
            ScheduleCall::DropForAWhile
        } else {
            ScheduleCall::Deploy(edit, rollout)
        })
    }

    fn vary_batch(&mut self, batch: &mut Batch) {
        if batch.dedup_keys > 0 && batch.once_keys == 0 && batch.via != Some(Via::Sql) && self.uses(F::Merges, 80) {
            batch.merging = Some(self.pick(&[Merging::Keep, Merging::Both, Merging::Both, Merging::Independent]));
        }
        let is_bulk = matches!(batch.via, Some(Via::Bulk | Via::Commit));
        if is_bulk && batch.dedup_keys + batch.once_keys > 0 && self.uses(F::MixedKeys, 70) {
            batch.keyless = self.pick(&[2, 5]);
        }
        if batch.via.is_none() && batch.lanes > 0 && batch.merging.is_none() && self.uses(F::FormerNames, 80) {
            batch.via = Some(Via::Sql);
        }
        if batch.delay > 0 && batch.count > 1 && self.uses(F::MixedDelays, 70) {
            batch.undelayed = self.pick(&[1, batch.count / 2]);
        }
        // A carry only shows if the job runs again.
        let may_end_run = |op: &Op| matches!(op, Op::Fail(_) | Op::Panic | Op::Die) || op.timeout().is_some();
        let mut beside = 0_usize;
        for op in std::mem::take(&mut batch.program) {
            if may_end_run(&op) && beside == 0 && self.uses(F::Carries, 80) {
                let ways: [&[Op]; 3] = [&[Op::Carry], &[Op::Checkpoint], &[Op::Checkpoint, Op::Carry]];
                batch.program.extend_from_slice(self.pick(&ways));
            }
            beside = if let Op::Together(_, count) = op { count } else { beside.saturating_sub(1) };
            batch.program.push(op);
        }
    }
}
