//! Delivers notifications to sessions that listen. They are only sent if a worker is interested.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::sql::notification;
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::queries::relay::{OutboxState, RelayNews};
use crate::worker::tests::server::new_job;
use crate::worker::{Input, Link};

use super::{Happening, TRIP, World};

/// The channel of all nodes.
pub(super) const CHANNEL: &str = "venturi";

/// The wishes of a node in a session of its watch link. They end with the session.
#[derive(Debug, Default)]
pub(super) struct Session {
    epoch: u64,
    listening: bool,
    interest: BTreeSet<i64>,
}

/// The tables `outbox` and `relay`, for transactions that take no time.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    open_until: Duration,
    news: Vec<String>,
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
            Some(Reply::new::<RelayNews>(self.relay(round)))
        } else if statement.is::<Listen>() {
            self.in_session(node, epoch, |session| session.listening = true);
            Some(Reply::new::<Listen>(()))
        } else {
            None
        }
    }

    /// Nothing happens if the session has ended.
    fn in_session(&mut self, node: usize, epoch: u64, say: impl FnOnce(&mut Session)) {
        let it = &mut self.nodes[node];
        if it.connected.get(&Link::Watch) != Some(&epoch) {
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
        it.connected.get(&Link::Watch).filter(|epoch| **epoch == it.session.epoch).map(|_| &it.session)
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
        let news = notification::with_job(&notification::encode(&[kind], Duration::ZERO), job);
        let notifies = self.time >= self.outbox.open_until;
        if notifies {
            self.broadcast(&format!("{news};commits=1"))
        } else {
            self.outbox.news.push(news)
        }
        notifies
    }

    /// Works like `relay_news`.
    fn relay(&mut self, round: &RelayNews) -> OutboxState {
        let renews = round.extends && self.outbox.open_until < self.time + Duration::from_millis(750);
        if renews {
            self.outbox.open_until = self.time + Duration::from_secs(1);
        }
        let taken = std::mem::take(&mut self.outbox.news);
        for news in &taken {
            self.broadcast(news);
        }
        if renews || !taken.is_empty() {
            let no_jobs = notification::encode(&[], notification::NEVER);
            self.broadcast(&format!("{no_jobs};relay={};commits={}", round.sender, taken.len()));
        }
        if self.time < self.outbox.open_until { OutboxState::Open } else { OutboxState::Over }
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
        for node in 0..self.nodes.len() {
            let listening = self.heard_by(node).is_some_and(|session| session.listening);
            if listening && !self.chance(self.faults.notification_lost) {
                if let Some(late) = self.mishaps.of_notification(node) {
                    self.schedule(TRIP + late, Happening::Tell(node, Input::Notified(payload.to_owned())));
                }
            }
        }
    }

    /// The keys that a node's session holds now.
    pub(in crate::worker::tests) fn interests(&self, node: usize) -> usize {
        self.heard_by(node).map_or(0, |session| session.interest.len())
    }
}
