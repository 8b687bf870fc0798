//! A choice of jobs, as forms and links carry it.

use std::time::SystemTime;

use maud::{Html, html};
use serde::{Deserialize, Deserializer};
use venturi::{JobFilter, JobId, JobStatus, PendingState};

use crate::failure::Failure;
use crate::pages::job::id_of;
use crate::state::word;
use crate::time_text::parse_instant;
use crate::typed::trimmed;

const STATUSES: [JobStatus; 5] =
    [JobStatus::Pending, JobStatus::Claimed, JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];

/// One choice for both states of a workflow that waits.
pub(crate) const WAITING_OR_SLEEPING: &str = "waiting or sleeping";

/// The running jobs whose workers are no longer live.
const ABANDONED: &str = "abandoned";

/// One choice for all states in which a job is due later. No page links to it.
const DUE_LATER: &str = "scheduled";

/// The jobs that a form or a link names. A field that was left empty means any.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, remote = "Self")]
pub(crate) struct Which {
    pub(crate) kind: String,
    pub(crate) status: String,
    /// Of pending jobs, or `abandoned`.
    pub(crate) state: String,
    pub(crate) lane: String,
    pub(crate) key: String,
    /// A part of the last note or error.
    pub(crate) note: String,
    /// The pattern of a group of failures.
    pub(crate) error: String,
    /// The number of the job whose children they are.
    pub(crate) parent: String,
    /// A time in UTC.
    pub(crate) finished_since: String,
    /// Where the page begins.
    pub(crate) after: String,
}

/// Spaces around a typed name don't count. A link to a stored name that has some says `exact`.
impl<'de> Deserialize<'de> for Which {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        struct Sent {
            #[serde(flatten, with = "Which")]
            which: Which,
            exact: Option<String>,
        }
        let Sent { mut which, exact } = Sent::deserialize(deserializer)?;
        if exact.is_none() {
            [&mut which.kind, &mut which.lane, &mut which.key].into_iter().for_each(trim);
        }
        Ok(which)
    }
}

/// A name of only spaces stays, because an empty one would choose all jobs.
pub(crate) fn trim(name: &mut String) {
    if !trimmed(name).is_empty() {
        *name = trimmed(name).to_owned();
    }
}

/// The field that keeps the spaces around these names, if there are any.
pub(crate) fn exact(names: &[&str]) -> Option<(&'static str, String)> {
    names.iter().any(|name| trimmed(name) != *name).then(|| ("exact", "on".to_owned()))
}

impl Which {
    pub(crate) fn of(kind: &str, status: Option<JobStatus>) -> Self {
        let status = status.map_or("", JobStatus::as_str).to_owned();
        Self { kind: kind.to_owned(), status, ..Self::default() }
    }

    pub(crate) fn in_state(kind: &str, state: PendingState) -> Self {
        Self { state: state.to_string(), ..Self::of(kind, None) }
    }

    pub(crate) fn abandoned(kind: &str) -> Self {
        Self { state: ABANDONED.to_owned(), ..Self::of(kind, Some(JobStatus::Claimed)) }
    }

    /// The retrying ones of these jobs.
    pub(crate) fn retrying(&self) -> Self {
        Self { state: PendingState::Retrying.to_string(), ..self.clone() }
    }

    /// The status of all these jobs, as it is stored. Empty means any.
    pub(crate) fn status(&self) -> &str {
        match self.status.as_str() {
            "" if self.state == ABANDONED => JobStatus::Claimed.as_str(),
            "" if !self.state.is_empty() => JobStatus::Pending.as_str(),
            "running" => JobStatus::Claimed.as_str(),
            status => status,
        }
    }

    pub(crate) fn has_states_of(&self, other: &Self) -> bool {
        self.status() == other.status() && self.state == other.state
    }

    /// True if a filter is on that the counts know nothing of.
    pub(crate) fn is_narrower_than_kind(&self) -> bool {
        self.fields().iter().any(|(name, _)| !["kind", "status", "state", "after"].contains(name))
    }

    pub(crate) fn children_of(parent: JobId) -> Self {
        Self { parent: parent.to_string(), ..Self::default() }
    }

    pub(crate) fn link(&self, page: &str) -> String {
        format!("{page}?{}", serde_urlencoded::to_string(self.carried()).unwrap_or_default())
    }

    pub(crate) fn filter(&self) -> Result<JobFilter, Failure> {
        let mut filter = JobFilter::new().without_content();
        if !self.status.is_empty() {
            let known = STATUSES.into_iter().find(|status| status.as_str() == self.status());
            let unknown = || Failure::of_input(format!("There is no status {:?}.", self.status));
            filter = filter.status(known.ok_or_else(unknown)?);
        }
        if self.state == WAITING_OR_SLEEPING {
            filter = filter.state(PendingState::Waiting).state(PendingState::Sleeping);
        } else if self.state == DUE_LATER {
            let later = PendingState::ALL.iter().filter(|state| **state != PendingState::Ready);
            filter = later.copied().fold(filter, JobFilter::state);
        } else if self.state == ABANDONED {
            filter = filter.abandoned();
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
        if !self.finished_since.is_empty() {
            filter = filter.finished_since(time_of(&self.finished_since)?);
        }
        Ok(if self.after.is_empty() { filter } else { filter.after(self.after.parse()?) })
    }

    /// The same choice as fields of a form.
    pub(crate) fn hidden(&self) -> Html {
        html! { @for (name, value) in self.carried() { input type="hidden" name=(name) value=(value); } }
    }

    /// The fields of a link or a form.
    pub(crate) fn carried(&self) -> Vec<(&'static str, String)> {
        let fields = self.fields().into_iter().map(|(name, value)| (name, value.clone()));
        fields.chain(exact(&[&self.kind, &self.lane, &self.key])).collect()
    }

    fn fields(&self) -> Vec<(&'static str, &String)> {
        let Self { kind, status, state, lane, key, note, error, parent, finished_since, after } = self;
        let fields = [
            ("kind", kind),
            ("status", status),
            ("state", state),
            ("lane", lane),
            ("key", key),
            ("note", note),
            ("error", error),
            ("parent", parent),
            ("finished_since", finished_since),
            ("after", after),
        ];
        fields.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }

    /// Such as `running`. Empty means any.
    pub(crate) fn state_words(&self) -> &str {
        word(if self.state.is_empty() { &self.status } else { &self.state })
    }

    /// The words for these jobs, such as `dead jobs of mail`.
    pub(crate) fn words(&self) -> String {
        let mut words = match self.state_words() {
            "" => "jobs".to_owned(),
            later if self.state == DUE_LATER => format!("jobs {later}"),
            state => format!("{state} jobs"),
        };
        for (before, text) in [
            (" of ", &self.kind),
            (" in lane ", &self.lane),
            (" with key ", &self.key),
            (" with the note ", &self.note),
            (" with the error ", &self.error),
            (" whose parent is job ", &self.parent),
            (" that have finished since ", &self.finished_since),
        ] {
            if !text.is_empty() {
                words.extend([before, text]);
            }
        }
        words
    }
}

fn time_of(text: &str) -> Result<SystemTime, Failure> {
    let wrong = |_| Failure::of_input(format!("{text:?} is no time. Write one in UTC, such as 2027-01-31 14:05:00."));
    parse_instant(text).map_err(wrong)
}
