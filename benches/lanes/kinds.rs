//! The exchanges of a worker with 16 slots and many kinds. Each kind has a limit per lane, and a backlog in 100 lanes.

use std::time::{Instant, SystemTime};

use postgres::{Client, Statement};
use serde_json::{Value, json};

use crate::Settings;
use crate::support::numbers::{median, microseconds, rounded};
use crate::support::server::Server;
use crate::support::{Result, session, statements};

const JOBS_OF_SAMPLE: usize = 320;

pub(crate) fn measure(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let jobs = JOBS_OF_SAMPLE * settings.samples + 30_000;
    let mut workers =
        settings.kinds.iter().map(|kinds| Worker::new(server, *kinds, jobs)).collect::<Result<Vec<_>>>()?;
    for _ in 0..settings.samples {
        workers.iter_mut().try_for_each(Worker::sample)?;
    }
    let mut reference = None;
    let case = |worker: Worker| {
        let (kinds, time) = (worker.kinds.len(), median(worker.times));
        let ratio = time / *reference.get_or_insert(time);
        println!("kinds/{kinds}: {time:.0} µs a job, {ratio:.2} of the first");
        json!({ "case": format!("kinds/{kinds}"), "microseconds": rounded(time), "ratio": rounded(ratio) })
    };
    Ok(workers.into_iter().map(case).collect())
}

struct Worker {
    client: Client,
    exchange: Statement,
    kinds: Vec<String>,
    running: Vec<i64>,
    times: Vec<f64>,
}

impl Worker {
    fn new(server: &Server, kinds: usize, jobs: usize) -> Result<Self> {
        let schema = format!("kinds_{kinds}");
        server.queue(&schema)?;
        server.connect()?.batch_execute(&format!(
            "INSERT INTO {schema}.limits (kind, per_lane) SELECT n - 1, 3 FROM generate_series(1, {kinds}) n;
             INSERT INTO {schema}.live (kind, lane, state, payload, created_at)
             SELECT n % {kinds}, n / {kinds} % 100, -1, 'null', clock_timestamp() FROM generate_series(1, {jobs}) n"
        ))?;
        let mut client = session::open(server)?;
        let exchange = client.prepare(&statements::text("exchange_completed", &schema)?)?;
        let kinds = (0..kinds).map(|nth| nth.to_string()).collect();
        let mut it = Self { client, exchange, kinds, running: Vec::new(), times: Vec::new() };
        while !it.client.query(&format!("SELECT FROM {schema}.lane_change LIMIT 1"), &[])?.is_empty() {
            it.exchange()?;
        }
        server.tidy_up(&schema)?;
        Ok(it)
    }

    fn sample(&mut self) -> Result<()> {
        let (began, mut jobs) = (Instant::now(), 0);
        for _ in 0..JOBS_OF_SAMPLE / 16 {
            jobs += self.exchange()?;
        }
        self.times.push(microseconds(began.elapsed()) / jobs as f64);
        Ok(())
    }

    /// Completes the running jobs, and returns how many it has claimed.
    fn exchange(&mut self) -> Result<usize> {
        let (leases, capacities) = (vec![900.0; self.kinds.len()], vec![16; self.kinds.len()]);
        let (runs, none) = (vec![1; self.running.len()], Vec::<i64>::new());
        let (lingers, notes, attachments) = (None::<&str>, Vec::<&str>::new(), Vec::<Value>::new());
        let (is_ahead, is_probe, slot_waits) = (false, false, None::<Vec<f64>>);
        let (draw, declared) = (self.running.first().copied().unwrap_or(0), Vec::<&str>::new());
        #[rustfmt::skip]
        let rows = self.client.query(&self.exchange, &[
            &"bench", &leases, &self.kinds, &capacities, &0, &16, &0, &none, &true, &draw,
            &None::<i32>, &None::<SystemTime>, &lingers, &is_ahead, &is_probe, &declared,
            &self.running, &runs, &none, &notes, &attachments, &slot_waits,
        ])?;
        self.running = rows.iter().filter_map(|row| row.get("id")).collect();
        self.running.sort_unstable();
        Ok(self.running.len())
    }
}
