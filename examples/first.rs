//! The README's first job on threads. It enqueues a job, runs it, and waits for more until it is told to stop.
#![allow(clippy::print_stdout, reason = "it talks to people")]

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email")]
struct SendEmail {
    to: String,
}

fn send_email(email: SendEmail) -> anyhow::Result<()> {
    println!("to {}", email.to);
    Ok(())
}

fn main() -> anyhow::Result<()> {
    tracing_subscriber::fmt().init(); // shows failures on the terminal
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;

    let database = Database::from_env()?; // reads DATABASE_URL, as the worker does
    migrate(&database)?; // creates the tables
    Queue::connect(&database)?.enqueue(SendEmail { to: "ada@example.org".into() })?;

    Worker::recommended(()).register_fn(send_email).build()?.run(shutdown)?;
    Ok(())
}
