//! The findings of the doctor.

use maud::{Html, html};
use venturi::Finding;

use crate::frame::Shown;
use crate::page::Page;
use crate::visit::Visit;

/// The evidence of these findings quotes the names and errors of users, which stay as they are.
const QUOTING_USERS: [&str; 17] = [
    "failing",
    "history_uncovered",
    "jobs_abandoned",
    "kind_paused",
    "kind_unserved",
    "lane_stopped",
    "lane_waits",
    "limits_differ",
    "long_run",
    "old_transaction",
    "prepared_transaction",
    "schedule_misleading",
    "schedule_odd",
    "schedule_skipping",
    "slots_taken",
    "standby_feedback",
    "unreadable_job",
];

pub(crate) async fn show(visit: Visit) -> Shown {
    let findings = visit.queue().doctor().await?;
    let body = html! {
        @if findings.is_empty() {
            p.notice { "Nothing is wrong." }
        }
        @for it in &findings {
            article.finding {
                h2 { span class={ "badge " (it.severity.as_str()) } { (it.severity.as_str()) } " " code { (it.code) } }
                p { @if QUOTING_USERS.contains(&it.code) { (it.evidence) } @else { (with_code(&it.evidence)) } }
                p.remedy { (remedy(it)) }
            }
        }
    };
    // It tries a notification each time, so it does not refresh by itself.
    Ok(Page { name: "doctor", title: "Doctor".to_owned(), refreshes: false, body })
}

/// The library's remedies name commands of the CLI. Where a page does the same, this links to it.
fn remedy(finding: &Finding) -> Html {
    let link = |address: &str, title: &str| html! { a href=(address) { (title) } };
    let (workers, schedules) = (link("workers", "Workers"), link("schedules", "Schedules"));
    html! {
        @match finding.code {
            "failing" => {
                (link("failures", "Failures")) " groups the jobs by their errors. When the cause is gone, retry the group there."
            }
            "history_uncovered" => {
                "A worker deletes only the jobs of its own kinds. If these should not stay forever, set a retention on their "
                "workers. For a kind that no code has any more, delete its finished jobs on the page "
                (link("jobs?status=completed", "Jobs")) "."
            }
            "jobs_abandoned" => {
                "The jobs wait until their leases end, and count for their limits meanwhile. If the process is gone, end its "
                "leases on the page " (workers) "."
            }
            "kind_paused" => {
                "To run them, resume the kind on the " (link("overview", "Overview")) ", or raise the limit or lift the "
                "cooldown on the page " (link("limits", "Limits")) "."
            }
            "lane_stopped" => {
                "The " (link("limits#lanes", "table of lanes")) " leads to each of these jobs. Retry the job. To go on without "
                "it, cancel it, or resume the lane there."
            }
            "lane_waits" => {
                "If a dead job has stopped a lane, retry that job, or resume the lane. The page " (link("limits", "Limits"))
                " shows the stopped lanes, the limits and the cooldowns."
            }
            "limits_differ" => {
                "The stricter ones hold, unless an operator has set others. This is normal during a deployment. Otherwise "
                "stop the old workers, which the page " (workers) " lists."
            }
            "long_run" => {
                "If this is unusual for its kind, the handler may hang. Inspect it, and give the kind a timeout. The page "
                (workers) " leads to the longest run of each worker."
            }
            "schedule_misleading" => { "Rewrite them in your code, or on the page " (schedules) ", which shows the next time." }
            "schedule_skipping" => {
                "The page " (schedules) " leads to the job, which says what it waits for. Cancel it to let its schedule go on."
            }
            "schedule_stopped" => {
                "Correct them on the page " (schedules) ", or start their workers. If their program is gone for good, remove "
                "them there."
            }
            "slots_taken" => {
                "Most likely all their slots are taken. The page " (workers) " shows the longest run of each. If it hangs, "
                "give its kind a timeout. Otherwise raise " code { "concurrency" } ", or start more workers."
            }
            _ => { (with_code(finding.remedy)) }
        }
    }
}

/// Shows what stands between two backticks as code. A backtick without a partner stays.
fn with_code(text: &str) -> Html {
    let pieces = Vec::from_iter(text.split('`'));
    html! {
        @for (nth, piece) in pieces.iter().enumerate() {
            @if nth % 2 == 0 { (piece) } @else if nth + 1 < pieces.len() { code { (piece) } } @else { "`" (piece) }
        }
    }
}
