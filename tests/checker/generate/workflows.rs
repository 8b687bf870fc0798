//! Adds workflows to a finished workload, each with some actions that aim at it.

use super::super::workload::{Action, Batch, Combinator, NEVER, Op, Race, Route, Status, Tries, Verb, Via, Workload};
use super::{CALLS, Choice, EVENTS, F, Generator, OPS};

/// More than the keys of any other batch.
pub(super) const OWN_KEYS: usize = 1_000;

const STEPS: &[Choice<Op>] = &[
    (F::Workflows, |it| if it.chance(10) { Op::Prices } else { Op::SlowStep(it.pick(&[0, 20])) }),
    (F::Attempts, |it| Op::Try(Tries { most: it.pick(&[1, 2, 3]), fails: it.below(5), is_permanent: it.chance(15) })),
];

impl Generator {
    pub(super) fn add_workflows(&mut self, workload: &mut Workload) {
        if !self.uses(F::Workflows, 100) {
            return;
        }
        workload.setup.only_futures = self.uses(F::SideBySide, 100);
        for nth in 1..=self.pick(&[1, 2, 3]) {
            let story = self.story(nth);
            workload.actions.insert(self.below(workload.actions.len()), story);
        }
    }

    pub(super) fn route(&mut self) -> Route {
        let only = self.below(4);
        if !self.uses(F::SignalRoutes, 90) {
            return Route { only, ..Route::default() };
        }
        let via = self.pick(&[None, Some(Via::Commit), Some(Via::Rollback), Some(Via::Sql)]);
        Route { by_key: self.chance(60), via, only }
    }

    /// Puts waits into steps, and lets later waits use the names of a `first_of` again.
    pub(super) fn vary_waits(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.vary_waits(it)),
            Action::Enqueue(batch) => self.vary_waits_of(batch),
            _ => {}
        }
    }

    fn vary_waits_of(&mut self, batch: &mut Batch) {
        let mut later = Vec::new();
        for op in &mut batch.program {
            if let Op::Children(children)
            | Op::ChildrenOrCancel(children)
            | Op::FirstOf(Race { children: Some(children), .. }) = op
            {
                self.vary_waits_of(children);
            }
            let Op::FirstOf(race) = op else { continue };
            if later.is_empty() && self.chance(60) {
                race.lends_names = true;
                later.extend(race.children.clone().map(Op::Children));
                later.extend((race.signals > 0).then(|| Op::Signal(self.pick(&[30, 100, NEVER]))));
            }
        }
        let end = batch.program.len() - usize::from(batch.program.last() == Some(&Op::CompleteIn));
        batch.program.splice(end..end, later);
        let waits = (0..batch.program.len()).filter(|line| batch.program[*line].is_wait());
        batch.nested = waits.filter(|_| self.uses(F::Workflows, 25)).collect();
    }

    fn story(&mut self, nth: usize) -> Action {
        let mut batch = Batch { count: self.pick(&[1, 1, 2]), program: self.program(0), ..self.empty_task() };
        if self.uses(F::DedupKeys, 50) {
            batch.dedup_keys = 2;
        } else if self.uses(F::SignalRoutes, 80) {
            (batch.once_keys, batch.first_once_key) = (2, nth * OWN_KEYS);
        }
        let mut actions = vec![Action::Enqueue(batch.clone())];
        for _ in 0..self.pick(&[2, 4, 6]) {
            actions.push(if self.chance(35) { Action::Rest } else { Action::Wait(self.pick(&[0, 10, 50, 150])) });
            match self.below(10) {
                0..4 => actions.push(Action::Send(self.route(), self.below(3))),
                4 if batch.dedup_keys > 0 => actions.push(Action::Enqueue(batch.clone())),
                4..8 => actions.extend(self.aimed_call(&batch)),
                _ => actions.extend(self.choose(&[CALLS, EVENTS].concat())),
            }
        }
        Action::Repeat(1, actions)
    }

    /// Calls for the newest jobs, or for all of the workflow's kind.
    pub(super) fn aimed_call(&mut self, batch: &Batch) -> Vec<Action> {
        let lock = self.uses(F::RowLocks, 40).then(|| Action::LockRows(self.pick(&[2, 3]), self.pick(&[50, 500])));
        let mut call = |verb, status| {
            if self.chance(50) {
                Action::One(verb, Some(status), self.below(4))
            } else {
                Action::All(verb, Some(status), batch.kind)
            }
        };
        let cancel = call(Verb::Cancel, Status::Pending);
        let choices = [
            (F::Cancels, vec![cancel.clone()]),
            (F::Requeues, vec![cancel, call(Verb::Requeue, Status::Cancelled)]),
            (F::Requeues, vec![call(Verb::Requeue, Status::Dead)]),
            (F::RunNow, vec![call(Verb::RunNow, Status::Pending)]),
            (F::Retention, vec![Action::Cleanup(Status::Completed)]),
        ];
        let (feature, calls) = &choices[self.below(choices.len())];
        self.used.insert(*feature);
        lock.into_iter().chain(calls.iter().cloned()).collect()
    }

    /// `depth` is the number of ancestors.
    fn program(&mut self, depth: usize) -> Vec<Op> {
        let mut program = Vec::new();
        for _ in 0..if depth == 0 { self.pick(&[2, 3, 5]) } else { 1 } {
            if self.uses(F::SideBySide, 50) {
                let how = self.pick(&[Combinator::Join, Combinator::TryJoin, Combinator::Select]);
                let count = self.pick(&[2, 3]);
                program.push(Op::Together(how, count));
                for _ in 0..count {
                    let steps = if how == Combinator::Select { 0 } else { 45 };
                    program.push(self.step_or_wait(depth, steps));
                }
            } else {
                program.push(self.step_or_wait(depth, 35));
            }
            if self.chance(25) {
                program.extend(if self.uses(F::Deaths, 40) { Some(Op::Die) } else { self.choose(OPS) });
            }
        }
        program.extend(self.uses(F::Effects, 30).then_some(Op::CompleteIn));
        program
    }

    /// `steps` is the chance of a step.
    fn step_or_wait(&mut self, depth: usize, steps: u64) -> Op {
        if self.chance(steps) {
            return self.choose(STEPS).unwrap_or(Op::Step(0));
        } else if self.uses(F::FirstOf, 45) {
            return Op::FirstOf(self.first_of(depth));
        }
        match self.below(if depth < 2 { 7 } else { 4 }) {
            0 | 1 if self.uses(F::Dates, 60) => Op::SleepUntil(self.time()),
            0 | 1 => Op::Sleep(self.time()),
            2 | 3 => Op::Signal(self.pick(&[30, 100, NEVER])),
            4 => Op::ChildrenOrCancel(self.children(depth + 1)),
            _ => Op::Children(self.children(depth + 1)),
        }
    }

    fn first_of(&mut self, depth: usize) -> Race {
        let children = (depth < 2 && self.chance(55)).then(|| self.children(depth + 1));
        Race {
            // Something but an hour must be able to end it.
            signals: self.below(3).max(usize::from(children.is_none())),
            timeout: self.chance(70).then(|| self.time()),
            is_deadline: self.uses(F::Dates, 50),
            cancels_losers: children.is_some() && self.chance(50),
            children,
            lends_names: false,
            series: None,
        }
    }

    fn children(&mut self, depth: usize) -> Batch {
        let program = match self.below(5) {
            0 | 1 => self.program(depth),
            2 => vec![Op::Die],
            _ => self.choose(OPS).into_iter().collect(),
        };
        let delay = if self.chance(20) { self.time() } else { 0 };
        Batch { count: self.pick(&[1, 1, 2]), delay, program, ..self.empty_task() }
    }
}
