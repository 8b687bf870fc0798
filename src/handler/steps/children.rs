//! The children of a step, and the copy of their ends in the parent's journal.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use serde_json::value::to_raw_value;

use super::pairing::{GivenTasks, Pairs};
use super::{Part, Step, used_twice};
use crate::error::{Error, ErrorKind};
use crate::handler::outcome::TaskError;
use crate::handler::queries::children::{ChildrenPage, Fingerprints};
use crate::handler::queries::steps::StepAnswer;
use crate::handler::request::{Answer, HandlerRequest};
use crate::job::decode::decode_value;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::journal::JournalEvent;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::{Priority, Task};
use crate::limits::{MAX_PAYLOAD, MAX_RESULT};
use crate::text::Json;

/// The most children of a step, and the most bytes of their payloads. Another step can have more.
const MAX_CHILDREN: usize = 10_000;
const MAX_CHILDREN_BYTES: usize = 8_000_000;

/// The lowest and the highest id of the children of a step, and their number.
pub(crate) type Range = (i64, i64, usize);

/// A child that has ended, as it is stored. The function `row` names the fields. Times are in microseconds.
type Row = (i64, String, [i16; 3], [u64; 3], Text, [u32; 3], Text, Text, Text, Vec<Json>);
type Text = Option<String>;

/// The tasks that a handler has passed, and their jobs if they are to be enqueued.
pub(crate) type ReadTasks = Result<(GivenTasks, Vec<NewJob>), TaskError>;

/// A replay makes no jobs, so that no check of new jobs can fail a parent that has its children.
pub(crate) fn read_tasks<'a, T: Task>(
    name: &str,
    tasks: impl IntoIterator<Item: Into<Submit<'a, T>>>,
    are_new: bool,
) -> ReadTasks {
    let mut fingerprints = Vec::new();
    let tasks = tasks.into_iter().map(Into::into).inspect(|task| fingerprints.push(task.fingerprint()));
    let jobs = if are_new {
        new_jobs::<T>(name, tasks)?
    } else {
        // One task more than there can be children is enough to fail.
        tasks.take(MAX_CHILDREN + 1).for_each(drop);
        Vec::new()
    };
    let fingerprints = fingerprints.into_iter().collect::<Result<_, Error>>()?;
    Ok((GivenTasks { kind: T::KIND, formerly: T::FORMERLY, fingerprints }, jobs))
}

fn new_jobs<'a, T: Task>(
    name: &str,
    tasks: impl IntoIterator<Item: Into<Submit<'a, T>>>,
) -> Result<Vec<NewJob>, TaskError> {
    let (mut jobs, mut bytes) = (Vec::new(), 0);
    for task in tasks {
        let job = task.into().into_owned_job(MAX_PAYLOAD).map_err(TaskError::permanent)?;
        bytes += job.size();
        // Each task is a child of its own.
        jobs.push(NewJob { dedup_key: None, coalesces: false, once: None, debounce_at_most: None, ..job });
        if jobs.len() > MAX_CHILDREN || bytes > MAX_CHILDREN_BYTES {
            let what = format!(
                "the step {name:?} has too many children; the limits are {MAX_CHILDREN} jobs and {MAX_CHILDREN_BYTES} bytes, \
                 so use several steps"
            );
            return Err(TaskError::permanent(Error::new(ErrorKind::Payload, what)));
        }
    }
    Ok(jobs)
}

/// The children have a name of their own in `first_of`.
impl Step {
    /// The children that were enqueued under this name.
    pub(crate) fn children(&self, name: &str) -> Result<Option<Range>, TaskError> {
        let mut state = self.steps.state();
        let is_taken = state.names.is_taken(name) || state.commits.has(name);
        if state.names.add_children(name) && name != &*self.name && is_taken {
            return Err(used_twice(name));
        }
        Ok(state.past.result(name).map(|json| range(name, &json)).transpose()?)
    }

    pub(crate) fn enqueue(
        &self,
        name: &str,
        tasks: &GivenTasks,
        jobs: Vec<NewJob>,
    ) -> Result<Answer<StepAnswer>, Error> {
        let part = Part::Tasks(tasks.to_stored());
        let fingerprints = Fingerprints { note: part.note(name, self.steps.0.facts.id.run), json: part.encode()? };
        self.steps.state().past.add_own_part(name, part, &fingerprints.json);
        let (name, jobs, began_at) = (name.into(), Arc::new(jobs), self.began_at.get().copied());
        Ok(self.steps.ask(|sender| HandlerRequest::StoreChildren { name, jobs, fingerprints, began_at, sender }))
    }

    pub(crate) fn pair(&self, name: &str, (.., children): Range, tasks: &GivenTasks) -> Pairs {
        tasks.pair(name, children, self.steps.state().past.tasks(name))
    }

    pub(crate) fn enqueued(&self, name: &str, answer: StepAnswer) -> Result<Range, Error> {
        let Some(stored) = self.earlier(answer)? else { return Ok(Range::default()) };
        let range = range(name, &stored)?;
        self.steps.state().past.add_own_children(name, stored);
        self.steps.note_progress();
        Ok(range)
    }

    /// With `rest`, the answer names the children that have not ended.
    pub(crate) fn read_ends(&self, (first, last, _): Range, rest: bool) -> Answer<ChildrenPage> {
        self.steps.ask(|sender| HandlerRequest::Children { first, last, rest, sender })
    }

    pub(crate) fn cancel(&self, jobs: Vec<i64>) -> Answer<()> {
        if jobs.is_empty() {
            return Answer::known(Ok(()));
        }
        self.steps.ask(|sender| HandlerRequest::Cancel { jobs, sender })
    }

    pub(crate) fn has_ends(&self, name: &str) -> bool {
        self.steps.state().past.ends(name).is_some()
    }

    /// Gives each later wait of this run the stored ends of these children.
    pub(crate) fn keep_ends(&self, name: &str) {
        self.steps.state().past.keep_ends(name);
    }

    /// The ends that a later step or wait has fixed.
    pub(crate) fn fixed_ends(&self, name: &str) -> Result<Option<Vec<JobInfo>>, Error> {
        let state = self.steps.state();
        let Some((pages, true)) = state.past.ends(name) else { return Ok(None) };
        let mut jobs = Vec::new();
        for page in pages {
            let rows: Vec<Row> = decode_value(&format!("ends of the children {name:?}"), page)?;
            jobs.extend(rows.into_iter().map(|row| job(row, JobId(self.job()))));
        }
        Ok(Some(jobs))
    }

    /// The entries that store these ends. There are none if the journal has the same.
    pub(crate) fn parts_of_ends(&self, name: &str, jobs: &[JobInfo]) -> Result<Vec<Part>, Error> {
        let pages = pages(jobs).map_err(|error| Error::new(ErrorKind::Internal, format!("encoding ends: {error}")))?;
        let is_same =
            |(stored, _): (&[Json], bool)| stored.iter().map(|it| it.get()).eq(pages.iter().map(|it| it.get()));
        if self.steps.state().past.ends(name).is_some_and(is_same) {
            return Ok(Vec::new());
        }
        let of = pages.len();
        Ok(pages.into_iter().zip(1..).map(|(page, nth)| Part::Ends { nth, of, page }).collect())
    }
}

fn range(name: &str, json: &Json) -> Result<Range, Error> {
    decode_value(&format!("children {name:?}, because a step has that name, too"), json)
}

/// Fails if some of the children are gone.
pub(crate) fn check_all_there(name: &str, (_, _, count): Range, jobs: &[JobInfo]) -> Result<(), Error> {
    if jobs.len() == count {
        return Ok(());
    }
    let what = format!(
        "{} of the {count} children of the step {name:?} were deleted, so nobody knows how they ended",
        count.saturating_sub(jobs.len())
    );
    Err(Error::new(ErrorKind::Database, what))
}

/// Each page has about as much as the result of a step.
fn pages(jobs: &[JobInfo]) -> serde_json::Result<Vec<Json>> {
    let (mut pages, mut rows, mut bytes) = (Vec::new(), Vec::new(), 0);
    for job in jobs {
        let row = to_raw_value(&row(job))?;
        if bytes + row.get().len() > MAX_RESULT {
            pages.push(to_raw_value(&std::mem::take(&mut rows))?);
            bytes = 0;
        }
        bytes += row.get().len() + 1;
        rows.push(row);
    }
    pages.push(to_raw_value(&rows)?);
    Ok(pages)
}

fn row(job: &JobInfo) -> Row {
    let micros = |time: SystemTime| {
        u64::try_from(time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_micros()).unwrap_or(u64::MAX)
    };
    let JobInfo { id, kind, claimed_by, note, trace, lane, attachment, .. } = job.clone();
    let codes = [job.priority.code(), job.status.code(), job.outcome.map_or(0, JournalEvent::code)];
    let times = [job.created_at, job.due_at, job.finished_at.unwrap_or(job.due_at)].map(micros);
    let counts = [job.run_count, job.failure_count, job.children];
    (id.get(), kind, codes, times, claimed_by, counts, note, trace, lane, attachment.into_iter().collect())
}

fn job(row: Row, parent: JobId) -> JobInfo {
    let (id, kind, [priority, status, outcome], times, claimed_by, counts, note, trace, lane, mut attachment) = row;
    let time =
        |micros| SystemTime::UNIX_EPOCH.checked_add(Duration::from_micros(micros)).unwrap_or(SystemTime::UNIX_EPOCH);
    let ([created_at, due_at, finished_at], [run_count, failure_count, children]) = (times.map(time), counts);
    JobInfo {
        id: JobId(id),
        kind,
        priority: Priority::from_code(priority).unwrap_or_default(),
        status: JobStatus::from_code(status).unwrap_or(JobStatus::Dead),
        created_at,
        due_at,
        claimed_at: None,
        lease_expires_at: None,
        cancel_requested_at: None,
        finished_at: Some(finished_at),
        claimed_by,
        run_count,
        failure_count,
        dedup_key: None,
        once_key: None,
        progress: None,
        outcome: JournalEvent::from_code(outcome),
        note,
        trace,
        start_by: None,
        lane,
        waits_for: None,
        parent: Some(parent),
        children,
        pending_state: None,
        last_error: None,
        preview: None,
        waits: Vec::new(),
        payload: None,
        carry: None,
        attachment: attachment.pop(),
    }
}
