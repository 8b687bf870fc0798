//! Decides whether a pooler is in session mode, so that a worker may listen there.
//!
//! A pooler does not say its mode. Trying a `LISTEN` is no option, because in transaction mode we could not take it back. So a
//! second client connects, asks for its process id, and leaves. Our connection watches that
//! process.
//!
//! It is not enough that the two have different processes, because a load balancer may have sent them to two poolers. Only
//! these count for session mode:
//!
//! * The second client's session is untouched while it stays, and is reset or closed when it
//!   leaves.
//! * The second client waits for a session although ours is idle. The pool is full then.
//!
//! Any doubt counts for transaction mode, where the worker polls.

use std::time::Duration;

/// The time before each look at the second client.
pub(crate) const PAUSE: Duration = Duration::from_millis(20);
/// How many looks the pooler has to serve the second client, or to reset its session. That is at
/// least two seconds.
pub(crate) const LOOKS: usize = 100;
/// The time for all visits.
pub(crate) const DETECTION_TIMEOUT: Duration = Duration::from_secs(30);

/// One reset could be a coincidence.
const RESETS: usize = 2;
/// In a busy pool, the next client often takes the session before we have looked.
const VISITS: usize = 20;

/// The way of a connection to the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Route {
    /// The session is ours. It keeps our settings and prepared statements.
    Direct,
    /// There is a pooler, which may give the session to another client after each transaction.
    Pooler,
    /// The pooler was seen to be in session mode. Only listening relies on that.
    SessionPooler,
}

impl Route {
    pub(crate) fn is_pooled(self) -> bool {
        self != Self::Direct
    }

    pub(crate) fn can_listen(self) -> bool {
        self != Self::Pooler
    }
}

/// The result of one visit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Visit {
    /// A session has changed hands between transactions, or keeps its state for the next client.
    Shared,
    /// The second client's session was reset or closed when it left.
    Reset,
    /// The second client got no session, although ours was idle.
    Waited,
    Unclear,
}

impl Visit {
    /// `next` is the next statement in the session that the second client has left. `None` means
    /// that the session has ended.
    pub(crate) fn followed_by(next: Option<&str>) -> Self {
        let resets = |next: &str| next.trim_end_matches([';', ' ']).eq_ignore_ascii_case("DISCARD ALL");
        if next.is_none_or(resets) { Self::Reset } else { Self::Unclear }
    }
}

/// `None` means that another visit is needed.
pub(crate) fn verdict(visits: &[Visit]) -> Option<Route> {
    let resets = visits.iter().filter(|it| **it == Visit::Reset).count();
    if visits.contains(&Visit::Shared) {
        Some(Route::Pooler)
    } else if resets >= RESETS || visits.contains(&Visit::Waited) {
        Some(Route::SessionPooler)
    } else {
        (visits.len() >= VISITS).then_some(Route::Pooler)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn session_mode_takes_evidence_and_doubt_counts_against_it() {
        let [closed, reset, taken] = [None, Some("discard all;"), Some("SELECT 1")].map(Visit::followed_by);
        assert_eq!(verdict(&[closed, taken]), None);
        assert_eq!(verdict(&[closed, taken, reset]), Some(Route::SessionPooler));
        assert_eq!(verdict(&[taken, Visit::Waited]), Some(Route::SessionPooler));
        assert_eq!(verdict(&[reset, Visit::Shared]), Some(Route::Pooler));
        assert_eq!(verdict(&[taken; VISITS]), Some(Route::Pooler));
    }
}
