//! Follows jobs that have ended, and compares their output with the lines that their runs have reached.

use futures_lite::stream::block_on;
use venturi::{JobId, JournalEvent, Progress, Recipient, Update};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::history::Run;
use super::oracle::Check;
use super::stage::Stage;
use super::views::JobRow;
use super::workload::Op;

/// The most jobs that are followed.
const SAMPLES: usize = 30;

type Updates = Vec<Update<serde_json::Value>>;

pub(super) fn check(stage: &Stage<'_>, jobs: &[JobRow]) -> Outcomes {
    if !stage.history().setup.writes_output {
        return Ok(());
    }
    let mut ended = Vec::from_iter(jobs.iter().filter(|job| job.finished.is_some()));
    // A reader goes on with the successor, whose items do not say which job they are from.
    ended.retain(|job| !stage.history().runs_of(job.id).any(Run::continues));
    ended.sort_by_key(|job| job.runs);
    for job in ended.into_iter().rev().take(SAMPLES) {
        let updates = follow(stage, job.id.into())?;
        let lost_runs = stage.views.lost_runs(job.id)?;
        let mut history = stage.history();
        let gaps = updates.iter().filter(|update| matches!(update, Update::Gap)).count();
        let wrong = history.runs_of(job.id).find_map(|run| judge(run, &updates)).or_else(|| {
            // The gaps of lost runs that follow each other may come as one.
            (gaps > lost_runs || lost_runs > 0 && gaps == 0)
                .then(|| format!("it has {lost_runs} lost runs, and its output {gaps} gaps: {updates:?}"))
        });
        history.breaches.extend(wrong.map(|what| Check::Answers.of(job.id, what)));
    }
    Ok(())
}

/// By its key, if it has one.
fn follow(stage: &Stage<'_>, job: JobId) -> Outcomes<Updates> {
    let info = ask!(stage.queue, job(job))?.ok_or("the job is gone")?;
    let job = info.once_key.map_or(job.into(), |key| Recipient::raw_key(info.kind, key));
    Ok(match &stage.queue {
        Queue::Threads(queue, _) => queue.follow_raw(job).collect::<Result<_, _>>()?,
        Queue::Futures(queue, _) => block_on(queue.follow_raw(job)).collect::<Result<_, _>>()?,
    })
}

fn judge(run: &Run, updates: &Updates) -> Option<String> {
    let mut stored = Vec::new();
    let mut progress = Progress { done: 0, total: 0 };
    for update in updates {
        match update {
            Update::Item(item) if item.run_count == run.number => stored.extend(item.value::<usize>()),
            Update::Progress(latest) => progress = *latest,
            _ => {}
        }
    }
    let reached = Vec::from_iter(run.lines.iter().map(|line| line.index));
    let owed = run.lines.iter().position(|line| line.op == Op::CompleteIn).map_or(reached.len(), |at| at + 1);
    let has_returned = matches!(run.settled, Some((_, JournalEvent::Completed | JournalEvent::Paused)));
    let has_progress = owed == 0 || (progress.total, progress.done + 1) >= (run.number.into(), owed as u64);
    let lacks_end = has_returned && (stored.len() < owed || !has_progress);
    (lacks_end || !reached.starts_with(&stored))
        .then(|| format!("run {} has emitted {reached:?}, but a reader gets {stored:?} and {progress:?}", run.number))
}
