//! Changes the priority and the due time of pending jobs.

use std::time::Duration;

use serde_json::json;
use venturi::admin::{ChangeOutcome, ChangedAll};
use venturi::blocking::Queue;
use venturi::internal::BulkChange;
use venturi::{JobId, Priority};

use crate::answer::Answer;
use crate::args::Target;
use crate::failure::Failure;
use crate::jobs::{became, has_ended, no_such};
use crate::many::{self, Done, Question};
use crate::schemas::Schemas;

pub(crate) fn set_priority(queue: &Queue, id: i64, priority: Priority, json: bool) -> Result<Answer, Failure> {
    let word = priority.as_str();
    match queue.set_priority(JobId::from(id), priority)? {
        ChangeOutcome::Changed => became(id, "changed", &format!("its priority is {word} now"), json),
        ChangeOutcome::Unchanged => became(id, "unchanged", &format!("its priority was {word} already"), json),
        other => Err(refusal(id, other)),
    }
}

pub(crate) fn set_priority_all(
    queues: &Schemas<Queue>,
    target: &Target,
    priority: Priority,
    json: bool,
) -> Result<u8, Failure> {
    if !target.which.names_only_pending() {
        return Err(Failure::Usage("only pending jobs can get another priority, so leave out --status".to_owned()));
    }
    let text = &format!("Give all pending jobs that fit the priority {}?", priority.as_str());
    let question =
        Question { change: BulkChange::SetPriority(priority), which: &target.which, consent: &target.consent, text };
    many::change(queues, &question, json, |queue, choice| {
        let ChangedAll { changed, skipped, .. } = queue.set_priority_all(choice.filter(), priority)?;
        let document = json!({ "changed": changed, "skipped": skipped });
        Ok(Done { document, text: format!("{changed} changed, {skipped} skipped"), jobs: changed, skipped })
    })
}

pub(crate) fn postpone(queue: &Queue, id: i64, delay: Duration, json: bool) -> Result<Answer, Failure> {
    match queue.postpone(JobId::from(id), delay)? {
        ChangeOutcome::Changed => became(id, "changed", "postponed", json),
        ChangeOutcome::Unchanged => became(id, "unchanged", "that would be no later, so nothing was changed", json),
        other => Err(refusal(id, other)),
    }
}

fn refusal(id: i64, outcome: ChangeOutcome) -> Failure {
    match outcome {
        ChangeOutcome::Running => Failure::Failed(format!("job {id} is running, so nothing was changed")),
        ChangeOutcome::HasBegun => Failure::Failed(format!("job {id} has had a run, so it cannot be postponed")),
        ChangeOutcome::AlreadyFinished => has_ended(id),
        _ => no_such(id),
    }
}
