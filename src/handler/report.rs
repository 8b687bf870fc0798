//! The report of a run to its worker. It is sent when the run has really ended: its handler is gone, and so is every
//! [`Hold`].

use std::fmt;
use std::sync::Arc;
#[cfg(feature = "async")]
use std::sync::Weak;
use std::time::Duration;

use crate::job::next_jobs::NextJobs;
use crate::job::retry_after::RetryAfter;
use crate::job::successor::Successor;
use crate::job::wait::Wait;
use crate::sync::Mutex;
use crate::text::Json;

/// The end of a run, as the worker learns of it. The worker then decides what happens to the job.
#[derive(Debug)]
pub(crate) struct RunReport {
    pub(crate) end: RunEnd,
    /// The carry, if it has to be stored.
    pub(crate) carry: Option<Json>,
    pub(crate) attachment: Option<Json>,
    /// A warning about a carry that could not be stored, or about an error beside a wait.
    pub(crate) degraded: Option<String>,
    /// The job has children.
    pub(crate) has_children: bool,
    /// The waits of its pause.
    pub(crate) waits: Box<[Wait]>,
    /// The step whose error the handler has returned.
    pub(crate) failed_step: Option<Arc<str>>,
    /// Its error is that of a whole batch, so another job may be the cause.
    pub(crate) has_shared_error: bool,
    /// These two count only if the run has completed.
    pub(crate) successor: Option<Box<Successor>>,
    pub(crate) next_jobs: Option<Box<NextJobs>>,
    /// What the run has failed or paused for, because this code could not decode it.
    pub(crate) unreadable: Option<Unreadable>,
}

/// A value in a job's journal that another version of the code may be able to decode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unreadable {
    /// The job can't go on without it.
    NeededValue,
    /// The job may go on with another signal.
    PassedSignal,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RunEnd {
    Completed {
        note: Option<String>,
    },
    Paused {
        resume_in: Duration,
        note: Option<String>,
    },
    Failed {
        message: String,
        permanent: bool,
    },
    /// It has failed, and its error names the time of the next attempt.
    Deferred {
        message: Box<str>,
        after: RetryAfter,
    },
    /// The text begins with "panicked: ".
    Panicked(String),
    /// The same in a batch of several jobs. Any of them may be the cause.
    BatchPanicked(String),
    /// The wait of another job has ended the call of their batch.
    BatchWaits,
    /// The handler has completed the job in its own transaction, with this method.
    CompletedItself(&'static str),
    /// The payload or the carry did not decode.
    Undecodable(String),
    /// The job was stored without this lane, which its task has. So its handler was not called.
    LacksLane(Box<str>),
    /// A crash test has interrupted the run.
    Crashed,
    /// The worker asked to drop the future.
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only a future can be dropped"))]
    Aborted,
    /// The run was taken back before its handler started.
    NotStarted,
    /// The application's spawner dropped the run.
    Discarded,
}

#[cfg(test)]
impl RunEnd {
    /// A panic has a location only after some test has started a worker.
    pub(crate) fn without_location(self) -> Self {
        match self {
            Self::Panicked(text) => Self::Panicked(test_support::without_place(&text)),
            other => other,
        }
    }
}

impl RunReport {
    pub(crate) fn new(end: RunEnd) -> Self {
        Self {
            end,
            carry: None,
            attachment: None,
            degraded: None,
            has_children: false,
            waits: Box::default(),
            failed_step: None,
            has_shared_error: false,
            successor: None,
            next_jobs: None,
            unreadable: None,
        }
    }

    pub(crate) fn panicked(panic: String) -> Self {
        Self::new(RunEnd::Panicked(panic))
    }
}

/// Sends the report of a run when the last clone is dropped.
///
/// `Drop` sends it, so it is sent exactly once. If the run left no report, its spawner dropped it.
#[derive(Clone)]
pub(crate) struct ReportGuard {
    inner: Arc<PendingReport<SendReport>>,
}

/// Does not delay the report.
#[cfg(feature = "async")]
pub(crate) struct WeakReportGuard(Weak<PendingReport<SendReport>>);

type SendReport = dyn Fn(RunReport) + Send + Sync;

struct PendingReport<F: Fn(RunReport) + ?Sized> {
    report: Mutex<Option<RunReport>>,
    send: F,
}

impl ReportGuard {
    pub(crate) fn new(send: impl Fn(RunReport) + Send + Sync + 'static) -> Self {
        Self { inner: Arc::new(PendingReport { report: Mutex::new(None), send }) }
    }

    /// Sets the report. It is sent when the last clone is dropped.
    pub(crate) fn report(self, report: RunReport) {
        let mut stored = self.inner.report.lock();
        stored.get_or_insert(report);
    }

    pub(crate) fn hold(&self) -> Hold {
        Hold { _guard: self.clone() }
    }

    #[cfg(feature = "async")]
    pub(crate) fn downgrade(&self) -> WeakReportGuard {
        WeakReportGuard(Arc::downgrade(&self.inner))
    }
}

#[cfg(feature = "async")]
impl WeakReportGuard {
    /// `None` means that the report was sent.
    pub(crate) fn upgrade(&self) -> Option<ReportGuard> {
        self.0.upgrade().map(|inner| ReportGuard { inner })
    }
}

impl<F: Fn(RunReport) + ?Sized> Drop for PendingReport<F> {
    fn drop(&mut self) {
        let report = self.report.get_mut().take();
        (self.send)(report.unwrap_or_else(|| RunReport::new(RunEnd::Discarded)));
    }
}

impl fmt::Debug for ReportGuard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ReportGuard")
    }
}

/// Keeps a job claimed while its work continues outside of the handler.
///
/// Give a hold to work that outlives the handler's future, such as a closure on a thread pool. Until you drop it, the
/// job stays claimed and its lease is renewed. The job is neither settled nor released.
///
/// After a timeout, and when the worker stops, the worker waits for a hold only for `abort_grace`. Then the lease may
/// expire while the work continues.
#[derive(Clone, Debug)]
pub struct Hold {
    _guard: ReportGuard,
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    fn report_guard() -> (ReportGuard, mpsc::Receiver<RunEnd>) {
        let (sender, receiver) = mpsc::channel();
        (ReportGuard::new(move |report| sender.send(report.end).unwrap()), receiver)
    }

    #[test]
    fn a_report_is_sent_when_the_last_hold_is_gone() {
        let (report_guard, sent) = report_guard();
        let hold = report_guard.hold();
        let copy = hold.clone();
        report_guard.report(RunReport::new(RunEnd::Aborted));
        drop(hold);
        assert!(sent.try_recv().is_err());
        drop(copy);
        assert_eq!(sent.try_recv(), Ok(RunEnd::Aborted));
        assert!(sent.try_recv().is_err());
    }

    #[test]
    fn a_run_that_is_thrown_away_says_so() {
        let (report_guard, sent) = report_guard();
        drop(report_guard);
        assert_eq!(sent.try_recv(), Ok(RunEnd::Discarded));
    }
}
