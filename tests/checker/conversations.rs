//! Pushes messages to the key of a conversation, and asks in the end what its jobs show.

use venturi::{JobInfo, SignalOutcome, SpanKind};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::handler::{INBOX, Sent, signal_text};
use super::history::{History, Message, now};
use super::oracle::{self, Check};
use super::signals::{Content, Key, deliver};
use super::stage::Stage;
use super::task::{Origin, float};
use super::views::{JobRow, Snapshot};
use super::workload::{Push, Status, Verb, Via, listens};

pub(super) fn push(stage: &mut Stage<'_>, push: Push) -> Outcomes {
    let all = conversations(&stage.history());
    let Some((conversation, key)) = push.nth.checked_rem(all.len()).and_then(|nth| all.into_iter().rev().nth(nth))
    else {
        return Ok(());
    };
    if has_lost_its_key(stage, conversation, &key)? {
        return Ok(());
    }
    let number = stage.history().messages.len();
    let earlier = Vec::from_iter(stage.history().accepted(conversation).map(|it| it.id.clone()));
    let repeated = number.checked_rem(earlier.len()).filter(|_| push.repeats);
    let id = repeated.map_or(format!("message {number}"), |nth| earlier[nth].clone());
    let value = (number, float((conversation, number)));
    let content = Content { name: INBOX, value, pushed_as: Some(&id) };
    let (answer, ended) = (deliver(stage, &(conversation, Some(key)), content, push.via)?, now());
    // Only this thread requeues jobs, so the conversation had an unfinished job all the time.
    let is_refused_early = !matches!(answer, SignalOutcome::Sent | SignalOutcome::NotNeeded)
        && stage.views.conversation(conversation)?.iter().any(|(_, is_unfinished)| *is_unfinished);
    let (value, is_rolled_back) = (signal_text(value), push.via == Some(Via::Rollback));
    stage.history().messages.push(Message { conversation, id, value, answer, is_rolled_back, is_refused_early, ended });
    Ok(())
}

/// The first job and the key of each.
fn conversations(history: &History) -> Vec<(i64, Key)> {
    let tasks = history.tasks.iter().filter(|task| !task.is_dropped() && listens(&task.batch.program));
    tasks.filter_map(|task| task.job.zip(Key::of(task, &history.setup))).collect()
}

/// True if the key may belong to a job that has begun again, and so has forgotten the messages.
fn has_lost_its_key(stage: &Stage<'_>, conversation: i64, key: &Key) -> Outcomes<bool> {
    if !stage.history().calls.iter().any(|call| call.verb == Verb::Requeue) {
        return Ok(false);
    }
    let Some(holder) = ask!(stage.queue, job_by_raw_key(key.name, key.text.clone()))? else { return Ok(false) };
    Ok(stage.views.conversation(conversation)?.iter().all(|(job, _)| *job != holder.id.get()))
}

/// For a play whose jobs have all ended.
pub(super) fn check(stage: &Stage<'_>, last: &Snapshot) -> Outcomes {
    for job in &last.jobs {
        let wrong = handover_is_shown(stage, job, last)?;
        stage.history().breaches.extend(wrong.map(|what| Check::Handover.of(job.id, what)));
    }
    let all = conversations(&stage.history());
    for (conversation, key) in all {
        let jobs = stage.views.conversation(conversation)?;
        // Workers delete a key without a period once its last job has completed.
        let has_no_period = stage.history().tasks.iter().any(|it| it.job == Some(conversation) && it.batch.until_ended);
        let has_completed = jobs.iter().all(|(job, _)| last.job(*job).is_none_or(|it| it.status == Status::Completed));
        for (job, _) in jobs {
            let Some(row) = last.job(job) else { continue };
            let unread = ask!(stage.queue, unread_signals(job.into()))?;
            let values = unread.iter().map(|it| it.value::<Sent>().map(signal_text)).collect::<Result<Vec<_>, _>>()?;
            let breach = oracle::judge_unread(&stage.history(), conversation, row, &values);
            stage.history().breaches.extend(breach);
            let wrong = key_is_passed_on(stage, row, &key, has_no_period && has_completed)?;
            stage.history().breaches.extend(wrong.map(|what| Check::Handover.of(job, what)));
        }
    }
    Ok(())
}

/// The timelines on both sides name each other. A job that begins again loses its side.
fn handover_is_shown(stage: &Stage<'_>, job: &JobRow, last: &Snapshot) -> Outcomes<Option<String>> {
    let Origin::Successor { job: predecessor, .. } = job.origin else { return Ok(None) };
    for (own, other) in [(job.id, predecessor), (predecessor, job.id)] {
        if last.job(own).is_none() || stage.history().was_called(Verb::Requeue, job.kind, own) {
            continue;
        }
        let timeline = ask!(stage.queue, timeline(own.into(), None))?;
        let mut handovers = timeline.spans.iter().filter(|span| span.kind == SpanKind::Handover);
        if timeline.next.is_none() && !handovers.any(|span| span.other_job == Some(other.into())) {
            return Ok(Some(format!("the timeline of job {own} does not name job {other}: {:?}", timeline.spans)));
        }
    }
    Ok(None)
}

/// The key leads to a successor or a later one, also under the name that a renamed kind has now.
fn key_is_passed_on(stage: &Stage<'_>, job: &JobRow, key: &Key, may_be_gone: bool) -> Outcomes<Option<String>> {
    let history = stage.history();
    let may_be_freed = history.has_retention()
        || history.is_kin_of_erased(job.id)
        || history.calls.iter().any(|call| call.kind == job.kind && matches!(call.verb, Verb::Delete | Verb::Requeue));
    drop(history);
    if job.origin.predecessor().is_none() || may_be_freed {
        return Ok(None);
    }
    for name in job.name.texts(job.kind).into_iter().chain([key.name]) {
        let holder = ask!(stage.queue, job_by_raw_key(name, key.text.clone()))?.map(|it: JobInfo| it.id.get());
        if holder.map_or(!may_be_gone, |holder| holder < job.id) {
            return Ok(Some(format!("under the name {name:?}, its key leads to {holder:?}")));
        }
    }
    Ok(None)
}
