//! The tabs of the page Jobs: one for each state, with its number of jobs.

use maud::{Html, html};
use venturi::JobStatus;

use crate::counts::{Count, Counts};
use crate::state::State;
use crate::which::Which;

struct Tab {
    title: String,
    meaning: Option<&'static str>,
    /// Only its status and its state count.
    jobs: Which,
    count: Option<Count>,
    /// The class that colours its number.
    alarm: Option<&'static str>,
}

/// Each tab keeps the other filters of `which`.
pub(crate) fn tabs(which: &Which, counts: Option<&Counts>) -> Html {
    let kind = Some(which.kind.as_str()).filter(|kind| !kind.is_empty());
    let mut tabs = vec![Tab::plain("All", Which::default()), Tab::pending(kind, counts)];
    tabs.extend(State::ALL.map(|state| Tab::of(state, kind, counts)));
    // A healthy queue has none, so it needs no tab for them.
    tabs.extend(Some(Tab::abandoned(kind, counts)).filter(|tab| tab.alarm.is_some() || tab.jobs.has_states_of(which)));
    // An address may name states for which there is no tab.
    if !tabs.iter().any(|tab| tab.jobs.has_states_of(which)) {
        tabs.push(Tab::plain(which.state_words(), which.clone()));
    }
    html! {
        nav.tabs aria-label="States" { @for tab in &tabs { (tab.link(which)) } }
        @if counts.is_some() && which.is_narrower_than_kind() {
            p.small.covers { "The tabs count all " (Which::of(&which.kind, None).words()) ", also those that the filters leave out." }
        }
    }
}

impl Tab {
    fn plain(title: &str, jobs: Which) -> Self {
        Self { title: title.to_owned(), meaning: None, jobs, count: None, alarm: None }
    }

    fn pending(kind: Option<&str>, counts: Option<&Counts>) -> Self {
        Self {
            meaning: Some("The ready, scheduled, waiting and retrying jobs together"),
            count: counts.map(|counts| counts.pending(kind)),
            ..Self::plain("Pending", Which::of("", Some(JobStatus::Pending)))
        }
    }

    fn abandoned(kind: Option<&str>, counts: Option<&Counts>) -> Self {
        let count = counts.map(|counts| counts.abandoned(kind));
        Self {
            meaning: Some("The running jobs whose workers are no longer live"),
            count,
            alarm: count.is_some_and(|count| count.jobs > 0).then_some("bad"),
            ..Self::plain("Abandoned", Which::abandoned(""))
        }
    }

    fn of(state: State, kind: Option<&str>, counts: Option<&Counts>) -> Self {
        let count = counts.and_then(|counts| counts.of(kind, state));
        let alarm = count.and_then(|count| count.alarm(state));
        Self { meaning: Some(state.meaning()), count, alarm, ..Self::plain(state.title(), state.jobs("")) }
    }

    fn link(&self, which: &Which) -> Html {
        let Which { status, state, .. } = self.jobs.clone();
        let jobs = Which { status, state, after: String::new(), ..which.clone() };
        html! {
            a href=(jobs.link("jobs")) title=[self.meaning] aria-current=[self.jobs.has_states_of(which).then_some("true")] {
                span { (self.title) }
                @if let Some(count) = self.count { " " data class=[self.alarm] value=(count.jobs) { (count) } }
            }
        }
    }
}
