//! Checks of what others may send: texts, JSON, rows and certificates. Each function panics if an input breaks a promise.
//!
//! The property tests in `tests.rs` and the targets in `fuzz/` call them. No other build has this module, which is part of the
//! library so that it can reach private code.
#![deny(clippy::disallowed_methods)]

#[cfg(all(feature = "driver", feature = "tls-ring"))]
pub mod certificates;

use std::sync::Arc;

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Type;

use crate::connection::database::{Database, SchemaName};
use crate::connection::text_file;
use crate::error::ErrorKind;
use crate::job::decode::{DecodeError, decode_job};
use crate::job::dedup_key::DedupKey;
use crate::job::filter::Cursor;
use crate::job::submit::{NewJob, NewJobs};
use crate::job::task::{Priority, Task, check_kind};
use crate::limits::{MAX_DELAY, MAX_KEY, MAX_NAME};
use crate::queue::queries::InsertJobs;
use crate::queue::queries::keyed::{EnqueueKeyed, KeyedJob};
use crate::sql::notification::{self, CancelledJobs, Kinds};
use crate::sql::samples::samples;
use crate::sql::statement::AnyStatement;
use crate::sql::text::render;
use crate::worker::queries::exchange::{Exchanged, SettleAndClaim};
use crate::worker::settings::worker_name;

/// Any program can notify on the channel.
pub fn notification(text: &str) {
    let read = notification::parse(text);
    assert!(read.due_in <= MAX_DELAY);
    let kinds = match &read.kinds {
        Kinds::All => Vec::new(),
        Kinds::Some(kinds) => kinds.iter().map(String::as_str).collect(),
    };
    let cancelled = match &read.cancelled {
        CancelledJobs::Any => return,
        CancelledJobs::These(ids) => ids.clone(),
    };
    let again = notification::encode_all(&kinds, read.due_in, &cancelled);
    assert!(again.len() < 8_000, "PostgreSQL takes no more");
    // Of a longer one kinds or jobs may be too many to name.
    if text.len() < 2_000 {
        let same = notification::parse(&again);
        assert_eq!((same.kinds, same.due_in, same.cancelled), (read.kinds, read.due_in, read.cancelled), "{again:?}");
    }
}

/// A connection string of any text around a secret: what is said of it never tells the secret.
pub fn connection_string(before: &str, after: &str) {
    const SECRET: &str = "hunter2";
    let text = format!("{before}{SECRET}{after}");
    let said = match Database::new(&text) {
        Err(error) => {
            assert_eq!(error.kind(), ErrorKind::Config);
            format!("{error} {error:?}")
        }
        Ok(database) => {
            let holds = |bytes: &[u8]| bytes.windows(SECRET.len()).any(|part| part == SECRET.as_bytes());
            // Elsewhere it is no secret: the name of a host, say.
            let secret = database.config().get_password().is_some_and(holds);
            if secret { format!("{database:?}") } else { String::new() }
        }
    };
    let elsewhere = before.contains(SECRET) || after.contains(SECRET);
    assert!(elsewhere || !said.contains(SECRET), "{text:?}: {said}");
}

/// A file has the same lines however an editor has saved it. Other bytes cause no panic.
pub fn saved_file(text: &str) {
    text_file::lines(&[b"\xff\xfe", text.as_bytes()].concat());
    let text = text.replace(['\r', '\u{feff}'], "");
    let wanted: Vec<&[u8]> = text.split('\n').map(str::as_bytes).collect();
    let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let little_endian = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let big_endian = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
    for file in [text.clone().into_bytes(), marked.into_bytes(), little_endian, big_endian] {
        assert_eq!(text_file::lines(&file), wanted);
    }
}

/// A schema's name is refused, or is one identifier in SQL and comes back from it as it was.
pub fn schema_name(name: &str) {
    match SchemaName::new(name) {
        Err(refusal) => assert_eq!(refusal.kind(), ErrorKind::Config),
        Ok(schema) => {
            let quoted = schema.quoted();
            let inner = quoted.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
            let unquoted = inner.map(|inner| inner.replace("\"\"", "\u{1}"));
            assert!(unquoted.as_ref().is_some_and(|text| !text.contains('"')), "{quoted} is one identifier");
            assert_eq!(unquoted.map(|text| text.replace('\u{1}', "\"")).as_deref(), Some(name));
            let rendered = render("SELECT {schema}.x FROM {schema}.y", &schema);
            // A name that could end a dollar-quoted body is escaped.
            let is_escaped = rendered.starts_with("SELECT U&\"") && name.contains('$') && !rendered.contains('$');
            assert!(is_escaped || rendered == format!("SELECT {quoted}.x FROM {quoted}.y"), "{rendered}");
        }
    }
}

/// What else has a name: it is refused, or it is short and without control characters.
pub fn names(text: &str) {
    let is_sound = |most: usize| !text.is_empty() && text.len() <= most && !text.contains(char::is_control);
    assert_eq!(check_kind(text).is_ok(), is_sound(MAX_NAME));
    assert_eq!(DedupKey::from(text).checked("a").is_ok_and(|key| key == text), is_sound(MAX_KEY));
    let worker = worker_name(None, text, u32::MAX, u64::MAX);
    assert!(worker.len() < 300 && !worker.contains(char::is_control), "{worker:?}");
    if let Ok(cursor) = text.parse::<Cursor>() {
        assert_eq!(cursor.to_string().parse::<Cursor>().ok(), Some(cursor));
    }
}

/// A task that takes any JSON, and a carry of many types.
#[derive(Debug, Serialize, Deserialize)]
struct Anything(Value);

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Mixed {
    text: String,
    byte: u8,
    signed: i64,
    real: f64,
    letter: char,
    maybe: Option<Box<Self>>,
    many: Vec<Self>,
}

impl Task for Anything {
    const KIND: &'static str = "anything";
    type Carry = Mixed;
}

/// A payload and a carry of any text decode, or do not; neither panics. What decodes can be written again.
pub fn json(payload: &str, carry: Option<&str>) {
    match decode_job::<Anything>(payload, carry) {
        Ok((task, carry)) => {
            for text in [serde_json::to_string(&task), serde_json::to_string(&carry)] {
                assert!(text.is_ok_and(|text| serde_json::from_str::<IgnoredAny>(&text).is_ok()));
            }
        }
        Err(DecodeError::Undecodable(why)) => assert!(why.starts_with("cannot decode the "), "{why}"),
        Err(DecodeError::Panicked(panic)) => assert!(panic.is_empty(), "{panic}"),
    }
    let raw = RawValue::from_string(payload.to_owned());
    assert_eq!(raw.is_ok(), serde_json::from_str::<IgnoredAny>(payload).is_ok());
}

/// The names that statements' rows have, with the types that they have.
pub const COLUMNS: &[(&str, Type)] = &[
    ("id", Type::INT8),
    ("job", Type::INT8),
    ("run", Type::INT4),
    ("run_count", Type::INT4),
    ("run_no", Type::INT4),
    ("entry", Type::INT8),
    ("kind", Type::TEXT),
    ("answer", Type::INT2),
    ("event", Type::INT2),
    ("looked", Type::INT8),
    ("stale", Type::BOOL),
    ("suspect", Type::BOOL),
    ("too_late", Type::BOOL),
    ("priority", Type::INT2),
    ("created_at", Type::TIMESTAMPTZ),
    ("visible_at", Type::TIMESTAMPTZ),
    ("start_by", Type::TIMESTAMPTZ),
    ("claim_expires_at", Type::TIMESTAMPTZ),
    ("cancel_requested_at", Type::TIMESTAMPTZ),
    ("finished_at", Type::TIMESTAMPTZ),
    ("paused_at", Type::TIMESTAMPTZ),
    ("at", Type::TIMESTAMPTZ),
    ("claimed_at", Type::TIMESTAMPTZ),
    ("failure_count", Type::INT4),
    ("payload", Type::JSON),
    ("carry", Type::JSON),
    ("attachment", Type::JSON),
    ("claimed_by", Type::TEXT),
    ("note", Type::TEXT),
    ("status", Type::TEXT),
    ("outcome", Type::TEXT),
    ("dedup_key", Type::TEXT),
    ("floor", Type::INT8),
    ("dead", Type::BOOL),
    ("delay", Type::FLOAT8),
    ("promoted", Type::INT8),
    ("more_due", Type::BOOL),
    ("next_due", Type::FLOAT8),
    ("next_expiry", Type::FLOAT8),
    ("ready", Type::BOOL),
    ("due", Type::BOOL),
    ("due_in", Type::FLOAT8),
    ("ids", Type::INT8_ARRAY),
    ("cancel_requested", Type::BOOL),
    ("completed", Type::BOOL),
    ("version", Type::INT4),
    ("compatible_from", Type::INT4),
    ("changed", Type::BOOL),
    ("deleted", Type::INT8),
    ("reached", Type::FLOAT8),
    ("other", Type::INT8),
    ("scheduled", Type::INT8),
    ("claimed", Type::INT8),
    ("finished", Type::INT8),
    ("waits", Type::FLOAT8),
    ("paused", Type::BOOL),
    ("worker", Type::TEXT),
    ("claims", Type::INT8),
    ("expired", Type::INT8),
    ("lease_left", Type::FLOAT8),
    ("oldest_job", Type::INT8),
    ("oldest_kind", Type::TEXT),
    ("oldest_ran", Type::FLOAT8),
    ("kinds", Type::TEXT_ARRAY),
    ("wakes", Type::BOOL),
    ("jobs", Type::INT8),
    ("transaction_seconds", Type::FLOAT8),
    ("transaction_who", Type::TEXT),
    ("prepared_seconds", Type::FLOAT8),
    ("prepared_who", Type::TEXT),
    ("hidden", Type::INT8),
    ("slots", Type::TEXT),
    ("live_rows", Type::INT8),
    ("dead_rows", Type::INT8),
    ("bytes", Type::INT8),
    ("autovacuum", Type::BOOL),
    ("autovacuum_live", Type::BOOL),
    ("missing", Type::TEXT_ARRAY),
    ("invalid", Type::TEXT_ARRAY),
    ("unserved", Type::TEXT_ARRAY),
    ("run_seconds", Type::FLOAT8),
    ("run_who", Type::TEXT),
    ("full_workers", Type::TEXT_ARRAY),
    ("commits", Type::TEXT),
    ("connections", Type::INT8),
    ("room", Type::INT8),
    ("fsync", Type::BOOL),
    ("encoding", Type::TEXT),
    ("index_bytes", Type::INT8),
    ("naptime", Type::INT8),
    ("sequence_readable", Type::BOOL),
    ("sequence_last", Type::INT8),
    ("highest", Type::INT8),
    ("options", Type::TEXT_ARRAY),
    ("standbys", Type::TEXT),
    ("trace", Type::TEXT),
    ("runs", Type::INT4_ARRAY),
    ("found_payload", Type::JSON),
    ("found_carry", Type::JSON),
    ("found_priority", Type::INT4),
    ("found_created_at", Type::TIMESTAMPTZ),
    ("found_visible_at", Type::TIMESTAMPTZ),
    ("found_run_count", Type::INT4),
    ("found_failure_count", Type::INT4),
];

/// The types of other columns, instead of those that they should have.
pub const TYPES: &[Type] = &[
    Type::INT2,
    Type::INT4,
    Type::INT8,
    Type::FLOAT8,
    Type::BOOL,
    Type::TEXT,
    Type::JSON,
    Type::TIMESTAMPTZ,
    Type::INT8_ARRAY,
    Type::TEXT_ARRAY,
    Type::BYTEA,
];

/// Rows with any content, as the answer to each statement that has an answer: it is read or refused, and of a claim each
/// row that names its run is accounted for. `results` are two lists of rows of [`COLUMNS`].
pub fn rows(results: &[Vec<Row>; 2]) {
    let results = &results.clone().map(crate::sql::rows::Row::all);
    let [one, _] = results;
    for statement in samples().into_iter().chain(new_jobs(one.len())) {
        let both = statement.commands().len() > 1;
        let results = if both { results.as_slice() } else { std::slice::from_ref(one) };
        let Ok(reply) = statement.read(results) else { continue };
        if let Some(Exchanged { claim: Some(claim), .. }) = reply.get::<SettleAndClaim>() {
            let asked = results.last().map_or(0, Vec::len);
            assert!(claim.jobs.len() + claim.malformed.len() <= asked);
            assert!(claim.jobs.is_sorted_by_key(|job| (job.priority, job.created_at, job.id)));
            for job in &claim.jobs {
                json(job.payload.get(), job.carry.as_deref().map(RawValue::get));
            }
        }
    }
}

/// Enqueues of so many jobs.
fn new_jobs(rows: usize) -> [AnyStatement; 2] {
    let job = NewJob::new("a".into(), Priority::Normal, RawValue::NULL.to_owned());
    let keyed = Arc::new(KeyedJob { job: Arc::new(job.clone()), stance: None, skip: Vec::new() });
    let plain = InsertJobs { calls: vec![NewJobs::new(vec![job; rows])], notify: false };
    let keyed = EnqueueKeyed { rows: vec![keyed; rows], wait: false, notify: false };
    [plain.into(), keyed.into()]
}

#[cfg(test)]
mod tests;
