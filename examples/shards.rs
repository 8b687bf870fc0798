//! One program with two schemas. Each customer's jobs are always in the same one, and both share four slots.
//!
//! Run it with `DATABASE_URL=… cargo run --example shards --features blocking,derive,tls-ring`.
//!
//! The schemas could as well be in two databases: only the connection strings would differ.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a program of its own")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

use anyhow::anyhow;
use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;
use venturi::enqueue::Shards;
use venturi::work::SharedSlots;

const CUSTOMERS: [&str; 6] = ["Ada", "Ben", "Cleo", "Dora", "Emil", "Fay"];
const INVOICES: usize = 5;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_invoice")]
struct SendInvoice {
    customer: String,
}

/// Counts the jobs that run now, the most that ran at once, and those that are left.
struct Counts {
    running: AtomicUsize,
    most: AtomicUsize,
    left: AtomicUsize,
}

/// The state of one schema's handlers.
struct Shard {
    counts: Arc<Counts>,
    sent: Mutex<BTreeMap<String, usize>>,
    done: CancellationToken,
}

fn send_invoice(task: SendInvoice, shard: &Shard) -> anyhow::Result<()> {
    let counts = &shard.counts;
    counts.most.fetch_max(counts.running.fetch_add(1, SeqCst) + 1, SeqCst);
    thread::sleep(Duration::from_millis(20));
    *shard.sent.lock().map_err(|_| anyhow!("a handler panicked"))?.entry(task.customer).or_default() += 1;
    counts.running.fetch_sub(1, SeqCst);
    if counts.left.fetch_sub(1, SeqCst) == 1 {
        shard.done.cancel();
    }
    Ok(())
}

fn main() -> anyhow::Result<()> {
    env_logger::init();
    let mut databases = Vec::new();
    for name in ["north", "south"] {
        let database = Database::from_env()?.schema(name)?;
        migrate(&database)?;
        databases.push((name, database));
    }
    let databases = Shards::new(databases)?;

    for customer in CUSTOMERS {
        let queue = Queue::connect(databases.of(customer))?;
        queue.enqueue_many((0..INVOICES).map(|_| SendInvoice { customer: customer.to_owned() }))?;
    }

    let (slots, done) = (SharedSlots::new(4), CancellationToken::new());
    let token = done.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let left = AtomicUsize::new(CUSTOMERS.len() * INVOICES);
    let counts = Arc::new(Counts { running: 0.into(), most: 0.into(), left });
    let mut workers = Vec::new();
    for (name, database) in databases.iter() {
        let shard = Arc::new(Shard { counts: Arc::clone(&counts), sent: Mutex::default(), done: done.clone() });
        let worker = Worker::recommended(Arc::clone(&shard)).database(database.clone()).register_fn(send_invoice);
        let (worker, done) = (worker.shared_slots(&slots).build()?, done.clone());
        workers.push((name, shard, thread::spawn(move || worker.run(done))));
    }
    for (name, shard, worker) in workers {
        let report = worker.join().map_err(|_| anyhow!("a worker panicked"))??;
        let sent = shard.sent.lock().map_err(|_| anyhow!("a handler panicked"))?;
        println!("{name}: {} jobs for {}", report.settled, sent.keys().cloned().collect::<Vec<_>>().join(", "));
    }
    println!("at most {} at once", counts.most.load(SeqCst));
    Ok(())
}
