//! A bookmark service. It fetches each new bookmark, stores the title of the page, and sends a mail.
//!
//! Run it with
//! `DATABASE_URL=… cargo run --example bookmarks --features blocking,async,tls-ring`.
//! It starts a small web server to fetch from. SIGTERM and Ctrl-C stop it in good order.
//!
//! Fetching blocks, so it runs on threads. Sending a mail waits, so it is a future. One worker does both. One
//! transaction stores the title, completes the job and enqueues the mail.

#![allow(clippy::print_stdout, reason = "a program of its own")]

mod site;

use std::error::Error;
use std::time::Duration;

use postgres::NoTls;
use serde::{Deserialize, Serialize};
use venturi::r#async::{self, Worker};
use venturi::blocking::{self, CompleteIn};
use venturi::{Backoff, Context, Database, Outcome, Task, TaskError};

#[derive(Serialize, Deserialize)]
struct FetchBookmark {
    url: String,
}

impl Task for FetchBookmark {
    const KIND: &'static str = "fetch_bookmark";
    type Carry = ();

    fn timeout() -> Option<Duration> {
        Some(Duration::from_secs(60))
    }

    fn backoff() -> Option<Backoff> {
        Some(Backoff::exponential(Duration::from_millis(200), Duration::from_secs(3_600)))
    }
}

#[derive(Serialize, Deserialize)]
struct SendEmail {
    to: String,
    text: String,
}

impl Task for SendEmail {
    const KIND: &'static str = "send_email";
    type Carry = ();
}

/// The state that the handlers share.
struct App {
    http: ureq::Agent,
    /// A real service would have a connection pool here.
    dsn: String,
    queue: blocking::Queue,
}

impl blocking::Handler<App> for FetchBookmark {
    fn handle(&self, context: &mut Context<()>, app: &App) -> Result<Outcome, TaskError> {
        let page = match app.http.get(&self.url).call() {
            Ok(mut response) => response.body_mut().read_to_string()?,
            Err(gone @ ureq::Error::StatusCode(404 | 410)) => return Err(TaskError::permanent(gone)),
            Err(error) => return Err(error.into()), // tried again later
        };
        let title = title(&page).ok_or_else(|| TaskError::permanent("the page has no title"))?;

        let mut client = postgres::Client::connect(&app.dsn, NoTls)?;
        let mut transaction = client.transaction()?;
        transaction.execute("INSERT INTO bookmark (url, title) VALUES ($1, $2)", &[&self.url, &title])?;
        let mail = SendEmail { to: "ada@example.org".into(), text: format!("{title} is bookmarked") };
        app.queue.enqueue_with(&mut transaction, mail)?;
        context.complete_in(&mut transaction)?;
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<App> for SendEmail {
    async fn handle(&self, context: &mut Context<()>, _app: &App) -> Result<Outcome, TaskError> {
        tokio::time::sleep(Duration::from_millis(20)).await; // the mail server takes its time
        println!("job {} mails {}: {}", context.job_id(), self.to, self.text);
        Ok(Outcome::completed())
    }
}

fn title(page: &str) -> Option<&str> {
    let (_, after) = page.split_once("<title>")?;
    Some(after.split_once("</title>")?.0)
}

/// Makes the tables and bookmarks some pages.
fn prepare(dsn: &str, database: &Database, site: &str) -> Result<blocking::Queue, Box<dyn Error + Send + Sync>> {
    blocking::migrate(database)?;
    let mut client = postgres::Client::connect(dsn, NoTls)?;
    client.batch_execute("CREATE TABLE IF NOT EXISTS bookmark (url text NOT NULL, title text NOT NULL)")?;
    let queue = blocking::Queue::connect(database)?;
    queue.enqueue_many(["/ada", "/busy", "/gone"].map(|path| FetchBookmark { url: format!("{site}{path}") }))?;
    Ok(queue)
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    env_logger::Builder::from_env(env_logger::Env::default().default_filter_or("info")).init();
    let dsn = std::env::var("DATABASE_URL")?;
    let database = Database::new(&dsn)?;
    let site = site::start()?;
    let (own, theirs) = (database.clone(), dsn.clone());
    let queue = tokio::task::spawn_blocking(move || prepare(&theirs, &own, &site)).await??;

    let worker = Worker::builder(App { http: ureq::Agent::new_with_defaults(), dsn, queue })
        .database(database)
        .register_blocking::<FetchBookmark>()
        .register::<SendEmail>()
        .concurrency(32) // they mostly wait
        .spawner(tokio::spawn)
        .build()?;
    let report = worker.run_until(tokio_graceful::default_signal()).await?;
    println!("{} runs settled", report.settled);
    Ok(())
}
