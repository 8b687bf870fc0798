//! Requests to a queue, their responses, and the calls that wait for one.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};
use std::time::Instant;

use crate::connection::fault::{Fault, FaultKind};
use crate::error::{Error, ErrorKind};
use crate::job::ended::{Ended, KindCheck};
use crate::job::enqueued::Enqueued;
use crate::job::id::JobId;
use crate::job::submit::NewJobs;
use crate::queue::following::{Followed, JobEvents};
use crate::queue::queries::CopyJobs;
use crate::queue::queries::keyed::{Candidate, KeyedAnswer, KeyedJob};
use crate::sql::statement::{AnyStatement, Reply};
use crate::text::Json;

/// Bytes that a job holds besides its payload, and a call besides its jobs. An estimate.
const OVERHEAD: usize = 200;

/// Identifies a call.
pub(crate) type CallId = u64;

/// One thing that a queue's connection can do for a caller.
#[derive(Debug)]
pub(crate) enum Request {
    /// Answer when the queue can be used.
    Probe,
    /// Insert these rows, all or none.
    Enqueue(NewJobs),
    /// The same for many rows, once their ids are reserved.
    Copy(CopyJobs),
    /// Try to store a job with a dedup key. These calls wait in a list of their own.
    Keyed(KeyedRequest),
    /// Answer when a job has ended. These calls wait in a list of their own, too.
    Wait(WaitForEnd),
    /// Put jobs back whose leases have run out.
    RecoverStale,
    /// Run one statement of an admin call.
    Inquire(AnyStatement),
}

impl Request {
    pub(super) fn writes(&self) -> bool {
        match self {
            Self::Enqueue(_) | Self::Copy(_) | Self::Keyed(_) | Self::RecoverStale => true,
            Self::Inquire(statement) => statement.writes(),
            Self::Probe | Self::Wait(_) => false,
        }
    }

    /// Bytes that it holds while it waits.
    pub(super) fn weight(&self) -> usize {
        match self {
            Self::Enqueue(jobs) | Self::Copy(CopyJobs { jobs, .. }) => OVERHEAD + jobs.bytes() + OVERHEAD * jobs.len(),
            Self::Keyed(request) => {
                request.keyed.weight() + request.followers.iter().map(|it| it.weight()).sum::<usize>()
            }
            Self::Probe | Self::RecoverStale | Self::Inquire(_) | Self::Wait(_) => OVERHEAD,
        }
    }
}

#[derive(Debug)]
pub(crate) enum Response {
    Ready,
    /// The ids, in the order of the rows.
    Enqueued(Vec<i64>),
    Keyed(KeyedResponse),
    /// For a request with followers: one for each of its jobs.
    Chain(Vec<KeyedResponse>),
    Recovered(RecoveredStale),
    Found(Reply),
    Ended(Ended<Option<Json>>),
    JobEvents(Box<JobEvents>),
}

/// A request to answer when a job has ended.
#[derive(Debug)]
pub(crate) struct WaitForEnd {
    pub(crate) job: JobId,
    /// `None` means that the job may have any kind.
    pub(crate) check_kind: Option<KindCheck>,
    pub(crate) until: Instant,
    /// The caller holds the other end while it waits.
    pub(crate) caller: Weak<()>,
    /// Also answer when the job has more progress or output than this.
    pub(crate) followed: Option<Followed>,
}

/// The result of [`recover_stale`](crate::blocking::Queue::recover_stale).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RecoveredStale {
    /// Jobs that are pending again.
    pub repended: u64,
    /// Jobs that are dead now, because this was the last failure that the backstop allows.
    pub dead: u64,
    /// Jobs that are cancelled now, because a caller had asked for it while they ran.
    pub cancelled: u64,
}

/// An attempt to store a job with a dedup key.
#[derive(Debug)]
pub(crate) struct KeyedRequest {
    pub(crate) keyed: Arc<KeyedJob>,
    /// The rest of a chain. Each of these jobs is stored only if all before it are.
    pub(crate) followers: Vec<Arc<KeyedJob>>,
    /// The task's deadline, from the first response. `None` means that this is the first attempt.
    pub(crate) until: Option<Instant>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum KeyedResponse {
    Stored(Enqueued),
    /// The pending job with this key is not the one that the request expected. Decide again, and send another request.
    Changed {
        /// `None` means that no job with the key is pending.
        candidate: Option<Candidate>,
        /// The task's deadline. `None` means that it has none.
        until: Option<Instant>,
    },
}

impl KeyedResponse {
    /// After `Busy` the caller knows nothing about the pending job, and asks again.
    pub(super) fn new(answer: KeyedAnswer, until: Option<Instant>) -> Self {
        match answer {
            KeyedAnswer::Stored { id, effect, .. } => Self::Stored(Enqueued { id: JobId(id), effect }),
            KeyedAnswer::Changed(candidate) => Self::Changed { candidate, until },
            KeyedAnswer::Busy => Self::Changed { candidate: None, until },
        }
    }
}

/// A request that waits for its response.
#[derive(Debug)]
pub(super) struct Call<R = Request> {
    pub(super) id: CallId,
    pub(super) request: R,
    pub(super) deadline: Instant,
}

impl<R> Call<R> {
    pub(super) fn map<S>(self, change: impl FnOnce(R) -> S) -> Call<S> {
        Call { id: self.id, request: change(self.request), deadline: self.deadline }
    }
}

/// The calls that wait for the connection, oldest first. All wait equally long, so the oldest has the first deadline.
#[derive(Debug, Default)]
pub(super) struct WaitingCalls {
    calls: VecDeque<Call>,
    bytes: usize,
}

impl WaitingCalls {
    pub(super) fn is_empty(&self) -> bool {
        self.calls.is_empty()
    }

    /// Bytes that all of them hold.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn push(&mut self, call: Call) {
        self.bytes += call.request.weight();
        self.calls.push_back(call);
    }

    /// For a call that has waited before.
    pub(super) fn push_first(&mut self, call: Call) {
        self.bytes += call.request.weight();
        self.calls.push_front(call);
    }

    /// The same, but it stays behind older calls.
    pub(super) fn push_by_age(&mut self, call: Call) {
        self.bytes += call.request.weight();
        let older = self.calls.iter().take_while(|it| it.id < call.id).count();
        self.calls.insert(older, call);
    }

    pub(super) fn first(&self) -> Option<&Call> {
        self.calls.front()
    }

    pub(super) fn pop(&mut self) -> Option<Call> {
        let call = self.calls.pop_front()?;
        self.bytes -= call.request.weight();
        Some(call)
    }

    /// The next call whose deadline has passed.
    pub(super) fn pop_late(&mut self, now: Instant) -> Option<Call> {
        if self.deadline()? > now {
            return None;
        }
        self.pop()
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.first().map(|call| call.deadline)
    }

    pub(super) fn take_all(&mut self) -> VecDeque<Call> {
        std::mem::take(self).calls
    }

    pub(super) fn has_writes(&self) -> bool {
        self.calls.iter().any(|call| call.request.writes())
    }

    pub(super) fn take_if(&mut self, is_taken: impl Fn(&Request) -> bool) -> Vec<Call> {
        let (taken, others): (Vec<Call>, Vec<Call>) =
            self.take_all().into_iter().partition(|call| is_taken(&call.request));
        others.into_iter().for_each(|call| self.push(call));
        taken
    }
}

/// The error of a call whose deadline passed before it was done. `trouble` is the latest fault.
pub(super) fn timed_out(request: &Request, trouble: Option<&Fault>) -> Error {
    let (kind, what) = match request {
        Request::Enqueue(_) | Request::Copy(_) | Request::Keyed(_) => {
            (ErrorKind::NotEnqueued, "the job was not enqueued: ".to_owned())
        }
        Request::Inquire(inquiry) => (ErrorKind::Unavailable, format!("{}: ", inquiry.doing())),
        Request::Probe | Request::RecoverStale | Request::Wait(_) => (ErrorKind::Unavailable, String::new()),
    };
    unreachable_server(kind, &what, "in time", trouble)
}

/// Says that the server could not be reached, or refused the request, and adds its last message.
pub(super) fn unreachable_server(kind: ErrorKind, what: &str, when: &str, trouble: Option<&Fault>) -> Error {
    let error = |why| Error::new(kind, format!("{what}the server {why}; try again later"));
    let Some(fault) = trouble else { return error(format!("could not be reached {when}")) };
    let failed = if fault.kind == FaultKind::Connection { "could not be reached" } else { "did not accept it" };
    fault.cause_of(error(format!("{failed} {when} ({})", fault.message)))
}

/// The error of a call that would exceed `max_waiting`.
pub(super) fn overloaded(max_waiting: usize) -> Error {
    let why = format!("waiting calls already hold more than {max_waiting} bytes; try again later");
    Error::new(ErrorKind::Overloaded, format!("the call was rejected: {why}"))
}
