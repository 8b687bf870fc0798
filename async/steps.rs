//! Steps that a job does once, and waits that take no slot.

use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

use futures_lite::future::yield_now;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio_postgres::Transaction;

use crate::features::workflow::queries::ReadSteps;
use crate::features::workflow::steps::{Running, Step, Wait};
use crate::handler::context::{Context, checked_in_transaction, stored_in_transaction};
use crate::handler::outcome::TaskError;
use crate::handler::request::{Answer, Verdict};
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;

use super::in_transaction::ask;

/// Steps that a job does once, however often it runs, and waits that take no slot.
///
/// Every [`Context`] implements this trait. Bring it into scope to call its methods. Steps may run side by side.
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

    #[doc = include_str!("../src/driver/sleep_method.md")]
    fn sleep(&self, name: &str, time: Duration) -> impl Future<Output = Result<(), TaskError>> + Send;

    #[doc = include_str!("../src/driver/signal_method.md")]
    fn signal<T: DeserializeOwned + Send>(
        &self,
        name: &str,
        timeout: Duration,
    ) -> impl Future<Output = Result<Option<T>, TaskError>> + Send;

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
        let step = begin(self, name).await?;
        if let Some(result) = step.result()? {
            return Ok(result);
        }
        let running = admit(&step, Step::check_claim).await?;
        let (running, result) = perform(&step, running, work).await?;
        let answer = watch(&running, step.store(Some(step.encode(&result)?))).await?;
        Ok(step.settled(result, answer)?)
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
        let step = begin_in(self, transaction, name).await?;
        if let Some(result) = step.result()? {
            return Ok(result);
        }
        let running = admit(&step, Step::check_claim_beside_transaction).await?;
        let (running, result) = perform(&step, running, work).await?;
        if !running.is_confirmed {
            let check = self.check_in_transaction();
            checked_in_transaction(&step, watch(&running, ask(transaction, self.texts(), &check)).await)?;
        }
        let statement = self.step_in_transaction(&step, step.encode(&result)?);
        stored_in_transaction(name, watch(&running, ask(transaction, self.texts(), &statement)).await)?;
        Ok(result)
    }

    async fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError> {
        let step = begin(self, name).await?;
        step.pause_once(time)
    }

    async fn signal<T: DeserializeOwned + Send>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError> {
        let step = self.begin_step(name)?;
        step.learn(step.read_again().await?);
        match step.look_for_signal(timeout)? {
            Wait::Came(value) => Ok(Some(value)),
            Wait::NeverCame => Ok(None),
            Wait::IsOver => Ok(step.last_chance(step.store(None).await?)?),
            Wait::Unreadable(error) => {
                step.refuse_signal().await?;
                Err(error.into())
            }
        }
    }

    async fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send,
    {
        children(self, name, tasks, false).await
    }

    async fn children_or_cancel<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>> + Send,
    {
        children(self, name, tasks, true).await
    }
}

/// Begins a step, with what earlier runs have done.
async fn begin<C>(context: &Context<C>, name: &str) -> Result<Step, TaskError> {
    let step = context.begin_step(name)?;
    step.learn(step.read().await?);
    Ok(step)
}

/// The same beside an open transaction, which may keep the worker from reaching the server.
async fn begin_in<C>(context: &Context<C>, transaction: &Transaction<'_>, name: &str) -> Result<Step, TaskError> {
    let step = context.begin_step(name)?;
    let (mut entries, mut next) = step.read_beside_transaction().await.map_or((Vec::new(), Some(0)), |all| (all, None));
    while let Some(after) = next {
        let reply = ask(transaction, context.texts(), &ReadSteps { job: context.job_id().get(), after }).await;
        let page = reply.map_err(|fault| fault.to_callers_error("reading the steps of a job"))?;
        entries.extend(page.entries);
        next = page.next;
    }
    step.learn(entries);
    Ok(step)
}

async fn admit(step: &Step, check: fn(&Step) -> Answer<Verdict>) -> Result<Running<'_>, TaskError> {
    loop {
        let reason = match step.admit(check(step).await)? {
            Ok(running) => return Ok(running),
            Err(reason) => reason,
        };
        if !step.wake_others(reason) || let_others_finish(step).await || !step.exempt() {
            return Err(step.refuse(reason));
        }
    }
}

/// Returns false if the handler doesn't poll the running steps while this one waits.
async fn let_others_finish(step: &Step) -> bool {
    /// A combinator may poll only some of its futures at a time.
    const POLLS: usize = 64;
    for _ in 0..POLLS {
        match step.others_finished() {
            Some(finished) => return finished.await.is_ok(),
            None => yield_now().await,
        }
    }
    false
}

async fn perform<'a, T, F: Future<Output = Result<T, TaskError>>>(
    step: &Step,
    running: Running<'a>,
    work: impl FnOnce() -> F,
) -> Result<(Running<'a>, T), TaskError> {
    let error = {
        let mut future = pin!(running.work(work));
        match watch(&running, poll_fn(|context| running.work(|| future.as_mut().poll(context)))).await {
            Ok(result) => return Ok((running, result)),
            Err(error) => error,
        }
    };
    drop(running);
    // A nested step that was refused could not wait for the others, because this one is among them.
    if step.refused().is_some_and(|reason| step.wake_others(reason)) {
        let_others_finish(step).await;
    }
    Err(error)
}

/// Notes each poll of a running step.
async fn watch<F: Future>(running: &Running<'_>, future: F) -> F::Output {
    let mut future = pin!(future);
    poll_fn(|context| {
        running.polled(context.waker().clone());
        future.as_mut().poll(context)
    })
    .await
}

async fn children<'a, C, T, I>(
    context: &Context<C>,
    name: &str,
    tasks: I,
    or_cancel: bool,
) -> Result<Vec<JobInfo>, TaskError>
where
    T: Task,
    I: IntoIterator<Item: Into<Submit<'a, T>>>,
{
    let step = begin(context, name).await?;
    let stored = match step.enqueued() {
        Some(stored) => stored,
        None => {
            let running = admit(&step, Step::check_claim).await?;
            watch(&running, step.enqueue(tasks)?).await?
        }
    };
    let (count, ends) = step.ends(stored, or_cancel)?;
    let ends = ends.await?;
    step.cancel_rest(&ends).await?;
    step.ended(count, ends, or_cancel)
}
