//! A job that comes back can run, and writes no older task over a newer one.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::{
    JobFilter, JobStatus, JournalEvent, Limits, OnDead, RequeueOptions, RequeueOutcome, RetryOutcome, RunNowOutcome,
};

use super::site::{Site, ask, drain, drain_with, sites, sites_for};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);

#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "order", expires = "1h", backoff = "2h", on_dead_or_cancelled = Refund)]
enum Order {
    Works,
    Fails,
    Dies,
    /// It dies in its second run, after ten minutes.
    DiesLater,
    Pauses,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refund")]
struct Refund(DeadJob<Order>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "basket")]
struct Basket;

impl Handler<()> for Order {
    fn handle(&self, context: &mut Context, (): &()) -> Result<Outcome, TaskError> {
        match self {
            Self::Works => Ok(Outcome::completed()),
            Self::Fails => Err("the bank is down".into()),
            Self::DiesLater if context.run_count() == 1 => Ok(Outcome::pause_in(10 * MINUTE)),
            Self::Dies | Self::DiesLater => Err(TaskError::permanent("declined")),
            Self::Pauses => Ok(Outcome::pause_in(DAY)),
        }
    }
}

impl Handler<()> for Refund {
    fn handle(&self, _: &mut Context, (): &()) -> Result<Outcome, TaskError> {
        Ok(Outcome::completed())
    }
}

impl Handler<()> for Basket {
    fn handle(&self, context: &mut Context, (): &()) -> Result<Outcome, TaskError> {
        let orders = context.children("orders", [Order::Dies])?;
        if orders.iter().all(|order| order.status == JobStatus::Completed) {
            return Ok(Outcome::completed());
        }
        Err(TaskError::permanent("an order has failed"))
    }
}

impl Site<()> {
    fn order<'a>(&self, task: impl Into<Submit<'a, Order>>) -> JobId {
        self.queue.enqueue(task).unwrap().id
    }

    /// Returns how many runs of orders have begun.
    fn run_orders_after(&self, time: Duration) -> usize {
        self.schema.advance(time).unwrap();
        let ran = drain!(
            self,
            (),
            .register_fn(|task: Order, context: &mut Context| task.handle(context, &()))
            .register_fn(|task: Refund, context: &mut Context| task.handle(context, &()))
            .register_fn(|task: Basket, context: &mut Context| task.handle(context, &()))
        );
        ran.ran.iter().filter(|run| run.kind == "order" && run.outcome != JournalEvent::Cancelled).count()
    }

    fn count_refunds(&self) -> i64 {
        self.value("SELECT count(*) FROM jobs WHERE kind = 'refund'")
    }

    fn picture(&self) -> String {
        self.value(
            "SELECT concat((SELECT string_agg(concat(id, status, due_at, start_by), ' ' ORDER BY id) FROM jobs),
               (SELECT count(*) FROM journal))",
        )
    }
}

#[test]
fn no_call_changes_a_job_that_is_past_its_deadline_and_each_says_so() {
    for site in sites::<()>() {
        let by_sql = JobId::from(site.value::<i64>("SELECT enqueue('order', '\"Dies\"')"));
        let dead = [by_sql, site.order(Order::Dies), site.order(Submit::new(Order::Dies).lane("acme"))];
        let [completed, retrying] = [Order::Works, Order::Fails].map(|task| site.order(task));
        let cancelled = site.order(Submit::new(Order::Works).delay(MINUTE));
        assert_eq!(site.run_orders_after(Duration::ZERO), 5);
        site.queue.cancel(cancelled).unwrap();
        assert_eq!((site.run_orders_after(70 * MINUTE), site.count_refunds()), (0, 4));
        let before = site.picture();

        let retried = ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!((retried.requeued, retried.ready, retried.expired), (0, 0, 4));
        let ends = JobFilter::new().kind("order").status(JobStatus::Completed).status(JobStatus::Cancelled);
        let requeued = ask!(site, requeue_all(ends.status(JobStatus::Dead))).unwrap();
        assert_eq!((requeued.requeued, requeued.expired), (0, 5));
        let hurried = ask!(site, run_now_all(JobFilter::new())).unwrap();
        assert_eq!((hurried.ready, hurried.expired), (0, 1));
        for job in dead.into_iter().chain([cancelled, retrying]) {
            assert_eq!(ask!(site, retry(job)).unwrap(), RetryOutcome::Expired);
        }
        assert_eq!(ask!(site, requeue(completed)).unwrap(), RequeueOutcome::Expired);
        assert_eq!(ask!(site, run_now(retrying)).unwrap(), RunNowOutcome::Expired);
        let repaired = ask!(site, requeue_workflow(by_sql, RequeueOptions::new())).unwrap();
        assert_eq!(repaired.outcome, RequeueOutcome::Expired);

        assert_eq!(site.picture(), before);
        assert_eq!((site.run_orders_after(Duration::ZERO), site.count_refunds()), (0, 4));
    }
}

#[test]
fn a_job_comes_back_with_the_deadline_that_it_had() {
    for site in sites::<()>() {
        let delayed = site.order(Submit::new(Order::DiesLater).delay(DAY));
        let sooner = site.order(Submit::new(Order::Dies).delay(DAY).start_within(5 * MINUTE));
        assert_eq!((site.run_orders_after(DAY), site.run_orders_after(20 * MINUTE)), (2, 1));
        assert_eq!(ask!(site, retry(sooner)).unwrap(), RetryOutcome::Expired);
        assert!(matches!(ask!(site, retry(delayed)).unwrap(), RetryOutcome::Requeued { .. }));
        assert_eq!(site.run_orders_after(30 * MINUTE), 1);
        site.schema.advance(20 * MINUTE).unwrap();
        assert_eq!(ask!(site, retry(delayed)).unwrap(), RetryOutcome::Expired);
    }
}

#[test]
fn a_retried_job_that_expires_without_a_run_gets_a_follow_up_only_if_the_first_has_not_completed() {
    let completed_refunds = "SELECT count(*) FROM jobs WHERE kind = 'refund' AND status = 'completed'";
    for (site, has_completed) in sites_for::<(), _>([true, false]) {
        let job = site.order(Order::Dies);
        if !has_completed {
            site.queue.pause_kind("refund").unwrap();
        }
        site.run_orders_after(Duration::ZERO);
        assert!(matches!(ask!(site, retry(job)).unwrap(), RetryOutcome::Requeued { .. }));
        site.queue.resume_kind("refund").unwrap();
        assert_eq!(site.run_orders_after(70 * MINUTE), 0);
        assert_eq!((site.job(job).status, site.value::<i64>(completed_refunds)), (JobStatus::Cancelled, 1));
    }
}

#[test]
fn a_retried_job_that_has_run_again_gets_a_follow_up_for_that_end_too() {
    let site = Site::<()>::of(false);
    let job = site.order(Order::Fails);
    site.run_orders_after(Duration::ZERO);
    site.queue.cancel(job).unwrap();
    site.run_orders_after(Duration::ZERO);
    site.queue.retry(job).unwrap();
    assert_eq!((site.run_orders_after(Duration::ZERO), site.run_orders_after(DAY)), (1, 0));
    assert_eq!(site.count_refunds(), 2);
}

#[test]
fn a_retry_that_would_keep_a_pause_beyond_the_deadline_changes_nothing() {
    let site = Site::<()>::of(false);
    let job = site.order(Order::Pauses);
    site.run_orders_after(Duration::ZERO);
    site.queue.cancel(job).unwrap();
    assert_eq!(site.queue.retry(job).unwrap(), RetryOutcome::Expired);
    // A requeue ends the pause.
    assert_eq!(site.queue.requeue(job).unwrap(), RequeueOutcome::Requeued);
    assert_eq!(site.run_orders_after(Duration::ZERO), 1);
}

#[test]
fn the_deadline_moves_with_a_due_time_that_is_brought_forward() {
    for site in sites::<()>() {
        site.run_orders_after(Duration::ZERO);
        let [alone, requeued, _] = [(); 3].map(|()| site.order(Submit::new(Order::Fails).delay(DAY)));
        site.sql("SELECT enqueue('order', '\"Fails\"', delay => 86400)");
        assert_eq!(ask!(site, run_now(alone)).unwrap(), RunNowOutcome::Ready);
        site.queue.cancel(requeued).unwrap();
        assert_eq!(ask!(site, requeue(requeued)).unwrap(), RequeueOutcome::Requeued);
        assert_eq!(ask!(site, run_now_all(JobFilter::new())).unwrap().ready, 2);
        assert_eq!((site.run_orders_after(50 * MINUTE), site.run_orders_after(300 * MINUTE)), (4, 0));
    }
}

#[test]
fn a_parent_stays_dead_if_the_child_that_it_has_died_of_is_past_its_deadline() {
    for site in sites::<()>() {
        let basket = site.queue.enqueue(Basket).unwrap().id;
        site.run_orders_after(Duration::ZERO);
        assert!(matches!(ask!(site, retry(basket)).unwrap(), RetryOutcome::Requeued { children: 1, .. }));
        assert_eq!((site.run_orders_after(Duration::ZERO), site.run_orders_after(70 * MINUTE)), (1, 0));
        let before = site.picture();
        assert_eq!(ask!(site, retry(basket)).unwrap(), RetryOutcome::Expired);
        let retried = ask!(site, retry_all(JobFilter::new())).unwrap();
        assert_eq!((retried.requeued, retried.children, retried.expired), (0, 0, 2));
        let repaired = ask!(site, requeue_workflow(basket, RequeueOptions::new().dead_children())).unwrap();
        assert_eq!((repaired.outcome, site.picture()), (RequeueOutcome::Expired, before));
    }
}

#[test]
fn thousands_of_expired_jobs_keep_no_other_one_from_its_retry() {
    let site = Site::<()>::of(false);
    site.run_orders_after(Duration::ZERO);
    site.queue.enqueue_many(vec![Order::Works; 1_200]).unwrap();
    site.schema.advance(70 * MINUTE).unwrap();
    site.order(Order::Works);
    site.queue.cancel_all(JobFilter::new()).unwrap();
    let retried = site.queue.retry_all(JobFilter::new().kind("order").status(JobStatus::Cancelled)).unwrap();
    assert_eq!((retried.requeued, retried.expired), (1, 1_200));
}

/// The price 13 dies.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "price", dedup_key = "shoe")]
struct Price(u32);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "lane_price", dedup_key = "shoe", lane = "acme", limits = Limits::none().ordered().on_dead(OnDead::GoOn))]
struct LanePrice(u32);

fn publish(price: u32) -> Result<(), TaskError> {
    if price == 13 { Err(TaskError::permanent("the shop is down")) } else { Ok(()) }
}

impl Site<()> {
    fn publish_prices(&self) {
        drain_with!(
            self,
            |task: Price| -> Result<(), TaskError> { publish(task.0) },
            |task: LanePrice| -> Result<(), TaskError> { publish(task.0) },
        );
    }
}

#[test]
fn a_completed_job_with_a_dedup_key_does_not_come_back_in_a_kind_that_replaces() {
    for site in sites::<()>() {
        let mut jobs = Vec::new();
        for price in [100, 200] {
            jobs.push(site.queue.enqueue(Price(price)).unwrap().id);
            jobs.push(site.queue.enqueue(LanePrice(price)).unwrap().id);
            site.publish_prices();
        }
        for job in jobs {
            assert!(matches!(ask!(site, requeue(job)).unwrap(), RequeueOutcome::Conflict(_)));
        }
        let requeued = ask!(site, requeue_all(JobFilter::new().status(JobStatus::Completed))).unwrap();
        assert_eq!((requeued.requeued, requeued.conflicts), (0, 4));
    }
}

#[test]
fn a_job_that_its_ordered_lane_has_passed_does_not_come_back_after_a_newer_task() {
    for is_enqueued_first in [true, false] {
        let site = Site::<()>::of(is_enqueued_first);
        site.publish_prices();
        let older = site.queue.enqueue(LanePrice(13)).unwrap().id;
        if is_enqueued_first {
            site.sql("SELECT enqueue('lane_price', '200', dedup_key => 'shoe', lane => 'acme', on_duplicate => 'independent')");
        } else {
            site.publish_prices();
            site.queue.enqueue(LanePrice(200)).unwrap();
        }
        site.publish_prices();
        assert_eq!(site.value::<i64>("SELECT count(*) FROM live"), 0);
        assert_eq!(ask!(site, retry_all(JobFilter::new())).unwrap().conflicts, 1);
        assert!(matches!(ask!(site, retry(older)).unwrap(), RetryOutcome::Conflict(_)));
    }
}
