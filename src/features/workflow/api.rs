//! Workflows: the methods of both `Queue`s.

use serde::Serialize;

use crate::error::Error;
use crate::features::admin::calls::{replay, replay_all};
use crate::features::admin::outcomes::RunNowAll;
use crate::features::workflow::queries::signals::{SendSignalInside, SignalOutcome};
use crate::features::workflow::recipient::Recipient;
use crate::features::workflow::requeue::{RequeueOptions, RequeuedWorkflow};
use crate::features::workflow::unread::UnreadSignal;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::queue::runner::Runner;
use crate::sql::Operation;

use super::calls::repairs;
use super::calls::signals::{pushed, signal};

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// Workflows.
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    #[doc = include_str!("docs/signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn signal(&self, id: JobId, name: &str, value: &(impl Serialize + Sync)) -> Result<SignalOutcome, Error> {
        self.signal_to(id, name, value).await
    }

    #[doc = include_str!("docs/signal_to.md")]
    pub async fn signal_to(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        Ok(self.handle.run(signal(job.into(), name, value)?).await?.0)
    }

    #[doc = include_str!("docs/signal_with.md")]
    pub async fn signal_with(
        &self,
        client: &mut impl crate::r#async::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        let signal =
            SendSignalInside { signal: signal(job.into(), name, value)?, notifies: self.handle.channel().is_some() };
        crate::r#async::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING).await
    }

    #[doc = include_str!("docs/push_signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue, chat: venturi::JobId) -> Result<(), venturi::Error> {
    /// queue.push_signal(chat, "message", &"Hello", Some("message-17")).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn push_signal(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        Ok(self.handle.run(pushed(job.into(), name, value, id)?).await?.0)
    }

    #[doc = include_str!("docs/push_signal_with.md")]
    pub async fn push_signal_with(
        &self,
        client: &mut impl crate::r#async::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let signal = pushed(job.into(), name, value, id)?;
        let signal = SendSignalInside { signal, notifies: self.handle.channel().is_some() };
        crate::r#async::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING).await
    }

    #[doc = include_str!("docs/unread_signals.md")]
    pub async fn unread_signals(&self, id: JobId) -> Result<Vec<UnreadSignal>, Error> {
        repairs::unread_signals(&self.handle, id).await
    }

    #[doc = include_str!("docs/requeue_workflow.md")]
    pub async fn requeue_workflow(&self, id: JobId, options: RequeueOptions) -> Result<RequeuedWorkflow, Error> {
        repairs::requeue_workflow(&self.handle, id, options).await
    }

    #[doc = include_str!("docs/replay.md")]
    pub async fn replay(&self, id: JobId) -> Result<bool, Error> {
        replay(&self.handle, id).await
    }

    #[doc = include_str!("docs/replay_all.md")]
    pub async fn replay_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        replay_all(&self.handle, filter).await
    }
}

/// Workflows.
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    #[doc = include_str!("docs/signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true)?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn signal(&self, id: JobId, name: &str, value: &(impl Serialize + Sync)) -> Result<SignalOutcome, Error> {
        self.signal_to(id, name, value)
    }

    #[doc = include_str!("docs/signal_to.md")]
    pub fn signal_to(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        Ok(block_on(self.handle.run(signal(job.into(), name, value)?))?.0)
    }

    #[doc = include_str!("docs/signal_with.md")]
    pub fn signal_with(
        &self,
        client: &mut impl crate::blocking::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        let signal =
            SendSignalInside { signal: signal(job.into(), name, value)?, notifies: self.handle.channel().is_some() };
        block_on(crate::blocking::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING))
    }

    #[doc = include_str!("docs/push_signal.md")]
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue, chat: venturi::JobId) -> Result<(), venturi::Error> {
    /// queue.push_signal(chat, "message", &"Hello", Some("message-17"))?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn push_signal(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        Ok(block_on(self.handle.run(pushed(job.into(), name, value, id)?))?.0)
    }

    #[doc = include_str!("docs/push_signal_with.md")]
    pub fn push_signal_with(
        &self,
        client: &mut impl crate::blocking::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let signal = pushed(job.into(), name, value, id)?;
        let signal = SendSignalInside { signal, notifies: self.handle.channel().is_some() };
        block_on(crate::blocking::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING))
    }

    #[doc = include_str!("docs/unread_signals.md")]
    pub fn unread_signals(&self, id: JobId) -> Result<Vec<UnreadSignal>, Error> {
        block_on(repairs::unread_signals(&self.handle, id))
    }

    #[doc = include_str!("docs/requeue_workflow.md")]
    pub fn requeue_workflow(&self, id: JobId, options: RequeueOptions) -> Result<RequeuedWorkflow, Error> {
        block_on(repairs::requeue_workflow(&self.handle, id, options))
    }

    #[doc = include_str!("docs/replay.md")]
    pub fn replay(&self, id: JobId) -> Result<bool, Error> {
        block_on(replay(&self.handle, id))
    }

    #[doc = include_str!("docs/replay_all.md")]
    pub fn replay_all(&self, filter: JobFilter) -> Result<RunNowAll, Error> {
        block_on(replay_all(&self.handle, filter))
    }
}
