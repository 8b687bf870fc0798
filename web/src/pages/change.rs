//! Asks before many jobs are changed, with their number.

use std::time::{Duration, UNIX_EPOCH};

use axum::extract::Query;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::{JobFilter, JobId, JobStatus, PendingState, Priority};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::once::token;
use crate::page::Page;
use crate::part::{Part, next_part};
use crate::state::word;
use crate::text::number;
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
            Self::Cancel => ("Cancel these jobs, and ask running ones to end?", "Cancel them"),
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

    /// The statuses of the jobs that it is about, if this one was chosen. Empty means that it does not fit.
    fn statuses(self, chosen: &str) -> Vec<JobStatus> {
        let possible: &[JobStatus] = match self {
            Self::Retry | Self::Requeue if chosen.is_empty() => &[JobStatus::Dead],
            Self::Retry => &[JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled],
            // A forgotten status must not delete the whole history.
            Self::Delete if chosen.is_empty() => &[],
            Self::Requeue | Self::Delete => &[JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled],
            Self::Run | Self::Replay | Self::SetPriority(_) => &[JobStatus::Pending],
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
            _ => !self.statuses(which.status()).is_empty(),
        }
    }

    /// A job that has run or ended after `asked_at` is left out. But a cancel and a priority are also for jobs that keep running.
    pub(crate) fn filter(self, which: &Which, asked_at: Option<u64>) -> Result<JobFilter, Failure> {
        let statuses = self.statuses(which.status());
        if statuses.is_empty() {
            return Err(Failure::of_input("This can't be done with jobs of this status. Choose another one."));
        }
        let mut filter = Which { status: String::new(), ..self.narrow(which) }.filter()?;
        let asked_at = asked_at.and_then(|micros| UNIX_EPOCH.checked_add(Duration::from_micros(micros)));
        if let Some(asked_at) = asked_at.filter(|_| !matches!(self, Self::Cancel | Self::SetPriority(_))) {
            filter = filter.unchanged_since(asked_at);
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
        let statuses: Vec<&str> = self.statuses(which.status()).into_iter().map(|it| word(it.as_str())).collect();
        Which { status: statuses.join(" or "), ..self.narrow(which) }.words()
    }
}

/// The question. While it is shown, the jobs are counted part by part.
#[derive(Deserialize)]
pub(crate) struct Asked {
    what: What,
    /// How many jobs earlier parts have counted.
    #[serde(default)]
    counted: u64,
    /// The newest job that is included. `None` means all that exist now.
    newest: Option<i64>,
    /// The time of the first part by the database's clock, in microseconds since 1970.
    asked_at: Option<u64>,
    /// `after` says where to count on.
    #[serde(flatten)]
    which: Which,
}

pub(crate) async fn show(visit: Visit, Query(Asked { what, counted, newest, asked_at, which }): Query<Asked>) -> Shown {
    let asked_at = match asked_at {
        Some(asked_at) => asked_at,
        None => time_of(&visit).await?,
    };
    let filter = what.filter(&which, Some(asked_at))?;
    let newest = match newest {
        Some(newest) => newest,
        None => newest_of(&visit).await?,
    };
    let (jobs, next) = count(&visit, filter.up_to(newest.into()), counted).await?;
    let all = Which { after: String::new(), ..which };
    let (question, button) = what.question(&all);
    let fields = [("what", what.name().to_owned()), ("newest", newest.to_string()), ("asked_at", asked_at.to_string())];
    let body = html! {
        div #part {
            p {
                strong { (number(jobs)) @if next.is_some() && jobs > 0 { "+" } }
                @if jobs == 1 && next.is_none() { " job fits" } @else { " jobs fit" }
                @if next.is_some() { " so far" } ": " (what.words(&all)) "."
            }
            @if let Some(next) = &next {
                @let on = Which { after: next.clone(), ..all.clone() };
                @let counted = [("counted", jobs.to_string())];
                (next_part("get", "Count on", &[&fields[..], &counted].concat(), &on))
            }
        }
        @if jobs == 0 && next.is_none() {
            p.empty { "There is nothing to change." }
        } @else if visit.access.user().is_some() {
            (confirm(what, button, &fields, &all))
        }
        p { a href=(all.link("jobs")) { "Back to the jobs" } }
    };
    Ok(Page { name: "jobs", title: question.to_owned(), refreshes: false, body })
}

fn confirm(what: What, button: &str, fields: &[(&str, String)], which: &Which) -> Markup {
    html! {
        form method="post" action="change" {
            (token())
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            (which.hidden())
            @if let Some(warning) = what.warning(which) { p { (warning) } }
            p { "Jobs that are enqueued or end from now on are not included." }
            button.strong { (button) }
        }
    }
}

async fn time_of(visit: &Visit) -> Result<u64, Failure> {
    let since_1970 = visit.queue().stats_up_to(1).await?.at.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(since_1970.as_micros().try_into().unwrap_or(u64::MAX))
}

async fn newest_of(visit: &Visit) -> Result<i64, Failure> {
    let page = visit.queue().jobs(JobFilter::new().without_content().limit(1)).await?;
    Ok(page.jobs.first().map(|job| job.id).or(page.unreadable.first().copied()).map_or(0, JobId::get))
}

/// Counts on for a moment. Returns the number so far, and where to go on if there may be more.
async fn count(visit: &Visit, filter: JobFilter, counted: u64) -> Result<(u64, Option<String>), Failure> {
    let (mut filter, mut jobs, part) = (filter.limit(1_000), counted, Part::of_reading());
    loop {
        let page = visit.queue().jobs(filter.clone()).await?;
        jobs += (page.jobs.len() + page.unreadable.len()) as u64;
        match page.next {
            // The first number comes at once.
            Some(next) if counted == 0 && jobs > 0 || part.is_over() => return Ok((jobs, Some(next.to_string()))),
            Some(next) => filter = filter.after(next),
            None => return Ok((jobs, None)),
        }
    }
}
