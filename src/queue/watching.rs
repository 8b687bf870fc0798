//! Decides when a queue counts its jobs for the observers.
//!
//! Counting takes the server some 1 ms per 1,000 pending jobs. So it has a connection of its own, and no call waits for it.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::connection::fault::{Fault, FaultKind};
use crate::connection::state::{ConnectionState, StatementId};
use crate::events::observer::Event;
use crate::queue::queries::stats::WatchJobs;
use crate::sql::session::LockWait;
use crate::sql::statement::Reply;
use crate::time::later;

use super::{QueueInput, QueueOutput};

/// After a count, the rest is this many times as long as the count. So the server counts for 2 % of the time at most.
const REST: u32 = 49;

/// A state machine beside [`QueueEngine`](super::QueueEngine), for a queue that is watched. The driver treats both alike.
#[derive(Debug)]
pub(crate) struct Watcher {
    every: Duration,
    connection: ConnectionState<()>,
    /// How many counts have begun.
    counts: u64,
    /// The next count does not begin before this. It has passed while a count is in flight.
    next: Instant,
    outbox: VecDeque<QueueOutput>,
}

impl Watcher {
    pub(crate) fn new(every: Duration, seed: u64, now: Instant) -> Self {
        Self { every, connection: ConnectionState::new(seed, now), counts: 0, next: now, outbox: VecDeque::new() }
    }

    pub(crate) fn input(&mut self, now: Instant, input: QueueInput) {
        match input {
            QueueInput::Connected(epoch, _) if self.connection.is_current(epoch) => {
                self.connection.up();
                self.observe(Event::LinkUp { link: "stats" });
            }
            QueueInput::Lost(epoch, fault) if self.connection.is_current(epoch) => self.lost(now, &fault),
            QueueInput::Reply(id, reply) if self.connection.is_in_flight(id) => self.replied(now, id, reply),
            _ => {}
        }
    }

    pub(crate) fn output(&mut self, now: Instant) -> Option<QueueOutput> {
        if self.outbox.is_empty() {
            self.advance(now);
        }
        self.outbox.pop_front()
    }

    pub(crate) fn deadline(&self) -> Instant {
        self.connection.deadline().map_or(self.next, |connection| connection.max(self.next))
    }

    fn advance(&mut self, now: Instant) {
        self.connection.pass_time(now);
        if self.connection.is_overdue(now) {
            self.drop_connection(now, &Fault::deadline());
        }
        if self.next > now {
            return;
        }
        if let Some(epoch) = self.connection.connect(now) {
            self.outbox.push_back(QueueOutput::Connect(epoch));
        }
        if self.connection.is_idle() {
            self.counts += 1;
            let id = StatementId(self.counts);
            self.connection.sent(id, (), now);
            self.outbox.push_back(QueueOutput::Execute(id, WatchJobs.into(), LockWait::Long));
        }
    }

    fn replied(&mut self, now: Instant, id: StatementId, reply: Result<Reply, Fault>) {
        let took = self.took(now);
        match reply {
            Ok(reply) => {
                self.connection.healthy(&());
                self.next = later(now, rest_after(took).max(self.every.saturating_sub(took)));
                if let Ok(stats) = reply.take::<WatchJobs>() {
                    self.observe(Event::Counted { stats });
                }
            }
            Err(fault) if fault.kind == FaultKind::Connection => return self.drop_connection(now, &fault),
            Err(fault) => {
                let retry_in = self.connection.pause(now).max(rest_after(took));
                self.next = later(now, retry_in);
                self.observe(Event::StatementFailed { statement: "stats", error: fault.message, retry_in });
            }
        }
        self.connection.take(id);
    }

    /// Gives the connection up, even while a count is in flight.
    fn drop_connection(&mut self, now: Instant, fault: &Fault) {
        self.outbox.push_back(QueueOutput::Disconnect);
        self.lost(now, fault);
    }

    fn lost(&mut self, now: Instant, fault: &Fault) {
        self.next = self.next.max(later(now, rest_after(self.took(now))));
        let (retry_in, _) = self.connection.down(now);
        let retry_in = retry_in.max(self.next.saturating_duration_since(now));
        self.observe(Event::LinkLost { link: "stats", error: fault.message.clone(), retry_in });
    }

    /// How long the count in flight has taken.
    fn took(&self, now: Instant) -> Duration {
        self.connection.sent_at().map_or(Duration::ZERO, |sent| now.saturating_duration_since(sent))
    }

    fn observe(&mut self, event: Event) {
        self.outbox.push_back(QueueOutput::Observe(event));
    }
}

fn rest_after(took: Duration) -> Duration {
    took.saturating_mul(REST)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::time::SystemTime;

    use super::*;
    use crate::connection::state::Epoch;
    use crate::job::stats::Stats;

    const EVERY: Duration = Duration::from_secs(10);
    const MS: Duration = Duration::from_millis(1);

    /// A watcher with its clock, and what it wants.
    struct Watched {
        watcher: Watcher,
        now: Instant,
        epoch: Epoch,
        in_flight: Option<StatementId>,
        counts: usize,
        events: Vec<Event>,
    }

    impl Watched {
        fn new() -> Self {
            #[expect(clippy::disallowed_methods, reason = "the simulated clock has to start somewhere")]
            let now = Instant::now();
            let watcher = Watcher::new(EVERY, 1, now);
            let mut watched = Self { watcher, now, epoch: 0, in_flight: None, counts: 0, events: Vec::new() };
            watched.tell(QueueInput::Tick);
            watched
        }

        fn connected() -> Self {
            let mut watched = Self::new();
            watched.connect();
            watched
        }

        fn connect(&mut self) {
            self.tell(QueueInput::Connected(self.epoch, crate::connection::pooler::Route::Direct));
        }

        fn tell(&mut self, input: QueueInput) {
            self.watcher.input(self.now, input);
            while let Some(output) = self.watcher.output(self.now) {
                match output {
                    QueueOutput::Connect(epoch) => self.epoch = epoch,
                    QueueOutput::Disconnect => self.in_flight = None,
                    QueueOutput::Execute(id, statement, _) if statement.is::<WatchJobs>() => {
                        assert!(self.in_flight.replace(id).is_none(), "one count at a time");
                        self.counts += 1;
                    }
                    QueueOutput::Observe(event) => self.events.push(event),
                    other => panic!("{other:?}"),
                }
            }
            assert!(self.watcher.deadline() > self.now, "it would never rest");
        }

        fn pass(&mut self, time: Duration) {
            self.now += time;
            self.tell(QueueInput::Tick);
        }

        /// The server answers after this time.
        fn reply(&mut self, after: Duration, reply: Result<Reply, Fault>) {
            self.pass(after);
            let id = self.in_flight.take().expect("a count is in flight");
            self.tell(QueueInput::Reply(id, reply));
        }

        /// Waits as the driver does, until the next count begins. Returns how long that took.
        fn wait(&mut self) -> Duration {
            let before = self.now;
            while self.in_flight.is_none() {
                self.now = self.watcher.deadline();
                self.tell(QueueInput::Tick);
            }
            self.now - before
        }

        fn last_event(&self) -> &'static str {
            self.events.last().expect("an event").name()
        }
    }

    fn stats() -> Result<Reply, Fault> {
        Ok(Reply::new::<WatchJobs>(Stats {
            at: SystemTime::UNIX_EPOCH,
            kinds: BTreeMap::new(),
            lacks_older_jobs: false,
            lacks_later_jobs: false,
            has_runnable_jobs: None,
            dead_space: None,
        }))
    }

    fn refusal(kind: FaultKind) -> Result<Reply, Fault> {
        Err(Fault { kind, ..Fault::connection("no") })
    }

    #[test]
    fn the_jobs_are_counted_at_once_and_then_at_each_interval() {
        let mut watched = Watched::connected();
        for count in 1..=5 {
            assert_eq!(watched.counts, count);
            watched.reply(100 * MS, stats());
            assert_eq!(watched.last_event(), "counted");
            assert_eq!(watched.wait(), EVERY - 100 * MS);
        }
    }

    #[test]
    fn counting_never_takes_more_than_two_percent_of_the_time() {
        for outcome in [stats, || refusal(FaultKind::Transient), || refusal(FaultKind::Connection)] {
            let mut watched = Watched::connected();
            watched.reply(8_000 * MS, outcome());
            watched.now += 391_999 * MS;
            watched.tell(QueueInput::Tick);
            assert_eq!(watched.counts, 1, "{:?}", watched.events);
        }
        let mut watched = Watched::connected();
        watched.reply(8_000 * MS, stats());
        assert_eq!(watched.wait(), 392_000 * MS);
    }

    #[test]
    fn a_refused_count_is_tried_again_soon() {
        let mut watched = Watched::connected();
        watched.reply(MS, refusal(FaultKind::Transient));
        assert_eq!(watched.last_event(), "statement_failed");
        assert!(watched.wait() < 200 * MS);
    }

    #[test]
    fn a_server_that_is_away_is_tried_again_and_again() {
        let mut watched = Watched::connected();
        watched.reply(MS, stats());
        watched.tell(QueueInput::Lost(watched.epoch, Fault::connection("restarted")));
        assert_eq!(watched.last_event(), "link_lost");
        let first = watched.epoch;
        watched.pass(EVERY - 2 * MS);
        assert_eq!(watched.epoch, first, "no count is due yet");
        watched.pass(2 * MS);
        for _ in 0..5 {
            let before = watched.epoch;
            watched.tell(QueueInput::Lost(before, Fault::connection("starting up")));
            watched.pass(5_000 * MS);
            assert_eq!(watched.epoch, before + 1);
        }
        watched.connect();
        assert_eq!(watched.counts, 2);
    }

    #[test]
    fn a_hung_server_is_given_up() {
        let mut watched = Watched::connected();
        watched.pass(13_000 * MS);
        assert_eq!((watched.last_event(), watched.in_flight), ("link_lost", None));
        watched.pass(650_000 * MS);
        watched.connect();
        assert_eq!(watched.counts, 2);
    }
}
