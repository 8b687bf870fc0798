//! Changes many jobs part by part, and shows what has become of them.

use axum::Form;
use axum::response::Redirect;
use maud::{Html, html};
use serde::{Deserialize, Serialize};
use venturi::{Cursor, JobFilter};

use crate::confirmed::{Run, Step, Work, begin, fields_of, take_step};
use crate::failure::Failure;
use crate::fitting::{Fitting, Search};
use crate::frame::Shown;
use crate::page::Page;
use crate::pages::change::{What, time_of};
use crate::pages::confirmed::{body, has_lower_bounds, jobs_left, title, watch};
use crate::text::number;
use crate::visit::Visit;
use crate::which::Which;

/// Jobs that one part changes.
const AT_ONCE: u32 = 500;

#[derive(Deserialize)]
pub(crate) struct Sent {
    what: What,
    token: Option<String>,
    newest: Option<i64>,
    asked_at: Option<u64>,
    named: Option<u64>,
    /// These two come from the page of a change that has begun.
    run: Option<String>,
    step: Option<Step>,
    #[serde(flatten)]
    which: Which,
}

pub(crate) async fn change(visit: Visit, Form(sent): Form<Sent>) -> Result<Redirect, Failure> {
    let change = Change::new(sent.what, &sent.which)?;
    if let Some((run, step)) = sent.run.zip(sent.step) {
        return take_step(visit, change, &run, step).await;
    }
    let incomplete = || Failure::of_input("This form does not say which job is the newest. Open its page again.");
    let newest = sent.newest.ok_or_else(incomplete)?;
    let asked_at = match sent.asked_at {
        Some(asked_at) => asked_at,
        None => time_of(&visit).await?,
    };
    let progress = Progress { newest, asked_at, named: sent.named, ..Progress::default() };
    begin(visit, change, sent.token.as_deref(), progress).await
}

pub(crate) struct Change {
    pub(crate) what: What,
    pub(crate) which: Which,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    newest: i64,
    asked_at: u64,
    /// The number in the question, if its count had ended.
    named: Option<u64>,
    after: Option<Cursor>,
    // These six are about the jobs that the question has named.
    changed: u64,
    requested: u64,
    /// Dead jobs whose cancel is recorded.
    marked: u64,
    conflicts: u64,
    expired: u64,
    skipped: u64,
    // These are about other jobs.
    children: u64,
    requested_children: u64,
    marked_children: u64,
    left_behind: u64,
    cancelled_before: u64,
    dead_parents: u64,
}

impl Work for Change {
    type Progress = Progress;
    const PAGE: &'static str = "change";

    fn fields(&self) -> Vec<(&'static str, String)> {
        [vec![("what", self.what.name().to_owned())], self.which.carried()].concat()
    }

    fn words(&self) -> String {
        format!("{} all {:?}", self.what.name(), self.what.words(&self.which))
    }

    fn summary(&self, progress: &Progress) -> String {
        format!("{:?}", [self.of_named(progress), self.of_others(progress)].concat())
    }

    async fn next_part(&self, visit: &Visit, it: &mut Progress) -> Result<bool, Failure> {
        let queue = visit.queue_as_user();
        let filter = self.filter(it.newest, it.asked_at)?.limit(AT_ONCE);
        let filter = it.after.into_iter().fold(filter, JobFilter::after);
        let (changed, skipped, next) = match self.what {
            What::Retry => {
                let done = queue.retry_all(filter).await?;
                it.conflicts += done.conflicts;
                it.expired += done.expired;
                it.children += done.children;
                it.left_behind += done.left_behind;
                it.cancelled_before += done.cancelled;
                it.dead_parents += done.dead_parents;
                (done.requeued + done.ready, done.skipped, done.next)
            }
            What::Requeue => {
                let done = queue.requeue_all(filter).await?;
                it.conflicts += done.conflicts;
                it.expired += done.expired;
                it.cancelled_before += done.cancelled;
                (done.requeued, done.skipped, done.next)
            }
            What::Run | What::Replay => {
                let is_run = self.what == What::Run;
                let done = if is_run { queue.run_now_all(filter).await? } else { queue.replay_all(filter).await? };
                it.expired += done.expired;
                (done.ready, done.skipped, done.next)
            }
            What::Cancel => {
                let done = queue.cancel_all(filter).await?;
                it.requested += done.requested.saturating_sub(done.requested_children);
                it.marked += done.dead;
                it.children += done.cancelled_children;
                it.requested_children += done.requested_children;
                it.marked_children += done.dead_children;
                (done.cancelled.saturating_sub(done.cancelled_children), done.skipped, done.next)
            }
            What::SetPriority(priority) => {
                queue.set_priority_all(filter, priority).await.map(|done| (done.changed, done.skipped, done.next))?
            }
            What::Delete => queue.delete_all(filter).await.map(|done| (done.deleted, done.skipped, done.next))?,
        };
        it.changed += changed;
        it.skipped += skipped;
        it.after = next;
        Ok(next.is_none())
    }
}

impl Change {
    /// Refuses a choice of jobs that makes no sense for this action.
    pub(crate) fn new(what: What, which: &Which) -> Result<Self, Failure> {
        let which = Which { after: String::new(), ..which.clone() };
        what.filter(&which, None).map(|_| Self { what, which })
    }

    pub(crate) fn filter(&self, newest: i64, asked_at: u64) -> Result<JobFilter, Failure> {
        Ok(self.what.filter(&self.which, Some(asked_at))?.up_to(newest.into()))
    }

    /// The page of a confirmed change. If it has halted, it counts the jobs that are left.
    pub(crate) async fn show(&self, visit: &Visit, id: &str, so_far: Fitting, after: &str) -> Shown {
        let run = watch(visit, self, id).await?;
        let Progress { newest, asked_at, conflicts, expired, skipped, .. } = run.record.progress;
        let mut left = html! {};
        if run.has_halted() {
            let found = Search { change: self, newest, asked_at, only_left: true }.count(visit, so_far, after).await?;
            left = html! {
                p {
                    (jobs_left(found.jobs, found.is_complete()))
                    @if conflicts + expired + skipped > 0 { ", with those that were in conflict, expired or skipped" } "."
                }
                (found.rest(&fields_of(self, id)))
            };
        }
        let is_partial = run.is_done() && skipped > 0;
        let body = html! {
            p { strong { (self.what.short()) ":" } " " (self.what.words(&self.which)) "." }
            (body(visit, self, &run, self.numbers(&run), left))
            @if is_partial || run.is_done() && run.record.progress.unaccounted() > 0 {
                p { a href={ (self.which.link("change")) "&what=" (self.what.name()) } { "Count the jobs that fit now" } }
            }
            p { a href=(self.which.link("jobs")) { "Back to the jobs" } }
        };
        let title = title(&run).unwrap_or(if is_partial { "Done in part" } else { "Done" });
        Ok(Page { name: "jobs", title: title.to_owned(), refreshes: false, body })
    }

    fn numbers(&self, run: &Run<Progress>) -> Html {
        let progress = &run.record.progress;
        let may_be_more = has_lower_bounds::<Self>(run);
        let items = |counts: Vec<(u64, &str)>, may_be_more: bool| {
            let bound = if may_be_more { "At least " } else { "" };
            html! { @for (jobs, became) in counts { li { (bound) strong { (number(jobs)) } " " (became) } } }
        };
        let unaccounted = if run.record.has_gap {
            "changed just before the interruption, or by somebody else"
        } else {
            "left alone, because they had changed since the question, as when a worker or a colleague was faster"
        };
        let others = self.of_others(progress);
        html! {
            @if let Some(total) = progress.named.filter(|_| run.is_under_way) {
                (crate::progress::bar(venturi::Progress { done: progress.accounted().min(total), total }))
            }
            ul {
                (items(self.of_named(progress), may_be_more && progress.named != Some(progress.accounted())))
                @if run.is_done() && progress.unaccounted() > 0 {
                    li { strong { (number(progress.unaccounted())) } " " (unaccounted) }
                }
            }
            @if !others.is_empty() { p { "Apart from these:" } ul { (items(others, may_be_more)) } }
        }
    }

    /// What has become of the jobs that the question has named. It has at least one entry.
    fn of_named(&self, it: &Progress) -> Vec<(u64, &'static str)> {
        let changed = match self.what {
            What::Retry if self.which.status() == "pending" => "ready now",
            What::Retry | What::Requeue => "pending again",
            What::Run => "ready now",
            What::Replay => "ready for a replay",
            What::Cancel => "cancelled",
            What::Delete => "deleted",
            What::SetPriority(_) => "got the new priority",
        };
        let skipped = match self.what {
            What::Retry => "skipped, because another transaction had them or their cancelled children still run",
            _ => "skipped, because another transaction had them",
        };
        let mut counts = vec![
            (it.changed, changed),
            (it.requested, "asked to end"),
            (it.marked, "marked as cancelled, and still dead"),
            (it.conflicts, "in conflict with another job"),
            (it.expired, "left as they are, because they have expired"),
            (it.skipped, skipped),
        ];
        counts.retain(|(jobs, _)| *jobs > 0);
        if counts.is_empty() { vec![(0, changed)] } else { counts }
    }

    fn of_others(&self, it: &Progress) -> Vec<(u64, &'static str)> {
        let children = if self.what == What::Cancel { "of their children cancelled" } else { "more as their children" };
        let mut counts = vec![
            (it.children, children),
            (it.requested_children, "of their children asked to end"),
            (it.marked_children, "of their children marked as cancelled, and still dead"),
            (it.left_behind, "children passed over, because of a cancellation or because their parent has gone on"),
            (it.cancelled_before, "stay dead, because they were cancelled"),
            (it.dead_parents, "of their parents stay dead until you retry them, too"),
        ];
        counts.retain(|(jobs, _)| *jobs > 0);
        counts
    }
}

impl Progress {
    fn accounted(&self) -> u64 {
        self.changed + self.requested + self.marked + self.conflicts + self.expired + self.skipped
    }

    /// The jobs that the question has named, and that no part has counted.
    fn unaccounted(&self) -> u64 {
        self.named.unwrap_or_default().saturating_sub(self.accounted())
    }
}
