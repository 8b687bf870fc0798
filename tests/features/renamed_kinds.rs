//! What an operator does to a kind also reaches its jobs under a former name.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{JobFilter, JobStatus};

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
