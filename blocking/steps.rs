//! Steps that a job does once, and waits that take no thread.

use std::time::Duration;

use postgres::Transaction;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::features::workflow::queries::ReadSteps;
use crate::features::workflow::steps::{Checked, Running, Step, Wait};
use crate::handler::context::{Context, checked_in_transaction, stored_in_transaction};
use crate::handler::outcome::TaskError;
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;

use super::in_transaction::ask;

/// Steps that a job does once, however often it runs, and waits that take no thread.
///
/// Every [`Context`] implements this trait. Bring it into scope to call its methods.
///
/// ```
/// # use serde::{Deserialize, Serialize};
/// # use venturi::{Outcome, Task, TaskError};
/// use std::time::Duration;
///
/// use venturi::blocking::{Context, Handler, Steps};
///
/// #[derive(Serialize, Deserialize)]
/// struct Order {
///     id: i64,
/// }
/// # impl Task for Order { const KIND: &'static str = "order"; type Carry = (); }
/// # struct Shop;
/// # impl Shop {
/// #     fn charge(&self, _: i64) -> Result<String, TaskError> { Ok(String::new()) }
/// #     fn ship(&self, _: i64, _: &str) -> Result<(), TaskError> { Ok(()) }
/// # }
///
/// impl Handler<Shop> for Order {
///     fn handle(&self, context: &mut Context<()>, shop: &Shop) -> Result<Outcome, TaskError> {
///         let receipt = context.step("charge", || shop.charge(self.id))?;
///         let day = Duration::from_secs(86_400);
///         let Some(true) = context.signal::<bool>("approved", day)? else {
///             return Err(TaskError::permanent("nobody has approved it"));
///         };
///         context.step("ship", || shop.ship(self.id, &receipt))?;
///         Ok(Outcome::completed())
///     }
/// }
/// ```
#[doc = include_str!("../src/driver/steps.md")]
pub trait Steps {
    #[doc = include_str!("../src/driver/step_method.md")]
    fn step<T>(&self, name: &str, work: impl FnOnce() -> Result<T, TaskError>) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    #[doc = include_str!("../src/driver/step_in_method.md")]
    fn step_in<T>(
        &self,
        transaction: &mut Transaction<'_>,
        name: &str,
        work: impl FnOnce(&mut Transaction<'_>) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    #[doc = include_str!("../src/driver/sleep_method.md")]
    fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError>;

    #[doc = include_str!("../src/driver/signal_method.md")]
    fn signal<T: DeserializeOwned>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError>;

    #[doc = include_str!("../src/driver/children_method.md")]
    fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>;

    #[doc = include_str!("../src/driver/children_or_cancel_method.md")]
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
        let step = begin(self, name)?;
        if let Some(result) = step.result()? {
            return Ok(result);
        }
        let running = admit(&step, step.check_claim().wait())?;
        let result = running.work(work)?;
        let answer = step.store(Some(step.encode(&result)?)).wait()?;
        Ok(step.settled(result, answer)?)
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
        let step = begin_in(self, transaction, name)?;
        if let Some(result) = step.result()? {
            return Ok(result);
        }
        let running = admit(&step, step.check_claim_beside_transaction().wait())?;
        let result = running.work(|| work(transaction))?;
        if !running.is_confirmed {
            let check = self.check_in_transaction();
            checked_in_transaction(&step, ask(transaction, self.texts(), &check))?;
        }
        let statement = self.step_in_transaction(&step, step.encode(&result)?);
        stored_in_transaction(name, ask(transaction, self.texts(), &statement))?;
        Ok(result)
    }

    fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError> {
        let step = begin(self, name)?;
        step.pause_once(time)
    }

    fn signal<T: DeserializeOwned>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError> {
        let step = self.begin_step(name)?;
        step.learn(step.read_again().wait()?);
        match step.look_for_signal(timeout)? {
            Wait::Came(value) => Ok(Some(value)),
            Wait::NeverCame => Ok(None),
            Wait::IsOver => Ok(step.last_chance(step.store(None).wait()?)?),
            Wait::Unreadable(error) => {
                step.refuse_signal().wait()?;
                Err(error.into())
            }
        }
    }

    fn children<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        children(self, name, tasks, false)
    }

    fn children_or_cancel<'a, T, I>(&self, name: &str, tasks: I) -> Result<Vec<JobInfo>, TaskError>
    where
        T: Task,
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        children(self, name, tasks, true)
    }
}

/// Begins a step, with what earlier runs have done.
fn begin<C>(context: &Context<C>, name: &str) -> Result<Step, TaskError> {
    let step = context.begin_step(name)?;
    step.learn(step.read().wait()?);
    Ok(step)
}

/// The same beside an open transaction, which may keep the worker from reaching the server.
fn begin_in<C>(context: &Context<C>, transaction: &mut Transaction<'_>, name: &str) -> Result<Step, TaskError> {
    let step = context.begin_step(name)?;
    let (mut entries, mut next) =
        step.read_beside_transaction().wait().map_or((Vec::new(), Some(0)), |all| (all, None));
    while let Some(after) = next {
        let reply = ask(transaction, context.texts(), &ReadSteps { job: context.job_id().get(), after });
        let page = reply.map_err(|fault| fault.to_callers_error("reading the steps of a job"))?;
        entries.extend(page.entries);
        next = page.next;
    }
    step.learn(entries);
    Ok(step)
}

fn admit(step: &Step, checked: Checked) -> Result<Running<'_>, TaskError> {
    step.admit(checked)?.map_err(|reason| step.refuse(reason))
}

fn children<'a, C, T, I>(context: &Context<C>, name: &str, tasks: I, or_cancel: bool) -> Result<Vec<JobInfo>, TaskError>
where
    T: Task,
    I: IntoIterator<Item: Into<Submit<'a, T>>>,
{
    let step = begin(context, name)?;
    let stored = match step.enqueued() {
        Some(stored) => stored,
        None => {
            let _running = admit(&step, step.check_claim().wait())?;
            step.enqueue(tasks)?.wait()?
        }
    };
    let (count, ends) = step.ends(stored, or_cancel)?;
    let ends = ends.wait()?;
    step.cancel_rest(&ends).wait()?;
    step.ended(count, ends, or_cancel)
}
