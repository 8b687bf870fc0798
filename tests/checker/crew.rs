//! The workers of a play, with their restarts and deployments.

use venturi::Schedule;

use super::Outcomes;
use super::stage::Stage;
use super::worker::{Code, Worker};
use super::workload::{Caps, Kind, WorkerSpec};

/// A worker stores its limits with its first statements. A beat waits for each of them.
const BEATS_TO_DECLARE: u32 = 10;

pub(super) struct Crew {
    code: Code,
    /// The schedule that new workers declare.
    schedule: Option<Schedule>,
    workers: Vec<Worker>,
    /// During a deployment: the kind whose limits change, and the workers with the old code.
    old: Option<(Kind, Vec<Worker>)>,
}

impl Crew {
    pub(super) fn new(code: Code) -> Self {
        Self { code, schedule: None, workers: Vec::new(), old: None }
    }

    pub(super) fn add(&mut self, stage: &Stage<'_>, spec: &WorkerSpec) -> Outcomes {
        self.workers.push(Worker::start(stage, spec, self.code, self.schedule.as_ref())?);
        stage.await_workers()
    }

    pub(super) fn nth(&self, nth: usize) -> &Worker {
        &self.workers[nth % self.workers.len()]
    }

    pub(super) fn replace(&mut self, stage: &Stage<'_>, nth: usize, end: fn(Worker) -> Outcomes) -> Outcomes {
        let worker = self.workers.remove(nth % self.workers.len());
        let spec = worker.spec.clone();
        end(worker)?;
        self.add(stage, &spec)
    }

    pub(super) fn deploy(&mut self, stage: &Stage<'_>, kind: Kind, caps: Caps) -> Outcomes {
        self.retire(stage)?;
        await_declarations(stage)?;
        let had_none = stage.history().policies[kind].current().declared == [Caps::default()];
        stage.change_policy(kind, |policy| policy.declared.push(caps), || Ok(()))?;
        self.code[kind] = caps;
        let old = std::mem::take(&mut self.workers);
        old.iter().try_for_each(|worker| self.add(stage, &worker.spec))?;
        self.old = Some((kind, old));
        await_declarations(stage)?;
        // The first limits of a kind hold at once. Otherwise those of either code may count.
        if had_none { self.trust_code(stage, kind) } else { Ok(()) }
    }

    pub(super) fn retire(&mut self, stage: &Stage<'_>) -> Outcomes {
        let Some((kind, old)) = self.old.take() else { return Ok(()) };
        old.into_iter().try_for_each(Worker::stop)?;
        self.trust_code(stage, kind)
    }

    pub(super) fn declare(&mut self, stage: &Stage<'_>, schedule: Schedule) -> Outcomes {
        self.schedule = Some(schedule);
        self.replace(stage, 0, Worker::stop)
    }

    /// Takes the schedule out of the code, so that no worker can store it again.
    pub(super) fn undeclare(&mut self, stage: &Stage<'_>) -> Outcomes {
        if self.schedule.take().is_some() {
            self.retire(stage)?;
            (0..self.workers.len()).try_for_each(|_| self.replace(stage, 0, Worker::stop))?;
            stage.beat()?;
        }
        Ok(())
    }

    pub(super) fn stop(&mut self) -> Outcomes {
        self.workers.drain(..).try_for_each(Worker::stop)
    }

    /// From now on the oracle expects the limits of the new code, whether the server has them or not.
    fn trust_code(&self, stage: &Stage<'_>, kind: Kind) -> Outcomes {
        // Limits that the code no longer has may stay for two minutes.
        if self.code[kind] == Caps::default() {
            return Ok(());
        }
        stage.change_policy(kind, |policy| policy.declared = vec![self.code[kind]], || Ok(()))
    }
}

fn await_declarations(stage: &Stage<'_>) -> Outcomes {
    (0..BEATS_TO_DECLARE).try_for_each(|_| stage.beat())
}
