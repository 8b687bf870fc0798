//! A free lane behind blocked ones.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use venturi::{Database, Submit};

use crate::Settings;
use crate::support::front::{Front, Lab, Spec, Tick, poll};
use crate::support::numbers::{Spread, median, milliseconds, rounded};
use crate::support::server::Server;
use crate::support::{Result, session};

/// Each reason, and the rows that block the lanes of `each_lane` for it.
const REASONS: [(&str, &str); 5] = [
    (
        "zero",
        "INSERT INTO limits (kind, per_lane) VALUES ('tick', 0);
         INSERT INTO limits (kind, lane, per_lane) SELECT 'tick', 'free ' || n, 1000000 FROM generate_series(0, 999) n",
    ),
    (
        "full",
        "INSERT INTO limits (kind, per_lane) VALUES ('tick', 1);
         INSERT INTO live (kind, lane, state, run_count, claimed_by, claimed_at, claim_expires_at)
         SELECT 'tick', n, 2, 1, 'other', now(), now() + '1 day' FROM each_lane",
    ),
    (
        "rate",
        "INSERT INTO limits (kind, lane_starts, lane_period) VALUES ('tick', 1, 86400);
         INSERT INTO rate_state (version, kind, lane, expires_at, debt, memory, times, starts)
         SELECT 0, 'tick', n, now() + '1 day', 1, 86400, ARRAY[now()], '{1}' FROM each_lane",
    ),
    (
        "retry",
        "INSERT INTO limits (kind, ordered) VALUES ('tick', true);
         INSERT INTO live (kind, lane, state, run_count, visible_at) SELECT 'tick', n, 1, 1, now() + '1 day' FROM each_lane",
    ),
    (
        "dead",
        "INSERT INTO limits (kind, ordered, stops_since) VALUES ('tick', true, '-infinity');
         INSERT INTO finished (id, kind, lane, created_at, visible_at, run_count, failure_count, priority, status, outcome, claimed_by)
         SELECT -n, 'tick', n, now(), now(), 1, 1, 1, 4, 4, 'other' FROM each_lane",
    ),
];

const CLAIM: &str = "SELECT * FROM lanes.claim_jobs('bench', '{tick}', '{900}', '{4}', 4)";

pub(crate) fn measure(server: &Server, settings: &Settings, filter: &str) -> Result<Vec<Value>> {
    let mut cases = Vec::new();
    for (reason, sql) in REASONS.into_iter().filter(|(reason, _)| format!("blocked/{reason}").contains(filter)) {
        let empty = idle_statements(server, &block(server, sql, 0)?.0, settings)?;
        let mut reference = None;
        for &lanes in &settings.blocked {
            let (database, checked_in) = block(server, sql, lanes)?;
            let idle = idle_statements(server, &database, settings)?;
            let (waits, buffers) = (waits(&database, settings.samples)?, buffers(server, settings.samples)?);
            let ratio = buffers / *reference.get_or_insert(buffers);
            let [usual, longest] = [50, 100].map(|part| milliseconds(waits.percentile(part)));
            println!(
                "blocked/{reason}/{lanes}: checked once in {checked_in:.1?}; a free lane waits {usual:.1} ms, {longest:.1} at most; \
                 {buffers} buffers, {ratio:.2} of the first; idle statements {idle:?}, {empty:?} in an empty queue"
            );
            cases.push(json!({
                "case": format!("blocked/{reason}/{lanes}"), "waited": waits.json(), "buffers": buffers, "ratio": rounded(ratio),
                "idle": idle, "idle_when_empty": empty,
            }));
        }
    }
    Ok(cases)
}

/// Leaves a job waiting in each lane. Also returns how long a worker has needed to find that out.
fn block(server: &Server, sql: &str, lanes: usize) -> Result<(Database, Duration)> {
    let (database, mut client) = (server.queue("lanes")?, server.connect()?);
    client.batch_execute(&format!(
        "SET search_path = lanes; CREATE TEMP VIEW each_lane AS SELECT generate_series(1, {lanes}) n; {sql}; {CLAIM};
         INSERT INTO live (kind, lane, state, payload) SELECT 'tick', n, -1, 'null' FROM each_lane"
    ))?;
    let (began, worker) = (Instant::now(), Front::Blocking.start(&database, &Lab::new(), Spec::default())?);
    poll(Duration::from_secs(3_600), || {
        thread::sleep(began.elapsed() / 20);
        Ok(client.query("SELECT FROM lane_change LIMIT 1", &[])?.is_empty().then_some(()))
    })?;
    let took = began.elapsed();
    worker.stop()?;
    server.tidy_up("lanes")?;
    Ok((database, took))
}

/// With a poll each second. The default warm-up outlasts the worker's first cleanup, whose time is random.
fn idle_statements(server: &Server, database: &Database, settings: &Settings) -> Result<Option<i64>> {
    server.log_statements(true)?;
    let spec = Spec { poll_max: Duration::from_secs(1), ..Spec::default() };
    let worker = Front::Blocking.start(database, &Lab::new(), spec)?;
    thread::sleep(Duration::from_secs(settings.warm_up) + Duration::from_millis(500));
    let before = server.logged_statements()?;
    thread::sleep(Duration::from_secs(settings.seconds));
    let after = server.logged_statements()?;
    worker.stop()?;
    server.log_statements(false)?;
    Ok(after.zip(before).map(|(after, before)| after - before))
}

/// From the call of `enqueue` until the handler begins. The first job of a worker does not count.
fn waits(database: &Database, samples: usize) -> Result<Spread> {
    let mut waits = Spread::default();
    for (round, front) in Front::BOTH.into_iter().enumerate() {
        let (lab, queue) = (Lab::new(), front.queue(database)?);
        let worker = front.start(database, &lab, Spec::default())?;
        for nth in 0..=samples {
            let began = Instant::now();
            queue.enqueue::<Tick>(Submit::new(Tick::default()).lane(format!("free {}", 3 * nth + round)))?;
            waits.extend(lab.wait_starts(nth + 1)?.last().filter(|_| nth > 0).map(|start| start.at - began));
            thread::sleep(Duration::from_millis(30));
        }
        worker.stop()?;
    }
    Ok(waits)
}

fn buffers(server: &Server, samples: usize) -> Result<f64> {
    let mut client = session::open(server)?;
    let mut all = Vec::new();
    for nth in 0..samples {
        client.execute("SELECT lanes.enqueue('tick', lane => $1)", &[&format!("free {}", 3 * nth + 2)])?;
        let plan: Value =
            client.query_one(&format!("EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) {CLAIM}"), &[])?.try_get(0)?;
        let figure =
            |name| plan.pointer(&format!("/0/Plan/{name}")).and_then(Value::as_f64).ok_or("the plan lacks a figure");
        if figure("Actual Rows")? < 2.0 {
            return Err("the claim has taken no job".into());
        }
        all.push(figure("Shared Hit Blocks")? + figure("Shared Read Blocks")?);
    }
    Ok(median(all))
}
