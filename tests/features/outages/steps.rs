//! Steps that hang or get a 429.

use std::future::pending;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{Attempts, Backoff, Context, JobStatus, Outcome, Task, TaskError, r#async, blocking};

use super::site::{HOUR, SECOND, drain, sites};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "trip", backoff = "1h".."9h")]
enum Trip {
    Hangs,
    IsThrottled,
}

fn twice() -> Attempts {
    Attempts::at_most(2).backoff(Backoff::delays([20 * HOUR]))
}

impl blocking::Handler<()> for Trip {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        let book = || match self {
            Self::Hangs => Ok("booked late".to_owned()),
            Self::IsThrottled => Err(context.too_many_requests(Some("0"))),
        };
        let booked = blocking::Steps::step_with(context, "hotel", twice().timeout(Duration::ZERO), book)??;
        Ok(Outcome::completed_with(booked))
    }
}

impl r#async::Handler<()> for Trip {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        let book = || async {
            match self {
                Self::Hangs => pending().await,
                Self::IsThrottled => Err::<(), _>(context.too_many_requests(Some("0"))),
            }
        };
        let failed = context.step_with("hotel", twice().timeout(SECOND / 50), book).await?.unwrap_err();
        let undone =
            context.step("undo", || async { Ok(format!("{} times: {}", failed.attempts, failed.error)) }).await?;
        Ok(Outcome::completed_with(undone))
    }
}

#[test]
fn the_timeout_of_a_step_counts_for_that_step_and_a_late_thread_keeps_its_result() {
    for site in sites() {
        let id = site.queue.enqueue(Trip::Hangs).unwrap().id;
        for _ in 0..2 {
            site.schema.advance(20 * HOUR).unwrap();
            drain!(site, (), .register::<Trip>());
        }
        let job = site.job(id);
        let note = job.note.unwrap();
        if site.is_async() {
            assert_eq!(
                (job.status, job.failure_count, &*note),
                (JobStatus::Completed, 0, "2 times: timed out after 20ms")
            );
        } else {
            assert_eq!((job.status, job.failure_count, &*note), (JobStatus::Completed, 0, "booked late"));
        }
    }
}

#[test]
fn a_429_in_a_step_waits_for_the_backoff_of_that_step() {
    assert_eq!(Trip::backoff(), Some(Backoff::exponential(HOUR, 9 * HOUR)));
    for site in sites() {
        let id = site.queue.enqueue(Trip::IsThrottled).unwrap().id;
        drain!(site, (), .register::<Trip>());
        assert!((10..=20).contains(&site.hours_until(id)));
        assert_eq!((site.job(id).failure_count, site.queue.cooldowns().unwrap().len()), (0, 1));
    }
}
