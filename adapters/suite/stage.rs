//! A database for one test, with one connection of the client.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use test_support::cluster::Cluster;
use test_support::wait::until;
use tokio::runtime::Runtime;
use tokio::sync::Mutex;
use venturi::blocking::postgres::{Client, NoTls, SimpleQueryMessage};
use venturi::blocking::{self, migrate};
use venturi::{Database, JobFilter, JobId, JobInfo, Submit};

use super::tasks::Order;
use crate::client::{self, Connection, Session};
use crate::front::{Queue, wait};

/// For what must not end during a test.
pub(crate) const HOUR: Duration = Duration::from_secs(3_600);
/// For what must happen, even on a busy machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(120);

static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().unwrap());

/// One server for all tests. Each gets a copy of its database `prepared`.
pub(crate) static SERVER: LazyLock<Cluster> = LazyLock::new(|| {
    let server = Cluster::start().unwrap();
    let url = server.create_database("prepared").unwrap();
    migrate(&Database::new(&url).unwrap()).unwrap();
    query(&mut sql_client(&url), EFFECTS);
    query(&mut sql_client(&url), "CREATE TYPE mood AS ENUM ('glad', 'sad')");
    server
});

pub(crate) const EFFECTS: &str = "CREATE TABLE effect (nth serial, what text)";

#[derive(Clone, Copy)]
pub(crate) enum End {
    Commit,
    RollBack,
}

pub(crate) struct Stage {
    /// Leads straight to the server.
    pub(crate) url: String,
    /// The database of workers.
    pub(crate) database: Database,
    pub(crate) queue: Queue,
    /// The test and its handlers use it one after another.
    pub(crate) connection: Arc<Mutex<Connection>>,
    admin: blocking::Queue,
}

impl Stage {
    pub(crate) fn new() -> Self {
        let url = SERVER.url_of(&fresh_database());
        Self::at(&url, &url)
    }

    pub(crate) fn at(url: &str, url_of_client: &str) -> Self {
        Self::with_connection(url, block_on(client::connect(url_of_client)))
    }

    pub(crate) fn with_connection(url: &str, connection: Connection) -> Self {
        let database = Database::new(url).unwrap();
        let (queue, admin) = (Queue::lazy(&database), blocking::Queue::lazy(&database));
        let connection = Arc::new(Mutex::new(connection));
        Self { url: url.to_owned(), database, queue, connection, admin }
    }

    pub(crate) fn transaction<T>(&self, end: End, work: impl FnOnce(&mut Session<'_>) -> T) -> T {
        // SeaORM needs a runtime to drop the transaction of a failed test.
        let _inside = RUNTIME.enter();
        client::transaction(&mut self.connection.blocking_lock(), end, work)
    }

    pub(crate) fn enqueue<'a>(&self, order: impl Into<Submit<'a, Order>>) -> JobId {
        self.transaction(End::Commit, |tx| wait(self.queue.enqueue_with(tx, order)).unwrap().id)
    }

    pub(crate) fn job(&self, id: JobId) -> JobInfo {
        self.admin.job(id).unwrap().unwrap()
    }

    /// The first column of each row, over another connection than the client's.
    pub(crate) fn sql(&self, sql: &str) -> Vec<String> {
        query(&mut sql_client(&self.url), sql)
    }

    /// The same for a query in the client's own session.
    pub(crate) fn seen_by_client(&self, sql: &str) -> Vec<String> {
        self.transaction(End::Commit, |tx| execute(tx, &format!("CREATE TABLE seen (value) AS {sql}")));
        self.sql("SELECT value FROM seen; DROP TABLE seen")
    }

    pub(crate) fn count_jobs(&self) -> usize {
        self.sql("SELECT id FROM venturi.jobs").len()
    }

    pub(crate) fn effects(&self) -> Vec<String> {
        self.sql("SELECT what FROM effect ORDER BY nth")
    }

    /// Takes each running job from its worker, and makes it ready.
    pub(crate) fn take_jobs_back(&self) {
        until("no job is claimed", || {
            self.sql("UPDATE venturi.live SET claim_expires_at = now() - interval '1 hour' WHERE state = 2");
            self.admin.recover_stale_after(Duration::ZERO).unwrap();
            self.sql("SELECT id FROM venturi.live WHERE state = 2").is_empty()
        });
        self.admin.run_now_all(JobFilter::new()).unwrap();
    }
}

/// Returns the name of a new database with venturi's schema, the table `effect` and the enum `mood`.
pub(crate) fn fresh_database() -> String {
    let name = fresh_name();
    query(&mut sql_client(&SERVER.url()), &format!("CREATE DATABASE {name} TEMPLATE prepared"));
    name
}

pub(crate) fn fresh_name() -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    format!("test_{}", NEXT.fetch_add(1, Ordering::Relaxed))
}

pub(crate) fn execute(session: &mut Session<'_>, sql: &str) {
    block_on(client::execute(session, sql)).unwrap();
}

pub(crate) fn sql_client(url: &str) -> Client {
    Client::connect(url, NoTls).unwrap()
}

pub(crate) fn query(client: &mut Client, sql: &str) -> Vec<String> {
    let first_column = |message| match message {
        SimpleQueryMessage::Row(row) => Some(row.get(0).unwrap_or_default().to_owned()),
        _ => None,
    };
    client.simple_query(sql).unwrap().into_iter().filter_map(first_column).collect()
}

pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    RUNTIME.block_on(future)
}
