//! A choice of jobs, as forms and links carry it.

use maud::{Markup, html};
use serde::{Deserialize, Serialize};
use venturi::{JobFilter, JobId, JobStatus};

use crate::failure::Failure;
use crate::pages::job::id_of;

pub(crate) const STATUSES: [JobStatus; 5] =
    [JobStatus::Pending, JobStatus::Claimed, JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];

/// The jobs that a form or a link names. A field that was left empty means any.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Which {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) kind: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) status: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) lane: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) key: String,
    /// A part of the last note or error.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) note: String,
    /// The number of the job whose children they are.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) parent: String,
    /// Where the page begins.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) after: String,
}

impl Which {
    pub(crate) fn of(kind: &str, status: Option<JobStatus>) -> Self {
        let status = status.map_or("", JobStatus::as_str).to_owned();
        Self { kind: kind.to_owned(), status, ..Self::default() }
    }

    pub(crate) fn children_of(parent: JobId) -> Self {
        Self { parent: parent.to_string(), ..Self::default() }
    }

    pub(crate) fn link(&self, page: &str) -> String {
        format!("{page}?{}", serde_urlencoded::to_string(self).unwrap_or_default())
    }

    pub(crate) fn filter(&self) -> Result<JobFilter, Failure> {
        let mut filter = JobFilter::new().without_content();
        if !self.status.is_empty() {
            let known = STATUSES.into_iter().find(|status| status.as_str() == self.status);
            let unknown = || Failure::of_input(format!("There is no status {:?}.", self.status));
            filter = filter.status(known.ok_or_else(unknown)?);
        }
        if !self.kind.is_empty() {
            filter = filter.kind(&self.kind);
        }
        if !self.lane.is_empty() {
            filter = filter.lane(&self.lane);
        }
        if !self.key.is_empty() {
            filter = filter.dedup_key(&self.key);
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
        let Self { kind, status, lane, key, note, parent, after } = self;
        let fields = [
            ("kind", kind),
            ("status", status),
            ("lane", lane),
            ("key", key),
            ("note", note),
            ("parent", parent),
            ("after", after),
        ];
        html! {
            @for (name, value) in fields {
                @if !value.is_empty() { input type="hidden" name=(name) value=(value); }
            }
        }
    }

    /// The words for these jobs, such as `dead jobs of mail`.
    pub(crate) fn words(&self) -> String {
        let status = if self.status.is_empty() { String::new() } else { format!("{} ", self.status) };
        let part = |before: &str, text: &str| if text.is_empty() { String::new() } else { format!("{before}{text}") };
        let (kind, lane) = (part(" of ", &self.kind), part(" in lane ", &self.lane));
        let (key, note) = (part(" with key ", &self.key), part(" with the note ", &self.note));
        let parent = part(" whose parent is job ", &self.parent);
        format!("{status}jobs{kind}{lane}{key}{note}{parent}")
    }
}
