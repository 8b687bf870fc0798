//! Deletes finished jobs and shows the progress.

use std::io::{self, IsTerminal};
use std::ops::ControlFlow;

use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use venturi::blocking::Queue;
use venturi::{Cleaned, Cleanup};

use crate::answer::{Answer, answer};
use crate::args::Ages;
use crate::failure::Failure;
use crate::schemas::Schemas;

pub(crate) fn cleanup(queues: &Schemas<Queue>, ages: &Ages, as_json: bool) -> Result<u8, Failure> {
    let criteria = criteria(ages);
    if criteria == Cleanup::new() {
        return Err(Failure::Usage("no age is given; add --completed-older-than or another age".to_owned()));
    }
    let criteria = ages.kind.as_ref().map_or(criteria, |kind| criteria.kind(kind));
    // Counting takes time, so count only if the number is shown.
    let watched = io::stdin().is_terminal() || io::stderr().is_terminal();
    let count = |queue: &Queue| watched.then(|| queue.cleanup_count(criteria).ok()).flatten().map(Cleaned::total);
    let totals: Vec<Option<u64>> = queues.iter().map(|(_, queue)| count(queue)).collect();
    let all: Option<u64> = totals.iter().copied().sum();
    let how_many = all.map_or_else(|| "the".to_owned(), |total| total.to_string());
    queues.confirm(&ages.consent, &format!("Delete {how_many} finished jobs of these ages?"))?;
    let mut totals = totals.into_iter();
    queues.each(|queue| delete(queue, criteria, totals.next().flatten(), as_json))
}

fn delete(queue: &Queue, criteria: Cleanup, total: Option<u64>, as_json: bool) -> Result<Answer, Failure> {
    // It goes to standard error, and only if that is a terminal.
    let bar = total.map_or_else(ProgressBar::no_length, ProgressBar::new).with_style(style());
    let shown = bar.clone();
    let done = queue.cleanup_with(criteria, move |done: Cleaned| {
        shown.set_position(done.total());
        ControlFlow::Continue(())
    });
    bar.finish_and_clear();
    let done = done?;
    let document = || json!({ "completed": done.completed, "cancelled": done.cancelled, "dead": done.dead });
    answer(as_json, document, || {
        format!("deleted: {} completed, {} cancelled, {} dead", done.completed, done.cancelled, done.dead)
    })
}

fn criteria(ages: &Ages) -> Cleanup {
    let criteria = ages.completed_older_than.iter().fold(Cleanup::new(), |it, age| it.completed(*age));
    let criteria = ages.cancelled_older_than.as_ref().map_or(criteria, |age| criteria.cancelled(*age));
    ages.dead_older_than.as_ref().map_or(criteria, |age| criteria.dead(*age))
}

fn style() -> ProgressStyle {
    let template = "deleting [{wide_bar}] {pos}/{len}, {per_sec}, {eta} left";
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar()).progress_chars("=> ")
}
