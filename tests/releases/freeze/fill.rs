//! Fills a database. `scripts/release/freeze-release` builds it as an example of the release.

mod ahead;
mod chains;
mod chats;
mod coalescing;
mod cooling;
mod ledgers;
mod policies;
mod tasks;
mod workflows;

use std::sync::mpsc::channel;
use std::thread;
use std::time::Duration;

use ahead::{Import, Payout};
use chains::{Auction, Subscription};
use coalescing::{Refresh, refresh};
use ledgers::{Code, Entry, Price, Text};
use tasks::{Chore, HOUR, Hand, Held, chore};
use venturi::blocking::{Queue, Worker, migrate};
use venturi::{Backoff, CancellationToken, Cleanup, Database, Priority, Recipient, Submit};
use workflows::{Booking, Order};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let database = Database::from_env()?.schema("frozen_schema")?;
    migrate(&database)?;
    let queue = Queue::connect(&database)?;
    let (effects, done) = channel();
    let worker = || {
        let worker = Worker::builder(Hand { is_old: true, effects: effects.clone() }).database(database.clone());
        worker.register::<Chore>().concurrency(2).lease(HOUR).backoff(Backoff::new(HOUR, HOUR)).jitter(0.0)
    };

    queue.enqueue_many([chore("completed", 1_100), chore("dead", 0), chore("retried", 0), chore("paused", 0)])?;
    queue.cancel(queue.enqueue(chore("cancelled", 0))?.id)?;
    worker().build()?.drain_leaving(&["*"])?;

    queue.enqueue_many([Order::Sleep, Order::Signal, Order::Children])?;
    let early = queue.enqueue(Order::EarlySignal)?.id;
    queue.enqueue_many((0..4).map(|number| Booking { account: 1, number }))?;
    let schedule = venturi::Schedule::every("rare", 240 * HOUR)?.of(chore("scheduled", 0));
    worker().register::<Order>().register::<Booking>().schedule(schedule).build()?.drain_leaving(&["*"])?;
    queue.signal(early, "approval", &"early")?;
    queue.enqueue_many((0..2).map(|number| Booking { account: 2, number }))?;
    queue.enqueue(Submit::new(&chore("once", 0)).once("call", HOUR))?;

    queue.enqueue(policies::Refund)?;
    worker().register::<policies::Refund>().build()?.drain_leaving(&["*"])?;

    queue.enqueue(cooling::Poll)?;
    worker().register::<cooling::Poll>().build()?.drain_leaving(&["*"])?;
    queue.enqueue(cooling::Poll)?;

    let chat = queue.enqueue(Submit::new(chats::Chat).once("chat", HOUR))?.id;
    queue.push_signal(chat, "message", &"one", Some("1"))?;
    worker().register::<chats::Chat>().build()?.drain_leaving(&["*"])?;
    queue.push_signal(chat, "message", &"two", Some("2"))?;

    queue.enqueue(Submit::new(Subscription { customer: 7, month: 1 }).once_until_ended("plan"))?;
    for month in 1..=3 {
        queue.push_signal(Recipient::key::<Subscription>("plan"), "paid", &month, Some(&month.to_string()))?;
        worker().register::<Subscription>().build()?.drain_leaving(&["*"])?;
        if month == 1 {
            assert_eq!(queue.cleanup(Cleanup::new().kind("subscription").completed(Duration::ZERO))?.total(), 1);
        }
    }

    let auction = queue.enqueue(Submit::new(Auction).once_until_ended("lot"))?.id;
    queue.push_signal(auction, "bid", &1, Some("1"))?;
    worker().register::<Auction>().build()?.drain_leaving(&["*"])?;

    let dead = queue.enqueue(refresh("cancelled when dead"))?.id;
    worker().register::<Refresh>().build()?.drain_leaving(&["*"])?;
    queue.cancel(dead)?;
    queue.postpone(queue.enqueue(refresh("postponed"))?.id, HOUR)?;
    queue.enqueue(refresh("pending"))?;

    queue.enqueue(Payout)?;
    let payouts = worker().register::<Payout>().cron("leap-day", "0 0 29 2 *", Held).register::<Held>();
    payouts.build()?.drain_leaving(&["*"])?;

    queue.enqueue_many((0..3).map(Entry))?;
    queue.enqueue_many((0..2).map(Text))?;
    queue.enqueue(Price(100))?;
    queue.enqueue(Code { name: "expired".to_owned() })?;
    let ledgers = worker().register::<Entry>().register::<Text>().register::<Price>().register::<Code>();
    ledgers.build()?.drain_leaving(&["*"])?;

    // The process ends while these two fill the worker's slots.
    queue.enqueue(chore("claimed", 1_200))?;
    let cancelling = queue.enqueue(chore("cancelling", 0))?.id;
    let hanging = worker().build()?;
    thread::spawn(|| hanging.run(CancellationToken::new()));
    done.iter().filter(|effect| effect == "hangs").nth(1);
    queue.cancel(cancelling)?;

    queue.enqueue(Submit::new(&chore("ready", 1_300)).priority(Priority::High).trace("00-abc"))?;
    queue.enqueue(Submit::new(&chore("delayed", 0)).delay(HOUR))?;
    queue.enqueue_many([chore("keyed", 1), chore("keyed", 2)])?;
    queue.enqueue(Submit::new(&chore("unique", 0)).once_until_ended("unique").delay(HOUR))?;
    queue.enqueue(Submit::new(&chore("debounced", 0)).dedup_key("edit").debounce(HOUR, HOUR))?;
    queue.pause_kind("held")?;
    queue.enqueue(Held)?;

    // These come last, so that the workers have no time to give jobs back, or to claim a silent
    // one.
    let mut client = postgres::Client::connect(&std::env::var("DATABASE_URL")?, postgres::NoTls)?;
    queue.enqueue_many((0..80).map(Import))?;
    let fetching = Worker::builder(Hand { is_old: true, effects: effects.clone() }).database(database.clone());
    let fetching = fetching.register::<Import>().concurrency(1).fetch_ahead(10).lease(HOUR).build()?;
    thread::spawn(|| fetching.run(CancellationToken::new()));
    done.iter().find(|effect| effect == "hangs");
    let mut transaction = client.transaction()?;
    transaction.batch_execute("SELECT frozen_schema.watch_busy_kinds('{}', '{chore}', 0)")?;
    queue.enqueue_with(&mut transaction, chore("in the outbox", 0))?;
    transaction.commit()?;
    Ok(())
}
