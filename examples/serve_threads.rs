//! A service with blocking handlers:
//! `DATABASE_URL=… cargo run --example serve_threads --features blocking,derive,tls-ring`.
//!
//! SIGTERM and Ctrl-C stop it in good order. A second signal ends it at once, and its jobs run again after their
//! leases.

use std::process;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use venturi::blocking::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "nap")]
struct Nap {
    seconds: u64,
}

fn nap(task: Nap, context: &Context) -> Outcome {
    eprintln!("job {} naps", context.job_id());
    // Ends early if the worker stops. Another worker then goes on with the job.
    let told = context.token().wait_timeout(Duration::from_secs(task.seconds));
    if told { Outcome::pause_in(Duration::ZERO) } else { Outcome::completed() }
}

fn main() -> anyhow::Result<()> {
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
    Queue::connect(&database)?.enqueue(Nap { seconds: 60 })?;
    // systemd and Kubernetes must allow more time than this before SIGKILL. See docs/operate/shutdown.md.
    let worker = Worker::recommended(()).database(database).register_fn(nap).shutdown_timeout(Duration::from_secs(20));
    let report = worker.build()?.run(shutdown)?;
    eprintln!("{report:?}");
    Ok(())
}
