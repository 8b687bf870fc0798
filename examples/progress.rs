//! A long job that goes on where it stopped:
//! `DATABASE_URL=… cargo run --example progress --features blocking,derive,tls-ring`.
//!
//! The carry counts the lines that are done. After a few lines the job pauses, so that others get its slot. A job that fails
//! or whose worker stops also keeps its carry. The carry is for the job itself, and the progress for those who watch it, such as
//! `venturi jobs follow ID` or the dashboard.

#![allow(clippy::print_stdout, reason = "a program of its own")]

use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;

const LINES_OF_A_RUN: usize = 4;

/// Its carry says how many lines are done.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "import", carry = usize)]
struct Import {
    lines: Vec<String>,
}

/// The token ends the program when all lines are done.
struct App {
    imported: CancellationToken,
}

fn import(task: Import, context: &mut Context<usize>, app: &App) -> Outcome {
    for line in task.lines.iter().skip(*context.carry()).take(LINES_OF_A_RUN) {
        println!("run {}: {line}", context.run_count());
        *context.carry_mut() += 1;
        context.progress(*context.carry() as u64, task.lines.len() as u64);
    }
    if *context.carry() < task.lines.len() {
        return Outcome::pause_in(Duration::from_millis(50));
    }
    app.imported.cancel();
    Outcome::completed()
}

fn main() -> anyhow::Result<()> {
    env_logger::init();
    let database = Database::from_env()?;
    migrate(&database)?;
    let lines = (1..=10).map(|line| format!("line {line}")).collect();
    Queue::connect(&database)?.enqueue(Import { lines })?;
    let imported = CancellationToken::new();
    let token = imported.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let worker = Worker::recommended(App { imported: imported.clone() }).database(database).register_fn(import);
    let report = worker.build()?.run(imported)?;
    println!("{} runs", report.settled);
    Ok(())
}
