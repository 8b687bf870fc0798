//! One round of an enqueue with a dedup key or a once key.

use std::sync::Arc;
use std::time::SystemTime;

use serde_json::value::RawValue;
use tokio_postgres::types::Json as AsJson;

use crate::connection::batch_size::PORTION;
use crate::job::enqueued::Effect;
use crate::job::submit::NewJob;
use crate::job::task::Priority;
use crate::queue::queries::{columns, values};
use crate::sql::prelude::*;
use crate::text::Json;

const ENQUEUE_KEYED_ONE: Text = sql!("enqueue_keyed_one").plain_call(ROUND);

/// The columns of `store_keyed`.
const ROUND: &[&str] = &[
    "answer",
    "id",
    "version",
    "due_in",
    "wakes",
    "found_payload",
    "found_carry",
    "found_priority",
    "found_created_at",
    "found_visible_at",
    "found_run_count",
    "found_failure_count",
];

#[derive(Clone, Debug)]
pub(crate) struct EnqueueKeyed {
    pub(crate) rows: Vec<Arc<KeyedJob>>,
    /// Wait for other transactions that have a key.
    pub(crate) wait: bool,
    /// Wakes workers when the transaction commits.
    pub(crate) notify: bool,
}

/// A job with a dedup key or a once key, and what to do if one with the dedup key is pending already.
#[derive(Clone, Debug)]
pub(crate) struct KeyedJob {
    /// The job to write, if any is written.
    pub(crate) job: Arc<NewJob>,
    pub(crate) stance: Option<Stance>,
    /// Jobs that can't stand for it: unreadable candidates, and those whose handler enqueues it.
    pub(crate) skip: Vec<i64>,
}

impl KeyedJob {
    /// Bytes that it holds, roughly.
    pub(crate) fn weight(&self) -> usize {
        self.job.size() + 400
    }

    /// As `store_keyed` takes it.
    fn decision(&self) -> Option<&'static str> {
        self.stance.as_ref().map(|stance| stance.decision.word()).or(self.job.coalesces.then_some("coalesce"))
    }
}

/// A decision, and the version of the candidate that it is about.
#[derive(Clone, Debug)]
pub(crate) struct Stance {
    pub(crate) decision: Decision,
    pub(crate) expected: String,
}

impl Stance {
    /// It holds whichever job is pending, and also if none is.
    pub(crate) fn about_any_job(decision: Decision) -> Self {
        Self { decision, expected: "*".to_owned() }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Decision {
    Keep,
    Replace,
    /// Without a carry the stored one stays.
    With(Option<Json>),
    Independent,
    /// The server decides, by what the workers of the kind declare.
    Auto,
}

impl Decision {
    fn word(&self) -> &'static str {
        match self {
            Self::Keep => "keep",
            Self::Replace => "replace",
            Self::With(_) => "with",
            Self::Independent => "independent",
            Self::Auto => "auto",
        }
    }

    fn carry(&self) -> Option<&RawValue> {
        if let Self::With(carry) = self { carry.as_deref() } else { None }
    }
}

/// The answer to one job with a dedup key.
#[derive(Debug)]
pub(crate) enum KeyedAnswer {
    Stored {
        id: i64,
        effect: Effect,
        /// Seconds from now.
        due_in: f64,
        /// `true` means that waiting workers should hear of it.
        wakes: bool,
    },
    /// There is another candidate than was expected, or none any more.
    Changed(Option<Candidate>),
    /// Another transaction has the key or the candidate.
    Busy,
}

/// The pending job that a new one may be merged into.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) id: i64,
    pub(crate) version: String,
    /// An error says why the row makes no sense.
    pub(crate) found: Result<Found, String>,
}

/// The row of a candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Found {
    pub(crate) payload: String,
    pub(crate) carry: Option<String>,
    pub(crate) priority: Priority,
    pub(crate) created_at: SystemTime,
    pub(crate) visible_at: SystemTime,
    pub(crate) run_count: i32,
    pub(crate) failure_count: i32,
}

impl EnqueueKeyed {
    /// The short command, if there is only one job.
    fn single(&self) -> Option<Command<'_>> {
        let [row] = self.rows.as_slice() else { return None };
        let stance = row.stance.as_ref();
        let once = row.job.once.as_ref();
        let asked = [
            param(row.decision()),
            param(stance.map(|stance| &*stance.expected)),
            param(stance.and_then(|stance| stance.decision.carry()).map(AsJson)),
            param(&row.skip),
            param(self.wait),
            param(self.notify),
            param(once.map(|once| &*once.key)),
            param(once.map(|once| seconds(once.period))),
            param(row.job.debounce_at_most.map(seconds)),
            param(once.map(|once| once.until_ended)),
        ];
        let formerly = param(row.job.formerly.to_vec());
        Some(Command::new(ENQUEUE_KEYED_ONE, asked.into_iter().chain(values(&row.job)).chain([formerly]).collect()))
    }

    fn several(&self, is_chain: bool) -> Command<'_> {
        let rows: Vec<&KeyedJob> = self.rows.iter().map(|row| &**row).collect();
        let jobs: Vec<&NewJob> = rows.iter().map(|row| &*row.job).collect();
        let asked = [
            column(&rows, |row| row.decision()),
            column(&rows, |row| row.stance.as_ref().map(|stance| &*stance.expected)),
            column(&rows, |row| row.stance.as_ref().and_then(|stance| stance.decision.carry()).map(AsJson)),
            column(&rows, |row| array_text(&row.skip)),
            param(self.wait),
            param(self.notify),
            param(if self.wait { i64::MAX } else { i64::from(PORTION) }),
            column(&jobs, |job| job.once.as_ref().map(|once| &*once.key)),
            column(&jobs, |job| job.once.as_ref().map(|once| seconds(once.period))),
        ];
        let options = [
            column(&jobs, |job| job.debounce_at_most.map(seconds)),
            column(&jobs, |job| job.once.as_ref().map(|once| once.until_ended)),
            column(&jobs, |job| job.formerly.join("\n")),
            param(is_chain),
        ];
        Command::new(Self::TEXT, asked.into_iter().chain(columns(&jobs)).chain(options).collect())
    }
}

impl Operation for EnqueueKeyed {
    /// In the order of the request.
    type Output = Vec<KeyedAnswer>;
    const TEXT: Text = sql!("enqueue_keyed").plain_call(ROUND);
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        vec![self.single().unwrap_or_else(|| self.several(false))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        let asked = self.rows.len();
        if rows.len() != asked {
            return Err(ReadError::new(format!("{} answers for {asked} jobs with keys", rows.len())));
        }
        each(rows, |row| {
            let effect = match get::<String>(row, "answer")?.as_str() {
                "inserted" => Effect::Inserted,
                "kept" => Effect::Kept,
                "replaced" => Effect::Replaced,
                "merged" => Effect::Merged,
                "repeated" => Effect::Repeated,
                "busy" => return Ok(KeyedAnswer::Busy),
                "changed" => return Ok(KeyedAnswer::Changed(candidate(row)?)),
                other => return Err(ReadError::new(format!("answer {other:?} to an enqueue"))),
            };
            Ok(KeyedAnswer::Stored {
                id: get(row, "id")?,
                effect,
                due_in: get(row, "due_in")?,
                wakes: get(row, "wakes")?,
            })
        })
    }

    fn notified_kinds(&self) -> Option<Vec<&str>> {
        self.notify.then(|| self.rows.iter().map(|row| &*row.job.kind).collect())
    }
}

/// The same, but no job is stored before those in front of it.
#[derive(Clone, Debug)]
pub(crate) struct EnqueueChain(pub(crate) EnqueueKeyed);

impl Operation for EnqueueChain {
    type Output = Vec<KeyedAnswer>;
    const TEXT: Text = EnqueueKeyed::TEXT;
    const WRITES: bool = true;

    fn commands(&self) -> Vec<Command<'_>> {
        vec![self.0.single().unwrap_or_else(|| self.0.several(true))]
    }

    fn read(&self, rows: &[Row]) -> Result<Self::Output, ReadError> {
        self.0.read(rows)
    }

    fn notified_kinds(&self) -> Option<Vec<&str>> {
        self.0.notified_kinds()
    }
}

/// An array of arrays would need them to be of one length.
fn array_text(ids: &[i64]) -> String {
    let ids: Vec<String> = ids.iter().map(i64::to_string).collect();
    format!("{{{}}}", ids.join(","))
}

fn candidate(row: &Row) -> Result<Option<Candidate>, ReadError> {
    let Some(id) = get(row, "id")? else { return Ok(None) };
    let found = found(row).map_err(|error| error.to_string());
    Ok(Some(Candidate { id, version: get(row, "version")?, found }))
}

fn found(row: &Row) -> Result<Found, ReadError> {
    Ok(Found {
        payload: payload(row, "found_payload")?.get().to_owned(),
        carry: json(row, "found_carry")?.map(|carry| carry.get().to_owned()),
        priority: priority(get(row, "found_priority")?)?,
        created_at: get(row, "found_created_at")?,
        visible_at: get(row, "found_visible_at")?,
        run_count: get(row, "found_run_count")?,
        failure_count: get(row, "found_failure_count")?,
    })
}
