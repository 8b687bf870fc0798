//! Merging with made-up responses, without a server.

mod story;

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use super::*;
use crate::job::dedup_key::DedupKey;
use crate::job::enqueued::Effect;
use crate::job::submit::Submit;
use crate::job::task::Priority;
use crate::queue::call::{Request, Response};
use crate::queue::task_batch::TaskBatch;

/// The last letter says how it merges.
#[derive(Debug, Serialize, Deserialize)]
struct Letter(String);

impl Task for Letter {
    const KIND: &'static str = "letter";
    type Carry = u32;

    fn priority(&self) -> Priority {
        if self.0.contains('!') { Priority::High } else { Priority::Low }
    }

    fn dedup_key(&self) -> Option<DedupKey> {
        let key = self.0.split_once(':')?.0;
        Some(key.into())
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        match self.0.chars().last() {
            Some('k') => Merge::Keep,
            Some('i') => Merge::Independent,
            Some('w') => Merge::With { task: Self(format!("{}+{}", pending.task.0, self.0)), carry: None },
            Some('c') => Merge::With { task: Self(pending.task.0.clone()), carry: Some(pending.carry + 1) },
            Some('l') => Merge::with(Self("x".repeat(2_000_000))),
            Some('p') => panic!("no idea"),
            _ => Merge::Replace,
        }
    }
}

impl Drop for Letter {
    fn drop(&mut self) {
        assert!(!self.0.ends_with("drop"), "dropping a letter");
    }
}

fn letter(text: &str) -> Letter {
    Letter(text.to_owned())
}

fn batch(texts: &[&str]) -> TaskBatch<'static> {
    of(texts.iter().map(|text| letter(text).into()))
}

fn of(tasks: impl IntoIterator<Item = Submit<'static, Letter>>) -> TaskBatch<'static> {
    TaskBatch::new(tasks.into_iter().map(|task| without_type(task.into_job(MB).unwrap())).collect(), 0, MB)
}

const MB: usize = 1_000_000;

fn candidate(payload: &str, carry: Option<&str>) -> KeyedResponse {
    let found = Found {
        payload: payload.to_owned(),
        carry: carry.map(str::to_owned),
        priority: Priority::Normal,
        created_at: SystemTime::UNIX_EPOCH,
        visible_at: SystemTime::UNIX_EPOCH,
        run_count: 0,
        failure_count: 0,
    };
    changed(Some(Candidate { id: 7, version: "v7".into(), found: Ok(found) }))
}

fn changed(candidate: Option<Candidate>) -> KeyedResponse {
    KeyedResponse::Changed { candidate, until: Some(until()) }
}

#[expect(clippy::disallowed_methods, reason = "the simulated clock has to start somewhere")]
fn until() -> Instant {
    Instant::now() + Duration::from_secs(3_600)
}

fn stored(id: i64, effect: Effect) -> KeyedResponse {
    KeyedResponse::Stored(Enqueued { id: JobId(id), effect })
}

impl TaskBatch<'_> {
    fn keyed(&mut self) -> Vec<KeyedRequest> {
        let keyed = |request| match request {
            Request::Keyed(call) => call,
            other => panic!("{other:?}"),
        };
        self.next_requests().into_iter().map(keyed).collect()
    }

    fn told(&mut self, rounds: Vec<KeyedResponse>) {
        self.answered(rounds.into_iter().map(|round| Ok(Response::Keyed(round))));
    }

    /// The request that follows this response to the first.
    fn after(mut self, round: KeyedResponse) -> Result<KeyedRequest, Error> {
        assert!(self.keyed().pop().unwrap().keyed.stance.is_none(), "nothing is known at first");
        self.told(vec![round]);
        match self.take_failure() {
            None => Ok(self.keyed().pop().unwrap()),
            Some(error) => Err(error),
        }
    }

    fn ids(&self) -> Vec<i64> {
        assert!(self.is_over());
        self.stored().0.iter().map(|it| it.id.get()).collect()
    }
}

fn decided(text: &str, round: KeyedResponse) -> (String, String, Priority) {
    let call = batch(&[text]).after(round).unwrap();
    let stance = call.keyed.stance.as_ref().unwrap();
    assert_eq!(stance.expected, "v7");
    (format!("{:?}", stance.decision), call.keyed.job.payload.get().to_owned(), call.keyed.job.priority)
}

#[test]
fn a_task_without_a_pending_job_takes_one_request() {
    let mut batch = batch(&["a:1"]);
    let [call] = batch.keyed().try_into().unwrap();
    assert_eq!(call.keyed.job.dedup_key.as_deref(), Some("a"));
    batch.told(vec![stored(3, Effect::Inserted)]);
    assert_eq!(batch.ids(), [3]);
}

#[test]
fn each_way_to_merge_becomes_a_decision_about_what_was_seen() {
    let met = || candidate("\"a:0\"", Some("5"));
    assert_eq!(decided("a:k", met()), ("Keep".into(), "\"a:k\"".into(), Priority::Low));
    assert_eq!(decided("a:r", met()), ("Replace".into(), "\"a:r\"".into(), Priority::Low));
    assert_eq!(decided("a:i", met()), ("Independent".into(), "\"a:i\"".into(), Priority::Low));
    assert_eq!(decided("a:w", met()), ("With(None)".into(), "\"a:0+a:w\"".into(), Priority::Low));
    let (decision, payload, _) = decided("a:c", met());
    assert!(decision.contains("RawValue(6)") && payload == "\"a:0\"", "{decision}");
    assert!(decided("a:c", candidate("\"a:0\"", None)).0.contains("RawValue(1)"), "from the default carry");
}

#[test]
fn the_merged_task_has_the_more_urgent_of_both_priorities() {
    assert_eq!(decided("a:w", candidate("\"a:!\"", None)).2, Priority::High);
    let urgent = Submit::from(letter("a:w")).priority(Priority::High);
    let call = of([urgent]).after(candidate("\"a:0\"", None)).unwrap();
    assert_eq!(call.keyed.job.priority, Priority::High);
}

#[test]
fn a_candidate_that_is_gone_leaves_the_tasks_own_payload() {
    let mut batch = batch(&["a:w"]);
    batch.keyed();
    batch.told(vec![candidate("\"a:0\"", None)]);
    assert!(batch.keyed()[0].keyed.stance.is_some());
    batch.told(vec![changed(None)]);
    let [call] = batch.keyed().try_into().unwrap();
    assert!(call.keyed.stance.is_none());
    assert_eq!(call.keyed.job.payload.get(), "\"a:w\"");
}

#[test]
fn a_panic_in_merge_is_the_callers_error_and_stores_nothing() {
    let error = batch(&["a:p"]).after(candidate("\"a:0\"", None)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Merge);
    assert!(error.to_string().contains("no idea"), "{error}");
}

#[test]
fn a_merged_task_that_is_too_large_is_refused() {
    let error = batch(&["a:l"]).after(candidate("\"a:0\"", None)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Payload);
}

#[test]
fn an_unreadable_pending_job_is_skipped() {
    let malformed = || changed(Some(Candidate { id: 7, version: "v7".into(), found: Err("no payload".into()) }));
    for unreadable in [candidate("7", None), candidate("\"a:0\"", Some("\"many\"")), malformed()] {
        let call = batch(&["a:r"]).after(unreadable).unwrap();
        assert!(call.keyed.stance.is_none());
        assert_eq!(call.keyed.skip, [7]);
    }
}

#[test]
fn a_job_that_changes_all_the_time_is_given_up() {
    let mut batch = batch(&["a:r"]);
    for _ in 0..MAX_ROUNDS {
        assert_eq!(batch.keyed().len(), 1);
        batch.told(vec![candidate("\"a:0\"", None)]);
    }
    assert!(batch.is_over());
    let error = batch.take_failure().unwrap();
    assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Contended, true));
    assert!(error.to_string().contains("\"a\""), "{error}");
}

#[test]
fn tasks_of_one_call_with_the_same_key_go_one_after_another() {
    let mut batch = batch(&["plain", "a:1", "b:1", "a:2"]);
    let asked = batch.next_requests();
    let [Request::Enqueue(rows), Request::Keyed(_), Request::Keyed(_)] = &asked[..] else { panic!("{asked:?}") };
    assert_eq!(rows.len(), 1);
    let inserted = |id| Ok(Response::Keyed(stored(id, Effect::Inserted)));
    batch.answered([Ok(Response::Enqueued(vec![1])), inserted(2), inserted(3)]);
    let [call] = batch.keyed().try_into().unwrap();
    assert_eq!(call.keyed.job.payload.get(), "\"a:2\"");
    batch.told(vec![stored(2, Effect::Replaced)]);
    assert_eq!(batch.ids(), [1, 2, 3, 2]);
}

#[test]
fn a_failure_says_which_tasks_are_stored_before_it() {
    let fail = |kind| Err(Error::new(kind, "refused"));
    let ok = |id| Ok(Response::Keyed(stored(id, Effect::Inserted)));
    for (answers, wanted) in [
        ([ok(1), fail(ErrorKind::NotEnqueued), ok(3)], (vec![1], 2)),
        ([ok(1), ok(2), fail(ErrorKind::NotEnqueued)], (vec![1, 2], 0)),
        ([ok(1), ok(2), fail(ErrorKind::Unknown)], (vec![1, 2], 1)),
        ([fail(ErrorKind::Unknown), fail(ErrorKind::Unknown), ok(3)], (vec![], 3)),
    ] {
        let mut some = batch(&["a:1", "b:1", "c:1"]);
        some.next_requests();
        some.answered(answers);
        assert_eq!((some.ids(), some.stored().1), wanted);
        assert!(some.take_failure().is_some());
    }
}

#[test]
fn a_task_that_panics_when_it_is_dropped_has_been_enqueued_all_the_same() {
    let mut batch = batch(&["a:drop"]);
    batch.next_requests();
    batch.told(vec![stored(1, Effect::Inserted)]);
    assert_eq!(batch.ids(), [1]);
    drop(batch);
}

#[test]
fn a_merge_that_panics_among_tasks_that_panic_when_dropped_is_an_error_all_the_same() {
    let error = batch(&["a:drop p"]).after(candidate("\"a:0 drop\"", None)).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Merge);
    assert!(error.to_string().contains("no idea"), "{error}");
    let call = batch(&["a:1"]).after(candidate("\"a:0 drop\"", Some("\"no number\""))).unwrap();
    assert_eq!(call.keyed.skip, [7]);
}

#[test]
fn invalid_keys_are_refused_before_a_request_is_made() {
    for key in [String::new(), "x".repeat(1_001), "a\0".into()] {
        let Err(error) = Submit::from(letter("plain")).dedup_key(key).into_job(MB) else { panic!() };
        assert_eq!(error.kind(), ErrorKind::DedupKey);
    }
}

#[test]
fn a_key_can_be_given_with_the_job() {
    let (job, task) = Submit::from(letter("a:1")).dedup_key("b").into_job(MB).unwrap();
    assert_eq!((job.dedup_key.as_deref(), task.is_some()), (Some("b"), true));
}

#[test]
fn a_lane_whose_tasks_all_merge_takes_two_requests_and_a_lost_one_leaves_all_in_doubt() {
    let mut batch = of(["c:1", "b:1", "a:1"].map(|text| Submit::from(letter(text)).lane("x")));
    assert_eq!(batch.keyed().len(), 1);
    batch.answered([Ok(Response::Chain((0..3).map(|_| candidate("\"a:0\"", None)).collect()))]);
    let [chain] = batch.keyed().try_into().unwrap();
    assert_eq!(chain.followers.iter().filter(|it| it.stance.is_some()).count(), 2);
    batch.answered([Err(Error::new(ErrorKind::Unknown, "lost"))]);
    assert_eq!((batch.ids(), batch.stored().1), (vec![], 3));
}
