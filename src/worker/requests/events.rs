//! Tells observers what the requests of handlers have stored.

use std::collections::BTreeSet;

use crate::handler::queries::children::StoreChildren;
use crate::handler::queries::steps::StepResult;
use crate::handler::steps::Part;
use crate::job::id::RunId;
use crate::worker::prelude::*;

pub(super) fn step_stored(cx: &WorkerContext, entry: &StepResult) {
    // A step without a result is the end of a wait.
    let Some(result) = &entry.result else { return };
    let job = entry.id.job_id();
    let run = entry.id.run_count();
    let kind = kind_of(cx, entry.id);
    match &entry.part_of {
        None => cx.out.observe(Event::StepStored { job, run, kind, step: entry.name.to_string() }),
        Some(step) => {
            if let Some((attempt, error)) = Part::failed_attempt(result) {
                cx.out.observe(Event::AttemptFailed { job, run, kind, step: step.to_string(), attempt, error });
            }
        }
    }
}

pub(super) fn children_stored(cx: &WorkerContext, sent: &StoreChildren) {
    for child_kind in BTreeSet::from_iter(sent.jobs.iter().map(|job| &job.kind)) {
        cx.out.observe(Event::ChildrenEnqueued {
            job: sent.id.job_id(),
            run: sent.id.run_count(),
            kind: kind_of(cx, sent.id),
            child_kind: child_kind.to_string(),
            count: sent.jobs.iter().filter(|job| job.kind == *child_kind).count(),
        });
    }
}

fn kind_of(cx: &WorkerContext, id: RunId) -> &'static str {
    cx.rules.kind_name(cx.runs.get(id).map(|run| run.kind))
}
