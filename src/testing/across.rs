//! A crash test that also changes the version of the handlers.

use std::fmt;
use std::sync::Arc;

use futures_lite::future::block_on;

use super::crash::{CrashFailure, CrashReport, CrashTest};
use super::drained::Drained;
use super::schema::TestSchema;
use crate::connection::database::Database;
use crate::error::Error;
use crate::handler::cancellation::CancellationToken;
use crate::handler::outcome::TaskError;
use crate::job::crash::{Crashes, Switch};
use crate::job::filter::JobFilter;
use crate::job::info::JobStatus;
use crate::panic_boundary::GuardedFuture;
use crate::testing::statements::jobs;

/// Makes the builder of a worker from the application's state.
type Version<S, B> = Box<dyn Fn(S) -> B + Send + Sync>;

/// Plays a scenario once for each step and wait at which a deployment can meet a job. [`CrashTest::across`] makes one.
///
/// A play fails if the scenario does. It also fails if the new version can't decode a stored payload, result or signal, or completes a job
/// without asking for one of its stored steps or waits. That is how a renamed step shows, whose effect would happen twice. So the scenario
/// has to run each workflow to its end.
///
/// ```no_run
/// use std::time::Duration;
///
/// use venturi::blocking::{Context, Handler, Queue, Steps, Worker};
/// use venturi::testing::CrashTest;
/// use venturi::{Outcome, TaskError};
/// # use serde::{Deserialize, Serialize};
///
/// const DAY: Duration = Duration::from_secs(86_400);
///
/// #[derive(Serialize, Deserialize, venturi::Task)]
/// #[task(kind = "checkout")]
/// struct Old;
///
/// #[derive(Serialize, Deserialize, venturi::Task)]
/// #[task(kind = "checkout")]
/// struct New;
///
/// impl Handler<()> for Old {
///     fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
///         context.step("charge", || Ok(()))?;
///         context.sleep("delivery", DAY)?;
///         Ok(Outcome::completed())
///     }
/// }
///
/// impl Handler<()> for New {
///     fn handle(&self, context: &mut Context<()>, _: &()) -> Result<Outcome, TaskError> {
///         context.step("charge card", || Ok(()))?; // a mistake: old jobs charge again
///         context.sleep("delivery", DAY)?;
///         Ok(Outcome::completed())
///     }
/// }
///
/// let old = |state| Worker::builder(state).register::<Old>();
/// let new = |state| Worker::builder(state).register::<New>();
/// let failure = CrashTest::new()?.across(old, new).run(|schema, workers| {
///     Queue::connect(&schema.database())?.enqueue(Old)?;
///     workers.drain(())?;
///     schema.advance(DAY)?;
///     workers.drain(())?;
///     Ok(())
/// });
/// assert!(failure.unwrap_err().message.contains(r#"never asks for the stored step "charge""#));
/// # Ok::<(), venturi::Error>(())
/// ```
#[must_use]
pub struct Across<S, B> {
    test: CrashTest,
    versions: Arc<[Version<S, B>; 2]>,
    removed: Vec<String>,
}

/// The workers of one play of [`Across`]. They have the old version until the play's point, and then the new one.
pub struct Deployment<S, B> {
    database: Database,
    versions: Arc<[Version<S, B>; 2]>,
}

impl<S, B> Across<S, B> {
    pub(super) fn new(test: CrashTest, old: Version<S, B>, new: Version<S, B>) -> Self {
        Self { test, versions: Arc::new([old, new]), removed: Vec::new() }
    }

    /// Says that the new version no longer has this step or wait, on purpose.
    pub fn removed(mut self, step: impl Into<String>) -> Self {
        self.removed.push(step.into());
        self
    }

    /// Plays the scenario with the old version alone, and then once for each point. It runs its jobs with [`Deployment::drain`].
    ///
    /// # Errors
    /// As [`CrashTest::run`], and the first play in which the new version has one of the faults above.
    pub fn run(
        &self,
        mut scenario: impl FnMut(&TestSchema, &Deployment<S, B>) -> Result<(), TaskError>,
    ) -> Result<CrashReport, CrashFailure> {
        block_on(self.run_async(async |schema, workers| scenario(schema, workers)))
    }

    /// As [`run`](Self::run), for an async scenario on any executor.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_async(
        &self,
        mut scenario: impl AsyncFnMut(&TestSchema, &Deployment<S, B>) -> Result<(), TaskError>,
    ) -> Result<CrashReport, CrashFailure> {
        let mut play = async |schema: &TestSchema| {
            let workers = Deployment { database: schema.database(), versions: Arc::clone(&self.versions) };
            let played = Box::pin(scenario(schema, &workers));
            let played = GuardedFuture::new(|| played).await;
            // A failed assertion of the scenario is often only the effect of such a fault.
            if let Some(fault) = workers.switch().and_then(|switch| switch.fault(&self.removed)) {
                return Err(fault.into());
            }
            played??;
            check_none_waits(&workers.database).await
        };
        self.test.play_all(Crashes::across_versions, &mut play).await
    }
}

/// Only the end of a job shows which of its steps the new version never asks for.
async fn check_none_waits(database: &Database) -> Result<(), TaskError> {
    let pending = jobs(database, JobFilter::new().status(JobStatus::Pending).without_content()).await?;
    let Some(job) = pending.iter().find(|job| job.waits().next().is_some()) else { return Ok(()) };
    let note = job.note.as_deref().unwrap_or_default();
    Err(format!("job {} of {} has not ended ({note}); let the scenario run each workflow to its end", job.id, job.kind)
        .into())
}

impl<S, B> Deployment<S, B> {
    fn switch(&self) -> Option<&Switch> {
        self.database.crashes.as_ref()?.switch()
    }

    /// The builder of the version that is deployed now, and the token that stops its worker at the play's point.
    fn deployed(&self, state: S) -> (B, CancellationToken) {
        let [old, new] = &*self.versions;
        let shutdown = CancellationToken::new();
        let Some(switch) = self.switch().filter(|switch| !switch.is_done()) else { return (new(state), shutdown) };
        let stops = shutdown.clone();
        switch.on_switch(move || stops.cancel());
        (old(state), shutdown)
    }
}

#[cfg(feature = "blocking")]
impl<S: Clone + Send + Sync + 'static> Deployment<S, crate::blocking::WorkerBuilder<S>> {
    /// Runs all due jobs, as [`Worker::drain`](crate::blocking::Worker::drain) does. At the play's point, the new worker takes over.
    ///
    /// # Errors
    /// As [`build`](crate::blocking::WorkerBuilder::build) and `drain`.
    pub fn drain(&self, state: S) -> Result<Drained, Error> {
        let mut earlier = Vec::new();
        loop {
            let (builder, shutdown) = self.deployed(state.clone());
            let mut drained = builder.database(self.database.clone()).build()?.drain_until(shutdown.clone())?;
            earlier.append(&mut drained.ran);
            if !shutdown.is_cancelled() {
                return Ok(Drained { ran: earlier, ..drained });
            }
        }
    }
}

#[cfg(feature = "async")]
impl<S: Clone + Send + Sync + 'static> Deployment<S, crate::r#async::WorkerBuilder<S>> {
    /// Runs all due jobs, as [`Worker::drain`](crate::async::Worker::drain) does. At the play's point, the new worker takes over.
    ///
    /// # Errors
    /// As [`build`](crate::async::WorkerBuilder::build) and `drain`.
    pub async fn drain(&self, state: S) -> Result<Drained, Error> {
        let mut earlier = Vec::new();
        loop {
            let (builder, shutdown) = self.deployed(state.clone());
            let mut drained = builder.database(self.database.clone()).build()?.drain_until(shutdown.clone()).await?;
            earlier.append(&mut drained.ran);
            if !shutdown.is_cancelled() {
                return Ok(Drained { ran: earlier, ..drained });
            }
        }
    }
}

impl<S, B> fmt::Debug for Across<S, B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Across").field("test", &self.test).field("removed", &self.removed).finish_non_exhaustive()
    }
}

impl<S, B> fmt::Debug for Deployment<S, B> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Deployment").field("database", &self.database).finish_non_exhaustive()
    }
}
