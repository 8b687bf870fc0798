//! Iterators that are long, large or broken.

use std::borrow::Cow;
use std::cell::Cell;
use std::iter;

use serde::{Deserialize, Serialize, Serializer};

use super::*;
use crate::job::dedup_key::DedupKey;
use crate::job::enqueued::Effect;
use crate::queue::call::KeyedResponse;

#[derive(Deserialize)]
#[serde(from = "String")]
struct Padding(usize);

impl From<String> for Padding {
    fn from(text: String) -> Self {
        Self(text.len() + 2)
    }
}

impl Serialize for Padding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        assert_ne!(self.0, 13, "unlucky");
        serializer.serialize_str(&"x".repeat(self.0 - 2))
    }
}

impl Task for Padding {
    const KIND: &'static str = "text";
    // Without optimisation, it takes seconds to encode so many megabytes a second time.
    const LOSSY: bool = true;
    type Carry = ();
}

const MB: usize = 1_000_000;

/// The number of tasks in each batch.
fn lengths(payloads: impl IntoIterator<Item = usize>) -> Vec<usize> {
    let mut enqueue = EnqueueTasks::new(payloads.into_iter().map(Padding), 100 * MB, BatchSize::full());
    let mut lengths = Vec::new();
    while let Some(asked) = next_batch(&mut enqueue) {
        lengths.push(asked);
        enqueue.answered([stored(asked)]);
    }
    assert_eq!(enqueue.finish().unwrap().len(), lengths.iter().sum::<usize>());
    lengths
}

/// The number of rows in the next request.
fn next_batch(enqueue: &mut EnqueueTasks<'static, Padding, impl Iterator<Item = Padding>>) -> Option<usize> {
    let requests = enqueue.next_requests()?;
    let [Request::Enqueue(rows)] = &requests[..] else { panic!("{requests:?}") };
    Some(rows.len())
}

fn stored(count: usize) -> Result<Response, Error> {
    Ok(Response::Enqueued(vec![1; count]))
}

#[test]
fn a_batch_is_bounded_in_rows_and_in_bytes() {
    assert_eq!(lengths(vec![2; 25_000]), [10_000, 10_000, 5_000]);
    assert_eq!(lengths([MB; 17]), [7, 7, 3]);
    assert_eq!(lengths([8 * MB, 2, 8 * MB + 1, 2]), [1, 1, 1, 1]);
    assert!(lengths([]).is_empty());
}

#[test]
fn an_iterator_is_pulled_no_further_than_the_next_batch() {
    let pulled = Cell::new(0);
    let mut enqueue = EnqueueTasks::new(
        (0..1_000_000).map(|_| Padding(2)).inspect(|_| pulled.set(pulled.get() + 1)),
        MB,
        BatchSize::full(),
    );
    for nth in 1..=3 {
        assert_eq!(next_batch(&mut enqueue), Some(MAX_BATCH));
        for _ in 0..2 {
            enqueue.look_ahead();
            assert_eq!(pulled.get(), (nth + 1) * MAX_BATCH);
        }
        enqueue.answered([stored(MAX_BATCH)]);
    }
}

#[test]
fn a_task_that_cannot_be_stored_keeps_its_batch_from_being_stored() {
    for (broken, why) in [(13, "unlucky"), (2 * MB, "at most 1000000")] {
        let mut enqueue = EnqueueTasks::new([2, 2, broken, 2].map(Padding), MB, BatchSize::full());
        assert!(enqueue.next_requests().is_none());
        let error = enqueue.finish().unwrap_err();
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Payload, false));
        assert!(error.to_string().contains(why), "{error}");
        assert_eq!(error.partial().unwrap(), &Partial { enqueued: Vec::new(), in_doubt: 0 });
    }
}

#[test]
fn a_panic_of_the_iterator_is_an_error_that_says_what_is_stored() {
    let tasks = (0..2 * MAX_BATCH).map(|nth| if nth < MAX_BATCH + 5 { Padding(2) } else { panic!("no more") });
    let mut enqueue = EnqueueTasks::new(tasks, MB, BatchSize::full());
    let first = next_batch(&mut enqueue).unwrap();
    enqueue.look_ahead();
    enqueue.answered([stored(first)]);
    assert!(enqueue.next_requests().is_none(), "what has panicked is not asked again");
    let error = enqueue.finish().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Partly);
    assert_eq!(error.partial().map(|it| (it.enqueued.len(), it.in_doubt)), Some((MAX_BATCH, 0)));
    let text = error.to_string();
    assert!(text.starts_with("the first 10000 jobs are enqueued, but none after them: ") && text.contains("no more"));
}

#[test]
fn the_first_failure_counts_and_says_what_is_in_doubt() {
    let fail = |kind| Err(Error::new(kind, "cut"));
    for (kind, in_doubt) in [(ErrorKind::NotEnqueued, 0), (ErrorKind::Unknown, MAX_BATCH)] {
        let mut enqueue = EnqueueTasks::new(
            (0..3 * MAX_BATCH).map(|nth| Padding(if nth == 2 * MAX_BATCH { 13 } else { 2 })),
            MB,
            BatchSize::full(),
        );
        enqueue.next_requests().unwrap();
        enqueue.look_ahead();
        enqueue.answered([stored(MAX_BATCH)]);
        enqueue.next_requests().unwrap();
        enqueue.look_ahead();
        assert!(enqueue.batches.next.is_none(), "the third cannot be written");
        enqueue.answered([fail(kind)]);
        assert!(enqueue.next_requests().is_none());
        let error = enqueue.finish().unwrap_err();
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Partly, false));
        assert_eq!(error.partial().map(|it| (it.enqueued.len(), it.in_doubt)), Some((MAX_BATCH, in_doubt)));
        let source = std::error::Error::source(&error).unwrap().downcast_ref::<Error>().unwrap();
        assert_eq!(source.kind(), kind);
    }
}

#[test]
fn a_first_batch_that_was_not_stored_can_be_tried_again() {
    let mut enqueue = EnqueueTasks::new([2].map(Padding), MB, BatchSize::full());
    enqueue.next_requests().unwrap();
    enqueue.answered([Err(Error::new(ErrorKind::NotEnqueued, "no"))]);
    let error = enqueue.finish().unwrap_err();
    assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::NotEnqueued, true));
}

/// Its text is its dedup key. Panics when it is dropped.
#[derive(Deserialize, Serialize)]
struct Brittle(String);

impl Task for Brittle {
    const KIND: &'static str = "brittle";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        (!self.0.is_empty()).then(|| self.0.as_str().into())
    }
}

impl Drop for Brittle {
    fn drop(&mut self) {
        panic!("dropping {}", self.0);
    }
}

#[test]
fn tasks_that_panic_when_dropped_do_not_end_the_process_when_something_else_fails() {
    let keyed = || ["a", "b", "c"].map(|key| Brittle(key.to_owned()));
    let mut panics =
        EnqueueTasks::new(keyed().into_iter().chain(iter::once_with(|| panic!("no more"))), MB, BatchSize::full());
    assert!(panics.next_requests().is_none());
    assert!(panics.finish().unwrap_err().to_string().contains("no more"));

    let keys = ["a", "b", "\n"];
    let mut misnamed = EnqueueTasks::new(
        keyed().into_iter().zip(keys).map(|(task, key)| Submit::from(task).dedup_key(key)),
        MB,
        BatchSize::full(),
    );
    assert!(misnamed.next_requests().is_none());
    assert_eq!(misnamed.finish().unwrap_err().kind(), ErrorKind::DedupKey);

    let mut refused = EnqueueTasks::new(keyed(), MB, BatchSize::full());
    refused.next_requests().unwrap();
    refused.look_ahead();
    refused.answered((0..3).map(|_| Err(Error::new(ErrorKind::NotEnqueued, "no"))));
    assert_eq!(refused.finish().unwrap_err().kind(), ErrorKind::NotEnqueued);
}

/// Has a dedup key if it has a text.
#[derive(Deserialize, Serialize)]
struct Note(Cow<'static, str>);

impl Task for Note {
    const KIND: &'static str = "note";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        (!self.0.is_empty()).then(|| self.0.as_ref().into())
    }
}

#[test]
fn tasks_that_have_a_key_in_common_are_stored_one_after_another() {
    let hour = std::time::Duration::from_secs(3_600);
    let task = |text: &'static str| Submit::from(Note(text.into()));
    let tasks = [task("a"), task("").once("k", hour), task("a").once("k", hour), task("").once("l", hour), task("")];
    let mut enqueue = EnqueueTasks::new(tasks, MB, BatchSize::full());
    let mut rounds = Vec::new();
    while let Some(requests) = enqueue.next_requests() {
        let jobs = |request: &Request| if let Request::Keyed(it) = request { 1 + it.followers.len() } else { 1 };
        let repeated = || KeyedResponse::Stored(Enqueued { id: 1.into(), effect: Effect::Repeated });
        rounds.push(requests.iter().map(jobs).sum::<usize>());
        enqueue.answered(requests.iter().map(|request| match request {
            Request::Keyed(it) if it.followers.is_empty() => Ok(Response::Keyed(repeated())),
            Request::Keyed(_) => Ok(Response::Chain(iter::repeat_with(repeated).take(jobs(request)).collect())),
            _ => stored(1),
        }));
    }
    assert_eq!(rounds, [4, 1], "the plain one, and the first with each key");
    assert_eq!(enqueue.finish().unwrap().len(), 5);
}

#[test]
fn a_keyed_task_that_fails_beside_others_that_are_stored_is_no_reason_to_try_again() {
    for kind in [ErrorKind::Contended, ErrorKind::Merge, ErrorKind::NotEnqueued] {
        let mut enqueue =
            EnqueueTasks::new(["held", "", "", "", ""].map(|text| Note(text.into())), MB, BatchSize::full());
        assert_eq!(enqueue.next_requests().unwrap().len(), 2);
        enqueue.answered([stored(4), Err(Error::new(kind, "the job was not enqueued: why"))]);
        assert!(enqueue.next_requests().is_none());
        let error = enqueue.finish().unwrap_err();
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Partly, false));
        assert_eq!(error.partial().map(|it| (it.enqueued.len(), it.in_doubt)), Some((0, 5)));
        assert!(error.to_string().starts_with("some of the first 5 jobs may be enqueued"), "{error}");
    }
}
