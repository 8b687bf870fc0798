//! The server rejects one of the worker's own statements, and nobody reads the log.

use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::{HealthStatus, JobStatus, Submit, Task, r#async, blocking};

use crate::features::site::{Running, Site};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail;

const REJECT_PROMOTIONS: &str = "
    CREATE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$;
    CREATE TRIGGER reject BEFORE UPDATE ON live FOR EACH ROW WHEN (OLD.state = 1)
    EXECUTE FUNCTION reject()";

fn fails_and_recovers(site: &Site<()>) {
    let database = site.schema.database();
    let (health, _worker) = if site.is_async() {
        let builder = r#async::Worker::recommended(()).database(database);
        let worker = builder.register_fn(async |_: Mail| {}).build().unwrap();
        (worker.health(), Running::start(|stop| drop(futures_lite::future::block_on(worker.run(stop)).unwrap())))
    } else {
        let worker = blocking::Worker::recommended(()).database(database).register_fn(|_: Mail| {}).build().unwrap();
        (worker.health(), Running::start(|stop| drop(worker.run(stop).unwrap())))
    };
    until("the worker has started", || health.status() == HealthStatus::Working);

    site.sql(REJECT_PROMOTIONS);
    let delayed = site.queue.enqueue(Submit::new(Mail).delay(Duration::from_millis(100))).unwrap().id;
    until("the health shows it", || health.status().to_string() == "failing");
    assert!(health.status().is_alive() && !health.status().is_ready());
    let other = site.queue.enqueue(Mail).unwrap().id;
    until("other jobs go on", || site.job(other).status == JobStatus::Completed);

    site.sql("DROP FUNCTION reject CASCADE");
    until("the delayed job has run", || site.job(delayed).status == JobStatus::Completed);
    assert_eq!(health.status(), HealthStatus::Working);
}

#[test]
fn a_duty_that_has_failed_for_a_minute_shows_in_the_health() {
    // Together, because each takes a minute.
    thread::scope(|scope| {
        for is_async in [false, true] {
            scope.spawn(move || fails_and_recovers(&Site::of(is_async)));
        }
    });
}
