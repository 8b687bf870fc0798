//! What a run needs when its code is not the one that has written the journal: markers, and the findings of a test across versions.

use super::part::marker_note;
use super::{Part, RunSteps, State, Step, check_name};
use crate::error::Error;
use crate::handler::outcome::TaskError;
use crate::handler::report::{RunEnd, RunReport, Unreadable};
use crate::job::decode::DOES_NOT_FIT;
use crate::job::wait::Cause;
use crate::text::{self, Json};

impl RunSteps {
    /// Begins a call of `changed`. It takes no name, so the handler may ask again.
    pub(crate) fn begin_marker(&self, name: &str) -> Result<Step, TaskError> {
        check_name(name).map_err(TaskError::permanent)?;
        self.go_on()?;
        Ok(self.step(&marker_note(name)))
    }

    /// What the run of this report could not decode. A handler may catch such an error, and then
    /// fail for a reason of its own, which has to use an attempt. So does the work of a step.
    pub(crate) fn unreadable(&self, report: &RunReport) -> Option<Unreadable> {
        let state = self.state();
        // The work of a step may replay a nested one.
        let is_of_journal = state.has_decode_error || report.failed_step.is_none();
        match &report.end {
            RunEnd::Failed { message, .. } if is_of_journal && message.contains(DOES_NOT_FIT) => {
                Some(if state.reports_passed_signal { Unreadable::PassedSignal } else { Unreadable::NeededValue })
            }
            RunEnd::Paused { .. } => state.has_passed_signal.then_some(Unreadable::PassedSignal),
            _ => None,
        }
    }

    /// Tells a crash test which stored steps and waits this run has not asked for. Call it when the run completes its job.
    pub(crate) fn report_unasked(&self) {
        let Some(crasher) = &self.0.crasher else { return };
        let state = self.state();
        for step in state.past.positions.names().filter(|name| !state.visits.contains(*name)) {
            crasher.note_unasked(step);
        }
    }
}

impl State {
    /// True if the run has come to this position, or has left a step around it.
    fn has_reached(&self, position: &str) -> bool {
        let has_ended = |step: &String| self.visits.contains(step) && !self.admission.is_running(step);
        self.visits.contains(position) || self.past.positions.around(position).any(has_ended)
    }

    fn furthest_position(&self) -> Option<(&str, usize)> {
        self.past.positions.furthest(|position| self.has_reached(position))
    }
}

impl Step {
    /// True if an earlier run has stored a step or a wait beyond the point where this one is now.
    pub(crate) fn was_passed(&self, may_have_skipped: bool) -> bool {
        let state = self.steps.state();
        let positions = &state.past.positions;
        // A round may end with a sleep behind its checkpoint. That has no effect which the job would repeat.
        let counts = |position: &str| {
            !may_have_skipped || state.has_reached(position) || state.past.deadline(Cause::Sleep, position).is_none()
        };
        positions.has_any_beyond(counts, |position| {
            state.has_reached(position) || may_have_skipped && positions.is_carried(position)
        })
    }

    /// True if such a position was stored after the entry with this number.
    pub(crate) fn was_passed_after(&self, entry: usize) -> bool {
        let state = self.steps.state();
        state.furthest_position().is_some_and(|(_, furthest)| furthest > entry)
    }

    /// Call it before the run stores a position. If the journal has positions that the run has not
    /// come to, it stores that they are ahead.
    ///
    /// It doesn't wait for the answer, because the handler's transaction may hold the last connection of a pooler.
    pub(crate) fn look_ahead(&self) {
        let mut state = self.steps.state();
        if std::mem::replace(&mut state.has_looked_ahead, true) {
            return;
        }
        let Some(position) = state.furthest_position().map(|(name, _)| name.to_owned()) else { return };
        let is_new = state.past.positions.add_ahead(position.clone());
        drop(state);
        if let Some(Ok(entry)) = is_new.then(|| self.part(&position, Part::Ahead)) {
            drop(self.store(entry));
        }
    }

    /// Notes that the run has come to this step or wait, or to a signal or children of a `first_of`.
    pub(crate) fn visit(&self, name: &str) {
        let outer = self.steps.step_at_work();
        let mut state = self.steps.state();
        if state.visits.insert(name.to_owned()) {
            state.carried.visit(name);
        }
        let outer = outer.filter(|_| state.past.positions.around(name).next().is_none());
        drop(state);
        if let Some(Ok(entry)) = outer.map(|outer| self.part(name, Part::Within(outer.to_string()))) {
            // As in `look_ahead`, it doesn't wait for the answer.
            drop(self.store(entry));
        }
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

    /// Notes it, also for a crash test, if a stored value could not be decoded.
    pub(crate) fn decoded<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        if result.is_err() {
            self.steps.state().has_decode_error = true;
        }
        if let (Err(error), Some(crasher)) = (&result, &self.steps.0.crasher) {
            crasher.note_undecodable(&text::chain(error));
        }
        result
    }

    /// A wait has passed over signals that it can't decode. `is_new` if no run has done so before.
    pub(crate) fn note_passed_signal(&self, is_new: bool) {
        let mut state = self.steps.state();
        state.has_passed_signal = true;
        state.reports_passed_signal |= is_new;
    }
}
