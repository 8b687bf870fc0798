//! The names of a kind, while its code goes through a rename or back.

use serde::{Deserialize, Serialize};

use super::workload::{FORMER, KINDS, Kind};

/// The names that a worker has for its kinds. Or those whose jobs share the limits and the order that the oracle expects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Names {
    #[default]
    Current,
    Both,
    Former,
}

impl Names {
    /// For a job that is stored under this name.
    pub(super) fn of_job(name: &str) -> Self {
        if FORMER.contains(&name) { Self::Former } else { Self::Current }
    }

    pub(super) fn has(self, name: Self) -> bool {
        self == Self::Both || self == name
    }

    pub(super) fn texts(self, kind: Kind) -> Vec<&'static str> {
        let both = [(Self::Current, KINDS[kind]), (Self::Former, FORMER[kind])];
        both.into_iter().filter(|(name, _)| self.has(*name)).map(|(_, text)| text).collect()
    }
}
