//! What a run needs when its code is not the one that has written the journal: markers, and the findings of a test across versions.

use super::part::marker_note;
use super::{Part, Step, Steps, check_name};
use crate::error::Error;
use crate::handler::outcome::TaskError;
use crate::text::{self, Json};

impl Steps {
    /// Begins a call of `changed`. It takes no name, so the handler may ask again.
    pub(crate) fn begin_marker(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        self.go_on()?;
        let note = marker_note(name);
        self.state().visits.add_unordered(&note);
        Ok(self.step(&note))
    }

    /// Tells a crash test which stored steps this run has not asked for. Call it when the run completes its job.
    pub(crate) fn report_unasked(&self) {
        let Some(crasher) = &self.0.crasher else { return };
        let state = self.state();
        for step in state.past.steps().filter(|step| !state.visits.has(step)) {
            crasher.note_unasked(step);
        }
    }
}

impl Step {
    /// True if an earlier run has stored a step or a wait beyond the point where this one is now.
    pub(crate) fn was_passed(&self) -> bool {
        let state = self.steps.state();
        state.past.places.has_any_beyond(&state.visits)
    }

    /// Notes that a `first_of` names this signal or these children.
    pub(crate) fn visit(&self, name: &str) {
        self.steps.state().visits.add_unordered(name);
    }

    pub(crate) fn marker(&self, name: &str) -> Option<bool> {
        self.steps.state().past.marker(name)
    }

    /// Takes the answer of a marker that the server has had already.
    pub(crate) fn learn_marker(&self, name: &str, stored: &Json) {
        if let Some(part) = Part::decode(stored) {
            self.steps.state().past.add_own_part(name, part, stored);
        }
    }

    /// Tells a crash test if a stored value could not be decoded.
    pub(crate) fn decoded<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        if let (Err(error), Some(crasher)) = (&result, &self.steps.0.crasher) {
            crasher.note_undecodable(&text::chain(error));
        }
        result
    }
}
