//! Tasks that are dropped if an equal job is pending.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "a test fails by panicking")]

use std::collections::BTreeSet;
use std::time::Duration;

use futures_lite::future::block_on;
use postgres::{Client, NoTls};
use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::blocking::{Handler, Queue, Steps, Worker};
use venturi::enqueue::{Effect, OnDuplicate, Prepared, RawJob};
use venturi::{Context, ErrorKind, JobId, JobStatus, Outcome, Priority, Submit, Task, TaskError, r#async};

use crate::harness::spare::SpareSchema;

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refresh", coalesce, backoff = "1h", carry = Option<u8>)]
struct Refresh {
    what: String,
    page: usize,
}

fn refresh(what: &str) -> Submit<'static, Refresh> {
    Submit::new(Refresh { what: what.to_owned(), page: 1 })
}

impl Handler<Queue> for Refresh {
    fn handle(&self, context: &mut Context<Option<u8>>, queue: &Queue) -> Result<Outcome, TaskError> {
        match &*self.what {
            "fails" => {}
            "steps" => context.step("first", || Ok(()))?,
            "sleeps" => context.sleep("first", HOUR)?,
            "carries" => *context.carry_mut() = Some(1),
            "dies" => return Err(TaskError::permanent("it dies")),
            "parent" => drop(context.children("twins", [refresh("child"), refresh("child")])?),
            "runs" => return Err(TaskError::permanent(queue.enqueue(self)?.effect.as_str())),
            _ => return Ok(Outcome::completed()),
        }
        Err(TaskError::retryable("it fails"))
    }
}

fn start() -> (SpareSchema, Queue) {
    let schema = SpareSchema::new();
    let queue = Queue::connect(&schema.database()).unwrap();
    (schema, queue)
}

fn connect() -> Client {
    Client::connect(&cluster::shared_url().unwrap(), NoTls).unwrap()
}

fn worker(schema: &SpareSchema, queue: &Queue) -> Worker<Queue> {
    Worker::builder(queue.clone()).database(schema.database()).register::<Refresh>().build().unwrap()
}

fn raw(payload: &str) -> RawJob {
    RawJob::new("refresh", payload).unwrap().on_duplicate(OnDuplicate::Coalesce)
}

#[test]
fn each_way_to_enqueue_finds_the_equal_job() {
    let ((schema, queue), mut client) = (start(), connect());
    let job = queue.enqueue(refresh("feed")).unwrap().id;
    let reordered = r#"{ "page": 1, "what": "feed" }"#;
    let mut answers = vec![
        queue.enqueue(refresh("feed")).unwrap(),
        block_on(r#async::Queue::lazy(&schema.database()).enqueue(refresh("feed"))).unwrap(),
        queue.enqueue_with(&mut client, refresh("feed")).unwrap(),
        queue.enqueue_raw(raw(reordered)).unwrap(),
        queue.enqueue_raw_with(&mut client, raw(reordered)).unwrap(),
        queue.enqueue(refresh("feed").once("call", HOUR)).unwrap(),
    ];
    answers.extend(queue.enqueue_many([refresh("feed"), refresh("feed")]).unwrap());
    answers.extend(queue.enqueue_many_with(&mut client, [refresh("feed"), refresh("feed")]).unwrap());
    assert!(answers.iter().all(|it| (it.id, it.effect) == (job, Effect::Kept)), "{answers:?}");

    let sql = format!("SELECT {}.enqueue('refresh', $1::text::json, on_duplicate => 'coalesce')", schema.name());
    let prepared = refresh("feed").prepare().unwrap().argument().unwrap();
    for (sql, argument) in [(sql, reordered), (Prepared::statement(&schema.database()), &prepared)] {
        assert_eq!(client.query_one(&sql, &[&argument]).unwrap().get::<_, i64>(0), job.get());
    }
}

#[test]
fn equal_jobs_have_the_same_payload_lane_and_delay() {
    let (_schema, queue) = start();
    let large = "x".repeat(5_000);
    let tasks = || {
        [
            refresh("a"),
            refresh("b"),
            refresh("\0"),
            refresh(&large),
            refresh(&format!("{large}y")),
            refresh("a").lane("one"),
            refresh("a").lane("two"),
            refresh("a").delay(HOUR),
            refresh("a").delay(2 * HOUR),
            refresh("a").due_at(std::time::UNIX_EPOCH + 1_000_000 * HOUR),
            refresh("a").dedup_key("its own"),
        ]
    };
    let [first, second] = [tasks(), tasks()].map(|all| all.map(|task| queue.enqueue(task).unwrap().id));
    assert_eq!((BTreeSet::from(first).len(), first), (first.len(), second));
    assert_eq!(queue.enqueue(refresh("a").due_at(std::time::UNIX_EPOCH)).unwrap().id, first[0]);
}

#[test]
fn a_postponed_job_takes_no_task_that_is_due_sooner() {
    let (_schema, queue) = start();
    for task in [|| refresh("a"), || refresh("a").delay(HOUR)] {
        let postponed = queue.enqueue(task()).unwrap().id;
        queue.postpone(postponed, 2 * HOUR).unwrap();
        let [second, third] = [task(), task()].map(|task| queue.enqueue(task).unwrap());
        assert_eq!((second.effect, third.effect, third.id), (Effect::Inserted, Effect::Kept, second.id));
    }
}

#[test]
fn the_job_gets_the_higher_priority_and_the_later_deadline() {
    let (schema, queue) = start();
    let job = queue.enqueue(refresh("a").lane("l").start_within(HOUR)).unwrap().id;
    for priority in [Priority::High, Priority::Low] {
        assert_eq!(queue.enqueue(refresh("a").lane("l").priority(priority)).unwrap().id, job);
        assert_eq!(queue.job(job).unwrap().unwrap().priority, Priority::High);
    }
    schema.advance(2 * HOUR).unwrap();
    worker(&schema, &queue).drain().unwrap();
    assert_eq!(queue.job(job).unwrap().unwrap().status, JobStatus::Completed);
}

#[test]
fn a_call_stores_a_second_job_instead_of_waiting_and_the_first_waits_for_the_commit() {
    let ((schema, queue), mut client, mut other) = (start(), connect(), connect());
    let first = queue.enqueue(refresh("a")).unwrap().id;
    let mut transaction = client.transaction().unwrap();
    assert_eq!(queue.enqueue_with(&mut transaction, refresh("a")).unwrap().id, first);
    let second = queue.enqueue_with(&mut other, refresh("a")).unwrap().id;
    let status = |job: JobId| queue.job(job).unwrap().unwrap().status;

    worker(&schema, &queue).run_next().unwrap();
    assert_eq!([first, second].map(status), [JobStatus::Pending, JobStatus::Completed]);
    transaction.commit().unwrap();
    worker(&schema, &queue).drain().unwrap();
    assert_eq!(status(first), JobStatus::Completed);
}

#[test]
fn only_a_job_that_will_do_all_its_work_stands_for_a_task() {
    let (schema, queue) = start();
    let ways = ["fails", "steps", "carries", "dies", "completes", "cancelled", "parent"];
    let jobs = ways.map(|it| queue.enqueue(refresh(it)).unwrap().id);
    queue.cancel(jobs[5]).unwrap();
    worker(&schema, &queue).drain().unwrap();
    assert_eq!(queue.job(jobs[6]).unwrap().unwrap().children, 2);
    let dropped = ways.into_iter().filter(|it| queue.enqueue(refresh(it)).unwrap().effect == Effect::Kept);
    assert_eq!(Vec::from_iter(dropped), ["fails"]);

    let job = queue.enqueue(refresh("runs").priority(Priority::High)).unwrap().id;
    worker(&schema, &queue).run_next().unwrap();
    assert_eq!(queue.job(job).unwrap().unwrap().note.as_deref(), Some("inserted"));
}

#[test]
fn a_job_whose_payload_was_changed_is_no_longer_equal() {
    let ((schema, queue), mut client) = (start(), connect());
    queue.enqueue(refresh("a")).unwrap();
    client.batch_execute(&format!("UPDATE {}.live SET payload = '7'", schema.name())).unwrap();
    assert_eq!(queue.enqueue(refresh("a")).unwrap().effect, Effect::Inserted);
}

#[test]
fn a_transaction_with_an_old_snapshot_stores_its_own_job() {
    let ((schema, queue), mut client) = (start(), connect());
    for level in ["REPEATABLE READ", "SERIALIZABLE"] {
        queue.enqueue(refresh("a")).unwrap();
        client.batch_execute(&format!("BEGIN ISOLATION LEVEL {level}; SELECT 1")).unwrap();
        worker(&schema, &queue).drain().unwrap();
        assert_eq!(queue.enqueue_with(&mut client, refresh("a")).unwrap().effect, Effect::Inserted);
        client.batch_execute("COMMIT").unwrap();
    }
}

#[test]
fn a_transaction_takes_any_number_of_tasks_with_few_locks() {
    let ((_schema, queue), mut client) = (start(), connect());
    let pages = test_support::size(1_500, 50_000);
    let tasks = (0..2 * pages).map(|nth| Refresh { what: String::new(), page: nth % pages });
    let mut transaction = client.transaction().unwrap();
    let jobs = queue.enqueue_many_with(&mut transaction, tasks).unwrap();
    assert_eq!(BTreeSet::from_iter(jobs.iter().map(|it| it.id)).len(), pages);
    let locks = transaction.query_one("SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid()", &[]).unwrap();
    assert!(locks.get::<_, i64>(0) < 400);
    transaction.commit().unwrap();
}

#[test]
fn a_raw_job_or_a_call_from_sql_with_two_keys_is_refused() {
    let (schema, queue) = start();
    assert_eq!(queue.enqueue_raw(raw("1").dedup_key("k").unwrap()).unwrap_err().kind(), ErrorKind::Config);
    let sql = format!("SELECT {}.enqueue('a', dedup_key => 'k', on_duplicate => 'coalesce')", schema.name());
    let error = connect().batch_execute(&sql).unwrap_err();
    assert!(error.as_db_error().unwrap().message().contains("leave out dedup_key"), "{error:?}");
}

#[test]
fn a_call_reads_few_of_the_equal_jobs_that_have_ended_during_a_dump() {
    test_support::not_on_citus!("it reads the counters of an index, which is on the node");
    let ((schema, queue), mut client) = (start(), connect());
    // An open transaction keeps its own deleted rows, as a dump keeps those of all.
    let mut transaction = client.transaction().unwrap();
    queue.enqueue_with(&mut transaction, refresh("a")).unwrap();
    let ended = format!(
        "SET LOCAL search_path = {};
         INSERT INTO live (kind, dedup_key, payload, created_at)
         SELECT kind, dedup_key, payload, now() + nth * interval '1 hour' FROM live, generate_series(-2000, 20) nth;
         DELETE FROM live",
        schema.name()
    );
    transaction.batch_execute(&ended).unwrap();
    // The first call meets them all, and marks the key for the others.
    let first = queue.enqueue_with(&mut transaction, refresh("a")).unwrap().effect;
    let read = "SELECT pg_stat_get_xact_tuples_returned('live_dedup'::regclass)";
    let before: i64 = transaction.query_one(read, &[]).unwrap().get(0);
    let effects = [(); 2].map(|()| queue.enqueue_with(&mut transaction, refresh("a")).unwrap().effect);
    assert_eq!((first, effects), (Effect::Inserted, [Effect::Kept; 2]));
    let entries = transaction.query_one(read, &[]).unwrap().get::<_, i64>(0) - before;
    assert!((1..200).contains(&entries), "{entries}");
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "switch", coalesce, lane = "lamp", ordered)]
struct Switch(bool);

#[test]
fn in_an_ordered_lane_only_the_last_job_takes_a_task() {
    let (schema, queue) = start();
    let worker = Worker::builder(()).database(schema.database()).register_fn(|_: Switch| ());
    worker.build().unwrap().drain().unwrap();
    for delay in [Duration::ZERO, HOUR] {
        let switch = |is_on| queue.enqueue(Submit::new(Switch(is_on)).delay(delay)).unwrap().effect;
        assert_eq!([true, true, false, true, true].map(switch), {
            use Effect::{Inserted, Kept};
            [Inserted, Kept, Inserted, Inserted, Kept]
        });
    }
    let unordered = |what| queue.enqueue(refresh(what).lane("lamp")).unwrap().effect;
    assert_eq!(["on", "off", "on"].map(unordered)[2], Effect::Kept);
}

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "crawl", coalesce, backoff = "1h", carry = u32)]
struct Crawl {
    /// What it adds to its carry before a checkpoint, and after that.
    pages: Option<(u32, u32)>,
}

#[test]
fn a_job_that_has_failed_with_its_default_carry_takes_tasks() {
    fn crawl(task: Crawl, context: &mut Context<u32>) -> Result<(), TaskError> {
        if let Some((stored, last)) = task.pages {
            *context.carry_mut() = stored;
            context.checkpoint().wait()?;
            *context.carry_mut() = last;
        }
        Err(format!("page {} is down", context.carry()).into())
    }
    let (schema, queue) = start();
    let [untouched, reset] = [None, Some((1, 0))].map(|pages| queue.enqueue(Crawl { pages }).unwrap().id);
    Worker::builder(()).database(schema.database()).register_fn(crawl).build().unwrap().drain().unwrap();
    assert_eq!(queue.enqueue(Crawl { pages: None }).unwrap().id, untouched);
    assert_eq!(queue.job(reset).unwrap().unwrap().carry::<u32>().unwrap(), Some(0), "it replaces the checkpoint");
}

#[test]
fn a_workflow_that_has_begun_to_wait_takes_no_task() {
    let (schema, queue) = start();
    for key in [None, Some("feed")] {
        let task = || key.into_iter().fold(refresh("sleeps"), Submit::dedup_key);
        let first = queue.enqueue(task()).unwrap().id;
        worker(&schema, &queue).drain().unwrap();
        assert_ne!(queue.enqueue(task()).unwrap().id, first, "its sleep would end too early for this task");
    }
}

#[test]
fn the_tasks_of_one_transaction_share_one_write_of_the_deadline() {
    let ((schema, queue), mut client) = (start(), connect());
    let task = || refresh("feed").start_within(HOUR);
    queue.enqueue(task()).unwrap();
    let mut transaction = client.transaction().unwrap();
    let deadline = format!("SELECT extract(epoch FROM start_by)::float8 FROM {}.live", schema.name());
    let mut deadlines: Vec<f64> = Vec::from_iter((0..50).map(|_| {
        queue.enqueue_with(&mut transaction, task()).unwrap();
        transaction.query_one(&deadline, &[]).unwrap().get(0)
    }));
    deadlines.dedup();
    assert!(deadlines.windows(2).all(|pair| pair[1] - pair[0] > 0.99), "{deadlines:?}");
}
