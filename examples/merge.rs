//! Many changes become one job:
//! `DATABASE_URL=… cargo run --example merge --features async,tls-ring`.
//!
//! Each changed line of a page enqueues an index job for the page. While that job is pending, further lines join it. A
//! change after its start makes a new job.

#![allow(clippy::print_stdout, reason = "a program of its own")]

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;
use venturi::enqueue::{DedupKey, Merge, Pending};

#[derive(Clone, Serialize, Deserialize)]
struct IndexPage {
    page: u64,
    lines: BTreeSet<u32>,
}

impl IndexPage {
    fn line(page: u64, line: u32) -> Self {
        Self { page, lines: [line].into() }
    }
}

/// `#[derive(Task)]` writes no `merge`, so this task implements the trait itself.
impl Task for IndexPage {
    const KIND: &'static str = "index_page";
    type Carry = ();

    fn dedup_key(&self) -> Option<DedupKey> {
        Some(self.page.into())
    }

    fn merge(&self, pending: &Pending<Self>) -> Merge<Self> {
        let lines = self.lines.union(&pending.task.lines).copied().collect();
        Merge::with(Self { page: self.page, lines })
    }
}

async fn index_page(task: IndexPage, context: &Context, done: &CancellationToken) {
    println!("job {} indexes the lines {:?} of page {}", context.job_id(), task.lines, task.page);
    done.cancel();
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    env_logger::init();
    let database = Database::from_env()?;
    migrate(&database).await?;
    let queue = Queue::connect(&database).await?;
    for line in [3, 1, 2] {
        // The delay lets several changes join.
        let change = IndexPage::line(7, line);
        let enqueued = queue.enqueue(Submit::new(&change).delay(Duration::from_millis(300))).await?;
        println!("line {line} of page 7: job {}, {:?}", enqueued.id, enqueued.effect);
    }
    let done = CancellationToken::new();
    let token = done.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let worker = Worker::recommended(done.clone()).database(database).register_fn(index_page).build()?;
    let report = worker.run(done).await?;
    println!("{} run", report.settled);
    Ok(())
}
