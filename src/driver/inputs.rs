//! Waits for everything that a driver's thread reacts to: its connections, its messages and its timer.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Instant;

use async_channel::Receiver;
use async_io::Timer;
use futures_lite::Stream;

use super::connection_driver::{ConnectionDriver, ConnectionEvent};

/// The most inputs of one step. Otherwise a flood of messages could keep statements from being sent.
const MOST_AT_ONCE: usize = 10_000;

#[derive(Debug)]
pub(super) enum Incoming<M> {
    /// From the connection with this index.
    Connection(usize, ConnectionEvent),
    Message(M),
    /// All senders of messages are gone. Reported once.
    Closed,
}

pub(super) struct Inputs<M> {
    inbox: Option<Pin<Box<Receiver<M>>>>,
    alarm: Timer,
}

impl<M> Inputs<M> {
    pub(super) fn new(inbox: Receiver<M>) -> Self {
        Self { inbox: Some(Box::pin(inbox)), alarm: Timer::never() }
    }

    /// Waits for an input, at most until `deadline`, and returns all that have arrived.
    pub(super) async fn wait(
        &mut self,
        connections: &mut [ConnectionDriver],
        deadline: Option<Instant>,
    ) -> Vec<Incoming<M>> {
        match deadline {
            Some(deadline) => self.alarm.set_at(deadline),
            None => self.alarm.clear(),
        }
        poll_fn(|cx| {
            let mut events = Vec::new();
            self.gather(connections, cx, &mut events);
            let rings = Pin::new(&mut self.alarm).poll(cx).is_ready();
            if events.is_empty() && !rings { Poll::Pending } else { Poll::Ready(events) }
        })
        .await
    }

    /// True if a message has arrived that `wait` has not returned yet.
    pub(super) fn has_message(&self) -> bool {
        self.inbox.as_ref().is_some_and(|inbox| !inbox.is_empty())
    }

    fn gather(&mut self, connections: &mut [ConnectionDriver], cx: &mut Context<'_>, events: &mut Vec<Incoming<M>>) {
        for (nth, connection) in connections.iter_mut().enumerate() {
            while let Poll::Ready(it) = connection.poll(cx) {
                events.push(Incoming::Connection(nth, it));
                if events.len() >= MOST_AT_ONCE {
                    break;
                }
            }
        }
        // A batch reports all its jobs at once.
        events.reserve(self.inbox.as_ref().map_or(0, |inbox| inbox.len().min(MOST_AT_ONCE)));
        while let Some(inbox) = &mut self.inbox {
            match inbox.as_mut().poll_next(cx) {
                Poll::Ready(Some(message)) => events.push(Incoming::Message(message)),
                Poll::Ready(None) => {
                    self.inbox = None;
                    events.push(Incoming::Closed);
                }
                Poll::Pending => break,
            }
            if events.len() >= MOST_AT_ONCE {
                break;
            }
        }
    }
}

impl<M> Drop for Inputs<M> {
    fn drop(&mut self) {
        // Unread messages hold the channels on which their senders wait for answers, so drop them. Close first, so that
        // no message arrives after that.
        if let Some(inbox) = &self.inbox {
            inbox.close();
            while inbox.try_recv().is_ok() {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures_lite::future::block_on;

    use super::super::thread::now;
    use super::*;
    use crate::connection::database::Database;
    use crate::connection::fault::Fault;

    fn all<M>(inputs: &mut Inputs<M>, connections: &mut [ConnectionDriver]) -> Vec<Incoming<M>> {
        block_on(inputs.wait(connections, Some(now() + Duration::from_secs(5))))
    }

    #[test]
    fn everything_that_has_arrived_comes_at_once() {
        let (sender, receiver) = async_channel::unbounded();
        let mut inputs = Inputs::new(receiver);
        for message in 0..3 {
            sender.try_send(message).unwrap();
        }
        drop(sender);
        let found = all(&mut inputs, &mut []);
        assert!(matches!(
            found.as_slice(),
            [Incoming::Message(0), Incoming::Message(1), Incoming::Message(2), Incoming::Closed]
        ));
        assert!(block_on(inputs.wait(&mut [], Some(now()))).is_empty(), "the closing is reported once");
    }

    #[test]
    fn a_flood_is_passed_on_in_parts() {
        let (sender, receiver) = async_channel::unbounded();
        let mut inputs = Inputs::new(receiver);
        for _ in 0..MOST_AT_ONCE + 1 {
            sender.try_send(()).unwrap();
        }
        assert_eq!(all(&mut inputs, &mut []).len(), MOST_AT_ONCE);
        assert_eq!(all(&mut inputs, &mut []).len(), 1);
    }

    #[test]
    fn a_wait_ends_with_its_deadline() {
        let (_sender, receiver) = async_channel::unbounded::<()>();
        let mut inputs = Inputs::new(receiver);
        let start = now();
        assert!(block_on(inputs.wait(&mut [], Some(start + Duration::from_millis(20)))).is_empty());
        assert!(start.elapsed() >= Duration::from_millis(20));
    }

    #[test]
    fn a_connection_that_cannot_be_made_is_lost_with_its_epoch() {
        let (_sender, receiver) = async_channel::unbounded::<()>();
        let mut connections = [ConnectionDriver::new(Database::new("host=/nowhere user=nobody").unwrap())];
        let [connection] = &mut connections;
        connection.connect(3);
        let found = all(&mut Inputs::new(receiver), &mut connections);
        let [Incoming::Connection(0, ConnectionEvent::Lost(3, Fault { message, .. }))] = found.as_slice() else {
            panic!("{found:?}")
        };
        assert!(message.starts_with("/nowhere:5432: "), "{message}");
    }

    #[test]
    fn a_caller_does_not_wait_for_a_thread_that_has_ended() {
        let (sender, receiver) = async_channel::unbounded();
        let (answer, answered) = async_channel::bounded::<()>(1);
        sender.try_send(answer).unwrap();
        drop(Inputs::new(receiver));
        assert!(block_on(answered.recv()).is_err());
        assert!(sender.is_closed());
    }
}
