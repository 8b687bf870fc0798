//! Lists the live workers, and ends the leases of others.

use serde_json::{Value, json};
use venturi::admin::EndedLeases;
use venturi::blocking::Queue;
use venturi::monitor::{LiveWorker, WorkerClaims};

use crate::answer::{Answer, Report, Table, answer};
use crate::failure::Failure;
use crate::limits::with_limits;
use crate::out::{self, painted};
use crate::plain::{for_shell, plain};
use crate::retries::line_if_any;
use crate::show::instant;
use crate::when::when;

pub(crate) fn run(queue: &Queue, as_json: bool) -> Result<Answer, Failure> {
    let all = queue.live_workers()?;
    let below = unserved(&queue.unserved_kinds()?).map(|line| format!("\n\n{line}")).unwrap_or_default();
    let table = Table::new(&["WORKER", "VERSION", "SLOTS", "LAST SEEN", "KINDS"], all.iter().map(row))
        .cuts(&[("WORKER", 28), ("VERSION", 12), ("KINDS", 20)])
        .drops(&["VERSION", "SLOTS"]);
    answer(as_json, || Value::from_iter(all.iter().map(to_json)), || Answer::Table(table, below))
}

pub(crate) fn missing(queue: &Queue, as_json: bool) -> Result<Answer, Failure> {
    let kinds = queue.unserved_kinds()?;
    let documents = || Value::from_iter(kinds.iter().map(|kind| json!({ "kind": kind })));
    answer(as_json, documents, || {
        Table::new(&["KIND"], kinds.iter().map(|kind| vec![kind.clone()])).cuts(&[("KIND", 40)])
    })
}

pub(crate) fn end_leases(queue: &Queue, worker: &str, as_json: bool) -> Result<Report, Failure> {
    let EndedLeases { ended, skipped, held_by, .. } = queue.end_leases(worker)?;
    if ended + skipped == 0 {
        return Err(Failure::Failed(format!("no worker {worker:?} has a job; `venturi workers` has the whole names")));
    }
    answer(
        as_json,
        || json!({ "ended": ended, "skipped": skipped, "held_by": held_by }),
        || {
            let locked = line_if_any("jobs that keep their leases, because an open transaction locks them", skipped);
            let holder = |process| format!("\nto end one such transaction: SELECT pg_terminate_backend({process})");
            let holder = held_by.map(holder).unwrap_or_default();
            format!("leases ended: {ended}; a running worker recovers their jobs{locked}{holder}")
        },
    )
    .map(|answer| answer.skipping(skipped))
}

/// The line about the kinds that no worker runs, as after a misspelling.
pub(crate) fn unserved(kinds: &[String]) -> Option<String> {
    let label = painted(out::ODD, "kinds with jobs and no live worker:");
    (!kinds.is_empty()).then(|| format!("{label} {}", plain(&kinds.join(", "))))
}

/// The lines about each worker that has jobs and is no longer live. They have its whole name, which a table may cut.
pub(crate) fn abandoned(workers: &[WorkerClaims]) -> String {
    let lines = |it: &WorkerClaims| {
        let (worker, kinds) = (plain(&it.worker), plain(&it.kinds.join(", ")));
        let remedy = if it.expired < it.claims {
            format!("if its process is gone, free them with `venturi workers --end-leases {}`", for_shell(&worker))
        } else {
            "their leases have ended, so a running worker recovers them".to_owned()
        };
        format!("\nabandoned jobs: {} of {kinds}, whose worker {worker} is no longer live\n  {remedy}", it.claims)
    };
    workers.iter().filter(|it| !it.is_live).map(lines).collect()
}

fn row(it: &LiveWorker) -> Vec<String> {
    let slots = it.slots.map_or("-".to_owned(), |slots| slots.to_string());
    let seen = when(it.last_seen) + if it.expired { " (expired)" } else { "" };
    let kinds: Vec<_> = it.kinds.iter().map(ToString::to_string).collect();
    vec![it.name.clone(), it.version.clone(), slots, seen, kinds.join(", ")]
}

fn to_json(it: &LiveWorker) -> Value {
    let kinds = it.kinds.iter().map(|it| with_limits(json!({ "kind": it.kind, "formerly": it.formerly }), &it.limits));
    json!({
        "worker": it.name, "version": it.version, "slots": it.slots, "kinds": Value::from_iter(kinds),
        "started_at": instant(it.started_at), "last_seen": instant(it.last_seen), "expired": it.expired,
    })
}
