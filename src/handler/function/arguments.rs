//! The arguments of a handler function: the task, then maybe the context, then maybe the state.

use std::borrow::Borrow;
use std::marker::PhantomData;

use crate::handler::context::Context;
use crate::job::task::Task;

/// Calls a function with the arguments that it takes.
///
/// The lifetime is a parameter, so that the function's future may borrow context and state.
#[diagnostic::on_unimplemented(
    message = "this function does not have the arguments of a handler",
    label = "expected `fn(task: MyTask, context: &mut Context, state: &{S})`, where only the task is required",
    note = "take the task by value, and give its type `#[derive(Serialize, Deserialize, Task)]`",
    note = "the context comes before the state; for a task with `carry = C` it is `&mut Context<C>`",
    note = "the state is what the worker was given, as in `Worker::recommended(state)`; here it is `{S}`"
)]
pub trait CallWith<'a, T: Task, S, Form> {
    type Returned;

    fn call(self, task: T, context: &'a mut Context<T::Carry>, state: &'a S) -> Self::Returned;
}

/// The function lacks this argument.
#[derive(Debug)]
pub struct Absent;

/// It takes `&mut Context`.
#[derive(Debug)]
pub struct ContextMut;

/// It takes `&Context`.
#[derive(Debug)]
pub struct ContextRef;

/// It takes `&X`. That is the state, or what the state points to, as with `Arc<X>`.
#[derive(Debug)]
pub struct StateRef<X: ?Sized>(PhantomData<X>);

/// It takes a clone of the state.
#[derive(Debug)]
pub struct StateClone;

/// Implements [`CallWith`] for one form of the context, with each form of the state.
macro_rules! calls {
    ($form:ty, $context:pat $(, $argument:ident: $type:ty)?) => {
        #[diagnostic::do_not_recommend]
        impl<'a, T: Task, S, F, R> CallWith<'a, T, S, ($form, Absent)> for F
        where
            F: FnOnce(T $(, $type)?) -> R,
        {
            type Returned = R;

            fn call(self, task: T, $context: &'a mut Context<T::Carry>, _: &'a S) -> R {
                self(task $(, $argument)?)
            }
        }

        #[diagnostic::do_not_recommend]
        impl<'a, T: Task, S: Borrow<X>, X: ?Sized + 'a, F, R> CallWith<'a, T, S, ($form, StateRef<X>)> for F
        where
            F: FnOnce(T $(, $type)?, &'a X) -> R,
        {
            type Returned = R;

            fn call(self, task: T, $context: &'a mut Context<T::Carry>, state: &'a S) -> R {
                self(task $(, $argument)?, state.borrow())
            }
        }

        #[diagnostic::do_not_recommend]
        impl<'a, T: Task, S: Clone, F, R> CallWith<'a, T, S, ($form, StateClone)> for F
        where
            F: FnOnce(T $(, $type)?, S) -> R,
        {
            type Returned = R;

            fn call(self, task: T, $context: &'a mut Context<T::Carry>, state: &'a S) -> R {
                self(task $(, $argument)?, state.clone())
            }
        }
    };
}

calls!(Absent, _);
calls!(ContextMut, context, context: &'a mut Context<T::Carry>);
calls!(ContextRef, context, context: &'a Context<T::Carry>);
