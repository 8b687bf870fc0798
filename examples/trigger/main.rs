//! A trigger enqueues a job for each row that is written, and a worker runs the jobs.
//!
//! Run it with
//! `DATABASE_URL=postgres://… cargo run --features blocking,derive,tls-ring --example trigger`.
//! It writes pages with plain SQL. Then it checks that each page was indexed once and at once, and
//! that a page which was rolled back was not.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a program of its own")]

use std::collections::BTreeSet;
use std::env;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;

/// The payload that the trigger writes.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "index_page")]
struct IndexPage {
    page: i64,
}

fn index_page(task: IndexPage, indexed: &Sender<i64>) -> anyhow::Result<()> {
    Ok(indexed.send(task.page)?)
}

fn main() -> anyhow::Result<()> {
    let url = env::var("DATABASE_URL")?;
    let database = Database::new(&url)?.schema("with_trigger")?;
    migrate(&database)?;
    let mut client = Client::connect(&url, NoTls)?;
    client.batch_execute(include_str!("trigger.sql"))?;

    let (sender, indexed) = channel();
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let worker = Worker::recommended(sender).database(database).poll_max(Duration::from_secs(3_600));
    let (worker, token) = (worker.register_fn(index_page).build()?, shutdown.clone());
    let worker = thread::spawn(move || worker.run(token));

    client.batch_execute("BEGIN; INSERT INTO page VALUES (9, 'draft'); ROLLBACK")?;
    client.batch_execute(
        "BEGIN; INSERT INTO page VALUES (1, 'one'), (2, 'two'), (3, 'three'); UPDATE page SET body = 'uno' WHERE id = 1; COMMIT",
    )?;

    let within = Duration::from_secs(30);
    let pages = (0..3).map(|_| indexed.recv_timeout(within)).collect::<Result<BTreeSet<i64>, _>>()?;
    shutdown.cancel();
    let report = worker.join().map_err(|_| anyhow!("the worker panicked"))??;
    client.batch_execute("DROP TABLE page")?;
    let is_right = pages == BTreeSet::from([1, 2, 3]) && report.settled == 3;
    ensure!(is_right, "expected pages 1, 2 and 3, each once: {pages:?}, {report:?}");
    println!("pages 1, 2 and 3 were indexed once each; the one that was rolled back left nothing");
    Ok(())
}
