//! What an operator does to a kind also reaches its jobs under a former name, and a rename
//! loses nothing.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::blocking::prelude::*;
use venturi::{JobFilter, JobStatus, RawJob};

use super::site::{Site, ask, drain_with, sites};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail", attempts = 1)]
struct Mail;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", formerly = ["mail"], attempts = 1)]
struct SendEmail;

impl Site<()> {
    fn mail_under_both_names(&self) -> [JobId; 2] {
        [self.queue.enqueue(Mail).unwrap().id, self.queue.enqueue(SendEmail).unwrap().id]
    }

    /// Runs the renamed code, whose jobs all die, and returns their number.
    fn fail_all_mails(&self) -> usize {
        drain_with!(self, |_: SendEmail| -> Result<(), TaskError> { Err("down".into()) }).ran.len()
    }
}

#[test]
fn a_filter_for_the_current_name_has_all_jobs_and_one_for_a_former_name_only_the_old_ones() {
    for site in sites::<()>() {
        let jobs = site.mail_under_both_names();
        let statuses = || jobs.map(|job| site.job(job).status);
        let of_kind = |kind: &str| JobFilter::new().kind(kind);
        assert_eq!(site.fail_all_mails(), 2);
        assert_eq!(["send_email", "mail"].map(|kind| ask!(site, jobs(of_kind(kind))).unwrap().jobs.len()), [2, 1]);

        ask!(site, retry_all(of_kind("send_email").status(JobStatus::Dead))).unwrap();
        assert_eq!(statuses(), [JobStatus::Pending; 2]);
        ask!(site, cancel_all(of_kind("mail"))).unwrap();
        assert_eq!(statuses(), [JobStatus::Cancelled, JobStatus::Pending]);

        let further = site.mail_under_both_names();
        ask!(site, cancel_all(of_kind("send_email"))).unwrap();
        assert_eq!(further.map(|job| site.job(job).status), [JobStatus::Cancelled; 2]);
    }
}

#[test]
fn a_group_of_failures_has_the_jobs_of_all_names_as_its_filter_does() {
    for site in sites::<()>() {
        site.mail_under_both_names();
        assert_eq!(site.fail_all_mails(), 2);
        let groups = ask!(site, failures()).unwrap().groups;
        assert_eq!(Vec::from_iter(groups.iter().map(|group| (&*group.kind, group.jobs))), [("send_email", 2)]);
        assert_eq!(ask!(site, jobs(groups[0].filter())).unwrap().jobs.len(), 2);
    }
}

#[test]
fn a_pause_under_either_name_holds_all_jobs_also_if_it_is_older_than_the_rename() {
    for site in sites::<()>() {
        // The first pause comes before any worker has declared the new name.
        for (paused, resumed) in [("mail", "send_email"), ("send_email", "mail"), ("mail", "mail")] {
            assert!(ask!(site, pause_kind(paused)).unwrap());
            site.mail_under_both_names();
            assert_eq!(site.fail_all_mails(), 0, "{paused} is paused");
            assert!(!ask!(site, pause_kind(resumed)).unwrap());
            assert!(ask!(site, resume_kind(resumed)).unwrap());
            assert_eq!(site.fail_all_mails(), 2, "{resumed} is resumed");
        }
    }
}

/// The code after the last step of the rename.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", attempts = 1)]
struct WithoutAlias;

const WEEKS: Duration = Duration::from_secs(12 * 7 * 86_400);

impl Site<()> {
    fn once(&self, kind: &str, key: &str) -> JobId {
        ask!(self, enqueue_raw(RawJob::new(kind, "null").unwrap().once(key, WEEKS).unwrap())).unwrap().id
    }

    fn run_with_alias(&self) {
        drain_with!(self, |_: SendEmail| -> Result<(), TaskError> { Ok(()) });
    }

    fn drop_alias(&self) {
        until("the names have parted", || {
            drain_with!(self, |_: WithoutAlias| -> Result<(), TaskError> { Ok(()) }; leaving Mail);
            self.value("SELECT NOT EXISTS (SELECT FROM kind_state WHERE names IS NOT NULL)")
        });
    }
}

#[test]
fn once_keys_outlast_the_rename_however_many_there_are() {
    for site in sites::<()>() {
        let first = site.once("mail", "welcome");
        site.sql(
            "INSERT INTO once (kind, key, job_id, expires_at)
             SELECT 'mail', n, -n, now() + interval '1 day' FROM generate_series(1, 6000) n;
             INSERT INTO once (kind, key, job_id, expires_at, is_over)
             VALUES ('send_email', '1', -1, now() + interval '1 h', true)",
        );
        site.run_with_alias();
        site.drop_alias();
        assert_eq!(site.once("send_email", "welcome"), first);
        assert_eq!(site.value::<i64>("SELECT count(*) FROM once WHERE kind = 'send_email' AND is_over IS NULL"), 6_001);
        assert_ne!(site.once("mail", "welcome"), first, "the old name is an unrelated kind");
    }
}

#[test]
fn a_job_that_is_left_under_the_old_name_keeps_its_key_and_drops_no_task_of_the_new_one() {
    for site in sites::<()>() {
        site.run_with_alias();
        let left = site.once("mail", "welcome");
        site.drop_alias();
        assert_eq!(site.once("mail", "welcome"), left);
        assert_ne!(site.once("send_email", "welcome"), left);
    }
}

#[test]
fn a_dead_job_whose_unique_key_has_moved_can_be_retried_when_the_alias_is_back() {
    for site in sites::<()>() {
        let unique = RawJob::new("mail", "null").unwrap().once_until_ended("k").unwrap();
        let dead = ask!(site, enqueue_raw(unique)).unwrap().id;
        assert_eq!(site.fail_all_mails(), 1);
        site.drop_alias();
        site.run_with_alias();
        ask!(site, retry_all(JobFilter::new().status(JobStatus::Dead))).unwrap();
        assert_eq!(site.job(dead).status, JobStatus::Pending);
    }
}

#[test]
fn the_ids_of_signals_and_the_starts_under_a_rate_outlast_the_rename() {
    for site in sites::<()>() {
        site.sql(
            "INSERT INTO limits (kind, lane_starts, lane_period, lane_burst) VALUES ('mail', 2, 86400, 2);
             INSERT INTO kept_signal_id (kind, digest, binds_next_job, expires_at)
             VALUES ('mail', signal_id_digest('k', 'paid'), true, now() + interval '1 day')",
        );
        let start = |kind, lane| ask!(site, enqueue_raw(RawJob::new(kind, "null").unwrap().lane(lane).unwrap()));
        for lane in ["old", "old", "both"] {
            start("mail", lane).unwrap();
        }
        drain_with!(site, |_: Mail| -> Result<(), TaskError> { Ok(()) });
        start("send_email", "both").unwrap();
        site.run_with_alias();
        site.drop_alias();

        let starts =
            "SELECT string_agg(format('%s %s', lane, (SELECT sum(n) FROM unnest(starts) n)), ', ' ORDER BY lane)
                      FROM rate_state WHERE kind = 'send_email'";
        assert_eq!(site.value::<String>(starts), "both 2, old 2");
        assert!(site.value::<bool>("SELECT is_signal_id_remembered(NULL, true, '{send_email}', 'k', 'paid')"));
    }
}
