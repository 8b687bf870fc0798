//! The result of `drain`, `run_next` and `run_one`.

use super::statements;
use crate::connection::database::Database;
use crate::error::{Error, ErrorKind};
use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
use crate::job::stats::KindStats;
use crate::queue::queries::stats::CountJobs;
use crate::queue::runner::Runner;
use crate::worker::drain::Ran;
use crate::worker::shutdown_report::ShutdownReport;

/// The runs of a worker that stopped by itself.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Drained {
    /// The runs whose results were stored, in that order. A job that was retried at once has several runs. A job that
    /// was recovered from another worker is listed only if it ran here.
    pub ran: Vec<Ran>,
    /// The report that `run` returns.
    pub report: ShutdownReport,
}

impl Drained {
    pub(crate) fn new(mut report: ShutdownReport) -> Self {
        Self { ran: std::mem::take(&mut report.ran), report }
    }

    /// How many runs ended like this.
    ///
    /// A job that failed twice and then completed counts twice as [`Retried`](JournalEvent::Retried) and once as
    /// [`Completed`](JournalEvent::Completed).
    #[must_use]
    pub fn count(&self, outcome: JournalEvent) -> usize {
        self.ran.iter().filter(|ran| ran.outcome == outcome).count()
    }

    /// How the runs of this job ended, in order.
    #[must_use]
    pub fn outcomes_of(&self, job: JobId) -> Vec<JournalEvent> {
        self.ran.iter().filter(|ran| ran.job == job).map(|ran| ran.outcome).collect()
    }

    /// The errors of this job's failed runs, in order.
    #[must_use]
    pub fn errors_of(&self, job: JobId) -> Vec<&str> {
        self.ran.iter().filter(|ran| ran.job == job).filter_map(|ran| ran.error.as_deref()).collect()
    }
}

/// Fails if a job of another kind is due. With many kinds, a forgotten handler is what a test has
/// to find.
pub(crate) async fn refuse_other_kinds(database: &Database, known: &[&str]) -> Result<(), Error> {
    let stats = statements::connect(database).await?.run(CountJobs).await?;
    let is_left =
        |(kind, jobs): &(String, KindStats)| jobs.ready > 0 && !jobs.paused && !known.contains(&kind.as_str());
    let left: Vec<String> = stats.kinds.into_iter().filter(is_left).map(|(kind, _)| kind).collect();
    if left.is_empty() || known.contains(&"*") {
        return Ok(());
    }
    let what = format!(
        "drain: jobs of the kinds {left:?} are due, but the worker has no handler for them; register one, or call \
         drain_leaving(&{left:?}) if the test expects that"
    );
    Err(Error::new(ErrorKind::Config, what))
}

/// The methods of a `Worker` that has the fields `rules` and `database` and a method `run`.
macro_rules! drain_methods {
    (threads) => {
        $crate::testing::drained::drain_methods! { [] [$crate::driver::block_on] [] }
    };
    (futures) => {
        $crate::testing::drained::drain_methods! { [async] [] [.await] }
    };
    ([$($async:tt)?] [$($block_on:tt)*] [$($await:tt)*]) => {
        /// Runs all due jobs, and those that they make due, and returns what ran. For tests.
        ///
        /// The worker obeys all its settings and all rules of retry, merging and recovery. It stops by itself when none
        /// of its kinds has a job that may start and none of its jobs is running. If another transaction has locked such
        /// a job, it waits for the end of that transaction. It also does so for a job whose signal has come, or whose
        /// children have ended.
        ///
        /// It doesn't run scheduled jobs. [`advance`](crate::testing::TestSchema::advance) makes them due. It doesn't
        /// run jobs of paused kinds, or jobs that other workers have claimed. If a job makes itself due at once, the
        /// call never returns.
        ///
        /// # Errors
        /// As [`run`](Self::run). [`ErrorKind::Config`](crate::ErrorKind::Config) when a due job is
        /// left that this worker has no handler for. If the test expects that, call
        /// [`drain_leaving`](Self::drain_leaving).
        #[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
        pub $($async)? fn drain(self) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            self.drain_leaving(&[]) $($await)*
        }

        /// As [`drain`](Self::drain), for a test that expects due jobs of these kinds to have no
        /// handler. `"*"` stands for all kinds.
        ///
        /// # Errors
        /// As [`drain`](Self::drain), for the jobs of other kinds.
        #[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
        pub $($async)? fn drain_leaving(self, kinds: &[&str]) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            let database = self.database.clone();
            let mut known: Vec<&str> = kinds.to_vec();
            for name in self.rules.kinds.iter().flat_map(|rule| rule.names()) {
                known.push(name);
            }
            let drained = self.run_until_drained($crate::worker::drain::Drain::default()) $($await)* ?;
            $($block_on)* ($crate::testing::drained::refuse_other_kinds(&database, &known)) $($await)* ?;
            Ok(drained)
        }

        /// Runs the job that a worker would claim next. It runs once, and no other job runs. For tests.
        ///
        /// Priority decides, then age or the round of lanes. The result is empty if no job may start. A job that has missed
        /// its latest start is cancelled instead.
        ///
        /// # Errors
        /// As [`run`](Self::run).
        #[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
        pub $($async)? fn run_next(self) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            self.run_until_drained($crate::worker::drain::Drain::next()) $($await)*
        }

        /// Runs this job once, and no other. For tests.
        ///
        /// The result is empty if the job is not due, or of a kind that is not registered. Don't enqueue jobs of its
        /// kinds meanwhile, because they could run instead.
        ///
        /// # Errors
        /// As [`run`](Self::run), and as `Queue::jobs`.
        #[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
        pub $($async)? fn run_one(self, id: $crate::job::id::JobId) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            let pending = $crate::testing::statements::jobs(&self.database, $crate::worker::drain::Drain::pending());
            let pending = $($block_on)* (pending) $($await)* ?;
            self.run_until_drained($crate::worker::drain::Drain::only(id, &pending)) $($await)*
        }

        /// As [`drain`](Self::drain), but it also ends at a shutdown.
        pub(crate) $($async)? fn drain_until(mut self, shutdown: $crate::handler::cancellation::CancellationToken) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            self.rules.config.set_drain($crate::worker::drain::Drain::default());
            self.run(shutdown) $($await)* .map($crate::testing::drained::Drained::new)
        }

        $($async)? fn run_until_drained(mut self, drain: $crate::worker::drain::Drain) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            self.rules.config.set_drain(drain);
            self.run($crate::handler::cancellation::CancellationToken::new()) $($await)* .map($crate::testing::drained::Drained::new)
        }
    };
}
pub(crate) use drain_methods;
