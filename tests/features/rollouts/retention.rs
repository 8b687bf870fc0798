//! A worker's retention deletes the jobs of its own kinds, and leaves those of other programs.

use serde::{Deserialize, Serialize};
use test_support::wait::{eventually, until};
use venturi::{Task, r#async, blocking};

use super::{DAY, Running};
use crate::features::site::{self, on_both, work};

type Site = site::Site<()>;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", formerly = ["mail"])]
struct SendEmail;

fn start_mailer(site: &Site) -> Running {
    let (is_async, database) = (site.is_async(), site.schema.database());
    Running::start(move |stop| {
        work!(
            is_async,
            Some(stop),
            threads: blocking::Worker::recommended(())
                .database(database)
                .register_fn(|_: SendEmail| {})
                .retain_completed(DAY)
                .retain_dead(DAY),
            futures: r#async::Worker::recommended(())
                .database(database)
                .register_fn(async |_: SendEmail| {})
                .retain_completed(DAY)
                .retain_dead(DAY),
        );
    })
}

/// Stores jobs that have ended a second apart, from so many days ago on.
fn add_history(site: &Site, kind: &str, status: i16, jobs: u32, days: u32) {
    site.sql(&format!(
        "INSERT INTO finished (id, kind, created_at, visible_at, finished_at, run_count,
           failure_count, priority, status, outcome, claimed_by)
         SELECT nextval('job_id'), '{kind}', at, at, at, 1, 0, 1, {status}, {status}, 'w'
         FROM generate_series(1, {jobs}) n,
           LATERAL (SELECT now() - make_interval(days => {days}, secs => -n) AS at) ended"
    ));
}

fn count(site: &Site, kind: &str) -> i64 {
    site.value(&format!("SELECT count(*) FROM finished WHERE kind = '{kind}'"))
}

#[test]
fn the_history_of_another_program_stays_and_the_doctor_names_it() {
    on_both(|site: &Site| {
        add_history(site, "charge", 3, 25_000, 9);
        add_history(site, "charge", 4, 1, 9);
        for (kind, status) in [("send_email", 3), ("mail", 3), ("send_email", 4), ("mail", 4)] {
            add_history(site, kind, status, 2, 5);
        }
        let _mailer = start_mailer(site);
        let finding = eventually("the doctor names the kind", || {
            site.queue.doctor().unwrap().into_iter().find(|it| it.code == "history_uncovered")
        });
        assert!(finding.evidence.ends_with(": charge"), "{finding:?}");

        until("its own jobs are deleted", || count(site, "send_email") + count(site, "mail") == 0);
        assert_eq!(count(site, "charge"), 25_001);
    });
}
