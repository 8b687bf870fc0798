//! Enqueues with made-up replies, without a server.

use serde::{Deserialize, Serialize};

use crate::job::dedup_key::DedupKey;
use crate::job::enqueued::Effect;
use crate::job::id::JobId;
use crate::job::task::{Merge, Pending, Priority};
use crate::queue::queries::NewId;
use crate::queue::queries::keyed::{Candidate, Decision, Found, KeyedAnswer};
use crate::sql::notify::Listen;
use crate::sql::statement::{AnyStatement, Reply};

use super::*;

/// The key is the text before the colon. The merge of a text that ends with "x" panics.
#[derive(Serialize, Deserialize)]
struct Word(String);

impl Task for Word {
    const KIND: &'static str = "word";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        Some(self.0.split_once(':')?.0.into())
    }

    fn merge(&self, _pending: &Pending<Self>) -> Merge<Self> {
        assert!(!self.0.ends_with('x'), "no way");
        Merge::Replace
    }
}

fn enqueue(words: &[&str]) -> EnqueueInTransaction<'static, Word, std::vec::IntoIter<Word>> {
    let words: Vec<Word> = words.iter().map(|word| Word((*word).to_owned())).collect();
    EnqueueInTransaction::new(words, 1_000, true)
}

fn ids(count: i64) -> Reply {
    Reply::new::<InsertJobs>((0..count).map(|id| NewId { id, due_in: None }).collect())
}

fn stored(id: i64) -> KeyedAnswer {
    KeyedAnswer::Stored { id, effect: Effect::Inserted, due_in: 0.0, wakes: true }
}

fn changed() -> KeyedAnswer {
    let at = std::time::SystemTime::UNIX_EPOCH;
    let found = Found {
        payload: "\"k:old\"".to_owned(),
        carry: None,
        priority: Priority::Normal,
        created_at: at,
        visible_at: at,
        run_count: 0,
        failure_count: 0,
    };
    KeyedAnswer::Changed(Some(Candidate { id: 7, version: "v".into(), found: Ok(found) }))
}

fn keys(inside: Option<AnyStatement>) -> Vec<String> {
    let Some(EnqueueKeyed { rows, wait: true, notify: true }) = inside.as_ref().and_then(AnyStatement::get) else {
        panic!("{inside:?}")
    };
    rows.iter().map(|row| row.job.dedup_key.clone().unwrap()).collect()
}

#[test]
fn a_job_without_a_key_is_one_statement() {
    let mut enqueue = enqueue(&["plain"]);
    let asked = enqueue.next();
    assert!(matches!(asked.as_ref().and_then(AnyStatement::get), Some(InsertJobs { notify: true, .. })), "{asked:?}");
    enqueue.answered(Ok(ids(1)));
    assert!(enqueue.next().is_none() && !enqueue.has_failed());
    assert_eq!(enqueue.finish_one().unwrap().id, JobId(0));
}

#[test]
fn a_job_with_a_key_is_one_statement_if_none_is_pending() {
    let mut enqueue = enqueue(&["k:1"]);
    assert_eq!(keys(enqueue.next()), ["k"]);
    enqueue.answered(Ok(Reply::new::<EnqueueKeyed>(vec![stored(5)])));
    assert!(enqueue.next().is_none() && !enqueue.has_failed());
    assert_eq!(enqueue.finish_one().unwrap().id, JobId(5));
}

#[test]
fn a_call_without_tasks_or_with_an_unusable_first_one_sends_nothing() {
    let mut none = enqueue(&[]);
    assert!(none.is_over() && !none.has_failed());
    assert_eq!(none.finish().unwrap(), []);
    let long = "x".repeat(2_000);
    let mut refused = enqueue(&[long.as_str(), "plain"]);
    assert!(refused.is_over() && refused.has_failed());
    assert_eq!(refused.finish().unwrap_err().kind(), ErrorKind::Payload);
}

#[test]
fn keys_are_taken_in_their_order_and_the_results_are_in_the_order_of_the_tasks() {
    let words: Vec<String> = (0..150).rev().map(|nth| format!("{nth:03}:1")).collect();
    let mut enqueue = enqueue(&words.iter().map(String::as_str).chain(["plain"]).collect::<Vec<_>>());
    assert!(enqueue.next().unwrap().is::<InsertJobs>());
    enqueue.answered(Ok(ids(1)));
    let mut taken = Vec::new();
    for most in [100, 50] {
        let keys = keys(enqueue.next());
        assert_eq!(keys.len(), most);
        let answers = keys.iter().map(|key| stored(1_000 + key.parse::<i64>().unwrap()));
        enqueue.answered(Ok(Reply::new::<EnqueueKeyed>(answers.collect())));
        taken.extend(keys);
    }
    assert!(taken.is_sorted(), "{taken:?}");
    assert!(enqueue.next().is_none());
    let stored: Vec<i64> = enqueue.finish().unwrap().iter().map(|stored| stored.id.get()).collect();
    assert_eq!(stored, (1_000..1_150).rev().chain([0]).collect::<Vec<_>>());
}

#[test]
fn a_task_that_meets_a_pending_job_decides_and_asks_again() {
    let mut enqueue = enqueue(&["k:new"]);
    enqueue.next();
    enqueue.answered(Ok(Reply::new::<EnqueueKeyed>(vec![changed()])));
    let asked = enqueue.next();
    let Some(EnqueueKeyed { rows, .. }) = asked.as_ref().and_then(AnyStatement::get) else { panic!("{asked:?}") };
    let stance = rows[0].stance.as_ref().unwrap();
    assert!(matches!(stance.decision, Decision::Replace) && stance.expected == "v");
    enqueue.answered(Ok(Reply::new::<EnqueueKeyed>(vec![stored(7)])));
    assert!(enqueue.next().is_none(), "two statements are all");
}

#[test]
fn a_merge_that_panics_ends_it_and_so_does_a_refusal() {
    let mut panics = enqueue(&["k:x"]);
    panics.next();
    panics.answered(Ok(Reply::new::<EnqueueKeyed>(vec![changed()])));
    assert!(panics.next().is_none() && panics.has_failed());
    assert_eq!(panics.finish_one().unwrap_err().kind(), ErrorKind::Merge);

    let mut refused = enqueue(&["one", "k:two"]);
    refused.next();
    refused.answered(Err(Fault::connection("closed").into()));
    assert!(refused.next().is_none() && refused.has_failed());
    let error = refused.finish().unwrap_err();
    assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Unknown, false));
}

#[test]
fn a_reply_that_was_not_asked_for_is_an_error() {
    let mut enqueue = enqueue(&["one"]);
    enqueue.next();
    enqueue.answered(Ok(Reply::new::<Listen>(())));
    assert!(enqueue.has_failed());
}
