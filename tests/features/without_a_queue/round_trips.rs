//! The round trips of each call with rust-postgres. The suite of the adapters counts theirs.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::alone::in_own_process;
use test_support::cluster::{self, Cluster};
use test_support::proxy::{Proxy, Wire};
use venturi::blocking::prelude::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "ship")]
struct Ship;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "price", dedup_key = "one")]
struct Price(u32);

struct Site {
    server: Cluster,
    proxy: Proxy,
}

impl Site {
    fn with(schemas: &[&str]) -> Self {
        let server = Cluster::start().unwrap();
        let site = Self { proxy: Proxy::before_port("127.0.0.1", server.port()).unwrap(), server };
        schemas.iter().for_each(|name| migrate(&site.database(name)).unwrap());
        site
    }

    fn database(&self, schema: &str) -> Database {
        Database::new(&self.server.url()).unwrap().schema(schema).unwrap()
    }

    fn through_proxy(&self) -> String {
        format!("{} password={}", self.proxy.dsn(cluster::USER, cluster::DATABASE), cluster::PASSWORD)
    }
}

fn round_trips<T, E: std::fmt::Debug>(wire: &Wire, call: impl FnOnce() -> Result<T, E>) -> usize {
    let before = wire.round_trips();
    call().unwrap();
    wire.round_trips() - before
}

#[test]
fn an_enqueue_and_a_signal_take_one_round_trip() {
    in_own_process(|| {
        let site = Site::with(&["venturi"]);
        let queue = Queue::connect(&site.database("venturi")).unwrap();
        let mut client = Client::connect(&site.through_proxy(), NoTls).unwrap();
        let wire = &site.proxy.wire(0);
        let job = client.enqueue(Ship).unwrap().id;
        queue.enqueue_with(&mut client, Ship).unwrap();

        let mut tx = client.transaction().unwrap();
        let hour = Duration::from_secs(3_600);
        let counts = [
            round_trips(wire, || tx.enqueue(Ship)),
            round_trips(wire, || tx.enqueue(Submit::new(Ship).lane("acme").delay(hour))),
            round_trips(wire, || tx.enqueue(Submit::new(Ship).once("order 7", hour))),
            round_trips(wire, || tx.enqueue(Price(1))),
            round_trips(wire, || tx.enqueue(Price(2))),
            round_trips(wire, || queue.enqueue_with(&mut tx, Ship)),
            round_trips(wire, || queue.signal_with(&mut tx, job, "paid", &1)),
            round_trips(wire, || queue.push_signal_with(&mut tx, job, "message", &1, None)),
        ];
        assert_eq!(counts, [1; 8]);
    });
}

#[test]
fn so_does_an_enqueue_with_tokio_postgres_in_each_of_two_schemas() {
    in_own_process(|| {
        use venturi::r#async::Enqueue;

        let site = Site::with(&["north", "south"]);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let (mut client, connection) = runtime.block_on(tokio_postgres::connect(&site.through_proxy(), NoTls)).unwrap();
        runtime.spawn(connection);
        let counts = ["north", "south", "north"].map(|schema| {
            runtime.block_on(client.batch_execute(&format!("SET search_path = {schema}"))).unwrap();
            let tx = runtime.block_on(client.transaction()).unwrap();
            let count = round_trips(&site.proxy.wire(0), || runtime.block_on(tx.enqueue(Ship)));
            runtime.block_on(tx.commit()).unwrap();
            count
        });
        assert_eq!(counts, [2, 1, 1]);
        let jobs = ["north", "south"].map(|it| Queue::lazy(&site.database(it)).stats().unwrap().total().ready);
        assert_eq!(jobs, [2, 1]);
    });
}

#[test]
fn a_schema_that_was_missing_for_a_while_costs_no_round_trip_for_ever() {
    in_own_process(|| {
        let site = Site::with(&["venturi"]);
        let mut client = Client::connect(&site.through_proxy(), NoTls).unwrap();
        client.enqueue(Ship).unwrap();
        client.batch_execute("ALTER SCHEMA venturi RENAME TO away").unwrap();
        client.enqueue(Ship).unwrap_err();
        client.batch_execute("ALTER SCHEMA away RENAME TO venturi").unwrap();

        let mut tx = client.transaction().unwrap();
        let counts: Vec<_> = (0..1_001).map(|_| round_trips(&site.proxy.wire(0), || tx.enqueue(Ship))).collect();
        assert_eq!((counts[0], counts[1_000]), (2, 1));
    });
}

struct Shop {
    client: Mutex<Client>,
    wire: Arc<Wire>,
    counts: Arc<Mutex<Vec<usize>>>,
}

fn count_steps(_: Ship, context: &mut Context, shop: &Shop) -> Result<(), TaskError> {
    let mut client = shop.client.lock();
    for name in ["pack", "book"] {
        let mut tx = client.transaction()?;
        shop.counts.lock().push(round_trips(&shop.wire, || context.step_via(&mut tx, name, |_| Ok(()))));
        tx.commit()?;
    }
    Ok(())
}

fn count_completion(_: Price, context: &mut Context, shop: &Shop) -> Result<(), TaskError> {
    let mut client = shop.client.lock();
    let mut tx = client.transaction()?;
    shop.counts.lock().push(round_trips(&shop.wire, || context.complete_via(&mut tx)));
    Ok(tx.commit()?)
}

#[test]
fn a_step_and_a_completion_take_one_round_trip() {
    let site = Site::with(&["venturi"]);
    let (database, counts) = (site.database("venturi"), Arc::<Mutex<Vec<usize>>>::default());
    let queue = Queue::connect(&database).unwrap();
    let mut client = Client::connect(&site.through_proxy(), NoTls).unwrap();
    queue.enqueue_with(&mut client, Ship).unwrap();
    queue.enqueue_with(&mut client, Price(1)).unwrap();
    let shop = Shop { client: Mutex::new(client), wire: site.proxy.wire(0), counts: Arc::clone(&counts) };
    let worker = Worker::recommended(shop).database(database).register_fn(count_steps).register_fn(count_completion);
    worker.build().unwrap().drain().unwrap();
    assert_eq!(*counts.lock(), [1; 3]);
}
