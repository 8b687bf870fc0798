//! Reaches a conversation by its key or its first ID, and asks in the end what its jobs show.

use std::sync::Arc;

use venturi::workflow::Recipient;
use venturi::{JobInfo, SignalOutcome, SpanKind};

use super::fronts::{Queue, ask};
use super::handler::{INBOX, Sent, signal_text};
use super::history::{History, Message, now};
use super::names::Names;
use super::oracle::{self, Check};
use super::signals::{Content, Key, deliver};
use super::stage::Stage;
use super::task::{Job, Origin, float, with_kind};
use super::views::{JobRow, Snapshot};
use super::workload::{Batch, Push, Status, Verb, Via, Way, listens};
use super::{Outcomes, operator, starts};

pub(super) fn push(stage: &mut Stage<'_>, push: Push) -> Outcomes {
    let Some((_, key)) = nth_conversation(stage, push.nth) else { return Ok(()) };
    let Some(conversation) = holder(stage, &key)? else { return Ok(()) };
    let task = unique_task(&stage.history(), conversation).filter(|_| push.starts);
    let is_erased = stage.history().is_kin_of_erased(conversation);
    let number = stage.history().messages.len();
    let earlier = known_ids(&stage.history(), conversation, &key, task.is_some());
    let repeated = number.checked_rem(earlier.len()).filter(|_| push.repeats);
    let id = repeated.map_or(format!("message {number}"), |nth| earlier[nth].clone());
    let value = (number, float((conversation, number)));
    let content = Content { name: INBOX, value, pushed_as: Some(&id) };
    let (answer, started) = if let Some(task) = task {
        let (answer, started) = starts::push_or_start(stage, task, &key, content, push.via)?;
        if !matches!(
            (answer, repeated),
            (SignalOutcome::Sent | SignalOutcome::Started, None) | (SignalOutcome::NotNeeded, Some(_))
        ) {
            let what = format!("push_or_start has answered {answer:?} for message {number} with the ID {id:?}");
            stage.history().breaches.push(Check::SignalAnswer.of(conversation, what));
        }
        (if answer == SignalOutcome::Started { SignalOutcome::AlreadyFinished } else { answer }, started)
    } else {
        let key = (push.way != Some(Way::FirstId) || is_erased).then_some(key);
        (deliver(stage, &(conversation, key), content, push.via)?, None)
    };
    let ended = now();
    // Only this thread requeues jobs, so the conversation went on all the time.
    let is_refused_early = !matches!(answer, SignalOutcome::Sent | SignalOutcome::NotNeeded)
        && stage.views.conversation(conversation)?.iter().any(|(_, goes_on)| *goes_on);
    let (value, is_rolled_back, is_repeated) =
        (signal_text(value), push.via == Some(Via::Rollback), repeated.is_some());
    let message = Message { conversation, id, is_repeated, value, answer, is_rolled_back, is_refused_early, ended };
    let mut history = stage.history();
    history.messages.push(message.clone());
    if let Some(new) = started {
        history.replaced.insert(conversation);
        history.messages.push(Message {
            conversation: new,
            answer: SignalOutcome::Sent,
            is_refused_early: false,
            ..message
        });
    }
    Ok(())
}

/// The IDs that the server must know. For `push_or_start`, these include those of earlier conversations with the key.
fn known_ids(history: &History, conversation: i64, key: &Key, starts: bool) -> Vec<String> {
    let mut all = if starts && !has_requeues(history) { with_key(history, key) } else { vec![conversation] };
    all.retain(|it| !(starts && history.is_kin_of_erased(*it)));
    all.into_iter().flat_map(|it| history.accepted(it)).map(|it| it.id.clone()).collect()
}

fn unique_task(history: &History, conversation: i64) -> Option<(Arc<Batch>, usize)> {
    let task = history.tasks.iter().find(|task| task.job == Some(conversation) && task.batch.until_ended)?;
    Some((Arc::clone(&task.batch), task.nth))
}

/// Makes an admin call. Only a cancel takes a key, so the other calls look it up first.
pub(super) fn call(stage: &Stage<'_>, verb: Verb, way: Way, nth: usize) -> Outcomes {
    let Some((first, key)) = nth_conversation(stage, nth) else { return Ok(()) };
    let is_erased = stage.history().is_kin_of_erased(first);
    if way == Way::FirstId || is_erased || holder(stage, &key)? != Some(first) {
        return operator::call_one(stage, verb, key.kind, first);
    }
    let Key { kind, name, text } = key;
    if verb != Verb::Cancel {
        let job = ask!(stage.queue, current_job(Recipient::raw_key(name, text)))?;
        return operator::call_one(stage, verb, kind, job.map_or(first, |it| it.id.get()));
    }
    operator::cancel(stage, kind, [first; 2], || match Names::of_job(name) {
        Names::Former => with_kind!(K = kind, ask!(stage.queue, cancel_by_key::<Job<K, { Names::Both as u8 }>>(text))),
        _ => with_kind!(K = kind, ask!(stage.queue, cancel_by_key::<Job<K>>(text))),
    })
}

fn nth_conversation(stage: &Stage<'_>, nth: usize) -> Option<(i64, Key)> {
    conversations(&stage.history()).into_iter().rev().cycle().nth(nth)
}

/// The first job and the key of each.
fn conversations(history: &History) -> Vec<(i64, Key)> {
    let tasks = history.tasks.iter().filter(|task| !task.is_dropped() && listens(&task.batch.program));
    tasks.filter_map(|task| task.job.zip(Key::of(task, &history.setup))).collect()
}

/// The conversations that have had this key, oldest first.
fn with_key(history: &History, key: &Key) -> Vec<i64> {
    conversations(history).into_iter().filter(|(_, it)| it == key).map(|(first, _)| first).collect()
}

fn has_requeues(history: &History) -> bool {
    history.calls.iter().any(|call| call.verb == Verb::Requeue)
}

/// The conversation that has the key. It is the newest, unless a requeue has given the key back to another one.
///
/// `None` means that it is unknown, or that its job has begun again, and so has forgotten the messages.
fn holder(stage: &Stage<'_>, key: &Key) -> Outcomes<Option<i64>> {
    let all = with_key(&stage.history(), key);
    if !has_requeues(&stage.history()) {
        return Ok(all.last().copied());
    }
    let Some(holder) = ask!(stage.queue, current_job(Recipient::raw_key(key.name, key.text.clone())))? else {
        return Ok(all.last().copied().filter(|_| all.len() == 1));
    };
    for conversation in all.into_iter().rev() {
        if stage.views.conversation(conversation)?.iter().any(|(job, _)| *job == holder.id.get()) {
            return Ok(Some(conversation));
        }
    }
    Ok(None)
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
        let is_newest = with_key(&stage.history(), &key).last() == Some(&conversation);
        for (job, _) in jobs {
            let Some(row) = last.job(job) else { continue };
            let unread = ask!(stage.queue, unread_signals(venturi::JobId::from(job)))?;
            let values = unread.iter().map(|it| it.value::<Sent>().map(signal_text)).collect::<Result<Vec<_>, _>>()?;
            let breach = oracle::judge_unread(&stage.history(), conversation, row, &values);
            stage.history().breaches.extend(breach);
            let wrong = key_is_passed_on(stage, row, &key, has_no_period && has_completed || !is_newest)?;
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
        let timeline = ask!(stage.queue, timeline(venturi::JobId::from(own), None))?;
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
        let holder =
            ask!(stage.queue, current_job(Recipient::raw_key(name, key.text.clone())))?.map(|it: JobInfo| it.id.get());
        if holder.map_or(!may_be_gone, |holder| holder < job.id) {
            return Ok(Some(format!("under the name {name:?}, its key leads to {holder:?}")));
        }
    }
    Ok(None)
}
