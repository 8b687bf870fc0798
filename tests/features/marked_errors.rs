//! An error type that says which of its variants are permanent, or ask for a delay.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use anyhow::anyhow;
use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{JobStatus, JournalEvent};

use super::site::{drain_with, sites};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(TaskError, thiserror::Error)]
enum WebhookError {
    #[error("gone")]
    #[task(permanent)]
    Gone,
    #[error("busy")]
    #[task(retry_after = wait)]
    Busy { wait: Option<Duration> },
    #[error("closed")]
    #[task(retry_after = "5h")]
    Closed,
    #[error("status {0}")]
    #[task(permanent = *_0 < 500)]
    Status(u16),
    #[error("refused: {0}")]
    #[task(permanent)]
    Refused(TaskError),
    #[error("{0}")]
    Other(anyhow::Error),
    #[error(transparent)]
    Any(anyhow::Error),
    #[error("timed out")]
    TimedOut { skipped: Vec<Self> },
    #[error("the replica lags")]
    #[task(permanent = false)]
    Lags(#[source] Box<Self>),
    #[error(transparent)]
    #[task(permanent = false)]
    Flaky(TaskError),
    #[error("calling")]
    Calling(#[source] Box<Self>),
}

#[derive(TaskError, thiserror::Error)]
#[error("invalid: {type}")]
#[task(permanent)]
struct Invalid<T: std::fmt::Display> {
    r#type: T,
}

#[derive(TaskError, thiserror::Error)]
#[error(transparent)]
struct Outer(#[from] WebhookError);

/// It knows nothing of venturi.
#[derive(Debug, thiserror::Error)]
#[error("posting")]
struct Foreign(#[from] WebhookError);

#[test]
fn a_variant_has_its_meaning_in_each_wrapper() {
    type Make = fn() -> WebhookError;
    let cases: [(Make, bool, Option<Duration>); 13] = [
        (|| WebhookError::Gone, true, None),
        (|| WebhookError::Busy { wait: Some(HOUR) }, false, Some(HOUR)),
        (|| WebhookError::Busy { wait: None }, false, None),
        (|| WebhookError::Closed, false, Some(5 * HOUR)),
        (|| WebhookError::Status(404), true, None),
        (|| WebhookError::Status(503), false, None),
        (|| WebhookError::Refused(TaskError::retryable("down")), true, None),
        (|| WebhookError::Other(anyhow!(Invalid { r#type: 7 })), true, None),
        (|| WebhookError::Any(anyhow!(Invalid { r#type: 7 })), true, None),
        (|| WebhookError::Any(anyhow!(Invalid { r#type: 7 }).context("reading")), true, None),
        (|| WebhookError::Any(TaskError::permanent("gone").into()), true, None),
        (|| WebhookError::Calling(Box::new(WebhookError::Closed)), false, Some(5 * HOUR)),
        (|| WebhookError::Other(anyhow!("down")), false, None),
    ];
    for (make, permanent, delay) in cases {
        let wrapped: [TaskError; 7] = [
            make().into(),
            Outer(make()).into(),
            Foreign(make()).into(),
            anyhow!(make()).into(),
            anyhow!(Outer(make())).context("posting").into(),
            anyhow::Error::from(TaskError::from(make())).into(),
            std::io::Error::other(make()).into(),
        ];
        for error in wrapped {
            assert_eq!((error.is_permanent(), error.retry_after()), (permanent, delay), "{error:?}");
        }
    }
    assert!(!TaskError::from(anyhow!(TaskError::retryable(WebhookError::Gone))).is_permanent());
    assert!(TaskError::from(anyhow!(WebhookError::Closed).context(TaskError::permanent("late"))).is_permanent());
}

#[track_caller]
fn assert_plain_retry<E: std::error::Error + Send + Sync + 'static>(make: impl Fn() -> E) {
    let wrapped: [TaskError; 3] = [make().into(), anyhow!(make()).into(), anyhow!(make()).context("posting").into()];
    for error in wrapped {
        assert_eq!((error.is_permanent(), error.retry_after()), (false, None), "{error:?}");
    }
}

#[test]
fn a_field_gives_an_error_no_meaning() {
    #[derive(Debug, thiserror::Error)]
    enum Several {
        #[error("the fallback has failed")]
        Fallback { first: WebhookError, earlier: TaskError, source: std::io::Error },
        #[error("{} calls have failed", .0.len())]
        List(Vec<WebhookError>),
        #[error("timed out")]
        Hidden(TaskError),
        #[error("timed out after: {0}")]
        After(TaskError),
        #[error("{0}, and then a timeout")]
        Before(TaskError),
        #[error("the last one was {0}")]
        Named(WebhookError),
    }

    assert_plain_retry(|| WebhookError::TimedOut { skipped: vec![WebhookError::Gone] });
    assert_plain_retry(|| WebhookError::TimedOut { skipped: vec![WebhookError::Closed] });
    assert_plain_retry(|| Several::List(vec![WebhookError::Gone, WebhookError::Status(404)]));
    assert_plain_retry(|| Several::Named(WebhookError::Gone));
    assert_plain_retry(|| Several::Fallback {
        first: WebhookError::Gone,
        earlier: TaskError::permanent("gone"),
        source: std::io::ErrorKind::TimedOut.into(),
    });
    for holder in [Several::Hidden, Several::After, Several::Before] {
        assert_plain_retry(|| holder(TaskError::permanent("gone")));
        assert_plain_retry(|| holder(TaskError::retryable("busy").after(HOUR)));
    }
}

#[test]
fn the_outermost_mark_wins() {
    assert_plain_retry(|| WebhookError::Lags(Box::new(WebhookError::Gone)));
    assert_plain_retry(|| WebhookError::Lags(Box::new(WebhookError::Closed)));
    assert_plain_retry(|| Outer(WebhookError::Lags(Box::new(WebhookError::Gone))));
    assert_plain_retry(|| Foreign(WebhookError::Lags(Box::new(WebhookError::Gone))));
    assert_plain_retry(|| WebhookError::Flaky(TaskError::permanent("gone")));
}

#[test]
fn a_conversion_prints_no_field() {
    struct Huge;

    impl std::fmt::Debug for Huge {
        fn fmt(&self, _: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            panic!("printing it would take seconds")
        }
    }

    #[derive(Debug, thiserror::Error)]
    #[error("not UTF-8")]
    struct NotText(Huge);

    #[derive(TaskError, thiserror::Error)]
    #[error("too large")]
    struct TooLarge(Huge);

    assert_plain_retry(|| NotText(Huge));
    assert_plain_retry(|| TooLarge(Huge));
}

#[test]
fn it_prints_as_with_the_derive_of_the_standard_library() {
    let printed = format!("{:?}", (WebhookError::Gone, WebhookError::Status(404), Invalid { r#type: "a" }));
    assert_eq!(printed, r#"(Gone, Status(404), Invalid { type: "a" })"#);
}

#[test]
fn a_worker_obeys_the_variant_that_a_handler_returns() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "own")]
    struct Own;

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "any")]
    struct Any;

    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "late")]
    struct Late;

    for site in sites::<()>() {
        let late = site.queue.enqueue(Late).unwrap().id;
        let (own, any) = (site.queue.enqueue(Own).unwrap().id, site.queue.enqueue(Any).unwrap().id);
        let drained = drain_with!(
            site,
            |_: Own| -> Result<(), WebhookError> { Err(WebhookError::Closed) },
            |_: Any| -> anyhow::Result<()> { Err(WebhookError::Gone.into()) },
            |_: Late| -> Result<(), WebhookError> { Err(WebhookError::TimedOut { skipped: vec![WebhookError::Gone] }) },
        );
        assert_eq!(drained.outcomes_of(late).first(), Some(&JournalEvent::Retried));
        assert_eq!((drained.outcomes_of(own), site.hours_until(own)), (vec![JournalEvent::Retried], 5));
        assert_eq!((site.job(any).status, drained.errors_of(any)), (JobStatus::Dead, vec!["gone"]));
    }
}
