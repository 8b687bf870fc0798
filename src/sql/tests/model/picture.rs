//! Answers and tables as lines of text, with the times that belong to each apart: those are the same only roughly.

use std::time::{Duration, SystemTime};

use crate::job::lost_claim::LostClaim;
use crate::worker::tests::server::{Row as ModelRow, Server, State};

use super::super::*;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Line {
    pub(super) text: String,
    /// Seconds: from now, or since 1970.
    pub(super) times: Vec<f64>,
}

fn line(text: String, times: impl IntoIterator<Item = f64>) -> Line {
    Line { text, times: times.into_iter().collect() }
}

fn plain(text: String) -> Line {
    line(text, [])
}

/// What is in one and not in the other; nothing if they are the same but for so many seconds.
pub(super) fn difference(model: &[Line], server: &[Line], slack: f64) -> Option<String> {
    let near = |a: &Line, b: &Line| {
        let times = || a.times.iter().zip(&b.times).all(|(a, b)| (a - b).abs() <= slack);
        a.text == b.text && a.times.len() == b.times.len() && times()
    };
    let lacking = |some: &[Line], others: &[Line]| -> Vec<Line> {
        some.iter().filter(|line| !others.iter().any(|other| near(line, other))).cloned().collect()
    };
    let (only_model, only_server) = (lacking(model, server), lacking(server, model));
    let same = only_model.is_empty() && only_server.is_empty() && model.len() == server.len();
    (!same).then(|| format!("\nthe model  {}\nthe server {}", all(&only_model), all(&only_server)))
}

fn all(lines: &[Line]) -> String {
    let texts: Vec<String> = lines.iter().map(|line| format!("{} {:?}", line.text, line.times)).collect();
    if texts.is_empty() { "has nothing else".to_owned() } else { texts.join("\n           ") }
}

/// What an answer says.
pub(super) fn answer(reply: &Reply) -> Vec<Line> {
    if let Some(Exchanged { settled, claim, .. }) = reply.get::<SettleAndClaim>() {
        let settled = settled.iter().map(|(id, answer)| plain(format!("settled {id} {answer:?}")));
        settled.chain(claim.iter().flat_map(claimed)).collect()
    } else if let Some(rows) = reply.get::<Stale>() {
        let without_time = |row: &LostClaim| {
            let LostClaim { id, kind, failure_count, claimed_by, .. } = row;
            plain(format!("stale {id} {kind} failures {failure_count} by {claimed_by}"))
        };
        rows.iter().map(without_time).collect()
    } else if let Some(rows) = reply.get::<Recover>() {
        rows.iter().map(|row| plain(format!("{row:?}"))).collect()
    } else if let Some(Promoted { jobs, more_due, next_due, .. }) = reply.get::<Promote>() {
        let promoted = jobs.len();
        vec![line(format!("promoted {promoted}, more due: {more_due}, next: {}", next_due.is_some()), *next_due)]
    } else if let Some(seen) = reply.get::<NextWork>() {
        vec![polled(*seen)]
    } else if let Some((rows, _)) = reply.get::<Renew>() {
        rows.iter().map(|(id, asked)| plain(format!("renewed {id}, asked: {asked}"))).collect()
    } else if let Some(rows) = reply.get::<OwnClaims>() {
        rows.iter().map(|(id, done)| plain(format!("held {id}, completed: {done}"))).collect()
    } else if let Some(ids) = reply.get::<InsertJobs>() {
        let one = |(nth, it): (usize, &NewId)| line(format!("new {nth}: {} {}", it.id, it.due_in.is_some()), it.due_in);
        ids.iter().enumerate().map(one).collect()
    } else if let Some(answers) = reply.get::<EnqueueKeyed>() {
        answers.iter().enumerate().map(|(nth, it)| keyed(nth, it)).collect()
    } else if let Some(numbers) = reply.get::<ReserveIds>() {
        vec![plain(format!("reserved {:?}", numbers.ids))]
    } else if let Some(answers) = reply.get::<Cancel>() {
        answers.iter().map(|(id, it)| plain(format!("{id} {it:?}"))).collect()
    } else if let Some(Requeued { answers, .. }) = reply.get::<Requeue>() {
        answers.iter().map(|(id, it)| plain(format!("{id} {it:?}"))).collect()
    } else if let Some(Swept { deleted: Deleted { jobs, .. }, .. }) = reply.get::<Sweep>() {
        vec![plain(format!("deleted {jobs}"))]
    } else if let Some(Deleted { jobs, reached, .. }) = reply.get::<CleanupOnce>() {
        vec![line(format!("deleted {jobs}"), *reached)]
    } else if let Some(runs) = reply.get::<Cancellations>() {
        runs.iter().map(|id| plain(format!("asked to end: {id}"))).collect()
    } else if reply.get::<Checkpoint>().is_some()
        || reply.get::<Complete>().is_some()
        || reply.get::<Listen>().is_some()
    {
        vec![plain(format!("{reply:?}"))]
    } else {
        panic!("not compared: {reply:?}")
    }
}

fn claimed(reply: &ClaimReply) -> Vec<Line> {
    let one = |(nth, job): (usize, &ClaimedJob)| {
        let ClaimedJob { id, kind, priority, failure_count, suspect, expired, payload, carry, trace, .. } = job;
        let text = format!(
            "claimed {nth}: {id} {kind} {priority:?} failures {failure_count} suspect {suspect} \
             expired {expired} {payload} {carry:?} {trace:?} needs a record {} has a key {}",
            job.needs_record, job.has_key
        );
        line(text, [since_1970(job.created_at), since_1970(job.visible_at)])
    };
    let is_left = |kind: &&str| reply.rest.ready.iter().any(|it| it == kind);
    let rest =
        format!("malformed: {:?}, left: {:?}", reply.malformed, Vec::from_iter(["a", "b"].into_iter().filter(is_left)));
    reply.jobs.iter().enumerate().map(one).chain([plain(rest)]).collect()
}

fn polled(seen: WorkAhead) -> Line {
    let WorkAhead { due, stale, next_due, next_expiry, .. } = seen;
    let (has_due, has_expiry) = (next_due.is_some(), next_expiry.is_some());
    let text = format!("due: {due}, stale: {stale}, next due: {has_due}, next expiry: {has_expiry}");
    line(text, next_due.into_iter().chain(next_expiry))
}

fn keyed(nth: usize, answer: &KeyedAnswer) -> Line {
    match answer {
        KeyedAnswer::Stored { id, effect, due_in, wakes } => {
            line(format!("{nth}: {id} {effect:?}, wakes: {wakes}"), [*due_in])
        }
        // Versions are each server's own.
        KeyedAnswer::Changed(Some(Candidate { id, found: Ok(found), .. })) => {
            let Found { payload, carry, priority, run_count, failure_count, .. } = found;
            let text =
                format!("{nth}: {id} {payload} {carry:?} {priority:?} runs {run_count} failures {failure_count}");
            line(text, [since_1970(found.created_at), since_1970(found.visible_at)])
        }
        KeyedAnswer::Changed(_) | KeyedAnswer::Busy => plain(format!("{nth}: {answer:?}")),
    }
}

fn since_1970(at: SystemTime) -> f64 {
    at.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs_f64()
}

/// One row for each line. Of a payload the beginning and the length.
pub(super) const TABLES: &str = "\
    SELECT format('job %s %s %s priority %s runs %s failures %s key %s payload %s %s carry %s trace %s asked %s', j.id, j.kind, \
             coalesce(CASE l.state WHEN 0 THEN 'ready' WHEN 1 THEN 'scheduled' WHEN 2 THEN 'claimed by ' || j.claimed_by END, \
                      j.status), \
             j.priority, j.run_count, j.failure_count, coalesce(j.dedup_key, '-'), left(j.payload::text, 8), \
             octet_length(j.payload::text), coalesce(j.carry::text, '-'), coalesce(j.trace, '-'), j.cancel_requested_at IS NOT NULL), \
           array_remove(ARRAY[extract(epoch FROM j.created_at), extract(epoch FROM j.visible_at), \
             extract(epoch FROM coalesce(j.claim_expires_at, j.finished_at)), extract(epoch FROM j.start_by)], NULL)::float8[] \
    FROM {schema}.jobs j LEFT JOIN {schema}.live l ON l.id = j.id \
    UNION ALL \
    SELECT format('entry of %s run %s: %s by %s', job_id, run_no, event, coalesce(claimed_by, '-')), '{}' \
    FROM {schema}.journal_entries \
    UNION ALL SELECT format('apart: %s', job_id), '{}' FROM {schema}.payload \
    UNION ALL SELECT format('paused: %s', kind), '{}' FROM {schema}.kind_state WHERE paused_at IS NOT NULL \
    UNION ALL SELECT format('once: %s %s %s', kind, key, job_id), ARRAY[extract(epoch FROM expires_at)] FROM {schema}.once \
    UNION ALL SELECT '', ARRAY[extract(epoch FROM clock_timestamp())::float8]";

/// Larger payloads lie apart.
const INLINE: usize = 1_024;

/// What the model's tables hold.
pub(super) fn tables(model: &Server) -> Vec<Line> {
    let live = model.live.iter().map(|(id, row)| live_job(*id, row));
    let finished = model
        .finished
        .iter()
        .map(|(id, (row, how))| job(*id, row, how, *how == "dead" && row.cancel_requested, [Some(row.ended), None]));
    let ends = model.journal.iter().map(|it| (it.id.job, it.id.run, it.what, it.by.as_str()));
    let events = model.events.iter().map(|(id, runs, what)| (*id, *runs, *what, "-"));
    let entries = ends.chain(events).filter(|(id, ..)| !model.discarded.contains(id));
    let entries = entries.map(|(id, run, what, by)| plain(format!("entry of {id} run {run}: {what} by {by}")));
    let rows = model.live.iter().chain(model.finished.iter().map(|(id, (row, _))| (id, row)));
    let apart = rows.filter(|(_, row)| row.payload.len() > INLINE).map(|(id, _)| plain(format!("apart: {id}")));
    let paused = model.paused_kinds.iter().map(|kind| plain(format!("paused: {kind}")));
    let once = |((kind, key), (id, expires)): (&(String, String), &(i64, Duration))| {
        line(format!("once: {kind} {key} {id}"), [expires.as_secs_f64()])
    };
    let once = model.once.iter().map(once);
    live.chain(finished).chain(entries).chain(apart).chain(paused).chain(once).collect()
}

fn live_job(id: i64, row: &ModelRow) -> Line {
    let (state, expires) = match &row.state {
        State::Ready => ("ready".to_owned(), None),
        State::Scheduled => ("scheduled".to_owned(), None),
        State::Claimed { by, expires } => (format!("claimed by {by}"), Some(*expires)),
    };
    job(id, row, &state, row.cancel_requested, [expires, row.start_by])
}

fn job(id: i64, row: &ModelRow, state: &str, asked: bool, times: [Option<Duration>; 2]) -> Line {
    let ModelRow { kind, priority, run_count, failures, payload, carry, key, trace, .. } = row;
    let [key, carry, trace] = [key, carry, trace].map(|it| it.as_deref().unwrap_or("-"));
    let (start, length, priority) = (&payload[..8], payload.len(), priority.code());
    let asked = if asked { "t" } else { "f" };
    let text = format!(
        "job {id} {kind} {state} priority {priority} runs {run_count} failures {failures} key {key} \
         payload {start} {length} carry {carry} trace {trace} asked {asked}"
    );
    line(text, [row.created, row.visible].into_iter().chain(times.into_iter().flatten()).map(|at| at.as_secs_f64()))
}

/// What an answer is an example of.
pub(super) fn sorts(statement: &AnyStatement, reply: &Reply) -> Vec<&'static str> {
    if let Some(Exchanged { settled, claim, .. }) = reply.get::<SettleAndClaim>() {
        let jobs = claim.iter().flat_map(|claim| &claim.jobs);
        let jobs = jobs.map(|job| if job.expired { "claimed too late" } else { "claimed" });
        settled.iter().map(|(_, answer)| settled_sort(*answer)).chain(jobs).collect()
    } else if let Some(answer) = reply.get::<Complete>() {
        match answer {
            Settled::Accepted => vec!["completed by the run"],
            Settled::Completed => vec!["completed by the run before"],
            _ => vec!["no completion by the run"],
        }
    } else if let Some(answers) = reply.get::<EnqueueKeyed>() {
        answers.iter().map(keyed_sort).collect()
    } else if let Some(answers) = reply.get::<Cancel>() {
        answers.iter().map(|(_, it)| cancel_sort(it)).collect()
    } else if let Some(Requeued { answers, .. }) = reply.get::<Requeue>() {
        answers.iter().map(|(_, it)| requeue_sort(it)).collect()
    } else if let Some(Swept { deleted: Deleted { jobs: 1.., .. }, .. }) = reply.get::<Sweep>() {
        vec!["deleted"]
    } else if let Some(Deleted { jobs: 1.., .. }) = reply.get::<CleanupOnce>() {
        vec!["deleted"]
    } else if let Some(runs) = reply.get::<Cancellations>() {
        runs.iter().map(|_| "found asked to end").collect()
    } else if let Some(rows) = reply.get::<Recover>() {
        rows.iter().map(|row| recovered_sort(row.status)).collect()
    } else if let Some((rows, _)) = reply.get::<Renew>() {
        rows.iter().map(|(_, asked)| if *asked { "renewed, asked to end" } else { "renewed" }).collect()
    } else if let Some(rows) = reply.get::<OwnClaims>() {
        rows.iter().map(|(_, done)| if *done { "held, completed" } else { "held" }).collect()
    } else if let Some(Promoted { more_due, .. }) = reply.get::<Promote>().filter(|it| !it.jobs.is_empty()) {
        vec![if *more_due { "promoted some" } else { "promoted all" }]
    } else if let Some(stored) = reply.get::<Checkpoint>().filter(|_| statement.is::<Checkpoint>()) {
        vec![if *stored { "checkpoint" } else { "checkpoint refused" }]
    } else if let Some(WorkAhead { stale: true, .. }) = reply.get::<NextWork>() {
        vec!["stale in a poll"]
    } else {
        Vec::new()
    }
}

fn recovered_sort(status: JobStatus) -> &'static str {
    match status {
        JobStatus::Pending => "recovered",
        JobStatus::Dead => "dead when it was recovered",
        _ => "cancelled when it was recovered",
    }
}

fn settled_sort(answer: Settled) -> &'static str {
    match answer {
        Settled::Accepted => "accepted",
        Settled::Refused => "refused",
        Settled::Busy => "busy",
        Settled::Landed => "landed",
        Settled::Completed => "overruled",
        Settled::Cancelled => "cancelled by its run",
        Settled::Dead => "unreadable for too long",
    }
}

fn keyed_sort(answer: &KeyedAnswer) -> &'static str {
    match answer {
        KeyedAnswer::Stored { effect: crate::job::enqueued::Effect::Inserted, .. } => "inserted with a key",
        KeyedAnswer::Stored { effect: crate::job::enqueued::Effect::Kept, .. } => "kept",
        KeyedAnswer::Stored { effect: crate::job::enqueued::Effect::Replaced, .. } => "replaced",
        KeyedAnswer::Stored { effect: crate::job::enqueued::Effect::Merged, .. } => "merged",
        KeyedAnswer::Stored { effect: crate::job::enqueued::Effect::Repeated, .. } => "repeated",
        KeyedAnswer::Changed(Some(_)) => "another candidate",
        KeyedAnswer::Changed(None) => "no candidate any more",
        KeyedAnswer::Busy => "busy candidate",
    }
}

fn cancel_sort(answer: &Touched<CancelOutcome>) -> &'static str {
    match answer {
        Touched::Outcome(CancelOutcome::Cancelled, _) => "cancelled",
        Touched::Outcome(CancelOutcome::Requested, _) => "asked to end",
        Touched::Outcome(CancelOutcome::AlreadyFinished, _) => "finished before it was cancelled",
        Touched::Outcome(CancelOutcome::NotFound, _) => "cancelled, not there",
        Touched::Busy => "cancelled, busy",
        Touched::OtherStatus => "cancelled, not touched",
        Touched::MayGoOn => "its child was cancelled",
    }
}

fn requeue_sort(answer: &Touched<RequeueOutcome>) -> &'static str {
    match answer {
        Touched::Outcome(RequeueOutcome::Requeued, _) => "requeued",
        Touched::Outcome(RequeueOutcome::NotFinished, _) => "requeued, not finished",
        Touched::Outcome(RequeueOutcome::NotFound, _) => "requeued, not there",
        Touched::Outcome(RequeueOutcome::Conflict(_), _) => "requeued, conflict",
        Touched::Outcome(RequeueOutcome::Expired, _) => "requeued, expired",
        Touched::Busy => "requeued, busy",
        Touched::OtherStatus => "requeued, not touched",
        Touched::MayGoOn => panic!("only a cancellation lets a parent go on"),
    }
}
