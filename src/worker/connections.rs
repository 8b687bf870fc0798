//! The connections of a worker, with one statement in flight on each. Also notices outages.

use std::time::{Duration, Instant};

use super::notice::{Directive, Mailbox, Notice, Outage};
use super::server_clock::ServerClock;
use super::timer::Timer;
use super::{ConnectionId, Output, Rules};
use crate::connection::fault::{Fault, FaultKind};
use crate::connection::pooler::Route;
use crate::connection::state::{ConnectionState, Epoch, Purpose, StatementId};
use crate::error::ErrorKind;
use crate::events::observer::Event;
use crate::sql::session::LockWait;
use crate::sql::statement::{AnyStatement, Reply};

/// A statement in flight.
#[derive(Debug)]
pub(crate) struct Sent {
    /// The index of its duty.
    pub(super) duty: usize,
    pub(super) name: &'static str,
    pub(super) lock_wait: LockWait,
}

impl Purpose for Sent {
    type Class = &'static str;

    fn class(&self) -> &'static str {
        self.name
    }
}

/// A statement that is no longer in flight.
pub(crate) struct EndedStatement {
    pub(super) connection: ConnectionId,
    pub(super) duty: usize,
    pub(super) reply: Result<Reply, Fault>,
}

struct Connection {
    state: ConnectionState<Sent>,
    /// Each attempt to connect may take another way to the server.
    route: Route,
    used_at: Instant,
}

pub(crate) struct Connections {
    /// In the order of [`ConnectionId::ALL`].
    all: [Connection; 3],
    /// Counts the statements that were sent, to number them.
    statements: u64,
    wants_to_listen: bool,
    is_outage: bool,
    /// After a reply that takes this long, other workers may have lost their leases.
    too_slow: Duration,
    clock: ServerClock,
    out: Mailbox,
}

impl Connections {
    pub(super) fn new(rules: &Rules, out: &Mailbox, now: Instant) -> Self {
        let states = [0, 16, 32].map(|bits| ConnectionState::new(rules.seed.rotate_left(bits), now));
        Self {
            all: states.map(|state| Connection { state, route: Route::Direct, used_at: now }),
            statements: 0,
            wants_to_listen: rules.listen,
            is_outage: false,
            too_slow: 2 * rules.renewal_interval(),
            clock: ServerClock::default(),
            out: out.clone(),
        }
    }

    pub(crate) fn is_up(&self, connection: ConnectionId) -> bool {
        self.get(connection).state.is_up()
    }

    /// True while the work connection is down, or its statements fail.
    pub(super) fn has_outage(&self) -> bool {
        self.is_outage
    }

    pub(crate) fn is_pooled(&self, connection: ConnectionId) -> bool {
        self.get(connection).route.is_pooled()
    }

    pub(crate) fn clock(&self) -> &ServerClock {
        &self.clock
    }

    pub(super) fn is_idle(&self, connection: ConnectionId) -> bool {
        self.get(connection).state.is_idle()
    }

    /// When the statement in flight was sent.
    pub(super) fn busy_since(&self, connection: ConnectionId) -> Option<Instant> {
        self.get(connection).state.sent_at()
    }

    /// When it came up, or sent its last statement.
    pub(crate) fn used_at(&self, connection: ConnectionId) -> Instant {
        self.get(connection).used_at
    }

    /// False if the application has told this worker only to poll.
    pub(super) fn wants_to_listen(&self) -> bool {
        self.wants_to_listen
    }

    /// False if this worker hears no notifications, for example behind a pooler.
    pub(super) fn listens(&self) -> bool {
        self.wants_to_listen && self.get(ConnectionId::Watch).route.can_listen()
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        self.all.iter().map(|it| Timer::at(it.state.deadline()))
    }

    /// Starts to connect if it is down and its backoff is over.
    pub(super) fn connect(&mut self, now: Instant, connection: ConnectionId) {
        if let Some(epoch) = self.get_mut(connection).state.connect(now) {
            self.out.output(Output::Connect(connection, epoch));
        }
    }

    pub(super) fn connected(&mut self, now: Instant, connection: ConnectionId, epoch: Epoch, route: Route) {
        let it = self.get_mut(connection);
        if !it.state.is_current(epoch) {
            return;
        }
        it.state.up();
        (it.route, it.used_at) = (route, now);
        match (connection, it.state.proven) {
            (ConnectionId::Work, true) => self.out.notice(Notice::Rescan),
            (_, true) => self.outage(Outage::Suspected(now)),
            (_, false) => {}
        }
        if connection == ConnectionId::Work {
            self.outage(Outage::Ended);
        }
        self.out.observe(Event::LinkUp { link: connection.name() });
        self.out.notice(Notice::Connected(connection));
    }

    pub(super) fn lost(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        epoch: Epoch,
        fault: Fault,
    ) -> Option<EndedStatement> {
        let state = Some(&self.get(connection).state).filter(|state| state.is_current(epoch))?;
        let is_fatal =
            matches!(fault.kind, FaultKind::Fatal(kind) if connection.pick([true, false, kind == ErrorKind::Tls]));
        if is_fatal && !state.proven {
            let doing = if connection == ConnectionId::Work {
                "connecting the worker"
            } else {
                "connecting the worker to listen"
            };
            self.out.direct(Directive::Fail(fault.to_error(doing)));
            return None;
        }
        if connection == ConnectionId::Work {
            // The outage may have begun long before the worker gave up on its statement.
            if let Some(sent_at) = state.sent_at() {
                self.was_silent(sent_at, now);
            }
            self.outage(Outage::Began);
        } else if state.is_up() {
            self.outage(Outage::Suspected(now));
        }
        let (retry_in, sent) = self.get_mut(connection).state.down(now);
        self.out.observe(Event::LinkLost { link: connection.name(), error: fault.message.clone(), retry_in });
        if sent.is_some() && connection != ConnectionId::Watch {
            self.out.notice(Notice::ReplyLost);
        }
        Some(EndedStatement { connection, duty: sent?.duty, reply: Err(fault) })
    }

    pub(super) fn execute(&mut self, now: Instant, connection: ConnectionId, statement: AnyStatement, sent: Sent) {
        self.statements += 1;
        let id = StatementId(self.statements);
        self.out.output(Output::Execute(connection, id, statement, sent.lock_wait));
        let it = self.get_mut(connection);
        it.state.sent(id, sent, now);
        it.used_at = now;
    }

    pub(super) fn replied(
        &mut self,
        now: Instant,
        id: StatementId,
        reply: Result<Reply, Fault>,
    ) -> Option<EndedStatement> {
        let connection =
            ConnectionId::ALL.into_iter().find(|connection| self.get(*connection).state.is_in_flight(id))?;
        if let Err(fault @ Fault { kind: FaultKind::Connection, .. }) = reply {
            return self.disconnect(now, connection, fault);
        }
        let (sent_at, sent) = (self.busy_since(connection)?, self.get_mut(connection).state.take(id)?);
        self.was_silent(sent_at, now);
        match &reply {
            Ok(reply) => {
                let it = self.get_mut(connection);
                it.state.healthy(&sent);
                if connection == ConnectionId::Work && self.is_outage {
                    self.outage(Outage::Ended);
                }
                if reply.server_time().is_some_and(|at| self.clock.hear(sent_at, now, at)) {
                    self.outage(Outage::ClockJumped);
                    self.out.notice(Notice::Rescan);
                }
            }
            // Other workers can't renew their leases either. The failure of a background duty does not show that.
            Err(Fault { kind: FaultKind::Transient, .. })
                if connection == ConnectionId::Work && sent.lock_wait == LockWait::Long =>
            {
                self.outage(Outage::Began);
            }
            Err(_) => {}
        }
        Some(EndedStatement { connection, duty: sent.duty, reply })
    }

    /// The worker has heard nothing in this time, although it has waited for something.
    pub(super) fn was_silent(&mut self, since: Instant, now: Instant) {
        if now.saturating_duration_since(since) >= self.too_slow {
            self.outage(Outage::Suspected(since));
        }
    }

    /// Drops the connection if connecting or its statement takes too long.
    pub(super) fn time_out(&mut self, now: Instant, connection: ConnectionId) -> Option<EndedStatement> {
        if self.get(connection).state.is_overdue(now) {
            self.disconnect(now, connection, Fault::deadline())
        } else {
            None
        }
    }

    pub(super) fn disconnect(
        &mut self,
        now: Instant,
        connection: ConnectionId,
        fault: Fault,
    ) -> Option<EndedStatement> {
        self.out.output(Output::Disconnect(connection));
        self.lost(now, connection, self.get(connection).state.epoch, fault)
    }

    fn outage(&mut self, outage: Outage) {
        if let Outage::Began | Outage::Ended = outage {
            self.is_outage = matches!(outage, Outage::Began);
        }
        self.out.notice(Notice::Outage(outage));
    }

    fn get(&self, connection: ConnectionId) -> &Connection {
        connection.pick(self.all.each_ref())
    }

    fn get_mut(&mut self, connection: ConnectionId) -> &mut Connection {
        connection.pick(self.all.each_mut())
    }
}
