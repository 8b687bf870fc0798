//! Settling finished runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio_postgres::types::Json as AsJson;

use crate::job::id::RunId;
use crate::job::journal::JournalEvent;
use crate::job::next_jobs::NextJobs;
use crate::job::successor::Successor;
use crate::job::wait::{Cause, Wait};
use crate::sql::prelude::*;
use crate::sql::text::with_part;
use crate::text::{self, Json};

pub(super) const SETTLE: Text = sql!("settle");
pub(super) const SETTLE_COMPLETED: Text = Text::new("settle_completed", || {
    with_accepted(&with_part(include_str!("settle_completed.sql"), "{completed}", &brief(COMPLETED)))
});
pub(super) const SETTLE_DISCARDED: Text = Text::new("settle_discarded", || {
    with_accepted(&with_part(include_str!("settle_discarded.sql"), "{discarded}", &brief(DISCARDED)))
});

/// The SQL of a brief settlement.
pub(super) const COMPLETED: &str = include_str!("parts/completed.sql");
pub(super) const DISCARDED: &str = include_str!("parts/discarded.sql");

/// Fills in what both brief settlements share.
pub(super) fn brief(template: &str) -> String {
    with_part(template, "{claimed_rows}", include_str!("parts/claimed_rows.sql"))
}

/// Fills in the reply of a brief settlement.
fn with_accepted(template: &str) -> String {
    with_part(template, "{accepted}", include_str!("parts/accepted.sql"))
}

/// Results of runs of one worker.
#[derive(Clone, Debug)]
pub(crate) struct Settle {
    pub(crate) worker: Arc<str>,
    pub(crate) rows: Vec<Settlement>,
    /// Delete completed jobs instead of keeping them.
    pub(crate) discard: bool,
    /// All rows are completed, and the answer names only those that are accepted.
    pub(crate) brief: bool,
}

/// The result of one run.
#[derive(Clone, Debug)]
pub(crate) struct Settlement {
    pub(crate) id: RunId,
    pub(crate) outcome: JournalEvent,
    /// Seconds until it may run again; for retried and paused.
    pub(crate) delay: f64,
    pub(crate) note: Option<String>,
    /// The step whose error is in the note.
    pub(crate) failed_step: Option<Arc<str>>,
    pub(crate) attachment: Option<Json>,
    /// `None` means that the stored one stays.
    pub(crate) carry: Option<Json>,
    /// The handler never began. So the job keeps the deadline for its start.
    pub(crate) unstarted: bool,
    /// Its next run must be alone, because it may have caused a panic.
    pub(crate) suspect: bool,
    /// The waits of a paused job.
    pub(crate) waits: Vec<Wait>,
    pub(crate) retry: RetryTerms,
    /// The job as which a completed one continues.
    pub(crate) successor: Option<Box<Successor>>,
    /// The jobs that a completed one enqueues.
    pub(crate) next_jobs: Option<Box<NextJobs>>,
    /// The lane that a released job gets, because it was stored without the lane of its task.
    pub(crate) lane: Option<Box<str>>,
    /// Seconds from the claim to the start, if the job was fetched ahead. The stored run counts from there.
    pub(crate) slot_wait: f64,
}

/// How a failed job is retried, apart from its delay.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RetryTerms {
    /// Its error has named the delay, so no duplicate ends it.
    pub(crate) is_deferred: bool,
    /// The most jobs in its next batch.
    pub(crate) batch_limit: Option<usize>,
    /// The failure does not count. It would make the job dead, and another job of its batch may be
    /// the cause.
    pub(crate) is_spared: bool,
    /// The earlier failures no longer count. This also holds for a job that has paused or was released.
    pub(crate) resets: bool,
    /// This worker can't read the job, so others may try it before its delay is over. It is dead
    /// once it has been unreadable for so many seconds, which may be infinite.
    pub(crate) reader_timeout: Option<f64>,
}

impl Settlement {
    pub(crate) fn ends_job(&self) -> bool {
        matches!(self.outcome, JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled)
    }

    /// True if it also stores other jobs: a successor, or next jobs.
    pub(crate) fn stores_jobs(&self) -> bool {
        self.successor.is_some() || self.next_jobs.is_some()
    }

    /// The lane of the job that goes on: the successor, or this one.
    fn next_lane(&self) -> Option<&str> {
        self.successor.as_ref().map_or(self.lane.as_deref(), |it| it.lane.as_deref())
    }

    /// True if the run has failed, or waits for the next attempt of a step.
    pub(crate) fn has_any_failure(&self) -> bool {
        matches!(self.outcome, JournalEvent::Retried | JournalEvent::Dead)
            || self.waits.iter().any(|wait| wait.cause == Cause::Attempt)
    }

    /// The error, if the run has failed.
    pub(crate) fn error(&self) -> Option<String> {
        let has_failed = matches!(self.outcome, JournalEvent::Retried | JournalEvent::Dead);
        has_failed.then(|| self.note.clone()).flatten()
    }

    /// Escapes what a database in another encoding than UTF-8 may lack: all of it in JSON, where that changes nothing, and
    /// in the note symbols before letters. Returns `false` if there was nothing to escape.
    pub(crate) fn escape(&mut self) -> bool {
        let note = self.note.as_deref().and_then(text::escaped);
        let [attachment, carry] = [&self.attachment, &self.carry].map(|it| it.as_ref().and_then(text::escaped_json));
        let payload = self.successor.as_ref().and_then(|it| text::escaped_json(&it.payload));
        let step = self.failed_step.as_deref().and_then(text::escaped);
        let has_changed =
            note.is_some() || step.is_some() || attachment.is_some() || carry.is_some() || payload.is_some();
        if let Some((successor, payload)) = self.successor.as_mut().zip(payload) {
            successor.payload = payload;
        }
        self.note = note.or(self.note.take());
        self.failed_step = step.map(Arc::from).or(self.failed_step.take());
        self.attachment = attachment.or(self.attachment.take());
        self.carry = carry.or(self.carry.take());
        // An escaped name is another one, so its wait begins again.
        let escape = |wait: &mut Wait| text::escaped(&wait.name).map(|name| wait.name = name);
        has_changed || self.waits.iter_mut().filter_map(escape).count() > 0
    }
}

impl Settle {
    pub(super) fn text(&self) -> Text {
        match (self.brief, self.discard) {
            (true, true) => SETTLE_DISCARDED,
            (true, false) => SETTLE_COMPLETED,
            (false, _) => SETTLE,
        }
    }

    /// Rows are locked in the order in which they come, so they go in the order of their ids.
    pub(super) fn params(&self) -> Vec<Param<'_>> {
        let mut rows: Vec<&Settlement> = self.rows.iter().collect();
        rows.sort_by_key(|row| row.id);
        let mut params = vec![param(&*self.worker), column(&rows, |row| row.id.job), column(&rows, |row| row.id.run)];
        let has_slot_waits = rows.iter().any(|row| row.slot_wait > 0.0);
        let slot_waits = has_slot_waits.then(|| Vec::from_iter(rows.iter().map(|row| row.slot_wait)));
        if !self.brief {
            params.push(column(&rows, |row| row.outcome.code()));
            params.push(column(&rows, |row| seconds(row.delay)));
        } else if !self.discard {
            rows.retain(|row| row.note.is_some() || row.attachment.is_some());
            params.push(column(&rows, |row| row.id.job));
        }
        if !self.brief || !self.discard {
            params.push(column(&rows, |row| row.note.as_deref()));
            params.push(column(&rows, |row| row.attachment.as_deref().map(AsJson)));
        }
        if !self.brief {
            params.push(column(&rows, |row| row.carry.as_deref().map(AsJson)));
            params.push(param(self.discard));
            params.push(column(&rows, |row| row.unstarted));
            let is_pause = |row: &Settlement| row.outcome == JournalEvent::Paused;
            params.push(column(&rows, |row| is_pause(row).then(|| AsJson(Wait::encode_all(&row.waits)))));
            params.push(column(&rows, |row| row.suspect));
            params.push(column(&rows, |row| row.retry.is_deferred));
            params.push(column(&rows, |row| row.retry.batch_limit.and_then(|jobs| i32::try_from(jobs).ok())));
            params.push(column(&rows, |row| row.retry.is_spared));
            params.push(column(&rows, |row| row.retry.resets));
            params.push(column(&rows, |row| row.successor.as_ref().map(|it| it.kind)));
            params.push(column(&rows, |row| row.successor.as_ref().map(|it| AsJson(&*it.payload))));
            params.push(column(&rows, |row| row.next_lane()));
        }
        if !self.brief || !self.discard {
            params.push(param(slot_waits));
        }
        if !self.brief {
            params.push(column(&rows, |row| row.failed_step.as_deref()));
            params.push(column(&rows, |row| row.retry.reader_timeout));
            params.push(column(&rows, |row| row.next_jobs.as_ref().map(|it| AsJson(it.tasks()))));
        }
        params
    }
}

/// The server's answer to one result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Settled {
    Accepted,
    /// The claim is not ours any more, and the result was never stored.
    Refused,
    /// Still ours, but another transaction holds the row: try again later.
    Busy,
    /// An earlier attempt, whose reply was lost, had stored it.
    Landed,
    /// The run had completed its job itself before, in a transaction of its handler. That stands.
    Completed,
    /// The job has ended as cancelled, by this result or by an earlier attempt of it, because someone had asked for that.
    Cancelled,
    /// The job is dead instead of retried, because it has been unreadable for too long.
    Dead,
}

/// The number of unread signals, by the ID of their job.
pub(crate) type UnreadCounts = BTreeMap<i64, u64>;

/// Reads the row of a brief settlement, which names nothing else.
pub(super) fn accepted(row: &Row) -> Result<Vec<(RunId, Settled)>, ReadError> {
    let (ids, runs): (Option<Vec<i64>>, Option<Vec<i32>>) = (get(row, "ids")?, get(row, "runs")?);
    let (ids, runs) = (ids.unwrap_or_default(), runs.unwrap_or_default());
    if ids.len() != runs.len() {
        return Err(ReadError::new(format!("{} jobs and {} runs were accepted", ids.len(), runs.len())));
    }
    Ok(ids.into_iter().zip(runs).map(|(job, run)| (RunId { job, run }, Settled::Accepted)).collect())
}

/// The number of unread signals of each completed job that has some. The first row of any settlement has them.
pub(super) fn unread(row: &Row) -> Result<UnreadCounts, ReadError> {
    let pairs = get::<Option<Vec<i64>>>(row, "unread")?.unwrap_or_default();
    let pairs = pairs.chunks(2).map(|pair| match *pair {
        [job, signals] => Ok((job, signals.unsigned_abs())),
        _ => Err(ReadError::new("a job without its number of unread signals")),
    });
    pairs.collect()
}

/// The IDs of new successors, by the IDs of the jobs that they continue.
pub(crate) type Successors = BTreeMap<i64, i64>;

pub(super) fn successors(rows: &[Row]) -> Result<Successors, ReadError> {
    let pairs = each(rows, |row| Ok(Some(get(row, "job")?).zip(get(row, "successor")?)))?;
    Ok(pairs.into_iter().flatten().collect())
}

pub(super) fn settled(row: &Row) -> Result<(RunId, Settled), ReadError> {
    Ok((RunId { job: get(row, "job")?, run: get(row, "run")? }, answer(row)?))
}

pub(crate) fn answer(row: &Row) -> Result<Settled, ReadError> {
    match get::<i16>(row, "answer")? {
        code::settle::ACCEPTED => Ok(Settled::Accepted),
        code::settle::REFUSED => Ok(Settled::Refused),
        code::settle::BUSY => Ok(Settled::Busy),
        code::settle::LANDED => Ok(Settled::Landed),
        code::settle::COMPLETED => Ok(Settled::Completed),
        code::settle::CANCELLED => Ok(Settled::Cancelled),
        code::settle::DEAD => Ok(Settled::Dead),
        other => Err(ReadError::new(format!("answer {other} of a settlement"))),
    }
}
