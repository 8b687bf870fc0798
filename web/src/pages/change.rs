//! Asks before many jobs are changed, with their number.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::extract::Query;
use maud::{Html, html};
use serde::Deserialize;
use venturi::internal::{BulkChange, for_cancel};
use venturi::{JobFilter, JobId, JobStatus, PendingState, Priority};

use super::confirmed::earlier;
use crate::bulk::Change;
use crate::confirmed::Work;
use crate::failure::Failure;
use crate::fitting::{Fitting, Search};
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::part::hidden;
use crate::state::word;
use crate::visit::Visit;
use crate::which::{WAITING_OR_SLEEPING, Which};

const COMPLETED: &str = "completed";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) enum What {
    Retry,
    Requeue,
    Run,
    Replay,
    Cancel,
    Delete,
    SetPriority(Priority),
}

impl TryFrom<String> for What {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        Self::ALL.into_iter().find(|what| what.name() == name).ok_or_else(|| format!("there is no action {name:?}"))
    }
}

impl What {
    pub(crate) const ALL: [Self; 9] = [
        Self::Retry,
        Self::Requeue,
        Self::Run,
        Self::Replay,
        Self::SetPriority(Priority::High),
        Self::SetPriority(Priority::Normal),
        Self::SetPriority(Priority::Low),
        Self::Cancel,
        Self::Delete,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Retry => "retry",
            Self::Requeue => "requeue",
            Self::Run => "run",
            Self::Replay => "replay",
            Self::Cancel => "cancel",
            Self::Delete => "delete",
            Self::SetPriority(Priority::High) => "prioritize",
            Self::SetPriority(Priority::Low) => "deprioritize",
            Self::SetPriority(_) => "normalize",
        }
    }

    pub(crate) fn change(self) -> BulkChange {
        match self {
            Self::Retry => BulkChange::Retry,
            Self::Requeue => BulkChange::Requeue,
            Self::Run => BulkChange::Run,
            Self::Replay => BulkChange::Replay,
            Self::Cancel => BulkChange::Cancel,
            Self::Delete => BulkChange::Delete,
            Self::SetPriority(priority) => BulkChange::SetPriority(priority),
        }
    }

    /// The words for a link to the question.
    pub(crate) fn short(self) -> &'static str {
        match self {
            Self::Retry => "Retry",
            Self::Requeue => "Start over",
            Self::Run => "Run now",
            Self::Replay => "Replay",
            Self::Cancel => "Cancel",
            Self::Delete => "Delete",
            Self::SetPriority(Priority::High) => "High priority",
            Self::SetPriority(Priority::Low) => "Low priority",
            Self::SetPriority(_) => "Normal priority",
        }
    }

    /// The words of the button below a list.
    pub(crate) fn ticked(self) -> &'static str {
        match self {
            Self::Retry => "Retry ticked",
            Self::Requeue => "Requeue ticked",
            Self::Run => "Run ticked now",
            Self::Replay => "Replay ticked",
            Self::Cancel => "Cancel ticked",
            Self::Delete => "Delete ticked",
            Self::SetPriority(_) => self.short(),
        }
    }

    fn question(self, which: &Which) -> (&'static str, &'static str) {
        match self {
            Self::Retry => ("Retry these jobs?", "Retry them"),
            Self::Requeue if which.status == COMPLETED => ("Start these completed jobs over?", "Start them over"),
            Self::Requeue => ("Run these jobs again?", "Requeue them"),
            Self::Run => ("Run these pending jobs now?", "Run them now"),
            Self::Replay => ("Replay the waiting workflows among these jobs?", "Replay them"),
            Self::Cancel if self.statuses(which).contains(&JobStatus::Claimed) => {
                ("Cancel these jobs, and ask running ones to end?", "Cancel them")
            }
            Self::Cancel => ("Cancel these jobs?", "Cancel them"),
            Self::Delete => ("Delete these jobs?", "Delete them for good"),
            Self::SetPriority(_) => ("Change the priority of these pending jobs?", self.short()),
        }
    }

    /// More to know before the answer.
    fn warning(self, which: &Which) -> Option<&'static str> {
        match self {
            Self::Run if which.state == "retrying" || !which.error.is_empty() => None,
            Self::Delete => Some(
                "This can't be undone. Their payloads and journals go, too. If one of them has stopped its lane, the lane resumes.",
            ),
            Self::Run => Some(
                "Scheduled and retrying jobs start before their time. Workflows that sleep, or wait for a signal or children, keep waiting.",
            ),
            Self::Replay => Some(
                "Their handlers run again, with the deployed code. No sleep or timeout ends, and other jobs stay as they are.",
            ),
            Self::Retry if which.status() != "pending" => {
                Some("Their dead children are retried with them. A dead job that was cancelled stays dead.")
            }
            Self::Requeue if which.status == COMPLETED => {
                Some("They would repeat all their effects, also those of their steps and transactions.")
            }
            Self::Cancel => Some(
                "Their children and successors are cancelled, too. Dead jobs stay dead, and can then only be retried one by one.",
            ),
            Self::SetPriority(_) => Some("Ordered lanes keep their order."),
            Self::Retry | Self::Requeue => None,
        }
    }

    /// The statuses of the jobs that it is about. Empty means that it does not fit.
    fn statuses(self, which: &Which) -> Vec<JobStatus> {
        let chosen = which.status();
        // A running job has no error and no end, and of the states only retrying outlasts its
        // start.
        let may_run = which.error.is_empty()
            && which.finished_since.is_empty()
            && ["", PendingState::Retrying.as_str()].contains(&&*which.state);
        let possible: &[JobStatus] = match self {
            Self::Retry | Self::Requeue if chosen.is_empty() => &[JobStatus::Dead],
            Self::Retry => &[JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled],
            // A forgotten status must not delete the whole history.
            Self::Delete if chosen.is_empty() => &[],
            Self::Requeue | Self::Delete => &[JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled],
            Self::Run | Self::Replay | Self::SetPriority(_) => &[JobStatus::Pending],
            Self::Cancel if !may_run && chosen != JobStatus::Claimed.as_str() => &[JobStatus::Pending, JobStatus::Dead],
            // Failing jobs are pending and running in turn, so some would escape otherwise.
            Self::Cancel if chosen == JobStatus::Pending.as_str() => {
                return vec![JobStatus::Pending, JobStatus::Claimed];
            }
            Self::Cancel => &[JobStatus::Pending, JobStatus::Claimed, JobStatus::Dead],
        };
        possible.iter().filter(|status| chosen.is_empty() || status.as_str() == chosen).copied().collect()
    }

    /// True if a list of these jobs offers it.
    pub(crate) fn fits(self, which: &Which) -> bool {
        match self {
            Self::Requeue => which.status == COMPLETED,
            Self::Retry if !which.state.is_empty() => which.state == PendingState::Retrying.as_str(),
            // Ready jobs are due already, and workflows keep waiting.
            Self::Run if ["ready", "waiting", "sleeping", WAITING_OR_SLEEPING].contains(&&*which.state) => false,
            _ => !self.statuses(which).is_empty(),
        }
    }

    /// A job that has run or ended after `asked_at` is left out. But a cancel and a priority are also for jobs that keep running.
    pub(crate) fn filter(self, which: &Which, asked_at: Option<u64>) -> Result<JobFilter, Failure> {
        let statuses = self.statuses(which);
        if statuses.is_empty() {
            return Err(Failure::of_input("This can't be done with jobs of this status. Choose another one."));
        }
        let mut filter = Which { status: String::new(), ..self.narrow(which) }.filter()?;
        if let Some(asked_at) = asked_at.and_then(instant_of) {
            filter = self.change().as_of(asked_at, filter);
        }
        if self == Self::Cancel {
            filter = for_cancel(filter);
        }
        Ok(statuses.into_iter().fold(filter, JobFilter::status))
    }

    /// Among pending jobs, a retry is only about the retrying ones.
    fn narrow(self, which: &Which) -> Which {
        if self == Self::Retry && which.status == JobStatus::Pending.as_str() && which.state.is_empty() {
            return which.retrying();
        }
        which.clone()
    }

    /// The words for these jobs, such as `pending or running jobs of mail`.
    pub(crate) fn words(self, which: &Which) -> String {
        let statuses: Vec<&str> = self.statuses(which).into_iter().map(|it| word(it.as_str())).collect();
        Which { status: statuses.join(" or "), ..self.narrow(which) }.words()
    }
}

#[derive(Deserialize)]
pub(crate) struct Asked {
    what: What,
    /// The newest job that is included. `None` means all that exist now.
    newest: Option<i64>,
    /// The time of the first part by the database's clock, in microseconds since 1970.
    asked_at: Option<u64>,
    /// With this, the page shows the confirmed change instead of the question.
    run: Option<String>,
    /// `after` says where to count on.
    #[serde(flatten)]
    which: Which,
}

/// While the question is shown, the jobs are counted part by part.
pub(crate) async fn show(visit: Visit, Query(asked): Query<Asked>, Query(so_far): Query<Fitting>) -> Shown {
    let change = Change::new(asked.what, &asked.which)?;
    if let Some(run) = &asked.run {
        return change.show(&visit, run, so_far, &asked.which.after).await;
    }
    let asked_at = match asked.asked_at {
        Some(asked_at) => asked_at,
        None => time_of(&visit).await?,
    };
    let newest = match asked.newest {
        Some(newest) => newest,
        None => newest_of(&visit).await?,
    };
    let search = Search { change: &change, newest, asked_at, only_left: false };
    let found = search.count(&visit, so_far, &asked.which.after).await?;
    let (question, button) = change.what.question(&change.which);
    let mut fields = change.fields();
    fields.extend([("newest", newest.to_string()), ("asked_at", asked_at.to_string())]);
    let body = html! {
        (earlier(&visit, &change).await)
        div #part {
            p {
                (found.number())
                @if !found.is_complete() { " so far" } ": " (change.what.words(&change.which)) "."
            }
            (found.rest(&fields))
            // The user may confirm before the count has ended. The result then has nothing to
            // compare.
            @if found.is_complete() { input form="confirm" type="hidden" name="named" value=(found.jobs); }
        }
        @if found.jobs == 0 && found.is_complete() {
            p.empty { "There is nothing to change." }
        } @else if visit.access.user().is_some() {
            (confirm(&change, button, &fields))
        }
        p { a href=(change.which.link("jobs")) { "Back to the jobs" } }
    };
    Ok(Page { name: "jobs", title: question.to_owned(), refreshes: false, body })
}

fn confirm(change: &Change, button: &str, fields: &[(&str, String)]) -> Html {
    html! {
        form #confirm method="post" action="change" autocomplete="off" {
            (token())
            (hidden(fields))
            @if let Some(warning) = change.what.warning(&change.which) { p { (warning) } }
            p { "Jobs that come to fit from now on are not included." }
            button.strong { (button) }
        }
    }
}

pub(crate) async fn time_of(visit: &Visit) -> Result<u64, Failure> {
    let since_1970 = visit.queue().stats_up_to(1).await?.at.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(since_1970.as_micros().try_into().unwrap_or(u64::MAX))
}

/// The instant of a number from [`time_of`].
pub(crate) fn instant_of(micros: u64) -> Option<SystemTime> {
    UNIX_EPOCH.checked_add(Duration::from_micros(micros))
}

async fn newest_of(visit: &Visit) -> Result<i64, Failure> {
    let page = visit.queue().jobs(JobFilter::new().without_content().limit(1)).await?;
    Ok(page.jobs.first().map(|job| job.id).or(page.unreadable.first().copied()).map_or(0, JobId::get))
}
