//! Several engines, one model database, simulated time and seeded faults.

mod audit;
pub(crate) mod clock;
pub(crate) mod handlers;
mod keeping;
mod lost_commits;
pub(crate) mod mishaps;
mod notifications;
mod window;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::connection::fault::{Fault, FaultKind, OutcomeKnown, UNDECLARED};
use crate::connection::pooler::Route;
use crate::connection::state::StatementId;
use crate::error::Error;
use crate::events::observer::Event;
use crate::features::fleet::queries::{Declare, Heartbeat, Leave};
use crate::features::retention::queries::{CleanupOnce, Sweep};
use crate::features::schedule::queries::FindDueSchedules;
use crate::features::throughput::queries::AddThroughput;
use crate::handler::cancellation::CancelReason;
use crate::handler::queries::History;
use crate::handler::queries::claims::CheckClaims;
use crate::handler::queries::wake::Wake;
use crate::handler::report::RunEnd;
use crate::job::backoff::{Backoff, mix};
use crate::job::id::RunId;
use crate::job::limits::Limits;
use crate::job::task::Priority;
use crate::schema::check::CheckVersion;
use crate::schema::setup::CheckSetup;
use crate::sql::notify::{Listen, Notify, ShowInterest};
use crate::sql::session::LockWait;
use crate::sql::statement::AnyStatement;
use crate::worker::engine::Engine;
use crate::worker::kinds::KindRule;
use crate::worker::promotion::queries::Promote;
use crate::worker::queries::any_startable::AnyStartable;
use crate::worker::queries::busy_kinds::WatchBusyKinds;
use crate::worker::queries::cancellations::Cancellations;
use crate::worker::queries::claim::Claim;
use crate::worker::queries::exchange::SettleAndClaim;
use crate::worker::queries::next_ready::NextReady;
use crate::worker::queries::next_work::NextWork;
use crate::worker::queries::own_claims::OwnClaims;
use crate::worker::queries::peers::{HoldRank, ListPeers};
use crate::worker::queries::window::CheckWindow;
use crate::worker::recovery::queries::Stale;
use crate::worker::settings::Config;
use crate::worker::shared_slots::SharedSlots;
use crate::worker::shutdown_report::{LeftClaimed, LeftReason, ShutdownReport};
use crate::worker::{ConnectionId, Input, Output, Rules};

use tokio_postgres::error::SqlState;

use super::server::{Server, State};
use audit::Audit;
use handlers::Handler;
use lost_commits::LostCommits;
use notifications::Session;

pub(super) use clock::Clock;
pub(super) use handlers::Behaviour;
pub(super) use mishaps::{Mishap, Mishaps};

/// The time of a statement and its reply. Half of it is for each way.
const TRIP: Duration = Duration::from_micros(400);

/// The session's `lock_timeout`.
const LOCK_TIMEOUT: Duration = Duration::from_secs(5);

/// The session's `statement_timeout`.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(10);

/// The front-ends' `connect_timeout`.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The time between two attempts to get a lock.
const LOOK: Duration = Duration::from_millis(10);

pub(super) fn claim_of(statement: &AnyStatement) -> Option<&Claim> {
    statement.get::<SettleAndClaim>()?.claim.as_ref()
}

pub(super) fn ms(n: u64) -> Duration {
    Duration::from_millis(n)
}

pub(super) fn kind(name: &'static str) -> KindRule {
    KindRule {
        kind: name,
        formerly: &[],
        lease: Duration::from_secs(900),
        timeout: None,
        backoff: Backoff::default(),
        attempts: None,
        in_a_row: false,
        follow_up: None,
        replaces: false,
        needs_key: false,
        is_unique: false,
        expires: None,
        cap: None,
        reserved: 0,
        batch: None,
        limits: Limits::none(),
        blocking: false,
    }
}

pub(super) fn config(concurrency: usize) -> Config {
    let mut config = Config::new(2);
    config.concurrency = concurrency;
    config.jitter = 0.0;
    config.features.schedules.fires = false;
    config
}

/// Chances out of 1,000 that something goes wrong with a statement.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Faults {
    pub(super) lost_before: u64,
    pub(super) lost_after: u64,
    pub(super) refused: u64,
    pub(super) notification_lost: u64,
    pub(super) slow: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Obstacle {
    Lock,
    Error,
}

#[derive(Debug)]
enum Happening {
    Wake(usize),
    Tell(usize, Input),
    Arrive(Arrival),
    HandlerStarts(usize, RunId),
    HandlerEnds(usize, RunId, Option<RunEnd>),
    Do(usize),
}

/// A statement that has come to the server over a connection.
#[derive(Debug)]
struct Arrival {
    node: usize,
    connection: ConnectionId,
    epoch: u64,
    id: StatementId,
    statement: AnyStatement,
    /// Its reply gets lost.
    reply_lost: bool,
    /// How much longer it waits for a lock.
    timeout: Duration,
}

pub(super) struct Node {
    pub(super) name: String,
    pub(super) engine: Option<Engine>,
    connected: BTreeMap<ConnectionId, u64>,
    session: Session,
    handlers: BTreeMap<RunId, Handler>,
    blocking: BTreeSet<usize>,
    /// It may run a job beside an earlier run that hangs.
    pub(super) retries_beside_threads: bool,
    /// Runs whose blocking handlers have started.
    threads: BTreeSet<RunId>,
    /// A statement may have taken effect after this worker had given it up.
    unsure: bool,
    wake_at: Option<Instant>,
    pub(super) statements: Vec<(Duration, &'static str)>,
    /// How many names each of its claims has had.
    pub(super) claims: Vec<usize>,
    pub(super) events: Vec<Event>,
    pub(super) cancels: Vec<(Duration, RunId, CancelReason)>,
    /// The states of the shutdown: when each began, and how many futures and threads were running.
    pub(super) states: Vec<(Duration, &'static str, usize, usize)>,
    pub(super) stopped: Option<(Duration, Result<ShutdownReport, Error>)>,
    caps: Vec<Option<usize>>,
    concurrency: usize,
    pub(super) shutdown_timeout: Duration,
    pub(super) abort_grace: Duration,
    clock: Clock,
    paused: bool,
    backlog: Vec<Input>,
}

impl Node {
    pub(super) fn events(&self, wanted: fn(&Event) -> bool) -> usize {
        self.events.iter().filter(|event| wanted(event)).count()
    }

    /// How often it has sent this statement.
    pub(super) fn sent(&self, name: &str) -> usize {
        self.statements.iter().filter(|(_, it)| *it == name).count()
    }

    /// How many statements it has sent, without those that come once in a while, whatever happens.
    pub(super) fn sent_for_jobs(&self) -> usize {
        let others =
            ["advance_mark", "cleanup_once", "add_throughput", "wake", "check_setup", "watch_busy_kinds", "peers"];
        self.statements.len() - others.into_iter().map(|name| self.sent(name)).sum::<usize>()
    }
}

type Callback = Box<dyn FnOnce(&mut World)>;

pub(super) struct World {
    start: Instant,
    pub(super) time: Duration,
    pub(super) server: Server,
    pub(super) server_up: bool,
    enqueues: notifications::Enqueues,
    /// By how much the server's clock is ahead of the time here.
    pub(super) server_ahead: Duration,
    /// The server accepts statements and connections but never replies, like a stopped process.
    pub(super) hung: bool,
    /// The table is locked, so statements that write are refused after the lock's timeout.
    pub(super) locked: bool,
    /// How long a cleanup takes that begins at the oldest job.
    pub(super) full_searches_take: Duration,
    /// The statements with this name take this long.
    pub(super) slow_statement: Option<(&'static str, Duration)>,
    /// The statements with this name run into the obstacle.
    pub(super) obstacle: Option<(&'static str, Obstacle)>,
    /// The way of new connections.
    pub(super) route: Route,
    /// Statements that the server always refuses.
    pub(super) refuses: fn(&AnyStatement) -> bool,
    /// How long the line of a node needs for each claimed job and each result.
    pub(super) lines: BTreeMap<usize, Duration>,
    /// Keys of interests that another session has locked.
    pub(super) contested: BTreeSet<i64>,
    /// Statements that the server executes without a reply, as when it waits for a standby.
    pub(super) ignores: fn(&AnyStatement) -> bool,
    /// How many notifications were sent.
    pub(super) notified: usize,
    /// Workers that are added from now on don't listen for notifications.
    pub(super) deaf: bool,
    /// Nodes that cannot connect although the server is up.
    pub(super) unreachable: BTreeSet<usize>,
    /// No worker reaches the server, although it runs.
    pub(super) cut_off: bool,
    /// Until this time the network loses everything, but no connection ends.
    pub(super) silent_until: Duration,
    /// Each statement takes so much longer.
    pub(super) latency: Duration,
    pub(super) nodes: Vec<Node>,
    behaviour: Box<dyn Fn(&str, RunId) -> Behaviour>,
    /// Says by node and job whether that worker's code is too old for the payload.
    pub(super) cannot_decode: fn(usize, i64) -> bool,
    pub(super) faults: Faults,
    /// Faults that a script has ordered.
    pub(super) mishaps: Mishaps,
    pub(super) audit: Option<Audit>,
    random: u64,
    queue: BinaryHeap<Reverse<(Duration, u64)>>,
    happenings: BTreeMap<u64, Happening>,
    callbacks: Vec<Option<Callback>>,
    /// Nodes that got an input at this moment and have not decided yet.
    told: BTreeSet<usize>,
    sequence: u64,
    spins: (Duration, u32),
    /// When each batch was started, and its size.
    pub(super) batches: Vec<(Duration, usize)>,
    /// All workers that are added from now on share these slots.
    pub(super) shared_slots: Option<SharedSlots>,
    /// Nodes that other nodes have told about free slots.
    woken: Arc<Mutex<Vec<usize>>>,
    /// How often a job ran twice at the same time.
    pub(super) overlaps: usize,
    /// When each handler started.
    pub(super) starts: Vec<(Duration, RunId)>,
    lost: LostCommits,
}

impl World {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            #[expect(clippy::disallowed_methods, reason = "the simulated clock has to start somewhere")]
            start: Instant::now(),
            time: Duration::ZERO,
            server: Server::default(),
            server_up: true,
            enqueues: notifications::Enqueues::default(),
            server_ahead: Duration::ZERO,
            hung: false,
            locked: false,
            full_searches_take: Duration::ZERO,
            slow_statement: None,
            obstacle: None,
            route: Route::Direct,
            refuses: |_| false,
            lines: BTreeMap::new(),
            contested: BTreeSet::new(),
            ignores: |_| false,
            notified: 0,
            deaf: false,
            unreachable: BTreeSet::new(),
            cut_off: false,
            silent_until: Duration::ZERO,
            latency: Duration::ZERO,
            nodes: Vec::new(),
            behaviour: Box::new(|_, _| Behaviour::takes(ms(1))),
            cannot_decode: |_, _| false,
            faults: Faults::default(),
            mishaps: Mishaps::default(),
            audit: None,
            random: seed,
            queue: BinaryHeap::new(),
            happenings: BTreeMap::new(),
            callbacks: Vec::new(),
            told: BTreeSet::new(),
            sequence: 0,
            spins: (Duration::ZERO, 0),
            batches: Vec::new(),
            shared_slots: None,
            woken: Arc::default(),
            overlaps: 0,
            starts: Vec::new(),
            lost: LostCommits::default(),
        }
    }

    /// The time on a node's clock.
    fn now(&self, node: usize) -> Instant {
        self.nodes[node].clock.shows(self.start, self.time)
    }

    pub(super) fn random(&mut self, below: u64) -> u64 {
        self.random = self.random.wrapping_add(0x9E37_79B9_7F4A_7C15);
        mix(self.random) % below
    }

    fn chance(&mut self, per_mille: u64) -> bool {
        per_mille > 0 && self.random(1_000) < per_mille
    }

    pub(super) fn add(&mut self, config: Config, kinds: Vec<KindRule>) -> usize {
        self.add_with(config, kinds, Clock::default())
    }

    pub(super) fn add_with(&mut self, mut config: Config, kinds: Vec<KindRule>, clock: Clock) -> usize {
        config.shared_slots = self.shared_slots.clone();
        if config.shared_slots.is_some() {
            config.fetch_ahead = 0;
        }
        let index = self.nodes.len();
        let name = format!("host:{index}:sim");
        let seed = mix(self.random ^ index as u64);
        let node = Node {
            name: name.clone(),
            engine: None,
            connected: BTreeMap::new(),
            session: Session::default(),
            handlers: BTreeMap::new(),
            blocking: kinds.iter().enumerate().filter(|(_, rule)| rule.blocking).map(|(index, _)| index).collect(),
            threads: BTreeSet::new(),
            unsure: false,
            retries_beside_threads: false,
            wake_at: None,
            statements: Vec::new(),
            claims: Vec::new(),
            events: Vec::new(),
            cancels: Vec::new(),
            states: Vec::new(),
            stopped: None,
            caps: kinds.iter().map(|rule| rule.cap).collect(),
            concurrency: config.concurrency,
            shutdown_timeout: config.shutdown_timeout,
            abort_grace: config.abort_grace,
            clock,
            paused: false,
            backlog: Vec::new(),
        };
        let (channel, listen) = (notifications::CHANNEL.to_owned(), !self.deaf);
        let rules =
            Rules { config, kinds, worker: name.into(), channel, listen, seed, installed_at: Default::default() };
        self.nodes.push(node);
        let woken = Arc::clone(&self.woken);
        let wake = move || woken.lock().unwrap().push(index);
        self.nodes[index].engine =
            Some(Engine::new(rules, crate::features::registry::duties, self.now(index), Box::new(wake)));
        self.drive(index);
        index
    }

    fn schedule(&mut self, after: Duration, happening: Happening) {
        self.sequence += 1;
        self.queue.push(Reverse((self.time + after, self.sequence)));
        self.happenings.insert(self.sequence, happening);
    }

    pub(super) fn at(&mut self, time: Duration, action: impl FnOnce(&mut Self) + 'static) {
        self.callbacks.push(Some(Box::new(action)));
        let index = self.callbacks.len() - 1;
        self.schedule(time.saturating_sub(self.time), Happening::Do(index));
    }

    /// Runs until the time has come.
    pub(super) fn run_until(&mut self, end: Duration) {
        while let Some(Reverse((time, _))) = self.queue.peek().copied() {
            if time > end {
                break;
            }
            self.step();
        }
        self.time = end;
        self.server.now = end + self.server_ahead;
    }

    /// Runs while `going` is true, at most until this time. Returns false if the time was over first.
    pub(super) fn run_while(&mut self, end: Duration, mut going: impl FnMut(&Self) -> bool) -> bool {
        while going(self) {
            match self.queue.peek() {
                Some(Reverse((time, _))) if *time <= end => self.step(),
                _ => return false,
            }
        }
        true
    }

    fn step(&mut self) {
        let Some(Reverse((time, sequence))) = self.queue.pop() else { return };
        self.time = time;
        self.server.now = time + self.server_ahead;
        let Some(happening) = self.happenings.remove(&sequence) else { return };
        self.happen(happening);
        if self.queue.peek().is_none_or(|Reverse((time, _))| *time > self.time) {
            self.drive_told();
        }
        self.audit();
    }

    fn happen(&mut self, happening: Happening) {
        match happening {
            Happening::Wake(node) => {
                if self.nodes[node].wake_at.is_some_and(|at| at <= self.now(node)) {
                    self.nodes[node].wake_at = None;
                    self.tell(node, Input::Tick);
                }
            }
            Happening::Tell(node, input) => self.tell(node, input),
            Happening::Arrive(arrival) => self.arrive(arrival),
            Happening::HandlerStarts(node, id) => self.handler_starts(node, id),
            Happening::HandlerEnds(node, id, end) => self.handler_ends(node, id, end),
            Happening::Do(index) => {
                if let Some(action) = self.callbacks[index].take() {
                    action(self);
                }
            }
        }
    }

    pub(super) fn tell(&mut self, node: usize, input: Input) {
        if self.nodes[node].paused {
            self.nodes[node].backlog.push(input);
            return;
        }
        let now = self.now(node);
        if !matches!(input, Input::Tick | Input::Connected(..) | Input::Reply(_, Ok(_))) {
            self.reasons(node);
        }
        if let Some(engine) = &mut self.nodes[node].engine {
            engine.input(now, input);
            self.told.insert(node);
            if self.queue.peek().is_none_or(|Reverse((time, _))| *time > self.time) {
                self.drive_told();
            }
        }
    }

    fn wake_nodes(&mut self) {
        let woken = std::mem::take(&mut *self.woken.lock().unwrap());
        for node in woken {
            self.schedule(Duration::ZERO, Happening::Tell(node, Input::SlotsLeft));
        }
    }

    /// The driver passes on everything that has happened before it tries what to do.
    fn drive_told(&mut self) {
        while let Some(node) = self.told.pop_first() {
            self.drive(node);
        }
    }

    /// Stops the process as SIGSTOP does.
    pub(super) fn freeze(&mut self, node: usize) {
        self.nodes[node].paused = true;
        self.freezes(node);
    }

    pub(super) fn thaw(&mut self, node: usize) {
        self.nodes[node].paused = false;
        self.thaws(node);
        for input in std::mem::take(&mut self.nodes[node].backlog) {
            self.tell(node, input);
        }
        self.tell(node, Input::Tick);
    }

    /// Ends the process as SIGKILL does.
    pub(super) fn kill(&mut self, node: usize) {
        let it = &mut self.nodes[node];
        it.engine = None;
        it.handlers.clear();
        it.connected.clear();
        self.wake_nodes();
    }

    /// Ends a connection. The statement in flight gets no reply.
    pub(super) fn cut(&mut self, node: usize, connection: ConnectionId) {
        if let Some(epoch) = self.nodes[node].connected.remove(&connection) {
            self.tell(node, Input::Lost(connection, epoch, Fault::connection("connection cut")));
        }
    }

    /// All connections of all workers end.
    pub(super) fn cut_all(&mut self) {
        for node in 0..self.nodes.len() {
            ConnectionId::ALL.into_iter().for_each(|connection| self.cut(node, connection));
        }
    }

    /// Returns true while no worker reaches the server.
    pub(super) fn is_outage(&self) -> bool {
        !self.server_up || self.cut_off || self.silent_until > self.time
    }

    /// Stops the server for this time.
    pub(super) fn take_server_away(&mut self, time: Duration) {
        self.server_up = false;
        self.cut_all();
        self.at(self.time + time, |world| world.server_up = true);
    }

    /// Sets the server's clock.
    pub(super) fn set_server_clock(&mut self, ahead: Duration) {
        self.server_ahead = ahead;
        self.server.now = self.time + ahead;
    }

    /// The connection hangs. It loses everything, and the worker hears nothing.
    pub(super) fn mute(&mut self, node: usize, connection: ConnectionId) {
        self.nodes[node].connected.remove(&connection);
    }

    fn drive(&mut self, node: usize) {
        let now = self.now(node);
        while let Some(output) = self.nodes[node].engine.as_mut().and_then(|engine| engine.output(now)) {
            self.obey(node, output);
        }
        if let Some(engine) = &self.nodes[node].engine {
            let runs = &engine.context().runs;
            let slots: BTreeSet<RunId> = runs.running().map(|(id, run)| run.batch.unwrap_or(id)).collect();
            assert_eq!(runs.handlers() + runs.waiting_for_slots() + runs.starts_to_record().len(), slots.len());
        }
        self.wake_nodes();
        let deadline = self.nodes[node].engine.as_mut().and_then(Engine::deadline);
        if let Some(at) = deadline {
            self.spins = if self.spins.0 == self.time { (self.time, self.spins.1 + 1) } else { (self.time, 0) };
            assert!(self.spins.1 < 10_000, "{} spins at {:?}", self.nodes[node].name, self.time);
            if self.nodes[node].wake_at != Some(at) {
                self.nodes[node].wake_at = Some(at);
                let time = self.nodes[node].clock.time_at(self.start, at);
                self.schedule(time.saturating_sub(self.time), Happening::Wake(node));
            }
        }
    }

    fn obey(&mut self, node: usize, output: Output) {
        match output {
            Output::Connect(connection, epoch) => self.connect(node, connection, epoch),
            Output::Disconnect(connection) => {
                self.nodes[node].connected.remove(&connection);
            }
            Output::Execute(connection, id, statement, lock_wait) => {
                self.send(node, connection, id, statement, lock_wait)
            }
            Output::Start(start) => self.start(node, *start, None),
            Output::StartBatch(starts) => self.start_batch(node, starts),
            Output::Cancel(id, reason) => {
                self.nodes[node].cancels.push((self.time, id, reason));
                self.cancel(node, id);
            }
            Output::Abort(id) => self.abort(node, id),
            Output::Observe(event) => self.observe(node, event),
            Output::Stopped(result) => {
                if let Ok(report) = &result {
                    self.audit_report(node, report);
                }
                self.nodes[node].stopped = Some((self.time, result));
            }
        }
    }

    fn observe(&mut self, node: usize, event: Event) {
        self.audit_event(&event);
        if let Event::ShutdownState { state, asynchronous, blocking } = event {
            self.nodes[node].states.push((self.time, state, asynchronous, blocking));
        }
        self.nodes[node].events.push(event);
    }

    fn connect(&mut self, node: usize, connection: ConnectionId, epoch: u64) {
        self.nodes[node].connected.remove(&connection);
        if self.hung || self.silence() > CONNECT_TIMEOUT {
            let late = Input::Lost(connection, epoch, Fault::connection("no answer"));
            self.schedule(CONNECT_TIMEOUT, Happening::Tell(node, late));
        } else if self.server_up && !self.cut_off && !self.unreachable.contains(&node) {
            self.nodes[node].connected.insert(connection, epoch);
            self.schedule(
                ms(2) + self.silence(),
                Happening::Tell(node, Input::Connected(connection, epoch, self.route)),
            );
        } else {
            self.schedule(
                ms(1),
                Happening::Tell(node, Input::Lost(connection, epoch, Fault::connection("connection refused"))),
            );
        }
    }

    /// How long a packet is delayed by a silent network, with the growing pauses of TCP.
    fn silence(&self) -> Duration {
        let lasting = self.silent_until.saturating_sub(self.time);
        let mut sent_again = Duration::ZERO;
        while sent_again < lasting {
            sent_again = sent_again * 2 + ms(200);
        }
        sent_again
    }

    fn send(
        &mut self,
        node: usize,
        connection: ConnectionId,
        id: StatementId,
        statement: AnyStatement,
        lock_wait: LockWait,
    ) {
        self.nodes[node].statements.push((self.time, statement.name()));
        self.nodes[node].claims.extend(claim_of(&statement).map(|claim| claim.kinds.len()));
        self.audit_fetch_ahead(node, &statement);
        self.audit_rate(node);
        let epoch = self.nodes[node].connected.get(&connection).copied();
        let Some(epoch) = epoch.filter(|_| !self.hung) else { return };
        let transfer = self.transfer(node, &statement);
        if transfer >= STATEMENT_TIMEOUT {
            return self.schedule(STATEMENT_TIMEOUT, Happening::Tell(node, Input::Reply(id, Err(refused()))));
        }
        let mishap = self.mishaps.of_statement(node, connection);
        let late = matches!(mishap, Some(Mishap::Slow(_) | Mishap::LostMeanwhile(_)));
        self.nodes[node].unsure |= late || !transfer.is_zero() || !self.silence().is_zero();
        let slow = match mishap {
            Some(Mishap::Slow(time) | Mishap::LostMeanwhile(time)) => time,
            _ if self.chance(self.faults.slow) => ms(self.random(3_000)),
            _ if let Some((_, time)) = self.slow_statement.filter(|(name, _)| *name == statement.name()) => time,
            _ => transfer + self.search_time(&statement),
        };
        if mishap.is_some() {
            self.trouble(node, slow);
        }
        let slow = slow.max(self.silence()) + self.latency;
        if (self.refuses)(&statement) || matches!(mishap, Some(Mishap::Refused)) || self.chance(self.faults.refused) {
            self.schedule(TRIP + slow, Happening::Tell(node, Input::Reply(id, Err(refused()))));
            return;
        }
        if matches!(mishap, Some(Mishap::LostBefore)) || self.chance(self.faults.lost_before) {
            self.nodes[node].connected.remove(&connection);
            self.schedule(TRIP, Happening::Tell(node, Input::Lost(connection, epoch, Fault::connection("cut before"))));
            return;
        }
        let reply_lost = matches!(mishap, Some(Mishap::LostAfter)) || self.chance(self.faults.lost_after);
        let timeout = if lock_wait == LockWait::Long { LOCK_TIMEOUT } else { ms(25) };
        let arrival = Arrival { node, connection, epoch, id, statement, reply_lost, timeout };
        self.schedule(TRIP / 2 + slow, Happening::Arrive(arrival));
        if matches!(mishap, Some(Mishap::LostMeanwhile(_))) {
            self.nodes[node].connected.remove(&connection);
            self.schedule(
                TRIP,
                Happening::Tell(node, Input::Lost(connection, epoch, Fault::connection("cut meanwhile"))),
            );
        }
    }

    /// How long the statement steps over deleted rows.
    fn search_time(&self, statement: &AnyStatement) -> Duration {
        if claim_of(statement).is_some() || statement.is::<NextWork>() || statement.is::<Promote>() {
            self.server.time_for_dead_rows()
        } else if statement.get::<Sweep>().is_some_and(|batch| batch.from.is_infinite()) {
            self.full_searches_take
        } else {
            Duration::ZERO
        }
    }

    /// How long the node's line needs for the statement and its reply.
    fn transfer(&self, node: usize, statement: &AnyStatement) -> Duration {
        let Some(each) = self.lines.get(&node) else { return Duration::ZERO };
        let Some(SettleAndClaim { settle, claim }) = statement.get::<SettleAndClaim>() else { return Duration::ZERO };
        let rows = settle.as_ref().map_or(0, |settle| settle.rows.len());
        let rows = rows + claim.as_ref().map_or(0, |claim| self.server.would_claim(claim));
        *each * u32::try_from(rows).unwrap()
    }

    fn arrive(&mut self, arrival: Arrival) {
        let obstacle = self.obstacle.filter(|(name, _)| *name == arrival.statement.name()).map(|(_, it)| it);
        if self.locked && writes(&arrival.statement) || obstacle == Some(Obstacle::Lock) {
            return self.wait_for_lock(arrival);
        }
        let Arrival { node, connection, epoch, id, statement, reply_lost, .. } = arrival;
        if !self.server_up || self.hung {
            return;
        }
        self.assert_released_jobs_rest(node, &statement);
        self.assert_writes_reach_their_claims(node, &statement);
        if (obstacle.is_some() || self.server.refuses(&statement))
            && self.nodes[node].connected.get(&connection) == Some(&epoch)
        {
            let fault = Fault { kind: FaultKind::Statement, message: "invalid page".to_owned(), ..refused() };
            return self.schedule(TRIP / 2, Happening::Tell(node, Input::Reply(id, Err(fault))));
        }
        if claim_of(&statement).is_some_and(|claim| !self.server.has_declarations(claim)) {
            let fault = Fault { code: Some(SqlState::from_code(UNDECLARED)), ..refused() };
            return self.schedule(TRIP / 2, Happening::Tell(node, Input::Reply(id, Err(fault))));
        }
        // The server executes a statement that it has received, even if the connection is gone.
        let reply = self.execute_in_session(node, epoch, &statement).unwrap_or_else(|| self.server.execute(&statement));
        if self.nodes[node].connected.get(&connection) != Some(&epoch) || (self.ignores)(&statement) {
            return;
        }
        if reply_lost {
            self.nodes[node].connected.remove(&connection);
            self.schedule(TRIP, Happening::Tell(node, Input::Lost(connection, epoch, Fault::connection("cut after"))));
            return;
        }
        self.schedule(TRIP / 2, Happening::Tell(node, Input::Reply(id, Ok(reply))));
    }

    fn wait_for_lock(&mut self, arrival: Arrival) {
        self.nodes[arrival.node].unsure = true;
        if let Some(timeout) = arrival.timeout.checked_sub(LOOK) {
            self.schedule(LOOK, Happening::Arrive(Arrival { timeout, ..arrival }));
        } else {
            self.tell(
                arrival.node,
                Input::Reply(arrival.id, Err(Fault { code: Some(SqlState::LOCK_NOT_AVAILABLE), ..refused() })),
            );
        }
    }

    /// A queue enqueues a job and notifies workers.
    pub(super) fn enqueue(&mut self, kind: &'static str, priority: Priority, delay: Duration) -> i64 {
        let id = self.server.enqueue(kind, priority, delay);
        if delay.is_zero() {
            self.announce_job(kind);
        } else {
            self.announce(kind, delay);
        }
        id
    }

    /// A queue cancels running jobs and notifies their workers.
    pub(super) fn request_cancel(&mut self, jobs: &[i64]) {
        for job in jobs {
            assert!(self.server.request_cancel(*job), "job {job} is running");
        }
        self.broadcast(&crate::sql::notification::encode_cancelled(jobs));
    }

    pub(super) fn enqueue_many(&mut self, kind: &'static str, count: usize) {
        for _ in 0..count {
            self.server.enqueue(kind, Priority::Normal, Duration::ZERO);
        }
        self.announce(kind, Duration::ZERO);
    }

    /// Tells a worker to stop and waits until it has. Returns the time that it took, and its report.
    pub(super) fn stop(&mut self, node: usize, within: Duration) -> (Duration, ShutdownReport) {
        let told = self.time;
        self.tell(node, Input::Shutdown);
        self.run_while(told + within, |world| world.nodes[node].stopped.is_none());
        let (at, report) = self.stopped(node).unwrap_or_else(|| panic!("not stopped {within:?} after {told:?}"));
        (at.saturating_sub(told), report)
    }

    /// When a worker stopped, and its report.
    pub(super) fn stopped(&self, node: usize) -> Option<(Duration, ShutdownReport)> {
        let (at, result) = self.nodes[node].stopped.as_ref()?;
        Some((*at, result.as_ref().unwrap().clone()))
    }

    pub(super) fn states(&self, node: usize) -> Vec<&'static str> {
        self.nodes[node].states.iter().map(|(_, state, ..)| *state).collect()
    }

    /// A handler begins a transaction that completes its job. The row is locked until the commit.
    pub(super) fn hold_row(&mut self, job: i64) {
        self.server.locked.insert(job);
    }

    pub(super) fn has_all_slots(&self, node: usize) -> bool {
        let it = &self.nodes[node];
        it.engine.as_ref().is_some_and(|engine| engine.context().runs.free_slots() == it.concurrency)
    }

    pub(super) fn all_finished(&self) -> bool {
        self.server.live.is_empty()
    }

    pub(super) fn entries(&self, what: &str) -> usize {
        self.server.journal.iter().filter(|entry| entry.what == what).count()
    }

    pub(super) fn claimed_by(&self, node: usize) -> usize {
        let name = &self.nodes[node].name;
        self.server.live.values().filter(|row| matches!(&row.state, State::Claimed { by, .. } if by == name)).count()
    }

    /// Checks a stopped worker's report. It must name each claim that the worker knew of and left, and count each
    /// result.
    pub(super) fn assert_stopped_soundly(&self, node: usize, report: &ShutdownReport, abort_grace: Duration) {
        let entered =
            |wanted| self.nodes[node].states.iter().find(|(_, state, ..)| *state == wanted).map(|(at, ..)| *at);
        // The worker measures this time with its own clock.
        let timeout = self.nodes[node].clock.longest(abort_grace).saturating_sub(Duration::from_micros(1));
        let gave_up = entered("forced").is_some_and(|at| entered("stopped") >= Some(at + timeout));
        let name = &self.nodes[node].name;
        let left: BTreeSet<i64> = report.left_claimed.iter().map(|left| left.job.get()).collect();
        // A worker that gave up may not know of its last claim. Nor does it know of a claim that took effect late.
        let heard: BTreeSet<RunId> = self.starts.iter().map(|(_, id)| *id).collect();
        for (job, row) in self.server.live.iter() {
            let ours = matches!(&row.state, State::Claimed { by, .. } if by == name);
            let known =
                !gave_up && !self.nodes[node].unsure || heard.contains(&RunId { job: *job, run: row.run_count });
            let known = known && self.lost.ends_by(name).next().is_none();
            assert!(!ours || left.contains(job) || !known, "job {job} is left without a word: {report:?}");
        }
        let ended = self.server.journal.iter().filter(|entry| entry.by == *name && entry.what != "stale-recovered");
        let (stored, counted) = (ended.count(), report.settled + report.timed_out + report.released + report.expired);
        // The worker may not know that a handler has completed its job at the last moment.
        let unsure = |left: &&LeftClaimed| {
            left.reason == LeftReason::NotStored || self.server.finished.contains_key(&left.job.get())
        };
        let unsure = report.left_claimed.iter().filter(unsure).count();
        let counted = usize::try_from(counted).unwrap();
        let ever_stored = stored + self.lost.ends_by(name).count();
        assert!(counted <= ever_stored && stored <= counted + unsure, "{stored} results are stored: {report:?}");
    }

    /// Checks the rules that must hold whatever has gone wrong.
    pub(super) fn assert_sound(&self) {
        let mut seen = BTreeSet::new();
        for entry in &self.server.journal {
            assert!(seen.insert(entry.id), "run {} ended twice", entry.id);
        }
        for (id, (row, _)) in &self.server.finished {
            for run in 1..=row.run_count {
                assert!(seen.contains(&RunId { job: *id, run }), "run {id}/{run} has no entry");
            }
        }
        let mut claimed = BTreeSet::new();
        for (_, id, ..) in &self.server.claims {
            assert!(claimed.insert(*id), "run {id} was claimed twice");
        }
    }
}

fn writes(statement: &AnyStatement) -> bool {
    !(statement.is::<CheckVersion>()
        || statement.is::<CheckSetup>()
        || statement.is::<Stale>()
        || statement.is::<NextWork>()
        || statement.is::<OwnClaims>()
        || statement.is::<CheckClaims>()
        || statement.is::<History>()
        || statement.is::<AnyStartable>()
        || statement.is::<Cancellations>()
        || statement.is::<CheckWindow>()
        || statement.is::<NextReady>()
        || statement.is::<ListPeers>()
        || statement.is::<HoldRank>()
        || statement.is::<WatchBusyKinds>()
        || statement.is::<FindDueSchedules>()
        || statement.is::<Sweep>()
        || statement.is::<CleanupOnce>()
        || statement.is::<AddThroughput>()
        || statement.is::<Declare>()
        || statement.is::<Heartbeat>()
        || statement.is::<Leave>()
        || statement.is::<Wake>()
        || statement.is::<ShowInterest>()
        || statement.is::<Listen>()
        || statement.is::<Notify>())
}

fn refused() -> Fault {
    Fault {
        kind: FaultKind::Transient,
        outcome: OutcomeKnown::NotDone,
        message: "refused for now".to_owned(),
        code: None,
        source: None,
    }
}
