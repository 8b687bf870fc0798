//! Asks the questions of an operator while the workers go on, and judges the answers about jobs that have not changed meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use venturi::{FailureGroup, JobFilter, JournalEvent, PendingState, Search, Span, SpanKind, Timeline};

use super::Outcomes;
use super::fronts::{Queue, ask};
use super::handler::{FATAL_STEP, IT_DIES_IN_A_STEP};
use super::history::{Run, now};
use super::oracle::Check;
use super::stage::Stage;
use super::summaries::{Steady, Summaries, judge_lanes_of};
use super::views::JobRow;
use super::workload::Status;

/// The most timelines and groups of failures that a check reads.
const SAMPLES: usize = 10;

struct Answers {
    states: BTreeMap<PendingState, BTreeSet<i64>>,
    /// `None` means that not all groups were read.
    groups: Option<Vec<(FailureGroup, Vec<i64>)>>,
    lane: Option<(String, BTreeSet<i64>)>,
    timelines: BTreeMap<i64, Timeline>,
}

pub(super) fn inspect(stage: &Stage<'_>) -> Outcomes {
    let before = stage.look(true)?;
    let answers = ask_all(stage, &before.jobs)?;
    let summaries = Summaries::ask(stage, &before.jobs)?;
    let (after, ended) = (stage.look(true)?, now());
    let facts = |job: &JobRow| (job.status, job.runs, job.failures, job.due, job.finished);
    let is_same = |job: &&JobRow| after.job(job.id).is_some_and(|it| facts(it) == facts(job));
    for job in before.jobs.iter().filter(is_same).filter(|job| !(before.at..ended).contains(&job.due)) {
        let wrong = judge(stage, job, &answers);
        stage.history().breaches.extend(wrong.map(|what| Check::Answers.of(job.id, what)));
    }
    let has_same_family =
        |job: &&JobRow| after.job(job.id).is_some_and(|it| (it.parent, it.children) == (job.parent, job.children));
    let steady: Steady<'_> =
        before.jobs.iter().filter(is_same).filter(has_same_family).map(|job| (job.id, job)).collect();
    let mut wrong = summaries.judge(&stage.history(), &steady, &answers.states[&PendingState::Retrying]);
    wrong.extend(answers.groups.iter().flatten().filter_map(|(group, jobs)| judge_lanes_of(group, jobs, &steady)));
    stage.history().breaches.extend(wrong);
    for job in stage.views.missing_in_demand()? {
        stage.history().breaches.push(Check::Answers.of(job, "it needs a worker, but the demand is too low"));
    }
    for job in stage.views.children_in_other_traces()? {
        stage.history().breaches.push(Check::Answers.of(job, "it has not inherited the trace of its parent"));
    }
    Ok(())
}

fn listed(stage: &Stage<'_>, filter: JobFilter) -> Outcomes<Vec<i64>> {
    let (mut next, mut ids) = (Some(filter.without_content().limit(1_000)), Vec::new());
    while let Some(filter) = next {
        let page = ask!(stage.queue, jobs(filter.clone()))?;
        ids.extend(page.jobs.iter().map(|job| job.id.get()));
        next = page.next.map(|cursor| filter.after(cursor));
    }
    Ok(ids)
}

fn ask_all(stage: &Stage<'_>, jobs: &[JobRow]) -> Outcomes<Answers> {
    let mut answers = Answers { states: BTreeMap::new(), groups: None, lane: None, timelines: BTreeMap::new() };
    for &state in PendingState::ALL {
        answers.states.insert(state, listed(stage, JobFilter::new().state(state))?.into_iter().collect());
    }
    let failures = ask!(stage.queue, failures())?;
    if failures.is_complete && failures.groups.len() <= SAMPLES {
        let ids = failures.groups.iter().map(|group| listed(stage, group.filter())).collect::<Outcomes<Vec<_>>>()?;
        answers.groups = Some(failures.groups.into_iter().zip(ids).collect());
    }
    if let Some(lane) = jobs.iter().rev().find_map(|job| job.lane.clone()) {
        let (mut next, mut found) = (Some(Search::new(&lane).without_payloads().limit(1_000)), BTreeSet::new());
        while let Some(search) = next {
            let page = ask!(stage.queue, search(search.clone()))?;
            found.extend(page.exact.iter().chain(&page.jobs).map(|job| job.id.get()));
            next = page.next.map(|cursor| search.after(cursor));
        }
        answers.lane = Some((lane, found));
    }
    let mut busiest = Vec::from_iter(jobs);
    busiest.sort_by_key(|job| job.runs);
    for job in busiest.into_iter().rev().take(SAMPLES) {
        answers.timelines.insert(job.id, ask!(stage.queue, timeline(venturi::JobId::from(job.id), None))?);
    }
    ask!(stage.queue, unserved_kinds())?;
    ask!(stage.queue, daily_throughput())?;
    Ok(answers)
}

fn judge(stage: &Stage<'_>, job: &JobRow, answers: &Answers) -> Option<String> {
    let history = stage.history();
    let states =
        Vec::from_iter(answers.states.iter().filter(|(_, ids)| ids.contains(&job.id)).map(|(state, _)| *state));
    let last_end = history.runs.get(&(job.id, job.runs)).and_then(|run| Some(run.settled?.1));
    let (is_pending, is_retrying) = (job.status == Status::Pending, states == [PendingState::Retrying]);
    let has_failed = last_end == Some(JournalEvent::Retried) && job.failures > 0;
    let has_not_run = job.runs == 0 && !matches!(states[..], [PendingState::Ready | PendingState::Delayed]);
    if states.len() != usize::from(is_pending) || is_pending && (has_failed && !is_retrying || has_not_run) {
        return Some(format!("it is {:?} after {last_end:?}, and listed as {states:?}", job.status));
    }
    let groups =
        answers.groups.as_ref().map(|all| all.iter().flat_map(|(_, ids)| ids).filter(|id| **id == job.id).count());
    if groups.is_some_and(|groups| groups != usize::from(is_retrying || job.status == Status::Dead)) {
        return Some(format!("it is {:?} and {states:?}, and in {groups:?} groups of failures", job.status));
    }
    if answers.lane.as_ref().is_some_and(|(lane, ids)| job.lane.as_ref() == Some(lane) && !ids.contains(&job.id)) {
        return Some("a search for its lane misses it".to_owned());
    }
    let timeline = answers.timelines.get(&job.id).filter(|it| it.next.is_none())?;
    let misnames_step = |it: &&Span| {
        let has_its_error = it.note.as_deref().is_some_and(|note| note.ends_with(IT_DIES_IN_A_STEP));
        it.kind == SpanKind::Run && has_its_error != (it.failed_step.as_deref() == Some(FATAL_STEP))
    };
    if let Some(run) = timeline.spans.iter().find(misnames_step) {
        return Some(format!("its timeline is wrong about the step that has failed: {run:?}"));
    }
    let shows = |run: &Run| {
        // A run that has waited in the worker is stored with its start, instead of its claim.
        // A run may wait if it was fetched ahead, or if it has to run alone after a failure.
        let may_have_waited = history.workers[run.worker].spec.fetch_ahead > 0 || run.failures > 0;
        let latest = if may_have_waited { run.began } else { run.claim.at };
        let spans = timeline.spans.iter().filter(|it| (it.kind, it.run_count) == (SpanKind::Run, run.number));
        spans.filter_map(|it| it.began_at).any(|began| (run.claim.at..=latest).contains(&began))
    };
    let missing = history.runs_of(job.id).find(|run| run.number <= job.runs && !shows(run))?;
    Some(format!("its timeline lacks the start of run {}: {:?}", missing.number, timeline.spans))
}
