//! Progress, live output, typed results and keys as addresses, on both front-ends.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

mod site;

use std::time::Duration;

use test_support::cluster::{Cluster, DATABASE, PASSWORD, USER};
use test_support::pooler::PgBouncer;
use venturi::workflow::Recipient;
use venturi::{CancelOutcome, Ended, ErrorKind, JobFilter, JobId, Progress, RawJob, Submit, Update};

use super::site::ask;
use site::{Report, on, on_both};

const TIMEOUT: Duration = Duration::from_secs(120);
const DONE: &str = r#"Completed("done")"#;

#[test]
fn a_reader_gets_each_item_with_its_run_and_step_and_can_resume() {
    on_both(|site| {
        site.start("k", Report::Retried);
        let all = ["1-1 -: start", "1-2 first: work", "1-3 second: thread", "2-1 -: start", "2-2 second: thread", DONE];
        assert_eq!(site.items("k", "0-0"), all);
        assert_eq!(site.items("k", "1-2"), all[2..]);
        assert_eq!(site.items("k", "2-2"), [DONE]);
    });
}

#[test]
fn a_running_job_is_followed_looked_up_and_cancelled_by_its_key() {
    on_both(|site| {
        let job = site.start("order-7", Report::Endless);
        let mut updates = site.follow("order-7", Default::default(), TIMEOUT);
        assert_eq!(Vec::from_iter(updates.by_ref().take(2)), ["1-1 -: alive", "progress 1 of 10"]);
        let found = ask!(site, job_by_key::<Report>("order-7")).unwrap().unwrap();
        let listed = site.queue.jobs(JobFilter::new()).unwrap().jobs.remove(0);
        for info in [found, listed] {
            assert_eq!((info.id, info.once_key.as_deref()), (job, Some("order-7")));
            assert_eq!(info.progress, Some(Progress { done: 1, total: 10 }));
        }
        assert_eq!(ask!(site, wait_by_key::<Report>("order-7", Duration::ZERO)).unwrap(), Ended::Late(job));
        assert!(site.follow("order-7", Default::default(), Duration::ZERO).last().unwrap().starts_with("Late"));

        ask!(site, cancel_by_key::<Report>("order-7")).unwrap();
        assert_eq!(updates.next().unwrap(), "1-2 -: stopping");
        assert!(updates.next().unwrap().starts_with("Cancelled"));
        assert_eq!(updates.next(), None);
    });
}

#[test]
fn a_key_finds_a_job_under_a_former_name_and_an_unknown_key_none() {
    on_both(|site| {
        let job = site
            .queue
            .enqueue_raw(RawJob::new("summary", r#"{"Returns": 1}"#).unwrap().once("old", TIMEOUT).unwrap())
            .unwrap()
            .id;
        assert_eq!(ask!(site, wait_by_key::<Report>("old", TIMEOUT)).unwrap(), Ended::Completed("x".to_owned()));
        assert_eq!(ask!(site, current_job(Recipient::raw_key("summary", "old"))).unwrap().unwrap().id, job);

        assert!(ask!(site, job_by_key::<Report>("other")).unwrap().is_none());
        assert_eq!(ask!(site, wait_by_key::<Report>("other", TIMEOUT)).unwrap(), Ended::Gone);
        assert_eq!(ask!(site, cancel_by_key::<Report>("other")).unwrap(), CancelOutcome::NotFound);
        assert_eq!(site.items("other", "0-0"), ["Gone"]);
        assert_eq!(ask!(site, job_by_key::<Report>("a\0")).unwrap_err().kind(), ErrorKind::DedupKey);
    });
}

#[test]
fn a_job_that_completes_in_its_own_transaction_loses_no_item() {
    on_both(|site| {
        site.start("k", Report::InTransaction);
        assert_eq!(site.items("k", "0-0"), ["1-1 book: work", "1-2 -: last", DONE]);
    });
}

#[test]
fn too_much_output_and_too_large_an_item_are_gaps_and_no_failures() {
    on_both(|site| {
        site.start("large", Report::Repeats(1, "x".repeat(70_000)));
        assert_eq!(site.items("large", "0-0"), ["gap", DONE]);

        let job = site.start("many", Report::Repeats(300, "x".repeat(10_000)));
        ask!(site, wait::<Report>(job, TIMEOUT)).unwrap();
        let updates = site.items("many", "0-0");
        assert!((100..205).contains(&updates.len()) && updates.iter().any(|it| it == "gap"), "{}", updates.len());
        assert!(updates[updates.len() - 2].starts_with("1-300 "));
        assert!(matches!(ask!(site, recent_output(job, 1)).unwrap()[..], [Update::Gap, Update::Item(_)]));
    });
}

#[test]
fn output_survives_another_encoding_and_a_job_survives_a_table_that_rejects_it() {
    let cluster = Cluster::start().unwrap();
    cluster.psql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0").unwrap();
    let url = cluster.url_of("latin");
    let database = venturi::Database::new(&url).unwrap();
    venturi::blocking::migrate(&database).unwrap();
    on(&database, &url, false, |site| {
        let mut client = postgres::Client::connect(&url, postgres::NoTls).unwrap();
        site.queue
            .enqueue_raw(RawJob::new("report", r#"{"Repeats": [1, "\u2713"]}"#).unwrap().once("k", TIMEOUT).unwrap())
            .unwrap();
        // Its first run only gives it the lane of its task.
        assert_eq!(site.items("k", "0-0"), ["2-1 -: \u{2713}", DONE]);

        client.batch_execute("ALTER TABLE venturi.output ADD CHECK (false) NOT VALID").unwrap();
        site.start("rejected", Report::Repeats(1, "x".to_owned()));
        assert_eq!(site.items("rejected", "0-0"), [DONE]);
    });
}

#[test]
fn a_parent_gets_the_results_of_its_children_in_their_type() {
    on_both(|site| {
        let parent = Report::Parent(vec![Report::Returns(2), Report::Returns(1)]);
        assert_eq!(ask!(site, call(&parent, TIMEOUT)).unwrap(), Ended::Completed("xx+x".to_owned()));
        let error = ask!(site, call(Report::ForgetsResult, TIMEOUT)).unwrap_err();
        assert!(error.to_string().contains("without calling set_result"), "{error}");
    });
}

#[test]
fn a_result_that_is_too_large_ends_its_job_at_once_and_the_parent_names_it() {
    on_both(|site| {
        let parent = site.start("k", Report::Parent(vec![Report::Returns(70_000)]));
        let Ended::Dead(Some(note)) = ask!(site, wait::<Report>(parent, TIMEOUT)).unwrap() else {
            panic!("it is dead")
        };
        let child = site.queue.jobs(JobFilter::new().parent(parent)).unwrap().jobs.remove(0);
        assert_eq!(child.run_count, 1);
        assert!(
            note.contains(&format!("job {}, a child", child.id)) && note.contains("the result has 70002 bytes"),
            "{note}"
        );
    });
}

#[test]
fn a_handler_that_holds_the_only_connection_of_a_pooler_loses_no_item() {
    test_support::not_on_citus!("its pooler leads to another server");
    let cluster = Cluster::start().unwrap();
    venturi::blocking::migrate(&venturi::Database::new(&cluster.url()).unwrap()).unwrap();
    let server = format!("host=127.0.0.1 port={} dbname={DATABASE} user={USER} password={PASSWORD}", cluster.port());
    let Some(pooler) = PgBouncer::start(&server, "default_pool_size = 1") else { return };
    let database = venturi::Database::new(&pooler.url()).unwrap().pooled(true);
    for (is_async, key) in [(false, "thread"), (true, "future")] {
        // Before the worker starts, because it hears no notifications.
        venturi::blocking::Queue::lazy(&database)
            .enqueue(Submit::new(Report::InTransaction).once(key, TIMEOUT))
            .unwrap();
        on(&database, &pooler.url(), is_async, |site| {
            assert_eq!(site.items(key, "0-0"), ["1-1 book: work", "1-2 -: last", DONE]);
        });
    }
}

#[test]
fn the_cursor_of_an_earlier_job_with_the_same_key_skips_nothing() {
    on_both(|site| {
        let job = site.start("k", Report::Repeats(1, "x".to_owned())).get();
        assert_eq!(site.items("k", &format!("1-1@{}", job - 1)), ["1-1 -: x", DONE]);
        assert_eq!(site.items("k", &format!("1-1@{job}")), [DONE]);
    });
}

#[derive(serde::Serialize, serde::Deserialize, venturi::Task)]
#[task(kind = "payslip", result = String)]
struct Payslip;

#[test]
fn the_id_of_another_kind_gives_an_error_and_no_data_but_a_former_name_works() {
    on_both(|site| {
        let [ended, running] = [site.start("a", Report::Retried), site.start("b", Report::Endless)];
        ask!(site, wait::<Report>(ended, TIMEOUT)).unwrap();
        for job in [ended, running] {
            let first_update = match &site.futures {
                Some(queue) => futures_lite::stream::block_on(queue.follow::<Payslip>(job)).next(),
                None => site.queue.follow::<Payslip>(job).after(Default::default()).next(),
            };
            let info = site.queue.job(job).unwrap().unwrap();
            let waited = ask!(site, wait::<Payslip>(job, TIMEOUT));
            for error in
                [first_update.unwrap().unwrap_err(), waited.unwrap_err(), info.result::<Payslip>().unwrap_err()]
            {
                assert_eq!(error.kind(), ErrorKind::Config);
                assert!(error.to_string().contains(r#"has the kind "report", not "payslip""#), "{error}");
            }
        }
        site.queue.cancel(running).unwrap();

        let former = site.queue.enqueue_raw(RawJob::new("summary", r#"{"Returns":1}"#).unwrap()).unwrap().id;
        assert!(matches!(ask!(site, wait::<Report>(former, TIMEOUT)), Ok(Ended::Completed(_))));
        assert!(matches!(site.queue.follow::<Report>(former).last(), Some(Ok(Update::Ended(Ended::Completed(_))))));
    });
}

#[test]
fn the_output_that_outlives_a_discarded_job_is_not_for_another_kind() {
    let (schema, url) = (crate::harness::spare::SpareSchema::new(), test_support::cluster::shared_url().unwrap());
    let queue = venturi::blocking::Queue::lazy(&schema.database());
    let job = queue.enqueue(Report::Repeats(1, "secret".to_owned())).unwrap().id;
    let worker = venturi::blocking::Worker::builder(url).database(schema.database()).register::<Report>();
    worker.discard_completed().build().unwrap().drain().unwrap();
    assert!(queue.job(job).unwrap().is_none());
    assert!(matches!(queue.follow::<Report>(job).next(), Some(Ok(Update::Item(_)))));
    assert_eq!(queue.follow::<Payslip>(job).next().unwrap().unwrap_err().kind(), ErrorKind::Config);
}

#[test]
fn a_gap_stands_for_what_a_killed_worker_has_not_stored() {
    for site in super::site::sites::<()>() {
        let kill = |job: JobId| {
            site.sql(&format!(
                "UPDATE {{schema}}.live SET state = 2, run_count = run_count + 1, claimed_by = 'gone', \
                 claim_expires_at = now() - interval '1 hour' WHERE id = {job}"
            ));
            site.queue.recover_stale_after(Duration::ZERO).unwrap();
        };
        let words = |updates: Vec<Update<_>>| {
            let word = |update| match update {
                Update::<serde_json::Value>::Item(item) => Some(item.to_string()),
                Update::Gap => Some("gap".to_owned()),
                _ => None,
            };
            updates.into_iter().filter_map(word).collect::<Vec<_>>().join(" ")
        };
        let follow = |job: JobId, after: &str| {
            let after = after.parse().unwrap();
            let updates: Result<_, _> = match &site.futures {
                Some(queue) => {
                    futures_lite::stream::block_on(queue.follow_raw(job).after(after).timeout(Duration::ZERO)).collect()
                }
                None => site.queue.follow_raw(job).after(after).timeout(Duration::ZERO).collect(),
            };
            words(updates.unwrap())
        };
        let [partly, wholly] = [(); 2].map(|()| site.queue.enqueue(Report::Repeats(1, "new".to_owned())).unwrap().id);
        site.sql(&format!(
            r#"INSERT INTO {{schema}}.output (job_id, run_no, last_no, after_run, after_no, bytes, bytes_so_far, items, steps)
               VALUES ({partly}, 1, 1, 0, 0, 100, 100, '["old"]', '[null]')"#
        ));
        kill(partly);
        kill(wholly);
        assert_eq!([partly, wholly].map(|job| follow(job, "0-0")), ["old gap", "gap"]);
        assert!(ask!(site, recent_output(wholly, 5)).unwrap().is_empty(), "it may never have any output");

        site.schema.advance(30 * TIMEOUT).unwrap();
        super::site::drain!(site, String::new(), .register::<Report>());
        assert_eq!([partly, wholly].map(|job| follow(job, "0-0")), ["old gap new", "gap new"]);
        assert_eq!(["1-1", "2-1"].map(|after| follow(partly, after)), ["gap new", ""]);
        assert!(matches!(ask!(site, recent_output(wholly, 5)).unwrap()[..], [Update::Gap, Update::Item(_)]));
    }
}
