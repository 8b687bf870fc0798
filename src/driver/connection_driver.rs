//! Drives a connection: connects, sends statements, and reports what happens.

use std::cell::Cell;
use std::collections::VecDeque;
use std::mem;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use blocking::Task;
use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, MaybeDone, maybe_done};

use crate::connection::database::Database;
use crate::connection::fault::Fault;
use crate::connection::pooler::Route;
use crate::connection::state::{Epoch, StatementId};
use crate::sql::session::LockWait;
use crate::sql::statement::{AnyStatement, Reply};
use crate::sql::text::Texts;

use super::cancel::CancelOnDrop;
use super::connection::{Connection, Traffic};
use super::execute::StatementClient;
use super::schema_node::{self, Node};

#[derive(Debug)]
pub(super) enum ConnectionEvent {
    Connected(Epoch, Route),
    Lost(Epoch, Fault),
    Reply(StatementId, Result<Reply, Fault>),
    Notified(String),
}

/// Connects, executes and disconnects when the engine says so.
pub(super) struct ConnectionDriver {
    database: Database,
    listens: bool,
    texts: Texts,
    epoch: Epoch,
    state: DriverState,
}

enum DriverState {
    Down,
    Connecting(LocalBoxFuture<'static, Result<(Connection, Node), Fault>>),
    Up(Box<Up>),
}

struct Up {
    client: Rc<StatementClient>,
    /// Their answers come in this order.
    in_flight: VecDeque<Execution>,
    /// If Citus has the schema on another server, this ends when a new connection could get there.
    schema_node_in_reach: Option<MaybeDone<LocalBoxFuture<'static, ()>>>,
    /// Dropped last, so that the statement in flight is dropped before its connection ends.
    traffic: Traffic,
}

/// A statement in flight.
struct Execution {
    id: StatementId,
    answer: MaybeDone<LocalBoxFuture<'static, Result<Reply, Fault>>>,
    /// The next statement can follow.
    is_sent: Rc<Cell<bool>>,
    cancel_on_drop: CancelOnDrop,
}

impl ConnectionDriver {
    pub(super) fn new(database: Database) -> Self {
        let texts = Texts::new(database.schema_name());
        Self { database, listens: false, texts, epoch: 0, state: DriverState::Down }
    }

    /// The watch connection of a worker.
    pub(super) fn watching(database: &Database) -> Self {
        Self { listens: database.listens(), ..Self::new(database.watched()) }
    }

    /// Begins to connect, instead of the old connection.
    pub(super) fn connect(&mut self, epoch: Epoch) {
        // Closes the old socket before a new one is opened.
        self.state = DriverState::Down;
        self.epoch = epoch;
        let (database, listens) = (self.database.clone(), self.listens);
        self.state = DriverState::Connecting(Box::pin(async move { schema_node::open(&database, listens).await }));
    }

    /// As [`connect`](Self::connect). From now on, a standby will do if there is no primary.
    pub(super) fn connect_to_standby(&mut self, epoch: Epoch) {
        self.database = self.database.clone().for_reading();
        self.connect(epoch);
    }

    /// Drops the connection at once, even while a statement is in flight.
    pub(super) fn disconnect(&mut self) {
        self.state = DriverState::Down;
    }

    /// Disconnects for good. The returned task ends when the server has been asked to cancel the statement in flight.
    pub(super) fn end(&mut self) -> Option<Task<()>> {
        let DriverState::Up(mut up) = mem::replace(&mut self.state, DriverState::Down) else { return None };
        up.in_flight.front_mut()?.cancel_on_drop.cancel()
    }

    /// Sends the statement behind those that are in flight. It is executed after their commits, even if they fail.
    pub(super) fn execute(&mut self, id: StatementId, statement: AnyStatement, lock_wait: LockWait) {
        let DriverState::Up(up) = &mut self.state else {
            debug_assert!(false, "a statement is sent only while the connection is up");
            return;
        };
        let client = Rc::clone(&up.client);
        let is_sent = Rc::new(Cell::new(false));
        let sent = Rc::clone(&is_sent);
        let answer = async move { client.execute(&statement, lock_wait, &sent).await }.boxed_local();
        let cancel_on_drop = up.traffic.cancel_on_drop();
        up.in_flight.push_back(Execution { id, answer: maybe_done(answer), is_sent, cancel_on_drop });
    }

    /// Returns the next event. Poll it until it is pending.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ConnectionEvent> {
        let event = match &mut self.state {
            DriverState::Down => return Poll::Pending,
            DriverState::Connecting(connecting) => ready!(connecting.as_mut().poll(cx)).map(|(connection, node)| {
                let route = connection.route;
                let up = Up::new(connection, node, self.texts.clone(), &self.database);
                self.state = DriverState::Up(Box::new(up));
                ConnectionEvent::Connected(self.epoch, route)
            }),
            DriverState::Up(up) => ready!(up.poll(cx)),
        };
        Poll::Ready(event.unwrap_or_else(|fault| {
            self.disconnect();
            ConnectionEvent::Lost(self.epoch, fault)
        }))
    }
}

impl Up {
    fn new(connection: Connection, node: Node, texts: Texts, database: &Database) -> Self {
        let Connection { client, traffic, route } = connection;
        Self {
            client: Rc::new(StatementClient::new(client, texts, database, route, node == Node::OfSchema)),
            in_flight: VecDeque::new(),
            schema_node_in_reach: (node == Node::Other)
                .then(|| maybe_done(schema_node::comes_in_reach(database.clone()).boxed_local())),
            traffic,
        }
    }

    /// Polls the statement, which sends; then the traffic; then the statement again, which may have got its answer. An
    /// error means that the connection has ended.
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<ConnectionEvent, Fault>> {
        if let Poll::Ready(reply) = self.poll_answer(cx) {
            return Poll::Ready(Ok(reply));
        }
        if self.schema_node_in_reach.as_mut().is_some_and(|it| it.poll_unpin(cx).is_ready())
            && self.in_flight.is_empty()
        {
            return Poll::Ready(Err(Fault::moved()));
        }
        match self.traffic.poll(cx) {
            Poll::Ready(Ok(payload)) => Poll::Ready(Ok(ConnectionEvent::Notified(payload))),
            Poll::Ready(Err(fault)) => Poll::Ready(match self.poll_answer(cx) {
                Poll::Ready(reply) if !only_says_closed(&reply) => Ok(reply),
                _ => Err(fault),
            }),
            Poll::Pending => self.poll_answer(cx).map(Ok),
        }
    }

    /// Polls the first statement for its answer, and those behind it until they are sent.
    fn poll_answer(&mut self, cx: &mut Context<'_>) -> Poll<ConnectionEvent> {
        for it in &mut self.in_flight {
            if it.answer.poll_unpin(cx).is_pending() && !it.is_sent.get() {
                break;
            }
        }
        let Some(answer) = self.in_flight.front_mut().and_then(|it| Pin::new(&mut it.answer).take_output()) else {
            return Poll::Pending;
        };
        let Some(mut first) = self.in_flight.pop_front() else { return Poll::Pending };
        first.cancel_on_drop.answered();
        Poll::Ready(ConnectionEvent::Reply(first.id, answer))
    }
}

/// `true` if a reply says only that the connection is closed. The connection itself knows the reason.
fn only_says_closed(event: &ConnectionEvent) -> bool {
    let ConnectionEvent::Reply(_, Err(fault)) = event else { return false };
    fault.source.as_ref().is_some_and(|error| error.is_closed())
}
