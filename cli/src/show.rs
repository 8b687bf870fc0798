//! Formats answers as tables and as JSON.

use std::time::{Duration, SystemTime};

use serde_json::{Value, json, value::RawValue};
use venturi::{
    ChildCounts, Finding, JobId, JobInfo, JobStatus, JournalEntry, LaneStats, MigrationStep, PendingMigrations,
    Severity, Timeline, WaitsFor, WorkerClaims,
};
use venturi_web::time_text::{format_duration, format_instant};

use crate::answer::Table;
use crate::json::Json;
use crate::out::{self, painted};
use crate::plain::plain;
use crate::when::{self, when};
use crate::{fit, output, states, timeline, wrap};

/// The values of `jobs show` begin in this column.
const INDENT: &str = "             ";

pub(crate) fn pending(pending: &PendingMigrations) -> String {
    if pending.adopts {
        return would_adopt(pending);
    }
    if pending.version == 0 {
        return format!("there are no tables yet; they would be made with version {}", pending.newest_known);
    }
    let functions = functions(pending, "would be corrected");
    if pending.steps.is_empty() {
        let nothing = if functions.is_empty() { ", and nothing would be applied" } else { "" };
        return format!("{}{nothing}{functions}", whole(pending));
    }
    format!("{}; these would be applied:{}{functions}", at_version(pending.version), steps(&pending.steps))
}

pub(crate) fn migrated(before: &PendingMigrations, version: i32) -> String {
    if before.adopts {
        return adopted(before, version);
    }
    if before.version == 0 {
        return format!("the tables are made; the schema has version {version}");
    }
    let functions = functions(before, "are corrected");
    if before.steps.is_empty() {
        let nothing = if functions.is_empty() { ": nothing to do" } else { "" };
        return format!("{}{nothing}{functions}", whole(before));
    }
    let applied = steps(&before.steps);
    format!("the schema is brought up to date; applied:{applied}\nthe schema has version {version}{functions}")
}

fn would_adopt(pending: &PendingMigrations) -> String {
    let found =
        format!("no version is recorded; the schema matches version {}, which would be recorded", pending.version);
    if pending.steps.is_empty() {
        return found;
    }
    format!("{found}; then these would be applied:{}", steps(&pending.steps))
}

fn adopted(before: &PendingMigrations, version: i32) -> String {
    let found =
        format!("no version was recorded; the schema matched version {}, which is now recorded", before.version);
    if before.steps.is_empty() {
        return found;
    }
    format!("{found}; applied:{}\nthe schema has version {version}", steps(&before.steps))
}

fn functions(it: &PendingMigrations, what: &str) -> String {
    if it.functions.is_empty() {
        return String::new();
    }
    let names: String = it.functions.iter().map(|name| format!("\n  {name}")).collect();
    format!(
        "\nfunctions that use other shards of Citus, or the tables of another schema as after a rename, {what}:{names}"
    )
}

/// Describes a schema that lacks nothing. A schema that this code cannot work with is refused earlier.
fn whole(it: &PendingMigrations) -> String {
    let version = at_version(it.version);
    if it.version > it.newest_known {
        return format!("{version}, which is newer than this version of venturi and works with it");
    }
    format!("{version}, as this version of venturi needs it")
}

fn at_version(version: i32) -> String {
    format!("the schema has version {version}")
}

fn steps(steps: &[MigrationStep]) -> String {
    steps.iter().map(|step| format!("\n  {:04} {}", step.version, step.name)).collect()
}

pub(crate) fn steps_json(steps: &[MigrationStep]) -> Value {
    Value::from_iter(steps.iter().map(|step| json!({ "version": step.version, "name": step.name })))
}

pub(crate) fn age(time: Option<Duration>) -> String {
    time.map_or("-".to_owned(), |time| format_duration(Duration::from_secs(time.as_secs())))
}

pub(crate) fn instant(at: SystemTime) -> String {
    format_instant(at, 0).unwrap_or_else(|| "out of range".to_owned())
}

pub(crate) fn optional(at: Option<SystemTime>) -> String {
    at.map_or("-".to_owned(), when)
}

pub(crate) fn lanes_json(lanes: &[LaneStats]) -> Value {
    let lane = |it: &LaneStats| {
        json!({
            "kind": it.kind, "lane": it.lane, "ready": it.ready, "claimed": it.claimed, "retrying": it.retrying,
            "oldest_ready_seconds": it.oldest_ready.map(|age| age.as_secs_f64()),
            "stopped_by": it.stopped_by.map(JobId::get), "sampled": it.is_sampled,
            "all_retrying": it.has_all_retrying,
        })
    };
    Value::from_iter(lanes.iter().map(lane))
}

pub(crate) fn jobs(jobs: &[JobInfo]) -> Table {
    let row = |job: &JobInfo| {
        // The note of a workflow's pause only repeats its waits.
        let note = job.error().or(job.note.as_deref().filter(|_| job.waits().next().is_none()));
        vec![
            job.id.to_string(),
            job.kind.clone(),
            job.dedup_key.clone().or_else(|| job.once_key.clone()).unwrap_or_default(),
            job.lane.clone().unwrap_or_default(),
            parent(job),
            if job.status.is_finished() && job.cancel_requested_at.is_some() {
                "dead, cancelled".to_owned()
            } else {
                status(job).to_owned()
            },
            state(job).unwrap_or_else(|| "-".to_owned()),
            job.progress.map(output::bar).unwrap_or_default(),
            waits(job).unwrap_or_default(),
            when(job.created_at),
            optional(job.claimed_at),
            job.run_count.to_string(),
            job.failure_count.to_string(),
            beginning(job.payload_preview().filter(|it| *it != "null"), 40),
            beginning(note, 80),
        ]
    };
    let head = [
        "ID",
        "KIND",
        "KEY",
        "LANE",
        "PARENT",
        "STATUS",
        "STATE",
        "PROGRESS",
        "WAITS FOR",
        "CREATED",
        "CLAIMED",
        "RUNS",
        "FAILURES",
        "PAYLOAD",
        "NOTE",
    ];
    Table::new(&head, jobs.iter().map(row))
        .optional(&["KEY", "LANE", "PARENT", "STATE", "PROGRESS", "WAITS FOR", "CLAIMED", "PAYLOAD"])
        .cuts(&[("KIND", 16), ("KEY", 16), ("LANE", 10), ("WAITS FOR", 16), ("PAYLOAD", 20), ("NOTE", 20)])
        .drops(&[
            "CLAIMED",
            "RUNS",
            "PARENT",
            "FAILURES",
            "PAYLOAD",
            "CREATED",
            "WAITS FOR",
            "STATE",
            "LANE",
            "PROGRESS",
            "KEY",
            "NOTE",
        ])
}

/// A terminal gets an ellipsis where the rest is missing.
fn beginning(text: Option<&str>, most: usize) -> String {
    let text = text.unwrap_or_default();
    if out::width().is_some() { fit::cut(&plain(text), most) } else { text.chars().take(most).collect() }
}

fn status(job: &JobInfo) -> &'static str {
    states::for_people_or_pipe(states::of_job(job), job.status.as_str())
}

/// On a terminal, the status says it already.
fn state(job: &JobInfo) -> Option<String> {
    job.pending_state.filter(|_| !out::is_terminal()).map(|state| state.to_string())
}

pub(crate) fn job_json(job: &JobInfo) -> Json {
    let waits: Vec<Value> = job.waits().map(|(what, name)| json!({ "for": what.as_str(), "name": name })).collect();
    let until = job.due_time().filter(|_| !waits.is_empty());
    let facts = json!({
        "id": job.id.get(), "kind": job.kind, "lane": job.lane, "status": job.status.as_str(),
        "waits_for": job.waits_for.map(|what| what.as_str()), "priority": job.priority.as_str(),
        "created_at": instant(job.created_at), "due_at": instant(job.due_at), "start_by": job.start_by.map(instant),
        "claimed_at": job.claimed_at.map(instant),
        "lease_expires_at": job.lease_expires_at.map(instant),
        "cancel_requested_at": job.cancel_requested_at.map(instant),
        "finished_at": job.finished_at.map(instant), "claimed_by": job.claimed_by,
        "run_count": job.run_count, "failure_count": job.failure_count, "dedup_key": job.dedup_key, "note": job.note,
        "trace": job.trace, "parent": job.parent.map(JobId::get), "children": job.children,
        "state": job.pending_state, "error": job.error(), "waits": waits, "waits_until": until.map(instant),
        "once_key": job.once_key, "progress": job.progress,
    });
    let stored = [("payload", job.payload_json()), ("carry", job.carry_json()), ("attachment", job.attachment_json())];
    stored.into_iter().fold(facts.into(), |job, (name, text)| job.with(name, Json::stored(text)))
}

fn parent(job: &JobInfo) -> String {
    job.parent.map_or_else(|| "-".to_owned(), |id| id.to_string())
}

fn children(counts: ChildCounts) -> Option<String> {
    match counts.cools_until {
        _ if counts.total == 0 => (!out::is_terminal()).then(|| "0".to_owned()),
        Some(end) => Some(format!("{counts} ({})", when::until(end))),
        None => Some(counts.to_string()),
    }
}

/// All waits of a workflow, such as `signal "paid" or sleep "reminder"`. `None` means that it has none.
fn waits(job: &JobInfo) -> Option<String> {
    let each: Vec<String> = job.waits().map(|(what, name)| format!("{} {name:?}", what.as_str())).collect();
    (!each.is_empty()).then(|| each.join(" or "))
}

fn waits_for(what: WaitsFor) -> String {
    match what {
        WaitsFor::RateOfKind(until)
        | WaitsFor::RateOfLane(until)
        | WaitsFor::CooldownOfKind(until)
        | WaitsFor::CooldownOfLane(until) => {
            format!("{}, {}", what.as_str(), when::until(until))
        }
        WaitsFor::AbandonedJob(until) => {
            format!("{}, whose lease ends {}; see `venturi workers`", what.as_str(), when(until))
        }
        _ => what.as_str().to_owned(),
    }
}

/// Stored JSON, with all lines below the first one. In JSON, line ends and tabs stand only between values.
fn indented(text: &str) -> String {
    let lines = text.lines().map(|line| plain(&line.replace('\t', "  ")));
    lines.collect::<Vec<_>>().join(&format!("\n{INDENT}"))
}

/// A pipe gets each field, so that scripts find it. A terminal gets only those with a value.
pub(crate) fn job(job: &JobInfo, past: &Timeline, lacks_worker: bool) -> String {
    let shown = |value: Option<String>| value.or_else(|| (!out::is_terminal()).then(|| "-".to_owned()));
    let label = |name: &str| format!("{name:<0$}", INDENT.len());
    let mut lines = Vec::new();
    for (name, value) in facts(job, past, lacks_worker) {
        if let Some(value) = shown(value) {
            lines.push(wrap::behind(&label(name), &plain(&value), INDENT, out::width()));
        }
    }
    let carry = job.carry_json().filter(|carry| *carry != "null" || !out::is_terminal());
    // A line break within a string would spoil the JSON for copying.
    for (name, value) in [("payload", job.payload_json()), ("carry", carry)] {
        if let Some(value) = shown(value.map(indented)) {
            lines.push(label(name) + &value);
        }
    }
    if !past.spans.is_empty() || !out::is_terminal() {
        lines.push(format!("\n{}", timeline::table(&past.spans)));
    }
    lines.join("\n")
}

fn facts(job: &JobInfo, past: &Timeline, lacks_worker: bool) -> Vec<(&'static str, Option<String>)> {
    vec![
        ("id", Some(job.id.to_string())),
        ("kind", Some(job.kind.clone())),
        ("lane", job.lane.clone()),
        ("status", Some(status(job).to_owned())),
        ("state", state(job)),
        ("progress", job.progress.map(output::bar)),
        ("waits for", wait(job, lacks_worker)),
        ("parent", job.parent.map(|id| id.to_string())),
        ("children", children(past.children)),
        ("created", Some(when(job.created_at))),
        ("due", job.due_time().map(when)),
        ("start by", job.start_by.map(when)),
        ("finished", job.finished_at.map(when)),
        ("claimed", job.claimed_at.map(when)),
        ("lease until", job.lease_expires_at.map(when)),
        (if job.status.is_finished() { "cancelled" } else { "told to end" }, job.cancel_requested_at.map(when)),
        ("worker", job.claimed_by.clone()),
        ("runs", Some(job.run_count.to_string())),
        ("failures", Some(job.failure_count.to_string())),
        ("once key", job.once_key.clone()),
        ("dedup key", job.dedup_key.clone()),
        ("note", job.error().or(job.note.as_deref()).map(str::to_owned)),
        ("trace", job.trace.clone()),
    ]
}

fn wait(job: &JobInfo, lacks_worker: bool) -> Option<String> {
    if lacks_worker && job.status == JobStatus::Claimed {
        return Some("its lease to end: its worker is no longer live; see `venturi workers`".to_owned());
    }
    let wait = waits(job).or_else(|| job.waits_for.map(waits_for))?;
    Some(if lacks_worker { wait + ", but no live worker serves this kind" } else { wait })
}

pub(crate) fn entry_json(entry: &JournalEntry) -> Json {
    let facts = json!({
        "run": entry.run_count, "at": instant(entry.at), "event": entry.event.as_str(),
        "claimed_by": entry.claimed_by, "note": entry.note,
    });
    let attachment = entry.attachment::<Box<RawValue>>().ok().flatten();
    Json::from(facts).with("attachment", Json::stored(attachment.as_deref().map(RawValue::get)))
}

pub(crate) fn workers(workers: &[WorkerClaims]) -> Table {
    let row = |it: &WorkerClaims| {
        let left = it.lease_left.map_or("expired".to_owned(), |left| age(Some(left)));
        let oldest = it.oldest_run.as_ref();
        let oldest =
            oldest.map_or("-".to_owned(), |run| format!("{}: job {} ({})", age(Some(run.ran)), run.job, run.kind));
        vec![it.worker.clone(), it.claims.to_string(), it.expired.to_string(), left, oldest, it.kinds.join(", ")]
    };
    Table::new(&["WORKER", "CLAIMS", "EXPIRED", "LEASE LEFT", "OLDEST RUN", "KINDS"], workers.iter().map(row))
        .cuts(&[("WORKER", 28), ("OLDEST RUN", 24), ("KINDS", 16)])
        .drops(&["KINDS", "EXPIRED", "LEASE LEFT"])
}

pub(crate) fn worker_json(it: &WorkerClaims) -> Value {
    json!({
        "worker": it.worker, "live": it.is_live, "claims": it.claims, "expired": it.expired,
        "lease_left_seconds": it.lease_left.map(|left| left.as_secs_f64()), "kinds": it.kinds,
        "oldest_run": it.oldest_run.as_ref().map(|run| {
            json!({ "job": run.job.get(), "kind": run.kind, "ran_seconds": run.ran.as_secs_f64() })
        }),
    })
}

pub(crate) fn findings(findings: &[Finding]) -> String {
    if findings.is_empty() {
        return painted(out::GOOD, "nothing is wrong");
    }
    let line = |it: &Finding| {
        let style = match it.severity {
            Severity::Error => out::BAD,
            Severity::Warning => out::ODD,
            _ => out::DULL,
        };
        format!("{} {}: {}\n  {}", painted(style, it.severity.as_str()), it.code, plain(&it.evidence), it.remedy)
    };
    findings.iter().map(line).collect::<Vec<_>>().join("\n")
}

pub(crate) fn finding_json(it: &Finding) -> Value {
    json!({ "severity": it.severity.as_str(), "code": it.code, "evidence": it.evidence, "remedy": it.remedy })
}
