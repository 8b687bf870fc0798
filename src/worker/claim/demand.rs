//! Says whether a claim is worth sending.

/// Each class of claims has one: plain claims, claims through lanes, and claims for reserved slots.
///
/// It is only a hint. A poll raises it again if the tables may have jobs for that class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Demand {
    /// The last claim has taken all jobs.
    Idle,
    /// There may be jobs that no claim has seen.
    Wanted,
    /// A claim is in flight, and nothing has happened since it was sent.
    InFlight,
}

impl Demand {
    pub(super) fn is_wanted(self) -> bool {
        self == Self::Wanted
    }

    pub(super) fn raise(&mut self) {
        *self = Self::Wanted;
    }

    /// A claim has ended. It can't have seen a job that came while it was in flight.
    pub(super) fn ended(&mut self, may_be_more: bool) {
        *self = if may_be_more || self.is_wanted() { Self::Wanted } else { Self::Idle };
    }
}
