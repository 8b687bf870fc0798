//! The jobs that a handler leaves to the completion of its own.

use std::ops::Add;
use std::time::UNIX_EPOCH;

use serde_json::{Value, json};

use crate::error::{Error, ErrorKind};
use crate::job::submit::NewJob;

/// The most that a run may leave. One statement stores it, and the worker's other results wait for
/// that. Each key takes a lock, of which the whole server has about 6,400 by default.
const MOST: Weight = Weight { jobs: 10_000, keys: 500, bytes: 16_000_000 };

/// The most of one statement that settles several runs.
const MOST_TOGETHER: Weight = Weight { jobs: 1_000, keys: 100, bytes: 1_000_000 };

/// The tasks of one run, in their order. The function `read_next_jobs` decodes them.
#[derive(Clone, Debug, Default)]
pub(crate) struct NextJobs {
    tasks: Vec<Value>,
    weight: Weight,
}

/// What storing them costs.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Weight {
    jobs: usize,
    keys: usize,
    /// Of the payloads.
    bytes: usize,
}

impl NextJobs {
    /// `replaces` says that the task is known to have the default `merge`.
    pub(crate) fn push(&mut self, job: &NewJob, replaces: bool) -> Result<(), Error> {
        let keys = usize::from(job.dedup_key.is_some()) + usize::from(job.once.is_some());
        let weight = self.weight + Weight { jobs: 1, keys, bytes: job.size() };
        if !weight.is_within(MOST) {
            let Weight { jobs, keys, bytes } = MOST;
            let what = format!(
                "context.enqueue: a run may enqueue {jobs} tasks, with {keys} keys and {bytes} bytes of payloads; \
                 leave the rest to a next job, or use a queue's enqueue_many"
            );
            return Err(Error::new(ErrorKind::Config, what));
        }
        self.weight = weight;
        self.tasks.push(encode(job, replaces));
        Ok(())
    }

    pub(crate) fn tasks(&self) -> &[Value] {
        &self.tasks
    }

    pub(crate) fn weight(&self) -> Weight {
        self.weight
    }
}

impl Weight {
    /// True if the results of several runs may share a statement with so much.
    pub(crate) fn fits_statement(self) -> bool {
        self.is_within(MOST_TOGETHER)
    }

    fn is_within(self, most: Self) -> bool {
        self.jobs <= most.jobs && self.keys <= most.keys && self.bytes <= most.bytes
    }
}

impl Add for Weight {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { jobs: self.jobs + other.jobs, keys: self.keys + other.keys, bytes: self.bytes + other.bytes }
    }
}

fn encode(job: &NewJob, replaces: bool) -> Value {
    let decision = match &job.dedup_key {
        None if job.coalesces => "coalesce",
        None => "independent",
        Some(_) if replaces => "replace",
        // The server can't call a task's own `merge`. This decision loses no task.
        Some(_) => "auto",
    };
    let once = job.once.as_ref();
    json!({
        "kind": job.kind,
        "formerly": job.formerly,
        "payload": job.payload.get(),
        "priority": job.priority.code(),
        "delay": job.delay,
        "due_at": job.due_at.and_then(|at| u64::try_from(at.duration_since(UNIX_EPOCH).ok()?.as_micros()).ok()),
        "dedup_key": job.dedup_key,
        "decision": decision,
        "debounce_at_most": job.debounce_at_most,
        "once_key": once.map(|once| &once.key),
        "once_for": once.map(|once| once.period),
        "until_ended": once.is_some_and(|once| once.until_ended),
        "start_within": job.start_within,
        "lane": job.lane,
        "trace": job.trace,
    })
}
