//! What a cancel of many jobs and a retry do to follow-ups.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::{
    Context, DeadJob, JobFilter, JobId, JobStatus, Outcome, RequeueOptions, RetryOutcome, Task, TaskError, blocking,
};

use super::site::{self, ask, on_both};

const HOUR: Duration = Duration::from_secs(3_600);

/// It says how its refund goes.
#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "order", on_dead_or_cancelled = Refund)]
enum Order {
    Plain,
    RefundHasChild,
    RefundContinues,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refund")]
struct Refund(DeadJob<Order>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "transfer", lane = "bank")]
struct Transfer;

#[derive(Default)]
struct Shop {
    is_down: AtomicBool,
    refunded: Mutex<Vec<JobId>>,
}

impl Shop {
    fn call(&self) -> Result<(), TaskError> {
        if self.is_down.load(Ordering::Relaxed) { Err(TaskError::permanent("the bank is gone")) } else { Ok(()) }
    }
}

fn refund(task: Refund, context: &mut Context, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
    use blocking::Steps;
    shop.call()?;
    match task.0.task()? {
        Order::Plain => {}
        Order::RefundHasChild => _ = context.children("transfer", [Transfer])?,
        Order::RefundContinues if task.0.error() == Some("again") => context.sleep("rest", HOUR)?,
        Order::RefundContinues => {
            return context.continue_as(&Refund(DeadJob::new(task.0.id(), &Order::RefundContinues, "again")?));
        }
    }
    shop.refunded.lock().unwrap().push(task.0.id());
    Ok(Outcome::completed())
}

type Site = site::Site<Arc<Shop>>;

impl Site {
    fn work(&self, kinds: &[&str]) {
        let mut worker = blocking::Worker::recommended(Arc::clone(self)).database(self.schema.database());
        for kind in kinds {
            worker = match *kind {
                "order" => worker.register_fn(|_: Order, shop: &Arc<Shop>| shop.call()),
                "refund" => worker.register_fn(refund),
                _ => worker.register_fn(|_: Transfer, shop: &Arc<Shop>| shop.call()),
            };
        }
        worker.build().unwrap().drain_leaving(&["*"]).unwrap();
    }

    /// Lets all jobs end, and returns the orders that were refunded.
    fn refunds(&self) -> Vec<JobId> {
        for _ in 0..2 {
            self.schema.advance(2 * HOUR).unwrap();
            self.work(&["order", "refund", "transfer"]);
        }
        let mut refunded = std::mem::take(&mut *self.refunded.lock().unwrap());
        refunded.sort_unstable();
        refunded
    }

    /// These kinds run while the bank is down.
    fn dead_order(&self, order: Order, kinds: &[&str]) -> JobId {
        let id = self.queue.enqueue(order).unwrap().id;
        self.is_down.store(true, Ordering::Relaxed);
        self.work(kinds);
        self.is_down.store(false, Ordering::Relaxed);
        id
    }

    fn jobs_of(&self, kind: &str) -> Vec<venturi::JobInfo> {
        self.schema.jobs(JobFilter::new().kind(kind)).unwrap()
    }

    fn statuses_of(&self, kind: &str) -> Vec<JobStatus> {
        self.jobs_of(kind).iter().map(|job| job.status).collect()
    }
}

#[test]
fn a_second_cancel_of_all_jobs_leaves_the_follow_ups_with_their_children_and_successors() {
    on_both(|site: &Site| {
        site.work(&["order"]);
        let orders = [Order::Plain, Order::RefundHasChild, Order::RefundContinues];
        let ids = orders.map(|order| site.queue.enqueue(order).unwrap().id);
        assert_eq!(ask!(site, cancel_all(JobFilter::new())).unwrap().cancelled, 3);
        assert_eq!(ask!(site, cancel_all(JobFilter::new())).unwrap().cancelled, 0);
        site.work(&["refund"]);
        for filter in [JobFilter::new(), JobFilter::new().lane("bank"), JobFilter::new().status(JobStatus::Pending)] {
            assert_eq!(ask!(site, cancel_all(filter)).unwrap().cancelled, 0);
        }
        assert_eq!(site.refunds(), ids);
    });
}

#[test]
fn a_cancel_of_all_jobs_reaches_a_follow_up_only_by_its_kind() {
    on_both(|site: &Site| {
        let first = site.dead_order(Order::Plain, &["order", "refund"]);
        assert_eq!(ask!(site, cancel_all(JobFilter::new())).unwrap().dead, 1, "only the order");
        site.dead_order(Order::Plain, &["order"]);
        let pending_refunds = JobFilter::new().kind("refund").status(JobStatus::Pending);
        assert_eq!(ask!(site, cancel_all(pending_refunds)).unwrap().cancelled, 1);
        assert_eq!(ask!(site, retry_all(JobFilter::new().kind("refund"))).unwrap().requeued, 1);
        assert_eq!(site.refunds(), [first]);
    });
}

#[test]
fn each_way_to_bring_a_job_back_cancels_its_follow_up() {
    let ways: [fn(&Site, JobId); 5] = [
        |site, id| _ = ask!(site, retry(id)).unwrap(),
        |site, id| _ = ask!(site, requeue(id)).unwrap(),
        |site, id| _ = ask!(site, requeue_workflow(id, RequeueOptions::new())).unwrap(),
        |site, _| _ = ask!(site, retry_all(JobFilter::new())).unwrap(),
        |site, _| _ = ask!(site, requeue_all(JobFilter::new())).unwrap(),
    ];
    on_both(|site: &Site| {
        for bring_back in ways {
            let id = site.dead_order(Order::Plain, &["order"]);
            bring_back(site, id);
            // The earlier orders have died again, so the newest follow-up may be one of theirs.
            let note = Some(format!("by the retry of job {id}"));
            let follow_up = site.jobs_of("refund").into_iter().find(|job| job.note == note);
            assert_eq!(follow_up.map(|job| job.status), Some(JobStatus::Cancelled));
        }
    });
}

#[test]
fn a_retry_cancels_a_follow_up_that_has_begun_but_not_that_of_another_job_or_death() {
    on_both(|site: &Site| {
        let retried = [Order::RefundHasChild, Order::RefundContinues].map(|order| site.dead_order(order, &["order"]));
        site.work(&["refund"]);
        let [other, dies_again] = [(); 2].map(|()| site.dead_order(Order::Plain, &["order"]));
        ask!(site, retry(dies_again)).unwrap();
        let last = site.dead_order(Order::Plain, &["order"]);
        ask!(site, requeue_workflow(other, RequeueOptions::new().dry_run())).unwrap();
        for id in retried {
            ask!(site, retry(id)).unwrap();
        }
        assert_eq!(site.statuses_of("transfer"), [JobStatus::Cancelled]);
        assert_eq!(site.refunds(), [other, dies_again, last]);
    });
}

#[test]
fn a_retry_asks_a_running_follow_up_to_stop() {
    on_both(|site: &Site| {
        let id = site.dead_order(Order::Plain, &["order"]);
        site.sql(
            "UPDATE {schema}.live
             SET state = 2, run_count = 1, claimed_by = 'busy', claim_expires_at = now() + interval '1 hour'",
        );
        ask!(site, retry(id)).unwrap();
        assert!(site.jobs_of("refund")[0].cancel_requested_at.is_some());
    });
}

#[test]
fn no_bulk_retry_brings_back_the_follow_up_of_a_job_that_is_back() {
    on_both(|site: &Site| {
        // One outage has killed the order and its refund.
        site.dead_order(Order::Plain, &["order", "refund"]);
        let done = ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!((done.requeued, done.conflicts, site.refunds()), (1, 1, vec![]));

        let id = site.dead_order(Order::Plain, &["order", "refund"]);
        ask!(site, retry(id)).unwrap();
        ask!(site, requeue_all(JobFilter::new())).unwrap();
        assert_eq!(site.refunds(), []);

        for _ in 0..2 {
            ask!(site, retry_all(JobFilter::new().status(JobStatus::Cancelled))).unwrap();
            assert_eq!(site.refunds(), []);
        }

        let follow_up = site.jobs_of("refund").into_iter().map(|job| job.id).max().unwrap();
        assert!(matches!(ask!(site, retry(follow_up)).unwrap(), RetryOutcome::Requeued { .. }));
        assert_eq!(site.refunds(), [id], "an operator can still ask for it by its ID");
    });
}

#[test]
fn a_job_stays_dead_while_its_follow_up_is_locked() {
    test_support::not_on_citus!("it locks rows in a way that only the node could");
    on_both(|site: &Site| {
        let id = site.dead_order(Order::Plain, &["order"]);
        let mut other = site.client();
        other.batch_execute("BEGIN; SELECT FROM live FOR KEY SHARE").unwrap();
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().skipped, 1);
        other.batch_execute("COMMIT").unwrap();
        assert_eq!(site.job(id).status, JobStatus::Dead);
        ask!(site, retry(id)).unwrap();
        assert_eq!(site.refunds(), []);
    });
}
