//! Operations and their outputs with the types erased, so that one connection can carry all of them.

use std::any::Any;
use std::fmt::{self, Debug};
use std::ops::Deref;
use std::sync::Arc;
use std::time::SystemTime;

use crate::connection::fault::{Fault, ReadError};

use super::pending_notifications::PendingNotifications;
use super::rows::Row;
use super::{Command, Operation};

/// Any [`Operation`]. A clone shares it.
#[derive(Clone)]
pub(crate) struct AnyStatement(Arc<dyn AnyOperation>);

impl AnyStatement {
    /// For a caller that needs the operation again when the reply comes.
    pub(crate) fn shared<O: Operation>(operation: Arc<O>) -> Self {
        Self(operation)
    }

    #[cfg(test)]
    pub(crate) fn is<O: Operation>(&self) -> bool {
        self.get::<O>().is_some()
    }

    #[cfg(test)]
    pub(crate) fn get<O: Operation>(&self) -> Option<&O> {
        self.0.as_any().downcast_ref()
    }
}

impl<O: Operation> From<O> for AnyStatement {
    fn from(operation: O) -> Self {
        Self::shared(Arc::new(operation))
    }
}

impl Deref for AnyStatement {
    type Target = dyn AnyOperation;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl Debug for AnyStatement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The output of any [`Operation`].
pub(crate) struct Reply {
    output: Box<dyn Any + Send>,
    server_time: Option<SystemTime>,
    debug: fn(&Self) -> Option<&dyn Debug>,
}

impl Reply {
    pub(crate) fn new<O: Operation>(output: O::Output) -> Self {
        Self { server_time: O::server_time(&output), output: Box::new(output), debug: |it| Some(it.get::<O>()?) }
    }

    /// Fails only for the output of another operation, which is a defect of the caller.
    pub(crate) fn take<O: Operation>(self) -> Result<O::Output, Fault> {
        let unfit = |_| Fault::malformed(format!("the reply does not fit the statement {}", O::TEXT.name));
        self.output.downcast().map(|output| *output).map_err(unfit)
    }

    pub(crate) fn get<O: Operation>(&self) -> Option<&O::Output> {
        self.output.downcast_ref()
    }

    pub(crate) fn server_time(&self) -> Option<SystemTime> {
        self.server_time
    }
}

impl Debug for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (self.debug)(self).map_or(Ok(()), |output| output.fmt(f))
    }
}

/// [`Operation`] as a trait object.
pub(crate) trait AnyOperation: Debug + Send + Sync {
    fn commands(&self) -> Vec<Command<'_>>;
    fn read(&self, results: &[Vec<Row>]) -> Result<Reply, ReadError>;
    fn doing(&self) -> &'static str;
    fn writes(&self) -> bool;
    fn should_retry(&self, reply: &Reply) -> bool;
    fn announce(&self, reply: &Reply, notifications: &mut PendingNotifications);
    fn notified_kinds(&self) -> Option<Vec<&str>>;
    fn is_batch(&self) -> bool;
    fn after_lock_timeout(&self) -> Option<AnyStatement>;
    fn order_key(&self) -> Option<String>;
    #[cfg(test)]
    fn name(&self) -> &'static str;
    #[cfg(test)]
    fn as_any(&self) -> &dyn Any;
}

impl<O: Operation> AnyOperation for O {
    fn commands(&self) -> Vec<Command<'_>> {
        O::commands(self)
    }

    fn read(&self, results: &[Vec<Row>]) -> Result<Reply, ReadError> {
        self.read_all(results).map(Reply::new::<O>)
    }

    fn doing(&self) -> &'static str {
        O::doing(self)
    }

    fn writes(&self) -> bool {
        O::WRITES
    }

    fn should_retry(&self, reply: &Reply) -> bool {
        reply.get::<O>().is_some_and(|output| O::should_retry(self, output))
    }

    fn announce(&self, reply: &Reply, notifications: &mut PendingNotifications) {
        if let Some(output) = reply.get::<O>() {
            O::announce(self, output, notifications);
        }
    }

    fn notified_kinds(&self) -> Option<Vec<&str>> {
        O::notified_kinds(self)
    }

    fn is_batch(&self) -> bool {
        O::is_batch(self)
    }

    fn after_lock_timeout(&self) -> Option<AnyStatement> {
        O::after_lock_timeout(self)
    }

    fn order_key(&self) -> Option<String> {
        O::order_key(self)
    }

    #[cfg(test)]
    fn name(&self) -> &'static str {
        O::name(self)
    }

    #[cfg(test)]
    fn as_any(&self) -> &dyn Any {
        self
    }
}
