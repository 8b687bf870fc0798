//! A call that waits for a lock delays no other call of its queue.

use futures_lite::future::{block_on, poll_once};
use futures_util::future::{FutureExt, LocalBoxFuture, TryFutureExt, try_join_all};
use test_support::wait::TIMEOUT;
use venturi::r#async::Queue;
use venturi::{Error, Limits, Schedule, ScheduleChange};

use super::flow::{Flow, Op};
use super::*;

type Call<'a> = LocalBoxFuture<'a, Result<(), Error>>;

fn call<'a, T: 'a>(call: impl Future<Output = Result<T, Error>> + 'a) -> Call<'a> {
    call.map_ok(drop).boxed_local()
}

impl Fixture {
    /// A future can begin a call without waiting for it. A blocking queue has the same engine.
    fn patient_queue(&self) -> Queue {
        Queue::builder(&self.schema.database()).timeout(TIMEOUT).lazy()
    }

    /// Begins the calls while another transaction has run `locks`. Other calls end before its commit, and these calls after it.
    fn assert_only_these_wait(&self, queue: &Queue, locks: &str, mut calls: Vec<Call<'_>>) {
        let mut holder = self.session();
        holder.batch_execute(&format!("BEGIN; {locks}")).expect("the locks");
        for _ in 0..3 {
            for (nth, call) in calls.iter_mut().enumerate() {
                let end = block_on(poll_once(call));
                assert!(end.is_none(), "call {nth} has ended under the lock: {end:?}");
            }
            let other = block_on(queue.enqueue(Flow(Vec::new()))).expect("an enqueue goes on").id;
            block_on(queue.push_signal(other, "message", &1, None)).expect("a signal to another job goes on");
        }
        holder.batch_execute("COMMIT").expect("a commit");
        block_on(try_join_all(calls)).expect("the calls end");
    }
}

#[test]
fn senders_that_wait_for_a_transaction_keep_their_order_and_delay_no_other_call() {
    let fixture = Fixture::new(Front::Futures);
    let (queue, job) = (fixture.patient_queue(), fixture.start(&[Op::Chat]));
    let messages = Vec::from_iter(2..=20);
    let calls = messages.iter().map(|message| call(queue.push_signal(job, "message", message, None))).collect();
    fixture.assert_only_these_wait(&queue, &format!("SELECT push_signal({job}, 'message', '1')"), calls);
    fixture.work();
    assert_eq!(fixture.take_notes(), Vec::from_iter((1..=20).map(|message| message.to_string())));
}

#[test]
fn no_call_that_waits_for_a_row_or_a_table_delays_another_call() {
    let fixture = Fixture::new(Front::Futures);
    let queue = fixture.patient_queue();
    let [waiting, ended, cancelled] = [fixture.start(&[Op::Chat]), fixture.start(&[]), fixture.start(&[])];
    fixture.queue.cancel(cancelled).expect("an answer");
    fixture.work();
    let schedule = |name| Schedule::every(name, DAY).expect("an interval").of(Flow(Vec::new()));
    let (daily, change) = (schedule("daily"), ScheduleChange::new().cron("@yearly"));
    for schedule in [&daily, &schedule("old")] {
        fixture.queue.set_schedule(schedule).expect("a schedule");
    }
    fixture.queue.pause_kind("other").expect("a pause");
    fixture.queue.set_limits("other", None, Limits::none().in_all(1)).expect("limits");
    fixture.value("INSERT INTO kind_state (kind, cools_until) VALUES ('cool', 'infinity')");
    let calls = vec![
        call(queue.signal(waiting, "paid", &1)),
        call(queue.run_now(waiting)),
        call(queue.replay(waiting)),
        call(queue.cancel(waiting)),
        call(queue.retry(cancelled)),
        call(queue.requeue(ended)),
        call(queue.delete(ended)),
        call(queue.pause_kind("cool")),
        call(queue.resume_kind("other")),
        call(queue.lift_cooldown("cool", None)),
        call(queue.set_limits("other", None, Limits::none().in_all(2))),
        call(queue.reset_limits("other", None)),
        call(queue.set_schedule(&daily)),
        call(queue.change_schedule("daily", &change)),
        call(queue.pause_schedule("daily")),
        call(queue.run_schedule_now("daily")),
        call(queue.remove_schedule("old")),
        call(queue.throughput()),
    ];
    let locks = "SELECT FROM live, finished, kind_state, limits, schedule FOR UPDATE; LOCK throughput";
    fixture.assert_only_these_wait(&queue, locks, calls);
}
