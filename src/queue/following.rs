//! What a caller that follows a job has seen, and what is new to it. It waits together with the callers in `waiting.rs`.

use crate::job::ended::Ended;
use crate::job::id::JobId;
use crate::job::output::{OutputCursor, Progress};
use crate::queue::queries::ends::{Ends, JobEnd};
use crate::queue::queries::output::OutputPage;
use crate::text::Json;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Followed {
    pub(crate) cursor: OutputCursor,
    pub(crate) progress: Option<Progress>,
    /// As in [`Ends::created_at`].
    pub(crate) created_at: Option<f64>,
    /// Its last answer had all that was stored.
    pub(crate) has_caught_up: bool,
}

#[derive(Debug, Default)]
pub(crate) struct JobEvents {
    pub(crate) page: OutputPage,
    pub(crate) created_at: Option<f64>,
    /// Only with the last page.
    pub(crate) end: Option<Ended<Option<Json>>>,
    /// In place of the end, if the job has continued as a new one.
    pub(crate) successor: Option<JobId>,
}

impl Followed {
    /// `None` means that the caller goes on waiting.
    pub(super) fn events(&self, job: i64, page: &OutputPage, ends: &Ends) -> Option<JobEvents> {
        let (end, successor, has_more) = match ends.ended.get(&job) {
            Some(JobEnd::Known(end)) if !page.has_more => (Some(end.clone()), None, false),
            Some(JobEnd::Continued { successor, .. }) if !page.has_more => (None, Some(*successor), false),
            Some(_) => (None, None, true),
            None => (None, None, page.has_more),
        };
        let is_new =
            end.is_some() || successor.is_some() || has_more || !page.rows.is_empty() || page.progress != self.progress;
        is_new.then(|| JobEvents {
            page: OutputPage { has_more, ..page.clone() },
            created_at: ends.created_at.get(&job).copied(),
            end,
            successor,
        })
    }
}
