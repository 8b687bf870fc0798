//! Middleware around the call of a batch handler.

use std::sync::mpsc::{Sender, channel};

use serde::{Deserialize, Serialize};
use venturi::{Batch, BatchInfo, BatchJob, JobStatus, Outcome, RunInfo, Task, TaskError, r#async, blocking};

use super::site::{drain, sites};

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "line", attempts = 1)]
struct Line(u32);

impl blocking::BatchHandler<()> for Line {
    fn handle_batch(jobs: &mut [BatchJob<Self>], (): &()) -> Result<(), TaskError> {
        let [good, bad, _] = jobs else { std::panic::resume_unwind(Box::new("a bug")) };
        good.complete();
        bad.end(Err("too long".into()));
        Err("503".into())
    }
}

impl r#async::BatchHandler<()> for Line {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], state: &()) -> Result<(), TaskError> {
        blocking::BatchHandler::handle_batch(jobs, state)
    }
}

struct Reporting(Sender<String>);

impl Reporting {
    fn report(&self, batch: &BatchInfo<'_>, result: Result<(), TaskError>) -> Result<(), TaskError> {
        let payloads: Vec<&str> = batch.runs().iter().map(RunInfo::payload).collect();
        let error = result.unwrap_err();
        self.0.send(format!("{} {}: {error}, {}", batch.kind(), payloads.join(" "), error.is_panic()))?;
        for (job, error) in batch.errors() {
            self.0.send(format!("job {job}: {error}"))?;
        }
        Err("reported".into())
    }
}

impl blocking::Middleware for Reporting {
    fn around(&self, _: &RunInfo<'_>, _: blocking::Next<'_>) -> Result<Outcome, TaskError> {
        unreachable!("it surrounds no batch")
    }

    fn around_batch(&self, batch: &BatchInfo<'_>, next: blocking::BatchNext<'_>) -> Result<(), TaskError> {
        self.report(batch, next.run())
    }
}

impl r#async::Middleware for Reporting {
    async fn around(&self, _: &RunInfo<'_>, _: r#async::Next<'_>) -> Result<Outcome, TaskError> {
        unreachable!("it surrounds no batch")
    }

    async fn around_batch(&self, batch: &BatchInfo<'_>, next: r#async::BatchNext<'_>) -> Result<(), TaskError> {
        self.report(batch, next.run().await)
    }
}

#[test]
fn a_layer_sees_the_jobs_of_a_batch_and_all_its_errors_and_can_replace_that_of_the_call() {
    for site in sites() {
        let jobs = site.queue.enqueue_many((1..=4).map(Line)).unwrap();
        let (sender, reports) = channel();
        drain!(site, (), .concurrency(1).middleware(Reporting(sender)).register_batch::<Line>(Batch::up_to(3)));
        let own_error = format!("job {}: too long", jobs[1].id);
        assert_eq!(
            Vec::from_iter(reports.try_iter().map(|report| test_support::without_place(&report))),
            ["line 1 2 3: 503, false", &own_error, "line 4: panicked: a bug, true"]
        );
        assert_eq!(site.with_status(JobStatus::Completed), [jobs[0].id]);
        assert_eq!(site.job(jobs[2].id).note.as_deref(), Some("reported"));
    }
}
