//! Where a worker is in its round through the lanes of one kind.
//!
//! A claim checks a limited number of lanes. If all of them are blocked, the next claim goes on behind them. The worker rests when
//! it has been round once without finding a job.

#[derive(Debug, Default)]
pub(super) struct LaneCursor {
    /// The lane where the last claim ended. `None` if no lanes are known.
    reached: Option<String>,
    /// All lanes from this one to `reached` were blocked.
    blocked_from: Option<String>,
    /// How often the cursor has passed the last lane since then.
    laps: u32,
}

impl LaneCursor {
    pub(super) fn reached(&self) -> Option<String> {
        self.reached.clone()
    }

    /// Any lane may be free now.
    pub(super) fn forget_blocked(&mut self) {
        (self.blocked_from, self.laps) = (None, 0);
    }

    /// A claim has ended at this lane. Returns `true` if it has served no lane, and some are still unchecked.
    pub(super) fn advance(&mut self, reached: Option<String>, served: bool) -> bool {
        let before = std::mem::replace(&mut self.reached, reached).unwrap_or_default();
        let lane = self.reached.as_deref().unwrap_or_default();
        // A claim that has found no job in any lane leaves the cursor where it was.
        if served || lane == before {
            self.forget_blocked();
            return false;
        }
        // The first claim does not count, because a lane may have become free while it was in flight.
        self.laps = self.laps.saturating_add(u32::from(self.blocked_from.is_some() && lane < before.as_str()));
        let from = self.blocked_from.get_or_insert_with(|| lane.to_owned());
        (self.laps, lane) < (1, from.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_through_blocked_lanes_ends_after_one_round() {
        let mut cursor = LaneCursor::default();
        let goes_on = ["m", "x", "", "f", "n", "y"].map(|lane| cursor.advance(Some(lane.to_owned()), false));
        assert_eq!(goes_on, [true, true, true, true, false, false]);
        cursor.forget_blocked();
        let goes_on = ["c", "z", "c"].map(|lane| cursor.advance(Some(lane.to_owned()), false));
        assert_eq!(goes_on, [true, true, false]);
    }
}
