//! Changes many jobs, part by part.

use axum::Form;
use maud::{Markup, html};
use serde::Deserialize;
use venturi::r#async::Queue;
use venturi::{Cursor, Error, JobFilter};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::page::Page;
use crate::pages::change::What;
use crate::part::{Part, next_part};
use crate::text::number;
use crate::visit::Visit;
use crate::which::Which;

/// Jobs that one call changes. The time of a request is looked at after each.
const AT_ONCE: u32 = 500;

#[derive(Deserialize)]
pub(crate) struct Change {
    what: What,
    newest: i64,
    asked_at: Option<u64>,
    #[serde(default)]
    children: u64,
    #[serde(default)]
    left_behind: u64,
    /// Dead jobs whose cancel is recorded.
    #[serde(default)]
    stay_dead: u64,
    #[serde(default)]
    dead_parents: u64,
    #[serde(default)]
    changed: u64,
    #[serde(default)]
    others: u64,
    #[serde(default)]
    skipped: u64,
    /// `after` says where to go on.
    #[serde(flatten)]
    which: Which,
}

pub(crate) async fn change(visit: Visit, Form(mut change): Form<Change>) -> Shown {
    let (queue, part) = (visit.queue_as_user(), Part::begin());
    let asked = format!("asked to {} all {:?}", change.what.name(), change.what.words(&change.which));
    if change.which.after.is_empty() {
        visit.note(&asked);
    }
    loop {
        let filter = change.what.filter(&change.which, change.asked_at)?.up_to(change.newest.into()).limit(AT_ONCE);
        let next = match change.go_on(&queue, filter).await {
            Ok(next) => next,
            Err(error) => return Err(Failure::from(error).with(change.stopped())),
        };
        match next {
            Some(next) => change.which.after = next.to_string(),
            None => break,
        }
        if part.is_over() {
            return Ok(change.so_far());
        }
    }
    visit.note(&format!("{asked}, which is done: {:?}", change.counts()));
    Ok(change.done())
}

impl Change {
    /// Changes the next jobs, and returns where to go on.
    async fn go_on(&mut self, queue: &Queue, filter: JobFilter) -> Result<Option<Cursor>, Error> {
        let (changed, others, skipped, next) = match self.what {
            What::Retry => {
                let done = queue.retry_all(filter).await?;
                self.children += done.children;
                self.left_behind += done.left_behind;
                self.stay_dead += done.cancelled;
                self.dead_parents += done.dead_parents;
                (done.requeued + done.ready, done.conflicts, done.skipped, done.next)
            }
            What::Requeue => {
                let done = queue.requeue_all(filter).await?;
                self.stay_dead += done.cancelled;
                (done.requeued, done.conflicts, done.skipped, done.next)
            }
            What::Run => {
                let done = queue.run_now_all(filter).await?;
                (done.ready, 0, done.skipped, done.next)
            }
            What::Replay => {
                let done = queue.replay_all(filter).await?;
                (done.ready, 0, done.skipped, done.next)
            }
            What::Cancel => {
                let done = queue.cancel_all(filter).await?;
                self.stay_dead += done.dead;
                (done.cancelled, done.requested, done.skipped, done.next)
            }
            What::SetPriority(priority) => {
                let done = queue.set_priority_all(filter, priority).await?;
                (done.changed, 0, done.skipped, done.next)
            }
            What::Delete => {
                let done = queue.delete_all(filter).await?;
                (done.deleted, 0, done.skipped, done.next)
            }
        };
        self.changed += changed;
        self.others += others;
        self.skipped += skipped;
        Ok(next)
    }

    /// The results with their numbers of jobs. The first one is always there.
    fn counts(&self) -> Vec<(u64, &'static str)> {
        let (changed, others) = match self.what {
            What::Retry if self.which.status() == "pending" => ("ready now", ""),
            What::Retry | What::Requeue => ("pending again", "in conflict with another job"),
            What::Run => ("ready now", ""),
            What::Replay => ("ready for a replay", ""),
            What::Cancel => ("cancelled", "asked to end"),
            What::Delete => ("deleted", ""),
            What::SetPriority(_) => ("got the new priority", ""),
        };
        let skipped = match self.what {
            What::Retry => "skipped, because another transaction had them or their cancelled children still run",
            _ => "skipped, because another transaction had them",
        };
        let left_behind = "children passed over, because of a cancellation or because their parent has gone on";
        let more = [
            (self.children, "more as their children"),
            (self.left_behind, left_behind),
            (self.stay_dead, "stay dead, because they were cancelled"),
            (self.dead_parents, "of their parents stay dead until you retry them, too"),
            (self.others, others),
            (self.skipped, skipped),
        ]
        .into_iter()
        .filter(|(jobs, _)| *jobs > 0);
        std::iter::once((self.changed, changed)).chain(more).collect()
    }

    fn list(&self) -> Markup {
        html! {
            ul { @for (jobs, became) in self.counts() { li { strong { (number(jobs)) } " " (became) } } }
        }
    }

    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = vec![
            ("what", self.what.name().to_owned()),
            ("newest", self.newest.to_string()),
            ("changed", self.changed.to_string()),
            ("others", self.others.to_string()),
            ("skipped", self.skipped.to_string()),
            ("children", self.children.to_string()),
            ("left_behind", self.left_behind.to_string()),
            ("stay_dead", self.stay_dead.to_string()),
            ("dead_parents", self.dead_parents.to_string()),
        ];
        fields.extend(self.asked_at.map(|at| ("asked_at", at.to_string())));
        fields
    }

    fn back(&self) -> String {
        Which { after: String::new(), ..self.which.clone() }.link("jobs")
    }

    fn so_far(&self) -> Page {
        let body = html! {
            p { "Keep this page open until all jobs are done." }
            div #part {
                (self.list())
                (next_part("post", "Continue", &self.fields(), &self.which))
            }
            p { a.action href=(self.back()) { "Stop here" } }
        };
        Page { name: "jobs", title: "Not done yet".to_owned(), refreshes: false, body }
    }

    /// The results before a failure, and a button to go on.
    fn stopped(&self) -> Markup {
        html! {
            p { "So far:" }
            (self.list())
            (next_part("post", "Continue", &self.fields(), &self.which))
        }
    }

    fn done(&self) -> Page {
        let body = html! {
            (self.list())
            p { a href=(self.back()) { "Back to the jobs" } }
        };
        Page { name: "jobs", title: "Done".to_owned(), refreshes: false, body }
    }
}
