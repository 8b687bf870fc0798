//! Steps that a job does once, and waits that take no thread.

use std::future::ready;
use std::time::{Duration, Instant, SystemTime};

use log::Level;
use postgres::Transaction;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::driver::block_on;
use crate::features::workflow::calls::changed::changed;
use crate::features::workflow::calls::children::{children, results};
use crate::features::workflow::calls::first_of::first_of;
use crate::features::workflow::calls::{in_transaction, signal_waits, steps, waits};
use crate::handler::context::Context;
use crate::handler::outcome::TaskError;
use crate::handler::sealed::Sealed;
use crate::handler::steps::Step;
use crate::handler::steps::attempts::{Attempts, StepFailed};
use crate::handler::steps::first_of::FirstOf;
use crate::handler::steps::waits::Timing;
use crate::job::ended::Attaches;
use crate::job::id::JobId;
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::panic_boundary::log_safely;

use super::session::{Session, borrow};

/// Steps that a job does once, however often it runs, and waits that take no thread.
///
/// Every [`Context`] implements this trait, and no other type can.
/// Bring it into scope to call its methods.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// use std::time::Duration;
///
/// use venturi::blocking::prelude::*;
///
/// #[derive(Serialize, Deserialize)]
/// struct Order {
///     id: i64,
/// }
/// # impl Task for Order { const KIND: &'static str = "order"; type Carry = (); }
/// # struct Shop;
/// # impl Shop {
/// #     fn charge(&self, _: i64, _: &str) -> Result<String, TaskError> { Ok(String::new()) }
/// #     fn ship(&self, _: i64, _: &str) -> Result<(), TaskError> { Ok(()) }
/// # }
///
/// fn fulfil(order: Order, context: &mut Context, shop: &Shop) -> Result<(), TaskError> {
///     let receipt = context.step("charge", || shop.charge(order.id, &context.idempotency_key()))?;
///     let day = Duration::from_secs(86_400);
///     let Some(true) = context.next_signal::<bool>("approval", "approved", day)? else {
///         return Err(TaskError::permanent("nobody has approved it"));
///     };
///     context.step("ship", || shop.ship(order.id, &receipt))?;
///     Ok(())
/// }
/// ```
///
/// # How it works
///
/// The result of a step is stored in the job's journal, under its name. If the job runs again, because its worker died or because it
/// waited, the handler begins again. Steps that have succeeded return their stored results, and are not repeated.
///
/// * **Code between steps runs each time.** It may do anything, such as read the clock. Only the names must stay the same.
/// * **A new version of the handler** continues the old jobs. Never rename a step that has an effect, because old jobs would repeat the effect.
///   Mark an added step or wait with [`changed`](Steps::changed). `docs/guides/change-a-workflow.md` has the rules.
/// * **A dead job** that is requeued continues at the step that failed. A completed one begins again.
/// * **A step that was running** when its worker died runs again. [`step_in`](Steps::step_in) prevents that for changes in the
///   database.
///
/// # When a run has to end
///
/// No step begins after a timeout, a lost claim or a cancel. Each new step needs a fresh confirmation of the claim from the database, and
/// waits while that can't be reached. At shutdown, running steps finish, and the job pauses before the next one. That is no failure, and
/// another worker resumes the job at once.
///
/// A rejected step returns an error. It ends the run, whatever the handler returns.
///
/// # Waiting
///
/// Waits such as [`sleep`](Steps::sleep) return an error when the job has to wait. Return it with `?`. The worker then
/// stores a pause instead of a failure, and the job has no slot, thread or connection until it continues. Changes to the carry are
/// dropped, because the handler begins again.
pub trait Steps: Sealed {
    /// Does `work` once, and returns its result. A later run of the job gets the stored result, and doesn't repeat the work.
    ///
    /// The result is stored as JSON, and has at most 1 MB. This run gets it read back from that JSON, as each replay does.
    ///
    /// # Errors
    /// The error of `work`. It is stored nowhere, so the next run tries the step again. This run may do so too, under the same name.
    ///
    /// There are errors of its own, too. The result can't be encoded, decoded or stored, the journal is full, or the name is that of a step that is running or stored.
    /// Or the run has to end: after a timeout, a lost claim or a cancel, or at shutdown. Then `work` does not begin. Return these errors like any other.
    #[rustfmt::skip] // The compiler quotes the type of `work`, with its comment, if it has another error.
    fn step<T>(
        &self,
        name: &str,
        work: impl FnOnce() -> Result<T, TaskError>, // For an error of anyhow or another type, call `try_step`.
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    /// As [`step`](Self::step), for work with another error type, such as a function that returns `anyhow::Result`.
    ///
    /// # Errors
    /// As [`step`](Self::step). An error is permanent if it is or contains a permanent [`TaskError`].
    fn try_step<T, E>(&self, name: &str, work: impl FnOnce() -> Result<T, E>) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>,
    {
        self.step(name, || work().map_err(Into::into))
    }

    /// As [`try_step`](Self::try_step), with attempts of its own. The inner error is the last one, and you can undo earlier steps then.
    ///
    /// A failed attempt is stored, and pauses the job until the next one. It is no failure of the job. A permanent error is the last one at
    /// once. An async attempt can have a [timeout](Attempts::timeout) of its own.
    ///
    /// An attempt that panics, exceeds the timeout of the kind or dies with its worker counts for the job instead. So does a retryable error after the run was told to end.
    ///
    /// Each replay gets the same [`StepFailed`]. A requeue gives the step new attempts, unless a later step or wait is stored.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep).
    fn step_with<T, E>(
        &self,
        name: &str,
        attempts: Attempts,
        work: impl FnOnce() -> Result<T, E>,
    ) -> Result<Result<T, StepFailed>, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>;

    /// Does `work` once, in your transaction, and stores its result there. So its changes happen exactly once.
    ///
    /// Commit the transaction before the next step. After a rollback, such as for a serialization failure, repeat the transaction with the same
    /// names. Or return an error, and the next run repeats it. A run fails if it goes on to another step after a rollback. It can't complete the
    /// job before the commit either.
    ///
    /// The step locks the job. If the transaction then pauses for one lease, the server ends it, so
    /// that a frozen worker can't keep the job.
    ///
    /// # Errors
    /// As [`step`](Self::step). After any error, roll back.
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if an argument has the wrong type.
    fn step_in<T>( // With sqlx, SeaORM or diesel, call `step_via`.
        &self,
        transaction: &mut Transaction<'_>,
        name: &str,
        work: impl FnOnce(&mut Transaction<'_>) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    /// As [`step_in`](Self::step_in), in the transaction of any [`Session`]. `work` gets the session.
    ///
    /// # Errors
    /// As [`step_in`](Self::step_in). If the session is in no transaction, the step fails permanently, before `work` begins.
    fn step_via<S: Session, T>(
        &self,
        session: &mut S,
        name: &str,
        work: impl FnOnce(&mut S) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    /// As [`step_via`](Self::step_via), for work with another error type, such as `anyhow::Error` or the error of your client.
    ///
    /// # Errors
    /// As [`step_via`](Self::step_via). An error is permanent if it is or contains a permanent [`TaskError`].
    fn try_step_via<S: Session, T, E>(
        &self,
        session: &mut S,
        name: &str,
        work: impl FnOnce(&mut S) -> Result<T, E>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>;

    /// Lets the job continue after this time. Meanwhile it takes no slot, thread or connection, and makes no runs.
    ///
    /// The first call ends the run with an error that you return with `?`, and stores when the sleep ends. Only `run_now` for this job ends it
    /// earlier.
    ///
    /// # Errors
    /// The end of this run, or the errors of [`step`](Self::step).
    fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError>;

    /// As [`sleep`](Self::sleep), until this time on the database's clock. If it was before this run, the job continues without a pause.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep).
    fn sleep_until(&self, name: &str, time: impl Into<SystemTime>) -> Result<(), TaskError>;

    /// Waits for the first of several signals, children and a deadline. The winner is stored, so each replay gets the same.
    /// The ends of children that have won are read again until a later step or wait is stored, as in [`children`](Self::children).
    ///
    /// If several are over when the job runs, the one wins that was over first. A signal that is sent after the deadline doesn't win.
    ///
    /// # Errors
    /// As [`signal`](Self::signal) and [`children`](Self::children). The job ends as dead if nothing could end the wait.
    fn first_of<R>(&self, name: &str, waits: FirstOf<'_, R>) -> Result<R, TaskError>;

    /// Waits for the signal with this name, which `signal` of a queue sends. `None` means that it has not come in this time.
    ///
    /// In new code, prefer [`next_signal`](Self::next_signal), with which a job can wait for the same name again.
    ///
    /// The first signal counts. It may be sent before the job waits for it, and even before the job starts. While the job waits, it takes no
    /// slot, thread or connection. The time begins when the job first waits. A signal after its end doesn't count.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep). [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value is no `T`, and no later one is.
    /// The next run then waits for another value, and this one stays for code that can read it. But a value that an earlier run has read is
    /// final: each run fails until the code can read it again.
    fn signal<T: DeserializeOwned>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError>;

    /// Waits for the next `signal` of a series, which `push_signal` of a queue sends. `None` means that none has come in this time.
    ///
    /// `name` names this wait, not the signal, so number it in a loop. The job gets each signal once, in the order in which they were sent. One
    /// that comes after the timeout stays for the next wait.
    ///
    /// This method is short for a [`first_of`](Self::first_of) with one signal and a timeout. A new version can replace either with the other.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep). [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value is no `T`. A pushed signal then keeps its
    /// position, so each run fails until the code can read it, or until `set_signal_aside` of a
    /// queue takes it out of the series.
    fn next_signal<T: DeserializeOwned>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError>;

    /// As [`next_signal`](Self::next_signal), but `None` also means that the series is closed. Make it the last wait for a signal.
    ///
    /// Each pushed signal is then either returned, even if it has come after the timeout, or its sender gets
    /// [`SignalOutcome::AlreadyFinished`](crate::SignalOutcome::AlreadyFinished). With a timeout of zero, it never pauses the job.
    ///
    /// # Errors
    /// As [`next_signal`](Self::next_signal).
    fn next_signal_or_close<T: DeserializeOwned>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError>;

    /// Marks a point at which a new version of the handler differs. It is `false` for a job that had passed this point under the old code.
    ///
    /// A job has passed it if it has stored a step, or has paused in a wait, that comes later in the handler. The answer is stored under the name,
    /// so each replay and each further call gets the same. `docs/guides/change-a-workflow.md` has examples.
    ///
    /// Call it outside of `join!` and `select!`, because their branches have no order in the journal. Once the handler has read its carry, the steps
    /// before the carry's last change count as earlier ones. So for a marker before those steps, call it before you read the carry.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep).
    fn changed(&self, name: &str) -> Result<bool, TaskError>;

    /// Enqueues these tasks as children of this job, once, and returns how they have ended, in the order of the tasks.
    ///
    /// While they run, the job has no slot. So one slot is enough for a job and its children. It continues when the last one has ended:
    /// completed, dead or cancelled. Their results are their attachments. Each replay gets the same result once a later step or wait
    /// is stored. Retention keeps the children while this job can continue, also after a requeue.
    ///
    /// A replay gets for each task the child that was enqueued with an equal task. If a task has
    /// none, the run fails and is retried. So make the list in a [`step`](Self::step) if it could
    /// change, for example if it comes from your database or has the time.
    ///
    /// If this job is cancelled, its children are cancelled, too. Dedup keys and once keys of the tasks don't count, because each task is a
    /// child of its own. A step has at most 10,000 children, with 8 MB of payloads.
    ///
    /// # Errors
    /// As [`sleep`](Self::sleep), and the errors of `enqueue_many` for a task that can't be stored. A run that has to end enqueues no children.
    fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>;

    /// As [`children`](Self::children), but it returns their results, in the type that their task names.
    ///
    /// # Errors
    /// As [`children`](Self::children). If a child is dead or cancelled, the error is permanent, and names the child and its error. To go on
    /// without such children, call [`children`](Self::children) and [`JobInfo::result`]. If a
    /// result can't be decoded, the job waits for a worker that can decode it.
    fn child_results<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<T::Attachment>, TaskError>
    where
        T: Attaches,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        results::<T>(name, &self.children::<T, I>(name, tasks)?)
    }

    /// As [`children`](Self::children), but when one of them is dead, the others are cancelled.
    ///
    /// Running ones are asked to end. The job continues when all have ended.
    ///
    /// # Errors
    /// As [`children`](Self::children).
    fn children_or_cancel<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>;
}

impl<C> Steps for Context<C> {
    fn step<T>(&self, name: &str, work: impl FnOnce() -> Result<T, TaskError>) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
    {
        run_step(&self.steps_for(name)?.begin_step(name)?, Box::new(work))
    }

    fn step_with<T, E>(
        &self,
        name: &str,
        attempts: Attempts,
        work: impl FnOnce() -> Result<T, E>,
    ) -> Result<Result<T, StepFailed>, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>,
    {
        block_on(steps::step_with(&self.steps_for(name)?.begin_wait(name)?, attempts, || {
            ready(warn_if_late(self.job_id(), name, attempts.timeout, work).map_err(Into::into))
        }))
    }

    fn step_in<T>(
        &self,
        transaction: &mut Transaction<'_>,
        name: &str,
        work: impl FnOnce(&mut Transaction<'_>) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
    {
        step_over(self, "step_in", transaction, name, work)
    }

    fn step_via<S: Session, T>(
        &self,
        session: &mut S,
        name: &str,
        work: impl FnOnce(&mut S) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
    {
        step_over(self, "step_via", session, name, work)
    }

    fn try_step_via<S: Session, T, E>(
        &self,
        session: &mut S,
        name: &str,
        work: impl FnOnce(&mut S) -> Result<T, E>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>,
    {
        step_over(self, "try_step_via", session, name, work)
    }

    fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError> {
        block_on(waits::until(&self.steps_for(name)?.begin_wait(name)?, Timing::After(time)))
    }

    fn sleep_until(&self, name: &str, time: impl Into<SystemTime>) -> Result<(), TaskError> {
        block_on(waits::until(&self.steps_for(name)?.begin_wait(name)?, Timing::At(time.into())))
    }

    fn first_of<R>(&self, name: &str, waits: FirstOf<'_, R>) -> Result<R, TaskError> {
        block_on(first_of(&self.steps_for(name)?.begin_wait(name)?, waits))
    }

    fn signal<T: DeserializeOwned>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError> {
        block_on(signal_waits::signal(&self.steps_for(name)?.begin_wait(name)?, timeout))
    }

    fn next_signal<T: DeserializeOwned>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError> {
        block_on(signal_waits::next_signal(&self.steps_for(name)?.begin_wait(name)?, signal, timeout))
    }

    fn next_signal_or_close<T: DeserializeOwned>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError> {
        block_on(signal_waits::next_signal_or_close(&self.steps_for(name)?.begin_wait(name)?, signal, timeout))
    }

    fn changed(&self, name: &str) -> Result<bool, TaskError> {
        block_on(changed(&self.steps_for(name)?.begin_marker(name)?, name, self.may_have_skipped()))
    }

    fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        block_on(children(&self.steps_for(name)?.begin_wait(name)?, tasks, false))
    }

    fn children_or_cancel<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        block_on(children(&self.steps_for(name)?.begin_wait(name)?, tasks, true))
    }
}

/// `method` is the one that the handler has called, for error messages.
fn step_over<C, S: Session, T, E>(
    context: &Context<C>,
    method: &'static str,
    session: &mut S,
    name: &str,
    work: impl FnOnce(&mut S) -> Result<T, E>,
) -> Result<T, TaskError>
where
    T: Serialize + DeserializeOwned,
    E: Into<TaskError>,
{
    let step = context.begin_step_in_transaction(name)?;
    let mut session = borrow(session, context.texts());
    let call = || {
        if let Some(result) = block_on(in_transaction::result(&step, &mut session))? {
            return Ok(result);
        }
        let done = block_on(in_transaction::work(&step, || ready(work(session.client.0).map_err(Into::into))))?;
        block_on(in_transaction::store(&step, method, done, context.flush_output(), &mut session))
    };
    step.returns(call())
}

/// A thread can't be stopped. So the result of a late attempt counts, because discarding it would only repeat the work.
#[expect(clippy::disallowed_methods, reason = "only a warning depends on it")]
fn warn_if_late<R>(job: JobId, step: &str, timeout: Option<Duration>, work: impl FnOnce() -> R) -> R {
    let Some(timeout) = timeout else { return work() };
    let began = Instant::now();
    let result = work();
    let took = began.elapsed();
    if took > timeout {
        log_safely(
            Level::Warn,
            format_args!(
                "job {job}: the step {step:?} took {took:.1?}, and its timeout of {timeout:?} can't stop a thread; give the \
                 timeout to the client that the step calls"
            ),
        );
    }
    result
}

/// The work is boxed, so that all steps with one type of result share this code.
fn run_step<T>(step: &Step, work: Box<dyn FnOnce() -> Result<T, TaskError> + '_>) -> Result<T, TaskError>
where
    T: Serialize + DeserializeOwned,
{
    step.returns(block_on(steps::step(step, || ready(work()))))
}
