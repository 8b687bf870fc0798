//! A workflow that old and new workers share. Each of its steps leaves a row in the table `stage`.
//!
//! The commands are `enqueue NUMBER`, `work FRONT NAME`, `signal ID...`, `disturb` and `read`.

use std::error::Error;
use std::sync::Mutex;
use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue, Steps};
use venturi::{CancellationToken, Context, Database, JobFilter, JobId, Outcome, Task, TaskError, r#async, blocking};

use crate::Hand;

/// The script moves the times of the jobs. This is less than the hour after which an old wait is looked at anyway.
const SLEEP: Duration = Duration::from_secs(600);
const TIMEOUT: Duration = Duration::from_secs(1_000 * 3_600);

/// No notification says that times were moved.
const POLL: Duration = Duration::from_millis(200);

#[derive(Serialize, Deserialize)]
struct Trip {
    number: i64,
}

impl Task for Trip {
    const KIND: &'static str = "trip";
    type Carry = ();
}

/// A child. It waits for a signal, so that its parent has to wait, too.
#[derive(Serialize, Deserialize)]
struct Ticket;

impl Task for Ticket {
    const KIND: &'static str = "ticket";
    type Carry = ();
}

impl Handler<Hand> for Trip {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let stage = |name: &str| {
            context.step(name, || {
                let mut client = hand.client.lock().map_err(|_| "another handler panicked")?;
                client.execute("INSERT INTO stage VALUES ($1, $2, $3)", &[&self.number, &name, &hand.name])?;
                Ok(self.number)
            })
        };
        let booked = stage("booked")?;
        context.sleep("night", SLEEP)?;
        stage("rested")?;
        let go: Option<bool> = context.signal("go", TIMEOUT)?;
        stage("signalled")?;
        let tickets = context.children("tickets", [Ticket, Ticket])?;
        let results = tickets.iter().map(|it| it.attachment()).collect::<Result<Vec<Option<bool>>, _>>()?;
        if (booked, go) != (self.number, Some(true)) || results != [Some(true); 2] {
            return Err(TaskError::permanent(format!("it got {booked}, {go:?} and {results:?}")));
        }
        stage("arrived")?;
        // The next worker replays a journal that has the ends of children.
        context.sleep("rest", SLEEP)?;
        stage("home")?;
        Ok(Outcome::completed())
    }
}

impl Handler<Hand> for Ticket {
    fn handle(&self, context: &mut Context<()>, _: &Hand) -> Result<Outcome, TaskError> {
        let go: Option<bool> = context.signal("go", TIMEOUT)?;
        context.set_attachment(&go)?;
        Ok(Outcome::completed())
    }
}

pub(crate) fn run(command: &[&str], dsn: &str) -> Result<(), Box<dyn Error>> {
    let database = Database::new(dsn)?;
    let queue = Queue::connect(&database)?;
    match command {
        ["enqueue", number] => _ = queue.enqueue(Trip { number: number.parse()? })?,
        ["work", front, name] => {
            let client = Mutex::new(Client::connect(dsn, NoTls)?);
            work(front, Hand { client, name: (*name).to_owned() }, database)?;
        }
        ["signal", ids @ ..] => {
            for id in ids {
                queue.signal(JobId::from(id.parse::<i64>()?), "go", &true)?;
            }
        }
        ["disturb"] => disturb(&queue)?,
        ["read"] => read(&queue)?,
        _ => return Err("enqueue NUMBER, work FRONT NAME, signal ID..., disturb or read".into()),
    }
    Ok(())
}

/// Does what must not end a wait. Parents are not cancelled, because that would end their children.
fn disturb(queue: &Queue) -> Result<(), Box<dyn Error>> {
    queue.run_now_all(JobFilter::new())?;
    for job in queue.jobs(JobFilter::new())?.jobs {
        if !job.status.is_finished() && job.note.as_deref() != Some("waits for children: tickets") {
            queue.cancel(job.id)?;
            queue.requeue(job.id)?;
        }
    }
    Ok(())
}

/// Fails unless each job and its journal can be read.
fn read(queue: &Queue) -> Result<(), Box<dyn Error>> {
    let page = queue.jobs(JobFilter::new())?;
    if !page.unreadable.is_empty() {
        return Err(format!("these jobs can't be read: {:?}", page.unreadable).into());
    }
    let mut entries = 0;
    for job in page.jobs {
        queue.job(job.id)?.ok_or("a job is gone")?;
        entries += queue.journal(job.id, None)?.entries.len();
    }
    println!("{entries}");
    Ok(())
}

fn work(front: &str, hand: Hand, database: Database) -> Result<(), Box<dyn Error>> {
    let shutdown = CancellationToken::new();
    let token = shutdown.clone();
    ctrlc::set_handler(move || token.cancel())?;
    if front == "async" {
        let worker = r#async::Worker::builder(hand).database(database).poll_max(POLL);
        let worker = worker.register_blocking::<Trip>().register_blocking::<Ticket>();
        futures_lite::future::block_on(worker.build()?.run(shutdown))?;
    } else {
        let worker = blocking::Worker::builder(hand).database(database).poll_max(POLL);
        worker.register::<Trip>().register::<Ticket>().build()?.run(shutdown)?;
    }
    Ok(())
}
