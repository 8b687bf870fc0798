//! Steps that a job does once, and waits that take no thread.

use std::future::ready;
use std::time::{Duration, SystemTime};

use postgres::Transaction;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::driver::block_on;
use crate::error::{Error, ErrorKind};
use crate::features::workflow::attempts::{Attempts, StepFailed};
use crate::features::workflow::calls::changed::changed;
use crate::features::workflow::calls::children::children;
use crate::features::workflow::calls::first_of::first_of;
use crate::features::workflow::calls::{in_transaction, signal_waits, steps, unimplemented, waits};
use crate::features::workflow::steps::first_of::FirstOf;
use crate::features::workflow::steps::waits::Timing;
use crate::handler::context::Context;
use crate::handler::outcome::TaskError;
use crate::job::info::JobInfo;
use crate::job::submit::Submit;
use crate::job::task::Task;

use super::session::{InTransaction, Session, borrow};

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

    #[doc = include_str!("../src/driver/try_step_method.md")]
    fn try_step<T, E>(&self, name: &str, work: impl FnOnce() -> Result<T, E>) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
        E: Into<TaskError>,
    {
        self.step(name, || work().map_err(Into::into))
    }

    #[doc = include_str!("../src/driver/step_with_method.md")]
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
        unimplemented("step_with", (name, attempts, work))
    }

    #[doc = include_str!("../src/driver/step_in_method.md")]
    fn step_in<T>(
        &self,
        transaction: &mut Transaction<'_>,
        name: &str,
        work: impl FnOnce(&mut Transaction<'_>) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned;

    #[doc = include_str!("../src/driver/step_via_method.md")]
    fn step_via<S: Session, T>(
        &self,
        session: &mut S,
        name: &str,
        work: impl FnOnce(&mut S) -> Result<T, TaskError>,
    ) -> Result<T, TaskError>
    where
        T: Serialize + DeserializeOwned,
    {
        unimplemented("step_via", (session, name, work))
    }

    #[doc = include_str!("../src/driver/sleep_method.md")]
    fn sleep(&self, name: &str, time: Duration) -> Result<(), TaskError>;

    #[doc = include_str!("../src/driver/sleep_until_method.md")]
    fn sleep_until(&self, name: &str, time: impl Into<SystemTime>) -> Result<(), TaskError> {
        unimplemented("sleep_until", (name, time))
    }

    #[doc = include_str!("../src/driver/first_of_method.md")]
    fn first_of<R>(&self, name: &str, waits: FirstOf<'_, R>) -> Result<R, TaskError> {
        unimplemented("first_of", (name, waits))
    }

    #[doc = include_str!("../src/driver/signal_method.md")]
    fn signal<T: DeserializeOwned>(&self, name: &str, timeout: Duration) -> Result<Option<T>, TaskError>;

    #[doc = include_str!("../src/driver/next_signal_method.md")]
    fn next_signal<T: DeserializeOwned>(
        &self,
        name: &str,
        signal: &str,
        timeout: Duration,
    ) -> Result<Option<T>, TaskError> {
        unimplemented("next_signal", (name, signal, timeout))
    }

    #[doc = include_str!("../src/driver/changed_method.md")]
    fn changed(&self, name: &str) -> Result<bool, TaskError> {
        unimplemented("changed", name)
    }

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
        let step = self.steps_for(name)?.begin_step(name)?;
        step.returns(block_on(steps::step(&step, || ready(work()))))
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
        if attempts.timeout.is_some() {
            let what = format!(
                "the step {name:?} has a timeout, but a thread can't be stopped; remove `Attempts::timeout`, and give the \
                 timeout to the client that the step calls"
            );
            return Err(Error::new(ErrorKind::Config, what).into());
        }
        block_on(steps::step_with(&self.steps_for(name)?.begin_wait(name)?, attempts, || {
            ready(work().map_err(Into::into))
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
        self.step_via(&mut InTransaction(transaction), name, |session| work(session.0))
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
        let (step, mut session) = (self.begin_step_in_transaction(name)?, borrow(session, self.texts()));
        let call = || {
            if let Some(result) = block_on(in_transaction::result(&step, &mut session))? {
                return Ok(result);
            }
            let done = block_on(in_transaction::work(&step, || ready(work(session.client.0))))?;
            block_on(in_transaction::store(&step, done, &mut session))
        };
        step.returns(call())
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

    fn changed(&self, name: &str) -> Result<bool, TaskError> {
        block_on(changed(&self.steps_for(name)?.begin_marker(name)?, name))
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
