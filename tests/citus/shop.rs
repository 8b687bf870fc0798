//! The application of the tests: its tasks, and their handlers for both front-ends.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postgres::NoTls;
use serde::{Deserialize, Serialize};
use test_support::wait::until;
use venturi::{BatchJob, Context, DeadJob, Limits, OnDead, Outcome, Submit, Task, TaskError, r#async, blocking};

pub(crate) const HOUR: Duration = Duration::from_secs(3_600);

/// The state of the handlers.
pub(crate) struct Shop {
    pub(crate) url: String,
    pub(crate) schema: String,
    pub(crate) notes: Mutex<Vec<String>>,
}

impl Shop {
    pub(crate) fn note(&self, text: String) -> Result<(), TaskError> {
        self.notes.lock().unwrap().push(text);
        Ok(())
    }

    fn has_noted(&self, text: &str) -> bool {
        self.notes.lock().unwrap().iter().any(|note| note == text)
    }

    /// Writes rows on all nodes, so its transaction needs a two-phase commit.
    pub(crate) fn effect(&self, what: &str) -> String {
        let rows: Vec<_> = (0..8).map(|part| format!("({part}, '{}', '{what}')", self.schema)).collect();
        format!("INSERT INTO public.effect VALUES {}", rows.join(", "))
    }
}

/// Implements a handler that waits for nothing, for both front-ends.
macro_rules! handler {
    ($task:ty, |$this:ident, $context:ident, $shop:ident| $body:expr) => {
        impl blocking::Handler<Arc<Shop>> for $task {
            fn handle(&$this, $context: &mut Context<()>, $shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
                $body
            }
        }

        impl r#async::Handler<Arc<Shop>> for $task {
            async fn handle(&$this, $context: &mut Context<()>, $shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
                $body
            }
        }
    };
}

/// Reports output and progress, and returns its number.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "mail", result = u64)]
pub(crate) struct Mail(pub(crate) u64);

handler!(Mail, |self, context, shop| {
    shop.note(format!("mail {}", self.0))?;
    context.emit("sent");
    context.progress(1, 1);
    context.set_result(self, &self.0)?;
    Ok(Outcome::completed())
});

/// Enqueues a mail without a key, and one with both keys. Its first run fails.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "invoice", expires = "1h", backoff = "0s", result = ())]
pub(crate) struct Invoice;

handler!(Invoice, |self, context, _shop| {
    context.enqueue(Mail(1))?;
    context.enqueue(Submit::new(Mail(2)).dedup_key("mail").once("mail", HOUR))?;
    if context.run_count() == 1 { Err("the printer is off".into()) } else { Ok(Outcome::completed()) }
});

/// Fails until it is dead.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "webhook", attempts = 2, on_dead = Alarm, result = ())]
pub(crate) struct Webhook;

handler!(Webhook, |self, _context, _shop| Err("the endpoint is down".into()));

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "alarm")]
pub(crate) struct Alarm(DeadJob<Webhook>);

handler!(Alarm, |self, _context, shop| shop.note("alarm".into()).map(|()| Outcome::completed()));

/// A negative amount stops the account's lane, and 0 cools it down.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "posting", lane = self.account, limits = Limits::none().ordered().on_dead(OnDead::Stop), result = ())]
pub(crate) struct Posting {
    pub(crate) account: u64,
    pub(crate) cents: i64,
}

handler!(Posting, |self, context, shop| {
    if self.cents < 0 {
        return Err(TaskError::permanent("the account is closed"));
    }
    if self.cents == 0 {
        context.cool_down_lane(HOUR);
    }
    shop.note(format!("account {}: {}", self.account, self.cents)).map(|()| Outcome::completed())
});

/// A rate of ten starts a second.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "lookup", formerly = ["search"], limits = Limits::none().rate_in_all(10, Duration::from_secs(1)))]
pub(crate) struct Lookup;

handler!(Lookup, |self, _context, shop| shop.note("lookup".into()).map(|()| Outcome::completed()));

/// The same task under its former name.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "search")]
pub(crate) struct Search;

/// Runs in batches.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "visit")]
pub(crate) struct Visit;

impl blocking::BatchHandler<Arc<Shop>> for Visit {
    fn handle_batch(jobs: &mut [BatchJob<Self>], shop: &Arc<Shop>) -> Result<(), TaskError> {
        shop.note(format!("{} visits", jobs.len()))
    }
}

impl r#async::BatchHandler<Arc<Shop>> for Visit {
    async fn handle_batch(jobs: &mut [BatchJob<Self>], shop: &Arc<Shop>) -> Result<(), TaskError> {
        shop.note(format!("{} visits", jobs.len()))
    }
}

/// Notes one message of a series, and hands over to a successor. The message 0 ends it.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "chat")]
pub(crate) struct Chat(pub(crate) u64);

impl blocking::Handler<Arc<Shop>> for Chat {
    fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        for round in 0..3 {
            let Some(message @ 1..) = context.next_signal::<u64>(&format!("wait {round}"), "message", HOUR)? else {
                return Ok(Outcome::completed());
            };
            context.step(&format!("reply {round}"), || shop.note(format!("chat {}: {message}", self.0)))?;
        }
        context.continue_as(self)
    }
}

impl r#async::Handler<Arc<Shop>> for Chat {
    async fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        for round in 0..3 {
            let wait = format!("wait {round}");
            let Some(message @ 1..) = context.next_signal::<u64>(&wait, "message", HOUR).await? else {
                return Ok(Outcome::completed());
            };
            let reply = async || shop.note(format!("chat {}: {message}", self.0));
            context.step(&format!("reply {round}"), reply).await?;
        }
        context.continue_as(self)
    }
}

/// Charges, waits for the signal `paid`, ships, waits for `arrived`, sends two mails, sleeps and completes.
/// The charge and the completion are transactions of the application.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order", lane = self.0, result = ())]
pub(crate) struct Order(pub(crate) u64);

const NAP: Duration = Duration::from_millis(50);

impl blocking::Handler<Arc<Shop>> for Order {
    fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use blocking::{CompleteIn, Steps};
        let mut client = postgres::Client::connect(&shop.url, NoTls)?;
        let mut transaction = client.transaction()?;
        let charge = shop.effect(&format!("charge {}", self.0));
        context.step_in(&mut transaction, "charge", |it| Ok(it.batch_execute(&charge)?))?;
        transaction.commit()?;
        context.signal::<bool>("paid", HOUR)?;
        context.step("ship", || shop.note(format!("ship {}", self.0)))?;
        context.signal::<bool>("arrived", HOUR)?;
        context.children("mails", [Mail(self.0), Mail(self.0)])?;
        context.sleep("nap", NAP)?;
        let mut transaction = client.transaction()?;
        transaction.batch_execute(&shop.effect(&format!("close {}", self.0)))?;
        context.complete_in(&mut transaction)?;
        transaction.commit()?;
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Arc<Shop>> for Order {
    async fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use r#async::{CompleteIn, Steps};
        let (mut client, connection) = tokio_postgres::connect(&shop.url, NoTls).await?;
        tokio::spawn(connection);
        let transaction = client.transaction().await?;
        let charge = shop.effect(&format!("charge {}", self.0));
        context.step_in(&transaction, "charge", async || Ok(transaction.batch_execute(&charge).await?)).await?;
        transaction.commit().await?;
        context.signal::<bool>("paid", HOUR).await?;
        context.step("ship", async || shop.note(format!("ship {}", self.0))).await?;
        context.signal::<bool>("arrived", HOUR).await?;
        context.children("mails", [Mail(self.0), Mail(self.0)]).await?;
        context.sleep("nap", NAP).await?;
        let transaction = client.transaction().await?;
        transaction.batch_execute(&shop.effect(&format!("close {}", self.0))).await?;
        context.complete_in(&transaction).await?;
        transaction.commit().await?;
        Ok(Outcome::completed())
    }
}

/// Has two steps in transactions of the application, and waits between them until "moved" is noted.
#[derive(Serialize, Deserialize, Task)]
#[task(kind = "transfer", attempts = 1)]
pub(crate) struct Transfer;

impl blocking::Handler<Arc<Shop>> for Transfer {
    fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        let mut client = postgres::Client::connect(&shop.url, NoTls)?;
        for step in ["debit", "credit"] {
            let mut transaction = client.transaction()?;
            context.step_in(&mut transaction, step, |it| Ok(it.batch_execute(&shop.effect(step))?))?;
            transaction.commit()?;
            shop.note(format!("{step}ed"))?;
            until("the move", || shop.has_noted("moved"));
        }
        Ok(Outcome::completed())
    }
}

impl r#async::Handler<Arc<Shop>> for Transfer {
    async fn handle(&self, context: &mut Context<()>, shop: &Arc<Shop>) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        let (mut client, connection) = tokio_postgres::connect(&shop.url, NoTls).await?;
        tokio::spawn(connection);
        for step in ["debit", "credit"] {
            let transaction = client.transaction().await?;
            let effect = async || Ok(transaction.batch_execute(&shop.effect(step)).await?);
            context.step_in(&transaction, step, effect).await?;
            transaction.commit().await?;
            shop.note(format!("{step}ed"))?;
            tokio::task::block_in_place(|| until("the move", || shop.has_noted("moved")));
        }
        Ok(Outcome::completed())
    }
}
