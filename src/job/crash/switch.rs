//! The change of versions in a crash test.

use std::collections::BTreeSet;
use std::fmt;

use parking_lot::Mutex;

/// The change from the old version of the handlers to the new one, and what the new one could not do.
#[derive(Default)]
pub(crate) struct Switch {
    state: Mutex<SwitchState>,
}

#[derive(Default)]
struct SwitchState {
    is_done: bool,
    stop_old_worker: Option<Box<dyn FnOnce() + Send>>,
    /// Steps within the work of another one. A replay doesn't ask for them.
    nested: BTreeSet<(&'static str, String)>,
    unasked: BTreeSet<(&'static str, String)>,
    undecodable: Option<String>,
}

impl fmt::Debug for Switch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Switch").finish_non_exhaustive()
    }
}

impl Switch {
    pub(crate) fn is_done(&self) -> bool {
        self.state.lock().is_done
    }

    pub(crate) fn on_switch(&self, stop_old_worker: impl FnOnce() + Send + 'static) {
        self.state.lock().stop_old_worker = Some(Box::new(stop_old_worker));
    }

    pub(crate) fn happen(&self) {
        let mut state = self.state.lock();
        state.is_done = true;
        let stop = state.stop_old_worker.take();
        drop(state);
        if let Some(stop) = stop {
            stop();
        }
    }

    pub(crate) fn note_nested(&self, kind: &'static str, step: &str) {
        self.state.lock().nested.insert((kind, step.to_owned()));
    }

    pub(crate) fn note_unasked(&self, kind: &'static str, step: &str) {
        self.state.lock().unasked.insert((kind, step.to_owned()));
    }

    pub(crate) fn note_undecodable(&self, kind: &'static str, error: &str) {
        let mut state = self.state.lock();
        if state.is_done {
            state.undecodable.get_or_insert_with(|| format!("the new version of {kind} fails: {error}"));
        }
    }

    /// The first fault of the new version. It may leave out the `removed` steps.
    pub(crate) fn fault(&self, removed: &[String]) -> Option<String> {
        let state = self.state.lock();
        let mut unasked = state.unasked.difference(&state.nested).filter(|(_, step)| !removed.contains(step));
        let unasked = unasked.next().filter(|_| state.is_done).map(|(kind, step)| {
            format!(
                "the new version of {kind} never asks for the stored step {step:?}; if that step or wait has another name now, old jobs \
                 repeat it; if it is gone, say so with `removed`"
            )
        });
        state.undecodable.clone().or(unasked)
    }
}
