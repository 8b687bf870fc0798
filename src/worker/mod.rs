//! Decides for a worker: when to claim, what happens to each job, and how to stop.
#![deny(clippy::disallowed_methods)]

mod aborting;
pub(crate) mod builder;
mod cancelling;
mod claim_checks;
mod claim_start;
mod claiming;
mod cleanup;
mod declaring;
pub(crate) mod drain;
mod due_jobs;
mod first_look;
mod handler_requests;
mod in_flight;
pub(crate) mod kinds;
mod lane_cursor;
mod lanes;
mod leases;
mod links;
mod look_back;
mod lost_claims;
mod notifying;
mod outages;
mod own_claims;
mod priority_turns;
pub(crate) mod queries;
mod refused_jobs;
mod run_result;
mod runs;
mod schedules;
mod second_link;
mod server_clock;
pub(crate) mod settings;
mod settling;
pub(crate) mod shared_slots;
mod sharing;
mod shutdown;
pub(crate) mod shutdown_report;
mod slots;
mod slots_taken;
mod starting;
mod throughput;
mod timers;
mod waits;
mod watch_link;
mod work_link;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::connection::fault::Fault;
use crate::connection::link::{Epoch, LinkState, StatementId};
use crate::error::Error;
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::handler::report::RunReport;
use crate::handler::request::HandlerRequest;
use crate::job::backoff::Backoff;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::sql::statement::{Reply, Statement};
use crate::time::later;

use cancelling::Cancelling;
use claiming::Claiming;
use cleanup::CleanupRound;
use declaring::Declaration;
use drain::DrainProgress;
use due_jobs::DueJobs;
use first_look::FirstLook;
use handler_requests::HandlerRequests;
use in_flight::Sent;
use kinds::KindRule;
use lost_claims::LostClaims;
use notifying::Announcements;
use outages::Outages;
use own_claims::LostReplies;
use refused_jobs::RefusedJobs;
use runs::ActiveRuns;
use schedules::Schedules;
use server_clock::ServerClock;
use settings::Config;
use settling::{SettleDelay, Settling};
use sharing::Sharing;
use shutdown::Phase;
use shutdown_report::ShutdownReport;
use throughput::Throughput;
use timers::{Timer, Timers};
use waits::Waits;
use watch_link::Subscription;
use work_link::SchemaCheck;

/// A connection of the worker. Their number doesn't depend on the number of slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Link {
    /// Claims and settles.
    Work,
    /// Settles and claims beside the work link, if there is much to do.
    Second,
    /// Listens, renews leases and notifies. So none of this waits behind claims.
    Watch,
}

impl Link {
    pub(crate) const ALL: [Self; 3] = [Self::Work, Self::Second, Self::Watch];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Work => "work",
            Self::Second => "second",
            Self::Watch => "watch",
        }
    }
}

/// An event that the driver reports.
#[derive(Debug)]
pub(crate) enum Input {
    /// Only time has passed.
    Tick,
    /// A notification arrived on the watch link.
    Notified(String),
    /// The connection that [`Output::Connect`] asked for is there, with its session settings.
    Connected(Link, Epoch),
    /// This connection could not be made, or is gone.
    Lost(Link, Epoch, Fault),
    /// The reply to [`Output::Execute`].
    Reply(StatementId, Result<Reply, Fault>),
    /// The handler has started. Only runs with [`Start::report_start`] report this.
    Started(RunId),
    /// The handler has ended, and nothing of the run is left.
    Finished(RunId, RunReport),
    /// A handler wants something from the database.
    Asked(RunId, HandlerRequest),
    /// A worker that shares slots with this one has left some.
    SlotsLeft,
    /// The worker has to stop. The tokens of its runs were cancelled with the shutdown token, because they are its
    /// children.
    Shutdown,
    /// The future of the worker was dropped.
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only a future can be dropped"))]
    Abandoned,
}

/// An instruction to the driver.
#[derive(Debug)]
pub(crate) enum Output {
    /// Make this connection, and drop the link's previous one. Report `Connected` or `Lost`.
    Connect(Link, Epoch),
    /// Drop the link's connection at once, whatever it is doing. Report nothing.
    Disconnect(Link),
    /// Execute this statement on the link. Report `Reply`, or `Lost` if the connection ends.
    Execute(Link, StatementId, Statement),
    /// Start this run. Report `Finished` in the end.
    Start(Box<Start>),
    /// Cancel the run's token.
    Cancel(RunId, CancelReason),
    /// Stop this run. Drop its future, and then report `Finished` with `Aborted`. If it runs on a thread and its
    /// handler has not started, take it back and report `Finished` with `NotStarted`. Leave a started thread alone.
    Abort(RunId),
    /// Tell the observers.
    Observe(Event),
    /// Everything has ended. This is the last output.
    Stopped(Result<ShutdownReport, Error>),
}

/// A run to start.
#[derive(Debug)]
pub(crate) struct Start {
    pub(crate) id: RunId,
    /// The index in [`Rules::kinds`].
    pub(crate) kind: usize,
    pub(crate) job: ClaimedJob,
    /// True if the start of the handler has to be reported, because its time-out counts from there.
    pub(crate) report_start: bool,
}

/// The settings of a worker, and facts about it that never change.
#[derive(Debug)]
pub(crate) struct Rules {
    pub(crate) config: Config,
    pub(crate) kinds: Vec<KindRule>,
    /// `host:pid:suffix`.
    pub(crate) worker: Arc<str>,
    /// The NOTIFY channel, which is the schema's name.
    pub(crate) channel: String,
    /// False if this worker hears no notifications, for example behind a pooler.
    pub(crate) listen: bool,
    /// A random number. It spreads actions that all workers would otherwise do at the same time.
    pub(crate) seed: u64,
}

impl Rules {
    fn backoff_of(&self, kind: Option<usize>) -> Backoff {
        kind.and_then(|kind| self.kinds.get(kind)).map_or(self.config.backoff, |rule| rule.backoff)
    }

    fn timeout_of(&self, kind: usize) -> Duration {
        self.kinds.get(kind).and_then(|rule| rule.timeout).unwrap_or_default()
    }

    fn shortest_lease(&self) -> Option<Duration> {
        self.kinds.iter().map(|rule| rule.lease).min()
    }

    fn kind_index(&self, kind: &str) -> Option<usize> {
        self.kinds.iter().position(|rule| rule.names().any(|name| name == kind))
    }
}

/// The worker's state machine. It decides, and never waits.
///
/// The driver tells it what has happened and does what it says:
///
/// > 1. Call [`output`](Self::output) until it is `None`, doing each thing at once and waiting for none of them.
/// > 2. Wait until something happened, at most until [`deadline`](Self::deadline).
/// > 3. Pass everything that happened to [`input`](Self::input), with the time at which it is passed.
///
/// The driver passes on all events before it asks for the next output. This makes batches: results gather while a
/// statement is in flight, and then one exchange settles them all and claims jobs for all free slots.
///
/// An input may come late, twice or never. The engine has its own deadline for each statement and for each attempt to
/// connect. `now` must not run backwards.
#[derive(Debug)]
pub(crate) struct Engine {
    rules: Rules,
    phase: Phase,

    work: LinkState<Sent>,
    second: LinkState<Sent>,
    watch: LinkState<Sent>,
    /// Counts the statements that were sent, to number them.
    statements: u64,
    schema_check: SchemaCheck,
    subscription: Subscription,
    lost_replies: LostReplies,

    runs: ActiveRuns,
    /// Only a worker that shares its slots with others has this.
    sharing: Option<Sharing>,
    claiming: Claiming,
    declaration: Declaration,
    due_jobs: DueJobs,
    lost_claims: LostClaims,
    refused_jobs: RefusedJobs,
    settling: Settling,
    settle_delay: SettleDelay,
    handler_requests: HandlerRequests,
    waits: Waits,
    cancelling: Cancelling,
    announcements: Announcements,
    first_look: FirstLook,
    cleanup: CleanupRound,
    schedules: Schedules,
    throughput: Throughput,

    timers: Timers,
    clock: ServerClock,
    outages: Outages,
    /// The last renewal failed.
    renewals_fail: bool,
    /// The time of the longest run that did not fail.
    longest_run: Duration,
    /// When [`advance`](Self::advance) was called last.
    advanced_to: Instant,
    /// The deadline that the driver was given last.
    deadline: Option<Instant>,

    report: ShutdownReport,
    /// Only a worker of tests has this.
    drain: Option<DrainProgress>,
    outbox: VecDeque<Output>,
}

impl Engine {
    /// `wake` has to pass on [`Input::SlotsLeft`]. It is called on threads of other workers.
    pub(crate) fn new(rules: Rules, now: Instant, wake: impl Fn() + Send + Sync + 'static) -> Self {
        let mut engine = Self {
            phase: Phase::Running,
            work: LinkState::new(rules.seed, now),
            second: LinkState::new(rules.seed.rotate_left(16), now),
            watch: LinkState::new(rules.seed.rotate_left(32), now),
            statements: 0,
            schema_check: SchemaCheck::default(),
            subscription: Subscription::default(),
            lost_replies: LostReplies::default(),
            runs: ActiveRuns::new(rules.kinds.len()),
            sharing: rules.config.shared_slots.as_ref().map(|slots| Sharing::new(slots, &rules, wake)),
            claiming: Claiming::new(&rules),
            declaration: Declaration::new(&rules),
            due_jobs: DueJobs::new(),
            lost_claims: LostClaims::new(),
            refused_jobs: RefusedJobs::default(),
            settling: Settling::default(),
            settle_delay: SettleDelay::default(),
            handler_requests: HandlerRequests::default(),
            waits: Waits::default(),
            cancelling: Cancelling::default(),
            announcements: Announcements::default(),
            first_look: FirstLook::default(),
            cleanup: CleanupRound::new(&rules),
            schedules: Schedules::default(),
            throughput: Throughput::new(&rules),
            timers: Timers::default(),
            clock: ServerClock::default(),
            outages: Outages::default(),
            renewals_fail: false,
            longest_run: Duration::ZERO,
            advanced_to: now,
            deadline: None,
            report: ShutdownReport::default(),
            drain: rules.config.drain.clone().map(DrainProgress::new),
            outbox: VecDeque::new(),
            rules,
        };
        engine.timers.set(Timer::Poll, later(now, engine.rules.config.poll_max));
        let rest = engine.cleanup.first_rest();
        engine.timers.set(Timer::Cleanup, later(now, rest));
        engine.timers.set(Timer::MissedWakes, later(now, waits::FIRST_LOOK));
        engine.advance(now);
        engine
    }

    /// Takes in an event. [`output`](Self::output) decides what follows from it.
    pub(crate) fn input(&mut self, now: Instant, input: Input) {
        if self.is_stopped() {
            return;
        }
        self.notice_suspension(now);
        match input {
            Input::Tick | Input::SlotsLeft => {}
            Input::Notified(payload) => self.notified(now, &payload),
            Input::Connected(link, epoch) => self.connected(now, link, epoch),
            Input::Lost(link, epoch, fault) => self.lost(now, link, epoch, &fault),
            Input::Reply(id, reply) => self.replied(now, id, reply),
            Input::Started(id) => self.started(now, id),
            Input::Finished(id, report) => self.finished(now, id, report),
            Input::Asked(id, ask) => self.handler_requests.add(id, ask),
            Input::Shutdown => self.shut_down(now),
            Input::Abandoned => self.abandon(now),
        }
    }

    /// The next thing to do. `None` until something happens again.
    ///
    /// Decisions are made here and not in [`input`](Self::input), so that they see everything that has happened by now.
    pub(crate) fn output(&mut self, now: Instant) -> Option<Output> {
        if self.outbox.is_empty() && !self.is_stopped() {
            self.advance(now);
        }
        self.outbox.pop_front()
    }

    /// When to come back even if nothing happens.
    pub(crate) fn deadline(&mut self) -> Option<Instant> {
        self.deadline = if self.is_stopped() { None } else { self.next_deadline() };
        self.deadline
    }

    /// Decides what to do at this time.
    fn advance(&mut self, now: Instant) {
        self.advanced_to = now;
        self.pass_time(now);
        if self.is_forced() && !self.work.is_up() {
            self.handler_requests.refuse_all();
        }
        self.drive_work(now);
        self.drive_second(now);
        self.drive_watch(now);
        self.end_drain(now);
        self.stop_when_done();
        self.report_shared_slots(now);
    }

    /// We may have missed something, so search everything again.
    fn search_everything(&mut self) {
        self.claiming.search_everything();
        self.due_jobs.search_everything();
        self.lost_claims.search_everything();
    }

    fn link(&mut self, link: Link) -> &mut LinkState<Sent> {
        match link {
            Link::Work => &mut self.work,
            Link::Second => &mut self.second,
            Link::Watch => &mut self.watch,
        }
    }

    fn observe(&mut self, event: Event) {
        if let Some(drain) = &mut self.drain {
            drain.observe(&event);
        }
        self.outbox.push_back(Output::Observe(event));
    }

    fn rule(&self, kind: usize) -> Option<&KindRule> {
        self.rules.kinds.get(kind)
    }

    fn kind_index(&self, kind: &str) -> Option<usize> {
        self.rules.kind_index(kind)
    }

    /// The name for events. It is empty if this worker doesn't know the kind.
    fn kind_name(&self, kind: Option<usize>) -> &'static str {
        kind.and_then(|kind| self.rule(kind)).map_or("", |rule| rule.kind)
    }
}
