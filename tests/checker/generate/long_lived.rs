//! Adds jobs that continue as new ones, that close their series, and whose failures only count in a row.

use super::super::workload::{Action, Batch, NEVER, Op, Push, Race, Status, Verb, Via, Workload};
use super::workflows::OWN_KEYS;
use super::{CALLS, EVENTS, F, Generator, OPS};

/// Beyond the keys of the workflows.
const FIRST_KEY: usize = 9 * OWN_KEYS;

impl Generator {
    pub(super) fn add_long_lived(&mut self, workload: &mut Workload) {
        let mut stories = Vec::new();
        if self.on.contains(&F::Handovers) || self.on.contains(&F::ClosedSeries) {
            stories.extend((0..self.pick(&[1, 2])).map(|nth| self.conversation(nth)));
        }
        stories.extend(self.uses(F::Handovers, 25).then(|| self.child_that_continues()));
        // A handler that can't decode a value must not run out of attempts.
        let retries = &mut workload.setup.retries;
        if (retries.attempts.is_some() || !self.used.contains(&F::Versions)) && self.uses(F::AttemptsInARow, 100) {
            (retries.attempts, retries.in_a_row) = (retries.attempts.or(Some(self.pick(&[2, 3, 4]))), true);
            stories.push(self.failures_between_steps());
            stories.extend(self.uses(F::Kills, 100).then(|| self.loss_after_a_step(workload.workers.len())));
        }
        for story in stories {
            // Some scenes at the start rely on undisturbed workers.
            let from_end = self.below(workload.actions.len() / 2 + 1).max(1);
            workload.actions.insert(workload.actions.len() - from_end, story);
        }
    }

    /// Messages go to a key, while one job after another has it.
    fn conversation(&mut self, nth: usize) -> Action {
        let handovers = if self.uses(F::Handovers, 100) { self.pick(&[1, 2, 5]) } else { 0 };
        let mut program = self.last_round();
        for _ in 0..handovers {
            program = [self.round(), vec![Op::ContinueAs(program)]].concat();
        }
        let batch = Batch {
            count: self.pick(&[1, 2]),
            once_keys: 2,
            first_once_key: FIRST_KEY + 2 * nth,
            until_ended: self.chance(50),
            via: self.uses(F::FormerNames, 100).then_some(Via::Sql),
            padding: self.pick(&[0, 0, 1_100]),
            program,
            ..self.empty_task()
        };
        let mut actions = vec![Action::Enqueue(batch.clone())];
        for _ in 0..self.pick(&[3, 5, 8]) {
            actions.push(self.messages());
            actions.push(if self.chance(40) { self.pause() } else { Action::OpenGate });
            match self.below(10) {
                0 => actions.extend(self.aimed_call(&batch)),
                1 => actions.extend(self.choose(CALLS)),
                2 if self.uses(F::Cancels, 100) => actions.push(Action::One(Verb::Cancel, Some(Status::Claimed), 0)),
                3..6 => actions.extend(self.choose(EVENTS)),
                _ => {}
            }
        }
        Action::Repeat(1, actions)
    }

    /// They come one after another, so that some meet a handover or a closing.
    pub(super) fn messages(&mut self) -> Action {
        let push = Push { via: self.route().via, repeats: self.chance(25), nth: self.below(2), ..Push::default() };
        Action::Repeat(self.pick(&[1, 2, 5]), vec![Action::Push(push), Action::Wait(self.pick(&[0, 5, 20]))])
    }

    /// It has no other signals, because the successor would take the unread ones for its own.
    fn round(&mut self) -> Vec<Op> {
        let mut program = Vec::new();
        for _ in 0..self.pick(&[1, 2, 3]) {
            program.extend(match self.below(10) {
                0..4 => Some(Op::Hear(self.pick(&[30, 300]))),
                4 => Some(self.effect()),
                5 => Some(Op::Sleep(self.time())),
                6 => Some(self.child_that_is_left_behind()),
                7 => Some(Op::Gate),
                _ => self.choose(OPS),
            });
        }
        program
    }

    fn last_round(&mut self) -> Vec<Op> {
        let mut program = self.round();
        if self.uses(F::ClosedSeries, 100) {
            let time = self.pick(&[0, 0, 30, 300]);
            program.extend(vec![Op::HearOrClose(time); self.pick(&[3, 12])]);
        }
        program
    }

    pub(super) fn child_that_is_left_behind(&mut self) -> Op {
        let program = vec![if self.chance(50) { Op::Sleep(self.time()) } else { Op::Work(20) }];
        let children = Some(Batch { count: self.pick(&[1, 3]), program, ..self.empty_task() });
        Op::FirstOf(Race { children, timeout: Some(1), ..Race::default() })
    }

    fn child_that_continues(&mut self) -> Action {
        let child = Batch { program: vec![Op::ContinueAs(Vec::new())], ..self.empty_task() };
        Action::Enqueue(Batch { program: vec![Op::Children(child)], ..self.empty_task() })
    }

    /// Together the failures are more than any kind has attempts.
    fn failures_between_steps(&mut self) -> Action {
        let mut program = Vec::new();
        for failures in 1..=self.pick(&[2, 3, 4]) {
            program.push(Op::Fail(failures));
            program.push(match self.below(6) {
                0 => Op::Sleep(self.pick(&[1, 50, NEVER])),
                1 => Op::Children(self.empty_task()),
                2 => self.child_that_is_left_behind(),
                _ => self.effect(),
            });
        }
        Action::Enqueue(Batch { count: self.pick(&[1, 3]), program, ..self.empty_task() })
    }

    fn loss_after_a_step(&mut self, workers: usize) -> Action {
        let batch = Batch { program: vec![Op::Fail(1), self.effect(), Op::GateInRun(2)], ..self.empty_task() };
        Action::Repeat(1, vec![Action::Enqueue(batch), Action::Rest, Action::Kill(self.below(workers)), Action::Rest])
    }
}
