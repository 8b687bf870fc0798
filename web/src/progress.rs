//! The progress of a job as a bar.

use maud::{Html, html};
use venturi::Progress;

use crate::text::number;

/// Without a total there is no bar, because a moving one would claim that the job still runs.
pub(crate) fn bar(progress: Progress) -> Html {
    html! {
        div.progress {
            @if progress.total > 0 {
                progress value=(progress.done.min(progress.total)) max=(progress.total) aria-label="Progress" {}
                span { (number(progress.done)) " of " (number(progress.total)) }
            } @else {
                span { (number(progress.done)) " done" }
            }
        }
    }
}
