//! Gives stories their lanes and limits.

use serde::{Deserialize, Serialize};
use test_support::dice::Dice;

use super::script::{Action, Step};
use crate::job::limits::Limits;
use crate::worker::tests::world::ms;

/// The limits of a kind. Rates are starts in a second.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Rules {
    per_lane: Option<u32>,
    ordered: bool,
    rate_per_lane: Option<u32>,
    in_all: Option<u32>,
    rate_in_all: Option<u32>,
}

impl Rules {
    pub(super) fn new(dice: &mut Dice) -> Self {
        Self {
            per_lane: dice.one_in(2).then(|| dice.pick(&[1, 2, 3])),
            ordered: dice.one_in(5),
            rate_per_lane: dice.one_in(5).then(|| dice.pick(&[5, 30])),
            in_all: dice.one_in(4).then(|| dice.pick(&[1, 2, 5, 12])),
            rate_in_all: dice.one_in(8).then(|| dice.pick(&[20, 100])),
        }
    }

    pub(super) fn limits(self) -> Limits {
        let mut limits =
            Limits { per_lane: self.per_lane, ordered: self.ordered, in_all: self.in_all, ..Limits::none() };
        if let Some(starts) = self.rate_per_lane {
            limits = limits.rate_per_lane(starts, ms(1_000));
        }
        if let Some(starts) = self.rate_in_all {
            limits = limits.rate_in_all(starts, ms(1_000));
        }
        limits
    }
}

/// One of so many lanes, or sometimes none. Each third one is shared.
pub(super) fn any_lane(dice: &mut Dice, lanes: u64) -> Option<String> {
    let lane = dice.roll(lanes);
    (!dice.one_in(8)).then(|| if lane % 3 == 1 { format!("/{lane}") } else { lane.to_string() })
}

/// Puts the jobs of a script into lanes, and sets limits at its beginning or in its course.
pub(super) fn add_lanes(dice: &mut Dice, steps: &mut Vec<Step>) {
    let lanes = dice.pick(&[2, 5, 20]);
    for step in &mut *steps {
        if let Action::Enqueue(job) = &mut step.action {
            job.lane = any_lane(dice, lanes);
        }
    }
    for _ in 0..dice.roll(4) {
        let action = Action::Limit { slow: dice.one_in(3), rules: Rules::new(dice) };
        steps.push(Step { at: dice.roll(2) * dice.roll(15_000), action });
    }
}
