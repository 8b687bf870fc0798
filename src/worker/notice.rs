//! The messages between the parts of a worker. The engine delivers them, in order.

use std::cell::RefCell;
use std::collections::{BTreeSet, VecDeque};
use std::rc::Rc;
use std::time::{Duration, Instant};

use super::queries::next_work::WorkAhead;
use super::runs::confirmation::Confirmation;
use super::runs::result::RunResult;
use super::runs::run::RowState;
use super::shutdown_report::LeftReason;
use super::time_slices::Ranks;
use super::{ConnectionId, Output};
use crate::error::Error;
use crate::events::observer::Event;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::sql::notification::CancelledJobs;

/// A message for all duties.
#[derive(Debug)]
pub(crate) enum Notice {
    Connected(ConnectionId),
    /// A statement for this worker's claims has lost its reply. It may take effect or not.
    ReplyLost,
    /// That statement was a claim.
    ClaimInDoubt,
    Outage(Outage),
    /// The worker may have missed something, so all hints are void.
    Rescan,
    /// A statement has missed a table, the whole schema, or what this worker has declared.
    TableMissing,

    /// The payload of a notification.
    Notified(String),
    /// These running jobs may have been cancelled.
    CancelRequested(CancelledJobs),
    SchedulesChanged,
    /// A worker has gained or lost its rank.
    PeersChanged,
    /// A transaction has enqueued a few jobs, and has notified. These are the kinds that this
    /// worker has of them.
    Committed {
        lot: u64,
        kinds: BTreeSet<usize>,
    },
    /// Another worker has made this kind busy.
    BecameBusy(usize),
    /// This kind may have jobs whose enqueues were silent, and may get more of them.
    Silence {
        kind: usize,
        goes_on: bool,
    },
    /// Other workers should hear of this.
    Announce(Announcement),

    /// There may be a job of any kind for this worker now.
    Claimable,
    /// The same for the kind with this index.
    Ready(usize),
    /// All workers have heard that this kind has a few new jobs. The lot says who claims first.
    FewReady {
        kind: usize,
        lot: u64,
    },
    /// This worker has made a few jobs of that kind ready, and no other knows of them.
    MadeReady(usize),
    /// A job for this worker will be due at this time.
    DueAt(Instant),
    /// The wait of this job may be over.
    MayResume(i64),
    /// Another worker has left rows in the table `wake`.
    WakesLeft,
    /// From now on, this worker may have a row in the table of live workers.
    Joining,
    /// The limits and the policy that this kind has in the code are stored.
    Declared(usize),
    /// They may be lost, and will be stored again.
    Undeclared(usize),
    /// The kinds with cooldowns that the server does not know yet. They must not be claimed.
    Cooling(BTreeSet<usize>),
    Claimed {
        jobs: usize,
        may_be_more: bool,
    },
    /// A claim has got a job of this busy kind.
    ClaimedWhileBusy(usize),
    /// A claim has given lanes other places in their rounds.
    MovedTurns,
    PollWanted,
    PollSent,
    Polled(WorkAhead),

    /// With the index of its kind.
    RunStarted(RunId, usize),
    HandlerStopped(Stopped),
    /// This run writes output. Its result waits until that is closed.
    OutputOpened(RunId),
    OutputClosed(RunId),
    /// The server has stored this result. The run still has its slot.
    Stored(Box<RunResult>),
    /// A result was discarded. With the index of its kind, if that is known.
    LateResult(RunId, Option<usize>),
    LeftClaimed(RunId, Option<usize>, LeftReason),

    RenewalWanted,
    /// The last renewal has failed, or not.
    RenewalsFail(bool),
    /// The server may disagree about which claims this worker has.
    ReconcileWanted,
    /// While `true`, a reconciliation waits until the second connection is free.
    ReconcileWaits(bool),
    /// The lease of another worker has ended, unless it was renewed.
    LeaseMayEnd,
    /// Recovery has ended this job, which may be in a lane.
    RecoveredAsDead(i64),
}

/// A time in which workers could not renew their leases.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Outage {
    /// The work connection is lost, or the server rejects its statements for now.
    Began,
    /// It works. A worker that has just connected can't know whether there was an outage.
    Ended,
    /// The work connection stayed up, but other workers may have been cut off since then.
    Suspected(Instant),
    /// The server's clock was set, so all leases may have expired.
    ClockJumped,
}

#[derive(Debug)]
pub(crate) enum Announcement {
    Ready(String),
    /// A few ready jobs of a kind that this worker does not have.
    FewReady(String),
    Due(String, Instant),
    /// Jobs of an unknown kind are ready.
    Any,
    /// This running job was asked to end.
    Cancelled(i64),
    /// This worker leaves rows in the table `wake`.
    Wakes,
}

/// A run whose handler has stopped.
#[derive(Debug)]
pub(crate) struct Stopped {
    pub(super) started_at: Instant,
    pub(super) kind: usize,
    pub(super) how: Stop,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    /// It has completed or paused after this time.
    Succeeded(Duration),
    Failed,
    /// No thread could be started for it.
    NotStarted,
    /// The spawner has dropped it.
    Discarded,
}

/// Which duties may send statements.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    /// Only the check of the schema, which has not passed yet.
    Closed,
    Open,
    /// The database needs a repair or a migration, or its version is in doubt. Meanwhile the worker
    /// only checks it and renews its leases.
    Suspended,
}

/// A message for one part, or a notice for all.
#[derive(Debug)]
pub(super) enum Directive {
    Notice(Notice),
    /// The result of a check of the schema.
    Admit(Admission),
    Rank(Ranks),
    /// With the time at which their claim was sent.
    Start(Instant, Vec<ClaimedJob>),
    /// The same for jobs that were fetched ahead.
    AddToWindow(Instant, Vec<ClaimedJob>),
    /// The jobs of the window may still begin, by a check that was sent at this time.
    WindowChecked(Instant),
    /// The server has stored the start of this job from the window.
    StartRecorded(RunId),
    /// The server has stored that this job waits until it can run alone.
    WaitRecorded(RunId),
    /// This job must not begin, unless it has.
    GiveBack(RunId),
    /// As [`Notice::Cooling`].
    Cooling(BTreeSet<usize>),
    /// Jobs that were claimed for open batches.
    Fill(Vec<ClaimedJob>),
    /// With the index of its kind.
    StartBatch(usize),
    /// Someone has asked to cancel the job of this run.
    Cancel(RunId),
    /// This run has stored a new step.
    Progressed(RunId),
    /// What the latest reply says about the claim of this run.
    Confirm(RunId, Option<Confirmation>),
    Settle(Box<RunResult>),
    /// The server has a claim in this worker's name that has no run.
    Orphan(RunId),
    /// The row of this run has a new state.
    Row(RunId, RowState),
    ClaimLost(RunId),
    /// Gives up all connections, so that each duty takes the server to have forgotten everything.
    Reconnect,
    /// Waiting can't help. The worker stops, and returns this error.
    Fail(Error),
}

/// Takes the messages of all parts, and their instructions to the driver. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Mailbox {
    directives: Rc<RefCell<VecDeque<Directive>>>,
    outputs: Rc<RefCell<VecDeque<Output>>>,
}

impl Mailbox {
    pub(crate) fn notice(&self, notice: Notice) {
        self.direct(Directive::Notice(notice));
    }

    pub(crate) fn observe(&self, event: Event) {
        self.output(Output::Observe(event));
    }

    pub(super) fn direct(&self, directive: Directive) {
        self.directives.borrow_mut().push_back(directive);
    }

    pub(super) fn output(&self, output: Output) {
        self.outputs.borrow_mut().push_back(output);
    }

    pub(super) fn next_directive(&self) -> Option<Directive> {
        self.directives.borrow_mut().pop_front()
    }

    pub(super) fn next_output(&self) -> Option<Output> {
        self.outputs.borrow_mut().pop_front()
    }
}
