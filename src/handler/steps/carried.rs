//! The positions that a carry may let later runs skip.
//!
//! A replay does not come to such a position, although the job is past it. To `changed` it would
//! look like a position beyond the marker. So whenever a run stores its carry, it also stores which
//! positions it had come to when it changed that carry.

use std::mem::take;

use super::{Part, RunSteps};

/// One entry names so many positions, so that it is smaller than the result of a step may be.
const POSITIONS_IN_ENTRY: usize = 1_000;

/// The positions of this run that no entry names yet.
#[derive(Default)]
pub(super) struct Carried {
    /// In the order in which the run has come to them.
    positions: Vec<String>,
    /// The carry was last changed after so many of them.
    changed_after: usize,
}

impl Carried {
    pub(super) fn visit(&mut self, position: &str) {
        self.positions.push(position.to_owned());
    }
}

impl RunSteps {
    /// The handler changes its carry, or stores a changed one by a checkpoint or a pause.
    pub(crate) fn note_carry(&self) {
        let carried = &mut self.state().carried;
        carried.changed_after = carried.positions.len();
    }

    /// Call it before the carry is stored. It need not wait, because the worker sends a run's requests in order, and before its result.
    pub(crate) fn store_carried(&self) {
        let mut state = self.state();
        let changed_after = take(&mut state.carried.changed_after);
        let mut positions: Vec<String> = state.carried.positions.drain(..changed_after).collect();
        positions.retain(|position| !state.past.positions.is_carried(position));
        drop(state);
        for positions in positions.chunks(POSITIONS_IN_ENTRY) {
            let Some(step) = positions.last().map(|last| self.step(last)) else { continue };
            if let Ok(entry) = step.part(&step.name, Part::Carried(positions.to_vec())) {
                drop(step.store(entry));
            }
        }
    }
}
