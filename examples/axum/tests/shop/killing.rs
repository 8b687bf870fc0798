//! Kills the shop at random while orders come in, across a deployment of the second version and its rollback. `SEED` chooses other moments.

use std::time::Duration;
use std::{env, thread};

use fastrand::Rng;
use test_support::cluster::Cluster;
use test_support::wait::until;
use venturi::Database;
use venturi::admin::JobFilter;
use venturi::blocking::Queue;
use venturi::blocking::postgres::{Client, NoTls};

use crate::process::{Shop, request};

const KILLS: u32 = 60;
/// Each of these runs for a third of the kills.
const VERSIONS: [u32; 3] = [1, 2, 1];
/// The first of two orders that are placed under one version, and paid under the next one.
const LATE_ORDER: i64 = 1_000_001;
/// A job is dead after 60 losses in a row. So lost jobs come back only after each fourth kill.
const KILLS_PER_RECOVERY: u32 = 4;
const CUSTOMERS: i64 = 3;
/// More than a process lives to reserve. It bounds the load on a slow machine.
const ORDERS_PER_LIFE: usize = 20;

#[test]
fn each_effect_happens_once_although_the_shop_is_killed_again_and_again() {
    let seed = env::var("SEED").map_or(1, |seed| seed.parse().unwrap());
    let (server, mut random) = (Cluster::start().unwrap(), Rng::with_seed(seed));
    let mut books = Books::of(&server);
    let mut customers: Vec<_> = (0..CUSTOMERS).map(|first| Customer { order: first }).collect();
    for kill in 1..=KILLS {
        let (phase, is_first) = ((kill - 1) / (KILLS / 3), (kill - 1) % (KILLS / 3) == 0);
        let shop = Shop::start(&server, VERSIONS[phase as usize]);
        let address = &shop.address.clone();
        if is_first {
            books.cross_versions(address, phase.into());
        }
        let goal = books.number("SELECT count(*) FROM reservations") + random.i64(1..=10);
        thread::scope(|scope| {
            for customer in &mut customers {
                scope.spawn(move || (0..ORDERS_PER_LIFE).all(|_| customer.buy(address)));
            }
            until("the shop is at work", || books.number("SELECT count(*) FROM reservations") >= goal);
            thread::sleep(Duration::from_micros(random.u64(..10_000)));
            drop(shop);
        });
        if kill % KILLS_PER_RECOVERY == 0 {
            books.take_jobs_back();
        }
    }

    let shop = Shop::start(&server, 1);
    assert!(customers.iter_mut().all(|customer| customer.buy(&shop.address)));
    until("all jobs have ended", || {
        books.queue.run_now_all(JobFilter::new()).unwrap();
        books.number("SELECT count(*) FROM venturi.jobs WHERE finished_at IS NULL") == 0
    });
    shop.stop();
    books.check(customers.iter().map(|customer| customer.order / CUSTOMERS).sum::<i64>() + 2);
}

/// Repeats an order and its payment until both are answered.
struct Customer {
    order: i64,
}

impl Customer {
    /// Returns `false` if the shop is gone. The bank refuses each fifth order.
    fn buy(&mut self, address: &str) -> bool {
        let (id, pieces, is_paid) = (self.order, 1 + self.order % 4, self.order % 5 != 0);
        let requests = [
            ("POST /orders", format!("id={id}&pieces={pieces}")),
            ("POST /payments", format!("order={id}&is_paid={is_paid}")),
        ];
        for (route, form) in requests {
            let Some(status) = request(address, route, &form) else { return false };
            assert!(matches!(status, 200 | 201), "{route} with {form}: {status}");
        }
        self.order += CUSTOMERS;
        true
    }
}

pub struct Books {
    client: Client,
    queue: Queue,
}

impl Books {
    pub fn of(server: &Cluster) -> Self {
        let url = format!("{}?application_name=books", server.url());
        Self { client: Client::connect(&url, NoTls).unwrap(), queue: Queue::lazy(&Database::new(&url).unwrap()) }
    }

    fn number(&mut self, sql: &str) -> i64 {
        self.client.query_one(sql, &[]).unwrap().get(0)
    }

    /// Pays the order that has waited since the last version, and leaves one waiting for the next.
    fn cross_versions(&mut self, address: &str, phase: i64) {
        let order = LATE_ORDER + phase;
        if phase > 0 {
            assert_eq!(request(address, "POST /payments", &format!("order={}&is_paid=true", order - 1)), Some(200));
            let parcels = format!("SELECT count(*) FROM parcels WHERE order_id = {}", order - 1);
            until("the late order is sent", || self.number(&parcels) > 0);
        }
        if phase < 2 {
            assert_eq!(request(address, "POST /orders", &format!("id={order}&pieces=1")), Some(201));
            let waits = format!("SELECT count(waits) FROM venturi.jobs WHERE payload ->> 'id' = '{order}'");
            until("the late order waits", || self.number(&waits) > 0);
        }
    }

    /// Ends the leases of the killed processes, so that the test need not wait for them.
    pub fn take_jobs_back(&mut self) {
        let theirs = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name <> 'books'";
        until("their sessions have ended", || self.number(theirs) == 0);
        let expire = "UPDATE venturi.live SET claim_expires_at = now() - interval '1 hour' WHERE state = 2";
        self.client.batch_execute(expire).unwrap();
        self.queue.recover_stale_after(Duration::ZERO).unwrap();
        self.queue.run_now_all(JobFilter::new()).unwrap();
    }

    fn check(&mut self, orders: i64) {
        let lost = self.number("SELECT count(*) FROM venturi.journal_entries WHERE event = 'stale-recovered'");
        println!("{orders} orders, {KILLS} kills, {lost} lost runs");
        assert!(lost > 0, "no kill has hit a job");
        assert_eq!(self.number("SELECT count(*) FROM orders WHERE is_paid = (id % 5 <> 0)"), orders);
        assert_eq!(self.number("SELECT count(*) FROM orders"), orders);
        assert_eq!(self.number("SELECT count(*) FROM venturi.jobs WHERE status = 'completed'"), orders);
        assert_eq!(self.number("SELECT count(*) FROM venturi.jobs"), orders);

        let wrong = |table: &str, times: &str| {
            format!(
                "SELECT count(*) FROM orders o WHERE (SELECT count(*) FROM {table} WHERE order_id = o.id) <> {times}"
            )
        };
        assert_eq!(self.number(&wrong("reservations", "1")), 0, "orders that are not reserved exactly once");
        assert_eq!(self.number(&wrong("parcels", "is_paid::int")), 0, "orders with a wrong number of parcels");
        for (table, late_order) in [("screenings", LATE_ORDER + 1), ("invoices", LATE_ORDER)] {
            let repeated = format!("SELECT count(*) - count(DISTINCT order_id) FROM {table}");
            assert_eq!(self.number(&repeated), 0, "orders that are in {table} twice");
            let late = format!("SELECT sum(order_id)::bigint FROM {table} WHERE order_id >= {LATE_ORDER}");
            assert_eq!(self.number(&late), late_order, "only the second version adds {table}, and only in their place");
        }
        let sold = self.number("SELECT sum(pieces) FROM orders WHERE is_paid");
        assert_eq!(self.number("SELECT pieces FROM stock"), 1_000_000 - sold);
    }
}
