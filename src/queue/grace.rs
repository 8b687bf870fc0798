//! Decides when a queue may recover expired claims.
//!
//! After an outage, the leases of live workers have expired, too. A queue can't know whether an
//! outage has just ended. So it watches the expired leases for as long as a live worker may need to
//! renew them.

use std::time::{Duration, Instant};

/// The time between two polls for expired leases.
const INTERVAL: Duration = Duration::from_secs(1);

/// A longer time between two replies counts as an outage, in which no worker could renew either.
const LONGEST_GAP: Duration = Duration::from_secs(5);

pub(crate) struct Grace {
    length: Duration,
    /// The first and the last reply since the last outage.
    replies: Option<(Instant, Instant)>,
}

impl Grace {
    pub(crate) fn new(length: Duration) -> Self {
        Self { length, replies: None }
    }

    /// A poll has found expired leases. Returns the time until the next poll, or `None` if the
    /// grace is over.
    pub(crate) fn found_expired(&mut self, now: Instant) -> Option<Duration> {
        let unbroken = self.replies.filter(|(_, last)| now.saturating_duration_since(*last) <= LONGEST_GAP);
        let first = unbroken.map_or(now, |(first, _)| first);
        self.replies = Some((first, now));
        let left = self.length.saturating_sub(now.saturating_duration_since(first));
        (!left.is_zero()).then(|| left.min(INTERVAL))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first of these seconds at which a grace of 10 seconds is over.
    #[expect(clippy::disallowed_methods, reason = "any instant will do as the start")]
    fn end(seconds: impl IntoIterator<Item = u64>) -> Option<u64> {
        let (start, mut grace) = (Instant::now(), Grace::new(Duration::from_secs(10)));
        seconds.into_iter().find(|second| grace.found_expired(start + Duration::from_secs(*second)).is_none())
    }

    #[test]
    fn the_grace_of_a_recovery_begins_with_the_first_reply_and_again_after_an_outage() {
        assert_eq!(end(0..100), Some(10));
        assert_eq!(end(30..100), Some(40));
        assert_eq!(end((0..9).chain(20..100)), Some(30));
    }
}
