//! An order as one function:
//! `DATABASE_URL=… cargo run --example checkout --features blocking,derive,tls-ring`.
//!
//! The goods are reserved, the bank charges, a clerk approves, 20 pictures are resized at once, and a mail is sent. Kill the
//! program at any moment with `kill -9`, and start it again. After some ten seconds the order goes on where it was.

#![allow(clippy::disallowed_methods, clippy::print_stdout, reason = "a program of its own")]

use std::thread;
use std::time::Duration;

use anyhow::{anyhow, bail};
use postgres::{Client, GenericClient, NoTls};
use serde::{Deserialize, Serialize};
use venturi::Backoff;
use venturi::admin::JobStatus;
use venturi::blocking::prelude::*;

const DAY: Duration = Duration::from_secs(86_400);
const PICTURES: u32 = 20;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "checkout")]
struct Checkout {
    order: u32,
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "resize")]
struct Resize {
    picture: u32,
}

fn checkout(task: Checkout, context: &mut Context, app: &App) -> anyhow::Result<Outcome> {
    let run = context.run_count();

    // Exactly once, because the step is committed with its effect.
    let mut client = app.client()?;
    let mut transaction = client.transaction()?;
    context.step_in(&mut transaction, "reserve", |it| Ok(note(it, run, "reserved")?))?;
    transaction.commit()?;

    // Again if the program dies before the result is stored, but then with the same key.
    let receipt = context.try_step("charge", || app.charge(run, task.order, &context.idempotency_key()))?;

    let Some(clerk) = context.next_signal::<String>("approval", "approved", DAY)? else {
        bail!(TaskError::permanent("no clerk has approved the order"));
    };

    let pictures = context.children("resize", (1..=PICTURES).map(|picture| Resize { picture }))?;
    if pictures.iter().any(|picture| picture.status != JobStatus::Completed) {
        bail!(TaskError::permanent("a picture can't be resized"));
    }

    context.try_step("mail", || app.mail(run))?;
    app.done.cancel();
    Ok(Outcome::completed_with(format!("{receipt}, approved by {clerk}")))
}

fn resize(task: Resize, context: &mut Context, app: &App) -> anyhow::Result<()> {
    thread::sleep(Duration::from_millis(20));
    let mut client = app.client()?;
    let mut transaction = client.transaction()?;
    note(&mut transaction, context.run_count(), &format!("resized picture {}", task.picture))?;
    context.complete_in(&mut transaction)?;
    Ok(transaction.commit()?)
}

/// The token ends the program when the order is done.
struct App {
    dsn: String,
    done: CancellationToken,
}

impl App {
    /// A real service would have a connection pool here.
    fn client(&self) -> anyhow::Result<Client> {
        Ok(Client::connect(&self.dsn, NoTls)?)
    }

    /// Stands for a call of the bank. It charges once for all calls with one idempotency key.
    fn charge(&self, run: u32, order: u32, key: &str) -> anyhow::Result<String> {
        note(&mut self.client()?, run, "charged")?;
        thread::sleep(Duration::from_millis(50));
        Ok(format!("receipt {key} for order {order}"))
    }

    fn mail(&self, run: u32) -> anyhow::Result<()> {
        note(&mut self.client()?, run, "mailed")?;
        thread::sleep(Duration::from_millis(50));
        Ok(())
    }
}

/// Counts an effect, so that the end of the program shows how often each one has happened.
fn note(client: &mut impl GenericClient, run: u32, what: &str) -> anyhow::Result<()> {
    client.execute("INSERT INTO effect (run, what) VALUES ($1, $2)", &[&i64::from(run), &what])?;
    Ok(())
}

fn main() -> anyhow::Result<()> {
    env_logger::init();
    let dsn = std::env::var("DATABASE_URL")?;
    let database = Database::new(&dsn)?;
    migrate(&database)?;
    let mut client = Client::connect(&dsn, NoTls)?;
    client.batch_execute("CREATE TABLE IF NOT EXISTS effect (run bigint NOT NULL, what text NOT NULL)")?;

    // A second start finds the order of the first one.
    let queue = Queue::connect(&database)?;
    let order = queue.enqueue(Submit::new(&Checkout { order: 7 }).once("order 7", DAY))?.id;
    println!("order 7 is job {order}");
    let done = CancellationToken::new();
    let token = done.clone();
    ctrlc::set_handler(move || token.cancel())?;
    let is_done = done.clone();
    let clerk = thread::spawn(move || {
        thread::sleep(Duration::from_millis(200));
        // With its ID, the approval counts once, however often the program starts.
        queue.push_signal(order, "approved", &"Ada", Some("approval of order 7"))?;
        if queue.job(order)?.is_some_and(|job| !matches!(job.status, JobStatus::Pending | JobStatus::Claimed)) {
            is_done.cancel();
        }
        Ok::<_, venturi::Error>(())
    });

    let worker = Worker::recommended(App { dsn, done: done.clone() })
        .database(database)
        .register_fn(checkout)
        .register_fn(resize)
        .concurrency(4) // each run opens a connection
        // With a short lease and backoff, the order goes on soon after a kill.
        .lease(Duration::from_secs(3))
        .backoff(Backoff::exponential(Duration::from_millis(500), Duration::from_secs(60)))
        .build()?;
    worker.run(done)?;
    clerk.join().map_err(|_| anyhow!("the clerk panicked"))??;

    let effects = client.query_one("SELECT count(*), count(DISTINCT what) FROM effect", &[])?;
    println!("{} effects, {} different ones", effects.get::<_, i64>(0), effects.get::<_, i64>(1));
    Ok(())
}
