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
}

#[derive(TaskError, thiserror::Error)]
#[error("invalid: {type}")]
#[task(permanent)]
struct Invalid<T: std::fmt::Display> {
    r#type: T,
}

/// It knows nothing of venturi.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
struct Outer(#[from] WebhookError);

#[test]
fn a_variant_has_its_meaning_in_each_wrapper() {
    type Make = fn() -> WebhookError;
    let cases: [(Make, bool, Option<Duration>); 9] = [
        (|| WebhookError::Gone, true, None),
        (|| WebhookError::Busy { wait: Some(HOUR) }, false, Some(HOUR)),
        (|| WebhookError::Busy { wait: None }, false, None),
        (|| WebhookError::Closed, false, Some(5 * HOUR)),
        (|| WebhookError::Status(404), true, None),
        (|| WebhookError::Status(503), false, None),
        (|| WebhookError::Refused(TaskError::retryable("down")), true, None),
        (|| WebhookError::Other(anyhow!(Invalid { r#type: 7 }).context("reading")), true, None),
        (|| WebhookError::Other(anyhow!("down")), false, None),
    ];
    for (make, permanent, delay) in cases {
        let wrapped: [TaskError; 6] = [
            make().into(),
            Outer(make()).into(),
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

#[test]
fn an_error_beside_the_cause_or_beside_a_passing_one_does_not_end_the_retries() {
    #[derive(Debug, thiserror::Error)]
    enum Several {
        #[error("the fallback has failed")]
        Fallback { first: WebhookError, earlier: TaskError, source: std::io::Error },
        #[error("{} calls have failed", .0.len())]
        List(Vec<WebhookError>),
    }

    let (first, earlier, source) =
        (WebhookError::Gone, TaskError::permanent("gone"), std::io::ErrorKind::TimedOut.into());
    assert!(!TaskError::from(Several::Fallback { first, earlier, source }).is_permanent());
    let list = |status| TaskError::from(Several::List(vec![WebhookError::Gone, WebhookError::Status(status)]));
    assert!(list(404).is_permanent() && !list(503).is_permanent());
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

    for site in sites::<()>() {
        let (own, any) = (site.queue.enqueue(Own).unwrap().id, site.queue.enqueue(Any).unwrap().id);
        let drained = drain_with!(
            site,
            |_: Own| -> Result<(), WebhookError> { Err(WebhookError::Closed) },
            |_: Any| -> anyhow::Result<()> { Err(WebhookError::Gone.into()) },
        );
        assert_eq!((drained.outcomes_of(own), site.hours_until(own)), (vec![JournalEvent::Retried], 5));
        assert_eq!((site.job(any).status, drained.errors_of(any)), (JobStatus::Dead, vec!["gone"]));
    }
}
