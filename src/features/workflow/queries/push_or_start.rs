//! Pushing a signal to a job that may have to be enqueued first.

use tokio_postgres::types::Json as AsJson;

use crate::handler::queries::signals::{SendSignal, SignalOutcome};
use crate::job::submit::NewJob;
use crate::sql::prelude::*;
use crate::sql::statement::AnyStatement;

#[derive(Clone, Debug)]
pub(crate) struct PushOrStart {
    pub(crate) signal: SendSignal,
    pub(crate) job: NewJob,
    /// Wakes workers when the transaction commits.
    pub(crate) notifies: bool,
}

impl Operation for PushOrStart {
    type Output = <SendSignal as Operation>::Output;
    /// Its function passes the work on to the node by itself, and notifies where workers listen.
    const TEXT: Text = sql!("push_or_start").on_any_server().plain_call(&["answer", "job"]);
    const DOING: &'static str = SendSignal::DOING;
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        let Self { signal, job, notifies } = self;
        vec![
            param(&signal.kinds),
            param(&signal.key),
            param(&signal.name),
            param(AsJson(&*signal.value)),
            param(&signal.id),
            param(AsJson(&*job.payload)),
            param(job.priority.code()),
            param(&job.lane),
            param(&job.trace),
            param(*notifies),
        ]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        self.signal.read(rows)
    }

    fn order_key(&self) -> Option<String> {
        self.signal.order_key()
    }

    fn after_lock_timeout(&self) -> Option<AnyStatement> {
        self.signal.after_lock_timeout()
    }

    fn announce(&self, output: &Self::Output, notifications: &mut PendingNotifications) {
        match output {
            (SignalOutcome::Started, Some(_)) => notifications.add_one_job(&self.job.kind, 0.0),
            _ => self.signal.announce(output, notifications),
        }
    }
}
