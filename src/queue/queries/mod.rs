//! Storing new jobs: by INSERT, and many at once by COPY.
//!
//! COPY returns no ids, so they are reserved first. It is for calls with so many rows that this is worth a round trip.

pub(crate) mod ends;
pub(crate) mod keyed;
pub(crate) mod missing_key;
pub(crate) mod output;
pub(crate) mod stats;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use tokio_postgres::types::Json as AsJson;

use crate::job::submit::{NewJob, NewJobs};
use crate::sql::param::Stamp;
use crate::sql::prelude::*;
use crate::sql::{Encoded, notification};
use crate::time;

const ENQUEUE_ONE: Text = sql!("enqueue_one")
    .plain_call(&["id", "due_in"])
    .passed_on_as(|| include_str!("enqueue_one.sql").replace(".insert_job(", ".deliver_job("));
const COPY_PAYLOAD: Text = sql!("copy_payload").on_any_server();

/// Larger payloads go to a table of their own, as in the SQL function `insert_jobs`.
const INLINE: usize = 1_024;

/// The signature, no flags, no extension.
const HEAD: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
const END: i16 = -1;

/// PostgreSQL counts microseconds from 2000 on.
const EPOCH: i64 = 946_684_800_000_000;

/// Room for the columns of a row without its payload. The buffer grows when a kind or a key is long.
const ROW: usize = 96;

/// The jobs of several calls, which become one insert.
#[derive(Clone, Debug)]
pub(crate) struct InsertJobs {
    pub(crate) calls: Vec<NewJobs>,
    /// Notifies workers with the commit. Otherwise the caller does it afterwards.
    pub(crate) notify: bool,
}

impl InsertJobs {
    pub(crate) fn len(&self) -> usize {
        self.calls.iter().map(NewJobs::len).sum()
    }
}

/// The id of a new job.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct NewId {
    pub(crate) id: i64,
    /// Seconds until it is due. `None`, 0 and less mean that it is due.
    pub(crate) due_in: Option<f64>,
}

impl Operation for InsertJobs {
    /// In the order of the request.
    type Output = Vec<NewId>;
    const TEXT: Text = sql!("enqueue").plain_call(&["ids", "due_in"]);
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        let rows: Vec<&NewJob> = self.calls.iter().flat_map(NewJobs::rows).collect();
        let notification = self.notify.then(|| notification(&rows));
        if let [job] = rows[..] {
            return vec![Command::new(ENQUEUE_ONE, [param(notification)].into_iter().chain(values(job)).collect())];
        }
        let params = [param(notification)].into_iter().chain(columns(&rows));
        vec![Command::new(Self::TEXT, params.collect())]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        if self.len() == 1 {
            return Ok(vec![NewId { id: get(row, "id")?, due_in: wait(row, "due_in")? }]);
        }
        let ids = get::<Option<Vec<i64>>>(row, "ids")?.unwrap_or_default();
        let waits = get::<Option<Vec<Option<f64>>>>(row, "due_in")?.unwrap_or_default();
        let jobs: Vec<NewId> = ids.into_iter().zip(waits).map(|(id, due_in)| NewId { id, due_in }).collect();
        if jobs.len() != self.len() {
            return Err(ReadError::new(format!("{} numbers for {} new jobs", jobs.len(), self.len())));
        }
        Ok(jobs)
    }

    fn notified_kinds(&self) -> Option<Vec<&str>> {
        self.notify.then(|| self.calls.iter().flat_map(NewJobs::rows).map(|job| &*job.kind).collect())
    }
}

/// The columns of new jobs: the last parameters of each statement that stores some.
pub(crate) fn columns<'a>(rows: &[&'a NewJob]) -> [Param<'a>; 9] {
    [
        column(rows, |row| &*row.kind),
        column(rows, |row| row.priority.code()),
        column(rows, |row| AsJson(&*row.payload)),
        column(rows, |row| row.dedup_key.as_deref()),
        column(rows, |row| seconds(row.delay)),
        column(rows, |row| row.due_at.map(Stamp::from)),
        column(rows, |row| row.trace.as_deref()),
        column(rows, |row| row.start_within.map(seconds)),
        column(rows, |row| row.lane.as_deref()),
    ]
}

/// The same for a single job.
fn values(job: &NewJob) -> [Param<'_>; 9] {
    [
        param(&*job.kind),
        param(job.priority.code()),
        param(AsJson(&*job.payload)),
        param(job.dedup_key.as_deref()),
        param(seconds(job.delay)),
        param(job.due_at.map(Stamp::from)),
        param(job.trace.as_deref()),
        param(job.start_within.map(seconds)),
        param(job.lane.as_deref()),
    ]
}

/// The notification about these jobs, without the time.
fn notification(rows: &[&NewJob]) -> String {
    let kinds: BTreeSet<&str> = rows.iter().map(|row| &*row.kind).collect();
    notification::encode_kinds(&kinds.into_iter().collect::<Vec<_>>())
}

/// Takes this many ids for new jobs.
#[derive(Clone, Debug)]
pub(crate) struct ReserveIds(pub(crate) i32);

/// Ids for new jobs, and when the server gave them out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReservedIds {
    pub(crate) ids: Vec<i64>,
    /// By the server's clock, in microseconds since 1970.
    pub(crate) at: i64,
}

impl Operation for ReserveIds {
    type Output = ReservedIds;
    const TEXT: Text = sql!("reserve");
    const WRITES: bool = true;

    fn params(&self) -> Vec<Param<'_>> {
        vec![param(self.0)]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let row = only(rows)?;
        let ids: Vec<i64> = get(row, "ids")?;
        if i32::try_from(ids.len()) != Ok(self.0) {
            return Err(ReadError::new(format!("{} numbers instead of {}", ids.len(), self.0)));
        }
        Ok(ReservedIds { ids, at: get(row, "at")? })
    }
}

const COPIED: &str = "id, created_at, visible_at, state, kind, priority, dedup_key, payload, trace, start_by, lane";

/// Jobs to copy, with their ids.
#[derive(Clone, Debug)]
pub(crate) struct CopyJobs {
    pub(crate) jobs: NewJobs,
    pub(crate) numbers: ReservedIds,
}

impl Operation for CopyJobs {
    /// In the order of the request.
    type Output = Vec<NewId>;
    const TEXT: Text =
        Text::new("copy_live", || include_str!("copy_live.sql").replace("{columns}", COPIED)).on_any_server();
    const WRITES: bool = true;

    /// Payloads first, so that no job is there without its own.
    fn commands(&self) -> Vec<Command<'_>> {
        let copy = |text, data| Command { text, params: Vec::new(), data: Some(Encoded(Arc::new(data))) };
        let payload = self.jobs.rows().iter().any(is_large).then(|| copy(COPY_PAYLOAD, self.payload()));
        payload.into_iter().chain([copy(Self::TEXT, self.live())]).collect()
    }

    fn read(&self, _: &[Row]) -> Result<Self::Output, ReadError> {
        Ok(self.ids())
    }
}

impl CopyJobs {
    /// The ids as an insert would return them.
    pub(crate) fn ids(&self) -> Vec<NewId> {
        let id = |(id, job)| NewId { id, due_in: self.due_in(job) };
        self.rows().map(id).collect()
    }

    fn rows(&self) -> impl Iterator<Item = (i64, &NewJob)> {
        debug_assert_eq!(self.numbers.ids.len(), self.jobs.len(), "each job has its number");
        self.numbers.ids.iter().copied().zip(self.jobs.rows())
    }

    fn payload(&self) -> Vec<u8> {
        let mut data = Encoder::new(self.jobs.bytes());
        for (id, job) in self.rows().filter(|(_, job)| is_large(job)) {
            data.row(2);
            data.field(&id.to_be_bytes());
            data.field(job.payload.get().as_bytes());
        }
        data.end()
    }

    /// The columns are [`COPIED`], in that order.
    fn live(&self) -> Vec<u8> {
        let mut data = Encoder::new(self.jobs.bytes() + self.jobs.len() * ROW);
        let created_at = self.numbers.at - EPOCH;
        for (id, job) in self.rows() {
            let visible_at = self.visible_at(job) - EPOCH;
            let state = match job.lane {
                _ if visible_at > created_at => code::state::SCHEDULED,
                Some(_) => code::state::READY_IN_LANE,
                None => code::state::READY,
            };
            data.row(11);
            data.field(&id.to_be_bytes());
            data.field(&created_at.to_be_bytes());
            data.field(&visible_at.to_be_bytes());
            data.field(&state.to_be_bytes());
            data.field(job.kind.as_bytes());
            data.field(&job.priority.code().to_be_bytes());
            data.optional(job.dedup_key.as_deref().map(str::as_bytes));
            data.optional((!is_large(job)).then(|| job.payload.get().as_bytes()));
            data.optional(job.trace.as_deref().map(str::as_bytes));
            let start_by = job.start_within.map(|wait| visible_at + microseconds(time::seconds(wait)));
            data.optional(start_by.map(i64::to_be_bytes).as_ref().map(<[u8; 8]>::as_slice));
            data.optional(job.lane.as_deref().map(str::as_bytes));
        }
        data.end()
    }

    /// In microseconds since 1970.
    fn visible_at(&self, job: &NewJob) -> i64 {
        match job.due_at {
            Some(at) => microseconds(at.duration_since(UNIX_EPOCH).unwrap_or_default()).max(self.numbers.at),
            None => self.numbers.at + microseconds(time::seconds(job.delay)),
        }
    }

    fn due_in(&self, job: &NewJob) -> Option<f64> {
        let wait = u64::try_from(self.visible_at(job) - self.numbers.at).unwrap_or_default();
        (wait > 0).then(|| Duration::from_micros(wait).as_secs_f64())
    }
}

fn is_large(job: &NewJob) -> bool {
    job.size() > INLINE
}

fn microseconds(time: Duration) -> i64 {
    i64::try_from(time.as_micros()).unwrap_or(i64::MAX / 4)
}

struct Encoder(Vec<u8>);

impl Encoder {
    fn new(capacity: usize) -> Self {
        let mut data = Vec::with_capacity(HEAD.len() + capacity + 2);
        data.extend_from_slice(HEAD);
        Self(data)
    }

    fn row(&mut self, fields: i16) {
        self.0.extend_from_slice(&fields.to_be_bytes());
    }

    fn field(&mut self, value: &[u8]) {
        // A payload is limited to far less than 2 GB.
        let length = i32::try_from(value.len()).unwrap_or(i32::MAX);
        self.0.extend_from_slice(&length.to_be_bytes());
        self.0.extend_from_slice(value);
    }

    fn optional(&mut self, value: Option<&[u8]>) {
        match value {
            Some(value) => self.field(value),
            None => self.0.extend_from_slice(&(-1_i32).to_be_bytes()),
        }
    }

    fn end(mut self) -> Vec<u8> {
        self.row(END);
        self.0
    }
}

#[cfg(test)]
mod tests;
