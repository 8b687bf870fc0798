//! The buttons that change one job.

use maud::{Html, html};
use venturi::{ChildCounts, JobInfo, JobStatus, PendingState, WaitsFor};

use crate::access::Access;
use crate::list::is_cancelled_dead;
use crate::pages::{button, question, repair};
use crate::pending;
use crate::seen::Seen;

pub(super) fn buttons(access: &Access, job: &JobInfo, children: ChildCounts) -> Html {
    let id = job.id.to_string();
    let seen = Seen::of(job).to_string();
    let action = |what: &str, text: &str| button(access, "job", &[("id", &id), ("what", what), ("seen", &seen)], text);
    let sleeps = job.waits().any(|(what, _)| what == WaitsFor::Sleep);
    let is_retrying = job.pending_state == Some(PendingState::Retrying);
    html! {
        div.actions {
            @match job.status {
                JobStatus::Pending => {
                    @if is_retrying { (action("retry", "Retry")) }
                    @else if children.dead > 0 { (action("retry", "Retry its dead children")) }
                    @if sleeps { (end_sleep(access, job)) } @else if !is_retrying { (action("run", "Run now")) }
                    @if job.waits().next().is_some() { (action("replay", "Replay")) }
                    (action("cancel", "Cancel"))
                }
                JobStatus::Claimed => { (action("cancel", "Ask it to end")) }
                JobStatus::Completed => { (question(access, "Start over", STARTING_OVER, action("requeue", "Start it over"))) }
                _ if is_cancelled_dead(job) => { (question(access, "Retry", UNDOING_A_CANCEL, action("retry", "Undo the cancel"))) }
                _ => {
                    (action("retry", "Retry"))
                    @if job.status == JobStatus::Dead { (action("cancel", "Cancel")) }
                    @if repair::is_possible(access, job) && children.dead + children.cancelled > 0 {
                        a.action href={ "repair?id=" (id) "&children=on" } { "Preview the retry…" }
                    }
                }
            }
            (pending::priorities(access, job))
            @if job.status.is_finished() { (question(access, "Delete", deleting(job), action("delete", "Delete it for good"))) }
        }
    }
}

/// It ends all sleeps of the job, of which a `join!` may have several.
fn end_sleep(access: &Access, job: &JobInfo) -> Html {
    let sleeps = job.waits().filter(|(what, _)| *what == WaitsFor::Sleep);
    let names = Vec::from_iter(sleeps.map(|(_, name)| format!("“{name}”"))).join(" and ");
    let (id, seen) = (job.id.to_string(), Seen::of(job).to_string());
    // A refresh keeps a question open while its fields stay the same. So `sleep` closes it when the next sleep begins.
    let fields = [("id", &*id), ("what", "run"), ("seen", &seen), ("sleep", &names)];
    let end = button(access, "job", &fields, &format!("End {names} now"));
    question(
        access,
        &format!("End the sleep {names}"),
        "The job goes on with its next steps. This can't be undone.",
        end,
    )
}

const UNDOING_A_CANCEL: &str = "Somebody has cancelled the job while it was dead. A retry lets it go on all the same.";

const STARTING_OVER: &str =
    "The job has completed. It would repeat all its effects, also those of its steps and transactions.";

fn deleting(job: &JobInfo) -> &'static str {
    if job.status == JobStatus::Dead && job.lane.is_some() {
        "This can't be undone. The payload and all runs go, too. If the job has stopped its lane, the lane resumes."
    } else {
        "This can't be undone. The payload and all runs go, too."
    }
}
