//! Functions and closures as handlers of a blocking worker.
#![allow(unnameable_types, reason = "this seals `HandlerFn`")]

use crate::handler::function::arguments::CallWith;
use crate::handler::function::returned::IntoOutcome;
use crate::job::task::Task;
use crate::threads::runner::BlockingRunner;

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
pub struct Sealed<S>(pub(super) BlockingRunner<S>);

impl<F, T, S, Arguments, Output> HandlerFn<T, S, (Arguments, Output)> for F
where
    T: Task,
    F: Send + Sync + 'static,
    for<'a> &'a F: CallWith<'a, T, S, Arguments, Returned: IntoOutcome<T, Output>>,
{
    fn into_runner(self) -> Sealed<S> {
        Sealed(BlockingRunner::of_function::<T, F, Arguments, Output>(self))
    }
}
