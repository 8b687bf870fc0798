//! No time that was stored under a wrong clock of the server stops anything, or becomes early.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "a test has threads, and waits")]

use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use test_support::cluster::Cluster;
use test_support::front_ends;
use test_support::wait::until;
use venturi::{
    Context, Database, JobId, JobStatus, Limits, Outcome, RawJob, Submit, Task, TaskError, r#async, blocking,
};

use super::site::{Running, Site, ask, work};

const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);

/// Replaces the functions that read the time, because a test can't set the clock of its machine.
/// Where the product forbids sequential scans, the server would compile this one at each call.
const CLOCK: &str = "
    CREATE TABLE public.clock (ahead interval NOT NULL);
    INSERT INTO public.clock VALUES ('0');
    ALTER FUNCTION pg_catalog.now() RENAME TO true_now;
    ALTER FUNCTION pg_catalog.clock_timestamp() RENAME TO true_clock_timestamp;
    ALTER FUNCTION pg_catalog.statement_timestamp() RENAME TO true_statement_timestamp;
    CREATE FUNCTION pg_catalog.statement_timestamp() RETURNS timestamptz LANGUAGE plpgsql STABLE SET jit = off
      AS 'BEGIN RETURN pg_catalog.true_statement_timestamp() + (TABLE public.clock); END';
    CREATE FUNCTION pg_catalog.now() RETURNS timestamptz LANGUAGE plpgsql STABLE SET jit = off
      AS 'BEGIN RETURN pg_catalog.true_now() + (TABLE public.clock); END';
    CREATE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz LANGUAGE plpgsql VOLATILE SET jit = off
      AS 'BEGIN RETURN pg_catalog.true_clock_timestamp() + (TABLE public.clock); END';";

#[derive(Clone, Copy, Serialize, Deserialize, Task)]
#[task(kind = "work")]
enum Work {
    Ends,
    Dies,
    FailsForAnHour,
    PausesForAnHour,
    CoolsLaneForAnHour,
    CoolsKindForAnHour,
    SleepsForAnHour,
    SleepsUntil(SystemTime),
}

impl Work {
    fn without_steps(self, context: &Context<()>) -> Result<Outcome, TaskError> {
        match self {
            Self::Dies => return Err(TaskError::permanent("gone")),
            Self::FailsForAnHour => return Err(TaskError::from("busy").after(HOUR)),
            Self::PausesForAnHour => return Ok(Outcome::pause_in(HOUR)),
            Self::CoolsLaneForAnHour => context.cool_down_lane(HOUR),
            Self::CoolsKindForAnHour => context.cool_down_kind(HOUR),
            Self::Ends | Self::SleepsForAnHour | Self::SleepsUntil(_) => {}
        }
        Ok(Outcome::completed())
    }
}

impl blocking::Handler<()> for Work {
    fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use blocking::Steps;
        match *self {
            Self::SleepsForAnHour => context.sleep("nap", HOUR)?,
            Self::SleepsUntil(time) => context.sleep_until("nap", time)?,
            _ => {}
        }
        self.without_steps(context)
    }
}

impl r#async::Handler<()> for Work {
    async fn handle(&self, context: &mut Context<()>, (): &()) -> Result<Outcome, TaskError> {
        use r#async::Steps;
        match *self {
            Self::SleepsForAnHour => context.sleep("nap", HOUR).await?,
            Self::SleepsUntil(time) => context.sleep_until("nap", time).await?,
            _ => {}
        }
        self.without_steps(context)
    }
}

type Server = Site<Database, Cluster>;

/// For each front-end, a server whose clock is right, and on which a worker has run.
fn servers() -> impl Iterator<Item = Server> {
    front_ends([false, true]).into_iter().map(|is_async| {
        let cluster = Cluster::start().unwrap();
        cluster.psql(CLOCK).unwrap();
        let database = Database::new(&cluster.url()).unwrap().schema("venturi").unwrap();
        blocking::migrate(&database).unwrap();
        let server = Site::at(&database, cluster, is_async, database.clone());
        server.drain();
        server
    })
}

fn run_worker(database: &Database, is_async: bool, stop: Option<venturi::CancellationToken>) {
    work!(
        is_async,
        stop,
        threads: blocking::Worker::recommended(()).database(database.clone()).register::<Work>(),
        futures: r#async::Worker::recommended(()).database(database.clone()).register::<Work>(),
    );
}

fn job(work: Work) -> RawJob {
    RawJob::new("work", serde_json::to_string(&work).unwrap()).unwrap()
}

impl Server {
    fn psql(&self, sql: &str) -> String {
        self.schema.psql(&format!("SET search_path = venturi; {sql}")).unwrap().lines().last().unwrap_or("").to_owned()
    }

    fn set_clock(&self, ahead: &str) {
        self.psql(&format!("UPDATE public.clock SET ahead = '{ahead}'"));
    }

    fn drain(&self) {
        run_worker(self, self.is_async(), None);
    }

    fn put(&self, job: RawJob) -> JobId {
        ask!(self, enqueue_raw(job)).unwrap().id
    }

    /// A worker runs after this has happened under a wrong clock, and again under the right one.
    fn with_clock<T>(&self, ahead: &str, happens: impl FnOnce() -> T) -> T {
        self.set_clock(ahead);
        let result = happens();
        self.drain();
        self.set_clock("0");
        self.drain();
        result
    }

    /// From now until the times that this query finds, rounded to the nearest hour.
    fn hours(&self, times: &str) -> String {
        let hours = "round(extract(epoch FROM at - now()) / 3600)";
        self.psql(&format!("SELECT string_agg({hours}::text, ' ') FROM ({times}) found (at)"))
    }

    fn statuses<const N: usize>(&self, jobs: [JobId; N]) -> [JobStatus; N] {
        jobs.map(|id| self.job(id).status)
    }
}

const YEAR: &str = "8760 h";

#[test]
fn a_running_worker_goes_on_with_a_schedule_after_the_clock_was_a_year_ahead() {
    for server in servers() {
        server.psql(r#"INSERT INTO schedule (name, kind, payload, times) VALUES ('s', 'work', '"Ends"', 'every 1s')"#);
        let (database, is_async) = (Database::clone(&server), server.is_async());
        let _worker = Running::start(move |stop| run_worker(&database, is_async, Some(stop)));
        let has_job_of_now = || server.hours("SELECT last_at FROM schedule") == "0";
        until("it has a job", has_job_of_now);
        server.set_clock(YEAR);
        until("it has a job of the next year", has_job_of_now);
        server.set_clock("0");
        until("it has a job again", has_job_of_now);
    }
}

#[test]
fn each_schedule_counts_from_now_after_the_clock_was_ahead() {
    for server in servers() {
        let add = |name: &str, missed: &str| {
            server.psql(&format!(
                "INSERT INTO schedule (name, kind, payload, times, missed)
                 VALUES ('{name}', 'work', '\"Ends\"', 'every 7h', '{missed}')"
            ))
        };
        add("fires", "once");
        add("skips", "skip");
        server.drain();
        server.with_clock(YEAR, || add("new", "once"));
        assert_eq!(server.hours("SELECT next_at FROM schedule"), "7 7 7");

        // No worker sees the wrong clock.
        server.set_clock(YEAR);
        add("unseen", "once");
        server.set_clock("0");
        server.drain();
        assert_eq!(server.hours("SELECT next_at FROM schedule"), "7 7 7 7");
    }
}

#[test]
fn an_occurrence_that_got_its_job_early_gets_no_second_one() {
    for server in servers() {
        let daily = "format('%s * * *', to_char((now() + interval '2 h') AT TIME ZONE 'UTC', 'FMMI FMHH24'))";
        server
            .psql(&format!("INSERT INTO schedule (name, kind, payload, times) VALUES ('s', 'other', 'null', {daily})"));
        server.drain();
        server.with_clock("3 h", || ());
        assert_eq!(server.hours("SELECT last_at FROM schedule UNION ALL SELECT next_at FROM schedule"), "2 26");
        assert_eq!(server.hours("SELECT created_at FROM live"), "2", "its job keeps the occurrence");
    }
}

#[test]
fn delays_backoffs_and_sleeps_keep_their_length_after_the_clock_was_ahead() {
    for (server, ahead) in servers().zip(["5 h", YEAR]) {
        let jobs = server.with_clock(ahead, || {
            let debounced = || job(Work::Ends).dedup_key("k").unwrap().debounce(HOUR, DAY);
            server.put(debounced());
            [
                job(Work::Ends).delay(HOUR),
                job(Work::Ends).delay(HOUR).lane("x").unwrap(),
                debounced(),
                job(Work::FailsForAnHour),
                job(Work::PausesForAnHour),
                job(Work::SleepsForAnHour),
            ]
            .map(|job| server.put(job))
        });
        assert_eq!(jobs.map(|id| server.hours_until(id)), [1; 6]);

        server.set_clock("61 min");
        server.drain();
        let [delayed, in_lane, debounced, failing, pausing, sleeping] = jobs;
        assert_eq!(server.statuses([delayed, in_lane, debounced, sleeping]), [JobStatus::Completed; 4]);
        assert_eq!([failing, pausing].map(|id| server.job(id).run_count), [2, 2]);
    }
}

#[test]
fn a_delay_keeps_its_length_although_no_worker_has_seen_the_wrong_clock() {
    for server in servers() {
        server.set_clock(YEAR);
        let delayed = server.put(job(Work::Ends).delay(HOUR));
        server.set_clock("0");
        server.drain();
        assert_eq!(server.hours_until(delayed), 1);
    }
}

#[test]
fn many_delays_are_corrected_in_parts_and_a_locked_one_later() {
    let server = servers().next().unwrap();
    server.set_clock(YEAR);
    ask!(server, enqueue_many((0..1_500).map(|_| Submit::new(Work::Ends).delay(HOUR)))).unwrap();
    let has_work_left = || server.psql("SELECT expire_workers(after_outage => false)") == "0";
    assert!(!has_work_left());
    server.set_clock("0");

    let mut client = postgres::Client::connect(&server.schema.url(), postgres::NoTls).unwrap();
    client.batch_execute("BEGIN; SELECT FROM venturi.live ORDER BY id LIMIT 1 FOR UPDATE").unwrap();
    let left = |_| (has_work_left(), server.psql("SELECT count(*) FROM live WHERE visible_at > now() + '2 h'"));
    assert_eq!([1, 2].map(left), [(true, "500".to_owned()), (true, "1".to_owned())]);
    client.batch_execute("COMMIT").unwrap();
    assert!(!has_work_left());
    assert_eq!(server.hours("SELECT min(visible_at) FROM live UNION ALL SELECT max(visible_at) FROM live"), "1 1");
}

#[test]
fn an_instant_that_a_user_has_named_stays_after_the_clock_was_ahead() {
    for server in servers() {
        let instant = SystemTime::now() + DAY;
        let jobs = server.with_clock("5 h", || {
            [job(Work::Ends).due_at(instant), job(Work::SleepsUntil(instant))].map(|job| server.put(job))
        });
        server.set_clock("23 h");
        server.drain();
        assert_eq!(server.statuses(jobs), [JobStatus::Pending; 2]);
        assert_eq!(jobs.map(|id| server.hours_until(id)), [24; 2]);
    }
}

#[test]
fn a_clock_that_is_behind_for_a_while_makes_nothing_early() {
    for server in servers() {
        server.psql(r#"INSERT INTO schedule (name, kind, payload, times) VALUES ('s', 'work', '"Ends"', 'every 7h')"#);
        server.put(job(Work::CoolsLaneForAnHour).lane("x").unwrap());
        let jobs = [job(Work::Ends).delay(HOUR), job(Work::FailsForAnHour), job(Work::SleepsForAnHour)];
        let jobs = jobs.map(|job| server.put(job));
        server.drain();
        for behind in ["-8760 h", "-10 min"] {
            server.with_clock(behind, || server.drain());
            assert_eq!(jobs.map(|id| server.hours_until(id)), [1; 3], "{behind}");
            let times = server.hours("SELECT next_at FROM schedule UNION ALL SELECT cools_until FROM lane");
            assert_eq!(times, "7 1", "{behind}");
        }
    }
}

#[test]
fn a_clock_that_stays_back_for_an_hour_counts_as_right() {
    for server in servers() {
        let delayed = server.put(job(Work::Ends).delay(HOUR));
        let due = || server.hours(&format!("SELECT visible_at FROM live WHERE id = {delayed}"));
        server.set_clock("-8760 h");
        server.drain();
        assert_eq!(due(), "8761");
        server.set_clock("-525539 min");
        server.drain();
        assert_eq!(due(), "1");
    }
}

#[test]
fn cooldowns_keep_their_length_after_the_clock_was_ahead() {
    for server in servers() {
        let waiting = server.with_clock(YEAR, || {
            server.put(job(Work::CoolsLaneForAnHour).lane("x").unwrap());
            server.drain();
            let in_lane = server.put(job(Work::Ends).lane("x").unwrap());
            server.put(job(Work::CoolsKindForAnHour));
            server.drain();
            [in_lane, server.put(job(Work::Ends))]
        });
        assert_eq!(server.hours("SELECT cools_until FROM lane UNION ALL SELECT cools_until FROM kind_state"), "1 1");
        assert_eq!(server.statuses(waiting), [JobStatus::Pending; 2]);
        server.set_clock("61 min");
        server.drain();
        assert_eq!(server.statuses(waiting), [JobStatus::Completed; 2]);
    }
}

#[test]
fn a_worker_that_was_killed_while_the_clock_was_ahead_loses_its_job_and_its_limits() {
    for server in servers() {
        let lost = server.with_clock(YEAR, || {
            let lost = server.put(job(Work::Ends));
            server.psql(
                "UPDATE live SET state = 2, run_count = 1, claimed_by = 'killed', claimed_at = now(),
                   claim_expires_at = now() + interval '1 min';
                 INSERT INTO worker (name, version, kinds, expires_at)
                 VALUES ('killed', '', '{work}', now() + interval '90 s');
                 INSERT INTO declaration (kind, worker, names, in_all) VALUES ('work', 'killed', '{work}', 1)",
            );
            lost
        });
        assert_eq!(server.job(lost).status, JobStatus::Claimed);
        for later in ["2 min", "4 min"] {
            server.set_clock(later);
            server.drain();
        }
        assert_eq!(server.job(lost).status, JobStatus::Completed);
        assert_eq!(server.psql("SELECT count(*) FROM limits WHERE in_all = 1"), "0");
    }
}

#[test]
fn a_once_key_keeps_its_period_after_the_clock_was_ahead() {
    for server in servers() {
        let once = |key: &str, period| job(Work::Ends).once(key, period).unwrap();
        server.put(once("before", DAY));
        server.with_clock("20 h", || server.put(once("during", HOUR)));
        assert_eq!(server.hours("SELECT expires_at FROM once ORDER BY key"), "24 1");
    }
}

#[test]
fn a_job_that_died_while_the_clock_was_ahead_can_be_retried_and_hides_no_later_death() {
    for server in servers() {
        let in_lane = |work| server.put(job(work).lane("x").unwrap());
        server.with_clock(YEAR, || {
            ask!(server, set_limits("work", None, Limits::none().ordered())).unwrap();
            in_lane(Work::Dies);
            server.drain();
            assert!(ask!(server, resume_lane("work", "x")).unwrap());
        });
        let jobs = [Work::Dies, Work::Ends].map(in_lane);
        server.drain();
        assert_eq!(server.statuses(jobs), [JobStatus::Dead, JobStatus::Pending]);

        ask!(server, retry_all(venturi::JobFilter::new().status(JobStatus::Dead))).unwrap();
        assert_eq!(server.psql("SELECT count(*) FROM finished WHERE status = 4"), "0");
    }
}

#[test]
fn a_task_from_a_clock_that_was_ahead_is_older_than_the_next_one_with_its_key() {
    for server in servers() {
        let put = || server.put(job(Work::Dies).dedup_key("shoe").unwrap());
        let older = server.with_clock(YEAR, put);
        let newer = put();
        server.drain();
        assert_eq!(ask!(server, retry(older)).unwrap(), venturi::RetryOutcome::Conflict(newer));
        assert!(matches!(ask!(server, retry(newer)).unwrap(), venturi::RetryOutcome::Requeued { .. }));
    }
}

#[test]
fn retention_and_the_dashboard_forget_the_times_of_a_clock_that_was_ahead() {
    let server = servers().next().unwrap();
    server.with_clock(YEAR, || {
        server.psql(
            "INSERT INTO kind_state (kind, swept_until) VALUES ('work', ARRAY[now(), NULL, NULL]);
             INSERT INTO limits (kind, per_lane) VALUES ('other', 1);
             INSERT INTO throughput (minute, kind, completed, retried, dead) VALUES (now(), 'other', 1, 0, 0);
             INSERT INTO form_token (token, expires_at, progress, held_until) VALUES ('t', now(), '', now())",
        )
    });
    let times = "SELECT unnest(swept_until) FROM kind_state UNION ALL SELECT changed_at FROM limits
                 UNION ALL SELECT minute FROM throughput UNION ALL SELECT held_until FROM form_token";
    assert_eq!(server.psql(&format!("SELECT count(*) FROM ({times}) found (at) WHERE at > now()")), "0");
}

#[test]
fn the_mark_of_a_key_hides_no_job_after_the_clock_went_back_by_seconds() {
    for server in servers() {
        server.psql("SELECT renew_key_marks('{other}', 'k')");
        assert_eq!(server.psql("SELECT count(*) FROM key_mark"), "1");
        // Far enough that it has not caught up when the worker starts, however busy the machine is.
        server.set_clock("-50 s");
        server.psql("SELECT enqueue('other', dedup_key => 'k')");
        server.drain();
        server.set_clock("0");
        assert_eq!(server.psql("SELECT count(*) FROM jobs_with_key('{other}', 'k')"), "1");
    }
}
