//! The database loses what a worker has declared, and the worker's connections stay open.

use serde::{Deserialize, Serialize};
use test_support::front_ends;
use test_support::wait::until;
use venturi::schedule::Schedule;
use venturi::{DeadJob, Task, TaskError, r#async, blocking};

use crate::features::site::{self, Running, work};
use crate::harness::spare::SpareSchema;

type Site = site::Site<()>;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "paced", rate_in_all = "1/h")]
struct Paced;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "booking", lane = "acme".to_owned(), ordered)]
struct Booking;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "order", on_dead = Refund)]
struct Order;

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "refund")]
struct Refund(DeadJob<Order>);

#[derive(Serialize, Deserialize, Task)]
#[task(kind = "send_email", formerly = ["mail"])]
struct SendEmail;

#[derive(Clone, Copy, Debug)]
enum Loss {
    /// `DROP SCHEMA` and `migrate`.
    Schema,
    AllTables,
    Table(&'static str),
    /// A restore, or a failover behind a pooler, brings back the time before the worker's start.
    Commits,
    /// The worker was frozen until its row had expired. Another one without limits has removed it.
    Expired,
    /// An operator has deleted the worker's row, and then one without limits has started.
    Row,
}

const OF_EVERYTHING: [Loss; 5] = [Loss::Schema, Loss::AllTables, Loss::Commits, Loss::Expired, Loss::Row];

/// A worker of the same kinds, whose code has no rules for them.
const LAX_WORKER: &str = "
    INSERT INTO worker (name, version, kinds, expires_at)
    SELECT 'lax', '1', array_agg(kind), now() + interval '1 hour' FROM declaration;
    INSERT INTO declaration (kind, worker, names)
    SELECT kind, 'lax', ARRAY[kind] FROM declaration WHERE names[1] = kind";

fn lose(site: &Site, loss: Loss) {
    match loss {
        Loss::Schema => {
            site.sql("DROP SCHEMA {schema} CASCADE");
            blocking::migrate(&site.schema.database()).unwrap();
        }
        Loss::AllTables => {
            let tables: String = site.value(
                "SELECT string_agg(quote_ident(tablename), ', ') FROM pg_tables
                 WHERE schemaname = '{schema}' AND tablename <> 'migration'",
            );
            // The worker's statements lock the tables in other orders, so this must not wait.
            let truncate = format!("BEGIN; LOCK {tables} NOWAIT; TRUNCATE {tables}; COMMIT");
            until("the tables are truncated", || site.client().batch_execute(&truncate).is_ok());
        }
        Loss::Table(table) => site.sql(&format!("TRUNCATE {table}")),
        Loss::Commits => site.sql(
            "DELETE FROM worker; DELETE FROM declaration; DELETE FROM limits; DELETE FROM policy;
             DELETE FROM kind_state; DELETE FROM schedule",
        ),
        Loss::Expired => site.sql(&format!(
            "UPDATE worker SET expires_at = now(), remove_at = now();
             {LAX_WORKER};
             SELECT expire_workers(false)"
        )),
        Loss::Row => site.sql(&format!(
            "DELETE FROM worker;
             {LAX_WORKER};
             SELECT apply_declarations(ARRAY(SELECT kind FROM declaration))"
        )),
    }
}

/// For each loss: starts a worker whose jobs of the task `T` all die, and then calls `test`.
fn after<T: Task + Sync>(task: fn() -> T, losses: impl IntoIterator<Item = Loss>, test: impl Fn(&Site, Loss)) {
    for loss in losses {
        for is_async in front_ends([false, true]) {
            let schema = SpareSchema::fresh();
            let site = Site::at(&schema.database(), schema, is_async, ());
            let _worker = start(&site, task());
            until("the schedule is stored", || site.value("SELECT count(*) = 1 FROM schedule"));
            lose(&site, loss);
            test(&site, loss);
        }
    }
}

fn start<T: Task + Sync>(site: &Site, task: T) -> Running {
    let (is_async, database) = (site.is_async(), site.schema.database());
    let yearly = Schedule::cron("yearly", "@yearly").unwrap().of(task);
    let dies = || Err::<(), _>(TaskError::permanent("refused"));
    Running::start(move |stop| {
        work!(
            is_async,
            Some(stop),
            threads: blocking::Worker::recommended(())
                .database(database)
                .schedule(yearly)
                .register_fn(move |_: T| dies()),
            futures: r#async::Worker::recommended(())
                .database(database)
                .schedule(yearly)
                .register_fn(async move |_: T| dies()),
        );
    })
}

/// Waits for the first end. Without limits, one claim would have taken all jobs.
fn runs_at_first_end(site: &Site) -> i64 {
    until("a job has ended", || site.value("SELECT count(*) > 0 FROM finished"));
    site.value("SELECT sum(run_count)::int8 FROM jobs")
}

#[test]
fn a_rate_holds_after_the_database_has_lost_it() {
    let tables = ["limits", "kind_state"].map(Loss::Table);
    after(
        || Paced,
        OF_EVERYTHING.into_iter().chain(tables),
        |site, loss| {
            site.queue.enqueue_many((0..200).map(|_| Paced)).unwrap();
            assert_eq!(runs_at_first_end(site), 1, "{loss:?}");
        },
    );
}

#[test]
fn an_order_holds_for_announced_jobs_after_the_database_has_lost_it() {
    after(
        || Booking,
        OF_EVERYTHING,
        |site, loss| {
            site.queue.enqueue_many([Booking, Booking, Booking]).unwrap();
            assert_eq!(runs_at_first_end(site), 1, "{loss:?}");
        },
    );
}

#[test]
fn a_job_has_its_follow_up_after_the_database_has_lost_the_policy() {
    after(
        || Order,
        OF_EVERYTHING.into_iter().chain([Loss::Table("policy")]),
        |site, loss| {
            site.queue.enqueue(Order).unwrap();
            assert_eq!(runs_at_first_end(site), 1);
            assert_eq!(site.value::<i64>("SELECT count(*) FROM live WHERE kind = 'refund'"), 1, "{loss:?}");
        },
    );
}

#[test]
fn the_limits_of_a_former_name_hold_after_the_database_has_lost_the_names() {
    after(
        || SendEmail,
        [Loss::Schema, Loss::AllTables, Loss::Commits, Loss::Table("kind_state")],
        |site, loss| {
            site.queue.set_limits("mail", None, venturi::Limits::none().in_all(1)).unwrap();
            site.queue.enqueue_many((0..20).map(|_| SendEmail)).unwrap();
            until("all have ended", || site.value("SELECT count(*) = 20 FROM finished"));
            let overlaps = "SELECT count(*) FROM finished one JOIN finished other
                ON one.id < other.id AND one.claimed_at < other.finished_at
                AND other.claimed_at < one.finished_at";
            assert_eq!(site.value::<i64>(overlaps), 0, "{loss:?}");
        },
    );
}

#[test]
fn the_schedules_come_back_after_the_database_has_lost_them() {
    after(
        || Paced,
        [Loss::Schema, Loss::AllTables, Loss::Commits],
        |site, _| {
            site.queue.enqueue(Paced).unwrap();
            until("the schedule is back", || site.value("SELECT count(*) = 1 FROM schedule"));
        },
    );
}
