//! The round trips of each call, which a proxy counts.

use std::sync::Arc;
use std::sync::mpsc::channel;

use test_support::cluster::{PASSWORD, USER};
use test_support::proxy::{Proxy, Wire};
use venturi::Submit;

use super::stage::{End, HOUR, SERVER, Stage, TIMEOUT, block_on, fresh_database, fresh_name};
use super::tasks::Order;
use super::worker::{Returned, Worker};
use crate::front::{self, wait};
use crate::{Enqueue, mood};

impl Stage {
    /// Its client reaches the server or pooler at this port through a proxy.
    pub(crate) fn counting(url: &str, port: u16, user: &str, database: &str) -> (Self, Arc<Wire>) {
        let proxy = Proxy::before_port("127.0.0.1", port).unwrap();
        let stage = Self::at(url, &format!("postgres://{user}:{PASSWORD}@127.0.0.1:{}/{database}", proxy.port()));
        (stage, proxy.wire(0))
    }

    pub(crate) fn prepare_own_query(&self) {
        self.transaction(End::Commit, |tx| block_on(mood::echo(tx, "glad"))).unwrap();
    }
}

pub(crate) fn round_trips<T>(wire: &Wire, call: impl FnOnce() -> T) -> (T, usize) {
    let before = wire.round_trips();
    (call(), wire.round_trips() - before)
}

#[test]
fn on_a_warm_connection_each_call_takes_one_round_trip() {
    let name = fresh_database();
    let (stage, wire) = Stage::counting(&SERVER.url_of(&name), SERVER.port(), USER, &name);
    stage.prepare_own_query();
    assert_eq!(count_all_calls(&stage, &wire), [1; 6]);
}

/// The first rounds warm the connection up.
pub(super) fn count_all_calls(stage: &Stage, wire: &Arc<Wire>) -> Vec<usize> {
    let rounds = [(); 3].map(|()| [count_requests(stage, wire).as_slice(), &count_handlers(stage, wire)].concat());
    let [.., last] = rounds;
    last
}

fn count_requests(stage: &Stage, wire: &Wire) -> [usize; 4] {
    stage.transaction(End::RollBack, |tx| {
        let (job, plain) = round_trips(wire, || wait(tx.0.enqueue(Order::plain())).unwrap().id);
        let with_key = Submit::new(Order::plain()).lane("acme").once(fresh_name(), HOUR);
        [
            plain,
            round_trips(wire, || wait(tx.0.enqueue(with_key)).unwrap()).1,
            round_trips(wire, || wait(stage.queue.enqueue_with(tx, Order::plain())).unwrap()).1,
            round_trips(wire, || wait(stage.queue.signal_with(tx, job, "paid", &1)).unwrap()).1,
        ]
    })
}

/// One job has a step, and another completes in its transaction.
fn count_handlers(stage: &Stage, wire: &Arc<Wire>) -> [usize; 2] {
    let (sender, counts) = channel();
    let (connection, wire) = (Arc::clone(&stage.connection), Arc::clone(wire));
    let worker = Worker::start_with(stage, None, move |order, context| {
        let (connection, wire, sender) = (Arc::clone(&connection), Arc::clone(&wire), sender.clone());
        Box::pin(async move {
            tokio::task::block_in_place(|| {
                crate::client::transaction(&mut connection.blocking_lock(), End::Commit, |tx| {
                    let (done, count) = round_trips(&wire, || match order.0 {
                        Some(_) => block_on(front::empty_step(context, tx)),
                        None => block_on(front::complete(context, tx)),
                    });
                    sender.send(count).unwrap();
                    done
                })
            })
        })
    });
    [Order::plain(), Order(None)].map(|order| {
        wait(stage.queue.enqueue(order)).unwrap();
        assert_eq!(worker.next(), Returned::Done);
        counts.recv_timeout(TIMEOUT).unwrap()
    })
}
