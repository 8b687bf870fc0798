//! Work that goes on when its request is dropped, as after a second click or in a closed tab.
//!
//! It gets a thread, because the application's executor may have no way to spawn a task.

use axum::http::StatusCode;

use crate::failure::Failure;

pub(crate) fn spawn(work: impl Future<Output = ()> + Send + 'static) -> Result<(), Failure> {
    let thread = std::thread::Builder::new().name("venturi-web".to_owned()).spawn(|| async_io::block_on(work));
    thread.map(drop).map_err(|error| failure(format!("The dashboard could not start a thread: {error}.")))
}

/// Waits for the result. The work is finished even if nobody waits any more.
pub(crate) async fn to_its_end<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> Result<T, Failure> {
    let (sender, receiver) = async_channel::bounded(1);
    spawn(async move { _ = sender.try_send(work.await) })?;
    receiver.recv().await.map_err(|_| failure("The change was interrupted. Check its result.".to_owned()))
}

fn failure(message: String) -> Failure {
    Failure::new(StatusCode::INTERNAL_SERVER_ERROR, message)
}
