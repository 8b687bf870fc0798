//! Refuses a worker in which a layer would skip a handler. The layer may guard something, such as a
//! suspended tenant, and nothing would show that it was skipped.
//!
//! A layer for futures can't surround a handler on a thread, because it may need its executor.

use std::any::type_name;

use super::BlockingMiddleware;
#[cfg(feature = "async")]
use super::{
    AsyncMiddleware,
    batches::{AsyncBatchNext, BatchInfo},
};
use crate::error::{Error, ErrorKind};
#[cfg(feature = "async")]
use crate::handler::outcome::TaskError;

/// What the application's own layers can surround.
#[derive(Clone, Default)]
pub(crate) struct Coverage {
    of_threads: Vec<Layer>,
    of_futures: Vec<Layer>,
}

#[derive(Clone)]
struct Layer {
    name: &'static str,
    sees_batches: bool,
}

impl Coverage {
    pub(super) fn add_blocking<M: BlockingMiddleware>(&mut self, layer: &M) {
        self.of_threads.push(Layer { name: type_name::<M>(), sees_batches: layer.may_see_batches() });
    }

    /// Only the type of its future shows whether a layer has its own `around_batch`.
    #[cfg(feature = "async")]
    pub(super) fn add_async<M: AsyncMiddleware>(&mut self) {
        fn future_of<'a, M: 'a, F>(_: impl FnOnce(&'a M, &'a BatchInfo<'a>, AsyncBatchNext<'a>) -> F) -> &'static str {
            type_name::<F>()
        }
        let sees_batches = future_of(M::around_batch) != future_of::<M, _>(|_, _, next| without_layer(next));
        self.of_futures.push(Layer { name: type_name::<M>(), sees_batches });
    }

    pub(crate) fn check(&self, kind: &str, is_on_thread: bool, is_batch: bool) -> Result<(), Error> {
        let layers = if is_on_thread { &self.of_threads } else { &self.of_futures };
        let what = if layers.len() < self.of_futures.len() {
            let names = Vec::from_iter(self.of_futures.iter().map(|layer| layer.name)).join(", ");
            format!(
                "the handler of {kind:?} is not async, so it would run without the middleware {names}; make it \
                 async, or add a `blocking_middleware` for each `middleware`"
            )
        } else if let Some(Layer { name, .. }) = layers.iter().find(|layer| is_batch && !layer.sees_batches) {
            format!(
                "the handler of {kind:?} takes batches, so it would run without the middleware {name}; implement \
                 `Middleware` with the method `around_batch`, which may just run `next`"
            )
        } else {
            return Ok(());
        };
        Err(Error::new(ErrorKind::Config, what))
    }
}

/// The default of `around_batch`. The closure gives its future a type that no layer can return.
#[cfg(feature = "async")]
pub(super) fn without_layer(next: AsyncBatchNext<'_>) -> impl Future<Output = Result<(), TaskError>> + Send {
    let mut inner = Box::pin(next.run());
    std::future::poll_fn(move |cx| inner.as_mut().poll(cx))
}
