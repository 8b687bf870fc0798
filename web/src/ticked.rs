//! Changes the jobs that are ticked in a list.

use std::cmp::Reverse;

use axum::Form;
use axum::http::{HeaderMap, Uri, header};
use maud::{Html, html};
use venturi::r#async::Queue;
use venturi::internal::only;
use venturi::{
    CancelOutcome, Error, ErrorKind, JobFilter, JobId, JobInfo, JobStatus, PendingState, RequeueOutcome, RetriedAll,
    RetryOutcome, RunNowOutcome,
};

use self::Became::{Changed, Unchanged};
use crate::failure::Failure;
use crate::family::Parents;
use crate::frame::Shown;
use crate::list::is_cancelled_dead;
use crate::once::same_form;
use crate::page::Page;
use crate::pages::change::What;
use crate::pages::job::id_of;
use crate::seen::{HAS_CHANGED, Seen};
use crate::visit::Visit;

/// No list has more.
const MOST: usize = 100;

/// What has become of a job, in words that follow its number.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Became {
    Changed(&'static str),
    Unchanged(&'static str),
}

impl Became {
    fn words(self) -> &'static str {
        let (Changed(words) | Unchanged(words)) = self;
        words
    }
}

const HAS_EXPIRED: Became = Unchanged("stays as it is, because it or a child has expired");
const KEY_IS_TAKEN: Became = Unchanged("stays as it is, because another job has taken its key");
const IS_GONE: Became = Unchanged("is gone");
const IS_NOT_AS_SEEN: Became = Unchanged(HAS_CHANGED);

/// A ticked job, before the form has changed any.
struct Tick {
    id: JobId,
    /// For a cancel, this is the current job of its chain.
    before: Option<JobInfo>,
    /// The ticked jobs from which it descends.
    ancestors: Vec<JobId>,
}

pub(crate) async fn change(visit: Visit, headers: HeaderMap, Form(fields): Form<Vec<(String, String)>>) -> Shown {
    let list = list_of(&headers).unwrap_or_else(|| "jobs".to_owned());
    let back = html! { p { a href=(list) { "Back to the jobs" } } };
    let values = |wanted| fields.iter().filter(move |(name, _)| name == wanted).map(|(_, value)| value.as_str());
    let what =
        [What::Retry, What::Run, What::Requeue, What::Cancel].into_iter().find(|it| values("what").eq([it.name()]));
    let what = what.ok_or_else(|| Failure::of_input("Choose one of the buttons below the list."))?;
    let ids = values("id").map(id_of).collect::<Result<Vec<_>, _>>()?;
    if ids.is_empty() || ids.len() > MOST {
        return Err(Failure::of_input(format!("Tick 1 to {MOST} jobs. Nothing was changed.")).with(back));
    }
    let mut results = Vec::new();
    let failed = |error: Error, results: &[(JobId, Became)]| {
        let so_far = html! { (listed(results)) @if error.is_retryable() { (same_form(&fields)) } (back) };
        Failure::from(error).with(so_far)
    };
    let ticks = in_order(visit.queue(), what, &ids).await.map_err(|error| failed(error, &results))?;
    for tick in &ticks {
        let id = tick.id;
        let seen = fields.iter().find(|(name, _)| *name == format!("seen-{id}")).map(|(_, value)| value.as_str());
        let became = change_if_as_seen(&visit, what, tick, seen, &results).await;
        let became = became.map_err(|error| failed(error, &results))?;
        visit.note(&format!("asked to {} job {id} (it {})", what.name(), became.words()));
        results.push((id, became));
    }
    let title = match results.iter().filter(|(_, became)| matches!(became, Changed(_))).count() {
        0 => "No ticked job was changed",
        changed if changed < results.len() => "Done in part",
        _ => "Done",
    };
    let body = html! { (listed(&results)) (back) };
    Ok(Page { name: "jobs", title: title.to_owned(), refreshes: false, body })
}

fn listed(results: &[(JobId, Became)]) -> Html {
    html! {
        ul { @for (id, became) in results { li { a href={ "job?id=" (id) } { "Job " (id) } " " (became.words()) "." } } }
    }
}

/// Workers go on between two changes, so their order matters.
async fn in_order(queue: &Queue, what: What, ids: &[JobId]) -> Result<Vec<Tick>, Error> {
    let mut jobs = Vec::new();
    for &id in ids {
        jobs.push((id, meant_job(queue, what, id).await?));
    }
    let meant = Vec::from_iter(jobs.iter().filter_map(|(id, job)| Some((*id, job.as_ref()?.id))));
    let (mut ticks, mut parents) = (Vec::new(), Parents::default());
    for (id, before) in jobs {
        let all = match &before {
            Some(job) => parents.ancestors(queue, job).await?,
            None => Vec::new(),
        };
        let ancestors = meant.iter().filter(|(_, job)| all.contains(job)).map(|(ticked, _)| *ticked).collect();
        ticks.push(Tick { id, before, ancestors });
    }
    match what {
        // The end of a child would wake its parent, and the end of a job the next one of its lane.
        What::Cancel => ticks.sort_by_key(|tick| (tick.ancestors.len(), Reverse(tick.id))),
        // A requeue takes no children along, so the parent would die of them again.
        What::Requeue => ticks.sort_by_key(|tick| (Reverse(tick.ancestors.len()), tick.id)),
        // Ordered lanes keep their order, and a parent is older than its children.
        _ => ticks.sort_by_key(|tick| tick.id),
    }
    Ok(ticks)
}

/// A cancel is for the whole chain.
async fn meant_job(queue: &Queue, what: What, id: JobId) -> Result<Option<JobInfo>, Error> {
    if what == What::Cancel { queue.current_job(id).await } else { queue.job(id).await }
}

/// A link to the list that has sent the form, with its filter or its search.
fn list_of(headers: &HeaderMap) -> Option<String> {
    let from: Uri = headers.get(header::REFERER)?.to_str().ok()?.parse().ok()?;
    let page = from.path().rsplit('/').next().filter(|page| ["jobs", "search"].contains(page))?;
    // The notice of an earlier change is no part of the list.
    let filter = Vec::from_iter(from.query()?.split('&').filter(|field| !field.starts_with("done=")));
    Some(format!("{page}?{}", filter.join("&")))
}

/// Retries a dead job by the rules for many jobs, because nobody has looked at each of the ticked ones.
async fn retry_dead(queue: &Queue, id: JobId) -> Result<Became, Error> {
    Ok(match queue.retry_all(only(JobFilter::new().status(JobStatus::Dead), id)).await? {
        RetriedAll { requeued: 1.., children, left_behind, .. } => pending_again(children, left_behind),
        RetriedAll { conflicts: 1.., .. } => KEY_IS_TAKEN,
        RetriedAll { expired: 1.., .. } => HAS_EXPIRED,
        RetriedAll { left_behind: 1.., .. } => Unchanged("stays dead, because its family was cancelled"),
        RetriedAll { skipped: 1.., .. } => {
            Unchanged("stays as it is, because it is locked or a cancelled child still runs")
        }
        _ => IS_NOT_AS_SEEN,
    })
}

fn pending_again(children: u64, left_behind: u64) -> Became {
    match (children, left_behind) {
        (_, 1..) => Changed("is pending again, but some of its children stay dead or cancelled"),
        (0, _) => Changed("is pending again"),
        _ => Changed("is pending again, together with its failed children"),
    }
}

async fn change_if_as_seen(
    visit: &Visit,
    what: What,
    tick: &Tick,
    seen: Option<&str>,
    so_far: &[(JobId, Became)],
) -> Result<Became, Error> {
    let Some(job) = meant_job(visit.queue(), what, tick.id).await? else { return Ok(IS_GONE) };
    let before = tick.before.as_ref().filter(|_| !tick.ancestors.is_empty());
    if let Some(words) = before.and_then(|before| taken_along(what, before, &job)) {
        return Ok(Changed(words));
    }
    let now = Seen::of(&job);
    let has_handed_over = job.id != tick.id;
    if !has_handed_over && seen.is_some_and(|seen| seen != now.to_string()) {
        return Ok(IS_NOT_AS_SEEN);
    }
    // The workflow would die of this cancel, instead of being cancelled.
    if what == What::Cancel && tick.ancestors.iter().any(|id| so_far.contains(&(*id, IS_NOT_AS_SEEN))) {
        return Ok(Unchanged("was left alone, together with its parent"));
    }
    let queue = if has_handed_over { visit.queue_as_user() } else { now.queue(visit) };
    match change_one(&queue, what, &job).await {
        Err(error) if error.kind() == ErrorKind::Conflict => Ok(IS_NOT_AS_SEEN),
        became => became,
    }
}

/// What the change of a ticked ancestor has done to a job, if anything.
fn taken_along(what: What, before: &JobInfo, now: &JobInfo) -> Option<&'static str> {
    let is_back = before.status.is_finished() && (!now.status.is_finished() || now.run_count > before.run_count);
    match what {
        What::Retry if is_back => Some("has come back with its parent"),
        What::Cancel if is_cancelled(now) && !is_cancelled(before) => Some(match now.status {
            JobStatus::Cancelled => "is cancelled with its parent",
            JobStatus::Dead => "stays dead, and its cancel is recorded with that of its parent",
            _ => "has been asked to end with its parent",
        }),
        _ => None,
    }
}

fn is_cancelled(job: &JobInfo) -> bool {
    job.status == JobStatus::Cancelled || job.cancel_requested_at.is_some()
}

async fn change_one(queue: &Queue, what: What, job: &JobInfo) -> Result<Became, Error> {
    let id = job.id;
    Ok(match what {
        What::Retry | What::Requeue if job.status == JobStatus::Completed => {
            Unchanged("has completed, so it stays as it is")
        }
        What::Retry | What::Requeue if is_cancelled_dead(job) => Unchanged("stays dead, because it was cancelled"),
        What::Retry if job.status == JobStatus::Dead => retry_dead(queue, id).await?,
        What::Retry => match queue.retry(id).await? {
            RetryOutcome::Ready => Changed("is ready"),
            RetryOutcome::ChildrenRequeued(_) => Changed("still waits, and its failed children are pending again"),
            RetryOutcome::ChildIsEnding(_) => Unchanged("stays as it is, because a cancelled child still runs"),
            RetryOutcome::Requeued { children, left_behind, .. } => pending_again(children, left_behind),
            RetryOutcome::Conflict(_) => KEY_IS_TAKEN,
            RetryOutcome::Expired => HAS_EXPIRED,
            RetryOutcome::NotFound => IS_GONE,
            _ => Unchanged("needs no retry"),
        },
        // As in each change of many jobs.
        What::Run if matches!(job.pending_state, Some(PendingState::Sleeping | PendingState::Waiting)) => {
            Unchanged("keeps waiting, because it is a workflow that sleeps or waits")
        }
        What::Run => match queue.run_now(id).await? {
            RunNowOutcome::Ready => Changed("is ready"),
            RunNowOutcome::AlreadyReady => Unchanged("is ready already"),
            RunNowOutcome::Expired => HAS_EXPIRED,
            RunNowOutcome::Running => Unchanged("is running already"),
            _ => Unchanged("has already ended"),
        },
        What::Requeue => match queue.requeue(id).await? {
            RequeueOutcome::Requeued => Changed("is pending again"),
            RequeueOutcome::Conflict(_) => KEY_IS_TAKEN,
            RequeueOutcome::Expired => HAS_EXPIRED,
            RequeueOutcome::NotFinished => Unchanged("has not ended yet"),
            _ => IS_GONE,
        },
        What::Cancel => match queue.cancel(id).await? {
            CancelOutcome::Cancelled => Changed("is cancelled"),
            CancelOutcome::Requested => Changed("has been asked to end"),
            _ if is_cancelled_dead(job) => Unchanged("stays dead, and was cancelled before"),
            _ if job.status == JobStatus::Dead => Changed("stays dead, and its cancel is recorded"),
            _ => Unchanged("has already ended"),
        },
        What::Replay | What::Delete | What::SetPriority(_) => Unchanged("stays as it is"),
    })
}
