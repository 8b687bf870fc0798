//! A worker warns once when most runs of a kind fail.

use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use venturi::monitor::Observed;
use venturi::{Backoff, Task, TaskError, r#async, blocking};

use super::site::HOUR;
use crate::features::site::{sites, work};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "call")]
struct Call;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "healthy")]
struct Healthy;

#[test]
fn an_api_that_fails_each_call_causes_one_warning_with_its_error() {
    for site in sites::<()>() {
        site.queue.enqueue_many((0..60).map(|_| Call)).unwrap();
        site.queue.enqueue_many((0..60).map(|_| Healthy)).unwrap();
        let warnings = Arc::new(Mutex::new(Vec::new()));
        let heard = Arc::clone(&warnings);
        let observer = move |observed: &Observed<'_>| {
            if observed.event.name() == "runs_failing" {
                heard.lock().push(observed.event.to_string());
            }
        };
        let call = || Err::<(), _>(TaskError::from("502"));
        work!(
            site.is_async(),
            None::<venturi::CancellationToken>,
            threads: blocking::Worker::recommended(())
                .database(site.schema.database())
                .backoff(Backoff::exponential(HOUR, HOUR))
                .observer(observer)
                .register_fn(move |_: Call| call())
                .register_fn(|_: Healthy| {}),
            futures: r#async::Worker::recommended(())
                .database(site.schema.database())
                .backoff(Backoff::exponential(HOUR, HOUR))
                .observer(observer)
                .register_fn(async move |_: Call| call())
                .register_fn(async |_: Healthy| {}),
        );
        test_support::wait::until("the observer has heard it", || !warnings.lock().is_empty());
        assert_eq!(*warnings.lock(), ["most runs of call fail: 20 of the last 20; the last error: 502"]);
    }
}
