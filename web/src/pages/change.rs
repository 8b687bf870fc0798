//! Asks before many jobs are changed, with their number.

use axum::extract::Query;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::{JobFilter, JobId, JobStatus};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::page::Page;
use crate::part::{Part, next_part};
use crate::text::number;
use crate::visit::Visit;
use crate::which::Which;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum What {
    Requeue,
    Run,
    Replay,
    Cancel,
    Delete,
}

impl What {
    pub(crate) const ALL: [Self; 5] = [Self::Requeue, Self::Run, Self::Replay, Self::Cancel, Self::Delete];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Requeue => "requeue",
            Self::Run => "run",
            Self::Replay => "replay",
            Self::Cancel => "cancel",
            Self::Delete => "delete",
        }
    }

    /// The words for a link to the question.
    pub(crate) fn short(self) -> &'static str {
        match self {
            Self::Requeue => "Requeue",
            Self::Run => "Run now",
            Self::Replay => "Replay",
            Self::Cancel => "Cancel",
            Self::Delete => "Delete",
        }
    }

    /// The words of the button below a list.
    pub(crate) fn ticked(self) -> &'static str {
        match self {
            Self::Requeue => "Requeue ticked",
            Self::Run => "Run ticked now",
            Self::Replay => "Replay ticked",
            Self::Cancel => "Cancel ticked",
            Self::Delete => "Delete ticked",
        }
    }

    fn question(self) -> (&'static str, &'static str) {
        match self {
            Self::Requeue => ("Run these jobs again?", "Requeue them"),
            Self::Run => ("Run these waiting jobs now?", "Run them now"),
            Self::Replay => ("Replay the waiting workflows among these jobs?", "Replay them"),
            Self::Cancel => ("Cancel these jobs, and ask running ones to end?", "Cancel them"),
            Self::Delete => ("Delete these jobs?", "Delete them for good"),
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
                "Delayed jobs start, too, unless the state is retrying. Workflows that sleep, or wait for a signal or children, keep waiting.",
            ),
            Self::Replay => Some(
                "Their handlers run again, with the deployed code. No sleep or timeout ends, and other jobs stay as they are.",
            ),
            Self::Requeue | Self::Cancel => None,
        }
    }

    /// The statuses of the jobs that it is about, if this one was chosen. Empty means that it does not fit.
    fn statuses(self, chosen: &str) -> Vec<JobStatus> {
        let possible: &[JobStatus] = match self {
            Self::Requeue if chosen.is_empty() => &[JobStatus::Dead],
            // A forgotten status must not delete the whole history.
            Self::Delete if chosen.is_empty() => &[],
            Self::Requeue | Self::Delete => &[JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled],
            Self::Run | Self::Replay => &[JobStatus::Pending],
            Self::Cancel => &[JobStatus::Pending, JobStatus::Claimed],
        };
        possible.iter().filter(|status| chosen.is_empty() || status.as_str() == chosen).copied().collect()
    }

    pub(crate) fn fits(self, chosen: &str) -> bool {
        !self.statuses(chosen).is_empty()
    }

    pub(crate) fn filter(self, which: &Which) -> Result<JobFilter, Failure> {
        let statuses = self.statuses(which.status());
        if statuses.is_empty() {
            return Err(Failure::of_input("This can't be done with jobs of this status. Choose another one."));
        }
        let any = Which { status: String::new(), ..which.clone() };
        Ok(statuses.into_iter().fold(any.filter()?, JobFilter::status))
    }

    /// The words for these jobs, such as `pending or claimed jobs of mail`.
    pub(crate) fn words(self, which: &Which) -> String {
        let statuses: Vec<&str> = self.statuses(which.status()).into_iter().map(JobStatus::as_str).collect();
        Which { status: statuses.join(" or "), ..which.clone() }.words()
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
    /// `after` says where to count on.
    #[serde(flatten)]
    which: Which,
}

pub(crate) async fn show(visit: Visit, Query(Asked { what, counted, newest, which }): Query<Asked>) -> Shown {
    let filter = what.filter(&which)?;
    let newest = match newest {
        Some(newest) => newest,
        None => newest_of(&visit).await?,
    };
    let (jobs, next) = count(&visit, filter.up_to(newest.into()), counted).await?;
    let all = Which { after: String::new(), ..which };
    let (question, button) = what.question();
    let fields = [("what", what.name().to_owned()), ("newest", newest.to_string())];
    let body = html! {
        div #part {
            p {
                strong { (number(jobs)) @if next.is_some() && jobs > 0 { "+" } } " jobs fit"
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
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            (which.hidden())
            @if let Some(warning) = what.warning(which) { p { (warning) } }
            p { "Jobs that are enqueued from now on are not included." }
            button.strong { (button) }
        }
    }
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
