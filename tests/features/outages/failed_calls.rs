//! The whole call of a batch handler fails, because of one job or because of an outage.

use venturi::{Backoff, Batch, JobStatus, Limits, Submit, TaskError};

use super::site::{HANGS, HOUR, MINUTE, Row, SECOND, Setup, Site, sites, sites_for};

fn reject(site: &Site, bad: &'static [u32], error: fn() -> TaskError) {
    site.api.answer(move |numbers, _| if numbers.iter().any(|it| bad.contains(it)) { Err(error()) } else { Ok(()) });
}

#[test]
fn only_the_job_that_makes_a_call_fail_dies() {
    for attempts in [2, 3, 10] {
        for site in sites() {
            let ids = site.enqueue(0..50);
            reject(&site, &[17], || "a row breaks a constraint".into());
            site.drain_all(Setup { attempts, backoff: Backoff::default(), ..Setup::batches(Batch::up_to(100)) });
            assert_eq!(site.with_status(JobStatus::Dead), [ids[17]]);
            assert_eq!(site.job(ids[17]).failure_count, attempts);
            let calls = site.api.take_sizes();
            assert!(calls.len() < 30, "{calls:?}");
        }
    }
}

#[test]
fn several_bad_jobs_are_found_also_if_the_error_names_a_time() {
    let errors: [fn() -> TaskError; 2] = [|| "400".into(), || TaskError::retryable("400").after(MINUTE)];
    for (site, error) in sites_for(errors) {
        let ids = site.enqueue(0..20);
        reject(&site, &[0, 5, 6, 12, 19], error);
        site.drain_all(Setup::batches(Batch::up_to(100)));
        assert_eq!(site.with_status(JobStatus::Dead), [0, 5, 6, 12, 19].map(|nth| ids[nth]));
    }
}

#[test]
fn only_the_job_that_makes_a_call_hang_dies() {
    for site in sites() {
        let ids = site.enqueue([1, HANGS, 2]);
        site.drain_all(Setup { attempts: 2, timeout: Some(2 * SECOND), ..Setup::batches(Batch::up_to(100)) });
        assert_eq!(site.with_status(JobStatus::Dead), [ids[1]]);
    }
}

#[test]
fn the_jobs_of_a_call_that_got_a_503_come_back_in_a_few_calls() {
    for site in sites() {
        let setup = Setup { attempts: 2, jitter: 0.5, ..Setup::batches(Batch::up_to(100)) };
        site.enqueue(0..100);
        site.api.go_down();
        site.drain(setup);
        assert_eq!(site.api.take_sizes(), [100]);
        site.api.come_back();
        site.schema.advance(HOUR / 2).unwrap();
        for _ in 0..6 {
            site.drain_after(5 * MINUTE, setup);
        }
        let calls = site.api.take_sizes();
        assert!(calls.len() <= 4 && site.count(JobStatus::Completed) == 100, "{calls:?}");
    }
}

#[test]
fn a_single_attempt_forbids_a_second_call() {
    let errors: [fn() -> TaskError; 2] = [|| TaskError::permanent("perhaps paid"), || "perhaps paid".into()];
    for (site, error) in sites_for(errors) {
        site.enqueue(0..5);
        reject(&site, &[2], error);
        site.drain_all(Setup { attempts: 1, ..Setup::batches(Batch::up_to(100)) });
        assert_eq!((site.api.take_sizes(), site.count(JobStatus::Dead)), (vec![5], 5));
    }
}

const ADDRESS: &str = "ann@example.com";

fn enqueue_in_lanes(site: &Site, jobs: u32, lane: fn(u32) -> Option<u32>) {
    let in_lane = |number| lane(number).iter().fold(Submit::new(Row::new(number)), |job, it| job.lane(it.to_string()));
    site.queue.enqueue_many((0..jobs).map(in_lane)).unwrap();
}

/// How many jobs have the address in an error, now or in an earlier run.
fn jobs_with_the_address(site: &Site) -> i64 {
    site.value(&format!("SELECT count(DISTINCT job_id) FROM {{schema}}.journal_entries WHERE note LIKE '%{ADDRESS}%'"))
}

#[test]
fn a_permanent_error_of_a_call_kills_only_its_cause_and_costs_the_others_nothing() {
    let lanes: [fn(u32) -> Option<u32>; 3] = [|_| None, Some, |number| Some(number % 25)];
    for (nth, lane) in lanes.into_iter().enumerate() {
        for site in sites() {
            if nth == 2 {
                site.queue.set_limits("row", None, Limits::none().per_lane(5)).unwrap();
            }
            enqueue_in_lanes(&site, 50, lane);
            reject(&site, &[17], || TaskError::permanent("no such address"));
            // No time passes, because the halves need no backoff.
            site.drain(Setup::batches(Batch::up_to(100)));
            let [dead] = site.with_status(JobStatus::Dead)[..] else { panic!("{:?}", site.api.take_sizes()) };
            assert_eq!((site.job(dead).failure_count, site.job(dead).note.unwrap()), (1, "no such address".into()));
            assert_eq!(site.count(JobStatus::Completed), 49);
            assert_eq!(site.value::<i64>("SELECT sum(failure_count) FROM {schema}.jobs"), 1);
            let calls = site.api.take_calls();
            assert!(calls.len() < 30 && calls.contains(&vec![17]), "{calls:?}");
        }
    }
}

#[test]
fn a_permanent_error_of_each_call_kills_all_jobs_in_about_two_calls_each() {
    for site in sites() {
        site.enqueue(0..16);
        site.api.answer(|_, _| Err(TaskError::permanent("401")));
        site.drain(Setup::batches(Batch::up_to(100)));
        assert_eq!(site.count(JobStatus::Dead), 16);
        assert!(site.api.take_sizes().len() <= 40);
    }
}

#[test]
fn no_job_keeps_an_error_of_another_lane() {
    let errors: [fn() -> TaskError; 4] = [
        || TaskError::permanent(ADDRESS),
        || ADDRESS.into(),
        || TaskError::retryable(ADDRESS).after(MINUTE),
        || std::panic::resume_unwind(Box::new(ADDRESS)),
    ];
    for error in errors {
        for site in sites() {
            enqueue_in_lanes(&site, 6, |number| (number % 2 == 1).then_some(number));
            reject(&site, &[3], error);
            site.drain_all(Setup::batches(Batch::up_to(100)));
            assert_eq!((site.count(JobStatus::Dead), jobs_with_the_address(&site)), (1, 1));
            assert!(site.queue.erase_lane("3").unwrap().is_complete());
            assert_eq!((site.count(JobStatus::Completed), jobs_with_the_address(&site)), (5, 0));
        }
    }
}

#[test]
fn a_job_keeps_the_error_of_its_call_only_if_an_erasure_would_take_all_jobs_of_that_call() {
    let follow_up = r#"('{"job" : ' || id || ', "cancelled" : false, "number": 1, "adds": false}')::json"#;
    let cases = [
        ("lane = '7', state = -1", 2),
        ("parent = 900", 2),
        ("parent = 900 + id", 0),
        (&format!("follows = id, payload = {follow_up}"), 0),
    ];
    for (change, keepers) in cases {
        for site in sites() {
            enqueue_in_lanes(&site, 2, if change.starts_with("lane") { |_| Some(7) } else { |_| None });
            site.sql(&format!("UPDATE {{schema}}.live SET {change}"));
            site.api.answer(|_, _| Err(ADDRESS.into()));
            site.drain(Setup::batches(Batch::up_to(100)));
            assert_eq!((site.api.take_sizes(), jobs_with_the_address(&site)), (vec![2], keepers), "{change}");
        }
    }
}
