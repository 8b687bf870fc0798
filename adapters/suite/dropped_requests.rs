//! A request is dropped in its transaction, as when a browser goes away. The pool has one
//! connection, so the next call gets whatever that request has left behind.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use test_support::proxy::Proxy;
use test_support::wait::until;
use venturi::{JobStatus, Submit};

use super::stage::{HOUR, SERVER, Stage, block_on};
use super::tasks::Order;
use super::timeouts::{Call, Pool, Work};
use super::worker::{Returned, Worker};
use crate::pool::UsualPool;

/// Each message then takes some milliseconds.
const BYTES_PER_SECOND: u64 = 5_000;

#[test]
fn after_a_dropped_request_a_job_without_a_transaction_is_stored() {
    assert_enqueues_are_stored::<UsualPool>();
}

#[test]
fn after_a_dropped_request_a_signal_a_step_and_a_completion_are_stored() {
    assert_transactions_are_stored::<UsualPool>();
}

pub(crate) fn assert_enqueues_are_stored<P: Pool>() {
    let stage = Stage::new();
    after_each_drop(&stage, |pool: &P| {
        let before = stage.count_jobs();
        block_on(pool.enqueue_alone(Order::plain())).unwrap();
        assert_eq!(stage.count_jobs(), before + 1);
    });
}

pub(crate) fn assert_transactions_are_stored<P: Pool>() {
    let stage = Stage::new();
    let waiting = stage.enqueue(Submit::new(Order::plain()).delay(HOUR));
    let count_signals = || stage.sql("SELECT note FROM venturi.journal_entries WHERE event = 'signal'").len();
    for call in [Call::Signal(Box::new(stage.queue.clone()), waiting), Call::Step, Call::Completion] {
        let work = Arc::new(Work::prompt(call));
        after_each_drop(&stage, |pool: &P| {
            let before = stage.effects().len() + count_signals();
            let id = stage.enqueue(Order::plain());
            let (pool, work) = (pool.clone(), Arc::clone(&work));
            let worker = Worker::start_with(&stage, None, move |_, context| {
                let (pool, work) = (pool.clone(), Arc::clone(&work));
                Box::pin(async move { pool.commit(&work, context).await })
            });
            assert_eq!(worker.next(), Returned::Done);
            until("the job completes", || stage.job(id).status == JobStatus::Completed);
            assert_eq!(stage.effects().len() + count_signals(), before + 1);
        });
    }
}

/// Drops a request at its first wait, then one at its second wait, and so on until one ends.
fn after_each_drop<P: Pool>(stage: &Stage, check: impl Fn(&P)) {
    let proxy = Proxy::before_port("127.0.0.1", SERVER.port()).unwrap();
    let url = stage.url.replace(&format!(":{}/", SERVER.port()), &format!(":{}/", proxy.port()));
    let pool = block_on(P::with_one_connection(&url));
    for waits in 1.. {
        // A reply that is there at once would spare the request its wait.
        proxy.slow_down(BYTES_PER_SECOND);
        // sqlx closes the connection after some drops, and a new one has no prepared statement yet.
        block_on(pool.request());
        let has_ended = block_on(drop_at(waits, pool.request()));
        proxy.slow_down(0);
        check(&pool);
        if has_ended {
            break;
        }
    }
    assert!(proxy.connections() > 0);
}

/// Returns `true` if the request has ended before it had to wait that often.
async fn drop_at(mut waits: u32, request: impl Future<Output = ()>) -> bool {
    let mut request = pin!(request);
    poll_fn(|context| {
        let has_ended = request.as_mut().poll(context).is_ready();
        waits -= 1;
        if has_ended || waits == 0 { Poll::Ready(has_ended) } else { Poll::Pending }
    })
    .await
}
