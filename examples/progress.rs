//! A long job that goes on where it stopped:
//! `DATABASE_URL=… cargo run --example progress --features blocking,tls-ring`.
//!
//! The carry counts the lines that are done. After a few lines the job pauses, so that others get its slot. A job that fails
//! or whose worker stops also keeps its carry. The carry is for the job itself, and the progress for those who watch it, such as
//! `venturi jobs follow ID` or the dashboard.

#![allow(clippy::print_stdout, reason = "a program of its own")]

use std::error::Error;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue, Worker, migrate};
use venturi::{CancellationToken, Context, Database, Outcome, Task, TaskError};

const LINES_OF_A_RUN: usize = 4;

#[derive(Serialize, Deserialize)]
struct Import {
    lines: Vec<String>,
}

impl Task for Import {
    const KIND: &'static str = "import";
    /// How many lines are done.
    type Carry = usize;
}

/// The token ends the program when all lines are done.
struct App {
    imported: CancellationToken,
}

impl Handler<App> for Import {
    fn handle(&self, context: &mut Context<usize>, app: &App) -> Result<Outcome, TaskError> {
        for line in self.lines.iter().skip(*context.carry()).take(LINES_OF_A_RUN) {
            println!("run {}: {line}", context.run_count());
            *context.carry_mut() += 1;
            context.progress(*context.carry() as u64, self.lines.len() as u64);
        }
        if *context.carry() < self.lines.len() {
            return Ok(Outcome::pause_in(Duration::from_millis(50)));
        }
        app.imported.cancel();
        Ok(Outcome::completed())
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    env_logger::init();
    let database = Database::from_env()?;
    migrate(&database)?;
    let lines = (1..=10).map(|line| format!("line {line}")).collect();
    Queue::connect(&database)?.enqueue(Import { lines })?;
    let imported = CancellationToken::new();
    let token = imported.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let worker = Worker::builder(App { imported: imported.clone() }).database(database).register::<Import>();
    let report = worker.concurrency(4).build()?.run(imported)?;
    println!("{} runs", report.settled);
    Ok(())
}
