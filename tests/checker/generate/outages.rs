//! Adds calls of batch handlers that fail as a whole, 429s, and steps that hang.

use super::super::workload::{Action, Batch, Op, Workload};
use super::{F, Generator};

impl Generator {
    pub(super) fn add_outages(&mut self, workload: &mut Workload) {
        let retries = &mut workload.setup.retries;
        retries.fails_calls = self.used.contains(&F::BatchHandlers) && self.uses(F::FailedCalls, 100);
        retries.throttles = self.uses(F::Throttling, 100);
        retries.steps_hang = self.used.contains(&F::Attempts) && self.uses(F::StepTimeouts, 100);
        if retries.fails_calls || retries.throttles {
            let good = Batch { count: self.pick(&[3, 12]), ..self.empty_task() };
            let bad = Batch { count: self.pick(&[1, 8]), program: vec![Op::Fail(3)], ..good.clone() };
            let story = vec![Action::Enqueue(bad), Action::Enqueue(good)];
            workload.actions.insert(workload.actions.len() - 1, Action::Repeat(1, story));
        }
    }
}
