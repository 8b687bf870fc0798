//! Counts the jobs for the question before a change of many, part by part, and shows the numbers.

use std::time::UNIX_EPOCH;

use maud::{Html, html};
use serde::Deserialize;
use venturi::Cursor;
use venturi::internal::{BulkReach, reached};

use crate::bulk::Change;
use crate::failure::Failure;
use crate::pages::change::instant_of;
use crate::part::{Part, next_part};
use crate::text::number;
use crate::visit::Visit;

/// The numbers so far. The address of the next part carries them.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Fitting {
    #[serde(rename = "counted")]
    pub(crate) jobs: u64,
    /// They come back with these jobs.
    children: u64,
    /// They match, but a cancel keeps them from coming back.
    cancelled: u64,
    #[serde(skip)]
    next: Option<Cursor>,
}

pub(crate) struct Search<'a> {
    pub(crate) change: &'a Change,
    pub(crate) newest: i64,
    pub(crate) asked_at: u64,
    /// The change has begun, so the running jobs that it has asked to end don't count.
    pub(crate) only_left: bool,
}

impl Search<'_> {
    /// Counts on for a moment, from the cursor `after`.
    pub(crate) async fn count(&self, visit: &Visit, mut found: Fitting, after: &str) -> Result<Fitting, Failure> {
        let filter = self.change.filter(self.newest, self.asked_at)?;
        let asked_at = instant_of(self.asked_at).unwrap_or(UNIX_EPOCH);
        let mut reach = BulkReach::new(self.change.what.change(), filter, asked_at).has_begun(self.only_left);
        let (part, is_first) = (Part::of_reading(), found.jobs == 0);
        found.next = if after.is_empty() { None } else { Some(after.parse()?) };
        loop {
            let page = reached(visit.queue(), &mut reach, found.next).await?;
            // The numbers so far come from the address, so they may be anything.
            found.jobs = found.jobs.saturating_add(page.jobs.len() as u64);
            found.children = found.children.saturating_add(page.children);
            found.cancelled = found.cancelled.saturating_add(page.cancelled);
            found.next = page.next;
            // The first number comes at once.
            if found.is_complete() || is_first && found.jobs > 0 || part.is_over() {
                return Ok(found);
            }
        }
    }
}

impl Fitting {
    pub(crate) fn is_complete(&self) -> bool {
        self.next.is_none()
    }

    /// Such as `12 jobs fit`.
    pub(crate) fn number(&self) -> Html {
        html! {
            strong { (number(self.jobs)) @if !self.is_complete() && self.jobs > 0 { "+" } }
            @if self.jobs == 1 && self.is_complete() { " job fits" } @else { " jobs fit" }
        }
    }

    /// The jobs that are counted apart, and the form that counts on.
    pub(crate) fn rest(&self, fields: &[(&'static str, String)]) -> Html {
        let apart = [
            (self.children, "more as their children"),
            (self.cancelled, "more stay as they are, because they or their parents were cancelled"),
        ];
        let numbers = [("counted", self.jobs), ("children", self.children), ("cancelled", self.cancelled)];
        let numbers = numbers.map(|(name, jobs)| (name, jobs.to_string()));
        html! {
            @for (jobs, words) in apart { @if jobs > 0 { p { strong { (number(jobs)) } " " (words) "." } } }
            @if let Some(next) = self.next {
                (next_part("change", "Count on", &[fields, &numbers, &[("after", next.to_string())]].concat()))
            }
        }
    }
}
