//! Decides for a worker: when to claim, what happens to each job, and how to stop.
//!
//! This file has what the worker and its driver say to each other. `engine.rs` routes it to the parts that decide.
#![deny(clippy::disallowed_methods)]

mod bookkeeping;
pub(crate) mod builder;
pub(crate) mod capacity;
pub(crate) mod claim;
mod connections;
pub(crate) mod context;
pub(crate) mod drain;
pub(crate) mod duty;
pub(crate) mod engine;
mod exchange;
mod failures;
pub(crate) mod health;
pub(crate) mod kinds;
mod lease;
pub(crate) mod marking;
pub(crate) mod notice;
mod notify;
pub(crate) mod prelude;
pub(crate) mod promotion;
pub(crate) mod quarantine;
pub(crate) mod queries;
pub(crate) mod recovery;
pub(crate) mod remaining;
pub(crate) mod requests;
pub(crate) mod runs;
mod server_clock;
pub(crate) mod settings;
mod settle;
pub(crate) mod shared_slots;
mod shutdown;
pub(crate) mod shutdown_report;
pub(crate) mod status;
pub(crate) mod time_slices;
pub(crate) mod timer;

#[cfg(test)]
pub(crate) mod tests;

use std::sync::Arc;
use std::time::Duration;

use crate::connection::fault::Fault;
use crate::connection::pooler::Route;
use crate::connection::state::{Epoch, StatementId};
use crate::error::Error;
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::handler::context::{InstalledAt, Policies};
use crate::handler::report::RunReport;
use crate::handler::request::HandlerRequest;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::job::policy::Policy;
use crate::sql::session::LockWait;
use crate::sql::statement::{AnyStatement, Reply};

use kinds::KindRule;
use settings::Config;
use shutdown_report::ShutdownReport;

/// A lease is renewed when a third of it has passed. So two renewals may fail before it expires.
const RENEWALS_PER_LEASE: u32 = 3;

/// A connection of the worker. Their number doesn't depend on the number of slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ConnectionId {
    /// Claims and settles.
    Work,
    /// Settles and claims beside the work connection, if there is much to do. It also takes
    /// slow scans.
    Second,
    /// Listens, renews leases and notifies. So none of this waits behind claims.
    Watch,
}

impl ConnectionId {
    pub(crate) const ALL: [Self; 3] = [Self::Work, Self::Second, Self::Watch];

    pub(crate) fn name(self) -> &'static str {
        self.pick(["work", "second", "watch"])
    }

    /// Its own one of three values, which are in the order of [`ALL`](Self::ALL).
    pub(crate) fn pick<T>(self, [work, second, watch]: [T; 3]) -> T {
        match self {
            Self::Work => work,
            Self::Second => second,
            Self::Watch => watch,
        }
    }
}

/// An event that the driver reports.
#[derive(Debug)]
pub(crate) enum Input {
    /// Only time has passed.
    Tick,
    /// A notification arrived on the watch connection.
    Notified(String),
    /// The connection that [`Output::Connect`] asked for is there, with its session settings.
    Connected(ConnectionId, Epoch, Route),
    /// This connection could not be made, or is gone.
    Lost(ConnectionId, Epoch, Fault),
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
    /// Make this connection anew, and drop its previous session. Report `Connected` or `Lost`.
    Connect(ConnectionId, Epoch),
    /// Drop the connection at once, whatever it is doing. Report nothing.
    Disconnect(ConnectionId),
    /// Execute this statement on the connection. Report `Reply`, or `Lost` if the connection ends.
    Execute(ConnectionId, StatementId, AnyStatement, LockWait),
    /// Start this run. Report `Finished` in the end.
    Start(Box<Start>),
    /// Start one call for these runs. Report `Finished` for each, the last one when the call has ended. One `Started` counts for all.
    StartBatch(Vec<Start>),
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
    /// True if the start of the handler has to be reported, because its timeout counts from there.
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
    /// False if this worker does not want notifications.
    pub(crate) listen: bool,
    /// A random number. It spreads actions that all workers would otherwise do at the same time.
    pub(crate) seed: u64,
    /// The check of the schema sets it, and the contexts of all runs share it.
    pub(crate) installed_at: InstalledAt,
}

impl Rules {
    pub(crate) fn kind_index(&self, kind: &str) -> Option<usize> {
        self.kinds.iter().position(|rule| rule.names().any(|name| name == kind))
    }

    pub(crate) fn kind(&self, index: impl Into<Option<usize>>) -> Option<&KindRule> {
        self.kinds.get(index.into()?)
    }

    /// The name for events. It is empty if this worker doesn't know the kind.
    pub(crate) fn kind_name(&self, index: impl Into<Option<usize>>) -> &'static str {
        self.kind(index).map_or("", |rule| rule.kind)
    }

    /// The names that jobs for this worker may be stored with.
    pub(crate) fn names(&self) -> Vec<&'static str> {
        self.kinds.iter().flat_map(KindRule::names).collect()
    }

    /// The current and former names of one kind.
    pub(crate) fn names_of(&self, kind: usize) -> impl Iterator<Item = &'static str> {
        self.kind(kind).into_iter().flat_map(KindRule::names)
    }

    pub(crate) fn policy_of(&self, kind: Option<usize>) -> Policy {
        let (rule, Config { backstop, backoff, jitter, .. }) = (self.kind(kind), &self.config);
        Policy {
            attempts: rule.and_then(|rule| rule.attempts).or(*backstop),
            in_a_row: rule.is_some_and(|rule| rule.in_a_row),
            backoff: rule.map_or(*backoff, |rule| rule.backoff),
            jitter: *jitter,
            follow_up: rule.and_then(|rule| rule.follow_up),
            replaces: rule.is_some_and(|rule| rule.replaces),
            needs_key: rule.is_some_and(|rule| rule.needs_key),
            is_unique: rule.is_some_and(|rule| rule.is_unique),
            expires: rule.and_then(|rule| rule.expires),
        }
    }

    pub(crate) fn lingers(&self, kind: usize) -> bool {
        self.kind(kind).and_then(KindRule::lingering_batch).is_some()
    }

    pub(crate) fn ordered_kinds(&self) -> Vec<&'static str> {
        self.kinds.iter().filter(|rule| rule.limits.ordered).map(|rule| rule.kind).collect()
    }

    pub(crate) fn policies(&self) -> Policies {
        self.kinds.iter().enumerate().map(|(index, rule)| (rule.kind, self.policy_of(Some(index)))).collect()
    }

    pub(crate) fn shortest_lease(&self) -> Duration {
        self.kinds.iter().map(|rule| rule.lease).min().unwrap_or(self.config.lease)
    }

    pub(crate) fn renewal_interval(&self) -> Duration {
        self.shortest_lease() / RENEWALS_PER_LEASE
    }

    /// False if the code of this kind forbids it. The server knows of rates and orders.
    ///
    /// Caps, reserved slots and batches count slots. And a job that has one attempt must not run again after a crash.
    pub(crate) fn may_fetch_ahead(&self, kind: usize) -> bool {
        self.config.fetch_ahead > 0
            && self.kind(kind).is_some_and(KindRule::takes_any_slot)
            && !self.policy_of(Some(kind)).is_last_attempt(0)
    }

    /// True if the start of this job has to be stored, after it was fetched ahead. A last attempt must not be repeated.
    fn needs_record(&self, kind: usize, job: &ClaimedJob) -> bool {
        job.needs_record || self.policy_of(Some(kind)).is_last_attempt(job.failure_count)
    }

    fn is_blocking(&self, kind: usize) -> bool {
        self.kind(kind).is_some_and(|rule| rule.blocking)
    }

    fn timeout_of(&self, kind: usize) -> Option<Duration> {
        self.kind(kind)?.timeout
    }
}
