//! The README's first job in futures. It enqueues a job, runs it, and waits for more.
#![allow(clippy::print_stdout, reason = "it talks to people")]

use serde::{Deserialize, Serialize};
use venturi::r#async::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email")]
struct SendEmail {
    to: String,
}

async fn send_email(email: SendEmail) -> anyhow::Result<()> {
    println!("to {}", email.to);
    Ok(())
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    tracing_subscriber::fmt().init(); // shows failures on the terminal
    let database = Database::from_env()?; // reads DATABASE_URL, as the worker does
    migrate(&database).await?; // creates the tables
    Queue::connect(&database).await?.enqueue(SendEmail { to: "ada@example.org".into() }).await?;

    let worker = Worker::recommended(()).register_fn(send_email).spawner(tokio::spawn).build()?;
    worker.run_until(stop_signal()?).await?;
    Ok(())
}

/// Waits for Ctrl-C, or for the SIGTERM of a deployment.
fn stop_signal() -> std::io::Result<impl Future<Output = ()>> {
    use tokio::signal;
    #[cfg(unix)]
    let mut terminate = signal::unix::signal(signal::unix::SignalKind::terminate())?;
    #[cfg(windows)]
    let mut terminate = signal::windows::ctrl_shutdown()?;
    Ok(async move {
        tokio::select! { _ = terminate.recv() => {}, _ = signal::ctrl_c() => {} }
    })
}
