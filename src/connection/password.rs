//! The callback that gives the password for each new connection.

use std::error::Error as StdError;
use std::sync::Arc;

use crate::panic_boundary::{Contained, guarded};
use crate::text;

use super::database::Database;

/// The login for which [`Database::password_with`] needs a password.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Login {
    /// The host's name, or its address if it has no name. For a Unix socket it is the folder.
    pub host: String,
    /// The server's port.
    pub port: u16,
    /// The role that logs in.
    pub user: String,
    /// The name of the database.
    pub dbname: String,
}

type Function = dyn Fn(&Login) -> Result<String, Box<dyn StdError + Send + Sync>> + Send + Sync;

pub(crate) struct Callback {
    function: Contained<Box<Function>>,
    /// Each call that has not returned holds a clone.
    pub(crate) calls: Arc<()>,
}

impl Callback {
    /// It may block for any time. The error says what the callback did.
    pub(crate) fn call(&self, login: &Login) -> Result<String, String> {
        let function = self.function.0.as_ref().ok_or("is gone")?;
        guarded(|| function(login).map_err(|error| format!("failed: {}", text::chain(&*error))))?
    }
}

impl Database {
    /// Asks this function for the password of each new connection. Use it for tokens that expire, or passwords that rotate.
    ///
    /// It counts instead of any other password, also for [`listen_on`](Self::listen_on). [`Login`] says which host and
    /// user it is for.
    ///
    /// Each call has a thread of its own, so the function may block. Open connections continue meanwhile, and renew
    /// leases. To run a future, use your executor's `block_on`, such as that of a tokio `Handle`. Up to 16 calls run at
    /// once.
    ///
    /// If it fails, panics or takes longer than [`connect_timeout`](Self::connect_timeout), that attempt to connect fails
    /// with [`ErrorKind::Unavailable`](crate::ErrorKind::Unavailable). Workers and queues try again. The function's error
    /// is logged, so keep secrets out of it.
    ///
    /// ```
    /// let database = venturi::Database::new("postgres://worker@db.example.org/app")?
    ///     .password_with(|_login| Ok(std::fs::read_to_string("/run/secrets/db")?.trim_end().to_owned()));
    /// # Ok::<(), venturi::Error>(())
    /// ```
    #[must_use]
    pub fn password_with(
        mut self,
        password: impl Fn(&Login) -> Result<String, Box<dyn StdError + Send + Sync>> + Send + Sync + 'static,
    ) -> Self {
        let function = Contained::<Box<Function>>::new(Box::new(password));
        self.password_callback = Some(Arc::new(Callback { function, calls: Arc::default() }));
        self
    }
}
