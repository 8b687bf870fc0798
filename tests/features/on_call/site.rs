//! The service: its tasks, its queues and its workers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::blocking::{Handler, Steps};
use venturi::{CancellationToken, Context, DeadJob, JobId, Outcome, Submit, Task, TaskError, r#async, blocking};

use crate::features::site::{self, Running, work};

pub(super) const HOUR: Duration = Duration::from_secs(3_600);

/// Each job writes its text into its payload, its output, a step and its note.
#[derive(Clone, Serialize, Deserialize, Task)]
#[task(kind = "import", backoff = "1h", on_dead_or_cancelled = Apology)]
pub(super) struct Import {
    pub(super) text: String,
    pub(super) does: Does,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Does {
    Passes,
    Takes(Duration),
    Fails,
    Dies,
    CoolsDown,
    WaitsForSignal,
    /// It emits its text until it is cancelled.
    RunsUntilCancelled,
    /// It runs until the test lets it go.
    Hangs,
    /// Its children, each with its lane.
    Splits(Reports, Vec<(Option<String>, Import)>),
}

/// What a parent says about its progress.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Reports {
    Nothing,
    Itself(u64, u64),
    WithChildren(u64, u64),
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "apology")]
struct Apology(DeadJob<Import>);

type MayEnd = Arc<AtomicBool>;

impl Handler<MayEnd> for Import {
    fn handle(&self, context: &mut Context<()>, may_end: &MayEnd) -> Result<Outcome, TaskError> {
        context.step("read", || {
            context.emit(&self.text);
            Ok(self.text.clone())
        })?;
        match &self.does {
            Does::Passes => {}
            Does::Takes(time) => thread::sleep(*time),
            Does::Fails => return Err(format!("503 for {}", self.text).into()),
            Does::Dies => return Err(TaskError::permanent(format!("400 for {}", self.text))),
            Does::CoolsDown => context.cool_down_lane(HOUR),
            Does::WaitsForSignal => _ = context.signal::<String>("paid", HOUR)?,
            Does::RunsUntilCancelled => {
                while !context.token().wait_timeout(Duration::from_millis(20)) {
                    context.emit(&self.text);
                }
                return Err(self.text.as_str().into());
            }
            Does::Hangs => until("the test lets the job end", || may_end.load(Ordering::SeqCst)),
            Does::Splits(reports, children) => {
                match *reports {
                    Reports::Nothing => {}
                    Reports::Itself(done, total) => context.progress(done, total),
                    Reports::WithChildren(done, total) => context.progress_with_children(done, total),
                }
                let submit =
                    |(lane, child): &(Option<String>, Self)| lane.iter().fold(Submit::new(child.clone()), Submit::lane);
                context.children("parts", children.iter().map(submit))?;
                context.step("sum", || Ok(()))?;
            }
        }
        Ok(Outcome::completed())
    }
}

impl Handler<MayEnd> for Apology {
    fn handle(&self, context: &mut Context<()>, _: &MayEnd) -> Result<Outcome, TaskError> {
        context.emit(self.0.task()?.text);
        Ok(Outcome::completed())
    }
}

pub(super) fn import(text: &str, does: Does) -> Import {
    Import { text: text.to_owned(), does }
}

/// A parent whose children have no lanes.
pub(super) fn parent(text: &str, reports: Reports, children: impl IntoIterator<Item = Does>) -> Import {
    import(text, Does::Splits(reports, children.into_iter().map(|does| (None, import(text, does))).collect()))
}

#[derive(Default)]
pub(super) struct Service {
    pub(super) may_end: MayEnd,
}

pub(super) type Site = site::Site<Service>;

pub(super) fn on_both(test: impl Fn(&Site)) {
    site::on_both(test);
}

impl Site {
    /// Without a token, the worker drains the queue.
    fn worker(&self, slots: usize, lease: Option<Duration>) -> impl FnOnce(Option<CancellationToken>) + use<> {
        let database = self.schema.database();
        let may_end = Arc::clone(&self.may_end);
        let is_async = self.is_async();
        macro_rules! builder {
            ($front:ident, $register:ident) => {{
                let worker = $front::Worker::builder(may_end).database(database).concurrency(slots);
                lease
                    .into_iter()
                    .fold(worker, $front::WorkerBuilder::lease)
                    .$register::<Import>()
                    .$register::<Apology>()
            }};
        }
        move |stop| work!(is_async, stop, threads: builder!(blocking, register), futures: builder!(r#async, register_blocking))
    }

    pub(super) fn drain(&self) {
        self.worker(4, None)(None);
    }

    pub(super) fn start(&self, slots: usize) -> Running {
        self.start_with_lease(slots, None)
    }

    pub(super) fn start_with_lease(&self, slots: usize, lease: Option<Duration>) -> Running {
        let work = self.worker(slots, lease);
        Running::start(|stop| work(Some(stop)))
    }

    pub(super) fn enqueue(&self, lane: &str, import: Import) -> JobId {
        self.queue.enqueue(Submit::new(import).lane(lane)).unwrap().id
    }
}
