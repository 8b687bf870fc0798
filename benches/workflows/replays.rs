//! How many rows of the journal a run reads.
//!
//! One job takes `TURNS` turns of a signal and a step. Each signal is sent when the job waits for it, so each turn is a run. The
//! server counts the rows that all statements read, also those that send signals and wake the job. The reference is the first
//! number of turns. The rows of a run may grow as the turns do, and no faster.

use std::sync::Mutex;
use std::sync::mpsc::channel;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use venturi::blocking::{Handler, Queue, Steps, Worker};
use venturi::{Context, Outcome, Task, TaskError};

use crate::support::Result;
use crate::support::meter::Meter;
use crate::support::numbers::rounded;
use crate::support::server::Server;
use crate::{Done, SCHEMA, Settings, TIMEOUT, beside, tell};

#[derive(Serialize, Deserialize)]
struct Dialogue {
    turns: usize,
}

impl Task for Dialogue {
    const KIND: &'static str = "dialogue";
    type Carry = ();
}

/// Tells the turn that it waits in, and at its end the number of turns.
impl Handler<Done> for Dialogue {
    fn handle(&self, context: &mut Context<()>, done: &Done) -> std::result::Result<Outcome, TaskError> {
        for turn in 0..self.turns {
            let said = context.signal::<usize>(&format!("said {turn}"), TIMEOUT);
            let said = said.or_else(|waits| tell(done, turn).and(Err(waits)))?;
            context.step(&format!("answer {turn}"), || Ok(said))?;
        }
        tell(done, self.turns)
    }
}

pub(crate) fn run(server: &Server, settings: &Settings) -> Result<Vec<Value>> {
    let (mut cases, mut first) = (Vec::new(), None);
    for &turns in &settings.turns {
        let rows = rows_per_run(server, turns)?;
        let (first_turns, first_rows) = *first.get_or_insert((turns, rows));
        let (ratio, linear) = (rows / first_rows, turns as f64 / first_turns as f64);
        println!(
            "replays: {rows:.0} rows a run at {turns} turns, :{first_turns} turns {ratio:.2}, linear is {linear:.0}"
        );
        cases.push(json!({
            "case": "replays", "turns": turns, "rows_per_run": rounded(rows), "ratio": rounded(ratio), "linear": rounded(linear),
        }));
    }
    Ok(cases)
}

fn rows_per_run(server: &Server, turns: usize) -> Result<f64> {
    let database = server.queue(SCHEMA)?;
    let (sender, told) = channel();
    let worker = Worker::builder(Mutex::new(sender)).database(database.clone()).register::<Dialogue>().build()?;
    beside(worker, || {
        let queue = Queue::connect(&database)?;
        let job = queue.enqueue(Dialogue { turns })?.id;
        loop {
            match told.recv_timeout(TIMEOUT)? {
                turn if turn == turns => return Ok(()),
                turn => queue.signal(job, &format!("said {turn}"), &turn)?,
            };
        }
    })?;
    let mut meter = Meter::new(server)?;
    meter.read()?;
    let rows = meter.count(&format!(
        "SELECT (seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes i WHERE i.relid = t.relid))::bigint
         FROM pg_stat_user_tables t WHERE relid = '{SCHEMA}.journal'::regclass"
    ))?;
    let runs = meter.count(&format!("SELECT run_count::bigint FROM {SCHEMA}.jobs"))?;
    Ok(rows as f64 / runs as f64)
}
