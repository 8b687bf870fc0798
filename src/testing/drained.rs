//! The result of `drain`, `run_next` and `run_one`.

use crate::job::id::JobId;
use crate::job::journal::JournalEvent;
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
        /// As [`run`](Self::run).
        #[cfg_attr(docsrs, doc(cfg(feature = "testing")))]
        pub $($async)? fn drain(self) -> Result<$crate::testing::drained::Drained, $crate::error::Error> {
            self.run_until_drained($crate::worker::drain::Drain::default()) $($await)*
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
