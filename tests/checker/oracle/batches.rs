//! A batch has no more jobs than allowed, and none of them fails because of another.

use venturi::JournalEvent;

use super::history::History;
use super::{Breach, Check};

pub(super) fn judge(history: &History, found: &mut Vec<Breach>) {
    for (worker, runs) in &history.batches {
        let spec = &history.workers[*worker].spec;
        if !(1..=spec.batch_size()).contains(&runs.len()) {
            found.push(Check::BatchSize.broken(format!("worker {worker} called its handler with {runs:?}")));
        }
        if spec.times_out || history.has_outages() {
            continue;
        }
        for run in runs.iter().filter_map(|id| history.runs.get(id)).filter(|run| run.completes && run.error.is_none())
        {
            if run.is_settled_as(JournalEvent::Retried) || run.is_settled_as(JournalEvent::Dead) {
                found.push(
                    Check::OwnOutcome.of(run.job, format!("run {} has failed in the batch {runs:?}", run.number)),
                );
            }
        }
    }
}
