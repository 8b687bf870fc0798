//! What the pages of all confirmed changes share: their state, and the buttons to stop and go on.

use std::time::Duration;

use async_io::Timer;
use maud::{Html, html};

use crate::confirmed::{End, Run, Work, fields_of, link, newest, read};
use crate::failure::Failure;
use crate::part::{hidden, next_part};
use crate::text::{number, when};
use crate::visit::Visit;

/// The pauses between the polls of one request, in milliseconds.
const PAUSES: [u64; 5] = [20, 40, 80, 160, 300];

/// Waits a moment for the end. So a small change shows its result at once, and the script, which
/// asks again without a pause, does so less than twice a second.
pub(crate) async fn watch<W: Work>(visit: &Visit, work: &W, id: &str) -> Result<Run<W::Progress>, Failure> {
    let mut run = read(visit, work, id).await?;
    for pause in PAUSES {
        if !run.is_under_way {
            break;
        }
        Timer::after(Duration::from_millis(pause)).await;
        run = read(visit, work, id).await?;
    }
    // Another process may have made the change.
    visit.forget_counts();
    Ok(run)
}

/// `None` means that the change is done, so that its result gives the title.
pub(crate) fn title<P>(run: &Run<P>) -> Option<&'static str> {
    match run.record.end {
        Some(End::Done) => None,
        _ if run.is_under_way && run.is_stopping => Some("Stopping"),
        _ if run.is_under_way => Some("In progress"),
        Some(End::Stopped) => Some("Stopped"),
        Some(End::Failed(_)) | None => Some("Interrupted"),
    }
}

/// True if the page has to say "at least".
pub(crate) fn has_lower_bounds<W: Work>(run: &Run<W::Progress>) -> bool {
    run.record.has_gap || run.has_halted() && run.record.may_lack_jobs()
}

pub(crate) fn jobs_left(jobs: u64, are_all_counted: bool) -> Html {
    html! {
        @match (jobs, are_all_counted) {
            (0, false) => "Counting the jobs that are left",
            (1, true) => { strong { "1" } " job is left" },
            _ => { strong { (number(jobs)) @if !are_all_counted { "+" } } " jobs are left" },
        }
    }
}

/// `left` counts the jobs that are left, if the change has halted.
pub(crate) fn body<W: Work>(visit: &Visit, work: &W, run: &Run<W::Progress>, numbers: Html, left: Html) -> Html {
    let fields = fields_of(work, &run.id);
    let button = |step: &str, text: &str| {
        html! {
            @if visit.access.user().is_some() {
                form method="post" action=(W::PAGE) {
                    (hidden(&fields))
                    input type="hidden" name="step" value=(step);
                    p { button.strong[step != "stop"] { (text) } }
                }
            }
        }
    };
    html! {
        p.small { "Confirmed by " (run.record.user) ", " (when(run.confirmed_at)) "." }
        @if run.is_done() {
            (numbers)
        } @else if run.is_under_way {
            @if run.is_stopping {
                p { "The change is stopping. It first finishes the part that it has begun." }
            } @else {
                p { "You can close this page. The change goes on without it." }
                // What follows changes its height, and would move the button away from a click.
                (button("stop", "Stop"))
            }
            div #part {
                @if let Some(End::Failed(cause)) = &run.record.end {
                    @if !run.is_stopping { p.failure { "It tries again after an error: " (cause) } }
                }
                (numbers)
                (next_part(W::PAGE, "Refresh", &fields))
            }
        } @else {
            @match &run.record.end {
                Some(End::Failed(cause)) => p.failure role="alert" { "An error has interrupted this change: " (cause) },
                Some(_) => {},
                None => p.failure role="alert" { "The dashboard that worked on this change has ended, or has lost the database." },
            }
            (numbers)
            div #part { (left) }
            (button("go_on", "Go on"))
        }
    }
}

/// For a question. It leads a colleague, or somebody who has closed the tab, to the last such
/// change.
pub(crate) async fn earlier(visit: &Visit, work: &impl Work) -> Html {
    // The database user of a dashboard that only looks may not read it, and can still count jobs.
    let Ok(Some(run)) = newest(visit, work).await else { return html! {} };
    let (state, words) = match (run.is_done(), run.is_under_way) {
        (true, _) => ("That one is done.", "See its result"),
        (_, true) => ("It is in progress.", "See its progress"),
        _ => ("It has not been finished.", "See what is left"),
    };
    let class = if run.has_halted() {
        "failure"
    } else if run.is_done() {
        "small"
    } else {
        "notice"
    };
    html! {
        p #earlier class=(class) data-goes-on[run.is_under_way && !run.is_stopping] {
            (run.record.user) " confirmed the same change " (when(run.confirmed_at)) ". " (state) " "
            a href=(link(work, &run.id)) { (words) }
        }
    }
}
