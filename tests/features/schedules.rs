//! Uses schedules like an application, on both front-ends.
#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use crate::harness::spare::SpareSchema;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use test_support::cluster;
use venturi::testing::TestSchema;
use venturi::{
    CancellationToken, Context, ErrorKind, JobId, JournalEvent, Missed, Outcome, Overlap, Priority, Schedule,
    ScheduleChange, ScheduleInfo, Task, TaskError,
};

const DAY: Duration = Duration::from_secs(86_400);
const TIMEOUT: Duration = Duration::from_secs(120);

const COMMIT_WHEN_AWAITED: &str = "DO $$ BEGIN
    WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))) LOOP
      PERFORM pg_sleep(0.01);
    END LOOP; END $$; COMMIT";

/// Its first run fails.
#[derive(Serialize, Deserialize)]
struct Report;

impl Task for Report {
    const KIND: &'static str = "report";
    type Carry = ();
}

/// Which job has run, and for which time.
type Ran = (JobId, SystemTime);

fn run(context: &Context<()>, ran: &Sender<Ran>) -> Result<Outcome, TaskError> {
    // The test may have seen enough.
    let _ = ran.send((context.job_id(), context.scheduled_for()));
    if context.run_count() == 1 { Err("the first run fails".into()) } else { Ok(Outcome::completed()) }
}

impl venturi::blocking::Handler<Sender<Ran>> for Report {
    fn handle(&self, context: &mut Context<()>, ran: &Sender<Ran>) -> Result<Outcome, TaskError> {
        run(context, ran)
    }
}

impl venturi::r#async::Handler<Sender<Ran>> for Report {
    async fn handle(&self, context: &mut Context<()>, ran: &Sender<Ran>) -> Result<Outcome, TaskError> {
        run(context, ran)
    }
}

/// Stops the workers when a test ends, also by a panic. Otherwise their scope would wait for them forever.
struct StopAtEnd(CancellationToken);

impl Drop for StopAtEnd {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

fn problems(sender: Sender<String>) -> impl venturi::Observer {
    move |observed: &venturi::Observed<'_>| {
        if let venturi::Event::ScheduleProblem { problem, .. } = &observed.event {
            sender.send(problem.clone()).expect("the test listens");
        }
    }
}

fn schema() -> SpareSchema {
    SpareSchema::new()
}

fn each_second() -> Schedule {
    Schedule::every("ticks", Duration::from_secs(1)).expect("an interval").missed(Missed::Each(100)).of(Report)
}

fn nightly() -> Schedule {
    let nightly = Schedule::cron("nightly", "30 2 * * *").and_then(|it| it.zone("Europe/Berlin"));
    nightly.expect("an expression").of(Report)
}

/// Runs until each of this many jobs has run twice, and returns the time of each.
fn times(ran: &Receiver<Ran>, jobs: usize) -> BTreeSet<SystemTime> {
    let mut seen: BTreeMap<JobId, (SystemTime, u32)> = BTreeMap::new();
    while seen.values().filter(|(_, runs)| *runs == 2).count() < jobs {
        let (job, at) = ran.recv_timeout(TIMEOUT).expect("a run in time");
        let (first, runs) = seen.entry(job).or_insert((at, 0));
        assert_eq!(*first, at, "each run has the time of the job");
        *runs += 1;
    }
    let times: BTreeSet<SystemTime> = seen.values().map(|(at, _)| *at).collect();
    assert_eq!(times.len(), seen.len(), "each time has one job");
    times
}

fn only(schedules: Vec<ScheduleInfo>) -> ScheduleInfo {
    <[_; 1]>::try_from(schedules).expect("one schedule").into_iter().next().expect("one")
}

/// Runs this in a new session, and returns the session.
fn sql(schema: &TestSchema, sql: &str) -> postgres::Client {
    let url = cluster::shared_url().expect("a server");
    let mut client = postgres::Client::connect(&url, postgres::NoTls).expect("a session");
    client.batch_execute(&format!("SET search_path = {:?}; {sql}", schema.name())).expect("valid SQL");
    client
}

macro_rules! front {
    ($front:ident, $wait:path) => {
        mod $front {
            use venturi::$front::{Queue, Worker};

            use super::*;

            fn worker(schema: &TestSchema, ran: Sender<Ran>, schedule: Schedule) -> Worker<Sender<Ran>> {
                let worker = Worker::builder(ran).database(schema.database()).register::<Report>().schedule(schedule);
                // So it learns of changes only by notifications.
                worker.poll_max(DAY).build().expect("a worker")
            }

            #[test]
            fn workers_store_one_job_for_each_time_and_each_run_knows_that_time() {
                let schema = schema();
                let (sender, ran) = channel();
                let stop = CancellationToken::new();
                let times = thread::scope(|scope| {
                    let _stop = StopAtEnd(stop.clone());
                    for _ in 0..3 {
                        let (worker, stop) = (worker(&schema, sender.clone(), each_second()), stop.clone());
                        scope.spawn(move || $wait(worker.run(stop)).expect("a report"));
                    }
                    times(&ran, 3)
                });
                // A slow worker may not have started its job yet.
                let jobs = schema.jobs(venturi::JobFilter::new()).expect("jobs");
                let stored = BTreeSet::from_iter(jobs.iter().map(|job| job.created_at));
                assert!(stored.len() == jobs.len() && times.is_subset(&stored), "{times:?} of {stored:?}");
                for pair in Vec::from_iter(stored).windows(2) {
                    assert_eq!(pair[1].duration_since(pair[0]).expect("in order"), Duration::from_secs(1));
                }
            }

            /// Runs a worker until a job has run.
            fn await_job(schema: &TestSchema) {
                let ((sender, ran), stop) = (channel(), CancellationToken::new());
                thread::scope(|scope| {
                    let _stop = StopAtEnd(stop.clone());
                    let worker = worker(schema, sender, nightly());
                    scope.spawn(move || $wait(worker.run(stop)).expect("a report"));
                    ran.recv_timeout(TIMEOUT).expect("a run in time");
                });
            }

            #[test]
            fn a_repaired_schedule_goes_on() {
                let schema = schema();
                sql(&schema, "INSERT INTO schedule (name, kind, times, missed) VALUES ('s', 'report', 'every 1s', 'skipp')");
                $wait(worker(&schema, channel().0, nightly()).drain()).expect("it has stopped the schedule");
                sql(&schema, "UPDATE schedule SET missed = 'skip' WHERE problem IS NOT NULL");
                await_job(&schema);
            }

            #[test]
            fn a_row_whose_job_is_rejected_shows_its_problem_until_it_is_repaired() {
                let schema = schema();
                sql(&schema, "INSERT INTO schedule (name, kind, times, lane) VALUES ('s', 'report', 'every 24h', repeat('x', 1001))");
                sql(&schema, "UPDATE schedule SET next_at = now() - interval '1 h'");
                $wait(worker(&schema, channel().0, nightly()).drain()).expect("it has tried the schedule");
                let queue = Queue::lazy(&schema.database());
                let info = || $wait(queue.schedules()).expect("a list").remove(1);
                let ScheduleInfo { problem, next_at, .. } = info();
                assert!(problem.as_ref().is_some_and(|it| it.contains("1001 bytes")) && next_at.is_none(), "{problem:?}");
                let findings = format!("{:?}", $wait(queue.doctor()).expect("findings"));
                assert!(findings.contains("1001 bytes"), "{findings}");
                sql(&schema, "UPDATE schedule SET lane = 'x' WHERE name = 's'");
                let ScheduleInfo { problem, next_at, .. } = info();
                assert!(problem.is_none() && next_at.is_some_and(|at| at.elapsed().is_ok()), "no time is lost: {next_at:?}");
                await_job(&schema);
            }

            #[test]
            fn a_change_replaces_only_the_parts_that_it_has() {
                let (schema, to) = (schema(), ScheduleChange::new);
                let queue = Queue::lazy(&schema.database());
                let change = |change| $wait(queue.change_schedule("s", &change)).map_err(|it| it.to_string());
                let stored = || {
                    let row = "SELECT concat_ws(' ', times, zone, missed, overlap, payload, priority, lane, dedup_key, start_within)
                               FROM schedule";
                    sql(&schema, "").query_one(row, &[]).expect("a row").get::<_, String>(0)
                };
                assert!(change(to().cron("@daily")).is_err_and(|it| it.contains("no schedule \"s\"")));
                for (given, row) in [
                    (to().kind("report").every(DAY).lane("x"), "every 24h UTC once t null 1 x"),
                    (to().cron("TZ=Asia/Tokyo @daily").dedup_key("k"), "@daily Asia/Tokyo once t null 1 x k"),
                    (to().cron("@hourly").start_within(DAY), "@hourly Asia/Tokyo once t null 1 x k 86400"),
                    (to().zone("UTC").missed(Missed::Skip).lane(None), "@hourly UTC skip t null 1 k 86400"),
                    (to().overlap(Overlap::Skip).payload("7").dedup_key(None), "@hourly UTC skip f 7 1 86400"),
                    (to().priority(Priority::Low).start_within(None), "@hourly UTC skip f 7 2"),
                ] {
                    assert_eq!((change(given), &*stored()), (Ok(()), row));
                }
                for (given, cause) in [
                    (to().kind("other"), "another kind"),
                    (to().kind("other").every(DAY), "another kind"),
                    (to().zone("Mars/Base"), "no time zone"),
                    (to().payload("{"), "not JSON"),
                    (to().lane(""), "lane"),
                ] {
                    assert!(change(given).is_err_and(|it| it.contains(cause)), "{cause}");
                }
                assert_eq!(stored(), "@hourly UTC skip f 7 2");
            }

            #[test]
            fn a_change_keeps_a_schedule_that_is_stored_at_the_same_time() {
                let schema = schema();
                let queue = Queue::lazy(&schema.database());
                let insert = "INSERT INTO schedule (name, kind, times, lane) VALUES ('s', 'report', '@daily', 'x')";
                let mut other = sql(&schema, &format!("BEGIN; {insert}"));
                thread::scope(|scope| {
                    scope.spawn(move || other.batch_execute(COMMIT_WHEN_AWAITED).expect("it ends"));
                    $wait(queue.change_schedule("s", &ScheduleChange::new().kind("report").every(DAY))).expect("changed");
                });
                let info = only($wait(queue.schedules()).expect("a list"));
                assert_eq!((&*info.times, info.lane.as_deref()), ("every 24h", Some("x")));
            }

            #[test]
            fn a_change_for_a_new_schedule_replaces_none() {
                let schema = schema();
                let queue = Queue::lazy(&schema.database());
                let change = |name, change| $wait(queue.change_schedule(name, &change)).map_err(|it| it.to_string());
                let new = ScheduleChange::new().only_new().kind("report");
                assert!(change("s", new.clone()).is_err_and(|it| it.contains("a kind and times")));
                let new = new.cron("TZ=Asia/Tokyo 5/15 * * * *").missed(Missed::Skip).overlap(Overlap::Skip).payload("7");
                let new = new.priority(Priority::Low).lane("y").dedup_key("k").start_within(DAY);
                let mut other = sql(&schema, "BEGIN; INSERT INTO schedule (name, kind, times) VALUES ('s', 'report', '@daily')");
                thread::scope(|scope| {
                    scope.spawn(move || other.batch_execute(COMMIT_WHEN_AWAITED).expect("it ends"));
                    assert!(change("s", new.clone()).is_err_and(|it| it.contains("exists already")));
                });
                change("t", new).expect("an unused name");
                let rows = "SELECT string_agg(concat_ws(' ', times, zone, missed, overlap, payload, priority, lane, dedup_key,
                              start_within), ', ' ORDER BY name) FROM schedule";
                let rows: String = sql(&schema, "").query_one(rows, &[]).expect("a row").get(0);
                assert_eq!(rows, "@daily UTC once t null 1, 5-59/15 * * * * Asia/Tokyo skip f 7 2 y k 86400");
            }

            #[test]
            fn a_change_knows_the_zone_in_a_stored_expression() {
                let (schema, to) = (schema(), ScheduleChange::new);
                let queue = Queue::lazy(&schema.database());
                for (change, expected) in
                    [(to().cron("@hourly"), ("@hourly", "Asia/Tokyo")), (to().zone("Europe/Paris"), ("@daily", "Europe/Paris"))]
                {
                    sql(&schema, "DELETE FROM schedule; INSERT INTO schedule (name, kind, times) VALUES ('s', 'report', 'TZ=Asia/Tokyo @daily')");
                    $wait(queue.change_schedule("s", &change)).expect("changed");
                    let info = only($wait(queue.schedules()).expect("a list"));
                    assert_eq!((&*info.times, &*info.zone), expected);
                }
            }

            #[test]
            fn a_short_form_that_is_stored_again_keeps_its_times() {
                let schema = schema();
                let queue = Queue::lazy(&schema.database());
                for times in ["every 1d ", " every 5m", "5/15 * * * *", "CRON_TZ=Asia/Tokyo @daily"] {
                    sql(&schema, &format!("DELETE FROM schedule; INSERT INTO schedule (name, kind, times) VALUES ('s', 'report', '{times}')"));
                    sql(&schema, "UPDATE schedule SET next_at = 'epoch'");
                    let same = Schedule::cron("s", times).expect("an expression").missed(Missed::Skip).of(Report);
                    $wait(queue.set_schedule(&same)).expect("stored");
                    $wait(queue.change_schedule("s", &ScheduleChange::new().cron(times))).expect("changed");
                    let info = only($wait(queue.schedules()).expect("a list"));
                    assert_eq!((info.missed, info.next_at), (Missed::Skip, Some(SystemTime::UNIX_EPOCH)), "{times}");
                }
            }

            #[test]
            fn locked_schedules_hide_no_other() {
                let schema = schema();
                sql(
                    &schema,
                    "INSERT INTO schedule (name, kind, times) SELECT n, 'a', '@daily' FROM generate_series(1, 10000) n; \
                     INSERT INTO schedule (name, kind, times) VALUES ('s', 'report', 'every 1s'); \
                     UPDATE schedule SET next_at = now() WHERE name = 's'",
                );
                let _holder = sql(&schema, "BEGIN; UPDATE schedule SET payload = '1' WHERE kind = 'a'");
                await_job(&schema);
            }

            #[test]
            fn a_stored_misleading_expression_is_reported_once_in_the_log_and_by_the_doctor() {
                let schema = schema();
                let (sender, said) = channel();
                sql(&schema, "INSERT INTO schedule (name, kind, times) VALUES ('s', 'report', '*/90 * * * *')");
                let worker = Worker::builder(channel::<Ran>().0).database(schema.database()).register::<Report>();
                let worker = worker.observer(problems(sender)).build().expect("a worker");
                $wait(worker.drain()).expect("a report");
                assert_eq!(said.try_iter().filter(|it| it.contains("\"*/90\" is read as \"0\"")).count(), 1);
                let queue = $wait(Queue::connect(&schema.database())).expect("a queue");
                let findings = $wait(queue.doctor()).expect("findings");
                assert!(findings.iter().any(|it| it.code == "schedule_misleading"), "{findings:?}");
            }

            #[test]
            fn a_running_worker_follows_a_change_without_a_restart() {
                let schema = schema();
                let (sender, ran) = channel();
                let queue = $wait(Queue::connect(&schema.database())).expect("a queue");
                $wait(worker(&schema, sender.clone(), nightly()).drain()).expect("it has declared the schedule");
                let stop = CancellationToken::new();
                thread::scope(|scope| {
                    let _stop = StopAtEnd(stop.clone());
                    let (worker, stop_it) = (worker(&schema, sender.clone(), nightly()), stop.clone());
                    scope.spawn(move || $wait(worker.run(stop_it)).expect("a report"));
                    $wait(queue.enqueue(Report)).expect("stored");
                    ran.recv_timeout(TIMEOUT).expect("the worker runs");
                    let often = Schedule::cron("nightly", "* * * * * *").expect("an expression").of(Report);
                    $wait(queue.set_schedule(&often)).expect("stored");
                    times(&ran, 2);
                });
            }

            #[test]
            fn the_test_kit_brings_a_schedule_to_its_next_time() {
                let schema = schema();
                let (sender, ran) = channel();
                let drain = || $wait(worker(&schema, sender.clone(), nightly()).drain()).expect("a report");
                assert!(drain().ran.is_empty(), "a new schedule never fires at once");
                schema.advance(DAY).expect("time");
                assert_eq!(drain().count(JournalEvent::Completed), 1);
                assert_eq!(ran.try_iter().count(), 2);
                assert!(drain().ran.is_empty());
                let carnival = SystemTime::UNIX_EPOCH + 30_000 * DAY;
                schema.fire_schedule("nightly", carnival).expect("stored");
                assert_eq!(drain().count(JournalEvent::Completed), 1);
                assert_eq!(ran.try_iter().map(|(_, at)| at).collect::<Vec<_>>(), [carnival; 2]);
                assert!(schema.fire_schedule("another", carnival).is_err());
            }

            #[test]
            fn an_operator_pauses_changes_runs_and_removes_schedules_and_restarts_respect_that() {
                let schema = schema();
                let (sender, _ran) = channel();
                let queue = $wait(Queue::connect(&schema.database())).expect("a queue");
                let restart = || $wait(worker(&schema, sender.clone(), nightly()).drain()).expect("a report");
                restart();
                let info = || only($wait(queue.schedules()).expect("a list"));
                assert!(info().next_at.is_some_and(|at| at.elapsed().is_err()), "{:?}", info());
                assert!($wait(queue.pause_schedule("nightly")).expect("paused"));
                assert!(!$wait(queue.pause_schedule("nightly")).expect("paused"));
                let hourly = Schedule::cron("nightly", "@hourly").expect("an expression").of(Report);
                $wait(queue.set_schedule(&hourly)).expect("stored");
                restart();
                assert_eq!((&*info().times, info().paused_at.is_some(), info().next_at), ("@hourly", true, None));
                let job = $wait(queue.run_schedule_now("nightly")).expect("stored");
                assert_eq!(restart().outcomes_of(job).last(), Some(&JournalEvent::Completed));
                assert!($wait(queue.resume_schedule("nightly")).expect("resumed"));
                assert!(info().next_at.is_some(), "known before a worker has calculated it");
                assert!($wait(queue.remove_schedule("nightly")).expect("removed"));
                for unknown in [
                    $wait(queue.pause_schedule("nightly")).map(drop),
                    $wait(queue.run_schedule_now("nightly")).map(drop),
                ] {
                    let error = unknown.expect_err("there is none");
                    assert!(error.kind() == ErrorKind::Config && error.to_string().contains("\"nightly\""), "{error}");
                }
            }

            #[test]
            fn a_row_that_makes_no_sense_shows_its_problem_and_hinders_no_other() {
                let schema = schema();
                let (sender, ran) = channel();
                let queue = $wait(Queue::connect(&schema.database())).expect("a queue");
                $wait(queue.set_schedule(&nightly())).expect("stored");
                let url = cluster::shared_url().expect("a server");
                let mut client = postgres::Client::connect(&url, postgres::NoTls).expect("a client");
                let table = format!("{}.schedule", schema.name());
                client.batch_execute(&format!("UPDATE {table} SET times = 'nonsense'")).expect("changed");
                let insert = format!(
                    "INSERT INTO {table} (name, kind, times, zone) VALUES ('a', 'report', '@daily', 'Mars/Base')"
                );
                client.batch_execute(&insert).expect("stored");
                let stop = CancellationToken::new();
                thread::scope(|scope| {
                    let _stop = StopAtEnd(stop.clone());
                    let (worker, stop_it) = (worker(&schema, sender.clone(), each_second()), stop.clone());
                    scope.spawn(move || $wait(worker.run(stop_it)).expect("a report"));
                    times(&ran, 1);
                });
                let problems: Vec<_> =
                    $wait(queue.schedules()).expect("a list").into_iter().map(|it| it.problem).collect();
                let says = |nth: usize, what: &str| problems[nth].as_ref().is_some_and(|it| it.contains(what));
                assert!(says(0, "Mars/Base") && says(1, "nonsense") && problems[2].is_none(), "{problems:?}");
            }
        }
    };
}

fn at_once<T>(result: T) -> T {
    result
}

front!(blocking, at_once);
front!(r#async, futures_lite::future::block_on);
