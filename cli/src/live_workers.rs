//! Lists the live workers.

use serde_json::{Value, json};
use venturi::LiveWorker;
use venturi::blocking::Queue;

use crate::answer::{Answer, Table, answer};
use crate::failure::Failure;
use crate::limits::with_limits;
use crate::plain::plain;
use crate::show::instant;
use crate::when::when;

pub(crate) fn run(queue: &Queue, as_json: bool) -> Result<Answer, Failure> {
    let all = queue.live_workers()?;
    let unserved = plain(&queue.unserved_kinds()?.join(", "));
    let below =
        if unserved.is_empty() { unserved } else { format!("\n\nkinds with jobs and no live worker: {unserved}") };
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
