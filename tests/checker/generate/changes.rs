//! Adds loops over signals, repeated transactions, repairs, and a second version of the handler with its rollback.

use super::super::workload::{Action, Batch, NEVER, Op, Race, Route, SeriesCall, Status, Tries, Verb, Via, Workload};
use super::{EVENTS, F, Generator};

impl Generator {
    pub(super) fn add_changes(&mut self, workload: &mut Workload) {
        for action in &mut workload.actions {
            self.repeat_transactions(action);
        }
        // Some scenes at the start rely on undisturbed workers.
        let index = |it: &mut Self| workload.actions.len() - it.below(workload.actions.len() / 2 + 1).max(1);
        let (chat, versions, repair) = (index(self), index(self), index(self));
        if self.uses(F::Series, 100) {
            let story = self.chat();
            workload.actions.insert(chat, story);
        }
        if self.uses(F::Versions, 100) {
            // Each run that can't decode a value is a failure.
            let story = self.second_version(workload.setup.retries.attempts.is_none());
            workload.actions.insert(versions, story);
        }
        if self.uses(F::Repairs, 100) {
            let story = self.failed_import();
            workload.actions.insert(repair, story);
        }
        self.add_outages(workload);
        self.add_frequent_commits(workload);
        workload.setup.writes_output = self.uses(F::Output, 100);
        for action in &mut workload.actions {
            self.retry_instead(action);
        }
    }

    /// A retry takes the place of some calls that run jobs again. So it also meets jobs that have completed, or sleep.
    fn retry_instead(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.retry_instead(it)),
            Action::One(verb, ..) | Action::All(verb, ..)
                if matches!(verb, Verb::Requeue | Verb::RunNow) && self.uses(F::Retries, 70) =>
            {
                *verb = Verb::Retry;
            }
            Action::Repair(status, nth) if self.uses(F::Retries, 70) => {
                *action = Action::One(Verb::Retry, Some(*status), *nth)
            }
            _ => {}
        }
    }

    /// So many transactions make their kind busy. The jobs of the next actions are then silent.
    fn add_frequent_commits(&mut self, workload: &mut Workload) {
        if self.uses(F::FrequentCommits, 100) {
            let commits = Batch { count: 60, via: Some(Via::Sql), ..self.empty_task() };
            let is_enqueue = |action: &Action| matches!(action, Action::Enqueue(_));
            let index = workload.actions.iter().rposition(is_enqueue).unwrap_or(workload.actions.len() - 1);
            workload.actions.insert(index, Action::Enqueue(commits));
        }
    }

    fn repeat_transactions(&mut self, action: &mut Action) {
        match action {
            Action::Repeat(_, actions) => actions.iter_mut().for_each(|it| self.repeat_transactions(it)),
            Action::Enqueue(batch) if batch.program.contains(&Op::StepIn) && batch.count <= 20 => {
                batch.rollbacks = if self.uses(F::RepeatedTransactions, 80) { self.pick(&[1, 2]) } else { 0 };
            }
            _ => {}
        }
    }

    pub(super) fn effect(&mut self) -> Op {
        if self.chance(60) { Op::Step(0) } else { Op::StepIn }
    }

    fn next_message(&mut self) -> Op {
        let series = Some(self.pick(&[SeriesCall::NextSignal, SeriesCall::FirstOf]));
        Op::FirstOf(Race { signals: 1, timeout: Some(NEVER), series, ..Race::default() })
    }

    /// A job answers each message of a series.
    fn chat(&mut self) -> Action {
        let mut program = Vec::new();
        for _ in 0..self.pick(&[2, 3, 6]) {
            program.push(self.next_message());
            program.push(self.effect());
        }
        let nested = (0..program.len()).step_by(2).filter(|_| self.chance(20)).collect();
        let rollbacks = usize::from(self.uses(F::RepeatedTransactions, 80));
        let batch = Batch { count: self.pick(&[1, 2]), program, nested, rollbacks, ..self.empty_task() };
        let mut actions = vec![Action::Enqueue(batch)];
        for _ in 0..self.pick(&[2, 4, 6]) {
            actions.push(self.pause());
            actions.push(Action::Send(self.route(), self.below(2)));
            if self.chance(25) {
                actions.extend(self.choose(EVENTS));
            }
        }
        Action::Repeat(1, actions)
    }

    /// Jobs wait at different lines while the second version is deployed, and again while it is rolled back.
    fn second_version(&mut self, may_change_types: bool) -> Action {
        let mut program = Vec::new();
        for _ in 0..self.pick(&[2, 3]) {
            program.push(self.effect());
            program.push(match self.below(5) {
                0 | 1 => Op::Signal(NEVER),
                2 | 3 => Op::Sleep(self.pick(&[100, NEVER])),
                _ => self.next_message(),
            });
        }
        let changes_types = may_change_types && self.chance(40);
        let mut nested = Vec::new();
        if !changes_types {
            program.insert(0, Op::Try(Tries { most: 3, fails: 1, is_permanent: false }));
            nested.extend((0..program.len()).filter(|_| self.chance(50)));
        }
        let batch = Batch {
            count: self.pick(&[1, 3]),
            program,
            nested,
            is_versioned: true,
            changes_types,
            ..self.empty_task()
        };
        let mut actions = Vec::new();
        for version in [Some(true), Some(false), None] {
            actions.push(Action::Enqueue(batch.clone()));
            for _ in 0..self.pick(&[1, 2, 3]) {
                actions.push(self.pause());
                actions.push(Action::Send(Route { only: self.below(3), ..Route::default() }, self.below(4)));
            }
            if let Some(is_second) = version {
                actions.push(Action::Version(is_second));
                // A rollback must leave no worker that can't decode the jobs.
                actions.extend((!is_second || self.chance(70)).then_some(Action::Retire));
                actions.extend(self.chance(70).then_some(Action::Replay(batch.kind)));
            }
        }
        Action::Repeat(1, actions)
    }

    /// A parent and its child die, and are requeued together.
    fn failed_import(&mut self) -> Action {
        let children = Batch { count: self.pick(&[1, 2]), program: vec![Op::Step(0), Op::Die], ..self.empty_task() };
        let wait = if self.chance(50) { Op::Children(children) } else { Op::ChildrenOrCancel(children) };
        let parent = Batch { count: 1, program: vec![wait, Op::Die, Op::Step(0)], ..self.empty_task() };
        let repairs =
            (0..3).map(|nth| Action::Repair(self.pick(&[Status::Dead, Status::Dead, Status::Cancelled]), nth));
        let mut actions = vec![Action::Enqueue(parent.clone()), Action::Rest];
        actions.extend(repairs.collect::<Vec<_>>());
        actions.push(Action::Replay(parent.kind));
        Action::Repeat(1, actions)
    }

    pub(super) fn pause(&mut self) -> Action {
        if self.chance(40) { Action::Rest } else { Action::Wait(self.pick(&[0, 10, 50])) }
    }
}
