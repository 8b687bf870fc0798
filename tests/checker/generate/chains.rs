//! Adds chains that are cancelled and retried in each state, and varies the ways in which messages find a conversation.

use super::super::workload::{Action, Batch, NEVER, Op, Status, Verb, Via, Way, Workload};
use super::workflows::OWN_KEYS;
use super::{EVENTS, F, Generator};

/// Beyond the keys of the other conversations.
const FIRST_KEY: usize = 10 * OWN_KEYS;

impl Generator {
    pub(super) fn add_chains(&mut self, workload: &mut Workload) {
        if self.uses(F::Subscriptions, 100) {
            for nth in 0..self.pick(&[1, 2]) {
                // Some scenes at the start rely on undisturbed workers.
                let from_end = self.below(workload.actions.len() / 2 + 1).max(1);
                workload.actions.insert(workload.actions.len() - from_end, self.subscriptions(nth));
            }
        }
        workload.actions.iter_mut().for_each(|action| self.vary_pushes(action));
    }

    fn vary_pushes(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.vary_pushes(it)),
            Action::Push(push) if self.uses(F::PushOrStart, 60) => push.starts = true,
            Action::Push(push) if self.uses(F::FirstIds, 50) => push.way = Some(Way::FirstId),
            _ => {}
        }
    }

    /// Customers cancel at any moment, and operators retry what has failed.
    fn subscriptions(&mut self, nth: usize) -> Action {
        let mut program = self.month();
        for _ in 0..self.pick(&[1, 2, 4]) {
            program = [self.month(), vec![Op::ContinueAs(program)]].concat();
        }
        let batch = Batch {
            count: 3,
            once_keys: 3,
            first_once_key: FIRST_KEY + 3 * nth,
            until_ended: self.chance(70),
            via: self.uses(F::FormerNames, 100).then_some(Via::Sql),
            program: vec![self.effect(), Op::ContinueAs(program)],
            ..self.empty_task()
        };
        let mut actions = vec![Action::Enqueue(batch.clone())];
        for _ in 0..self.pick(&[2, 4, 6]) {
            actions.push(self.pause());
            actions.extend(self.cleanup());
            let customer = self.below(batch.count);
            actions.push(match self.below(10) {
                0..6 => self.call_for_chain(Verb::Cancel, customer),
                6 => Action::One(Verb::Cancel, Some(self.pick(&[Status::Dead, Status::Pending])), customer),
                _ => Action::All(Verb::Cancel, self.pick(&[None, None, Some(Status::Dead)]), batch.kind),
            });
            actions.extend(self.cleanup());
            actions.push(self.messages());
            let status = self.pick(&[None, None, Some(Status::Dead), Some(Status::Cancelled)]);
            actions.push(Action::All(self.pick(&[Verb::Retry, Verb::Retry, Verb::Requeue]), status, self.kind()));
            actions.extend([Action::OpenGate, self.pause()]);
            actions.extend(self.chance(70).then(|| self.call_for_chain(Verb::Retry, customer)));
            actions.extend(match self.below(4) {
                0 => Some(Action::Enqueue(batch.clone())),
                1 => self.choose(EVENTS),
                _ => Some(self.call_for_chain(Verb::RunNow, customer)),
            });
        }
        Action::Repeat(1, actions)
    }

    /// The job comes into some state, and has a step after that.
    fn month(&mut self) -> Vec<Op> {
        let state = match self.below(10) {
            0..3 => Op::Die,
            3 => Op::Gate,
            4 => Op::Sleep(self.pick(&[50, NEVER])),
            5 => Op::Hear(self.pick(&[30, 300])),
            6 => Op::Fail(1),
            7 => self.child_that_is_left_behind(),
            _ => {
                let state = if self.chance(70) { Op::Die } else { Op::Sleep(NEVER) };
                let (count, delay) = self.pick(&[(1, 0), (2, 0), (2, NEVER)]);
                Op::Children(Batch {
                    count,
                    delay,
                    undelayed: 1,
                    program: vec![state, Op::Step(0)],
                    ..self.empty_task()
                })
            }
        };
        vec![state, self.effect()]
    }

    fn call_for_chain(&mut self, verb: Verb, nth: usize) -> Action {
        Action::Chain(verb, self.pick(&[Way::FirstId, Way::FirstId, Way::Key]), nth)
    }

    fn cleanup(&mut self) -> Option<Action> {
        let status = self.pick(&[Status::Completed, Status::Completed, Status::Cancelled, Status::Dead]);
        self.uses(F::ChainRetention, 50).then_some(Action::Cleanup(status))
    }
}
