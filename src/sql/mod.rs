//! The conversation with the database.
//!
//! Each operation is a file beside its SQL. The file has the parameters, names the texts, and reads the rows into one of the
//! answers in `reply.rs`. The head of a `.sql` file says what the statement does. A new operation is a new file, and a line in
//! [`operations!`].
#![deny(clippy::disallowed_methods)]

pub(crate) mod cancel;
pub(crate) mod check;
pub(crate) mod checkpoint;
pub(crate) mod citus;
pub(crate) mod claim;
pub(crate) mod cleanup;
pub(crate) mod complete;
pub(crate) mod delete;
pub(crate) mod diagnose;
pub(crate) mod ends;
pub(crate) mod enqueue;
pub(crate) mod enqueue_keyed;
pub(crate) mod exchange;
pub(crate) mod facts;
pub(crate) mod find;
pub(crate) mod interest;
pub(crate) mod inventory;
pub(crate) mod journal;
pub(crate) mod kinds;
pub(crate) mod limits;
pub(crate) mod migration;
pub(crate) mod next_ready;
pub(crate) mod next_work;
pub(crate) mod notification;
pub(crate) mod notify;
pub(crate) mod own_claims;
pub(crate) mod param;
pub(crate) mod promote;
pub(crate) mod recover;
pub(crate) mod renew;
pub(crate) mod reply;
pub(crate) mod requeue;
pub(crate) mod rows;
pub(crate) mod run_now;
pub(crate) mod schedules;
pub(crate) mod session;
pub(crate) mod settle;
pub(crate) mod stats;
pub(crate) mod steps;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod text;
pub(crate) mod throughput;

use tokio_postgres::Row;

use crate::connection::fault::ReadError;

use enqueue::Encoded;
use param::Param;
use reply::Reply;
use text::Text;

/// One text, and what goes with it.
#[derive(Debug)]
pub(crate) struct Command<'a> {
    pub(crate) text: Text,
    pub(crate) params: Vec<Param<'a>>,
    /// The data of a `COPY … FROM STDIN`.
    pub(crate) data: Option<Encoded>,
}

impl<'a> Command<'a> {
    fn new(text: Text, params: Vec<Param<'a>>) -> Self {
        Self { text, params, data: None }
    }
}

/// An operation: the commands to send, and the reading of the answer.
pub(crate) trait Operation {
    const TEXT: Text;
    /// The other texts that it may send.
    const MORE: &'static [Text] = &[];
    /// The operation in words, for the message of an error.
    const DOING: &'static str = "asking the database";
    /// An operation that changes something leaves its caller in doubt when the answer is lost.
    const WRITES: bool = false;

    fn params(&self) -> Vec<Param<'_>> {
        Vec::new()
    }

    /// The commands in order. Several are one transaction.
    fn commands(&self) -> Vec<Command<'_>> {
        vec![Command::new(Self::TEXT, self.params())]
    }

    /// Reads the rows of the last command. Those before it only prepare something.
    fn read(&self, rows: &[Row]) -> Result<Reply, ReadError>;

    /// Reads the rows of all commands.
    fn read_all(&self, results: &[Vec<Row>]) -> Result<Reply, ReadError> {
        let rows = results.last().ok_or_else(|| ReadError::new("no result"))?;
        self.read(rows)
    }

    /// Says whether to ask again while another transaction holds the row.
    fn is_patient(&self) -> bool {
        false
    }

    /// Says whether it writes many jobs, so that the server may get through with fewer.
    fn is_batch(&self) -> bool {
        false
    }

    #[cfg(test)]
    fn name(&self) -> &'static str {
        Self::TEXT.name
    }
}

macro_rules! operations {
    ($($name:ident($module:ident::$operation:ident),)*) => {
        /// Everything that a worker or a queue asks the database.
        #[derive(Clone, Debug)]
        pub(crate) enum Statement {
            $($name($module::$operation),)*
        }

        $(impl From<$module::$operation> for Statement {
            fn from(operation: $module::$operation) -> Self {
                Self::$name(operation)
            }
        })*

        /// The methods of [`Operation`], for whichever it is.
        impl Statement {
            pub(crate) fn commands(&self) -> Vec<Command<'_>> {
                match self { $(Self::$name(it) => it.commands(),)* }
            }

            pub(crate) fn read(&self, results: &[Vec<Row>]) -> Result<Reply, ReadError> {
                match self { $(Self::$name(it) => it.read_all(results),)* }
            }

            pub(crate) fn doing(&self) -> &'static str {
                match self { $(Self::$name(_) => $module::$operation::DOING,)* }
            }

            pub(crate) fn writes(&self) -> bool {
                match self { $(Self::$name(_) => $module::$operation::WRITES,)* }
            }

            pub(crate) fn is_patient(&self) -> bool {
                match self { $(Self::$name(it) => it.is_patient(),)* }
            }

            pub(crate) fn is_batch(&self) -> bool {
                match self { $(Self::$name(it) => it.is_batch(),)* }
            }

            #[cfg(test)]
            pub(crate) fn name(&self) -> &'static str {
                match self { $(Self::$name(it) => it.name(),)* }
            }
        }

        fn texts() -> impl Iterator<Item = Text> {
            [$((&[$module::$operation::TEXT], $module::$operation::MORE),)*]
                .into_iter()
                .flat_map(|(text, more)| text.iter().chain(more).copied())
        }
    };
}

operations! {
    // A worker's.
    Exchange(exchange::SettleAndClaim),
    Renew(renew::Renew),
    Stale(recover::Stale),
    Recover(recover::Recover),
    Promote(promote::Promote),
    NextWork(next_work::NextWork),
    NextReady(next_ready::NextReady),
    OwnClaims(own_claims::OwnClaims),
    Checkpoint(checkpoint::Checkpoint),
    History(journal::History),
    Steps(steps::ReadSteps),
    CheckClaims(steps::CheckClaims),
    StoreSteps(steps::StoreSteps),
    RefuseSignal(steps::RefuseSignal),
    StoreChildren(steps::StoreChildren),
    Children(steps::ReadChildren),
    ForgetChildren(steps::ForgetChildren),
    Cancellations(cancel::Cancellations),
    CleanupOnce(cleanup::CleanupOnce),
    DeclareLimits(limits::DeclareLimits),
    DeclareSchedules(schedules::DeclareSchedules),
    FindDueSchedules(schedules::FindDueSchedules),
    FireSchedules(schedules::FireSchedules),
    AddThroughput(throughput::AddThroughput),
    Interest(notify::ShowInterest),
    Listen(notify::Listen),
    // A queue's.
    Enqueue(enqueue::Enqueue),
    EnqueueKeyed(enqueue_keyed::EnqueueKeyed),
    Reserve(enqueue::ReserveIds),
    Copy(enqueue::CopyJobs),
    Job(find::ReadJob),
    Ends(ends::ReadEnds),
    Find(find::Find),
    Journal(journal::ReadJournal),
    Stats(stats::CountJobs),
    StatsUpTo(stats::CountJobsUpTo),
    Lanes(stats::ListLanes),
    Throughput(throughput::ReadThroughput),
    Workers(stats::ListWorkers),
    Cancel(cancel::Cancel),
    Requeue(requeue::Requeue),
    RunNow(run_now::RunNow),
    Signal(steps::SendSignal),
    Delete(delete::Delete),
    PauseKind(kinds::PauseKind),
    ResumeKind(kinds::ResumeKind),
    PausedKinds(kinds::ListPausedKinds),
    SetLimits(limits::SetLimits),
    ResetLimits(limits::ResetLimits),
    Limits(limits::ListLimits),
    ResumeLane(limits::ResumeLane),
    Schedules(schedules::ListSchedules),
    SetSchedule(schedules::SetSchedule),
    PauseSchedule(schedules::PauseSchedule),
    RunSchedule(schedules::RunSchedule),
    RemoveSchedule(schedules::RemoveSchedule),
    CleanupCount(cleanup::CleanupCount),
    CleanupKind(cleanup::CleanupKind),
    CleanupKindCount(cleanup::CleanupKindCount),
    Diagnose(diagnose::Diagnose),
    FirstReady(diagnose::FirstReady),
    Inventory(diagnose::TakeInventory),
    // Both have these.
    Wake(steps::Wake),
    Check(check::CheckVersion),
    Notify(notify::Notify),
    Cleanup(cleanup::CleanupBatch),
    // In a transaction of the application's.
    Complete(complete::Complete),
}
