//! Both front-ends behind one face, so that the handler and the operator are written once.

use std::thread;
use std::time::Duration;

use futures_lite::future::block_on;
use postgres::NoTls;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smol::Timer;
use venturi::{Attempts, Context, FirstOf, JobInfo, Outcome, StepFailed, Submit, Task, TaskError, r#async, blocking};

use super::handler::{INBOX, Recorder, SERIES, State, handle, step_or_wait};
use super::history::Time;
use super::server::connect;
use super::task::{Carry, Job};
use crate::harness::text_only::TextOnly;

/// A queue, and a client for the transactions of the application.
pub(super) enum Queue {
    Threads(blocking::Queue, Box<postgres::Client>),
    Futures(r#async::Queue, Box<tokio_postgres::Client>),
}

/// Calls a method of either queue.
macro_rules! ask {
    ($queue:expr, $($call:tt)*) => {
        match &$queue {
            Queue::Threads(queue, _) => queue.$($call)*,
            Queue::Futures(queue, _) => futures_lite::future::block_on(queue.$($call)*),
        }
    };
}
pub(super) use ask;

impl<const KIND: usize, const NAMES: u8> blocking::Handler<State> for Job<KIND, NAMES> {
    fn handle(&self, context: &mut Run, state: &State) -> Tried<Outcome> {
        block_on(handle::<Threads>(KIND, &self.0, context, state))
    }
}

impl<const KIND: usize, const NAMES: u8> r#async::Handler<State> for Job<KIND, NAMES> {
    async fn handle(&self, context: &mut Run, state: &State) -> Tried<Outcome> {
        handle::<Futures>(KIND, &self.0, context, state).await
    }
}

/// Each error and each wait passes through anyhow.
pub(super) fn on_thread<const KIND: usize, const NAMES: u8>(
    job: Job<KIND, NAMES>,
    context: &mut Run,
    state: &State,
) -> anyhow::Result<Outcome> {
    Ok(blocking::Handler::handle(&job, context, state)?)
}

pub(super) async fn as_future<const KIND: usize, const NAMES: u8>(
    job: Job<KIND, NAMES>,
    context: &mut Run,
    state: &State,
) -> anyhow::Result<Outcome> {
    Ok(r#async::Handler::handle(&job, context, state).await?)
}

type Run = Context<Carry>;
type Tried<T> = Result<T, TaskError>;

pub(super) trait Value: Serialize + DeserializeOwned + Send + Sync {}
impl<T: Serialize + DeserializeOwned + Send + Sync> Value for T {}

/// The methods of `Steps` and `CompleteIn`. Those with a transaction execute `sql` in it, and commit unless told otherwise.
pub(super) trait Front {
    /// The step goes on for `time` after `work`.
    async fn step<T: Value>(run: &Run, name: &str, time: Duration, work: impl FnOnce() -> T + Send) -> Tried<T>;
    async fn step_with(
        run: &Run,
        name: &str,
        attempts: Attempts,
        hangs: bool,
        work: impl FnOnce() -> Tried<String> + Send,
    ) -> Tried<Result<String, StepFailed>>;
    async fn sleep_until(run: &Run, name: &str, time: Time) -> Tried<()>;
    async fn first_of<R: Send>(run: &Run, name: &str, waits: FirstOf<'_, R>) -> Tried<R>;
    async fn step_in<T: Value>(
        run: &Run,
        state: &State,
        name: &str,
        sql: &str,
        commits: bool,
        work: impl FnOnce() -> T + Send,
    ) -> Tried<T>;
    async fn sleep(run: &Run, name: &str, time: Duration) -> Tried<()>;
    async fn signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>>;
    async fn next_signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>>;
    async fn hear<T: Value>(run: &Run, name: &str, time: Duration, or_close: bool) -> Tried<Option<T>>;
    async fn changed(run: &Run, name: &str) -> Tried<bool>;
    async fn children<T: Task>(
        run: &Run,
        name: &str,
        tasks: Vec<Submit<'_, T>>,
        or_cancel: bool,
    ) -> Tried<Vec<JobInfo>>;
    /// A step whose work is this line.
    async fn nest(run: &Run, name: &str, line: usize, recorder: &Recorder<'_>) -> Tried<String>;
    async fn failing_step(run: &Run, name: &str, error: TaskError) -> Tried<()>;
    async fn complete_in(run: &mut Run, state: &State, sql: &str) -> Tried<()>;
}

/// Each other run uses an adapter, so that steps are stored in one way and read in the other.
fn is_text(run: &Run) -> bool {
    (run.job_id().get() + i64::from(run.run_count())) % 2 == 1
}

pub(super) struct Threads;

impl Front for Threads {
    async fn step<T: Value>(run: &Run, name: &str, time: Duration, work: impl FnOnce() -> T + Send) -> Tried<T> {
        blocking::Steps::step(run, name, || {
            let value = work();
            thread::sleep(time);
            Ok(value)
        })
    }

    async fn step_with(
        run: &Run,
        name: &str,
        attempts: Attempts,
        _: bool,
        work: impl FnOnce() -> Tried<String> + Send,
    ) -> Tried<Result<String, StepFailed>> {
        blocking::Steps::step_with(run, name, attempts, work)
    }

    async fn sleep_until(run: &Run, name: &str, time: Time) -> Tried<()> {
        blocking::Steps::sleep_until(run, name, time)
    }

    async fn first_of<R: Send>(run: &Run, name: &str, waits: FirstOf<'_, R>) -> Tried<R> {
        blocking::Steps::first_of(run, name, waits)
    }

    async fn step_in<T: Value>(
        run: &Run,
        state: &State,
        name: &str,
        sql: &str,
        commits: bool,
        work: impl FnOnce() -> T + Send,
    ) -> Tried<T> {
        let mut client = postgres::Client::connect(&state.dsn, NoTls)?;
        let mut transaction = client.transaction()?;
        let value = if is_text(run) {
            blocking::Steps::step_via(run, &mut TextOnly(&mut transaction), name, |it| {
                Ok(it.0.batch_execute(sql).map(|()| work())?)
            })?
        } else {
            blocking::Steps::step_in(run, &mut transaction, name, |it| Ok(it.batch_execute(sql).map(|()| work())?))?
        };
        if commits { transaction.commit() } else { transaction.rollback() }?;
        Ok(value)
    }

    async fn sleep(run: &Run, name: &str, time: Duration) -> Tried<()> {
        blocking::Steps::sleep(run, name, time)
    }

    async fn signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>> {
        blocking::Steps::signal(run, name, time)
    }

    async fn next_signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>> {
        blocking::Steps::next_signal(run, name, SERIES, time)
    }

    async fn hear<T: Value>(run: &Run, name: &str, time: Duration, or_close: bool) -> Tried<Option<T>> {
        use blocking::Steps;
        if or_close { run.next_signal_or_close(name, INBOX, time) } else { run.next_signal(name, INBOX, time) }
    }

    async fn changed(run: &Run, name: &str) -> Tried<bool> {
        blocking::Steps::changed(run, name)
    }

    async fn children<T: Task>(
        run: &Run,
        name: &str,
        tasks: Vec<Submit<'_, T>>,
        or_cancel: bool,
    ) -> Tried<Vec<JobInfo>> {
        use blocking::Steps;
        if or_cancel { run.children_or_cancel::<T, _>(name, tasks) } else { run.children::<T, _>(name, tasks) }
    }

    async fn nest(run: &Run, name: &str, line: usize, recorder: &Recorder<'_>) -> Tried<String> {
        blocking::Steps::step(run, name, || {
            recorder.enter(line, name);
            block_on(step_or_wait::<Self>(line, run, recorder))
        })
    }

    async fn failing_step(run: &Run, name: &str, error: TaskError) -> Tried<()> {
        blocking::Steps::step(run, name, || Err(error))
    }

    async fn complete_in(run: &mut Run, state: &State, sql: &str) -> Tried<()> {
        let mut client = postgres::Client::connect(&state.dsn, NoTls)?;
        let mut transaction = client.transaction()?;
        transaction.batch_execute(sql)?;
        if is_text(run) {
            blocking::CompleteIn::complete_via(run, &mut TextOnly(&mut transaction))?;
        } else {
            blocking::CompleteIn::complete_in(run, &mut transaction)?;
        }
        Ok(transaction.commit()?)
    }
}

pub(super) struct Futures;

impl Front for Futures {
    async fn step<T: Value>(run: &Run, name: &str, time: Duration, work: impl FnOnce() -> T + Send) -> Tried<T> {
        let work = || async {
            let value = work();
            if !time.is_zero() {
                Timer::after(time).await;
            }
            Ok(value)
        };
        r#async::Steps::step(run, name, work).await
    }

    async fn step_with(
        run: &Run,
        name: &str,
        attempts: Attempts,
        hangs: bool,
        work: impl FnOnce() -> Tried<String> + Send,
    ) -> Tried<Result<String, StepFailed>> {
        let attempt = || async {
            match work() {
                Err(error) if hangs && !error.is_permanent() => std::future::pending().await,
                result => result,
            }
        };
        r#async::Steps::step_with(run, name, attempts.timeout(Duration::from_millis(20)), attempt).await
    }

    async fn sleep_until(run: &Run, name: &str, time: Time) -> Tried<()> {
        r#async::Steps::sleep_until(run, name, time).await
    }

    async fn first_of<R: Send>(run: &Run, name: &str, waits: FirstOf<'_, R>) -> Tried<R> {
        r#async::Steps::first_of(run, name, waits).await
    }

    async fn step_in<T: Value>(
        run: &Run,
        state: &State,
        name: &str,
        sql: &str,
        commits: bool,
        work: impl FnOnce() -> T + Send,
    ) -> Tried<T> {
        let mut client = connect(&state.runtime, state.dsn.clone()).await?;
        let mut transaction = client.transaction().await?;
        let value = if is_text(run) {
            let session = &mut TextOnly(&mut transaction);
            r#async::Steps::step_via(run, session, name, async |it| {
                Ok(it.0.batch_execute(sql).await.map(|()| work())?)
            })
            .await?
        } else {
            let work = || async { Ok(transaction.batch_execute(sql).await.map(|()| work())?) };
            r#async::Steps::step_in(run, &transaction, name, work).await?
        };
        if commits { transaction.commit().await } else { transaction.rollback().await }?;
        Ok(value)
    }

    async fn sleep(run: &Run, name: &str, time: Duration) -> Tried<()> {
        r#async::Steps::sleep(run, name, time).await
    }

    async fn signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>> {
        r#async::Steps::signal(run, name, time).await
    }

    async fn next_signal<T: Value>(run: &Run, name: &str, time: Duration) -> Tried<Option<T>> {
        r#async::Steps::next_signal(run, name, SERIES, time).await
    }

    async fn hear<T: Value>(run: &Run, name: &str, time: Duration, or_close: bool) -> Tried<Option<T>> {
        use r#async::Steps;
        if or_close {
            run.next_signal_or_close(name, INBOX, time).await
        } else {
            run.next_signal(name, INBOX, time).await
        }
    }

    async fn changed(run: &Run, name: &str) -> Tried<bool> {
        r#async::Steps::changed(run, name).await
    }

    async fn children<T: Task>(
        run: &Run,
        name: &str,
        tasks: Vec<Submit<'_, T>>,
        or_cancel: bool,
    ) -> Tried<Vec<JobInfo>> {
        use r#async::Steps;
        if or_cancel {
            run.children_or_cancel::<T, _>(name, tasks).await
        } else {
            run.children::<T, _>(name, tasks).await
        }
    }

    async fn nest(run: &Run, name: &str, line: usize, recorder: &Recorder<'_>) -> Tried<String> {
        r#async::Steps::step(run, name, || {
            recorder.enter(line, name);
            step_or_wait::<Self>(line, run, recorder)
        })
        .await
    }

    async fn failing_step(run: &Run, name: &str, error: TaskError) -> Tried<()> {
        r#async::Steps::step(run, name, || async { Err(error) }).await
    }

    async fn complete_in(run: &mut Run, state: &State, sql: &str) -> Tried<()> {
        let mut client = connect(&state.runtime, state.dsn.clone()).await?;
        let mut transaction = client.transaction().await?;
        transaction.batch_execute(sql).await?;
        if is_text(run) {
            r#async::CompleteIn::complete_via(run, &mut TextOnly(&mut transaction)).await?;
        } else {
            r#async::CompleteIn::complete_in(run, &transaction).await?;
        }
        Ok(transaction.commit().await?)
    }
}
