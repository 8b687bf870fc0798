//! The whole call of a batch handler fails, because of one job or because of an outage.

use venturi::{Backoff, Batch, JobStatus, TaskError};

use super::site::{HANGS, HOUR, MINUTE, SECOND, Setup, Site, sites, sites_for};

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
fn a_permanent_error_or_a_single_attempt_forbids_a_second_call() {
    let errors: [fn() -> TaskError; 2] = [|| TaskError::permanent("perhaps paid"), || "perhaps paid".into()];
    for (attempts, error) in [3, 1].into_iter().zip(errors) {
        for site in sites() {
            site.enqueue(0..5);
            reject(&site, &[2], error);
            site.drain_all(Setup { attempts, ..Setup::batches(Batch::up_to(100)) });
            assert_eq!((site.api.take_sizes(), site.count(JobStatus::Dead)), (vec![5], 5));
        }
    }
}
