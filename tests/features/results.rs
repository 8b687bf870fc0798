//! Handlers that return their results, or stop in time, and a drain that lacks a handler.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::error::Error;
use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{Ended, ErrorKind, JournalEvent, r#async};

use super::site::{Site, drain_with, sites};

const HOUR: Duration = Duration::from_secs(3_600);

/// Each number is a kind of its own.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = ["0", "1", "2", "3", "4"][N], result = String)]
struct Text<const N: usize>;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "nothing", result = ())]
struct Nothing;

impl Site<()> {
    fn end<T: venturi::Attaches>(&self, job: JobId) -> Ended<T::Attachment> {
        self.queue.wait::<T>(job, Duration::ZERO).unwrap()
    }
}

#[test]
fn a_handler_returns_its_result_alone_or_in_a_result() {
    for site in [false, true].map(Site::<()>::of) {
        let enqueue = |kind: &str| site.queue.enqueue_raw(venturi::RawJob::new(kind, "null").unwrap()).unwrap().id;
        let [plain, fallible, local, set, large, nothing] = ["0", "1", "2", "3", "4", "nothing"].map(enqueue);
        drain_with!(
            site,
            |_: Text<0>| -> String { "plain".to_owned() },
            |_: Text<1>, context: &mut Context| -> anyhow::Result<String> { Ok(context.kind().to_owned()) },
            |_: Text<2>| -> Result<String, Box<dyn Error>> { Ok("local".to_owned()) },
            |task: Text<3>, context: &mut Context| -> Result<(), TaskError> {
                context.set_result(&task, &"set".into())
            },
            |_: Text<4>| -> String { "x".repeat(64_000) },
            |_: Nothing| -> anyhow::Result<()> { Ok(()) },
        );
        assert_eq!(site.end::<Text<0>>(plain), Ended::Completed("plain".to_owned()));
        assert_eq!(site.end::<Text<1>>(fallible), Ended::Completed("1".to_owned()));
        assert_eq!(site.end::<Text<2>>(local), Ended::Completed("local".to_owned()));
        assert_eq!(site.end::<Text<3>>(set), Ended::Completed("set".to_owned()));
        assert!(matches!(site.end::<Text<4>>(large), Ended::Dead(Some(why)) if why.contains("64000")));
        assert_eq!(site.end::<Nothing>(nothing), Ended::Completed(()));
    }
}

#[test]
fn a_handler_that_completes_its_job_is_told_to_set_the_result_first() {
    fn complete<const N: usize>(task: Text<N>, context: &mut Context, url: &str) -> anyhow::Result<String> {
        if N == 1 {
            context.set_result(&task, &"done".to_owned())?;
        }
        let mut client = postgres::Client::connect(url, postgres::NoTls)?;
        let mut tx = client.transaction()?;
        context.complete_via(&mut tx)?;
        tx.commit()?;
        Ok("done".to_owned())
    }

    let site = Site::<()>::of(false);
    let (late, first) = (site.queue.enqueue(Text::<0>).unwrap().id, site.queue.enqueue(Text::<1>).unwrap().id);
    let worker = Worker::recommended(test_support::cluster::shared_url().unwrap()).database(site.schema.database());
    worker.register_fn(complete::<0>).register_fn(complete::<1>).build().unwrap().drain().unwrap();
    assert!(matches!(site.end::<Text<0>>(late), Ended::Dead(Some(why)) if why.contains("before complete_via")));
    assert_eq!(site.end::<Text<1>>(first), Ended::Completed("done".to_owned()));
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the handler takes time")]
fn the_time_left_shrinks_towards_the_timeout_and_is_zero_when_the_run_should_stop() {
    #[derive(Serialize, Deserialize, Task)]
    #[task(kind = "cleanup", timeout = "1h")]
    struct Cleanup;

    for site in sites::<()>() {
        site.queue.enqueue(Cleanup).unwrap();
        site.queue.enqueue(Nothing).unwrap();
        let drained = drain_with!(
            site,
            |_: Cleanup, context: &Context| -> () {
                let before = context.time_left();
                thread::sleep(Duration::from_millis(5));
                assert!(HOUR / 2 < context.time_left() && context.time_left() < before && before <= HOUR);
            },
            |_: Nothing, context: &Context| -> () { assert!(context.time_left() > 24 * 365 * HOUR) },
        );
        assert_eq!(drained.count(JournalEvent::Completed), 2);
    }
    let context = venturi::testing::context::<Cleanup>();
    context.token().cancel();
    assert_eq!(context.time_left(), Duration::ZERO);
}

#[test]
fn a_drain_fails_for_a_due_job_without_a_handler_unless_the_test_expects_it() {
    let site = Site::<()>::of(false);
    let database = || site.schema.database();
    let threads = || Worker::recommended(()).database(database()).register_fn(|_: Nothing| {}).build().unwrap();
    let futures =
        || r#async::Worker::recommended(()).database(database()).register_fn(|_: Nothing| {}).build().unwrap();

    site.queue.enqueue(Submit::new(Text::<0>).delay(HOUR)).unwrap();
    site.queue.enqueue(Submit::new(Text::<1>).delay(HOUR).lane("acme")).unwrap();
    site.queue.enqueue(Text::<2>).unwrap();
    site.queue.pause_kind("2").unwrap();
    threads().drain().unwrap();

    site.schema.advance(HOUR).unwrap();
    for error in [threads().drain().unwrap_err(), block_on(futures().drain()).unwrap_err()] {
        assert_eq!(error.kind(), ErrorKind::Config);
        assert!(error.to_string().contains(r#"drain_leaving(&["0", "1"])"#), "{error}");
    }
    assert!(threads().drain_leaving(&["0"]).is_err());
    block_on(futures().drain_leaving(&["0", "1"])).unwrap();
    threads().drain_leaving(&["*"]).unwrap();
}
