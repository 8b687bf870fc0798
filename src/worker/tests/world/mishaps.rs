//! Faults of single statements and notifications, ordered by a script.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use crate::worker::ConnectionId;

/// A fault of the next statement on a connection.
#[derive(Clone, Copy, Debug)]
pub(in crate::worker::tests) enum Mishap {
    /// The connection is cut before it has reached the server.
    LostBefore,
    /// The connection is cut when the server has executed it.
    LostAfter,
    /// The connection is cut at once. The server executes the statement after this time.
    LostMeanwhile(Duration),
    Refused,
    Slow(Duration),
}

#[derive(Debug, Default)]
pub(in crate::worker::tests) struct Mishaps {
    statements: BTreeMap<(usize, ConnectionId), VecDeque<Mishap>>,
    /// How late the next notifications of each node are. `None` means that one is lost.
    notifications: BTreeMap<usize, VecDeque<Option<Duration>>>,
}

impl Mishaps {
    pub(in crate::worker::tests) fn add(&mut self, node: usize, connection: ConnectionId, mishap: Mishap) {
        self.statements.entry((node, connection)).or_default().push_back(mishap);
    }

    pub(in crate::worker::tests) fn add_for_notification(&mut self, node: usize, late: Option<Duration>) {
        self.notifications.entry(node).or_default().push_back(late);
    }

    pub(super) fn of_statement(&mut self, node: usize, connection: ConnectionId) -> Option<Mishap> {
        self.statements.get_mut(&(node, connection))?.pop_front()
    }

    /// How late the next notification is. `None` means that it is lost.
    pub(super) fn of_notification(&mut self, node: usize) -> Option<Duration> {
        let mishap = self.notifications.get_mut(&node).and_then(VecDeque::pop_front);
        mishap.unwrap_or(Some(Duration::ZERO))
    }
}
