//! Jobs that fall due together hold up no other priority and no other lane, on both front-ends.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{Context, JobId, Limits, Outcome, Priority, Submit, Task, TaskError, r#async, blocking};

use super::site::{self, Running};

const HOUR: Duration = Duration::from_secs(3_600);
const TIMEOUT: Duration = Duration::from_secs(120);

/// So many jobs fall due together,
const CROWD: usize = 20_000;

/// and at most so many of them start while another job waits.
const MOST_AHEAD: usize = 1_000;

/// It takes this time.
#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "mail")]
struct Mail(Duration);

/// With it, a fast machine starts no more jobs between two scans than a slow one.
const MAIL: Mail = Mail(Duration::from_millis(5));

impl blocking::Handler<Sender<JobId>> for Mail {
    fn handle(&self, context: &mut Context<()>, starts: &Sender<JobId>) -> Result<Outcome, TaskError> {
        starts.send(context.job_id())?;
        thread::sleep(self.0);
        Ok(Outcome::completed())
    }
}

type Site = site::Site<()>;

impl Site {
    /// Starts a worker that never polls, and returns the jobs that it starts.
    fn start_mailer(&self) -> (Running, Receiver<JobId>) {
        let (sender, starts) = channel();
        let (database, is_async) = (self.schema.database(), self.is_async());
        macro_rules! builder {
            ($front:ident) => {
                $front::Worker::builder(sender).database(database).concurrency(2).poll_max(HOUR)
            };
        }
        let worker = Running::start(move |stop| {
            site::work!(
                is_async,
                Some(stop),
                threads: builder!(blocking).register::<Mail>(),
                futures: builder!(r#async).register_blocking::<Mail>(),
            );
        });
        (worker, starts)
    }

    /// Stores jobs that became due in this second of a past minute. `lane` is SQL, and may use the
    /// job's number `n`.
    fn store_due(&self, mail: Mail, jobs: usize, priority: Priority, lane: &str, second: u32) -> Vec<JobId> {
        let payload = serde_json::to_string(&mail).unwrap();
        let priority = [Priority::High, Priority::Normal, Priority::Low].iter().position(|it| *it == priority).unwrap();
        let ids: Vec<i64> = self.value(&format!(
            "WITH stored AS (
               INSERT INTO live (kind, state, priority, lane, payload, visible_at)
               SELECT 'mail', 1, {priority}, {lane}, '{payload}', '2020-01-01 00:00:{second}Z'
               FROM generate_series(1, {jobs}) n
               RETURNING id)
             SELECT array_agg(id ORDER BY id) FROM stored"
        ));
        ids.into_iter().map(JobId::from).collect()
    }
}

#[track_caller]
fn assert_start_soon(mut jobs: BTreeSet<JobId>, starts: &Receiver<JobId>) {
    for _ in 0..MOST_AHEAD {
        jobs.remove(&starts.recv_timeout(TIMEOUT).unwrap());
        if jobs.is_empty() {
            return;
        }
    }
    panic!("{jobs:?} wait behind {MOST_AHEAD} others");
}

/// A more urgent job and one of another lane are due before, with and after the crowd. Two more
/// become due while the worker is busy with it.
fn others_pass_a_crowd(priority: Priority, lane: &str, urgent: Priority) {
    for site in site::sites::<()>() {
        let mut others = BTreeSet::new();
        site.store_due(MAIL, CROWD / 2, priority, lane, 20);
        for second in [10, 20, 30] {
            others.extend(site.store_due(MAIL, 1, urgent, lane, second));
            others.extend(site.store_due(MAIL, 1, priority, "'other'", second));
        }
        site.store_due(MAIL, CROWD / 2, priority, lane, 20);
        let (_worker, starts) = site.start_mailer();
        assert_start_soon(others, &starts);

        let delayed = || Submit::new(MAIL).delay(Duration::from_millis(100));
        let later = [delayed().priority(urgent), delayed().priority(priority).lane("other")];
        let later = site.queue.enqueue_many(later).unwrap();
        starts.try_iter().for_each(drop);
        assert_start_soon(later.iter().map(|job| job.id).collect(), &starts);
    }
}

#[test]
fn a_crowd_in_one_lane_holds_up_no_high_job_and_no_other_lane() {
    others_pass_a_crowd(Priority::Normal, "'acme'", Priority::High);
}

#[test]
fn a_crowd_in_many_lanes_holds_up_no_high_job_and_no_other_lane() {
    others_pass_a_crowd(Priority::Normal, "'lane ' || n % 50", Priority::High);
}

#[test]
fn a_crowd_without_lanes_holds_up_no_high_job_and_no_lane() {
    others_pass_a_crowd(Priority::Normal, "NULL", Priority::High);
}

#[test]
fn a_crowd_of_low_jobs_holds_up_no_normal_job() {
    others_pass_a_crowd(Priority::Low, "'acme'", Priority::Normal);
}

#[test]
fn ordered_lanes_keep_their_order_when_their_jobs_fall_due_together() {
    for site in site::sites::<()>() {
        site.queue.set_limits("mail", None, Limits::none().ordered()).unwrap();
        let mail = Mail(Duration::ZERO);
        site.store_due(mail, 3_000, Priority::Normal, "'acme'", 20);

        // Their last jobs become ready first, and their first ones are too many for one scan.
        let mut lanes = BTreeMap::new();
        for lane in ["'one'", "'two'"] {
            let jobs = [(200, 20), (5, 30)].map(|(jobs, at)| site.store_due(mail, jobs, Priority::Normal, lane, at));
            lanes.insert(lane, jobs.concat());
        }
        let (_worker, starts) = site.start_mailer();
        let mut started = Vec::new();
        let mut left: BTreeSet<JobId> = lanes.values().flatten().copied().collect();
        while !left.is_empty() {
            let job = starts.recv_timeout(TIMEOUT).unwrap();
            started.extend(left.take(&job));
        }
        for (lane, jobs) in lanes {
            assert_eq!(Vec::from_iter(started.iter().copied().filter(|job| jobs.contains(job))), jobs, "{lane}");
        }
    }
}
