//! A task on its way into the database, with the options of its job.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::error::{Error, ErrorKind};
use crate::hash::Hash;
use crate::job::dedup_key::DedupKey;
use crate::job::fingerprint::{Fingerprint, LANE};
use crate::job::lane::Lane;
use crate::job::stored;
use crate::job::task::{Priority, Task, check_kind, expiry};
use crate::limits::{MAX_DELAY, MAX_DUE, MAX_TRACE};
use crate::panic_boundary::{Contained, guarded};
use crate::text::Json;

/// A task with options for its job. An option takes precedence over what the task itself says.
///
/// You rarely need one: every method that enqueues also takes a plain `task` or `&task`.
///
/// ```
/// # fn example(remind: impl venturi::Task) {
/// use std::time::Duration;
/// use venturi::{Priority, Submit};
///
/// let job = Submit::new(&remind).delay(Duration::from_secs(60)).priority(Priority::High);
/// # }
/// ```
#[derive(Debug)]
pub struct Submit<'a, T> {
    task: MaybeOwned<'a, T>,
    delay: Duration,
    due_at: Option<SystemTime>,
    priority: Option<Priority>,
    dedup_key: Option<DedupKey>,
    trace: Option<String>,
    start_within: Option<Duration>,
    /// Without a period, the key counts until the job has ended.
    once: Option<(DedupKey, Option<Duration>)>,
    debounce_at_most: Option<Duration>,
    lane: Option<Lane>,
}

/// A borrowed or owned task.
#[derive(Debug)]
pub(crate) enum MaybeOwned<'a, T> {
    Borrowed(&'a T),
    /// Guarded against a panic in `drop`, because a failed call drops many tasks one after another.
    Owned(Contained<T>),
}

/// Jobs that are stored together. They are shared, because the call keeps them until it knows that they are stored.
#[derive(Clone, Debug)]
pub(crate) struct NewJobs {
    rows: Arc<Vec<NewJob>>,
    bytes: usize,
}

#[derive(Clone, Debug)]
pub(crate) struct NewJob {
    pub(crate) kind: Cow<'static, str>,
    /// The former names of the kind, under which its keys count as well.
    pub(crate) formerly: &'static [&'static str],
    pub(crate) priority: Priority,
    pub(crate) payload: Json,
    pub(crate) dedup_key: Option<String>,
    /// An equal pending job stands for it. The server derives the key, so it has no `dedup_key`.
    pub(crate) coalesces: bool,
    /// Seconds until the job is due. 0 means that it is ready at once.
    pub(crate) delay: f64,
    /// The due time, if the caller gave one. It replaces `delay`. A past time counts as now.
    pub(crate) due_at: Option<SystemTime>,
    pub(crate) trace: Option<String>,
    /// Seconds from the due time until the job has to start. `None` means that it has no deadline.
    pub(crate) start_within: Option<f64>,
    pub(crate) once: Option<Once>,
    /// Each call postpones the pending job by `delay`, up to so many seconds after the first one.
    pub(crate) debounce_at_most: Option<f64>,
    pub(crate) lane: Option<String>,
}

/// Finds the job of an earlier call.
#[derive(Clone, Debug)]
pub(crate) struct Once {
    pub(crate) key: String,
    /// For how many seconds the first call is remembered.
    pub(crate) period: f64,
    /// The key also counts until its job has ended.
    pub(crate) until_ended: bool,
}

impl Once {
    /// Without a period, the key counts until the job has ended.
    pub(crate) fn new(key: DedupKey, period: Option<Duration>, kind: &str) -> Result<Self, Error> {
        let (until_ended, period) = (period.is_none(), stored_delay(period.unwrap_or_default()).as_secs_f64());
        Ok(Self { key: key.checked_as_once(kind)?, period, until_ended })
    }
}

impl NewJob {
    /// A job that is ready at once.
    pub(crate) fn new(kind: Cow<'static, str>, priority: Priority, payload: Json) -> Self {
        Self {
            kind,
            formerly: &[],
            priority,
            payload,
            dedup_key: None,
            coalesces: false,
            delay: 0.0,
            due_at: None,
            trace: None,
            start_within: None,
            once: None,
            debounce_at_most: None,
            lane: None,
        }
    }

    /// Gives the job this trace context, unless it has one.
    pub(crate) fn set_default_trace(&mut self, trace: Option<&str>) {
        if self.trace.is_none() {
            self.trace = trace.map(str::to_owned);
        }
    }

    /// The same job with another priority and payload.
    pub(crate) fn with(&self, priority: Priority, payload: Json) -> Self {
        let Self { kind, dedup_key, trace, once, lane, .. } = self;
        let (kind, dedup_key, trace, once) = (kind.clone(), dedup_key.clone(), trace.clone(), once.clone());
        Self { kind, priority, payload, dedup_key, trace, once, lane: lane.clone(), ..*self }
    }

    /// Returns the job if its options fit together.
    pub(crate) fn checked(self) -> Result<Self, Error> {
        if self.coalesces && self.dedup_key.is_some() {
            let what = format!("a {} that coalesces has its payload as its key; leave out the dedup key", self.kind);
            return Err(Error::new(ErrorKind::Config, what));
        }
        let problem = match self.debounce_at_most {
            Some(_) if self.dedup_key.is_none() => {
                "has no dedup key; give it one, which says what belongs together".to_owned()
            }
            Some(most) if most < self.delay => {
                format!("waits for {} s of quiet, but at most {most} s; give the shorter time first", self.delay)
            }
            _ => return Ok(self),
        };
        Err(Error::new(ErrorKind::Config, format!("the debounced {} {problem}", self.kind)))
    }

    /// `true` when it must be looked for before it is stored.
    pub(crate) fn has_key(&self) -> bool {
        self.dedup_key.is_some() || self.once.is_some() || self.coalesces
    }

    /// The size of the payload in bytes.
    pub(crate) fn size(&self) -> usize {
        self.payload.get().len()
    }
}

impl NewJobs {
    pub(crate) fn new(rows: Vec<NewJob>) -> Self {
        let bytes = rows.iter().map(NewJob::size).sum();
        Self { rows: Arc::new(rows), bytes }
    }

    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// The size of all payloads in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn rows(&self) -> &[NewJob] {
        &self.rows
    }
}

/// The row of a task. A task with a dedup key or a once key comes along, because it is stored by itself and may have to
/// merge.
pub(crate) type EncodedTask<'a, T> = (NewJob, Option<MaybeOwned<'a, T>>);

impl<T> MaybeOwned<'_, T> {
    /// `None` means that the task was dropped.
    pub(crate) fn borrow(&self) -> Option<&T> {
        match self {
            MaybeOwned::Borrowed(task) => Some(task),
            MaybeOwned::Owned(task) => task.0.as_ref(),
        }
    }

    /// Drops an owned task, and returns its panic if it had one.
    fn end(mut self) -> Result<(), String> {
        match &mut self {
            MaybeOwned::Borrowed(_) => Ok(()),
            MaybeOwned::Owned(task) => task.end(),
        }
    }
}

impl<'a, T: Task> Submit<'a, T> {
    /// Creates a job for `task` or `&task`. It is due at once, with the task's own priority.
    pub fn new(task: impl Into<Self>) -> Self {
        task.into()
    }

    /// Makes the job due after this delay, by the database's clock. Delays over 100 years are cut to 100 years.
    ///
    /// This replaces a time that was set with [`due_at`](Self::due_at) or [`debounce`](Self::debounce).
    #[must_use]
    pub fn delay(mut self, delay: Duration) -> Self {
        self.delay = stored_delay(delay);
        (self.due_at, self.debounce_at_most) = (None, None);
        self
    }

    /// Makes the job due at this time. A past time counts as now.
    ///
    /// The time is stored to the microsecond. The database compares it with its own clock, so this program's clock does
    /// not matter. Times after the year 9999 are cut to its end.
    ///
    /// This replaces a delay that was set with [`delay`](Self::delay) or [`debounce`](Self::debounce).
    #[must_use]
    pub fn due_at(mut self, instant: impl Into<SystemTime>) -> Self {
        self.due_at = Some(stored_due_time(instant.into()));
        (self.delay, self.debounce_at_most) = (Duration::ZERO, None);
        self
    }

    /// Makes the job due when no call with its [dedup key](Self::dedup_key) has come for the time `quiet`. It is due `at_most`
    /// after the first call at the latest, so that endless calls can't starve it.
    ///
    /// [`Task::merge`] decides about the payload, as for any duplicate. A call that comes while the job runs stores a new job. So no
    /// change is lost. This replaces a [`delay`](Self::delay) or a [`due_at`](Self::due_at).
    ///
    /// Enqueueing fails with [`ErrorKind::Config`] if the job has no dedup key, or if `at_most` is shorter than `quiet`.
    ///
    /// ```
    /// # fn example(index_page: impl venturi::Task, page: u64) {
    /// use std::time::Duration;
    /// use venturi::Submit;
    ///
    /// let job = Submit::new(&index_page).dedup_key(page).debounce(Duration::from_secs(2), Duration::from_secs(60));
    /// # }
    /// ```
    #[must_use]
    pub fn debounce(self, quiet: Duration, at_most: Duration) -> Self {
        Self { debounce_at_most: Some(stored_delay(at_most)), ..self.delay(quiet) }
    }

    /// Replaces the priority that [`Task::priority`] gives.
    #[must_use]
    pub fn priority(mut self, priority: Priority) -> Self {
        self.priority = Some(priority);
        self
    }

    /// Replaces the dedup key that [`Task::dedup_key`] gives.
    ///
    /// A key has 1 to 1,000 bytes and no control characters. If a job of this kind with this key is
    /// pending, [`Task::merge`] decides what happens.
    #[must_use]
    pub fn dedup_key(mut self, key: impl Into<DedupKey>) -> Self {
        self.dedup_key = Some(key.into());
        self
    }

    /// Gives the job a trace context, such as a `traceparent` of W3C. An empty text counts as none.
    /// Default: the context from the queue's `trace_with`. Without one, a job that a handler
    /// enqueues gets the context of the running job, as a child does.
    ///
    /// A context has at most 512 bytes and no control characters. venturi does not inspect it. It is stored beside
    /// the payload, and every run gets it: [`Context::trace`](crate::Context::trace),
    /// [`RunInfo::trace`](crate::RunInfo::trace), [`JobInfo::trace`](crate::JobInfo).
    ///
    /// When a task is merged into a pending job, its context replaces the one of that job. The pending job keeps its
    /// own context if the task has none, or if the merge is [`Merge::Keep`](crate::Merge::Keep).
    ///
    /// In a transaction of your own, the setting `venturi.trace` is the default for jobs without a context.
    ///
    /// ```
    /// # use venturi::{Context, Submit, Task};
    /// # fn example(remind: impl Task, context: &Context<()>) {
    /// let job = Submit::new(&remind).trace("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
    ///
    /// // In a handler, for a job that belongs to the same trace:
    /// let next = Submit::new(&remind).trace(context.trace());
    /// # }
    /// ```
    #[must_use]
    pub fn trace<'s>(mut self, context: impl Into<Option<&'s str>>) -> Self {
        self.trace = context.into().filter(|context| !context.is_empty()).map(str::to_owned);
        self
    }

    /// Stores only one job for repeated calls. For this period, each further call with the same key returns the job of
    /// the first one, even if that job has ended.
    ///
    /// Use it for calls that may come twice. Examples are a webhook that is delivered again, and a call that you repeat
    /// because an error left it in doubt. [`Effect::Repeated`](crate::Effect::Repeated) says that a call was a
    /// repetition. A [dedup key](Self::dedup_key) covers pending jobs only. A task can have both, and the once key is
    /// checked first.
    ///
    /// The period begins with the first call, by the database's clock, and repetitions don't extend it. Periods over
    /// 100 years are cut to 100 years. Each kind has its own keys, with the limits of dedup keys.
    ///
    /// ```
    /// # fn example(ship_order: impl venturi::Task, delivery: &str) {
    /// use std::time::Duration;
    /// use venturi::Submit;
    ///
    /// let job = Submit::new(&ship_order).once(delivery, Duration::from_secs(86_400));
    /// # }
    /// ```
    #[must_use]
    #[doc(alias = "idempotency key")]
    pub fn once(mut self, key: impl Into<DedupKey>, period: Duration) -> Self {
        self.once = Some((key.into(), Some(period)));
        self
    }

    /// Makes the job unique: until it has ended, each further call with the same key returns it, with
    /// [`Effect::Repeated`](crate::Effect::Repeated). That includes its runs, retries and waits.
    ///
    /// A call that comes while the job runs is dropped, although the job may have read its data already. If that matters, use a
    /// [dedup key](Self::dedup_key). An ended job can't be requeued while another one has its key.
    ///
    /// If the job's own handler enqueues a task with the key, that task is stored, and takes it.
    ///
    /// The key is a [once key](Self::once), and replaces one that was set before. For all tasks of
    /// a kind, write [`#[task(unique = …)]`](Task::unique_key).
    ///
    /// ```
    /// # fn example(export: impl venturi::Task, customer: u64) {
    /// let job = venturi::Submit::new(&export).once_until_ended(customer);
    /// # }
    /// ```
    #[must_use]
    #[doc(alias = "unique")]
    pub fn once_until_ended(mut self, key: impl Into<DedupKey>) -> Self {
        self.once = Some((key.into(), None));
        self
    }

    /// Cancels the job if it has not started this long after it is due. Default: it waits as long as it has to.
    ///
    /// The job then ends as cancelled, with the note `expired`. The database's clock decides.
    /// Durations over 100 years are cut to 100 years.
    ///
    /// It bounds only the first run. For work that is useless when it comes late, such as a login
    /// code, give the kind [`expires`](Task::EXPIRES). The shorter time then bounds all runs.
    ///
    /// When a task is merged into a pending job, [`Merge::Replace`](crate::Merge::Replace) gives the job the deadline of
    /// the new task. Otherwise the later deadline of both counts.
    #[must_use]
    pub fn start_within(mut self, duration: Duration) -> Self {
        self.start_within = Some(stored_delay(duration));
        self
    }

    /// Replaces the lane that [`Task::lane`] gives: the customer, account or API key that the job belongs to.
    #[must_use]
    pub fn lane(mut self, lane: impl Into<Lane>) -> Self {
        self.lane = Some(lane.into());
        self
    }

    fn holding(task: MaybeOwned<'a, T>) -> Self {
        Self {
            task,
            delay: Duration::ZERO,
            due_at: None,
            priority: None,
            dedup_key: None,
            trace: None,
            start_within: None,
            once: None,
            debounce_at_most: None,
            lane: None,
        }
    }

    /// Tells this child from the other children of its step. Equal tasks may be for different
    /// customers, so the lane of the option counts. The task's own lane follows from its fields.
    pub(crate) fn fingerprint(&self) -> Result<Fingerprint, Error> {
        let task = self.task.borrow().ok_or_else(|| not_read(T::KIND, "was gone"))?;
        let made = guarded(|| Fingerprint::of(task)).map_err(|panic| not_read(T::KIND, &panic))?;
        let mut fingerprint = made.map_err(|cause| not_read(T::KIND, &format!("failed with \"{cause}\"")))?;
        if let Some(lane) = &self.lane {
            fingerprint.add(LANE, Hash::default().bytes(lane.as_str()));
        }
        Ok(fingerprint)
    }

    /// Turns the task into a row to insert, and checks it. The payload may have at most `max_payload` bytes.
    pub(crate) fn into_job(mut self, max_payload: usize) -> Result<EncodedTask<'a, T>, Error> {
        if self.once.is_none() {
            let key = guarded(|| self.task.borrow().and_then(T::unique_key));
            self.once = key.map_err(|panic| not_read(T::KIND, &panic))?.map(|key| (key, None));
        }
        let has_time = !self.delay.is_zero() || self.due_at.is_some() || self.debounce_at_most.is_some();
        if let Some((quiet, at_most)) = T::DEBOUNCE.filter(|_| !has_time) {
            self = self.debounce(quiet, at_most);
        }
        self.encode(max_payload)
    }

    /// The row of a child or of a schedule's job. Their owners say when they are due, and need a
    /// job of their own. So the unique key and the debounce of the kind don't apply.
    pub(crate) fn into_owned_job(self, max_payload: usize) -> Result<NewJob, Error> {
        self.encode(max_payload).map(|(job, _)| job)
    }

    fn encode(self, max_payload: usize) -> Result<EncodedTask<'a, T>, Error> {
        check_kind(T::KIND)?;
        let Self { task: held, delay, due_at, priority, dedup_key, trace, start_within, once, debounce_at_most, lane } =
            self;
        let read = |task: &T| {
            let payload = stored::payload(task, max_payload);
            let priority = priority.unwrap_or_else(|| task.priority());
            (payload, priority, dedup_key.or_else(|| task.dedup_key()), lane.or_else(|| task.lane()))
        };
        let panicked = |panic: String| not_read(T::KIND, &panic);
        // Keep the task outside of the guarded call. Otherwise its own panic would drop it while it unwinds.
        let task = held.borrow().ok_or_else(|| not_read(T::KIND, "was gone"))?;
        let (payload, priority, dedup_key, lane) = guarded(|| read(task)).map_err(panicked)?;
        let held = if dedup_key.is_some() || once.is_some() {
            Some(held)
        } else {
            held.end().map_err(panicked)?;
            None
        };
        let unchecked = UncheckedJob {
            kind: T::KIND,
            formerly: T::FORMERLY,
            coalesces: T::COALESCE,
            payload,
            priority,
            dedup_key,
            lane,
            delay,
            due_at,
            trace,
            start_within: start_within.into_iter().chain(expiry::<T>()).min(),
            once,
            debounce_at_most,
        };
        Ok((unchecked.checked()?, held))
    }
}

/// What a task and its options say. It is not generic, so its checks are compiled only once.
struct UncheckedJob {
    kind: &'static str,
    formerly: &'static [&'static str],
    coalesces: bool,
    payload: Result<Json, Error>,
    priority: Priority,
    dedup_key: Option<DedupKey>,
    lane: Option<Lane>,
    delay: Duration,
    due_at: Option<SystemTime>,
    trace: Option<String>,
    start_within: Option<Duration>,
    once: Option<(DedupKey, Option<Duration>)>,
    debounce_at_most: Option<Duration>,
}

impl UncheckedJob {
    fn checked(self) -> Result<NewJob, Error> {
        let Self { kind, formerly, due_at, .. } = self;
        let payload = self.payload?;
        let dedup_key = self.dedup_key.map(|key| key.checked(kind)).transpose()?;
        let trace = self.trace.map(|trace| checked_trace(kind, trace)).transpose()?;
        let once = self.once.map(|(key, period)| Once::new(key, period, kind)).transpose()?;
        let lane = self.lane.map(|lane| lane.checked(kind)).transpose()?;
        let start_within = self.start_within.map(|it| it.as_secs_f64());
        let debounce_at_most = self.debounce_at_most.map(|it| it.as_secs_f64());
        let delay = self.delay.as_secs_f64();
        let mut job = NewJob::new(kind.into(), self.priority, payload);
        job.coalesces = self.coalesces && dedup_key.is_none();
        NewJob { formerly, dedup_key, delay, due_at, trace, start_within, once, debounce_at_most, lane, ..job }
            .checked()
    }
}

fn not_read(kind: &str, what_happened: &str) -> Error {
    Error::new(ErrorKind::Payload, format!("the task {kind} {what_happened} while it was encoded as JSON"))
}

/// Returns the trace context if it may be stored. Any short text without control characters may.
pub(crate) fn checked_trace(kind: &str, trace: String) -> Result<String, Error> {
    let problem = if trace.len() > MAX_TRACE {
        format!("has {} bytes, but the limit is {MAX_TRACE}", trace.len())
    } else if trace.chars().any(char::is_control) {
        format!("has a control character: {trace:?}; remove it")
    } else {
        return Ok(trace);
    };
    Err(Error::new(ErrorKind::Config, format!("the trace context of a {kind} {problem}")))
}

pub(crate) fn payload_too_large(kind: &str, size: usize, most: usize) -> Error {
    let what = format!(
        "the payload of {kind} has {size} bytes, but at most {most} are stored; store the data elsewhere and enqueue its id, \
         or raise `max_payload` if a queue enqueues it"
    );
    Error::new(ErrorKind::Payload, what)
}

/// Cuts the delay to what is stored.
pub(crate) fn stored_delay(delay: Duration) -> Duration {
    delay.min(MAX_DELAY)
}

/// Cuts the due time to what is stored. Arithmetic with later times could overflow.
pub(crate) fn stored_due_time(instant: SystemTime) -> SystemTime {
    UNIX_EPOCH + instant.duration_since(UNIX_EPOCH).unwrap_or_default().min(MAX_DUE)
}

impl<'a, T: Task> From<&'a T> for Submit<'a, T> {
    fn from(task: &'a T) -> Self {
        Self::holding(MaybeOwned::Borrowed(task))
    }
}

impl<T: Task> From<T> for Submit<'static, T> {
    fn from(task: T) -> Self {
        Self::holding(MaybeOwned::Owned(Contained::new(task)))
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::limits::MAX_PAYLOAD;

    macro_rules! task {
        ($name:ident, $kind:expr) => {
            #[derive(Debug, Serialize, Deserialize)]
            struct $name;

            impl Task for $name {
                const KIND: &'static str = $kind;
                type Carry = ();
            }
        };
    }

    task!(Plain, "plain");
    task!(Nameless, "");
    task!(Bell, "ring\u{7}");
    task!(Nul, "nul\0");
    task!(
        Endless,
        "0123456789012345678901234567890123456789012345678901234567890123456789012345678901234567890123456789x"
    );

    fn refusal<T: Task + std::fmt::Debug>(task: T) -> ErrorKind {
        Submit::from(task).into_job(MAX_PAYLOAD).unwrap_err().kind()
    }

    #[test]
    fn a_kind_without_a_proper_name_is_never_sent() {
        assert!(Submit::from(Plain).into_job(MAX_PAYLOAD).is_ok());
        let refused = [refusal(Nameless), refusal(Bell), refusal(Nul), refusal(Endless)];
        assert_eq!(refused, [ErrorKind::Config; 4]);
    }

    #[test]
    fn a_task_is_submitted_by_value_or_by_reference() {
        fn by_reference<T: Task>(task: &T) -> Submit<'_, T> {
            Submit::new(task)
        }
        let kind = |job: Result<EncodedTask<'_, Plain>, Error>| job.unwrap().0.kind;
        assert_eq!(kind(Submit::new(Plain).delay(Duration::ZERO).into_job(MAX_PAYLOAD)), "plain");
        assert_eq!(kind(Submit::new(&Plain).delay(Duration::ZERO).into_job(MAX_PAYLOAD)), "plain");
        assert_eq!(kind(by_reference(&Plain).into_job(MAX_PAYLOAD)), "plain");
        assert_eq!([Plain, Plain].map(Submit::new).len(), 2);
    }

    #[test]
    fn of_delay_and_instant_the_last_one_counts() {
        let at = UNIX_EPOCH + Duration::from_secs(5);
        let minute = Duration::from_secs(60);
        let (job, _) = Submit::new(&Plain).delay(minute).due_at(at).into_job(MAX_PAYLOAD).unwrap();
        assert_eq!((job.due_at, job.delay), (Some(at), 0.0));
        let (job, _) = Submit::new(&Plain).due_at(at).delay(minute).into_job(MAX_PAYLOAD).unwrap();
        assert_eq!((job.due_at, job.delay), (None, 60.0));
    }

    #[test]
    fn a_trace_context_is_short_text_and_an_empty_one_is_none() {
        let trace = |text: &str| Submit::new(&Plain).trace(text).into_job(MAX_PAYLOAD).map(|(job, _)| job.trace);
        assert_eq!(trace("00-1-2-01").unwrap().as_deref(), Some("00-1-2-01"));
        assert_eq!(trace("").unwrap(), None);
        assert!(trace(&"x".repeat(512)).is_ok());
        for text in [&"x".repeat(513), "a\0b", "a\nb"] {
            assert_eq!(trace(text).unwrap_err().kind(), ErrorKind::Config, "{text:?}");
        }
        let (job, _) = Submit::new(&Plain).trace("given").trace(None).into_job(MAX_PAYLOAD).unwrap();
        assert_eq!(job.trace, None);
    }

    #[derive(Debug)]
    struct PanicsInDrop;

    impl Drop for PanicsInDrop {
        fn drop(&mut self) {
            panic!("dropped");
        }
    }

    impl Serialize for PanicsInDrop {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.serialize_unit()
        }
    }

    impl<'de> Deserialize<'de> for PanicsInDrop {
        fn deserialize<D: serde::Deserializer<'de>>(_: D) -> Result<Self, D::Error> {
            Ok(Self)
        }
    }

    impl Task for PanicsInDrop {
        const KIND: &'static str = "fragile";
        type Carry = ();
    }

    #[test]
    fn a_task_whose_drop_panics_is_an_error() {
        let error = Submit::from(PanicsInDrop).into_job(MAX_PAYLOAD).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Payload);
        assert!(error.to_string().contains("panicked: dropped"), "{error}");
    }
}
