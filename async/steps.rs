//! Steps that a job does once, and waits that take no slot.

use std::pin::Pin;
use std::time::{Duration, SystemTime};

use async_io::Timer;
use futures_lite::future::or;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio_postgres::Transaction;

use crate::features::workflow::attempts::{Attempts, StepFailed};
use crate::features::workflow::calls::changed::changed;
use crate::features::workflow::calls::children::children;
use crate::features::workflow::calls::first_of::first_of;
use crate::features::workflow::calls::turns::attend;
use crate::features::workflow::calls::{in_transaction, signal_waits, steps, unimplemented, waits};
use crate::features::workflow::steps::first_of::FirstOf;
use crate::features::workflow::steps::waits::Timing;
use crate::handler::context::Context;
use crate::handler::outcome::TaskError;
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;

use super::session::{InTransaction, Session, StepWork, borrow};

/// With `impl Future`, the compiler can't prove that a handler is `Send` whose session has a lifetime.
type Boxed<'a, T> = Pin<Box<dyn Future<Output = Result<T, TaskError>> + Send + 'a>>;

/// Steps that a job does once, however often it runs, and waits that take no slot.
///
/// Every [`Context`] implements this trait. Bring it into scope to call its methods. Steps and waits may run side by side,
/// in `join!` or `select!`. A wait returns only when no step is running.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use venturi::{Outcome, Task, TaskError};
/// use std::time::Duration;
///
/// use venturi::r#async::{Context, Handler, Steps};
///
/// #[derive(Serialize, Deserialize)]
/// struct Order {
///     id: i64,
/// }
/// # impl Task for Order { const KIND: &'static str = "order"; type Carry = (); }
/// # struct Shop;
/// # impl Shop {
/// #     async fn charge(&self, _: i64) -> Result<String, TaskError> { Ok(String::new()) }
/// #     async fn ship(&self, _: i64, _: &str) -> Result<(), TaskError> { Ok(()) }
/// # }
///
/// impl Handler<Shop> for Order {
///     async fn handle(&self, context: &mut Context<()>, shop: &Shop) -> Result<Outcome, TaskError> {
///         let receipt = context.step("charge", || shop.charge(self.id)).await?;
///         let day = Duration::from_secs(86_400);
///         let Some(true) = context.signal::<bool>("approved", day).await? else {
///             return Err(TaskError::permanent("nobody has approved it"));
///         };
///         context.step("ship", || shop.ship(self.id, &receipt)).await?;
///         Ok(Outcome::completed())
///     }
/// }
/// ```
#[doc = include_str!("../src/driver/steps.md")]
pub trait Steps {
    #[doc = include_str!("../src/driver/step_method.md")]
    ///
    /// # Cancellation
    /// If the future is dropped, the step may or may not be stored. The next run finds out.
    fn step<T, F>(
        &self,
        name: &str,
        work: impl FnOnce() -> F + Send,
    ) -> impl Future<Output = Result<T, TaskError>> + Send
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        F: Future<Output = Result<T, TaskError>> + Send;

    #[doc = include_str!("../src/driver/try_step_method.md")]
    fn try_step<T, E, F>(
        &self,
        name: &str,
        work: impl FnOnce() -> F + Send,
    ) -> impl Future<Output = Result<T, TaskError>> + Send
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        E: Into<TaskError>,
        F: Future<Output = Result<T, E>> + Send,
    {
        self.step(name, || with_task_error(work()))
    }

    #[doc = include_str!("../src/driver/step_with_method.md")]
    fn step_with<T, E, F>(
        &self,
        name: &str,
        attempts: Attempts,
        work: impl FnOnce() -> F + Send,
    ) -> impl Future<Output = Result<Result<T, StepFailed>, TaskError>> + Send
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        E: Into<TaskError>,
        F: Future<Output = Result<T, E>> + Send,
    {
        async move { unimplemented("step_with", (name, attempts, work)) }
    }

    #[doc = include_str!("../src/driver/step_in_method.md")]
    fn step_in<T, F>(
        &self,
        transaction: &Transaction<'_>,
        name: &str,
        work: impl FnOnce() -> F + Send,
    ) -> impl Future<Output = Result<T, TaskError>> + Send
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        F: Future<Output = Result<T, TaskError>> + Send;

    #[doc = include_str!("../src/driver/step_via_method.md")]
    fn step_via<'a, S, T, W>(&'a self, session: &'a mut S, name: &'a str, work: W) -> Boxed<'a, T>
    where
        S: Session,
        T: Serialize + DeserializeOwned + Send + Sync + 'a,
        W: for<'s> AsyncFnOnce(&'s mut S) -> Result<T, TaskError>
            + for<'s> StepWork<&'s mut S, Result<T, TaskError>, Future: Send>
            + Send
            + 'a,
    {
        Box::pin(async move { unimplemented("step_via", (session, name, work)) })
    }

    #[doc = include_str!("../src/driver/sleep_method.md")]
    fn sleep(&self, name: &str, time: Duration) -> impl Future<Output = Result<(), TaskError>> + Send;

    #[doc = include_str!("../src/driver/sleep_until_method.md")]
    fn sleep_until(
        &self,
        name: &str,
        time: impl Into<SystemTime> + Send,
    ) -> impl Future<Output = Result<(), TaskError>> + Send {
        async move { unimplemented("sleep_until", (name, time)) }
    }

    #[doc = include_str!("../src/driver/first_of_method.md")]
    fn first_of<R: Send>(
        &self,
        name: &str,
        waits: FirstOf<'_, R>,
    ) -> impl Future<Output = Result<R, TaskError>> + Send {
        async move { unimplemented("first_of", (name, waits)) }
    }

    #[doc = include_str!("../src/driver/signal_method.md")]
    fn signal<T: DeserializeOwned + Send>(
        &self,
        name: &str,
        timeout: Duration,
    ) -> impl Future<Output = Result<Option<T>, TaskError>> + Send;

    #[doc = include_str!("../src/driver/next_signal_method.md")]
    fn next_signal<T: DeserializeOwned + Send>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> impl Future<Output = Result<Option<T>, TaskError>> + Send {
        async move { unimplemented("next_signal", (name, signal, timeout)) }
    }

    #[doc = include_str!("../src/driver/changed_method.md")]
    fn changed(&self, name: &str) -> impl Future<Output = Result<bool, TaskError>> + Send {
        async move { unimplemented("changed", name) }
    }

    #[doc = include_str!("../src/driver/children_method.md")]
    fn children<'a, T, I>(&self, name: &str, tasks: I) -> impl Future<Output = Result<Vec<JobInfo>, TaskError>> + Send
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send;

    #[doc = include_str!("../src/driver/children_or_cancel_method.md")]
    fn children_or_cancel<'a, T, I>(
        &self,
        name: &str,
        tasks: I,
    ) -> impl Future<Output = Result<Vec<JobInfo>, TaskError>> + Send
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send;
}

impl<C: Send + Sync> Steps for Context<C> {
    async fn step<T, F>(&self, name: &str, work: impl FnOnce() -> F + Send) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        F: Future<Output = Result<T, TaskError>> + Send,
    {
        let step = self.steps_for(name)?.begin_step(name)?.join_as_step();
        attend(&step, steps::step(&step, work)).await
    }

    async fn step_with<T, E, F>(
        &self,
        name: &str,
        attempts: Attempts,
        work: impl FnOnce() -> F + Send,
    ) -> Result<Result<T, StepFailed>, TaskError>
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        E: Into<TaskError>,
        F: Future<Output = Result<T, E>> + Send,
    {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, steps::step_with(&step, attempts, || within(attempts.timeout, with_task_error(work())))).await
    }

    async fn step_in<T, F>(
        &self,
        transaction: &Transaction<'_>,
        name: &str,
        work: impl FnOnce() -> F + Send,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned + Send + Sync,
        F: Future<Output = Result<T, TaskError>> + Send,
    {
        self.step_via(&mut InTransaction(transaction), name, async move |_| work().await).await
    }

    fn step_via<'a, S, T, W>(&'a self, session: &'a mut S, name: &'a str, work: W) -> Boxed<'a, T>
    where
        S: Session,
        T: Serialize + DeserializeOwned + Send + Sync + 'a,
        W: for<'s> AsyncFnOnce(&'s mut S) -> Result<T, TaskError>
            + for<'s> StepWork<&'s mut S, Result<T, TaskError>, Future: Send>
            + Send
            + 'a,
    {
        Box::pin(async move {
            let (step, mut session) =
                (self.begin_step_in_transaction(name)?.join_as_step(), borrow(session, self.texts()));
            let call = async {
                if let Some(result) = in_transaction::result(&step, &mut session).await? {
                    return Ok(result);
                }
                let done = in_transaction::work(&step, || start(work, &mut *session.client.0)).await?;
                in_transaction::store(&step, done, &mut session).await
            };
            attend(&step, call).await
        })
    }

    async fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError> {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, waits::until(&step, Timing::After(time))).await
    }

    async fn sleep_until(&self, name: &str, time: impl Into<SystemTime> + Send) -> Result<(), TaskError> {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, waits::until(&step, Timing::At(time.into()))).await
    }

    async fn first_of<R: Send>(&self, name: &str, waits: FirstOf<'_, R>) -> Result<R, TaskError> {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, first_of(&step, waits)).await
    }

    async fn signal<T: DeserializeOwned + Send>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError> {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, signal_waits::signal(&step, timeout)).await
    }

    async fn next_signal<T: DeserializeOwned + Send>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError> {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, signal_waits::next_signal(&step, signal, timeout)).await
    }

    async fn changed(&self, name: &str) -> Result<bool, TaskError> {
        let step = self.steps_for(name)?.begin_marker(name)?.join_as_step();
        attend(&step, changed(&step, name)).await
    }

    async fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send,
    {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, children(&step, tasks, false)).await
    }

    async fn children_or_cancel<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send,
    {
        let step = self.steps_for(name)?.begin_wait(name)?.join_as_wait();
        attend(&step, children(&step, tasks, true)).await
    }
}

async fn with_task_error<T, E: Into<TaskError>>(work: impl Future<Output = Result<T, E>>) -> Result<T, TaskError> {
    work.await.map_err(Into::into)
}

async fn within<T>(
    timeout: Option<Duration>,
    work: impl Future<Output = Result<T, TaskError>>,
) -> Result<T, TaskError> {
    let Some(timeout) = timeout else { return work.await };
    let alarm = async {
        Timer::after(timeout).await;
        Err(TaskError::retryable(format!("timed out after {timeout:?}")))
    };
    or(work, alarm).await
}

/// A plain call would pick `AsyncFnOnce`, whose future is not known to be `Send`.
fn start<A, F>(work: impl FnOnce(A) -> F, session: A) -> F {
    work(session)
}
