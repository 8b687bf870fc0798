//! Reads a job's events page by page, for the `Follow` of both front-ends.

use std::collections::VecDeque;
use std::fmt;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;

use crate::driver::queue::QueueHandle;
use crate::error::Error;
use crate::features::admin::queries::find::CurrentJobs;
use crate::features::keys::calls::job_id;
use crate::features::workflow::recipient::Recipient;
use crate::job::ended::{Ended, KindCheck};
use crate::job::id::JobId;
use crate::job::output::{OutputCursor, Update, updates};
use crate::limits::MAX_OUTPUT;
use crate::queue::following::{Followed, JobEvents};
use crate::queue::queries::output::OutputPage;
use crate::queue::runner::Runner;

/// `None` means that no job has the key.
type Reading = Pin<Box<dyn Future<Output = Result<Option<(JobId, JobEvents)>, Error>> + Send>>;

pub(crate) struct Follower<R> {
    queue: QueueHandle,
    /// A key is looked up only once, because a later job may take it.
    job: Recipient,
    check_kind: Option<KindCheck>,
    seen: Followed,
    until: Instant,
    /// The bytes that it has asked for after that time. `None` before.
    overdue_bytes: Option<usize>,
    reading: Option<Reading>,
    unread: VecDeque<Result<Update<R>, Error>>,
    has_ended: bool,
}

// No result is ever pinned.
impl<R> Unpin for Follower<R> {}

impl<R: DeserializeOwned> Follower<R> {
    pub(super) fn new(queue: &QueueHandle, job: Recipient, check_kind: Option<KindCheck>) -> Self {
        Self {
            queue: queue.clone(),
            job,
            check_kind,
            seen: Followed::default(),
            until: QueueHandle::deadline(Duration::MAX),
            overdue_bytes: None,
            reading: None,
            unread: VecDeque::new(),
            has_ended: false,
        }
    }

    pub(crate) fn after(self, cursor: OutputCursor) -> Self {
        Self {
            seen: Followed { cursor, ..Followed::default() },
            until: self.until,
            ..Self::new(&self.queue, self.job, self.check_kind)
        }
    }

    pub(crate) fn timeout(self, timeout: Duration) -> Self {
        Self { until: QueueHandle::deadline(timeout), overdue_bytes: None, reading: None, ..self }
    }

    pub(crate) fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Update<R>, Error>>> {
        while self.unread.is_empty() && !self.has_ended {
            if self.reading.is_none() && QueueHandle::deadline(Duration::ZERO) >= self.until {
                self.overdue_bytes.get_or_insert(0);
            }
            let begin = || -> Reading {
                Box::pin(read(self.queue.clone(), self.job.clone(), self.check_kind, self.seen, self.until))
            };
            let answer = ready!(self.reading.get_or_insert_with(begin).as_mut().poll(cx));
            self.reading = None;
            match answer {
                Ok(Some((job, events))) => self.learn(job, events),
                Ok(None) => self.end(Ok(Ended::Gone)),
                Err(error) => self.end(Err(error)),
            }
        }
        Poll::Ready(self.unread.pop_front())
    }

    fn learn(&mut self, job: JobId, JobEvents { page, created_at, end, successor }: JobEvents) {
        self.job = job.into();
        let end = end.or_else(|| (successor.is_none() && self.is_last_page(&page)).then_some(Ended::Late(job)));
        self.seen.cursor = OutputCursor { job: Some(job.get()), position: self.seen.cursor.position_in(job.get()) };
        self.unread.extend(updates(page.rows, &mut self.seen.cursor.position).into_iter().map(Ok));
        if let Some(progress) = page.progress.filter(|_| page.progress != self.seen.progress) {
            self.unread.push_back(Ok(Update::Progress(progress)));
        }
        self.seen = Followed { progress: page.progress, created_at, has_caught_up: !page.has_more, ..self.seen };
        if let Some(end) = end {
            self.end(end.decode().map_err(|error| error.waiting_for(job)));
        } else if let Some(successor) = successor {
            (self.job, self.seen) = (successor.into(), Followed::default());
        }
    }

    /// After its time, it reads what was stored by then. That is less than twice what a job keeps, however fast the job writes.
    fn is_last_page(&mut self, page: &OutputPage) -> bool {
        let Some(bytes) = &mut self.overdue_bytes else { return false };
        *bytes += page.rows.iter().flat_map(|row| &row.items).map(|item| item.json().len()).sum::<usize>();
        !page.has_more || *bytes >= 2 * MAX_OUTPUT
    }

    fn end(&mut self, end: Result<Ended<R>, Error>) {
        self.unread.push_back(end.map(Update::Ended));
        self.has_ended = true;
    }
}

async fn read(
    queue: QueueHandle,
    job: Recipient,
    check_kind: Option<KindCheck>,
    seen: Followed,
    until: Instant,
) -> Result<Option<(JobId, JobEvents)>, Error> {
    let Some(mut job) = job_id(&queue, job).await? else { return Ok(None) };
    // A reader that resumes may have stopped on the other side of a handover.
    if let Some(last_read) = seen.cursor.job.map(JobId).filter(|last_read| *last_read != job) {
        let current = queue.run(CurrentJobs(vec![last_read.get(), job.get()])).await?;
        if current.first() == current.last() {
            job = last_read;
        }
    }
    Ok(Some((job, queue.events_of(job, check_kind, seen, until).await?)))
}

impl<R> fmt::Debug for Follower<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower").field("job", &self.job).field("cursor", &self.seen.cursor).finish_non_exhaustive()
    }
}
