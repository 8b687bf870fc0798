//! Which attempt a job is in, and when its next one is.

use maud::{Html, html};
use venturi::{JobInfo, JobStatus, PendingState, Timeline};

use super::last_error::is_step_retrying;
use crate::text::when;

/// A run that pauses begins no new attempt, so this counts failures and not runs.
pub(super) fn attempts(job: &JobInfo, past: &Timeline) -> Html {
    let failures = job.failure_count;
    let most = past.most_attempts;
    html! {
        @if job.pending_state == Some(PendingState::Retrying) {
            @if is_step_retrying(job) {
                strong { "a step has failed" }
            } @else {
                strong { (attempt(failures, most.filter(|most| failures < *most))) " failed" }
            }
            @if let Some(due) = job.due_time() { span { "next attempt due " (when(due)) } }
        } @else if job.status == JobStatus::Dead && failures > 0 {
            // The kind may have had other attempts when the job died.
            strong { (attempt(failures, most.filter(|most| failures == *most))) " failed" }
        } @else if job.status.is_finished() {
            @if failures > 0 { span { "after " (failures) " failed " (if failures == 1 { "attempt" } else { "attempts" }) } }
        } @else if job.run_count > 0 {
            strong { (attempt(failures.saturating_add(1), most.filter(|most| failures < *most))) }
        }
    }
}

fn attempt(nth: u32, most: Option<u32>) -> String {
    match most {
        Some(most) => format!("attempt {nth} of {most}"),
        None => format!("attempt {nth}"),
    }
}
