//! A service with blocking handlers:
//! `DATABASE_URL=… cargo run --example serve_threads --features blocking,tls-ring`.
//!
//! SIGTERM and Ctrl-C stop it in good order. A second signal ends it at once, and its jobs run again after their
//! leases.

use std::error::Error;
use std::process;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue, Worker, migrate};
use venturi::{CancellationToken, Context, Database, Outcome, Task, TaskError};

#[derive(Serialize, Deserialize)]
struct Nap {
    seconds: u64,
}

impl Task for Nap {
    const KIND: &'static str = "nap";
    type Carry = ();
}

impl Handler<()> for Nap {
    fn handle(&self, context: &mut Context<()>, _state: &()) -> Result<Outcome, TaskError> {
        eprintln!("job {} naps", context.job_id());
        // Ends early if the worker stops. Another worker then goes on with the job.
        let told = context.token().wait_timeout(Duration::from_secs(self.seconds));
        Ok(if told { Outcome::pause_in(Duration::ZERO) } else { Outcome::completed() })
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    env_logger::Builder::from_env(env_logger::Env::default().default_filter_or("info")).init();
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || {
        if token.is_cancelled() {
            process::exit(130);
        }
        token.cancel();
    })?;

    let database = Database::from_env()?;
    migrate(&database)?;
    Queue::connect(&database)?.enqueue(&Nap { seconds: 60 })?;
    // systemd and Kubernetes must allow more time than this before SIGKILL. See docs/operate/shutdown.md.
    let worker = Worker::builder(()).database(database).register::<Nap>().shutdown_timeout(Duration::from_secs(20));
    let report = worker.concurrency(4).build()?.run(shutdown)?;
    eprintln!("{report:?}");
    Ok(())
}
