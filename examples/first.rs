//! The README's first job on threads. It enqueues a job, runs it, and waits for more until it is told to stop.
#![allow(clippy::print_stdout, reason = "it talks to people")]

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue, Worker, migrate};
use venturi::{CancellationToken, Context, Database, Outcome, Task, TaskError};

/// The data of a job, stored as JSON. If its worker is killed, another one runs it after the lease.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", lease = "30s")]
struct SendEmail {
    to: String,
}

impl Handler<()> for SendEmail {
    fn handle(&self, _context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
        println!("to {}", self.to);
        Ok(Outcome::completed())
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;

    let database = Database::from_env()?; // reads DATABASE_URL
    migrate(&database)?; // creates the tables
    Queue::connect(&database)?.enqueue(SendEmail { to: "ada@example.org".into() })?;
    Worker::builder(()).database(database).register::<SendEmail>().build()?.run(shutdown)?;
    Ok(())
}
