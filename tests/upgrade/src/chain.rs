//! A chain that hands over after each signal. Each of its jobs leaves a row in the table `stage`.
//!
//! The commands are `enqueue`, which prints the first ID, `push NUMBER`, `drain NAME` and `cancel ID`.

use std::error::Error;
use std::sync::Mutex;
use std::time::Duration;

use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use venturi::blocking::{Handler, Queue, Steps, Worker};
use venturi::{Context, Database, Outcome, Recipient, Submit, Task, TaskError};

use crate::Hand;

const KEY: &str = "plan";
const TIMEOUT: Duration = Duration::from_secs(86_400);

#[derive(Serialize, Deserialize)]
struct Subscription {
    month: i64,
}

impl Task for Subscription {
    const KIND: &'static str = "subscription";
    type Carry = ();
}

impl Handler<Hand> for Subscription {
    fn handle(&self, context: &mut Context<()>, hand: &Hand) -> Result<Outcome, TaskError> {
        let payment: String = context.next_signal("payment", "paid", TIMEOUT)?.ok_or("no payment")?;
        context.step("book", || {
            let mut client = hand.client.lock().map_err(|_| "another handler panicked")?;
            Ok(client.execute("INSERT INTO stage VALUES ($1, $2, $3)", &[&self.month, &payment, &hand.name])?)
        })?;
        context.continue_as(&Self { month: self.month + 1 })
    }
}

pub(crate) fn run(command: &[&str], dsn: &str) -> Result<(), Box<dyn Error>> {
    let database = Database::new(dsn)?;
    let queue = Queue::connect(&database)?;
    match *command {
        ["enqueue"] => println!("{}", queue.enqueue(Submit::new(Subscription { month: 1 }).once_until_ended(KEY))?.id),
        ["push", number] => {
            _ = queue.push_signal(Recipient::key::<Subscription>(KEY), "paid", &number, Some(number))?
        }
        ["drain", name] => {
            let hand = Hand { client: Mutex::new(Client::connect(dsn, NoTls)?), name: name.to_owned() };
            Worker::builder(hand).database(database).register::<Subscription>().build()?.drain()?;
        }
        ["cancel", id] => _ = queue.cancel(id.parse::<venturi::JobId>()?)?,
        _ => return Err("enqueue, push NUMBER, drain NAME or cancel ID".into()),
    }
    Ok(())
}
