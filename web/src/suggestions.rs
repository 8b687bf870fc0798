//! The kinds and lanes that the filters suggest.

use std::collections::BTreeSet;

use maud::{Html, html};
use venturi::r#async::Queue;
use venturi::{Error, JobInfo};

/// More names of one sort would only make each refresh larger.
const MOST: usize = 300;

#[derive(Clone, Default)]
pub(crate) struct Suggestions {
    pub(crate) kinds: BTreeSet<String>,
    lanes: BTreeSet<String>,
}

impl Suggestions {
    /// The kinds of the workers, and the largest lanes.
    pub(crate) async fn read(queue: &Queue) -> Result<Self, Error> {
        let kinds = queue.live_workers().await?.into_iter().flat_map(|worker| worker.kinds).map(|it| it.kind).collect();
        let lanes = queue.lanes().await?.into_iter().map(|it| it.lane).collect();
        Ok(Self { kinds, lanes })
    }

    pub(crate) fn add(&mut self, jobs: &[JobInfo]) {
        self.kinds.extend(jobs.iter().map(|job| job.kind.clone()));
        self.lanes.extend(jobs.iter().filter_map(|job| job.lane.clone()));
    }

    /// A field names one of them with `list="kinds"` or `list="lanes"`.
    pub(crate) fn lists(&self) -> Html {
        html! {
            @for (id, names) in [("kinds", &self.kinds), ("lanes", &self.lanes)] {
                datalist id=(id) { @for name in names.iter().take(MOST) { option value=(name) {} } }
            }
        }
    }
}
