//! A service with async handlers on smol:
//! `DATABASE_URL=… cargo run --example serve_smol --features async,derive,tls-ring`.
//!
//! SIGTERM and Ctrl-C stop it in good order. A second signal ends it at once, and its jobs run again after their
//! leases.

use std::process;
use std::time::Duration;

use futures_lite::future;
use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "nap")]
struct Nap {
    seconds: u64,
}

async fn nap(task: Nap, context: &Context) -> Outcome {
    eprintln!("job {} naps", context.job_id());
    let nap = async { _ = smol::Timer::after(Duration::from_secs(task.seconds)).await };
    // Ends early if the worker stops. Another worker then goes on with the job.
    future::or(nap, context.cancelled()).await;
    if context.is_cancelled() { Outcome::pause_in(Duration::ZERO) } else { Outcome::completed() }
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
    smol::block_on(serve(shutdown))
}

async fn serve(shutdown: CancellationToken) -> anyhow::Result<()> {
    let database = Database::from_env()?;
    migrate(&database).await?;
    Queue::connect(&database).await?.enqueue(Nap { seconds: 60 }).await?;
    let worker = Worker::recommended(()).database(database).register_fn(nap).spawner(smol::spawn);
    // systemd and Kubernetes must allow more time than this before SIGKILL. See docs/operate/shutdown.md.
    let report = worker.shutdown_timeout(Duration::from_secs(20)).build()?.run(shutdown).await?;
    eprintln!("{report:?}");
    Ok(())
}
