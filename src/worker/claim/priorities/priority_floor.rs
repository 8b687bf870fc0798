//! How a claim is given to less urgent jobs.
//!
//! A claim takes jobs by priority, so it would never reach Low while High has a backlog. A
//! *priority floor* leaves the more urgent priorities out of one claim. With 1,000 jobs of each
//! priority, a claim for 4 slots with the floor `Normal` takes 4 Normal jobs. If there were none,
//! it would take Low ones, but never High ones.
//!
//! `priority_quotas.rs` and `boosts.rs` decide which claims get a floor.

use crate::job::backoff::mix;

/// The most urgent priority that a claim takes. In SQL this is `priority >= floor`, because High is
/// stored as 0 and Low as 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PriorityFloor {
    /// Any priority.
    None,
    /// Normal and Low.
    Normal,
    /// Only Low.
    Low,
}

impl PriorityFloor {
    /// As the statement's parameter.
    pub(crate) fn code(self) -> i32 {
        match self {
            Self::None => 0,
            Self::Normal => 1,
            Self::Low => 2,
        }
    }

    pub(in crate::worker::claim) fn index(self) -> usize {
        usize::try_from(self.code()).unwrap_or(0)
    }

    pub(crate) fn is_none(self) -> bool {
        self == Self::None
    }

    /// The priority floor of the nth start, by stratified sampling. One start in each group of
    /// `ratio` is for lower priorities, and one in each `ratio` of these is for Low. So the shares
    /// are exact, but their order is not.
    ///
    /// A fixed order would be unfair to lanes. If 4 lanes end their jobs one after another, each
    /// fourth start is in the same lane, and the other three would never start a Low job.
    pub(super) fn of_start(nth: u64, ratio: u64) -> Self {
        let is_chosen = |position: u64, salt: u64| {
            let group = position / ratio;
            // At first it is the last of each group, so that a short test sees urgent jobs first.
            let chosen = if nth < ratio * ratio { ratio - 1 } else { mix(group ^ salt) % ratio };
            position % ratio == chosen
        };
        if !is_chosen(nth, 0) {
            Self::None
        } else if is_chosen(nth / ratio, u64::MAX) {
            Self::Low
        } else {
            Self::Normal
        }
    }
}
