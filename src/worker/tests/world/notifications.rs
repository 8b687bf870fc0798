//! Delivers notifications to sessions that listen. They are only sent if a worker is interested.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::sql::notification;
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::peers::{HoldRank, ListPeers, Peer};
use crate::worker::queries::relay::{OutboxState, RelayNotifications};
use crate::worker::tests::server::new_job;
use crate::worker::{ConnectionId, Input};

use super::{Happening, TRIP, World, claim_of};

/// The channel of all nodes.
pub(super) const CHANNEL: &str = "venturi";

/// The wishes of a node in a session of its watch connection. They end with the session.
#[derive(Debug, Default)]
pub(super) struct Session {
    epoch: u64,
    listening: bool,
    has_rank: bool,
    interest: BTreeSet<i64>,
}

/// The tables `outbox` and `relay`, for transactions that take no time.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    open_until: Duration,
    commits: usize,
    notifications: Vec<(i64, String)>,
}

impl World {
    /// Executes a statement about notifications.
    pub(super) fn execute_in_session(&mut self, node: usize, epoch: u64, statement: &AnyStatement) -> Option<Reply> {
        if let Some(notify) = statement.get::<Notify>() {
            Some(Reply::new::<Notify>(self.notify(notify, Some(node))))
        } else if let Some(ShowInterest { keys }) = statement.get() {
            let (refused, taken): (Vec<i64>, Vec<i64>) = keys.iter().partition(|key| self.contested.contains(key));
            self.in_session(node, epoch, |session| session.interest.extend(taken));
            Some(Reply::new::<ShowInterest>(refused))
        } else if let Some(round) = statement.get() {
            Some(Reply::new::<RelayNotifications>(self.relay(round)))
        } else if claim_of(statement).and_then(|claim| claim.by_id.as_ref()).is_some_and(|by_id| by_id.empties_outbox) {
            Some(self.claim_from_outbox(statement))
        } else if let Some(HoldRank { has_rank, .. }) = statement.get() {
            self.in_session(node, epoch, |session| session.has_rank = *has_rank);
            self.deliver(&notification::encode_peers());
            Some(Reply::new::<HoldRank>(()))
        } else if statement.is::<ListPeers>() {
            let others = (0..self.nodes.len()).filter(|other| *other != node);
            Some(Reply::new::<ListPeers>(others.filter_map(|other| self.peer(other)).collect()))
        } else if statement.is::<Listen>() {
            self.in_session(node, epoch, |session| session.listening = true);
            Some(Reply::new::<Listen>(()))
        } else {
            None
        }
    }

    fn peer(&self, node: usize) -> Option<Peer> {
        let name = self.nodes[node].name.clone();
        let kinds = self.server.workers.get(&name)?.iter().cloned().collect();
        Some(Peer { name, kinds, has_rank: self.heard_by(node).is_some_and(|session| session.has_rank) })
    }

    /// Nothing happens if the session has ended.
    fn in_session(&mut self, node: usize, epoch: u64, say: impl FnOnce(&mut Session)) {
        let it = &mut self.nodes[node];
        if it.connected.get(&ConnectionId::Watch) != Some(&epoch) {
            return;
        }
        if it.session.epoch != epoch {
            it.session = Session { epoch, ..Session::default() };
        }
        say(&mut it.session);
    }

    /// The facts of a node's current session.
    fn heard_by(&self, node: usize) -> Option<&Session> {
        let it = &self.nodes[node];
        it.connected.get(&ConnectionId::Watch).filter(|epoch| **epoch == it.session.epoch).map(|_| &it.session)
    }

    /// A queue notifies workers of jobs that it has stored.
    pub(in crate::worker::tests) fn announce(&mut self, kind: &str, delay: Duration) {
        self.notify(&Notify::new(CHANNEL, &[kind], delay, &[]), None);
    }

    /// A queue notifies workers of the only job that it has stored.
    pub(in crate::worker::tests) fn announce_job(&mut self, kind: &str, job: i64) {
        let notify = Notify::new(CHANNEL, &[kind], Duration::ZERO, &[]);
        let payload = notification::with_job(&notify.payload, job);
        self.notify(&Notify { payload, ..notify }, None);
    }

    /// A transaction enqueues a job. Returns true if it has sent the notification itself.
    pub(in crate::worker::tests) fn commit_job(&mut self, kind: &'static str) -> bool {
        let job = self.server.enqueue_new(&new_job(kind)).id;
        self.announce_with_commit(kind, job)
    }

    /// Works like `announce_ids`.
    pub(in crate::worker::tests) fn announce_with_commit(&mut self, kind: &str, job: i64) -> bool {
        let notification = notification::with_job(&notification::encode(&[kind], Duration::ZERO), job);
        let notifies = self.time >= self.outbox.open_until;
        if notifies {
            self.broadcast(&format!("{notification};commits=1"))
        } else {
            self.outbox.notifications.push((job, notification))
        }
        notifies
    }

    /// Works like `take_notifications`. Also returns whether the outbox is open for another second.
    fn take_notifications(&mut self, opens: bool) -> (Vec<(i64, String)>, bool) {
        let it = &mut self.outbox;
        it.commits += it.notifications.len();
        let is_busy = self.time < it.open_until && it.commits >= 20;
        let renews = (opens || is_busy) && it.open_until < self.time + Duration::from_millis(750);
        if renews {
            (it.open_until, it.commits) = (self.time + Duration::from_secs(1), 0);
        }
        (std::mem::take(&mut it.notifications), renews)
    }

    fn outbox_state(&self) -> OutboxState {
        if self.time < self.outbox.open_until { OutboxState::Open } else { OutboxState::Over }
    }

    /// Works like `relay_notifications`.
    pub(in crate::worker::tests) fn relay(&mut self, round: &RelayNotifications) -> OutboxState {
        let (taken, renews) = self.take_notifications(round.opens);
        for (_, notification) in &taken {
            self.broadcast(notification);
        }
        if renews || !taken.is_empty() {
            let no_jobs = notification::encode(&[], notification::NEVER);
            self.broadcast(&format!("{no_jobs};relay=;commits={}", taken.len()));
        }
        self.outbox_state()
    }

    /// Works like `claim_named` when it empties the outbox.
    fn claim_from_outbox(&mut self, statement: &AnyStatement) -> Reply {
        let (taken, _) = self.take_notifications(false);
        self.server.relayed = taken.iter().map(|(job, _)| *job).collect();
        let mut exchanged = self.server.execute(statement).take::<SettleAndClaim>().unwrap();
        self.server.relayed.clear();
        let reply = exchanged.claim.as_mut().unwrap();
        reply.outbox = Some(self.outbox_state());
        for (job, notification) in taken {
            if !reply.jobs.iter().any(|it| it.id.job == job)
                && !reply.left.iter().any(|it| it.id == job && it.is_untold)
            {
                self.broadcast(&notification);
            }
        }
        Reply::new::<SettleAndClaim>(exchanged)
    }

    /// Works like `notify.sql`. Returns false if the notification was not sent.
    fn notify(&mut self, notify: &Notify, by: Option<usize>) -> bool {
        let others = (0..self.nodes.len()).filter(|node| Some(*node) != by);
        let mut interests = others.filter_map(|node| self.heard_by(node)).map(|session| &session.interest);
        let told = notify.keys.is_empty() || interests.any(|it| notify.keys.iter().any(|key| it.contains(key)));
        if told {
            self.broadcast(&notify.payload);
        }
        told
    }

    /// Sends a notification to all workers that listen.
    pub(in crate::worker::tests) fn broadcast(&mut self, payload: &str) {
        self.notified += 1;
        self.deliver(payload);
    }

    fn deliver(&mut self, payload: &str) {
        for node in 0..self.nodes.len() {
            let listening = self.heard_by(node).is_some_and(|session| session.listening);
            if listening
                && !self.chance(self.faults.notification_lost)
                && let Some(late) = self.mishaps.of_notification(node)
            {
                self.schedule(TRIP + late, Happening::Tell(node, Input::Notified(payload.to_owned())));
            }
        }
    }

    /// The keys that a node's session holds now.
    pub(in crate::worker::tests) fn interests(&self, node: usize) -> usize {
        self.heard_by(node).map_or(0, |session| session.interest.len())
    }
}
