//! The jobs of a killed worker are named, and an operator frees them.

use std::time::Duration;

use test_support::wait::until;
use venturi::admin::{JobFilter, JobPage, JournalEvent, WaitsFor};
use venturi::lanes::Limits;
use venturi::{ErrorKind, JobId, JobStatus};

use super::site::{Does, HOUR, Site, import, on_both};
use crate::features::site::ask;

const KILLED: &str = "web-1:4711:killed";

/// A job whose worker has just been killed. Its last heartbeat still counts.
fn job_of_killed_worker(site: &Site, lane: &str) -> JobId {
    let job = site.enqueue(lane, import("first", Does::Passes));
    site.sql(&format!(
        "INSERT INTO worker (name, version, slots, kinds, expires_at) VALUES ('{KILLED}', '', 1, '{{import}}', 'infinity')
         ON CONFLICT DO NOTHING;
         UPDATE live SET state = 2, run_count = 1, claimed_by = '{KILLED}', claimed_at = now(),
           claim_expires_at = now() + interval '15 min' WHERE id = {job}"
    ));
    job
}

fn miss_heartbeats(site: &Site) {
    site.sql(&format!("UPDATE worker SET expires_at = now() WHERE name = '{KILLED}'"));
}

fn is_named(site: &Site) -> [bool; 3] {
    [
        ask!(site, stats()).unwrap().total().abandoned == 1
            && ask!(site, stats_up_to(9)).unwrap().total().abandoned == 1,
        ask!(site, workers()).unwrap().iter().any(|it| it.worker == KILLED && !it.is_live),
        ask!(site, doctor()).unwrap().iter().any(|it| it.code == "jobs_abandoned" && it.evidence.contains(KILLED)),
    ]
}

#[test]
fn each_limit_names_the_abandoned_job_that_fills_it() {
    let none = Limits::none;
    for (lane, limits) in
        [("a", none().per_lane(1)), ("a", none().ordered()), ("/q/a", none().per_lane(1)), ("a", none().in_all(1))]
    {
        on_both(|site| {
            site.queue.set_limits("import", None, limits.clone()).unwrap();
            let first = job_of_killed_worker(site, lane);
            let second = site.enqueue(lane, import("second", Does::Passes));
            let reason = || site.job(second).waits_for.unwrap();
            assert!(matches!(reason(), WaitsFor::FullLane | WaitsFor::FullKind), "{:?}", reason());
            assert_eq!(is_named(site), [false; 3]);
            let ids = |page: JobPage| Vec::from_iter(page.jobs.iter().map(|job| job.id));
            let abandoned = || ids(ask!(site, jobs(JobFilter::new().abandoned())).unwrap());
            assert_eq!(abandoned(), []);

            miss_heartbeats(site);
            assert_eq!(reason(), WaitsFor::AbandonedJob(site.job(first).lease_expires_at.unwrap()));
            assert_eq!(is_named(site), [true; 3]);
            assert_eq!(abandoned(), [first]);
            assert_eq!(ids(ask!(site, oldest_due(Some("import"))).unwrap()), [second]);

            // Freeing the job would not help.
            site.queue.replace_limits("import", None, none().per_lane(0)).unwrap();
            assert_eq!(reason(), WaitsFor::FullLane);
        });
    }
}

#[test]
fn an_idle_worker_recovers_the_job_when_its_lease_is_ended() {
    on_both(|site| {
        site.queue.set_limits("import", None, Limits::none().per_lane(1)).unwrap();
        let first = job_of_killed_worker(site, "a");
        let second = site.enqueue("a", import("second", Does::Passes));
        // A new worker recovers nothing for a third of its lease.
        let _worker = site.start_with_lease(2, Some(Duration::from_secs(30)));
        let refusal = ask!(site, end_leases(KILLED)).unwrap_err();
        assert!(refusal.kind() == ErrorKind::Conflict && refusal.to_string().contains("is live"), "{refusal}");

        miss_heartbeats(site);
        let done = ask!(site, end_leases(KILLED)).unwrap();
        assert_eq!((done.ended, done.skipped), (1, 0));
        until("the lane goes on", || site.job(second).status == JobStatus::Completed);
        let events = Vec::from_iter(site.queue.journal(first, None).unwrap().entries.iter().map(|entry| entry.event));
        assert_eq!((events, site.job(first).failure_count), (vec![JournalEvent::StaleRecovered], 1));
        assert_eq!(is_named(site), [false; 3]);
    });
}

#[test]
fn a_locked_job_and_the_jobs_of_other_workers_keep_their_leases() {
    on_both(|site| {
        let [locked, free, foreign] = ["a", "b", "c"].map(|lane| job_of_killed_worker(site, lane));
        site.sql(&format!("DELETE FROM worker; UPDATE live SET claimed_by = 'other' WHERE id = {foreign}"));
        let mut client = site.client();
        client.batch_execute(&format!("BEGIN; SELECT FROM live WHERE id = {locked} FOR UPDATE")).unwrap();
        let end = |worker| ask!(site, end_leases(worker)).map(|done| (done.ended, done.skipped));
        assert_eq!([end(KILLED).unwrap(), end(KILLED).unwrap(), end("nobody").unwrap()], [(1, 1), (1, 1), (0, 0)]);
        assert_eq!([end(""), end("a\0")].map(|it| it.unwrap_err().kind()), [ErrorKind::Config; 2]);
        client.batch_execute("COMMIT").unwrap();

        site.drain();
        let statuses = [locked, free, foreign].map(|job| site.job(job).status);
        assert_eq!(statuses, [JobStatus::Claimed, JobStatus::Pending, JobStatus::Claimed]);
        site.schema.advance(HOUR).unwrap();
        site.drain();
        assert_eq!(site.job(free).status, JobStatus::Completed);
    });
}

/// A step in the handler's transaction holds this lock, and recovery can't get past it.
#[test]
fn a_job_that_the_open_transaction_of_a_step_holds_is_not_reported_as_freed() {
    on_both(|site| {
        let job = job_of_killed_worker(site, "a");
        miss_heartbeats(site);
        let mut client = site.client();
        client.batch_execute("BEGIN; SELECT FROM live FOR KEY SHARE").unwrap();
        let counts = || ask!(site, end_leases(KILLED)).map(|it| (it.ended, it.skipped)).unwrap();
        let process = client.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
        for _ in 0..2 {
            assert_eq!(ask!(site, end_leases(KILLED)).unwrap().held_by, Some(process));
        }
        assert_eq!((counts(), site.job(job).status), ((0, 1), JobStatus::Claimed), "also after its lease");
        client.batch_execute("ROLLBACK").unwrap();
        assert_eq!(counts(), (1, 0));
    });
}
