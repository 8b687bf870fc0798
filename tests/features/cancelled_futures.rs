//! An async handler hangs, and its job is cancelled.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

use std::future::pending;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::r#async::{BatchHandler, Worker};
use venturi::work::{Batch, BatchJob};
use venturi::{JobId, JobStatus, Submit, Task, TaskError};

use super::site::{self, Running};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang")]
struct Hang;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "hang_together")]
struct HangTogether;

async fn hang(_: Hang) {
    pending().await
}

impl BatchHandler<()> for HangTogether {
    async fn handle_batch(_: &mut [BatchJob<Self>], _: &()) -> Result<(), TaskError> {
        pending().await
    }
}

type Site = site::Site<()>;

impl Site {
    /// It has one slot, so each job shows that the handler before it is gone.
    fn start_worker(&self) -> Running {
        let worker = Worker::recommended(())
            .database(self.schema.database())
            .concurrency(1)
            .shutdown_timeout(Duration::from_millis(200))
            .register_fn(hang)
            .register_batch::<HangTogether>(Batch::up_to(2))
            .build()
            .unwrap();
        Running::start(|stop| drop(futures_lite::future::block_on(worker.run(stop)).unwrap()))
    }

    fn wait_for(&self, job: JobId, status: JobStatus) {
        until(&format!("job {job} is {status:?}"), || self.job(job).status == status);
    }
}

#[test]
fn a_future_that_ignores_a_cancel_or_an_erasure_is_dropped() {
    let site = Site::of(true);
    let _worker = site.start_worker();
    let job = site.queue.enqueue(Hang).unwrap().id;
    site.wait_for(job, JobStatus::Claimed);
    site.queue.cancel(job).unwrap();
    site.wait_for(job, JobStatus::Cancelled);
    assert_eq!(site.job(job).failure_count, 0);

    let job = site.queue.enqueue(Submit::new(Hang).lane("ann")).unwrap().id;
    site.wait_for(job, JobStatus::Claimed);
    until("the lane is erased", || site.queue.erase_lane("ann").unwrap().is_complete());
}

#[test]
fn the_future_of_a_batch_is_dropped_when_all_its_jobs_are_cancelled() {
    let site = Site::of(true);
    let jobs = site.queue.enqueue_many([HangTogether, HangTogether]).unwrap();
    let _worker = site.start_worker();
    jobs.iter().for_each(|job| site.wait_for(job.id, JobStatus::Claimed));
    jobs.iter().for_each(|job| _ = site.queue.cancel(job.id).unwrap());
    jobs.iter().for_each(|job| site.wait_for(job.id, JobStatus::Cancelled));
}
