//! Filters that choose jobs, the pages of a listing, and the cursors between them.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::error::{Error, ErrorKind};
use crate::job::error_cause::cause;
use crate::job::error_pattern::pattern;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::journal::JournalEntry;
use crate::job::pending_state::PendingState;
use crate::limits::{DEFAULT_PAGE, MAX_NAME, MAX_PAGE};

/// Chooses the jobs of a listing or of a bulk operation. A new filter chooses every job, and each method narrows it.
///
/// ```
/// use venturi::admin::{JobFilter, JobStatus};
///
/// let dead_mail = JobFilter::new().kind("send_email").status(JobStatus::Dead).limit(50);
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct JobFilter {
    pub(crate) kind: Option<String>,
    pub(crate) statuses: Vec<JobStatus>,
    pub(crate) states: Vec<PendingState>,
    pub(crate) dedup_key: Option<String>,
    pub(crate) key: Option<String>,
    pub(crate) lane: Option<String>,
    pub(crate) note: Option<String>,
    pub(crate) error: Option<String>,
    pub(crate) parent: Option<JobId>,
    pub(crate) is_abandoned: bool,
    pub(crate) created: TimeSpan,
    pub(crate) finished: TimeSpan,
    pub(crate) unchanged_since: Option<SystemTime>,
    /// Instead of that, a job has to have fitted at that instant, and may have run since.
    pub(crate) may_have_run: bool,
    pub(crate) newest: Option<JobId>,
    pub(crate) oldest: Option<JobId>,
    /// Only the next rounds of the jobs below this ID, unless they are cancelled.
    pub(crate) rounds_of: Option<i64>,
    /// Leaves out the cancelled jobs that no retry of another job brings back.
    pub(crate) may_go_on: bool,
    /// A running job fits the state in which its last run has left it.
    pub(crate) has_states_of_running: bool,
    pub(crate) limit: Option<u32>,
    pub(crate) after: Option<Cursor>,
    pub(crate) without_content: bool,
    pub(crate) with_preview: bool,
}

/// A span of time. `None` means that the span has no bound on that side.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TimeSpan {
    pub(crate) from: Option<SystemTime>,
    pub(crate) until: Option<SystemTime>,
}

impl JobFilter {
    /// Creates a filter for every job.
    pub fn new() -> Self {
        Self::default()
    }

    /// Only jobs of this kind, also those under its [former names](crate::Task::FORMERLY). A former
    /// name stands only for its own jobs, unless the filter has a [`key`](Self::key).
    pub fn kind(mut self, kind: impl Into<String>) -> Self {
        self.kind = Some(kind.into());
        self
    }

    /// Only jobs with this status. Call it again to add another status.
    pub fn status(mut self, status: JobStatus) -> Self {
        self.statuses.push(status);
        self
    }

    /// Only pending jobs in this state. Call it again to add another state.
    pub fn state(mut self, state: PendingState) -> Self {
        self.states.push(state);
        self
    }

    /// Only claimed jobs whose workers are no longer live.
    pub fn abandoned(mut self) -> Self {
        self.is_abandoned = true;
        self
    }

    /// Only jobs with this dedup key.
    pub fn dedup_key(mut self, key: impl Into<String>) -> Self {
        self.dedup_key = Some(key.into());
        self
    }

    /// Only jobs with this dedup key or this [once key](JobInfo::once_key). A once key that is forgotten finds no job.
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.key = Some(key.into());
        self
    }

    /// Only jobs of this lane, as [`JobInfo::lane`](crate::JobInfo) names it.
    pub fn lane(mut self, lane: impl Into<String>) -> Self {
        self.lane = Some(lane.into());
        self
    }

    /// Only the children of this job, without their own children.
    pub fn parent(mut self, parent: JobId) -> Self {
        self.parent = Some(parent);
        self
    }

    /// Only jobs whose [note](JobInfo::note) or [error](JobInfo::error) contains this text, in upper or lower case.
    pub fn note(mut self, text: impl Into<String>) -> Self {
        self.note = Some(text.into());
        self
    }

    /// Only retrying and dead jobs with this [error](JobInfo::error), apart from numbers, IDs and e-mail addresses.
    ///
    /// Give a whole error, or the pattern of a [group](crate::FailureGroup). For a part of an error, use [`note`](Self::note).
    pub fn error(mut self, error: impl Into<String>) -> Self {
        self.error = Some(error.into());
        self
    }

    /// Only jobs enqueued at this instant or later.
    pub fn created_since(mut self, instant: impl Into<SystemTime>) -> Self {
        self.created.from = Some(instant.into());
        self
    }

    /// Only jobs enqueued before this instant.
    pub fn created_until(mut self, instant: impl Into<SystemTime>) -> Self {
        self.created.until = Some(instant.into());
        self
    }

    /// Only jobs that ended at this instant or later.
    pub fn finished_since(mut self, instant: impl Into<SystemTime>) -> Self {
        self.finished.from = Some(instant.into());
        self
    }

    /// Only jobs that ended before this instant.
    pub fn finished_until(mut self, instant: impl Into<SystemTime>) -> Self {
        self.finished.until = Some(instant.into());
        self
    }

    /// Leaves out jobs that have ended, or have ended a run, at this instant of the server's clock or later.
    ///
    /// Use it for a change that somebody has decided on at that time, so that it doesn't repeat a colleague's retry.
    pub fn unchanged_since(mut self, instant: impl Into<SystemTime>) -> Self {
        self.unchanged_since = Some(instant.into());
        self
    }

    /// Only this job and older ones. Jobs that are enqueued later have higher IDs. `cancel_all`
    /// also reaches their successors and next rounds.
    pub fn up_to(mut self, newest: JobId) -> Self {
        self.newest = Some(newest);
        self
    }

    /// Only this job. The dashboard retries each ticked job by the rules of `retry_all`.
    pub(crate) fn only(self, job: JobId) -> Self {
        Self { oldest: Some(job), ..self.up_to(job) }
    }

    /// A list then passes over the same jobs as `cancel_all`. And a job whose next attempt runs
    /// right now counts as retrying, because it would escape the cancel otherwise.
    pub(crate) fn for_cancel(self) -> Self {
        Self { may_go_on: true, has_states_of_running: true, ..self }
    }

    /// The number of jobs on a page. Default: 100. Range: 1 to 1,000; values outside are clamped.
    ///
    /// A call that changes many jobs, such as `cancel_all`, ends after this many. By default it changes all.
    pub fn limit(mut self, jobs: u32) -> Self {
        self.limit = Some(jobs);
        self
    }

    /// Continues after the page that returned this cursor.
    pub fn after(mut self, cursor: Cursor) -> Self {
        self.after = Some(cursor);
        self
    }

    /// Leaves out payloads, carries and attachments. They may take a megabyte per job.
    pub fn without_content(mut self) -> Self {
        self.without_content = true;
        self
    }

    /// As [`without_content`](Self::without_content), but each job has its [`payload_preview`](JobInfo::payload_preview).
    pub(crate) fn with_preview(mut self) -> Self {
        self.with_preview = true;
        self.without_content()
    }

    /// In seconds since 1970, as an SQL parameter.
    pub(crate) fn unchanged_since_in_seconds(&self) -> Option<f64> {
        self.unchanged_since.map(seconds)
    }

    /// The server only finds errors that may fit.
    pub(crate) fn fits_error(&self, job: &JobInfo) -> bool {
        let Some(wanted) = &self.error else { return true };
        let Some(error) = job.error() else { return false };
        let found = pattern(error);
        found == *wanted || found == pattern(wanted) || cause(error) == *wanted
    }

    /// `true` when no unfinished job fits that has not ended a run.
    pub(crate) fn needs_a_run(&self) -> bool {
        let by_state = !self.states.is_empty() && self.states.iter().all(|state| state.needs_a_run());
        by_state || self.note.is_some() || self.error.is_some()
    }

    /// All jobs that fit have lower numbers than this.
    pub(crate) fn below(&self) -> Result<i64, Error> {
        let newest = self.newest.map_or(i64::MAX, |id| id.get().saturating_add(1));
        Ok(self.after.map_or(Ok(i64::MAX), Cursor::job)?.min(newest))
    }

    pub(crate) fn page(&self) -> u32 {
        self.limit.unwrap_or(DEFAULT_PAGE).clamp(1, MAX_PAGE)
    }

    /// `true` when only the statuses narrow the choice.
    pub(crate) fn fits_all(&self) -> bool {
        let spans = self.created.is_bounded() || self.finished.is_bounded() || self.unchanged_since.is_some();
        let texts = [&self.kind, &self.dedup_key, &self.key, &self.lane, &self.note, &self.error];
        texts.iter().all(|text| text.is_none())
            && self.statuses.is_empty()
            && self.states.is_empty()
            && !spans
            && !self.is_abandoned
            && !self.may_go_on
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        check_text("the kind of a job filter", self.kind.as_deref())?;
        check_text("the dedup key of a job filter", self.dedup_key.as_deref())?;
        check_text("the key of a job filter", self.key.as_deref())?;
        check_text("the lane of a job filter", self.lane.as_deref())?;
        check_text("the error of a job filter", self.error.as_deref())?;
        check_text("the note of a job filter", self.note.as_deref())
    }

    /// Refuses a text that would match more jobs than its caller has meant, such as an empty field of a form.
    pub(crate) fn check_for_change(&self) -> Result<(), Error> {
        let what = if self.note.as_deref().is_some_and(|note| note.trim().is_empty()) {
            "the note of a job filter is empty, and each note contains that; give a text, or leave it out"
        } else if self.lane.as_deref() == Some("") {
            "the lane of a job filter is empty; name a lane, or leave it out"
        } else {
            return Ok(());
        };
        Err(Error::new(ErrorKind::Config, what))
    }

    /// Those of the `possible` statuses that the filter wants. A filter without statuses wants all.
    pub(crate) fn statuses_among(&self, possible: &[JobStatus]) -> Vec<JobStatus> {
        let asked = |status: &&JobStatus| self.statuses.is_empty() || self.statuses.contains(status);
        let can_fit = |status: &&JobStatus| {
            let has_state =
                **status == JobStatus::Pending || **status == JobStatus::Claimed && self.has_states_of_running;
            (self.states.is_empty() || has_state)
                && (!self.is_abandoned || **status == JobStatus::Claimed)
                && (self.error.is_none() || matches!(status, JobStatus::Pending | JobStatus::Dead))
                && (!self.finished.is_bounded() || status.is_finished())
        };
        possible.iter().filter(asked).filter(can_fit).copied().collect()
    }
}

/// Refuses a NUL character. The server does not accept it, and no stored text has one.
fn check_text(what: &str, text: Option<&str>) -> Result<(), Error> {
    if text.is_some_and(|text| text.contains('\0')) {
        return Err(Error::new(ErrorKind::Config, format!("{what} has a NUL character; remove it")));
    }
    Ok(())
}

impl TimeSpan {
    pub(crate) fn is_bounded(self) -> bool {
        self.from.is_some() || self.until.is_some()
    }

    /// The bounds in seconds since 1970, as SQL parameters.
    pub(crate) fn seconds(self) -> (f64, f64) {
        (self.from.map_or(f64::NEG_INFINITY, seconds), self.until.map_or(f64::INFINITY, seconds))
    }
}

/// Cuts the instant to the range of PostgreSQL's timestamps. No stored instant lies outside.
fn seconds(instant: SystemTime) -> f64 {
    /// The years 4700 BC and 294000.
    const RANGE: (f64, f64) = (-2.1e11, 9.2e12);
    let seconds = match instant.duration_since(SystemTime::UNIX_EPOCH) {
        Ok(after) => after.as_secs_f64(),
        Err(before) => -before.duration().as_secs_f64(),
    };
    seconds.clamp(RANGE.0, RANGE.1)
}

/// One page of jobs. Those of a [`JobFilter`] come newest first.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct JobPage {
    /// The jobs. A page may have fewer jobs than the limit, or none, although there is a [`next`](Self::next) page.
    pub jobs: Vec<JobInfo>,
    /// Jobs of this page that cannot be read, because a person or another program changed their rows.
    pub unreadable: Vec<JobId>,
    /// Where the next page begins. `None` means that this is the last page.
    pub next: Option<Cursor>,
}

/// One page of a job's journal, oldest entry first.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct JournalPage {
    /// The entries, at most 1,000. The last entry of a finished job says how it ended.
    pub entries: Vec<JournalEntry>,
    /// Where the next page begins. `None` means that this is the last page.
    pub next: Option<Cursor>,
}

impl JournalPage {
    pub(crate) fn empty() -> Self {
        Self { entries: Vec::new(), next: None }
    }
}

/// The position where a page of a listing ended. The next page begins there.
///
/// You may store the text of a cursor, or send it to a browser and back. [`Display`](fmt::Display), [`FromStr`] and
/// serde read and write it. Treat the text as opaque, because its format may change. A cursor stays valid when jobs
/// change or go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Cursor(Position);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Position {
    /// The next page has only jobs with lower numbers.
    Jobs { below: i64 },
    /// The next page has only later entries.
    Journal { job: i64, after: i64 },
    /// The next part of a call that changes many jobs.
    Bulk(BulkPosition),
}

/// How far a call has come that changes many jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct BulkPosition {
    /// The jobs below this ID are left. If the oldest come first, it is those from this ID on.
    pub(crate) next: i64,
    /// The call is about the jobs below this ID.
    pub(crate) end: i64,
    /// When its first part began by the server's clock, in microseconds since 1970.
    pub(crate) began: u64,
    /// Some calls go through the jobs twice.
    pub(crate) is_second_pass: bool,
}

impl BulkPosition {
    fn parse(parts: &mut std::str::Split<'_, char>) -> Option<Self> {
        Some(Self {
            next: parts.next()?.parse().ok()?,
            end: parts.next()?.parse().ok()?,
            began: parts.next()?.parse().ok()?,
            is_second_pass: parts.next()?.parse().ok()?,
        })
    }
}

impl Cursor {
    pub(crate) fn below(id: i64) -> Self {
        Self(Position::Jobs { below: id })
    }

    pub(crate) fn behind(job: i64, entry: i64) -> Self {
        Self(Position::Journal { job, after: entry })
    }

    pub(crate) fn in_bulk(position: BulkPosition) -> Self {
        Self(Position::Bulk(position))
    }

    pub(crate) fn bulk_position(self) -> Option<BulkPosition> {
        if let Position::Bulk(position) = self.0 { Some(position) } else { None }
    }

    /// The number that all jobs of the next page are below.
    pub(crate) fn job(self) -> Result<i64, Error> {
        match self.0 {
            Position::Jobs { below } | Position::Bulk(BulkPosition { end: below, .. }) => Ok(below),
            Position::Journal { .. } => Err(unfit("it belongs to a journal, not to a list of jobs")),
        }
    }

    /// The entry that the next page of this job's journal begins after.
    pub(crate) fn entry(self, of: i64) -> Result<i64, Error> {
        match self.0 {
            Position::Journal { job, after } if job == of => Ok(after),
            _ => Err(unfit("it does not belong to this job's journal")),
        }
    }
}

fn unfit(why: &str) -> Error {
    Error::new(ErrorKind::Config, format!("this cursor does not fit: {why}; pass the `next` of the previous page"))
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Position::Jobs { below } => write!(f, "jobs.{below}"),
            Position::Journal { job, after } => write!(f, "journal.{job}.{after}"),
            Position::Bulk(BulkPosition { next, end, began, is_second_pass }) => {
                write!(f, "bulk.{next}.{end}.{began}.{is_second_pass}")
            }
        }
    }
}

impl FromStr for Cursor {
    type Err = Error;

    /// # Errors
    /// [`ErrorKind::Config`] when venturi did not write the text.
    fn from_str(text: &str) -> Result<Self, Error> {
        let mut parts = text.split('.');
        let number = |parts: &mut std::str::Split<'_, char>| parts.next()?.parse().ok();
        let position = match parts.next() {
            Some("jobs") => number(&mut parts).map(|below| Position::Jobs { below }),
            Some("journal") => {
                number(&mut parts).zip(number(&mut parts)).map(|(job, after)| Position::Journal { job, after })
            }
            Some("bulk") => BulkPosition::parse(&mut parts).map(Position::Bulk),
            _ => None,
        };
        position.filter(|_| parts.next().is_none()).map(Self).ok_or_else(|| unfit("venturi did not write its text"))
    }
}

impl Serialize for Cursor {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Cursor {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(D::Error::custom)
    }
}

/// Chooses the finished jobs to delete, by status, age and kind.
///
/// Jobs whose status has no age are never deleted. So the default deletes nothing.
///
/// ```
/// use std::time::Duration;
/// use venturi::admin::Cleanup;
///
/// const DAY: Duration = Duration::from_secs(86_400);
/// let all = Cleanup::new().completed(7 * DAY).cancelled(7 * DAY).dead(90 * DAY);
/// let thumbnails = Cleanup::new().kind("thumbnail").completed(DAY);
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct Cleanup {
    kind: Option<InlineKind>,
    pub(crate) completed: Option<Duration>,
    pub(crate) cancelled: Option<Duration>,
    pub(crate) dead: Option<Duration>,
}

impl Cleanup {
    /// Creates a cleanup that deletes nothing yet.
    pub fn new() -> Self {
        Self::default()
    }

    /// Deletes only jobs of this kind. Default: jobs of all kinds.
    pub fn kind(mut self, kind: impl Into<String>) -> Self {
        self.kind = Some(InlineKind::new(&kind.into()));
        self
    }

    /// Deletes completed jobs that ended at least this long ago. Zero deletes all of them; more than 100 years deletes
    /// none.
    pub fn completed(mut self, age: Duration) -> Self {
        self.completed = Some(age);
        self
    }

    /// Deletes cancelled jobs that ended at least this long ago.
    pub fn cancelled(mut self, age: Duration) -> Self {
        self.cancelled = Some(age);
        self
    }

    /// Deletes dead jobs that ended at least this long ago.
    pub fn dead(mut self, age: Duration) -> Self {
        self.dead = Some(age);
        self
    }

    pub(crate) fn check(&self) -> Result<(), Error> {
        check_text("the kind of a cleanup", self.only_kind())
    }

    pub(crate) fn only_kind(&self) -> Option<&str> {
        self.kind.as_ref().map(InlineKind::as_str)
    }

    /// The statuses that have an age, with it.
    pub(crate) fn ages(&self) -> impl Iterator<Item = (JobStatus, Duration)> + use<> {
        [(JobStatus::Completed, self.completed), (JobStatus::Cancelled, self.cancelled), (JobStatus::Dead, self.dead)]
            .into_iter()
            .filter_map(|(status, age)| age.map(|age| (status, age)))
    }
}

/// A kind without an allocation, so that [`Cleanup`] is `Copy`.
#[derive(Clone, Copy, PartialEq, Eq)]
struct InlineKind([u8; Self::CAPACITY]);

impl InlineKind {
    /// One character more than any kind. So a text that is cut off still matches no job.
    const CAPACITY: usize = MAX_NAME + size_of::<char>();
    /// Fills the rest. UTF-8 never has this byte.
    const END: u8 = 0xff;

    fn new(kind: &str) -> Self {
        Self(std::array::from_fn(|at| kind.as_bytes().get(at).copied().unwrap_or(Self::END)))
    }

    fn as_str(&self) -> &str {
        self.0.utf8_chunks().next().map_or("", |chunk| chunk.valid())
    }
}

impl fmt::Debug for InlineKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_page_holds_one_to_a_thousand_jobs() {
        let page = |limit| JobFilter::new().limit(limit).page();
        assert_eq!([page(0), page(1), page(1_000), page(u32::MAX)], [1, 1, 1_000, 1_000]);
        assert_eq!(JobFilter::new().page(), 100);
    }

    #[test]
    fn instants_beyond_what_the_database_holds_are_as_good_as_its_first_and_last() {
        let epoch = SystemTime::UNIX_EPOCH;
        let span = |from, until| TimeSpan { from, until }.seconds();
        assert_eq!(span(None, None), (f64::NEG_INFINITY, f64::INFINITY));
        assert_eq!(span(Some(epoch), epoch.checked_sub(Duration::from_secs(5))), (0.0, -5.0));
        let far = Duration::from_secs(10_000_000_000_000);
        let (from, until) = span(epoch.checked_sub(far), epoch.checked_add(far));
        assert!(from >= -2.11e11 && until <= 9.22e12, "{from} {until}");
    }

    #[test]
    fn a_cleanup_touches_only_what_it_names() {
        assert_eq!(Cleanup::new().ages().count(), 0);
        let ages: Vec<_> = Cleanup::new().dead(Duration::ZERO).ages().collect();
        assert_eq!(ages, [(JobStatus::Dead, Duration::ZERO)]);
    }

    #[test]
    fn a_cleanup_keeps_each_kind_and_never_cuts_a_longer_text_down_to_one() {
        for (length, tail) in (0..2 * MAX_NAME).flat_map(|length| [(length, ""), (length, "🦀")]) {
            let text = "k".repeat(length) + tail;
            let cleanup = Cleanup::new().kind(&text);
            let kept = cleanup.only_kind().unwrap();
            assert!(kept == text || kept.len() > MAX_NAME, "{text}");
        }
    }

    #[test]
    fn a_cursor_survives_the_way_through_its_text_and_through_json() {
        for cursor in [Cursor::below(7), Cursor::below(i64::MIN), Cursor::behind(i64::MAX, 0)] {
            assert_eq!(cursor.to_string().parse::<Cursor>().unwrap(), cursor);
            let json = serde_json::to_string(&cursor).unwrap();
            assert_eq!(serde_json::from_str::<Cursor>(&json).unwrap(), cursor);
        }
    }

    #[test]
    fn a_cursor_of_something_else_is_refused() {
        assert!(Cursor::behind(1, 2).job().is_err());
        assert!(Cursor::below(1).entry(1).is_err());
        assert!(Cursor::behind(1, 2).entry(3).is_err());
        assert_eq!(Cursor::behind(1, 2).entry(1).unwrap(), 2);
        for text in ["", "jobs", "jobs.", "jobs.x", "jobs.1.2", "journal.1", "journal.1.2.3", "other.1"] {
            assert_eq!(text.parse::<Cursor>().unwrap_err().kind(), ErrorKind::Config, "{text:?}");
        }
    }

    proptest! {
        #[test]
        fn no_text_makes_parsing_panic(text in ".*") {
            let _ = text.parse::<Cursor>();
        }
    }
}
