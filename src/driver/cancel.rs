//! Asks the server to cancel statements that we have given up.
//!
//! A server that waits for a lock, or for a standby to confirm a commit, does not notice that its client has gone.
//! Without the request, each connection that is given up would leave a session behind.

use std::io;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use blocking::{Task, unblock};
use log::Level;
use tokio_postgres::{CancelToken, Config};

use crate::connection::tls::Encryption;
use crate::panic_boundary::{GuardedFuture, log_safely};

use super::host::{Address, Stream, within};

/// How long a request may take. It ends before the next statement on the same connection can time
/// out.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);

/// How many requests may run at once. Each takes a thread, for up to `CANCEL_TIMEOUT` if the server
/// hangs.
const MOST: usize = 16;

static REQUESTS: LazyLock<Arc<()>> = LazyLock::new(Arc::default);

/// How to reach the server that runs the statement. The request takes the same way as the connection.
pub(super) struct CancelRoute {
    pub(super) token: CancelToken,
    pub(super) address: Address,
    pub(super) config: Config,
    pub(super) encryption: Encryption,
}

impl CancelRoute {
    async fn request(&self) -> io::Result<()> {
        let stream = Stream::connect(&self.address, &self.config).await?;
        let connector = self.encryption.connector();
        self.token.cancel_query_raw(stream, connector).await.map_err(io::Error::other)
    }

    /// Guarded, because TLS settings can hold code of the user's that panics.
    fn request_guarded(&self) -> io::Result<()> {
        let request =
            async { GuardedFuture::new(|| self.request()).await.unwrap_or_else(|it| Err(io::Error::other(it))) };
        async_io::block_on(within(CANCEL_TIMEOUT, request))
    }
}

/// Belongs to a statement in flight. If it is dropped before the answer came, the server cancels the statement.
pub(super) struct CancelOnDrop(Option<Arc<CancelRoute>>);

impl CancelOnDrop {
    /// `None` means that the statement is never cancelled.
    pub(super) fn new(route: Option<&Arc<CancelRoute>>) -> Self {
        Self(route.cloned())
    }

    pub(super) fn answered(&mut self) {
        self.0 = None;
    }

    /// Sends the request from another thread, because connecting takes time and the caller may never be polled again.
    pub(super) fn cancel(&mut self) -> Option<Task<()>> {
        let (route, request) = (self.0.take()?, Arc::clone(&REQUESTS));
        if Arc::strong_count(&request) > MOST + 1 {
            return None;
        }
        Some(unblock(move || {
            if let Err(error) = route.request_guarded() {
                log_safely(Level::Debug, format_args!("a statement that was given up could not be cancelled: {error}"));
            }
            drop(request);
        }))
    }
}

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        if let Some(request) = self.cancel() {
            request.detach();
        }
    }
}
