//! A choice of jobs, as forms and links carry it.

use maud::{Markup, html};
use serde::Deserialize;
use venturi::{JobFilter, JobId, JobStatus, PendingState};

use crate::failure::Failure;
use crate::pages::job::id_of;

pub(crate) const STATUSES: [JobStatus; 5] =
    [JobStatus::Pending, JobStatus::Claimed, JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];

/// One choice for both states of a workflow that waits.
pub(crate) const WAITING_OR_SLEEPING: &str = "waiting or sleeping";

/// One choice for all states in which a job is due later.
pub(crate) const SCHEDULED: &str = "scheduled";

/// The jobs that a form or a link names. A field that was left empty means any.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Which {
    pub(crate) kind: String,
    pub(crate) status: String,
    /// Of pending jobs.
    pub(crate) state: String,
    pub(crate) lane: String,
    pub(crate) key: String,
    /// A part of the last note or error.
    pub(crate) note: String,
    /// The pattern of a group of failures.
    pub(crate) error: String,
    /// The number of the job whose children they are.
    pub(crate) parent: String,
    /// Where the page begins.
    pub(crate) after: String,
}

impl Which {
    pub(crate) fn of(kind: &str, status: Option<JobStatus>) -> Self {
        let status = status.map_or("", JobStatus::as_str).to_owned();
        Self { kind: kind.to_owned(), status, ..Self::default() }
    }

    pub(crate) fn in_state(kind: &str, state: PendingState) -> Self {
        Self { state: state.to_string(), ..Self::of(kind, None) }
    }

    pub(crate) fn waiting_workflows(kind: &str) -> Self {
        Self { state: WAITING_OR_SLEEPING.to_owned(), ..Self::of(kind, None) }
    }

    pub(crate) fn scheduled(kind: &str) -> Self {
        Self { state: SCHEDULED.to_owned(), ..Self::of(kind, None) }
    }

    /// The status of all these jobs. Empty means any.
    pub(crate) fn status(&self) -> &str {
        if self.status.is_empty() && !self.state.is_empty() { JobStatus::Pending.as_str() } else { &self.status }
    }

    pub(crate) fn children_of(parent: JobId) -> Self {
        Self { parent: parent.to_string(), ..Self::default() }
    }

    pub(crate) fn link(&self, page: &str) -> String {
        format!("{page}?{}", serde_urlencoded::to_string(self.fields()).unwrap_or_default())
    }

    pub(crate) fn filter(&self) -> Result<JobFilter, Failure> {
        let mut filter = JobFilter::new().without_content();
        if !self.status.is_empty() {
            let known = STATUSES.into_iter().find(|status| status.as_str() == self.status);
            let unknown = || Failure::of_input(format!("There is no status {:?}.", self.status));
            filter = filter.status(known.ok_or_else(unknown)?);
        }
        if self.state == WAITING_OR_SLEEPING {
            filter = filter.state(PendingState::Waiting).state(PendingState::Sleeping);
        } else if self.state == SCHEDULED {
            let later = PendingState::ALL.iter().filter(|state| **state != PendingState::Ready);
            filter = later.copied().fold(filter, JobFilter::state);
        } else if !self.state.is_empty() {
            filter = filter.state(self.state.parse()?);
        }
        if !self.error.is_empty() {
            filter = filter.error(&self.error);
        }
        if !self.kind.is_empty() {
            filter = filter.kind(&self.kind);
        }
        if !self.lane.is_empty() {
            filter = filter.lane(&self.lane);
        }
        if !self.key.is_empty() {
            filter = filter.key(&self.key);
        }
        if !self.note.is_empty() {
            filter = filter.note(&self.note);
        }
        if !self.parent.is_empty() {
            filter = filter.parent(id_of(&self.parent)?);
        }
        Ok(if self.after.is_empty() { filter } else { filter.after(self.after.parse()?) })
    }

    /// The same choice as fields of a form.
    pub(crate) fn hidden(&self) -> Markup {
        html! { @for (name, value) in self.fields() { input type="hidden" name=(name) value=(value); } }
    }

    fn fields(&self) -> Vec<(&'static str, &String)> {
        let Self { kind, status, state, lane, key, note, error, parent, after } = self;
        let fields = [
            ("kind", kind),
            ("status", status),
            ("state", state),
            ("lane", lane),
            ("key", key),
            ("note", note),
            ("error", error),
            ("parent", parent),
            ("after", after),
        ];
        fields.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }

    /// The words for these jobs, such as `dead jobs of mail`.
    pub(crate) fn words(&self) -> String {
        let status = if self.state.is_empty() { &self.status } else { &self.state };
        let status = if status.is_empty() { String::new() } else { format!("{status} ") };
        let part = |before: &str, text: &str| if text.is_empty() { String::new() } else { format!("{before}{text}") };
        let (kind, lane) = (part(" of ", &self.kind), part(" in lane ", &self.lane));
        let (key, note) = (part(" with key ", &self.key), part(" with the note ", &self.note));
        let (error, parent) = (part(" with the error ", &self.error), part(" whose parent is job ", &self.parent));
        format!("{status}jobs{kind}{lane}{key}{note}{error}{parent}")
    }
}
