//! A batch has no more jobs than allowed, and none of them dies because of another. One fails only if the whole call does.

use venturi::JournalEvent;

use super::history::History;
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for (call, (worker, runs)) in history.batches.iter().enumerate() {
        let spec = &history.workers[*worker].spec;
        if !(1..=spec.batch_size()).contains(&runs.len()) {
            found.push(Check::BatchSize.broken(format!("worker {worker} called its handler with {runs:?}")));
        }
        if spec.times_out || history.has_outages() {
            continue;
        }
        for run in runs.iter().filter_map(|id| history.runs.get(id)).filter(|run| run.completes && run.error.is_none())
        {
            let may_fail = history.failed_calls.contains(&call);
            let may_die = may_fail && history.setup.retries.attempts == Some(1);
            if run.is_settled_as(JournalEvent::Retried) && !may_fail
                || run.is_settled_as(JournalEvent::Dead) && !may_die
            {
                found.push(
                    Check::OwnOutcome.of(run.job, format!("run {} has failed in the batch {runs:?}", run.number)),
                );
            }
        }
    }
}
