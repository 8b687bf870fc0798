//! Decides for a queue handle: what its connection does next, for all callers.
//!
//! Calls that arrive while a statement is in flight share the next INSERT and its commit. A call is answered when its
//! rows are committed and the server has the notification for waiting workers, so a program may exit right after.
#![deny(clippy::disallowed_methods)]

mod admin_calls;
mod blocked;
pub(crate) mod by_search_path;
pub(crate) mod call;
mod cancels;
pub(crate) mod enqueue_tasks;
pub(crate) mod following;
pub(crate) mod grace;
pub(crate) mod hooks;
pub(crate) mod in_transaction;
mod inserting;
mod keyed;
pub(crate) mod known_schemas;
mod merging;
mod notifying;
pub(crate) mod prepared;
pub(crate) mod queries;
pub(crate) mod raw_job;
mod recovering;
pub(crate) mod runner;
pub(crate) mod settings;
mod setup;
pub(crate) mod shards;
mod task_batch;
#[cfg(test)]
mod tests;
pub(crate) mod trace_hook;
pub(crate) mod transactions;
mod version;
pub(crate) mod waiting;
pub(crate) mod watching;

use std::collections::VecDeque;
use std::time::Instant;

use crate::connection::batch_size::BatchSize;
use crate::connection::fault::{Fault, FaultKind};
use crate::connection::pooler::Route;
use crate::connection::state::{ConnectionState, Epoch, Purpose, StatementId};
use crate::error::{Error, ErrorKind};
use crate::events::observer::Event;
use crate::handler::queries::wake::Wake;
use crate::job::submit::NewJobs;
use crate::queue::queries::ends::ReadEnds;
use crate::queue::queries::keyed::EnqueueKeyed;
use crate::queue::queries::{InsertJobs, ReserveIds};
use crate::schema::check::CheckVersion;
use crate::schema::setup::CheckSetup;
use crate::sql::notify::Notify;
use crate::sql::pending_notifications::PendingNotifications;
use crate::sql::session::LockWait;
use crate::sql::statement::{AnyStatement, Reply};
use crate::time::{later, sooner};
use crate::worker::recovery::queries::{Recover, Stale};

use blocked::BlockedCalls;
use call::{Call, CallId, RecoveredStale, Request, Response, WaitingCalls, overloaded, timed_out};
use cancels::HeldCancels;
use keyed::{KeyedCall, KeyedCalls, merge_too_slow};
use notifying::SentNotification;
use recovering::find_stale;
use settings::QueueSettings;
use version::VersionState;
use waiting::{Look, Waiters};

/// What happened.
#[derive(Debug)]
pub(crate) enum QueueInput {
    /// The deadline has passed.
    Tick,
    Call(CallId, Request),
    Connected(Epoch, Route),
    Lost(Epoch, Fault),
    Reply(StatementId, Result<Reply, Fault>),
    /// The last handle was dropped. Answer the waiting calls, then stop.
    Closed,
}

/// What the driver has to do.
#[derive(Debug)]
pub(crate) enum QueueOutput {
    Connect(Epoch),
    /// The same, but take a standby if there is no primary. Do so from now on.
    ConnectToStandby(Epoch),
    Disconnect,
    Execute(StatementId, AnyStatement, LockWait),
    Answer(CallId, Result<Response, Error>),
    /// Log the event, and pass it to the observers.
    Observe(Event),
    Stopped,
}

/// What the statement in flight is for, with the calls that wait for it.
#[derive(Debug)]
enum QueuePurpose {
    Check,
    CheckSetup,
    /// With the notification that was sent behind it.
    Enqueue(Vec<Call<NewJobs>>, Option<SentNotification>),
    /// Reserves ids for the rows of a COPY.
    Reserve(Call<NewJobs>),
    Keyed(Vec<KeyedCall>),
    Notify(Vec<(CallId, Response)>, Notify),
    /// Looks for jobs whose leases have run out.
    Stale(CallId, RecoveredStale),
    Recover(CallId, RecoveredStale),
    Inquire(Call<AnyStatement>),
    Look(Look),
    /// Wakes the jobs that may go on.
    Wake,
    /// Asks the holders of a lock to give way to a blocked call.
    Want,
}

impl Purpose for QueuePurpose {
    type Class = std::mem::Discriminant<Self>;

    fn class(&self) -> Self::Class {
        std::mem::discriminant(self)
    }
}

impl QueuePurpose {
    fn is_copy(&self) -> bool {
        matches!(self, Self::Enqueue(calls, _) if calls.iter().any(|call| call.request.len() >= inserting::COPY_FROM))
    }

    /// Bytes of the payloads in the statement.
    fn bytes(&self) -> usize {
        match self {
            Self::Enqueue(calls, _) => calls.iter().map(|call| call.request.bytes()).sum(),
            Self::Keyed(calls) => calls.iter().map(KeyedCall::weight).sum(),
            _ => 0,
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum QueueState {
    Open,
    /// The last handle was dropped, but calls still wait.
    Closing,
    Stopped,
}

/// The state machine of a `Queue`. Its driver works as the one of the worker's engine does.
#[derive(Debug)]
pub(crate) struct QueueEngine {
    channel: String,
    settings: QueueSettings,
    state: QueueState,
    connection: ConnectionState<QueuePurpose>,
    statements: u64,
    version: VersionState,
    /// `None` means that this connection has not found the database fit for writes.
    setup_holds_until: Option<Instant>,
    is_pooled: bool,
    batch_size: BatchSize,
    waiting: WaitingCalls,
    keyed: KeyedCalls,
    /// Callers that wait for jobs to end.
    waiters: Waiters,
    /// Calls with and without dedup keys alternate.
    keyed_is_next: bool,
    blocked: BlockedCalls,
    cancels: HeldCancels,
    /// The next statement of the recovery in progress.
    recovery: Option<(AnyStatement, QueuePurpose)>,
    notifications: PendingNotifications,
    /// Calls that are done, and are answered when `notifications` have been sent.
    done: Vec<(CallId, Response)>,
    /// A refused notification, in the form in which it is sent again, and its calls.
    refused_notification: Option<(AnyStatement, QueuePurpose)>,
    /// The server has accepted a notification.
    is_heard: bool,
    /// The latest fault since the last successful statement. Calls that time out report it.
    trouble: Option<Fault>,
    /// How many calls still go one by one, because the statement that they shared was refused. One of them is at fault.
    one_by_one: usize,
    outbox: VecDeque<QueueOutput>,
}

impl QueueEngine {
    pub(crate) fn new(
        channel: String,
        settings: QueueSettings,
        batch_size: BatchSize,
        seed: u64,
        now: Instant,
    ) -> Self {
        Self {
            channel,
            settings,
            state: QueueState::Open,
            connection: ConnectionState::new(seed, now),
            statements: 0,
            version: VersionState::Unknown,
            setup_holds_until: None,
            is_pooled: false,
            batch_size,
            waiting: WaitingCalls::default(),
            keyed: KeyedCalls::new(seed),
            waiters: Waiters::new(now),
            keyed_is_next: false,
            blocked: BlockedCalls::default(),
            cancels: HeldCancels::default(),
            recovery: None,
            notifications: PendingNotifications::default(),
            done: Vec::new(),
            refused_notification: None,
            is_heard: false,
            trouble: None,
            one_by_one: 0,
            outbox: VecDeque::new(),
        }
    }

    pub(crate) fn input(&mut self, now: Instant, input: QueueInput) {
        match input {
            QueueInput::Tick => {}
            QueueInput::Call(id, request) => self.called(now, id, request),
            QueueInput::Connected(epoch, route) if self.connection.is_current(epoch) => {
                self.connection.up();
                self.version.doubt();
                self.setup_holds_until = None;
                self.is_pooled = route.is_pooled();
                if self.settings.observed {
                    self.observe(Event::LinkUp { link: "queue" });
                }
            }
            QueueInput::Connected(..) => {}
            QueueInput::Lost(epoch, fault) => self.lost(now, epoch, &fault),
            QueueInput::Reply(id, Err(fault))
                if fault.kind == FaultKind::Connection && self.connection.is_in_flight(id) =>
            {
                self.drop_connection(now, &fault);
            }
            QueueInput::Reply(id, reply) => self.replied(now, id, reply),
            QueueInput::Closed if self.state == QueueState::Open => self.state = QueueState::Closing,
            QueueInput::Closed => {}
        }
    }

    fn called(&mut self, now: Instant, id: CallId, request: Request) {
        if let Request::Wait(request) = request {
            // Never refused, because its job is stored.
            return self.waiters.push(now, id, request);
        }
        // A call that comes when nothing waits is accepted, whatever its size.
        let held = self.waiting.bytes() + self.keyed.bytes();
        if held > 0 && held.saturating_add(request.weight()) > self.settings.max_waiting {
            return self.answer(id, Err(overloaded(self.settings.max_waiting)));
        }
        let deadline = later(now, self.settings.timeout_of(&request));
        match request {
            Request::Keyed(request) if request.until.is_some_and(|until| until <= now) => {
                self.answer(id, Err(merge_too_slow(&request)));
            }
            Request::Keyed(request) => self.keyed.push(id, request, deadline),
            request => self.waiting.push(Call { id, request, deadline }),
        }
    }

    pub(crate) fn output(&mut self, now: Instant) -> Option<QueueOutput> {
        if self.outbox.is_empty() && self.state != QueueState::Stopped {
            self.advance(now);
        }
        self.outbox.pop_front()
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        if self.state == QueueState::Stopped {
            return None;
        }
        let blocked = sooner(self.blocked.deadline(), self.blocked.retry_at().filter(|_| self.connection.is_idle()));
        let connection = if self.wants_connection() { self.connection.deadline() } else { None };
        let look = if self.connection.is_idle() { self.waiters.look_at() } else { None };
        let times = [self.waiting.deadline(), blocked, self.keyed.deadline(), self.waiters.late_at(), look, connection];
        times.into_iter().flatten().chain(self.cancels.deadline()).min()
    }

    fn advance(&mut self, now: Instant) {
        self.connection.pass_time(now);
        if self.connection.is_overdue(now) {
            self.batch_size.unanswered();
            self.drop_connection(now, &Fault::deadline());
        }
        self.keyed.pass_time(now);
        self.outbox.extend(self.cancels.take_due(now));
        self.retry_blocked(now);
        self.give_up_late_calls(now);
        if self.wants_connection()
            && let Some(epoch) = self.connection.connect(now)
        {
            self.outbox.push_back(QueueOutput::Connect(epoch));
        }
        if self.connection.is_idle()
            && let Some((statement, purpose)) = self.next(now)
        {
            let id = self.execute(statement, self.lock_wait(&purpose));
            let purpose = self.notify_behind(purpose);
            self.connection.sent(id, purpose, now);
        }
        let is_done = !self.has_work() && self.connection.sent_at().is_none() && self.cancels.is_empty();
        if self.state == QueueState::Closing && is_done {
            self.state = QueueState::Stopped;
            self.outbox.push_back(QueueOutput::Stopped);
        }
    }

    /// Enqueues and recoveries never wait for a row, and the short wait would cost them a transaction block.
    fn lock_wait(&self, purpose: &QueuePurpose) -> LockWait {
        match purpose {
            QueuePurpose::Inquire(_) | QueuePurpose::Look(_) | QueuePurpose::Wake | QueuePurpose::Want => {
                self.blocked.lock_wait()
            }
            _ => LockWait::Long,
        }
    }

    fn execute(&mut self, statement: AnyStatement, lock_wait: LockWait) -> StatementId {
        self.statements += 1;
        let id = StatementId(self.statements);
        self.outbox.push_back(QueueOutput::Execute(id, statement, lock_wait));
        id
    }

    /// An unused queue does not connect again by itself.
    fn wants_connection(&self) -> bool {
        self.connection.is_up() || self.has_work()
    }

    fn has_work(&self) -> bool {
        self.has_callers() || !self.done.is_empty() || self.refused_notification.is_some() || self.recovery.is_some()
    }

    /// Calls wait for a statement.
    fn has_callers(&self) -> bool {
        !self.waiting.is_empty() || !self.blocked.is_empty() || !self.keyed.is_empty() || !self.waiters.is_empty()
    }

    /// The next statement. Notifications go first, then a recovery in progress, then a look for ended jobs, then calls.
    fn next(&mut self, now: Instant) -> Option<(AnyStatement, QueuePurpose)> {
        // These end what has begun, so their callers get an answer whatever the version is.
        let begun = self
            .next_wake()
            .or_else(|| self.next_notification())
            .or_else(|| Some((self.blocked.want.take()?, QueuePurpose::Want)))
            .or_else(|| self.recovery.take());
        if self.version != VersionState::Fits {
            return begun.or_else(|| self.next_version_check());
        }
        begun.or_else(|| self.next_look(now)).or_else(|| self.next_setup_check(now)).or_else(|| self.next_calls())
    }

    /// The first call may need no statement now, because it waits behind a blocked one.
    fn next_calls(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        while !self.waiting.is_empty() {
            if let Some(next) = self.first_calls() {
                return Some(next);
            }
        }
        self.first_calls()
    }

    fn first_calls(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        if self.waiting.is_empty() || self.keyed_is_next {
            self.keyed_is_next = false;
            if let Some(next) = self.next_keyed() {
                return Some(next);
            }
        }
        self.keyed_is_next = true;
        let calls = self.gather();
        if calls.is_empty() {
            return self.next_alone();
        }
        let jobs = calls.iter().map(|call| call.request.clone()).collect();
        Some((InsertJobs { calls: jobs, notify: false }.into(), QueuePurpose::Enqueue(calls, None)))
    }

    /// A call that shares its statement with no other. `gather` stopped at it.
    fn next_alone(&mut self) -> Option<(AnyStatement, QueuePurpose)> {
        let Call { id, request, deadline } = self.waiting.pop()?;
        Some(match request {
            Request::Enqueue(request) => Self::reserve(Call { id, request, deadline }),
            Request::Copy(request) => Self::copy(Call { id, request, deadline }),
            Request::Inquire(request) => {
                let call = self.blocked.let_pass(Call { id, request, deadline })?;
                (call.request.clone(), QueuePurpose::Inquire(call))
            }
            // The first three never get here: `gather` answers probes, and the others wait elsewhere.
            Request::Probe | Request::Keyed(_) | Request::Wait(_) | Request::RecoverStale => {
                find_stale(id, RecoveredStale::default())
            }
        })
    }

    fn replied(&mut self, now: Instant, id: StatementId, reply: Result<Reply, Fault>) {
        let sent = self.connection.sent_at().unwrap_or(now);
        let Some(purpose) = self.connection.take(id) else { return };
        match reply {
            Ok(reply) => {
                // These say nothing about the jobs, which the server may have rejected.
                let is_aside = match purpose {
                    QueuePurpose::Check => self.connection.proven,
                    QueuePurpose::Notify(..) | QueuePurpose::CheckSetup => true,
                    _ => false,
                };
                if !is_aside {
                    self.connection.healthy(&purpose);
                    self.batch_size.answered(purpose.bytes(), now.saturating_duration_since(sent));
                    self.trouble = None;
                    // A write has succeeded, so there is a primary. From now on, calls wait for one.
                    self.settings.reading &= !matches!(purpose, QueuePurpose::Enqueue(..) | QueuePurpose::Keyed(_));
                }
                let taken = self.succeeded(now, purpose, reply);
                debug_assert!(taken.is_ok(), "{taken:?}");
            }
            Err(fault) => {
                self.trouble = Some(fault.clone());
                if fault.misses_object() {
                    self.version.doubt();
                }
                self.failed(now, purpose, &fault);
            }
        }
    }

    /// Gives the connection up, even while a statement is in flight.
    fn drop_connection(&mut self, now: Instant, fault: &Fault) {
        self.outbox.push_back(QueueOutput::Disconnect);
        self.lost(now, self.connection.epoch, fault);
    }

    fn succeeded(&mut self, now: Instant, purpose: QueuePurpose, reply: Reply) -> Result<(), Fault> {
        match purpose {
            QueuePurpose::Check => self.version_checked(&reply.take::<CheckVersion>()?),
            QueuePurpose::CheckSetup => self.setup_checked(now, &reply.take::<CheckSetup>()?),
            QueuePurpose::Enqueue(calls, sent_notification) => {
                self.inserted(calls, &reply.take::<InsertJobs>()?, sent_notification.is_some());
                self.expect_notification(now, sent_notification);
            }
            QueuePurpose::Reserve(call) => self.reserved(call, reply.take::<ReserveIds>()?),
            QueuePurpose::Keyed(calls) => self.keyed_answered(now, calls, reply.take::<EnqueueKeyed>()?),
            QueuePurpose::Notify(answers, _) => {
                self.is_heard = true;
                answers.into_iter().for_each(|(id, response)| self.finish(id, response));
            }
            QueuePurpose::Stale(id, done) => self.found_stale(id, done, reply.take::<Stale>()?),
            QueuePurpose::Recover(id, done) => self.recovered(id, done, reply.take::<Recover>()?),
            QueuePurpose::Inquire(call) => self.inquired(now, call, reply),
            QueuePurpose::Look(look) => self.looked(now, &look, reply.take::<ReadEnds>()?),
            QueuePurpose::Want => {}
            QueuePurpose::Wake => {
                let woken = reply.take::<Wake>()?;
                woken.jobs.iter().for_each(|(_, kind)| self.notifications.add_one_job(kind, 0.0));
                woken.kinds.iter().for_each(|kind| self.notifications.add_job(kind, 0.0));
                self.notifications.cancelled.extend(woken.cancelled);
            }
        }
        Ok(())
    }

    fn answer_all(&mut self, answers: Vec<(CallId, Response)>) {
        for (id, response) in answers {
            self.answer(id, Ok(response));
        }
    }

    fn lost(&mut self, now: Instant, epoch: Epoch, fault: &Fault) {
        if !self.connection.is_current(epoch) {
            return;
        }
        if fault.is_read_only() && self.may_turn_to_standby() {
            self.settings.reading = true;
            return self.outbox.push_back(QueueOutput::ConnectToStandby(epoch));
        }
        self.trouble = Some(fault.clone());
        let (retry_in, purpose) = self.connection.down(now);
        if self.settings.observed {
            self.observe(Event::LinkLost { link: "queue", error: fault.message.clone(), retry_in });
        }
        if let Some(purpose) = purpose {
            if self.settings.reading && fault.is_read_only() {
                let kind = FaultKind::Fatal(ErrorKind::ReadOnly);
                self.failed(now, purpose, &Fault { kind, ..Fault::takes_no_writes() });
            } else {
                self.failed(now, purpose, fault);
            }
        }
        if matches!(fault.kind, FaultKind::Fatal(_)) {
            self.refuse_all(&fault.to_error("connecting the queue"));
        }
        for probe in self.waiting.take_if(|request| matches!(request, Request::Probe)) {
            self.answer(probe.id, Err(fault.to_error("connecting the queue")));
        }
    }

    /// Only while the first connection is made. Later a missing primary is a fault that passes.
    fn may_turn_to_standby(&self) -> bool {
        !self.settings.reading && !self.connection.proven && !self.connection.is_up()
    }

    fn failed(&mut self, now: Instant, purpose: QueuePurpose, fault: &Fault) {
        match purpose {
            QueuePurpose::Check => self.version_check_failed(now, fault),
            QueuePurpose::CheckSetup => self.setup_check_failed(now, fault),
            QueuePurpose::Enqueue(calls, sent_notification) => {
                self.insert_failed(now, calls, fault);
                self.expect_notification(now, sent_notification);
            }
            QueuePurpose::Keyed(calls) => self.keyed_failed(now, calls, fault),
            // The ids may be reserved or not, but no job was sent.
            QueuePurpose::Reserve(call) => self.insert_failed(now, vec![call], &fault.clone().not_sent()),
            QueuePurpose::Notify(answers, notify) => self.notification_failed(answers, notify),
            QueuePurpose::Inquire(call) => self.inquiry_failed(now, call, fault),
            QueuePurpose::Look(_) => self.look_failed(now, fault),
            QueuePurpose::Wake => self.notifications.has_left_wakes = fault.is_lock_timeout(),
            // The call is tried again anyway.
            QueuePurpose::Want => {}
            // The caller does not learn how many jobs earlier passes have recovered, but no job is lost.
            QueuePurpose::Stale(id, _) | QueuePurpose::Recover(id, _) => {
                self.answer(id, Err(fault.to_error("recovering expired claims")));
            }
        }
    }

    fn give_up_late_calls(&mut self, now: Instant) {
        while let Some(call) = self.waiting.pop_late(now) {
            self.answer(call.id, Err(timed_out(&call.request, self.trouble.as_ref())));
        }
        for (id, error) in self.keyed.take_late(now, self.trouble.as_ref()) {
            self.answer(id, Err(error));
        }
        let late = self.waiters.take_late(now);
        self.answer_all(late);
    }

    fn refuse_all(&mut self, error: &Error) {
        let others = self.waiting.take_all().into_iter().map(|call| call.id);
        for id in others.chain(self.keyed.take_all()).chain(self.waiters.take_all()) {
            self.answer(id, Err(Error::new(error.kind(), error.to_string())));
        }
    }

    /// An event for each job costs time, so make them only if they are observed or logged.
    fn is_observed(&self) -> bool {
        self.settings.observed || log::log_enabled!(target: "venturi", log::Level::Debug)
    }

    fn observe(&mut self, event: Event) {
        self.outbox.push_back(QueueOutput::Observe(event));
    }

    fn answer(&mut self, id: CallId, answer: Result<Response, Error>) {
        self.outbox.extend(self.cancels.let_pass(id, QueueOutput::Answer(id, answer)));
    }
}
