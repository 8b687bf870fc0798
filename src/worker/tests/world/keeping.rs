//! Checks that a live worker keeps its claims. Others may recover them only if this worker alone had a fault recently.
//! An outage for all workers is no reason, nor is a change of the server's clock. But a network that is silent for
//! longer than a lease is one.

use std::collections::BTreeMap;
use std::time::Duration;

use super::World;
use crate::job::id::RunId;
use crate::worker::ConnectionId;

/// How long a worker may take to renew its claims when its trouble is over. It waits up to five seconds between two attempts
/// to connect, and as long after a refused statement.
const GRACE: Duration = Duration::from_secs(12);

/// When the last fault of each worker ended that concerned only this worker.
pub(super) type Troubles = BTreeMap<usize, Duration>;

impl World {
    /// A fault begins that concerns only this worker. It lasts for this time, and until the worker has its connections
    /// again.
    pub(in crate::worker::tests) fn trouble(&mut self, node: usize, time: Duration) {
        let Some(audit) = &mut self.audit else { return };
        let until = audit.troubles.entry(node).or_default();
        *until = (self.time + time).max(*until);
    }

    /// Extends each fault that is not over yet.
    pub(super) fn audit_troubles(&mut self) {
        let Some(audit) = &mut self.audit else { return };
        for (node, until) in &mut audit.troubles {
            let it = &self.nodes[*node];
            let whole = [ConnectionId::Work, ConnectionId::Watch]
                .iter()
                .all(|connection| it.connected.contains_key(connection));
            if *until + GRACE > self.time && (it.paused || !whole) {
                *until = self.time.max(*until);
            }
        }
    }

    /// This run was recovered.
    pub(super) fn audit_recovery(&self, id: RunId, worker: &str) {
        let Some(node) = self.nodes.iter().position(|node| node.name == worker) else { return };
        let Some(engine) = self.nodes[node].engine.as_ref().filter(|engine| !engine.context().shutdown.is_stopped())
        else {
            return;
        };
        let in_trouble = self.audit.as_ref().and_then(|audit| audit.troubles.get(&node));
        // A worker that sends nothing can't notice that the network is silent.
        let silent = !self.silent_until.is_zero() && self.silent_until + 2 * GRACE > self.time;
        let excused = silent || in_trouble.is_some_and(|until| *until + GRACE > self.time);
        let renews = engine.context().runs.get(id).is_some_and(|run| run.is_renewed());
        assert!(excused || !renews, "a live worker keeps its claims: {id} was taken from {worker} at {:?}", self.time);
    }
}
