//! With `Worker::recommended`, a job outlasts any number of outages, and so does a step.

use serde::{Deserialize, Serialize};
use venturi::{Attempts, Context, JobId, JobStatus, Outcome, Task, TaskError, r#async, blocking};

use super::site::{HOUR, MINUTE, Site, sites};
use crate::features::site::work;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "poller")]
struct Poller;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "limited", attempts = 3)]
struct Limited;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "chat", backoff = "2h".."9h")]
struct Chat;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "saga")]
struct Saga;

/// Each second run fails.
fn poll(context: &Context) -> Result<Outcome, TaskError> {
    if context.run_count() % 2 == 1 { Err("503".into()) } else { Ok(Outcome::pause_in(MINUTE)) }
}

fn reply_on_thread(context: &Context) -> Result<(), TaskError> {
    Ok(blocking::Steps::step_with(context, "reply", Attempts::at_most(8), || Err::<(), _>("503"))??)
}

async fn reply(context: &Context) -> Result<(), TaskError> {
    Ok(r#async::Steps::step_with(context, "reply", Attempts::at_most(8), async || Err::<(), _>("503")).await??)
}

fn work(site: &Site) {
    work!(
        site.is_async(),
        None::<venturi::CancellationToken>,
        threads: blocking::Worker::recommended(())
            .database(site.schema.database())
            .backoff(venturi::Backoff::exponential(HOUR, 100 * HOUR))
            .jitter(0.0)
            .register_fn(|_: Poller, context: &mut Context| poll(context))
            .register_fn(|_: Limited, context: &mut Context| poll(context))
            .register_fn(|_: Chat, context: &mut Context| reply_on_thread(context))
            .register_fn(|_: Saga, context: &mut Context| reply_on_thread(context)),
        futures: r#async::Worker::recommended(())
            .database(site.schema.database())
            .backoff(venturi::Backoff::exponential(HOUR, 100 * HOUR))
            .jitter(0.0)
            .register_fn(async |_: Poller, context: &mut Context| poll(context))
            .register_fn(async |_: Limited, context: &mut Context| poll(context))
            .register_fn(async |_: Chat, context: &mut Context| reply(context).await)
            .register_fn(async |_: Saga, context: &mut Context| reply(context).await),
    );
}

fn state(site: &Site, id: JobId) -> (JobStatus, u32) {
    (site.job(id).status, site.job(id).failure_count)
}

#[test]
fn only_failures_in_a_row_count_unless_the_task_has_attempts_for_its_whole_life() {
    for site in sites() {
        let (poller, limited) = (site.queue.enqueue(Poller).unwrap().id, site.queue.enqueue(Limited).unwrap().id);
        for _ in 0..5 {
            site.schema.advance(200 * HOUR).unwrap();
            work(&site);
        }
        assert_eq!((state(&site, poller), site.hours_until(poller)), ((JobStatus::Pending, 1), 1));
        assert_eq!(state(&site, limited), (JobStatus::Dead, 3));
        // So it also holds for whoever recovers the job after a crash.
        assert!(site.value::<bool>("SELECT in_a_row FROM {schema}.policy WHERE kind = 'poller'"));
    }
}

#[test]
fn a_step_has_the_backoff_of_its_kind_or_else_that_of_its_worker() {
    for site in sites() {
        let jobs = [site.queue.enqueue(Chat).unwrap().id, site.queue.enqueue(Saga).unwrap().id];
        for hours in [[2, 1], [4, 2]] {
            site.schema.advance(10 * HOUR).unwrap();
            work(&site);
            assert_eq!(jobs.map(|id| site.hours_until(id)), hours);
        }
    }
}
