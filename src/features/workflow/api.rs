//! Workflows: the methods of both `Queue`s.

use serde::Serialize;

use crate::error::Error;
use crate::features::keys::calls::with_job;
use crate::features::workflow::recipient::Recipient;
use crate::handler::queries::signals::{SendSignalInside, SignalOutcome};
use crate::handler::steps::unread::UnreadSignal;
use crate::job::submit::Submit;
use crate::job::task::Task;
use crate::queue::runner::Runner;
use crate::sql::Operation;

use super::calls::repairs;
use super::calls::signals::{push_or_start, pushed, signal};
use super::queries::push_or_start::PushOrStart;

#[cfg(feature = "blocking")]
use crate::driver::block_on;

/// # Workflows
#[cfg(feature = "async")]
impl crate::r#async::Queue {
    /// Sends a plain signal to a job, which may wait for it with `Steps::signal`. In new code, prefer [`push_signal`](Self::push_signal).
    ///
    /// The first signal of a name counts. The job gets it whenever it asks, even if it has not started yet. A signal
    /// that is sent to a job that never asks does nothing. A dead job keeps it for its requeue.
    /// If the job has continued as a new one, the [current job](Self::current_job) of its chain gets the signal.
    ///
    /// If the job can't decode the first value, it takes the next value that it can decode.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value can't be encoded
    /// as JSON, or has more than 1 MB. [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, longer
    /// than 200 bytes, or has a control character.
    ///
    /// # Example
    /// ```no_run
    /// # async fn example(queue: &venturi::r#async::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true).await?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn signal(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        self.signal_to(job, name, value).await
    }

    /// The same as [`signal`](Self::signal).
    ///
    /// The result is [`SignalOutcome::NotFound`] if no job has the key, and the signal is not stored then.
    ///
    /// # Errors
    /// As [`signal`](Self::signal). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when the key is not valid.
    pub async fn signal_to(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        Ok(self.handle.run(signal(job.into(), name, value)?).await?.0)
    }

    /// As [`signal_to`](Self::signal_to), in your transaction. The job gets the signal if that is committed.
    ///
    /// It also finds a job that the same transaction has enqueued. Until the commit, a running job can't end or pause, and a pending one
    /// can't be cancelled. So keep the transaction short.
    ///
    /// # Errors
    /// As [`signal_to`](Self::signal_to). If the server rejects the signal, your transaction has failed.
    pub async fn signal_with(
        &self,
        client: &mut impl crate::r#async::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        let signal = SendSignalInside { signal: signal(job.into(), name, value)?, notifies: self.handle.notifies() };
        crate::r#async::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING).await
    }

    /// Adds a signal to a series, such as a message of a chat. The job gets each one once and in order, from `Steps::next_signal` or `first_of`.
    ///
    /// `id` is your own ID of this signal, such as that of a webhook's event. If the job has one with the same name and ID, the result is
    /// [`SignalOutcome::NotNeeded`]. So a call that has an ID can be repeated. Without one, each call adds a signal.
    ///
    /// A job has read each signal that was sent when `Steps::next_signal_or_close` returns `None`. Otherwise it may end before it has read all,
    /// and [`unread_signals`](Self::unread_signals) lists those.
    ///
    /// # Errors
    /// As [`signal_to`](Self::signal_to). An ID has the limits of a name.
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

    /// Adds a signal to a series in your transaction. It is to [`push_signal`](Self::push_signal) what [`signal_with`](Self::signal_with) is to `signal`.
    ///
    /// Until the commit, other senders of this name to this job wait. Above READ COMMITTED, they get a serialization failure then.
    ///
    /// # Errors
    /// As [`signal_with`](Self::signal_with).
    pub async fn push_signal_with(
        &self,
        client: &mut impl crate::r#async::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let signal = pushed(job.into(), name, value, id)?;
        let signal = SendSignalInside { signal, notifies: self.handle.notifies() };
        crate::r#async::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING).await
    }

    /// As [`push_signal`](Self::push_signal) to the job with the task's [unique key](Submit::once_until_ended). If no job takes the signal,
    /// it enqueues the task together with it.
    ///
    /// The result is [`Sent`](SignalOutcome::Sent), [`Started`](SignalOutcome::Started) or [`NotNeeded`](SignalOutcome::NotNeeded), so the
    /// signal is never refused. A job that has closed the series or is asked to end loses its key to the new one, and may still run beside it.
    /// A dead job takes the signal for its retry, unless it was cancelled.
    ///
    /// # Errors
    /// As [`push_signal`](Self::push_signal) and [`enqueue`](Self::enqueue). [`ErrorKind::Config`](crate::ErrorKind::Config) when the task
    /// has no unique key, or has a due time or a deadline.
    ///
    /// # Example
    /// ```no_run
    /// # #[derive(serde::Serialize, serde::Deserialize)]
    /// # struct Chat { user: u64 }
    /// # impl venturi::Task for Chat { const KIND: &'static str = "chat"; type Carry = (); }
    /// # async fn example(queue: &venturi::r#async::Queue, user: u64) -> Result<(), venturi::Error> {
    /// let chat = venturi::Submit::new(Chat { user }).once_until_ended(user);
    /// queue.push_or_start(chat, "message", &"Hello", Some("message-17")).await?;
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "signal with start")]
    pub async fn push_or_start<'a, T: Task>(
        &self,
        task: impl Into<Submit<'a, T>>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let push = push_or_start::<T>(self.handle.new_job(task.into())?, name, value, id)?;
        Ok(self.handle.run(push).await?.0)
    }

    /// As [`push_or_start`](Self::push_or_start), in your transaction. That has to be READ COMMITTED.
    ///
    /// Until the commit, other calls with this key wait, and its job can't end or pause. So keep the transaction short.
    ///
    /// # Errors
    /// As [`push_or_start`](Self::push_or_start). If the server rejects the call, your transaction has failed.
    pub async fn push_or_start_with<'a, T: Task>(
        &self,
        client: &mut impl crate::r#async::Session,
        task: impl Into<Submit<'a, T>>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let push = push_or_start::<T>(self.handle.new_job(task.into())?, name, value, id)?;
        let push = PushOrStart { notifies: self.handle.notifies(), ..push };
        Ok(crate::r#async::session::borrow(client, &self.handle.texts).ask(&push, PushOrStart::DOING).await?.0)
    }

    /// The signals of a job that no wait has taken, oldest first. A job that has completed never reads them, so pass them on to another one.
    ///
    /// The list leaves out repeated signals of a name whose first one has counted, and those that were sent before schema 33.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub async fn unread_signals(&self, job: impl Into<Recipient>) -> Result<Vec<UnreadSignal>, Error> {
        with_job(&self.handle, job.into(), Vec::new(), |id| repairs::unread_signals(&self.handle, id)).await
    }

    /// Takes one unread signal out of its series, for example a value that the job can't decode. It stays in the timeline.
    ///
    /// `name` and `number` are those of an [`UnreadSignal`]. Returns `false` if the job has no such unread signal. The job goes on with
    /// the next signal in its next run. To have that run now, [retry](Self::retry) the job.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) while the job runs.
    pub async fn set_signal_aside(&self, job: impl Into<Recipient>, name: &str, number: u32) -> Result<bool, Error> {
        with_job(&self.handle, job.into(), false, |id| repairs::set_signal_aside(&self.handle, id, name, number)).await
    }
}

/// # Workflows
#[cfg(feature = "blocking")]
impl crate::blocking::Queue {
    /// Sends a plain signal to a job, which may wait for it with `Steps::signal`. In new code, prefer [`push_signal`](Self::push_signal).
    ///
    /// The first signal of a name counts. The job gets it whenever it asks, even if it has not started yet. A signal
    /// that is sent to a job that never asks does nothing. A dead job keeps it for its requeue.
    /// If the job has continued as a new one, the [current job](Self::current_job) of its chain gets the signal.
    ///
    /// If the job can't decode the first value, it takes the next value that it can decode.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Payload`](crate::ErrorKind::Payload) when the value can't be encoded
    /// as JSON, or has more than 1 MB. [`ErrorKind::Config`](crate::ErrorKind::Config) when the name is empty, longer
    /// than 200 bytes, or has a control character.
    ///
    /// # Example
    /// ```no_run
    /// # fn example(queue: &venturi::blocking::Queue) -> Result<(), venturi::Error> {
    /// # let id = venturi::JobId::from(1);
    /// queue.signal(id, "approved", &true)?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn signal(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        self.signal_to(job, name, value)
    }

    /// The same as [`signal`](Self::signal).
    ///
    /// The result is [`SignalOutcome::NotFound`] if no job has the key, and the signal is not stored then.
    ///
    /// # Errors
    /// As [`signal`](Self::signal). [`ErrorKind::DedupKey`](crate::ErrorKind::DedupKey) when the key is not valid.
    pub fn signal_to(
        &self,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        Ok(block_on(self.handle.run(signal(job.into(), name, value)?))?.0)
    }

    /// As [`signal_to`](Self::signal_to), in your transaction. The job gets the signal if that is committed.
    ///
    /// It also finds a job that the same transaction has enqueued. Until the commit, a running job can't end or pause, and a pending one
    /// can't be cancelled. So keep the transaction short.
    ///
    /// # Errors
    /// As [`signal_to`](Self::signal_to). If the server rejects the signal, your transaction has failed.
    pub fn signal_with(
        &self,
        client: &mut impl crate::blocking::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
    ) -> Result<SignalOutcome, Error> {
        let signal = SendSignalInside { signal: signal(job.into(), name, value)?, notifies: self.handle.notifies() };
        block_on(crate::blocking::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING))
    }

    /// Adds a signal to a series, such as a message of a chat. The job gets each one once and in order, from `Steps::next_signal` or `first_of`.
    ///
    /// `id` is your own ID of this signal, such as that of a webhook's event. If the job has one with the same name and ID, the result is
    /// [`SignalOutcome::NotNeeded`]. So a call that has an ID can be repeated. Without one, each call adds a signal.
    ///
    /// A job has read each signal that was sent when `Steps::next_signal_or_close` returns `None`. Otherwise it may end before it has read all,
    /// and [`unread_signals`](Self::unread_signals) lists those.
    ///
    /// # Errors
    /// As [`signal_to`](Self::signal_to). An ID has the limits of a name.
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

    /// Adds a signal to a series in your transaction. It is to [`push_signal`](Self::push_signal) what [`signal_with`](Self::signal_with) is to `signal`.
    ///
    /// Until the commit, other senders of this name to this job wait. Above READ COMMITTED, they get a serialization failure then.
    ///
    /// # Errors
    /// As [`signal_with`](Self::signal_with).
    pub fn push_signal_with(
        &self,
        client: &mut impl crate::blocking::Session,
        job: impl Into<Recipient>,
        name: &str,
        value: &(impl Serialize + Sync),
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let signal = pushed(job.into(), name, value, id)?;
        let signal = SendSignalInside { signal, notifies: self.handle.notifies() };
        block_on(crate::blocking::session::borrow(client, &self.handle.texts).ask(&signal, SendSignalInside::DOING))
    }

    /// As [`push_signal`](Self::push_signal) to the job with the task's [unique key](Submit::once_until_ended). If no job takes the signal,
    /// it enqueues the task together with it.
    ///
    /// The result is [`Sent`](SignalOutcome::Sent), [`Started`](SignalOutcome::Started) or [`NotNeeded`](SignalOutcome::NotNeeded), so the
    /// signal is never refused. A job that has closed the series or is asked to end loses its key to the new one, and may still run beside it.
    /// A dead job takes the signal for its retry, unless it was cancelled.
    ///
    /// # Errors
    /// As [`push_signal`](Self::push_signal) and [`enqueue`](Self::enqueue). [`ErrorKind::Config`](crate::ErrorKind::Config) when the task
    /// has no unique key, or has a due time or a deadline.
    ///
    /// # Example
    /// ```no_run
    /// # #[derive(serde::Serialize, serde::Deserialize)]
    /// # struct Chat { user: u64 }
    /// # impl venturi::Task for Chat { const KIND: &'static str = "chat"; type Carry = (); }
    /// # fn example(queue: &venturi::blocking::Queue, user: u64) -> Result<(), venturi::Error> {
    /// let chat = venturi::Submit::new(Chat { user }).once_until_ended(user);
    /// queue.push_or_start(chat, "message", &"Hello", Some("message-17"))?;
    /// # Ok(())
    /// # }
    /// ```
    #[doc(alias = "signal with start")]
    pub fn push_or_start<'a, T: Task>(
        &self,
        task: impl Into<Submit<'a, T>>,
        name: &str,
        value: &impl Serialize,
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let push = push_or_start::<T>(self.handle.new_job(task.into())?, name, value, id)?;
        Ok(block_on(self.handle.run(push))?.0)
    }

    /// As [`push_or_start`](Self::push_or_start), in your transaction. That has to be READ COMMITTED.
    ///
    /// Until the commit, other calls with this key wait, and its job can't end or pause. So keep the transaction short.
    ///
    /// # Errors
    /// As [`push_or_start`](Self::push_or_start). If the server rejects the call, your transaction has failed.
    pub fn push_or_start_with<'a, T: Task>(
        &self,
        client: &mut impl crate::blocking::Session,
        task: impl Into<Submit<'a, T>>,
        name: &str,
        value: &impl Serialize,
        id: Option<&str>,
    ) -> Result<SignalOutcome, Error> {
        let push = push_or_start::<T>(self.handle.new_job(task.into())?, name, value, id)?;
        let push = PushOrStart { notifies: self.handle.notifies(), ..push };
        Ok(block_on(crate::blocking::session::borrow(client, &self.handle.texts).ask(&push, PushOrStart::DOING))?.0)
    }

    /// The signals of a job that no wait has taken, oldest first. A job that has completed never reads them, so pass them on to another one.
    ///
    /// The list leaves out repeated signals of a name whose first one has counted, and those that were sent before schema 33.
    ///
    /// # Errors
    /// As [`job`](Self::job).
    pub fn unread_signals(&self, job: impl Into<Recipient>) -> Result<Vec<UnreadSignal>, Error> {
        block_on(with_job(&self.handle, job.into(), Vec::new(), |id| repairs::unread_signals(&self.handle, id)))
    }

    /// Takes one unread signal out of its series, for example a value that the job can't decode. It stays in the timeline.
    ///
    /// `name` and `number` are those of an [`UnreadSignal`]. Returns `false` if the job has no such unread signal. The job goes on with
    /// the next signal in its next run. To have that run now, [retry](Self::retry) the job.
    ///
    /// # Errors
    /// As [`cancel`](Self::cancel). [`ErrorKind::Conflict`](crate::ErrorKind::Conflict) while the job runs.
    pub fn set_signal_aside(&self, job: impl Into<Recipient>, name: &str, number: u32) -> Result<bool, Error> {
        block_on(with_job(&self.handle, job.into(), false, |id| {
            repairs::set_signal_aside(&self.handle, id, name, number)
        }))
    }
}
