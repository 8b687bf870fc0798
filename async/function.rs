//! Functions and closures as handlers of an async worker.
#![allow(unnameable_types, reason = "this seals `HandlerFn`")]

use std::marker::PhantomData;

use crate::handler::context::Context;
use crate::handler::function::arguments::CallWith;
use crate::handler::function::lent;
use crate::handler::function::returned::IntoOutcome;
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::task::Task;
use crate::threads::runner::BlockingRunner;

use super::runner::{AnyRunner, JobHandler, Runner};

/// A function or closure that [`register_fn`](super::WorkerBuilder::register_fn) takes.
///
/// `T` is its task, and `S` the worker's state. The compiler infers `Form`. You name this trait only
/// to pass a handler on, and can't implement it.
#[diagnostic::on_unimplemented(
    message = "this function does not have the arguments of a handler",
    label = "expected `fn(task: MyTask, context: &mut Context, state: &{S})`, where only the task is required",
    note = "take the task by value, and give its type `#[derive(Serialize, Deserialize, Task)]`",
    note = "the context comes before the state; for a task with `carry = C` it is `&mut Context<C>`",
    note = "the state is what the worker was given, as in `Worker::recommended(state)`; here it is `{S}`"
)]
pub trait HandlerFn<T, S, Form> {
    #[doc(hidden)]
    fn into_runner(self) -> Sealed<S>;
}

#[expect(missing_debug_implementations, reason = "programs never have one")]
pub struct Sealed<S>(pub(super) AnyRunner<S>);

/// The bounds go from the arguments to the result. Each one has a single candidate once the one
/// before it holds, so the compiler can say what is wrong, such as a future that is not `Send`.
impl<F, T, S, Arguments, Mode, Output> HandlerFn<T, S, (Arguments, Mode, Output)> for F
where
    T: Task,
    S: 'static,
    F: for<'a> CallWith<'a, T, S, Arguments>,
    <F as CallWith<'static, T, S, Arguments>>::Returned: ChoosesMode<T, Mode>,
    Mode: MakesRunner<F, T, S, Arguments, Output>,
{
    fn into_runner(self) -> Sealed<S> {
        Mode::runner(self)
    }
}

/// The function is async.
#[derive(Debug)]
pub struct AsFuture;

/// The function returns its result at once, so it may block.
#[derive(Debug)]
pub struct OnThread<Output>(PhantomData<Output>);

#[diagnostic::on_unimplemented(
    message = "a handler of `{T}` can't return `{Self}`",
    label = "expected `()`, an `Outcome` or the task's result, alone or in a `Result`",
    note = "the error may be `TaskError`, `anyhow::Error`, `Box<dyn Error>`, a text, or any `Error + Send + Sync`",
    note = "to return a value, name its type in `#[task(result = MyType)]`, and derive `Serialize` and `Deserialize` for it"
)]
pub trait ChoosesMode<T, Mode> {}

#[diagnostic::do_not_recommend]
impl<T, R: Future> ChoosesMode<T, AsFuture> for R {}

#[diagnostic::do_not_recommend]
impl<T, R: IntoOutcome<T, Output>, Output> ChoosesMode<T, OnThread<Output>> for R {}

pub trait MakesRunner<F, T, S, Arguments, Output> {
    fn runner(function: F) -> Sealed<S>;
}

/// An async closure that uses its captures is only `FnOnce`, so each run gets a clone.
impl<F, T, S, Arguments, Output> MakesRunner<F, T, S, Arguments, Output> for AsFuture
where
    T: Task,
    S: Send + Sync + 'static,
    F: Clone + Send + Sync + 'static,
    F: for<'a> CallWith<'a, T, S, Arguments, Returned: Future<Output: IntoOutcome<T, Output>> + Send>,
    Arguments: 'static,
    Output: 'static,
{
    fn runner(function: F) -> Sealed<S> {
        let handler = AsyncFunction::<F, Arguments, Output>(function, PhantomData);
        Sealed(AnyRunner::Future(Runner::of_handler::<T>(handler)))
    }
}

impl<F, T, S, Arguments, Output> MakesRunner<F, T, S, Arguments, ()> for OnThread<Output>
where
    T: Task,
    F: Send + Sync + 'static,
    for<'a> &'a F: CallWith<'a, T, S, Arguments, Returned: IntoOutcome<T, Output>>,
{
    fn runner(function: F) -> Sealed<S> {
        Sealed(AnyRunner::Thread(BlockingRunner::of_function::<T, F, Arguments, Output>(function)))
    }
}

struct AsyncFunction<F, Arguments, Output>(F, PhantomData<fn(Arguments, Output)>);

impl<F, T, S, Arguments, Output> JobHandler<T, S> for AsyncFunction<F, Arguments, Output>
where
    T: Task,
    S: Sync,
    F: Clone + Send + Sync + 'static,
    F: for<'a> CallWith<'a, T, S, Arguments, Returned: Future<Output: IntoOutcome<T, Output>> + Send>,
    Arguments: 'static,
    Output: 'static,
{
    fn handle<'a>(
        &'a self,
        task: &'a mut Option<T>,
        context: &'a mut Context<T::Carry>,
        state: &'a S,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send {
        context.returns_result =
            <<<F as CallWith<'a, T, S, Arguments>>::Returned as Future>::Output as IntoOutcome<T, Output>>::HAS_RESULT;
        async move {
            let succeeded = self.0.clone().call(lent(task.take())?, &mut *context, state).await.into_outcome()?;
            succeeded.store_in(context)
        }
    }
}
