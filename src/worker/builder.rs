//! The common parts of both worker builders: all settings, and the checks of `build`.

use std::hash::{BuildHasher, RandomState};

use crate::connection::database::Database;
use crate::error::Error;
use crate::handler::context::InstalledAt;
use crate::worker::Rules;
use crate::worker::kinds::Kinds;
use crate::worker::settings::{Config, worker_name};

/// The setters of a builder that has the fields `config: Config`, `database: Option<Database>` and `registry`.
///
/// There is one text for both front-ends, so they always have the same settings.
#[cfg(feature = "driver")]
#[rustfmt::skip] // The compiler quotes the first line of a method, with its comment, if an argument has the wrong type.
macro_rules! builder_setters {
    () => {
        /// The database whose queue this worker serves. Default: the one in `DATABASE_URL`.
        #[must_use]
        pub fn database( // With a pool of sqlx, pass `venturi_queue_sqlx::database(&pool)?`.
            mut self,
            database: $crate::connection::database::Database,
        ) -> Self {
            self.database = Some(database);
            self
        }

        /// How many jobs run at once. Default: half the machine's cores, at least 1 and at most 8.
        ///
        /// With 1, jobs run strictly one after the other. 0 counts as 1. `build` rejects more than 10,000.
        #[must_use]
        pub fn concurrency(mut self, concurrency: usize) -> Self {
            self.config.set_concurrency(concurrency);
            self
        }

        /// In a backlog, claims up to this many jobs before slots are free for them. Default: 0. More than 10,000 count as
        /// 10,000.
        ///
        /// A slot then starts its next job without waiting for the database, so short jobs run several times as fast. The
        /// worker takes only what its handlers get done in 50 ms, and gives the jobs back if they have to wait for 250 ms.
        /// So a generous number such as 1,000 does no harm.
        ///
        /// A kind with a rate, an order, a cap, reserved slots, batches or one attempt is never fetched ahead. After a crash,
        /// up to this many more jobs wait for their leases to end, and some of them run twice. `build` rejects it beside
        /// `shared_slots`.
        #[must_use]
        #[doc(alias = "prefetch")]
        pub fn fetch_ahead(mut self, jobs: usize) -> Self {
            self.config.set_fetch_ahead(jobs);
            self
        }

        /// Runs at most `max` jobs of this task at once, however its handler is registered. 0 counts as 1.
        ///
        /// Use it for a kind that needs a scarce resource. The limit holds for this worker alone. `build` rejects it for
        /// a task that is not registered, runs in batches, or has reserved slots.
        #[must_use]
        #[doc(alias = "limit")]
        pub fn cap<T: $crate::job::task::Task>(mut self, max: usize) -> Self {
            self.registry.kinds.set_share(T::KIND, $crate::worker::kinds::Share::AtMost(max));
            self
        }

        /// Keeps this many slots free for the jobs of this task, however its handler is registered. They can use the
        /// other slots, too.
        ///
        /// Use it for jobs that must not wait behind many others, such as receipts behind charges. `build` rejects it
        /// for a task that is not registered, runs in batches, or has a cap.
        #[must_use]
        pub fn reserve<T: $crate::job::task::Task>(mut self, slots: usize) -> Self {
            self.registry.kinds.set_share(T::KIND, $crate::worker::kinds::Share::AtLeast(slots));
            self
        }

        /// Shares these slots with other workers of this program. Default: the worker has slots of its own.
        ///
        /// Then [`concurrency`](Self::concurrency) is only a limit for this worker, and without it the worker may use
        /// all of them. See [`SharedSlots`](crate::SharedSlots).
        ///
        /// `build` rejects kinds with reserved slots, because another worker may take a shared slot at any time.
        #[must_use]
        pub fn shared_slots(mut self, slots: &$crate::worker::shared_slots::SharedSlots) -> Self {
            self.config.shared_slots = Some(slots.clone());
            self
        }

        /// The longest time between two polls of an idle queue. Default: 30 seconds; at least 1 ms.
        ///
        /// Usually a notification starts a job. If it gets lost, the job waits for the next poll.
        /// A worker that can't listen, as behind a pooler, polls at least once a second.
        #[must_use]
        #[doc(alias = "poll interval")]
        pub fn poll_max(mut self, poll_max: std::time::Duration) -> Self {
            self.config.set_poll_max(poll_max);
            self
        }

        /// How long a claim stays valid without being renewed, unless the task says otherwise. Default: 15 minutes.
        ///
        /// Values are clamped to 1 second … 365 days. `build` rejects less than 3 seconds if leases are renewed. After
        /// a crash, another worker runs the job again when the lease has expired. A worker that has just connected
        /// waits a third of its lease before it does this, but 10 to 40 seconds.
        #[must_use]
        pub fn lease(mut self, lease: std::time::Duration) -> Self {
            self.config.set_lease(lease);
            self
        }

        /// If set, the worker renews the claims of running jobs when a third of the lease has passed. Default: yes.
        ///
        /// Without renewal, a job that takes longer than its lease runs a second time on another worker, at the same
        /// time.
        #[must_use]
        pub fn renew_leases(mut self, renew: bool) -> Self {
            self.config.renew_leases = renew;
            self
        }

        /// How long running jobs have to wind down when the worker is told to stop. Default: 30
        /// seconds, and 20 with `recommended`.
        ///
        /// An async handler gets the same time after its job was cancelled, and is then dropped.
        /// With zero, handlers are stopped at once.
        #[must_use]
        pub fn shutdown_timeout(mut self, timeout: std::time::Duration) -> Self {
            self.config.set_shutdown_timeout(timeout);
            self
        }

        /// How much longer blocking handlers may take after `shutdown_timeout`, before the worker reports that it waits
        /// for a thread. Default: the worker's timeout, or zero if it has none.
        ///
        /// This only changes the report. The worker always waits for a started blocking handler, however long it takes.
        #[must_use]
        pub fn handler_grace(mut self, grace: std::time::Duration) -> Self {
            self.config.set_handler_grace(grace);
            self
        }

        /// How long a stopping worker waits for futures that were told to stop, and for the server to take its results.
        /// Default: 5 seconds.
        ///
        /// Without blocking handlers, a worker stops within `shutdown_timeout` and this time.
        #[must_use]
        pub fn abort_grace(mut self, grace: std::time::Duration) -> Self {
            self.config.set_abort_grace(grace);
            self
        }

        /// How long one run may take, unless the task says otherwise. Default: no limit. `build` rejects less than 1
        /// ms.
        #[must_use]
        pub fn timeout(mut self, timeout: Option<std::time::Duration>) -> Self {
            self.config.set_timeout(timeout);
            self
        }

        /// How strongly higher priorities are favoured. One of this many claims is reserved for lower priorities.
        /// Default: 4. If there are always enough jobs, the priorities then get 75, 18.75 and 6.25 percent.
        ///
        /// `None`, 0 and 1 mean strict priority. Then jobs of lower priorities may wait forever.
        #[must_use]
        pub fn priority_ratio(mut self, ratio: Option<u32>) -> Self {
            self.config.priority_ratio = ratio;
            self
        }

        /// How long failed jobs wait, unless the task says otherwise. Default: 500 ms growing to 2 minutes.
        #[must_use]
        pub fn backoff(mut self, backoff: $crate::job::backoff::Backoff) -> Self {
            self.config.backoff = backoff;
            self
        }

        /// The random part of a backoff. It keeps jobs that failed together from running again at the same time.
        /// Default: 0.5.
        ///
        /// Values are clamped to 0 … 1. `build` rejects NaN.
        #[must_use]
        pub fn jitter(mut self, fraction: f64) -> Self {
            self.config.set_jitter(fraction);
            self
        }

        /// After this many failures a job is dead, unless the task has its own `attempts`. Default: 20. `None` means never.
        ///
        /// With `Worker::recommended`, only failures in a row count.
        #[must_use]
        #[doc(alias = "max attempts")]
        pub fn backstop(mut self, failures: Option<u32>) -> Self {
            self.config.backstop = failures;
            self
        }

        /// Decides about a job whose handler panics. Default: it is retried like after any failure.
        #[must_use]
        pub fn panic_policy(mut self, policy: $crate::worker::settings::PanicPolicy) -> Self {
            self.config.panic_policy = policy;
            self
        }

        /// Decides about a job whose payload or carry can't be decoded. Default: it waits for a
        /// worker that can decode it, for up to three days.
        #[must_use]
        pub fn decode_policy(mut self, policy: $crate::worker::settings::DecodePolicy) -> Self {
            self.config.decode_policy = policy;
            self
        }

        /// Deletes completed jobs, with their payloads and journals, when this time has passed since their end.
        /// Default: they are kept. It applies to this worker's kinds and to their former names.
        ///
        /// The worker checks about once a minute, and deletes small batches beside its other work. Several workers
        /// share this. With zero, jobs are deleted about a minute after their end. To keep none at all, use
        /// [`discard_completed`](Self::discard_completed), which costs less.
        #[must_use]
        pub fn retain_completed(mut self, age: std::time::Duration) -> Self {
            self.config.retention = self.config.retention.completed(age);
            self
        }

        /// Does the same with cancelled jobs.
        #[must_use]
        pub fn retain_cancelled(mut self, age: std::time::Duration) -> Self {
            self.config.retention = self.config.retention.cancelled(age);
            self
        }

        /// Does the same with dead jobs. Leave enough time to inspect them and requeue them.
        #[must_use]
        pub fn retain_dead(mut self, age: std::time::Duration) -> Self {
            self.config.retention = self.config.retention.dead(age);
            self
        }

        /// Deletes a job when it completes, with its payload and journal, instead of keeping it as finished.
        /// Default: completed jobs are kept.
        ///
        /// Then nothing is left of the job. Dead and cancelled jobs are kept, and so are jobs that a handler completes
        /// in its own transaction.
        #[must_use]
        pub fn discard_completed(mut self) -> Self {
            self.config.discard_completed = true;
            self
        }

        /// Declares a schedule. Declare it on all workers of your program.
        ///
        /// The stored schedules follow the running code. When the last worker with the old code has
        /// stopped, a change applies, and a schedule that you have removed ends. A new name with
        /// the same kind, payload and times continues the old schedule. What an operator has
        /// changed stays until the code changes that part.
        ///
        /// `build` rejects a schedule whose task can't be stored, and two with the same name.
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        #[must_use]
        pub fn schedule( // Complete a `ScheduleBuilder` with `.of(task)`.
            mut self,
            schedule: $crate::features::registry::Schedule,
        ) -> Self {
            self.config.features.schedules.given.push(Ok(schedule));
            self
        }

        /// Enqueues `task` at the times of a cron expression, such as `"0 7 * * mon-fri"`. Register its handler, too.
        ///
        /// It is short for [`schedule`](Self::schedule) with [`Schedule::cron`](crate::Schedule::cron). The name
        /// identifies the schedule in the database. Times are in UTC; [`cron_in`](Self::cron_in)
        /// takes a time zone. `build` rejects an expression that is not valid, or misleading.
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        #[must_use]
        pub fn cron<'a, T: $crate::job::task::Task>( // With a zone, call `cron_in(name, expression, zone, task)`.
            self,
            name: &str,
            expression: &str,
            task: impl Into<$crate::job::submit::Submit<'a, T>>,
        ) -> Self {
            self.cron_in(name, expression, "UTC", task)
        }

        /// As [`cron`](Self::cron), with the times in a zone such as `"Europe/Berlin"`.
        ///
        /// `build` rejects a zone that does not exist. See [`zone`](crate::ScheduleBuilder::zone)
        /// for the nights in which the clocks change.
        #[cfg(feature = "schedules")]
        #[cfg_attr(docsrs, doc(cfg(feature = "schedules")))]
        #[must_use]
        pub fn cron_in<'a, T: $crate::job::task::Task>(
            mut self,
            name: &str,
            expression: &str,
            zone: &str,
            task: impl Into<$crate::job::submit::Submit<'a, T>>,
        ) -> Self {
            use $crate::features::registry::Schedule;

            let schedule = Schedule::cron(name, expression).and_then(|times| times.zone(zone)).map(|times| times.of(task));
            self.config.features.schedules.given.push(schedule.map_err(|error| error.to_string()));
            self
        }

        /// No call of this compiles. Without it, the compiler would not say that a feature is missing.
        #[cfg(not(feature = "schedules"))]
        #[doc(hidden)]
        #[must_use]
        pub fn cron(self, _name: &str, _expression: &str, _task: impl $crate::worker::builder::NeedsSchedules) -> Self {
            self
        }

        /// As `cron`.
        #[cfg(not(feature = "schedules"))]
        #[doc(hidden)]
        #[must_use]
        pub fn cron_in(self, _: &str, _: &str, _: &str, _task: impl $crate::worker::builder::NeedsSchedules) -> Self {
            self
        }

        /// Tells an [`Observer`](crate::Observer) what happens in this worker. Default: events only go to the log.
        ///
        /// There may be several observers. They are called in this order, on a thread named `venturi-observer`.
        #[must_use]
        pub fn observer(mut self, observer: impl $crate::events::observer::Observer) -> Self {
            self.config.observers.add(observer);
            self
        }

        /// The name of the worker in claimed rows and in the journal. Default: `host:pid`.
        ///
        /// A random suffix is always added, so two workers never have the same name. `build` rejects names of more than
        /// 200 bytes, and those with control characters.
        #[must_use]
        pub fn claimed_by(mut self, name: impl Into<String>) -> Self {
            self.config.claimed_by = Some(name.into());
            self
        }
    };
}
#[cfg(feature = "driver")]
pub(crate) use builder_setters;

/// No type has this trait.
#[cfg(all(feature = "driver", not(feature = "schedules")))]
#[expect(unnameable_types, reason = "it only carries a message")]
#[diagnostic::on_unimplemented(
    message = "`cron` needs the feature `schedules` of venturi",
    label = "add \"schedules\" to the features of venturi in Cargo.toml"
)]
pub trait NeedsSchedules {}

/// Checks the settings, and turns them into the engine's rules.
pub(crate) fn assemble(
    mut config: Config,
    database: Option<Database>,
    kinds: &Kinds,
) -> Result<(Rules, Database), Error> {
    config.validate()?;
    config.limit_to_shared_slots();
    config.features.check()?;
    let kinds = kinds.rules(&config)?;
    #[cfg(feature = "driver")]
    kinds.iter().try_for_each(|it| config.layers.coverage().check(it.kind, it.blocking, it.batch.is_some()))?;
    let database = database.map_or_else(Database::from_env, Ok)?;
    database.schema_name().check_chosen()?;
    database.check_tls()?;
    database.watched().check_tls()?;
    let (seed, host) = (random_seed(), whoami::hostname().unwrap_or_default());
    let worker = worker_name(config.claimed_by.as_deref(), &host, std::process::id(), seed);
    let rules = Rules {
        kinds,
        worker: worker.into(),
        channel: database.schema_name().as_str().to_owned(),
        listen: database.wants_to_listen(),
        seed,
        installed_at: InstalledAt::default(),
        config,
    };
    Ok((rules, database))
}

/// The standard library seeds its hash maps from the system. This is random enough for a suffix.
pub(crate) fn random_seed() -> u64 {
    RandomState::new().hash_one(std::process::id())
}
