//! Decides what happens to a job when its run has ended.

use std::time::Duration;

use super::failure::{after_permanent_error, next_attempt};
use super::run::Run;
use crate::handler::crash::CRASHED;
use crate::handler::report::{RunEnd, RunReport, Unreadable};
use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::retry_after::RetryAfter;
use crate::job::wait::Wait;
use crate::limits::MAX_DELAY;
use crate::text;
use crate::worker::Rules;
use crate::worker::queries::claim_reply::Malformed;
use crate::worker::queries::settle::{RetryTerms, Settlement};
use crate::worker::settings::{DecodePolicy, PanicPolicy};

/// The reason for giving a job back with the lane of its task.
const LACKS_LANE: &str = "moved_to_lane";

/// When the workers that could not read a job try it again.
const UNREADABLE_DELAY: Duration = Duration::from_secs(3_600);

/// How long a job waits for a worker that can read it. It outlasts a rollback over a weekend.
const READER_TIMEOUT: Duration = Duration::from_secs(3 * 86_400);

/// The end of a claim, as it is to be stored.
#[derive(Debug)]
pub(crate) struct RunResult {
    pub(crate) settlement: Settlement,
    /// `None` if this worker doesn't know the job's kind.
    pub(crate) kind: Option<usize>,
    pub(crate) counts_as: CountsAs,
    /// Its job stays, although this worker deletes completed jobs. Another job may read its result.
    pub(crate) kept: bool,
    /// The job that may wait for the end of this one.
    pub(crate) parent: Option<i64>,
}

/// How a stored result appears in the worker's report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CountsAs {
    Settled,
    TimedOut,
    /// The handler says that it has completed the job itself. The result only applies if it has not.
    CompletedItself,
    /// The handler has completed the job itself, and then ended in another way.
    Overruled,
    /// Given back without a failure, for this reason.
    Released(&'static str),
    /// Cancelled instead of started, because it should have started earlier.
    Expired,
}

/// Why a stopping worker drops its futures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ForcedBy {
    /// `shutdown_timeout` is over.
    Timeout,
    /// The future of `run` was dropped.
    Drop,
}

impl RunResult {
    /// Gives a job back that can't run here.
    pub(crate) fn released(id: RunId, kind: Option<usize>, why: &'static str) -> Box<Self> {
        let settlement = Settlement { note: Some(why.to_owned()), unstarted: true, ..bare(id, JournalEvent::Released) };
        Box::new(Self { settlement, kind, counts_as: CountsAs::Released(why), kept: false, parent: None })
    }

    /// A claimed row that could not be read must not stay claimed.
    pub(crate) fn unreadable(rules: &Rules, row: &Malformed) -> Box<Self> {
        let (kind, message) = (rules.kind_index(&row.kind), format!("cannot decode the row: {}", row.why));
        let settlement = undecodable(rules, row.id, kind, message);
        Box::new(Self { settlement, kind, counts_as: CountsAs::Settled, kept: false, parent: None })
    }

    /// Ends a job that should have started earlier.
    pub(super) fn expired(id: RunId, kind: usize, parent: Option<i64>) -> Box<Self> {
        let settlement = Settlement { note: Some("expired".to_owned()), ..bare(id, JournalEvent::Cancelled) };
        Box::new(Self { settlement, kind: Some(kind), counts_as: CountsAs::Expired, kept: false, parent })
    }

    pub(super) fn reported(
        rules: &Rules,
        id: RunId,
        run: &Run,
        report: RunReport,
        forced_by: Option<ForcedBy>,
    ) -> Box<Self> {
        let is_forced = forced_by.is_some();
        let counts_as = match report.end {
            RunEnd::Aborted if run.has_timed_out() => CountsAs::TimedOut,
            RunEnd::Aborted if run.is_dropped_for_cancel() => CountsAs::Released("cancelled"),
            RunEnd::Aborted | RunEnd::NotStarted | RunEnd::Discarded if forced_by == Some(ForcedBy::Drop) => {
                CountsAs::Released("worker_dropped")
            }
            RunEnd::NotStarted if !is_forced => CountsAs::Released("not_started"),
            RunEnd::Aborted if !is_forced && run.batch.is_some() => CountsAs::Released("batch_aborted"),
            RunEnd::LacksLane(_) => CountsAs::Released(LACKS_LANE),
            RunEnd::BatchWaits => CountsAs::Released("batch_waits"),
            RunEnd::BatchPanicked(_) => CountsAs::Released("batch_panicked"),
            RunEnd::Aborted | RunEnd::NotStarted => CountsAs::Released("shutdown_timeout"),
            RunEnd::Discarded => CountsAs::Released("discarded"),
            RunEnd::CompletedItself(_) => CountsAs::CompletedItself,
            _ => CountsAs::Settled,
        };
        let kept = run.parent.is_some() && rules.config.discard_completed;
        Box::new(Self { kept, ..Self::of_run(rules, run, of_report(rules, id, run, report), counts_as) })
    }

    pub(super) fn timed_out(rules: &Rules, id: RunId, run: &Run) -> Box<Self> {
        Box::new(Self::of_run(rules, run, of_timeout(rules, id, run), CountsAs::TimedOut))
    }

    /// The server has not taken the jobs that this result stores. As a failure of its own job, it
    /// holds up no other result.
    pub(crate) fn refused_jobs(rules: &Rules, refused: &Settlement, run: &Run, why: &str) -> Box<Self> {
        let what = match (&refused.successor, &refused.next_jobs) {
            (_, None) => "continue_as: the server has not stored the successor",
            (None, Some(_)) => "context.enqueue: the server has not stored the tasks",
            (Some(_), Some(_)) => "the server has not stored the successor and the tasks of context.enqueue",
        };
        let (id, note) = (refused.id, text::note(&format!("{what}: {why}")));
        Box::new(Self::of_run(rules, run, of_failure(rules, id, run, None, Some(note)), CountsAs::Settled))
    }

    /// The server has not taken the lane of this job, which must not run without it.
    pub(crate) fn refused_lane(rules: &Rules, id: RunId, run: &Run, why: &str) -> Box<Self> {
        let note = text::note(&format!("the server has not stored the lane of this task: {why}"));
        Box::new(Self::of_run(rules, run, failed(id, None, Some(note)), CountsAs::Settled))
    }

    fn of_run(rules: &Rules, run: &Run, mut settlement: Settlement, counts_as: CountsAs) -> Self {
        let pauses = settlement.outcome == JournalEvent::Paused;
        settlement.retry.resets = run.has_reset_failures || pauses && rules.policy_of(Some(run.kind)).in_a_row;
        settlement.slot_wait = run.slot_wait.as_secs_f64();
        Self { settlement, kind: Some(run.kind), counts_as, kept: false, parent: run.parent }
    }
}

/// The result to store for a run that has ended like this.
fn of_report(rules: &Rules, id: RunId, run: &Run, report: RunReport) -> Settlement {
    let RunReport { end, carry, attachment, degraded, waits, successor, next_jobs, unreadable, .. } = report;
    // The error of a whole batch may come from a step of another job.
    let failed_step = report.failed_step.filter(|_| !report.has_shared_error);
    let note = |text: Option<String>| join_notes(text, degraded.clone());
    let retried = |text: String| of_failure(rules, id, run, None, note(Some(text)));
    match end {
        RunEnd::Completed { note: text } => {
            Settlement { attachment, successor, next_jobs, note: note(text), ..bare(id, JournalEvent::Completed) }
        }
        // This applies only if the handler's transaction was not committed.
        RunEnd::CompletedItself(method) => {
            let text =
                format!("the handler called {method} and returned Completed, but the transaction was not committed");
            Settlement { attachment, ..retried(text) }
        }
        RunEnd::Paused { resume_in, note: text } => {
            let waits: Vec<Wait> =
                waits.into_iter().map(|wait| wait.paused_after(run.ran.unwrap_or_default())).collect();
            let delay = waits.iter().filter_map(Wait::time).fold(resume_in.min(MAX_DELAY), Ord::min).as_secs_f64();
            // Another worker may be able to read the signal that this run has passed over.
            let reader_timeout = unreadable.filter(|_| !waits.is_empty()).map(|_| f64::INFINITY);
            let retry = RetryTerms { reader_timeout, ..RetryTerms::default() };
            Settlement { delay, waits, attachment, carry, retry, note: note(text), ..bare(id, JournalEvent::Paused) }
        }
        RunEnd::Failed { message, permanent: true } => {
            let terms = after_permanent_error(rules.policy_of(Some(run.kind)), run);
            let failure = failed(id, terms.map(|_| Duration::ZERO), note(Some(message)));
            Settlement { attachment, failed_step, retry: terms.unwrap_or_default(), ..failure }
        }
        RunEnd::Failed { message, permanent: false } => {
            let failure = match unreadable {
                Some(what) => of_unreadable(rules, id, run, what, note(Some(message))),
                None => retried(message),
            };
            Settlement { attachment, carry, failed_step, ..failure }
        }
        RunEnd::Deferred { message, after } => {
            let failure = of_failure(rules, id, run, Some(after), note(Some(message.into())));
            Settlement { attachment, carry, failed_step, ..failure }
        }
        // A test should not have to wait for the backoff.
        RunEnd::Crashed => Settlement { delay: 0.0, ..retried(CRASHED.into()) },
        RunEnd::Panicked(message) => match rules.config.panic_policy {
            PanicPolicy::Retry => Settlement { suspect: run.batch.is_some(), ..retried(message) },
            PanicPolicy::Dead => Settlement { note: note(Some(message)), ..bare(id, JournalEvent::Dead) },
        },
        RunEnd::BatchPanicked(message) => {
            let note = note(Some(format!("its batch {message}")));
            Settlement { note, suspect: true, ..bare(id, JournalEvent::Released) }
        }
        RunEnd::Undecodable(message) => undecodable(rules, id, Some(run.kind), message),
        RunEnd::Aborted if run.has_timed_out() => of_timeout(rules, id, run),
        // The server ends a released job as cancelled, if it knows of the cancel.
        RunEnd::Aborted if run.is_dropped_for_cancel() => {
            let text = format!("its handler was dropped {:?} after the cancel", rules.config.shutdown_timeout);
            Settlement { note: Some(text), ..bare(id, JournalEvent::Released) }
        }
        RunEnd::LacksLane(lane) => {
            let note = Some(LACKS_LANE.to_owned());
            Settlement { lane: Some(lane), note, unstarted: true, ..bare(id, JournalEvent::Released) }
        }
        RunEnd::NotStarted => Settlement { unstarted: true, ..bare(id, JournalEvent::Released) },
        RunEnd::Aborted | RunEnd::Discarded | RunEnd::BatchWaits => bare(id, JournalEvent::Released),
    }
}

fn of_failure(rules: &Rules, id: RunId, run: &Run, after: Option<RetryAfter>, note: Option<String>) -> Settlement {
    let (delay, terms) = next_attempt(rules.policy_of(Some(run.kind)), id, run, after).unzip();
    Settlement { retry: terms.unwrap_or_default(), ..failed(id, delay, note) }
}

/// The result for a run that took too long. Its retry is never at once, because the job would most likely do the same again.
fn of_timeout(rules: &Rules, id: RunId, run: &Run) -> Settlement {
    let note = Some(format!("timed out after {:?}", rules.timeout_of(run.kind).unwrap_or_default()));
    let mut settlement = of_failure(rules, id, run, None, note);
    if !settlement.ends_job() {
        settlement.delay = settlement.delay.max(rules.policy_of(Some(run.kind)).backoff.base().as_secs_f64());
    }
    settlement
}

/// Without a delay, the job is dead.
fn failed(id: RunId, retry_in: Option<Duration>, note: Option<String>) -> Settlement {
    let outcome = if retry_in.is_some() { JournalEvent::Retried } else { JournalEvent::Dead };
    Settlement { delay: retry_in.unwrap_or_default().as_secs_f64(), note, ..bare(id, outcome) }
}

/// The result for a job whose payload or carry this worker can't decode.
fn undecodable(rules: &Rules, id: RunId, kind: Option<usize>, message: String) -> Settlement {
    let note = join_notes(Some(message), None);
    match rules.config.decode_policy {
        DecodePolicy::Retry => Settlement { unstarted: true, ..left_to_others(rules, id, kind, note) },
        DecodePolicy::Dead => failed(id, None, note),
    }
}

/// Most likely a deployment is going on, so the job uses no attempt. Each other worker tries it at
/// once (`promotion/`).
fn left_to_others(rules: &Rules, id: RunId, kind: Option<usize>, note: Option<String>) -> Settlement {
    let may_die = rules.policy_of(kind).attempts.is_some();
    let reader_timeout = Some(if may_die { READER_TIMEOUT.as_secs_f64() } else { f64::INFINITY });
    let retry = RetryTerms { is_spared: true, reader_timeout, ..RetryTerms::default() };
    Settlement { retry, ..failed(id, Some(UNREADABLE_DELAY), note) }
}

/// The result for a run that has failed because it could not decode a value of its journal.
fn of_unreadable(rules: &Rules, id: RunId, run: &Run, what: Unreadable, note: Option<String>) -> Settlement {
    match what {
        Unreadable::NeededValue => left_to_others(rules, id, Some(run.kind), note),
        // The next run pauses, so that another signal or the timeout still wakes the job.
        Unreadable::PassedSignal => {
            let retry = RetryTerms { is_spared: true, ..RetryTerms::default() };
            Settlement { retry, ..failed(id, Some(Duration::ZERO), note) }
        }
    }
}

fn bare(id: RunId, outcome: JournalEvent) -> Settlement {
    Settlement {
        id,
        outcome,
        delay: 0.0,
        note: None,
        failed_step: None,
        attachment: None,
        carry: None,
        unstarted: false,
        suspect: false,
        waits: Vec::new(),
        retry: RetryTerms::default(),
        successor: None,
        next_jobs: None,
        lane: None,
        slot_wait: 0.0,
    }
}

/// The note to store: what the handler said, after what could not be stored as it wanted.
fn join_notes(text: Option<String>, degraded: Option<String>) -> Option<String> {
    let joined = match (text, degraded) {
        (Some(text), Some(degraded)) => format!("{degraded}; {text}"),
        (text, degraded) => text.or(degraded)?,
    };
    Some(text::note(&joined))
}
