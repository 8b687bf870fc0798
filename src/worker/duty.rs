//! The trait of everything that sends statements for a worker.
//!
//! A duty that fails delays only itself, because each has its own backoff. A duty that meets a lock gives the connection back
//! after a moment, and tries again later. One whose scans are slow moves to the second connection.
//!
//! A duty that always has work delays only itself, too. When it has used its [`SHARE`] of a
//! connection, it waits until each other duty has used its own or has nothing to send.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::ConnectionId;
use super::connections::{EndedStatement, Sent};
use super::context::WorkerContext;
use super::failures::FailureStreaks;
use super::notice::Notice;
use super::timer::Timer;
use crate::connection::fault::{Fault, FaultKind};
use crate::error::ErrorKind;
use crate::events::observer::Event;
use crate::handler::request::HandlerRequest;
use crate::job::backoff::{Retry, mix};
use crate::job::id::RunId;
use crate::sql::Operation;
use crate::sql::session::LockWait;
use crate::sql::statement::{AnyStatement, Reply};
use crate::time::sooner;

/// How long a duty may use a connection before the less urgent ones get it. It is enough for
/// several ordinary statements, so it seldom changes their order.
const SHARE: Duration = Duration::from_millis(20);

/// After a scan that has taken this long, the next one leaves the work connection to the claims.
const SLOW_SCAN: Duration = Duration::from_secs(2);

/// How long it waits for the second connection. The server may have none left.
const WAIT_FOR_SECOND: Duration = Duration::from_secs(2);

pub(crate) trait Duty: Sized + 'static {
    const CONNECTION: ConnectionId;
    /// Only a duty that the jobs can't do without should wait long, because it holds its connection meanwhile.
    const LOCK_WAIT: LockWait = LockWait::Short;
    /// It scans on the work connection, and its statements may also run beside a claim.
    const SCANS: bool = false;

    /// The statement to send now over this connection, which is free.
    fn next(&mut self, _: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        None
    }

    /// When to come back even if nothing happens.
    fn deadline(&self, _: &WorkerContext) -> Option<Instant> {
        None
    }

    fn on_notice(&mut self, _: &WorkerContext, _: &Notice) {}

    /// Does what follows from the time alone, whatever the state of the connections is.
    fn tick(&mut self, _: &WorkerContext) {}

    /// Takes the request of a handler, or returns it if it is for another duty.
    fn on_request(&mut self, _: &WorkerContext, _: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        Some(request)
    }

    fn uses(&self, _: &WorkerContext, connection: ConnectionId) -> bool {
        connection == Self::CONNECTION
    }

    /// True if later duties must not overtake its next statement, even if it has used its
    /// [`SHARE`]. There must be an end to such statements.
    fn keeps_its_place(&self, _: &WorkerContext) -> bool {
        false
    }

    /// True if a graceful shutdown has to wait for it.
    fn delays_stop(&self, _: &WorkerContext) -> bool {
        false
    }

    /// True if it has work now that may make jobs claimable. A worker that drains waits for that.
    fn may_find_jobs(&self, _: &WorkerContext) -> bool {
        false
    }
}

/// The output of a statement, or why there is none. After a lost connection the statement may have taken effect.
pub(crate) type Replied<'a, O> = Result<<O as Operation>::Output, &'a Fault>;

/// When a duty tries again after a failure.
#[derive(Clone, Copy)]
pub(crate) enum Resend {
    /// The duty is not asked for statements during a wait that grows with each failure. `?` on a fault gives this.
    WithBackoff,
    /// The duty has its own timer for it, and may send other statements meanwhile.
    In(Duration),
}

impl From<&Fault> for Resend {
    fn from(_: &Fault) -> Self {
        Self::WithBackoff
    }
}

pub(crate) type Handled = Result<(), Resend>;

/// Splits a batch after a failure, because the cause may be a single row.
pub(crate) fn halves<T: Clone>(batch: &[T]) -> impl Iterator<Item = Vec<T>> {
    batch.chunks(batch.len().div_ceil(2).max(1)).map(<[T]>::to_vec)
}

type Then<D> = Box<dyn FnOnce(&mut D, &WorkerContext, Result<Reply, &Fault>) -> Handled>;

/// A statement, and the function of its duty that takes the reply.
pub(crate) struct Call<D> {
    statement: AnyStatement,
    name: &'static str,
    /// The name under which its failures count. Only a success with that name ends them.
    counts_as: &'static str,
    then: Then<D>,
    delays_stop: bool,
}

impl<D> Call<D> {
    pub(crate) fn new<O: Operation>(
        operation: O,
        then: impl FnOnce(&mut D, &WorkerContext, &O, Replied<'_, O>) -> Handled + 'static,
    ) -> Self {
        let operation = Arc::new(operation);
        let statement = AnyStatement::shared(Arc::clone(&operation));
        let then: Then<D> = Box::new(move |duty, cx, reply| match reply.map(Reply::take::<O>) {
            Ok(Ok(output)) => then(duty, cx, &operation, Ok(output)),
            Ok(Err(ref fault)) | Err(&ref fault) => then(duty, cx, &operation, Err(fault)),
        });
        Self { statement, name: O::TEXT.name, counts_as: O::TEXT.name, then, delays_stop: false }
    }

    /// Its name in events, if that is not the name of its SQL.
    pub(crate) fn named(self, name: &'static str) -> Self {
        Self { name, ..self }
    }

    pub(crate) fn counting_as(self, counts_as: &'static str) -> Self {
        Self { counts_as, ..self }
    }

    /// A graceful shutdown waits for its reply.
    pub(crate) fn delaying_stop(self) -> Self {
        Self { delays_stop: true, ..self }
    }
}

/// A duty with its statements in flight and its backoff.
pub(crate) struct Scheduled<D> {
    pub(super) duty: D,
    /// With the times at which they were sent.
    in_flight: BTreeMap<ConnectionId, (Call<D>, Instant)>,
    retry: Option<Retry>,
    backoff: Timer,
    failures: FailureStreaks,
    /// How often in a row its statement has lost the connection.
    losses: u32,
    /// For how long it has used each connection since the shares began anew.
    used: [Duration; 3],
    /// It is set while its scans are slow, and runs while they wait for the second connection.
    moves: Timer,
}

impl<D: Duty> Scheduled<D> {
    pub(crate) fn new(duty: D) -> Box<Self> {
        let (in_flight, backoff, failures, used, moves) = Default::default();
        Box::new(Self { duty, in_flight, retry: None, backoff, failures, losses: 0, used, moves })
    }

    fn may_send(&self, cx: &WorkerContext, connection: ConnectionId) -> bool {
        if !self.moves.is_set() {
            return self.duty.uses(cx, connection);
        }
        let has_second = cx.connections.is_up(ConnectionId::Second) || self.moves.is_running(cx.now);
        self.in_flight.is_empty() && connection == if has_second { ConnectionId::Second } else { D::CONNECTION }
    }

    pub(super) fn backs_off(&self, now: Instant) -> bool {
        self.backoff.is_running(now)
    }

    fn back_off(&mut self, cx: &WorkerContext) -> Duration {
        let wait = self.retry.get_or_insert_with(|| Retry::new(mix(cx.rules.seed))).next_delay();
        self.backoff.set(cx.after(wait));
        wait
    }

    /// `resend` is `None` if the connection is lost, or if the duty has dealt with the fault.
    fn failed(
        &mut self,
        cx: &WorkerContext,
        statement: &'static str,
        counts_as: &'static str,
        fault: &Fault,
        resend: Option<Resend>,
    ) {
        let retry_in = match resend {
            Some(Resend::In(wait)) => wait,
            Some(Resend::WithBackoff) => self.back_off(cx),
            None => {
                self.losses = self.losses.saturating_add(1);
                Duration::ZERO
            }
        };
        let streak = self.failures.failed(cx, counts_as, retry_in);
        let is_reported = match resend {
            // The event of a lost connection does not say that one statement always causes it.
            None => streak.is_lasting,
            Some(_) if D::LOCK_WAIT == LockWait::Short && fault.is_lock_timeout() => {
                streak.exceeds_ordinary_lock_timeouts()
            }
            Some(_) => true,
        };
        if is_reported {
            cx.out.observe(Event::StatementFailed { statement, error: fault.message.clone(), retry_in });
        }
    }
}

/// A [`Scheduled`] duty of any type.
pub(crate) trait AnyDuty {
    /// `nth` is its index among the duties.
    fn send(&mut self, cx: &WorkerContext, connection: ConnectionId, nth: usize) -> Option<(AnyStatement, Sent)>;
    /// Returns true if it had used all of the last one.
    fn renew_share(&mut self, connection: ConnectionId) -> bool;
    /// True if one of its statements has been failing for a minute.
    fn is_failing(&self, cx: &WorkerContext) -> bool;
    fn wants_second(&self, cx: &WorkerContext) -> bool;
    fn on_end(&mut self, cx: &WorkerContext, ended: EndedStatement);
    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice);
    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest>;
    fn tick(&mut self, cx: &WorkerContext);
    fn deadline(&self, cx: &WorkerContext) -> Option<Instant>;
    fn delays_stop(&self, cx: &WorkerContext) -> bool;
    fn may_find_jobs(&self, cx: &WorkerContext) -> bool;
}

impl<D: Duty> AnyDuty for Scheduled<D> {
    fn send(&mut self, cx: &WorkerContext, connection: ConnectionId, nth: usize) -> Option<(AnyStatement, Sent)> {
        let gives_way = connection.pick(self.used) >= SHARE && !self.duty.keeps_its_place(cx);
        if gives_way || self.backs_off(cx.now) || !self.may_send(cx, connection) {
            return None;
        }
        let call = self.duty.next(cx, connection)?;
        let sent = (call.statement.clone(), Sent { duty: nth, name: call.name, lock_wait: D::LOCK_WAIT });
        self.in_flight.insert(connection, (call, cx.now));
        Some(sent)
    }

    fn renew_share(&mut self, connection: ConnectionId) -> bool {
        std::mem::take(connection.pick(self.used.each_mut())) >= SHARE
    }

    fn is_failing(&self, cx: &WorkerContext) -> bool {
        self.failures.lasting_until(cx).is_some()
    }

    fn wants_second(&self, cx: &WorkerContext) -> bool {
        self.moves.is_set() || self.duty.uses(cx, ConnectionId::Second)
    }

    fn on_end(&mut self, cx: &WorkerContext, EndedStatement { connection, reply, .. }: EndedStatement) {
        let Some((Call { name, counts_as, then, .. }, sent_at)) = self.in_flight.remove(&connection) else { return };
        let took = cx.since(sent_at);
        *connection.pick(self.used.each_mut()) += took;
        // The time until a connection is lost says nothing about the statement.
        if D::SCANS && cx.connections.is_up(connection) {
            self.moves.set((took >= SLOW_SCAN).then(|| cx.after(WAIT_FOR_SECOND)));
        }
        if reply.as_ref().is_err_and(|it| it.kind == FaultKind::Fatal(ErrorKind::SchemaMissing) || it.is_undeclared()) {
            cx.out.notice(Notice::TableMissing);
        }
        match reply {
            Ok(reply) => {
                (self.retry, self.losses) = (None, 0);
                self.failures.succeeded(counts_as);
                _ = then(&mut self.duty, cx, Ok(reply));
            }
            Err(fault) => {
                // A lost connection has its own backoff.
                let resend = then(&mut self.duty, cx, Err(&fault)).err().filter(|_| cx.connections.is_up(connection));
                self.failed(cx, name, counts_as, &fault, resend);
            }
        }
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        // The first statements on a new connection depend on their order.
        if let Notice::Connected(connection) = notice {
            self.renew_share(*connection);
        }
        if matches!(notice, Notice::Connected(connection) if *connection == D::CONNECTION) {
            self.backoff.stop();
            // It may be the cause, so the others go first.
            if self.losses > 1 && D::LOCK_WAIT == LockWait::Short {
                self.back_off(cx);
            }
        }
        self.duty.on_notice(cx, notice);
    }

    fn on_request(&mut self, cx: &WorkerContext, id: RunId, request: HandlerRequest) -> Option<HandlerRequest> {
        self.duty.on_request(cx, id, request)
    }

    fn tick(&mut self, cx: &WorkerContext) {
        self.duty.tick(cx);
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        sooner(
            self.duty.deadline(cx),
            cx.soonest([self.backoff, self.moves, Timer::at(self.failures.lasting_until(cx))]),
        )
    }

    fn delays_stop(&self, cx: &WorkerContext) -> bool {
        self.duty.delays_stop(cx) || self.in_flight.values().any(|(call, _)| call.delays_stop)
    }

    fn may_find_jobs(&self, cx: &WorkerContext) -> bool {
        self.duty.may_find_jobs(cx) || !self.in_flight.is_empty()
    }
}

/// Duties, the most urgent one first.
pub(crate) type Duties = Vec<Box<dyn AnyDuty>>;
