//! Tests behind a pooler that lends connections for one transaction, or for a session.

use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::time::Duration;

use postgres::{Client, NoTls};
use test_support::pooler::PgBouncer;
use test_support::wait::{eventually, for_a_while};
use tokio_postgres::config::Host;
use venturi::{CancelOutcome, Cleanup, Database, ErrorKind, JobFilter, JobStatus, Limits, RequeueOutcome, Severity};

use crate::harness::fixture::{self, Fixture};
use crate::harness::front::{Front, WorkerSpec, refusals};
use crate::harness::probe::{Kind, Manner, Step, job};
use crate::harness::stage::Stage;

/// The pooler's connections to the server. There are fewer than a test has clients, so that they must share.
const SERVERS: usize = 3;

/// PgBouncer before the shared server, by default in transaction mode. It ends when this is dropped or the process ends.
pub(crate) struct Pooler(PgBouncer);

impl Pooler {
    /// Returns `None` if PgBouncer is not installed. The test is skipped then, except in CI.
    pub(crate) fn start(extra: &str) -> Option<Self> {
        PgBouncer::start(&shared_server(), &format!("default_pool_size = {SERVERS}\n{extra}")).map(Self)
    }

    fn config(&self, name: &str) -> tokio_postgres::Config {
        let mut config = tokio_postgres::Config::new();
        config.host("127.0.0.1").port(self.0.port()).user("anybody").dbname("jobs").application_name(name);
        config
    }

    fn database(&self, fixture: &Fixture) -> Database {
        Database::from_config(self.config(&fixture.name)).and_then(|it| it.schema(&fixture.schema)).expect("a database")
    }

    pub(crate) fn url(&self) -> String {
        self.0.url()
    }

    fn client(&self) -> Client {
        postgres::Config::from(self.config("observer")).connect(NoTls).expect("the pooler lets everybody in")
    }

    /// Checks that no settings, prepared statements, channels or locks are left in the server's idle sessions.
    fn assert_nothing_is_left_behind(&self) {
        let mut clients: Vec<_> = (0..SERVERS).map(|_| self.client()).collect();
        for client in &mut clients {
            // Each client keeps its own connection until the end.
            client.batch_execute("BEGIN").expect("a transaction");
        }
        for client in &mut clients {
            // The pooler itself manages the names that are left out.
            let left = "SELECT statement FROM pg_prepared_statements WHERE name NOT LIKE 'PGBOUNCER%' \
                 UNION ALL SELECT pg_listening_channels() \
                 UNION ALL SELECT locktype FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid() \
                 UNION ALL SELECT name FROM pg_settings WHERE source = 'session' AND name NOT LIKE 'transaction%' \
                 AND name NOT IN ('application_name', 'client_encoding')";
            let rows = client.query_typed(left, &[]).expect("a look");
            assert_eq!(rows.iter().map(|row| row.get(0)).collect::<Vec<&str>>(), [""; 0]);
        }
    }
}

fn shared_server() -> String {
    let server: tokio_postgres::Config = fixture::url().parse().expect("a proper DSN");
    let host = match server.get_hosts() {
        [Host::Tcp(name), ..] => name.clone(),
        #[cfg(unix)]
        [Host::Unix(folder), ..] => folder.display().to_string(),
        [] => panic!("a DSN names a host"),
    };
    let text = |bytes: Option<&[u8]>| String::from_utf8(bytes.unwrap_or_default().to_vec()).expect("text");
    format!(
        "host={host} port={} dbname={} user={} password={}",
        server.get_ports().first().copied().unwrap_or(5432),
        server.get_dbname().unwrap_or("venturi"),
        server.get_user().unwrap_or("venturi"),
        text(server.get_password()),
    )
}

/// A pooler with a migrated schema, which venturi has to notice. Returns `None` without PgBouncer.
fn polling(front: &dyn Front) -> Option<(Pooler, Stage<'_>, Database)> {
    let pooler = Pooler::start("")?;
    let stage = Stage::bare(front, fixture::url());
    let database = pooler.database(&stage.fixture);
    front.migrate(&database).expect("migrating");
    Some((pooler, stage, database))
}

pub(crate) fn over_a_pooler_everything_works_by_polling(front: &dyn Front) {
    let Some((pooler, stage, database)) = polling(front) else { return };
    let fixture = &stage.fixture;
    front.migrate(&database).expect("migrating again");
    let databases = [database.clone().pooled(true), database];
    let queues = databases.each_ref().map(|database| front.connect(database).expect("connecting"));
    let spec = WorkerSpec { poll_max: Some(Duration::from_millis(200)), ..WorkerSpec::of(&[Kind::Plain]) };
    let workers = databases.map(|database| stage.work_on(&spec, database));
    for nth in 0..20 {
        for queue in &queues {
            // Large payloads use another table. Failed jobs run a second time.
            let job = job(nth.to_string()).with_filler(nth * 500).traced("over a pooler");
            queue
                .enqueue(if nth % 5 == 0 { job.run([Step::Fail("once".into())]).run([]) } else { job })
                .expect("stored");
        }
    }
    // With this many jobs, the queue uses COPY.
    let later = (0..2_000).map(|nth| job(nth.to_string()).of(Kind::Other).with_filler(nth % 2 * 2_000));
    queues[1].enqueue_many(Kind::Other, later.collect()).expect("copied");
    eventually("all are done", || {
        (fixture.number("SELECT count(*) FROM live WHERE kind = 'plain'") == 0).then_some(())
    });
    assert_eq!(fixture.number("SELECT count(*) FROM jobs WHERE status = 'completed'"), 40);
    assert_eq!(fixture.number("SELECT count(*) FROM live WHERE kind = 'other'"), 2_000);
    assert!(stage.look(|book| book.runs.iter().all(|run| run.trace.as_deref() == Some("over a pooler"))));
    workers.iter().for_each(|worker| drop(worker.stop()));
    drop(queues);
    pooler.assert_nothing_is_left_behind();
}

/// Neither `poll_max` nor a renewal comes during this test.
pub(crate) fn over_a_pooler_jobs_start_and_are_cancelled_without_a_setting(front: &dyn Front) {
    let Some((_pooler, stage, database)) = polling(front) else { return };
    let queue = front.connect(&database).expect("connecting");
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3_600)), ..WorkerSpec::without_polls() };
    for (name, database) in [("noticed", database.clone()), ("stated", database.pooled(true))] {
        let worker = stage.work_on(&spec, database);
        for nth in 0..2 {
            let tag = format!("{name} {nth}");
            let held = job(&tag).run([Step::WaitForSignal, Step::Fail("no".into())]);
            let id = queue.enqueue(held).expect("stored").id.get();
            stage.wait_start(&tag, 1);
            assert_eq!(queue.cancel(id).expect("an answer"), CancelOutcome::Requested);
            stage.fixture.wait_status(id, "cancelled");
        }
        worker.stop();
    }
}

pub(crate) fn over_a_pooler_lanes_keep_their_order_and_limits(front: &dyn Front) {
    let Some((pooler, stage, database)) = polling(front) else { return };
    let (fixture, queue) = (&stage.fixture, front.connect(&database).expect("connecting"));
    queue.set_limits("plain", None, Limits::none().ordered().in_all(3)).expect("limits");
    queue.set_limits("plain", Some("0"), Limits::none().per_lane(0)).expect("limits");
    let lanes = || (0..6).map(|lane| lane.to_string());
    let work = Step::Block(Duration::from_millis(5));
    let jobs = lanes().cycle().take(60).map(|lane| job(&lane).in_lane(&lane).run([work.clone()]));
    let stored = queue.enqueue_many(Kind::Plain, jobs.collect()).expect("stored");
    let spec = WorkerSpec { poll_max: Some(Duration::from_millis(200)), ..WorkerSpec::of(&[Kind::Plain]) };
    let workers = [database.clone().pooled(true), database].map(|database| stage.work_on(&spec, database));
    eventually("the free lanes are done", || (fixture.number("SELECT count(*) FROM live") == 10).then_some(()));
    assert!(stage.look(|book| book.of("0").is_empty()));
    assert!(queue.reset_limits("plain", Some("0")).expect("an answer"));
    fixture.wait_all_finished();
    for (nth, lane) in lanes().enumerate() {
        let given: Vec<_> = stored.iter().skip(nth).step_by(6).map(|it| it.id.get()).collect();
        assert_eq!(stage.look(|book| book.of(&lane).iter().map(|run| run.job).collect::<Vec<_>>()), given);
    }
    assert!(stage.look(|book| book.peak) <= 3);
    workers.iter().for_each(|worker| drop(worker.stop()));
    drop(queue);
    pooler.assert_nothing_is_left_behind();
}

/// The pooler may lend a connection with settings that an earlier client has made.
pub(crate) fn over_a_pooler_a_migration_is_judged_the_same_whatever_others_have_set(front: &dyn Front) {
    let Some((pooler, _stage, database)) = polling(front) else { return };
    pooler.client().batch_execute("SET quote_all_identifiers = on").expect("a setting");
    assert_eq!(front.pending_migrations(&database).expect("an answer").steps, []);
    front.migrate(&database).expect("there is nothing to do");
}

/// Covers what the other tests leave out: keys, control of jobs, and the requests of running handlers.
pub(crate) fn over_a_pooler_jobs_are_merged_controlled_and_asked_about(front: &dyn Front) {
    let Some((pooler, stage, database)) = polling(front) else { return };
    let fixture = &stage.fixture;
    let queue = front.connect(&database).expect("connecting");
    let enqueue = |job| queue.enqueue(job).expect("stored").id.get();
    let keyed = |amount| job("keyed").keyed("k", Manner::SumAndCarry).amount(amount).with_filler(2_000);
    let merged = enqueue(keyed(1));
    assert_eq!([enqueue(keyed(2)), enqueue(keyed(3))], [merged; 2]);
    let many = (0..5).map(|nth| job(nth.to_string()).keyed(if nth < 3 { "k" } else { "l" }, Manner::Sum).amount(1));
    let many = queue.enqueue_many(Kind::Plain, many.collect()).expect("stored");
    assert_eq!(fixture.number("SELECT count(*) FROM live"), 2);
    assert!(many.iter().take(3).all(|it| it.id.get() == merged));
    assert_eq!(queue.cancel(merged).expect("an answer"), CancelOutcome::Cancelled);
    assert_eq!(queue.requeue(merged).expect("an answer"), RequeueOutcome::Requeued);
    assert!(queue.pause_kind(Kind::Plain.name()).expect("an answer"));
    assert_eq!(queue.paused_kinds().expect("an answer").len(), 1);
    assert!(queue.resume_kind(Kind::Plain.name()).expect("an answer"));
    queue.cancel_all(JobFilter::new().kind("plain")).expect("cancelling by filter");
    queue.requeue_all(JobFilter::new().status(JobStatus::Cancelled)).expect("requeueing by filter");
    let spec = WorkerSpec {
        poll_max: Some(Duration::from_millis(200)),
        // No renewal finds the cancellation.
        lease: Some(Duration::from_secs(3_600)),
        backoff: Some((Duration::from_millis(10), Duration::from_millis(10))),
        ..WorkerSpec::default()
    };
    let worker = stage.work_on(&spec, database);
    let asking = job("asking").run([Step::Checkpoint, Step::Fail("once".into())]);
    let asking = enqueue(asking.run([Step::Recall(3), Step::Attach("a".into())]));
    let held = enqueue(job("held").run([Step::WaitForSignal, Step::Fail("no".into())]));
    stage.wait_start("held", 1);
    assert_eq!(queue.cancel(held).expect("an answer"), CancelOutcome::Requested);
    fixture.wait_status(held, "cancelled");
    for id in [asking, merged] {
        fixture.wait_status(id, "completed");
    }
    assert_eq!(queue.journal(asking, None).expect("a page").entries.len(), 2);
    assert!(queue.stats().expect("counts").kinds["plain"].finished_last_minute > 0);
    assert_eq!(worker.stop().late, 0);
    queue.cleanup(Cleanup::new().completed(Duration::ZERO).cancelled(Duration::ZERO)).expect("cleaning up");
    drop(queue);
    pooler.assert_nothing_is_left_behind();
}

/// A request to cancel could reach another client's statement, and PgBouncer 1.18 can crash on one.
pub(crate) fn over_a_pooler_abandoned_statements_run_into_their_time_out(front: &dyn Front) {
    let Some((pooler, stage, database)) = polling(front) else { return };
    let fixture = &stage.fixture;
    let queue = front.connect(&database).expect("connecting");
    let brief = Some(Duration::from_millis(200));
    let spec = WorkerSpec { poll_max: brief, shutdown_timeout: brief, abort_grace: brief, ..WorkerSpec::default() };
    let worker = stage.work_on(&spec, database);
    queue.enqueue(job("a").run([Step::WaitForSignal])).expect("stored");
    stage.wait_start("a", 1);
    let mut client = fixture.session();
    let mut holder = client.transaction().expect("a transaction");
    holder.batch_execute("LOCK TABLE live").expect("the lock is free");
    let report = worker.stop();
    assert_eq!(report.left_claimed.len(), 1, "its result waits for the table: {report:?}");
    for_a_while(Duration::from_millis(300), "a worker that gives a connection up would ask at once");
    assert!(!pooler.0.log().contains("cancel request"));
    holder.commit().expect("no lock any more");
    queue.enqueue(job("b")).expect("stored");
}

/// There are no polls. So only a notification or the end of another run can start a job.
pub(crate) fn a_worker_behind_a_pooler_listens_on_the_direct_connection(front: &dyn Front) {
    let Some(pooler) = Pooler::start("") else { return };
    let stage = Stage::bare(front, fixture::url());
    let fixture = &stage.fixture;
    let direct = fixture.url_with(&format!("application_name={}_direct", fixture.name));
    let database = pooler.database(fixture).listen_on(&direct).expect("a proper DSN");
    front.migrate(&database).expect("migrating");
    let queue = front.connect(&database).expect("connecting");
    let spec = WorkerSpec { lease: Some(Duration::from_secs(3)), ..WorkerSpec::without_polls() };
    let worker = stage.work_on(&spec, database);
    let direct = format!(
        "SELECT count(*) FROM pg_stat_activity WHERE application_name = '{}_direct' AND ({})",
        fixture.name,
        fixture::LISTENS
    );
    eventually("the worker listens", || (fixture.number(&direct) == 1).then_some(()));
    let enqueue = |job| queue.enqueue(job).expect("stored").id.get();
    let id = enqueue(job("a"));
    fixture.wait_status(id, "completed");
    let id = enqueue(job("b").waiting("the lease has been renewed"));
    let expiry =
        || fixture.number(&format!("SELECT extract(epoch FROM claim_expires_at)::bigint FROM live WHERE id = {id}"));
    fixture.wait_status(id, "claimed");
    let first = expiry();
    eventually("the lease is renewed", || (expiry() > first).then_some(()));
    stage.open_all();
    assert_eq!(fixture.wait_status(id, "completed").run_count, 1);
    worker.stop();
    drop(queue);
    pooler.assert_nothing_is_left_behind();
}

/// The doctor's only finding about listening.
fn diagnosis(front: &dyn Front, database: &Database) -> Option<(&'static str, Severity)> {
    let all = front.connect(database).and_then(|queue| queue.doctor()).expect("a diagnosis");
    let mut found = all.iter().filter(|it| it.code == "pooler" || it.code.starts_with("listener"));
    let first = found.next().map(|it| (it.code, it.severity));
    assert!(found.next().is_none(), "{all:?}");
    first
}

pub(crate) fn the_doctor_reports_an_unexpected_pooler(front: &dyn Front) {
    let stage = Stage::new(front);
    for extra in ["", "server_round_robin = 1", "server_reset_query_always = 1"] {
        let Some(pooler) = Pooler::start(extra) else { return };
        // This also opens all connections of the pool.
        pooler.assert_nothing_is_left_behind();
        let database = pooler.database(&stage.fixture);
        assert_eq!(diagnosis(front, &database), Some(("listener_off", Severity::Note)), "{extra}");
        pooler.assert_nothing_is_left_behind();
    }
}

pub(crate) fn listen_on_has_to_lead_past_the_pooler(front: &dyn Front) {
    let Some((pooler, stage, database)) = polling(front) else { return };
    let database = database.pooled(true);
    let listening_on = |url: &str| diagnosis(front, &database.clone().listen_on(url).expect("a proper DSN"));
    assert_eq!(listening_on(&stage.fixture.url), None);
    assert_eq!(listening_on(&pooler.url()), Some(("listener_off", Severity::Note)));
    assert_eq!(diagnosis(front, &database), Some(("listener_off", Severity::Note)));
    pooler.assert_nothing_is_left_behind();
}

pub(crate) fn a_plain_proxy_is_no_pooler(front: &dyn Front) {
    let stage = Stage::new(front);
    let proxy = stage.fixture.proxy();
    assert_eq!(diagnosis(front, &stage.fixture.database_through(&proxy)), None);
    assert_eq!(proxy.connections(), 2, "the queue's, and the one that listens");
}

/// Two clients of two poolers never meet in a session. That must not pass for session mode.
pub(crate) fn poolers_behind_a_load_balancer_keep_nothing_either(front: &dyn Front) {
    let Some((first, stage, _)) = polling(front) else { return };
    let Some(second) = Pooler::start("") else { return };
    let balancer = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
    let url = format!("postgres://anybody@{}/jobs", balancer.local_addr().expect("an address"));
    let ports = [first.0.port()].into_iter().chain(std::iter::repeat(second.0.port()));
    std::thread::spawn(move || {
        for (client, port) in balancer.incoming().flatten().zip(ports) {
            let pooler = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).expect("a pooler");
            for ends in [[&client, &pooler], [&pooler, &client]] {
                let [mut from, mut to] = ends.map(|it| it.try_clone().expect("a socket"));
                std::thread::spawn(move || (std::io::copy(&mut from, &mut to), to.shutdown(Shutdown::Both)));
            }
        }
    });
    let database = stage.fixture.database().listen_on(&url).expect("a proper DSN");
    assert_eq!(diagnosis(front, &database), Some(("listener_off", Severity::Note)));
    first.assert_nothing_is_left_behind();
    second.assert_nothing_is_left_behind();
}

/// There are no polls, and a queue notifies only if it sees the worker's locks.
pub(crate) fn in_session_mode_a_worker_hears_of_new_jobs(front: &dyn Front) {
    // The worker fills the smaller pool.
    for size in [2, 10] {
        let Some(pooler) = Pooler::start(&format!("pool_mode = session\ndefault_pool_size = {size}")) else { return };
        let stage = Stage::new(front);
        let fixture = &stage.fixture;
        let database = pooler.database(fixture);
        let worker = stage.work_on(&WorkerSpec::without_polls(), database.clone());
        let interested = "pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND mode = 'ShareLock')";
        eventually("the worker has its locks", || fixture.backends(interested).pop());
        for nth in 0..5 {
            fixture.wait_status(stage.enqueue(job(nth.to_string())), "completed");
        }
        if size > 2 {
            let stored = front.connect(&database).and_then(|queue| queue.enqueue(job("a"))).expect("stored");
            fixture.wait_status(stored.id.get(), "completed");
            assert_eq!(diagnosis(front, &database), Some(("pooler", Severity::Note)));
            assert_eq!(diagnosis(front, &database.session_mode(true)), None);
        }
        worker.stop();
    }
}

#[cfg(feature = "testing")]
pub(crate) fn the_test_kit_leaves_nothing_in_a_pool(front: &dyn Front) {
    let Some((pooler, _stage, database)) = polling(front) else { return };
    let schema = venturi::testing::TestSchema::within(&database).expect("a schema");
    schema.advance(Duration::from_secs(1)).expect("time passes");
    let database = schema.database();
    drop(schema);
    assert!(front.connect(&database).is_err(), "the schema is gone");
    pooler.assert_nothing_is_left_behind();
}

pub(crate) fn options_that_a_pooler_refuses_are_named_in_the_error(front: &dyn Front) {
    let Some(pooler) = Pooler::start("") else { return };
    let stage = Stage::bare(front, fixture::url());
    let fixture = &stage.fixture;
    let with = |change: &dyn Fn(&mut tokio_postgres::Config)| {
        let mut config = pooler.config(&fixture.name);
        change(&mut config);
        Database::from_config(config).expect("a database").pooled(true)
    };
    let options = with(&|config| {
        config.options("-c geqo=off");
    });
    refused(front, &options, &["unsupported startup parameter", "leave that option out"]);
    let missing = with(&|config| {
        config.dbname("atlantis");
    });
    refused(front, &missing, &["no such database"]);
}

pub(crate) fn a_wrong_password_at_a_pooler_is_refused_for_good(front: &dyn Front) {
    let Some(pooler) = Pooler::start("auth_type = scram-sha-256") else { return };
    let database = Database::new(&format!("{}?user=ada&password=wrong", pooler.url())).expect("a database");
    for error in refusals(front, &database) {
        assert_eq!((error.kind(), error.is_retryable()), (ErrorKind::Authentication, false), "{error}");
    }
}

fn refused(front: &dyn Front, database: &Database, words: &[&str]) {
    for error in refusals(front, database) {
        assert_eq!(error.kind(), ErrorKind::Config, "{error}");
        assert!(words.iter().all(|word| error.to_string().contains(word)), "{error}");
    }
}
