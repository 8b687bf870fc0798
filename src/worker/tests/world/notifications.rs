//! Delivers notifications to sessions that listen. They are only sent if a worker is interested.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::job::submit::NewJob;
use crate::sql::notification;
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::statement::{AnyStatement, Reply};
use crate::worker::queries::busy_kinds::{WatchBusyKinds, Watched};
use crate::worker::queries::peers::{HoldRank, ListPeers, Peer};
use crate::worker::tests::server::new_job;
use crate::worker::{ConnectionId, Input};

use super::{Happening, TRIP, World, ms};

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

/// The application's transactions, and the table `busy_kinds`.
#[derive(Debug, Default)]
pub(super) struct Enqueues {
    last_lot: u64,
    busy_until: BTreeMap<&'static str, Duration>,
    /// The kind and the end of each silent transaction that takes time.
    silent: Vec<(&'static str, Duration)>,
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
        } else if let Some(watch) = statement.get() {
            let watched = self.server.execute(statement).take::<WatchBusyKinds>().unwrap();
            Some(Reply::new::<WatchBusyKinds>(self.watch_busy_kinds(watch, watched)))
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
    pub(in crate::worker::tests) fn announce_job(&mut self, kind: &str) {
        self.notify(&Notify { has_lot: true, ..Notify::new(CHANNEL, &[kind], Duration::ZERO, &[]) }, None);
    }

    /// A transaction enqueues a job. Returns true if it has sent a notification.
    pub(in crate::worker::tests) fn commit_job(&mut self, kind: &'static str) -> bool {
        self.server.enqueue_new(&new_job(kind));
        self.announce_with_commit(kind, Duration::ZERO)
    }

    /// Works like `announce_jobs`.
    pub(in crate::worker::tests) fn announce_with_commit(&mut self, kind: &'static str, delay: Duration) -> bool {
        let news = self.news_of_transaction(kind, delay);
        news.inspect(|news| self.broadcast(news)).is_some()
    }

    /// An application enqueues a job in a transaction, and commits it after the time `open`.
    pub(in crate::worker::tests) fn enqueue_in_transaction(
        &mut self,
        kind: &'static str,
        delay: Duration,
        open: Duration,
    ) {
        let (enqueued, news) = (self.server.now, self.news_of_transaction(kind, delay));
        self.enqueues.silent.extend(news.is_none().then_some((kind, self.time + open)));
        self.at(self.time + open, move |world| {
            world.server.commit_late(&NewJob { delay: delay.as_secs_f64(), ..new_job(kind) }, enqueued);
            news.inspect(|news| world.broadcast(news));
        });
    }

    /// `None` if the enqueue is silent.
    fn news_of_transaction(&mut self, kind: &'static str, delay: Duration) -> Option<String> {
        if self.is_busy(kind) {
            self.count("silent enqueues");
            return None;
        }
        let (news, due) = (notification::encode(&[kind], delay), (self.server.now + delay).as_millis());
        Some(format!("{news};at={due};lot={};commit", self.next_lot()))
    }

    fn next_lot(&mut self) -> u64 {
        self.enqueues.last_lot += 1;
        self.enqueues.last_lot
    }

    pub(in crate::worker::tests) fn is_busy(&self, kind: &str) -> bool {
        self.enqueues.busy_until.get(kind).is_some_and(|until| self.time < *until)
    }

    /// Works like the SQL function of this name.
    pub(in crate::worker::tests) fn renew_busy_kinds(&mut self, renewed: &[&'static str]) {
        for kind in renewed {
            if !self.is_busy(kind) {
                self.broadcast(&format!("{};busy", notification::encode(&[kind], notification::NEVER)));
            }
            let until = self.enqueues.busy_until.entry(kind).or_default();
            if *until < self.time + ms(1_250) {
                *until = self.time + ms(2_000);
            }
        }
        let Enqueues { busy_until, silent, .. } = &mut self.enqueues;
        silent.retain(|(_, end)| *end >= self.time);
        busy_until.retain(|kind, until| self.time < *until || silent.iter().any(|(of, _)| of == kind));
    }

    fn watch_busy_kinds(&mut self, watch: &WatchBusyKinds, watched: Watched) -> Watched {
        self.renew_busy_kinds(&watch.renewed);
        let listed = watch.kinds.iter().filter(|kind| self.enqueues.busy_until.contains_key(*kind));
        let (busy, closing) = listed.map(ToString::to_string).partition(|kind| self.is_busy(kind));
        Watched { busy, closing, ..watched }
    }

    /// Works like `notify.sql`. Returns false if the notification was not sent.
    fn notify(&mut self, notify: &Notify, by: Option<usize>) -> bool {
        let others = (0..self.nodes.len()).filter(|node| Some(*node) != by);
        let mut interests = others.filter_map(|node| self.heard_by(node)).map(|session| &session.interest);
        let told = notify.keys.is_empty() || interests.any(|it| notify.keys.iter().any(|key| it.contains(key)));
        if told && notify.has_lot {
            let lot = self.next_lot();
            self.broadcast(&format!("{};lot={lot}", notify.payload));
        } else if told {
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
