//! A bookmark service. It fetches each new bookmark, stores the title of the page, and sends a mail.
//!
//! Run it with
//! `DATABASE_URL=… cargo run --example bookmarks --features blocking,async,derive,tls-ring`.
//! It starts a small web server to fetch from. SIGTERM and Ctrl-C stop it in good order.
//!
//! Fetching blocks, so it runs on threads. Sending a mail waits, so it is a future. One worker does both. One
//! transaction stores the title, completes the job and enqueues the mail.

#![allow(clippy::print_stdout, reason = "a program of its own")]

mod site;

use std::time::Duration;

use anyhow::bail;
use postgres::NoTls;
use serde::{Deserialize, Serialize};
// The database client blocks, but only the async worker runs both kinds of handler.
use venturi::r#async::Worker;
use venturi::blocking::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "fetch_bookmark", timeout = "1m", backoff = "200ms".."1h")]
struct FetchBookmark {
    url: String,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email")]
struct SendEmail {
    to: String,
    text: String,
}

/// The state that the handlers share.
struct App {
    http: ureq::Agent,
    /// A real service would have a connection pool here.
    dsn: String,
}

/// It is not async, so it runs on a thread.
fn fetch_bookmark(task: FetchBookmark, context: &mut Context, app: &App) -> anyhow::Result<()> {
    let page = match app.http.get(&task.url).call() {
        Ok(mut response) => response.body_mut().read_to_string()?,
        Err(gone @ ureq::Error::StatusCode(404 | 410)) => bail!(TaskError::permanent(gone)),
        Err(error) => return Err(error.into()), // tried again later
    };
    let title = title(&page).ok_or_else(|| TaskError::permanent("the page has no title"))?;

    let mut client = postgres::Client::connect(&app.dsn, NoTls)?;
    let mut transaction = client.transaction()?;
    transaction.execute("INSERT INTO bookmark (url, title) VALUES ($1, $2)", &[&task.url, &title])?;
    let mail = SendEmail { to: "ada@example.org".into(), text: format!("{title} is bookmarked") };
    transaction.enqueue(mail)?;
    context.complete_in(&mut transaction)?;
    Ok(transaction.commit()?)
}

async fn send_email(email: SendEmail, context: &Context) {
    tokio::time::sleep(Duration::from_millis(20)).await; // the mail server takes its time
    println!("job {} mails {}: {}", context.job_id(), email.to, email.text);
}

fn title(page: &str) -> Option<&str> {
    let (_, after) = page.split_once("<title>")?;
    Some(after.split_once("</title>")?.0)
}

/// Makes the tables and bookmarks some pages.
fn prepare(dsn: &str, database: &Database, site: &str) -> anyhow::Result<()> {
    migrate(database)?;
    let mut client = postgres::Client::connect(dsn, NoTls)?;
    client.batch_execute("CREATE TABLE IF NOT EXISTS bookmark (url text NOT NULL, title text NOT NULL)")?;
    let queue = Queue::connect(database)?;
    queue.enqueue_many(["/ada", "/busy", "/gone"].map(|path| FetchBookmark { url: format!("{site}{path}") }))?;
    Ok(())
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    env_logger::Builder::from_env(env_logger::Env::default().default_filter_or("info")).init();
    let dsn = std::env::var("DATABASE_URL")?;
    let database = Database::new(&dsn)?;
    let site = site::start()?;
    let (own, theirs) = (database.clone(), dsn.clone());
    tokio::task::spawn_blocking(move || prepare(&theirs, &own, &site)).await??;

    let worker = Worker::recommended(App { http: ureq::Agent::new_with_defaults(), dsn })
        .database(database)
        .register_fn(fetch_bookmark)
        .register_fn(send_email)
        .concurrency(32) // they mostly wait
        .spawner(tokio::spawn)
        .build()?;
    let report = worker.run_until(stop_signal()?).await?;
    println!("{} runs settled", report.settled);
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
