//! Written by `scripts/freeze-release 79f413c`. Never edit it.

const _: () = { fn f(a0: venturi::Database, a1: bool) -> venturi::Database { <venturi::Database>::session_mode(a0, a1) } };
const _: () = { fn f<'s, This: venturi::r#async::Spawn<R>, R>(a0: &'s This, a1: venturi::r#async::BoxFuture) -> R { <This as venturi::r#async::Spawn<R>>::spawn(a0, a1) } };
const _: () = { struct Own<T>(T); impl<This, R> venturi::r#async::Spawn<R> for Own<This> where Self: std::marker::Send + std::marker::Sync + 'static { fn spawn(self: &Self, run: venturi::r#async::BoxFuture) -> R { loop {} } } };
const _: () = { fn f<R>(_: &dyn venturi::r#async::Spawn<R>) {} };
const _: () = { fn f<R, F: std::ops::Fn(venturi::r#async::BoxFuture) -> R + std::marker::Send + std::marker::Sync + 'static>(a: F) -> impl venturi::r#async::Spawn<R> { a } };
const _: () = { fn f<S: std::marker::Send + std::marker::Sync + 'static, R: std::marker::Send + 'static>(a0: venturi::r#async::WorkerBuilder<S>, a1: (impl venturi::r#async::Spawn<R>)) -> venturi::r#async::WorkerBuilder<S> { <venturi::r#async::WorkerBuilder<S>>::spawner::<R>(a0, a1) } };
