//! The cost of waiting jobs for an idle worker.
//!
//! `WAITING` jobs of the worker's kind wait in equal parts for a signal, a sleep and a child. The worker runs one job, which
//! shows that it has started. Then it is idle for `POLLS` times its `poll_max`. The server counts its statements, and the buffers of
//! the queue's tables and indexes, from its start to its end. The reference is a queue without waiting jobs.

use std::sync::Mutex;
use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use venturi::blocking::Worker;

use crate::support::Result;
use crate::support::meter::Meter;
use crate::support::numbers::{cell, rounded};
use crate::support::server::Server;
use crate::{SCHEMA, Settings, TIMEOUT, Work, beside};

const POLL_MAX: Duration = Duration::from_millis(500);

/// The rows that workers leave. They have checked each pause, so `wake` is empty.
const FILL: &str = "
    INSERT INTO live (id, kind, payload, state, run_count, visible_at)
    SELECT i, 'work', '{\"steps\": 0}', 1, 1, now() + CASE i % 3 WHEN 2 THEN interval '36500 days' ELSE interval '30 days' END
    FROM generate_series(1, {jobs}) i;
    INSERT INTO live (id, kind, payload, state, visible_at, parent)
    SELECT {jobs} + i, 'work', '{\"steps\": 0}', 1, now() + interval '30 days', i FROM generate_series(2, {jobs}, 3) i;
    INSERT INTO journal (job_id, run_no, event, note, attachment)
    SELECT parent, 1, 15, 'it', json_build_array(id, id, 1) FROM live WHERE parent IS NOT NULL;
    INSERT INTO journal (job_id, run_no, event, claimed_by, waits)
    SELECT i, 1, 7, 'bench', jsonb_build_array(jsonb_strip_nulls(jsonb_build_object(
      'for', (ARRAY['signal', 'sleep', 'children'])[1 + i % 3], 'name', 'it', 'seconds', CASE WHEN i % 3 < 2 THEN 30 * 86400 END)))
    FROM generate_series(1, {jobs}) i;
    INSERT INTO live (id, kind, payload) VALUES (2 * {jobs} + 1, 'work', '{\"steps\": 0}');
    SELECT setval('job_id', 2 * {jobs} + 1);
    TRUNCATE wake";

struct Cost {
    /// `None` means that the server is not ours.
    statements: Option<f64>,
    buffers: f64,
}

pub(crate) fn run(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let Settings { waiting, polls, .. } = *settings;
    let (empty, full) = (life(server, 0, polls)?, life(server, waiting, polls)?);
    let statements = full.statements.zip(empty.statements).map(|(full, empty)| full / empty);
    let buffers = full.buffers / empty.buffers;
    for (jobs, cost) in [(0, &empty), (waiting, &full)] {
        let statements = cell(cost.statements, 1);
        println!("waiting: {statements} statements and {:.1} buffers a poll_max beside {jobs} jobs", cost.buffers);
    }
    println!("waiting: :empty queue {} for statements, {buffers:.2} for buffers", cell(statements, 2));
    Ok(vec![json!({
        "case": "waiting", "statements": full.statements.map(rounded), "buffers": rounded(full.buffers),
        "empty_statements": empty.statements.map(rounded), "empty_buffers": rounded(empty.buffers),
        "ratio_statements": statements.map(rounded), "ratio_buffers": rounded(buffers),
    })])
}

/// The cost of a worker for each `poll_max` of its life.
fn life(server: &Server, jobs: usize, polls: usize) -> Result<Cost> {
    let database = server.queue(SCHEMA)?;
    let fill = FILL.replace("{jobs}", &jobs.to_string());
    server.connect()?.batch_execute(&format!("SET search_path = {SCHEMA}; {fill}"))?;
    server.tidy_up(SCHEMA)?;
    // The meter connects first, so that its statements are not logged.
    let mut meter = Meter::new(server)?;
    server.log_statements(true)?;
    let (buffers_before, statements_before) = (buffers(&mut meter)?, server.logged_statements()?);
    let (sender, done) = channel();
    let worker = Worker::builder(Mutex::new(sender)).database(database).poll_max(POLL_MAX);
    beside(worker.register::<Work>().build()?, || {
        done.recv_timeout(TIMEOUT)?;
        thread::sleep(POLL_MAX * u32::try_from(polls)?);
        Ok(())
    })?;
    let buffers = (buffers(&mut meter)? - buffers_before) as f64 / polls as f64;
    let statements = server.logged_statements()?.zip(statements_before);
    server.log_statements(false)?;
    Ok(Cost { statements: statements.map(|(now, then)| (now - then) as f64 / polls as f64), buffers })
}

fn buffers(meter: &mut Meter) -> Result<usize> {
    meter.read()?;
    meter.count(&format!(
        "SELECT sum(heap_blks_hit + heap_blks_read + coalesce(idx_blks_hit + idx_blks_read, 0))::bigint
         FROM pg_statio_user_tables WHERE schemaname = '{SCHEMA}'"
    ))
}
