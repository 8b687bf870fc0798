//! Enqueues that share a connection.

use venturi::r#async::enqueue_with;
use venturi::{JobId, Task};
use venturi_queue_diesel_async::DieselAsyncRef;

use crate::client::Connection;
use crate::suite::stage::{End, Stage, block_on};
use crate::suite::tasks::{Lines, Order};

async fn enqueue(connection: &Connection, task: impl Task) -> JobId {
    enqueue_with(&mut DieselAsyncRef::new(connection), task).await.unwrap().id
}

fn sendable<F: Future + Send>(future: F) -> F {
    future
}

#[test]
fn joined_enqueues_are_part_of_the_transaction_and_lose_no_merge() {
    let stage = Stage::new();
    for (end, jobs) in [(End::RollBack, 0), (End::Commit, 2)] {
        stage.transaction(end, |tx| {
            let line = |line| enqueue(tx, Lines::of(line));
            block_on(sendable(async { tokio::join!(line(1), line(2), line(3), enqueue(tx, Order::plain())) }))
        });
        assert_eq!(stage.count_jobs(), jobs);
    }
    assert_eq!(stage.sql("SELECT json_array_length(payload) FROM venturi.live WHERE kind = 'lines'"), ["3"]);
}

#[test]
fn a_call_with_a_savepoint_is_refused_and_the_transaction_goes_on() {
    let stage = Stage::new();
    stage.transaction(End::Commit, |tx| {
        let error =
            block_on(stage.queue.enqueue_many_with(&mut DieselAsyncRef::new(tx), [Order::plain()])).unwrap_err();
        assert!(error.to_string().contains("pass `DieselAsync`"), "{error}");
        block_on(enqueue(tx, Order::plain()))
    });
    assert_eq!(stage.count_jobs(), 1);
}
