//! Lets the model forget its last commits.

use std::collections::{BTreeMap, BTreeSet};

use super::live::Live;
use super::turns::Turns;
use super::{Row, Server};

/// The jobs at one moment. For the lists that only grow, it has their lengths.
#[derive(Debug)]
pub(crate) struct Snapshot {
    live: Live,
    turns: Turns,
    finished: BTreeMap<i64, (Row, &'static str)>,
    discarded: BTreeSet<i64>,
    waiting: BTreeSet<i64>,
    workers: BTreeMap<String, BTreeSet<String>>,
    events: usize,
    pub(crate) entries: usize,
    pub(crate) claims: usize,
    next_id: i64,
}

impl Server {
    pub(crate) fn snapshot(&self) -> Snapshot {
        Snapshot {
            live: self.live.clone(),
            turns: self.turns.clone(),
            finished: self.finished.clone(),
            discarded: self.discarded.clone(),
            waiting: self.waiting.clone(),
            workers: self.workers.clone(),
            events: self.events.len(),
            entries: self.journal.len(),
            claims: self.claims.len(),
            next_id: self.next_id,
        }
    }

    /// The IDs of the jobs that are lost are given out again.
    pub(crate) fn go_back_to(&mut self, snapshot: Snapshot) {
        self.live = snapshot.live;
        self.turns = snapshot.turns;
        self.finished = snapshot.finished;
        self.discarded = snapshot.discarded;
        self.waiting = snapshot.waiting;
        self.workers = snapshot.workers;
        self.events.truncate(snapshot.events);
        self.journal.truncate(snapshot.entries);
        self.claims.truncate(snapshot.claims);
        self.next_id = snapshot.next_id;
    }
}
