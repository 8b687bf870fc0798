//! Jobs with dedup keys, in simulated time.

use std::sync::Arc;

use crate::job::enqueued::{Effect, Enqueued};
use crate::job::id::JobId;
use crate::job::submit::Once;
use crate::queue::call::{KeyedRequest, KeyedResponse};
use crate::queue::queries::keyed::{Candidate, Decision, KeyedAnswer, KeyedJob, Stance};
use crate::sql::statement::Reply;

use super::*;

fn keyed(key: &str, decision: Option<Decision>) -> Request {
    let stance = decision.map(|decision| Stance { decision, expected: "v".into() });
    let job = Arc::new(NewJob { dedup_key: Some(key.into()), ..job("a", 0.0) });
    let keyed = KeyedJob { job, stance, skip: Vec::new() };
    Request::Keyed(KeyedRequest { keyed: Arc::new(keyed), followers: Vec::new(), until: None })
}

/// A call with a once key and no dedup key.
fn once(key: &str) -> Request {
    let once = Some(Once { key: key.into(), until_ended: false, period: 60.0 });
    let keyed = KeyedJob { job: Arc::new(NewJob { once, ..job("a", 0.0) }), stance: None, skip: Vec::new() };
    Request::Keyed(KeyedRequest { keyed: Arc::new(keyed), followers: Vec::new(), until: None })
}

fn stored(id: i64, wakes: bool) -> KeyedAnswer {
    KeyedAnswer::Stored { id, effect: Effect::Inserted, due_in: 0.0, wakes }
}

fn changed() -> KeyedAnswer {
    KeyedAnswer::Changed(Some(Candidate { id: 1, version: "v".into(), found: Err("nobody looks".into()) }))
}

impl TestQueue {
    pub(super) fn enqueue_keyed(&mut self, id: CallId, key: &str) {
        self.tell(QueueInput::Call(id, keyed(key, None)));
    }

    fn decide(&mut self, id: CallId, key: &str) {
        self.tell(QueueInput::Call(id, keyed(key, Some(Decision::Keep))));
    }

    /// One statement is in flight for the key "k". It has the decision of call 1, and the first request of call 2.
    fn with_decision_and_question() -> Self {
        let mut queue = Self::ready();
        queue.enqueue(9, 0.0);
        queue.decide(1, "k");
        queue.enqueue_keyed(2, "k");
        queue.store();
        queue.notified();
        queue
    }

    /// The keys of the statement in flight.
    fn keys(&self) -> Vec<String> {
        let it = self.sent().get::<EnqueueKeyed>().unwrap();
        it.rows.iter().filter_map(|row| row.job.dedup_key.clone()).collect()
    }

    fn is_idle(&self) -> bool {
        self.in_flight.is_empty()
    }

    fn notified(&mut self) {
        assert!(self.sent().is::<Notify>());
        self.reply(Reply::new::<Notify>(true));
    }
}

#[test]
fn a_first_enqueue_of_a_key_is_one_statement_and_the_notification() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    assert_eq!(queue.keys(), ["k"]);
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(7, true)]));
    assert!(queue.answers.is_empty(), "workers are told first");
    queue.notified();
    let round = KeyedResponse::Stored(Enqueued { id: JobId(7), effect: Effect::Inserted });
    assert_eq!(*queue.answers[&1].as_ref().unwrap(), Response::Keyed(round));
}

#[test]
fn a_call_that_needs_no_notification_is_answered_at_once() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(7, false)]));
    assert!(queue.answers[&1].is_ok() && queue.is_idle());
}

#[test]
fn keys_that_come_together_share_a_statement_and_one_key_is_in_it_once() {
    let mut queue = TestQueue::ready();
    queue.enqueue(9, 0.0);
    for (id, key) in [(1, "k"), (2, "l"), (3, "k"), (4, "m")] {
        queue.enqueue_keyed(id, key);
    }
    queue.store();
    queue.notified();
    assert_eq!(queue.keys(), ["k", "l", "m"]);
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false), stored(2, false), stored(3, false)]));
    assert_eq!(queue.keys(), ["k"]);
}

#[test]
fn calls_with_once_keys_share_a_statement_and_do_not_wait_in_line() {
    let mut queue = TestQueue::ready();
    queue.tell(QueueInput::Call(1, once("k")));
    for (id, key) in [(2, "k"), (3, "l"), (4, "k")] {
        queue.tell(QueueInput::Call(id, once(key)));
    }
    queue.reply(Reply::new::<EnqueueKeyed>(vec![KeyedAnswer::Busy]));
    let sent = queue.sent().get::<EnqueueKeyed>().unwrap();
    assert_eq!(sent.rows.len(), 3);
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    queue.pass(Duration::from_secs(10));
    assert!(queue.told(1).contains("other calls had the once key \"k\" of a until"), "{}", queue.told(1));
}

#[test]
fn a_statement_takes_no_more_locks_than_the_server_can_spare() {
    let mut queue = TestQueue::ready();
    queue.enqueue(0, 0.0);
    (1..=150).for_each(|id| queue.enqueue_keyed(id, &id.to_string()));
    queue.store();
    queue.notified();
    assert_eq!(queue.keys().len(), 100);
}

#[test]
fn calls_with_the_same_key_wait_while_one_of_them_decides_but_not_for_long() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![changed()]));
    assert!(matches!(queue.answers[&1], Ok(Response::Keyed(KeyedResponse::Changed { .. }))));
    queue.enqueue_keyed(2, "k");
    queue.enqueue_keyed(3, "l");
    assert_eq!(queue.keys(), ["l"], "another key is another matter");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(3, false)]));
    assert!(queue.is_idle());
    queue.decide(4, "k");
    assert_eq!(queue.keys(), ["k", "k"], "who waits sees what it has left");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false), changed()]));
    assert!(queue.answers[&4].is_ok() && queue.answers[&2].is_ok());
    queue.enqueue_keyed(5, "k");
    queue.enqueue_keyed(6, "k");
    assert!(queue.is_idle(), "2 decides");
    let hold = queue.engine.deadline().unwrap() - queue.now;
    assert!(hold <= Duration::from_millis(50), "{hold:?}");
    queue.pass(hold);
    assert_eq!(queue.keys(), ["k"], "one of them");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false)]));
    assert!(queue.answers[&5].is_ok() && !queue.answers.contains_key(&6));
}

#[test]
fn only_one_caller_decides_after_another_process_has_changed_the_job() {
    let mut queue = TestQueue::with_decision_and_question();
    queue.reply(Reply::new::<EnqueueKeyed>(vec![changed(), changed()]));
    assert!(queue.answers.contains_key(&1) && !queue.answers.contains_key(&2) && queue.is_idle());
    // That caller may take long now. Decisions of other tasks wait for it, too.
    queue.pass(Duration::from_millis(900));
    queue.decide(3, "k");
    assert!(queue.is_idle());
    let Ok(Response::Keyed(KeyedResponse::Changed { until, .. })) = queue.answers[&1] else { panic!("it has lost") };
    let Request::Keyed(again) = keyed("k", Some(Decision::Keep)) else { panic!("a keyed request") };
    queue.tell(QueueInput::Call(4, Request::Keyed(KeyedRequest { until, ..again })));
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false)]));
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false), changed()]));
    assert!([2, 3, 4].iter().all(|call| queue.answers[call].is_ok()));
}

#[test]
fn no_caller_begins_to_decide_while_a_decision_waits_for_another_process() {
    let mut queue = TestQueue::with_decision_and_question();
    queue.reply(Reply::new::<EnqueueKeyed>(vec![KeyedAnswer::Busy, changed()]));
    assert!(!queue.answers.contains_key(&2) && queue.is_idle());
    queue.pass(Duration::from_millis(100));
    assert_eq!(queue.keys(), ["k", "k"]);
}

#[test]
fn a_call_that_waits_in_line_until_the_timeout_reports_the_key() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![changed()]));
    queue.enqueue_keyed(2, "k");
    assert!(queue.is_idle());
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    queue.pass(Duration::from_secs(10));
    assert_eq!(queue.failure(2), ErrorKind::Contended);
}

#[test]
fn a_key_that_another_transaction_holds_is_tried_again_while_other_calls_go_on() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.enqueue_keyed(2, "l");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![KeyedAnswer::Busy]));
    assert_eq!(queue.keys(), ["l"]);
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(2, false)]));
    queue.enqueue(3, 0.0);
    queue.store();
    queue.notified();
    assert!(queue.answers[&2].is_ok() && queue.answers[&3].is_ok() && queue.is_idle());
    let mut tries = 0;
    while !queue.answers.contains_key(&1) {
        let wait = queue.engine.deadline().unwrap() - queue.now;
        assert!(wait > Duration::ZERO && wait <= Duration::from_millis(100), "{wait:?}");
        queue.pass(wait);
        if !queue.is_idle() {
            tries += 1;
            queue.reply(Reply::new::<EnqueueKeyed>(vec![KeyedAnswer::Busy]));
        }
    }
    assert_eq!(queue.failure(1), ErrorKind::Contended);
    assert!((100..300).contains(&tries), "{tries} tries in ten seconds");
    assert_eq!(queue.engine.deadline(), None, "nothing is left to wait for");
}

#[test]
fn a_later_round_has_no_more_time_than_the_first_has_left() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![changed()]));
    let Ok(Response::Keyed(KeyedResponse::Changed { until: Some(until), .. })) = queue.answers[&1] else { panic!() };
    queue.pass(Duration::from_secs(9));
    let Request::Keyed(call) = keyed("k", Some(Decision::Keep)) else { unreachable!() };
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    queue.tell(QueueInput::Call(2, Request::Keyed(KeyedRequest { until: Some(until), ..call })));
    queue.pass(Duration::from_millis(999));
    assert!(!queue.answers.contains_key(&2));
    queue.pass(Duration::from_millis(1));
    assert_eq!(queue.failure(2), ErrorKind::NotEnqueued);
}

#[test]
fn a_merge_that_takes_longer_than_the_timeout_is_an_error() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![changed()]));
    let Ok(Response::Keyed(KeyedResponse::Changed { until: Some(until), .. })) = queue.answers[&1] else { panic!() };
    queue.pass(Duration::from_secs(11));
    let Request::Keyed(call) = keyed("k", Some(Decision::Keep)) else { unreachable!() };
    queue.tell(QueueInput::Call(2, Request::Keyed(KeyedRequest { until: Some(until), ..call })));
    let error = queue.answers[&2].as_ref().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Contended);
    assert!(error.to_string().contains("`merge` took longer") && queue.is_idle(), "{error}");
    queue.enqueue_keyed(3, "k");
    assert_eq!(queue.keys(), ["k"], "its hold is over");
}

#[test]
fn one_job_that_is_refused_takes_no_other_with_it() {
    let mut queue = TestQueue::ready();
    queue.enqueue(0, 0.0);
    ["k", "l", "m"].iter().zip(1..).for_each(|(key, id)| queue.enqueue_keyed(id, key));
    queue.store();
    queue.notified();
    queue.refuse(FaultKind::Statement);
    for id in 1..=3 {
        assert_eq!(queue.keys().len(), 1, "one by one");
        if id == 2 {
            queue.refuse(FaultKind::Statement);
        } else {
            queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(id, false)]));
        }
    }
    assert_eq!(queue.failure(2), ErrorKind::Database);
    assert!(queue.answers[&1].is_ok() && queue.answers[&3].is_ok());
}

#[test]
fn a_lost_connection_leaves_a_keyed_job_in_doubt_only_if_it_was_sent() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.enqueue_keyed(2, "k");
    queue.tell(QueueInput::Lost(queue.epoch, Fault::connection("cut")));
    assert_eq!(queue.failure(1), ErrorKind::Unknown);
    queue.in_flight.clear();
    queue.pass(Duration::from_secs(1));
    queue.tell(QueueInput::Connected(queue.epoch, Route::Direct));
    assert_eq!(queue.keys(), ["k"]);
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false)]));
    assert!(queue.answers[&2].is_ok());
}

#[test]
fn jobs_with_and_without_a_key_alternate() {
    let mut queue = TestQueue::ready();
    queue.enqueue(0, 0.0);
    for id in 1..=3 {
        queue.enqueue_keyed(id, &id.to_string());
        queue.enqueue(10 + id, 0.0);
    }
    queue.store();
    queue.notified();
    assert_eq!(queue.keys().len(), 3);
    queue.enqueue_keyed(4, "k");
    queue.reply(Reply::new::<EnqueueKeyed>((1..=3).map(|id| stored(id, false)).collect()));
    assert_eq!(queue.rows(), 3);
    queue.store();
    queue.notified();
    assert_eq!(queue.keys(), ["k"]);
}

#[test]
fn a_closed_queue_first_answers_calls_that_wait_for_a_key() {
    let mut queue = TestQueue::ready();
    queue.enqueue_keyed(1, "k");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![KeyedAnswer::Busy]));
    queue.tell(QueueInput::Closed);
    assert!(!queue.stopped);
    queue.pass(Duration::from_millis(2));
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false)]));
    assert!(queue.stopped && queue.answers[&1].is_ok());
}

#[test]
fn calls_with_keys_count_towards_the_memory_limit() {
    let mut queue = TestQueue::ready();
    queue.engine.settings.max_waiting = 1_000;
    (1..=4).for_each(|id| queue.enqueue_keyed(id, &id.to_string()));
    assert_eq!(queue.failure(4), ErrorKind::Overloaded, "one is on its way, two wait");
    queue.reply(Reply::new::<EnqueueKeyed>(vec![stored(1, false)]));
    queue.enqueue_keyed(5, "5");
    assert!(!queue.answers.contains_key(&5));
}
