//! A test that interrupts jobs at each step and commit.

use std::fmt;
use std::sync::Arc;

use futures_lite::future::block_on;

use super::across::Across;
use super::reuse::ReusedSchema;
use super::schema::TestSchema;
use super::statements;
use crate::connection::database::Database;
use crate::error::Error;
use crate::handler::outcome::TaskError;
use crate::job::crash::{Crashes, Point};
use crate::job::filter::JobFilter;
use crate::job::info::{JobInfo, JobStatus};
use crate::panic_boundary::GuardedFuture;

/// Many jobs and runs may come to the same point. Later visits seldom show anything new.
const VISITS: usize = 3;

/// A failure names so many dead jobs, the oldest first.
const MOST_DEAD_JOBS: usize = 10;

/// Plays a scenario once for each point at which a worker can die, to find effects that a handler repeats or loses.
///
/// The scenario enqueues jobs, runs workers on the given schema, and checks the effects. Its first
/// play records the points: before and after each step and commit, and before each result and
/// handover. Each further play gets the schema emptied and renamed, and one run is interrupted at
/// one point. Its handler unwinds, so open transactions roll back. The crash counts as a failure,
/// and the job runs again at once if it has an attempt left.
///
/// ```no_run
/// use std::sync::Arc;
/// use std::sync::atomic::{AtomicU32, Ordering};
///
/// use venturi::blocking::{Context, Handler, Queue, Steps, Worker};
/// use venturi::testing::CrashTest;
/// use venturi::{Outcome, TaskError};
/// # #[derive(serde::Serialize, serde::Deserialize, venturi::Task)]
/// # #[task(kind = "checkout")]
/// # struct Checkout;
///
/// impl Handler<Arc<AtomicU32>> for Checkout {
///     fn handle(&self, context: &mut Context<()>, charges: &Arc<AtomicU32>) -> Result<Outcome, TaskError> {
///         charges.fetch_add(1, Ordering::Relaxed); // a mistake: this belongs into a step
///         context.step("mail", || Ok(()))?;
///         Ok(Outcome::completed())
///     }
/// }
///
/// let failure = CrashTest::new()?.run(|schema| {
///     let charges = Arc::new(AtomicU32::new(0));
///     Queue::connect(&schema.database())?.enqueue(Checkout)?;
///     Worker::builder(charges.clone()).database(schema.database()).register::<Checkout>().build()?.drain()?;
///     assert_eq!(charges.load(Ordering::Relaxed), 1);
///     Ok(())
/// });
/// assert_eq!(failure.unwrap_err().point.unwrap(), r#"checkout: before the step "mail""#);
/// # Ok::<(), venturi::Error>(())
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct CrashTest {
    database: Database,
    has_atomic_steps: bool,
}

/// The points of a [`CrashTest`] that has passed.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct CrashReport {
    /// The points at which a run was interrupted. Only the first three visits to a point are.
    pub crashed: Vec<String>,
    /// Points of the first play that no run came to in their own play, because the scenario varies.
    pub not_reached: Vec<String>,
}

/// The first play of a [`CrashTest`] that has failed.
#[derive(Clone)]
#[non_exhaustive]
pub struct CrashFailure {
    /// Where a run was interrupted. `None` means that the scenario has failed without a crash.
    pub point: Option<String>,
    /// The error of the scenario, or the message of its panic. A line follows for each dead job, with its error.
    pub message: String,
}

impl CrashTest {
    /// Creates its schema in the database that the environment variable `DATABASE_URL` names.
    ///
    /// # Errors
    /// As [`Database::from_env`].
    pub fn new() -> Result<Self, Error> {
        Ok(Self::within(&Database::from_env()?))
    }

    /// Creates its schema in this database.
    pub fn within(database: &Database) -> Self {
        Self { database: database.clone(), has_atomic_steps: false }
    }

    /// Interrupts no run while the work of a `step` has begun and is not stored.
    ///
    /// A real crash there repeats the work, so the work needs an idempotency key. Leave the point out if your fake doesn't know such keys.
    pub fn atomic_steps(self) -> Self {
        Self { has_atomic_steps: true, ..self }
    }

    /// Makes each point a deployment: the `old` workers run up to it, and the `new` ones from there on.
    ///
    /// Each of the two takes the application's state, and returns a builder with the handlers of its version. Swap them to test
    /// a rollback. [`Across`] has an example.
    pub fn across<S, B>(
        self,
        old: impl Fn(S) -> B + Send + Sync + 'static,
        new: impl Fn(S) -> B + Send + Sync + 'static,
    ) -> Across<S, B> {
        Across::new(self, Box::new(old), Box::new(new))
    }

    /// Plays the scenario without a crash, and then once for each point.
    ///
    /// # Errors
    /// The first play in which the scenario returns an error or panics. Also when it runs no job, or when a schema can't be created.
    pub fn run(
        &self,
        mut scenario: impl FnMut(&TestSchema) -> Result<(), TaskError>,
    ) -> Result<CrashReport, CrashFailure> {
        block_on(self.run_async(async |schema| scenario(schema)))
    }

    /// As [`run`](Self::run), for an async scenario on any executor.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_async(
        &self,
        mut scenario: impl AsyncFnMut(&TestSchema) -> Result<(), TaskError>,
    ) -> Result<CrashReport, CrashFailure> {
        self.play_all(|crashes| crashes, &mut scenario).await
    }

    /// `prepare` completes the plan of each play.
    pub(super) async fn play_all(
        &self,
        prepare: fn(Crashes) -> Crashes,
        scenario: &mut impl AsyncFnMut(&TestSchema) -> Result<(), TaskError>,
    ) -> Result<CrashReport, CrashFailure> {
        let plan = |target: Option<&Point>| prepare(Crashes::at(target.cloned(), self.has_atomic_steps));
        let mut schema = ReusedSchema::within(&self.database);
        let points = Self::play(&mut schema, plan(None), scenario).await?;
        if points.is_empty() {
            let message = "the scenario has run no job; give its workers `schema.database()`".to_owned();
            return Err(CrashFailure { point: None, message });
        }
        let mut report = CrashReport::default();
        for point in points.iter().filter(|point| point.nth <= VISITS) {
            let has_crashed = Self::play(&mut schema, plan(Some(point)), scenario).await?.contains(point);
            if has_crashed { &mut report.crashed } else { &mut report.not_reached }.push(point.to_string());
        }
        Ok(report)
    }

    /// Returns the points that the runs have come to.
    async fn play(
        schema: &mut ReusedSchema,
        crashes: Crashes,
        scenario: &mut impl AsyncFnMut(&TestSchema) -> Result<(), TaskError>,
    ) -> Result<Vec<Point>, CrashFailure> {
        let crashes = Arc::new(crashes);
        let result = match schema.next() {
            Ok(mut database) => {
                database.crashes = Some(Arc::clone(&crashes));
                let schema = TestSchema::borrowing(database);
                let play = async { scenario(&schema).await.map_err(|error| error.to_string()) };
                let play = Box::pin(play);
                match GuardedFuture::new(|| play).await.and_then(|result| result) {
                    Ok(()) => Ok(()),
                    Err(message) => Err(message + &dead_jobs(&schema).await),
                }
            }
            Err(error) => Err(error.to_string()),
        };
        let passed = crashes.passed();
        let point = crashes.target().filter(|point| passed.contains(point)).map(Point::to_string);
        result.map(|()| passed).map_err(|message| CrashFailure { point, message })
    }
}

/// A line for each dead job, with its error. That is often why a scenario has failed, and the schema is dropped afterwards.
async fn dead_jobs(schema: &TestSchema) -> String {
    let dead = JobFilter::new().status(JobStatus::Dead).without_content();
    let dead = statements::jobs(&schema.database(), dead).await.unwrap_or_default();
    let describe = |job: &JobInfo| {
        let error = job.note.as_deref().unwrap_or("it has no error");
        format!("\njob {} ({}) is dead: {}", job.id, job.kind, error)
    };
    let mut lines: String = dead.iter().rev().take(MOST_DEAD_JOBS).map(describe).collect();
    if dead.len() > MOST_DEAD_JOBS {
        lines += &format!("\nand {} more are dead", dead.len() - MOST_DEAD_JOBS);
    }
    lines
}

impl fmt::Display for CrashFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.point {
            Some(point) => write!(f, "the scenario fails after a crash in {point}: {}", self.message),
            None => write!(f, "the scenario fails without a crash: {}", self.message),
        }
    }
}

/// As `Display`, because a test prints this.
impl fmt::Debug for CrashFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for CrashFailure {}
