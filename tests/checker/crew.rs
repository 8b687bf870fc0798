//! The workers of a play, with their restarts and deployments.

use std::collections::BTreeSet;

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::History;
use super::names::Names;
use super::policy::{Policy, combinations};
use super::schedule_rollouts::ScheduleCode;
use super::stage::{Stage, until};
use super::worker::{Code, Worker};
use super::workload::{Caps, KINDS, Kind, Setup, WorkerSpec};

pub(super) struct Crew {
    code: Code,
    names: Names,
    /// The schedule that new workers declare.
    pub(super) schedule: Option<ScheduleCode>,
    workers: Vec<Worker>,
    /// During a deployment: the workers with the old code.
    old: Vec<Worker>,
    /// The code of each worker that was ever started, by its number.
    codes: Vec<Code>,
}

impl Crew {
    pub(super) fn new(setup: &Setup) -> Self {
        let (code, names) = (setup.declared, setup.names.unwrap_or_default());
        Self { code, names, schedule: None, workers: Vec::new(), old: Vec::new(), codes: Vec::new() }
    }

    pub(super) fn add(&mut self, stage: &Stage<'_>, spec: &WorkerSpec) -> Outcomes {
        self.start_all(stage, std::slice::from_ref(spec))
    }

    pub(super) fn nth(&self, nth: usize) -> &Worker {
        &self.workers[nth % self.workers.len()]
    }

    pub(super) fn replace(&mut self, stage: &Stage<'_>, nth: usize, end: fn(Worker) -> Outcomes) -> Outcomes {
        expect_stops(stage)?;
        self.change(stage, |crew| {
            let worker = crew.workers.remove(nth % crew.workers.len());
            let spec = worker.spec.clone();
            end(worker)?;
            crew.start(stage, &spec)
        })
    }

    pub(super) fn deploy(&mut self, stage: &Stage<'_>, kind: Kind, caps: Caps) -> Outcomes {
        self.retire(stage)?;
        self.code[kind] = caps;
        self.start_twins(stage)
    }

    /// The way from one name to the other leads through code with both. Otherwise they would be two kinds.
    pub(super) fn rename(&mut self, stage: &Stage<'_>, names: Names) -> Outcomes {
        for step in [Names::Both, names] {
            if self.names != names && self.names != step && stage.history().setup.names.is_some() {
                self.retire(stage)?;
                self.names = step;
                self.start_twins(stage)?;
            }
        }
        Ok(())
    }

    pub(super) fn deploy_version(&mut self, stage: &Stage<'_>, is_second: bool) -> Outcomes {
        self.retire(stage)?;
        stage.history().is_second_version = is_second;
        self.start_twins(stage)
    }

    /// Makes the workers with the new code those that retire.
    pub(super) fn swap_versions(&mut self) {
        std::mem::swap(&mut self.workers, &mut self.old);
    }

    pub(super) fn start_twins(&mut self, stage: &Stage<'_>) -> Outcomes {
        self.old = std::mem::take(&mut self.workers);
        let specs: Vec<_> = self.old.iter().map(|worker| worker.spec.clone()).collect();
        self.start_all(stage, &specs)
    }

    pub(super) fn start_all(&mut self, stage: &Stage<'_>, specs: &[WorkerSpec]) -> Outcomes {
        self.change(stage, |crew| specs.iter().try_for_each(|spec| crew.start(stage, spec)))
    }

    pub(super) fn stop_all(&mut self, stage: &Stage<'_>) -> Outcomes<Vec<WorkerSpec>> {
        self.retire(stage)?;
        expect_stops(stage)?;
        self.expect_any(stage)?;
        let specs = self.workers.iter().map(|worker| worker.spec.clone()).collect();
        self.stop().map(|()| specs)
    }

    pub(super) fn retire(&mut self, stage: &Stage<'_>) -> Outcomes {
        if self.old.is_empty() {
            return Ok(());
        }
        expect_stops(stage)?;
        self.change(stage, |crew| crew.old.drain(..).try_for_each(Worker::stop))
    }

    pub(super) fn declare(&mut self, stage: &Stage<'_>, schedule: ScheduleCode) -> Outcomes {
        self.schedule = Some(schedule);
        self.restart_each(stage)
    }

    /// Takes the schedule out of the code, so that no worker can store it again.
    pub(super) fn undeclare(&mut self, stage: &Stage<'_>) -> Outcomes {
        if self.schedule.take().is_some() {
            self.restart_each(stage)?;
            stage.wait_round()?;
        }
        Ok(())
    }

    fn restart_each(&mut self, stage: &Stage<'_>) -> Outcomes {
        self.retire(stage)?;
        (0..self.workers.len()).try_for_each(|_| self.replace(stage, 0, Worker::stop))
    }

    pub(super) fn stop(&mut self) -> Outcomes {
        self.workers.drain(..).try_for_each(Worker::stop)
    }

    fn start(&mut self, stage: &Stage<'_>, spec: &WorkerSpec) -> Outcomes {
        self.codes.push(self.code);
        let schedule = self.schedule.as_ref().map(ScheduleCode::schedule).transpose()?;
        self.workers.push(Worker::start(stage, spec, self.code, self.names, schedule.as_ref())?);
        stage.await_workers()
    }

    /// While workers come and go, the limits of any of them may count.
    fn expect_any(&self, stage: &Stage<'_>) -> Outcomes {
        let before = listed(stage)?;
        for kind in 0..KINDS.len() {
            let mut any = stage.history().policies[kind].current().declared.clone();
            any.extend(before.iter().map(|(number, _)| self.codes[*number][kind]).chain([self.code[kind]]));
            let names: Vec<_> = before.iter().map(|(number, _)| stage.history().workers[*number].names).collect();
            expect(stage, kind, |it| {
                it.declared = combinations(None, any);
                if !it.names.is_empty() {
                    it.names.extend(names.into_iter().chain([self.names]));
                }
            })?;
        }
        Ok(())
    }

    /// Afterwards the oracle expects the strictest limits of the workers that run, whether the server has them or not. A worker that
    /// was killed, or could not leave, may count as long as it is listed.
    fn change(&mut self, stage: &Stage<'_>, change: impl FnOnce(&mut Self) -> Outcomes) -> Outcomes {
        self.expect_any(stage)?;
        change(self)?;
        let workers: Vec<_> = stage.history().workers.iter().map(|it| (it.gone, it.spec.kinds.clone())).collect();
        let mut after = Vec::new();
        until("the workers have declared their kinds", || {
            after = listed(stage)?;
            Ok((0..).zip(&workers).all(|(number, (gone, kinds))| *gone || after.contains(&(number, kinds.len()))))
        })?;
        let served = served_under_current_name(&stage.history());
        until("the names have parted", || stage.views.part_names(&served))?;
        (0..KINDS.len()).try_for_each(|kind| {
            let of_kind = after.iter().map(|(number, _)| *number).filter(|number| workers[*number].1.contains(&kind));
            let (gone, running): (Vec<_>, Vec<_>) = of_kind.partition(|number| workers[*number].0);
            let names = names_that_count(&stage.history(), kind, &running, &gone);
            let caps = |number: usize| self.codes[number][kind];
            let running: Vec<_> = running.into_iter().map(caps).collect();
            let certain = running.iter().copied().reduce(Caps::strictest).unwrap_or(self.code[kind]);
            let declared = combinations(Some(certain), gone.into_iter().map(caps));
            expect(stage, kind, |it| (it.declared, it.running, it.names) = (declared, running, names))
        })
    }
}

/// The current names that running workers have.
fn served_under_current_name(history: &History) -> Vec<&'static str> {
    let running = history.workers.iter().filter(|it| !it.gone && it.names.has(Names::Current));
    running.flat_map(|it| &it.spec.kinds).map(|kind| KINDS[*kind]).collect()
}

/// Only running workers of the current name withdraw a former one. A rollback to the former name leaves them together.
fn names_that_count(history: &History, kind: Kind, running: &[usize], gone: &[usize]) -> BTreeSet<Names> {
    let has = |workers: &[usize], names| workers.iter().any(|it| history.workers[*it].names == names);
    let had = |names| history.workers.iter().any(|it| it.names == names && it.spec.kinds.contains(&kind));
    let (likely, other) = if has(running, Names::Both) {
        (Some(Names::Both), None)
    } else if has(running, Names::Current) {
        // Names that are still joined stay so while a worker has only the former one.
        let waits = had(Names::Both) && (has(running, Names::Former) || has(gone, Names::Former));
        (Some(Names::Current), (waits || has(gone, Names::Both)).then_some(Names::Both))
    } else if had(Names::Both) {
        (Some(Names::Both), None)
    } else {
        (had(Names::Former).then_some(Names::Former), None)
    };
    likely.into_iter().chain(other).collect()
}

/// The number of each live worker, and how many kinds it has declared.
fn listed(stage: &Stage<'_>) -> Outcomes<Vec<(usize, usize)>> {
    let workers = ask!(stage.queue, live_workers())?;
    workers.iter().map(|it| Ok((it.name.split(':').next().unwrap_or_default().parse()?, it.kinds.len()))).collect()
}

fn expect_stops(stage: &Stage<'_>) -> Outcomes {
    (0..KINDS.len()).try_for_each(|kind| expect(stage, kind, |it| it.running.clear()))
}

fn expect(stage: &Stage<'_>, kind: Kind, change: impl FnOnce(&mut Policy)) -> Outcomes {
    let mut next = stage.history().policies[kind].current().clone();
    change(&mut next);
    if *stage.history().policies[kind].current() == next {
        return Ok(());
    }
    stage.change_policy(kind, |policy| *policy = next, || Ok(()))
}
