//! The state of one connection: down, connecting, or up with at most one statement in flight.

use std::fmt::Debug;
use std::mem;
use std::time::{Duration, Instant};

use crate::job::backoff::Retry;
use crate::time::{later, sooner};

/// The time that a statement may take before its connection is dropped. The server's own `statement_timeout` is 10 s.
/// So a healthy server replies earlier, and only a hung server or network reaches this limit.
pub(crate) const STATEMENT_DEADLINE: Duration = Duration::from_secs(12);

/// The time that connecting may take, with all hosts, TLS and login.
pub(crate) const CONNECT_DEADLINE: Duration = Duration::from_secs(60);

/// The number of an attempt to connect. Each attempt gets the next one. It tells late messages of a
/// dropped connection from those of the current one.
pub(crate) type Epoch = u64;

/// Identifies a statement that was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StatementId(pub(crate) u64);

/// The purpose of a statement in flight.
pub(crate) trait Purpose {
    type Class: Copy + Debug + PartialEq;

    fn class(&self) -> Self::Class;
}

impl Purpose for () {
    type Class = ();

    fn class(&self) {}
}

/// A connection that is made again whenever it is lost.
#[derive(Debug)]
pub(crate) struct ConnectionState<P: Purpose> {
    pub(crate) epoch: Epoch,
    status: ConnectionStatus<P>,
    retry: Retry,
    /// The waits after statements without a reply. They grow until a statement of the same class gets a reply.
    /// Other statements don't count: while commits wait for a lost standby, reads still succeed.
    silence: Retry,
    unanswered: Option<P::Class>,
    /// `true` when the connection has ever worked, in any epoch.
    pub(crate) proven: bool,
}

#[derive(Debug)]
enum ConnectionStatus<P> {
    Down { retry_at: Instant },
    Connecting { deadline: Instant },
    Up { in_flight: Option<SentStatement<P>>, paused_until: Option<Instant> },
}

#[derive(Debug)]
struct SentStatement<P> {
    id: StatementId,
    purpose: P,
    sent: Instant,
}

impl<P> SentStatement<P> {
    fn deadline(&self) -> Instant {
        later(self.sent, STATEMENT_DEADLINE)
    }
}

impl<P: Purpose> ConnectionState<P> {
    pub(crate) fn new(seed: u64, now: Instant) -> Self {
        let (retry, silence) = (Retry::new(seed), Retry::new(seed));
        Self {
            epoch: 0,
            status: ConnectionStatus::Down { retry_at: now },
            retry,
            silence,
            unanswered: None,
            proven: false,
        }
    }

    /// Starts to connect if it is time to. Returns the number of the new connection.
    pub(crate) fn connect(&mut self, now: Instant) -> Option<Epoch> {
        match self.status {
            ConnectionStatus::Down { retry_at } if retry_at <= now => {
                self.epoch += 1;
                self.status = ConnectionStatus::Connecting { deadline: later(now, CONNECT_DEADLINE) };
                Some(self.epoch)
            }
            _ => None,
        }
    }

    pub(crate) fn is_current(&self, epoch: Epoch) -> bool {
        self.epoch == epoch && !matches!(self.status, ConnectionStatus::Down { .. })
    }

    pub(crate) fn is_up(&self) -> bool {
        matches!(self.status, ConnectionStatus::Up { .. })
    }

    /// `true` when the connection is up, has no statement in flight, and does not wait after a
    /// failure.
    pub(crate) fn is_idle(&self) -> bool {
        matches!(self.status, ConnectionStatus::Up { in_flight: None, paused_until: None })
    }

    pub(crate) fn pass_time(&mut self, now: Instant) {
        if let ConnectionStatus::Up { paused_until, .. } = &mut self.status {
            paused_until.take_if(|until| *until <= now);
        }
    }

    pub(crate) fn up(&mut self) {
        self.status = ConnectionStatus::Up { in_flight: None, paused_until: None };
    }

    /// A statement succeeded, so the next waits are short again.
    pub(crate) fn healthy(&mut self, purpose: &P) {
        self.proven = true;
        self.retry.reset();
        if self.unanswered.take_if(|it| *it == purpose.class()).is_some() {
            self.silence.reset();
        }
    }

    /// The connection was lost. Returns the wait before the next try, and the purpose of the statement that was in
    /// flight.
    pub(crate) fn down(&mut self, now: Instant) -> (Duration, Option<P>) {
        let before = mem::replace(&mut self.status, ConnectionStatus::Down { retry_at: now });
        let in_flight = if let ConnectionStatus::Up { in_flight, .. } = before { in_flight } else { None };
        let unanswered = in_flight.as_ref().filter(|it| it.deadline() <= now).map(|it| it.purpose.class());
        let retry = if unanswered.is_some() { &mut self.silence } else { &mut self.retry };
        let wait = retry.next_delay();
        self.unanswered = unanswered.or(self.unanswered);
        self.status = ConnectionStatus::Down { retry_at: later(now, wait) };
        (wait, in_flight.map(|it| it.purpose))
    }

    /// The server refused a statement for now. Nothing is sent for a while. Returns the wait.
    pub(crate) fn pause(&mut self, now: Instant) -> Duration {
        let wait = self.retry.next_delay();
        if let ConnectionStatus::Up { paused_until, .. } = &mut self.status {
            *paused_until = Some(later(now, wait));
        }
        wait
    }

    pub(crate) fn sent(&mut self, id: StatementId, purpose: P, now: Instant) {
        if let ConnectionStatus::Up { in_flight, .. } = &mut self.status {
            debug_assert!(in_flight.is_none(), "one statement in flight per connection");
            *in_flight = Some(SentStatement { id, purpose, sent: now });
        }
    }

    /// `true` when the statement in flight has this id.
    pub(crate) fn is_in_flight(&self, id: StatementId) -> bool {
        matches!(&self.status, ConnectionStatus::Up { in_flight: Some(it), .. } if it.id == id)
    }

    /// Ends the statement with this id, and returns its purpose. `None` means that it is not in flight.
    pub(crate) fn take(&mut self, id: StatementId) -> Option<P> {
        match &mut self.status {
            ConnectionStatus::Up { in_flight, .. } => in_flight.take_if(|it| it.id == id).map(|it| it.purpose),
            _ => None,
        }
    }

    /// `true` when connecting or the statement in flight takes too long.
    pub(crate) fn is_overdue(&self, now: Instant) -> bool {
        match &self.status {
            ConnectionStatus::Connecting { deadline } => *deadline <= now,
            ConnectionStatus::Up { in_flight: Some(it), .. } => it.deadline() <= now,
            _ => false,
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        match &self.status {
            ConnectionStatus::Down { retry_at } => Some(*retry_at),
            ConnectionStatus::Connecting { deadline } => Some(*deadline),
            ConnectionStatus::Up { in_flight, paused_until } => {
                sooner(in_flight.as_ref().map(SentStatement::deadline), *paused_until)
            }
        }
    }

    /// When the statement in flight was sent.
    pub(crate) fn sent_at(&self) -> Option<Instant> {
        match &self.status {
            ConnectionStatus::Up { in_flight: Some(it), .. } => Some(it.sent),
            _ => None,
        }
    }
}
