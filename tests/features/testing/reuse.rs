//! Tests that don't pay for a new schema: the plays of a crash test, and the copy of a template.

use std::collections::BTreeSet;

use postgres::{Client, NoTls};
use test_support::cluster::{Cluster, shared_url};
use venturi::blocking::{Handler, Queue, Steps, Worker};
use venturi::testing::CrashTest;
use venturi::{CancellationToken, Context, Limits, r#async};

use super::*;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "charge", lane = "ada")]
struct Charge;

impl Handler<()> for Charge {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        context.step("charge", || Ok(()))?;
        Ok(Outcome::completed())
    }
}

/// One without a crash, and one for each of the four points of a [`Charge`].
const PLAYS: usize = 5;

fn drain(schema: &TestSchema, is_async: bool) -> Result<Drained, venturi::Error> {
    if is_async {
        let worker = r#async::Worker::builder(()).database(schema.database()).register_blocking::<Charge>();
        return futures_lite::future::block_on(worker.build()?.drain());
    }
    Worker::builder(()).database(schema.database()).register::<Charge>().build()?.drain()
}

fn session(schema: &TestSchema) -> Result<Client, TaskError> {
    let mut client = Client::connect(&shared_url()?, NoTls)?;
    client.batch_execute(&format!("SET search_path = {}", schema.name()))?;
    Ok(client)
}

/// Each play must begin like the first, whatever `leave` has done at the end of the one before.
/// Returns how many schemas the plays have had.
fn schemas_of_plays(is_async: bool, mut leave: impl FnMut(&TestSchema) -> Result<(), TaskError>) -> usize {
    let url = shared_url().expect("a server");
    let (mut names, mut oids) = (BTreeSet::new(), BTreeSet::<u32>::new());
    let played = CrashTest::within(&Database::new(&url).expect("a DSN")).run(|schema| {
        names.insert(schema.name().to_owned());
        oids.insert(session(schema)?.query_one("SELECT current_schema()::regnamespace::oid", &[])?.get(0));
        let queue = Queue::connect(&schema.database())?;
        let job = queue.enqueue(Submit::new(Charge).once("order 7", HOUR))?;
        assert_eq!((job.id, job.effect), (JobId::from(1), venturi::Effect::Inserted));
        assert_eq!(drain(schema, is_async)?.count(JournalEvent::Completed), 1);
        assert_eq!(schema.jobs(JobFilter::new())?.len(), 1);
        leave(schema)
    });
    played.expect("each play passes");
    assert_eq!(names.len(), PLAYS, "each play has a name of its own");
    let mut client = Client::connect(&url, NoTls).expect("a connection");
    let left =
        client.query("SELECT FROM pg_namespace WHERE oid = ANY ($1)", &[&Vec::from_iter(&oids)]).expect("an answer");
    assert!(left.is_empty(), "a schema is left behind");
    oids.len()
}

#[test]
fn the_plays_of_a_crash_test_share_one_schema_and_no_rows() {
    for is_async in test_support::front_ends([false, true]) {
        let schemas = schemas_of_plays(is_async, |schema| {
            let queue = Queue::connect(&schema.database())?;
            queue.enqueue(Submit::new(Charge).delay(HOUR))?;
            queue.set_limits("charge", None, Limits::none().in_all(0))?;
            queue.pause_kind("charge")?;
            Ok(())
        });
        assert_eq!(schemas, 1);
    }
}

#[test]
fn each_play_can_create_the_tables_of_the_application_in_that_schema() {
    let tables = "CREATE TYPE mood AS ENUM ('glad');
        CREATE TYPE pair AS (one int, other int);
        CREATE DOMAIN cents AS int;
        CREATE SEQUENCE numbers;
        CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, mood mood, price cents);
        CREATE TABLE \"Line Items\" (id serial, order_id int REFERENCES orders);
        CREATE VIEW glad AS TABLE orders;
        CREATE FUNCTION total(mood) RETURNS int RETURN 1;
        INSERT INTO orders DEFAULT VALUES";
    assert_eq!(schemas_of_plays(false, |schema| Ok(session(schema)?.batch_execute(tables)?)), 1);
}

#[test]
fn a_play_that_changes_our_tables_leaves_the_next_one_a_new_schema() {
    for change in ["CREATE INDEX own ON live (kind)", "DELETE FROM migration"] {
        assert_eq!(schemas_of_plays(false, |schema| Ok(session(schema)?.batch_execute(change)?)), PLAYS, "{change}");
    }
}

#[test]
fn a_worker_that_outlives_its_play_gets_no_job_of_the_next() {
    let stop = CancellationToken::new();
    schemas_of_plays(false, |schema| {
        // As an application's configuration would make it.
        let database = Database::new(&shared_url()?)?.schema(schema.name())?;
        let worker = Worker::builder(()).database(database).register::<Charge>().build()?;
        let stop = stop.clone();
        #[expect(clippy::disallowed_methods, reason = "the scenario forgets this thread")]
        std::thread::spawn(move || worker.run(stop));
        Ok(())
    });
    stop.cancel();
}

#[test]
fn a_session_that_outlives_its_play_reaches_no_table_of_the_next() {
    let mut earlier: Option<(Client, postgres::Statement)> = None;
    let schemas = schemas_of_plays(false, |schema| {
        if let Some((mut client, enqueue)) = earlier.take() {
            client.execute(&enqueue, &[]).expect_err("its schema is gone");
        }
        let mut client = session(schema)?;
        let enqueue = client.prepare("SELECT enqueue('charge')")?;
        client.execute(&enqueue, &[])?;
        earlier = Some((client, enqueue));
        Ok(())
    });
    assert_eq!(schemas, 1);
}

#[test]
fn the_copy_of_a_template_needs_no_migration_and_keeps_its_schema() -> Result<(), TaskError> {
    let server = Cluster::start()?;
    venturi::blocking::migrate(&Database::new(&server.url_of("template1"))?)?;
    let database = Database::new(&server.create_database("copy")?)?;
    let schema = TestSchema::existing(&database)?;
    let queue = Queue::connect(&database)?;
    queue.enqueue(Submit::new(Charge).delay(HOUR))?;
    schema.assert_enqueued(&Expected::<Charge>::new().due_in(HOUR));
    schema.advance(HOUR)?;
    assert_eq!(drain(&schema, true)?.count(JournalEvent::Completed), 1);
    drop(schema);
    assert_eq!(queue.jobs(JobFilter::new())?.jobs.len(), 1);
    Ok(())
}

#[test]
fn a_schema_that_does_not_exist_is_refused_with_what_to_do() -> Result<(), TaskError> {
    let database = Database::new(&shared_url()?)?.schema("never_migrated")?;
    let error = TestSchema::existing(&database).expect_err("it has no tables");
    assert!(error.kind() == ErrorKind::SchemaMissing && error.to_string().contains("migrate"), "{error}");
    Ok(())
}
