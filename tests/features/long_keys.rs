//! Lanes and keys have up to 1,000 bytes, on each way into the database and in each index.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::workflow::Recipient;
use venturi::{JobFilter, JobStatus, Limits, RawJob, Schedule};

use super::site::{Site, ask, drain_with, sites};

const DAY: Duration = Duration::from_secs(86_400);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "deliver", lane = self.url, dedup_key = self.url, attempts = 1)]
struct Deliver {
    url: String,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "fan_out", attempts = 1)]
struct FanOut(Vec<String>);

/// It has no pattern, so the server can't compress it in an index.
fn longest(seed: u64) -> String {
    let next = |state: &u64| Some(state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
    let letter = |state: u64| char::from(b'0' + u8::try_from((state >> 33) % 75).unwrap());
    std::iter::successors(Some(seed), next).skip(2).map(letter).take(1_000).collect()
}

impl Site<()> {
    fn count(&self, status: JobStatus) -> usize {
        ask!(self, jobs(JobFilter::new().kind("deliver").status(status))).unwrap().jobs.len()
    }
}

#[test]
fn each_way_to_store_a_job_takes_the_longest_lane_and_keys() {
    for site in sites::<()>() {
        let task = |seed| Deliver { url: longest(seed) };
        ask!(site, enqueue(task(1))).unwrap();
        ask!(site, enqueue_many((2..5).map(task))).unwrap();
        ask!(site, enqueue(FanOut(vec!["a".to_owned(), longest(5), "b".to_owned()]))).unwrap();

        let payload = serde_json::to_string(&task(6)).unwrap();
        let raw = RawJob::new("deliver", &payload).unwrap().lane(longest(6)).unwrap().dedup_key(longest(6)).unwrap();
        let raw = ask!(site, enqueue_raw(raw.once(longest(7), DAY).unwrap())).unwrap().id;
        assert_eq!(ask!(site, current_job(Recipient::raw_key("deliver", longest(7)))).unwrap().unwrap().id, raw);

        let in_sql = "SELECT enqueue('deliver', json_build_object('url', $1::text),
                        lane => $1, dedup_key => $1, once_key => $1, once_for => 60)";
        site.client().execute(in_sql, &[&longest(8)]).unwrap();
        ask!(site, set_schedule(&Schedule::every("daily", DAY).unwrap().of(task(9)))).unwrap();
        ask!(site, run_schedule_now("daily")).unwrap();

        drain_with!(site, |_: Deliver| -> Result<(), TaskError> { Ok(()) }, |all: FanOut,
                                                                             context: &mut Context<()>|
         -> Result<(), TaskError> {
            for url in all.0 {
                context.enqueue(Deliver { url })?;
            }
            Ok(())
        });
        assert_eq!(site.count(JobStatus::Completed), 10);
    }
}

#[test]
fn the_longest_lane_has_limits_an_order_and_dead_jobs_and_can_be_erased() {
    for site in sites::<()>() {
        let lane = &*longest(1);
        ask!(site, set_limits("deliver", None, Limits::none().ordered().rate_per_lane(1_000, DAY))).unwrap();
        ask!(site, set_limits("deliver", Some(lane), Limits::none().per_lane(1))).unwrap();
        let job = ask!(site, enqueue(Deliver { url: lane.to_owned() })).unwrap().id;
        drain_with!(site, |_: Deliver| -> Result<(), TaskError> { Err("down".into()) });
        assert_eq!(site.count(JobStatus::Dead), 1);

        assert!(ask!(site, resume_lane("deliver", lane)).unwrap());
        ask!(site, retry_all(JobFilter::new().lane(lane).status(JobStatus::Dead))).unwrap();
        assert_eq!(site.count(JobStatus::Pending), 1);
        ask!(site, erase_lane(lane)).unwrap();
        assert!(site.find(job).is_none());
    }
}
