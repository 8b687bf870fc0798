//! A job that is given by the name of its kind and its payload as JSON text.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde_json::value::RawValue;

use crate::error::{Error, ErrorKind, Partial};
use crate::job::dedup_key::DedupKey;
use crate::job::enqueued::{Effect, Enqueued};
use crate::job::id::JobId;
use crate::job::lane::Lane;
use crate::job::submit::{NewJob, NewJobs, Once, checked_trace, payload_too_large, stored_delay, stored_due_time};
use crate::job::task::{Priority, check_kind};
use crate::queue::call::{KeyedRequest, KeyedResponse, Request, Response};
use crate::queue::enqueue_tasks::{MAX_BATCH, ROW};
use crate::queue::merging::{first_round, needs_check};
use crate::queue::queries::keyed::{Decision, Stance};
use crate::queue::queries::missing_key::{FindMissingKey, GivenKeys, MissingKey};
use crate::text::check_json;

/// A job given by the name of its kind and its payload as JSON text, for tools and gateways that have no [`Task`] type
/// for it.
///
/// Enqueue the task itself if there is a type. Here nothing checks that the kind's handler can read the payload. If it
/// can't, the job's journal says so.
///
/// ```
/// use venturi::enqueue::{OnDuplicate, RawJob};
///
/// // For `enqueue_raw` of a `Queue`:
/// let job = RawJob::new("index_page", r#"{"page": 7}"#)?.dedup_key("7")?.on_duplicate(OnDuplicate::Keep);
/// # Ok::<(), venturi::Error>(())
/// ```
///
/// [`Task`]: crate::Task
#[derive(Clone, Debug)]
#[must_use]
pub struct RawJob {
    job: NewJob,
    on_duplicate: OnDuplicate,
}

/// What to do with a [`RawJob`] when a job with the same kind and dedup key is pending.
///
/// The `merge` of the kind's task is not called, because its code is not here.
///
/// A job is refused if it lacks the [dedup key](crate::Task::HAS_DEDUP_KEY) or the
/// [unique key](crate::Task::HAS_UNIQUE_KEY) that each task of its kind has, unless it is
/// `Independent` or coalesces. That check takes a round trip.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum OnDuplicate {
    /// The pending job gets the new payload and priority, and its carry is deleted.
    /// [`Merge::Replace`](crate::Merge::Replace) has the rules for its due time and its failures.
    Replace,
    /// The pending job stays as it is.
    Keep,
    /// The new job is stored beside it.
    Independent,
    /// For a job without a dedup key: it is dropped if an equal job is pending, as with [`Task::COALESCE`](crate::Task::COALESCE).
    Coalesce,
    /// `Replace` if the kind's workers have declared that it [replaces](crate::Task::REPLACES).
    /// Otherwise the new job is stored beside the pending one, so that no task is lost.
    #[default]
    Auto,
}

impl RawJob {
    /// A job of this kind with this payload. Pass `null` for an empty payload. The text is stored as it is.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when the kind is empty, longer than 100 bytes or has a control character;
    /// [`ErrorKind::Payload`] when the text is not one JSON value, or one that no handler could
    /// read: with half of a character, over 127 levels, or a number beyond the range of a float.
    pub fn new(kind: impl Into<String>, payload: impl Into<String>) -> Result<Self, Error> {
        let kind = kind.into();
        check_kind(&kind)?;
        let payload = RawValue::from_string(payload.into()).map_err(|error| {
            Error::new(ErrorKind::Payload, format!("the payload of {kind} is not JSON")).with_source(error.into())
        })?;
        check_json(&format_args!("the payload of {kind}"), &payload)?;
        let job = NewJob::new(kind.into(), Priority::default(), payload);
        Ok(Self { job, on_duplicate: OnDuplicate::default() })
    }

    /// Makes the job due after `delay`, as [`Submit::delay`](crate::Submit::delay). At most 100 years.
    pub fn delay(mut self, delay: Duration) -> Self {
        (self.job.delay, self.job.due_at) = (stored_delay(delay).as_secs_f64(), None);
        self.job.debounce_at_most = None;
        self
    }

    /// Makes the job due at this instant, as [`Submit::due_at`](crate::Submit::due_at). Replaces a
    /// [`delay`](Self::delay).
    pub fn due_at(mut self, instant: impl Into<SystemTime>) -> Self {
        (self.job.delay, self.job.due_at) = (0.0, Some(stored_due_time(instant.into())));
        self.job.debounce_at_most = None;
        self
    }

    /// Postpones the job with each call, as [`Submit::debounce`](crate::Submit::debounce). It needs a [`dedup_key`](Self::dedup_key).
    pub fn debounce(self, quiet: Duration, at_most: Duration) -> Self {
        let mut this = self.delay(quiet);
        this.job.debounce_at_most = Some(stored_delay(at_most).as_secs_f64());
        this
    }

    /// The job's priority. Default: [`Priority::Normal`].
    pub fn priority(mut self, priority: Priority) -> Self {
        self.job.priority = priority;
        self
    }

    /// The dedup key. See [`on_duplicate`](Self::on_duplicate) for a pending job with the same key. Default: none.
    ///
    /// # Errors
    /// [`ErrorKind::DedupKey`] when it is empty, longer than 1,000 bytes or has a control
    /// character.
    pub fn dedup_key(mut self, key: impl Into<DedupKey>) -> Result<Self, Error> {
        self.job.dedup_key = Some(key.into().checked(&self.job.kind)?);
        Ok(self)
    }

    /// The trace context, as [`Submit::trace`](crate::Submit::trace). Default: none.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when it is longer than 512 bytes or has a control character.
    pub fn trace<'s>(mut self, context: impl Into<Option<&'s str>>) -> Result<Self, Error> {
        let context = context.into().filter(|context| !context.is_empty()).map(str::to_owned);
        self.job.trace = context.map(|context| checked_trace(&self.job.kind, context)).transpose()?;
        Ok(self)
    }

    /// Stores only one job for repeated calls, as [`Submit::once`](crate::Submit::once). Default: none.
    ///
    /// # Errors
    /// [`ErrorKind::DedupKey`] when the key is empty, longer than 1,000 bytes or has a control
    /// character.
    #[doc(alias = "idempotency key")]
    pub fn once(mut self, key: impl Into<DedupKey>, period: Duration) -> Result<Self, Error> {
        self.job.once = Some(Once::new(key.into(), Some(period), &self.job.kind)?);
        Ok(self)
    }

    /// Makes the job unique until it has ended, as [`Submit::once_until_ended`](crate::Submit::once_until_ended).
    ///
    /// # Errors
    /// As [`once`](Self::once).
    #[doc(alias = "unique")]
    pub fn once_until_ended(mut self, key: impl Into<DedupKey>) -> Result<Self, Error> {
        self.job.once = Some(Once::new(key.into(), None, &self.job.kind)?);
        Ok(self)
    }

    /// Cancels the job if it has not started this long after it is due, as
    /// [`Submit::start_within`](crate::Submit::start_within). Default: no deadline.
    pub fn start_within(mut self, duration: Duration) -> Self {
        self.job.start_within = Some(stored_delay(duration).as_secs_f64());
        self
    }

    /// The customer, account or API key that the job belongs to, as [`Submit::lane`](crate::Submit::lane). Default: none.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] when it is empty, longer than 1,000 bytes or has a control character.
    pub fn lane(mut self, lane: impl Into<Lane>) -> Result<Self, Error> {
        self.job.lane = Some(lane.into().checked(&self.job.kind)?);
        Ok(self)
    }

    /// Says how to treat a pending job with the same kind and dedup key.
    /// Default: [`OnDuplicate::Auto`].
    pub fn on_duplicate(mut self, what: OnDuplicate) -> Self {
        self.on_duplicate = what;
        self.job.coalesces = what == OnDuplicate::Coalesce;
        self
    }

    pub(crate) fn kind(&self) -> &str {
        &self.job.kind
    }

    pub(crate) fn set_default_trace(&mut self, trace: Option<&str>) {
        self.job.set_default_trace(trace);
    }

    /// The question whether any of these jobs lacks a key of its task, unless none can.
    pub(crate) fn key_check(jobs: &[Self]) -> Option<FindMissingKey> {
        let cases: BTreeSet<(&str, bool, bool)> = jobs
            .iter()
            .filter(|it| it.may_lack_key())
            .map(|it| (&*it.job.kind, it.job.dedup_key.is_some(), it.job.once.is_some()))
            .collect();
        let given = cases.into_iter().map(|(kind, has_dedup_key, has_once_key)| GivenKeys {
            kind: kind.to_owned(),
            has_dedup_key,
            has_once_key,
        });
        Some(FindMissingKey(given.collect())).filter(|check| !check.0.is_empty())
    }

    /// As in SQL, a caller that chooses what happens to a duplicate is taken at its word.
    fn may_lack_key(&self) -> bool {
        match self.on_duplicate {
            OnDuplicate::Independent | OnDuplicate::Coalesce => false,
            OnDuplicate::Replace | OnDuplicate::Keep => self.job.dedup_key.is_none(),
            OnDuplicate::Auto => self.job.dedup_key.is_none() || self.job.once.is_none(),
        }
    }

    /// Fails if [`key_check`](Self::key_check) has found a job.
    pub(crate) fn refuse_missing_key(missing: Option<MissingKey>) -> Result<(), Error> {
        let what = match missing {
            None => return Ok(()),
            Some(MissingKey::Dedup(kind)) => format!(
                "each task of the kind {kind} has a dedup key, but this job has none; pass its key, \
                 or set on_duplicate to independent to do without it"
            ),
            Some(MissingKey::Unique(kind)) => format!(
                "each task of the kind {kind} has a unique key, but this job has none; pass that key, \
                 or set on_duplicate to independent to do without it"
            ),
        };
        Err(Error::new(ErrorKind::DedupKey, what))
    }

    /// The row to insert. The payload may have at most `max_payload` bytes.
    pub(crate) fn into_job(self, max_payload: usize) -> Result<NewJob, Error> {
        let size = self.job.size();
        if size > max_payload { Err(payload_too_large(&self.job.kind, size, max_payload)) } else { self.job.checked() }
    }

    pub(crate) fn request(self, max_payload: usize) -> Result<Request, Error> {
        let on_duplicate = self.on_duplicate;
        let job = self.into_job(max_payload)?;
        if !needs_check(&job, 0) {
            return Ok(Request::Enqueue(NewJobs::new(vec![job])));
        }
        let decision = match on_duplicate {
            OnDuplicate::Auto => Some(Decision::Auto),
            OnDuplicate::Replace => Some(Decision::Replace),
            OnDuplicate::Keep => Some(Decision::Keep),
            OnDuplicate::Independent => Some(Decision::Independent),
            OnDuplicate::Coalesce => None,
        };
        let stance = decision.map(Stance::about_any_job);
        let keyed = Arc::new(first_round(Arc::new(job), stance));
        Ok(Request::Keyed(KeyedRequest { keyed, followers: Vec::new(), until: None }))
    }

    /// The requests for these jobs in their order, each with the number of its jobs.
    pub(crate) fn requests(
        jobs: Vec<Self>,
        max_payload: usize,
        batch_bytes: usize,
    ) -> Result<Vec<(Request, usize)>, Error> {
        let (mut requests, mut jobs) = (Vec::new(), jobs.into_iter().peekable());
        while let Some(first) = jobs.next() {
            if first.job.has_key() {
                requests.push((first.request(max_payload)?, 1));
                continue;
            }
            let mut bytes = first.job.size() + ROW;
            let mut batch = vec![first.into_job(max_payload)?];
            while let Some(next) = jobs.next_if(|it| {
                !it.job.has_key() && batch.len() < MAX_BATCH && bytes + it.job.size() + ROW <= batch_bytes
            }) {
                bytes += next.job.size() + ROW;
                batch.push(next.into_job(max_payload)?);
            }
            let size = batch.len();
            requests.push((Request::Enqueue(NewJobs::new(batch)), size));
        }
        Ok(requests)
    }

    /// Reads the response to a request with `size` jobs.
    pub(crate) fn stored(response: Response, size: usize) -> Result<Vec<Enqueued>, Error> {
        match response {
            Response::Enqueued(ids) if ids.len() == size => {
                Ok(ids.into_iter().map(|id| Enqueued { id: JobId(id), effect: Effect::Inserted }).collect())
            }
            Response::Keyed(KeyedResponse::Stored(stored)) => Ok(vec![stored]),
            _ => Err(Error::defect("enqueueing: the reply does not fit")),
        }
    }

    /// Reads the response to the request of one job.
    pub(crate) fn stored_one(response: Response) -> Result<Enqueued, Error> {
        Self::stored(response, 1)?.pop().ok_or_else(|| Error::defect("enqueueing: there was no job"))
    }

    /// Adds to the error of a request with `size` jobs what the earlier requests have stored.
    pub(crate) fn failed(error: Error, enqueued: Vec<Enqueued>, size: usize) -> Error {
        let in_doubt = if error.is_in_doubt() { size } else { 0 };
        error.after(Partial { enqueued, in_doubt })
    }
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;

    #[test]
    fn an_invalid_job_is_refused_before_it_is_sent() {
        let kind = |result: Result<RawJob, Error>| result.map(drop).map_err(|error| error.kind());
        assert_eq!(kind(RawJob::new("", "1")), Err(ErrorKind::Config));
        assert_eq!(kind(RawJob::new("a", "{")), Err(ErrorKind::Payload));
        assert_eq!(kind(RawJob::new("a", "1 2")), Err(ErrorKind::Payload));
        assert_eq!(kind(RawJob::new("a", "1").unwrap().dedup_key("")), Err(ErrorKind::DedupKey));
        assert_eq!(kind(RawJob::new("a", "1").unwrap().trace("a\nb")), Err(ErrorKind::Config));
        assert_eq!(RawJob::new("a", "1").unwrap().trace("00-1").unwrap().job.trace.as_deref(), Some("00-1"));
        let refused = RawJob::new("a", "12345").unwrap().request(4).map(drop).map_err(|error| error.kind());
        assert_eq!(refused, Err(ErrorKind::Payload));
    }

    #[test]
    fn the_last_of_delay_and_due_time_counts() {
        let job = RawJob::new("a", "1").unwrap().delay(Duration::from_secs(5)).due_at(UNIX_EPOCH);
        assert_eq!((job.job.delay, job.job.due_at), (0.0, Some(UNIX_EPOCH)));
        let job = job.delay(Duration::MAX);
        assert_eq!((job.job.delay, job.job.due_at), (3_153_600_000.0, None));
    }
}
